/* SPDX-License-Identifier: BSD-3-Clause */
/* The command line of pvm run; options.def describes the members. No I/O. */
#ifndef RUN_OPTIONS_H
#define RUN_OPTIONS_H

#include "run/template.h"

enum { SLOTS_MAX = 4096 };

/* A host has |percent| of its processors, plus |offset|. */
struct slots {
    int percent, offset;
};

struct halt {
    uint32_t count; /* 0 = never */
    bool counts_successes;
    bool is_now; /* running jobs are ended */
};

/* Each strbuf is a word list. The pointers lead into argv. */
struct options {
    struct template template;
    char **sources; /* from the first ::: or :::: to NULL */
    struct strbuf arg_files;
    const char *colsep, *replace;
    bool is_null, is_csv, has_header, is_linked, keep_empty;
    uint32_t copies;

    struct slots slots;
    const char *hostfile;
    struct strbuf hosts, daemon_words, variables;
    uint32_t slurm_nodes;
    bool no_local, copies_program, transfers_input;
    struct strbuf basefiles, transfers, returns;

    uint32_t tries;
    uint64_t timeout_us, memory_bytes;
    struct halt halt;

    const char *results, *log;
    bool keep_order, is_live, is_tagged, resumes, resumes_failed, is_json, is_quiet;
    bool is_dry, wants_help, wants_version, ignored;
};

/* |argv| lacks the program's name and ends with NULL. 0, or -1 with |error|. */
int options_parse(struct options *options, char **argv, struct strbuf *error);
void options_fini(struct options *options);
void options_help(struct strbuf *text);
/* The replacement strings of the command. */
struct template_use options_use(const struct options *options);
uint32_t options_slots(const struct options *options, uint32_t processors);
/* True for :::, ::::, :::+ and ::::+. */
bool is_source_mark(const char *word);

#endif
