/* SPDX-License-Identifier: BSD-3-Clause */
/* libpvmtrc reads and writes the trace events of PVM 3 tasks. Link with -lpvmtrc; see pvmtrc(3).
 *
 * A reader parses trace messages or the text of a trace file, and calls a function with each event.
 * A writer turns events into text: a trace file for XPVM and trcsort, or a timeline in Chrome's
 * format for Perfetto. The caller does all file I/O. One thread at a time may use a reader or
 * writer. */
#ifndef PVMTRC_H
#define PVMTRC_H

#include <stddef.h>

#ifdef __cplusplus
extern "C" {
#endif

enum trc_type { TRC_INT, TRC_CHAR, TRC_FLOAT, TRC_DOUBLE, TRC_TEXT };

/* One field of an event. */
struct trc_field {
    const char *name; /* "MC" */
    const char *text; /* "Message Code" */
    enum trc_type type;
    int is_array;
    int count; /* of values; 1 unless it is an array */
    const long long *ints;     /* TRC_INT, TRC_CHAR */
    const double *reals;       /* TRC_FLOAT, TRC_DOUBLE */
    const char *const *texts;  /* TRC_TEXT */
};

enum trc_step { TRC_HAPPENED, TRC_ENTERED, TRC_LEFT };

struct trc_event {
    const char *name; /* "send"; of a call without pvm_ */
    int number;       /* TEV_SEND of pvmtev.h; else more than TEV_MAX */
    enum trc_step step; /* a call was entered, or left */
    long long time_us;  /* since 1970 */
    int tid;
    int field_count;
    const struct trc_field *fields; /* without time and tid */
};

/* |event| and all it points to are valid for the call. */
typedef void (*trc_event_f)(void *argument, const struct trc_event *event);

/* ---- reading ---- */

struct trc_reader;

/* NULL without memory. */
struct trc_reader *trc_reader_create(trc_event_f function, void *argument);
void trc_reader_destroy(struct trc_reader *reader);
/* Adds a host from pvm_config() and emits a "host_add" event at |now_us|. Its clock is |delta_us|
 * behind ours (pvm_hostsync()); the reader corrects the times of its tasks. Returns 0 or -1. */
int trc_add_host(struct trc_reader *reader, int tid, const char *name, const char *arch, int speed,
                 long long now_us, long long delta_us);
/* Parses a trace message from |source|, as unpacked by pvm_upkbyte(). Returns 0, or -1 if it is
 * damaged or memory runs out; the events before that point were emitted. */
int trc_read_message(struct trc_reader *reader, int source, const void *body, size_t length);
/* The same for a message with a task's output. Emits an "output" event for each line. */
int trc_read_output(struct trc_reader *reader, const void *body, size_t length);
/* Parses a whole trace file. Returns 0 or the number of the first invalid line. An invalid event is
 * skipped; any other invalid line ends the parse. */
int trc_read_file(struct trc_reader *reader, const char *text, size_t length);

/* ---- writing ---- */

enum trc_format { TRC_FILE, TRC_TIMELINE };

struct trc_writer;

/* |date| and |origin| stand at the head of a trace file. NULL without memory. */
struct trc_writer *trc_writer_create(enum trc_format format, const char *date, const char *origin);
void trc_writer_destroy(struct trc_writer *writer);
void trc_write(struct trc_writer *writer, const struct trc_event *event);
/* Writes the end of the file. */
void trc_write_end(struct trc_writer *writer);
/* Returns the text written since the last call, valid until the next call with |writer|; NULL if
 * memory ran out. */
const char *trc_writer_take(struct trc_writer *writer, size_t *length);

#ifdef __cplusplus
}
#endif

#endif
