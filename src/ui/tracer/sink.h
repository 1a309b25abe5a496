/* SPDX-License-Identifier: BSD-3-Clause */
/* A trace file, and for the tracer a file with the output of tasks. Both are written as messages
 * arrive, so that a reader can follow them. Errors are printed on stderr. The console fills in a
 * sink by itself. */
#ifndef TRACER_SINK_H
#define TRACER_SINK_H

#include "tracer/outfile.h"

#include "pvmtrc.h"

#include <stdio.h>

struct sink {
    struct outfile *trace;
    struct outfile *output; /* or NULL */
    struct trc_writer *writer;
    struct trc_reader *reader;
    bool is_shown; /* events go to the terminal too */
    bool has_begun;
};

/* A writer of a trace file that begins now. NULL without memory. */
struct trc_writer *sink_make_writer(const char *origin);
/* Creates |trace_path| and, unless NULL, |output_path|; neither may exist. Returns 0 or -1. Call
 * sink_close() in both cases. */
int sink_open(struct sink *sink, const char *trace_path, const char *output_path);
/* Tracing begins. Without this call sink_close() leaves no file. */
void sink_begin(struct sink *sink);
/* Decodes the active receive buffer from |source|, as output or as events. */
void sink_message(struct sink *sink, int source, int length, bool is_output);
/* Writes pending events, such as those that the caller passed to |reader| directly. */
void sink_write(struct sink *sink);
/* Returns 0, or -1 if a file is incomplete. */
int sink_close(struct sink *sink);

#endif
