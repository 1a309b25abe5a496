/* SPDX-License-Identifier: BSD-3-Clause */
/* Groups across hosts: members pass barriers while tasks, hosts and masters are lost. At the end of
 * a random run, every live task must have all its answers. */
#include "drawn.h"

#include "core/state/state.h"
#include "tap.h"

static const uint64_t second = UINT64_C(1000000000);

static int32_t status_of(struct message answer)
{
    return answer.type == TM_DONE ? answer.tm_done.status : -1000;
}

static int32_t join(struct fake *fake, struct fake_task *task, const char *name)
{
    struct message request = {.type = TM_JOINGROUP, .tm_joingroup = {.name = name}};
    return status_of(fake_request(fake, task, &request));
}

static int32_t leave(struct fake *fake, struct fake_task *task, const char *name)
{
    struct message request = {.type = TM_LVGROUP, .tm_lvgroup = {.name = name}};
    return status_of(fake_request(fake, task, &request));
}

static int32_t size_seen(struct fake *fake, struct fake_task *task, const char *name)
{
    struct message request = {.type = TM_GROUP, .tm_group = {.name = name}};
    struct message answer = fake_request(fake, task, &request);
    int32_t size = 0;
    if (answer.type != TM_GROUPINFO || answer.tm_groupinfo.status < 0)
        return answer.type == TM_GROUPINFO ? answer.tm_groupinfo.status : -1000;
    for (size_t i = 0; i < answer.tm_groupinfo.groups.items[0].tids.count; i++)
        size += answer.tm_groupinfo.groups.items[0].tids.items[i] != 0;
    return size;
}

static void call(struct fake *fake, struct fake_task *task, uint8_t kind, int32_t count)
{
    struct message request = {.type = TM_BARRIER};
    request.tm_barrier = (struct wire_tm_barrier){.name = "g", .kind = kind, .count = count};
    request.tm_barrier.wait = 500;
    fake_ask(fake, task, &request);
    fake_run(fake);
}

/* Its answer to call(); 1000 = it waits. */
static int32_t answered(struct fake *fake, struct fake_task *task)
{
    return task->answer_count ? status_of(fake_answer(fake, task)) : 1000;
}

static void test_members(void)
{
    struct fake *fake = fake_create("");
    struct fake_task *a = fake_machine(fake, 3);
    struct fake_task *b = fake_task(fake, 1, 0, 0);
    struct fake_task *c = fake_task(fake, 2, 0, 0);
    EQUAL(join(fake, b, "g"), 0, "the first");
    EQUAL(size_seen(fake, c, "g"), 1, "is seen everywhere");
    EQUAL(join(fake, c, "g"), 1, "the second");
    EQUAL(join(fake, a, "g"), 2, "the third");
    EQUAL(leave(fake, c, "g"), 0, "one leaves");
    EQUAL(size_seen(fake, b, "g"), 2, "which is seen everywhere");
    fake_close(fake, b);
    fake_run(fake);
    EQUAL(size_seen(fake, c, "g"), 1, "one ends");
    EQUAL(size_seen(fake, c, "h"), STATUS_NO_GROUP, "another group");
    fake_destroy(fake);
}

/* A task that learns of a member finds it, however far its own host lags. */
static void test_join_waits_for_all(void)
{
    struct fake *fake = fake_create("");
    fake_machine(fake, 4);
    struct fake_task *b = fake_task(fake, 1, 0, 0);
    struct fake_task *d = fake_task(fake, 3, 0, 0);
    struct message request = {.type = TM_JOINGROUP, .tm_joingroup = {.name = "g"}};
    fake_advance(fake, second);
    fake->nodes[3].is_behind = true;
    fake_ask(fake, b, &request);
    fake_run(fake);
    EQUAL(b->answer_count, 0, "a host has not heard of it: no answer yet");
    fake->nodes[3].is_behind = false;
    fake_run(fake);
    fake_advance(fake, second);
    EQUAL(answered(fake, b), 0, "now it has");
    EQUAL(size_seen(fake, d, "g"), 1, "and says so");
    fake_destroy(fake);
}

/* A host applies the opening and the closing of a view in one step, and gets no further call. */
static void test_late_host_stops(void)
{
    struct fake *fake = fake_create("");
    struct fake_task *a = fake_machine(fake, 3);
    struct fake_task *c = fake_task(fake, 2, 0, 0);
    join(fake, a, "g");
    join(fake, c, "g");
    fake_advance(fake, second);
    call(fake, c, GROUP_CALL_BARRIER, 2);
    fake->nodes[2].is_behind = true;
    call(fake, a, GROUP_CALL_BARRIER, 2);
    EQUAL(answered(fake, a), 0, "a barrier opens a view");
    call(fake, a, GROUP_CALL_BARRIER, 1);
    fake->nodes[2].is_behind = false;
    fake_run(fake);
    fake_advance(fake, second);
    EQUAL(answered(fake, c), 0, "the late host passes it too");
    EQUAL(answered(fake, a), 0, "and reports its stop, so the next barrier passes");
    fake_destroy(fake);
}

/* A host that asks for what there is not holds up nobody. */
static void test_question_of_nothing(void)
{
    struct fake *fake = fake_create("");
    struct fake_task *a = fake_machine(fake, 2);
    struct message question = {.type = DM_ASK_ALL_APPLIED, .dm_ask_all_applied = {UINT64_MAX}};
    fake_peer_message(fake, 0, 1, &question);
    fake_run(fake);
    EQUAL(join(fake, a, "g"), 0, "who joins is answered");
    EQUAL(fake->nodes[0].node->counters.peer_malformed, 1, "and the question counted");
    fake_destroy(fake);
}

static void test_barrier(void)
{
    struct fake *fake = fake_create("");
    struct fake_task *tasks[4] = {fake_machine(fake, 2)};
    for (int i = 1; i < 4; i++)
        tasks[i] = fake_task(fake, i / 2, 0, 0);
    for (int i = 0; i < 4; i++)
        join(fake, tasks[i], "g");
    call(fake, tasks[0], GROUP_CALL_BARRIER, 0);
    EQUAL(answered(fake, tasks[0]), STATUS_MISMATCH, "a barrier of nobody is none");
    const uint64_t messages = fake->nodes[0].node->counters.peer_messages;
    for (int i = 0; i < 3; i++) {
        call(fake, tasks[i], GROUP_CALL_BARRIER, 4);
        EQUAL(answered(fake, tasks[i]), 1000, "it waits");
    }
    EQUAL(fake->nodes[0].node->counters.peer_messages, messages, "a host speaks for all");
    call(fake, tasks[3], GROUP_CALL_BARRIER, -1);
    int passed = 0;
    for (int i = 0; i < 4; i++)
        passed += answered(fake, tasks[i]) == 0;
    EQUAL(passed, 4, "all are there");
    call(fake, tasks[2], GROUP_CALL_BARRIER, 2);
    call(fake, tasks[0], GROUP_CALL_BARRIER, 3);
    EQUAL(answered(fake, tasks[0]), STATUS_MISMATCH, "the first one says how many");
    call(fake, tasks[1], GROUP_CALL_BARRIER, 2);
    OK(answered(fake, tasks[1]) == 0 && answered(fake, tasks[2]) == 0, "two of four");
    fake_destroy(fake);
}

static void test_refusals(void)
{
    struct fake *fake = fake_create("");
    struct fake_task *a = fake_machine(fake, 1);
    struct fake_task *b = fake_task(fake, 0, 0, 0);
    call(fake, a, GROUP_CALL_BARRIER, 1);
    EQUAL(answered(fake, a), STATUS_NO_GROUP, "there is no such group");
    join(fake, b, "g");
    call(fake, a, GROUP_CALL_BARRIER, 1);
    EQUAL(answered(fake, a), STATUS_NOT_IN_GROUP, "for members only");
    call(fake, b, 9, 1);
    EQUAL(answered(fake, b), STATUS_BAD_PARAM, "a kind that is none");
    call(fake, b, GROUP_CALL_FREEZE, -1);
    struct message frozen = fake_answer(fake, b);
    OK(frozen.type == TM_VIEWED && frozen.tm_viewed.state == GROUP_FROZEN &&
           frozen.tm_viewed.tids.count == 1,
       "frozen, and told who is in it");
    call(fake, b, GROUP_CALL_FREEZE, -1);
    EQUAL(answered(fake, b), STATUS_DUP_GROUP, "once");
    EQUAL(join(fake, a, "g"), STATUS_NOT_IN_GROUP, "nobody joins");
    fake_destroy(fake);
}

/* Two threads of one task count once: the second waits its turn. */
static void test_threads(void)
{
    struct fake *fake = fake_create("");
    struct fake_task *a = fake_machine(fake, 1);
    struct fake_task *b = fake_task(fake, 0, 0, 0);
    join(fake, a, "g");
    join(fake, b, "g");
    call(fake, a, GROUP_CALL_BARRIER, 2);
    call(fake, a, GROUP_CALL_BARRIER, 2);
    EQUAL(a->answer_count, 0, "one task is not two");
    call(fake, b, GROUP_CALL_BARRIER, 2);
    EQUAL(a->answer_count, 1, "one of its calls is answered");
    call(fake, b, GROUP_CALL_BARRIER, 2);
    OK(a->answer_count == 2 && b->answer_count == 2, "then the other");
    fake_destroy(fake);
}

static void test_lost_members(void)
{
    struct fake *fake = fake_create("");
    struct fake_task *a = fake_machine(fake, 3);
    struct fake_task *b = fake_task(fake, 1, 0, 0);
    struct fake_task *c = fake_task(fake, 2, 0, 0);
    join(fake, a, "g");
    join(fake, b, "g");
    join(fake, c, "g");
    call(fake, b, GROUP_CALL_BARRIER, 3);
    fake_close(fake, c);
    fake_run(fake);
    EQUAL(answered(fake, b), STATUS_NO_TASK, "who waits for one who is lost is told");
    call(fake, a, GROUP_CALL_BARRIER, 3);
    EQUAL(answered(fake, a), STATUS_NO_TASK, "who comes after it too");
    call(fake, a, GROUP_CALL_BARRIER, -1);
    fake_crash(fake, 0);
    fake_advance(fake, 2 * second);
    call(fake, b, GROUP_CALL_BARRIER, -1);
    EQUAL(answered(fake, b), 0, "those who are left can meet");
    fake_destroy(fake);
}

/* The calls outlive who counted them. */
static void test_master_is_lost(void)
{
    struct fake *fake = fake_create("");
    fake_machine(fake, 4);
    struct fake_task *tasks[3];
    for (int i = 0; i < 3; i++) {
        tasks[i] = fake_task(fake, i + 1, 0, 0);
        join(fake, tasks[i], "g");
    }
    call(fake, tasks[0], GROUP_CALL_BARRIER, 3);
    call(fake, tasks[1], GROUP_CALL_BARRIER, 3);
    fake_crash(fake, 0);
    fake_advance(fake, 2 * second);
    EQUAL(answered(fake, tasks[0]), 1000, "it waits");
    call(fake, tasks[2], GROUP_CALL_BARRIER, 3);
    int passed = 0;
    for (int i = 0; i < 3; i++)
        passed += answered(fake, tasks[i]) == 0;
    EQUAL(passed, 3, "the next master counts all");
    fake_destroy(fake);
}

/* A host that gets a snapshot in the place of the answer finds it in there. */
static void test_snapshot_in_place_of_the_answer(void)
{
    struct fake *fake = fake_create("");
    struct fake_task *a = fake_machine(fake, 4);
    struct fake_task *d = fake_task(fake, 3, 0, 0);
    join(fake, a, "g");
    join(fake, d, "g");
    call(fake, d, GROUP_CALL_BARRIER, 2);
    fake->nodes[3].is_behind = true;
    call(fake, a, GROUP_CALL_BARRIER, 2);
    EQUAL(answered(fake, a), 0, "one passes");
    for (int i = 0; i < 400; i++) {
        struct message request = {.type = TM_PUTINFO, .tm_putinfo = {.name = "x", .index = -1}};
        fake_request(fake, a, &request);
    }
    EQUAL(answered(fake, d), 1000, "the other has heard of nothing");
    fake->nodes[3].is_behind = false;
    fake_run(fake);
    fake_advance(fake, second);
    EQUAL(answered(fake, d), 0, "and passes too");
    fake_destroy(fake);
}

/* Passes a barrier of all |count| tasks, who could meet in memory. */
static void meet(struct fake *fake, struct fake_task **tasks, int count)
{
    for (int i = 0; i < count; i++) {
        struct message request = {.type = TM_BARRIER};
        request.tm_barrier = (struct wire_tm_barrier){
            .wait = 500, .name = "g", .count = count, .could_meet = 1};
        fake_ask(fake, tasks[i], &request);
    }
    fake_run(fake);
}

static void test_shm_barrier(void)
{
    struct fake *fake = fake_create_unstarted();
    struct fake_task *tasks[3];
    fake->shares_memory = true;
    fake_start(fake);
    const int *shm_barriers = &fake->nodes[0].shm_barriers;
    for (int i = 0; i < 3; i++)
        tasks[i] = fake_task(fake, 0, 0, 0);
    join(fake, tasks[0], "g");
    join(fake, tasks[1], "g");
    meet(fake, tasks, 2);
    EQUAL(*shm_barriers, 1, "who met could meet in memory");
    struct message invitation = fake_answer(fake, tasks[1]);
    OK(invitation.type == TM_SHM_BARRIER && invitation.tm_shm_barrier.seats == 2,
       "they are told so");
    OK(tasks[1]->fds_of & EFFECT_FDS_SHM_BARRIER, "and get what they need");
    EQUAL(status_of(fake_answer(fake, tasks[1])), 0, "before they pass");
    join(fake, tasks[2], "g");
    EQUAL(*shm_barriers, 0, "another comes: closed");
    meet(fake, tasks, 3);
    EQUAL(*shm_barriers, 1, "a larger one");
    call(fake, tasks[0], GROUP_CALL_BARRIER, 3);
    EQUAL(*shm_barriers, 0, "one calls the daemon all the same: closed");
    call(fake, tasks[1], GROUP_CALL_BARRIER, 3);
    call(fake, tasks[2], GROUP_CALL_BARRIER, 3);
    EQUAL(*shm_barriers, 0, "not all who met could do so in memory");
    meet(fake, tasks, 3);
    fake_close(fake, tasks[2]);
    fake_run(fake);
    EQUAL(*shm_barriers, 0, "one is lost: closed");
    fake_destroy(fake);
}

static void all_here(struct fake *fake, struct fake_task *task, uint32_t generation)
{
    struct message message = {.type = TM_ALL_HERE,
                              .tm_all_here = {.name = "g", .generation = generation}};
    fake_ask(fake, task, &message);
    fake_run(fake);
}

/* Says that it waited for |generation| in a shared-memory barrier that was closed. */
static int32_t come_from_shm_barrier(struct fake *fake, struct fake_task *task, uint32_t generation)
{
    struct message message = {.type = TM_BARRIER};
    message.tm_barrier = (struct wire_tm_barrier){
        .wait = 500, .name = "g", .count = 3, .could_meet = 1, .generation = generation};
    fake_ask(fake, task, &message);
    fake_run(fake);
    return answered(fake, task);
}

static void forget_answers(struct fake *fake, struct fake_task **tasks)
{
    for (int i = 0; i < 3; i++) {
        while (tasks[i]->answer_count)
            fake_answer(fake, tasks[i]);
    }
}

/* Two of three are on one host. */
static struct fake *create_shm_barrier_of_two(struct fake_task **tasks)
{
    struct fake *fake = fake_create_unstarted();
    fake->shares_memory = true;
    fake_start(fake);
    tasks[0] = fake_machine(fake, 2);
    tasks[1] = fake_task(fake, 0, 0, 0);
    tasks[2] = fake_task(fake, 1, 0, 0);
    for (int i = 0; i < 3; i++)
        join(fake, tasks[i], "g");
    meet(fake, tasks, 3);
    return fake;
}

/* They wait in memory for the third. */
static void test_shm_barrier_of_some(void)
{
    struct fake_task *tasks[3];
    struct fake *fake = create_shm_barrier_of_two(tasks);
    const struct fake_node *node = &fake->nodes[0];
    OK(node->shm_barriers == 1 && fake->nodes[1].shm_barriers == 1, "each host has one");
    struct message invitation = fake_answer(fake, tasks[0]);
    OK(invitation.type == TM_SHM_BARRIER && invitation.tm_shm_barrier.seats == 2 &&
           invitation.tm_shm_barrier.size == 3,
       "two of three");
    forget_answers(fake, tasks);
    all_here(fake, tasks[1], 1);
    all_here(fake, tasks[0], 1);
    EQUAL(node->shm_barrier_generation, 0, "they wait");
    call(fake, tasks[2], GROUP_CALL_BARRIER, 3);
    EQUAL(answered(fake, tasks[2]), 0, "all are there");
    OK(node->shm_barrier_generation == 1 && tasks[0]->answer_count == 0, "passed, without answers");
    call(fake, tasks[2], GROUP_CALL_BARRIER, 3);
    all_here(fake, tasks[0], 2);
    OK(node->shm_barrier_generation == 2 && answered(fake, tasks[2]) == 0, "and again");
    EQUAL(come_from_shm_barrier(fake, tasks[0], 2), 0, "the task that closed it is answered");
    EQUAL(node->shm_barriers, 0, "it is closed for all");
    EQUAL(come_from_shm_barrier(fake, tasks[1], 2), 0, "they get theirs");
    EQUAL(come_from_shm_barrier(fake, tasks[0], 0), 1000, "once");
    call(fake, tasks[1], GROUP_CALL_BARRIER, 3);
    call(fake, tasks[2], GROUP_CALL_BARRIER, 3);
    EQUAL(answered(fake, tasks[0]), 0, "with all others");
    fake_destroy(fake);
}

/* The shared-memory barrier is closed while its members wait for others. */
static void test_shm_barrier_is_left(void)
{
    struct fake_task *tasks[3];
    struct fake *fake = create_shm_barrier_of_two(tasks);
    forget_answers(fake, tasks);
    all_here(fake, tasks[1], 1);
    EQUAL(come_from_shm_barrier(fake, tasks[0], 1), 1000,
          "one lost patience: it waits all the same");
    call(fake, tasks[2], GROUP_CALL_BARRIER, 3);
    EQUAL(answered(fake, tasks[0]), 0, "it was counted once");
    EQUAL(come_from_shm_barrier(fake, tasks[1], 1), 0, "and so was the other");
    meet(fake, tasks, 3);
    forget_answers(fake, tasks);
    all_here(fake, tasks[1], 1);
    fake_close(fake, tasks[2]);
    fake_run(fake);
    EQUAL(fake->nodes[0].shm_barriers, 0, "the third is lost: closed");
    EQUAL(come_from_shm_barrier(fake, tasks[0], 1), STATUS_NO_TASK, "they are told why");
    EQUAL(come_from_shm_barrier(fake, tasks[1], 1), STATUS_NO_TASK, "both");
    fake_destroy(fake);
}

enum { INVITED_AT = 8 };

/* Three members on three hosts pass barriers in memory, and answer TM_ROUNDS. Returns how many were
 * invited. */
static int offer_rounds(struct fake *fake, struct fake_task **tasks)
{
    int invited = 0;
    fake->shares_memory = true;
    fake_start(fake);
    tasks[0] = fake_machine(fake, 3);
    tasks[1] = fake_task(fake, 1, 0, 0);
    tasks[2] = fake_task(fake, 2, 0, 0);
    for (int i = 0; i < 3; i++)
        join(fake, tasks[i], "g");
    meet(fake, tasks, 3);
    forget_answers(fake, tasks);
    for (uint32_t generation = 1; generation <= INVITED_AT + 1; generation++) {
        for (int i = 0; i < 3; i++) {
            struct message ready = {.type = TM_ROUNDS_READY, .tm_rounds_ready = {"g"}};
            if (tasks[i]->answer_count && fake_answer(fake, tasks[i]).type == TM_ROUNDS) {
                invited++;
                fake_ask(fake, tasks[i], &ready);
            }
            all_here(fake, tasks[i], generation);
        }
    }
    return invited;
}

static void report_closed(struct fake *fake, int node, uint64_t arrivals)
{
    fake_event(fake, node,
               &(struct event){.kind = EVENT_SHM_BARRIER_CLOSED,
                               .ticket = fake->nodes[node].shm_barrier_closed,
                               .count = arrivals});
    fake_run(fake);
}

static void test_call_among_tasks_sets_the_count(void)
{
    enum { PASSED = 2 * (INVITED_AT + 5) }; /* a member and the daemon's part in each */
    struct fake *fake = fake_create_unstarted();
    struct fake_task *tasks[3];
    EQUAL(offer_rounds(fake, tasks), 3, "all are invited");
    OK(fake->nodes[0].shm_barrier_view && fake->nodes[2].shm_barrier_view, "the hosts hand over");
    call(fake, tasks[1], GROUP_CALL_BARRIER, 1);
    report_closed(fake, 1, PASSED);
    report_closed(fake, 0, PASSED);
    EQUAL(answered(fake, tasks[1]), 1000, "a call with another count waits for all pages");
    report_closed(fake, 2, PASSED + 1);
    EQUAL(answered(fake, tasks[1]), STATUS_MISMATCH, "and is refused, since one has a waiter");
    fake_close(fake, tasks[2]);
    fake_run(fake);
    call(fake, tasks[1], GROUP_CALL_BARRIER, 1);
    EQUAL(answered(fake, tasks[1]), 0, "but not after that one's end");
    fake_destroy(fake);
}

static void test_list(void)
{
    struct fake *fake = fake_create("");
    struct fake_task *a = fake_machine(fake, 2);
    struct fake_task *b = fake_task(fake, 1, 0, 0);
    struct message request = {.type = TM_GROUP, .tm_group = {.name = ""}};
    join(fake, a, "f");
    join(fake, a, "g");
    join(fake, b, "g");
    call(fake, a, GROUP_CALL_BARRIER, 3);
    struct message answer = fake_request(fake, b, &request);
    const struct wire_group_info_list *groups = &answer.tm_groupinfo.groups;
    OK(answer.type == TM_GROUPINFO && groups->count == 2, "all groups");
    OK(groups->count == 2 && groups->items[1].barrier_count == 3 &&
           groups->items[1].waiting.count == 1 && groups->items[0].barrier_count == -1,
       "and how far their barriers are");
    fake_destroy(fake);
}

static void test_contexts(void)
{
    struct fake *fake = fake_create("");
    fake_machine(fake, 2);
    struct fake_task *b = fake_task(fake, 1, 0, 0);
    struct fake_task *c = fake_task(fake, 1, 0, 0);
    struct message request = {.type = TM_CONTEXT};
    EQUAL(status_of(fake_request(fake, b, &request)), 0x80001, "one of the task's host");
    request.tm_context.context = 0x80001;
    EQUAL(status_of(fake_request(fake, c, &request)), STATUS_NOT_FOUND, "not another's");
    fake_close(fake, b);
    fake_run(fake);
    EQUAL(fake->nodes[1].node->contexts.owners.count, 0, "it goes with its owner");
    fake_destroy(fake);
}

/* ---- random machines ---- */

enum { STEPS = 600 };

struct game {
    struct drawn *drawn;
    enum message_type asked[DRAWN_TASKS]; /* MESSAGE_NONE: idle */
    bool is_member[DRAWN_TASKS];
};

static void ask(struct game *game, int task, int32_t count)
{
    struct message request = {.type = TM_JOINGROUP, .tm_joingroup = {500, "g"}};
    if (game->is_member[task]) {
        request.type = TM_BARRIER;
        request.tm_barrier = (struct wire_tm_barrier){.wait = 500, .name = "g", .count = count};
    }
    game->asked[task] = request.type;
    fake_ask(game->drawn->fake, game->drawn->tasks[task], &request);
}

static void hear(struct game *game)
{
    for (int i = 0; i < DRAWN_TASKS; i++) {
        while (lives(game->drawn, i) && game->drawn->tasks[i]->answer_count) {
            const int32_t status = status_of(fake_answer(game->drawn->fake, game->drawn->tasks[i]));
            const bool is_call = game->asked[i] == TM_BARRIER;
            if (game->asked[i] == MESSAGE_NONE)
                fault(game->drawn, "an answer that nobody waits for");
            if (is_call ? status != 0 && status != STATUS_MISMATCH && status != STATUS_NO_TASK
                        : status < 0)
                fault(game->drawn, "an answer that cannot be");
            game->is_member[i] |= !is_call;
            game->asked[i] = MESSAGE_NONE;
        }
    }
}

static void disturb(struct game *game)
{
    struct fake *fake = game->drawn->fake;
    const int task = (int)draw(game->drawn, DRAWN_TASKS);
    const int host = game->drawn->tasks[task]->node;
    if (!lives(game->drawn, task))
        return;
    if (draw(game->drawn, 2)) {
        fake_close(fake, game->drawn->tasks[task]);
    } else if (game->drawn->losses < 3) {
        game->drawn->losses++;
        if (draw(game->drawn, 2))
            fake->nodes[host].is_cut = true;
        else
            fake_crash(fake, host);
        fake_run_some(fake, (int)draw(game->drawn, 50));
        fake_advance(fake, 8 * second);
    }
}

/* The count of the open barrier; 0 = there is none. */
static int32_t barrier_count(struct game *game, int task)
{
    struct message request = {.type = TM_GROUP, .tm_group = {.name = ""}};
    struct message answer = fake_request(game->drawn->fake, game->drawn->tasks[task], &request);
    const struct wire_group_info_list *groups = &answer.tm_groupinfo.groups;
    if (answer.type != TM_GROUPINFO || groups->count == 0 || groups->items[0].barrier_count < 0)
        return 0;
    return groups->items[0].barrier_count;
}

/* All who are idle go to the barrier where the others are, until nobody waits. */
static void finish(struct game *game)
{
    for (int generation = 0; generation < 3 * DRAWN_TASKS; generation++) {
        int idle = -1;
        bool waits = false;
        for (int i = 0; i < DRAWN_TASKS; i++) {
            if (lives(game->drawn, i) && game->asked[i] != MESSAGE_NONE)
                waits = true;
            else if (lives(game->drawn, i) && (idle < 0 || game->is_member[i]))
                idle = i;
        }
        if (!waits)
            return;
        if (idle < 0)
            break;
        ask(game, idle, game->is_member[idle] ? barrier_count(game, idle) : 0);
        fake_run(game->drawn->fake);
        fake_advance(game->drawn->fake, second);
        hear(game);
    }
    fault(game->drawn, "somebody waits in vain");
}

static void play(struct drawn *drawn)
{
    struct game game = {.drawn = drawn};
    for (int i = 0; i < STEPS && !drawn->faults; i++) {
        const int task = (int)draw(drawn, DRAWN_TASKS);
        if (lives(drawn, task) && game.asked[task] == MESSAGE_NONE)
            ask(&game, task, -1);
        fake_run_some(drawn->fake, (int)draw(drawn, 60));
        if (draw(drawn, 20) == 0)
            fake_advance(drawn->fake, draw(drawn, second / 5));
        if (draw(drawn, 100) == 0)
            disturb(&game);
        hear(&game);
    }
    fake_run(drawn->fake);
    fake_advance(drawn->fake, 8 * second);
    hear(&game);
    if (!drawn->faults)
        finish(&game);
}

static void test_random_machines(void)
{
    EQUAL(drawn_play((uint64_t)tap_size(30, 60), play), 0,
          "nobody who lives waits for ever, whoever is lost");
}

static size_t waiting_seen(struct fake *fake, struct fake_task *task)
{
    struct message request = {.type = TM_GROUP, .tm_group = {.name = ""}};
    return fake_request(fake, task, &request).tm_groupinfo.groups.items[0].waiting.count;
}

static void test_barrier_in_rounds_that_does_not_fill(void)
{
    struct fake *fake = fake_create("");
    struct fake_task *asker = fake_machine(fake, 3);
    struct fake_task *b = fake_task(fake, 1, 0, 0);
    struct fake_task *c = fake_task(fake, 2, 0, 0);
    join(fake, b, "g");
    join(fake, c, "g");
    for (int i = 0; i < 2; i++) {
        call(fake, b, GROUP_CALL_BARRIER, 2);
        EQUAL(waiting_seen(fake, asker), i == 0, "the master counts only the first barrier");
        if (i == 1) {
            fake_advance(fake, 2 * second);
            EQUAL(waiting_seen(fake, asker), 1, "and one that does not fill");
        }
        call(fake, c, GROUP_CALL_BARRIER, 2);
        OK(answered(fake, b) == 0 && answered(fake, c) == 0, "both pass");
    }
    fake_destroy(fake);
}

/* Five hosts, of which the master and the next have the two members of an open view. */
static struct fake *open_view(struct fake_task *tasks[2])
{
    struct fake *fake = fake_create("");
    tasks[0] = fake_machine(fake, 5);
    tasks[1] = fake_task(fake, 1, 0, 0);
    for (int i = 0; i < 2; i++)
        join(fake, tasks[i], "g");
    for (int i = 0; i < 2; i++)
        call(fake, tasks[i], GROUP_CALL_BARRIER, 2);
    OK(answered(fake, tasks[0]) == 0 && answered(fake, tasks[1]) == 0, "a view opens");
    return fake;
}

static void test_member_leaves_long_before_its_host_is_lost(void)
{
    struct fake_task *tasks[2];
    struct fake *fake = open_view(tasks);
    leave(fake, tasks[0], "g");
    fake_crash(fake, 0);
    call(fake, tasks[1], GROUP_CALL_BARRIER, 2);
    fake_advance(fake, 5 * second);
    EQUAL(answered(fake, tasks[1]), 1000, "a barrier waits for another to join");
    fake_destroy(fake);
}

/* Its token and its report are lost with its host, so no survivor knows that it has passed. */
static void test_member_passes_and_leaves_before_its_host_is_lost(void)
{
    struct fake_task *tasks[2];
    struct fake *fake = open_view(tasks);
    struct message leaves = {.type = TM_LVGROUP, .tm_lvgroup = {.name = "g"}};
    call(fake, tasks[1], GROUP_CALL_BARRIER, 2);
    fake->nodes[1].is_cut = true;
    call(fake, tasks[0], GROUP_CALL_BARRIER, 2);
    EQUAL(answered(fake, tasks[0]), 0, "one passes");
    fake_ask(fake, tasks[0], &leaves);
    fake_run(fake);
    fake_crash(fake, 0);
    fake->nodes[1].is_cut = false;
    fake_advance(fake, 5 * second);
    EQUAL(answered(fake, tasks[1]), STATUS_NO_TASK, "the other does not wait for ever");
    call(fake, tasks[1], GROUP_CALL_BARRIER, 2);
    EQUAL(answered(fake, tasks[1]), STATUS_NO_TASK, "nor when it asks again, as after tokens");
    fake_destroy(fake);
}

int main(void)
{
    TEST(test_members);
    TEST(test_join_waits_for_all);
    TEST(test_late_host_stops);
    TEST(test_question_of_nothing);
    TEST(test_barrier);
    TEST(test_refusals);
    TEST(test_threads);
    TEST(test_lost_members);
    TEST(test_master_is_lost);
    TEST(test_snapshot_in_place_of_the_answer);
    TEST(test_shm_barrier);
    TEST(test_shm_barrier_of_some);
    TEST(test_shm_barrier_is_left);
    TEST(test_barrier_in_rounds_that_does_not_fill);
    TEST(test_member_leaves_long_before_its_host_is_lost);
    TEST(test_member_passes_and_leaves_before_its_host_is_lost);
    TEST(test_call_among_tasks_sets_the_count);
    TEST(test_list);
    TEST(test_contexts);
    TEST(test_random_machines);
    return tap_done();
}
