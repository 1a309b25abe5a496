/* SPDX-License-Identifier: BSD-3-Clause */
/* Compares each member with the others, and with a serial run of their program. */
#include "sim/team_check.h"

#include "base/mem.h"
#include "client/membership.h"
#include "wire/status.h"

#include <string.h>

enum { VERSIONS = SIM_TEAM_STEPS / SIM_TEAM_PERIOD + 1, HEAD_BYTES_MAX = 64, KINDS_MAX = 16 };

struct era {
    uint32_t version;       /* that it has restored */
    int verdicts[VERSIONS]; /* by the version to be made; 0 = none yet */
    uint32_t stray_version; /* the first that a stray message prevents; 0 = none */
    int tids[];
};

#define BROKEN(member, format, ...)                                                                \
    sim_promise_broken((member)->team->world, "t%x " format, (member)->task->tid, __VA_ARGS__)

void sim_team_record_fini(struct sim_team_record *record)
{
    map_free_values(&record->eras);
}

static struct era *era_of(const struct sim_team_member *member)
{
    return map_get(&member->team->record->eras, member->era);
}

static uint64_t serial_value(uint32_t size, uint32_t seat, int32_t step)
{
    uint64_t values[SIM_TEAM_STEPS + 1] = {0}; /* of |seat| and those before it */
    for (int32_t done = 0; done < step; done++) {
        for (uint32_t back = 0; back < (uint32_t)(step - done); back++)
            values[back] = sim_member_mix(values[back], values[back + 1],
                                          (seat + size - back % size) % size);
    }
    return values[0];
}

static void check_state(const struct sim_team_member *member, uint32_t version)
{
    const struct sim_team *team = member->team;
    bool is_right = member->step == (int32_t)version * SIM_TEAM_PERIOD &&
                    member->value == serial_value(team->size, member->seat, member->step);
    for (uint32_t i = 0; i < team->ballast_bytes; i++)
        is_right &= member->ballast[i] == (member->value & 0xff);
    if (!is_right)
        BROKEN(member, "has other bits than version %u of seat %u", version, member->seat);
    team->record->version = MAX_OF(team->record->version, version);
}

static void check_queue(const struct sim_team_member *member)
{
    struct wire_unread kinds[KINDS_MAX];
    const struct wire_tm_unread unread = client_unread(member->task->client, kinds, KINDS_MAX);
    for (size_t i = 0; i < unread.kinds.count; i++) {
        if ((int)kinds[i].context < team_context(member->era, false))
            BROKEN(member, "keeps the tag %d of an old era", (int)kinds[i].tag);
    }
}

void sim_team_recovered(const struct sim_team_member *member)
{
    struct sim_team_record *record = member->team->record;
    const size_t tids_bytes = member->team->size * sizeof(int);
    const int *tids = member_tids(member->rules);
    struct era *era = era_of(member);
    if (!era) {
        CHECK((era = map_make(&record->eras, member->era, sizeof(*era) + tids_bytes)));
        memcpy(era->tids, tids, tids_bytes);
        era->version = member->version;
        record->last_era = MAX_OF(record->last_era, member->era);
        if (member->version < record->version)
            BROKEN(member, "goes back to version %u after %u", member->version, record->version);
    }
    if (memcmp(era->tids, tids, tids_bytes) != 0 || era->version != member->version ||
        tids[member->seat] != (int)member->task->tid)
        BROKEN(member, "has other members than the rest, or the version %u", member->version);
    record->recovered++;
    check_state(member, member->version);
    check_queue(member);
}

void sim_team_committed(const struct sim_team_member *member, int result)
{
    struct era *era = era_of(member);
    const uint32_t version = member->version + 1;
    const bool has_stray = era->stray_version && era->stray_version <= version;
    /* One may call on a closed team, and another after that call has ended it. */
    const int verdict = result == STATUS_NO_TASK ? STATUS_REVOKED : result;
    if (era->verdicts[version] && era->verdicts[version] != verdict)
        BROKEN(member, "gets %d from a commit, and another %d", result, era->verdicts[version]);
    era->verdicts[version] = verdict;
    if (verdict != STATUS_REVOKED && result != (has_stray ? STATUS_MISMATCH : (int)version))
        BROKEN(member, "gets %d from the commit of version %u", result, version);
    if (result > 0)
        check_state(member, version);
    check_queue(member);
}

void sim_team_strayed(const struct sim_team_member *member)
{
    era_of(member)->stray_version = member->version + 1;
}

void sim_team_finished(const struct sim_team_member *member)
{
    member->team->record->finished++;
    check_state(member, VERSIONS - 1);
}

/* ---- errors ---- */

static bool lives(const struct sim_team *team, int tid)
{
    LIST_EACH(pos, following, &team->members) {
        const struct sim_team_member *member = LIST_ENTRY(pos, struct sim_team_member, link);
        if (member->task->tid == (uint32_t)tid)
            return sim_member_lives(member);
    }
    return false;
}

/* True if members were lost on as many hosts as should have a copy. */
static bool may_lack_copies(const struct sim_team *team)
{
    const struct era *era = map_get(&team->record->eras, team->record->last_era);
    uint8_t hosts[HOST_NUMBER_MAX + 1] = {0};
    uint32_t used = 0, struck = 0, lost = 0;
    for (uint32_t i = 0; era && i < team->size; i++) {
        uint8_t *host = &hosts[tid_host_number((uint32_t)era->tids[i])];
        const bool is_lost = !lives(team, era->tids[i]);
        used += *host == 0;
        struck += is_lost && *host < 2;
        lost += is_lost;
        *host = is_lost ? 2 : MAX_OF(*host, 1);
    }
    return era && struck >= MIN_OF(team->copies, used) && lost >= MIN_OF(team->copies, team->size);
}

static bool has_cause(const struct sim_team *team, int error)
{
    const struct sim_team_record *record = team->record;
    if (error == STATUS_NO_DATA)
        return may_lack_copies(team);
    if (error == STATUS_NO_TASK)
        return record->has_exit || record->finished > 0;
    if (error == STATUS_OUT_OF_RES)
        return record->breaks > team->limit || record->has_failed_spawn;
    return false;
}

void sim_team_failed(const struct sim_team_member *member, int error)
{
    struct sim_team_record *record = member->team->record;
    const char *reason = member_reason(member->rules);
    if (record->error ? record->error != error : !has_cause(member->team, error))
        BROKEN(member, "ends with %d (others: %d): %s", error, record->error, reason);
    if (!strstr(reason, "member ") && !strstr(reason, "of members "))
        BROKEN(member, "ends with %d, and no member is named: %s", error, reason);
    record->error = error;
}

void sim_team_holds(const struct sim_team_member *member)
{
    const struct sim_team *team = member->team;
    const int *tids = member_tids(member->rules);
    const size_t held = member_held_bytes(member->rules);
    for (uint32_t i = 0; i < team->size && !team->stalls; i++) {
        uint32_t beside = 0;
        for (uint32_t other = 0; other < team->size; other++)
            beside += ((uint32_t)(tids[i] ^ tids[other]) & TID_HOST) == 0;
        team->record->was_uneven |= 2 * beside > team->size;
    }
    if (!team->record->was_uneven && team->copies == 2 &&
        held > 3 * (size_t)(team->ballast_bytes + HEAD_BYTES_MAX))
        BROKEN(member, "holds %zu bytes for %u of state", held, team->ballast_bytes);
}
