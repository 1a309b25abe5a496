/* SPDX-License-Identifier: BSD-3-Clause */
/* The copy of one host or node, as the service knows it: its half of run/protocol/copy_records.h.
 * An order makes it busy until the agent has answered. No call waits for the agent. */
#ifndef RUN_COPIES_HOST_COPY_H
#define RUN_COPIES_HOST_COPY_H

#include "run/copies/arrivals.h"
#include "run/copies/hub.h"
#include "run/files/outside_files.h"
#include "run/mirror/upload.h"
#include "run/protocol/copy_records.h"

struct copy_waiter {
    int tid;
    struct copy_wish wish;
};

/* Where the changes of a recall wait under --checkpoints. */
enum pending { PENDING_NONE, PENDING_ON_HOST, PENDING_HERE };

struct host_copy {
    struct hub *hub;
    uint32_t number;               /* from 1 */
    int tid, host_tid;             /* of its agent and of its daemon */
    uint64_t computer;             /* of a node that has it alone; else 0 */
    const struct host_copy *outer; /* the copy in which that node works, or nullptr */
    char host[256];
    struct sender sender;
    struct mirror_upload upload;
    struct strbuf offers;   /* run/files/outside_files.h */
    unsigned listing_count; /* of the folder, for the present order */
    struct arrivals arrivals;
    struct site_report report; /* the latest */
    unsigned awaited_reports;
    struct strbuf unfit;              /* word list: the last FOLDER_UNFIT */
    uint64_t listed_us;               /* for the copy, since 1970 */
    struct strbuf shared;             /* the directory in which its agent needs no copy */
    struct strbuf place;              /* of the copy, once it is made */
    struct strbuf failure;            /* stays until the end */
    struct map waiters;               /* by tid: struct copy_waiter */
    uint64_t user_count, ended_count; /* COPY_USER, COPY_ENDED */
    unsigned recall_flags;
    enum pending pending;
    bool is_damaged; /* by COPY_RECALLED */
    bool is_busy;
    bool is_bare;       /* it has only the named files */
    bool is_waived;     /* |shared| is that of wd= */
    bool has_same_path; /* its tasks must see it at the user's path */
    bool is_served;     /* under --share, the other hosts mount it */
    bool is_mount;      /* its host does that, and the copy has only the files of --per-host */
    pid_t anchor;       /* run/protocol/shared_mount.h */
    bool is_discarded;
    bool is_entered, has_unwatched;
    bool has_changed; /* COPY_CHANGED */
    bool has_refused; /* a task whose launcher does not watch it, for its |failure| */
    bool is_closing;  /* it takes no more tasks */
    bool is_home;     /* its last recall is over, or a sync has settled its loss */
    bool has_ended;   /* its agent */
};

/* True if it is made, and its agent takes orders. */
bool host_copy_is_open(const struct host_copy *copy);
/* Sites with the same number see the same files. That of the user's folder is 0. */
uint32_t host_copy_place(const struct host_copy *copy);
/* Sends what the host lacks of the files from outside the directory, or has in an old version. */
void host_copy_offer_outside(struct host_copy *copy, enum outside_occasion occasion);
/* Sends the present folder, or sets |failure|. */
void host_copy_send_folder(struct host_copy *copy);
/* Ends the upload to a host that has no copy yet. */
void host_copy_abandon(struct host_copy *copy);
/* |flags| are of enum recall_flag. After the last, the agent quits. */
void host_copy_recall(struct host_copy *copy, unsigned flags);
/* Does nothing if it has no site. The tasks' work |has_ended| as for witness_testify(). */
void host_copy_ask_report(struct host_copy *copy, bool has_ended);
/* Work has failed there. The hints go into the answer. */
void host_copy_ask_cause(struct host_copy *copy);
/* Ends its agent. The changes that the copy holds never come back. */
void host_copy_discard(struct host_copy *copy);
/* Brings its last files and report, and lets its agent quit. */
void host_copy_close(struct host_copy *copy);
/* For COPY_SEND_HELD and COPY_QUIT. */
void host_copy_order(struct host_copy *copy, int type);
/* Stores the changes that are PENDING_HERE. */
void host_copy_store_pending(struct host_copy *copy);
void host_copy_take(struct host_copy *copy, const struct record *record);
void host_copy_take_end(struct host_copy *copy);
/* Answers the waiters if it can, and sends what is ready. */
void host_copy_advance(struct host_copy *copy);

#endif
