/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The exchange between `pvm PROGRAM`, the owner, and the daemons of its tasks. The owner describes
 * its process in the record of its spawn (wire/caller.h), and its first tasks pass that description
 * on to their descendants. All else goes by ordinary messages, which keep their order with output.
 *
 * Fields are in the default encoding; a u64 is two words. Daemons send output messages (pvmproto.h)
 * with OWNER_TAG. Each begins with int tid and int operation, and has more fields than usual:
 *
 *   TO_NEW       int parent, int sends_output, u64 ticket, string compute_node,
 *                int is_replacement, int index (-1 unless it is or replaces a first task)
 *   a count      byte data[count], int stream (1 or 2)
 *   TO_EOF       int wait_status, int was_lost_with_node, int has_called_pvm_exit. If Slurm has cut
 *                the task, any sink gets these, and int cause, int is_warning, int is_first, string
 *                text: pool/taken.h
 *   OWNER_TAKEN  none: the task's pipe has taken a piece of input
 *   OWNER_MET    int other_tid, int other_owner, string group: both tasks are in that group
 *   OWNER_HALTS  none: the task gets SIGTERM, because the virtual machine halts
 *   OWNER_FLUSHED  none: the task commits, so a replacement may not repeat its output up to here
 *   OWNER_WHOLE  int team, int era, int version, int is_first, int size, int tids[size], string
 *                name, string reason: the task's team has formed or recovered (wire/team.h). One
 *                member of each host is named, before any of them ends.
 *
 * The daemon that spawns the replacement of a team's member may lose its own members meanwhile. So
 * it sends this first with 1, and with -1 after a failure or the TO_SPAWN of the task:
 *
 *   OWNER_TAG_REPLACING  int change
 *
 * An owner sends the following only to a daemon whose TO_NEW was that long:
 *
 *   OWNER_TAG_INPUT   u64 ticket, int piece_number, int count, byte data[count]; 0 bytes = the end
 *   OWNER_TAG_SIGNAL  int signal, for the process groups of all its tasks there
 *   OWNER_TAG_DONE    none: it has all output of its team (core/messages/rescue.h)
 *
 * Its own daemon gets this after each checkpoint, for the reports on teams:
 *
 *   OWNER_TAG_STORED  int member
 *
 * A member that must not go on (libgpvm/checkpoint.h) says so itself, in the context 0:
 *
 *   OWNER_TAG_STOPPED  byte reason[OWNER_REASON_BYTES], int code (wire/reason.h)
 *
 * When an owned task joins a group, the daemons look for the first other member that has an owner:
 *
 *   OWNER_TAG_MEET    string group, int new_tid, int new_owner, int next_seat, int tid_in_seat
 *
 * For a task without an owner, new_owner is 0, and only the first other member is asked. Its daemon
 * then asks whether its owner was killed, with OWNER_NO_SEAT and that owner's tid.
 *
 * A task is passive if it has no thread, child or alarm that could end its wait. An owner asks by
 * a TC_NOOP with the word OWNER_TAG_PASSIVE, and gets 1 or 0 with that tag.
 */
#ifndef BASE_OWNER_H
#define BASE_OWNER_H

#include <stdbool.h>

#define OWNER_VARIABLE "PVMOWNER"

enum {
    OWNER_TAG = -0x50000001, /* TO_STATUS_LAST */
    OWNER_TAG_INPUT = -0x7ffbff00,
    OWNER_TAG_SIGNAL,
    OWNER_TAG_MEET,
    OWNER_TAG_PASSIVE,
    OWNER_TAG_DONE,
    OWNER_TAG_REPLACING,
    OWNER_TAG_STORED,
    OWNER_TAG_STOPPED = 1,
    OWNER_TAKEN = -3,
    OWNER_MET = -4,
    OWNER_HALTS = -5,
    OWNER_WHOLE = -6,
    OWNER_FLUSHED = -7,
    OWNER_NO_SEAT = 0x7fffffff,
    OWNER_PIECE_BYTES = 60 * 1024, /* of input or output in one message */
    OWNER_PIECES_MAX = 8,          /* of input that are not yet taken */
    OWNER_REASON_BYTES = 1024,
    OWNER_WORD_BYTES = 2048 /* of the name of its computer */
};

/* True if the process is, or descends from, one of several tasks that PVM_INDEX numbers. The first
 * such process to enrol becomes that task. |variable| is getenv(). */
bool owner_is_one_of_several(char *(*variable)(const char *name));

#endif
