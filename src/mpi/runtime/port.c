/* SPDX-License-Identifier: BSD-3-Clause */
/* Translates between processes and tids, and turns PVM's errors into the end of the run. */
#include "runtime/port.h"

#include "base/bulk_copy.h"
#include "base/check.h"
#include "base/mem.h"
#include "libpvm/private.h"
#include "runtime/processes.h"
#include "runtime/recording.h"
#include "runtime/world.h"

#include "pvm3.h"

PVMI_REQUIRE_PROTOCOL;

static bool is_crowded, spans_computers;
static _Atomic bool has_several_peers;

void port_open(void)
{
    port_note_connected(nullptr);
}

void port_note_connected(const bool *is_connected)
{
    int neighbours = 0, count = 0;
    for (int process = 0; process < processes_count(); process++) {
        if (process >= world.size && !(is_connected && is_connected[process]))
            continue;
        count++;
        if (!port_is_far(process))
            neighbours++;
    }
    is_crowded = neighbours > 1 && pvmi_group_expect(neighbours);
    spans_computers = neighbours < count;
    has_several_peers = count > 2;
}

int port_tid(int process)
{
    return process_at(process)->name.tid;
}

int port_computer(int process)
{
    return process_at(process)->computer;
}

bool port_is_far(int process)
{
    return port_computer(process) != port_computer(world.rank);
}

bool port_is_crowded(void)
{
    return is_crowded;
}

bool port_spans_computers(void)
{
    return spans_computers;
}

bool port_has_several_peers(void)
{
    return has_several_peers;
}

static COLD _Noreturn void fail(int error)
{
    if (error == PvmBadMsg)
        world_fail("the hosts differ in byte order or word size, and MPI's messages are not "
                   "converted. Use hosts of one kind.");
    if (error == PvmNoMem)
        world_fail("there is not enough memory for the messages that are under way");
    world_fail("this rank has lost its connection to PVM (error %d)", error);
}

static struct pvmi_packet_receiver receiver_of(int process)
{
    const struct process *other = process_at(process);
    return (struct pvmi_packet_receiver){.counter = other->counter, .tid = other->name.tid};
}

void port_send_marked(int process, enum port_channel channel, int tag, uint32_t mark,
                      const void *bytes, size_t length)
{
    const int status = PACKET_CALL(send)(receiver_of(process), (int)channel, tag, mark, bytes,
                                         length);
    if (status < 0)
        fail(status);
}

void port_send_ahead(int process, enum port_channel channel, int tag, const void *bytes,
                     size_t length)
{
    const int status = PACKET_CALL(send)(receiver_of(process), (int)channel | PVMI_PACKET_FOLLOWED,
                                         tag, 0, bytes, length);
    if (status < 0)
        fail(status);
}

void port_send(int process, enum port_channel channel, const void *head, size_t head_bytes,
               const void *body, size_t body_bytes)
{
    char *bytes = world_alloc(head_bytes + body_bytes);
    memcpy(bytes, head, head_bytes);
    if (body_bytes > 0)
        memcpy(bytes + head_bytes, body, body_bytes);
    port_send_marked(process, channel, 0, 0, bytes, head_bytes + body_bytes);
    mem_free(bytes);
}

void port_count_copied(int process, size_t bytes)
{
    pvmi_packet_count(receiver_of(process), bytes);
}

/* A stranger's packet was meant for an earlier process with this one's tid. */
bool port_take(int process, enum port_channel channel, const struct pvmi_packet_wait *wait,
               struct packet *packet)
{
    const int tid = process == PORT_ANY ? -1 : port_tid(process);
    for (;; port_drop(packet)) {
        const int status = PACKET_CALL(receive)(tid, (int)channel, wait, &packet->raw);
        if (status < 0)
            fail(status);
        if (status == 0)
            return false;
        packet->process = processes_find(packet->raw.tid);
        if (packet->process != PROCESS_UNKNOWN || packet->raw.tag == PORT_GREETING)
            break;
    }
    packet->left = packet->raw.length;
    packet->piece = packet->raw.bytes;
    packet->piece_bytes = packet->raw.held ? 0 : packet->left;
    return true;
}

long port_take_into(int process, enum port_channel channel, int tag, uint32_t mark, void *memory,
                    size_t room)
{
    return PACKET_CALL(take)(port_tid(process), (int)channel, tag, mark, memory, room);
}

void port_receive(int process, enum port_channel channel, struct packet *packet)
{
    const struct pvmi_packet_wait wait = {.tid = process == PORT_ANY ? -1 : port_tid(process),
                                          .rank = world.rank,
                                          .peer = process < world.size ? process : -1,
                                          .tag = -1};
    port_take(process, channel, &wait, packet);
}

const void *port_peek(struct packet *packet, size_t *bytes)
{
    if (packet->piece_bytes == 0)
        packet->piece = pvmi_packet_piece(&packet->raw, &packet->piece_bytes);
    *bytes = packet->piece_bytes;
    return packet->piece;
}

void port_skip(struct packet *packet, size_t bytes)
{
    packet->piece += bytes;
    packet->piece_bytes -= bytes;
    packet->left -= bytes;
    if (packet->left == 0)
        port_drop(packet);
}

void port_read(struct packet *packet, void *to, size_t bytes)
{
    CHECK(bytes <= packet->left);
    for (size_t done = 0, length; done < bytes; done += length) {
        const void *piece = port_peek(packet, &length);
        length = MIN_OF(length, bytes - done);
        if (piece != (char *)to + done) /* else it has arrived in its place */
            bulk_copy((char *)to + done, piece, length);
        port_skip(packet, length);
    }
}

void port_drop(struct packet *packet)
{
    if (packet->raw.held)
        pvmi_packet_free(&packet->raw);
    packet->left = 0;
}
