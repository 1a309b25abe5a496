/* SPDX-License-Identifier: BSD-3-Clause */
/* The |status| of an answer: STATUS_OK, STATUS_BAD_PARAM and the other rows of wire/errors.def. */
#ifndef WIRE_STATUS_H
#define WIRE_STATUS_H

#include "wire/errors.def"

enum {
#define STATUS_ROW(name, status, code, text) STATUS_##status = code,
    ERROR_TABLE(STATUS_ROW)
#undef STATUS_ROW
};

#endif
