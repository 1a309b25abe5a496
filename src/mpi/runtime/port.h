/* SPDX-License-Identifier: BSD-3-Clause */
/* Sends and receives packets through libpvm3. Processes are named by their ranks in
 * MPI_COMM_WORLD. Packets from one process keep their order within a channel.
 *
 * Any thread may call these without the library's lock. If PVM fails, they end the run. */
#ifndef RUNTIME_PORT_H
#define RUNTIME_PORT_H

#include <stdbool.h>
#include <stddef.h>

enum port_channel { PORT_MESSAGES, PORT_FILE_REQUESTS, PORT_FILE_REPLIES };
enum { PORT_ANY = -1, PORT_HEAD_BYTES_MAX = 128, PORT_BODY_BYTES_MAX = 16 << 20 };

/* The lowest rank on the computer of |process|. */
int port_computer(int process);

/* Sends |head| and |body| as one packet, without waiting for the receiver. A process may send to
 * itself, unless it runs without a daemon. */
void port_send(int process, enum port_channel channel, const void *head, size_t head_bytes,
               const void *body, size_t body_bytes);

struct packet {
    int process; /* the sender */
    size_t left; /* bytes that have not been read */
};

/* Waits for the next packet of |process|, which may be PORT_ANY. It is valid until the thread's
 * next receive. */
void port_receive(int process, enum port_channel channel, struct packet *packet);
/* Copies the next |bytes| of the packet. */
void port_read(struct packet *packet, void *to, size_t bytes);

#endif
