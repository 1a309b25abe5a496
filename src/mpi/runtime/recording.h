/* SPDX-License-Identifier: BSD-3-Clause */
/* Records calls and messages while the Time view of `pvm web` shows this rank.
 *
 * At other times it costs no instruction. The port calls libpvm3 through pointers, which then lead
 * there directly, and the entry points read the word of runtime/turns.h anyway. */
#ifndef RUNTIME_RECORDING_H
#define RUNTIME_RECORDING_H

#include "libpvm/packet.h"

#include <stdatomic.h>

struct packet_calls {
    typeof(pvmi_packet_send) *_Atomic send;
    typeof(pvmi_packet_receive) *_Atomic receive;
    typeof(pvmi_packet_take) *_Atomic take;
};

extern struct packet_calls packet_calls;

/* The function that stands for pvmi_packet_NAME() at present. */
#define PACKET_CALL(name) atomic_load_explicit(&packet_calls.name, memory_order_acquire)

/* |is_message| tells by its tag whether a packet of PORT_MESSAGES is to be recorded. */
void recording_open(bool (*is_message)(int tag));
/* Call it at the end, since the program may unload this library and go on with PVM. */
void recording_close(void);
/* Records the beginning of the call |name|, or with NULL its end. */
void recording_note_call(const char *name);

#endif
