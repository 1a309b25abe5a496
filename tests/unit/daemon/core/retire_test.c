/* SPDX-License-Identifier: BSD-3-Clause */
/* Tids and host numbers that come round: none has a new holder while anybody has something of the
 * former one, and nothing of it is left. */
#include "fake.h"

#include "core/state/state.h"
#include "core/tasks/notify.h"
#include "tap.h"

enum { TID_COUNT = 4, WHOLE = FRAME_FIRST | FRAME_LAST, TAG = 11 };

struct machine {
    struct fake *fake;
    struct fake_task *master; /* on host 0 */
    struct fake_task *worker; /* on host 1 */
    uint32_t tid;             /* the worker's */
};

static struct node *node_of(const struct machine *machine, int index)
{
    return machine->fake->nodes[index].node;
}

static struct machine begin(void)
{
    struct machine machine = {.fake = fake_create("")};
    machine.master = fake_machine(machine.fake, 2);
    node_of(&machine, 1)->tasks.tid_count = TID_COUNT;
    machine.worker = fake_task(machine.fake, 1, 0, 0);
    machine.tid = machine.worker->tid;
    return machine;
}

/* Runs short tasks on host 1 until its tids have come round twice. Returns the one that got the
 * worker's tid, still running, or NULL. */
static struct fake_task *go_round(const struct machine *machine)
{
    for (int i = 0; i < 2 * TID_COUNT; i++) {
        struct fake_task *task = fake_task(machine->fake, 1, 0, 0);
        if (task->tid == machine->tid)
            return task;
        fake_close(machine->fake, task);
        fake_advance(machine->fake, NS_PER_S / 10);
    }
    return NULL;
}

/* Answers the one TM_FORGET that waits for the master. False if there is not just one. */
static bool answer(const struct machine *machine, bool forgets)
{
    const struct message asked = fake_answer(machine->fake, machine->master);
    struct message forgot = {.type = TM_FORGOT};
    if (asked.type != TM_FORGET || machine->master->answer_count > 0)
        return false;
    *(forgets ? &forgot.tm_forgot.forgotten : &forgot.tm_forgot.kept) = asked.tm_forget.tids;
    fake_ask(machine->fake, machine->master, &forgot);
    fake_run(machine->fake);
    return true;
}

static void send_one(const struct machine *machine, struct fake_task *from, uint32_t to)
{
    fake_send(machine->fake, from, to, 1, WHOLE, "x");
    fake_run(machine->fake);
}

static void test_unknown_to_all(void)
{
    struct machine machine = begin();
    fake_close(machine.fake, machine.worker);
    OK(go_round(&machine) != NULL, "a tid that nobody knows comes round");
    EQUAL(machine.master->answer_count, 0, "and no task is disturbed");
    fake_destroy(machine.fake);
}

static void test_contacts(void)
{
    static const char *const ways[] = {"it got a message", "it sent one", "it asked for a notice",
                                       "it sent one after the end"};
    for (size_t way = 0; way < ARRAY_LEN(ways); way++) {
        struct machine machine = begin();
        if (way == 0)
            send_one(&machine, machine.worker, machine.master->tid);
        if (way == 1)
            send_one(&machine, machine.master, machine.tid);
        if (way == 2)
            fake_notify(machine.fake, machine.master, NOTIFY_TASK_EXIT, TAG, 1, &machine.tid, 1);
        fake_close(machine.fake, machine.worker);
        if (way == 3) {
            fake_close(machine.fake, go_round(&machine));
            send_one(&machine, machine.master, machine.tid);
        }
        OK(!go_round(&machine), ways[way]);
        OK(answer(&machine, false), "the task is asked to forget, once");
        OK(!go_round(&machine), "the tid stays while it keeps its record");
        OK(answer(&machine, true), "it is asked again");
        OK(go_round(&machine) != NULL, "then the tid comes round");
        const struct task *master = task_find(&node_of(&machine, 0)->tasks, machine.master->tid);
        EQUAL(master->contacts.count + master->sender->last.count, 0, "and nothing is left");
        fake_destroy(machine.fake);
    }
}

static void test_used_meanwhile(void)
{
    struct machine machine = begin();
    send_one(&machine, machine.master, machine.tid);
    fake_close(machine.fake, machine.worker);
    go_round(&machine);
    send_one(&machine, machine.master, machine.tid);
    OK(answer(&machine, true) && !go_round(&machine), "a message beside the answer is a contact");
    OK(answer(&machine, true) && go_round(&machine), "until the next answer");
    fake_destroy(machine.fake);
}

static void test_free_tid_is_used(void)
{
    struct machine machine = begin();
    machine.tid += TID_COUNT - 1;
    send_one(&machine, machine.master, machine.tid);
    OK(!go_round(&machine), "a message to a free tid retires it");
    OK(answer(&machine, true) && go_round(&machine), "until its sender has forgotten that");
    fake_destroy(machine.fake);
}

static void test_frames_under_way(void)
{
    struct machine machine = begin();
    machine.fake->nodes[0].keeps_acks = true;
    send_one(&machine, machine.master, machine.tid);
    fake_close(machine.fake, machine.worker);
    OK(!go_round(&machine) && machine.master->answer_count == 0,
       "nobody forgets a task while a frame to it is under way");
    fake_destroy(machine.fake);
}

static void test_watchers_are_dropped(void)
{
    struct machine machine = begin();
    fake_notify(machine.fake, machine.worker, NOTIFY_TASK_EXIT, TAG, 1, &machine.master->tid, 1);
    fake_run(machine.fake);
    const struct task *master = task_find(&node_of(&machine, 0)->tasks, machine.master->tid);
    EQUAL(master->watchers.count, 1, "a worker watches its master");
    fake_close(machine.fake, machine.worker);
    OK(go_round(&machine) && master->watchers.count == 0, "the watch goes when its tid retires");
    fake_destroy(machine.fake);
}

static void test_parent(void)
{
    struct machine machine = begin();
    task_find(&node_of(&machine, 0)->tasks, machine.master->tid)->parent = (int32_t)machine.tid;
    fake_close(machine.fake, machine.worker);
    OK(!go_round(&machine), "the tid of a parent stays while its child runs");
    fake_close(machine.fake, machine.master);
    OK(go_round(&machine) != NULL, "and no longer");
    fake_destroy(machine.fake);
}

static void test_shortage(void)
{
    struct machine machine = begin();
    struct fake_task *task = machine.worker;
    for (int i = 0; i < TID_COUNT; i++, task = fake_task(machine.fake, 1, 0, 0)) {
        send_one(&machine, task, machine.master->tid);
        fake_close(machine.fake, task);
    }
    EQUAL(task->tid, 0, "a task that reads nothing can hold all tids");
    machine.master->wants_reasons = true;
    struct message told = fake_spawn(machine.fake, machine.master, 1,
                                     node_of(&machine, 1)->config.name, 1);
    while (told.type == TM_FORGET)
        told = fake_answer(machine.fake, machine.master);
    OK(told.type == TM_REASON && strstr(told.tm_reason.text, "no free tid"), "a spawn says so");
    fake_destroy(machine.fake);
}

static void test_host_numbers(void)
{
    const char *name = "again";
    struct machine machine = begin();
    fake_crash(machine.fake, 1);
    fake_advance(machine.fake, 2 * machine.fake->dead_after_ns);
    node_of(&machine, 0)->hosts.last_number = HOST_NUMBER_MAX;
    send_one(&machine, machine.master, machine.tid);
    OK(list_is_empty(&node_of(&machine, 0)->unknown_host_frames),
       "a frame to a lost host is not kept");
    OK(fake_addhosts(machine.fake, machine.master, &name, 1).type == TM_FORGET,
       "its sender forgets it when the number comes round");
    const struct fake_task *holder = fake_task(machine.fake, 2, 0, 0);
    OK(holder->tid == machine.tid && holder->frame_count == 0, "the new holder gets nothing old");
    fake_destroy(machine.fake);
}

int main(void)
{
    TEST(test_unknown_to_all);
    TEST(test_contacts);
    TEST(test_used_meanwhile);
    TEST(test_free_tid_is_used);
    TEST(test_frames_under_way);
    TEST(test_watchers_are_dropped);
    TEST(test_parent);
    TEST(test_shortage);
    TEST(test_host_numbers);
    return tap_done();
}
