/* SPDX-License-Identifier: BSD-3-Clause */
/* Performs the steps of a plan, and the rules for failures. */
#include "collective/run.h"

#include "base/bulk_copy.h"
#include "base/check.h"

#define DIGEST_FACTOR UINT32_C(0x9e3779b1)

static char *address_of(const struct run *run, struct plan_place place)
{
    char *buffer = run->buffers[place.buffer];
    return place.first ? buffer + place.first * run->item_bytes
                       : buffer; /* an empty buffer may be NULL */
}

static void record_error(struct run *run, int status, int culprit)
{
    if (status < 0 && run->status == 0) {
        run->status = status;
        run->culprit = culprit;
    }
}

int32_t run_count(const struct plan_task *task)
{
    if (!plan_is_uneven(task->operation))
        return (int32_t)((task->count + (size_t)task->root * DIGEST_FACTOR) & INT32_MAX);
    uint32_t digest = 0;
    for (int i = 0; task->operation == PLAN_ALLGATHERV && i < task->line->members; i++)
        digest = (digest + (uint32_t)task->counts[i]) * DIGEST_FACTOR;
    return (int32_t)(digest & INT32_MAX);
}

/* ---- receiving ---- */

static bool is_fallback(const struct run_head *head)
{
    return head->kind & RUN_KIND_FALLBACK;
}

static bool is_left_over(const struct run *run, const struct run_head *head)
{
    if (is_fallback(&run->head) && !is_fallback(head) &&
        (head->status >= 0 || head->status == RUN_FALL_BACK))
        return true;
    return head->era != run->head.era ||
           (head->call != run->head.call && head->call != RUN_EVERY_CALL);
}

/* Where the items of |step| may arrive before their head is checked, or NULL. A reduction would
 * need a copy of the items there to restore them, which costs as much as it saves. */
static void *landing_place(const struct run *run, const struct plan_step *step)
{
    return step->reclaims || run->task->operation == PLAN_ALLREDUCE ? NULL
                                                                    : address_of(run, step->to);
}

/* Returns as the port's receive. */
static int receive_head(struct run *run, const struct plan_step *step, struct run_head *head)
{
    for (;;) {
        const int status = run->port->receive(run->context, step->peer, head,
                                              landing_place(run, step), step->count);
        if (status <= 0 || !is_left_over(run, head))
            return status;
        run->is_greeted = head->call == RUN_GREETING;
    }
}

static bool is_of_same_call(const struct run *run, const struct run_head *head,
                            const struct plan_step *step)
{
    const struct run_head *own = &run->head;
    return head->call == own->call && head->kind == own->kind && head->tag == own->tag &&
           (step->audit || head->count == own->count + step->rest);
}

static uint32_t balance_of(const struct run *run)
{
    return run->plan->balance + run->balances;
}

static void add_balance(struct run *run, const struct plan_step *step, int32_t balance)
{
    run->balances += (uint32_t)balance;
    if (step->audit == PLAN_CHECKS_BALANCE && balance_of(run) != 0)
        record_error(run, run->head.kind & RUN_KIND_LEAN ? RUN_FALL_BACK : RUN_MISMATCH, 0);
}

/* Combines the items where they have arrived, or else while their copy is in the nearest cache. */
static void read_and_combine(struct run *run, const struct plan_step *step)
{
    _Alignas(max_align_t) char chunk[PLAN_CHUNK_BYTES];
    const size_t most = sizeof(chunk) / run->task->item_bytes;
    for (size_t done = 0; done < step->count && run->status == 0; done += most) {
        const size_t count = MIN_OF(most, step->count - done);
        char *to = address_of(run, step->to) + done * run->item_bytes;
        void *items = run->port->view(run->context, count);
        if (!items)
            record_error(run, run->port->read(run->context, chunk, count), run->tids[step->peer]);
        if (run->status == 0)
            record_error(run, run->port->combine(run->context, to, items ? items : chunk, count),
                         0);
    }
}

/* True in the last step of a call that the history forbids. That step must not write its items,
 * since the caller has no copy of them. */
static bool is_in_vain(const struct run *run)
{
    return history_forbids(run->word) && run->next + 1 == run->plan->count;
}

static bool receive_step(struct run *run, const struct plan_step *step)
{
    const int tid = run->tids[step->peer];
    struct run_head head;
    const int status = receive_head(run, step, &head);
    if (status == 0)
        return false;
    run->greets = run->greets && run->is_greeted;
    run->is_greeted = false;
    if (status < 0)
        record_error(run, status, tid);
    else if (head.status < 0)
        record_error(run, head.status, head.count);
    else if ((head.kind ^ run->head.kind) & (RUN_KIND_LEAN | RUN_KIND_SHORTCUT | RUN_KIND_STRIPES))
        record_error(run, RUN_FALL_BACK, 0);
    else if (!is_of_same_call(run, &head, step))
        record_error(run, RUN_MISMATCH, tid);
    else if (step->audit)
        add_balance(run, step, head.count);
    if (run->status == 0 && head.status != run->word)
        run->word = history_merge(run->word, head.status);
    if (step->reclaims) /* only now, since the message may have brought an acknowledgement */
        run->port->reclaim(run->context);
    if (run->status == 0 && step->combines)
        read_and_combine(run, step);
    else if (run->status == 0 && !is_in_vain(run))
        record_error(run, run->port->read(run->context, address_of(run, step->to), step->count),
                     tid);
    return true;
}

/* ---- the plan ---- */

static int send_step(const struct run *run, const struct plan_step *step, const char *items)
{
    if (run->greets) {
        const struct run_head greeting = {.era = run->head.era, .call = RUN_GREETING};
        const int status = run->port->send(run->context, step->peer, &greeting, NULL, 0);
        if (status < 0)
            return status;
    }
    struct run_head head = run->head;
    head.status = run->word;
    head.count += step->audit ? (int32_t)balance_of(run) : step->rest;
    return run->port->send(run->context, step->peer, &head, items, step->count);
}

static bool perform_step(struct run *run, const struct plan_step *step)
{
    if (step->kind == PLAN_RECEIVE)
        return receive_step(run, step);
    if (step->reclaims)
        run->port->reclaim(run->context);
    char *from = address_of(run, step->from);
    if (step->kind == PLAN_SEND) {
        record_error(run, send_step(run, step, from), 0);
    } else if (step->combines) {
        record_error(
            run, run->port->combine(run->context, address_of(run, step->to), from, step->count), 0);
    } else {
        bulk_copy(address_of(run, step->to), from, step->count * run->item_bytes);
    }
    return true;
}

/* ---- after a failure ---- */

/* Sends |note| to each member to which |plan| sends from step |first| on. */
static void tell_receivers(struct run *run, const struct run_head *note, const struct plan *plan,
                           size_t first)
{
    for (size_t i = first; i < plan->count; i++) {
        if (plan->steps[i].kind == PLAN_SEND)
            run->port->send(run->context, plan->steps[i].peer, note, NULL, 0);
    }
}

/* Tells all that may wait for this member at the beginning of any plan. */
static void tell_neighbours(struct run *run, const struct run_head *note)
{
    const struct line *line = run->task->line;
    if (line->members <= PLAN_FEW_MEMBERS) {
        for (int i = 0; i < line->members; i++) {
            if (i != run->task->position)
                run->port->send(run->context, line->instances[i], note, NULL, 0);
        }
        return;
    }
    const struct plan_task nothing = {.operation = PLAN_NOTHING,
                                      .line = line,
                                      .position = run->task->position,
                                      .item_bytes = 1,
                                      .may_shortcut = true};
    struct plan plan;
    plan_make(&plan, &nothing);
    tell_receivers(run, note, &plan, 0);
    plan_free(&plan);
}

static COLD void send_notes(struct run *run)
{
    struct run_head note = run->head;
    note.status = run->status;
    note.count = run->culprit;
    if (run_ends_view(run->status))
        note.call = RUN_EVERY_CALL;
    if (run->plan)
        tell_receivers(run, &note, run->plan, run->next);
    tell_neighbours(run, &note);
}

static bool asks_for_cores(const struct run *run, enum run_cores cores)
{
    return run->plan->has_stripes && cores == RUN_UNKNOWN;
}

void run_learn(const struct run *run, enum run_cores *cores)
{
    if (is_fallback(&run->head))
        *cores = RUN_UNKNOWN;
    else if (run->status == 0 && asks_for_cores(run, *cores))
        *cores = run->greets ? RUN_IN_ALL : RUN_LACKING;
}

void run_prepare(struct run *run, bool falls_back, enum run_cores cores)
{
    if (falls_back)
        run->head.kind |= RUN_KIND_FALLBACK;
    if (falls_back || !run->plan)
        return;
    if (run->plan->has_lean && run->task->may_be_lean)
        run->head.kind |= RUN_KIND_LEAN;
    if (run->plan->has_shortcut && run->task->may_shortcut)
        run->head.kind |= RUN_KIND_SHORTCUT;
    if (run->plan->has_stripes && run->task->has_cores)
        run->head.kind |= RUN_KIND_STRIPES;
    run->greets = asks_for_cores(run, cores);
}

bool run_advance(struct run *run)
{
    /* A step that fails stays the next one, so that the receiver of a failed send gets a note. */
    while (run->status == 0 && run->next < run->plan->count) {
        if (!perform_step(run, &run->plan->steps[run->next]))
            return false;
        if (run->status == 0)
            run->next++;
    }
    if (run->status < 0)
        send_notes(run);
    if (history_forbids(run->word))
        record_error(run, RUN_APART, 0);
    return true;
}
