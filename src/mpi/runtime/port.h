/* SPDX-License-Identifier: BSD-3-Clause */
/* Sends and receives packets through libpvm3. Processes are named by their numbers in
 * runtime/processes.h. Packets from one process keep their order within a channel.
 *
 * Any thread may call these without the library's lock. If PVM fails, they end the run. */
#ifndef RUNTIME_PORT_H
#define RUNTIME_PORT_H

#include "libpvm/packet.h"

#include <stdbool.h>
#include <stddef.h>

enum port_channel {
    PORT_MESSAGES,
    PORT_SERVICE,
    PORT_FILE_REPLIES,
    PORT_MESSAGES_OR_SERVICE = PORT_MESSAGES | PVMI_PACKET_OR_NEXT /* only for port_take() */
};
enum { PORT_ANY = -1, PORT_HEAD_BYTES_MAX = 128, PORT_BODY_BYTES_MAX = 16 << 20 };
/* The tag of the only packet that a stranger may send. Its |process| is then PROCESS_UNKNOWN. */
enum { PORT_GREETING = 15 };

/* Call it after processes_open(). */
void port_open(void);
/* This process is now connected to those that have a mark in |is_connected|, or with NULL to its
 * own world. The caller has the library's lock. */
void port_note_connected(const bool *is_connected);
int port_tid(int process);
/* The lowest process on the computer of |process|. */
int port_computer(int process);
bool port_is_far(int process); /* on another computer */
/* True if the ranks on this computer outnumber its processors. */
bool port_is_crowded(void);
bool port_spans_computers(void);
bool port_has_several_peers(void);

/* Sends a packet without waiting for the receiver. |tag| is not negative. A process may send to
 * itself, unless it runs without a daemon. */
void port_send_marked(int process, enum port_channel channel, int tag, uint32_t mark,
                      const void *bytes, size_t length);
/* The same, if the caller sends |process| another packet at once; |bytes| must stay until then. */
void port_send_ahead(int process, enum port_channel channel, int tag, const void *bytes,
                     size_t length);
/* As port_send_marked(), for a packet that consists of |head| and |body|. */
void port_send(int process, enum port_channel channel, const void *head, size_t head_bytes,
               const void *body, size_t body_bytes);
/* Counts for `pvm web` the |bytes| that have reached |process| without a packet. */
void port_count_copied(int process, size_t bytes);

struct packet {
    int process; /* the sender */
    size_t left; /* bytes that have not been read */
    const uint8_t *piece;
    size_t piece_bytes;
    struct pvmi_packet raw;
};

/* Takes the next packet of |process|, which may be PORT_ANY. With a NULL |wait| it only polls, and
 * returns false if there is none. So does a wait that is brief or interrupted. The caller
 * reads the packet to its end, or calls port_drop(). */
bool port_take(int process, enum port_channel channel, const struct pvmi_packet_wait *wait,
               struct packet *packet);
/* As pvmi_packet_take(). */
long port_take_into(int process, enum port_channel channel, int tag, uint32_t mark, void *memory,
                    size_t room);
/* As port_take(), and it always waits. */
void port_receive(int process, enum port_channel channel, struct packet *packet);
/* Returns the next bytes of the packet that are in one piece, and their number. Something must be
 * left. They stay valid until port_skip() passes them. */
const void *port_peek(struct packet *packet, size_t *bytes);
void port_skip(struct packet *packet, size_t bytes);
/* Copies the next |bytes| of the packet. */
void port_read(struct packet *packet, void *to, size_t bytes);
void port_drop(struct packet *packet);

#endif
