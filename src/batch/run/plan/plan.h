/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Decides how each host is set up, so that a command means there what it means here: its folder,
 * its environment, and the files that it needs.
 */
#ifndef RUN_PLAN_PLAN_H
#define RUN_PLAN_PLAN_H

#include "os/program_files.h"
#include "run/options/options.h"
#include "run/files/named_code.h"
#include "run/files/read_only.h"
#include "run/files/sender.h"
#include "run/mirror/upload.h"
#include "run/util/system.h"
#include "run/options/variables.h"
#include "system/allowance.h"
#include "system/folder_mark.h"
#include "system/walk.h"

/* Below the root of a detached run: the files of its folder, by their keys, and its inventory. */
#define PLAN_STAGED_FOLDER "/.pvm-folder"
#define PLAN_STAGED_INVENTORY PLAN_STAGED_FOLDER "/inventory"
#define PLAN_STAGED_READ_ONLY PLAN_STAGED_FOLDER "/read-only"

enum { PLAN_PROGRAMS = 1 + NAMED_CODE_MAX }; /* the first word, then the named code */

struct plan {
    const struct options *options;
    uint64_t computer, folder; /* identities here */
    char folder_mark[FOLDER_MARK_BYTES], home_mark[FOLDER_MARK_BYTES];
    /* Of a detached run, or "": runs/journal/lasting_proofs.h. */
    char folder_proof[FOLDER_PROOF_BYTES], home_proof[FOLDER_PROOF_BYTES];
    uint64_t run;          /* as in struct setup */
    struct strbuf folders; /* body of RECORD_PROBE */
    struct strbuf program; /* that each host must have; empty if that is not known */
    char program_path[PATH_BYTES];
    struct strbuf named_code;
    struct strbuf runs;      /* word list: as in struct named_code_search */
    struct strbuf basefiles; /* word list, with the patterns expanded */
    uint64_t basefile_bytes;
    struct map base_folders; /* inode_key() of those among them that a copy has in their places */
    uint64_t began_us;       /* since 1970; they are sent later */
    struct read_only read_only;
    struct map apart; /* with --copy-folder: inode_key() of the files that options send */
    struct variables variables;
    struct strbuf warnings; /* word list, for the user */
    bool is_nested;         /* a job has started the run */
    bool is_of_older_release; /* which has started this detached run, and packs no folder */
    const char *view;         /* of this process (base/mounted.h), or NULL */
    uint32_t umask;
    struct allowance allowance;
    const char *root; /* below which the files of absolute paths are; NULL = the real one */
};

/* A worker, as far as the plan depends on it. */
struct site {
    struct hello hello;
    const char *name;                /* of its host */
    const struct listed_host *entry; /* NULL if the options do not name it */
    bool is_own;                     /* the gateway is on that host */
    uint32_t index;                  /* with -n, of its copy */
    uint32_t slots;
    const struct strbuf *descriptions; /* of the PLAN_PROGRAMS, each maybe empty */
    struct sender sender;
    struct strbuf offers;       /* run/files/outside_files.h */
    const struct map *withheld; /* from the job that is being sent: run/plan/carry_over.h */
    /* The same for the files that it has sent with their hard links, which sending one again
     * would break. */
    const struct map *twins;
    /* For run/controller/host_folders.h. */
    const struct strbuf *inventory; /* that it is to get; NULL = none */
    struct strbuf shortage;         /* why it has declined that */
    bool needs_bare_copy;           /* no other host has room for it either */
    struct mirror_upload upload;
    bool has_setup;
    bool has_copy;                  /* its jobs run in a copy of the folder */
    bool is_refused;                /* they must, and it can get none */
    bool is_late;           /* it has come after the first hosts, and has got no inventory yet */
    unsigned recheck_count; /* of the inventories that it has asked for */
    uint64_t room;          /* the number of copies that fit; 0 = unknown */
    uint64_t disk;          /* of RECORD_DISK; 0 = that room is its own */
    uint64_t disk_room;     /* for the copies of all workers on that disk */
    struct strbuf remark;   /* for the user */
};

/* Also checks the files that the options name. 0, or -1 with |error|. */
int plan_init(struct plan *plan, const struct options *options, struct strbuf *error);
void plan_fini(struct plan *plan);
/* Lists one of the PLAN_PROGRAMS as program_files_list() does, or returns false if each host runs
 * its own. A program that cannot be listed has only its |source|. */
bool plan_list_libraries(const struct plan *plan, size_t index, struct program *program,
                         struct arena *arena);
/* Appends the programs and their libraries to the word list, if they are the user's or --copy is
 * given. */
void plan_list_program(const struct plan *plan, struct strbuf *files);
/* Writes the body of RECORD_DESCRIBE for one of the PLAN_PROGRAMS, or returns false if each host
 * simply runs its own. */
bool plan_describe(const struct plan *plan, size_t index, struct strbuf *words);
/* False if PVM_COPY forbids sending what no option names. */
bool plan_may_send(const struct plan *plan);
/* False if the options or PVM_COPY rule out a copy of the folder. */
bool plan_wants_copy(const struct plan *plan);
/* The limit for the inventory of a copy. With --copy-folder it only decides about links. */
struct inventory_size plan_limit(const struct plan *plan);
/* True if the run itself writes a file of this name, for --log. */
bool plan_is_log(const struct plan *plan, const char *name);
/* False if |site| sees the run's very folder, or if the options say where its jobs run, or which
 * files they get. --return alone says that only for a host that has no folder of this name. */
bool plan_concerns_folder(const struct plan *plan, const struct site *site);
/* True if its jobs may write into the run's very folder. */
bool plan_sees_folder(const struct plan *plan, const struct site *site);
/* True if it is on the user's computer. */
bool plan_is_at_home(const struct plan *plan, const struct site *site);
/* True if its home is the user's. */
bool plan_shares_home(const struct plan *plan, const struct site *site);
/* The set of enum doubt: what these two take from marks alone, and |site| must yet prove. */
unsigned plan_doubts(const struct plan *plan, const struct site *site);
/* The user's home, or "". */
const char *plan_home(const struct plan *plan);
/* True if its jobs run in temporary folders. */
bool plan_uses_scratch(const struct plan *plan, const struct site *site);
/* Sends the inventory of |site|, if it has one. */
void plan_send_inventory(struct site *site);
/* Sends what a new worker answers with its hello. */
void plan_send_probe(const struct plan *plan, struct site *site);
/* Sends the inventory, the program and the base files. 0, or -1 with |problem|. */
int plan_send_files(const struct plan *plan, struct site *site, struct strbuf *problem);
/* Sends the setup, then the same. 0, or -1 with |problem| if the host is unfit. */
int plan_send(const struct plan *plan, struct site *site, struct strbuf *problem);
/* Appends the files that are sent with |job| to the word list. */
void plan_list_files(const struct plan *plan, const struct binding *job, struct strbuf *files);
/* Sends a job with its files. Returns the bytes of these, or -1 with |problem| and nothing sent. */
int64_t plan_send_job(const struct plan *plan, struct site *site, const struct binding *job,
                      struct strbuf *problem);

#endif
