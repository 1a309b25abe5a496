/* SPDX-License-Identifier: BSD-3-Clause */
/* The state of libpvmtrc's reader (include/pvmtrc.h). Private to message.c, which decodes messages,
 * and parse.c, which parses trace files. */
#ifndef TRC_READER_H
#define TRC_READER_H

#include "base/map.h"
#include "trc/build.h"

/* Events that the tools generate themselves, numbered as in PVM's tools. */
enum { EVENT_HOST_ADD = 401, EVENT_OUTPUT = 404, EVENT_OTHER = 405 };

struct trc_reader {
    trc_event_f function;
    void *argument;
    struct build build;
    struct map known;     /* (source, event) -> struct known */
    struct map lines;     /* tid -> struct strbuf: an unfinished line of output */
    struct map clocks;    /* host -> long long: clock offset in microseconds */
    long long last_us;    /* time of the last event: output has none */
};

/* Passes the built event, on our clock, to the callback. Returns 0, or -1 if out of memory. */
int reader_emit(struct trc_reader *reader);
/* Adds a field with one TRC_INT to the event being built. */
void reader_int(struct trc_reader *reader, const char *name, const char *text, long long value);

#endif
