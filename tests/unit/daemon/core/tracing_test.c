/* SPDX-License-Identifier: BSD-3-Clause */
/* Trace events from daemons: begin, spawn and end of a task, field names sent once, a change of
 * sink, the registered tracer as the default sink, and their order between two hosts. */
#include "fake.h"

#include "core/replicated/service.h"
#include "core/state/state.h"
#include "core/tables/place.h"
#include "tap.h"
#include "wire/packed.h"
#include "wire/trace.h"

enum { TAG_TRACE = 7, CONTEXT = 5 };

/* The next event that |task| is told: its fields as words, behind the head. 0 = none came. */
struct told {
    uint32_t event;
    bool has_names; /* it came with those of its fields */
    uint32_t tid;
    struct rd rest;
    struct frame frame;
};

static int names_told; /* messages with the names of all fields */

static struct told next_told(struct fake_task *task)
{
    for (;;) {
        struct told told = {.frame = fake_take(task)};
        struct message_head head;
        if (!told.frame.kind)
            return told;
        told.rest = rd_init(told.frame.body.data, told.frame.body.length);
        message_head_read(&told.rest, &head);
        const int mark = told.frame.kind == FRAME_DATA && head.tag == TAG_TRACE
                             ? unpack_int(&told.rest)
                             : 0;
        names_told += mark == TRACE_MARK_NAMES;
        if (mark != TRACE_MARK_DESCRIBED && mark != TRACE_MARK_RECORD) {
            frame_drop(&told.frame);
            continue;
        }
        told.event = rd_u32(&told.rest);
        told.has_names = mark == TRACE_MARK_DESCRIBED;
        if (told.has_names)
            unpack_text(&told.rest);
        for (int i = 0; i < 3; i++) { /* seconds, microseconds, task */
            if (told.has_names)
                rd_u64(&told.rest);
            told.tid = rd_u32(&told.rest);
        }
        return told;
    }
}

static int next_int(struct told *told)
{
    if (told->has_names)
        rd_u64(&told->rest);
    return unpack_int(&told->rest);
}

static void spawn(struct fake *fake, struct fake_task *task, struct wire_sink trace, uint32_t flags)
{
    const struct wire_sink sinks[2] = {{0}, trace};
    struct message request = {.type = TM_SPAWN};
    request.tm_spawn = (struct wire_tm_spawn){
        .file = "worker", .flags = flags, .where = "", .count = 1, .sinks = {2, sinks}};
    fake_request(fake, task, &request);
}

static void test_a_life(void)
{
    struct fake *fake = fake_create("");
    struct fake_task *task = fake_task(fake, 0, 0, 0);
    const struct wire_sink sink = {(int32_t)task->tid, CONTEXT, TAG_TRACE};
    names_told = 0;
    spawn(fake, task, sink, 8);
    struct told told = next_told(task);
    const uint32_t tid = told.tid;
    OK(told.event == TRACE_newtask && told.has_names && names_told == 1, "a task began");
    EQUAL(next_int(&told), (int)task->tid, "whose it is");
    EQUAL(next_int(&told), 8, "how it was spawned");
    frame_drop(&told.frame);
    told = next_told(task);
    OK(told.event == TRACE_spntask && told.tid == tid, "somebody spawned it");
    frame_drop(&told.frame);
    struct fake_child *child = fake_child_of(fake, 0);
    fake_enrol_child(fake, child);
    fake_exit(fake, child);
    told = next_told(task);
    OK(told.event == TRACE_endtask && told.tid == tid, "it ended");
    frame_drop(&told.frame);
    spawn(fake, task, sink, 0);
    told = next_told(task);
    OK(told.event == TRACE_newtask && !told.has_names && names_told == 1, "names are told once");
    EQUAL(next_int(&told), (int)task->tid, "values always");
    frame_drop(&told.frame);
    fake_destroy(fake);
}

static void test_another_sink(void)
{
    struct fake *fake = fake_create("");
    struct fake_task *task = fake_task(fake, 0, 0, 0), *old = fake_task(fake, 0, 0, 0),
                     *new = fake_task(fake, 0, 0, 0);
    struct wire_sink sinks[2] = {{0}, {(int32_t)old->tid, 0, TAG_TRACE}};
    struct message request = {.type = TM_SETSINKS, .tm_setsinks = {.sinks = {2, sinks}}};
    fake_request(fake, task, &request);
    struct told told = next_told(old);
    OK(told.event == TRACE_newtask && told.tid == task->tid, "who gets a sink begins there");
    frame_drop(&told.frame);
    fake_request(fake, task, &request);
    OK(!next_told(old).event, "the same sink again is no news");
    sinks[1].tid = (int32_t)new->tid;
    fake_request(fake, task, &request);
    told = next_told(old);
    OK(told.event == TRACE_endtask && told.tid == task->tid, "with another it ends at the old one");
    frame_drop(&told.frame);
    told = next_told(new);
    OK(told.event == TRACE_newtask && told.has_names, "and begins at the new one, with names");
    frame_drop(&told.frame);
    fake_destroy(fake);
}

static void test_the_registered_tracer(void)
{
    struct fake *fake = fake_create("");
    struct fake_task *task = fake_task(fake, 0, 0, 0), *tracer = fake_task(fake, 0, 0, 0);
    const struct wire_tracer wishes = {tracer->tid, 0, TAG_TRACE, 0, 8, "mask", 0, 1};
    struct message request = {.type = TM_REGISTER, .tm_register = {.service = SERVICE_TRACER}};
    request.tm_register.tracer = (struct wire_tracer_list){1, &wishes};
    fake_request(fake, tracer, &request);
    spawn(fake, task, (struct wire_sink){0}, 0);
    struct told told = next_told(tracer);
    OK(told.event == TRACE_newtask, "a task without a sink is the registered tracer's");
    frame_drop(&told.frame);
    spawn(fake, task, (struct wire_sink){(int32_t)task->tid, 0, TAG_TRACE}, 0);
    told = next_told(task);
    OK(told.event == TRACE_newtask, "one with a sink is not");
    frame_drop(&told.frame);
    told = next_told(tracer);
    OK(told.event == TRACE_spntask, "of the first it also heard who spawned it");
    frame_drop(&told.frame);
    OK(!next_told(tracer).event, "and nothing of the second");
    spawn(fake, task, (struct wire_sink){-1, 0, 0}, 0);
    OK(!next_told(tracer).event, "nor of one whose spawner refuses");
    fake_destroy(fake);
}

static void test_a_tracer_that_does_not_read(void)
{
    enum { LIMIT = 20000, TASKS = 200 };
    struct fake *fake = fake_create_unstarted();
    fake->flow_window_bytes = 100;
    fake->queue_bytes_max = LIMIT;
    fake_start(fake);
    struct fake_task *task = fake_machine(fake, 2), *tracer = fake_task(fake, 1, 0, 0);
    const struct wire_sink sink = {(int32_t)tracer->tid, CONTEXT, TAG_TRACE};
    fake->nodes[0].keeps_acks = true;
    for (int i = 0; i < TASKS; i++)
        spawn(fake, task, sink, 0);
    const uint64_t bytes = node_queued_bytes(fake->nodes[0].node);
    OK(bytes > LIMIT && bytes < LIMIT + 1000, "events for it count, and end at the daemon's limit");
    OK(fake_logged(fake, "trace events for t80001 are lost"), "which is logged");
    fake_destroy(fake);
}

/* ---- a task on another host, whose answer overtakes its events ---- */

struct far {
    struct fake *fake;
    struct fake_task *spawner, *tracer;
};

static struct far far_begin(void)
{
    struct far far = {.fake = fake_create_unstarted()};
    far.fake->flow_window_bytes = 20000;
    fake_start(far.fake);
    far.spawner = fake_machine(far.fake, 3);
    far.tracer = fake_task(far.fake, 0, 0, 0);
    far.fake->nodes[0].lacks_frames = true;
    return far;
}

/* Returns the tid or an error; 0 = no answer has come. */
static int32_t result_of(struct message answer)
{
    return answer.type == TM_SPAWNED ? answer.tm_spawned.tids.items[0] : 0;
}

/* |sink| gets output and trace. */
static int32_t far_spawn(const struct far *far, uint32_t sink)
{
    const struct wire_sink sinks[2] = {{(int32_t)sink, 0, TAG_TRACE + 1},
                                       {(int32_t)sink, 0, TAG_TRACE}};
    struct message request = {.type = TM_SPAWN};
    request.tm_spawn = (struct wire_tm_spawn){.file = "worker",
                                              .flags = SPAWN_HOST,
                                              .where = far->fake->nodes[1].name,
                                              .count = 1,
                                              .sinks = {2, sinks}};
    return result_of(fake_request(far->fake, far->spawner, &request));
}

static int32_t far_result(const struct far *far)
{
    return result_of(fake_answer(far->fake, far->spawner));
}

static void far_let_frames_come(const struct far *far)
{
    far->fake->nodes[0].lacks_frames = false;
    fake_run(far->fake);
}

static bool is_told_a_life(struct fake_task *tracer)
{
    static const uint32_t events[] = {TRACE_newtask, TRACE_spntask, TRACE_endtask};
    bool is_in_order = true;
    for (size_t i = 0; i < ARRAY_LEN(events); i++) {
        struct told told = next_told(tracer);
        is_in_order &= told.event == events[i];
        frame_drop(&told.frame);
    }
    return is_in_order;
}

static void test_the_order_between_hosts(void)
{
    struct far far = far_begin();
    EQUAL(far_spawn(&far, far.tracer->tid), 0, "a spawn waits for the event of another host");
    fake_exit(far.fake, fake_child_of(far.fake, 0));
    far_let_frames_come(&far);
    OK(far_result(&far) > 0, "and ends with it");
    OK(is_told_a_life(far.tracer), "between the task's beginning and its end");
    OK(far_spawn(&far, far.tracer->tid) > 0, "it does not wait for an event that has come");
    fake_exit(far.fake, fake_child_of(far.fake, 1));
    OK(is_told_a_life(far.tracer), "and the order is the same");
    fake_destroy(far.fake);
}

static void test_spawns_that_do_not_wait(void)
{
    struct far far = far_begin();
    OK(far_spawn(&far, 0) > 0, "a spawn without a tracer does not wait");
    OK(far_spawn(&far, far.tracer->tid + 100) > 0, "nor one whose tracer does not exist");
    OK(far_spawn(&far, fake_task(far.fake, 2, 0, 0)->tid) > 0, "or is on a third host");
    EQUAL(far_spawn(&far, far.tracer->tid), 0, "while another one waits,");
    far.fake->start_status = STATUS_NO_FILE;
    EQUAL(far_spawn(&far, far.tracer->tid), STATUS_NO_FILE, "one that starts nothing does not");
    far.fake->start_status = 0;
    for (int i = 0; i < 500; i++)
        fake_print(far.fake, fake_child_of(far.fake, 3), "output\n");
    OK(far_spawn(&far, far.tracer->tid) > 0, "nor one whose flow is full, so that it may drop");
    fake_destroy(far.fake);
}

static void test_a_tracer_that_ends_or_lags(void)
{
    struct far far = far_begin();
    EQUAL(far_spawn(&far, far.tracer->tid), 0, "a spawn waits");
    fake_close(far.fake, far.tracer);
    far_let_frames_come(&far);
    OK(far_result(&far) > 0, "and ends when the events find their tracer gone");

    far.tracer = fake_task(far.fake, 0, 0, 0);
    far.tracer->takes_nothing = true;
    OK(far_spawn(&far, far.tracer->tid) > 0, "a tracer need not read");
    for (int i = 0; i < 250; i++)
        fake_print(far.fake, fake_child_of(far.fake, 1), "output\n");
    far.fake->nodes[0].lacks_frames = true;
    OK(far_spawn(&far, far.tracer->tid) > 0, "also when that has stalled its flow");
    fake_destroy(far.fake);
}

static void test_events_that_never_come(void)
{
    struct far far = far_begin();
    EQUAL(far_spawn(&far, far.tracer->tid), 0, "a spawn waits");
    fake_advance(far.fake, far.fake->dead_after_ns);
    OK(far_result(&far) > 0, "but not for ever");

    EQUAL(far_spawn(&far, far.tracer->tid), 0, "another one waits");
    fake_close(far.fake, far.spawner);
    EQUAL(node_wait_count(far.fake->nodes[0].node), 0, "until its spawner ends");
    fake_advance(far.fake, far.fake->dead_after_ns);

    far.spawner = fake_task(far.fake, 0, 0, 0);
    EQUAL(far_spawn(&far, far.tracer->tid), 0, "a third waits");
    fake_crash(far.fake, 1);
    fake_advance(far.fake, far.fake->dead_after_ns / 2);
    EQUAL(far_result(&far), STATUS_HOST_FAIL, "and fails with its host");
    fake_destroy(far.fake);
}

int main(void)
{
    test_a_life();
    test_another_sink();
    test_the_registered_tracer();
    test_a_tracer_that_does_not_read();
    test_the_order_between_hosts();
    test_spawns_that_do_not_wait();
    test_a_tracer_that_ends_or_lags();
    test_events_that_never_come();
    return tap_done();
}
