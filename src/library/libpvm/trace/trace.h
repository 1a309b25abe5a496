/* SPDX-License-Identifier: BSD-3-Clause */
/* Reports a task's calls to its trace sink, in the record format of PVM 3.4 (API-62, PLG-4, PLG-5).
 *
 * Each public call is a wrapper in traced.c. If its event is off, the wrapper costs one test. Else
 * it brackets the call with pvmi_trace_enter() and pvmi_trace_leave(). Unlike an interposed
 * library, this works in static programs and lets the mask change at run time.
 *
 * An event is on if it is in the task's mask and the sink is another task. That is unknown before
 * enrolment, so an entry record may be deferred to the exit. Depending on its options, a task sends
 * each record at once, sends PvmSelfTraceBuffer bytes at a time, or sends only counts and total
 * times at its end. */
#ifndef LIBPVM_TRACE_H
#define LIBPVM_TRACE_H

#include "base/hints.h"
#include "wire/trace.h"

#include <stdatomic.h>

struct client;

/* One call under way. */
struct trace_call {
    enum trace_event event;
    const struct trace_field *entry; /* must stay valid until pvmi_trace_leave() */
    int64_t entry_us;
    bool is_told;  /* the entry is recorded */
    bool is_inner; /* nested in another call, so not traced */
};

/* Indexed by event. Names with pvmi_ are exported for libgpvm3. */
extern _Atomic unsigned char pvmi_untraced[TRACE_EVENTS];

/* These four need no lock. */
int64_t trace_now_us(void);

static inline bool trace_is_off(enum trace_event event)
{
    return atomic_load_explicit(&pvmi_untraced[event], memory_order_relaxed);
}

void pvmi_trace_enter(struct trace_call *call, enum trace_event event,
                      const struct trace_field *entry);
/* With |exit| NULL there is no exit record. */
void pvmi_trace_leave(struct trace_call *call, const struct trace_field *exit);

/* The remaining calls need the lock. */

/* Takes mask, buffer size and options from the parent, after enrolment. */
void trace_inherit(struct client *client);
/* Recomputes pvmi_untraced after the tid, the sink or the mask has changed. */
void trace_refresh(void);
/* Sends the buffered records and counts. May block. */
void trace_flush(void);
/* Records that a message handler is about to get |mid|. */
void trace_handler(int mid);
/* Sends the active send buffer as a user-defined event (pvm_send() to PVM_TRACE_TID). Always
 * returns 0, because tracing must not make a program fail. */
COLD int trace_user(void);
/* Writes the header of such an event to |mid|. Returns |mid| or an error. */
COLD int trace_user_begin(struct client *client, int mid);
/* Handles a tracer's request, such as TC_SETTRACE, in the active receive buffer. */
void trace_control(struct client *client, int tag);
/* The same for a request of |source| for a window (wire/trace_window.h). */
void trace_window_request(struct client *client, int source);
/* Queues the buffered records of a window for sending. Does not block. */
void trace_window_send(struct client *client);
/* As pvmi_packet_observe_window(). */
void trace_window_observe(void (*observer)(bool is_open));
/* Adds a record of the MPI library if a window is open. |step| is TRACE_ENTRY, TRACE_EXIT or 0. */
void trace_window_record(uint32_t step, int64_t time_us, const struct trace_field *fields);

#endif
