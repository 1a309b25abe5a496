/* SPDX-License-Identifier: BSD-3-Clause */
/* Checks the arguments, connects the member to libpvm3, and reports its errors. */
#include "libgpvm/plain.h"

#include "base/checkpoint.h"
#include "base/mem.h"
#include "libgpvm/all.h"
#include "libgpvm/checkpoint.h"
#include "libgpvm/ranks.h"
#include "libgpvm/team.h"
#include "libpvm/api/api_team.h"
#include "libpvm/api/error.h"
#include "libpvm/private.h"
#include "system/freed.h"
#include "team/bytes.h"
#include "team/member.h"
#include "team/restart_check.h"

#include "pvmstate.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define VALID_REGION "give memory, a count of at least 0, and a type such as PVM_BYTE"

enum { NAME_BYTES_MAX = 4096, NAME_SHOWN = 200 };

static struct {
    char *name;
    struct member *member;
    struct restart_check check;
    void (*list)(void *argument); /* of pvm_state() */
    int size;                     /* 0 until it has joined */
    int unread_tid, unread_tag;   /* at its last vote */
    int unstored_version;
} team;
static const struct pvmi_ranks *ranks; /* NULL unless MPI_Init() has run */
atomic_bool team_has_met;
static atomic_flag is_busy = ATOMIC_FLAG_INIT; /* a call owns |team| */
static _Thread_local bool is_listing;          /* this thread is inside |team.list| */

static PRINTF_LIKE(2, 3) int explain_error(int status, const char *format, ...)
{
    char text[2 * TEAM_REASON_BYTES];
    va_list args;
    va_start(args, format);
    str_format_args(text, sizeof(text), format, args);
    va_end(args);
    pvmi_team_explain(status, text);
    return status;
}

/* ---- the port ---- */

static int port_ask(void *context, const struct wire_team_call *call)
{
    const int status = pvmi_team_ask(call);
    if (status == 0 && call->kind == TEAM_JOIN)
        team.size = (int)call->roster.count;
    return status;
}

static int port_look(void *context, uint32_t *serial, const struct wire_tm_team_state **news)
{
    return pvmi_team_look(serial, news);
}

static int port_send(void *context, int tid, int tag, const void *bytes, size_t length)
{
    return pvmi_team_send(tid, tag, bytes, length);
}

static int port_receive(void *context, int tid, int tag, void *bytes, size_t room)
{
    return pvmi_team_receive(tid, tag, bytes, room);
}

static int64_t port_balance(void *context)
{
    return pvmi_team_balance(&team.unread_tid, &team.unread_tag);
}

static void port_warn(void *context, const char *text)
{
    char line[TEAM_REASON_BYTES];
    str_format(line, sizeof(line), "team \"%.*s\": %s", NAME_SHOWN, team.name, text);
    pvmi_group_warn(line);
}

/* Returns 0 or an errno. Flushing all streams would wait for a thread that reads standard input. */
static int flush_streams(void)
{
    if (ftrylockfile(stdin) != 0) {
        const int failure = fflush(stdout) == 0 ? 0 : errno;
        return fflush(stderr) == 0 ? failure : errno;
    }
    const int failure = fflush(NULL) == 0 ? 0 : errno;
    funlockfile(stdin);
    return failure;
}

/* A replacement resumes behind this version, and never writes the earlier lines again. */
static int port_flush(void *context, char why[TEAM_REASON_BYTES])
{
    const int failure = flush_streams();
    if (failure != 0 && failure != EPIPE && failure != EBADF)
        return text_put(PvmOutOfRes, why, TEAM_REASON_BYTES, "could not write a file: %s",
                        strerror(failure));
    checkpoint_record_files();
    (void)pvmi_team_ask(&(struct wire_team_call){.kind = TEAM_FLUSH});
    return 0;
}

static int port_load(void *context, uint32_t seat, uint32_t size, struct image *image,
                     uint32_t *version, char why[TEAM_REASON_BYTES])
{
    return checkpoint_load(team.name, seat, size, image, version, why);
}

static const struct member_port port = {.ask = port_ask,
                                        .look = port_look,
                                        .send = port_send,
                                        .receive = port_receive,
                                        .balance = port_balance,
                                        .warn = port_warn,
                                        .flush = port_flush,
                                        .load = port_load};

/* ---- ends ---- */

/* A rank ends as for an error of MPI, unless `pvm mpirun` is about to restart it. */
static _Noreturn void stop_for(const char *reason, bool is_at_loss)
{
    static atomic_flag has_failed = ATOMIC_FLAG_INIT; /* the report may fail in turn */
    char line[TEAM_REASON_BYTES];
    if (!ranks || (is_at_loss && checkpoint_restarts()))
        checkpoint_stop(reason, is_at_loss);
    str_format(line, sizeof(line), "%.*s", (int)strcspn(reason, "\n"), reason);
    if (!atomic_flag_test_and_set(&has_failed))
        ranks->fail(line);
    _Exit(1);
}

static _Noreturn void stop_member(int status)
{
    pvmi_group_error(status);
    stop_for(*pvm_reason() ? pvm_reason() : pvm_strerror(),
             team.member && member_is_at_loss(team.member));
}

/* As result(). MPI programs check no result, nor do programs under `pvm --restart`. */
static int team_result(const char *call, int status)
{
    if (status < 0 && (ranks || checkpoint_restarts()))
        stop_member(status);
    return result(call, status);
}

static void require_all_regions(void)
{
    if (member_regions(team.member)->is_open && !member_is_over(team.member))
        stop_member(explain_error(PvmMismatch,
                                  "a member has not kept all regions of its checkpoint; call "
                                  "pvm_state() or each pvm_keep() before the first pvm_commit()"));
}

/* A member that no task could replace has no need of a last commit. So it closes the team, and the
 * others still get its last messages. */
static void prepare_leaving(void)
{
    if (!team.size)
        return;
    require_all_regions();
    if (!member_is_replaceable(team.member))
        (void)pvmi_team_ask(&(struct wire_team_call){.kind = TEAM_LEAVE});
}

/* The team knows the cause of a failed call, and the call only its effect. */
static _Noreturn void stop_after_call(void)
{
    const struct wire_tm_team_state *news;
    if (pvmi_team_look(&(uint32_t){0}, &news) == 0)
        stop_for(news->team.items->reason, team_is_at_loss(news->team.items));
    stop_for(pvm_reason(), team.member && member_is_at_loss(team.member));
}

static void watch_task(int event)
{
    if (event < 0 && checkpoint_restarts())
        stop_after_call();
    if (event < 0 && event != PvmSysErr)
        checkpoint_look_for_done();
    if (event < 0 || atomic_flag_test_and_set(&is_busy))
        return;
    checkpoint_finish();
    if (event == TEAM_TASK_LEAVES)
        prepare_leaving();
    atomic_flag_clear(&is_busy);
}

/* ---- calls ---- */

static void forget_team(void)
{
    checkpoint_attach(NULL);
    member_destroy(team.member);
    restart_check_fini(&team.check);
    mem_free(team.name);
    memset(&team, 0, sizeof(team));
}

/* Returns 0 or an error. */
static int open_team(const char *name)
{
    if (!name || !*name)
        return PvmNullGroup;
    if (strlen(name) > NAME_BYTES_MAX)
        return explain_error(PvmBadParam, "the name of a team has at most %d bytes",
                             NAME_BYTES_MAX);
    if (ranks && strcmp(name, RANKS_TEAM) != 0)
        return explain_error(PvmMismatch,
                             "the team of an MPI program is \"" RANKS_TEAM "\"; pass that name in "
                             "place of \"%.*s\"",
                             NAME_SHOWN, name);
    if (team.name && strcmp(team.name, name) != 0)
        return explain_error(PvmMismatch,
                             "this task has named its team \"%.*s\", and can have only one",
                             NAME_SHOWN, team.name);
    if (team.name)
        return 0;
    team.name = mem_strdup(name);
    team.member = member_create(&port, NULL);
    if (team.name && team.member)
        return 0;
    forget_team();
    return PvmNoMem;
}

/* Returns 0, and then release_team() must follow; or an error. */
static int enter_team(const char *name)
{
    if (is_listing)
        return explain_error(PvmAlready,
                             "the function of pvm_state() may call only pvm_keep(); make other "
                             "calls of PVM outside it");
    if (atomic_flag_test_and_set(&is_busy))
        return explain_error(PvmAlready,
                             "another thread or a handler is in a call of the team; make these "
                             "calls in one thread");
    const int status = open_team(name);
    if (status < 0)
        atomic_flag_clear(&is_busy);
    return status;
}

static int release_team(int status)
{
    atomic_flag_clear(&is_busy);
    return status;
}

/* Runs the call that the member has begun. */
static int run_member(void)
{
    const int status = member_advance(team.member);
    const char *reason = member_reason(team.member);
    checkpoint_offer();
    if (member_is_over(team.member))
        pvmi_team_leave();
    if (status < 0 && *reason)
        explain_error(status, "team \"%.*s\": %s%s", NAME_SHOWN, team.name, reason,
                      status == PvmRevoked ? "; call pvm_recover()" : "");
    return status;
}

/* ---- the state ---- */

static _Noreturn void refuse_mixed_state(void)
{
    stop_member(explain_error(PvmMismatch,
                              "a member calls pvm_keep() outside the function of its pvm_state(); "
                              "move that call into the function"));
}

static void run_list(void *argument)
{
    is_listing = true;
    team.list(argument);
    is_listing = false;
}

/* A program that went on after an error here would lack its state, so each error ends it. */
static int set_list(void (*list)(void *argument), void *argument)
{
    char why[TEAM_REASON_BYTES];
    uint32_t version;
    struct regions *regions = member_regions(team.member);
    struct listing *listing = member_listing(team.member);
    const struct image *image = member_image(team.member, &version);
    if (!list)
        stop_member(explain_error(PvmBadParam, "a member gives pvm_state() no function"));
    if (list == team.list && argument == listing->argument)
        return 0;
    if (team.list || (image && !regions->is_setting_up))
        stop_member(explain_error(PvmAlready,
                                  "a member calls pvm_state() twice, or after a commit; call it "
                                  "once before the loop, with a function that lists all regions"));
    if (regions->count > 0)
        refuse_mixed_state();
    team.list = list;
    *listing = (struct listing){.list = run_list, .argument = argument, .is_late = image != NULL};
    const int status = image && version > 0 ? listing_fill(listing, image, why, sizeof(why)) : 0;
    if (status < 0)
        stop_member(explain_error(status, "a member %s", why));
    regions->is_open = false;
    if (ranks)
        ranks->note_listing();
    return 0;
}

/* The call that runs the function reports an error of listing_keep(). */
static int keep_listed_region(const char *name, void *data, int count, int type)
{
    if (!name || strcmp(name, team.name) != 0)
        stop_member(explain_error(PvmMismatch,
                                  "a member lists a region for another team; give pvm_keep() the "
                                  "name \"%.*s\"",
                                  NAME_SHOWN, team.name));
    if (!region_is_valid(data, count, type))
        stop_member(explain_error(PvmBadParam, "a member lists an invalid region; " VALID_REGION));
    return listing_keep(member_listing(team.member),
                        &(struct region){.data = data, .count = (uint32_t)count, .type = type});
}

/* A program that went on with an unfilled region would compute a wrong result, so that ends it. */
static int keep_region(void *data, int count, int type)
{
    char why[TEAM_REASON_BYTES] = "";
    uint32_t version;
    struct regions *regions = member_regions(team.member);
    if (team.list)
        refuse_mixed_state();
    const int status = regions_keep(regions, data, count, type);
    if (status == PvmBadParam)
        explain_error(status, VALID_REGION);
    if (status == PvmOutOfRes)
        explain_error(status,
                      "a member keeps at most %d regions; combine small regions into one "
                      "region",
                      REGIONS_MAX);
    if (status == PvmMismatch)
        explain_error(status,
                      "pvm_keep() has got a new address, and a restart would not know its region; "
                      "list the regions in a function, as in pvm_state(3)");
    const int filled = regions_restore_late(regions, member_image(team.member, &version), why,
                                            sizeof(why));
    if (filled < 0)
        stop_member(explain_error(filled, "a member %s", why));
    if (*why)
        port_warn(NULL, why);
    restart_check_kept(&team.check, regions);
    if (ranks && regions->is_setting_up)
        ranks->note_listing();
    return status;
}

/* ---- recoveries and commits ---- */

/* Of members that have talked to each other only the first warns, so one line tells of a broadcast.
 * A program that serves its replacements does work, so this is no error. */
static void warn_of_early_talk(const int *siblings, int count)
{
    char text[TEAM_REASON_BYTES];
    const int partner = pvmi_team_first_partner(siblings, count);
    int seat = 0;
    while (seat < count && siblings[seat] != pvm_mytid())
        seat++;
    if (partner < seat && !(seat == 0 && count > 1 && team_has_met))
        return;
    str_format(text, sizeof(text),
               "member %d has communicated before its first pvm_recover(), and a replacement would "
               "wait there for ever; pass parameters as arguments, or send them after that call "
               "and keep them in the state",
               seat);
    port_warn(NULL, text);
}

/* A wrong |size| travels with the join through the replicated log, so that all members get the
 * error. */
static int fill_join(struct wire_team_call *join, int size, char text[TEAM_REASON_BYTES])
{
    int *siblings;
    const int count = pvm_siblings(&siblings);
    if (count > TEAM_SIZE_MAX)
        return explain_error(PvmOutOfRes, "a team has at most %d members", TEAM_SIZE_MAX);
    if (count < 0)
        return count;
    if (!ranks && !checkpoint_restarts())
        warn_of_early_talk(siblings, count);
    join->roster = (struct wire_u32s){(size_t)count, (const uint32_t *)siblings};
    if (size != count)
        join->status = text_put(PvmMismatch, text, TEAM_REASON_BYTES,
                                "asks for %d members, but %d tasks were started together; pass the "
                                "number of `pvm -np`, which pvm_siblings() returns",
                                size, count);
    return 0;
}

static int recover_team(int size, int *tids)
{
    char text[TEAM_REASON_BYTES] = "";
    struct wire_team_call join = {.kind = TEAM_JOIN, .name = team.name, .text = text};
    if (team.size && size != team.size && !member_is_over(team.member))
        return explain_error(PvmMismatch,
                             "team \"%.*s\" has %d members, not %d; its size never changes",
                             NAME_SHOWN, team.name, team.size, size);
    int status = team.size ? 0 : fill_join(&join, size, text);
    if (status < 0 || (status = checkpoint_attach(team.member)) < 0)
        return status;
    if (ranks) /* none is replaced singly */
        member_regions(team.member)->restarts = true;
    pvmi_team_watch(watch_task);
    member_recover(team.member, &join);
    const int seat = run_member();
    if (seat < 0)
        return seat;
    restart_check_formed(&team.check, member_regions(team.member));
    status = pvmi_team_resume(member_tids(team.member));
    if (status == 0 && all_fix_order(team.name) == PvmNoMem)
        status = pvmi_group_abandon();
    if (status == 0 && tids)
        memcpy(tids, member_tids(team.member), (size_t)size * sizeof(*tids));
    return status < 0 ? status : seat;
}

static COLD void explain_unread(void)
{
    int seat = 0;
    while (member_tids(team.member)[seat] != team.unread_tid)
        seat++;
    explain_error(PvmMismatch, "this member has not received the tag %d of member %d (t%x)",
                  team.unread_tag, seat, (unsigned)team.unread_tid);
}

/* The commit would crash, or store whatever gets that address next. */
static void require_memory(const struct regions *regions)
{
    for (size_t place = 0; place < regions->count; place++)
        if (freed_is_unmapped(regions->items[place].data, region_bytes(&regions->items[place])))
            stop_member(
                explain_error(PvmBadParam,
                              "a member has freed or moved the array of region %zu; copy new items "
                              "into the kept array, or list the regions as in pvm_state(3)",
                              place + 1));
}

/* True for an MPI program that runs without checkpoints, perhaps with another MPI library. */
static bool is_unstored(void)
{
    return !team.size && strcmp(team.name, RANKS_TEAM) == 0 &&
           (ranks || !getenv(CHECKPOINT_VARIABLE));
}

static int commit_version(void)
{
    char why[TEAM_REASON_BYTES];
    if (is_unstored())
        return team.unstored_version = team.unstored_version % INT32_MAX + 1;
    if (ranks)
        ranks->check_commit();
    require_all_regions();
    require_memory(member_regions(team.member));
    if (!restart_check_commit(&team.check, member_regions(team.member), why, sizeof(why)))
        checkpoint_warn(why);
    member_commit(team.member);
    const int version = run_member();
    if (version == PvmMismatch && team.unread_tid && !member_is_over(team.member))
        explain_unread();
    if (version > 0)
        checkpoint_send_digest(version);
    return version;
}

static int revoke_team(void)
{
    member_revoke(team.member);
    return run_member();
}

static int refuse_for_ranks(const char *call)
{
    return explain_error(PvmNotImpl,
                         "an MPI program has no use for %s(), because its ranks restart together; "
                         "remove that call",
                         call);
}

bool pvmi_team_of_ranks(const struct pvmi_ranks *own)
{
    ranks = own;
    if (!own->is_launched || !getenv(CHECKPOINT_VARIABLE))
        return false;
    const int status = enter_team(RANKS_TEAM);
    team_result("MPI_Init", status < 0 ? status : release_team(recover_team(own->size, NULL)));
    return true;
}

bool team_leave(const char *name)
{
    if (atomic_flag_test_and_set(&is_busy))
        return false;
    const bool is_team = name && team.size && strcmp(team.name, name) == 0;
    if (is_team) {
        checkpoint_finish();
        prepare_leaving();
        pvmi_team_leave();
        forget_team();
    }
    return release_team(is_team);
}

int pvmi_team_keep_only(const char *name, const struct region *regions, size_t count)
{
    int status = enter_team(name);
    if (status == 0)
        status = release_team(regions_replace(member_regions(team.member), regions, count));
    return result("pvm_keep", status);
}

int pvmi_team_stored(const char *name, const void **bytes, size_t *length)
{
    uint32_t version;
    int status = enter_team(name);
    if (status == 0) {
        const struct image *image = member_image(team.member, &version);
        *bytes = image ? image_items(image, length) : NULL;
        status = release_team(image ? 0 : PvmNotInGroup);
    }
    return result("pvm_recover", status);
}

int pvmi_team_own_context(int context)
{
    return context > 0 && context & TID_GROUP ? context | 1 : 0;
}

/* An old program may have its own functions of these names. */
#pragma weak pvm_keep
#pragma weak pvm_recover
#pragma weak pvm_commit
#pragma weak pvm_revoke
#pragma weak pvm_state

int pvm_state(const char *group, void (*list)(void *argument), void *argument)
{
    const int status = enter_team(group);
    return team_result("pvm_state", status < 0 ? status : release_team(set_list(list, argument)));
}

int pvm_keep(char *group, void *data, int count, int type)
{
    if (is_listing)
        return keep_listed_region(group, data, count, type);
    const int status = enter_team(group);
    return team_result("pvm_keep",
                       status < 0 ? status : release_team(keep_region(data, count, type)));
}

int pvm_recover(char *group, int size, int *tids)
{
    const int status = ranks ? refuse_for_ranks("pvm_recover") : enter_team(group);
    return team_result("pvm_recover", status < 0 ? status : release_team(recover_team(size, tids)));
}

int pvm_commit(char *group)
{
    const int status = enter_team(group);
    return team_result("pvm_commit", status < 0 ? status : release_team(commit_version()));
}

int pvm_revoke(char *group)
{
    const int status = ranks ? refuse_for_ranks("pvm_revoke") : enter_team(group);
    return team_result("pvm_revoke", status < 0 ? status : release_team(revoke_team()));
}
