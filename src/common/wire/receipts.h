/* SPDX-License-Identifier: BSD-3-Clause */
/* The question of a member that has waited long for a receipt (client/receipt.h). */
#ifndef WIRE_RECEIPTS_H
#define WIRE_RECEIPTS_H

/* A |kind| of TM_VIEW. |number| has the count of a barrier in its upper half and a tid in its
 * lower. TM_DONE answers at once:
 *
 *   1         that task gives receipts, and the barrier can neither pass nor fail without it
 *   0         it is no member, or may have a library that gives none
 *   an error  the barrier may be decided without it */
enum { WIRE_VIEW_NEEDS = 3 };

#endif
