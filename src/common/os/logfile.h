/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The daemon's log: `[t80040000] MM/DD HH:MM:SS text`, one line per event (DMN-10).
 *
 * A log never stops a daemon. When lines cannot be written (full disk) one message goes to stderr
 * and work goes on; writing is tried again with the next line. At the size limit the older half of
 * the file is dropped, and its first line says so.
 *
 * A log on a file server is *deferred*: errands write its lines. While the server is away, lines
 * wait in memory up to LOGFILE_WAITING_BYTES_MAX. Further ones are dropped, and a later line gives
 * their number.
 */
#ifndef OS_LOGFILE_H
#define OS_LOGFILE_H

#include "base/log.h"
#include "base/str.h"
#include "os/errand.h"

#include <pthread.h>

enum {
    LOGFILE_KEPT_BYTES_MAX = 16 * 1024 * 1024, /* the daemon blocks while it copies them */
    LOGFILE_WAITING_BYTES_MAX = 4 * 1024 * 1024,
    LOGFILE_LANE = 1 /* of its errands */
};

struct logfile {
    int fd;         /* -1: not open, lines go to stderr only */
    char who[32];   /* "t80040000", or "pvmd pid1234" before the tid is known */
    uint64_t bytes; /* in the file */
    uint64_t bytes_max;
    uint64_t lines_lost;  /* could not be written, or longer than the limit */
    bool failing;         /* a failed write was reported; the next success clears it */
    bool echo;            /* errors and warnings to stderr too */
    struct log_sink sink; /* pass its address to code that logs */
    char last_error[LOG_LINE_BYTES_MAX];
    struct errands *errands; /* NULL unless it is deferred */
    struct errand errand;
    bool is_submitted;
    struct strbuf waiting;
    uint64_t lines_dropped; /* behind |waiting| */
    pthread_mutex_t lock;   /* for |batch| and the file, while it is deferred */
    struct strbuf batch;    /* of the errand */
};

/* Starts without a file. Until logfile_attach(), only |echo| produces output. */
void logfile_init(struct logfile *logfile, enum log_level level, uint64_t bytes_max, bool echo);
/* Takes over |fd|, an empty file open for reading and appending. The lines of the file that was
 * attached before are copied to it. */
void logfile_attach(struct logfile *logfile, int fd);
/* |path| names the file in errands_stalled(), and is not copied. */
void logfile_defer(struct logfile *logfile, struct errands *errands, const char *path);
/* Writes the lines that wait, and all later ones at once. Call it before the errands end. */
void logfile_stop_deferring(struct logfile *logfile);
void logfile_set_tid(struct logfile *logfile, uint32_t tid);
void logfile_fini(struct logfile *logfile);
/* Appends to |text| the last |lines| whole lines (0 = all) of the file at |path|, at most
 * |bytes_max| bytes. Returns 0, or -1 with errno. */
int logfile_tail(const char *path, uint64_t lines, size_t bytes_max, struct strbuf *text);

#endif
