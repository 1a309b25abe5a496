/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The rule for the folder of a run (pvm-files(7)), and the warnings about it.
 *
 * A host that sees this very folder needs nothing. Any other runs its jobs in a copy, also if it
 * has a folder of that name, and gets an upload to its mirror (run/mirror/upload.h). RECORD_CHECK
 * follows, and only then does the worker start jobs.
 *
 * The inventory is made when the first host needs it, so a shared folder costs nothing. It is made
 * anew for a later host if one of its files has changed, since their old content is gone. The
 * controller of a detached run finds it among the unpacked files, once the user's computer has put
 * the folder into the journal (runs/verbs/packer.h).
 *
 * A host that joins an attached run also gets the user's new files, and waits for those that a job
 * on this computer may still be writing.
 */
#ifndef RUN_CONTROLLER_HOST_FOLDERS_H
#define RUN_CONTROLLER_HOST_FOLDERS_H

#include "run/plan/renewal.h"
#include "run/plan/run_outside.h"
#include "run/plan/snapshot.h"
#include "run/mirror/hashing.h"
#include "run/protocol/display.h"
#include "run/protocol/job.h"

/* How a detached run supplies its folder. */
struct folder_supplier {
    struct file_source files;
    void (*read)(void *context, struct strbuf *inventory); /* with the context of |files| */
    struct strbuf *progress; /* gets the latest line about a long transfer */
};

struct host_folders {
    struct snapshot snapshot; /* the caller keeps its times current */
    struct display *display;
    struct renewal copies; /* its inventory is empty while there is none */
    struct outside_editions outside;
    struct folder_supplier supplier;
    struct strbuf listed; /* the next inventory, while |hashing| is at work on it */
    struct hashing hashing;
    bool is_fresh;          /* the inventory was made for the hosts that are decided in this turn */
    struct map followed;    /* os/inventory.h */
    struct strbuf progress; /* the line about the transfers of this turn */
    struct transfer_timer timer;
    bool has_long_transfer; /* that is under way, and was told; nothing is to wait for its hosts */
    size_t key_count;       /* of os/ssh_keys.h, at the last look */
    bool is_outdated;       /* the inventory is to be read or made anew */
    bool is_late;           /* set by a detached run: the inventory cannot come just now */
    bool has_jobs_here, has_jobs_away, has_jobs_in_copy; /* so far */
    uint64_t copy_count;   /* of the trees that were made without reflinks */
    struct map opened;     /* path_key() of the names of each RECORD_OPENED */
    struct strbuf awaited; /* snapshot_list_unfinished(), while late hosts wait */
    uint64_t awaited_us;   /* since 1970, of that list */
    bool has_told_wait, has_announced;
    bool has_first_hosts;       /* those with which the run has started are at work */
    struct strbuf newly_opened; /* word list of the same names; a detached run takes them away */
    bool has_new_warning;       /* since the last host_folders_tell() */
};

void host_folders_init(struct host_folders *folders, const struct plan *plan,
                       struct display *display);
/* Sets the case of |site|, and its remark. Returns false if it must wait for the inventory. */
bool host_folders_decide(struct host_folders *folders, struct site *site);
/* Sends the files that |job| names, if |site| lacks them or its copy has them otherwise. 0, or -1
 * with |problem|. */
int host_folders_renew(struct host_folders *folders, struct site *site, const struct binding *job,
                       struct strbuf *problem);
/* Takes a RECORD_MIRROR. Returns true if |site| is to be decided and to get its inventory again, or
 * has declined it with a |shortage|. Sets |problem| if it can get no copy. */
bool host_folders_take(struct host_folders *folders, struct site *site, const struct record *record,
                       struct strbuf *problem);
/* Adds a slice of its upload to the batch of |site|. Returns true if more can follow at once. */
bool host_folders_upload(struct host_folders *folders, struct site *site, struct strbuf *error);
/* Takes a RECORD_OUTSIDE, as run_outside_answer() does. */
void host_folders_take_wish(struct host_folders *folders, struct site *site,
                            const struct record *wish, bool is_current);
/* The body of a RECORD_OPENED. */
void host_folders_take_opened(struct host_folders *folders, const struct record *record);
/* In each turn, after the hosts are decided; the inventory |is_awaited| if one must wait. Calls
 * host_folders_tell(), and returns when the next turn is due. */
uint64_t host_folders_review(struct host_folders *folders, bool expects_workers, bool is_awaited);
/* Warns if the user has kept |site| from getting a copy. */
void host_folders_note(struct host_folders *folders, struct site *site);
/* Prints the new warnings, unless they |may_wait| for further hosts. */
void host_folders_tell(struct host_folders *folders, bool may_wait);
void host_folders_fini(struct host_folders *folders);
/* For --dry-run, which asks no host: prints what a host without the folder would get. */
void host_folders_show(const struct plan *plan, struct display *display);

#endif
