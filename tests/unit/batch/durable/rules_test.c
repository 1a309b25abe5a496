/* SPDX-License-Identifier: BSD-3-Clause */
/* A journal's bytes and orders, and the choice of hosts. sim/detached.c has the rest. */
#include "base/mem.h"
#include "durable/leader.h"
#include "durable/locator.h"

#include "tap.h"

static enum catalog_effect apply(struct catalog *catalog, struct wr *one)
{
    struct rd in = rd_init(one->bytes, one->length);
    struct journal_record record;
    journal_next(&in, &record);
    const enum catalog_effect effect = catalog_apply(catalog, &record, 0);
    one->length = 0;
    return effect;
}

static void the_format_stays(void)
{
    static const char expected[] = "PVMJRNL\n\0\0\0\1"
                                   "\0\0\0\2\x0c\0\0\0\0\0\0\0\7hi"
                                   "\x02\xc0\xe2\x02\x84\x55\xef\x5f";
    struct wr out = {0};
    journal_put_header(&out);
    journal_put(&out, JOURNAL_NOTE, 7, "hi", 2);
    OK(out.length == sizeof(expected) - 1 && memcmp(out.bytes, expected, out.length) == 0,
       "header and record are as dev/journal.md says");
    wr_fini(&out);
}

static void no_broken_record_is_read(void)
{
    struct journal_record record;
    struct wr out = {0};
    size_t whole = 0;
    journal_put(&out, JOURNAL_NOTE, 7, "hello", 5);
    for (size_t i = 0; i < out.length; i++) {
        struct rd torn = rd_init(out.bytes, i), changed = rd_init(out.bytes, out.length);
        whole += journal_next(&torn, &record) != JOURNAL_SHORT;
        out.bytes[i] ^= 4;
        whole += journal_next(&changed, &record) == JOURNAL_WHOLE;
        out.bytes[i] ^= 4;
    }
    OK(whole == 0, "neither a torn one nor one with a changed bit");
    wr_fini(&out);
}

static void records_count_once(void)
{
    struct catalog catalog = {0};
    struct wr one = {0};
    for (int turn = 0; turn < 2; turn++) {
        journal_put(&one, JOURNAL_JOBS, 5, "\0\0\0\2a\0\0\0\0\2b", 12);
        apply(&catalog, &one);
        journal_put_result(&one, 1, &(struct journal_result){.exit_status = 3});
        apply(&catalog, &one);
    }
    OK(catalog.count == 2 && catalog.result_count == 1 && catalog.failed_count == 1,
       "jobs and results that come twice");
    journal_put(&one, JOURNAL_STOP, 0, "why", 3);
    OK(apply(&catalog, &one) == CATALOG_APPLIED && catalog_is_over(&catalog),
       "a stop ends the run");
    journal_put(&one, JOURNAL_RETRY, 2, NULL, 0);
    OK(apply(&catalog, &one) == CATALOG_IGNORED, "an open job is not retried");
    OK(catalog_peek(&catalog) == 2, "the failed job is passed over");
    journal_put(&one, JOURNAL_RETRY, 0, NULL, 0);
    apply(&catalog, &one);
    OK(catalog_peek(&catalog) == 1 && !catalog_is_over(&catalog), "until a retry");
    journal_put(&one, (enum journal_type)255, 0, "new", 3);
    OK(apply(&catalog, &one) == CATALOG_IGNORED, "an unknown type is passed over");
    catalog_fini(&catalog);
    wr_fini(&one);
}

static void a_retry_replaces_a_result(void)
{
    struct catalog catalog = {.keeps_results = true};
    struct journal_result result;
    struct wr one = {0};
    journal_put(&one, JOURNAL_JOBS, 5, "\0\0\0\2a\0\0\0\0\2b", 12);
    apply(&catalog, &one);
    for (uint64_t job = 1; job <= 2; job++) {
        journal_put_result(&one, job, &(struct journal_result){.signal = (uint32_t)job});
        apply(&catalog, &one);
    }
    OK(catalog.fresh_status == 129, "the first failure gives its status");
    journal_put(&one, JOURNAL_RETRY, 1, NULL, 0);
    apply(&catalog, &one);
    OK(!catalog_result(&catalog, 1, &result) && catalog_has_replaced(&catalog, 1, 1) &&
           !catalog_has_replaced(&catalog, 1, 3),
       "a job that is open again has no result, until a later one");
    journal_put_result(&one, 1, &(struct journal_result){.run_us = 7});
    apply(&catalog, &one);
    OK(catalog_result(&catalog, 1, &result) && result.run_us == 7 &&
           catalog_has_replaced(&catalog, 1, 1) && !catalog_has_replaced(&catalog, 1, 3),
       "then that counts alone");
    OK(catalog_result(&catalog, 2, &result) && result.signal == 2 &&
           !catalog_has_replaced(&catalog, 2, 2),
       "the other job keeps its failure");
    catalog_fini(&catalog);
    wr_fini(&one);
}

static void add_result(struct catalog *catalog, uint64_t job, const char *host)
{
    struct wr one = {0};
    journal_put_result(&one, job, &(struct journal_result){.host = rd_init(host, strlen(host))});
    apply(catalog, &one);
    wr_fini(&one);
}

/* Jobs 1 and 2 succeed on north, with evidence between them, and job 3 on |third|. */
static void judge_north(struct catalog *catalog, enum rejection_kind kind, bool is_early,
                        const char *third)
{
    const struct suspect suspect = {.job = 2, .result_count = 1, .host = rd_init("north", 5)};
    struct wr one = {0};
    *catalog = (struct catalog){.keeps_results = true};
    journal_put(&one, JOURNAL_JOBS, 5, "\0\0\0\2a\0\0\0\0\2b\0\0\0\0\2c", 18);
    apply(catalog, &one);
    add_result(catalog, 1, "north");
    journal_put_evidence(&one, &(struct journal_evidence){suspect, rd_init("facts", 5)});
    apply(catalog, &one);
    for (int turn = is_early ? 0 : 1; turn < 2; turn++) {
        if (turn == 1) {
            add_result(catalog, 2, "north");
            add_result(catalog, 3, third);
        }
        journal_put_verdict(&one, 1, &(struct journal_verdict){kind, suspect, rd_init("why", 3)});
        apply(catalog, &one);
    }
    wr_fini(&one);
}

static void a_verdict_has_one_effect_early_or_late(void)
{
    struct journal_result result;
    struct catalog catalog;
    for (int is_early = 0; is_early < 2; is_early++) {
        judge_north(&catalog, REJECTS_HOST, is_early, "north");
        OK(catalog.open_count == 2 && catalog.failed_count == 0 && catalog_peek(&catalog) == 2 &&
               catalog.rejections.count == 1 && catalog.rejections.discarded.count == 2,
           "the host's results behind the evidence are discarded");
        catalog_fini(&catalog);
        judge_north(&catalog, REJECTS_HOST_IN_PLACE, is_early, "north");
        OK(catalog.open_count == 0 && catalog.failed_count == 2, "or they fail");
        catalog_fini(&catalog);
        judge_north(&catalog, REJECTS_JOB, is_early, "north");
        OK(catalog.failed_count == 1 && catalog_result(&catalog, 2, &result) &&
               result.exit_status == -1 && rd_left(&result.reason) == 3,
           "any other verdict fails its job alone");
        catalog_fini(&catalog);
        judge_north(&catalog, REJECTS_NOTHING, is_early, "north");
        OK(catalog.fresh_successes == 3 && catalog.rejections.judged_count == 1 &&
               catalog.rejections.unjudged.length == 0,
           "good evidence is forgotten");
        catalog_fini(&catalog);
    }
}

static void a_lost_host_returns_only_if_it_is_needed(void)
{
    struct catalog catalog;
    struct wr one = {0};
    for (int has_other = 0; has_other < 2; has_other++) {
        judge_north(&catalog, REJECTS_HOST_IN_PLACE, false, has_other ? "south" : "north");
        journal_put(&one, JOURNAL_RETRY, 0, NULL, 0);
        apply(&catalog, &one);
        OK(catalog.rejections.lost_hosts.count == (size_t)has_other, "after a retry");
        catalog_fini(&catalog);
    }
    wr_fini(&one);
}

static void hosts_are_chosen(void)
{
    const struct locator locator = {.origin = "lap"};
    const struct succession_host hosts[] = {{1, locator_burden(&locator, "lap")},
                                            {2, locator_burden(&locator, "lap-1")},
                                            {3, locator_burden(&locator, "lap-top")}};
    struct succession succession = {0};
    OK(succession_choose(&succession, hosts, 3, 0) == 2, "a server comes first");
    succession_refused(&succession, true);
    OK(succession_choose(&succession, hosts, 3, 2) == 0, "the own host comes last");
    int attempts = 0;
    for (; succession_choose(&succession, hosts, 3, 0) >= 0; attempts++)
        succession_refused(&succession, false);
    OK(attempts == 2 * SUCCESSION_ATTEMPTS, "the attempts end");
    succession_forgive(&succession);
    succession_choose(&succession, hosts, 3, 0);
    succession_refused(&succession, false);
    succession_started(&succession, 9);
    succession_proved(&succession, 9);
    OK(succession_choose(&succession, hosts, 3, 0) == 2, "a success clears the host");
}

struct standby {
    int32_t next_tid, killed_tid;
};

static int32_t spawn(void *context, int32_t host)
{
    return ((struct standby *)context)->next_tid;
}

static void start_standby(void *context, struct supervised_task *task)
{
    supervised_start(task, &(struct succession_host){1, 0}, 1, 0, spawn, context);
}

static void kill_standby(void *context, int32_t tid)
{
    ((struct standby *)context)->killed_tid = tid;
}

static void name_holders(void *context, bool has_standby)
{
}

static void a_standby_is_supervised(void)
{
    const struct leader_effects effects = {start_standby, kill_standby, name_holders, NULL};
    struct standby standby = {0};
    struct leader leader = {.effects = &effects, .context = &standby, .patience_us = 100};
    leader_begin(&leader, 50);
    leader_act(&leader, 0);
    OK(!leader.standby.tid && leader_due_us(&leader) == 0, "a refused start is tried again");
    standby.next_tid = 7;
    leader_act(&leader, 0);
    leader_standby_asked(&leader, 10, 50, 1);
    leader_act(&leader, 100);
    OK(!standby.killed_tid && leader_due_us(&leader) == 101, "it has time for a piece");
    leader_act(&leader, 101);
    OK(standby.killed_tid == 7, "one that hangs is killed");
    mem_fail_at(1, 0);
    OK(leader_appended(&leader, 3, 60) < 0, "an append reports a lack of memory");
    leader_fini(&leader);
}

static void jobs_wait_for_a_hand_over(void)
{
    const struct leader_effects effects = {start_standby, kill_standby, name_holders, NULL};
    struct standby standby = {.next_tid = 7};
    for (uint32_t burden = 0; burden < 2; burden++) {
        struct leader leader = {
            .effects = &effects, .context = &standby, .burden = burden, .patience_us = 100};
        leader_begin(&leader, 50);
        leader_act(&leader, 1);
        OK(leader_holds_back(&leader) == (burden > 0), "only if the standby has a better place");
        OK(leader_due_us(&leader) == (burden ? 101 : UINT64_MAX), "the hold has a deadline");
        leader_act(&leader, 101);
        OK(!leader_holds_back(&leader), "a standby that never comes does not stop the run");
        leader_fini(&leader);
    }
}

int main(void)
{
    TEST(the_format_stays);
    TEST(no_broken_record_is_read);
    TEST(records_count_once);
    TEST(a_retry_replaces_a_result);
    TEST(a_verdict_has_one_effect_early_or_late);
    TEST(a_lost_host_returns_only_if_it_is_needed);
    TEST(hosts_are_chosen);
    TEST(jobs_wait_for_a_hand_over);
    TEST(a_standby_is_supervised);
    return tap_done();
}
