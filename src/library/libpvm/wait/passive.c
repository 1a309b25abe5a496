/* SPDX-License-Identifier: BSD-3-Clause */
/* Looks for threads, children and an alarm, by which a process could end its own wait. */
#include "libpvm/wait/passive.h"

#include "base/owner.h"
#include "libpvm/common/lock.h"
#include "libpvm/common/want.h"
#include "system/self.h"
#include "wire/packed.h"

#include <errno.h>
#include <signal.h>
#include <sys/time.h>
#include <sys/wait.h>

static int asker; /* 0 = none */

void passive_ask(struct client *client, int source)
{
    int word;
    if (client_unpack(client, CLIENT_INT, &word, 1, 1) < 0 || word != OWNER_TAG_PASSIVE)
        return;
    asker = source;
    want_flags.is_asked = true;
}

/* A helper only finishes what the program has begun, unless it serves other tasks. */
static bool has_one_thread(void)
{
    return LOCK_ALONE || (!lock_has_server() && !lock_is_helper() &&
                          self_thread_count() == (lock_has_helper() ? 2 : 1));
}

static bool is_passive(void)
{
    siginfo_t child;
    struct itimerval alarm;
    return has_one_thread() && getitimer(ITIMER_REAL, &alarm) == 0 && !alarm.it_value.tv_sec &&
           !alarm.it_value.tv_usec && waitid(P_ALL, 0, &child, WEXITED | WNOHANG | WNOWAIT) < 0 &&
           errno == ECHILD;
}

void passive_answer(struct client *client)
{
    uint8_t bytes[4];
    struct wr body;
    if (!asker)
        return;
    wr_init_fixed(&body, bytes, sizeof(bytes));
    pack_int(&body, is_passive());
    (void)client_trace(client, &(struct wire_sink){.tid = asker, .tag = OWNER_TAG_PASSIVE}, &body);
    asker = 0;
}
