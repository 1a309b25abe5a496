/* SPDX-License-Identifier: BSD-3-Clause */
/* Sends messages of 64 bytes to a task that sleeps until the file $PVM_TMP/awake exists.
 *
 *   backlog HOST enrolled COUNT   through the daemons; prints "sent" when its daemon has them all
 *   backlog HOST late COUNT       the same, and the receiver enrols only after its sleep
 *   backlog HOST direct COUNT     prints "sent", then goes on until it has a direct route
 *   backlog HOST limit COUNT      prints "sent" after the first send that fails
 *
 * The receiver checks them all, and the sender prints its verdict. */
#include <pvm3.h>

#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { TAG_HELLO = 1, TAG_DATA, TAG_END, TAG_VERDICT };
enum { INTS = 16, HELLOS = 10, PAUSE_US = 5000, SENDS_PER_PAUSE = 100, ROUTE_SENDS_MAX = 500000 };

static int sent;

static void sleep_until_woken(void)
{
    char path[4096];
    snprintf(path, sizeof(path), "%s/awake", getenv("PVM_TMP"));
    while (access(path, F_OK) != 0)
        usleep(PAUSE_US);
}

static int send_int(int tid, int tag, int value)
{
    pvm_initsend(PvmDataDefault);
    pvm_pkint(&value, 1, 1);
    return pvm_send(tid, tag);
}

static int receiver(bool is_late)
{
    int numbers[INTS], count = 0, wrong = 0, tag = TAG_DATA;
    for (int i = 0; !is_late && i < HELLOS; i++) {
        pvm_recv(pvm_parent(), TAG_HELLO);
        send_int(pvm_parent(), TAG_HELLO, 0);
    }
    sleep_until_woken();
    while (pvm_bufinfo(pvm_recv(pvm_parent(), -1), NULL, &tag, NULL) == 0 && tag == TAG_DATA) {
        wrong += pvm_upkint(numbers, INTS, 1) < 0 || numbers[0] != count ||
                 numbers[INTS - 1] != -count;
        count++;
    }
    send_int(pvm_parent(), TAG_VERDICT, wrong ? -wrong : count);
    return pvm_exit();
}

static bool send_next(int tid)
{
    int numbers[INTS] = {[0] = sent, [INTS - 1] = -sent};
    const bool is_sent = pvm_psend(tid, TAG_DATA, numbers, INTS, PVM_INT) == 0;
    sent += is_sent;
    return is_sent;
}

static void say(const char *line)
{
    puts(line);
    fflush(stdout);
}

/* Does not read any input, which could open the route. */
static bool has_route(void)
{
    int *fds;
    return pvm_getfds(&fds) > 1;
}

static void send_until_route(int tid)
{
    while (!has_route() && sent < ROUTE_SENDS_MAX && send_next(tid)) {
        if (sent % SENDS_PER_PAUSE == 0)
            usleep(PAUSE_US);
    }
    say(has_route() ? "route" : "no route");
}

static int sender(char **argv)
{
    const char *mode = argv[2];
    const long count = strtol(argv[3], NULL, 10);
    const bool is_direct = strcmp(mode, "direct") == 0, is_limit = strcmp(mode, "limit") == 0;
    char *arguments[] = {argv[2], NULL};
    int tid, verdict = -1;
    pvm_setopt(PvmRoute, is_direct ? PvmAllowDirect : PvmDontRoute);
    if (pvm_spawn(argv[0], arguments, PvmTaskHost, argv[1], 1, &tid) != 1)
        return 1;
    for (int i = 0; strcmp(mode, "late") != 0 && i < HELLOS; i++) {
        send_int(tid, TAG_HELLO, 0);
        pvm_recv(tid, TAG_HELLO);
    }
    while (sent < count && send_next(tid))
        continue;
    if (!is_limit) { /* this message follows the others through the daemon */
        send_int(pvm_mytid(), TAG_HELLO, 0);
        pvm_recv(pvm_mytid(), TAG_HELLO);
    }
    say("sent");
    if (is_direct)
        send_until_route(tid);
    pvm_setopt(PvmAutoErr, 0);
    while (send_int(tid, TAG_END, 0) == PvmNoMem)
        usleep(PAUSE_US);
    pvm_recv(tid, TAG_VERDICT);
    pvm_upkint(&verdict, 1, 1);
    say(verdict == sent ? "ok" : "wrong");
    return pvm_exit();
}

int main(int argc, char **argv)
{
    if (argc == 2)
        return receiver(strcmp(argv[1], "late") == 0);
    return argc == 4 ? sender(argv) : 2;
}
