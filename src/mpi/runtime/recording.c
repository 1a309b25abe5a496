/* SPDX-License-Identifier: BSD-3-Clause */
/* Wraps the calls for packets while a trace window is open. */
#include "runtime/recording.h"

#include "runtime/turns.h"
#include "runtime/port.h"

struct packet_calls packet_calls = {pvmi_packet_send, pvmi_packet_receive, pvmi_packet_take};

static bool (*is_message_tag)(int tag);

static bool is_recorded(int channel, int tag)
{
    return channel == PORT_MESSAGES && is_message_tag(tag);
}

static int send_recorded(struct pvmi_packet_receiver to, int channel, int tag, uint32_t mark,
                         const void *bytes, size_t length)
{
    if (is_recorded(channel, tag))
        return pvmi_packet_send_recorded(to, channel, tag, mark, bytes, length);
    return pvmi_packet_send(to, channel, tag, mark, bytes, length);
}

static int receive_recorded(int tid, int channel, const struct pvmi_packet_wait *wait,
                            struct pvmi_packet *packet)
{
    const int status = pvmi_packet_receive(tid, channel, wait, packet);
    if (status > 0 && is_recorded(packet->channel, packet->tag))
        pvmi_packet_record_arrival(packet->tid, packet->channel);
    return status;
}

static long take_recorded(int tid, int channel, int tag, uint32_t mark, void *memory, size_t room)
{
    const long length = pvmi_packet_take(tid, channel, tag, mark, memory, room);
    if (length >= 0 && is_recorded(channel, tag))
        pvmi_packet_record_arrival(tid, channel);
    return length;
}

static void follow_window(bool is_open)
{
    packet_calls.send = is_open ? send_recorded : pvmi_packet_send;
    packet_calls.receive = is_open ? receive_recorded : pvmi_packet_receive;
    packet_calls.take = is_open ? take_recorded : pvmi_packet_take;
    if (is_open)
        turns_state |= TURNS_RECORDED;
    else
        turns_state &= ~TURNS_RECORDED;
}

void recording_open(bool (*is_message)(int tag))
{
    is_message_tag = is_message;
    pvmi_packet_observe_window(follow_window);
}

void recording_close(void)
{
    pvmi_packet_observe_window(nullptr);
}

void recording_note_call(const char *name)
{
    if (turns_state & TURNS_RECORDED)
        pvmi_packet_record_call(name);
}
