/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The card of a detached run says where the run is. While the run has or needs a controller, the
 * card is a mailbox entry. The user's computer and the hosts with a journal also keep it in a file,
 * as they last saw it. Its bytes are those of a journal with one record.
 */
#ifndef DURABLE_CARD_H
#define DURABLE_CARD_H

#include "durable/catalog.h"

enum { CARD_NAME_BYTES = 65, CARD_HOST_BYTES = 256, CARD_TEXT_BYTES = 401 };

struct card {
    uint64_t id; /* the time of the start, in microseconds since 1970 */
    char name[CARD_NAME_BYTES];
    char command[CARD_TEXT_BYTES];
    char machine[CARD_HOST_BYTES]; /* its PVM_VMID */
    char origin[CARD_HOST_BYTES];  /* the host of the user */
    uint64_t term;
    char holders[2][CARD_HOST_BYTES]; /* durable/copies.h: the controller's; the standby's or "" */
    struct strbuf hosts;              /* run/journal/spec.h */
    /* From the catalog. */
    uint64_t total, done, failed, results, fetched;
    bool is_paused, is_stopped;
};

void card_put(struct wr *out, const struct card *card);
/* False if |in| is no card of this version. card_fini() follows either way. */
bool card_read(struct rd in, struct card *card);
void card_fini(struct card *card);
void card_update(struct card *card, const struct catalog *catalog);
bool card_is_over(const struct card *card);
bool card_is_holder(const struct card *card, const char *host);
/* 2 for the user's host, 1 for the further ones on its computer, else 0. */
uint32_t card_burden(const struct card *card, const char *host);
/* Letters, digits, '.', '_' and '-', but first a letter or digit. */
bool card_name_is_valid(const char *name);

#endif
