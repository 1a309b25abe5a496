/* SPDX-License-Identifier: BSD-3-Clause */
/* The libraries that the build makes of hook_library.c and stub_library.c. */
#include "system/load_hook.h"

const unsigned char load_hook_bytes[] = {
#embed "hook.bin"
};
const size_t load_hook_length = sizeof(load_hook_bytes);

const unsigned char load_stub_bytes[] = {
#embed "stub.bin"
};
const size_t load_stub_length = sizeof(load_stub_bytes);
