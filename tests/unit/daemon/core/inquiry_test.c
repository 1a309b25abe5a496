/* SPDX-License-Identifier: BSD-3-Clause */
/* Inquiries about this host, another one and all; about blocked, running and ended tasks. */
#include "fake.h"

#include "base/str.h"
#include "tap.h"

static struct message ask(struct fake *fake, struct fake_task *task, const char *topic,
                          uint32_t tid)
{
    struct message request = {.type = TM_INQUIRE};
    request.tm_inquire = (struct wire_tm_inquire){.topic = topic, .tid = tid, .limit = 3};
    return fake_request(fake, task, &request);
}

static bool says(const struct message *report, const char *words)
{
    const bool found = report->type == TM_REPORT && strstr(report->tm_report.text, words);
    if (!found)
        printf("# %s\n", report->type == TM_REPORT ? report->tm_report.text : "no report");
    return found;
}

static void hosts(void)
{
    struct fake *fake = fake_create("");
    struct fake_task *a = fake_machine(fake, 3);
    struct message one = ask(fake, a, "host", 0x80000);
    OK(says(&one, "host \"alpha-1\"\ntid \"t80000\"\nrole \"voter\"\n"), "a host says who it is");
    OK(says(&one, "looked at host 3 0\n"), "with what the shell sees");
    OK(!strstr(one.tm_report.text, "alpha-2"), "and only that one");
    struct message all = ask(fake, a, "host", 0);
    OK(says(&all, "host \"alpha\"\ntid \"t40000\"\nrole \"master\"\n") && says(&all, "alpha-2"),
       "all do together");
    EQUAL(ask(fake, a, "host", 0x900000).tm_report.status, STATUS_NO_HOST, "an unknown one");
    EQUAL(ask(fake, a, "lossy", 0).tm_report.status, STATUS_NOT_FOUND, "an unknown topic");
    fake->nodes[1].is_cut = true;
    EQUAL(ask(fake, a, "host", 0x80000).type, MESSAGE_NONE, "one that hangs");
    fake_crash(fake, 1);
    EQUAL(fake_answer(fake, a).tm_report.status, STATUS_HOST_FAIL, "and dies is an error");
    fake_destroy(fake);
}

/* |task| is asked what it waits for and says: a message of |from|. */
static void answer_want(struct fake *fake, struct fake_task *task, uint32_t question, int32_t from,
                        uint8_t request)
{
    const struct wire_want want = {.request = request,
                                   .tid = from,
                                   .tag = 5,
                                   .context = 0,
                                   .waited_ns = 2500000000,
                                   .left_ns = request ? 0 : 1000000};
    struct message wants = {.type = TM_WANTS};
    wants.tm_wants = (struct wire_tm_wants){.question = question, .wants = {1, &want}};
    fake_ask(fake, task, &wants);
    fake_run(fake);
}

static void waiting(void)
{
    struct fake *fake = fake_create("");
    struct fake_task *a = fake_machine(fake, 2);
    struct fake_task *b = fake_task(fake, 1, 0, 0);
    struct fake_task *c = fake_task(fake, 1, 0, 0);
    EQUAL(ask(fake, a, "wait", b->tid).type, MESSAGE_NONE, "a task elsewhere is asked itself");
    struct message question = fake_answer(fake, b);
    EQUAL(question.type, TM_ASK, "by its daemon");
    answer_want(fake, c, question.tm_ask.question, 77, 0);
    EQUAL(fake_answer(fake, a).type, MESSAGE_NONE, "another task cannot answer for it");
    answer_want(fake, b, question.tm_ask.question, (int32_t)a->tid, 0);
    struct message report = fake_answer(fake, a);
    OK(says(&report, "state \"waits\"\nfrom \"t40001\"\ntag 5\ncontext 0\nfor 2.500\nleft 0.001\n"),
       "what it says is told");
    answer_want(fake, b, question.tm_ask.question, -1, 0);
    EQUAL(fake_answer(fake, a).type, MESSAGE_NONE, "once");
    EQUAL(ask(fake, a, "wait", b->tid).type, MESSAGE_NONE, "asked again");
    answer_want(fake, b, fake_answer(fake, b).tm_ask.question, -1, TM_SPAWN);
    report = fake_answer(fake, a);
    OK(says(&report, "call \"spawn\"\n"), "a call that waits for its answer is named");
    EQUAL(ask(fake, a, "wait", b->tid).type, MESSAGE_NONE, "and once more");
    answer_want(fake, b, fake_answer(fake, b).tm_ask.question, 0, 0);
    report = fake_answer(fake, a);
    OK(says(&report, "state \"waits\"\nfor 2.500\n"), "of other waits only how long is told");
    ask(fake, a, "wait", b->tid);
    const struct wire_unread kind = {.tid = -1, .tag = 2, .context = 9, .count = 4};
    struct message unread = {.type = TM_UNREAD};
    const uint32_t number = fake_answer(fake, b).tm_ask.question;
    unread.tm_unread = (struct wire_tm_unread){number, 5, {1, &kind}};
    fake_ask(fake, b, &unread);
    const struct wire_tally tallies[] = {{0x40001, 3, 4, 1}, {0x80002, 0, 7, 0}};
    struct message counts = {.type = TM_TALLIES, .tm_tallies = {number, {2, tallies}}};
    fake_ask(fake, b, &counts);
    answer_want(fake, b, number, -1, 0);
    report = fake_answer(fake, a);
    OK(says(&report, "unread 5\nunread_kinds \"4 messages with tag 2 in context 9 and 1 more\""),
       "unread messages are told");
    OK(says(&report, "tallies \"t40001:3:4:1 t80002:0:7:0\"\n"), "and the counts of messages");
    fake_destroy(fake);
}

static void not_waiting(void)
{
    struct fake *fake = fake_create("");
    struct fake_task *a = fake_machine(fake, 2);
    struct fake_task *b = fake_task(fake, 0, 0, 0);
    EQUAL(ask(fake, a, "wait", b->tid).type, MESSAGE_NONE, "a task that does not answer");
    fake_advance(fake, 400 * UINT64_C(1000000));
    EQUAL(fake_answer(fake, a).type, MESSAGE_NONE, "has a moment");
    fake_advance(fake, 200 * UINT64_C(1000000));
    struct message report = fake_answer(fake, a);
    OK(says(&report, "state \"runs\"\n"), "then it runs");
    const uint32_t child = (uint32_t)fake_spawn(fake, a, 1, "alpha-1", 1).tm_spawned.tids.items[0];
    report = ask(fake, a, "wait", child);
    OK(says(&report, "state \"not enrolled\"\n"), "one that has not enrolled is not asked");
    EQUAL(ask(fake, a, "wait", 0x80077).tm_report.status, STATUS_NO_TASK, "one that is not");
    EQUAL(ask(fake, a, "wait", 0x80000).tm_report.status, STATUS_BAD_PARAM, "a host is no task");
    fake_destroy(fake);
}

/* |task| calls a barrier of group "g". */
static void come(struct fake *fake, struct fake_task *task, int32_t count)
{
    struct message request = {.type = TM_BARRIER};
    request.tm_barrier = (struct wire_tm_barrier){.name = "g", .wait = 500, .count = count};
    fake_ask(fake, task, &request);
    fake_run(fake);
}

static void missing(void)
{
    struct fake *fake = fake_create("");
    struct fake_task *a = fake_machine(fake, 3);
    struct fake_task *b = fake_task(fake, 1, 0, 0);
    struct fake_task *c = fake_task(fake, 2, 0, 0);
    struct fake_task *asker = fake_task(fake, 2, 0, 0);
    struct fake_task *members[] = {a, b, c};
    for (int i = 0; i < 3; i++) {
        struct message request = {.type = TM_JOINGROUP, .tm_joingroup = {.name = "g"}};
        fake_request(fake, members[i], &request);
    }
    struct message report = ask(fake, asker, "gates", 0);
    SAME_TEXT(report.tm_report.text, "", "nobody waits");
    come(fake, a, 3);
    report = ask(fake, asker, "gates", 0);
    char wanted[64];
    snprintf(wanted, sizeof(wanted), "came 1\nmembers 3\nmissing \"t%x t%x\"\n", b->tid, c->tid);
    OK(says(&report, "group \"g\"\ncall \"barrier\"\ncount 3\n") && says(&report, wanted),
       "the master knows who has not come");
    come(fake, c, 3);
    report = ask(fake, asker, "gates", 0);
    snprintf(wanted, sizeof(wanted), "came 2\nmembers 3\nmissing \"t%x\"\n", b->tid);
    OK(says(&report, wanted), "one who came later is not missing");
    EQUAL(ask(fake, asker, "wait", c->tid).type, MESSAGE_NONE, "who waits there");
    answer_want(fake, c, fake_answer(fake, c).tm_ask.question, -1, TM_BARRIER);
    report = fake_answer(fake, asker);
    OK(says(&report, "call \"barrier\"\ngroup \"g\"\nfor 2.500\n"), "says of which group it is");
    come(fake, b, 3);
    report = ask(fake, asker, "gates", 0);
    SAME_TEXT(report.tm_report.text, "", "when all have come there is no pending barrier");
    fake_destroy(fake);
}

static void ended(void)
{
    struct fake *fake = fake_create("");
    struct fake_task *a = fake_machine(fake, 2);
    fake_spawn(fake, a, 1, "alpha-1", 2);
    fake->children[0].wait_status = 11;
    fake->children[0].usage = (struct usage){1500000, 20000, 4096};
    fake_advance(fake, 3 * UINT64_C(1000000000));
    fake_exit(fake, &fake->children[0]);
    fake_run(fake);
    struct message report = ask(fake, a, "ended", 0);
    OK(says(&report, "name \"worker\"\nhow \"signal 11\"\n"), "how a task ended");
    OK(says(&report, "ran 3.000\nuser 1.500\nsystem 0.020\nmemory_kib 4096\n"), "and what it used");
    OK(fake_logged(fake, "ended with signal 11 after 3.000 s"), "a failure is in the log too");
    fake_exit(fake, &fake->children[1]);
    fake_run(fake);
    report = ask(fake, a, "ended", 0x80000);
    OK(says(&report, "how \"exit 0\""), "one that ended well");
    OK(strstr(report.tm_report.text, "exit 0") < strstr(report.tm_report.text, "signal 11"),
       "the last one first");
    fake_destroy(fake);
}

static void looks(void)
{
    struct fake *fake = fake_create("");
    struct fake_task *a = fake_machine(fake, 2);
    struct fake_task *b = fake_task(fake, 1, 4321, 0);
    struct message report = ask(fake, a, "stack", b->tid);
    OK(says(&report, "looked at stack 3 4321\n"), "the shell looks at the process of a task");
    report = ask(fake, a, "log", 0x80000);
    OK(says(&report, "looked at log 3 0\n"), "and at the log, so many lines");
    fake_destroy(fake);
}

int main(void)
{
    TEST(hosts);
    TEST(waiting);
    TEST(not_waiting);
    TEST(missing);
    TEST(ended);
    TEST(looks);
    return tap_done();
}
