/* SPDX-License-Identifier: BSD-3-Clause */
/* Decides the fate of a returned file, "theirs", and of the file that has its name here, "ours".
 * No I/O. pvm-files(7) has the rule as a table, under "Returned files". */
#ifndef RUN_STORING_PLACEMENT_RULE_H
#define RUN_STORING_PLACEMENT_RULE_H

#include "run/storing/replaced.h"

/* The first that applies. */
enum ours {
    OURS_ABSENT,
    OURS_TORN,          /* a power cut has left this part of theirs */
    OURS_UP_TO_DATE,    /* theirs is only another look at ours, or an input that has not changed */
    OURS_EQUAL,         /* in content */
    OURS_CONTINUED,     /* an earlier state of theirs that needs no backup: REPLACED_GROWN */
    OURS_SYNCED,        /* an earlier state of theirs that a sync has given to the user */
    OURS_OWN_FAILURE,   /* a failed attempt of this job has left it */
    OURS_AS_SENT,       /* the job has begun with it */
    OURS_OTHER_FAILURE, /* another job of this run has left it, and has failed */
    OURS_OLDER,         /* than the run, and the job has not seen it */
    OURS_STORED,        /* this run has stored it */
    OURS_UNKNOWN,       /* the user or a job on this computer has written it */
    OURS_COUNT
};

struct placement_facts {
    enum ours ours;
    /* Of ours. */
    bool is_recent;      /* it has changed since this process began the run or the fetch */
    bool is_newer;       /* it was written after the end of the job of a detached run */
    bool may_be_attempt; /* it is a plain file from between the run's start and that end */
    bool is_jobs_own;    /* the job was sent it, or has left it in a failed attempt */
    /* Of theirs. */
    bool is_asked;     /* by --return */
    bool is_common;    /* --return gives all jobs this name */
    bool is_contested; /* and jobs on this computer may overwrite it */
    bool is_in_place;  /* the job has written it in the folder itself */
    bool is_withheld;  /* the job's copy lacked ours */
    bool is_misfit;    /* it is a journal, and another job has changed its database */
    bool is_leftover;  /* it is empty, and the job is repeated on another host */
    bool has_returned; /* a file of this name has come back before */
    /* Of the job and its run. */
    bool has_succeeded;
    bool is_repeated;
    bool is_detached; /* so it may not know of earlier attempts */
    bool has_local_jobs;
};

enum placement_action {
    PLACEMENT_DROP,   /* theirs is not needed */
    PLACEMENT_TOUCH,  /* theirs is not needed, and ours gets its time */
    PLACEMENT_NAME,   /* theirs gets the name */
    PLACEMENT_BESIDE, /* theirs becomes NAME.jobN or NAME.failedN */
    PLACEMENT_BOTH    /* theirs becomes NAME.jobN, and a copy of it gets the name */
};

enum placement_message {
    TELL_NOTHING,
    TELL_UNSEEN, /* a remark */
    /* Warnings. */
    TELL_DISPLACED,
    TELL_BOTH_CHANGED,
    TELL_TAKEN,
    TELL_SHARED,
    TELL_CONTESTED,
    TELL_JOURNAL,
    TELL_WITHHELD,
    TELL_OPEN, /* only the last check before a rename finds that */
    TELL_COUNT
};

struct placement_decision {
    enum placement_action action;
    enum replaced_kind backup; /* of ours, if it loses its name */
    enum placement_message message;
};

struct placement_decision placement_decide(const struct placement_facts *facts);

#endif
