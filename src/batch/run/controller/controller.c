/* SPDX-License-Identifier: BSD-3-Clause */
/* The controller's loop: the gateway, signals, and the end of the run. */
#include "run/controller/controller.h"

#include "run/controller/clusters.h"
#include "run/controller/dispatch.h"
#include "run/gateway/gateway.h"
#include "run/controller/interruption.h"
#include "run/controller/run_status.h"
#include "run/controller/takeover.h"
#include "run/util/termseq.h"
#include "settings/settings.h"

#include <errno.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

enum {
    FRUITLESS_GATEWAYS_MAX = 10,
    FAILED_STATUS_MAX = 101,
    LATE_HOSTS_US = US_PER_S, /* a short run lasts up to this long, to name hosts that are unfit */
    LAST_REPORT_MS = 1000,
    LEAVE_US = 30 * US_PER_S,
    OUTAGE_DEAD_AFTERS = 3
};

struct controller {
    const struct options *options;
    struct display *display;
    struct strbuf *error;
    const struct result_store *store;
    bool is_store_readable;
    struct dispatch dispatch;
    struct run_status run_status;
    int signal_fd;

    pid_t gateway; /* 0 = none */
    struct channel channel;
    enum machine_entry entry;
    enum { JOINING, STARTING, CONNECTED } stage;
    bool is_temporary, is_settled, has_started_machine, has_told_wait;
    pid_t suspended_daemon; /* of a virtual machine that we may give up; 0 = none */
    bool is_cut_off;
    uint64_t give_up_us;
    uint64_t heard_us;      /* from the gateway */
    int fruitless_gateways; /* lost since the last result */
    uint64_t done_at_last_loss;
    struct strbuf fatal; /* ends the run; unlike with |error|, finished jobs are still stored */
};

/* ---- the gateway ---- */

static void gateway_open(struct controller *run)
{
    run->stage = JOINING;
    run->is_settled = run->dispatch.clusters.is_any = false;
    const pid_t pid = gateway_start(run->options, run->entry, &run->channel);
    if (pid < 0)
        text_fail(&run->fatal, "cannot start a process: %s; see `ulimit -a`", strerror(errno));
    run->gateway = MAX_OF(pid, 0);
}

static void gateway_forget(struct controller *run)
{
    kill(run->gateway, SIGKILL);
    waitpid(run->gateway, NULL, 0);
    channel_close(&run->channel);
    run->gateway = 0;
}

static void gateway_lost(struct controller *run)
{
    struct dispatch *dispatch = &run->dispatch;
    if (run->options->locator)
        _exit(EXIT_TROUBLE); /* the next controller adopts the workers */
    gateway_forget(run);
    run->suspended_daemon = 0;
    run->is_cut_off = false;
    dispatch_drop_workers(dispatch);
    if (dispatch->done_count > run->done_at_last_loss)
        run->fruitless_gateways = 0;
    run->done_at_last_loss = dispatch->done_count;
    run->entry = run->is_temporary || !dispatch->has_other_computers ? MACHINE_REPLACE
                                                                     : MACHINE_REJOIN;
    if (++run->fruitless_gateways == FRUITLESS_GATEWAYS_MAX ||
        (run->options->copies && dispatch->has_assigned))
        text_fail(&run->fatal, "the daemon of this computer is lost; `pvm log` may say why");
    if (run->fatal.length == 0 && !dispatch->is_stopping)
        display_say(run->display, "the connection to the daemon is lost; connecting again");
}

/* Our |daemon| has lost its majority, or with 0 has it again. If the other hosts were switched off,
 * it would wait for a day, so a run that has started the virtual machine kills it in the end. That
 * loses the work of the running jobs, so the run first waits as long as the oldest job has run. */
static void take_cut_off(struct controller *run, pid_t daemon)
{
    const double dead_after_s = settings_get(SETTING_PVM_DEAD_AFTER).number;
    const uint64_t least_us = (uint64_t)(dead_after_s * OUTAGE_DEAD_AFTERS * US_PER_S);
    const uint64_t oldest_us = interruption_oldest_us(&run->dispatch);
    run->suspended_daemon = run->has_started_machine && run->is_temporary ? daemon : 0;
    run->is_cut_off = daemon != 0;
    run->give_up_us = now_us() + MAX_OF(least_us, oldest_us);
    if (daemon)
        display_say(run->display, "this computer is cut off from most hosts; the jobs wait");
}

static void give_up_if_due(struct controller *run)
{
    if (!run->suspended_daemon || now_us() < run->give_up_us)
        return;
    display_say(run->display, "the hosts do not answer, so the virtual machine is started again");
    kill(run->suspended_daemon, SIGKILL);
    run->suspended_daemon = 0;
}

static void take_text(struct controller *run, const struct record *record)
{
    struct strbuf text = record_text(record);
    if (record->type == RECORD_NOTE)
        display_say(run->display, "%s", text.text);
    else if (record->type == RECORD_FATAL && run->options->locator)
        gateway_lost(run);
    else if (record->type == RECORD_FATAL)
        text_fail(&run->fatal, "%s", text.text);
    else if (text.length > 0)
        need_memory(setenv("PVM_VMID", text.text, 1) == 0);
    strbuf_fini(&text);
}

/* False if the gateway is gone. */
static bool take_records(struct controller *run)
{
    struct record record;
    if (!channel_read(&run->channel))
        return false;
    run->heard_us = now_us();
    while (channel_next(&run->channel, &record)) {
        switch (record.type) {
        case RECORD_STARTING:
            run->stage = STARTING;
            unsetenv("PVMSOCK");
            take_text(run, &record);
            break;
        case RECORD_CONNECTED:
            run->has_started_machine |= run->stage == STARTING;
            run->stage = CONNECTED;
            run->is_temporary = record.number != 0;
            run_status_announce(&run->run_status);
            break;
        case RECORD_BOUND:
            host_list_take_binding(&run->options->host_list, record.number, record.body);
            break;
        case RECORD_QUESTION:
            run_status_take(&run->run_status, &record);
            break;
        case RECORD_SETTLED:
            run->is_settled = record.number & SETTLED;
            run->dispatch.clusters.is_any = record.number & HAS_CLUSTER;
            break;
        case RECORD_CLUSTER:
            clusters_answer(&run->dispatch, &record, &run->channel.out);
            break;
        case RECORD_CUT_OFF:
            take_cut_off(run, (pid_t)record.number);
            break;
        case RECORD_NOTE:
        case RECORD_FATAL:
            take_text(run, &record);
            break;
        default:
            if (record.type == RECORD_WORKER_END)
                clusters_take_end(&run->dispatch, record.number);
            dispatch_take(&run->dispatch, &record);
            break;
        }
    }
    return true;
}

/* Waits until the gateway has ended the workers and left; another Ctrl-C ends the wait. A gateway
 * that still waits for hosts is killed, and the machine that it started is released from here. */
static void gateway_close(struct controller *run)
{
    struct termseq termseq;
    termseq_parse(run->options->term_seq, &termseq);
    const uint64_t deadline_us = now_us() + termseq.total_us + LEAVE_US;
    struct pollfd ready = {.fd = run->channel.fd, .events = POLLIN};
    if (run->stage != CONNECTED && poll(&ready, 1, 0) > 0)
        take_records(run); /* a signal may have come before the gateway's first records */
    if (run->stage == STARTING && run->fatal.length == 0) {
        gateway_forget(run);
        machine_abandon();
        return;
    }
    while (run->stage == CONNECTED &&
           (run->run_status.was_watched || run->dispatch.folders.has_jobs_away) &&
           channel_flush(&run->channel).events & POLLOUT &&
           poll(&(struct pollfd){run->channel.fd, POLLOUT, 0}, 1, LAST_REPORT_MS) > 0)
        continue;
    shutdown(run->channel.fd, SHUT_WR);
    while (run->gateway && run->stage == CONNECTED && poll(&ready, 1, ms_until(deadline_us)) > 0)
        if (!take_records(run))
            gateway_forget(run);
    channel_close(&run->channel);
}

/* ---- the loop ---- */

static void take_interrupt(struct controller *run)
{
    const size_t running = pvmjobs_count(run->dispatch.queue).running;
    if (!signal_count(SIGINT) || run->dispatch.is_stopping)
        return;
    dispatch_stop(&run->dispatch);
    if (running > 0)
        display_say(run->display,
                    "no new jobs start; waiting for the %zu running. Ctrl-C again "
                    "ends them",
                    running);
}

static bool expects_workers(const struct controller *run)
{
    return run->gateway && (!run->is_settled || run->dispatch.preparing_count > 0);
}

static const char *remedy_for_hosts(const struct options *options)
{
    if (options->hosts.length + options->hostfiles.length > 0)
        return "; fix the problems of the named hosts, or name other hosts";
    return options->no_local ? "; add one with -H or -S" : "";
}

/* Jobs wait, and no worker is there or being started: fail, unless a lost host may come back. */
static void check_hosts(struct controller *run)
{
    const struct pvmjobs_counts counts = pvmjobs_count(run->dispatch.queue);
    run->has_told_wait &= counts.workers == 0;
    if (!run->gateway || counts.waiting == 0 || counts.workers + counts.running > 0 ||
        expects_workers(run) || run->dispatch.clusters.is_any)
        return;
    const char *awaited = run->options->launch ? takeover_awaited(&run->dispatch)
                                               : host_states_awaited(&run->dispatch.host_states);
    if (!awaited && takeover_misses_host(&run->dispatch)) {
        takeover_explain_stop(&run->dispatch, &run->fatal);
    } else if (!awaited) {
        if (run->options->locator && run->dispatch.verdicts.last_loss.length > 0)
            text_fail(&run->fatal, "no host is left: %s", run->dispatch.verdicts.last_loss.text);
        misfits_refuse(&run->dispatch.misfits, &run->options->needs, &run->fatal);
        text_fail(&run->fatal, "no host can run the jobs%s", remedy_for_hosts(run->options));
    } else if (!run->has_told_wait && run->options->launch) {
        display_say(run->display, "%s is missing; the run continues when it returns", awaited);
    } else if (!run->has_told_wait) {
        display_say(run->display, "no host is left; waiting for %s to come back, or for Ctrl-C",
                    awaited);
    }
    run->has_told_wait = true;
}

/* When the run is over, unless something happens before. */
static uint64_t end_us(struct controller *run)
{
    const struct pvmjobs_counts counts = pvmjobs_count(run->dispatch.queue);
    const enum job_supply supply = run->dispatch.is_stopping ? SUPPLY_EXHAUSTED
                                                             : run->store->supply(run->store->self);
    if (run->error->length > 0 || run->fatal.length > 0 || signal_to_end() ||
        (run->dispatch.is_halted && run->options->halt.is_now) || supply == SUPPLY_OVER)
        return 0;
    if (counts.jobs > 0 || supply == SUPPLY_OPEN)
        return NEVER;
    return expects_workers(run) ? run->display->started_us + LATE_HOSTS_US : 0;
}

static void wait_for_events(struct controller *run, uint64_t until_us)
{
    struct pollfd ready[] = {channel_flush(&run->channel),
                             {run->signal_fd, POLLIN, 0},
                             {run->store->wait_for(run->store->self, &until_us), POLLIN, 0}};
    until_us = MIN_OF(until_us, display_review(run->display));
    until_us = MIN_OF(until_us, run->suspended_daemon ? run->give_up_us : NEVER);
    poll(ready, ARRAY_LEN(ready), ms_until(MIN_OF(until_us, run->dispatch.due_us)));
    if (ready[0].revents && !take_records(run))
        gateway_lost(run);
    if (ready[1].revents)
        signals_drain();
    run->is_store_readable = ready[2].revents != 0;
}

/* --nonall runs one job on each host, however many lines mean that host. */
static void settle_host_jobs(struct controller *run)
{
    for (size_t i = 0; run->options->is_nonall && i < run->options->host_list.count; i++) {
        if (run->dispatch.host_states.states[i] == HOST_REPEATED)
            pvmjobs_cancel(run->dispatch.queue, i + 1);
    }
    interruption_give_up_hosts(&run->dispatch);
}

static void run_loop(struct controller *run)
{
    for (;;) {
        take_interrupt(run);
        if (run->run_status.is_cancelled)
            text_fail(&run->fatal, CANCELLED_REASON);
        takeover_act(&run->dispatch, run->is_settled, &run->channel.out);
        run->store->turn(run->store->self, run->is_settled, run->is_store_readable);
        run->is_store_readable = false;
        run->dispatch.is_settled = run->is_settled;
        run->dispatch.health.expects_workers = expects_workers(run) &&
                                               !run->dispatch.folders.has_long_transfer;
        if (run->gateway && !expects_workers(run))
            settle_host_jobs(run);
        dispatch_act(&run->dispatch, &run->channel.out);
        check_hosts(run);
        give_up_if_due(run);
        const uint64_t until_us = end_us(run);
        if (until_us <= now_us())
            return;
        if (!run->gateway && pvmjobs_count(run->dispatch.queue).waiting > 0)
            gateway_open(run);
        else
            wait_for_events(run, until_us);
    }
}

/* ---- the end ---- */

static int count_signals(void)
{
    return signal_count(SIGINT) + signal_count(SIGTERM);
}

/* Ends the jobs and waits for their files, as long as the hosts keep answering. */
static void bring_back_work(struct controller *run)
{
    struct dispatch *dispatch = &run->dispatch;
    struct termseq termseq;
    const int signals = count_signals();
    if (!interruption_has_work_away(dispatch) ||
        run->store->supply(run->store->self) == SUPPLY_OVER)
        return;
    termseq_parse(run->options->term_seq, &termseq);
    interruption_begin(dispatch);
    if (signal_to_end() == SIGINT)
        display_say(run->display,
                    "fetching the files of the ended jobs; Ctrl-C again gives them up");
    for (run->heard_us = now_us(); run->gateway && count_signals() == signals;) {
        const uint64_t until_us = run->heard_us + termseq.total_us + LEAVE_US;
        run->store->turn(run->store->self, run->is_settled, false);
        dispatch_act(dispatch, &run->channel.out);
        if (!interruption_has_work_away(dispatch) || run->is_cut_off || now_us() >= until_us)
            break;
        wait_for_events(run, until_us);
    }
    if (interruption_has_work_away(dispatch))
        display_say(run->display, "the files of the jobs that were still running are lost");
}

/* As in GNU parallel, a run that halts at the first failure has the status of that job. */
int controller_exit_status(uint64_t failed_count, const struct halt *halt, int job_status)
{
    if (halt && halt->counts_successes)
        return 0;
    if (halt && halt->count == 1)
        return MAX_OF(job_status, 1);
    return (int)MIN_OF(failed_count, FAILED_STATUS_MAX);
}

int controller_run(const struct plan *plan, const struct result_store *store,
                   struct display *display, struct strbuf *error)
{
    struct controller run = {.options = plan->options,
                             .display = display,
                             .error = error,
                             .store = store,
                             .signal_fd = signals_watch((int[]){SIGINT, SIGTERM, SIGHUP, 0}),
                             .channel.fd = -1};
    dispatch_init(&run.dispatch, plan, store, display, error);
    run.run_status = (struct run_status){.dispatch = &run.dispatch, .out = &run.channel.out};
    store->open(store->self, &run.run_status);
    run_loop(&run);
    bring_back_work(&run);
    store->stop(store->self, run.fatal.length > 0 ? run.fatal.text : NULL);
    const int ending_signal = signal_count(SIGINT) ? SIGINT : signal_to_end();
    run_status_close(&run.run_status);
    dispatch_stop(&run.dispatch);
    if (remotes_keep_results(&run.dispatch.workers)) /* of jobs that waited for another attempt */
        dispatch_act(&run.dispatch, &run.channel.out);
    remotes_tell_kept(&run.dispatch.workers, display);
    if (run.gateway)
        gateway_close(&run);
    dispatch_fini(&run.dispatch);
    if (store->close)
        store->close(store->self);
    text_fail(error, "%s", strbuf_text(&run.fatal));
    strbuf_fini(&run.fatal);
    if (ending_signal)
        return -ending_signal;
    return controller_exit_status(run.dispatch.failed_count,
                                  run.dispatch.is_halted ? &run.options->halt : NULL,
                                  run.dispatch.halt_status);
}
