/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The records that the processes of a run exchange. No I/O.
 *
 *     controller --socket-- gateway --PVM messages-- worker --pipes-- jobs
 *
 * A record is a type (1 byte), a number (8), a length (4) and a body, all big-endian. A message is
 * a batch of records. Below, each type is followed by the meaning of its number and of its body.
 */
#ifndef RUN_PROTOCOL_PROTOCOL_H
#define RUN_PROTOCOL_PROTOCOL_H

#include "base/thresholds.h"
#include "os/digest.h"
#include "resources/capacity.h"
#include "run/options/template.h"
#include "run/protocol/records.def"
#include "system/folder_mark.h"
#include "wire/reason.h"
#include "wire/rw.h"

#define WORKER_PROGRAM "pvm-run"
#define CANCELLED_REASON "cancelled by `pvm runs`"
#define CUT_REASON "cut by a signal of Slurm"

/* Controller and worker read no more output or files while this much is unacknowledged. */
enum { WINDOW_BYTES = 1 << 20 };
/* Streams of a job. The last holds the files that go back, as the records of run/files/sender.h. */
enum { STREAM_OUT, STREAM_ERR, STREAM_FILES, STREAM_COUNT };
enum { STREAM_CHANGES = STREAM_COUNT }; /* is not stored: run/files/in_place.h */

enum run_tag {
    TAG_BATCH = 1, /* records */
    TAG_JOIN,      /* worker to gateway: the tid under which it was spawned, its protocol */
    TAG_QUIT,      /* gateway to worker: end the jobs and exit */
    TAG_SPAWNED,   /* recruiter to gateway: run/gateway/recruit.h */
    TAG_TASK_EXIT, /* notice */
    TAG_HOST_NEW,  /* notice */
    TAG_HOST_GONE, /* notice */
    TAG_QUESTION,  /* viewer to gateway: jobs/run_report.h */
    TAG_ADOPT,     /* new gateway to worker: its controller's term; run/worker/reattach.h */
    TAG_REFUSED,   /* recruiter to gateway: run/gateway/recruit.h */
    TAG_DEMAND,    /* both ways between these, for a host with slurm= */
    TAG_STANDBY    /* both ways between a worker and run/launch/standby_feed.h */
};

/* Whether a standby has a checkpoint: run/controller/takeover.h. */
enum standby_state { STANDBY_EMPTY, STANDBY_HOLDS, STANDBY_UNABLE };

enum settling {
    SETTLED = 1,    /* no worker is being started */
    HAS_CLUSTER = 2 /* but a host with slurm= may bring some */
};

enum watching {
    WATCH_NOTHING,
    WATCH_DIRECTORY, /* the host shares all the user's files, but another does not */
    WATCH_ALL,
    WATCH_LAUNCH /* the job is a console, which leaves the evidence of its tasks in a file */
};

enum record_type {
    /* Controller to worker. */
    RECORD_PROBE = 1,  /* -; the names of run/util/folder.h */
    RECORD_SETUP,      /* -; struct setup */
    RECORD_FILE_BEGIN, /* job, or 0 for all; struct file_note */
    RECORD_FILE_DATA,  /* the length of a hole before them; the next bytes of a file, or the target
                          of a link */
    RECORD_FILE_END,
    RECORD_CHECK,   /* 1 if ROOM may ask for a new inventory. All is sent: answer READY or UNFIT */
    RECORD_JOB,     /* job; its values */
    RECORD_RECALL,  /* job, or 0 for all that have not started */
    RECORD_TIMEOUT, /* microseconds that a job may run from now on */
    RECORD_BLOCK,   /* job; struct delivery of run/protocol/block.h */
    RECORD_CANCEL,  /* job, which is returned or ended */
    RECORD_DEMAND,  /* offers that are declined; whether jobs wait (1): run/worker/grants.h */
    RECORD_SAFE,    /* how many records are stored: record_is_retained() */
    /* Worker to controller. */
    RECORD_HELLO,    /* -; struct hello */
    RECORD_READY,    /* how many jobs fit at a time */
    RECORD_UNFIT,    /* -; why it returns all jobs from now on */
    RECORD_MISFIT,   /* -; its resources in words, which are too few for a job */
    RECORD_OFFER,    /* further jobs for which it has resources */
    RECORD_OUTPUT,   /* job; stream (4), bytes */
    RECORD_RESULT,   /* job; struct result */
    RECORD_RETURNED, /* job */
    RECORD_WANT,     /* job; struct want of run/protocol/block.h */
    RECORD_ADOPTED,  /* its slots; struct hello. It answers TAG_ADOPT, and is ready. */
    RECORD_CLAIM,    /* a job that it has then; where its retained output begins (8), whether
                          an earlier attempt may have had output (1) */
    /* Both ways. */
    RECORD_ACK, /* bytes of OUTPUT or FILE_DATA that were taken */
    /* Between controller and gateway. */
    RECORD_BATCH,      /* worker; records from it or for it */
    RECORD_STARTING,   /* -; PVM_VMID of the virtual machine that the gateway starts now */
    RECORD_CONNECTED,  /* 1 if the virtual machine ends with the last run */
    RECORD_WORKER_NEW, /* worker; its index in its spawn (4), is on our host (1), its host's name */
    RECORD_WORKER_OLD, /* the same for a worker of an earlier controller */
    RECORD_WORKER_END, /* worker; to the gateway, that it is to quit */
    RECORD_SETTLED,    /* enum settling */
    RECORD_DELETED,    /* the place in the host list of a host that is not added again */
    RECORD_CUT_OFF,    /* the pid of this host's daemon while that is suspended, then 0 */
    RECORD_ANNOUNCE,   /* the id of the run; its name, for the mailbox of jobs/run_report.h */
    RECORD_QUESTION,   /* viewer; its question */
    RECORD_REPORT,     /* viewer; its context (4) and tag (4), the report */
    RECORD_NOTE,       /* 1 for a remark (run/protocol/display.h); text for the user */
    RECORD_FATAL,      /* -; why the run cannot go on */
    /* Controller to worker. */
    RECORD_ATTEMPT, /* of the next RECORD_JOB, unless that is its first */
    /* The program, which daemons bring: base/program.h. */
    RECORD_DESCRIBE, /* to the gateway: any; word list of a record, its path and variables */
    RECORD_PROGRAM,  /* the answer: the same; its description, or none. To a worker: 1 if any
                        that the host has will do; the description */
    /* Controller to worker, before the probe. */
    RECORD_ALLOWANCE, /* -; the caller's, as text: system/allowance.h */
    /* To a worker, before the jobs that it concerns: enum watching; from WATCH_ALL on, the list
     * of --per-host behind its length (4), and the brief of run/verdict/judge.h. */
    RECORD_WATCH,
    /* Worker to controller. Both come before the job's files and its result. */
    RECORD_EVIDENCE, /* job; whether it still runs (1), what run/verdict/witness.h has found */
    RECORD_USED,     /* job, which has ended; run/protocol/used_files.h */
    /* Controller to worker. */
    RECORD_NAMED_CODE, /* its place among those of run/files/named_code.h; it, its description */
    RECORD_LIMITS,     /* -; struct worker_limits. The first comes before the setup. */
    /* Worker to controller. */
    RECORD_SLOTS, /* that other runs leave it; whether it has forgotten the demand (1) */
    /* At the end of STREAM_CHANGES: -; an inventory (run/files/in_place.h). */
    RECORD_FOLDER,
    /* Worker to controller, before RECORD_READY. */
    RECORD_ROOM, /* the number of copies that fit; a byte if it waits for a new inventory */
    /* To the controller: a recruiter; its host (4), whether workers fail to start there (1), the
     * host's name and its last answer as a word list. To the gateway: that recruiter; the words of
     * the next demand behind its key (wire/demand.h), or none to end it. */
    RECORD_CLUSTER,
    /* Worker to controller, before a result: how many further trees it has made without reflinks;
     * a word list of the files of the copy that a job has opened for the first time. An empty word
     * says that it cannot tell. */
    RECORD_OPENED,
    /* To the controller: a job; the folder in which the worker keeps the files of all jobs until
     * they are stored (run/files/scratch.h). To the worker: a job whose files are stored. */
    RECORD_KEPT,
    /* To a worker in the run's very folder: 1 if failed attempts are to send STREAM_CHANGES. */
    RECORD_CHANGES,
    /* pool/taken.h. To a worker: it is to send the results of jobs that were cut. From a worker,
     * before these: enum slurm_end_cause. It starts no more jobs. */
    RECORD_TAKEN,
    /* To a worker, before the inventory: -; the names of run/files/read_only.h. */
    RECORD_READ_ONLY,
    /* Worker to controller, before RECORD_ROOM: the key of a disk that it shares with others. */
    RECORD_DISK,
    /* Both ways, for the copy of the folder: run/mirror/messages.h. */
    RECORD_MIRROR,
    /* To a worker, after the setup, unless the options of its host do not hold for the run: -; a
     * word list of the load= and memfree= with which the run names the host, each perhaps empty. */
    RECORD_HOST_THRESHOLDS,
    /* Worker to controller, first before RECORD_READY: -; struct admission_report. */
    RECORD_ADMISSION,
    /* From the gateway: a place in the host list; the name and line of host_list_bind(). */
    RECORD_BOUND,
    /* To the gateway, or to the worker of a standby host: -; the name of the first host. From that
     * worker: enum standby_state; the reason, if it has just become unable. */
    RECORD_STANDBY,
    /* To a worker after its hello, which it then repeats: the set of enum doubt; a word list of the
     * proofs (system/folder_mark.h) for the folder and for the home, each perhaps empty. */
    RECORD_PROOF,
    /* Both ways: a job, or 0 for all; run/files/outside_files.h. */
    RECORD_OUTSIDE
};

enum doubt { DOUBTS_FOLDER = 1, DOUBTS_HOME = 2 };

struct record {
    enum record_type type;
    uint64_t number;
    struct rd body;
};

struct hello {
    uint64_t computer, folder; /* identities (run/util/system.h); folder 0 = it is missing */
    uint32_t processors;
    uint32_t node;     /* 1 + the number of its compute node; 0 = none */
    bool is_allocated; /* PVM has asked Slurm for its |processors|, for a host with slurm= */
    char folder_mark[FOLDER_MARK_BYTES], home_mark[FOLDER_MARK_BYTES];
    char name[256];
};

struct setup {
    struct template template;
    struct strbuf program;                    /* must exist on the host; may be empty */
    struct strbuf variables, named_variables; /* word lists: run/options/variables.h */
    struct strbuf returns;                    /* word list */
    struct strbuf workdir;                    /* of each job; empty = the folder of the run */
    struct strbuf software;                   /* the offer of base/software.h, without origin */
    struct strbuf term_seq;                   /* run/util/termseq.h */
    uint64_t timeout_us, memory_bytes;        /* 0 = no limit */
    uint64_t linger_us;
    uint64_t needed_us; /* --needs-time */
    uint32_t slots, umask;
    struct needs needs;
    struct thresholds thresholds;
    uint32_t tries;
    uint64_t run;        /* tells it from others in the account of a computer */
    uint32_t processors; /* of the host, as the options say; 0 = as it finds */
    bool is_same_computer;
    bool has_blocks;        /* for the standard input of the jobs */
    bool has_environment;   /* |variables| is more than --env names */
    bool shares_folder;     /* the folder of the run is the controller's very own */
    bool sees_folder;       /* or it is the user's through a file server */
    bool shares_home;       /* the host's home is the user's */
    bool has_workdir;       /* --workdir is given, in any form */
    bool makes_folder;      /* if it is missing */
    bool uses_scratch;      /* jobs run in temporary folders: run/files/scratch.h */
    bool returns_new_files; /* from there */
    bool has_private_tmp;
    bool returns_in_place; /* also files that are where they belong, for a journal */
    bool keeps_results;    /* RECORD_KEPT */
    bool has_same_path;    /* run/util/same_path.h */
    bool may_mount_folder; /* as with that, from the first job that names it by its path */
    bool offers_folder;    /* run/worker/job_folder.h */
    bool is_launch;        /* run/protocol/launch_job.h */
    bool has_retries;      /* so a job's next attempt is to find its files */
    bool has_tmpdir;       /* the user has chosen TMPDIR for the trees, by --tmpdir */
    uint64_t tree_bytes;   /* of the files that each slot has to itself */
    uint64_t tree_entries, basefile_bytes, read_only_bytes;
};

struct worker_limits {
    uint32_t slots;
    int32_t priority;
    bool shares, has_loan; /* run/worker/share.h */
};

enum file_role {
    /* To a worker. */
    FILE_INPUT,
    FILE_SPARE,   /* an input that the host may do without */
    FILE_PROGRAM, /* --copy where no daemon brings it; may be put anywhere */
    /* Back. */
    FILE_NAMED,     /* by --return */
    FILE_MATCHED,   /* by its pattern or folder, so it may be another job's */
    FILE_UNCHANGED, /* either, but as it was sent */
    FILE_NEW,       /* without --return */
    FILE_REMOVED,   /* from a copy of the folder; it travels as an empty folder */
    FILE_USED       /* changed in the user's directory itself; it travels likewise */
};

/* How a job has used a file that it changed or removed. Journals store these numbers. */
enum use_flag {
    USE_CHANGES = 1, /* is set along with any other */
    USE_APPENDS = 2,
    USE_REPLACES = 4, /* it has emptied or removed the file, or renamed another onto it */
    USE_READS = 8,    /* before it replaced the file */
    USE_MISSES = 16,  /* it has looked for the file in vain before it created it */
    USE_FINDS = 32,   /* it has asked for the file's status before it changed it */
    USE_CLAIMS = 64,  /* it has created the file exclusively */
    USE_LOCKS = 128,
    USE_MAY_CLEAR = 256, /* it might have removed an older file of that name, had that been sent */
    USE_MEASURES = 512   /* it has asked for the length of the empty file before it appended */
};

/* As |sent_mtime_ns|: the job had the folder without its files, so this replaces none. */
enum { SENT_WITHHELD = 1 };

struct file_note {
    struct strbuf name; /* relative to the folder of the job or of the run, or absolute */
    enum file_role role;
    uint32_t mode; /* also tells files, folders and links apart */
    uint64_t mtime_ns, inode;
    bool may_vanish; /* before the sender has read it; the receiver is not told */
    /* On the way back. */
    uint64_t source;        /* a hash of its path on the host; 0 = in the job's own tree */
    uint64_t sent_mtime_ns; /* of the file that the job found under this name; 0 = none */
    uint64_t sent_bytes;    /* its size, or that of the host's own before the run; with |uses| */
    unsigned uses;          /* enum use_flag; 0 = not watched, or the contents are as sent */
    struct strbuf target;   /* of a link, if the sender is not to read that itself */
    bool is_common;         /* --return gives all jobs this name */
    bool is_in_place;       /* the job has written it where it belongs */
    uint32_t sent_mode;     /* of the folder that the job found under this name; 0 = none */
    /* The first name of a file with hard links, in both directions. For a FILE_REMOVED behind a
     * link of run/util/outward_links.h, its real path. */
    struct strbuf linked;
    /* For a file that is still being written: run/copies/live_tree.h. */
    uint64_t start_bytes; /* of its beginning, which is not sent */
    struct digest start_digest;
    bool has_end; /* the sender stops at |end_bytes|, even if the file has grown since */
    uint64_t end_bytes;
};

struct result {
    uint64_t start_us; /* since 1970 */
    uint64_t run_us;
    int32_t exit_status; /* -1 = it failed for |reason| */
    uint32_t signal, slot;
    struct strbuf reason;     /* of a failure that the program did not report itself */
    bool is_cancelled;        /* that is the reason */
    bool is_cut;              /* by Slurm; only after RECORD_TAKEN */
    bool is_traceless;        /* it lacked a program, and in_place_is_traceless() */
    bool has_written_outside; /* it has failed, and way_out_has_changed() */
};

/* The caller appends the |length| bytes of the body. */
void record_put_header(struct strbuf *batch, enum record_type type, uint64_t number, size_t length);
void record_put(struct strbuf *batch, enum record_type type, uint64_t number, const void *body,
                size_t length);
/* The same, and frees |body|. */
void record_put_written(struct strbuf *batch, enum record_type type, uint64_t number,
                        struct wr *body);
/* Appends a RECORD_NOTE, unless its text is empty. */
void record_put_note(struct strbuf *batch, const char *format, ...) PRINTF_LIKE(2, 3);
/* False, with |batch| unchanged, if no whole record is left. */
bool record_next(struct rd *batch, struct record *record);
/* True for the records that a worker keeps until a RECORD_SAFE counts them. */
bool record_is_retained(const struct record *record);
/* A copy of the rest of the body, which the caller frees. */
struct strbuf record_text(const struct record *record);

/* For each struct NAME of records.def. NAME_put() appends a record with that body. NAME_read()
 * returns false for an invalid body; the caller frees the texts in either case. */
#define DECLARE_CODEC(name)                                                                        \
    struct name;                                                                                   \
    void name##_put(struct strbuf *batch, enum record_type type, uint64_t number,                  \
                    const struct name *value);                                                     \
    bool name##_read(struct rd body, struct name *value);
BODY_TABLE(DECLARE_CODEC)
#undef DECLARE_CODEC

enum reason_code result_code(const struct result *result);
bool result_is_success(const struct result *result);
/* True for the status with which a shell tells that it cannot find or run a program. */
bool result_lacks_program(const struct result *result);
/* Appends how the job failed. */
void result_describe(const struct result *result, struct strbuf *text);
/* Journals store these two, so they are not in records.def. */
void file_note_put(struct strbuf *batch, uint64_t job, const struct file_note *note);
bool file_note_read(struct rd body, struct file_note *note);

void digest_write(struct wr *out, struct digest digest);
struct digest digest_read(struct rd *in);

#endif
