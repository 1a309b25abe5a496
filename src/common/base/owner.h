/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The exchange between `pvm PROGRAM`, the owner, and the daemons of its tasks. They use
 * variables and ordinary messages, so a daemon that knows no owners still starts the tasks.
 *
 * The owner exports these variables. Its first tasks pass all but the last on to their descendants.
 *
 *   PVMOWNER  struct owner
 *   PVMLOGIN  the owner's variables that belong to its host (base/environment.h). Its presence says
 *             that the spawn has brought all others.
 *   PVMFIRST  asks for PVM_INDEX and PVM_COUNT, and with the value "input" for a standard input
 *
 * Daemons send output messages (pvmproto.h) with OWNER_TAG, which have more behind the usual words:
 *
 *   TO_NEW       parent, whether the output comes too, a ticket in two words, the compute node
 *   a count      the bytes, and 1 or 2 for the stream
 *   TO_EOF       the wait status
 *   OWNER_TAKEN  nothing: the task's pipe has taken a piece of input
 *   OWNER_MET    a task of another owner that is in a group with it, that owner, the group
 *   OWNER_HALTS  nothing: the task gets SIGTERM, because the virtual machine halts
 *
 * An owner sends the following only to a daemon whose TO_NEW was that long:
 *
 *   OWNER_TAG_INPUT   a ticket, the piece's number, a count, the bytes; no bytes for the end
 *   OWNER_TAG_SIGNAL  a number, for the process groups of all its tasks there
 *
 * When an owned task joins a group, the daemons look for the first other member that has an owner:
 *
 *   OWNER_TAG_MEET    the group, the new member, its owner, the next seat, the task in that seat
 *
 * A task is passive if it has no thread, child or alarm that could end its wait. An owner asks by
 * a TC_NOOP with the word OWNER_TAG_PASSIVE, and gets 1 or 0 with that tag. Older libraries are
 * silent.
 */
#ifndef BASE_OWNER_H
#define BASE_OWNER_H

#include "base/str.h"

#include <stdbool.h>

#define OWNER_VARIABLE "PVMOWNER"
#define OWNER_LOGIN "PVMLOGIN"
#define OWNER_FIRST "PVMFIRST"

enum {
    OWNER_TAG = -0x50000001, /* TO_STATUS_LAST */
    OWNER_TAG_INPUT = -0x7ffbff00,
    OWNER_TAG_SIGNAL,
    OWNER_TAG_MEET,
    OWNER_TAG_PASSIVE,
    OWNER_TAKEN = -3,
    OWNER_MET = -4,
    OWNER_HALTS = -5,
    OWNER_PIECE_BYTES = 60 * 1024, /* of input or output in one message */
    OWNER_PIECES_MAX = 8,          /* of input that are not yet taken */
    OWNER_WORD_BYTES = 2048
};

/* The words have no blanks. */
struct owner {
    uint32_t tid;
    bool parts_streams; /* its standard output and error are not one file */
    char computer[OWNER_WORD_BYTES];
    char traits[OWNER_WORD_BYTES]; /* system/traits.h */
    const char *directory;
};

void owner_format(struct strbuf *text, const struct owner *owner);
/* Returns false if |text| is NULL or invalid. The directory points into it. */
bool owner_parse(struct owner *owner, const char *text);

/* True if the process is, or descends from, one of several tasks that PVM_INDEX numbers. The first
 * such process to enrol becomes that task. |variable| is getenv(). */
bool owner_is_one_of_several(char *(*variable)(const char *name));

/* Appends |variable|, NAME=value, to the value of PVMLOGIN. */
void owner_login_add(struct strbuf *text, const char *variable);
/* Returns the variable at *|at|, which has *|length| bytes and no NUL, and advances. Returns NULL
 * at the end, or if the rest is invalid. */
const char *owner_login_next(const char **at, size_t *length);

#endif
