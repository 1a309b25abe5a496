/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The user's folder, as the service gives it to the copies. It is the working directory.
 *
 * It is read only when a host needs a copy, and anew for each later one.
 */
#ifndef RUN_COPIES_OFFER_H
#define RUN_COPIES_OFFER_H

#include "base/folder_service.h"
#include "os/inventory.h"
#include "run/files/sender.h"

/* Begins as zeros, but for the members up to |named|. */
struct offer {
    const char *folder;                                     /* its real path */
    const char *left_out;                                   /* a prefix of paths, or NULL */
    bool (*tell)(void *context, const struct strbuf *line); /* for hashing_run() */
    void *context;
    bool is_limited;         /* as for `pvm run` without --copy-folder */
    bool may_be_home;        /* else the user's home is refused */
    bool follows_links;      /* os/inventory.h */
    struct strbuf named;     /* word list: the names that a bare copy has */
    struct map followed;     /* os/inventory.h */
    struct strbuf inventory; /* the latest */
    bool is_fresh;           /* it may serve a further copy */
    struct strbuf bare;      /* the same two for run/files/bare_copy.h */
    bool is_bare_fresh;
    struct map base_index, bare_index;
    struct strbuf base;  /* the first since the last sync */
    struct map states;   /* of each file that was listed */
    struct strbuf names; /* word list: all that any copy may have, folders first */
    struct map name_keys, result_keys;
};

/* Makes |inventory| fresh. Returns NULL, or why the folder cannot be sent. */
const char *offer_list(struct offer *offer);
/* The same for |bare|. It has the |named| files, or those that match the patterns |per_host| unless
 * that is nullptr. */
const char *offer_list_bare(struct offer *offer, const struct strbuf *per_host);
/* The next copy needs a new listing. */
void offer_expire(struct offer *offer);
/* Sets |entry| to the file |name| as it was first listed, or returns false. */
bool offer_find(struct offer *offer, const char *name, struct inventory_entry *entry);
/* True for the file to which the user's shell leads the launcher's messages. */
bool offer_is_log(const char *name);
/* True if the user's home is sent, which is without its hidden entries. */
bool offer_holds_home(const struct offer *offer);
/* True if the file |name| was listed in just this state. */
bool offer_has_state(const struct offer *offer, const char *name, const struct stat *status);
/* A task has written |name|. It goes out again, even if .pvmignore lists it. */
void offer_note_name(struct offer *offer, const char *name);
/* The same for a file, which bare copies then get too. */
void offer_note_result(struct offer *offer, const char *name);

/* These append to word lists: the names that a copy may have and the folder lacks; */
void offer_list_gone(const struct offer *offer, struct strbuf *names);
/* the files of |base| that are no longer as listed; */
void offer_list_changed(const struct offer *offer, struct strbuf *names);
/* and the files and empty folders that |base| lacks. */
void offer_list_new(const struct offer *offer, struct strbuf *names);

#endif
