/* SPDX-License-Identifier: BSD-3-Clause */
/* Writes trace records in the format of PVM 3.4 (CST-20 to CST-22 and PLG-4 in tests/surface.md),
 * for the library and the daemon. src/ui/trc reads them. A lack of space or memory sets wr->bad.
 *
 * A trace message holds one XDR record, or several between two marks (negative ints). A record has
 * an event, a time, a tid and the fields of libpvm/api/traced.def. Only the first record of each
 * event includes the fields' ids and types. */
#ifndef WIRE_TRACE_H
#define WIRE_TRACE_H

#include "wire/rw.h"
#include "wire/trace.def"

enum trace_event {
#define TRACE_NUMBER(name) TRACE_##name,
    TRACE_EVENT_TABLE(TRACE_NUMBER)
#undef TRACE_NUMBER
        TRACE_EVENTS
};

enum trace_field_id {
#define TRACE_NUMBER(name, text) TRACE_FIELD_##name,
    TRACE_FIELD_TABLE(TRACE_NUMBER)
#undef TRACE_NUMBER
        TRACE_FIELDS
};

/* Or-ed into the event: the traced call begins or returns. */
enum { TRACE_ENTRY = 0x4000, TRACE_EXIT = 0x8000, TRACE_EVENT_BITS = 0x3fff };

/* Mark n opens a section and n - 1 closes it. */
enum trace_mark {
    TRACE_MARK_BUFFER = -1,      /* several records */
    TRACE_MARK_NAMES = -3,       /* id, name and text of each field */
    TRACE_MARK_DESCRIBED = -5,   /* event, its name; per field id, type, value */
    TRACE_MARK_RECORD = -7,      /* event; per field its value */
    TRACE_MARK_USER = -9         /* event, its name, time; what the program packed, with types */
};

enum trace_type {
    TRACE_NULL,
    TRACE_BYTE,
    TRACE_CPLX,
    TRACE_DCPLX,
    TRACE_DOUBLE,
    TRACE_FLOAT,
    TRACE_INT,
    TRACE_UINT,
    TRACE_LONG,
    TRACE_ULONG,
    TRACE_SHORT,
    TRACE_USHORT,
    TRACE_STRING,
    TRACE_TYPES,
    TRACE_ARRAY = 0x80 /* or-ed into it: a count and so many values */
};

/* One field to be written: an int, a long (its lower 32 bits), a text, or an array of ints or
 * texts. Lists of fields end with TRACE_NULL. */
struct trace_field {
    enum trace_field_id id;
    enum trace_type type;
    int number;       /* the value, or the length of the array (empty if negative) */
    const void *data; /* the text or the array; NULL is written as empty */
};

struct trace_record {
    uint32_t event; /* with TRACE_ENTRY or TRACE_EXIT */
    bool is_known;  /* an earlier record described its fields */
    int64_t time_us; /* since 1970 */
    uint32_t tid;
    const struct trace_field *fields;
};

void trace_write(struct wr *wr, const struct trace_record *record);
/* Names and texts of all fields. */
void trace_write_names(struct wr *wr);
/* Writes the head of a user-defined event (API-46). */
void trace_write_user(struct wr *wr, int64_t time_us);

enum { TRACE_USER_BYTES = 36 }; /* of trace_write_user() */

/* For example "send"; NULL for an invalid event. */
const char *trace_event_name(uint32_t event);
/* The event called |name|, with or without "pvm_" before it; -1 = none. */
int trace_event_find(const char *name);
/* For example "AN" and "PVM Architecture Name"; NULL for an invalid id. */
const char *trace_field_name(uint32_t id);
const char *trace_field_text(uint32_t id);

#endif
