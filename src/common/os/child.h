/* SPDX-License-Identifier: BSD-3-Clause */
/* Starts the processes of tasks and reports their output and exit (API-30, API-31, DMN-22).
 * Callbacks about a running child come from the event loop.
 *
 * A child's stdout and stderr share one pipe, unless its variables say otherwise
 * (os/process_attributes.h). Its exit is reported after the last of its output. Later output of its
 * background processes is not read, unless the child has process attributes: then the report waits
 * as os/linger.h says.
 *
 * While memory is short (os/limits.h), output stays in the pipes. The output of an ended child is
 * replaced by a line that tells of the loss, because only the report of its exit frees memory. */
#ifndef OS_CHILD_H
#define OS_CHILD_H

#include "base/arena.h"
#include "base/buf.h"
#include "base/log.h"
#include "base/program.h"
#include "os/errand.h"
#include "os/loop.h"
#include "os/watchpid.h"

enum { CHILD_ERROR_BYTES = 1536, CHILD_PATH_BYTES = 4096 };

struct child_end {
    uint32_t pid;
    int wait_status;
    struct pid_usage usage;
};

enum child_result { CHILD_STARTED, CHILD_NO_FILE, CHILD_NO_RESOURCES, CHILD_STARTING };

struct child_handler {
    void *context;
    const struct log_sink *log;
    /* The result of a start that has returned CHILD_STARTING. */
    void (*started)(void *context, uint64_t ticket, enum child_result result, uint32_t pid,
                    const char *error);
    /* Length 0 = end of file. The slice is borrowed. Never from inside child_start(). */
    void (*output)(void *context, uint64_t ticket, struct slice bytes);
    /* For ATTRIBUTES_ERRORS, likewise; the end of file comes only by output(). */
    void (*errors)(void *context, uint64_t ticket, struct slice bytes);
    /* For ATTRIBUTES_INPUT: the pipe has taken one piece of child_send_input(). */
    void (*fed)(void *context, uint64_t ticket);
    /* Answers child_drain(), perhaps from inside it. */
    void (*drained)(void *context, uint64_t ticket);
    /* The last callback for |ticket|. */
    void (*exited)(void *context, uint64_t ticket, const struct child_end *end);
};

struct child_request {
    const char *file; /* used as is if it has a '/', else searched in |search| */
    const char *search;
    const char *directory;          /* NULL or "" = ours */
    const char *host_name;          /* as in os/spawn.h */
    const char *debugger;           /* not NULL: run this with the path found and the arguments */
    const char *const *argv;        /* without the program's name; NULL-terminated */
    const char *const *environment; /* added to ours */
    int input;                      /* its stdin, above 2; 0 = /dev/null */
    bool dies_with_us;              /* as in os/spawn.h; it also leads a session of its own */
    const uint16_t *cpus;           /* as in os/spawn.h */
    uint32_t cpu_count;
    /* With |files|: the start fails if they have changed since another task of its spawn began. */
    struct program_found found;
    /* Not NULL: an errand does all that touches a path, and the start returns CHILD_STARTING. The
     * result then comes by the handler's started(). */
    struct errands *errands;
    void (*prepare)(void); /* that errand calls it first; may be NULL */
    /* May be NULL. It gets the program's path and the value of LD_LIBRARY_PATH, if any, and returns
     * a variable to replace that, or NULL. */
    const char *(*library_path)(struct arena *arena, const char *program, const char *given);
    /* May be NULL. It returns true and writes the |path| if |debugger| will find the program in a
     * place that this process does not see. */
    bool (*find_elsewhere)(const struct child_request *request, char *path, size_t size_bytes);
    /* The spawn comes from another host, which may have changed the files (os/revalidate.h). */
    bool is_from_afar;
    bool is_on_node; /* so its daemon has asked another loader than ours about the program */
};

struct children;

/* Copies |handler|. Returns NULL if out of memory. */
struct children *children_create(struct loop *loop, struct pid_watcher *watcher,
                                 const struct child_handler *handler);
/* Frees all records. Running children continue, and those that are starting are killed. */
void children_destroy(struct children *children);
/* Starts a child under the unused |ticket|. Returns CHILD_STARTED and sets *pid, or writes a
 * message to |error|. A file that is found but cannot be executed counts as started (API-26): the
 * child prints the reason and exits with 127. */
enum child_result child_start(struct children *children, uint64_t ticket,
                              const struct child_request *request, uint32_t *pid,
                              char error[CHILD_ERROR_BYTES]);
/* Stops and resumes reading its output. */
void child_pause(struct children *children, uint64_t ticket, bool paused);
/* Has drained() called once all output that is now in its pipes has been delivered. The pipes
 * are then marked as idle (system/descriptors.h). */
void child_drain(struct children *children, uint64_t ticket);
/* Queues a piece for its standard input, or with |length| 0 the end. Without memory the child is
 * killed, because it must not take a part for the whole. */
void child_send_input(struct children *children, uint64_t ticket, const void *bytes, size_t length);
/* True if |pid| is an unreaped child. */
bool children_have_pid(const struct children *children, uint32_t pid);
/* Sends signal |number| to |pid|; a negated number goes to its process group. Returns false if
 * |pid| is no unreaped child. The group of a reaped child whose output is awaited still gets the
 * signal. */
bool child_signal(struct children *children, uint32_t pid, int number);
/* Sends signal |number| to all unreaped children and returns their count. Those that are starting
 * count too, and get only SIGKILL. */
size_t children_signal_all(struct children *children, int number);
/* Call when a scheduler has sent signal |number| to the whole job. The owner of tasks has got it
 * too and passes it on, so for some seconds child_signal() does not send it to groups. */
void children_note_signal(struct children *children, int number);

#endif
