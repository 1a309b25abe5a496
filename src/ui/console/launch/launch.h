/* SPDX-License-Identifier: BSD-3-Clause */
/* `pvm [OPTION...] PROGRAM ARGUMENT...`: the form that starts a PVM program in a batch script.
 *
 * The console is the owner of the tasks (base/owner.h). Reading order: launch.c runs them, start.c
 * spawns them, inherit.c describes their process, follow.c waits, owned.c keeps track of them,
 * console/tasks/lines.c orders their output, verdict.c counts their failures and recoveries,
 * stuck.c finds out whether they wait for ever. console/checkpoint/saver.h stores their team's
 * state. mpirun.h is a second front end. */
#ifndef CONSOLE_LAUNCH_LAUNCH_H
#define CONSOLE_LAUNCH_LAUNCH_H

#include "base/map.h"
#include "console/checkpoint/saver.h"
#include "console/common/console.h"
#include "console/launch/job_hosts.h"
#include "console/tasks/paths.h"
#include "pool/taken.h"

#define LAUNCH_HOSTFILE_REMEDY "write -H before it"

/* When the tasks are ended after one has failed. */
enum launch_ending { LAUNCH_END_IF_STUCK, LAUNCH_END_AT_ONCE, LAUNCH_END_NEVER };

/* The meaning of a failure. Zeros are the rules of `pvm -np`. */
struct launch_policy {
    enum launch_ending ending;
    bool blames_first;       /* later failures are effects of the first, and do not count */
    bool replaces_nobody;    /* the loss of a member ends its team */
    bool may_rerun;          /* --restart needs no checkpoint: launch_reruns() */
    bool ends_with_console;  /* the tasks are killed if it is, or if its host is lost */
};

/* One program of a launch, and one spawn. */
struct launch_part {
    char program[SPAWN_WHERE_BYTES_MAX];
    char **argv;             /* after the user's word for the program */
    const char *directory;   /* NULL = that of the console */
    uint32_t count;          /* 0 = the hosts have yet to decide */
    struct strbuf variables; /* word list: NAME or NAME=VALUE, as for -x */
    /* Where its tasks run, as in the record of a spawn (wire/caller.h): */
    struct spans slots;
    struct strbuf nodes; /* word list */
};

/* For a run of --check-restart, whose members send the digests of base/commit_digest.h. */
struct launch_trial {
    int until; /* 0 = it is an ordinary run */
    /* Gets each digest in the active receive buffer. Returns true if the tasks are to be killed. */
    bool (*take_digest)(void *context, int member, int size);
    void *context;
};

struct launch {
    struct launch_part *parts; /* NULL = this form was not used */
    size_t part_count;
    struct launch_policy policy;
    bool has_ranks;        /* the tasks are those of base/ranks.h */
    const char *count;     /* of all tasks, as the user has written it; NULL = not given */
    struct mpirun *mpirun; /* places them; NULL = the slots of |hosts| do */
    /* After it has placed them: */
    struct strbuf rank_hosts; /* the names of their hosts and of this one, each after a blank */
    int serving_host;         /* the tid of the daemon that has the directory of --share-folder */
    struct spans computers;   /* of all ranks */
    size_t computer_count;    /* at most */
    struct job_hosts hosts;
    struct checkpoint_request checkpoint;
    struct strbuf variables; /* word list: --env, for all parts */
    const char *input_path; /* NULL = standard input */
    const char *name;
    struct strbuf job_options;  /* word list: those that --detach passes on as they are */
    char **job_arguments;       /* all words after the first program */
    const char *detach_problem; /* NULL, or why --detach cannot work */
    bool detaches, is_in_detached_copy;
    bool may_lack_hosts; /* the tasks have run before, so a missing host counts as lost */
    bool checks_restart;
    const char *check_commits;   /* NULL = the default */
    struct strbuf check_ignored; /* word list */
    struct launch_trial trial;
    struct saver *saver;   /* while the tasks run; NULL without --checkpoint */
    size_t started_count;  /* of the tasks of the present service, with their descendants */
    struct map used_hosts; /* the tids of the daemons that have had a task */
    bool always_copies;    /* --copy */
    bool copies_folder, has_same_path;
    bool shares_folder;      /* implies the first of these */
    bool is_copy_implied;    /* by `pvm mpirun`, so the limit of `pvm run` applies */
    bool ships;              /* --ship */
    struct strbuf read_only; /* word list */
    struct strbuf per_host;  /* word list: patterns */
    const char *software;    /* --software; NULL = not given */
    struct strbuf folders;   /* then the table in the record of the owner */
    struct strbuf input;     /* read from standard input; under --restart all so far */
    int rerun_count;
    bool has_plain_arguments; /* "--" stands before the program */
    bool has_labels;
    bool has_tags;        /* the labels are those of Open MPI */
    bool has_read_input;  /* up to its end */
    bool has_loss;        /* after follow(): under --restart, the tasks must start again */
    bool has_lost_daemon; /* while tasks ran */
    bool is_cut_off;      /* a signal came while the host had no majority; calls would wait */
    /* Of the present start, for console/launch/allocations.h. */
    struct taken taken;
    struct map node_hosts; /* the tids of the daemons that have a task on a compute node */
    int64_t ask_limits_ms;
    int end_signal; /* after launch_run(): the signal by which the console must end, or 0 */
};

/* True for --restart without --checkpoint, where the command resumes from its own files. PVM cannot
 * see its progress, so only a lost host or allocation is a cause, and every restart counts. */
static inline bool launch_reruns(const struct launch *launch)
{
    return launch->checkpoint.restarts && !launch->checkpoint.folder;
}

/* Returns true and fills |launch| if the NULL-terminated |words| have this form. Outside of a
 * Slurm job the form needs an option. */
bool launch_parse(struct launch *launch, char **words);
/* Prints that a program takes no option |word|, and what serves instead. */
void launch_explain_option(const char *word);
/* If |words| have inputs for `pvm run`, prints how that command is written and returns true. */
bool launch_explain_inputs(char **words);
/* Call before a daemon is started. Returns false after printing why the program cannot run. */
bool launch_prepare(struct launch *launch);
/* Starts all tasks or none, and follows them to their end; under --restart again after each loss.
 * Returns the exit status. */
int launch_run(struct console *console, struct launch *launch);
void launch_fini(struct launch *launch);

#endif
