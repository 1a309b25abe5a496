/* SPDX-License-Identifier: BSD-3-Clause */
/* Requests to the resource manager: their format, valid and invalid answers, and its death. */
#include "room.h"

#include "base/rng.h"
#include "wire/packed.h"
#include "wire/reserved.h"

#define SM_FIRST ((int)0x80040001u)
enum { SPAWN, TASKS = 3, CONFIG, ADDHOST, DELHOST };

static struct room room;
static struct client *task, *manager;
static struct arena arena;

static void say_manager(int tid)
{
    const struct message services = {.type = TM_SERVICES,
                                     .tm_services = {.manager = (uint32_t)tid}};
    input_control(task, &services);
}

/* The next control frame of the task, decoded; those between tasks are carried. */
static struct message sent_to_daemon(void)
{
    struct message message = {.type = MESSAGE_NONE};
    struct frame frame;
    while (message.type == MESSAGE_NONE && client_pull(task, &frame) == 1) {
        if (frame.kind == FRAME_CONTROL)
            message_decode(frame.body.data, frame.body.length, &arena, &message);
        else
            client_input(manager, &frame);
        frame_drop(&frame);
    }
    return message;
}

/* The manager has the question with |ordinal|: its number. */
static int question(int ordinal)
{
    struct client_minfo info = {0};
    room_carry(&room, task);
    const int mid = client_receive(manager, room_tid(0), SM_FIRST + ordinal);
    OK(mid > 0, "the manager is asked");
    client_getminfo(manager, mid, &info);
    return info.wait_id;
}

static void answer(int wait, int ordinal, const char *format, ...)
{
    struct client_minfo info;
    const int mid = client_initsend(manager, 0);
    va_list args;
    va_start(args, format);
    for (const char *at = format; *at; at++) {
        const int value = *at == 'i' ? va_arg(args, int) : 0;
        if (*at == 'i')
            client_pack(manager, CLIENT_INT, &value, 1, 1);
        else
            client_pack_text(manager, va_arg(args, const char *));
    }
    va_end(args);
    client_getminfo(manager, mid, &info);
    info.wait_id = wait;
    client_setminfo(manager, mid, &info);
    client_send(manager, room_tid(0), SM_FIRST + ordinal);
    room_carry(&room, manager);
}

static void questions(void)
{
    char *argv[] = {"one", NULL}, *environment[] = {"A=b", NULL}, text[64];
    struct message got;
    int fields[8];
    client_setcontext(task, 5);
    const int wait = client_spawn(task, "prog", argv, 3, "here", 4, environment, NULL);
    const struct message watch = sent_to_daemon();
    OK(watch.type == TM_NOTIFY && watch.tm_notify.tids.items[0] == (uint32_t)room_tid(1),
       "the daemon is to tell when the manager ends");
    EQUAL(question(SPAWN), wait, "by the number of the request");
    client_unpack_text(manager, text);
    SAME_TEXT(text, "prog", "for a program");
    client_unpack(manager, CLIENT_INT, fields, 1, 1);
    client_unpack_text(manager, text);
    SAME_TEXT(text, "here", "somewhere");
    client_unpack(manager, CLIENT_INT, fields + 1, 2, 1);
    OK(fields[0] == 3 && fields[1] == 4 && fields[2] == 1, "so often, with arguments");
    client_unpack_text(manager, text);
    client_unpack(manager, CLIENT_INT, fields, 7, 1);
    EQUAL(fields[6], 2, "and variables:");
    client_unpack_text(manager, text);
    client_unpack_text(manager, text);
    SAME_TEXT(text, "PVMCTX=0x5", "the context is one");
    EQUAL(client_getcontext(task), 5, "which stays the task's");
    EQUAL(client_answer(task, wait, &arena, &got), 0, "an answer is waited for");
    answer(wait, SPAWN, "iiiii", 4, 0x40007, 0x40008, -7, -7);
    EQUAL(client_answer(task, wait, &arena, &got), 1, "and comes");
    OK(got.type == TM_SPAWNED && got.tm_spawned.tids.count == 4 &&
           got.tm_spawned.tids.items[1] == 0x40008 && got.tm_spawned.status == 0,
       "as the daemon's would");
    client_setcontext(task, 0);
    EQUAL(client_receive(task, -1, -1), 0, "the program sees no message");
}

static void answers(void)
{
    char *hosts[] = {"x"};
    struct message request = {.type = TM_CONFIG}, got;
    int wait = client_request(task, &request);
    answer(question(CONFIG), CONFIG, "iiissii", 1, 1, 0x80000, "name", "LINUX64", 500, 77);
    client_answer(task, wait, &arena, &got);
    OK(got.type == TM_HOSTS && got.tm_hosts.hosts.count == 1 &&
           got.tm_hosts.hosts.items[0].number == 2 && got.tm_hosts.hosts.items[0].speed == 500 &&
           strcmp(got.tm_hosts.hosts.items[0].arch, "LINUX64") == 0,
       "hosts");
    request = (struct message){.type = TM_TASKS};
    wait = client_request(task, &request);
    answer(question(TASKS), TASKS, "iiiiisiiiiisi", 0, 0x80001, 0, 0x80000, 6, "prog", 11, 0x80002,
           0x80001, 0x80000, 4, "", 12);
    client_answer(task, wait, &arena, &got);
    OK(got.type == TM_TASKLIST && got.tm_tasklist.tasks.count == 2 &&
           got.tm_tasklist.tasks.items[1].parent == 0x80001 &&
           got.tm_tasklist.tasks.items[1].pid == 12,
       "tasks");
    wait = client_addhosts(task, hosts, 1);
    answer(question(ADDHOST), ADDHOST, "iiissii", 1, 0, -6, "", "", 0, 0);
    client_answer(task, wait, &arena, &got);
    OK(got.type == TM_ADDED && got.tm_added.hosts.items[0].result == -6, "hosts that were added");
    wait = client_delhosts(task, hosts, 1);
    answer(question(DELHOST), DELHOST, "ii", 1, -6);
    client_answer(task, wait, &arena, &got);
    OK(got.type == TM_DELETED && got.tm_deleted.results.items[0] == -6, "hosts that were deleted");
    wait = client_delhosts(task, hosts, 1);
    answer(question(DELHOST), DELHOST, "i", -30);
    client_answer(task, wait, &arena, &got);
    EQUAL(got.tm_deleted.status, -30, "an error in the place of the count");
}

static void nonsense(void)
{
    struct message request = {.type = TM_CONFIG}, got;
    const int wait = client_request(task, &request);
    const int number = question(CONFIG);
    answer(number + 7, CONFIG, "i", 1);
    OK(client_receive(task, -1, SM_FIRST + CONFIG) > 0, "what answers nothing is for the program");
    EQUAL(client_answer(task, wait, &arena, &got), 0, "and no answer");
    answer(number, CONFIG, "iii", 1000, 1, 2);
    EQUAL(client_answer(task, wait, &arena, &got), CLIENT_PvmBadMsg, "a list that is cut");
    EQUAL(client_answer(task, wait, &arena, &got), CLIENT_PvmSysErr, "is told once");
}

/* Answers of drawn numbers: each ends its request, one way or the other. */
static void lies(void)
{
    static const int values[] = {0, 1, -1, 2, 3, 8, 0x40001, INT32_MAX, INT32_MIN};
    static const struct {
        enum message_type question;
        int ordinal;
    } kinds[] = {{TM_SPAWN, SPAWN}, {TM_TASKS, TASKS}, {TM_CONFIG, CONFIG}, {TM_ADDHOSTS, ADDHOST},
                 {TM_DELHOSTS, DELHOST}};
    struct rng rng;
    int open = 0;
    rng_seed(&rng, 1);
    for (int round = 0; round < 5000; round++) {
        const int kind = (int)rng_below(&rng, ARRAY_LEN(kinds));
        struct message request = {.type = kinds[kind].question}, got;
        if (request.type == TM_SPAWN)
            request.tm_spawn.file = request.tm_spawn.where = "";
        const int wait = client_request(task, &request);
        struct client_minfo info;
        client_getminfo(manager, client_initsend(manager, 0), &info);
        for (uint64_t i = rng_below(&rng, 16); i > 0; i--)
            client_pack(manager, CLIENT_INT, &values[rng_below(&rng, ARRAY_LEN(values))], 1, 1);
        info.wait_id = wait;
        client_setminfo(manager, client_getsbuf(manager), &info);
        client_send(manager, room_tid(0), SM_FIRST + kinds[kind].ordinal);
        room_carry(&room, task);
        room_carry(&room, manager);
        open += client_answer(task, wait, &arena, &got) == 0;
        arena_reset(&arena);
        while (client_receive(manager, -1, -1) > 0)
            continue;
    }
    EQUAL(open, 0, "no answer leaves a request open");
}

/* As the daemon says it to who asked to be told. */
static void say_ended(int tid)
{
    struct wr wr;
    const struct message_head head = {.encoding = 0x10000000,
                                      .tag = TAG_CONTROL_TASKEXIT,
                                      .context = TID_CONTEXT_CONTROL,
                                      .length = 4};
    wr_init(&wr);
    wr_u32(&wr, (uint32_t)tid);
    wr_u64(&wr, 0);
    message_head_write(&wr, &head);
    pack_int(&wr, tid);
    struct frame frame = {.kind = FRAME_NOTICE, .flags = FRAME_FIRST | FRAME_LAST,
                          .source = TID_DAEMON, .body = slice_copy(wr.bytes, wr.length)};
    client_input(task, &frame);
    frame_drop(&frame);
    wr_fini(&wr);
}

static void end(void)
{
    struct message request = {.type = TM_CONFIG}, got;
    const int wait = client_request(task, &request);
    question(CONFIG);
    const int spawn = client_spawn(task, "worker", NULL, 0, "", 2, NULL, NULL);
    question(SPAWN);
    say_ended(room_tid(1));
    const struct message again = sent_to_daemon();
    OK(again.type == TM_CONFIG && again.tm_config.wait == (uint32_t)wait,
       "then it is asked itself, by the same number");
    const struct message hosts = {.type = TM_HOSTS, .tm_hosts = {.wait = (uint32_t)wait}};
    input_control(task, &hosts);
    EQUAL(client_answer(task, wait, &arena, &got), 1, "and answers");
    OK(sent_to_daemon().type == MESSAGE_NONE, "a spawn is not repeated");
    EQUAL(client_answer(task, spawn, &arena, &got), 1, "it ends");
    EQUAL(got.tm_spawned.status, CLIENT_PvmHostFail, "with the code for tasks that may have run");
    client_spawn(task, "worker", NULL, 0, "", 2, NULL, NULL);
    OK(sent_to_daemon().type == TM_SPAWN, "the next spawn goes to the daemon at once");
    say_manager(room_tid(1));
    say_manager(0);
    client_request(task, &request);
    OK(sent_to_daemon().type == TM_CONFIG, "without a manager it is asked at once");
    say_manager(room_tid(0));
    client_request(task, &request);
    OK(sent_to_daemon().type == TM_CONFIG, "as it is by the manager itself");
}

int main(void)
{
    arena_init(&arena);
    room_open(&room, 2);
    task = room.tasks[0];
    manager = room.tasks[1];
    client_setopt(manager, 11, 1, NULL); /* PvmResvTids */
    say_manager(room_tid(1));
    TEST(questions);
    TEST(answers);
    TEST(nonsense);
    TEST(lies);
    TEST(end);
    room_close(&room);
    arena_fini(&arena);
    return tap_done();
}
