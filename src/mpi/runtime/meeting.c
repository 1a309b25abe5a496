/* SPDX-License-Identifier: BSD-3-Clause */
/* An entrance is an odd tag. An application has the even tag of all later messages. The host
 * answers with an empty one, and the guest then says whether it is still there; one that gives up
 * says so at once. Two processes may apply at each other's entrances, so the tag also tells which
 * has chosen it. */
#include "runtime/meeting.h"

#include "runtime/aside.h"
#include "runtime/comm.h"
#include "runtime/mailbox.h"
#include "runtime/progress.h"
#include "runtime/world.h"
#include "system/clock.h"

#include <pvm3.h>

constexpr int TAG_STRIDE = 4;
constexpr unsigned TURNS_PER_LOOK = 50;

static int new_tag(int offset)
{
    static unsigned count;
    return (int)(++count * TAG_STRIDE & MESSAGE_TAG_MAX) + offset;
}

int meeting_new_entrance(void)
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

struct meeting meeting_accept(int entrance)
{
    world.is_alone = false;
    for (;;) {
        struct transfer application;
        int tag = 0;
        bool is_there = false;
        post_receive(&application, meeting_with(MATCH_ANY, entrance).from, &tag, sizeof(tag));
        progress_finish(&application);
        const struct meeting meeting = meeting_with(application.entry.envelope.process, tag);
        if (entrance == ENTRANCE_FOR_PARENT || is_running(meeting.to.process))
            meeting_trade(&meeting, "", 0, &is_there, sizeof(is_there));
        if (is_there)
            return meeting;
    }
}

static bool is_exhausted(const struct patience *patience, unsigned turn)
{
    char byte;
    return (patience->until_ms && clock_monotonic_ms() > patience->until_ms) ||
           (turn % TURNS_PER_LOOK == 0 && !mailbox_get(patience->mailbox, &byte, 1));
}

/* The poll takes the last packets of an earlier process with the host's tid. */
bool meeting_connect(const struct process_name *host, int entrance, const struct patience *patience,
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
    send_bytes(meeting_with(process, entrance).to, &tag, sizeof(tag));
    for (unsigned turn = 1; patience && !answer.is_done; turn++) {
        progress_doze(turn);
        if (is_exhausted(patience, turn))
            message_cancel_receive(&answer);
    }
    progress_finish(&answer);
    const bool is_there = !answer.is_cancelled;
    send_bytes(meeting->to, &is_there, sizeof(is_there));
    return is_there;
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
