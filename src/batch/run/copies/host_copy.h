/* SPDX-License-Identifier: BSD-3-Clause */
/* The copy of one host or node, as the service knows it: its half of run/protocol/copy_records.h.
 * An order makes it busy until the agent has answered. No call waits for the agent. */
#ifndef RUN_COPIES_HOST_COPY_H
#define RUN_COPIES_HOST_COPY_H

#include "run/copies/arrivals.h"
#include "run/copies/site.h"
#include "run/files/read_only.h"
#include "run/mirror/upload.h"
#include "run/protocol/copy_records.h"

/* The service's state, as far as the copies need it. */
struct hub {
    int tid; /* of the service */
    struct folder_address address;
    struct read_only read_only;
    struct strbuf greeting; /* body of COPY_BEGIN */
    struct origin origin;
    bool watches_copies;  /* --watch */
    bool has_told_change; /* --warned */
    bool is_detached;     /* --detached */
    bool has_used_copy;   /* a task has worked in one */
    uint64_t read_us;     /* FOLDER_READ */
    struct strbuf answer; /* word list: for the launcher's present request */
    struct map answered;  /* path_key() of its words */
    /* For --tasks. */
    uint64_t task_count;
    struct strbuf per_host; /* word list: the patterns of that option */
    char host[256];
    struct site_plan plan; /* of the service's own site */
    struct site site;
    struct site_report report;
};

struct copy_waiter {
    int tid;
    struct copy_wish wish;
};

/* Where the changes of a recall wait under --checkpoints. */
enum pending { PENDING_NONE, PENDING_ON_HOST, PENDING_HERE };

struct host_copy {
    struct hub *hub;
    int tid, host_tid; /* of its agent and of its daemon */
    uint64_t computer; /* of a node that has it alone; else 0 */
    char host[256];
    struct sender sender;
    struct mirror_upload upload;
    unsigned listing_count; /* of the folder, for the present order */
    struct arrivals arrivals;
    struct site_report report;        /* the latest */
    uint64_t asked_us;                /* for the next one, since 1970 */
    bool awaits_report;               /* it is busy only until then */
    struct strbuf shared;             /* the path at which its agent sees the user's very folder */
    struct strbuf place;              /* of the copy, once it is made */
    struct strbuf failure;            /* stays until the end */
    struct map waiters;               /* by tid: struct copy_waiter */
    uint64_t user_count, ended_count; /* COPY_USER, COPY_ENDED */
    unsigned recall_flags;
    enum pending pending;
    bool is_damaged; /* by COPY_RECALLED */
    bool is_busy;
    bool has_own_folder, is_announced;
    bool is_entered, has_unwatched;
    bool has_changed; /* COPY_CHANGED */
    bool has_refused; /* a task whose launcher does not watch it, for its |failure| */
    bool is_closing;  /* it takes no more tasks */
    bool is_home;     /* its last recall is over, or a sync has settled its loss */
    bool has_ended;   /* its agent */
};

/* Adds a word to the answer, unless that has it. A |host| that is not NULL makes it a pair. */
void hub_answer(struct hub *hub, enum folder_answer code, const char *host, const char *text);

/* True if it is made, and its agent takes orders. */
bool host_copy_is_open(const struct host_copy *copy);
/* Sends the present folder, or sets |failure|. */
void host_copy_send_folder(struct host_copy *copy);
/* Ends the upload to a host that has no copy yet. */
void host_copy_abandon(struct host_copy *copy);
/* |flags| are of enum recall_flag. After the last, the agent quits. */
void host_copy_recall(struct host_copy *copy, unsigned flags);
/* Returns false if the service keeps no records of sites. */
bool host_copy_ask_report(struct host_copy *copy);
/* For COPY_LIST, COPY_SEND_HELD and COPY_QUIT. */
void host_copy_order(struct host_copy *copy, int type);
/* Stores the changes that are PENDING_HERE. */
void host_copy_store_pending(struct host_copy *copy);
void host_copy_take(struct host_copy *copy, const struct record *record);
void host_copy_take_end(struct host_copy *copy);
/* Answers the waiters if it can, and sends what is ready. */
void host_copy_advance(struct host_copy *copy);

#endif
