/* SPDX-License-Identifier: BSD-3-Clause */
/* The exports of libpvm3 for this project's own libraries and programs alone, except tracing
 * (trace/trace.h). Like the public calls, these take the lock, may block and return PVM error
 * codes. They may change with the protocol. This header needs no other one of the tree. */
#ifndef LIBPVM_PRIVATE_H
#define LIBPVM_PRIVATE_H

#include <stddef.h>
#include <stdint.h>

/* A library or module that is installed apart from libpvm3.so has this line in one of its files.
 * The loader then refuses it beside a libpvm3.so with another protocol, whose calls may differ.
 * Public calls need no such line, so programs run with any release. */
#define PVMI_REQUIRE_PROTOCOL                                                                      \
    [[gnu::used]] static const char *const required_protocol = &pvmi_protocol_16
extern const char pvmi_protocol_16;

struct timeval;

/* ---- the console and `pvm run` ---- */

/* Adds the hosts of the file that are not there yet. How many, or an error. */
int pvmi_hostfile(const char *path);
/* As pvm_halt(), for a daemon that has refused us with PvmBadVersion. It prints nothing. */
int pvmi_halt_other(void);
/* The code (wire/reason.h) of a line of pvm_reason(), counted from 0; 0 behind the last. */
int pvmi_reason_code(int line);
/* True if a line has |code|. */
int pvmi_has_reason(int code);
/* The original exports this too, without a declaration. */
int pvmsettaskname(char *name);

/* The loss of the daemon discards all messages that were not yet received, but `pvm PROGRAM` must
 * show what its daemon sent last.
 * While |is_on|, calls fail after such a loss, but the task keeps its enrolment and messages. */
void pvmi_keep_arrived(int is_on);
/* As pvm_nrecv(-1, -1), but does not read from the daemon. */
int pvmi_take_arrived(void);
/* Calls |function| when this host loses its majority, and at enrolment if it has none, in place of
 * the lines on standard error. It runs inside a call, so it may end the process but not use PVM. */
void pvmi_on_suspension(void (*function)(void));

/* While |is_on|, this thread's messages keep no order among their receivers, which is faster. */
void pvmi_skip_fences(int is_on);
/* For a task that serves its peers from an event loop on pvm_getfds(). It allows direct routes, but
 * only megabytes of long messages open one, and no send waits: later calls write the rest. */
void pvmi_route_only_bulk(void);

/* The record for the daemons: wire/caller.h. The calls that take one accept NULL. */
struct wire_caller;

/* A program that travels (base/program.h), for a task that starts its processes itself. */
struct pvmi_program {
    const void *description;
    size_t length;
    const char *path, *libraries, *files; /* as in struct program_found */
    uint64_t stamp;
    const char *text; /* a warning, or the cause of an error; or "" */
};
/* Without a description in |program|, it has the user's |file| described, and a copy kept. With
 * one, it provides that program of the host of the task |origin|; |file| is this host's own or "".
 * |variables| are those of its processes. Returns 0 or an error. The result in |program| is valid
 * until the thread's next call. */
int pvmi_program(struct pvmi_program *program, const char *file, int origin, char **variables,
                 const struct wire_caller *caller);

/* As pvm_spawn(), with further |variables| NAME=value for the tasks. They hide those of this
 * process, even PVM_EXPORT. The call adds the inherited owner to |caller| unless that has one, and
 * sets its directory, view and copy. */
int pvmi_spawn_with(char *file, char **argv, int flags, char *where, int count, int *tids,
                    char **variables, const struct wire_caller *caller);

/* ---- temporary virtual machines (core/replicated/holders.h) ----
 *
 * A machine may halt while a task arrives. The task then gets SIGTERM, and PvmSysErr from
 * pvmi_hold(); it should survive the first and start another machine. */

/* As pvm_start_pvmd() with |block|, but a virtual machine that this starts is temporary. */
int pvmi_start_temporary(int argc, char **argv);
/* Makes this task a declared holder. Returns a number for pvmi_release(), or an error. */
int pvmi_hold(void);
/* Ends that. Returns 0 if the machine stays, 1 when it has halted, or an error. A halt sends
 * SIGTERM to this task too. */
int pvmi_release(int hold);

/* ---- the Python package ---- */

/* As pvm_psend() of bytes. The package tells the type of the items by |wait_id|. */
int pvmi_psend_marked(int tid, int tag, void *bytes, int length, int wait_id);
/* As pvm_trecv(), but a long body from shared memory may be in |memory| already, so that unpacking
 * it to there is free. The caller frees the buffer before it changes that memory. The package
 * cannot wait in pvm_precv(), because it must notice Ctrl-C. */
int pvmi_trecv_into(int tid, int tag, struct timeval *timeout, void *memory, size_t room);
/* The same for a later slice of a wait; |memory| may be NULL. It fails as pvm_recv() does if the
 * sender has ended. |waited_s| is the length of the former slices, so that `pvm why` sees one wait
 * without a time limit; or 0 if the whole wait has a limit. */
int pvmi_recv_slice(int tid, int tag, struct timeval *slice, void *memory, size_t room,
                    double waited_s);
/* Merges |brought| with this process's variables. Returns the bytes of the result, and writes it to
 * |merged| if they fit; -1 without memory. */
long pvmi_merge_environment(char *merged, size_t size_bytes, const char *const *brought,
                            int is_same_computer);
/* Writes the value of a setting as far as it fits, and returns its length; -1 for an unknown
 * |name|. Without value and default it is "". */
long pvmi_setting(const char *name, char *text, size_t size_bytes);

/* ---- libgpvm3 ----
 *
 * As in PVM 3.4, group errors are stored but not printed. A NULL or empty name is PvmNullGroup. */

enum pvmi_group_call { PVMI_BARRIER, PVMI_FREEZE };

struct pvmi_group {
    int id;            /* never reused within a virtual machine */
    int is_frozen;
    const int *tids;   /* by instance; 0 = free */
    int count;         /* of them */
    int self;          /* the caller's tid */
    /* Only pvmi_groups() fills the rest. */
    const char *name;
    int barrier_count; /* the count of the pending barrier, or -1 */
    const int *waiting; /* the tids that wait there */
    int waiting_count;
};

/* The calling thread's last error. Only that of the main thread is pvm_errno. */
int *pvmi_last_error(void);
/* The instance, or an error. */
int pvmi_group_join(const char *name);
int pvmi_group_leave(const char *name);
/* Forms frozen groups, all called |name|, of members of |parent|. In |tids| a 0 ends each group.
 * Returns the first of their consecutive ids, or an error. */
int pvmi_group_split(const char *parent, const char *name, const int *tids, int count);
/* Each member of such a group calls this. Returns 0 or an error. */
int pvmi_group_adopt(const char *name, int id, const int *tids, int count);
/* As task_before_report(). */
int pvmi_group_report(void);
/* The same before a part that |leader| passes on to |root|. It seldom waits. */
int pvmi_group_report_by(int leader, int root);
/* Waits until |count| members (-1 = all) have called. Returns 0, or for a freeze the size. */
int pvmi_group_gate(const char *name, enum pvmi_group_call call, int count);
/* Gets the members of |name|, valid until the thread's next call. Returns an error, or a
 * positive version: two results with the same version are equal. */
int pvmi_group_members(const char *name, struct pvmi_group *group);
/* The same for all groups. Returns their number or an error. */
int pvmi_groups(struct pvmi_group **groups);

/* A *view* is a list of members that all of them hold under one number.
 *
 * Members learn of a join or a leave at different times, so no operation may choose its algorithm
 * by that. There are two safe ways:
 *
 * 1. A frozen group has a view from a pvm_freezegroup() or pvmi_group_agree() of all members on. It
 *    stays current until the task itself leaves. Use pvmi_group_view().
 *
 * 2. An operation of an open group that nobody ends before all have begun it (allreduce and its
 *    kin) uses pvmi_group_view(), which costs no packet, and without a view pvmi_group_agree().
 *    Only that call and the task's own leave or freeze replace the view, so all members still hold
 *    the same one after a change. A member that finds a newcomer, or leaves, gives its part as
 *    "stale". Then no member can end with a result, and all agree anew and repeat the operation,
 *    with those that have joined. A change that nobody has seen at the start does not concern the
 *    operation: so a member may leave as soon as its own call has returned. A receive from a member
 *    that ends before its turn fails as ever.
 *
 * Messages under a view should carry its number, because an abandoned operation leaves some. */
struct pvmi_view {
    struct pvmi_group group; /* valid until the thread's next call for a view or for members */
    unsigned number;         /* not 0; with |group.id| it identifies the list */
    int is_current;          /* no join or leave had returned since, when the call began */
};

/* Returns the length of the name if the |size| bytes at |text| are that of a group of this task,
 * with blanks behind it, else 0. It reads no byte behind the first that differs. */
size_t pvmi_group_spelt(const char *text, size_t size);
/* Gets the view that this task holds, and waits for no member. Returns 1, 0 or an error. */
int pvmi_group_view(const char *name, struct pvmi_view *view);
/* Waits until all members have called it, whoever joins or leaves meanwhile. All then hold a new
 * view of just these. It takes a command of the log. Returns 1 or an error: PvmNoGroup if a
 * member of a frozen group has gone. */
int pvmi_group_agree(const char *name, struct pvmi_view *view);

/* The outcome of a roll call (client/roll.h) in an open group. */
struct pvmi_roll {
    int *tids;      /* as in struct roll; the caller frees them */
    int count;
    int status;     /* 0, or the error that the operation must end with */
    int missing;    /* the tid that it is about */
    int has_lost;
    int is_settled;
};
enum pvmi_role {
    PVMI_TAKING_ROOT,
    PVMI_GIVING_ROOT,
    PVMI_NO_ROOT,  /* only gets the members */
    PVMI_COLLECTOR /* as roll_narrow_to_host() */
};
/* Makes the roll call for an operation with |tag|, which may end the life of |group->tids|. Returns
 * 1, an error, or 0 without an |outcome| if those are all who take part. */
int pvmi_group_roll(const char *name, const struct pvmi_group *group, enum pvmi_role role, int tag,
                    struct pvmi_roll *outcome);
/* The tid of a former member in the seat |instance| whose part with |tag| has come, 0, or an error.
 * It first waits for all that this member has sent. */
int pvmi_group_former_root(const char *name, int instance, int tag);
/* Keep the result of a member's last pvm_gsize(), or 0 if no seat was free then. */
int pvmi_group_note_size(const char *name, int size);
int pvmi_group_noted_size(const char *name);
/* For the operations of the Python package: returns the error of a roll call, or 0. */
int pvmi_group_check_roll(const char *name);
/* Returns 1 if one of the former members |tids|, by instance, has gone and the program was not told
 * of that; else 0 or an error. */
int pvmi_group_has_untold(const char *name, const int *tids, int count);
/* Returns a member that has called pvm_exit() without pvm_lvgroup(), if the program was not told of
 * that and no roll call has dealt with it; else 0 or an error. */
int pvmi_group_find_exited(const char *name);
/* Call it before a part goes to the member |root| in an open group, at least once. */
int pvmi_group_will_give(const char *name, int root);
/* Reports that |tasks| members on this computer are about to wait for each other. If they are more
 * than its processors, they yield and do not spin, and it returns true:
 * `bench/run build --only sum@host,oldsum@host`. */
int pvmi_group_expect(int tasks);
/* The setting PVM_REDUCE, as it was at the first call. */
enum pvmi_reduce_way { PVMI_REDUCE_UNSET = 1, PVMI_REDUCE_FLAT, PVMI_REDUCE_TREE };
enum pvmi_reduce_way pvmi_group_reduce_way(void);
/* Records that the program is about to learn of the end of |tid|. */
void pvmi_group_tell(int tid);
/* Adds the reason |text| for the error |status| that the caller is about to report. */
void pvmi_group_explain(int status, const char *text);
/* The same for an error of the team. */
void pvmi_team_explain(int status, const char *text);
/* Prints |text| whatever PvmAutoErr says. It is for a doubtful call that must go on returning 0. */
void pvmi_group_warn(const char *text);

/* The messages of collective operations have TID_CONTEXT_GROUPS. The calls below neither store nor
 * print an error: the operation does, under its own name. */

/* True if |tid| shares memory with this task, and so reads its raw data. */
int pvmi_group_is_near(int tid);
/* True if a direct route leads to |tid|, which has this task's data format and so reads it too. */
int pvmi_group_is_alike(int tid);
/* Asks for a direct route to |tid| and returns at once; messages take the daemons until it is open.
 * It does nothing for a task of this host (compute nodes get the fabric with the third message),
 * with PvmDontRoute, beyond the limit of routes, and after a failure. A repeated call is cheap.
 * The first route of a task costs it milliseconds, so ask only where more operations are likely. */
void pvmi_group_want_route(int tid);
/* Sends raw |bytes| in that context if |tid| shares memory with this task. Returns 1, 0 if it does
 * not, or an error. */
int pvmi_group_give(int tid, int tag, const void *bytes, size_t length);
/* Waits as pvm_recv() does and copies such a message to |bytes|. Returns its length; 0 if it is
 * longer than |room| or not raw, and so still queued; or an error. */
int pvmi_group_take(int tid, int tag, void *bytes, size_t room);

/* A part under a view that is packed in place stays *lent* after its send, since an acknowledgement
 * may yet spare its copy. The caller may change that memory after this call, even if it fails. */
int pvmi_group_flush(void);
/* As pvm_recv(). */
int pvmi_group_recv(int tid, int tag);
/* The same if pvmi_group_is_alike(). The body of a raw message, less its head, may be in |items|
 * already, so that unpacking it to there is free. The caller frees the buffer before it returns. */
int pvmi_group_recv_into(int tid, int tag, uint8_t head_bytes, void *items, size_t bytes);
/* As the pvm_upk call for |type|, which is PVM_STR to PVM_ULONG. */
int pvmi_group_unpack(void *items, int count, int type);
/* As client_view_items(). */
const void *pvmi_group_items(size_t bytes);

/* For a member that lacks the memory to take part in a call. The others would wait for ever, or
 * take its next call for this one, so it ends its enrolment as by a crash. Returns PvmNoMem. */
int pvmi_group_abandon(void);

/* The same calls for the parts of operations with a root, which are told apart by their groups and
 * have stamps (client/parts.h). An error means that nothing was sent or received. */
struct pvmi_part {
    int tid;
    int tag;
    int group;
    unsigned stamp; /* a receive selects by PVMI_VERDICT and the root, and then sets all of it */
};
enum { PVMI_VERDICT = 1, PVMI_ROOT_SHIFT = 8 };
/* Sends the active buffer. */
int pvmi_part_send(const struct pvmi_part *part);
int pvmi_part_give(int tid, int tag, unsigned stamp, const void *bytes, size_t length);
int pvmi_part_take(int tid, int tag, int group, void *bytes, size_t room, unsigned *stamp);
/* The wait for a verdict ends with 0 after some seconds, since a root that fails may give none. */
int pvmi_part_recv(struct pvmi_part *part);
/* As pvmi_group_unpack(), but it returns 1 if the part has more items. */
int pvmi_part_unpack(void *items, int count, int type);
/* The tag of a part of |tid| that no call has taken yet, or -1. */
int pvmi_part_find_tag(int tid, int group);
/* As parts_forgo() and parts_break(). */
int pvmi_part_forgo(struct pvmi_part *part);
void pvmi_part_break(void);

/* Stores |status| as the last error and returns it. */
int pvmi_group_error(int status);

#endif
