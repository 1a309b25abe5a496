/* SPDX-License-Identifier: BSD-3-Clause */
/* Keeps a record of each waiting thread and answers TM_ASK. */
#include "libpvm/common/want.h"

#include "base/check.h"
#include "base/each.h"
#include "client/client.h"
#include "libpvm/common/clock.h"
#include "libpvm/common/lock.h"

enum {
    THREADS_SHOWN = 16, /* further threads reuse these records */
    KINDS_SHOWN = 4,    /* of unread messages */
    QUESTIONS_MAX = 8   /* further questions get no answer */
};

struct want_flags want_flags;
const struct want want_anything = {.tid = -1, .tag = -1, .is_other = true};

static struct {
    struct noted {
        int64_t since_ns; /* 0 = free */
        int64_t deadline_ns;
        int context;
        struct want want;
    } threads[THREADS_SHOWN];
    uint32_t questions[QUESTIONS_MAX];
    size_t question_count;
} wants;

static struct noted *mine(void)
{
    return &wants.threads[lock_is_main() ? 0 : lock_thread()->id % THREADS_SHOWN];
}

void want_ask(uint32_t question)
{
    if (wants.question_count < QUESTIONS_MAX)
        wants.questions[wants.question_count++] = question;
    want_flags.is_asked = true;
}

void want_note(struct client *client, const struct want *want, int64_t deadline_ns)
{
    struct noted *noted = mine();
    if (noted->since_ns || want->is_idle)
        return;
    *noted = (struct noted){.since_ns = task_now_ns() - (int64_t)(want->waited_s * 1e9),
                            .deadline_ns = want->waited_s > 0 ? TASK_FOREVER : deadline_ns,
                            .want = *want};
    noted->context = want->context ? want->context : client_getcontext(client);
    want_flags.is_noted = true;
}

void want_forget(void)
{
    mine()->since_ns = 0;
    want_flags.is_noted = false;
    for (size_t i = 0; i < THREADS_SHOWN; i++)
        want_flags.is_noted |= wants.threads[i].since_ns != 0;
}

/* 0 = no limit; at least 1 else. */
static uint64_t left_ns(const struct noted *noted, int64_t now_ns)
{
    if (noted->deadline_ns == TASK_FOREVER)
        return 0;
    return (uint64_t)MAX_OF(noted->deadline_ns - now_ns, 1);
}

static void tell_unread(struct client *client, uint32_t question)
{
    struct wire_unread kinds[KINDS_SHOWN];
    struct message unread = {.type = TM_UNREAD};
    unread.tm_unread = client_unread(client, kinds, KINDS_SHOWN);
    unread.tm_unread.question = question;
    if (unread.tm_unread.total > 0)
        (void)client_request(client, &unread);
}

void want_answer(struct client *client)
{
    struct wire_want items[THREADS_SHOWN];
    struct message answer = {.type = TM_WANTS, .tm_wants = {.wants = {.items = items}}};
    const int64_t now_ns = task_now_ns();
    ARRAY_EACH(noted, wants.threads, THREADS_SHOWN) {
        if (noted->since_ns)
            items[answer.tm_wants.wants.count++] = (struct wire_want){
                .request = (uint8_t)noted->want.request,
                .tid = noted->want.is_other ? 0 : noted->want.tid,
                .tag = noted->want.tag,
                .context = (uint32_t)noted->context,
                .waited_ns = (uint64_t)(now_ns - noted->since_ns),
                .left_ns = left_ns(noted, now_ns)};
    }
    for (size_t i = 0; i < wants.question_count; i++) {
        tell_unread(client, wants.questions[i]);
        answer.tm_wants.question = wants.questions[i];
        /* If either fails, the task appears to be running. */
        if (client_tell_tallies(client, wants.questions[i]) >= 0)
            (void)client_request(client, &answer);
    }
    wants.question_count = 0;
    want_flags.is_asked = false;
}
