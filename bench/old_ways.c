/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * This benchmark uses default routing and encoding, because old programs do. A master and four
 * workers poll in loops, the workers flood the master, and the master spawns tasks that it never
 * contacts again. It builds for the original and for this project, and prints lines "name value".
 *
 *   old_ways JOBS MESSAGES TASKS
 */
#include "timing.h"

#include <pvm3.h>

enum { WORKERS = 4 };
enum { TAG_READY = 1, TAG_RESULT, TAG_JOB, TAG_POLL, TAG_FLOOD, TAG_END };

static int workers[WORKERS];

/* The library has printed the reason. */
static int checked(int status)
{
    if (status < 0)
        exit(1);
    return status;
}

static void send_int(int tid, int tag, int value)
{
    pvm_initsend(PvmDataDefault);
    pvm_pkint(&value, 1, 1);
    checked(pvm_send(tid, tag));
}

static void tell_all(int tag, int value)
{
    for (int i = 0; i < WORKERS; i++)
        send_int(workers[i], tag, value);
}

static void work(int master)
{
    send_int(master, TAG_READY, 0);
    for (int tag = 0, polls = 0, value; tag != TAG_END;) {
        const int mid = checked(polls ? pvm_nrecv(master, -1) : pvm_recv(master, -1));
        if (mid == 0)
            continue;
        pvm_bufinfo(mid, NULL, &tag, NULL);
        pvm_upkint(&value, 1, 1);
        if (tag == TAG_POLL)
            polls = value;
        for (int i = 0; tag == TAG_FLOOD && i < value; i++)
            send_int(master, TAG_RESULT, i);
        if (tag == TAG_JOB) {
            send_int(master, TAG_RESULT, value);
            send_int(master, TAG_READY, value);
        }
    }
}

static double us_since(int64_t begin_ns)
{
    return (double)(now_ns() - begin_ns) / 1e3;
}

static double empty_us(int polls)
{
    const int64_t begin_ns = now_ns();
    for (int i = 0; i < polls; i++)
        checked(pvm_nrecv(-1, TAG_RESULT));
    return us_since(begin_ns) / polls;
}

static int probe_and_take(int tid, int tag)
{
    return checked(pvm_probe(tid, tag)) ? pvm_recv(tid, tag) : 0;
}

static double job_us(int (*poll)(int, int), int jobs)
{
    const int64_t begin_ns = now_ns();
    tell_all(TAG_JOB, 0);
    for (int given = WORKERS, ready = 0, done = 0, worker; ready < given || done < given;) {
        const int mid = checked(poll(-1, TAG_READY));
        ready += mid > 0;
        if (mid > 0 && given < jobs) {
            pvm_bufinfo(mid, NULL, NULL, &worker);
            send_int(worker, TAG_JOB, given++);
        }
        done += checked(poll(-1, TAG_RESULT)) > 0;
    }
    return us_since(begin_ns) / jobs;
}

static double flood_us(int each)
{
    const int64_t begin_ns = now_ns();
    tell_all(TAG_FLOOD, each);
    for (int i = 0, value; i < each * WORKERS; i++) {
        checked(pvm_recv(-1, TAG_RESULT));
        pvm_upkint(&value, 1, 1);
    }
    return us_since(begin_ns);
}

static void spawn(char *path, int count, int *tids)
{
    if (pvm_spawn(path, NULL, PvmTaskDefault, "", count, tids) == count)
        return;
    fprintf(stderr, "old_ways: cannot spawn %s: error %d\n", path, tids[count - 1]);
    exit(1);
}

static double forget_us(int tasks)
{
    const int64_t begin_ns = now_ns();
    for (int i = 0, tid = 0; i < tasks; i++)
        spawn("/bin/true", 1, &tid);
    return us_since(begin_ns) / tasks;
}

static void lead(char *path, int jobs, int messages, int tasks)
{
    spawn(path, WORKERS, workers);
    for (int i = 0; i < WORKERS; i++)
        checked(pvm_recv(-1, TAG_READY));
    printf("flood_ms %.3f\n", flood_us(messages / WORKERS) / 1e3);
    printf("nrecv_us %.3f\n", job_us(pvm_nrecv, jobs));
    printf("probe_us %.3f\n", job_us(probe_and_take, jobs));
    printf("empty_us %.4f\n", empty_us(jobs * 20));
    printf("forget_us %.1f\n", forget_us(tasks));
    tell_all(TAG_POLL, 1);
    printf("all_poll_us %.3f\n", job_us(pvm_nrecv, WORKERS + jobs / 10));
    tell_all(TAG_END, 0);
}

int main(int argc, char **argv)
{
    checked(pvm_mytid());
    if (pvm_parent() > 0)
        work(pvm_parent());
    else if (argc == 4)
        lead(argv[0], atoi(argv[1]), atoi(argv[2]), atoi(argv[3]));
    else
        return fputs("usage: /path/to/old_ways JOBS MESSAGES TASKS\n", stderr), 2;
    return pvm_exit() < 0;
}
