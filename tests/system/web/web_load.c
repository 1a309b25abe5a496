/* SPDX-License-Identifier: BSD-3-Clause */
/* Tasks to look at, for web_*.py and bench/web.py.
 *
 *   ring N US   N tasks pass a message round, and each pauses for US microseconds
 *   rate        two tasks of one host exchange messages; SIGUSR1 prints the count so far
 *   ask TOPIC   prints the answer of pvm_inquire()
 *   flood TID   sends 110 MB to a task
 *   attach TID  traces a task by TC_SETTRACE without taking its output
 *   abandon TID opens a trace window, never renews it, and prints for how long records came
 */
#include "wire/trace_window.h"

#include <pvm3.h>
#include <pvmproto.h>
#include <pvmtev.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/time.h>
#include <time.h>
#include <unistd.h>

enum { TAG_NEXT = 1, TAG_DATA, TAG_TRACE, RING_MAX = 4096, CONTROL_CONTEXT = 0x7ffff };

static volatile sig_atomic_t is_asked;

static void on_signal(int number)
{
    is_asked = number;
}

static void pass_on(int next, int pause_us, int begins)
{
    static char data[1000];
    for (long count = 0;; count++) {
        if ((count || !begins) && (pause_us && count % 2 ? pvm_recv(-1, TAG_DATA)
            : pvm_precv(-1, TAG_DATA, data, sizeof(data), PVM_BYTE, NULL, NULL, NULL)) < 0)
            return;
        if (pause_us)
            usleep((useconds_t)pause_us);
        pvm_psend(next, TAG_DATA, data, pause_us ? sizeof(data) : 8, PVM_BYTE);
        if (is_asked) {
            is_asked = 0;
            printf("count %ld\n", count);
        }
    }
}

static void ring(char *self, int count, int pause_us)
{
    int tids[RING_MAX] = {pvm_mytid(), pvm_mytid()};
    if (count > 1 &&
        pvm_spawn(self, NULL, pause_us ? 0 : PvmTaskHost, ".", count - 1, tids + 1) != count - 1)
        return;
    for (int i = 1; i < count; i++)
        pvm_psend(tids[i], TAG_NEXT, (int[]){tids[(i + 1) % count], pause_us}, 2, PVM_INT);
    printf("t%x,t%x\n", (unsigned)tids[0], (unsigned)tids[1]);
    pass_on(tids[1], pause_us, 1);
}

static void control(int tid, int tag, int *numbers, int count)
{
    Pvmtmask mask;
    TEV_MASK_INIT(mask);
    TEV_MASK_SET(mask, TEV_PSEND);
    pvm_setopt(PvmResvTids, 1);
    pvm_initsend(PvmDataDefault);
    pvm_pkint(numbers, count, 1);
    pvm_pkstr(mask);
    pvm_pkint((int[]){0, PvmTraceFull}, 2, 1);
    pvm_setcontext(CONTROL_CONTEXT);
    pvm_send(tid, tag);
    pvm_setcontext(0);
    pvm_recv(tid, TAG_TRACE);
}

static void abandon(int tid)
{
    control(tid, TC_NOOP, (int[]){WINDOW_MAGIC, TAG_TRACE, 1 << 30}, 3);
    const time_t begin = time(NULL);
    while (pvm_trecv(tid, TAG_TRACE, &(struct timeval){.tv_sec = 1}) > 0)
        continue;
    printf("%d\n", (int)(time(NULL) - begin));
}

int main(int argc, char **argv)
{
    int words[2];
    char *text;
    const int tid = argc == 3 ? (int)strtol(argv[2] + 1, NULL, 16) : 0;
    setvbuf(stdout, NULL, _IOLBF, 0);
    sigaction(SIGUSR1, &(struct sigaction){.sa_handler = on_signal}, NULL);
    if (argc == 1) {
        if (pvm_precv(pvm_parent(), TAG_NEXT, words, 2, PVM_INT, NULL, NULL, NULL) == 0)
            pass_on(words[0], words[1], 0);
    } else if (argc == 2) {
        ring(argv[0], 2, 0);
    } else if (argc == 4) {
        ring(argv[0], atoi(argv[2]), atoi(argv[3]));
    } else if (strcmp(argv[1], "attach") == 0) {
        control(tid, TC_SETTRACE, (int[]){pvm_mytid(), 0, TAG_TRACE, -1, 0, 0}, 6);
    } else if (strcmp(argv[1], "flood") == 0) {
        static char megabyte[1000000];
        for (int i = 0; i < 110; i++)
            pvm_psend(tid, TAG_DATA, megabyte, sizeof(megabyte), PVM_BYTE);
    } else if (strcmp(argv[1], "abandon") == 0) {
        abandon(tid);
    } else if (pvm_inquire(argv[2], 0, 0, &text) == 0) {
        fputs(text, stdout);
    }
    return pvm_exit();
}
