/* SPDX-License-Identifier: BSD-3-Clause */
/* Fuzzes two cores with any requests and service messages from three tasks, any messages between
 * the daemons, and time. Nothing may crash or leak. The input is a list of { actor and action,
 * length, bytes }. The bytes are padded with zeros until they decode, since msgs.c covers the
 * decoder. */
#include "fake.h"

#include "base/check.h"
#include "wire/rw.h"

#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size);

enum { TASKS = 3, STEPS_MAX = 64, MILLISECOND_NS = 1000000 };
enum { ASK, ASK_TOO, TELL, SERVICE_MSG, WAIT, STEP_KINDS };

/* The shortest message that begins so, of the 64 types from |first| on: those of tasks, or those of
 * daemons. Nothing when none does. */
static struct slice message_from(uint8_t first, const uint8_t *bytes, size_t length)
{
    enum { BYTES_MAX = 512 };
    uint8_t whole[BYTES_MAX] = {0};
    struct arena arena;
    struct message message;
    size_t at = 2;
    memcpy(whole + 1, bytes, length); /* the type has two bytes and is small */
    whole[1] = first + bytes[0] % 64;
    arena_init(&arena);
    while (at <= BYTES_MAX && message_decode(whole, at, &arena, &message) < 0) {
        arena_reset(&arena);
        at++;
    }
    arena_fini(&arena);
    return at <= BYTES_MAX ? slice_copy(whole, at) : (struct slice){0};
}

static void join(struct fake *fake, struct fake_task *task)
{
    struct message request = {.type = TM_JOINGROUP, .tm_joingroup = {.name = "g"}};
    fake_request(fake, task, &request);
}

static void ask(struct fake *fake, struct fake_task *task, const uint8_t *bytes, size_t length)
{
    struct frame frame = {.kind = FRAME_CONTROL, .source = task->tid};
    frame.body = message_from(0, bytes, length);
    fake_send_frame(fake, task, &frame);
    frame_drop(&frame);
}

static void tell(struct fake *fake, int node, const uint8_t *bytes, size_t length)
{
    struct event event = {.kind = EVENT_PEER_MESSAGE, .peer = fake->nodes[1 - node].epoch};
    event.bytes = message_from(64, bytes, length);
    fake_event(fake, node, &event);
    slice_drop(&event.bytes);
}

/* To the daemon of its host, with one of the tags that services use. */
static void service_msg(struct fake *fake, struct fake_task *task, const uint8_t *bytes,
                        size_t length)
{
    const int32_t service_tags = (int32_t)0x80040001;
    struct wr body;
    wr_init(&body);
    wr_bytes(&body, bytes + 1, length - 1);
    fake_service_msg(fake, task, 0x80000000, service_tags + bytes[0] % 32, 1 + bytes[0] / 32, &body,
                     4096);
}

static void step(struct fake *fake, struct fake_task *const tasks[TASKS], uint8_t head,
                 const uint8_t *bytes, size_t length)
{
    const int who = head / STEP_KINDS;
    if (length == 0)
        return;
    struct fake_task *task = tasks[who % TASKS];
    switch (head % STEP_KINDS) {
    case TELL:
        tell(fake, who % 2, bytes, length);
        break;
    case SERVICE_MSG:
        if (task->is_open)
            service_msg(fake, task, bytes, length);
        break;
    case WAIT:
        fake_advance(fake, length * 10 * MILLISECOND_NS);
        break;
    default:
        if (task->is_open)
            ask(fake, task, bytes, length);
    }
    fake_run(fake);
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size)
{
    struct fake *fake = fake_create("");
    struct fake_task *tasks[TASKS] = {fake_machine(fake, 2)};
    for (int i = 1; i < TASKS; i++)
        tasks[i] = fake_task(fake, i - 1, 0, 0);
    for (int i = 0; i < TASKS; i++)
        join(fake, tasks[i]);
    for (int i = 0; i < STEPS_MAX && size > 2; i++) {
        const size_t length = MIN_OF(size - 2, (size_t)bytes[1]);
        step(fake, tasks, bytes[0], bytes + 2, length);
        bytes += length + 2;
        size -= length + 2;
    }
    fake_destroy(fake);
    CHECK(buf_live_count() == 0);
    return 0;
}
