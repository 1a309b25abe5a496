/* SPDX-License-Identifier: BSD-3-Clause */
/* The life of a record of base/open_record.h. A worker keeps one for each slot, and empties it
 * between jobs. The service or an agent keeps one for the tasks of its computer, whose entries join
 * it by its key. */
#ifndef RUN_WATCH_WATCH_H
#define RUN_WATCH_WATCH_H

#include "base/open_record.h"
#include "os/spawn.h"
#include "run/util/file.h"

/* Begins as zeros, with which all functions but watch_open() and watch_join() do nothing. */
struct watch {
    struct open_record *record; /* watch_empty() may replace it */
    char path[PATH_BYTES];
    size_t mapped_bytes;
    bool is_maker;
    /* For the words and variables of the last watch_attach(). */
    void *room;
    char **variables;
    struct strbuf sanitizer;
};

struct watch_plan {
    const char *directory;     /* in which the programs work */
    const char *seen;          /* the path at which they see it, with --same-path; or nullptr */
    const char *key;           /* for watch_join(); nullptr if nobody joins */
    uint32_t site, site_count; /* 0 for jobs, which need no order */
    bool only_signs_in;        /* programs are not watched */
};

/* False on systems without a recorder. A record there stays empty, and watch_attach() gives it
 * OPEN_GAP_NO_SYSTEM. */
bool watch_is_supported(void);

/* Later records name the recorder of another installation, which the programs will see: its pvm-run
 * and the directory of its libraries. */
void watch_use_recorder(const char *program, const char *libraries);

/* Returns 0, EEXIST if another process on this computer has made the record of that key, or another
 * errno value if no temporary directory has room for it. */
int watch_open(struct watch *watch, const struct watch_plan *plan);
/* For another process than the maker. Returns false if there is no record with that key. */
bool watch_join(struct watch *watch, const char *key);
/* The maker also removes the file. Programs that still run go on undisturbed. */
void watch_close(struct watch *watch);

/* Changes the |path|, |argv| and |environment| of |plan|, so that the program and all that it
 * starts are watched, or else notes the gap. It also reads |directory|. The new values last until
 * the next call with |watch|, and also suit execve(). A file that cannot be executed fails as it
 * would have. */
void watch_attach(struct watch *watch, struct spawn_plan *plan);

/* Returns the record, after adding what the programs could not tell: writes that bypassed the
 * recorder, and the loss of its file. Call it before each pass over the entries, also while
 * programs run. Returns nullptr if |watch| is not open. */
const struct open_record *watch_read(struct watch *watch);

/* Begins the next job, which works in |directory| and sees it at |seen|, as in struct watch_plan.
 * Processes of earlier jobs run on unrecorded. Returns 0, or an errno value as watch_open()
 * does; |watch| is then closed. */
int watch_empty(struct watch *watch, const char *directory, const char *seen);

/* Appends the cause of |gap| as a clause, such as "./sim is a setuid program, which cannot be
 * watched". |gap| may be any number, and |program| may be "". */
void watch_explain_gap(uint32_t gap, const char *program, struct strbuf *text);

#endif
