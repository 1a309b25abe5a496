/* SPDX-License-Identifier: BSD-3-Clause */
/* Finds a detached run and sends it the user's requests: to its controller if it has one, else to
 * its best journal. It asks this computer first, and then the hosts of the locator
 * (runs/query/remote_query.h). When the run moves, it looks again. Calls return 0, or -1 with
 * |error| set; they also fail if |error| has a text before. */
#ifndef RUNS_QUERY_RUN_CLIENT_H
#define RUNS_QUERY_RUN_CLIENT_H

#include "runs/journal/request.h"
#include "runs/query/child_channel.h"
#include "runs/query/remote_query.h"

/* A query server, on this computer or behind a query task. */
struct query_endpoint {
    struct child_channel *child;
    uint64_t number; /* of its records in that channel: the tid of its query task, or 0 */
    char host[LOCATOR_HOST_BYTES]; /* "" = this computer */
    bool has_ended;                /* its query task; that is told only once */
    /* As in struct found. */
    enum daemon_state daemon;
    struct strbuf table, voters;
    bool has_rebooted;
    /* The computer that has the run, if this one only shares its name and home; else "". */
    char elsewhere[LOCATOR_HOST_BYTES];
};

struct run_client {
    /* Set by the caller. */
    const char *name;
    uint64_t id;       /* 0 = the latest run of the name, until one is found */
    bool is_local;     /* no other host is visited */
    bool is_patient;   /* a run that cannot get a controller is awaited */
    bool wants_stored; /* the journals are read even if the locator is in a machine */
    /* May be NULL. Is called when the run is found without a controller, and may give it one. */
    void (*recover)(void *context, struct strbuf *error);
    void *context;
    /* May be NULL. Starts a controller for an append, if the last one has ended with its jobs. */
    void (*relaunch)(struct run_client *client, struct strbuf *error);

    struct child_channel near, far; /* to the query server of this computer; to the visitor */
    struct query_endpoint *endpoints;
    size_t count, capacity;
    size_t best;           /* the endpoint with the controller, or else with the best journal */
    struct found found;    /* its answer */
    struct strbuf sources; /* word list: the hosts whose journals were seen */
    struct strbuf answer;
    struct strbuf refused;  /* word list: the hosts to which no further login is tried */
    uint64_t dropped_count; /* set by session.c, from the catalog */
    /* Set by launch.c, from the daemon on this computer. */
    bool outlives_logout, is_mobile;
    char logout_warning[512]; /* "" if the user has seen it */
};

/* Finds the run, and notes its locator on this computer. After a failure |found| may have a
 * locator. */
int run_client_find(struct run_client *client, struct strbuf *error);
void run_client_close(struct run_client *client);
/* For requests about no single run: makes the first endpoint on this computer, and one on each host
 * of |visit| that can be reached. */
void run_client_visit(struct run_client *client, const struct remote_visit *visit,
                      struct strbuf *error);
/* Sends |request| to one endpoint. False without an answer, which is valid until the next call. */
bool run_client_exchange(struct run_client *client, size_t index, const struct strbuf *request,
                         struct record *answer, struct strbuf *error);
/* The same for a request without a body. */
bool run_client_request(struct run_client *client, size_t index, enum request_type type,
                        uint64_t number, struct record *answer, struct strbuf *error);
/* True if the run was found with a controller. */
bool run_client_is_live(const struct run_client *client);
/* True if a virtual machine of another protocol still writes the journal. That can be read, but the
 * run takes no requests. */
bool run_client_is_foreign(const struct run_client *client);
/* Appends what the user can do with such a run. */
void run_client_explain_foreign(const struct run_client *client, struct strbuf *text);
/* Asks all endpoints for the run's state again, without new logins. */
void run_client_probe(struct run_client *client, struct strbuf *error);
/* True if the run's daemon on this computer waits for a majority. */
bool run_client_is_cut_off(const struct run_client *client);
/* Asks the best endpoint for the run's state again. */
int run_client_refresh(struct run_client *client, struct strbuf *error);
/* Sends the |request|, and frees it. |answer| is valid until the next call. */
int run_client_ask(struct run_client *client, struct strbuf *request, struct record *answer,
                   struct strbuf *error);
/* Appends records to the journal, and waits until they are safe. */
int run_client_append(struct run_client *client, struct rd records, struct strbuf *error);
/* The same for one record. */
int run_client_order(struct run_client *client, enum journal_type type, uint64_t number,
                     const char *text, struct strbuf *error);
/* Gives a writer that is out of reach some seconds to end. With |halts| the run's daemons are
 * halted first, if they wait for a majority, and a journal is freed from the lock of a computer
 * that cannot be reached. */
int run_client_outwait(struct run_client *client, bool halts, struct strbuf *error);
/* Sends a request without a body to all hosts that were reached, and last to this computer. */
void run_client_tell_all(struct run_client *client, enum request_type type, struct strbuf *error);
/* The host with the journal that is read. */
const char *run_client_host(const struct run_client *client);
/* A computer that may still have the run, and that only the user's action can bring within reach:
 * it has refused the login, or hides behind a name that leads to another. Else NULL. */
const char *run_client_unreached(const struct run_client *client);
/* Appends that the run may still run on |host|, and the remedy. */
void run_client_explain_missing(const struct run_client *client, const char *host,
                                struct strbuf *text);
/* That computer, or a holder of the locator whose journal is unseen and may be newer; or NULL. */
const char *run_client_missing(const struct run_client *client);
/* The same among all other computers that ever had a copy, by the |catalog|. */
const char *run_client_missing_copy(const struct run_client *client, const struct catalog *catalog);

#endif
