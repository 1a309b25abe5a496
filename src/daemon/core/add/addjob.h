/* SPDX-License-Identifier: BSD-3-Clause */
/* The master's record of a request to add hosts: a job with one item for each host. Several jobs
 * may run at a time. This file builds and frees them; core/add/add.h runs them. A job owns its
 * items and their strings. */
#ifndef CORE_ADD_ADDJOB_H
#define CORE_ADD_ADDJOB_H

#include "core/add/add.h"

enum add_state {
    ADD_NEW,
    ADD_RESOLVING, /* waits for EVENT_RESOLVED */
    ADD_STARTING,  /* waits for EVENT_HOST_STARTED, or for the token's use */
    ADD_WELCOMED,  /* DM_WELCOME is sent */
    ADD_READY,     /* DM_READY has arrived */
    ADD_PROPOSED,  /* CMD_HOSTS_ADD is proposed */
    ADD_DONE,      /* it became a host, or was one before */
    ADD_FAILED,
    ADD_STATES
};

struct add_item {
    struct add_job *job;
    enum add_state state;
    struct host_spec spec;
    char name[HOST_NAME_BYTES_MAX + 1]; /* for the host table */
    size_t asked;                       /* index of its name in the request */
    int32_t status;                     /* an error, or 0 */
    const char *error;
    enum reason_code code;              /* of |error|, or else of |occupant| */
    const char *occupant;               /* describes the daemon beside which it starts */
    unsigned beside;                    /* N of its id=beside-N; 0 = no occupant */
    const char *failed_step;            /* core/add/add_progress.h */
    uint64_t ticket;
    uint64_t epoch;
    uint64_t token;                     /* peer id of its join token; 0 = none */
    uint32_t hoster;                    /* tid of the hoster that starts it; 0 = none */
    const char *command;                /* for the hoster; NULL = not known yet */
    uint32_t service_msg;               /* id of the message to the hoster; 0 = not sent */
    uint32_t host_tid;                  /* identifies the host in that message */
    bool is_peer;                       /* the mesh knows it */
    bool awaits_link;                   /* |timer| is the short one for its first packet */
    /* core/add/identify.h sets these. */
    struct host_login login;
    uint64_t account;                   /* a hash of its user and port */
    const char *twins, *record;
    bool is_looked_up;                  /* it may still wait for earlier lines with its name */
    bool is_named;                      /* |name| is final, and no other host may take it */
    bool is_own;                        /* its address and account are the master's */
    bool is_indirect;                   /* its login's address may be that of another computer */
    bool is_root, may_share, has_proxy; /* for struct host_start */
    const char *lookup_error;           /* NULL if the lookup has succeeded */
    struct wire_address_list addresses; /* resolved; later also those that its daemon reports */
    struct wire_address_list resolved;
    struct version version;             /* that came under its token */
    const char *arch;
    uint32_t signature;
    struct wire_key public_key;
    struct timer timer;                 /* TIMER_ADD */
};

enum add_kind { ADD_ASKED, ADD_HOSTFILE, ADD_REJOIN };

struct add_job {
    struct list link;              /* in node->adding.jobs */
    enum add_kind kind;
    struct command_id id;          /* ADD_ASKED: the request */
    struct asker asker;            /* ADD_HOSTFILE: the requester; zero for the founder's file */
    const char *file_name;         /* ADD_HOSTFILE */
    int32_t added_count;
    struct arena arena;
    struct add_item *items;
    size_t count;
    size_t capacity;
    size_t asked_count;            /* names in the request */
    uint32_t local_last;           /* last suffix tried for the name of a local host */
    bool is_begun;                 /* the list of items is complete */
    bool is_due;                   /* propose the ready hosts without waiting for the rest */
    bool is_proposed;
    uint64_t index;                /* of the command, 0 = none was needed */
    uint64_t term;                 /* in which it was proposed */
};

#define ADD_JOBS_EACH(job, node) LIST_EACH_ENTRY(struct add_job, job, &(node)->adding.jobs, link)
#define ADD_JOB_OF(pos) LIST_ENTRY(pos, struct add_job, link)
/* Walks the items of all jobs. No job may be freed meanwhile. */
#define ADD_ITEMS_EACH(item, node)                                                                \
    for (struct add_item *item = NULL; (item = add_item_next(node, item));)

/* The item after |item|, or the first after NULL; NULL at the end. */
struct add_item *add_item_next(const struct node *node, struct add_item *item);

static inline bool add_item_is_over(const struct add_item *item)
{
    return item->state == ADD_DONE || item->state == ADD_FAILED;
}

/* Adds an empty job to the node. |id| may be NULL. Returns NULL without memory. */
struct add_job *addjob_create(struct node *node, enum add_kind kind, const struct command_id *id);
/* Append the items for one name: several for local:N, a failed one for an invalid or duplicate
 * name. Call before add_begin(). Both return 0, or -1 without memory. */
int addjob_add_name(struct node *node, struct add_job *job, const char *text);
int addjob_add_spec(struct node *node, struct add_job *job, const struct host_spec *spec);
/* True if a host of this name exists or is being added. |except| may be NULL. */
bool addjob_name_is_taken(const struct node *node, const char *name, const struct add_item *except);
/* One result for each requested name: 1 with its first ready host, else its first error. Allocates
 * in |arena|; NULL without memory. */
const struct wire_added *addjob_results(const struct add_job *job, struct arena *arena);
void addjob_destroy(struct node *node, struct add_job *job);

void addjobs_init(struct node *node);
void addjobs_fini(struct node *node);
bool addjobs_are_idle(const struct node *node);
/* Appends the names of the hosts that are being added, between blanks. */
void addjob_list_open(const struct node *node, struct strbuf *names);
/* Appends the topic "added" (core/add/add_progress.h): ended jobs, then open ones. */
void addjobs_report(const struct node *node, struct strbuf *report);

#endif
