/* SPDX-License-Identifier: BSD-3-Clause */
/* Trace events from daemons: begin, spawn and end of a task, field names sent once, a change of
 * sink, and the registered tracer as the default sink. */
#include "fake.h"

#include "core/replicated/service.h"
#include "core/state/state.h"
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

int main(void)
{
    test_a_life();
    test_another_sink();
    test_the_registered_tracer();
    test_a_tracer_that_does_not_read();
    return tap_done();
}
