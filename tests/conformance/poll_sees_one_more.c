/* SPDX-License-Identifier: BSD-3-Clause
 *
 * covers: API-52 API-54
 * A worker sends a result and then "ready". A master that polls the two tags in turn never finds
 * "ready" first, because each poll looks at one new message only.
 */
#include "conf.h"

enum { TAG_RESULT = 1, TAG_READY, TAG_PID, JOBS = 40 };

/* A signal gives it a job: a send of the master might take in a message too. */
static void worker(void)
{
    sigset_t job;
    sigemptyset(&job);
    sigaddset(&job, SIGUSR1);
    sigprocmask(SIG_BLOCK, &job, NULL);
    conf_send_int(pvm_parent(), TAG_PID, getpid());
    for (int i = 0; i < JOBS; i++) {
        sigwait(&job, &(int){0});
        conf_signal(pvm_parent(), TAG_RESULT);
        conf_signal(pvm_parent(), TAG_READY);
    }
}

static int probe_and_take(int tid, int tag)
{
    return pvm_probe(tid, tag) > 0 ? pvm_recv(tid, tag) : 0;
}

static int overtaken(int (*poll)(int, int), int names_sender)
{
    const int tid = conf_spawn("worker"), from = names_sender ? tid : -1;
    const int pid = conf_take_int(tid, TAG_PID);
    int count = 0;
    for (int i = 0; i < JOBS; i++) {
        kill(pid, SIGUSR1);
        for (int ready = 0, result = 0; !ready || !result;) {
            conf_pause_ms(1); /* so that both messages wait */
            ready |= poll(from, TAG_READY) > 0;
            count += ready && !result;
            result |= poll(from, TAG_RESULT) > 0;
        }
    }
    return count;
}

static void run(void)
{
    NUM(overtaken(pvm_nrecv, 0));
    NUM(overtaken(pvm_nrecv, 1));
    NUM(overtaken(probe_and_take, 0));
}

CONF_MAIN(run, {"worker", worker})
