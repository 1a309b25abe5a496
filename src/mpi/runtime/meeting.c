/* SPDX-License-Identifier: BSD-3-Clause */
/* A door is an odd tag. A knock has the even tag of all later messages, the first of which is the
 * host's empty answer. Two processes may knock at each other's doors at once, so that tag also
 * tells which of them has chosen it. */
#include "runtime/meeting.h"

#include "runtime/aside.h"
#include "runtime/comm.h"
#include "runtime/mailbox.h"
#include "runtime/progress.h"
#include "runtime/world.h"

#include <pvm3.h>

constexpr int TAG_STRIDE = 4;
constexpr unsigned TURNS_PER_LOOK = 50;

static int new_tag(int offset)
{
    static unsigned count;
    return (int)(++count * TAG_STRIDE & MESSAGE_TAG_MAX) + offset;
}

int meeting_new_door(void)
{
    return new_tag(1);
}

static struct meeting meeting_with(int process, int tag)
{
    const struct envelope envelope = {CONTEXT_OF_MEETINGS, process, tag};
    return (struct meeting){envelope, envelope};
}

static void send_bytes(struct envelope envelope, const void *bytes, size_t length)
{
    struct transfer send;
    transfer_init(&send, envelope, bytes, length, datatype_byte());
    message_send(&send);
    progress_announce();
    progress_finish(&send);
}

static void post_receive(struct transfer *receive, struct envelope envelope, void *bytes,
                         size_t length)
{
    transfer_init(receive, envelope, bytes, length, datatype_byte());
    message_receive(receive);
}

static bool is_running(int process)
{
    const int tid = port_tid(process);
    const struct aside aside = aside_begin_waiting();
    const int status = pvm_pstat(tid);
    aside_end(aside);
    return status == PvmOk && processes_find(tid) == process;
}

struct meeting meeting_accept(int door)
{
    struct transfer knock;
    int tag = 0;
    world.is_alone = false;
    do {
        post_receive(&knock, meeting_with(MATCH_ANY, door).from, &tag, sizeof(tag));
        progress_finish(&knock);
    } while (door != DOOR_FOR_PARENT && !is_running(knock.entry.envelope.process));
    const struct meeting meeting = meeting_with(knock.entry.envelope.process, tag);
    send_bytes(meeting.to, "", 0);
    return meeting;
}

/* A host cannot close its port between its answer and the end of the meeting. */
static void await_answer(struct transfer *answer, const char *mailbox)
{
    for (unsigned turn = 1; !answer->is_done; turn++) {
        char byte;
        if (turn % TURNS_PER_LOOK == 0 && !mailbox_get(mailbox, &byte, 1))
            message_cancel_receive(answer);
        progress_doze(turn);
    }
}

/* The poll takes the last packets of an earlier process with the host's tid. */
bool meeting_connect(const struct process_name *host, int door, const char *mailbox,
                     struct meeting *meeting)
{
    struct transfer answer;
    char nothing;
    progress_poll();
    const int process = messages_meet(host);
    const int tag = new_tag(port_tid(world.rank) < host->tid ? 0 : 2);
    *meeting = meeting_with(process, tag);
    post_receive(&answer, meeting->from, &nothing, 0);
    messages_greet(process);
    send_bytes(meeting_with(process, door).to, &tag, sizeof(tag));
    if (mailbox)
        await_answer(&answer, mailbox);
    progress_finish(&answer);
    return !answer.is_cancelled;
}

bool meeting_trade(const struct meeting *meeting, const void *own, size_t own_bytes, void *other,
                   size_t other_bytes)
{
    struct transfer receive;
    post_receive(&receive, meeting->from, other, other_bytes);
    send_bytes(meeting->to, own, own_bytes);
    progress_finish(&receive);
    return receive.length == other_bytes;
}
