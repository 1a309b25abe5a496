/* SPDX-License-Identifier: BSD-3-Clause */
/* The workload and the model for mailboxes. Three patterns can be checked under any fault:
 * - Own: a task uses a private name, one request at a time, so each answer is predictable.
 * - Bag: all tasks put into and take from one class. Each item comes out once.
 * - Await: tasks wait for entries that others put later. */
#ifndef SIM_MBOX_H
#define SIM_MBOX_H

#include "sim/task.h"

enum sim_mbox_what {
    SIM_MBOX_OWN_PUT, SIM_MBOX_OWN_GET, SIM_MBOX_OWN_DELETE,
    SIM_MBOX_BAG_PUT, SIM_MBOX_BAG_TAKE,
    SIM_MBOX_AWAIT, SIM_MBOX_FULFIL, /* of the name |number| */
    SIM_MBOX_WHATS
};

/* Sends a request; a put has |size_bytes|. Returns -1 if the task cannot send it now. */
int sim_mbox_ask(struct sim_task *task, enum sim_mbox_what what, uint32_t number,
                 uint32_t size_bytes);
/* Checks the answer and returns true if |wait| is a request of this module. */
bool sim_mbox_answered(struct sim_task *task, int wait, const struct message *message);
/* Has |task| put all awaited names. */
void sim_mbox_fulfil_all(struct sim_task *task);
/* Has |task| take all items. sim_mbox_check_bag() then checks that none is missing. */
void sim_mbox_empty_bag(struct sim_task *task);
void sim_mbox_check_bag(struct sim_world *world);

/* The model, a part of struct sim_promises. */
struct sim_mboxes {
    struct map requests;  /* (tid, wait) -> struct request */
    struct map own;       /* tid -> struct own */
    struct map items;     /* number of an item of the bag -> struct item */
    struct map awaited;   /* number of a name -> itself */
    uint64_t items_put, items_taken, asked, answered;
    uint64_t last_item;
    uint32_t emptying;    /* the task that takes until the bag is empty */
};

void sim_mboxes_init(struct sim_mboxes *mboxes);
void sim_mboxes_fini(struct sim_mboxes *mboxes);

#endif
