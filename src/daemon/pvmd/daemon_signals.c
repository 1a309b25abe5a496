/* SPDX-License-Identifier: BSD-3-Clause */
/* Turns signals into events. */
#include "pvmd/daemon_signals.h"

#include "os/signals.h"
#include "pvmd/common/signal_probe.h"
#include "pvmd/succession.h"

#include <stdlib.h>

static void report_stop(void *context, int number)
{
    struct daemon *daemon = context;
    log_line(daemon->log, LOG_LEVEL_INFO, "got signal %d", number);
    daemon_event(daemon, &(struct event){.kind = EVENT_STOP, .signal = number});
}

static void report_disowned(void *context, int number)
{
    daemon_event(context, &(struct event){.kind = EVENT_DISOWNED});
}

/* In a Slurm job these signals are meant for the tasks. The probe finds out whether Slurm has sent
 * them there too, and then calls pass_signal_on(). */
static void job_signalled(void *context, int number)
{
    struct daemon *daemon = context;
    if (number == SIGTERM && daemon->rejoin != REJOIN_NONE) {
        report_stop(daemon, number);
        return;
    }
    log_line(daemon->log, LOG_LEVEL_INFO, "got signal %d for the tasks of its job", number);
    if (number == SIGTERM)
        daemon_event(daemon, &(struct event){.kind = EVENT_JOB_ENDING});
    children_note_signal(daemon->children, number);
    signal_probe_ask(daemon->signal_probe, number);
}

static void pass_signal_on(void *context, int number, bool is_missed)
{
    struct daemon *daemon = context;
    const struct event event = {.kind = EVENT_JOB_ENDING, .signal = number, .is_missed = is_missed};
    if (number == SIGTERM)
        daemon_event(daemon, &event);
    else if (is_missed)
        children_signal_all(daemon->children, number);
}

static int watch_for_job(struct daemon *daemon)
{
    static const int numbers[] = {SIGTERM, SIGUSR1, SIGUSR2};
    daemon->signal_probe = signal_probe_open(daemon->loop, daemon->pids, pass_signal_on, daemon);
    for (size_t i = 0; daemon->signal_probe && i < ARRAY_LEN(numbers); i++)
        if (loop_signal(daemon->loop, numbers[i], job_signalled, daemon) < 0)
            return -1;
    return daemon->signal_probe ? 0 : -1;
}

int daemon_signals_start(struct daemon *daemon)
{
    struct sigaction now;
    /* A shell without job control starts background jobs with SIGINT ignored: keep that
     * (DMN-11). */
    const bool int_is_ignored = sigaction(SIGINT, NULL, &now) == 0 && now.sa_handler == SIG_IGN;
    const bool is_in_job = getenv("SLURM_JOB_ID") && getenv("SLURMD_NODENAME");
    if (!int_is_ignored && loop_signal(daemon->loop, SIGINT, report_stop, daemon) < 0)
        return -1;
    if ((is_in_job ? watch_for_job(daemon)
                   : loop_signal(daemon->loop, SIGTERM, report_stop, daemon)) < 0)
        return -1;
    if (daemon->config->starter &&
        loop_signal(daemon->loop, SUCCESSION_DISOWNED, report_disowned, daemon) < 0)
        return -1;
    signals_release(); /* the loop reports signals that arrived since main() */
    return 0;
}

void daemon_signals_destroy(struct daemon *daemon)
{
    signals_hold(); /* the handlers end with the loop, and the files are removed after that */
    signal_probe_close(daemon->signal_probe);
    daemon->signal_probe = NULL;
}
