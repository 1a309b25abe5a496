/* SPDX-License-Identifier: BSD-3-Clause */
/* Fences: when a task sends them, and what they hold back at their receiver. */
#include "room.h"

#include "base/str.h"
#include "client/hold.h"
#include "client/send.h"
#include "client/seq.h"
#include "wire/reserved.h"
#include "wire/team.h"

#include "pvm3.h"

enum { NEAR = ROOM_TID + 1, WRITER = 0x80001, MASTER, THIRD = 0xc0001, WORKER = THIRD };

static struct client *task;

static void fresh(void)
{
    client_destroy(task);
    task = task_new(ROOM_TID, client_signature_native());
    client_initsend(task, PvmDataRaw);
}

/* The fences among the frames that the task has queued, as "tid:sequence", in hexadecimal. */
static const char *fences(void)
{
    static char text[256];
    text[0] = '\0';
    for (struct frame frame; client_pull(task, &frame) == 1; frame_drop(&frame)) {
        struct rd list = rd_init(frame.body.data, frame.body.length);
        if (frame.kind != FRAME_MCAST)
            continue;
        const size_t count = rd_u32(&list), list_bytes = count * MCAST_ENTRY_BYTES;
        struct rd rest = rd_init(list.at + list_bytes, rd_left(&list) - list_bytes);
        struct message_head head;
        message_head_read(&rest, &head);
        for (size_t i = 0; i < count && head.tag == TAG_CONTROL_FENCE; i++) {
            const unsigned tid = rd_u32(&list);
            const size_t length = strlen(text);
            str_format(text + length, sizeof(text) - length, "%s%x:%x", length ? " " : "", tid,
                       (unsigned)rd_u64(&list));
        }
    }
    return text;
}

static void test_sending(void)
{
    fresh();
    const int tids[] = {WRITER, NEAR, THIRD, WRITER};
    for (size_t i = 0; i < ARRAY_LEN(tids); i++)
        client_send(task, tids[i], 1);
    SAME_TEXT(fences(), "", "one receiver on each host needs none");
    client_send(task, MASTER, 1);
    SAME_TEXT(fences(), "80001:0 80002:1", "a second: the former receiver first, without a number");
    client_mcast(task, (int[]){MASTER, THIRD, WRITER}, 3, 1);
    SAME_TEXT(fences(), "80002:0 80001:3 80002:3", "a multicast, on the hosts where it differs");
    client_mcast(task, (int[]){WRITER, MASTER}, 2, 1);
    SAME_TEXT(fences(), "", "and not when it is repeated");
    client_send(task, MASTER, 1);
    SAME_TEXT(fences(), "", "nor for one of its receivers");
    client_skip_fences(task, true);
    client_send(task, WRITER, 1);
    client_skip_fences(task, false);
    client_setcontext(task, team_context(1, true));
    client_send(task, MASTER, 1);
    client_setcontext(task, 0);
    SAME_TEXT(fences(), "", "PVM's own protocols send none");
    task->config.skips_fences = true;
    client_send(task, WRITER, 1);
    task->config.skips_fences = false;
    SAME_TEXT(fences(), "", "nor does a task with PVM_HOST_ORDER=off");
    client_setopt(task, PvmRoute, PvmRouteDirect, &(bool){false});
    client_send(task, WRITER, 1);
    client_send(task, MASTER, 1);
    SAME_TEXT(fences(), "", "PvmRouteDirect gives them up");
}

static void arrive(int source, uint64_t sequence, int tag, uint64_t time)
{
    const struct msg_desc desc = {
        .tag = tag, .context = 0, .encoding = ENCODING_XDR, .sequence = sequence, .time = time};
    client_input_desc(task, source, &desc);
}

/* A closing fence behind the message |last|, of a sender with a direct route. */
static void close_behind(int source, uint32_t last, int tag, uint64_t time)
{
    const struct msg_desc desc = {.tag = TAG_CONTROL_FENCE,
                                  .context = TID_CONTEXT_CONTROL,
                                  .encoding = label_of(0, tag),
                                  .wait_id = 2 * last + 1,
                                  .time = time};
    client_input_desc(task, source, &desc);
}

/* The further messages of NEAR follow from the report of WORKER that came at |time|. */
static void follow_report(uint64_t sequence, uint64_t time)
{
    struct wr wr = {0};
    cause_write(&wr, &(struct cause){1, {{WORKER, time}}});
    struct msg_desc desc = desc_quiet(TAG_CONTROL_NOOP, ENCODING_NOTE, 0, &wr);
    desc.sequence = sequence;
    client_input_desc(task, NEAR, &desc);
    wr_fini(&wr);
}

static void tell_of_fences(void)
{
    input_control(task, &(struct message){.type = TM_FENCES, .tm_fences = {true}});
}

/* The tags in the order in which receives from any task get them, as digits. */
static int taken(void)
{
    int digits = 0, tag;
    client_run_handlers(task, NULL);
    for (int mid; (mid = client_receive(task, -1, -1)) > 0; digits = 10 * digits + tag)
        client_bufinfo(task, mid, NULL, &tag, NULL);
    return digits;
}

/* A route that carries its messages to |receiver| at once. */
struct wire {
    struct client_route route;
    struct client *receiver;
    int source;
    bool is_cut;
};

static uint64_t clock_time;

static uint64_t next_time(void)
{
    return clock_time += 10;
}

static int carry(struct client_route *route, const struct msg_desc *desc)
{
    const struct wire *wire = CONTAINER_OF(route, struct wire, route);
    struct msg_desc timed = *desc;
    timed.time = next_time();
    if (!wire->is_cut)
        client_input_desc(wire->receiver, wire->source, &timed);
    return 1;
}

static struct client *task_with_clock(int tid)
{
    struct client *client = task_new(tid, client_signature_native());
    client_set_routes(client, &(struct client_routes){.next_time = next_time});
    client_initsend(client, PvmDataRaw);
    return client;
}

/* |task| is the worker. Its result for the writer is late, and its report reaches the master. */
static void play_named(bool has_pair, bool is_tid_reused)
{
    fresh();
    struct client *writer = task_with_clock(WRITER), *master = task_with_clock(MASTER);
    struct wire to_writer = {{.send = carry}, writer, ROOM_TID, false};
    struct wire to_master = {{.send = carry}, master, ROOM_TID, false};
    struct wire pair = {{.send = carry}, writer, MASTER, false};
    client_set_direct(task, WRITER, &to_writer.route);
    client_set_direct(task, MASTER, &to_master.route);
    client_set_route(master, WRITER, has_pair ? &pair.route : NULL);
    if (!is_tid_reused)
        client_direct_opened(writer, ROOM_TID);
    client_send(task, WRITER, 1);
    client_send(task, MASTER, 1);
    SAME_TEXT(fences(), "80001:0 80002:1", "the first turn to a receiver takes the daemons");
    client_input_desc(master, ROOM_TID, &(struct msg_desc){.sequence = 1});
    to_writer.is_cut = true;
    client_send(task, WRITER, 2);
    client_send(task, MASTER, 2);
    SAME_TEXT(fences(), "", "later ones do not");
    OK(master->debts.count == 1, "the receiver owes a fence");
    if (is_tid_reused)
        client_direct_opened(writer, ROOM_TID);
    client_pass_debts(master);
    OK(master->debts.count == 0 && client_is_unsettled(master) == !has_pair,
       "without a pair it passes that on through the daemon");
    OK(holds_exist(writer) == (has_pair && !is_tid_reused),
       "the fence holds the task for which it was meant");
    client_set_direct(task, WRITER, NULL);
    client_send(task, WRITER, 3);
    client_send(task, MASTER, 3);
    OK(strstr(fences(), "80001:0") != NULL, "a receiver without a direct route is not named");
    client_destroy(writer);
    client_destroy(master);
}

static void test_named(void)
{
    play_named(true, false);
    play_named(false, false);
    play_named(true, true);
}

static size_t names_bytes;

static int measure_names(struct client_route *route, const struct msg_desc *desc)
{
    if (desc->tag == TAG_CONTROL_FENCE)
        names_bytes = desc->length;
    return 1;
}

static void test_large_farm(void)
{
    struct client_route route = {.send = measure_names};
    fresh();
    for (int i = 0; i < 3 * 256; i++) {
        if (i == 256)
            fences();
        client_set_direct(task, WRITER + i % 256, &route);
        client_send(task, WRITER + i % 256, 1);
    }
    OK(client_out_is_empty(task) && names_bytes < 1024, "256 workers need no daemon");
}

static int handled;

static int count_call(int mid)
{
    return handled++;
}

/* The result of WORKER has the tag 1 and is missing. NEAR has its report, and sends the tag 2. */
static void finish_before_result(void)
{
    close_behind(WORKER, 1, 1, 20);
    follow_report(1, 21);
    arrive(NEAR, 2, 2, 30);
}

static void test_late_results(void)
{
    for (uint64_t unit = 0; unit <= 10; unit += 10) { /* without times, and with them */
        fresh();
        close_behind(WORKER, 2, 5, 2 * unit);
        arrive(NEAR, 1, 1, 3 * unit);
        follow_report(2, 2 * unit + 1);
        arrive(NEAR, 3, 6, 4 * unit);
        arrive(WRITER, 1, 2, 5 * unit);
        arrive(NEAR + 1, 1, 3, 6 * unit);
        EQUAL(taken(), 123, "only a message that follows from the report is held");
        arrive(WORKER, 1, 4, 7 * unit);
        arrive(WORKER, 2, 5, 8 * unit);
        arrive(WORKER, 3, 7, 9 * unit);
        EQUAL(taken(), 4567, "the messages before the fence go ahead of it");
    }
    fresh();
    close_behind(WORKER, 1, 1, 20);
    follow_report(1, 19);
    arrive(NEAR, 2, 2, 30);
    EQUAL(taken(), 2, "an earlier report holds nothing");
    fresh();
    close_behind(WORKER, 1, 1, 20);
    task->chain.is_blind = true;
    arrive(NEAR + 1, 1, 3, 40);
    arrive(WRITER, 1, 4, 50);
    EQUAL(taken(), 4, "for a blind task all later messages of this host are held");
    OK(!client_lacks_older(task, -1, 1), "but one from a third host makes no poll wait");
}

static void test_fence_read_late(void)
{
    for (int has_handler = 0; has_handler <= 1; has_handler++) {
        fresh();
        if (has_handler)
            client_add_handler(task, -1, 9, 0, count_call);
        arrive(NEAR, 1, 2, 30);
        arrive(WORKER, 1, 1, 40);
        arrive(WORKER, 2, 3, 50);
        close_behind(WORKER, 1, 1, 20);
        EQUAL(taken(), 123, "a fence also dates what is delivered already, but no later message");
    }
    fresh();
    arrive(WORKER, 2, 2, 25);
    arrive(NEAR, 1, 3, 30);
    arrive(WORKER, 1, 1, 40);
    close_behind(WORKER, 1, 1, 20);
    EQUAL(taken(), 123, "except one that has only waited");
}

static int poll_for(int tag)
{
    client_begin_poll(task, -1, tag);
    const int mid = client_nrecv(task, -1, tag);
    client_end_poll(task, mid, false);
    return mid;
}

static void test_polls(void)
{
    fresh();
    finish_before_result();
    OK(!client_lacks_older(task, -1, 1), "no poll waits before the program has the later message");
    OK(client_receive(task, -1, 2) > 0, "a receive of another tag takes that");
    OK(client_lacks_older(task, -1, 1) && client_lacks_older(task, WORKER, -1),
       "now a poll for the result waits");
    OK(!client_lacks_older(task, -1, 2) && !client_lacks_older(task, WRITER, 1), "but no other");

    fresh();
    finish_before_result();
    EQUAL(poll_for(2), 0, "a poll skips the missing message");
    OK(poll_for(2) > 0, "and the next one passes it");

    for (int polls = 0; polls < 8; polls++) {
        int tag = 1 + polls % 2;
        fresh();
        finish_before_result();
        for (int i = 0; poll_for(tag) == 0 && i < 20; i++, tag = 3 - tag)
            if (i == polls / 2)
                arrive(WORKER, 1, 1, 40);
        EQUAL(tag, 1, "polls for both tags in turn find the result first");
    }
}

static void test_second_late_result(void)
{
    fresh();
    close_behind(WORKER, 2, 1, 20);
    follow_report(1, 21);
    arrive(NEAR, 2, 2, 30);
    arrive(WORKER, 1, 1, 40);
    client_see_all(task);
    OK(poll_for(1) > 0, "the first of two late results is taken, with a time after the word's");
    EQUAL(poll_for(2) + poll_for(1), 0, "the loop waits for the second");
    arrive(WORKER, 2, 1, 50);
    EQUAL(poll_for(2), 0, "which the word does not pass");
    OK(poll_for(1) > 0 && poll_for(2) > 0, "both come in their order");
}

/* A later message of this host tells nothing of the two results. A poll for them may follow it. */
static void test_word_behind_unrelated_message(void)
{
    for (int has_missed = 0; has_missed <= 1; has_missed++) {
        fresh();
        close_behind(WORKER, 2, 1, 20);
        follow_report(1, 21);
        arrive(NEAR, 2, 2, 30);
        arrive(NEAR + 1, 1, 3, 35);
        EQUAL(poll_for(1) + poll_for(2) + poll_for(1), 0, "the loop waits for the results");
        OK(client_receive(task, NEAR + 1, 3) > 0, "the later message is taken");
        if (has_missed)
            EQUAL(poll_for(1), 0, "a poll misses the results");
        arrive(WORKER, 1, 1, 40);
        arrive(WORKER, 2, 1, 50);
        for (int i = 0; has_missed && i < 2; i++)
            OK(poll_for(2) == 0 && poll_for(1) > 0, "so the word passes neither of them");
        if (!has_missed)
            OK(poll_for(1) > 0, "without a miss, the first result is found");
        OK(poll_for(2) > 0, "and then one poll finds the word");
    }
}

/* NEAR sends the tags 2 and 3, and then passes a barrier or says that it is done. */
static void test_due_message_beside_late_result(void)
{
    for (int form = 0; form < 8; form++) {
        const bool has_barrier = form & 1, follows_report = form & 2;
        const int other_tag = form & 4 ? 1 : 2;
        uint64_t sequence = 1;
        fresh();
        tell_of_fences();
        poll_for(3);
        poll_for(other_tag);
        close_behind(WORKER, 1, 1, 20);
        if (follows_report)
            follow_report(sequence++, 21);
        for (int tag = 2; tag <= 4; tag++)
            arrive(NEAR, sequence++, tag, 30 + (uint64_t)tag);
        if (has_barrier)
            client_barrier_passed(task, true);
        else
            client_receive(task, NEAR, 4);
        if (other_tag == 1)
            poll_for(1);
        close_behind(WORKER, 2, 1, 50);
        arrive(WORKER, 1, 1, 60);
        arrive(WORKER, 2, 1, 70);
        OK(poll_for(3) > 0, "one poll finds a message that is due, whatever else has come late");
    }
}

static void test_due_message_behind_word(void)
{
    for (int is_far = 0; is_far <= 1; is_far++) {
        const int sender = is_far ? WRITER : NEAR + 1;
        fresh();
        poll_for(2);
        finish_before_result();
        arrive(NEAR + 2, 1, 3, 32);
        arrive(sender, 1, 2, 34);
        arrive(sender, 2, 3, 36);
        OK(client_receive(task, NEAR + 2, 3) > 0 && client_receive(task, sender, 3) > 0,
           "two later messages are taken");
        EQUAL(poll_for(1), 0, "a poll misses the result");
        arrive(WORKER, 1, 1, 40);
        OK(poll_for(2) > 0, "the word hides no message that is due");
    }
}

static void test_poll_before_fence(void)
{
    fresh();
    poll_for(2);
    poll_for(1);
    finish_before_result();
    client_see_all(task);
    EQUAL(poll_for(2), 0, "the loop counts also if its other poll came before the fence");
    tell_of_fences();
    client_barrier_passed(task, false);
    OK(client_lacks_older(task, -1, 1), "after a barrier a poll waits for the result");
}

static void test_part_before_its_fences(void)
{
    fresh();
    const struct msg_desc part = {
        .context = TID_CONTEXT_GROUPS, .wait_id = PART_COMBINED_BIT, .sequence = 2, .time = 10};
    struct msg_desc opening = desc_quiet(TAG_CONTROL_FENCE, ENCODING_NAMES, 0, NULL);
    opening.sequence = 1;
    opening.time = 21;
    client_input_desc(task, WORKER + 1, &part);
    close_behind(WORKER, 1, 1, 20);
    client_input_desc(task, WORKER + 1, &opening);
    client_setcontext(task, TID_CONTEXT_GROUPS);
    client_receive(task, WORKER + 1, -1);
    client_setcontext(task, 0);
    OK(client_lacks_older(task, -1, 1), "after a reduction a poll waits for a member's result");
}

static void test_result_for_handler(void)
{
    fresh();
    client_set_horizon(task, 30);
    client_add_handler(task, -1, 1, 0, count_call);
    finish_before_result();
    client_run_handlers(task, NULL);
    EQUAL(client_receive(task, -1, 2), 0, "a receive waits for a result that goes to a handler");
    arrive(WORKER, 1, 1, 40);
    EQUAL(client_receive(task, -1, 2), CLIENT_EARLY, "and then for the sweep that runs it");
}

/* A direct route may date a delayed message before its fence. */
static void test_result_dated_early(void)
{
    fresh();
    client_add_handler(task, -1, 9, 0, count_call);
    finish_before_result();
    client_set_horizon(task, 30);
    EQUAL(taken(), 0, "a task with a handler holds a message within its horizon");
    arrive(WORKER, 1, 1, 10);
    EQUAL(client_receive(task, -1, -1), CLIENT_EARLY, "that does not pass the staged result");
    client_set_horizon(task, 30);
    EQUAL(taken(), 12, "which comes first after a sweep");
}

/* The daemon dates nothing that it keeps for a task before its enrolment. */
static void test_result_before_enrolment(void)
{
    const struct msg_desc opening = {.tag = TAG_CONTROL_FENCE,
                                     .context = TID_CONTEXT_CONTROL,
                                     .encoding = ENCODING_NAMES,
                                     .sequence = 1};
    for (uint64_t time = 0; time <= 5; time += 5) { /* the word comes before that, or after */
        fresh();
        client_set_routes(task, &(struct client_routes){.next_time = next_time});
        client_input_desc(task, MASTER, &opening);
        arrive(MASTER, 2, 1, 0);
        client_input_desc(task, WORKER, &opening);
        arrive(WORKER, 2, 2, 0);
        arrive(WRITER, 1, 3, 0);
        close_behind(WORKER, 2, 2, 0);
        follow_report(1, 1);
        arrive(NEAR, 2, 4, time);
        EQUAL(taken(), 1234, "an opening fence without a time lets nothing pass its message");
    }
}

static void test_handler_waits(void)
{
    fresh();
    client_add_handler(task, -1, 2, 0, count_call);
    finish_before_result();
    arrive(WRITER, 1, 3, 35);
    OK(taken() == 3 && handled == 0,
       "the handler of a held message waits, and other messages pass");
    arrive(WRITER, 2, 2, 36);
    OK(taken() == 0 && handled == 1, "also those for that handler");
    arrive(WORKER, 1, 1, 40);
    OK(taken() == 1 && handled == 2, "it runs after the result");
}

static void test_lost_sender(void)
{
    fresh();
    close_behind(WORKER, 1, 1, 20);
    peer_ended(task, WORKER);
    OK(!holds_exist(task), "the end of its sender ends a hold");
    close_behind(WORKER, 2, 1, 30);
    OK(!holds_exist(task), "also if that is known first");
    close_behind(WRITER, 1, 1, 40);
    client_input(task, &(struct frame){.kind = FRAME_ABORT, .source = WRITER, .sequence = 1});
    OK(!holds_exist(task), "so does the loss of its message");
    close_behind(MASTER, 1, 1, 50);
    client_input(task, &(struct frame){.kind = FRAME_ABORT, .source = MASTER & TID_HOST});
    OK(!holds_exist(task), "or of its host");
}

/* True if the task has learnt something from a mailbox that gave |status|. */
static bool learns_from(int status)
{
    const uint64_t version = task->chain.version;
    struct arena arena = {0};
    struct message message = {.type = TM_RECVINFO, .tm_recvinfo = {.name = "stop"}};
    const int wait = client_request(task, &message);
    input_control(task,
                  &(struct message){.type = TM_INFO, .tm_info = {(uint32_t)wait, status, {0}}});
    client_answer(task, wait, &arena, &message);
    arena_fini(&arena);
    return task->chain.version != version;
}

static void test_answers(void)
{
    client_destroy(task);
    task = task_with_clock(ROOM_TID);
    OK(!learns_from(PvmNotFound), "a host without fences has no reports");
    tell_of_fences();
    OK(!learns_from(PvmNotFound), "the same answer again is none");
    OK(learns_from(0), "a new one may be");
}

int main(void)
{
    TEST(test_sending);
    TEST(test_named);
    TEST(test_large_farm);
    TEST(test_late_results);
    TEST(test_fence_read_late);
    TEST(test_polls);
    TEST(test_second_late_result);
    TEST(test_word_behind_unrelated_message);
    TEST(test_due_message_beside_late_result);
    TEST(test_due_message_behind_word);
    TEST(test_poll_before_fence);
    TEST(test_part_before_its_fences);
    TEST(test_result_for_handler);
    TEST(test_result_dated_early);
    TEST(test_result_before_enrolment);
    TEST(test_handler_waits);
    TEST(test_lost_sender);
    TEST(test_answers);
    client_destroy(task);
    return tap_done();
}
