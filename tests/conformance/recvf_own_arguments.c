/* SPDX-License-Identifier: BSD-3-Clause
 *
 * covers: API-55
 * Tid and tag are only arguments for the program's matcher, even when the tid is that of a task
 * that has ended, or of none. A receive offers each message once.
 */
#include "conf.h"

enum { ROUNDS = 9 };

static int offers;

static int by_tag(int mid, int tid, int tag)
{
    int message_tag;
    (void)tid;
    pvm_bufinfo(mid, NULL, &message_tag, NULL);
    offers++;
    return message_tag == -tag;
}

static void nothing(void)
{
    pvm_mytid();
}

static void late(void)
{
    for (int i = 0; i < ROUNDS; i++) {
        conf_signal(pvm_parent(), 1);
        conf_pause_ms(10); /* the receiver has to wait */
        conf_signal(pvm_parent(), 2);
    }
}

static void run(void)
{
    const int tids[ROUNDS / 3] = {conf_spawn("nothing"), 2, -7};
    conf_wait_gone(tids[0]);
    conf_spawn("late");
    conf_recvf(by_tag);
    for (int i = 0; i < ROUNDS / 3; i++) {
        struct timeval limit = {CONF_RECEIVE_LIMIT_S, 0};
        MID(pvm_recv(tids[i], -2));
        MID(pvm_trecv(tids[i], -2, &limit));
        CODE(pvm_precv(tids[i], -2, &limit, 0, PVM_BYTE, NULL, NULL, NULL));
        NUM(offers);
    }
    conf_recvf(NULL);
}

CONF_MAIN(run, {"nothing", nothing}, {"late", late})
