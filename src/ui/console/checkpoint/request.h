/* SPDX-License-Identifier: BSD-3-Clause */
/* The options of `pvm PROGRAM` for checkpoints, and the job that they belong to. */
#ifndef CONSOLE_CHECKPOINT_REQUEST_H
#define CONSOLE_CHECKPOINT_REQUEST_H

#include "console/checkpoint/store.h"

/* It begins as zeros. */
struct checkpoint_request {
    const char *folder; /* NULL = no checkpoints */
    const char *every;  /* NULL = the default */
    bool is_forced;
    bool restarts;       /* --restart */
    double every_s;      /* after request_check(); -1 = the default */
    const char *program; /* the caller sets these two for request_describe() */
    char **arguments;
    /* With --copy-folder: makes a request of base/folder_service.h. False with |error| set. */
    bool (*ask_copies)(const char *request, struct strbuf *error);
    /* Brings job_files_take_uses() up to date, or sets |error|. */
    void (*ask_uses)(struct strbuf *error);
    const struct strbuf *returned; /* word list: the names that have come back from the copies */
    const struct strbuf *waived;   /* word list: the hosts whose files do not come back */
    const struct strbuf *per_host; /* word list: the patterns of --per-host */
    /* For --check-restart, which has copies, so that the members wait in each stored commit. */
    int only_commit;         /* no other is stored; 0 = any */
    int first_pause_ms;      /* for which the members wait longer in commit 1 */
    struct strbuf *failures; /* a word list that gets these messages, instead of standard error */
};

/* Returns false after printing what is wrong with the options. |may_rerun|: --restart needs no
 * checkpoint. */
bool request_check(struct checkpoint_request *request, bool may_rerun);

/* Returns true after printing where the last job of |store| still runs. */
bool request_find_earlier_team(const struct checkpoint_store *store);
/* Fills |job| for |size| tasks of the request's command. The daemon describes its program, as it
 * does for a spawn (base/program.h), and |build| gets that description.
 * Returns false after printing why the job must not go on from the checkpoint in |store|. */
bool request_describe(const struct checkpoint_request *request, int size,
                      const struct checkpoint_store *store, struct checkpoint_job *job,
                      struct strbuf *build);

#endif
