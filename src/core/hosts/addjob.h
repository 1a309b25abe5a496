/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A request to add hosts that is under way at the master: its hosts, who asked, its answer. There
 * is one of a task at a time (DMN-8), and any number of hostfiles (core/hosts/addfile.h) and of
 * hosts that come back (core/hosts/rejoin.h). What moves it: core/hosts/add.c.
 */
#ifndef CORE_HOSTS_ADDJOB_H
#define CORE_HOSTS_ADDJOB_H

#include "core/hosts/add.h"

enum add_state {
    ADD_NEW,
    ADD_RESOLVING, /* EFFECT_RESOLVE is under way */
    ADD_STARTING,  /* EFFECT_HOST_START is */
    ADD_WELCOMED,  /* its daemon was told who it is; it gets the table */
    ADD_READY,     /* it has the table: the next command makes it a host */
    ADD_PROPOSED,  /* that command is under way */
    ADD_DONE,      /* it became a host, or was one before */
    ADD_FAILED,
    ADD_STATES
};

struct add_item {
    struct add_job *job;
    enum add_state state;
    struct host_spec spec;
    char name[HOST_NAME_BYTES_MAX + 1]; /* as it will stand in the table */
    size_t asked;                  /* which name of the request it came from */
    int32_t status;                /* an error, or 0 */
    const char *error;
    uint64_t ticket;
    uint64_t epoch;
    uint64_t token;                /* the peer that its token is, 0 = none */
    uint32_t hoster;               /* who starts it, 0 = this daemon: core/hosts/hoster.h */
    const char *command;           /* for the hoster; NULL = not known yet */
    uint32_t service_msg;               /* by which the hoster was asked, 0 = it was not */
    uint32_t host_tid;             /* what it is called there */
    bool is_peer;                  /* the mesh knows it */
    bool awaits_link;              /* |timer| is the short one for its first packet */
    struct wire_address_list addresses; /* resolved, then those it named itself */
    const char *arch;
    uint32_t signature;
    struct wire_key public_key;
    struct timer timer;            /* TIMER_ADD */
};

enum add_kind { ADD_ASKED, ADD_HOSTFILE, ADD_REJOIN };

struct add_job {
    struct list link;              /* in node->lead.jobs */
    enum add_kind kind;
    struct command_id id;          /* ADD_ASKED: who */
    struct asker asker;            /* ADD_HOSTFILE: who; nobody for the founder's file */
    const char *file_name;         /* ADD_HOSTFILE */
    int32_t added_count;
    struct arena arena;
    struct add_item *items;
    size_t count;
    size_t capacity;
    size_t asked_count;            /* names in the request */
    uint32_t local_last;           /* of local hosts: numbers up to it are taken */
    bool is_begun;                 /* all items are made */
    bool is_due;                   /* those that are ready wait for the others no longer */
    bool is_proposed;
    uint64_t index;                /* of the command, 0 = none was needed */
    uint64_t term;                 /* in which it was proposed */
};

#define ADD_JOB_OF(pos) LIST_ENTRY(pos, struct add_job, link)

static inline bool add_item_is_over(const struct add_item *item)
{
    return item->state == ADD_DONE || item->state == ADD_FAILED;
}

/* NULL without memory. */
struct add_job *addjob_create(struct node *node, enum add_kind kind, const struct command_id *id);
/* Adds what one name stands for (several hosts for local:N; a failed one when it cannot be). */
int addjob_add_name(struct node *node, struct add_job *job, const char *text);
int addjob_add_spec(struct node *node, struct add_job *job, const struct host_spec *spec);
/* By a host, or by one that is coming. */
bool addjob_name_is_taken(const struct node *node, const char *name);
/* One result for each name asked: of several hosts the first that came (1), else the first error;
 * in |arena|, NULL without memory. */
const struct wire_added *addjob_results(const struct add_job *job, struct arena *arena);
void addjob_destroy(struct node *node, struct add_job *job);

/* In add.c. */
void add_begin(struct node *node, struct add_job *job);
void add_item_begin(struct node *node, struct add_item *item);
/* Has its daemon started, by whoever does that now. */
void add_item_start(struct node *node, struct add_item *item);
void add_item_fail(struct node *node, struct add_item *item, int32_t status, const char *why);

#endif
