/* SPDX-License-Identifier: BSD-3-Clause */
/* The command line of pvm run; options.def describes the members. No I/O. */
#ifndef RUN_OPTIONS_OPTIONS_H
#define RUN_OPTIONS_OPTIONS_H

#include "base/thresholds.h"
#include "resources/capacity.h"
#include "run/options/host_list.h"
#include "run/options/launch_description.h"
#include "run/options/template.h"

enum { SLOTS_MAX = 4096 };

/* A host has |percent| of its processors, plus |offset|. */
struct slots {
    int percent, offset;
    bool is_given;
};

/* The options that `pvm runs NAME set` can change. */
struct limits {
    struct slots slots;
    uint32_t max_running; /* 0 = any */
    int32_t priority;
};

struct limit {
    bool is_set;
    uint32_t count;
};

struct trim {
    bool is_set, left, right;
};

struct timeout {
    uint64_t us;
    double factor; /* of the median time of the jobs that have succeeded */
};

struct halt {
    uint32_t count; /* 0 = never */
    bool counts_successes;
    bool is_now; /* running jobs are ended */
};

/* A strbuf is a word list unless it is called text. The pointers lead into argv. */
struct options {
    struct template template;
    char **sources; /* from the first ::: or :::: to NULL */
    struct strbuf arg_files;
    struct strbuf delimiter; /* text */
    const char *colsep, *replace;
    struct trim trim;
    bool is_null, is_csv, is_linked, keep_empty, skips_empty, skips_first, shuffles;
    struct limit max_args, max_records, max_lines;
    bool fills, spreads, spreads_words; /* --xargs, -m, -X */
    bool is_literal;                    /* -- stands before the command */
    bool is_gnu, quotes_words, ignores_defaults;
    bool has_logins; /* hosts are named by GNU parallel's options */
    bool adds_local; /* with which it would leave this computer out */
    bool has_short_copies; /* they are asked for by -n, which xargs has too */
    uint32_t copies, header_lines;

    bool splits_input, splits_files; /* --pipe, --pipepart */
    int64_t block_bytes;             /* 0 = not given; below that, blocks for each slot */
    const char *record_start, *record_end;

    struct limits limits;
    struct needs needs;
    struct thresholds thresholds;
    struct host_list host_list; /* run/options/host_options.h sets it, */
    const char *hostfile; /* and this file for the daemon */
    struct strbuf hostfiles, hosts, daemon_words, variables;
    uint32_t slurm_nodes;
    bool only_hosts, no_local, no_env, is_nonall, copies_program, copies_folder, transfers_input;
    bool has_same_path, ships;
    struct strbuf read_only, per_host, basefiles, transfers, returns, trcs;
    const char *workdir, *tmpdir, *software;
    bool has_private_tmp;

    uint32_t tries;
    struct timeout timeout;
    uint64_t memory_bytes, delay_us, linger_us, needed_us;
    const char *term_seq, *nice;
    struct halt halt;

    const char *results, *log, *name;
    struct strbuf tag; /* text: a pattern, with the tab that follows it */
    const struct locator *locator; /* in the controller of a detached run: durable/locator.h */
    struct strbuf after, after_any;
    bool tells_starts, prints_commands, wants_progress, escapes_formulas;
    bool keep_order, is_live, is_tagged, resumes, resumes_failed, retries_failed, is_json, is_quiet;
    bool detaches, watches, is_once, prints_name;
    const char *launch;                    /* run/protocol/launch_job.h */
    struct launch_description description; /* read from |launch| */
    const struct first_host *first_host;   /* with |locator|: durable/catalog.h */
    bool is_dry, wants_help, wants_all_help, wants_version, ignored;
};

/* |argv| lacks the program's name and ends with NULL. 0, or -1 with |error|. */
int options_parse(struct options *options, char **argv, struct strbuf *error);
/* The first input that is one of our options, or NULL; also NULL if -- has ended the options. */
const char *options_among_inputs(const struct options *options);
void options_fini(struct options *options);
/* Lists the options that the guides begin with, or else all options under headings. */
void options_help(struct strbuf *text, bool lists_all);
/* Appends to a word list the command and all else that may have replacement strings. */
void options_patterns(const struct options *options, struct strbuf *patterns);
/* The replacement strings of the command. */
struct template_use options_use(const struct options *options);
/* The most inputs of one job. If that is not set, only the length of the command limits them. */
struct limit options_inputs_a_job(const struct options *options);
/* True if an option asks for several inputs in a job, or for none. */
bool options_group_inputs(const struct options *options);
bool options_have_blocks(const struct options *options);
/* True if each job belongs to one host, and does not run elsewhere. */
bool options_pin_jobs(const struct options *options);
uint32_t options_slots(const struct options *options, uint32_t processors);
/* The same under other |limits|. */
uint32_t limits_slots(const struct limits *limits, const struct options *options,
                      uint32_t processors);
/* True if the run takes turns with others for the processors: resources/sharing.h. */
bool limits_share(const struct limits *limits, const struct options *options);
/* Applies |words|, which are options with blanks between them. 0, or -1 with |error|. */
int limits_change(struct limits *limits, const struct options *options, const char *words,
                  struct strbuf *error);
void limits_describe(const struct limits *limits, const struct options *options,
                     struct strbuf *text);
/* True for :::, ::::, :::+ and ::::+. */
bool is_source_mark(const char *word);

#endif
