/* SPDX-License-Identifier: BSD-3-Clause */
/* The tasks of `pvm PROGRAM` on two hosts: their numbers, what the owner hears, and its signals. */
#include "fake.h"

#include "base/owner.h"
#include "core/tables/place.h"
#include "tap.h"
#include "wire/caller.h"
#include "wire/packed.h"
#include "wire/reserved.h"

#include <string.h>

static void spawn_for(struct fake *fake, struct fake_task *task, struct wire_owner owner,
                      uint32_t count)
{
    const bool is_owner = task->tid == owner.tid;
    const struct wire_caller caller = {
        .owner = {1, &owner}, .is_first = is_owner, .has_input = is_owner};
    const struct wire_sink sinks[2] = {{(int32_t)task->tid, 0, is_owner ? OWNER_TAG : 7}};
    struct message request = {.type = TM_SPAWN};
    request.tm_spawn = (struct wire_tm_spawn){.file = "w",
                                              .flags = is_owner ? SPAWN_NO_PARENT : 0,
                                              .where = "",
                                              .count = count,
                                              .sinks = {2, sinks},
                                              .caller = {1, &caller}};
    fake_request(fake, task, &request);
}

static void spawn(struct fake *fake, struct fake_task *task, uint32_t owner, uint32_t count)
{
    spawn_for(fake, task, (struct wire_owner){.tid = owner}, count);
}

/* Takes all messages of |task|, and counts those of |operation|. */
static int count_heard(struct fake_task *task, int32_t operation)
{
    int count = 0;
    while (task->frame_count > 0) {
        struct frame frame = fake_take(task);
        count += fake_int(&frame, 1) == operation;
        frame_drop(&frame);
    }
    return count;
}

static void send_signal(struct fake *fake, struct fake_task *task, uint32_t host, int32_t number)
{
    struct wr body;
    wr_init(&body);
    pack_int(&body, number);
    fake_service_msg(fake, task, TID_DAEMON | tid_of_host(host), OWNER_TAG_SIGNAL, 0, &body, 64);
}

static void test_numbers(void)
{
    struct fake *fake = fake_create("");
    struct fake_task *owner = fake_machine(fake, 2);
    spawn(fake, owner, owner->tid, 3);
    const struct fake_child *last = fake_child_of(fake, 2);
    OK(last->node == 1 && strstr(last->environment, "PVM_INDEX=2 PVM_COUNT=3"), "over all hosts");
    OK(strstr(last->environment, OWNER_VARIABLE "="), "a task can pass its owner on");
    EQUAL(fake_enrol_child(fake, fake_child_of(fake, 0))->parent, STATUS_PARENT_NOT_SET, "hidden");
    fake_destroy(fake);
}

static void test_descendants(void)
{
    struct fake *fake = fake_create("");
    struct fake_task *owner = fake_machine(fake, 2);
    fake->ignores_signals = true;
    spawn(fake, owner, owner->tid, 1);
    struct fake_task *master = fake_enrol_child(fake, fake_child_of(fake, 0));
    EQUAL(master->parent, STATUS_NO_PARENT, "a single task is a master");
    EQUAL(count_heard(owner, OUTPUT_NEW), 1, "the owner hears of it once");
    spawn(fake, master, owner->tid, 1);
    struct fake_child *worker = fake_child_of(fake, 1);
    OK(worker->node == 1 && !strstr(worker->environment, "PVM_INDEX"), "a worker has no number");
    EQUAL(count_heard(owner, OUTPUT_NEW), 1, "the owner hears of it, though not its output");
    send_signal(fake, master, 2, 10);
    send_signal(fake, owner, 2, -10);
    EQUAL(worker->last_signal, 0, "others' signals and invalid ones do not reach it");
    send_signal(fake, owner, 2, 10);
    EQUAL(worker->last_signal, -10, "the owner's reach its process group");
    fake_print(fake, worker, "text");
    fake_exit(fake, worker);
    EQUAL(owner->frame_count, 1, "one more message comes");
    EQUAL(count_heard(owner, OUTPUT_EOF), 1, "which is its end");
    EQUAL(count_heard(master, 4), 1, "its master has the output");
    fake_destroy(fake);
}

static void test_input_order(void)
{
    struct fake *fake = fake_create("");
    struct fake_task *owner = fake_machine(fake, 1);
    spawn(fake, owner, owner->tid, 1);
    const struct fake_child *first = fake_child_of(fake, 0);
    for (int32_t number = 0; number <= 2; number += 2) {
        struct wr body;
        wr_init(&body);
        wr_u64(&body, first->ticket);
        pack_int(&body, number);
        pack_text(&body, "abc");
        fake_service_msg(fake, owner, TID_DAEMON, OWNER_TAG_INPUT, 0, &body, 64);
        EQUAL(first->last_signal, number ? -9 : 0, "a gap in its input kills a task");
    }
    fake_destroy(fake);
}

static void test_end_with_owner(bool ends_tasks, bool is_killed)
{
    struct fake *fake = fake_create("");
    struct fake_task *task = fake_machine(fake, 2), *other = fake_task(fake, 0, 77, 0);
    const struct wire_owner owner = {.tid = task->tid, .ends_tasks = ends_tasks};
    fake->ignores_signals = true;
    spawn_for(fake, task, owner, 2);
    EQUAL(fake_child_of(fake, 1)->last_signal, 0, "tasks run while their owner lives");
    if (!is_killed)
        fake_request(fake, task, &(struct message){.type = TM_EXIT});
    fake_close(fake, task);
    spawn_for(fake, other, owner, 2);
    for (size_t i = 0; i < 4; i++)
        EQUAL(fake_child_of(fake, i)->last_signal, ends_tasks && is_killed ? -9 : 0,
              "they are killed with it if it has asked for that, also if they start later");
    fake_destroy(fake);
}

static void test_record(void)
{
    const char *const login[] = {"HOME=/100% \xff\n"};
    const struct wire_span spans[] = {{1, 2}, {2, 1}, {1, 2}, {0, 1}};
    const struct wire_owner owner = {.tid = 7, .login = {1, login}};
    struct strbuf text = {0};
    struct arena arena = {0};
    caller_format(&text, &(struct wire_caller){.owner = {1, &owner}, .computers = {4, spans}});
    const struct wire_caller *read = caller_in(caller_parse(&arena, text.text));
    SAME_TEXT(*caller_owner(read)->login.items, *login, "any bytes pass through a variable");
    const struct rank_place place = caller_locate_rank(read, 3);
    OK(place.size == 6 && place.launcher == 7, "a rank learns its numbers");
    OK(place.local_rank == 2 && place.local_size == 4, "and its place on its computer");
    EQUAL(caller_locate_rank(read, 5).local_size, 0, "unless Slurm has yet to choose that");
    size_t accepted = 0;
    while (text.length > 0) {
        text.text[--text.length] = '\0';
        accepted += caller_parse(&arena, text.text).count;
    }
    EQUAL(accepted, 0, "a part of the text is no record");
    strbuf_fini(&text);
    arena_fini(&arena);
}

int main(void)
{
    test_end_with_owner(true, true);
    test_end_with_owner(true, false);
    test_end_with_owner(false, true);
    test_record();
    test_numbers();
    test_descendants();
    test_input_order();
    return tap_done();
}
