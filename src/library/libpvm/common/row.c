/* SPDX-License-Identifier: BSD-3-Clause */
/* The state that all routes share. */
#include "libpvm/common/row.h"

struct routes routes;
