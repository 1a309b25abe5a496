/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The addresses that the library itself uses: its context (CST-12) and its tags (CST-17).
 */
#ifndef CLIENT_TIDS_H
#define CLIENT_TIDS_H

#include "base/tid.h"

enum { TID_CONTEXT_CONTROL = 0x7ffff }; /* TC: messages between libraries, output of tasks */

#define TAG_CONTROL_FIRST ((int)0x80030001u)
#define TAG_CONTROL_DIRECT TAG_CONTROL_FIRST /* TM_INVITE, TM_DECLINE */
#define TAG_CONTROL_TASKEXIT (TAG_CONTROL_FIRST + 2)
#define TAG_CONTROL_NOOP (TAG_CONTROL_FIRST + 3)
#define TAG_CONTROL_OUTPUT (TAG_CONTROL_FIRST + 4)
#define TAG_CONTROL_SETTRACE (TAG_CONTROL_FIRST + 5)
#define TAG_CONTROL_SETTMASK (TAG_CONTROL_FIRST + 6)
#define TAG_CONTROL_SETTRCBUF (TAG_CONTROL_FIRST + 7)
#define TAG_CONTROL_SETTRCOPT (TAG_CONTROL_FIRST + 8)
#define TAG_CONTROL_SIBLINGS (TAG_CONTROL_FIRST + 11)
#define TAG_CONTROL_LAST (TAG_CONTROL_FIRST + 11)

#endif
