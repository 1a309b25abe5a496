/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The records between the parts of base/folder_service.h, beside those of run/protocol/protocol.h.
 *
 * A task's entry sends its wish with TAG_COPY_WANTED, and gets one record. All else is TAG_BATCH.
 * An agent and its service take turns:
 *
 *     to the agent                                  its answer
 *     COPY_BEGIN                                    COPY_PLACE, COPY_WAIVED, or RECORD_UNFIT
 *     RECORD_OUTSIDE: run/files/outside_files.h     RECORD_OUTSIDE
 *     COPY_SUPPLIED                                 COPY_SUPPLIED, or RECORD_UNFIT
 *     RECORD_MIRROR: run/mirror/messages.h          RECORD_MIRROR, or RECORD_UNFIT
 *     RECORD_CHECK                                  COPY_READY, COPY_AGAIN or RECORD_UNFIT
 *     COPY_RECALL                                   the changed files, COPY_RECALLED
 *     COPY_RECALL with RECALL_HOLD                  COPY_HELD; without room as above
 *     COPY_SEND_HELD                                the changed files, COPY_RECALLED
 *     COPY_REPORT                                   COPY_REPORT
 *     COPY_QUIT                                     its end
 *
 * Below, each type is followed by the meaning of its number and of its body.
 */
#ifndef RUN_PROTOCOL_COPY_RECORDS_H
#define RUN_PROTOCOL_COPY_RECORDS_H

#include "run/protocol/protocol.h"

enum { TAG_COPY_WANTED = 64 };

enum {
    /* To an entry, like RECORD_UNFIT. */
    /* 1 if the task must see it at the user's path, plus twice the pid of the anchor of
     * run/protocol/shared_mount.h; the directory.
     * From an agent: 1 if the host
     * has its own version of the user's folder; the directory, if the agent needs no copy. */
    COPY_PLACE = 128,
    COPY_WAIVED,    /* also from an agent: -; the directory that wd= names */
    COPY_ELSEWHERE, /* the tid of the service, from the worker of a job */
    COPY_BECOME,    /* the asker is to be the agent of its computer */
    /* To an agent. */
    COPY_BEGIN,  /* -; word list: FOLDER_VARIABLE, and the tasks' arguments */
    COPY_GONE,   /* -; word list: the names that the next folder removes */
    COPY_SPARED, /* the path_key() of a name that it leaves alone */
    COPY_RECALL, /* enum recall_flag */
    COPY_WHOLE,  /* the |source| in the note of a file whose new end was of no use */
    COPY_STORED, /* all that was recalled is on the user's disk */
    COPY_USER,   /* the pid of a task in a node's own copy, or of one that is not watched */
    COPY_QUIT,   /* 1 if the copy is to be removed with its changes */
    /* From an agent. */
    COPY_READY,    /* as COPY_PLACE to an entry */
    COPY_AGAIN,    /* files have changed on their way */
    COPY_RECALLED, /* 1 if the copy is damaged; what has failed */
    COPY_NAME,     /* enum folder_answer; a name */
    /* In the next three, the number counts tasks that the service has announced by COPY_USER. */
    COPY_IDLE,      /* All announced tasks have ended. */
    COPY_UNCHANGED, /* They have ended, no process uses the copy, and no file has to go back. */
    COPY_ENDED,     /* This many had ended when the agent began to return files. */
    /* For checkpoints: run/copies/held_files.h. */
    COPY_HELD, /* from an agent: the tasks may write again */
    COPY_SEND_HELD,
    /* See run/copies/site.h. */
    COPY_RECORD, /* to an agent, before COPY_BEGIN: -; its struct site_plan */
    COPY_BRIEF,  /* likewise: -; that of run/verdict/judge.h */
    COPY_INSIDE, /* likewise, to a node: 1 if it is bare; its host's copy, in which it works */
    /* The time of the question; "1" if the work has ended. From an agent, also with each recall:
     * that of the last question; the report of its site. */
    COPY_REPORT,
    /* See run/copies/first_change.h. */
    COPY_WATCH, /* to an agent whose copy is made: send COPY_CHANGED at its first change */
    COPY_CHANGED,
    COPY_SUPPLIED, /* both ways, if there is no copy: behind the files of RECORD_OUTSIDE */
    COPY_FAULT,    /* from an agent: -; why its tasks may have missed a file, as a clause */
    COPY_MOUNT,    /* to an agent, before COPY_BEGIN: -; words of run/protocol/shared_mount.h */
    COPY_LOST,     /* as COPY_FAULT, if they have lost that mount */
    COPY_EXPLAIN,  /* to an agent: work has failed; from it: -; the evidence on its software */
    COPY_WISH      /* the one record of TAG_COPY_WANTED: -; struct copy_wish */
};

enum recall_flag {
    RECALL_LAST = 1, /* wait a little for the processes in the copy */
    RECALL_ONLY_CLOSED = 2,
    RECALL_ENDS = 4,       /* of a file that has only grown, the new end is enough */
    RECALL_CHECKPOINT = 8, /* the files must be those of this moment */
    RECALL_HOLD = 16,      /* and the tasks want to go on: run/copies/held_files.h */
    RECALL_AGAIN = 32      /* after a RECALL_CHECKPOINT: only the files of COPY_WHOLE */
};

/* See run/copies/site.h. */
struct site_plan {
    uint32_t site, site_count; /* a count of 0 means no record */
    bool wants_hook;
    bool has_order; /* the reports have the uses of paths */
    bool is_of_node;
    bool has_same_path;
    bool shares_home;
    bool is_away;         /* the service's computer is not the user's */
    bool is_apart;        /* nothing proves that the host shares the folder, whatever it sees */
    bool may_use_project; /* wd= may name the host's own version of the folder */
};

struct copy_wish {
    uint64_t address_key; /* folder_address_key() */
    uint64_t computer;    /* its identity, if it needs an agent of its own; else 0 */
    uint32_t pid;
    bool is_watched; /* FOLDER_WATCHED */
    bool is_on_node;
    bool sees_source, sees_copy; /* the user's very folder; the copy of its host */
};

/* Returns a PVM status. */
int copy_wish_send(int tid, const struct copy_wish *wish);
/* Reads the TAG_COPY_WANTED that was just received. A damaged one gives a key of no address. */
struct copy_wish copy_wish_unpack(void);
void copy_wish_answer(int tid, int type, uint64_t number, const char *text);
/* As record_put(), for the types of both lists. */
void copy_put(struct strbuf *batch, int type, uint64_t number, const char *text);
void copy_put_words(struct strbuf *batch, int type, const struct strbuf *words);

#endif
