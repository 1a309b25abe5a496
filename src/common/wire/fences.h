/* SPDX-License-Identifier: BSD-3-Clause */
/* The numbers of fences and notes (client/fence.h, client/chain.h).
 *
 * | message           | sequence | encoding        | wait id      | body                        |
 * | closing fence     | 0        | a label         | see below    | none                        |
 * | debt              | 0        | a label         | 0            | sender, wait id, two times  |
 * | opening fence     | the next | ENCODING_NAMES  | see below    | names, or none              |
 * | handed names      | the next | ENCODING_HANDED | a root's tid | names                       |
 * | note              | the next | ENCODING_NOTE   | 0            | a cause                     |
 *
 * A note has TAG_CONTROL_NOOP; the others have TAG_CONTROL_FENCE. The wait id of a fence is twice
 * the sequence before it, plus FENCE_MAY_LOSE if a direct route was used. */
#ifndef WIRE_FENCES_H
#define WIRE_FENCES_H

#include "wire/reserved.h"

enum { ENCODING_NAMES = 0x50000000, ENCODING_HANDED, ENCODING_NOTE };
enum { FENCE_MAY_LOSE = 1 };

#endif
