/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Decides whether tasks have shared a path between copies of the directory. They have if one site
 * changes it and another uses it in any way, unless that use provably ended earlier. No I/O.
 *
 * The proof is a chain of MPI messages (base/open_record.h), or times whose bounds do not overlap.
 * The exceptions are uses whose outcome is that of one computer: see pvm-files(7).
 */
#ifndef RUN_COPIES_SHARING_RULE_H
#define RUN_COPIES_SHARING_RULE_H

#include "base/open_record.h"
#include "os/digest.h"

/* If MPI's messages leave the order of a look-up and a change open, and they are this close in
 * time, the look-up could have come first on one computer too. */
enum { SHARING_RACE_US = 250 * 1000 };

/* An open_moment, with the bounds of its time on the judge's clock. */
struct use_moment {
    uint32_t tick; /* 0 = never */
    int64_t earliest_us, latest_us;
    const uint32_t *clock; /* nullptr if it has none */
};

enum path_kind { PATH_UNKNOWN, PATH_ABSENT, PATH_FILE, PATH_DIRECTORY, PATH_OTHER };

struct path_state {
    enum path_kind kind;
    uint32_t permissions;
    uint64_t size_bytes;
    struct digest digest; /* may be unknown */
};

/* One site's use of a path. A change that the record lacks has flags, but no moments. */
struct path_use {
    uint32_t site, site_count;
    uint32_t place; /* sites with the same number see the same files */
    uint32_t flags; /* enum open_flag */
    uint32_t write_count;
    bool is_being_read, is_being_written;
    bool was_edited;   /* open_entry_was_edited() */
    bool has_messages; /* MPI has brought its site the clock of another */
    struct use_moment moments[OPEN_MARKS];
    struct path_state state; /* now, if it has changed the path */
};

enum conflict_kind {
    CONFLICT_NONE,
    CONFLICT_READ,
    CONFLICT_LOOK,
    CONFLICT_MISS,
    CONFLICT_LISTING,
    CONFLICT_LOCK,
    CONFLICT_BELOW,   /* the path is a directory or link, and the use concerns one below it */
    CONFLICT_CLEARED, /* one site has emptied or removed what the other has written to */
    CONFLICT_WRITERS
};

struct conflict {
    enum conflict_kind kind;
    const struct path_use *user, *changer;
    bool is_lasting; /* nothing that the tasks do later can make it right */
};

/* True if the use has changed the path, even if only for a while. */
bool sharing_has_changed(const struct path_use *use);
/* True if it leaves something that a site with unknown uses could have needed. |original| is what
 * the copies were sent. */
bool sharing_could_matter(const struct path_use *changer, const struct path_state *original);
/* True if the paths below it lead elsewhere afterwards. */
bool sharing_has_moved(const struct path_use *changer);

/* Returns a conflict among the |count| uses of one path, preferably a lasting one. */
struct conflict sharing_judge(const struct path_use *uses, size_t count,
                              const struct path_state *original);
/* The same between these uses and |lister|, one site's listings of the path's directory. */
struct conflict sharing_judge_listing(const struct path_use *lister, const struct path_use *uses,
                                      size_t count);
/* The same between a |changer| for which sharing_has_moved(), and the |user| of a path below. */
struct conflict sharing_judge_below(const struct path_use *user, const struct path_use *changer);

/* One site's uses of a path in a directory outside the copies. The maker has at least the
 * first, and the writer the last; the others may be nullptr. */
struct temporary_uses {
    const struct path_use *directory, *listing, *file;
};

/* The |maker| has made the directory as mkdtemp(3) does, and the |writer| in the usual way, so it
 * was told the name. Returns a conflict if it has left a file there that it never read, and that
 * the maker has sought. */
struct conflict sharing_judge_temporary(struct temporary_uses maker, struct temporary_uses writer);

#endif
