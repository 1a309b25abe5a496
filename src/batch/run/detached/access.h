/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A user's way to a detached run: to its controller if it has one, else to its best journal. It
 * asks this computer first, and then the hosts of the card (run/detached/visit.h). When the run
 * moves, it looks again. Calls return 0, or -1 with |error| set.
 */
#ifndef RUN_ACCESS_H
#define RUN_ACCESS_H

#include "run/detached/line.h"
#include "run/journal/request.h"

struct access_point {
    struct line *line;
    uint64_t number;
    char host[CARD_HOST_BYTES]; /* "" = this computer */
};

struct access {
    /* Set by the caller. */
    const char *name;
    uint64_t id; /* 0 = the latest run of the name, until one is found */
    struct strbuf *error;
    bool is_local;     /* no other host is visited */
    bool is_patient;   /* a run that cannot get a controller is awaited */
    bool wants_stored; /* the journals are read even if the card is in a machine */

    struct line near, far;
    struct access_point *points;
    size_t count, capacity;
    size_t best;
    struct found found;    /* there */
    struct strbuf sources; /* word list: the hosts whose journals were seen */
    struct strbuf answer;
};

/* Finds the run, and notes its card on this computer. After a failure |found| may have a card. */
int access_find(struct access *access);
void access_close(struct access *access);
/* Asks the same point for the run's state again. */
int access_refresh(struct access *access);
/* Sends the |request|, and frees it. |answer| is valid until the next call. */
int access_ask(struct access *access, struct strbuf *request, struct record *answer);
/* Appends records to the journal, and waits until they are safe. The context is the access. */
int access_append(void *context, struct rd records);
/* The same for one record. */
int access_order(struct access *access, enum journal_type type, uint64_t number, const char *text);
/* Gives a writer that is out of reach some seconds to end. With |halts| its daemons are halted
 * first, if they wait for a majority. */
int access_outwait(struct access *access, bool halts);
/* Removes the run's folder on all hosts that were reached. */
void access_erase(struct access *access);
/* The host with the journal that is read. */
const char *access_host(const struct access *access);
/* A holder of the card whose journal was not seen, and so may be newer; or NULL. */
const char *access_missing(const struct access *access);
/* The same among all other computers that ever had a copy, by the |catalog|. */
const char *access_missing_copy(const struct access *access, const struct catalog *catalog);

#endif
