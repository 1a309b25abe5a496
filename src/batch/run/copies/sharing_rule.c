/* SPDX-License-Identifier: BSD-3-Clause */
/* If any use follows a change, the last use follows the first change, so these two suffice. */
#include "run/copies/sharing_rule.h"

#include "base/each.h"

/* These show that tasks mean to meet at a path. */
enum {
    CLAIMS = OPEN_HAS_EXCLUDED | OPEN_HAS_LOCKED,
    DISCARDS_OLD = OPEN_HAS_EMPTIED | OPEN_HAS_REPLACED | OPEN_HAS_REMOVED
};

static bool has_any(const struct path_use *use, uint32_t flags)
{
    return (use->flags & flags) != 0;
}

/* ---- order ---- */

struct event {
    const struct path_use *use;
    const struct use_moment *moment;
};

static struct event event_of(const struct path_use *use, enum open_mark mark)
{
    return (struct event){use, &use->moments[mark]};
}

static bool is_known_at(struct event first, struct event second)
{
    return first.moment->tick && second.moment->tick && second.moment->clock &&
           first.use->site < second.use->site_count &&
           second.moment->clock[first.use->site] >= first.moment->tick;
}

static bool is_earlier(struct event first, struct event second, int64_t by_us)
{
    return first.moment->tick && second.moment->tick &&
           first.moment->latest_us + by_us < second.moment->earliest_us;
}

/* The messages come first, because somebody may have set a clock. */
static bool precedes(struct event first, struct event second)
{
    return is_known_at(first, second) ||
           (is_earlier(first, second, 0) && !is_known_at(second, first));
}

/* True if the program has made sure of this order, by a message or by a pause. */
static bool is_meant_to_precede(struct event first, struct event second)
{
    return is_known_at(first, second) ||
           (is_earlier(first, second, SHARING_RACE_US) && !is_known_at(second, first));
}

static bool is_race(struct event look, struct event change)
{
    return (look.use->has_messages || change.use->has_messages) && change.moment->tick &&
           look.moment->clock && change.use->site < look.use->site_count &&
           !is_meant_to_precede(change, look);
}

/* True if the look-up |mark| of |user| has found what it could have found on one computer. */
static bool has_looked_in_time(const struct path_use *user, enum open_mark mark,
                               const struct path_use *changer)
{
    const struct event look = event_of(user, mark), change = event_of(changer, OPEN_UNCHANGED);
    return !look.moment->tick || precedes(look, change) || is_race(look, change);
}

static bool has_read_in_time(const struct path_use *user, const struct path_use *changer)
{
    const struct event read = event_of(user, OPEN_LAST_READ);
    return !read.moment->tick ||
           (!user->is_being_read && precedes(read, event_of(changer, OPEN_UNCHANGED)));
}

static bool has_ended_before(const struct path_use *user, const struct path_use *other,
                             enum open_mark mark)
{
    return !user->is_being_read && !user->is_being_written &&
           precedes(event_of(user, OPEN_LAST_USE), event_of(other, mark));
}

static bool are_apart(const struct path_use *one, const struct path_use *other)
{
    return has_ended_before(one, other, OPEN_UNCHANGED) ||
           has_ended_before(other, one, OPEN_UNCHANGED);
}

/* True if messages place |event| between the first and the last change. */
static bool is_amid_changes(struct event event, const struct path_use *changer)
{
    return is_known_at(event_of(changer, OPEN_CHANGED), event) &&
           !is_known_at(event_of(changer, OPEN_LAST_CHANGE), event);
}

/* ---- the uses at one site ---- */

static bool are_equal(const struct path_state *one, const struct path_state *other)
{
    if (one->kind != other->kind || one->kind == PATH_UNKNOWN)
        return false;
    if (one->kind == PATH_ABSENT || one->kind == PATH_DIRECTORY)
        return true;
    return one->permissions == other->permissions && one->size_bytes == other->size_bytes &&
           digest_is_known(one->digest) && digest_equal(one->digest, other->digest);
}

bool sharing_has_changed(const struct path_use *use)
{
    return has_any(use, OPEN_ANY_CHANGE);
}

static bool has_changed_contents(const struct path_use *use)
{
    return has_any(use, OPEN_CONTENT_CHANGE);
}

static bool is_temporary(const struct path_use *use)
{
    return !has_any(use, OPEN_EXISTED) && use->state.kind == PATH_ABSENT;
}

static bool has_appended(const struct path_use *use)
{
    return has_any(use, OPEN_HAS_APPENDED) && has_any(use, OPEN_HAS_WRITTEN);
}

static bool is_lasting_directory(const struct path_use *use)
{
    return use->state.kind == PATH_DIRECTORY && !sharing_has_moved(use) &&
           (!has_any(use, OPEN_EXISTED) || has_any(use, OPEN_WAS_DIRECTORY));
}

/* It has only created, emptied or removed the file. */
static bool has_only_cleared(const struct path_use *use)
{
    const bool is_blank = use->state.kind == PATH_FILE && use->state.size_bytes == 0;
    return !has_any(use, OPEN_HAS_WRITTEN | OPEN_HAS_RENAMED | CLAIMS) &&
           (is_blank || use->state.kind == PATH_ABSENT);
}

static bool has_rewritten_equal(const struct path_use *use, const struct path_state *original)
{
    return use->write_count == 1 && has_any(use, DISCARDS_OLD) && !has_any(use, CLAIMS) &&
           use->state.kind != PATH_DIRECTORY && are_equal(&use->state, original);
}

bool sharing_could_matter(const struct path_use *changer, const struct path_state *original)
{
    return has_changed_contents(changer) && !is_lasting_directory(changer) &&
           !has_rewritten_equal(changer, original) &&
           (!is_temporary(changer) || has_any(changer, CLAIMS));
}

bool sharing_has_moved(const struct path_use *changer)
{
    if (changer->state.kind == PATH_DIRECTORY)
        return has_any(changer, OPEN_HAS_RENAMED | OPEN_HAS_REPLACED);
    return has_any(changer, OPEN_WAS_DIRECTORY) && has_changed_contents(changer);
}

/* ---- one site changes the path ---- */

static bool has_missed_in_time(const struct path_use *user, const struct path_use *changer)
{
    if (has_looked_in_time(user, OPEN_LAST_MISS, changer))
        return true;
    return is_temporary(changer) && !has_any(user, OPEN_HAS_EARLIER_MISS) &&
           precedes(event_of(changer, OPEN_REMOVED), event_of(user, OPEN_LAST_MISS));
}

static enum conflict_kind judge_reader(const struct path_use *user, const struct path_use *changer,
                                       const struct path_state *original)
{
    const struct event read = event_of(user, OPEN_LAST_READ), look = event_of(user, OPEN_LAST_LOOK);
    const bool has_same_contents = has_changed_contents(changer)
                                       ? has_rewritten_equal(changer, original) &&
                                             !is_amid_changes(read, changer)
                                       : changer->state.permissions == original->permissions;
    if (!has_same_contents && !has_read_in_time(user, changer))
        return CONFLICT_READ;
    if (!has_missed_in_time(user, changer))
        return CONFLICT_MISS;
    if (is_lasting_directory(changer) ||
        (has_rewritten_equal(changer, original) && !is_amid_changes(look, changer)))
        return CONFLICT_NONE;
    return has_looked_in_time(user, OPEN_LAST_LOOK, changer) ? CONFLICT_NONE : CONFLICT_LOOK;
}

/* ---- both change it ---- */

/* Each has a scratch file of that name, unless one waits for what the other writes. */
static bool are_scratch_files(const struct path_use *one, const struct path_use *other)
{
    const uint32_t flags = one->flags | other->flags;
    if (flags & (CLAIMS | OPEN_HAS_MADE_DIRECTORY) || has_appended(one) || has_appended(other))
        return are_apart(one, other);
    const bool do_overlap = is_known_at(event_of(one, OPEN_LAST_BEGIN),
                                        event_of(other, OPEN_LAST_USE)) &&
                            is_known_at(event_of(other, OPEN_LAST_BEGIN),
                                        event_of(one, OPEN_LAST_USE));
    return !has_any(one, OPEN_HAS_READ) || are_apart(one, other) ||
           (has_any(one, OPEN_HAS_WRITTEN) && !do_overlap);
}

static bool are_equal_files(const struct path_use *one, const struct path_use *other)
{
    return are_equal(&one->state, &other->state) && !has_any(one, CLAIMS) && !has_appended(one) &&
           !has_any(other, CLAIMS) && !has_appended(other) &&
           !(has_any(one, OPEN_HAS_READ) && other->write_count > 1 &&
             is_amid_changes(event_of(one, OPEN_LAST_USE), other));
}

/* All ranks of many programs open a file that only one of them writes. */
static enum conflict_kind judge_clearer(const struct path_use *clearer,
                                        const struct path_use *writer)
{
    if (has_any(writer, OPEN_EXISTED) && !has_any(writer, DISCARDS_OLD))
        return CONFLICT_CLEARED;
    if (clearer->state.kind == PATH_ABSENT)
        return has_ended_before(clearer, writer, OPEN_LAST_BEGIN) ? CONFLICT_NONE
                                                                  : CONFLICT_CLEARED;
    const struct event begin = event_of(writer, OPEN_LAST_BEGIN);
    if (!begin.moment->tick || (has_any(clearer, OPEN_HAS_EMPTIED) &&
                                is_meant_to_precede(begin, event_of(clearer, OPEN_LAST_BEGIN))))
        return CONFLICT_CLEARED;
    if (has_any(clearer, OPEN_HAS_READ) && !has_ended_before(clearer, writer, OPEN_UNCHANGED))
        return CONFLICT_READ;
    const struct event look = event_of(clearer, OPEN_LAST_LOOK);
    const bool has_looked_again = look.moment->tick > clearer->moments[OPEN_LAST_BEGIN].tick;
    return has_looked_again && !has_looked_in_time(clearer, OPEN_LAST_LOOK, writer) ? CONFLICT_LOOK
                                                                                    : CONFLICT_NONE;
}

/* The caller also asks with the roles exchanged. */
static enum conflict_kind judge_writer(const struct path_use *user, const struct path_use *changer,
                                       const struct path_state *original)
{
    if (is_lasting_directory(user) && is_lasting_directory(changer))
        return CONFLICT_NONE;
    if (has_any(user, OPEN_HAS_READ_OLD) && has_any(user, OPEN_EXISTED) &&
        !has_read_in_time(user, changer) && !has_rewritten_equal(changer, original))
        return CONFLICT_READ;
    if (has_any(user, OPEN_WAS_LINK) && has_any(user, OPEN_HAS_LOOKED_FIRST) &&
        !are_equal(&changer->state, original) && !has_looked_in_time(user, OPEN_LAST_LOOK, changer))
        return CONFLICT_LOOK;
    if (is_temporary(user) && is_temporary(changer))
        return are_scratch_files(user, changer) ? CONFLICT_NONE : CONFLICT_WRITERS;
    if (are_equal_files(user, changer))
        return CONFLICT_NONE;
    const bool has_user_cleared = has_only_cleared(user);
    if (has_user_cleared == has_only_cleared(changer) || has_any(changer, OPEN_HAS_EXCLUDED))
        return CONFLICT_WRITERS;
    return has_user_cleared ? judge_clearer(user, changer) : CONFLICT_NONE;
}

/* ---- all uses of a path ---- */

static bool is_lasting(enum conflict_kind kind, const struct path_use *user,
                       const struct path_use *changer)
{
    const bool have_both_claimed = has_any(user, CLAIMS) && has_any(changer, CLAIMS);
    return kind == CONFLICT_READ || kind == CONFLICT_LOCK ||
           (kind == CONFLICT_WRITERS &&
            (have_both_claimed || has_appended(user) || has_appended(changer)));
}

static struct conflict judge_pair(const struct path_use *user, const struct path_use *changer,
                                  const struct path_state *original)
{
    enum conflict_kind kind = CONFLICT_NONE;
    if (has_any(changer, OPEN_HAS_LOCKED_ALONE) && has_any(user, OPEN_HAS_LOCKED) &&
        (has_any(user, OPEN_HAS_LOCKED_ALONE) || !has_ended_before(user, changer, OPEN_UNCHANGED)))
        kind = CONFLICT_LOCK;
    else if (has_changed_contents(changer) && has_changed_contents(user))
        kind = judge_writer(user, changer, original);
    else if (sharing_has_changed(changer) && !has_changed_contents(user))
        kind = judge_reader(user, changer, original);
    return (struct conflict){kind, user, changer, is_lasting(kind, user, changer)};
}

/* True if another computer has made the very file that |user| sees, and so stands for it. */
static bool has_neighbour_made(const struct path_use *user, const struct path_use *uses,
                               size_t count)
{
    ARRAY_EACH(use, uses, count) {
        if (use != user && use->place == user->place &&
            has_any(use, OPEN_HAS_WRITTEN | OPEN_HAS_MADE_DIRECTORY))
            return !has_changed_contents(user);
    }
    return false;
}

struct conflict sharing_judge(const struct path_use *uses, size_t count,
                              const struct path_state *original)
{
    struct conflict found = {.kind = CONFLICT_NONE};
    ARRAY_EACH(changer, uses, count) {
        if (!has_any(changer, OPEN_ANY_CHANGE | OPEN_HAS_LOCKED_ALONE))
            continue;
        ARRAY_EACH(user, uses, count) {
            if (user->place == changer->place)
                continue;
            const struct conflict conflict = judge_pair(user, changer, original);
            if (!conflict.kind || has_neighbour_made(user, uses, count))
                continue;
            if (conflict.is_lasting)
                return conflict;
            if (!found.kind)
                found = conflict;
        }
    }
    return found;
}

/* ---- directories ---- */

static bool has_changed_name(const struct path_use *use)
{
    return has_changed_contents(use) &&
           (!has_any(use, OPEN_EXISTED) || use->state.kind == PATH_ABSENT);
}

static bool has_listed_in_time(const struct path_use *lister, const struct path_use *changer)
{
    if (!is_temporary(changer))
        return has_looked_in_time(lister, OPEN_LAST_LISTING, changer);
    const struct event listing = event_of(lister, OPEN_LAST_LISTING);
    return !is_meant_to_precede(event_of(changer, OPEN_LAST_BEGIN), listing) ||
           precedes(event_of(changer, OPEN_REMOVED), listing) ||
           !is_meant_to_precede(listing, event_of(changer, OPEN_LAST_USE));
}

/* True if the lister's own copy has changed likewise, and no listing can have come in between. */
static bool has_followed(const struct path_use *lister, const struct path_use *own,
                         const struct path_use *changer)
{
    return own->state.kind == PATH_DIRECTORY || is_temporary(own) ||
           precedes(event_of(own, OPEN_CHANGED), event_of(lister, OPEN_FIRST_USE)) ||
           !is_meant_to_precede(event_of(changer, OPEN_UNCHANGED), event_of(own, OPEN_UNCHANGED));
}

struct conflict sharing_judge_listing(const struct path_use *lister, const struct path_use *uses,
                                      size_t count)
{
    const struct path_use *own = nullptr;
    ARRAY_EACH(use, uses, count)
        if (use->place == lister->place && has_changed_name(use))
            own = use;
    ARRAY_EACH(use, uses, count)
        if (has_any(lister, OPEN_HAS_LISTED) && use->place != lister->place &&
            has_changed_name(use) && !(own && has_followed(lister, own, use)) &&
            !has_listed_in_time(lister, use))
            return (struct conflict){.kind = CONFLICT_LISTING, .user = lister, .changer = use};
    return (struct conflict){.kind = CONFLICT_NONE};
}

struct conflict sharing_judge_below(const struct path_use *user, const struct path_use *changer)
{
    const bool would_have_moved = has_changed_contents(user) && !is_temporary(user);
    if (user->place == changer->place ||
        (!would_have_moved && has_ended_before(user, changer, OPEN_UNCHANGED)))
        return (struct conflict){.kind = CONFLICT_NONE};
    return (struct conflict){CONFLICT_BELOW, user, changer, !sharing_has_changed(user)};
}

/* ---- temporary directories ---- */

static bool is_left_for_others(struct temporary_uses writer)
{
    return writer.directory && has_any(writer.directory, OPEN_HAS_MADE_DIRECTORY) &&
           !has_any(writer.directory, OPEN_HAS_EXCLUDED) && !writer.listing &&
           has_any(writer.file, OPEN_HAS_WRITTEN) && !has_any(writer.file, OPEN_HAS_READ) &&
           !writer.file->moments[OPEN_REMOVED].tick;
}

/* The removal of a tree seeks nothing. It lists by a descriptor, or else is the last to list. */
static bool has_listed_after(struct temporary_uses maker, struct event change)
{
    if (!maker.listing)
        return false;
    const struct event by_name = event_of(maker.listing, OPEN_LAST_LOOK);
    const bool may_be_removal = maker.directory->moments[OPEN_REMOVED].tick &&
                                maker.listing->moments[OPEN_LAST_LISTING].tick <
                                    by_name.moment->tick;
    return by_name.moment->tick && !may_be_removal && !is_earlier(by_name, change, 0);
}

struct conflict sharing_judge_temporary(struct temporary_uses maker, struct temporary_uses writer)
{
    struct conflict conflict = {.user = maker.directory, .changer = writer.file};
    if (!has_any(maker.directory, OPEN_HAS_MADE_DIRECTORY) ||
        !has_any(maker.directory, OPEN_HAS_EXCLUDED) || !is_left_for_others(writer) ||
        (maker.file && sharing_has_changed(maker.file)))
        return conflict;
    const struct event change = event_of(writer.file, OPEN_FIRST_USE);
    if (maker.file && has_any(maker.file, OPEN_HAS_MISSED) &&
        !is_earlier(event_of(maker.file, OPEN_LAST_MISS), change, 0))
        conflict.kind = CONFLICT_MISS;
    else if (has_listed_after(maker, change))
        conflict.kind = CONFLICT_LISTING;
    return conflict;
}
