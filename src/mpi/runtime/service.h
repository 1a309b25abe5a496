/* SPDX-License-Identifier: BSD-3-Clause */
/* The service thread answers the requests of other ranks, so that they need not wait for this
 * rank's program to call MPI. It runs only while something needs it. It blocks all signals, never
 * calls the program's code, and does not take the library's lock. A program that waits or polls for
 * messages answers in its place (runtime/duty.h). */
#ifndef RUNTIME_SERVICE_H
#define RUNTIME_SERVICE_H

#include "runtime/port.h"

/* The tags of the packets on PORT_SERVICE. */
enum service_kind { SERVICE_FILES, SERVICE_WINDOWS, SERVICE_ORDER, SERVICE_STOP };

/* Runs on the thread that has the duty, and reads |request| to its end. */
typedef void service_f(struct packet *request);

/* As port_take() for the messages of any process, and it answers requests meanwhile. */
bool service_take_message(const struct pvmi_packet_wait *wait, struct packet *packet);

/* The callers of the other functions have the library's lock. */

/* Starts the thread unless it runs, and lets |serve| take the requests of |kind|. Returns 0 or an
 * errno value. */
int service_hold(enum service_kind kind, service_f *serve);
/* Undoes that. The last call ends the thread. */
void service_release(void);
/* Ends the thread, whoever holds it. */
void service_stop(void);
/* Sends a request that counts as synchronisation for runtime/order.h. */
void service_send(int process, enum service_kind kind, const void *bytes, size_t length);

#endif
