/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What tracer writes to: the trace file, and the file of what tasks print. Both are written as
 * things happen, so that somebody can read along.
 */
#ifndef TRACER_SINK_H
#define TRACER_SINK_H

#include "tracer/outfile.h"

#include "pvmtrc.h"

#include <stdbool.h>
#include <stdio.h>

struct sink {
    struct outfile *trace;
    struct outfile *output; /* or NULL */
    struct trc_writer *writer;
    struct trc_reader *reader;
    bool is_shown; /* events go to the terminal too */
    bool has_begun;
};

/* Opens |trace_path|, which must not exist yet, and |output_path| unless NULL. 0, or -1: told on
 * stderr. sink_close() follows in both cases. */
int sink_open(struct sink *sink, const char *trace_path, const char *output_path);
/* Tracing begins. Without this call sink_close() leaves no file. */
void sink_begin(struct sink *sink);
/* The active receive buffer, sent by |source|: |is_output| or events. */
void sink_message(struct sink *sink, int source, int length, bool is_output);
/* Events that |reader| was told otherwise go to the files. */
void sink_write(struct sink *sink);
/* 0, or -1 when something is missing in a file: told on stderr. */
int sink_close(struct sink *sink);

#endif
