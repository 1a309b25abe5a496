/* SPDX-License-Identifier: BSD-3-Clause */
/* The macros for the rows of libpvm/api/traced.def and libgpvm/traced.c. TRACED wraps the
 * untraced call of plain.h; the others build fields. */
#ifndef LIBPVM_TRACED_H
#define LIBPVM_TRACED_H

#include "libpvm/trace/trace.h"

#define INT(id, value) {TRACE_FIELD_##id, TRACE_INT, value, NULL},
#define LONG(id, address) {TRACE_FIELD_##id, TRACE_LONG, (int)(size_t)(address), NULL},
#define TEXT(id, text) {TRACE_FIELD_##id, TRACE_STRING, 0, text},
#define INTS(id, array, count) {TRACE_FIELD_##id, TRACE_INT | TRACE_ARRAY, count, array},
#define TEXTS(id, array, count) {TRACE_FIELD_##id, TRACE_STRING | TRACE_ARRAY, count, array},

/* Declares the untraced version of a call that pvm3.h declares. */
#define UNTRACED(call) __typeof__(pvm_##call) pvmi_##call

#define TRACED(call, event, parameters, arguments, entry, exit)                                    \
    UNTRACED(call);                                                                                \
    static __attribute__((noinline, cold)) int traced_##call parameters                            \
    {                                                                                              \
        const struct trace_field before[] = {entry{0}};                                            \
        struct trace_call traced;                                                                  \
        pvmi_trace_enter(&traced, TRACE_##event, before);                                          \
        const int result = pvmi_##call arguments;                                                  \
        const struct trace_field after[] = {exit{0}};                                              \
        pvmi_trace_leave(&traced, after);                                                          \
        return result;                                                                             \
    }                                                                                              \
    int pvm_##call parameters                                                                      \
    {                                                                                              \
        return trace_is_off(TRACE_##event) ? pvmi_##call arguments : traced_##call arguments;      \
    }

#endif
