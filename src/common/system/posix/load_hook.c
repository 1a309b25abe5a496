/* SPDX-License-Identifier: BSD-3-Clause */
/* This system has no hook. */
#include "system/load_hook.h"

const unsigned char load_hook_bytes[1];
const size_t load_hook_length = 0;

const unsigned char load_stub_bytes[1];
const size_t load_stub_length = 0;
