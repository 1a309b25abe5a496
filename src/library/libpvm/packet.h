/* SPDX-License-Identifier: BSD-3-Clause */
/* The exports of libpvm3 for the MPI library.
 *
 * A packet is a raw message in a context of wire/packet.h. It takes the same routes as any other,
 * but keeps no order among different senders or receivers, and leaves the program's buffers and
 * context alone. The caller must be enrolled. Errors are PVM codes, and are not printed. */
#ifndef LIBPVM_PACKET_H
#define LIBPVM_PACKET_H

#include <stddef.h>
#include <stdint.h>

enum { PVMI_PACKET_SHORT_BYTES = 552 };
/* Added to the channel of a receive, which then also takes the packets of the next channel. */
enum { PVMI_PACKET_OR_NEXT = 0x100 };
/* Added to the channel of a send if the caller sends that task another packet at once. Both then
 * leave together, so the first one's bytes must not change in between. */
enum { PVMI_PACKET_FOLLOWED = 0x200 };

struct pvmi_packet {
    int tid;
    int tag;
    uint32_t mark;
    int channel;
    size_t length;
    void *held; /* the body, unless it is in |bytes| */
    _Alignas(8) uint8_t bytes[PVMI_PACKET_SHORT_BYTES];
};

/* The purpose of a wait. */
struct pvmi_packet_wait {
    int tid; /* the likely sender, or -1 */
    /* For `pvm why`. A number is -1 if there is none. */
    int rank, peer, tag;
    const char *call; /* a string constant, or NULL */
    bool is_idle;     /* the thread only offers a service, so `pvm why` does not show it */
    bool is_brief;    /* any input ends the wait, and the caller then waits again */
    bool watches_all; /* the spin looks at all senders, and not only at |tid| */
    /* The next packet of |memory_tid| with |memory_tag| may arrive in |memory|, unless NULL. */
    int memory_tid, memory_tag;
    void *memory;
    size_t memory_bytes;
    size_t copied_bytes; /* the sender copies so much before it answers, which prolongs the spin */
};

struct pvmi_packet_receiver {
    unsigned counter; /* its index in |bytes_to_ranks| of wire/sent.h */
    int tid;
};

/* |tag| is not negative. Returns 0 or an error. */
int pvmi_packet_send(struct pvmi_packet_receiver to, int channel, int tag, uint32_t mark,
                     const void *bytes, size_t length);
/* Adds to the traffic the |bytes| that have reached |to| without a packet. */
void pvmi_packet_count(struct pvmi_packet_receiver to, size_t bytes);
/* Takes the next packet of |tid|, or with -1 of any task. With a NULL |wait| it only polls. Returns
 * 1, 0 if the poll or a brief wait found none or the wait was interrupted, or an error. */
int pvmi_packet_receive(int tid, int channel, const struct pvmi_packet_wait *wait,
                        struct pvmi_packet *packet);
/* Polls the shared memory of |tid| for a few microseconds. If its next packet has |tag| and |mark|
 * and fits |room|, this copies it to |memory| and returns its length. Otherwise it returns -1, and
 * leaves the packet for pvmi_packet_receive(). */
long pvmi_packet_take(int tid, int channel, int tag, uint32_t mark, void *memory, size_t room);
/* Returns the next piece of a held body, and its length, which is 0 at the end. */
const void *pvmi_packet_piece(struct pvmi_packet *packet, size_t *length);
/* Frees a held body. */
void pvmi_packet_free(struct pvmi_packet *packet);
/* The process of the daemon or node agent that starts this host's tasks, or 0 if it is unknown. */
int pvmi_packet_daemon_pid(void);

enum pvmi_packet_helper {
    PVMI_PACKET_BACKGROUND, /* finishes the program's work while that is outside of MPI */
    PVMI_PACKET_SERVER      /* answers other tasks; its idle waits are brief */
};

/* Makes the calling thread a *helper*, which never spins or runs message handlers, and does not
 * count as a thread of the program. No helper may poll while a wait has |memory|. */
void pvmi_packet_become_helper(enum pvmi_packet_helper kind);
/* Ends the background helper's present wait for a packet, or else its next one. */
void pvmi_packet_interrupt_helper(void);

/* ---- trace windows (wire/trace_window.h) ---- */

/* |observer| learns whether a window is open, whenever that may have changed. It runs inside a call
 * of any thread, so it must not use PVM. NULL removes it. */
void pvmi_packet_observe_window(void (*observer)(bool is_open));
/* Records the beginning of the call |name|, or with NULL the end of the latest. Like the next two,
 * it records only while a window is open. */
void pvmi_packet_record_call(const char *name);
/* As pvmi_packet_send(), and records the packet. */
int pvmi_packet_send_recorded(struct pvmi_packet_receiver to, int channel, int tag, uint32_t mark,
                              const void *bytes, size_t length);
/* Records the packet that the caller has just taken. */
void pvmi_packet_record_arrival(int tid, int channel);

#endif
