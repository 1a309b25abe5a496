/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The writer of libpvmtrc (include/pvmtrc.h); each format has its functions in a file of its own.
 */
#ifndef TRC_WRITER_H
#define TRC_WRITER_H

#include "base/map.h"
#include "base/str.h"

#include "pvmtrc.h"

#include <stdbool.h>

struct trc_writer;

struct writer_format {
    void (*begin)(struct trc_writer *writer, const char *date, const char *origin);
    void (*event)(struct trc_writer *writer, const struct trc_event *event);
    void (*end)(struct trc_writer *writer);
};
extern const struct writer_format file_format, timeline_format;

struct trc_writer {
    const struct writer_format *format;
    struct strbuf text;
    bool was_taken;     /* the caller has taken |text|: clear it before the next write */
    struct map seen;    /* file: descriptions; timeline: tasks, and messages by pair */
    bool is_begun;      /* timeline: the next entry needs a comma */
};

#endif
