/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Records which paths some processes have used, how, and in what order: those of one job, or the
 * tasks of one *site*. A site is a computer together with the directory, or the copy of it, in
 * which its tasks work. All these processes map the same record. run/watch/watch.h makes it, and
 * system/open_hook.h writes it.
 *
 * A path has one entry however often it is used, so a long run needs no more room than a short one.
 * No name has "..", or a final slash.
 *   - In the working directory the name is relative, and has its links resolved.
 *   - Elsewhere it is absolute, and spelled as the program did, since that is what it would look
 *     for at home. Only a way through "..", or out of the directory by a link, is resolved.
 *   - The listings of a directory have an entry of their own, named "." or "DIRECTORY/.".
 *   - When a directory is renamed, the entries below it stay as they are.
 * system/open_hook.h lists the paths that are left out.
 *
 * The order is that of a vector clock with one counter for each site. Only a use in the working
 * directory advances it, and the MPI library passes it on with the program's messages
 * (runtime/order.h). With sites, each read() and write() of a regular file there is a use too, and
 * open files are counted. A job's record has no sites, and tells only of the first of these calls.
 *
 * There is no lock, so a process may be stopped or killed anywhere, and the record may be read
 * while programs run.
 */
#ifndef BASE_OPEN_RECORD_H
#define BASE_OPEN_RECORD_H

#include <stdatomic.h>
#include <stddef.h>
#include <stdint.h>

#define OPEN_RECORD_VARIABLE "PVMFOLDEROPENS" /* the path of the record */

enum {
    OPEN_RECORD_BYTES_MIN = 128 * 1024,
    OPEN_RECORD_BYTES_MAX = 512 * 1024 * 1024,
    OPEN_RECORD_SITES_MAX = 1024,
    OPEN_RECORD_ROOTS = 256,
    OPEN_RECORD_PATH_BYTES = 4096,
    OPEN_RECORD_SHORT_PATH_BYTES = 1024,
    OPEN_RECORD_TIME_STEP_US = 10 * 1000 /* without sites, times may be this much too early */
};

/* Why uses may be missing. Recording goes on as far as it can. */
enum open_gap {
    OPEN_GAP_NONE,
    OPEN_GAP_NO_RECORDER, /* the library is not installed, or out of the program's reach */
    OPEN_GAP_NO_SECCOMP,  /* the program cannot load it, and the kernel offers no other way */
    OPEN_GAP_SETUID,      /* the program is setuid: it ran unwatched, or without its privileges */
    OPEN_GAP_UNREADABLE,  /* the kernel hides the program's file, memory or descriptors */
    OPEN_GAP_NO_ROOM,     /* the record cannot grow: a full disk, `ulimit -f` or `ulimit -n` */
    OPEN_GAP_NO_MEMORY,   /* the program cannot map it: `ulimit -v` */
    OPEN_GAP_TOO_MANY,    /* the record has reached its greatest size */
    OPEN_GAP_REMOVED,     /* somebody has removed the record's file */
    OPEN_GAP_NO_SYSTEM,   /* it is not 64-bit Linux */
    OPEN_GAPS
};

struct open_record {
    _Atomic uint32_t version;      /* changes whenever |clock| does */
    _Atomic uint32_t tick;         /* advances with every use */
    _Atomic uint32_t change_count; /* see open_record_next_changed() */
    uint32_t site, site_count;     /* a site from |site_count| on has no counter */
    bool wants_hook;               /* else tasks only sign in */
    bool is_served;                /* other hosts mount the working directory: --share-folder */
    _Atomic uint32_t unwritten;    /* then the offset of the first entry that met a full disk */
    bool only_preloads;            /* a program that would need seccomp runs unwatched */
    _Atomic uint32_t task_count;   /* that have signed in */
    _Atomic uint32_t lowest_rank;  /* UINT32_MAX = unknown */
    _Atomic uint32_t gap;          /* the first enum open_gap; |gap_program| belongs to it */

    /* The rest, up to |directory|, is the writers' own. */
    _Atomic uint32_t turn;       /* counts the jobs; a process of an earlier one writes nothing */
    _Atomic uint32_t busy_count; /* of the writers that are at work */
    _Atomic uint32_t links_version; /* changes when a path may have come to lead elsewhere */
    _Atomic uint32_t used_bytes, capacity_bytes;
    uint32_t limit_bytes;
    _Atomic bool has_gap_program;
    bool is_of_root;                           /* so root's files are the user's */
    _Atomic uint32_t roots[OPEN_RECORD_ROOTS]; /* offsets of entries; 0 = none */
    uint64_t device, inode;                    /* of the working directory */
    char library[OPEN_RECORD_SHORT_PATH_BYTES], helper[OPEN_RECORD_SHORT_PATH_BYTES];

    /* These three have no final slash, so the root is "". */
    char directory[OPEN_RECORD_PATH_BYTES]; /* the working directory's real path */
    char seen[OPEN_RECORD_PATH_BYTES];      /* the same, unless the programs see it elsewhere */
    char home[OPEN_RECORD_SHORT_PATH_BYTES];
    char gap_program[OPEN_RECORD_SHORT_PATH_BYTES]; /* may be "" */
    _Atomic uint32_t clock[OPEN_RECORD_SITES_MAX];
};

struct open_moment {
    uint32_t tick;    /* the record's; 0 = never */
    uint64_t time_us; /* since 1970, by the site's clock */
};

/* The moments of an entry. The first OPEN_CLOCKS also keep the whole clock. */
enum open_mark {
    OPEN_LAST_READ, /* or the end of a reader, unless this site had emptied or replaced the file */
    OPEN_LAST_MISS,
    OPEN_LAST_LOOK,  /* also through it, if it is a symbolic link */
    OPEN_LAST_BEGIN, /* it was created, emptied or replaced */
    OPEN_LAST_USE,   /* all use had ended then, unless it has readers or writers */
    OPEN_UNCHANGED,  /* the first change, or exclusive lock, was no earlier */
    OPEN_CHANGED,    /* and no later; unset if only watch_read() has found the change */
    OPEN_REMOVED,    /* if that was the last change */
    OPEN_LAST_CHANGE,
    OPEN_FIRST_USE, /* of any kind */
    OPEN_MARKS,
    OPEN_CLOCKS = OPEN_CHANGED,
    OPEN_LAST_LISTING = OPEN_LAST_READ,
    OPEN_LAST_SEARCH = OPEN_LAST_MISS
};

/* Flags are only added, except that the look with which R opens a file is taken back. "First"
 * means before we changed its name or contents. */
enum open_flag {
    /* The name at its first use. */
    OPEN_EXISTED = 1 << 0,
    OPEN_WAS_DIRECTORY = 1 << 1,
    OPEN_WAS_LINK = 1 << 2,    /* a symbolic one */
    OPEN_WAS_SPECIAL = 1 << 3, /* a pipe, socket or device; also if it was made one later */

    /* Uses that change nothing. */
    OPEN_HAS_READ = 1 << 4, /* at any time; also by a map, an exec, a link or a rename */
    OPEN_HAS_READ_FIRST = 1 << 5,
    OPEN_HAS_READ_OLD = 1 << 6, /* while the first contents remained, as after an append */
    OPEN_HAS_EXECUTED = 1 << 7, /* as a program, script, interpreter or shared library */
    OPEN_HAS_LOOKED = 1 << 8,   /* stat(), access(), readlink(), chdir() or EEXIST found it */
    OPEN_HAS_LOOKED_FIRST = 1 << 9,
    /* A call failed first for lack of this name. One that creates a name misses its directory. */
    OPEN_HAS_MISSED = 1 << 10,
    OPEN_HAS_EARLIER_MISS = 1 << 11,    /* at which the site knew less of the others */
    OPEN_HAS_FOUND_NOTHING = 1 << 12,   /* O_CREAT without O_TRUNC or O_EXCL had to create it */
    OPEN_HAS_REMOVED_NOTHING = 1 << 13, /* unlink() missed it; that is no OPEN_HAS_MISSED */
    OPEN_HAS_LOCKED = 1 << 14,          /* flock(), fcntl() or lockf() */
    OPEN_HAS_LOCKED_ALONE = 1 << 15,    /* such a lock was exclusive */
    /* O_EXCL or link() under this name, even in vain. With sites, also a directory outside the
     * working one that was made for its owner alone, as by mkdtemp(). */
    OPEN_HAS_EXCLUDED = 1 << 16,

    /* Only in the entry of a directory's listings. With sites, one outside the working directory
     * is followed by a look, unless it goes by a descriptor. */
    OPEN_HAS_LISTED = 1 << 17,
    OPEN_HAS_WALKED = 1 << 18,   /* a listing included the subdirectories */
    OPEN_HAS_SEARCHED = 1 << 19, /* Python's imports have listed it, which is no OPEN_HAS_LISTED */

    /* Changes. Opening for writing is none by itself. */
    OPEN_IS_NEW = 1 << 20,      /* the first change added the name to its directory */
    OPEN_HAS_CREATED = 1 << 21, /* or emptied: a file or directory began blank */
    OPEN_HAS_EMPTIED = 1 << 22, /* by truncate(), or by O_TRUNC, even if it was new */
    OPEN_HAS_WRITTEN = 1 << 23,
    OPEN_HAS_APPENDED = 1 << 24,    /* it was opened for that, or first written at its end */
    OPEN_HAS_OVERWRITTEN = 1 << 25, /* written or emptied in place, and not by an append */
    OPEN_HAS_REPLACED = 1 << 26,    /* written by a rename, link or symbolic link to this name */
    OPEN_HAS_MADE_DIRECTORY = 1 << 27,
    OPEN_HAS_REMOVED = 1 << 28,      /* at some time; OPEN_REMOVED tells whether it is gone */
    OPEN_HAS_RENAMED = 1 << 29,      /* it was removed by a rename */
    OPEN_HAS_CHANGED_MODE = 1 << 30, /* or owner, or times */

    /* The program has asked for the length of the file, which was empty and open for appending. */
    OPEN_HAS_MEASURED = 1U << 31
};

enum {
    OPEN_CONTENT_CHANGE = OPEN_HAS_CREATED | OPEN_HAS_WRITTEN | OPEN_HAS_REMOVED,
    OPEN_ANY_CHANGE = OPEN_CONTENT_CHANGE | OPEN_HAS_CHANGED_MODE
};

/* The purpose for which a failed call needed a missing name. A mere look has none. */
enum open_purpose {
    OPEN_FOR_READING,
    OPEN_FOR_OUTPUT /* as the directory of a new name */
};

struct open_file_state {
    uint64_t inode, size_bytes, mtime_ns;
};

struct open_entry {
    _Atomic uint32_t size_bytes;
    _Atomic uint32_t flags;
    _Atomic uint32_t change_count; /* the record's, at the last change of this entry */
    /* How often it is held open in a way that cannot be followed: by a stream, a map, an inherited
     * descriptor, or a program under seccomp. Those of a process that was killed remain. */
    _Atomic uint32_t reader_count, writer_count;
    _Atomic uint32_t write_count; /* how often it was opened for writing, or replaced */
    struct open_file_state first; /* before the first use, with OPEN_EXISTED */
    struct open_moment moments[OPEN_MARKS];

    /* The rest is the writers' own. */
    struct open_file_state state; /* before the writes that have not been noticed yet */
    _Atomic uint32_t progress;
    _Atomic uint32_t target, target_version; /* where the name leads, as of that |links_version| */
    _Atomic uint32_t link;                   /* the symbolic link on the way there, or 0 */
    uint32_t name_length, hash;
    _Atomic uint32_t children[4];
    uint32_t clocks[]; /* OPEN_CLOCKS of them, and then the name */
};

/* |record| is OPEN_RECORD_BYTES_MIN of zeros. */
void open_record_init(struct open_record *record, uint32_t site, uint32_t site_count);
/* Forgets all uses, and shuts out the processes that have made them. Returns false if one of these
 * is in the middle of a note, so that the record cannot be used again. */
[[nodiscard]] bool open_record_empty(struct open_record *record);
void open_record_sign_in(struct open_record *record, uint32_t rank);
/* Takes over one counter of another site's clock. */
void open_record_learn(struct open_record *record, uint32_t site, uint32_t tick);
/* Only the first gap is kept. */
void open_record_note_gap(struct open_record *record, enum open_gap gap, const char *program);

/* ---- reading ---- */

/* Returns the entry after |entry| in the order of their first uses, the first for nullptr, and
 * nullptr at the end or at a damaged one. */
const struct open_entry *open_record_next(const struct open_record *record,
                                          const struct open_entry *entry);
/* The same for the entries that have changed since the record's |change_count| was |since|. Read
 * that counter before a pass, and keep it for the next; while it stays the same, there is no news.
 * New flags and gaps count. With sites, so does every use in the working directory. */
const struct open_entry *open_record_next_changed(const struct open_record *record,
                                                  const struct open_entry *entry, uint32_t since);
/* Returns nullptr if |name| has not been used. */
const struct open_entry *open_record_lookup(const struct open_record *record, const char *name);

bool open_entry_was_missed(const struct open_entry *entry, enum open_purpose purpose);
/* The flags take any change of a file that was opened for writing for the site's own. This is true
 * if the change was only found, and none of the site's processes can have made it. Needs sites. */
bool open_entry_was_edited(const struct open_entry *entry);
/* Replaces OPEN_BEGINS_WRITING outside the working directory, where writers are not counted. */
void open_entry_note_hidden_writer(struct open_entry *entry);

static inline const char *open_entry_name(const struct open_record *record,
                                          const struct open_entry *entry)
{
    return (const char *)(entry->clocks + (size_t)OPEN_CLOCKS * record->site_count);
}

/* ---- missing software ---- */

/* These notes are entries that the functions above do not show. Their name is OPEN_LACK_PREFIX, an
 * enum open_lack, and a text. */
#define OPEN_LACK_PREFIX "//"

enum open_lack {
    OPEN_LACKS_FILE = 'F', /* a path in the system's directories of software */
    /* dlopen() or a listing has failed. The lines are its argument, which is absolute if it has a
     * slash; the file that has called it; the program; and LD_LIBRARY_PATH. */
    OPEN_LACKS_LIBRARY = 'L',
    OPEN_HAS_LIBRARY = 'H' /* after such a failure, that process has loaded this last name */
};

/* Advances |entry|, which begins as nullptr, to the next note of that |kind|. Returns its text, or
 * nullptr at the end. */
const char *open_record_next_lack(const struct open_record *record, enum open_lack kind,
                                  const struct open_entry **entry);
/* For the writer of such a note, after open_record_find(). */
void open_entry_mark_lack(struct open_entry *entry);

/* ---- writing ---- */

enum open_event {
    OPEN_READS,
    OPEN_EXECUTES,
    OPEN_LOOKS,
    OPEN_MISSES,
    OPEN_MEASURES,
    OPEN_FINDS_NOTHING,
    OPEN_REMOVES_NOTHING,
    OPEN_LOCKS,
    OPEN_LOCKS_ALONE,
    OPEN_EXCLUDES,
    OPEN_MAY_WRITE,  /* it has opened the file for writing, */
    OPEN_MAY_APPEND, /* or for appending */
    OPEN_CREATES,
    OPEN_EMPTIES,
    OPEN_OVERWRITES,
    OPEN_APPENDS,
    OPEN_ADDS, /* precedes OPEN_REPLACES if the name was missing */
    OPEN_REPLACES,
    OPEN_MAKES_DIRECTORY,
    OPEN_REMOVES,
    OPEN_RENAMES,
    OPEN_CHANGES_MODE,
    OPEN_BEGINS_READING, /* these five count the readers and writers */
    OPEN_ENDS_READING,
    OPEN_BEGINS_WRITING,
    OPEN_ENDS_WRITING,
    OPEN_CLOSES_WRITER, /* the same, after open_entry_compare() has seen all that it wrote */
    /* The rest are for the entry of a directory's listings. */
    OPEN_LISTS,
    OPEN_WALKS,
    OPEN_SEARCHES,
    OPEN_EVENTS
};

/* It takes eight bytes at a time, since base/hash.h would cost a good part of a system call. */
uint64_t open_record_hash(uint64_t seed, const char *name, size_t length);
/* Returns the entry of the |length| bytes at |name|, and adds it if necessary. Readers do not see
 * it before its first event. Returns nullptr if that needs a greater |capacity_bytes|, or more of
 * the record than the caller's |mapped_bytes|. */
struct open_entry *open_record_find(struct open_record *record, size_t mapped_bytes,
                                    const char *name, size_t length);
/* Tells what the name was before its first event; later calls do nothing. |flags| and
 * |state| are zeros for a missing name. */
void open_entry_begin(struct open_entry *entry, uint32_t flags, struct open_file_state state);
/* Clears the flags, so that the next use counts as the first. */
void open_entry_restart(struct open_entry *entry);
bool open_entry_has_begun(const struct open_entry *entry);
/* Keeps it from readers until it is changed or executed. */
void open_entry_exempt(struct open_entry *entry);
/* Precedes the OPEN_MISSES. */
void open_entry_note_purpose(struct open_entry *entry, enum open_purpose purpose);
void open_entry_note(struct open_record *record, struct open_entry *entry, enum open_event event,
                     uint64_t now_us);
/* True if it was opened for writing, and no write through that opening has been noticed yet. */
bool open_entry_awaits_write(const struct open_entry *entry);
/* Notes such a write if the file's present |state| shows one. |now_us| is 0 for a process that is
 * not one of the site's, and so sets no moment. */
void open_entry_compare(struct open_record *record, struct open_entry *entry,
                        struct open_file_state state, uint64_t now_us);

#endif
