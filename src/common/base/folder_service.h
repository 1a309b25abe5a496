/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The directory of tasks and Python's workers. A task inherits the address of its folder in
 * FOLDER_VARIABLE. The first such task of a host fetches a copy, which the host's tasks share.
 *
 *     launcher --pipes-- service --PVM messages--+-- agent   holds the copy of one host
 *                                                +-- entry   runs before each task's program
 *
 * All three are pvm-run (src/batch/run/copies). The launcher starts the service in the folder:
 *
 *     pvm-run --folder-service [OPTION...] -- [ARGUMENT...]
 *
 *     --named-only        a copy has only the files that the ARGUMENTs name; see below
 *     --same-path         the copies appear at the folder's own path
 *     --read-only PATH    the copies share these data with the mirror of their host
 *     --share HOST        only HOST has the folder or a copy, and the other hosts mount that
 *     --since TIME        with it: when the launch began, in microseconds since 1970
 *     --all-copy          hosts that see the folder get a copy too
 *     --leave-out PREFIX  files whose paths begin so are not copied
 *     --any-size          the targets of links are listed at once, however large they are
 *     --limited           nobody has asked for copies, so the limit of `pvm run` applies
 *     --may-be-home       the user's home is not refused
 *     --no-edits          the end gives no warning of files that have changed here
 *     --checkpoints       the folder has the files of a checkpoint; see below
 *     --calls             the tasks are Python's workers; those on other hosts are watched
 *     --tasks             they are a launcher's, and must not share files between copies
 *     --ranks N           the same for MPI ranks, in at most N sites (base/open_record.h)
 *     --watch-early       they are watched even before a host lacks the user's files
 *     --per-host PATTERN  these files are not judged; with '*' no task is watched
 *     --evidence FILE     keeps what only the user's computer can judge; there it is judged
 *     --own-packages      Python's packages are not compared
 *     --software CHOICE   offers the user's software; CHOICE is "mine", "host" or ""
 *     --ship              hosts that do not mount her environment get a copy of it
 *     --runs WORD         a program or script of the command, for that offer
 *     --watch             hosts report the first change of their copy, whose loss is then a failure
 *     --warned            an earlier start has printed the warning about such a change
 *     --detached          the launcher is not on the user's computer, which changes that warning
 *     --for-job VALUE     the folder is that of a job of `pvm run`, which has this FOLDER_VARIABLE
 *
 * The ARGUMENTs are those of the tasks. They are searched for the names of files.
 *
 * With --named-only, a host that has its own directory at the user's path still gets a whole copy.
 * One with wd= or PVM_WD gets none: its tasks start as if they had no FOLDER_VARIABLE.
 *
 * A request is a string with its NUL: a verb, and names of hosts behind blanks. An answer is a list
 * of such strings, each led by an enum folder_answer, and then an empty one. The first comes
 * unasked.
 *
 *     prepare HOSTS  makes their copies now; with --tasks it also gives the last FOLDER_VALUE
 *     share HOSTS    gives a FOLDER_PLACE for those that share the folder, and makes no copy
 *     result NAME    an earlier start has written this file, so copies get it despite .pvmignore
 *     judge HOSTS    judges what the tasks have used so far; without HOSTS on all hosts
 *     settle HOSTS   the same; then it fetches from those that are not FOLDER_UNFIT
 *     explain HOSTS  work has failed there, or without HOSTS somewhere; gives each new FOLDER_HINT
 *     discard HOSTS  the changes that these copies hold never come back, and nothing is judged
 *     fetch HOSTS    brings back what has changed in all copies, and puts it on the disk
 *     sync HOSTS     the same without open files; then the copies get the present folder
 *     end HOSTS      as fetch; then the copies are removed, and the service exits
 *
 * For the last three, the loss of a copy since the last sync is a failure only on the HOSTS. Among
 * them "*" means each copy that a task has entered, and "+" each that one has entered without
 * FOLDER_WATCHED; both unless it was found unchanged after its last process.
 * With --named-only, "*", "+" and "?HOST" concern only copies that are known to have changed.
 * The end of the input counts as "end *". Warnings go to standard error.
 * A launcher of tasks appends "=N" to "judge", "end" and "abort": how many it has had so far.
 *
 * Each request that judges or moves files answers with the FOLDER_UNFIT and FOLDER_VERDICT that are
 * new. "judge" and "settle" wait for no other host, fail if one of the HOSTS is lost, and repeat
 * the last FOLDER_UNFIT of these hosts. With --tasks, "end", "abort" and "store" also answer with
 * FOLDER_PIECE.
 *
 * With --checkpoints the files come back in steps, so that the folder has those of one moment:
 *
 *     hold HOSTS     each host sets the changes of its copy aside; no task may write meanwhile
 *     fetch HOSTS    only brings these changes to this computer
 *     take HOSTS     does both at once, for tasks that can wait that long
 *     store          puts them into the folder, and keeps the earlier files among the backups
 *     complete       removes these earlier files
 *     abort HOSTS    as end, for tasks that were killed. If the changes of a copy would overwrite a
 *                    file, they all go to the backups. The end of the input counts as "abort *".
 */
#ifndef BASE_FOLDER_SERVICE_H
#define BASE_FOLDER_SERVICE_H

#include "base/str.h"

#include <stdbool.h>

#define FOLDER_SERVICE_OPTION "--folder-service"
#define FOLDER_VARIABLE "PVMFOLDER" /* struct folder_address; "" = none */
/* For the entry alone. */
#define FOLDER_ENTRY "PVMFOLDERENTRY"     /* the task's debugger, or "" */
#define FOLDER_PROGRAM "PVMFOLDERPROGRAM" /* the path of its program or script on the origin */
#define FOLDER_HIDDEN "PVMFOLDERHIDDEN_"  /* before each of the task's variables for the loader */
#define FOLDER_WATCHED "PVMFOLDERWATCHED" /* the task tells its launcher when it has written */
#define FOLDER_UNWATCHED "PVMFOLDERUNWATCHED" /* the task's use of files is not recorded */
#define FOLDER_BROUGHT_PREFIX "PVM_BROUGHT_"  /* python/pvm/_worker/_origin.py */
/* For the launcher of a detached run: the paths of the brief of run/verdict/judge.h, and of the
 * evidence that its job leaves. */
#define FOLDER_BRIEF "PVMFOLDERBRIEF"
#define FOLDER_EVIDENCE "PVMFOLDEREVIDENCE"
#define FOLDER_SPAWNER "PVMFOLDERSPAWNER" /* the FOLDER_HERE of the rank that has spawned it */
/* The entry sets these for the task. */
#define FOLDER_HERE "PVMFOLDERHERE"     /* the top of its folder, as it sees that */
#define FOLDER_ORIGIN "PVMFOLDERORIGIN" /* the real path of the user's folder */
#define FOLDER_COPY "PVMFOLDERCOPY"     /* the real path of its copy, if it has one */
/* The path of a copy ends with this, and then with the real path of the user's folder. */
#define FOLDER_COPY_TOP "/slot0"

/* A pair is a host's name, or "" for the folder itself, FOLDER_SEPARATOR, and a path. */
enum folder_answer {
    FOLDER_FAILURE = 'E', /* with cause and remedy */
    FOLDER_REFUSED = 'U', /* beside such a failure: why the directory itself cannot be sent */
    FOLDER_WARNING = 'W', /* only with --for-job */
    FOLDER_VALUE = 'V',   /* of FOLDER_VARIABLE */
    FOLDER_PLACE = 'H',   /* a pair: the directory of that host's tasks */
    FOLDER_BARE = 'A',    /* beside it, the name of a host whose copy has only the named files */
    FOLDER_WAIVED = 'D',  /* from "store": a host whose files stay in its directory of wd= */
    FOLDER_APART = 'Y',   /* for a launcher's --named-only: a host that lacks some of her files */
    FOLDER_WRITTEN = 'J', /* from "judge": a host whose copy has changed */
    /* From "judge" and the end, with --checkpoints. "DIRECTORY/." means all that is in there. */
    FOLDER_INPUT = 'Q',      /* a name that tasks have read, missed or listed */
    FOLDER_TOUCHED = 'q',    /* the same, but they have also changed its mode or times */
    FOLDER_OUTPUT = 'Z',     /* a new name that they have made */
    FOLDER_OLD_OUTPUT = 'z', /* a name of an older file that they have written */
    FOLDER_REPLACED = 'y',   /* an older name that they have only replaced or removed */
    FOLDER_SEEN = 'K',       /* how many tasks are fully watched */

    FOLDER_UNFIT = 'I',   /* a pair with a message: a bad verdict on what was read there */
    FOLDER_VERDICT = 'T', /* a message: any other bad verdict */
    FOLDER_LOST = 'L',    /* a message: tasks have lost the directory of --share */
    FOLDER_HINT = 'N',    /* a message: software may have caused a failure */
    FOLDER_BACK = 'B',    /* a pair: that change has come back */
    FOLDER_PIECE = 'P',   /* the name of a file that lacks what another host has written to it */
    FOLDER_CLASH = 'C',   /* a pair: another computer has changed it too, before this sync */
    FOLDER_OPEN = 'O'     /* a pair: a sync leaves that file alone */
};

/* Which tasks must be watched, even if their computer has no record yet. */
enum folder_watching { FOLDER_WATCHES_NONE, FOLDER_WATCHES_COPIES, FOLDER_WATCHES_ALL };

struct folder_address {
    int tid;      /* of the service, or of the worker of |job|; 0 = none, for Python's job= */
    uint64_t job; /* 0 = none */
    bool has_same_path;
    bool is_named_only;
    bool is_shared; /* --share */
    enum folder_watching watching;
    bool is_copy;         /* the offered folder is a job's copy of the user's */
    const char *mark;     /* of the folder that the service offers: system/folder_mark.h */
    const char *source;   /* its real path */
    const char *software; /* the offer of base/software.h; may be NULL */
    struct strbuf names;  /* of the user's folder, each with its NUL: run/util/folder.h */
    struct strbuf words;  /* hold the strings of an address that was parsed */
};

void folder_address_format(const struct folder_address *address, struct strbuf *value);
/* False if |value| is NULL or invalid, and without memory. Free |address| in both cases. */
bool folder_address_parse(struct folder_address *address, const char *value);
/* The hash_text() of its value, but for |watching|, which may change. */
uint64_t folder_address_key(const struct folder_address *address);
void folder_address_fini(struct folder_address *address);
/* If the absolute |path| lies in the folder of the address |value|, or in a copy of it on any host,
 * returns its rest: "" or "/a/b". Otherwise NULL. */
const char *folder_address_rest(const char *value, const char *path);

#endif
