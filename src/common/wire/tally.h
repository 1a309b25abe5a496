/* SPDX-License-Identifier: BSD-3-Clause */
/* The signs by which a task knows that more messages of another task may come. */
#ifndef WIRE_TALLY_H
#define WIRE_TALLY_H

enum wire_input {
    WIRE_INPUT_NONE,
    WIRE_INPUT_OPEN,   /* a direct route from the other task has not been read to its end */
    WIRE_INPUT_PARTIAL /* a part of a message has come, or a message before its turn */
};

#endif
