/* SPDX-License-Identifier: BSD-3-Clause */
/* Numbers that the interface reserves: encodings, the library's context (CST-12) and its tags
 * (CST-17). Programs find them in pvm3.h and pvmproto.h, which pure layers do not include. */
#ifndef WIRE_RESERVED_H
#define WIRE_RESERVED_H

#include "wire/tid.h"

/* Any other encoding in a message head is the data signature of raw data. */
enum { ENCODING_XDR = 0x10000000, ENCODING_IN_PLACE = 0x20000000, ENCODING_TRACE = 0x40000000 };
/* XDR in which longs take 8 bytes from some offset in the body on; the lower bits are that
 * offset. */
#define ENCODING_WIDE 0x80000000u

enum { TID_CONTEXT_CONTROL = 0x7ffff }; /* TC: messages between libraries, output of tasks */
/* TM_CONTEXT answers it with 1 while a fence of the task is on its way (client/fence.h). */
#define CONTEXT_ASKS_FENCES UINT32_MAX
enum { TID_CONTEXT_GROUPS = 0x7fffc };  /* messages of collective operations */

#define TAG_CONTROL_FIRST ((int)0x80030001u)
#define TAG_CONTROL_DIRECT TAG_CONTROL_FIRST /* TM_INVITE, TM_DECLINE */
#define TAG_CONTROL_RECEIPT (TAG_CONTROL_FIRST + 1) /* client/receipt.h */
#define TAG_CONTROL_TASKEXIT (TAG_CONTROL_FIRST + 2)
#define TAG_CONTROL_NOOP (TAG_CONTROL_FIRST + 3)
#define TAG_CONTROL_OUTPUT (TAG_CONTROL_FIRST + 4)
#define TAG_CONTROL_SETTRACE (TAG_CONTROL_FIRST + 5)
#define TAG_CONTROL_SETTMASK (TAG_CONTROL_FIRST + 6)
#define TAG_CONTROL_SETTRCBUF (TAG_CONTROL_FIRST + 7)
#define TAG_CONTROL_SETTRCOPT (TAG_CONTROL_FIRST + 8)
#define TAG_CONTROL_TOKEN (TAG_CONTROL_FIRST + 9) /* client/tokens.h */
#define TAG_CONTROL_FENCE (TAG_CONTROL_FIRST + 10) /* client/fence.h */
#define TAG_CONTROL_SIBLINGS (TAG_CONTROL_FIRST + 11)
#define TAG_CONTROL_LAST (TAG_CONTROL_FIRST + 11)

enum { TAG_SERVICE_FIRST = -0x7ffbffff }; /* 0x80040001: SM_SPAWN */

/* The second int of an output message, unless it is a count of bytes. */
enum { OUTPUT_EOF = 0, OUTPUT_SPAWNED = -1, OUTPUT_NEW = -2 };

/* In TID_CONTEXT_GROUPS, the operations that need a view use these with the id of their group. */
#define TAG_VIEW_FIRST (-0x60000000)
#define TAG_VIEW_IDS 0x10000000
#define TAG_VIEW_END (TAG_VIEW_FIRST + 2 * TAG_VIEW_IDS)

#endif
