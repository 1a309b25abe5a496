/* SPDX-License-Identifier: BSD-3-Clause */
/* Submits and cancels the batch jobs that start daemons. */
#include "pvmd/nodes/batch.h"

#include "base/mem.h"
#include "base/str.h"
#include "os/command.h"
#include "wire/status.h"

#include <unistd.h>

extern char **environ;

/* The job script contains the token, so the node need not see the token's file. The id is "12", or
 * "12;cluster" with SLURM_CLUSTERS. The job leaves the queue when the input ends, which also
 * happens when the daemon is killed. */
static const char script[] =
    "id=$({ printf '#!/bin/sh\\nexec \"%s\" -f -J - <<\"END OF TOKEN\"\\n' \"$1\"; cat \"$2\"; "
    "echo 'END OF TOKEN'; } | sbatch --parsable -N1 -n1 --exclusive -J \"pvm-$3\" -o /dev/null "
    "${PVM_PARTITION:+-p \"$PVM_PARTITION\"}) || exit\n"
    "read -r line; IFS=';'; set -- $id\n"
    "scancel -Q -t PENDING ${2:+-M \"$2\"} \"$1\" > /dev/null 2>&1";

struct batch {
    struct list link; /* in daemon->batches */
    struct daemon *daemon;
    struct command *command; /* NULL once it has ended */
    uint64_t ticket;
    int input; /* of the command */
    char why[256];
};

static void batch_free(struct batch *batch)
{
    list_remove(&batch->link);
    if (batch->command) /* it goes on to cancel the job */
        command_set_handler(batch->command, &(struct command_handler){0});
    close(batch->input);
    mem_free(batch);
}

static void got_line(void *context, enum command_stream stream, const char *line)
{
    struct batch *batch = context;
    str_copy(batch->why, sizeof(batch->why), line);
}

static void report_failure(struct daemon *daemon, uint64_t ticket, const char *why)
{
    daemon_event(daemon, &(struct event){.kind = EVENT_HOST_STARTED,
                                         .ticket = ticket,
                                         .status = STATUS_CANT_START,
                                         .text = why});
}

static void ended(void *context, int wait_status, bool timed_out)
{
    struct batch *batch = context;
    const struct batch last = *batch;
    batch->command = NULL;
    batch_free(batch);
    report_failure(last.daemon, last.ticket, last.why);
}

void batch_cancel(struct daemon *daemon, uint64_t ticket)
{
    LIST_EACH_ENTRY(struct batch, batch, &daemon->batches, link) {
        if (!ticket || batch->ticket == ticket)
            batch_free(batch);
    }
}

void batch_submit(struct daemon *daemon, uint64_t ticket, const char *name, const char *path)
{
    /* The watchdog kills processes with our PVMSOCK. */
    const char *const argv[] = {"env",       "-uPVMSOCK",      "sh", "-c", script,
                                "pvm-batch", daemon->own_path, path, name, NULL};
    struct batch *batch = mem_alloc(sizeof(*batch));
    int failure;
    if (batch) {
        *batch = (struct batch){
            .daemon = daemon, .ticket = ticket, .why = "sbatch failed and printed no reason"};
        batch->command = command_start_fed(
            daemon->loop, daemon->pids, (char *const *)argv, environ, &batch->input, 0,
            &(struct command_handler){batch, got_line, ended}, &failure);
    }
    if (batch && batch->command) {
        list_push_back(&daemon->batches, &batch->link);
        return;
    }
    mem_free(batch);
    report_failure(daemon, ticket, "no memory or no process for sbatch; see `ulimit -a`");
}
