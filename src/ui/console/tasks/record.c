/* SPDX-License-Identifier: BSD-3-Clause */
/* Runs a program with tracing on and writes its events as a timeline. */
#include "console/tasks/record.h"

#include "base/map.h"
#include "base/mem.h"
#include "base/str.h"
#include "console/common/console.h"
#include "console/tasks/ends.h"
#include "console/tasks/paths.h"
#include "tracer/hosts.h"
#include "tracer/mask.h"
#include "tracer/sink.h"

#include "pvmtev.h"
#include "pvmtrc.h"
#include "wire/rw.h"

#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/time.h>
#include <unistd.h>

enum {
    TAG_TRACE = 5,
    TAG_OUTPUT,
    TAG_ENDED,
    TRACE_BUFFER_BYTES = 8192, /* per task, so that tracing hardly slows it */
    SIGNAL_POLL_MS = 1000,      /* a signal may come just before a wait begins */
    STATUS_WAIT_MS = 2000 /* for the exit status, after the last task has ended */
};

struct recording {
    struct sink sink;
    int root;        /* the program */
    int status;      /* of its process, as of waitpid(), or JOB_END_UNKNOWN */
    struct map tasks; /* a flag for each, including those that have ended */
    size_t living;
    bool failed;
};

static volatile sig_atomic_t interrupts;

static void on_signal(int number)
{
    interrupts++;
}

static void signals_catch(void (*handler)(int))
{
    interrupts = 0;
    signal_catch(SIGINT, handler);
    signal_catch(SIGTERM, handler);
    signal_catch(SIGHUP, handler);
}

/* ---- tasks ---- */

static void track_task(struct recording *recording, int tid)
{
    if (map_get_flags(&recording->tasks, (uint32_t)tid))
        return;
    if (map_put_flags(&recording->tasks, (uint32_t)tid, 1) < 0) {
        recording->failed = true;
        return;
    }
    if (pvm_notify(PvmTaskExit, TAG_ENDED, 1, &tid) == 0)
        recording->living++;
}

/* We learn of a task's children before its exit notice, so |living| never drops to 0 early. */
static void on_event(void *argument, const struct trc_event *event)
{
    struct recording *recording = argument;
    const struct trc_field *started = event_numbers(event, "STL"),
                           *status = event_numbers(event, "TST");
    for (int i = 0; started && i < started->count; i++)
        track_task(recording, (int)started->ints[i]);
    if (str_equal(event->name, "newtask"))
        track_task(recording, event->tid);
    if (str_equal(event->name, "endtask") && event->tid == recording->root && status)
        recording->status = (int)status->ints[0];
    if (!str_equal(event->name, "output"))
        trc_write(recording->sink.writer, event);
}

/* ---- messages ---- */

static void print(const char *body, size_t length)
{
    struct rd in = rd_init(body, length);

    rd_u32(&in); /* the task */
    const size_t count = rd_u32(&in); /* a negative code fails the next read */
    const uint8_t *bytes = rd_bytes(&in, count);
    if (bytes)
        fwrite(bytes, 1, count, stdout);
    fflush(stdout);
}

static void handle(struct recording *recording, int mid)
{
    int length, tag, source;
    pvm_bufinfo(mid, &length, &tag, &source);
    char *body = mem_alloc((size_t)length + 1);
    if (!body || pvm_upkbyte(body, length, 1) < 0)
        recording->failed = true;
    else if (tag == TAG_TRACE)
        recording->failed |= trc_read_message(recording->sink.reader, source, body,
                                              (size_t)length) < 0;
    else if (tag == TAG_OUTPUT)
        print(body, (size_t)length);
    else if (tag == TAG_ENDED)
        recording->living--;
    mem_free(body);
    sink_write(&recording->sink);
}

static void signal_all(const struct recording *recording, int number)
{
    for (size_t i = 0; i < recording->tasks.count; i++)
        pvm_sendsig((int)recording->tasks.entries[i].key, number);
}

static void follow(struct recording *recording)
{
    int *fds, mid = 0, passed_on = 0;
    while (recording->living > 0 && mid >= 0) {
        while (recording->living > 0 && (mid = pvm_nrecv(-1, -1)) > 0)
            handle(recording, mid);
        if (interrupts > passed_on) /* pass Ctrl-C on; the second one kills */
            signal_all(recording, passed_on++ ? SIGKILL : SIGTERM);
        if (mid < 0 || recording->living == 0 || pvm_getfds(&fds) < 1)
            break;
        struct pollfd wait = {.fd = fds[0], .events = POLLIN};
        poll(&wait, 1, SIGNAL_POLL_MS);
    }
    struct timeval last = {.tv_sec = STATUS_WAIT_MS / 1000};
    while (recording->status < 0 && (mid = pvm_trecv(-1, TAG_TRACE, &last)) > 0)
        handle(recording, mid);
}

/* ---- begin and end ---- */

static void options_set(const struct console *console)
{
    Pvmtmask mask;
    mask_for_timeline(mask);
    pvm_settmask(PvmTaskChild, mask);
    pvm_setopt(PvmTraceTid, console->tid);
    pvm_setopt(PvmTraceCode, TAG_TRACE);
    pvm_setopt(PvmTraceBuffer, TRACE_BUFFER_BYTES);
    pvm_setopt(PvmTraceOptions, PvmTraceFull);
    pvm_setopt(PvmOutputTid, console->tid);
    pvm_setopt(PvmOutputCode, TAG_OUTPUT);
}

/* Spawns the program on this host and in this directory, as a shell would. */
static int start(struct recording *recording, char **argv)
{
    char directory[4096], where[sizeof(directory) + 4];
    char *path = strchr(argv[0], '/') ? realpath(argv[0], NULL) : NULL;
    if (!getcwd(directory, sizeof(directory)))
        str_copy(directory, sizeof(directory), "/");
    str_format(where, sizeof(where), ".:%s", directory);
    const int started = pvm_spawn(path ? path : argv[0], argv + 1,
                                  PvmTaskHost | PvmNoSpawnParent, where, 1, &recording->root);
    free(path);
    if (started == 1) {
        track_task(recording, recording->root);
        return 0;
    }
    fprintf(stderr, "pvm trace: %s: %s\n", argv[0],
            pvm_text(started < 0 ? started : recording->root));
    if (recording->root == PvmNoFile)
        paths_suggest(argv[0]);
    return -1;
}

static int record(struct recording *recording, struct console *console, char **argv)
{
    recording->sink.reader = trc_reader_create(on_event, recording);
    recording->sink.writer = trc_writer_create(TRC_TIMELINE, "", "");
    if (!recording->sink.reader || !recording->sink.writer) {
        fprintf(stderr, "pvm trace: no memory\n");
        return 1;
    }
    options_set(console);
    hosts_record(recording->sink.reader, NULL, 0);
    signals_catch(on_signal);
    if (start(recording, argv) < 0) {
        signals_catch(NULL);
        return 1;
    }
    outfile_begin(recording->sink.trace);
    follow(recording);
    signals_catch(NULL);
    trc_write_end(recording->sink.writer); /* not by sink_close(), so that it precedes the report */
    sink_write(&recording->sink);
    ends_print(console, recording->root, recording->status);
    return recording->status == JOB_END_UNKNOWN ? 1 : job_exit_status(recording->status);
}

bool record_is_command(int argc, char **argv)
{
    return argc > 2 && str_equal(argv[0], "trace") && str_equal(argv[1], "--out");
}

int record_run(struct console *console, int argc, char **argv)
{
    struct recording recording = {.status = JOB_END_UNKNOWN};
    const char *path = argv[2]; /* trace --out FILE [--] PROGRAM ... */
    char **program = argv + 3;
    if (*program && str_equal(*program, "--"))
        program++;
    if (!*program) {
        fprintf(stderr, "pvm trace: which program? Write `trace --out FILE PROGRAM`\n");
        return 1;
    }
    recording.sink.trace = outfile_open("pvm trace", path, OUTFILE_WHOLE);
    if (!recording.sink.trace)
        return 1;
    int status = record(&recording, console, program);
    if (sink_close(&recording.sink) < 0 && status == 0)
        status = 1;
    if (recording.failed)
        fprintf(stderr, "pvm trace: %s: some events are missing\n", path);
    map_fini(&recording.tasks);
    return status;
}
