/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Sends files from outside the user's directory to a host that lacks them: those of --read-only,
 * and her own plain files that a command names. run/files/outside_places.h is the host's side.
 *
 * Three bodies of RECORD_OUTSIDE follow each other for a job, or with the number 0 for all jobs:
 *
 *   the offer    a RECORD_FILE_BEGIN for each entry, whose number is its size. The role is
 *                FILE_INPUT for --read-only, where a directory comes before its content, and else
 *                FILE_SPARE. The name is absolute, or begins with "~/" or "../". A later offer
 *                begins with a RECORD_RECALL, which has no index; its number is the occasion.
 *   the wish     a RECORD_FILE_BEGIN for each entry that the host wants. Its number is the entry's
 *                index, and its body the name under which the entry is to be sent.
 *   none         behind the files, unless the wish was empty.
 */
#ifndef RUN_FILES_OUTSIDE_FILES_H
#define RUN_FILES_OUTSIDE_FILES_H

#include "run/files/sender.h"

/* The working directory is the user's, or its place below |root|. The lists are word lists. */
struct outside_source {
    const struct strbuf *folders; /* run/util/folder.h */
    const char *home;
    const char *root;              /* of a detached run's files; nullptr on the user's computer */
    const struct strbuf *per_host; /* patterns for what is not sent unasked; may be nullptr */
    const struct strbuf *apart;    /* absolute paths of what travels otherwise; may be nullptr */
    bool omits_home;               /* the host shares it */
    bool omits_neighbours;         /* ../NAME means something else there */
};

enum outside_occasion {
    OUTSIDE_FIRST,
    OUTSIDE_RENEWAL,  /* the host is to replace what it got earlier; results are left out */
    OUTSIDE_TAKEOVER, /* for a host whose wish an earlier controller has left unanswered */
};

/* The paths to offer. Either list may be nullptr. */
struct outside_request {
    const struct strbuf *named;     /* paths of run/files/named_files.h */
    const struct strbuf *read_only; /* the names of run/files/read_only.h */
    enum outside_occasion occasion;
};

/* Appends the absolute paths of the files that an offer would have, for a detached run to store.
 * The named ones are taken as far as they fit into |limit_bytes|. */
void outside_files_list(const struct outside_source *source, struct outside_request request,
                        uint64_t limit_bytes, struct strbuf *paths);
/* Changes when one of the entries of an offer does. */
uint64_t outside_files_stamp(const struct outside_source *source, struct outside_request request);
/* Sends an offer, if there is anything to offer. |offers| begins as zeros, belongs to one host, and
 * keeps those that are not answered yet. */
void outside_files_offer(const struct outside_source *source, struct outside_request request,
                         uint64_t job, struct strbuf *offers, struct sender *sender);
/* Takes the |wish| for the oldest offer. It sends no files unless the job |is_current|.
 * Returns their bytes. */
uint64_t outside_files_answer(const struct outside_source *source, const struct record *wish,
                              bool is_current, struct strbuf *offers, struct sender *sender);

#endif
