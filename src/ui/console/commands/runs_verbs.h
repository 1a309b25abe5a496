/* SPDX-License-Identifier: BSD-3-Clause */
/* The verbs of `pvm runs NAME VERB [WORD ...]`. Their table is in cmds_runs.c. */
#ifndef CONSOLE_COMMANDS_RUNS_VERBS_H
#define CONSOLE_COMMANDS_RUNS_VERBS_H

#include "console/common/console.h"
#include "publish/viewer.h"

struct runs_call {
    struct console *console;
    struct viewer *viewer; /* it has looked once */
    const char *name;      /* as the user typed it */
    struct seen_run *run;  /* NULL if no run of that name reports */
    int argc;              /* argv[0] is the verb */
    char **argv;
};

struct runs_verb {
    const char *name;
    int (*function)(const struct runs_call *call); /* NULL = for detached runs alone */
    int words_max;                                 /* after the verb */
};

/* For completion; NULL behind the last. */
const char *runs_verb_name(int index);

#endif
