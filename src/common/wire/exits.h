/* SPDX-License-Identifier: BSD-3-Clause */
/* How a roll (core/tables/roll.h) tells pvm_exit() from pvm_lvgroup(). */
#ifndef WIRE_EXITS_H
#define WIRE_EXITS_H

enum {
    WIRE_GIFT_EXITS = 0,    /* a gift to this root marks the leave that precedes TM_EXIT */
    WIRE_SEAT_EXITED = 0x80 /* added to WIRE_SEAT_LEFT if there was no pvm_lvgroup() */
};

#endif
