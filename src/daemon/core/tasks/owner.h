/* SPDX-License-Identifier: BSD-3-Clause */
/* The children that belong to a `pvm PROGRAM`, their owner: its first tasks and all their
 * descendants. base/owner.h has the messages.
 *
 * The owner names its tid in the record of its spawn, and descendants inherit that. The
 * daemon of each such child sends the owner the child's start, then its output, then its end. Start
 * and end are sent also if the output goes to another sink.
 *
 * The owner sends its standard input in numbered pieces to the daemon of the first task, which
 * answers each piece when the pipe has taken it. If a piece arrives out of order, the task is
 * killed, so that it never reads wrong input. A signal from the owner goes to the process groups of
 * all its children on the host.
 *
 * An owner may ask that its tasks end with it. Their daemons kill them when its host is removed, or
 * when its daemon says that it was killed. That news may precede a task, whose daemon therefore
 * also asks for it. */
#ifndef CORE_TASKS_OWNER_H
#define CORE_TASKS_OWNER_H

#include "core/messages/service_msg.h"
#include "core/state/state.h"

/* Returns |callers| with stand-ins for the owner's secrets. The copy lasts for this step. */
struct wire_caller_list owner_withhold_secrets(struct node *node, struct wire_caller_list callers);
/* Reads the request for the new |child|, which is number |index| of all hosts' parts. */
void owner_adopt(struct node *node, struct child *child, const struct wire_dm_spawn *spawn,
                 uint32_t index);
/* The owner of a child with |variable|, which is CHECKPOINT_VARIABLE with a value; or 0. */
uint32_t owner_of_marked_child(const struct node *node, const char *variable);
/* True if the output of |child| goes to its owner. */
bool owner_hears(const struct child *child);

void owner_tell_started(struct node *node, const struct child *child);
void owner_tell_output(struct node *node, const struct child *child, const struct event *event);
/* Sends an |operation| of base/owner.h that has no further fields. */
void owner_tell(struct node *node, const struct child *child, int32_t operation);
void owner_tell_ended(struct node *node, const struct child *child, const struct event *event);
/* OWNER_TAG_REPLACING, if the output of a spawn with these |sinks| goes to an owner. */
void owner_tell_replacing(struct node *node, const struct wire_sink_list *sinks, int32_t change);
/* Call before a halt signals the children. */
void owner_tell_halt(struct node *node);
/* The team of |child|, which may be NULL, has become whole. Tells the owner, once for each host.
 * This function and the next return true if output has begun to go to the log
 * (core/messages/rescue.h). */
bool owner_team_is_whole(struct node *node, const struct child *child, const struct team *team,
                         uint32_t seat);
bool owner_host_gone(struct node *node, uint32_t number);
/* EVENT_CHILD_FED. */
event_handler owner_tell_fed;

/* OWNER_TAG_INPUT, OWNER_TAG_SIGNAL. */
service_handler owner_input;
service_handler owner_signal;
/* |tid| has joined the group |name|, or was refused, as by a frozen group. If the group has a task
 * of another owner, both owners are told. */
void owner_joined(struct node *node, const char *name, uint32_t tid);
/* OWNER_TAG_MEET. */
service_handler owner_meet;
/* DM_OWNER. */
peer_handler owner_message;
/* Call for each local task. Ends the input that an owner was giving, and notes if it was killed. */
void owner_task_ended(struct node *node, const struct task *task);
/* True if the last local task with |tid| was an owner, and has ended without pvm_exit(). */
bool owner_was_killed(const struct node *node, uint32_t tid);
/* The inquiry "owned". */
void owner_report_tasks(const struct node *node, struct strbuf *report);

#endif
