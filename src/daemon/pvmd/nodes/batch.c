/* SPDX-License-Identifier: BSD-3-Clause */
/* Submits and cancels the batch jobs that start daemons. */
#include "pvmd/nodes/batch.h"

#include "base/mem.h"
#include "base/str.h"
#include "os/command.h"
#include "wire/status.h"

#include <string.h>

extern char **environ;

#define SUBMIT_LIMIT_NS UINT64_C(30000000000)

/* The job script contains the token, so the node need not see the token's file. */
static const char script[] =
    "{ printf '#!/bin/sh\\nexec \"%s\" -f -J - <<\"END OF TOKEN\"\\n' \"$1\"; cat \"$2\"; "
    "echo 'END OF TOKEN'; } | sbatch --parsable -N1 -n1 --exclusive -J \"pvm-$3\" -o /dev/null "
    "${PVM_PARTITION:+-p \"$PVM_PARTITION\"}";

struct batch {
    struct list link; /* in daemon->batches */
    struct daemon *daemon;
    struct command *command; /* NULL once sbatch has ended */
    uint64_t ticket;
    bool is_unwanted;
    char id[128]; /* "12", or "12;cluster" with SLURM_CLUSTERS */
    char why[256];
};

static void batch_free(struct batch *batch)
{
    list_remove(&batch->link);
    command_destroy(batch->command);
    mem_free(batch);
}

static void got_line(void *context, enum command_stream stream, const char *line)
{
    struct batch *batch = context;
    if (stream == COMMAND_ERRORS)
        str_copy(batch->why, sizeof(batch->why), line);
    else
        str_copy(batch->id, sizeof(batch->id), line);
}

static void leave_queue(struct batch *batch)
{
    static const struct command_handler nobody = {0};
    static const char cancel[] = "IFS=';'; set -- $1; scancel -Q -t PENDING ${2:+-M \"$2\"} \"$1\"";
    const char *const argv[] = {"sh", "-c", cancel, "pvm-batch", batch->id, NULL};
    int failure;
    (void)command_start(batch->daemon->loop, batch->daemon->pids, (char *const *)argv, environ, -1,
                        SUBMIT_LIMIT_NS, &nobody, &failure);
    batch_free(batch);
}

static void submitted(void *context, int wait_status, bool timed_out)
{
    struct batch *batch = context;
    struct daemon *daemon = batch->daemon;
    struct event event = {.kind = EVENT_HOST_STARTED,
                          .ticket = batch->ticket,
                          .status = STATUS_CANT_START,
                          .text = batch->why};
    if (timed_out)
        str_copy(batch->why, sizeof(batch->why), "sbatch did not answer in time");
    else if (!batch->why[0])
        str_copy(batch->why, sizeof(batch->why), "sbatch failed and printed no reason");
    batch->command = NULL;
    if (timed_out || wait_status != 0) {
        list_remove(&batch->link); /* handling the event may call batch_cancel() */
        if (!batch->is_unwanted)
            daemon_event(daemon, &event);
        batch_free(batch);
    } else if (batch->is_unwanted) {
        leave_queue(batch);
    }
}

void batch_cancel(struct daemon *daemon, uint64_t ticket)
{
    LIST_EACH_ENTRY(struct batch, batch, &daemon->batches, link) {
        if (batch->ticket != ticket)
            continue;
        batch->is_unwanted = true;
        if (!batch->command)
            leave_queue(batch);
        return;
    }
}

void batches_forget(struct daemon *daemon)
{
    LIST_EACH_ENTRY(struct batch, batch, &daemon->batches, link)
        batch_free(batch);
}

void batch_submit(struct daemon *daemon, uint64_t ticket, const char *name, const char *path)
{
    const char *const argv[] = {"sh",  "-c", script, "pvm-batch", daemon->own_path,
                                path,  name, NULL};
    struct batch *batch = mem_calloc(1, sizeof(*batch));
    int failure = 0;
    if (batch) {
        *batch = (struct batch){.daemon = daemon, .ticket = ticket};
        list_push_back(&daemon->batches, &batch->link);
        const struct command_handler handler = {
            .context = batch, .line = got_line, .ended = submitted};
        batch->command = command_start(daemon->loop, daemon->pids, (char *const *)argv, environ, -1,
                                       SUBMIT_LIMIT_NS, &handler, &failure);
        if (batch->command)
            return;
        batch_free(batch);
    }
    struct event event = {.kind = EVENT_HOST_STARTED,
                          .ticket = ticket,
                          .status = STATUS_CANT_START,
                          .text = failure ? strerror(failure) : "no memory"};
    daemon_event(daemon, &event);
}
