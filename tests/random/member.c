/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Runs a program of test_random_collectives.py on the library that it is linked with.
 *
 *   member PROGRAM...    member i runs the ith PROGRAM, counted in a circle; the first is this one
 *
 * Input: the numbers of a struct program, with as many counts and steps as it names. The first
 * member spawns the others, on the hosts in turn, and passes the program on. All run it once for
 * each count of items, in a new group. Output: a line "count member call status outcome" for each
 * call. The outcome is "-" without a result, "wrong", or the first item of the result.
 */
#include <poll.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <pvm3.h> /* after stdio.h */
#if __has_include(<pvmall.h>)
#include <pvmall.h>
#endif

enum { MEMBERS_MAX = 80, COUNTS_MAX = 128, STEPS_MAX = 16384, LINE_BYTES = 80, SCALES = 5 };
enum { TAG_PROGRAM = 100, TAG_JOINED, TAG_TOKEN, TAG_ANSWERS, TAG_NEXT };

/* test_random_collectives.py has the same two lists. */
enum kind { REDUCE, GATHER, SCATTER, ALLREDUCE, BARRIER, SEND_TOKEN, AWAIT_TOKEN, PAUSE };
enum flaw { VALID, NO_ITEMS, NO_TYPE, NO_MEMORY, NO_ROOM_FOR_ALL, NO_ROOT };

struct step {
    int member, kind, call;
    int other; /* the root, the partner of a token, or the ms of a pause */
    int tag, flaw;
};

static struct program {
    int members, is_frozen, count_count, step_count;
    int counts[COUNTS_MAX];
    struct step steps[STEPS_MAX];
} program;

static int me, tids[MEMBERS_MAX];
static char group[32];
static double *mine, *whole;
static char answers[STEPS_MAX * LINE_BYTES];

static void need(bool is_true, const char *what)
{
    if (is_true)
        return;
    printf("member %d: %s fails\n", me, what);
    exit(1);
}

static void send_token(int member, int tag)
{
    need(pvm_initsend(PvmDataDefault) > 0 && pvm_send(tids[member], tag) == 0, "a send");
}

static void await_token(int member, int tag)
{
    need(pvm_recv(tids[member], tag) > 0, "a receive");
}

/* ---- calls ---- */

/* A power of two changes no rounding, so all items of a sum follow from the first. */
static double scale(double first, int index)
{
    return first * (1 << index % SCALES);
}

/* An allreduce may add each item in another order, so its sums must not round. */
static double first_item(const struct step *step, int member)
{
    if (step->kind == ALLREDUCE)
        return step->call + member;
    return 1.0 / (3 + step->call + 7 * member);
}

static void fill_part(double *part, int count, double first)
{
    for (int i = 0; i < count; i++)
        part[i] = scale(first, i);
}

static bool is_part(const double *part, int count, double first)
{
    for (int i = 0; i < count; i++) {
        if (part[i] != scale(first, i))
            return false;
    }
    return true;
}

static int make_call(const struct step *step, int count)
{
    const int items = step->flaw == NO_ITEMS ? 0 : count;
    const int type = step->flaw == NO_TYPE ? 99 : PVM_DOUBLE;
    const int root = step->flaw == NO_ROOT ? program.members : step->other;
    double *own = step->flaw == NO_MEMORY ? NULL : mine;
    double *all = step->flaw == NO_ROOM_FOR_ALL || me != root ? NULL : whole;
    switch (step->kind) {
    case REDUCE:
        return pvm_reduce(PvmSum, own, items, type, step->tag, group, root);
    case GATHER:
        return pvm_gather(all, own, items, type, step->tag, group, root);
    case SCATTER:
        return pvm_scatter(own, all, items, type, step->tag, group, root);
#ifdef PVMALL_H
    case ALLREDUCE:
        return pvm_allreduce(PvmSum, own, items, type, step->tag, group);
#endif
    default:
        return pvm_barrier(group, program.members);
    }
}

static bool is_result_whole(const struct step *step, int count)
{
    for (int i = 0; step->kind == GATHER && i < program.members; i++) {
        if (!is_part(whole + (size_t)i * count, count, first_item(step, i)))
            return false;
    }
    return is_part(mine, count, mine[0]);
}

/* Makes the call, and writes its line. */
static void answer_call(const struct step *step, int count)
{
    const bool is_root = me == step->other, has_items = step->kind != BARRIER && !step->flaw;
    if (has_items)
        fill_part(mine, count, step->kind == SCATTER ? 0 : first_item(step, me));
    for (int i = 0; has_items && is_root && step->kind != REDUCE && i < program.members; i++)
        fill_part(whole + (size_t)i * count, count, step->kind == GATHER ? 0 : first_item(step, i));
    const int status = make_call(step, count);
    const bool has_result = is_root || step->kind == SCATTER || step->kind == ALLREDUCE;
    char outcome[LINE_BYTES / 2];
    if (status < 0 || !has_items || !has_result)
        snprintf(outcome, sizeof(outcome), "-");
    else if (!is_result_whole(step, count))
        snprintf(outcome, sizeof(outcome), "wrong");
    else
        snprintf(outcome, sizeof(outcome), "%a", mine[0]);
    snprintf(answers + strlen(answers), LINE_BYTES, "%d %d %d %d %.30s\n", count, me, step->call,
             status, outcome);
}

/* ---- one run ---- */

/* One by one, so that each member gets its number as its instance. */
static void join_group(int count)
{
    snprintf(group, sizeof(group), "%x-%d", (unsigned)tids[0], count);
    if (me > 0)
        await_token(me - 1, TAG_JOINED);
    need(pvm_joingroup(group) == me, "the join");
    if (me + 1 < program.members)
        send_token(me + 1, TAG_JOINED);
    need(pvm_barrier(group, program.members) == 0, "the first barrier");
    need(!program.is_frozen || pvm_freezegroup(group, program.members) >= 0, "the freeze");
}

/* No member leaves before all have answered. */
static void print_answers(void)
{
    if (me > 0) {
        pvm_initsend(PvmDataDefault);
        need(pvm_pkstr(answers) == 0 && pvm_send(tids[0], TAG_ANSWERS) == 0, "a send");
        await_token(0, TAG_NEXT);
        return;
    }
    fputs(answers, stdout);
    for (int i = 1; i < program.members; i++) {
        await_token(i, TAG_ANSWERS);
        need(pvm_upkstr(answers) == 0, "unpacking");
        fputs(answers, stdout);
    }
    fflush(stdout);
    for (int i = 1; i < program.members; i++)
        send_token(i, TAG_NEXT);
}

/* Only the last run pauses, since that takes time. */
static void run_program(int count, bool is_last)
{
    answers[0] = '\0';
    mine = calloc((size_t)count, sizeof(double));
    whole = calloc((size_t)count * program.members, sizeof(double));
    need(mine && whole, "an allocation");
    join_group(count);
    for (const struct step *step = program.steps; step < program.steps + program.step_count;
         step++) {
        if (step->member != me)
            continue;
        if (step->kind == SEND_TOKEN)
            send_token(step->other, TAG_TOKEN);
        else if (step->kind == AWAIT_TOKEN)
            await_token(step->other, TAG_TOKEN);
        else if (step->kind != PAUSE)
            answer_call(step, count);
        else if (is_last)
            poll(NULL, 0, step->other);
    }
    print_answers();
    pvm_lvgroup(group);
    free(mine);
    free(whole);
}

/* ---- the start ---- */

static void read_numbers(void *numbers, size_t bytes)
{
    for (size_t i = 0; i < bytes / sizeof(int); i++)
        need(scanf("%d", (int *)numbers + i) == 1, "reading");
}

static void start_members(char **names, int name_count)
{
    struct pvmhostinfo *hosts;
    int host_count, kinds;
    read_numbers(&program, 4 * sizeof(int));
    need(program.members <= MEMBERS_MAX && program.count_count <= COUNTS_MAX &&
             program.step_count <= STEPS_MAX,
         "reading");
    read_numbers(program.counts, program.count_count * sizeof(int));
    read_numbers(program.steps, program.step_count * sizeof(struct step));
    tids[0] = pvm_mytid();
    need(pvm_config(&host_count, &kinds, &hosts) >= 0, "pvm_config");
    for (int i = 1; i < program.members; i++)
        need(pvm_spawn(names[i % name_count], NULL, PvmTaskHost, hosts[i % host_count].hi_name, 1,
                       &tids[i]) == 1,
             "a spawn");
    pvm_initsend(PvmDataDefault);
    pvm_pkint(tids, MEMBERS_MAX, 1);
    pvm_pkbyte((char *)&program,
               offsetof(struct program, steps) + program.step_count * sizeof(struct step), 1);
    need(pvm_mcast(tids + 1, program.members - 1, TAG_PROGRAM) == 0, "the multicast");
}

static void receive_program(void)
{
    need(pvm_recv(pvm_parent(), TAG_PROGRAM) > 0, "a receive");
    pvm_upkint(tids, MEMBERS_MAX, 1);
    pvm_upkbyte((char *)&program, offsetof(struct program, steps), 1);
    pvm_upkbyte((char *)program.steps, program.step_count * sizeof(struct step), 1);
    while (tids[me] != pvm_mytid())
        me++;
}

int main(int argc, char **argv)
{
    pvm_setopt(PvmAutoErr, 0);
    if (argc > 1)
        start_members(argv + 1, argc - 1);
    else
        receive_program();
    for (int i = 0; i < program.count_count; i++)
        run_program(program.counts[i], i + 1 == program.count_count);
    pvm_exit();
    return 0;
}
