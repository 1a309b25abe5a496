/* SPDX-License-Identifier: BSD-3-Clause */
/* The uses of each path by the tasks of a launcher, according to the reports of all sites
 * (run/copies/site_report.h). Site 0 is the service's computer, and any other has the number of its
 * copy. Place 0 is the user's directory itself. */
#ifndef RUN_COPIES_USAGE_H
#define RUN_COPIES_USAGE_H

#include "run/copies/site_report.h"

struct used_path {
    struct path_use *uses; /* at most one for each site */
    uint32_t **clocks;     /* the memory of their moments' clocks */
    size_t count, capacity, clocks_capacity;
    /* For run/copies/sharing.h. */
    uint64_t suspected_us; /* since when it has had a conflict; 0 = it has none */
    uint32_t suspected_site, suspected_tick;
    struct strbuf verdict;
    bool is_told;
    char told_use; /* how sharing_answer_uses() has last named it, or 0 */
    char name[];
};

/* Begins as zeros. */
struct usage {
    struct map paths; /* by path_key() */
    struct map made;  /* the same for absolute names: new directories, and the paths below them */
    bool has_news;    /* the caller clears it */
};

/* Takes the |items| that follow the head of |report|. Its site works in |place|. */
void usage_take(struct usage *usage, const struct site_report *report, uint32_t place,
                struct rd items);
/* Notes a change in |place| that its records may lack. |site| works there. */
void usage_note_change(struct usage *usage, const char *name, uint32_t site, uint32_t place,
                       const struct path_state *state);
/* Adds it if necessary. */
struct used_path *usage_path(struct usage *usage, const char *name);
/* nullptr if no site has used it. */
struct used_path *usage_find(const struct usage *usage, const char *name);

#endif
