/* SPDX-License-Identifier: BSD-3-Clause */
/* Asks each task what it waits for (core/inquiry.h), and judges the answers. */
#include "console/launch/stuck.h"

#include "base/mem.h"
#include "base/owner.h"
#include "console/common/inquire.h"
#include "console/common/out.h"
#include "health/waits.h"
#include "health/words.h"
#include "system/clock.h"
#include "wire/tid.h"

#include <string.h>

enum { NAMED_MAX = 8, WAIT_BYTES = 512 };

struct waits {
    struct strbuf list;    /* a line for each task */
    char last[WAIT_BYTES]; /* the wait of the task that was asked last */
    bool is_open;          /* a wait names no sender, so a new program could end it */
    bool misses_rank;      /* one is for a rank that has ended, perhaps in another launch */
    struct map seen;       /* struct seen_task by tid */
};

/* True for a receive, and for a wait on a member, a group or a mailbox. Other calls are answered by
 * daemons, so they end by themselves. */
static bool depends_on_tasks(struct facts *facts)
{
    return !facts_text(facts, "call", NULL) || facts_text(facts, "from", NULL) ||
           facts_text(facts, "group", NULL) || facts_text(facts, "mailbox", NULL);
}

static bool has_ended(const void *owned, int tid)
{
    const struct owned_task *task = map_get(&((const struct owned *)owned)->tasks, (uint32_t)tid);
    return task && task->has_ended;
}

/* A receive from a task that has ended gets that task's last messages, and then fails. */
static bool waits_for_outsider(const struct owned *owned, struct facts *facts)
{
    const int from = facts_tid(facts, "from");
    const bool is_receive = !facts_text(facts, "call", NULL) && !want_is_of_mpi(facts);
    if (!tid_is_task(from) || from == owned->console->tid)
        return false;
    if (map_get(&owned->tasks, (uint32_t)from))
        return is_receive && has_ended(owned, from);
    return is_receive || pvm_pstat(from) == PvmOk;
}

static bool waits_for_ever(const struct owned *owned, struct facts *facts, double least_s)
{
    return str_equal(facts_text(facts, "state", ""), "waits") &&
           facts_number(facts, "for", 0) >= least_s && facts_number(facts, "left", -1) < 0 &&
           facts_number(facts, "notices", 0) < 1 && depends_on_tasks(facts) &&
           !waits_for_outsider(owned, facts) && !want_is_at_port(facts);
}

static double now_s(void)
{
    return (double)clock_monotonic_ms() / 1000;
}

/* Without memory a deadlock goes unnoticed. */
static void keep_answer(struct waits *waits, int tid, double asked_s, const char *report)
{
    struct seen_task *task = map_make(&waits->seen, (uint32_t)tid, sizeof(*task));
    if (!task)
        return;
    *task = (struct seen_task){.tid = tid, .wait.asked_s = asked_s};
    waits_take(&waits->seen, task, report, now_s());
}

/* A rank knows those of other worlds only by their tids. */
static void name_other_world(const struct owned *owned, const struct owned_task *task, int from,
                             char wait[WAIT_BYTES])
{
    char name[OWNED_NAME_BYTES];
    const struct owned_task *other = map_get(&owned->tasks, (uint32_t)from);
    const size_t used = strlen(wait);
    if (other && other->world != task->world)
        str_format(wait + used, WAIT_BYTES - used, " (%s)", owned_name(owned, other, name));
}

/* The report has a record for each thread that waits. */
static bool is_stuck(const struct owned *owned, const struct owned_task *task, double least_s,
                     struct waits *waits)
{
    const double asked_s = now_s();
    bool is_waiting = false;
    if (task->is_plain)
        return false; /* its descendants are not reported */
    const char *text = inquire_quietly("wait", task->tid);
    keep_answer(waits, task->tid, asked_s, text);
    FACTS_EACH(facts, text) {
        is_waiting = waits_for_ever(owned, &facts, least_s);
        if (!is_waiting)
            break;
        want_describe(&facts, waits->last, WAIT_BYTES);
        name_other_world(owned, task, facts_tid(&facts, "from"), waits->last);
        waits->is_open |= !facts_text(&facts, "from", NULL) && !want_is_in_team(&facts);
        waits->misses_rank |= want_is_of_mpi(&facts) && facts_text(&facts, "from", NULL) &&
                              pvm_pstat(facts_tid(&facts, "from")) != PvmOk;
    }
    return is_waiting;
}

/* Asks the tasks in turn, until the first that may go on. Collects the answers in |waits|. */
static bool do_all_wait(const struct owned *owned, struct waits *waits)
{
    char name[OWNED_NAME_BYTES];
    const int64_t began_ms = clock_monotonic_ms();
    size_t count = 0;
    MAP_EACH(const struct owned_task, task, &owned->tasks) {
        /* All must have waited at the same time. */
        const double least_s = STUCK_GRACE_S + (double)(clock_monotonic_ms() - began_ms) / 1000;
        if (task->has_ended)
            continue;
        if (!is_stuck(owned, task, least_s, waits))
            return false;
        if (++count <= NAMED_MAX)
            strbuf_addf(&waits->list, "\n    %s %s", owned_name(owned, task, name), waits->last);
    }
    if (count > NAMED_MAX)
        strbuf_addf(&waits->list, "\n    and %zu more", count - NAMED_MAX);
    return count > 0 && !waits_any_under_way(&waits->seen, has_ended, owned);
}

static void forget_waits(struct waits *waits)
{
    strbuf_fini(&waits->list);
    MAP_EACH(const struct seen_task, task, &waits->seen)
        mem_free(task->tallies);
    map_free_values(&waits->seen);
    *waits = (struct waits){0};
}

/* Tasks that have ended tell no counts, but their daemons know what has not arrived. */
static bool are_last_messages_under_way(const struct owned *owned)
{
    bool is_under_way = false;
    for (size_t i = 0; i < owned->hosts.count && !is_under_way; i++) {
        const char *report = inquire_quietly("leaving", (int)owned->hosts.entries[i].key);
        FACTS_EACH(facts, report)
            is_under_way |= has_ended(owned, facts_tid(&facts, "task"));
    }
    return is_under_way;
}

/* The tasks are asked again after the daemons, since a last message may have arrived in between. */
static bool are_all_stuck(const struct owned *owned, struct waits *waits)
{
    if (!do_all_wait(owned, waits))
        return false;
    if (!owned->has_seen_end)
        return true;
    forget_waits(waits);
    return !are_last_messages_under_way(owned) && do_all_wait(owned, waits);
}

/* ---- when none has failed ---- */

static bool is_passive(int tid)
{
    int question = OWNER_TAG_PASSIVE, answer = 0;
    const int context = pvm_setcontext(SYSCTX_TC);
    const bool is_sent = pvm_initsend(PvmDataDefault) >= 0 && pvm_pkint(&question, 1, 1) == 0 &&
                         pvm_send(tid, TC_NOOP) == 0;
    pvm_setcontext(context);
    if (is_sent && pvm_trecv(tid, OWNER_TAG_PASSIVE, &(struct timeval){.tv_sec = 1}) > 0)
        (void)pvm_upkint(&answer, 1, 1);
    return answer == 1;
}

/* A thread may have sent a message and ended meanwhile, so the waits are checked again. */
static bool are_passive(const struct owned *owned)
{
    struct waits waits = {0};
    MAP_EACH(const struct owned_task, task, &owned->tasks)
        if (!task->has_ended && !is_passive(task->tid))
            return false;
    const bool do_still_wait = are_all_stuck(owned, &waits);
    forget_waits(&waits);
    return do_still_wait;
}

/* Without counts, only messages inside one host are sure to have arrived. */
static bool have_all_arrived(const struct owned *owned, const struct waits *waits)
{
    MAP_EACH(const struct seen_task, task, &waits->seen)
        if (!task->tallies)
            return owned->hosts.count == 1;
    return true;
}

static bool has_deadlock(const struct waits *waits, const char *barriers)
{
    waits_take_barriers(&waits->seen, barriers);
    waits_find_deadlocks(&waits->seen, now_s());
    MAP_EACH(const struct seen_task, task, &waits->seen)
        if (task->wait.is_deadlocked)
            return true;
    return false;
}

static bool is_awaited(const struct waits *waits, uint64_t group)
{
    MAP_EACH(const struct seen_task, task, &waits->seen)
        if (task->wait.group == group)
            return true;
    return false;
}

/* Returns why the tasks are unlikely to go on, or NULL. The result may lie in |text|. */
static const char *find_suspicion(const struct owned *owned, const struct waits *waits,
                                  char text[WAIT_BYTES])
{
    if (owned->teams.count > 0 && !waits->is_open)
        return "the members of a team wait for each other";
    if (owned->has_seen_end)
        return "all tasks that have not ended wait";
    if (waits->misses_rank)
        return "a rank of another run has ended, and all ranks wait";
    const char *barriers = inquire_quietly("gates", 0), *found = NULL;
    if (has_deadlock(waits, barriers))
        return "some tasks are in a deadlock, and all wait";
    FACTS_EACH(facts, barriers) {
        const double count = facts_number(&facts, "count", 0);
        const double members = facts_number(&facts, "members", count);
        if (members >= count || !is_awaited(waits, waits_group_key(&facts)))
            continue;
        str_format(text, WAIT_BYTES, "a call needs %.0f members, its group has %.0f, and all wait",
                   count, members);
        found = text;
    }
    return found;
}

static const char *find_remedy(const struct owned *owned)
{
    if (owned->launch->has_ranks)
        return "check that each receive has its send, and that all ranks make the same collective "
               "calls";
    if (owned->teams.count > 0)
        return "all members must make the same calls";
    return "send them what they wait for, or give --kill-on-bad-exit=0 if they are servers";
}

static bool explain_without_failure(struct owned *owned, const struct waits *waits)
{
    char text[WAIT_BYTES];
    const char *state = find_suspicion(owned, waits, text);
    if (!state)
        return false;
    const bool is_certain = !waits->is_open && have_all_arrived(owned, waits) && are_passive(owned);
    if (is_certain)
        out_explain("%s for ever, so they are ended; %s%s", state, find_remedy(owned),
                    strbuf_text(&waits->list));
    else if (!owned->has_told_waits)
        out_explain("%s; they are not ended, because another program or a thread may wake them; if "
                    "nothing will wake them, press Ctrl-C or kill this pvm%s",
                    state, strbuf_text(&waits->list));
    owned->has_told_waits = true;
    return is_certain;
}

/* True if the master or a host of the tasks does not answer. Without the master a team cannot
 * learn of a break, and its members seem to be stuck. A question to such a host waits until
 * that host is removed, and without a majority for a day. No signal is served meanwhile. The topic
 * "versions" has a time limit. */
static bool is_needed_host_silent(const struct owned *owned)
{
    const char *report = inquire_quietly("versions", 0);
    struct pvmhostinfo *hosts;
    int count, missing = 0;
    bool has_master = false;
    if (!*report || pvm_config(&count, NULL, &hosts) < 0)
        return false;
    for (int i = 0; i < count; i++)
        if (map_get(&owned->hosts, (uint64_t)hosts[i].hi_tid))
            missing++;
    FACTS_EACH(facts, report) {
        has_master |= str_equal(facts_text(&facts, "role", ""), "master");
        if (map_get(&owned->hosts, (uint64_t)facts_tid(&facts, "tid")))
            missing--;
    }
    return missing > 0 || !has_master;
}

bool stuck_explain(struct owned *owned)
{
    if (is_needed_host_silent(owned))
        return false;
    struct waits waits = {0};
    bool must_end = are_all_stuck(owned, &waits);
    if (must_end && !owned->verdict.culprit_status)
        must_end = explain_without_failure(owned, &waits);
    else if (must_end)
        out_explain("%s has failed, and all other tasks wait for ever, so they are ended; %s%s",
                    owned->verdict.culprit,
                    owned->teams.count > 0
                        ? "a replacement runs the program from its start, and must reach "
                          "pvm_recover() without the other members"
                        : "call pvm_notify() to survive a loss, or give --kill-on-bad-exit=0",
                    strbuf_text(&waits.list));
    forget_waits(&waits);
    return must_end;
}
