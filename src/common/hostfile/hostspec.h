/* SPDX-License-Identifier: BSD-3-Clause */
/* A host and its options as a user gives them in a hostfile, to pvm_addhosts() or to the console
 * (HF-1 to HF-8). A spec owns its strings. The parsers are hostfile/hostline.h and
 * hostfile/hostfile.h. */
#ifndef HOSTFILE_HOSTSPEC_H
#define HOSTFILE_HOSTSPEC_H

#include "base/arena.h"
#include "base/str.h"

#include <stdbool.h>

enum {
    HOST_LINE_BYTES_MAX = 4096,
    HOST_WORDS_MAX = 64,
    HOST_NAME_BYTES_MAX = 255,
    HOST_LOCAL_MAX = 4094, /* N of local:N */
    HOST_SLOTS_MAX = 4096,
    HOST_GPUS_MAX = 64,
    HOST_TOKEN_LIFE_S = 300, /* of so=tk */
    HOST_NODES_MAX = 16384,
    HOST_SLURM_LIFE_S = 30 * 86400, /* longest wait for Slurm to grant a node */
    HOST_TOKEN_LIFE_MAX_S = 86400
};

/* How the host's daemon is started. `so=ms` is manual; `so=tk` and `so=tk:SECONDS` write a join
 * token. The name `local` is another host on this machine, and `slurm` a node from Slurm. All
 * others use ssh or PVM_RSH, or a registered hoster. */
enum host_starter {
    HOST_STARTER_SSH,
    HOST_STARTER_LOCAL,
    HOST_STARTER_MANUAL,
    HOST_STARTER_TOKEN,
    HOST_STARTER_SLURM, /* a batch job that joins with a token */
    HOST_STARTER_HOSTER
};

struct host_spec {
    char *name;           /* for the host table */
    char *login;          /* lo=  */
    char *daemon;         /* dx=  */
    char *path;           /* ep=  */
    char *directory;      /* wd=  */
    char *debugger;       /* bx=  */
    char *options;        /* so=  */
    char *address;        /* ip=: the name to resolve and to log in to, else NULL */
    char *vmid;           /* id=  */
    char *port;           /* port=: of ssh */
    char *via;            /* via=: the gateways from which ssh is run, between commas */
    char *ssh;            /* ssh=: further options of ssh (hostfile/ssh_options.h) */
    char *slots, *gpus;   /* slots=, gpus=: decimal numbers */
    char *load, *memfree; /* load=, memfree=: base/thresholds.h */
    char *nodes;          /* slurm=: a decimal number */
    char *partition, *account, *time, *salloc; /* for the requests of these nodes */
    char *setup;          /* setup=: commands of the shell */
    char *python;         /* python=: the interpreter's command, for the shell */
    char *software;       /* software=: base/software.h */
    uint32_t processors;  /* N of N/name; 0 = not given */
    bool is_here;         /* the name was a colon, and is now localhost */
    bool is_plain;        /* its own line states no login, port, gateway or option of ssh */
    uint32_t line;        /* in its hostfile, 0 = in none */
    int32_t speed;        /* sp=, 1000 by default */
    bool speed_given;
    uint32_t local_count; /* local:N asks for N more hosts of this machine; 0 = an ordinary host */
    bool by_slurm;        /* slurm:N; |local_count| is then N */
    bool deferred;        /* & : remember, do not start */
    bool duplicate_allowed; /* $ : a second daemon on an address already in the machine */
};

/* Strings not given are NULL. */
void host_spec_init(struct host_spec *spec);
void host_spec_fini(struct host_spec *spec);
/* 0, or -1 without memory (then |copy| is empty). */
int host_spec_copy(struct host_spec *copy, const struct host_spec *spec);
/* A copy that lives as long as |arena|; NULL without memory. */
const struct host_spec *host_spec_keep(struct arena *arena, const struct host_spec *spec);
/* Copies the options that |spec| lacks from |from|. Returns 0, or -1 without memory. */
int host_spec_inherit(struct host_spec *spec, const struct host_spec *from);
/* Turns N/name into slots=N, unless |spec| has slots=. Returns 0, or -1 without memory. */
int host_spec_settle_slots(struct host_spec *spec);
/* Appends |word|, between quotes if the parser would not read it back otherwise. */
void host_word_format(const char *word, struct strbuf *text);
/* Appends each option behind a blank. */
void host_spec_format_options(const struct host_spec *spec, struct strbuf *text);
/* Appends the string for pvm_addhosts(). For local:N and slurm:N it adds one of the N hosts. */
void host_spec_format(const struct host_spec *spec, struct strbuf *text);
/* Appends the name and only the options that say where to log in. */
void host_spec_format_destination(const struct host_spec *spec, struct strbuf *text);
/* Over that text. Lines with the same key mean the same host; those with different keys may too. */
uint64_t host_spec_key(const struct host_spec *spec);
/* True if the name alone says where to log in. */
bool host_spec_is_bare(const struct host_spec *spec);
/* True if both state a login, an address, a port or a way there, and state it differently. */
bool host_specs_conflict(const struct host_spec *a, const struct host_spec *b);
/* Over slurm= and the options beside it. */
uint64_t host_spec_slurm_hash(const struct host_spec *spec);
/* NULL also for an empty setup=, which only sets a default aside. */
const char *host_spec_setup(const struct host_spec *spec);
/* The value of software=, or what the other options imply; NULL leaves the choice open. */
const char *host_spec_software(const struct host_spec *spec);
/* |setup| may be NULL. */
uint64_t host_setup_hash(const char *setup);
/* The same name and the same options. */
bool host_spec_equal(const struct host_spec *a, const struct host_spec *b);
/* The field for the option in |word|, such as "lo=me"; NULL unless it is a string option. */
char **host_spec_option(struct host_spec *spec, const char *word);
enum host_starter host_spec_starter(const struct host_spec *spec);
/* The lifetime of this host's join token; 0 if it uses none or the value is invalid. */
uint32_t host_spec_token_life_s(const struct host_spec *spec);

#endif
