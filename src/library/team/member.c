/* SPDX-License-Identifier: BSD-3-Clause */
/* The phases of a member's call. A recovery passes JOIN (the first time), GATHER, TRANSFER, VOTE
 * and VERDICT. A commit passes COMMIT, TRANSFER, VOTE and VERDICT. The function of a phase returns
 * the result of the call, MEMBER_WAITS, or GOES_ON to have member->phase run next. */
#include "team/member.h"

#include "base/mem.h"
#include "team/bytes.h"
#include "team/copies.h"
#include "team/vote.h"
#include "wire/status.h"

#include <string.h>

enum { GOES_ON = MEMBER_WAITS + 1 };

/* A program may commit the restored state again and then crash as before. The log takes each
 * version for progress, so the members compare this many commits after a recovery with the restored
 * state. Later commits count in any case, because a program may keep its progress elsewhere. */
enum { COMPARED_COMMITS = 3 };

enum phase {
    PHASE_JOIN,
    PHASE_GATHER, /* until the team restores */
    PHASE_COMMIT, /* its beginning */
    PHASE_TRANSFER,
    PHASE_VOTE,
    PHASE_VERDICT,
    PHASE_REVOKE,
    PHASES
};

struct member {
    const struct member_port *port;
    void *context;
    struct regions regions;
    struct listing listing;
    size_t early_count; /* of the regions at the first recovery */
    struct copies copies;
    /* The call. */
    enum phase phase;
    const struct wire_team_call *join; /* NULL unless it is a recovery */
    uint32_t serial;                   /* of the last news */
    struct vote vote;
    char reason[TEAM_REASON_BYTES];
    /* The team, as far as this member has taken part. */
    bool has_joined;
    bool has_image; /* of a version, or its first */
    bool was_whole;
    bool has_warned; /* of a single host, or it need not */
    bool has_warned_of_late;
    uint32_t eras; /* one more than the last era in which it has begun to restore */
    uint32_t decisions;
    uint32_t version;
    bool is_at_loss;
    uint32_t fruitless;          /* its recoveries since the last new state */
    uint32_t commits_to_compare; /* with the restored state */
    int end;                     /* the final error, or 0 */
};

struct member *member_create(const struct member_port *port, void *context)
{
    struct member *member = mem_calloc(1, sizeof(*member));
    if (member) {
        member->port = port;
        member->context = context;
    }
    return member;
}

void member_destroy(struct member *member)
{
    if (!member)
        return;
    regions_fini(&member->regions);
    listing_fini(&member->listing);
    copies_free(&member->copies);
    mem_free(member);
}

/* ---- the state ---- */

/* Call before the regions are measured. False without memory. */
static bool save_listed_state(struct member *member)
{
    return !member->listing.list || listing_save(&member->listing, &member->regions.listed) == 0;
}

static int restore_state(struct member *member, char why[TEAM_REASON_BYTES])
{
    if (member->listing.list)
        return listing_fill(&member->listing, &member->copies.own, why, TEAM_REASON_BYTES);
    return regions_restore(&member->regions, &member->copies.own, why, TEAM_REASON_BYTES);
}

static bool has_late_state(const struct member *member)
{
    return member->listing.is_late ||
           (!member->regions.is_loose && member->regions.filled > member->early_count);
}

/* ---- the log ---- */

static int await_news(struct member *member, const struct wire_tm_team_state **news)
{
    return member->port->look(member->context, &member->serial, news);
}

/* Makes a call in the member's era, and goes on with |phase|. */
static int send_call(struct member *member, struct wire_team_call call, enum phase phase)
{
    call.era = member->eras - 1;
    member->phase = phase;
    const int status = member->port->ask(member->context, &call);
    return status < 0 ? status : GOES_ON;
}

static int copy_reason(struct member *member, int status, const struct wire_team *team)
{
    member->is_at_loss = team_is_at_loss(team);
    return text_put(status, member->reason, sizeof(member->reason), "%s", team->reason);
}

/* Reports that this member cannot go on, for the cause |why|. The report revokes a commit, and ends
 * the team in a recovery. All members, this one too, learn the outcome in PHASE_VERDICT. */
static int give_up(struct member *member, int status, const char *why)
{
    char text[TEAM_REASON_BYTES];
    str_format(text, sizeof(text), "member %u %s", member->copies.seat, why);
    if (member->join)
        return send_call(member,
                         (struct wire_team_call){.kind = TEAM_FAIL, .status = status, .text = text},
                         PHASE_VERDICT);
    member->port->warn(member->context, text); /* PvmRevoked is not printed */
    return send_call(member, (struct wire_team_call){.kind = TEAM_REVOKE, .text = why},
                     PHASE_VERDICT);
}

/* Follows a step that has returned |status|, which is negative. */
static int handle_failure(struct member *member, int status)
{
    if (status == MEMBER_WAITS || status == STATUS_SYS_ERR)
        return status;
    if (status == STATUS_NO_MEM)
        return give_up(member, status,
                       "has no memory for the copies of the state; a member needs room for three "
                       "copies");
    if (status != STATUS_REVOKED)
        return give_up(member, status, "could not exchange the copies of the state");
    member->phase = PHASE_VERDICT;
    return GOES_ON;
}

/* ---- the beginning of a recovery ---- */

static int join_team(struct member *member)
{
    const int status = member->port->ask(member->context, member->join);
    member->has_joined = status >= 0;
    member->phase = PHASE_GATHER;
    return status < 0 ? status : GOES_ON;
}

/* For a seat of which no member has an image. Returns 0, or an error and perhaps |why|. */
static int make_first_image(struct member *member, bool may_load, char why[TEAM_REASON_BYTES])
{
    struct copies *copies = &member->copies;
    int loaded = 0;
    if (may_load && member->port->load)
        loaded = member->port->load(member->context, copies->seat, copies->size, &copies->own,
                                    &member->version, why);
    if (loaded < 0)
        return loaded;
    member->has_image = loaded ||
                        (save_listed_state(member) && copies_capture(copies, &member->regions));
    return member->has_image ? 0 : STATUS_NO_MEM;
}

static int begin_restoring(struct member *member, const struct wire_tm_team_state *news)
{
    char why[TEAM_REASON_BYTES] = "";
    const struct wire_team *team = news->team.items;
    const bool was_whole = team->seats.items[news->seat].former != 0;
    member->eras = team->era + 1;
    member->decisions = team->decisions;
    if (was_whole)
        member->version = team->version;
    int status = copies_plan_recovery(&member->copies, team, news->seat, why);
    if (status == 0 && !team->has_state && !member->has_image)
        status = make_first_image(member, !was_whole, why);
    member->regions.is_open = !was_whole && member->version > 0 && !member->listing.list;
    if (status < 0 && *why)
        return send_call(member,
                         (struct wire_team_call){.kind = TEAM_FAIL, .status = status, .text = why},
                         PHASE_VERDICT);
    member->phase = PHASE_TRANSFER;
    return status < 0 ? handle_failure(member, status) : GOES_ON;
}

/* A member that calls on a closed team was not done, so the others must stop waiting for it. */
static int end_membership(struct member *member, const struct wire_team *team)
{
    member->end = copy_reason(member, team->status, team);
    if (team->state == TEAM_CLOSED)
        member->port->ask(member->context, &(struct wire_team_call){.kind = TEAM_FAIL,
                                                                    .era = team->era,
                                                                    .status = member->end,
                                                                    .text = member->reason});
    return member->end;
}

static int end_fruitless_team(struct member *member, const struct wire_team *team)
{
    char text[TEAM_REASON_BYTES];
    str_format(text, sizeof(text), TEAM_FRUITLESS_FORMAT, team->reason, team->limit);
    const int status = member->port->ask(
        member->context,
        &(struct wire_team_call){
            .kind = TEAM_FAIL, .era = team->era, .status = STATUS_OUT_OF_RES, .text = text});
    return status < 0 ? status : GOES_ON;
}

static int gather_members(struct member *member)
{
    const struct wire_tm_team_state *news;
    const int status = await_news(member, &news);
    if (status < 0)
        return status;
    const struct wire_team *team = news->team.items;
    const bool is_gathering = team->state == TEAM_GATHERING;
    if (team_is_over(team))
        return end_membership(member, team);
    if (team->state == TEAM_RESTORING && member->eras != team->era + 1)
        return begin_restoring(member, news);
    if (is_gathering && news->has_arrived)
        return GOES_ON;
    if (is_gathering && member->was_whole && member->fruitless >= team->limit)
        return end_fruitless_team(member, team);
    const int asked = member->port->ask(
        member->context, &(struct wire_team_call){.kind = is_gathering ? TEAM_ARRIVE : TEAM_REVOKE,
                                                  .era = team->era,
                                                  .text = "has called pvm_recover()"});
    return asked < 0 ? asked : GOES_ON;
}

/* ---- the beginning of a commit, and revoking ---- */

/* The result of a commit in an era that is over. */
static int refuse_commit(struct member *member, const struct wire_team *team)
{
    return copy_reason(member, team->state == TEAM_CLOSED ? team->status : STATUS_REVOKED, team);
}

static bool is_in_era(const struct member *member, const struct wire_team *team)
{
    return member->eras == team->era + 1 && !team_is_over(team);
}

static int begin_commit(struct member *member)
{
    char why[TEAM_REASON_BYTES];
    const struct wire_tm_team_state *news;
    const int status = await_news(member, &news);
    if (status < 0)
        return status;
    if (!is_in_era(member, news->team.items))
        return refuse_commit(member, news->team.items);
    const int flushed = member->port->flush ? member->port->flush(member->context, why) : 0;
    if (flushed < 0)
        return give_up(member, flushed, why);
    regions_end_setup(&member->regions);
    member->phase = PHASE_TRANSFER;
    return save_listed_state(member) && copies_plan_commit(&member->copies, &member->regions)
               ? GOES_ON
               : handle_failure(member, STATUS_NO_MEM);
}

static int revoke_era(struct member *member)
{
    const struct wire_tm_team_state *news;
    const int status = await_news(member, &news);
    if (status < 0)
        return status;
    if (!is_in_era(member, news->team.items))
        return news->team.items->state == TEAM_CLOSED ? refuse_commit(member, news->team.items) : 0;
    return send_call(
        member, (struct wire_team_call){.kind = TEAM_REVOKE, .text = "has called pvm_revoke()"},
        PHASE_REVOKE);
}

/* ---- the three steps ---- */

static bool is_image_current(const struct member *member)
{
    const struct image *own = &member->copies.own;
    bool is_equal = own->length == member->regions.image_bytes;
    for (size_t offset = 0, length; is_equal && offset < own->length; offset += length) {
        const uint8_t *piece = regions_piece(&member->regions, offset, &length);
        is_equal = memcmp(piece, own->bytes + offset, length) == 0;
    }
    return is_equal;
}

/* A replacement's first commit proves no progress. A new process may give the same state other
 * bytes, as Python does with a set. */
static enum vote_state judge_state(const struct member *member)
{
    if (!image_has_regions(member->join ? member->copies.own.length : member->regions.image_bytes))
        return VOTE_NO_STATE;
    if (!member->join && has_late_state(member))
        return VOTE_LATE_STATE;
    if (member->join || member->commits_to_compare == 0)
        return VOTE_NEW_STATE;
    const bool is_first = member->fruitless == 0 && member->commits_to_compare == COMPARED_COMMITS;
    return is_first || is_image_current(member) ? VOTE_SAME_STATE : VOTE_NEW_STATE;
}

static int transfer_images(struct member *member)
{
    char why[TEAM_REASON_BYTES];
    int status = transfer_advance(&member->copies.transfer, member->port, member->context);
    if (status < 0)
        return handle_failure(member, status);
    if (member->join && (status = restore_state(member, why)) < 0)
        return give_up(member, status, why);
    if (member->join && *why)
        member->port->warn(member->context, why);
    const uint32_t version = member->join ? member->version : member->version % INT32_MAX + 1;
    member->vote = (struct vote){.balance = member->join ? 0
                                                         : member->port->balance(member->context),
                                 .oldest = version,
                                 .newest = version,
                                 .state = judge_state(member)};
    member->phase = PHASE_VOTE;
    return GOES_ON;
}

/* A program that lists its state is usually written for --restart, and may also run without it. */
static bool counts_on_replacements(const struct member *member)
{
    return !member->regions.restarts && !member->listing.list;
}

static int collect_votes(struct member *member)
{
    char why[TEAM_REASON_BYTES];
    const struct copies *copies = &member->copies;
    struct vote *sum = &member->vote;
    const int status = vote_advance(sum, copies->tids, copies->size, copies->seat, member->port,
                                    member->context);
    if (status < 0)
        return handle_failure(member, status);
    member->phase = PHASE_VERDICT;
    if (copies->seat > 0)
        return GOES_ON;
    if (sum->oldest != sum->newest) {
        str_format(why, sizeof(why), "finds that the members begin with the commits %u and %u",
                   sum->oldest, sum->newest);
        return give_up(member, STATUS_MISMATCH, why);
    }
    if (sum->state == VOTE_LATE_STATE && !member->has_warned_of_late &&
        counts_on_replacements(member)) {
        member->has_warned = member->has_warned_of_late = true;
        member->port->warn(member->context,
                           "the program has added a region after the first pvm_recover(), so no "
                           "member can be replaced; run with `pvm --restart --checkpoint DIR`");
    }
    const int success = sum->state == VOTE_SAME_STATE ? TEAM_SAME_STATE : 0;
    return send_call(member,
                     (struct wire_team_call){.kind = TEAM_SETTLE,
                                             .version = sum->newest,
                                             .has_state = sum->state != VOTE_NO_STATE,
                                             .status = sum->balance ? STATUS_MISMATCH : success},
                     PHASE_VERDICT);
}

static void note_progress(struct member *member, const struct wire_team *team)
{
    if (member->join) {
        member->fruitless += member->was_whole ? 1 : 0;
        member->commits_to_compare = member->eras > 1 ? COMPARED_COMMITS : 0;
    } else if (team->verdict != TEAM_SAME_STATE) {
        member->fruitless = member->commits_to_compare = 0;
    } else if (member->commits_to_compare > 0) {
        member->commits_to_compare--;
    }
}

static int accept_verdict(struct member *member, const struct wire_team *team)
{
    member->decisions = team->decisions;
    if (team->verdict < 0)
        return text_put(team->verdict, member->reason, sizeof(member->reason),
                        "a message between members was sent and not received, so no commit was "
                        "made; receive all messages before pvm_commit()");
    note_progress(member, team);
    copies_adopt(&member->copies);
    if (!member->join)
        regions_capture(&member->regions, &member->copies.own);
    member->version = team->version;
    if (!member->was_whole) {
        member->early_count = member->regions.count;
        member->regions.is_setting_up = true;
    }
    member->has_image = member->was_whole = true;
    if (team->has_state && member->copies.buddies.sites == 1 && member->copies.seat == 0 &&
        !member->has_warned && counts_on_replacements(member)) {
        member->has_warned = true;
        member->port->warn(member->context, "all members are on one host, so the team does not "
                                            "survive the loss of that host; add a host");
    }
    return member->join ? (int)member->copies.seat : (int)member->version;
}

/* No later vote can pass without this member. So a new decision is the verdict on this member's
 * vote, and holds even if the era has ended since. */
static int await_verdict(struct member *member)
{
    const struct wire_tm_team_state *news;
    const int status = await_news(member, &news);
    if (status < 0)
        return status;
    const struct wire_team *team = news->team.items;
    if (team->decisions != member->decisions)
        return accept_verdict(member, team);
    if (is_in_era(member, team))
        return GOES_ON;
    if (!member->join)
        return refuse_commit(member, team);
    member->phase = PHASE_GATHER;
    member->serial = 0;
    return GOES_ON;
}

/* ---- calls ---- */

static void begin_call(struct member *member, enum phase phase, const struct wire_team_call *join)
{
    member->phase = phase;
    member->join = join;
    member->serial = 0;
    if (!member->end)
        *member->reason = '\0';
}

void member_recover(struct member *member, const struct wire_team_call *join)
{
    begin_call(member, member->has_joined ? PHASE_GATHER : PHASE_JOIN, join);
}

void member_commit(struct member *member)
{
    begin_call(member, PHASE_COMMIT, NULL);
}

void member_revoke(struct member *member)
{
    begin_call(member, PHASE_REVOKE, NULL);
}

int member_advance(struct member *member)
{
    static int (*const phases[PHASES])(struct member *member) = {
        [PHASE_JOIN] = join_team,      [PHASE_GATHER] = gather_members,
        [PHASE_COMMIT] = begin_commit, [PHASE_TRANSFER] = transfer_images,
        [PHASE_VOTE] = collect_votes,  [PHASE_VERDICT] = await_verdict,
        [PHASE_REVOKE] = revoke_era};
    int status = GOES_ON;
    if (member->end)
        return member->end;
    if (!member->join && !member->was_whole)
        return text_put(STATUS_NOT_IN_GROUP, member->reason, sizeof(member->reason),
                        "this task is not a member; call pvm_recover() first");
    while (status == GOES_ON)
        status = phases[member->phase](member);
    return status;
}

struct regions *member_regions(struct member *member)
{
    return &member->regions;
}

struct listing *member_listing(struct member *member)
{
    return &member->listing;
}

bool member_is_replaceable(const struct member *member)
{
    const struct regions *regions = &member->regions;
    if (member->listing.list)
        return !regions->restarts && !member->listing.is_late;
    return !regions->restarts && (regions->count > 0 || member->version > 0) &&
           regions->count == member->early_count;
}

const char *member_reason(const struct member *member)
{
    return member->reason;
}

bool member_is_at_loss(const struct member *member)
{
    return member->is_at_loss;
}

bool member_is_over(const struct member *member)
{
    return member->end != 0;
}

const int *member_tids(const struct member *member)
{
    return member->copies.tids;
}

const struct image *member_image(const struct member *member, uint32_t *version)
{
    *version = member->version;
    return member->was_whole ? &member->copies.own : NULL;
}

size_t member_held_bytes(const struct member *member)
{
    return copies_bytes(&member->copies);
}
