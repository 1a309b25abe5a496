/* SPDX-License-Identifier: BSD-3-Clause */
/* Runs a group's program under faults, and checks the results of its steps. */
#include "sim/barrier.h"

#include "base/hash.h"
#include "client/receipt.h"
#include "sim/barrier_call.h"
#include "sim/host.h"
#include "sim/swarm_state.h"

#include <string.h>

#define GROUP "all"

enum { HOSTS_MAX = 11, MEMBERS_MAX = 20, STEPS = 24, LIMIT_S = 200, NAME_BYTES = 16 };
enum { HANDOVER = 10 }; /* about the first step with tokens */

enum step { STEP_BARRIER, STEP_FREEZE, STEP_AGREE };
enum fault {
    FAULT_BLACKOUT,
    FAULT_CUT,
    FAULT_CLOG,
    FAULT_GUEST,  /* a task joins, and leaves soon */
    FAULT_MASTER, /* its daemon is killed */
    FAULT_TASK,
    FAULT_HOST,
    FAULTS
};

struct result {
    bool is_called, is_answered;
    bool has_passed, has_failed;
    uint64_t view; /* a hash of its number and members */
    uint64_t called_ns;
    uint32_t receiver; /* of a message before it */
    uint64_t sequence;
};

struct member {
    struct run *run;
    struct sim_host *host;
    uint32_t tid;
    int turn;   /* -1 = it joins */
    bool waits; /* for an answer */
    bool is_finished;
    bool is_lost;
    uint64_t next_ns; /* it computes until then */
    struct result results[STEPS];
};

struct run {
    struct sim_world *world;
    struct rng *rng;
    uint32_t hosts;
    enum step steps[STEPS];
    struct member members[MEMBERS_MAX];
    uint32_t size;
    int tids[MEMBERS_MAX];
    struct sim_barrier_group group; /* with tokens */
    int calm_steps;                 /* no fault comes in these */
    bool is_disturbed;              /* so that somebody may lose patience */
    bool has_dying;
    bool has_had_guest;
    uint32_t slow_ppm; /* the chance that a member is late beyond the patience of its daemon */
    /* A guest would take the seat of a lost member, and the barrier would wait for ever. */
    bool has_guests;
    struct member guest;
    bool has_killed_host;
    uint32_t fault_ppm; /* for each call */
    uint64_t fault_at;  /* in events; 0 = none is planned */
    struct sim_barrier_outcome *outcome;
};

static struct sim_task *task_of(const struct member *member)
{
    struct sim_task *task = sim_host_is_running(member->host)
                                ? sim_task_of_tid(member->host, member->tid)
                                : NULL;
    return task && !member->is_lost && !task->proc->ended ? task : NULL;
}

static bool is_lost(const struct member *member)
{
    return member->is_lost || !sim_host_is_running(member->host) || member->host->removed;
}

/* ---- checks ---- */

static bool has_loss(const struct run *run)
{
    for (uint32_t i = 0; i < run->size; i++) {
        if (is_lost(&run->members[i]))
            return true;
    }
    return false;
}

/* Only a member that was lost may be missing from a view. */
static bool takes_part(const struct member *member, const struct message *answer)
{
    if (answer->type != TM_VIEWED || !is_lost(member))
        return true;
    for (size_t i = 0; i < answer->tm_viewed.tids.count; i++) {
        if (answer->tm_viewed.tids.items[i] == member->tid)
            return true;
    }
    return false;
}

static void check_pass(struct run *run, const struct member *member, int step,
                       const struct message *answer)
{
    for (uint32_t i = 0; i < run->size; i++) {
        const struct member *other = &run->members[i];
        if (!other->results[step].is_called && takes_part(other, answer))
            sim_promise_broken(run->world, "t%x passes step %d before t%x has called it",
                               member->tid, step, other->tid);
    }
}

static void check_messages(struct run *run, const struct member *member, int step)
{
    const uint64_t now_ns = run->world->now_ns;
    const bool has_changed = has_loss(run) || run->has_had_guest;
    if (!run->is_disturbed && now_ns - member->results[step].called_ns > SIM_NS_PER_S / 2)
        sim_promise_broken(run->world, "t%x waits long in step %d", member->tid, step);
    for (uint32_t i = 0; i < run->size; i++) {
        const struct member *other = &run->members[i];
        const struct result *sent = &other->results[step];
        const bool is_awaited = !has_changed || now_ns - sent->called_ns < SIM_NS_PER_S;
        if (sent->receiver == member->tid && !is_lost(other) && is_awaited &&
            !receipt_is_met(task_of(member)->client, (int)other->tid, sent->sequence))
            sim_promise_broken(run->world, "step %d of t%x overtakes a message of t%x", step,
                               member->tid, other->tid);
    }
}

static void check_survivors(struct run *run)
{
    for (int step = 0; step < STEPS; step++) {
        const struct result *first = NULL;
        for (uint32_t i = 0; i < run->size; i++) {
            const struct result *result = &run->members[i].results[step];
            if (is_lost(&run->members[i]) || !result->is_answered)
                continue;
            first = first ? first : result;
            if (result->has_passed != first->has_passed || result->view != first->view)
                sim_promise_broken(run->world, "t%x has another result of step %d than others",
                                   run->members[i].tid, step);
        }
    }
}

/* ---- members ---- */

static void take_result(struct member *member, const struct message *answer)
{
    struct run *run = member->run;
    const int step = member->turn;
    const int32_t status = answer->type == TM_DONE ? answer->tm_done.status : 0;
    struct result *result = &member->results[step];
    if (run->steps[step] == STEP_AGREE && status > 0)
        return; /* it asks again */
    result->is_answered = true;
    result->has_failed = status < 0;
    result->has_passed = answer->type != TM_DONE || (run->steps[step] == STEP_BARRIER && !status);
    if (answer->type == TM_VIEWED)
        result->view = hash_bytes(answer->tm_viewed.number, answer->tm_viewed.tids.items,
                                  answer->tm_viewed.tids.count * sizeof(uint32_t));
    if (result->has_passed)
        check_pass(run, member, step, answer);
    if (result->has_passed && run->outcome->has_tokens && task_of(member))
        check_messages(run, member, step);
    if (result->has_failed && !has_loss(run))
        sim_promise_broken(run->world, "step %d of t%x fails with %d, and nobody was lost", step,
                           member->tid, (int)status);
    run->outcome->passes += result->has_passed;
    run->outcome->views += answer->type == TM_VIEWED;
    run->outcome->failures += result->has_failed;
    member->turn = result->has_failed ? STEPS : member->turn + 1;
}

static void answered(void *context, const struct message *answer)
{
    struct member *member = context;
    struct run *run = member->run;
    member->waits = false;
    if (member->turn < 0 || member == &run->guest)
        member->turn++;
    else if (member->turn < STEPS)
        take_result(member, answer);
    member->next_ns = run->world->now_ns;
    if (member->turn >= run->calm_steps && rng_chance(run->rng, run->slow_ppm))
        member->next_ns += swarm_draw(run->rng, 995, 1200) * SIM_NS_PER_MS;
    else if (rng_chance(run->rng, 300000))
        member->next_ns += swarm_draw(run->rng, 0, 2000) * SIM_NS_PER_US;
}

static void request(struct member *member, struct message message)
{
    member->waits = true;
    sim_task_request(task_of(member), &message);
}

static void send_and_meet(struct member *member, struct result *result)
{
    struct run *run = member->run;
    struct sim_task *task = task_of(member);
    const struct member *to = &run->members[rng_below(run->rng, run->size)];
    const bool sends = to->host != member->host && rng_chance(run->rng, 700000);
    if (sends) {
        client_want_direct(task->client, (int)to->tid);
        sim_task_send(task, to->tid, 1, 8);
        result->sequence = client_sent_sequence(task->client, (int)to->tid);
        result->receiver = to->tid;
    }
    member->waits = true;
    run->outcome->by_tokens += sim_call_begin(task->call);
}

static void call_step(struct member *member)
{
    struct run *run = member->run;
    const enum step step = run->steps[member->turn];
    struct message message = {.type = TM_VIEW, .tm_view = {.name = GROUP, .kind = WIRE_VIEW_AGREE}};
    struct result *result = &member->results[member->turn];
    result->is_called = true;
    result->called_ns = run->world->now_ns;
    if (step != STEP_AGREE) {
        message = (struct message){
            .type = TM_BARRIER,
            .tm_barrier = {.name = GROUP, .kind = step == STEP_FREEZE, .count = (int)run->size}};
    }
    if (step == STEP_BARRIER && run->outcome->has_tokens)
        send_and_meet(member, result);
    else
        request(member, message);
    if (!run->fault_at && member->turn > run->calm_steps && rng_chance(run->rng, run->fault_ppm))
        run->fault_at = run->world->events_run + swarm_draw(run->rng, 1, 12 * run->hosts);
}

/* It leaves, exits or stays, as soon as its last call has returned. */
static void finish(struct member *member)
{
    const uint32_t way = member == &member->run->guest ? 0 : swarm_draw(member->run->rng, 0, 2);
    member->is_finished = true;
    if (way == 0)
        request(member, (struct message){.type = TM_LVGROUP, .tm_lvgroup = {.name = GROUP}});
    else if (way == 1)
        sim_task_exit(task_of(member));
}

static bool is_done(const struct member *member)
{
    return !member->tid || is_lost(member) || (member->is_finished && !member->waits);
}

static void die(struct member *member);

/* Returns the time of its next call. */
static uint64_t run_member(struct member *member)
{
    const uint64_t now_ns = member->run->world->now_ns;
    if (is_done(member) || !task_of(member))
        return UINT64_MAX;
    struct sim_barrier_call *call = task_of(member)->call;
    if (call && sim_call_is_dead(call)) {
        die(member);
        return now_ns;
    }
    if (member->waits)
        return call && sim_task_can_act(task_of(member)) ? sim_call_run(call) : UINT64_MAX;
    if (member->next_ns > now_ns || !sim_task_can_act(task_of(member)))
        return MAX_OF(member->next_ns, now_ns + 1000);
    if (member->turn < 0)
        request(member, (struct message){.type = TM_JOINGROUP, .tm_joingroup = {.name = GROUP}});
    else if (member->turn == STEPS || member == &member->run->guest)
        finish(member);
    else
        call_step(member);
    return now_ns;
}

static struct sim_host *any_host(struct run *run, char name[NAME_BYTES])
{
    str_format(name, NAME_BYTES, "h%u", (unsigned)swarm_draw(run->rng, 1, run->hosts));
    return sim_world_host(run->world, name);
}

static void enrol(struct run *run, struct member *member, const char *what)
{
    char name[NAME_BYTES];
    struct sim_host *host = any_host(run, name);
    str_format(name, sizeof(name), "%s.%u", what, (unsigned)++run->world->serial);
    struct sim_task *task = sim_puppet_create(host, name);
    sim_run_for(run->world, SIM_NS_PER_MS);
    *member = (struct member){.run = run, .host = host, .tid = task->tid, .turn = -1};
    task->listen = answered;
    task->listener = member;
}

/* ---- faults ---- */

static bool has_member(const struct run *run, const struct sim_host *host)
{
    for (uint32_t i = 0; i < run->size; i++) {
        if (run->members[i].host == host)
            return true;
    }
    return host == run->guest.host;
}

static void lose_host(struct run *run, struct sim_host *host)
{
    if (!host || run->has_killed_host || (run->has_guests && has_member(run, host)))
        return;
    run->has_killed_host = true;
    SIM_TELL(run->world, SIM_TRACE_FAULT, "world", "%s is lost", host->name);
    if (rng_chance(run->rng, 500000))
        sim_host_crash(host);
    else
        sim_host_kill(host);
}

/* A member with tokens may take its host along, and so the verdict in its page. */
static void die(struct member *member)
{
    struct run *run = member->run;
    sim_proc_end(task_of(member)->proc, 9);
    member->is_lost = true;
    if (run->has_dying && rng_chance(run->rng, 300000))
        lose_host(run, member->host);
}

static void lose_task(struct run *run)
{
    struct member *member = &run->members[rng_below(run->rng, run->size)];
    struct sim_task *task = task_of(member);
    if (!task || run->has_guests || member->is_finished)
        return;
    run->has_dying = task->call != NULL;
    if (task->call)
        sim_call_die_after(task->call, swarm_draw(run->rng, 0, 8));
    else
        die(member);
}

static void disturb_network(struct run *run, enum fault fault)
{
    char a[NAME_BYTES], b[NAME_BYTES], ms[NAME_BYTES], error[128];
    char blackout[] = "blackout", half_open[] = "half-open", clog[] = "clog";
    char *words[] = {fault == FAULT_CUT ? half_open : clog, a, b, ms};
    any_host(run, a);
    any_host(run, b);
    str_format(ms, sizeof(ms), "%u", (unsigned)swarm_draw(run->rng, 1, 1500));
    if (fault == FAULT_BLACKOUT) {
        words[0] = blackout;
        words[2] = ms;
    }
    if (!str_equal(a, b))
        sim_fault_apply(run->world, words, fault == FAULT_CLOG ? 4 : 3, error, sizeof(error));
}

static void strike(struct run *run)
{
    /* After a join, a barrier that the tasks have begun may still pass by the log. */
    const bool is_join = run->outcome->has_tokens && run->has_guests &&
                         rng_chance(run->rng, 500000);
    const enum fault fault = is_join ? FAULT_GUEST : (enum fault)rng_below(run->rng, FAULTS);
    char name[NAME_BYTES];
    run->fault_at = 0;
    run->is_disturbed = true;
    run->has_had_guest |= fault == FAULT_GUEST && run->has_guests;
    run->outcome->faults++;
    if (fault <= FAULT_CLOG)
        disturb_network(run, fault);
    else if (fault == FAULT_GUEST && run->has_guests && is_done(&run->guest))
        run->guest = (struct member){
            .run = run, .host = run->guest.host, .tid = run->guest.tid, .turn = -1};
    else if (fault == FAULT_MASTER)
        lose_host(run, swarm_leader(&(struct swarm){.world = run->world}));
    else if (fault == FAULT_TASK)
        lose_task(run);
    else if (fault == FAULT_HOST)
        lose_host(run, any_host(run, name));
}

/* ---- the run ---- */

static void draw_program(struct run *run)
{
    const bool is_frozen = rng_chance(run->rng, 300000);
    run->steps[0] = is_frozen ? STEP_FREEZE : STEP_BARRIER;
    for (int i = 1 + run->calm_steps; i < STEPS && !is_frozen; i++) {
        if (rng_chance(run->rng, 60000))
            run->steps[i] = STEP_AGREE;
    }
    /* Never last: the call that it is for must follow. */
    if (is_frozen && run->size % 2 && (int)run->size > run->calm_steps)
        run->steps[run->size] = STEP_AGREE;
}

static void give_tokens(struct run *run)
{
    run->group = (struct sim_barrier_group){GROUP, run->tids, run->size, run->slow_ppm / 20};
    run->is_disturbed = run->slow_ppm || run->world->net.standard.loss_ppm;
    for (uint32_t i = 0; i < run->size; i++) {
        run->tids[i] = (int)run->members[i].tid;
        sim_call_create(task_of(&run->members[i]), &run->group);
    }
}

static bool set_up(struct run *run)
{
    struct sim_world *world = run->world;
    struct rng *rng = run->rng;
    run->hosts = swarm_draw(rng, 3, HOSTS_MAX);
    run->size = swarm_draw(rng, 2, MEMBERS_MAX);
    run->has_guests = rng_chance(rng, 400000);
    run->fault_ppm = swarm_draw(rng, 0, 300000) / run->size;
    run->slow_ppm = rng_chance(rng, 500000) ? 100000 / run->size : 0;
    if (rng_chance(rng, 500000)) /* so that a host that was away gets a snapshot */
        world->settings.log_entries_max = swarm_draw(rng, 1, 4);
    if (run->outcome->has_tokens) {
        world->settings.shares_memory = 1;
        run->calm_steps = HANDOVER - (int)swarm_draw(rng, 0, 2);
        run->fault_ppm *= rng_chance(rng, 700000);
    }
    if (sim_hosts_start(world, (int)run->hosts) < 0)
        return false;
    for (uint32_t i = 0; i < run->size; i++)
        enrol(run, &run->members[i], "member");
    enrol(run, &run->guest, "guest");
    run->guest.is_finished = true;
    draw_program(run);
    world->net.standard.jitter_ns = swarm_draw(rng, 0, 300) * SIM_NS_PER_US;
    world->net.standard.loss_ppm = rng_chance(rng, 400000) ? swarm_draw(rng, 0, 50000) : 0;
    if (run->outcome->has_tokens)
        give_tokens(run);
    return true;
}

/* Returns a member that still waits after the limit, or NULL. */
static const struct member *run_members(struct run *run)
{
    struct sim_world *world = run->world;
    const uint64_t limit_ns = world->now_ns + LIMIT_S * SIM_NS_PER_S;
    const struct member *busy = run->members;
    while (busy && world->now_ns < limit_ns && !world->promises.broken) {
        uint64_t next_ns = run_member(&run->guest);
        busy = NULL;
        for (uint32_t i = 0; i < run->size; i++) {
            const uint64_t at_ns = run_member(&run->members[i]);
            next_ns = MIN_OF(next_ns, at_ns);
            busy = is_done(&run->members[i]) ? busy : &run->members[i];
        }
        sim_step(world, MIN_OF(next_ns, limit_ns));
        if (run->fault_at && world->events_run >= run->fault_at)
            strike(run);
    }
    return busy;
}

void sim_barrier_run(uint64_t seed, uint32_t shown, void (*write)(void *context, const char *line),
                     void *context, struct sim_barrier_outcome *outcome)
{
    struct sim_world *world = sim_world_create(seed);
    CHECK(world);
    struct run run = {.world = world, .rng = &world->workload, .outcome = outcome};
    world->trace.shown = shown;
    world->trace.write = write;
    world->trace.context = context;
    CHECK(set_up(&run));
    const struct member *busy = run_members(&run);
    check_survivors(&run);
    const char *words = strbuf_text(&world->promises.words);
    outcome->verdict = world->promises.broken ? SIM_UNSAFE : busy ? SIM_STUCK : SIM_FINE;
    if (world->promises.broken)
        str_format(outcome->reason, sizeof(outcome->reason), "%.*s", (int)strcspn(words, "\n"),
                   words);
    else if (busy)
        str_format(outcome->reason, sizeof(outcome->reason), "t%x waits for ever in step %d",
                   busy->tid, busy->turn);
    sim_world_destroy(world);
}
