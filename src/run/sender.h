/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The controller's way to one worker: records and files go out in the order given, and files are
 * read only as fast as the worker acknowledges them.
 */
#ifndef RUN_SENDER_H
#define RUN_SENDER_H

#include "base/list.h"
#include "run/protocol.h"

struct sender {
    struct strbuf batch; /* ready to be sent; a record put here overtakes the files */
    struct list files;
    uint64_t unacknowledged_bytes;
};

void sender_init(struct sender *sender);
void sender_fini(struct sender *sender);
/* Where to put a record that is to arrive after everything given so far. */
struct strbuf *sender_tail(struct sender *sender);
/* The worker is to store the file |path| as |name|. */
void sender_add_file(struct sender *sender, const char *path, const char *name);
/* Fills |batch| as far as the window allows. */
void sender_fill(struct sender *sender, struct strbuf *error);
/* The size of |path| if it can be sent as |name|; else -1 with |error|. */
int64_t sender_check_file(const char *path, const char *name, struct strbuf *error);

#endif
