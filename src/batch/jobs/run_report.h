/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * How a run tells its state and takes orders. A run is a `pvm run`, an executor of Python, or a
 * program with pvmjobs.h. No I/O.
 *
 * A run holds an entry in the mailbox RUNS_MAILBOX, which ends with its task. A viewer reads the
 * entry and sends a question to that task, perhaps with an order. The run answers with a report.
 * When it ends, it sends a last report to those who asked lately. While nobody asks, it sends
 * nothing. Entry, question and report are each one message of bytes (pvm_pkbyte).
 *
 * Each begins with RUNS_VERSION. Fields are added at the end of a record, which readers of the same
 * version pass over; only a change that they would misread raises the version.
 *
 * The readers make all texts safe to print: valid UTF-8, with other bytes and control characters
 * as \xNN. Only last lines keep their line ends. No text is NULL.
 */
#ifndef JOBS_RUN_REPORT_H
#define JOBS_RUN_REPORT_H

#include "base/arena.h"
#include "wire/rw.h"

#define RUNS_MAILBOX "pvm.runs"
#define DRAINS_MAILBOX "pvm.drains" /* questions with ORDER_DRAIN, for runs that begin later */
#define RUN_ALL_JOBS UINT64_MAX
#define RUN_UNKNOWN_US UINT64_MAX

enum { RUNS_VERSION = 1 };
/* The most that a report lists; its counts are complete. Longer texts are cut. */
enum { RUN_RUNNING_MAX = 1024, RUN_RECENT_MAX = 512, RUN_FAILURES_MAX = 100 };
enum { RUN_NAME_BYTES_MAX = 64, RUN_TEXT_BYTES_MAX = 400, RUN_LINES_BYTES_MAX = 2000 };

enum run_order {
    ORDER_NONE,
    ORDER_PAUSE, /* no further job starts; the running ones go on */
    ORDER_RESUME,
    ORDER_CANCEL, /* ends one job, which then counts as failed, or the run with all its jobs */
    ORDER_RETRY,  /* one failed job, or all of them */
    /* No job starts on the host whose tid is |job|, until the drainer ends or takes that back. The
     * order counts as refused while the host has jobs, so the drainer repeats it. */
    ORDER_DRAIN,
    ORDER_UNDRAIN, /* of one host, or of all */
    ORDER_DELETED, /* the same for a host that is gone, which the run may not know yet */
    ORDER_SET,     /* the limits of a `pvm run`, by |words| */
    ORDER_COUNT    /* also stands for an order of a later release */
};

/* In the mailbox. */
struct run_entry {
    uint64_t id;               /* stays when another task takes the run over */
    int32_t tid, context, tag; /* for questions */
    const char *name;
    const char *kind; /* "run", "executor", "actor" or "program" */
};

struct run_question {
    int32_t context, tag; /* of the report */
    uint32_t number;      /* comes back in the report; 0 = no report is wanted */
    bool wants_jobs;      /* else the report's three lists are empty */
    enum run_order order;
    uint64_t job;    /* of the order, or RUN_ALL_JOBS */
    int32_t drainer; /* the task in whose name it is given; for ORDER_UNDRAIN 0 is any */
    char words[RUN_TEXT_BYTES_MAX + 1]; /* options, with blanks between them */
};

enum run_phase {
    PHASE_WORKING, /* or waiting for hosts or input */
    PHASE_PAUSED,
    PHASE_STOPPING, /* no further job will start */
    PHASE_FINISHED, /* all jobs have ended, well or not */
    PHASE_STOPPED,  /* it has ended before that */
    PHASE_COUNT
};

enum job_outcome { JOB_RUNNING, JOB_SUCCEEDED, JOB_FAILED, JOB_OUTCOME_COUNT };

/* A job, or with Python a chunk of |count| items. */
struct run_job {
    uint64_t id;     /* for orders */
    uint64_t serial; /* counts the ends in this run from 1, so that a viewer can join reports */
    uint64_t count;
    enum job_outcome outcome;
    uint64_t start_us; /* on the clock of |elapsed_us| */
    uint64_t run_us;   /* so far */
    const char *host;
    const char *command;    /* "" for a recent job that ended while nobody looked */
    const char *status;     /* of a failure: "exit status 3", "ValueError: no such model" */
    const char *last_lines; /* in |failures|: of its output and its errors, or its traceback */
};

struct run_jobs {
    struct run_job *items; /* the oldest first */
    size_t count;
};

/* Where a run lives that does not depend on its user's process. */
struct run_home {
    bool is_detached;
    const char *standby; /* the host of the task that would take over; "" = none */
    const char *results; /* where they are kept, as HOST:FOLDER; "" = with the user */
};

struct run_report {
    uint64_t id;       /* as in the entry */
    uint32_t number;   /* of the question; 0 in the last report */
    bool is_refused;   /* the question's order */
    const char *reply; /* to the order: a sentence on its effect, or the cause and the remedy */

    const char *command; /* of the whole run, as the user wrote it */
    enum run_phase phase;
    const char *remark; /* why it stands still or has stopped; mostly "" */
    uint32_t orders;    /* 1 << ORDER_..., for those that this run can follow at all */
    struct run_home home;

    uint64_t done; /* with those that failed, and those of an earlier run */
    uint64_t failed, running;
    uint64_t total;      /* so far */
    bool is_total_final; /* else more jobs may come, and |left_us| is only for the known ones */
    uint32_t slots;
    uint64_t elapsed_us;
    uint64_t left_us; /* or RUN_UNKNOWN_US */
    double rate;      /* jobs a second, lately; 0 = not known yet */

    struct run_jobs running_jobs;
    struct run_jobs recent;   /* the last that ended, well or not */
    struct run_jobs failures; /* the last that failed and were not retried */
    struct run_jobs resting;  /* always listed: |host| gets no jobs; |status| is its last error */
    struct run_jobs excluded; /* the same for hosts that it cannot use; |status| says why */
};

struct strbuf;

enum run_reading { READ_OK, READ_INVALID, READ_OTHER_VERSION };

/* A lack of memory makes |out| bad. The writers take NULL for "". */
void run_entry_write(struct wr *out, const struct run_entry *entry);
void run_question_write(struct wr *out, const struct run_question *question);
void run_report_write(struct wr *out, const struct run_report *report);
/* Texts and lists are in |arena|. A lack of memory is READ_INVALID. */
enum run_reading run_entry_read(struct rd in, struct arena *arena, struct run_entry *entry);
enum run_reading run_question_read(struct rd in, struct run_question *question);
enum run_reading run_report_read(struct rd in, struct arena *arena, struct run_report *report);
/* Appends |text| as the readers give it: bytes that could steer a terminal become \xNN. */
void run_text_escape(struct strbuf *safe, const char *text, bool has_lines);

#endif
