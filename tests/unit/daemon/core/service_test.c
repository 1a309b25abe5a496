/* SPDX-License-Identifier: BSD-3-Clause */
/* Services: registration, their messages and answers, and that a death at any moment blocks no
 * request. The test packs the messages as a program would. */
#include "fake.h"

#include "core/messages/service_msg.h"
#include "core/state/state.h"
#include "core/tables/place.h"
#include "tap.h"

#include <stdlib.h>

static const uint64_t second = UINT64_C(1000000000);
static struct arena arena;

/* ---- service messages ---- */

struct post {
    struct frame frame; /* kind 0 = none came */
    struct message_head head;
    struct rd body;
};

/* The next message with |tag| that |task| got; those before it are let go. */
static struct post next_post(struct fake_task *task, int32_t tag)
{
    for (;;) {
        struct post post = {.frame = fake_take(task)};
        if (!post.frame.kind)
            return post;
        post.body = rd_init(post.frame.body.data, post.frame.body.length);
        message_head_read(&post.body, &post.head);
        if (post.head.tag == tag)
            return post;
        frame_drop(&post.frame);
    }
}

enum { WHOLE = 65536 };

/* ---- requests ---- */

/* The next answer that is no news of services. */
static struct message answer_of(struct fake *fake, struct fake_task *task)
{
    struct message answer;
    do
        answer = fake_answer(fake, task);
    while (answer.type == TM_SERVICES);
    return answer;
}

static struct message ask(struct fake *fake, struct fake_task *task, struct message request)
{
    request.tm_done.wait = ++task->last_wait;
    fake_ask(fake, task, &request);
    fake_run(fake);
    return answer_of(fake, task);
}

static int32_t enlist(struct fake *fake, struct fake_task *task, enum service service)
{
    static const struct wire_tracer wishes = {1, 11, 12, 13, 14, "mask", 15, 2};
    struct message request = {.type = TM_REGISTER, .tm_register = {.service = (uint8_t)service}};
    if (service == SERVICE_TRACER)
        request.tm_register.tracer = (struct wire_tracer_list){1, &wishes};
    const struct message answer = ask(fake, task, request);
    return answer.type == TM_HOSTS  ? answer.tm_hosts.status
           : answer.type == TM_DONE ? answer.tm_done.status
                                    : -1000;
}

/* The last TM_SERVICES that |task| received. */
static struct message news_of(struct fake *fake, struct fake_task *task)
{
    struct message news = {.type = MESSAGE_NONE}, next;
    while ((next = fake_answer(fake, task)).type != MESSAGE_NONE)
        news = next;
    return news;
}

static uint32_t flags_of(struct fake *fake, struct fake_task *task, uint32_t tid)
{
    const struct message request = {.type = TM_TASKS, .tm_tasks = {.where = tid}};
    const struct message answer = ask(fake, task, request);
    const struct wire_task_list *tasks = &answer.tm_tasklist.tasks;
    return answer.type == TM_TASKLIST && tasks->count ? tasks->items[0].flags : 0;
}

/* ---- registration ---- */

static void test_registration(void)
{
    struct fake *fake = fake_create("");
    struct fake_task *a = fake_machine(fake, 3);
    struct fake_task *b = fake_task(fake, 1, 0, 0);
    EQUAL(enlist(fake, a, SERVICE_HOSTER), 0, "a hoster");
    EQUAL(enlist(fake, b, SERVICE_HOSTER), STATUS_ALREADY, "is one for all");
    EQUAL(enlist(fake, a, SERVICE_TASKER), 0, "a tasker");
    EQUAL(enlist(fake, b, SERVICE_TASKER), 0, "is one for each host");
    EQUAL(flags_of(fake, a, a->tid), 0x604, "ps shows what a task is");
    EQUAL(flags_of(fake, a, b->tid), 0x404, "anywhere");
    EQUAL(enlist(fake, a, SERVICE_HOSTER), 0, "said again it is none any more");
    EQUAL(flags_of(fake, b, a->tid), 0x404, "and not shown as one");
    EQUAL(enlist(fake, b, SERVICE_HOSTER), 0, "then another may be it");
    fake_close(fake, b);
    fake_run(fake);
    EQUAL(enlist(fake, a, SERVICE_HOSTER), 0, "so it may when that one has ended");
    EQUAL(enlist(fake, a, SERVICE_COUNT), STATUS_BAD_PARAM, "there are four");
    fake_destroy(fake);
}

static void test_news(void)
{
    struct fake *fake = fake_create("");
    struct fake_task *a = fake_machine(fake, 3);
    struct fake_task *manager = fake_task(fake, 1, 0, 0);
    struct fake_task *tracer = fake_task(fake, 0, 0, 0);
    EQUAL(enlist(fake, manager, SERVICE_MANAGER), 0, "no manager was before this one");
    EQUAL(news_of(fake, a).tm_services.manager, manager->tid, "who lives is told");
    struct fake_task *late = fake_task(fake, 0, 0, 0);
    EQUAL(late->services.manager, manager->tid, "who comes is told");
    EQUAL(enlist(fake, tracer, SERVICE_TRACER), 0, "a tracer");
    const struct message news = news_of(fake, a);
    const struct wire_tracer *wishes = news.tm_services.tracer.items;
    OK(news.tm_services.tracer.count == 1 && wishes->tid == tracer->tid &&
           wishes->trace_context == 11 && wishes->trace_tag == 12 && wishes->output_context == 13 &&
           wishes->output_tag == 14 && wishes->buffer == 15 && wishes->options == 2 &&
           str_equal(wishes->mask, "mask"),
       "all it wants is told");
    EQUAL(enlist(fake, a, SERVICE_MANAGER), (int32_t)manager->tid, "another manager takes over");
    EQUAL(news_of(fake, late).tm_services.manager, a->tid, "and is told of");
    fake_close(fake, tracer);
    fake_run(fake);
    EQUAL(news_of(fake, late).tm_services.tracer.count, 0, "the end of one is told as well");
    fake_crash(fake, 0);
    fake_advance(fake, 20 * second);
    struct fake_task *after = fake_task(fake, 1, 0, 0);
    OK(after->tid && !after->services.manager,
       "with the host of a service it is gone, whoever is master");
    fake_destroy(fake);
}

/* ---- a tasker ---- */

struct process {
    uint32_t tid;
    uint64_t cookie;
    char path[64];
    int32_t argc, instance, count;
    bool is_whole;
};

static struct process read_process(struct fake_task *tasker)
{
    struct process process = {0};
    struct post service_msg = next_post(tasker, SM_STTASK);
    if (!service_msg.frame.kind)
        return process;
    process.tid = rd_u32(&service_msg.body);
    unpack_int(&service_msg.body);
    str_copy(process.path, sizeof(process.path), unpack_text(&service_msg.body));
    const struct wire_texts argv = unpack_texts(&service_msg.body, &arena);
    const struct wire_texts environment = unpack_texts(&service_msg.body, &arena);
    process.argc = (int32_t)argv.count;
    process.instance = unpack_int(&service_msg.body);
    process.count = unpack_int(&service_msg.body);
    unpack_int(&service_msg.body);
    if (environment.count && str_has_prefix(environment.items[0], "PVMEPID="))
        process.cookie = strtoull(environment.items[0] + 8, NULL, 10);
    process.is_whole = rd_done(&service_msg.body) && argv.count &&
                       str_equal(argv.items[0], process.path);
    frame_drop(&service_msg.frame);
    return process;
}

static void say_ended(struct fake *fake, struct fake_task *tasker, uint32_t daemon, uint32_t tid)
{
    struct wr wr;
    wr_init(&wr);
    pack_int(&wr, (int32_t)tid);
    for (int i = 0; i < 5; i++)
        pack_int(&wr, 0);
    fake_service_msg(fake, tasker, daemon, SM_TASKX, 0, &wr, 10);
}

static bool lives(struct fake *fake, struct fake_task *task, uint32_t tid)
{
    const struct message request = {.type = TM_PSTAT, .tm_pstat = {.tid = tid}};
    return ask(fake, task, request).tm_done.status == 0;
}

static void test_tasker(void)
{
    struct fake *fake = fake_create("");
    struct fake_task *a = fake_machine(fake, 1);
    struct fake_task *tasker = fake_task(fake, 0, 0, 0);
    enlist(fake, tasker, SERVICE_TASKER);
    struct message spawned = fake_spawn(fake, a, 0, "", 2);
    const struct process first = read_process(tasker), next = read_process(tasker);
    EQUAL(fake->child_count, 0, "the daemon starts nothing itself");
    OK(first.is_whole && next.is_whole, "the tasker is told all");
    SAME_TEXT(first.path, "/bin/worker", "where the program lies");
    OK(first.argc == 3 && first.instance == 0 && next.instance == 1 && first.count == 2,
       "its arguments, and which of how many it is");
    EQUAL(spawned.tm_spawned.tids.items[0], (int32_t)first.tid, "the spawner has its tid");
    struct fake_task *worker = fake_task(fake, 0, 77, first.cookie);
    EQUAL(worker->tid, first.tid, "its process is that task");
    say_ended(fake, tasker, TID_DAEMON, next.tid);
    OK(!lives(fake, a, next.tid), "one ends when the tasker says so");
    fake_close(fake, worker);
    OK(lives(fake, a, first.tid), "the other lives, even without its connection");
    fake_spawn(fake, a, 0, "", 1);
    const uint32_t third = read_process(tasker).tid;
    say_ended(fake, tasker, third & TID_HOST, third);
    OK(third && !lives(fake, a, third), "the tasker may also report to the tid of its host");
    fake->start_status = STATUS_NO_FILE;
    spawned = fake_spawn(fake, a, 0, "", 1);
    EQUAL(spawned.tm_spawned.tids.items[0], STATUS_NO_FILE, "what is not there is not started");
    OK(!read_process(tasker).tid, "nor asked for");
    fake_destroy(fake);
}

static void test_tasker_ends(void)
{
    struct fake *fake = fake_create("");
    struct fake_task *a = fake_machine(fake, 1);
    struct fake_task *tasker = fake_task(fake, 0, 0, 0);
    enlist(fake, tasker, SERVICE_TASKER);
    fake_spawn(fake, a, 0, "", 2);
    const struct process here = read_process(tasker), gone = read_process(tasker);
    const uint32_t watched = gone.tid;
    fake_notify(fake, a, 1, 9, 1, &watched, 1);
    struct fake_task *worker = fake_task(fake, 0, 77, here.cookie);
    fake_close(fake, tasker);
    fake_run(fake);
    OK(lives(fake, a, here.tid), "a task that has come stays when the tasker dies");
    const struct frame notice = fake_take(a);
    EQUAL(fake_int(&notice, 0), (int32_t)watched, "one that has not is said to have ended");
    frame_drop((struct frame *)(uintptr_t)&notice);
    EQUAL(fake_task(fake, 0, 78, gone.cookie)->tid, 0, "and cannot come any more");
    fake_close(fake, worker);
    fake_run(fake);
    OK(!lives(fake, a, here.tid), "the other ends with its connection");
    const struct message spawned = fake_spawn(fake, a, 0, "", 1);
    OK(spawned.tm_spawned.tids.items[0] > 0 && fake->child_count == 1,
       "from then on the daemon starts tasks");
    fake_destroy(fake);
}

/* It dies after the program was looked for and before it is asked. */
static void test_tasker_ends_between(void)
{
    struct fake *fake = fake_create("");
    struct fake_task *a = fake_machine(fake, 1);
    struct fake_task *tasker = fake_task(fake, 0, 0, 0);
    static const struct wire_sink no_sinks[2];
    struct message spawn = {.type = TM_SPAWN};
    spawn.tm_spawn = (struct wire_tm_spawn){
        .wait = 1, .file = "worker", .where = "", .count = 1, .sinks = {2, no_sinks}};
    enlist(fake, tasker, SERVICE_TASKER);
    fake_ask(fake, a, &spawn);
    fake_close(fake, tasker);
    const struct message spawned = answer_of(fake, a);
    OK(spawned.type == TM_SPAWNED && spawned.tm_spawned.tids.items[0] > 0, "the spawn succeeds");
    EQUAL(fake->child_count, 1, "by the daemon");
    fake_destroy(fake);
}

/* ---- a hoster ---- */

static const char *const names[] = {"west", "east-2"};

static void ask_for_hosts(struct fake *fake, struct fake_task *task)
{
    struct message request = {.type = TM_ADDHOSTS};
    request.tm_addhosts = (struct wire_tm_addhosts){.wait = 1, .hosts = {2, names}};
    fake_ask(fake, task, &request);
    fake_run(fake);
}

/* Answers what it was asked: the first |count| as their daemons would, the rest with |error|. */
static int hoster_works(struct fake *fake, struct fake_task *hoster, int count, const char *error)
{
    struct post service_msg = next_post(hoster, SM_STHOST);
    struct wr wr;
    if (!service_msg.frame.kind)
        return 0;
    const int asked = unpack_int(&service_msg.body);
    wr_init(&wr);
    pack_int(&wr, asked);
    for (int i = 0; i < asked; i++) {
        pack_int(&wr, unpack_int(&service_msg.body));
        unpack_text(&service_msg.body);
        unpack_text(&service_msg.body);
        const char *command = unpack_text(&service_msg.body);
        pack_text(&wr, i < count ? command : error);
        unpack_text(&service_msg.body);
        unpack_text(&service_msg.body);
    }
    OK(rd_done(&service_msg.body), "the hoster is told all");
    fake_service_msg(fake, hoster, tid_of_daemon(1), SM_STHOSTACK, service_msg.head.wait_id, &wr,
                     WHOLE);
    frame_drop(&service_msg.frame);
    fake_advance(fake, 3 * second);
    return asked;
}

static void test_hoster(void)
{
    struct fake *fake = fake_create("");
    struct fake_task *a = fake_machine(fake, 2);
    struct fake_task *hoster = fake_task(fake, 1, 0, 0);
    enlist(fake, hoster, SERVICE_HOSTER);
    ask_for_hosts(fake, a);
    EQUAL(hoster_works(fake, hoster, 1, "PvmDupHost"), 2, "all hosts in one service message");
    const struct message added = answer_of(fake, a);
    OK(added.type == TM_ADDED && added.tm_added.hosts.items[0].result > 0, "one comes");
    EQUAL(added.tm_added.hosts.items[1].result, STATUS_DUP_HOST, "the other has its error");
    EQUAL(node_host_count(fake->nodes[0].node), 3, "and is no host");
    fake_destroy(fake);
}

static void test_hoster_ends(void)
{
    struct fake *fake = fake_create("");
    struct fake_task *a = fake_machine(fake, 2);
    struct fake_task *hoster = fake_task(fake, 1, 0, 0);
    enlist(fake, hoster, SERVICE_HOSTER);
    ask_for_hosts(fake, a);
    OK(answer_of(fake, a).type == MESSAGE_NONE, "a hoster is waited for");
    fake_close(fake, hoster);
    fake_advance(fake, 4 * second);
    const struct message added = answer_of(fake, a);
    OK(added.type == TM_ADDED && added.tm_added.hosts.items[0].result > 0 &&
           added.tm_added.hosts.items[1].result > 0,
       "when it dies the master starts the hosts");
    fake_destroy(fake);
}

static void test_hoster_says_nothing(void)
{
    struct fake *fake = fake_create("");
    struct fake_task *a = fake_machine(fake, 1);
    struct fake_task *hoster = fake_task(fake, 0, 0, 0);
    struct wr wr;
    enlist(fake, hoster, SERVICE_HOSTER);
    ask_for_hosts(fake, a);
    struct post service_msg = next_post(hoster, SM_STHOST);
    wr_init(&wr);
    pack_int(&wr, 0);
    fake_service_msg(fake, hoster, TID_DAEMON, SM_STHOSTACK, service_msg.head.wait_id, &wr, WHOLE);
    frame_drop(&service_msg.frame);
    const struct message added = answer_of(fake, a);
    OK(added.type == TM_ADDED && added.tm_added.hosts.items[0].result == STATUS_CANT_START &&
           added.tm_added.hosts.items[1].result == STATUS_CANT_START,
       "hosts that it leaves out were not started");
    fake_destroy(fake);
}

/* ---- a resource manager ---- */

static void write_exec(struct wr *wr, uint32_t parent, int32_t count)
{
    static const char *const argv[] = {"x"};
    static const char *const environment[] = {"A=b", "PVMCTX=0x7", "PVMSPAWNWD=/tmp"};
    wr_init(wr);
    pack_int(wr, (int32_t)parent);
    pack_text(wr, "worker");
    pack_int(wr, 0);
    pack_int(wr, count);
    pack_texts(wr, &(struct wire_texts){1, argv});
    for (int i = 0; i < 6; i++)
        pack_int(wr, 0);
    pack_texts(wr, &(struct wire_texts){3, environment});
    pack_int(wr, 0);
    pack_int(wr, count);
}

static void test_manager_starts(void)
{
    struct fake *fake = fake_create("");
    struct fake_task *a = fake_machine(fake, 2);
    struct fake_task *manager = fake_task(fake, 0, 0, 0);
    struct wr wr;
    write_exec(&wr, a->tid, 2);
    fake_service_msg(fake, manager, tid_of_daemon(2), SM_EXEC, 5, &wr, WHOLE);
    OK(fake->child_count == 0 && fake_logged(fake, "not registered"),
       "only a manager has tasks started");
    enlist(fake, manager, SERVICE_MANAGER);
    write_exec(&wr, a->tid, 2);
    fake_service_msg(fake, manager, tid_of_daemon(2), SM_EXEC, 6, &wr, 100);
    struct post started = next_post(manager, SM_EXECACK);
    EQUAL(started.head.wait_id, 6, "it is answered by number");
    EQUAL(unpack_int(&started.body), 2, "how many,");
    EQUAL(tid_host_number(rd_u32(&started.body)), 2, "and who they are: on the host asked");
    frame_drop(&started.frame);
    const struct fake_child *child = &fake->children[0];
    OK(strstr(child->environment, "PVMCTX=0x7") && str_equal(child->directory, "/tmp") &&
           strstr(child->environment, "A=b"),
       "they have the context, directory and variables of the spawner");
    fake_exit(fake, &fake->children[1]);
    fake_run(fake);
    struct post ended = next_post(manager, SM_TASKX);
    EQUAL(tid_host_number(rd_u32(&ended.body)), 2, "their ends are told");
    frame_drop(&ended.frame);
    const uint32_t came = fake_task(fake, 1, 0, 0)->tid;
    struct post news = next_post(manager, SM_EXECACK);
    OK(unpack_int(&news.body) == 1 && rd_u32(&news.body) == came && news.head.wait_id == 0,
       "and who comes by itself");
    frame_drop(&news.frame);
    fake_crash(fake, 1);
    fake_advance(fake, 20 * second);
    struct post lost = next_post(manager, SM_HOSTX);
    EQUAL(rd_u32(&lost.body), tid_of_daemon(2), "so is the end of a host");
    frame_drop(&lost.frame);
    lost = next_post(manager, SM_HOSTX);
    OK(!lost.frame.kind, "once");
    fake_destroy(fake);
}

static void test_manager_adds(void)
{
    struct fake *fake = fake_create("");
    struct fake_task *manager = fake_machine(fake, 2);
    struct wire_texts hosts = {2, (const char *const[]){"b1", "nowhere"}};
    struct wr wr;
    enlist(fake, manager, SERVICE_MANAGER);
    wr_init(&wr);
    pack_texts(&wr, &hosts);
    fake_service_msg(fake, manager, tid_of_daemon(2), SM_ADD, 8, &wr, WHOLE);
    fake_advance(fake, 3 * second);
    struct post added = next_post(manager, SM_ADDACK);
    OK(added.head.wait_id == 8 && unpack_int(&added.body) == 2 && unpack_int(&added.body) == 0,
       "hosts are added for it, by any daemon");
    OK(unpack_int(&added.body) > 0 && str_equal(unpack_text(&added.body), "b1"), "one came");
    unpack_text(&added.body);
    unpack_int(&added.body);
    unpack_int(&added.body);
    EQUAL(unpack_int(&added.body), STATUS_NO_HOST, "one did not");
    frame_drop(&added.frame);
    wr_init(&wr);
    pack_int(&wr, 0);
    fake_service_msg(fake, manager, tid_of_daemon(2), SM_ADD, 9, &wr, WHOLE);
    added = next_post(manager, SM_ADDACK);
    EQUAL(unpack_int(&added.body), STATUS_BAD_PARAM, "none is a mistake");
    frame_drop(&added.frame);
    fake_destroy(fake);
}

static void test_manager_hands_over(void)
{
    struct fake *fake = fake_create("");
    struct fake_task *manager = fake_machine(fake, 2);
    struct fake_task *successor = fake_task(fake, 1, 0, 0);
    struct wr wr;
    enlist(fake, manager, SERVICE_MANAGER);
    wr_init(&wr);
    pack_int(&wr, (int32_t)successor->tid);
    fake_service_msg(fake, manager, TID_DAEMON, SM_HANDOFF, 0, &wr, WHOLE);
    EQUAL(news_of(fake, manager).tm_services.manager, successor->tid, "another is the manager");
    fake_close(fake, successor);
    fake_run(fake);
    EQUAL(news_of(fake, manager).tm_services.manager, 0, "until it ends");
    wr_init(&wr);
    pack_int(&wr, (int32_t)successor->tid);
    enlist(fake, manager, SERVICE_MANAGER);
    fake_service_msg(fake, manager, TID_DAEMON, SM_HANDOFF, 0, &wr, WHOLE);
    fake_advance(fake, second);
    EQUAL(news_of(fake, manager).tm_services.manager, 0, "one that is gone is it not for long");
    fake_destroy(fake);
}

/* ---- invalid service messages ---- */

static void test_bad_service_msgs(void)
{
    struct fake *fake = fake_create("");
    struct fake_task *task = fake_machine(fake, 1);
    struct wr wr;
    enlist(fake, task, SERVICE_MANAGER);
    enlist(fake, task, SERVICE_HOSTER);
    enlist(fake, task, SERVICE_TASKER);
    static const int32_t tags[] = {SM_EXEC, SM_ADD, SM_HANDOFF, SM_STHOSTACK, SM_TASKX, SM_SPAWN};
    for (size_t i = 0; i < ARRAY_LEN(tags); i++) {
        for (int32_t length = 0; length < 12; length++) {
            wr_init(&wr);
            for (int32_t k = 0; k < length; k++)
                wr_u32(&wr, k % 3 ? UINT32_MAX : 3);
            fake_service_msg(fake, task, TID_DAEMON, tags[i], 1, &wr, 7);
        }
    }
    OK(task->is_open, "nonsense costs nobody anything");
    OK(fake_logged(fake, "has too few fields"), "and is logged");
    fake_send(fake, task, TID_DAEMON, 1000, FRAME_FIRST | FRAME_LAST, "short");
    fake_send(fake, task, tid_of_daemon(9), 1001, FRAME_FIRST, "half");
    fake_run(fake);
    fake_close(fake, task);
    fake_run(fake);
    OK(!fake->nodes[0].is_stopped, "nor does half a service message");
    fake_destroy(fake);
}

int main(void)
{
    arena_init(&arena);
    TEST(test_registration);
    TEST(test_news);
    TEST(test_tasker);
    TEST(test_tasker_ends);
    TEST(test_tasker_ends_between);
    TEST(test_hoster);
    TEST(test_hoster_ends);
    TEST(test_hoster_says_nothing);
    TEST(test_manager_starts);
    TEST(test_manager_adds);
    TEST(test_manager_hands_over);
    TEST(test_bad_service_msgs);
    arena_fini(&arena);
    return tap_done();
}
