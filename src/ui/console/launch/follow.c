/* SPDX-License-Identifier: BSD-3-Clause */
/* The console stands between the user's shell and the daemons of the tasks (base/owner.h).
 *
 * The daemons send starts, output and ends, which owned.c handles. The console sends them standard
 * input and signals. Each turn of the loop serves the signals, checks whether the tasks must be
 * ended, takes a few messages, and polls. The number of messages is limited, or tasks that print
 * without a pause would keep Ctrl-C and the input from being served.
 *
 * Output is written with blocking calls, so a slow reader pauses the tasks and does not fill the
 * console's memory. Signals are therefore also served between two writes.
 *
 * A resumed job does not repeat the output before its commit, so that output must be written before
 * the checkpoint is stored. The pieces of a checkpoint can overtake it. When the last piece has
 * arrived, the console therefore sends itself a marker, which it receives after all older messages,
 * and stores the checkpoint only then. */
#include "console/launch/follow.h"

#include "base/owner.h"
#include "console/launch/allocations.h"
#include "console/launch/catch.h"
#include "console/launch/detach.h"
#include "console/launch/folder_copies.h"
#include "console/common/inquire.h"
#include "console/common/out.h"
#include "console/launch/owned.h"
#include "console/launch/ranks.h"
#include "console/launch/stuck.h"
#include "console/launch/web_report.h"
#include "libpvm/private.h"
#include "run/util/text.h"
#include "settings/settings.h"
#include "system/clock.h"
#include "system/signals.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#pragma weak pvmi_take_arrived /* the original's library lacks it */

enum {
    PROMPT_MS = 100,     /* of silence, before an unfinished line is shown */
    TURN_MS = 500,       /* between looks at the terminal and at deadlines */
    ASK_MS = 2000,       /* of silence, before the tasks are asked whether they are stuck */
    FIRST_ASK_MS = 6000, /* the same while none has ended, since asking may delay their output */
    ASK_MS_MAX = 60000,  /* without a failure they are asked ever more rarely */
    KILL_MS = 5000,      /* between SIGTERM and SIGKILL; also the patience with a reader then */
    EARLY_MS = 300,      /* see plan_kill() */
    RECOVERY_MS = 5000,  /* after which a loss is reported before its recovery */
    SCHEDULER_MS = 1000, /* see pass_signal() */
    REPEAT_MS = 300,     /* timeout(1) sends each signal twice */
    MESSAGES_PER_TURN = 16,
    SIGNALS = 32,
    SOCKETS_MAX = 8
};

struct stream {
    struct follower *follower;
    int fd; /* -1 after a failure */
};

struct follower {
    struct owned owned;
    struct ranks *ranks;
    struct launch *launch;
    struct stream streams[OWNED_STREAMS];
    size_t input_sent;    /* of launch->input */
    bool has_input;       /* its end is not sent */
    bool has_failed;      /* input or output is incomplete */
    bool has_other_input; /* than the checkpoint */
    bool has_seen_repeat;
    bool has_passed_end; /* the tasks were sent a signal that asks for their end */
    bool is_patient;     /* it was the first, so a handler may be saving their work */
    bool awaits_marker;
    bool was_heard; /* a message has come since the last look for a prompt */
    int64_t heard_ms, asked_ms;
    int64_t kill_ms;          /* 0 = no SIGKILL is planned */
    int64_t came_ms[SIGNALS]; /* when each signal came last */
    int64_t pass_ms[SIGNALS]; /* when to pass it on; 0 = done */
};

/* ---- signals ---- */

/* The SIGKILL comes a little early. It must reach what a wrapper has left behind before the daemon
 * gives that up, which takes KILL_MS too (os/linger.h). */
static void plan_kill(struct follower *follower)
{
    if (!follower->kill_ms)
        follower->kill_ms = clock_monotonic_ms() + KILL_MS - EARLY_MS;
}

static void end_tasks(struct follower *follower, int number)
{
    if (follower->owned.is_ending && number != SIGKILL)
        return;
    follower->owned.is_ending = true;
    owned_signal(&follower->owned, number);
    if (number == SIGKILL) {
        ranks_kill(follower->ranks);
        follower->kill_ms = 0;
    }
    plan_kill(follower);
}

/* Plans to pass a signal on to the tasks. Slurm sends most signals to all processes of a job, and a
 * daemon or agent drops the console's copy if it has got Slurm's (os/child.h). So in a job the copy
 * is delayed; if it came first, the tasks would get the signal twice. */
static void pass_signal(struct follower *follower, int number, int64_t now_ms)
{
    const bool may_be_slurms = getenv("SLURM_JOB_ID") && number != SIGINT;
    if (!follower->pass_ms[number])
        follower->pass_ms[number] = now_ms + (may_be_slurms ? SCHEDULER_MS : 0);
}

static void take_signal(struct follower *follower, int number)
{
    const int64_t now_ms = clock_monotonic_ms(), before_ms = follower->came_ms[number];
    struct saver *saver = follower->launch->saver;
    follower->came_ms[number] = now_ms;
    if (number == SIGTSTP) {
        owned_signal(&follower->owned, SIGSTOP);
        catch_stop();
        owned_signal(&follower->owned, SIGCONT);
    } else if (!catch_asks_for_end(number)) {
        if (number != SIGQUIT)
            saver_hurry(saver, false);
        pass_signal(follower, number, now_ms);
    } else if (before_ms && now_ms - before_ms < REPEAT_MS && !follower->has_seen_repeat) {
        follower->has_seen_repeat = true;
    } else if (before_ms && number == SIGINT) {
        end_tasks(follower, SIGKILL);
    } else {
        if (before_ms || number == SIGINT)
            saver_give_up(saver);
        else
            saver_hurry(saver, true);
        follower->is_patient = !follower->launch->end_signal;
        follower->launch->end_signal = follower->owned.sent_signal = number;
        pass_signal(follower, number, now_ms);
    }
}

/* Returns false if the signal must wait. */
static bool deliver_signal(struct follower *follower, int number)
{
    const struct saver *saver = follower->launch->saver;
    if (saver && (number == SIGUSR1 || number == SIGUSR2))
        return saver_pass_signal(saver, number);
    if (catch_asks_for_end(number) && saver_is_hurried(saver))
        return false;
    owned_signal(&follower->owned, number);
    follower->has_passed_end |= catch_asks_for_end(number);
    return true;
}

static void serve_signals(struct follower *follower)
{
    for (int number; (number = catch_next());)
        take_signal(follower, number);
    const int64_t now_ms = clock_monotonic_ms();
    for (int number = 1; number < SIGNALS; number++) {
        if (follower->pass_ms[number] && follower->pass_ms[number] <= now_ms &&
            deliver_signal(follower, number))
            follower->pass_ms[number] = 0;
    }
    if (follower->ranks && follower->has_passed_end &&
        (!follower->is_patient || ranks_have_gap(follower->ranks) || follower->owned.living == 0))
        plan_kill(follower);
    if (!follower->kill_ms || follower->kill_ms > now_ms)
        return;
    if (!follower->owned.is_ending)
        out_explain("some ranks have not ended after the signal, so they are killed");
    end_tasks(follower, SIGKILL);
}

/* ---- output ---- */

static void stream_fail(struct stream *stream, int error)
{
    struct follower *follower = stream->follower;
    const char *name = stream->fd == STDOUT_FILENO ? "output" : "error";
    stream->fd = -1;
    follower->has_failed = true;
    if (error == EPIPE && !follower->launch->end_signal) {
        follower->launch->end_signal = SIGPIPE;
        end_tasks(follower, SIGTERM);
    } else if (!follower->launch->end_signal) {
        out_explain("standard %s could not be written: %s; if it is a file, make room on its disk",
                    name, strerror(error));
        /* A later checkpoint would pass over the lost lines. */
        if (follower->launch->saver && stream == follower->streams)
            end_tasks(follower, SIGKILL);
    }
}

/* Blocks until all is written. Once a signal has asked for the end, it gives up on a reader that
 * takes nothing for KILL_MS. */
static void stream_write(void *context, const char *bytes, size_t length)
{
    struct stream *stream = context;
    int64_t give_up_ms = 0;
    while (length > 0 && stream->fd >= 0) {
        const ssize_t wrote = write(stream->fd, bytes, length);
        if (wrote < 0 && errno == EAGAIN)
            poll(&(struct pollfd){.fd = stream->fd, .events = POLLOUT}, 1, TURN_MS);
        else if (wrote < 0 && errno != EINTR)
            stream_fail(stream, errno);
        if (wrote > 0) {
            bytes += wrote;
            length -= (size_t)wrote;
        }
        if (length == 0)
            return;
        serve_signals(stream->follower);
        if (wrote > 0 || !give_up_ms || !stream->follower->launch->end_signal)
            give_up_ms = clock_monotonic_ms() + KILL_MS;
        else if (clock_monotonic_ms() > give_up_ms)
            stream_fail(stream, EAGAIN);
    }
}

static void streams_open(struct follower *follower)
{
    for (int i = 0; i < OWNED_STREAMS; i++) {
        struct stat status;
        struct stream *stream = &follower->streams[i];
        *stream = (struct stream){follower, STDOUT_FILENO + i};
        follower->owned.lines[i] = (struct lines){
            .write = stream_write, .context = stream, .is_terminal = isatty(stream->fd)};
        follower->owned.is_live[i] = fstat(stream->fd, &status) == 0 && !S_ISREG(status.st_mode);
    }
}

/* ---- input ---- */

/* In the background the keyboard belongs to the shell, and a read would fail. */
static bool is_in_background(void)
{
    const pid_t group = tcgetpgrp(STDIN_FILENO);
    return group > 0 && group != getpgrp();
}

static bool wants_input(const struct follower *follower)
{
    return !follower->launch->has_read_input && follower->owned.input_room > 0 &&
           !is_in_background();
}

/* Passes on what was read, and then its end. Under --restart it is kept for the next start. */
static void send_input(struct follower *follower)
{
    struct launch *launch = follower->launch;
    while (follower->has_input && follower->owned.input_room > 0) {
        const size_t length = MIN_OF(launch->input.length - follower->input_sent,
                                     OWNER_PIECE_BYTES);
        if (length == 0 && !launch->has_read_input)
            break;
        owned_send_input(&follower->owned,
                         (char *)strbuf_text(&launch->input) + follower->input_sent, (int)length);
        follower->input_sent += length;
        follower->has_input = length > 0;
    }
    if (!launch->checkpoint.restarts)
        launch->input.length = follower->input_sent = 0;
}

static void read_input(struct follower *follower)
{
    static char bytes[OWNER_PIECE_BYTES];
    const ssize_t got = read(STDIN_FILENO, bytes, sizeof(bytes));
    const int error = got < 0 ? errno : 0;
    if (error == EINTR || error == EAGAIN || (error == EIO && is_in_background()))
        return;
    /* Two errors count as the end of the input: EBADF, because nohup leaves a descriptor that is
     * not open for reading, and EIO from a terminal that has hung up. */
    if (error && error != EBADF && !(error == EIO && follower->came_ms[SIGHUP])) {
        out_explain("standard input could not be read: %s; the first task gets an end of file",
                    strerror(error));
        follower->has_failed = true;
    }
    if (!job_files_take_input(saver_files(follower->launch->saver), bytes, (size_t)MAX_OF(got, 0)))
        follower->has_failed = follower->has_other_input = true;
    else if (got > 0)
        text_add(&follower->launch->input, bytes, (size_t)got);
    else
        follower->launch->has_read_input = true;
}

/* ---- the loop ---- */

static void take_message(struct follower *follower, int mid)
{
    int tag, source;
    if (pvm_bufinfo(mid, NULL, &tag, &source) < 0)
        return;
    if (tag == CONSOLE_TAG_MARKER && source == follower->owned.console->tid) {
        follower->awaits_marker = false;
    } else if (!web_report_handle(tag, source)) {
        if (!ranks_handle(follower->ranks, tag, source))
            owned_handle(&follower->owned, tag, source);
        follower->heard_ms = clock_monotonic_ms();
        follower->was_heard = true;
    }
    pvm_freebuf(mid);
}

/* Returns how many of the saver's messages it has handled. */
static int serve_saver(struct follower *follower)
{
    struct saver *saver = follower->launch->saver;
    if (follower->streams[0].fd < 0 || follower->awaits_marker)
        return 0;
    if (saver_has_full_draft(saver))
        saver_store_draft(saver);
    const int count = saver_take_messages(saver);
    follower->awaits_marker = saver_has_full_draft(saver);
    if (follower->awaits_marker)
        need_memory(pvm_psend(follower->owned.console->tid, CONSOLE_TAG_MARKER, &(int){0}, 1,
                              PVM_INT) != PvmNoMem);
    return count;
}

/* The saver's messages stay queued while the marker is awaited, and pvm_nrecv() can miss a message
 * behind them. */
static int receive_now(const struct follower *follower)
{
    return follower->awaits_marker ? pvm_trecv(-1, -1, &(struct timeval){0}) : pvm_nrecv(-1, -1);
}

/* Returns how many it has handled, or -1 if the daemon is gone. */
static int take_messages(struct follower *follower)
{
    int count = 0, mid = 0;
    while (count < MESSAGES_PER_TURN && (mid = receive_now(follower)) > 0) {
        take_message(follower, mid);
        count++;
    }
    count += serve_saver(follower);
    detach_lock_folder(false); /* a checkpoint that has brought files is complete by now */
    return mid < 0 ? -1 : count;
}

static bool is_over(const struct owned *owned)
{
    const bool needs_all = owned->is_ending || owned->launch->policy.ending == LAUNCH_END_AT_ONCE ||
                           owned->launch->copies_folder;
    return (needs_all ? owned->living : owned->awaited) == 0 && owned->replacing.count == 0;
}

/* When to ask next whether the tasks are stuck. Unless a task has failed, the pause between two
 * questions grows with the silence. */
static int64_t next_ask_ms(const struct follower *follower)
{
    const int64_t silent_ms = MAX_OF(follower->asked_ms - follower->heard_ms, 0);
    const bool has_culprit = follower->owned.verdict.culprit_status != 0;
    const int64_t pause_ms = has_culprit ? 0 : MIN_OF(silent_ms / 4, ASK_MS_MAX);
    const int64_t least_ms = follower->owned.has_seen_end ? 0 : FIRST_ASK_MS;
    return follower->heard_ms + MAX_OF(silent_ms + MAX_OF(pause_ms, ASK_MS), least_ms);
}

/* Returns true if the tasks must be ended. */
static bool is_hopeless(struct follower *follower)
{
    struct owned *owned = &follower->owned;
    const enum launch_ending ending = follower->launch->policy.ending;
    if (owned->has_lost) {
        out_explain("no memory to follow the tasks, so they are ended");
        return true;
    }
    if (follower->has_other_input || !folder_copies_check())
        return true;
    if (ending == LAUNCH_END_NEVER)
        return false;
    if (owned->has_met_stranger)
        return true;
    if (owned->verdict.culprit_status && ending == LAUNCH_END_AT_ONCE) {
        out_explain("%s has failed, so all other %s are ended", owned->verdict.culprit,
                    follower->ranks ? "ranks" : "tasks");
        return true;
    }
    if (clock_monotonic_ms() < next_ask_ms(follower))
        return false;
    const bool are_stuck = stuck_explain(owned);
    follower->asked_ms = clock_monotonic_ms();
    return are_stuck;
}

static void check_tasks(struct follower *follower)
{
    struct owned *owned = &follower->owned;
    if (follower->was_heard && clock_monotonic_ms() >= follower->heard_ms + PROMPT_MS) {
        follower->was_heard = false;
        owned_show_prompt(owned);
    }
    if (follower->launch->has_loss && !owned->is_ending)
        end_tasks(follower, SIGKILL);
    owned_explain_losses(owned, (int64_t)RECOVERY_MS * settings_number_or(SETTING_PVM_PATIENCE, 1));
    if (owned->is_ending || is_over(owned) || owned->living == 0 || !is_hopeless(follower))
        return;
    if (!owned->verdict.status)
        owned->verdict.status = owned->verdict.culprit_status ? owned->verdict.culprit_status : 1;
    end_tasks(follower, SIGTERM);
}

/* A host without a majority pauses its tasks and reaches no others, so no signal would end them
 * for up to a day. Returns true after killing the tasks as far as that is possible. */
static bool abandon_paused_tasks(struct follower *follower)
{
    const int host = pvm_tidtohost(follower->owned.console->tid);
    if (!follower->launch->end_signal || clock_monotonic_ms() < follower->heard_ms + ASK_MS)
        return false;
    const char *report = inquire_quietly("absent", host);
    FACTS_EACH(facts, report)
        follower->launch->is_cut_off = facts_number(&facts, "waits", 0) > 0;
    if (!follower->launch->is_cut_off)
        return false;
    end_tasks(follower, SIGKILL);
    out_explain("this host reaches no majority of the hosts, so the tasks are paused and take no "
                "signal; they are killed, on other hosts when these answer again; if the hosts "
                "will not come back, run `pvm halt`");
    return true;
}

/* Polls signals, input and the daemon, and reads the input that has come. Returns -1 if the daemon
 * is gone. */
static int poll_sources(struct follower *follower, bool may_sleep)
{
    struct pollfd polls[2 + SOCKETS_MAX] = {
        {.fd = signals_fd(), .events = POLLIN},
        {.fd = wants_input(follower) ? STDIN_FILENO : -1, .events = POLLIN}};
    int *sockets;
    const int count = may_sleep ? pvm_getfds(&sockets) : 0;
    if (count < 0)
        return -1;
    for (int i = 0; i < MIN_OF(count, SOCKETS_MAX); i++)
        polls[2 + i] = (struct pollfd){.fd = sockets[i], .events = POLLIN};
    const int limit_ms = follower->was_heard || follower->kill_ms ? PROMPT_MS : TURN_MS;
    if (poll(polls, 2 + (nfds_t)MIN_OF(count, SOCKETS_MAX), may_sleep ? limit_ms : 0) <= 0)
        return 0;
    if (polls[0].revents)
        signals_drain();
    if (polls[1].revents)
        read_input(follower);
    return 0;
}

/* After the loss of the daemon. Returns -1 if the ends of tasks are missing. */
static int take_last_messages(struct follower *follower)
{
    for (int mid; pvmi_take_arrived && (mid = pvmi_take_arrived()) > 0;)
        take_message(follower, mid);
    serve_saver(follower);
    return is_over(&follower->owned) ? 0 : -1;
}

/* Returns -1 if the daemon is gone. */
static int run_loop(struct follower *follower)
{
    while ((!is_over(&follower->owned) || !ranks_are_settled(follower->ranks) ||
            follower->awaits_marker) &&
           !abandon_paused_tasks(follower)) {
        allocations_watch(follower->launch);
        web_report_update(follower->ranks);
        if (!follower->awaits_marker) /* or a slow reader would count as a silent member */
            saver_tick(follower->launch->saver);
        serve_signals(follower);
        check_tasks(follower);
        const int count = take_messages(follower);
        ranks_check(follower->ranks);
        send_input(follower);
        if (count < 0 || poll_sources(follower, count == 0) < 0)
            return take_last_messages(follower);
    }
    return 0;
}

int follow(struct console *console, struct launch *launch, int *tids, int count)
{
    struct follower follower = {
        .launch = launch, .has_input = true, .heard_ms = clock_monotonic_ms()};
    struct owned *owned = &follower.owned;
    owned_init(owned, console, launch, tids, count);
    follower.ranks = ranks_create(owned);
    streams_open(&follower);
    catch_begin();
    const bool is_lost = run_loop(&follower) < 0;
    const bool had_team = owned->teams.count > 0 && !launch->checkpoint.restarts &&
                          !launch->policy.ends_with_console;
    launch->has_lost_daemon = is_lost;
    serve_signals(&follower);
    web_report_keep_ranks(follower.ranks);
    ranks_destroy(follower.ranks);
    owned_fini(owned);
    if (!launch->has_loss) /* else the next tasks get the signals that come meanwhile */
        catch_end();
    if (owned->is_halted)
        out_explain("pvm_halt() or `pvm halt` has ended the virtual machine, and the tasks by "
                    "SIGTERM%s; for its own exit status a program must end with pvm_exit()",
                    is_lost ? ", so their last output may be missing" : "");
    else if (is_lost && (!launch->end_signal || launch->end_signal == SIGTERM))
        console_explain_loss();
    if (is_lost && had_team && !owned->is_halted && !launch->end_signal)
        out_explain("if most hosts are left, the team continues there, and `pvm log` on one of "
                    "these hosts shows its output");
    const bool has_lost_output = owned->lines[0].has_lost || owned->lines[1].has_lost;
    if (has_lost_output)
        out_explain("output is missing: memory ran out, or TMPDIR could not be read");
    if (!owned->verdict.status && launch->policy.ending == LAUNCH_END_AT_ONCE)
        owned->verdict.status = owned->verdict.culprit_status;
    if (*owned->stop_reason && !owned->verdict.status && !launch->end_signal &&
        !launch->taken.end.cause)
        out_explain("%s", owned->stop_reason);
    if (*owned->stop_reason || launch->has_loss || owned->has_met_stranger)
        follower.has_failed = true;
    launch->has_loss &= !is_lost && !owned->is_halted && !launch->end_signal &&
                        !owned->has_met_stranger;
    const bool is_whole = !is_lost && !follower.has_failed && !owned->has_lost && !has_lost_output;
    if (owned->verdict.status)
        return owned->verdict.status;
    return is_whole ? 0 : 1;
}
