/* SPDX-License-Identifier: BSD-3-Clause */
/* The standby, the hand-over and the answers to appends. */
#include "durable/leader.h"

#include "base/check.h"
#include "base/mem.h"

void leader_begin(struct leader *leader, uint64_t length)
{
    leader->standby_deadline_us = UINT64_MAX;
    leader->effects->name_holders(leader->context, false);
    replication_wrote(&leader->replication, length);
}

void leader_fini(struct leader *leader)
{
    map_free_values(&leader->appenders);
}

void leader_wrote(struct leader *leader, uint64_t length, bool is_disk_full)
{
    leader->is_disk_full = is_disk_full;
    replication_wrote(&leader->replication, length);
}

int leader_appended(struct leader *leader, int32_t tid, uint64_t length)
{
    uint64_t *awaited = map_make(&leader->appenders, (uint64_t)tid, sizeof(*awaited));

    if (!awaited)
        return -1;
    *awaited = length;
    return 0;
}

bool leader_standby_asked(struct leader *leader, uint64_t offset, uint64_t end, uint64_t now_us)
{
    if (end && replication_confirmed(&leader->replication, offset)) {
        succession_proved(&leader->standby.succession, leader->standby.tid);
        leader->effects->name_holders(leader->context, true);
    }
    leader->standby_deadline_us = end == offset ? UINT64_MAX : now_us + leader->patience_us;
    if (end != offset)
        replication_sent(&leader->replication, end);
    return end != offset;
}

bool leader_task_ended(struct leader *leader, int32_t tid)
{
    if (!supervised_ended(&leader->standby, tid))
        return false;
    leader->standby_deadline_us = UINT64_MAX;
    leader->effects->name_holders(leader->context, false);
    replication_parted(&leader->replication);
    return true;
}

static bool hands_over(const struct leader *leader)
{
    return leader->replication.state == REPLICATION_PAIRED &&
           (leader->is_disk_full || leader->standby.burden < leader->burden);
}

/* After a hand-over the appenders ask the next controller. */
static void answer_appenders(struct leader *leader)
{
    for (size_t i = leader->appenders.count; i-- > 0;) {
        const struct map_entry entry = leader->appenders.entries[i];
        const bool is_safe = *(const uint64_t *)entry.value <= leader->replication.safe;
        if (is_safe || (leader->is_disk_full && !hands_over(leader))) {
            leader->effects->answer_append(leader->context, (int32_t)entry.key, is_safe);
            mem_free(map_remove(&leader->appenders, entry.key));
        }
    }
}

/* Ends the hold on a new controller's jobs once no hand-over is in sight, or after
 * |patience_us|. */
static void review_hold(struct leader *leader, uint64_t now_us)
{
    const struct supervised_task *standby = &leader->standby;
    const bool may_hand_over = standby->tid ? standby->burden < leader->burden
                                            : leader->burden > 0 && standby->due_us <= now_us;
    if (leader->hold == HOLD_DUE) {
        leader->hold = HOLD_ON;
        leader->hold_end_us = now_us + leader->patience_us;
    }
    if (!may_hand_over || now_us >= leader->hold_end_us)
        leader->hold = HOLD_OVER;
}

bool leader_act(struct leader *leader, uint64_t now_us)
{
    answer_appenders(leader);
    if (hands_over(leader))
        return false;
    if (leader->standby.due_us <= now_us)
        leader->effects->start_standby(leader->context, &leader->standby);
    if (leader->standby_deadline_us <= now_us) {
        leader->standby_deadline_us = UINT64_MAX;
        leader->effects->kill_standby(leader->context, leader->standby.tid);
    }
    review_hold(leader, now_us);
    return true;
}

uint64_t leader_due_us(const struct leader *leader)
{
    const uint64_t due_us = MIN_OF(leader->standby_deadline_us, leader->standby.due_us);
    return leader->hold == HOLD_ON ? MIN_OF(due_us, leader->hold_end_us) : due_us;
}

bool leader_holds_back(const struct leader *leader)
{
    return leader->hold != HOLD_OVER;
}

bool leader_is_settled(const struct leader *leader, uint64_t now_us)
{
    return !hands_over(leader) && (leader->replication.state == REPLICATION_PAIRED ||
                                   (!leader->standby.tid && leader->standby.due_us > now_us));
}
