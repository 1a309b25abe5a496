/* SPDX-License-Identifier: BSD-3-Clause */
/* Everything that pvmweb knows of the virtual machine, including its history.
 *
 * One lock guards it, and no thread holds that lock during a call of PVM. Each change takes the
 * next serial number, so a page can ask for the changes after the last number that it saw. Times
 * are monotonic seconds. All functions after model_lock() need the lock. Without memory the process
 * ends with a message. */
#ifndef WEB_MODEL_H
#define WEB_MODEL_H

#include "base/facts.h"
#include "base/list.h"
#include "base/map.h"
#include "base/str.h"
#include "base/vmname.h"
#include "health/survey.h"

#include <stdatomic.h>

enum { TAG_HOST_ADDED = 1, TAG_HOST_GONE, TAG_OUTPUT, TAG_TRACE, TAG_ADDRESS, TAG_LAUNCHER_GONE };

enum {
    WATCHED_S = 5, /* inquiries and tracing stop this long after the last request */
    SILENT_S = 2,  /* a host is silent if it owes an answer for so long */
    CHOSEN_MAX = 32,
    ENDED_TASKS_MAX = 10000,
    LINES_MAX = 100, /* of a task */
    KEPT_LINE_BYTES_MAX = 4000
};

/* Pieces of text with serial numbers. Beyond either limit the oldest are dropped. */
struct journal {
    struct list entries;
    size_t count, count_max;
    size_t bytes, bytes_max;
};

struct host {
    struct list link;
    int tid;
    char *name;
    const char *end;     /* NULL, "deleted" or "lost" */
    bool has_thread;     /* so it must not be freed */
    struct strbuf facts; /* JSON members */
    struct strbuf use;   /* likewise: load, memory and GPUs */
    char *path;          /* from our host; NULL until it is known */
    char *log;
    struct list tasks;   /* those that live */
    int cpus;
    int lost_tasks;
    bool is_dismissed;
    double queued_bytes;
    char *stalled_path;
    double stalled_s;
    double asked_s;      /* of the unanswered inquiry, or 0 */
    double heard_s;      /* of the last answer, or of its end */
    double interval_s;   /* between the last two answers; 0 after the first */
};

enum activity { ACTIVITY_COMPUTES, ACTIVITY_IN_PVM, ACTIVITY_WAITS, ACTIVITY_OTHER };

/* A task's place in a `pvm mpirun`. */
struct rank {
    uint64_t run;
    int number, world, world_size;
    double since_s; /* a task with this tid that ended earlier was another */
};

struct task {
    struct seen_task seen;   /* first, as a survey needs it */
    struct list link;        /* in its host's tasks, or in model.ended */
    struct list change_link; /* in model.changed */
    struct list output_link; /* in model.printers */
    uint64_t serial;
    struct host *host;       /* NULL unless it is known to live */
    char *bytes_to, *bytes_to_ranks;
    struct rank rank;        /* if seen.is_rank */
    struct strbuf facts;     /* JSON members */
    struct strbuf wait;      /* its last answer to that inquiry as a JSON object, if it waited */
    const char *end;         /* NULL, "ended", "failed" or "lost" */
    bool has_exit_status;
    bool is_enrolled;
    enum activity activity;
    double cpu_s;
    double messages;
    double active_s;         /* when it was last seen to work */
    struct strbuf output;    /* see task_output() */
    size_t trimmed_bytes;    /* its length after it was last trimmed */
    size_t unlogged_bytes;   /* at its end, not yet in model.lines */
};

struct model {
    char name[VM_NAME_BYTES];
    int tid; /* our own; 0 until there is a daemon */
    atomic_bool is_over; /* we are in no virtual machine, not yet or no more: do not call PVM */
    double joined_s, over_s;
    uint64_t serial;
    uint64_t forgotten; /* ended tasks up to this serial number were dropped */
    double request_s;   /* of the last request for any view, */
    double log_s;       /* for logs, */
    double time_s;      /* and for the Time view */
    int chosen[CHOSEN_MAX];
    int chosen_count;
    struct list hosts;
    struct map tasks;
    struct list changed, ended, printers; /* oldest first */
    size_t ended_count;
    size_t output_bytes;
    char *teams;                          /* the report of our host */
    char *barriers;                       /* the master's report, while one is late */
    struct journal counts, lines, events; /* elements of JSON lists */
    struct journal timeline;              /* entries of run.json */
    struct strbuf labels;                 /* its entries that name hosts and tasks */
};

extern struct model model;

double now_s(void);
/* Returns |memory| unless it is NULL. */
void *need(void *memory);
void thread_start(void *(*function)(void *), void *argument);
/* For a thread that ends with the virtual machine. */
void machine_thread_start(void *(*function)(void *), void *argument);
/* True once all such threads have ended, so that we may join another machine. */
bool machine_threads_have_ended(void);
/* Frees *|text|, and sets it to a copy of |value|, which may be NULL. */
void replace_text(char **text, const char *value);
/* Appends all fields but "output" as JSON members. */
void members_add(struct strbuf *json, const struct facts *facts);
/* The same as a JSON object. */
void record_add(struct strbuf *json, const struct facts *facts);

void model_init(void);
void model_lock(void);
void model_unlock(void);
/* Releases the lock for |seconds|. */
void model_sleep(double seconds);
bool model_is_watched(void);
/* True with so many tasks that asking at the full rate would exceed the limits of cost. */
bool model_is_large(void);
/* Notes a request of a page. */
void model_watch(void);
/* Releases the lock until a page looks, a host ends or the virtual machine does. */
void model_await_watcher(void);
void model_wake(void);
bool host_is_silent(const struct host *host);
enum host_state host_state(const struct host *host);

void journal_init(struct journal *journal, size_t count_max, size_t bytes_max);
/* Frees the entries. The journal can be used again. */
void journal_fini(struct journal *journal);
void journal_add(struct journal *journal, const char *text, size_t length);
void journal_read(const struct journal *journal, struct strbuf *text);
/* Appends the JSON list |name| of the newest entries after |serial|, about |bytes_max| at most. */
void journal_list(const struct journal *journal, const char *name, uint64_t serial,
                  size_t bytes_max, struct strbuf *json);

/* Returns the task, which is created if unknown. */
struct task *task_get(int tid);
void task_changed(struct task *task);
/* Call when a new task has the tid of |task|, which has ended. */
void task_reuse(struct task *task);
/* Marks |task| as living on |host|. An earlier task with its tid is forgotten. */
void task_place(struct task *task, struct host *host);
/* Moves |task| to the history. */
void task_end(struct task *task, const char *end, double at_s);
/* Adds output. A |length| of 0 completes the last line. */
void task_print(struct task *task, const char *bytes, size_t length);
/* Its last LINES_MAX lines. */
const char *task_output(const struct task *task);

#endif
