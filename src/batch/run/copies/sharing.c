/* SPDX-License-Identifier: BSD-3-Clause */
/* The sites report at different moments, so a verdict on running tasks needs a conflict that has
 * outlasted a round of reports. */
#include "run/copies/sharing.h"

#include "os/ignore.h"
#include "run/verdict/ownership.h"
#include "base/each.h"
#include "base/mem.h"
#include "base/program.h"
#include "os/clock.h"
#include "os/inventory.h"
#include "settings/settings.h"
#include "run/copies/verdicts.h"
#include "run/options/per_host.h"
#include "run/util/tree.h"

#include <fnmatch.h>
#include <string.h>

enum {
    TOLD_MAX = 10,
    LASTING_US = 500 * US_PER_MS,
    WAITING_US = 3 * US_PER_S /* a task that still looks at a path then is waiting for it */
};

struct search {
    struct fleet *fleet;
    struct usage *usage;
    bool has_ended;
    struct path_use *chosen; /* scratch space */
    size_t chosen_capacity;
};

/* ---- sites ---- */

/* True if the copy of |user| was made when the user's directory had the change already. */
static bool was_sent(const struct fleet *fleet, const struct path_use *changer,
                     const struct path_use *user)
{
    const struct host_copy *copy = fleet_copy_of(fleet, user->place);
    const struct use_moment *change = &changer->moments[OPEN_LAST_CHANGE];
    if (changer->place != 0 || !copy || !change->tick || changer->is_being_written ||
        change->latest_us >= (int64_t)copy->listed_us)
        return false;
    const bool knows_path = user->flags && !(user->flags & OPEN_HAS_LISTED);
    return changer->state.kind == PATH_ABSENT ||
           (knows_path ? (user->flags & OPEN_EXISTED) != 0 : !copy->is_bare);
}

/* Unless all are to be watched, tasks that find the user's directory start without asking. Others
 * are counted only when they have got their copy. */
static bool has_unwatched_tasks(const struct fleet *fleet)
{
    const struct hub *hub = &fleet->hub;
    uint64_t count = hub->report.is_hooked ? hub->report.task_count : 0;
    if (hub->address.watching == FOLDER_WATCHES_ALL)
        return false;
    FLEET_EACH(copy, fleet)
    {
        if (copy->waiters.count > 0 && !fleet->is_ending)
            return false;
        if (copy->report.is_hooked)
            count += copy->report.task_count;
    }
    return count < hub->started_count;
}

/* Appends why the uses of |site| are not all known, unless they are or the user accepts that. */
static bool explain_gap(const struct fleet *fleet, uint32_t site, struct strbuf *text)
{
    const struct site_report *report = fleet_report_of(fleet, site);
    const bool is_accepted = report->gap == OPEN_GAP_NO_SYSTEM &&
                             settings_is_on(SETTING_PVM_UNWATCHED);
    if (site == 0 && has_unwatched_tasks(fleet))
        text_addf(text, "they started before a host or node without your directory was known");
    else if (report->task_count > 0 && report->gap && !is_accepted)
        watch_explain_gap(report->gap, report->gap_program, text);
    return text->length > 0;
}

/* Returns a site with unknown uses whose place is 0, or else is not |place|; or -1. */
static int64_t find_gap(const struct fleet *fleet, bool is_at_home, uint32_t place)
{
    struct strbuf text = {0};
    int64_t found = -1;
    for (uint32_t site = 0; site <= fleet->copies.count && found < 0; site++) {
        const uint32_t own = fleet_place_of(fleet, site);
        if ((is_at_home ? own == 0 : own != place) && explain_gap(fleet, site, &text))
            found = site;
    }
    strbuf_fini(&text);
    return found;
}

/* ---- messages ---- */

static bool is_outside(const char *name)
{
    return str_has_prefix(name, "../");
}

void sharing_condemn(struct fleet *fleet, const char *name, const char *text)
{
    struct used_path *path = usage_path(&fleet->hub.usage, name);
    if (path->is_told)
        return;
    text_cut(&path->verdict, 0);
    text_addf(
        &path->verdict,
        "%s. %s --share-folder, use a shared disk or run on one host; --per-host '%s' is only "
        "for a file that each host keeps for itself",
        text, is_outside(name) ? "Move it into the directory for" : "Pass", name);
}

static const char *verb_of(const struct path_use *changer)
{
    if (changer->state.kind == PATH_ABSENT && changer->flags & OPEN_EXISTED)
        return "removed";
    return changer->flags & OPEN_IS_NEW ? "created" : "changed";
}

static void describe(const struct fleet *fleet, const char *name, const struct conflict *conflict,
                     struct strbuf *text)
{
    static const char *const uses[] = {[CONFLICT_READ] = "read",
                                       [CONFLICT_LOOK] = "looked at",
                                       [CONFLICT_MISS] = "found missing",
                                       [CONFLICT_BELOW] = "used"};
    const char *user = fleet_host_of(fleet, conflict->user->site);
    const char *changer = fleet_host_of(fleet, conflict->changer->site);
    const char *verb = verb_of(conflict->changer);
    if (conflict->kind == CONFLICT_LISTING)
        text_addf(text, "%s was %s on %s, but a listing of its directory on %s did not show that",
                  name, verb, changer, user);
    else if (conflict->kind == CONFLICT_LOCK)
        text_addf(text, "%s was locked both on %s and on %s", name, changer, user);
    else if (conflict->kind == CONFLICT_CLEARED)
        text_addf(text, "%s was emptied or removed on %s, but written on %s", name, user, changer);
    else if (conflict->kind == CONFLICT_WRITERS)
        text_addf(text, "%s was changed both on %s and on %s", name, changer, user);
    else
        text_addf(text, "%s was %s on %s, but %s on %s", name, verb, changer, uses[conflict->kind],
                  user);
}

static void condemn_conflict(struct fleet *fleet, const char *name, const struct conflict *conflict)
{
    struct strbuf text = {0};
    describe(fleet, name, conflict, &text);
    text_addf(&text, "; these hosts have separate copies of the directory");
    sharing_condemn(fleet, name, text.text);
    strbuf_fini(&text);
}

static void condemn_gap(struct fleet *fleet, const char *name, const struct path_use *changer,
                        uint32_t site)
{
    struct strbuf text = {0}, cause = {0};
    explain_gap(fleet, site, &cause);
    text_addf(&text, "%s was %s on %s, and PVM cannot tell whether the tasks on %s used it: %s",
              name, verb_of(changer), fleet_host_of(fleet, changer->site),
              fleet_host_of(fleet, site), cause.text);
    sharing_condemn(fleet, name, text.text);
    strbuf_fini(&text);
    strbuf_fini(&cause);
}

static void answer_verdicts(struct hub *hub, const struct map *paths)
{
    size_t count = 0;
    MAP_EACH(struct used_path, path, paths) {
        if (path->verdict.length == 0 || path->is_told)
            continue;
        path->is_told = true;
        if (++count <= TOLD_MAX)
            verdicts_answer_shared(hub, path->verdict.text);
    }
    if (count > TOLD_MAX)
        hub_answer(hub, FOLDER_VERDICT, nullptr, "the hosts have shared further files in this way");
}

void sharing_answer(struct fleet *fleet)
{
    answer_verdicts(&fleet->hub, &fleet->hub.usage.paths);
    answer_verdicts(&fleet->hub, &fleet->hub.usage.made);
}

/* ---- states ---- */

static struct path_state find_original(struct search *search, const char *name)
{
    struct inventory_entry entry;
    const bool is_listed = offer_find(&search->fleet->hub.origin.offer, name, &entry);
    if (is_listed && entry.kind == INVENTORY_LINK)
        return (struct path_state){PATH_OTHER, 0777, strlen(entry.target),
                                   digest_of_bytes(entry.target, strlen(entry.target))};
    if (!is_listed || entry.kind != INVENTORY_FILE)
        return (struct path_state){.kind = PATH_UNKNOWN};
    return (struct path_state){PATH_FILE, (uint32_t)entry.permissions & 0777, entry.size_bytes,
                               entry.digest};
}

/* A copy may have brought a file since a task removed that of the user's directory. */
static void read_home_states(struct used_path *path, uint64_t digested_bytes_max)
{
    ARRAY_EACH(use, path->uses, path->count) {
        if (use->place != 0 || !sharing_has_changed(use))
            continue;
        if (use->moments[OPEN_REMOVED].tick)
            use->state = (struct path_state){.kind = PATH_ABSENT};
        else
            use->state = path_state_read(path->name, digested_bytes_max);
    }
}

/* True if something else than the copies has changed |name| in the user's directory since |copy|
 * was listed. Sets the time of that, or else the present one. */
static bool has_changed_here(const struct fleet *fleet, const char *name,
                             const struct path_use *user, int64_t *time_us)
{
    const struct host_copy *copy = fleet_copy_of(fleet, user->place);
    struct stat status;
    if (!copy || origin_has_returned(&fleet->hub.origin, name))
        return false;
    *time_us = (int64_t)clock_wall_us();
    if (lstat(name, &status) < 0)
        return user->flags & OPEN_EXISTED;
    *time_us = (int64_t)(file_ctime_ns(&status) / NS_PER_US);
    return !S_ISDIR(status.st_mode) && *time_us >= (int64_t)copy->listed_us &&
           !offer_has_state(&fleet->hub.origin.offer, name, &status);
}

static void note_home_change(struct search *search, const char *name, uint32_t site)
{
    const struct path_state state = path_state_read(name, 0);
    usage_note_change(search->usage, name, site, 0, &state);
}

/* If tasks work unwatched in the user's directory, any change there may be theirs. */
static void find_home_changes(struct search *search, uint32_t site)
{
    const struct origin *origin = &search->fleet->hub.origin;
    struct strbuf names = {0};
    int64_t time_us = 0;
    MAP_EACH(const struct used_path, path, &search->usage->paths)
        for (size_t i = 0; i < path->count; i++)
            if (has_changed_here(search->fleet, path->name, &path->uses[i], &time_us))
                words_add(&names, path->name);
    if (search->has_ended) {
        offer_list_changed(&origin->offer, &names);
        offer_list_new(&origin->offer, &names);
    }
    WORDS_EACH(name, &names)
        if (!origin_has_returned(origin, name) && !offer_is_log(name))
            note_home_change(search, name, site);
    strbuf_fini(&names);
}

/* ---- one path ---- */

static bool has_changer(const struct used_path *path)
{
    ARRAY_EACH(use, path->uses, path->count)
        if (use->flags & (OPEN_ANY_CHANGE | OPEN_HAS_LOCKED_ALONE))
            return true;
    return false;
}

/* Fills |chosen| with the uses of |path|, except in the copies that were sent its change. */
static size_t choose_uses(struct search *search, const struct used_path *path)
{
    size_t count = 0;
    const struct path_use *home = nullptr;
    need_memory(MEM_GROW(&search->chosen, &search->chosen_capacity, path->count) == 0);
    ARRAY_EACH(use, path->uses, path->count)
        if (use->place == 0 && sharing_has_changed(use) &&
            (!home ||
             use->moments[OPEN_LAST_CHANGE].latest_us > home->moments[OPEN_LAST_CHANGE].latest_us))
            home = use;
    ARRAY_EACH(use, path->uses, path->count) {
        if (home && was_sent(search->fleet, home, use))
            continue;
        search->chosen[count] = *use;
        search->chosen[count++].has_messages =
            fleet_report_of(search->fleet, use->site)->has_messages;
    }
    return count;
}

static struct conflict judge_uses(struct search *search, const struct used_path *path)
{
    const struct path_state original = find_original(search, path->name);
    const size_t count = choose_uses(search, path);
    return sharing_judge(search->chosen, count, &original);
}

/* Judges the listings of the directory that holds |path|, and the walks of those above it. */
static struct conflict judge_listings(struct search *search, const struct used_path *path)
{
    char name[PATH_BYTES];
    const size_t parent = (size_t)(program_last_name(path->name) - path->name);
    for (size_t end = parent + 1; end-- > 0;) {
        if (end > 0 && path->name[end - 1] != '/')
            continue;
        const struct used_path *listed = usage_find(
            search->usage, path_format(name, "%.*s.", (int)end, path->name));
        for (size_t i = 0; listed && i < listed->count; i++) {
            struct path_use *lister = &listed->uses[i];
            if (end != parent && !(lister->flags & OPEN_HAS_WALKED))
                continue;
            lister->has_messages = fleet_report_of(search->fleet, lister->site)->has_messages;
            const struct conflict conflict = sharing_judge_listing(lister, path->uses, path->count);
            if (conflict.kind && !was_sent(search->fleet, conflict.changer, lister))
                return conflict;
        }
        if (end >= strlen("../") && str_has_prefix(path->name + end - strlen("../"), "../"))
            break;
    }
    return (struct conflict){.kind = CONFLICT_NONE};
}

static struct conflict judge_users_below(const struct search *search, const char *name,
                                         const struct path_use *changer)
{
    MAP_EACH(const struct used_path, below, &search->usage->paths) {
        if (str_equal(below->name, name) || !path_lies_in(below->name, name))
            continue;
        ARRAY_EACH(user, below->uses, below->count) {
            const struct conflict conflict = sharing_judge_below(user, changer);
            if (conflict.kind && !was_sent(search->fleet, changer, user))
                return conflict;
        }
    }
    return (struct conflict){.kind = CONFLICT_NONE};
}

static struct conflict find_conflict(struct search *search, struct used_path *path)
{
    read_home_states(path, 0);
    struct conflict conflict = judge_uses(search, path);
    if (conflict.kind && (search->has_ended || !path->suspected_us || conflict.is_lasting)) {
        read_home_states(path, UINT64_MAX);
        conflict = judge_uses(search, path);
    }
    if (!conflict.kind)
        conflict = judge_listings(search, path);
    ARRAY_EACH(changer, path->uses, path->count)
        if (!conflict.kind && sharing_has_moved(changer))
            conflict = judge_users_below(search, path->name, changer);
    return conflict;
}

/* Two scratch files of one name are read for a long time too. */
static uint32_t last_inquiry(const struct conflict *conflict)
{
    const struct path_use *user = conflict->user;
    if (conflict->kind != CONFLICT_WRITERS)
        return user->moments[OPEN_LAST_USE].tick;
    const bool may_be_scratch = !(user->flags & OPEN_EXISTED) && user->flags & OPEN_HAS_EMPTIED;
    return may_be_scratch || !(user->flags & OPEN_HAS_READ) ? 0 : user->moments[OPEN_LAST_USE].tick;
}

/* Call it in each round while |path| has a conflict. */
static bool is_due(const struct search *search, struct used_path *path, bool is_lasting,
                   uint32_t site, uint32_t tick)
{
    if (!path->suspected_us)
        path->suspected_us = now_us();
    const uint64_t age_us = now_us() - path->suspected_us;
    const bool has_looked_again = site == path->suspected_site && tick > path->suspected_tick;
    path->suspected_site = site;
    path->suspected_tick = tick;
    return search->has_ended || (is_lasting && age_us >= LASTING_US) ||
           (has_looked_again && age_us >= WAITING_US);
}

/* Returns true if a site with unknown uses could have needed a change of |path|. */
static bool judge_gaps(struct search *search, struct used_path *path)
{
    const struct path_state original = find_original(search, path->name);
    if (is_outside(path->name) && original.kind == PATH_UNKNOWN)
        return false;
    ARRAY_EACH(changer, path->uses, path->count) {
        const int64_t site = find_gap(search->fleet, false, changer->place);
        if (site < 0 || !sharing_could_matter(changer, &original))
            continue;
        const struct path_use unknown = {.place = fleet_place_of(search->fleet, (uint32_t)site)};
        read_home_states(path, changer->state.size_bytes == original.size_bytes ? UINT64_MAX : 0);
        if (!sharing_could_matter(changer, &original) || was_sent(search->fleet, changer, &unknown))
            continue;
        if (is_due(search, path, false, 0, path->suspected_tick + 1))
            condemn_gap(search->fleet, path->name, changer, (uint32_t)site);
        return true;
    }
    return false;
}

/* A copy keeps the version of its start, which is right unless other tasks read a later one. */
static void judge_edit(struct search *search, const struct used_path *path)
{
    const struct path_use *home = nullptr;
    struct strbuf text = {0};
    int64_t time_us = 0;
    ARRAY_EACH(use, path->uses, path->count)
        if (use->place == 0 && use->flags & OPEN_HAS_READ && !(use->flags & OPEN_HAS_EXECUTED))
            home = use;
    for (size_t i = 0; home && i < path->count && text.length == 0; i++) {
        const struct path_use *use = &path->uses[i];
        if (!use->moments[OPEN_LAST_READ].tick ||
            !has_changed_here(search->fleet, path->name, use, &time_us) ||
            MIN_OF(home->moments[OPEN_LAST_READ].earliest_us,
                   use->moments[OPEN_LAST_READ].earliest_us) < time_us ||
            digest_equal(path_state_read(path->name, UINT64_MAX).digest,
                         find_original(search, path->name).digest))
            continue;
        text_addf(&text,
                  "%s was edited during the run, so %s read the new version, and %s the old one in "
                  "its copy of the directory",
                  path->name, fleet_host_of(search->fleet, home->site),
                  fleet_host_of(search->fleet, use->site));
        sharing_condemn(search->fleet, path->name, text.text);
    }
    strbuf_fini(&text);
}

/* A record takes any change of a file that is open for writing for a task's, also its return. */
static void excuse_return(const struct search *search, struct used_path *path)
{
    ARRAY_EACH(use, path->uses, path->count)
        if (use->place == 0 && sharing_has_changed(use) && !use->moments[OPEN_CHANGED].tick &&
            origin_has_returned(&search->fleet->hub.origin, path->name))
            use->flags &= ~(uint32_t)OPEN_ANY_CHANGE;
}

static void judge_path(struct search *search, struct used_path *path, bool has_gaps)
{
    excuse_return(search, path);
    if (!has_changer(path)) {
        if (search->has_ended && path->count > 1)
            judge_edit(search, path);
        return;
    }
    const struct conflict conflict = find_conflict(search, path);
    if (!conflict.kind && !(has_gaps && judge_gaps(search, path)))
        path->suspected_us = 0;
    if (conflict.kind &&
        is_due(search, path, conflict.is_lasting, conflict.user->site, last_inquiry(&conflict)))
        condemn_conflict(search->fleet, path->name, &conflict);
}

/* ---- temporary directories ---- */

static const struct path_use *use_at(const struct used_path *path, uint32_t site)
{
    for (size_t i = 0; path && i < path->count; i++)
        if (path->uses[i].site == site)
            return &path->uses[i];
    return nullptr;
}

static struct temporary_uses uses_at(const struct usage *usage, const struct used_path *directory,
                                     const struct used_path *file, uint32_t site)
{
    char name[PATH_BYTES];
    const struct used_path *listing = usage_find(usage, path_format(name, "%s/.", directory->name));
    return (struct temporary_uses){use_at(directory, site), use_at(listing, site),
                                   use_at(file, site)};
}

/* A directory gets one verdict, whichever of its files is the first. */
static void judge_temporary(struct fleet *fleet, struct used_path *directory,
                            const struct used_path *file)
{
    const struct usage *usage = &fleet->hub.usage;
    ARRAY_EACH(maker, directory->uses, directory->count) {
        if (!(maker->flags & OPEN_HAS_EXCLUDED))
            continue;
        ARRAY_EACH(writer, file->uses, file->count) {
            const struct conflict conflict = sharing_judge_temporary(
                uses_at(usage, directory, file, maker->site),
                uses_at(usage, directory, file, writer->site));
            if (!conflict.kind || directory->verdict.length > 0)
                continue;
            describe(fleet, file->name, &conflict, &directory->verdict);
            text_addf(&directory->verdict,
                      "; each host has its own %s. Run `mkdir tmp`, and pass --share-folder "
                      "--same-path --env TMPDIR=$PWD/tmp; or run on one host",
                      directory->name);
        }
    }
}

static void judge_temporaries(struct fleet *fleet)
{
    char above[PATH_BYTES];
    const struct usage *usage = &fleet->hub.usage;
    MAP_EACH(const struct used_path, file, &usage->made) {
        if (per_host_matches(&fleet->hub.per_host, file->name))
            continue;
        for (const char *slash = file->name; (slash = strchr(slash + 1, '/'));) {
            struct used_path *directory = usage_find(
                usage, path_format(above, "%.*s", (int)(slash - file->name), file->name));
            if (directory && directory->count > 1)
                judge_temporary(fleet, directory, file);
        }
    }
}

/* ---- all paths ---- */

static bool has_used_copy(const struct fleet *fleet)
{
    FLEET_EACH(copy, fleet)
    if (copy->user_count > 0 || copy->is_entered || copy->report.task_count > 0)
        if (fleet_place_of(fleet, copy->number) != 0)
            return true;
    return false;
}

/* Under --share all hosts are one place for the paths in the directory. */
void sharing_find(struct fleet *fleet, bool has_ended)
{
    struct hub *hub = &fleet->hub;
    struct search search = {.fleet = fleet, .usage = &hub->usage, .has_ended = has_ended};
    if (!hub->site.plan.has_order || !has_used_copy(fleet))
        return;
    const int64_t at_home = find_gap(fleet, true, 0);
    const bool has_gaps = at_home >= 0 || find_gap(fleet, false, 0) >= 0;
    if (at_home >= 0)
        find_home_changes(&search, (uint32_t)at_home);
    const bool judges_all = has_ended || has_gaps || hub->usage.has_news;
    hub->usage.has_news = false;
    MAP_EACH(struct used_path, path, &hub->usage.paths)
        if ((judges_all || path->suspected_us) && !path->is_told &&
            (!hub->address.is_shared || is_outside(path->name)) &&
            !per_host_matches(&hub->per_host, path->name))
            judge_path(&search, path, has_gaps);
    if (has_ended)
        judge_temporaries(fleet);
    mem_free(search.chosen);
}

/* ---- the input of a checkpoint ---- */

static uint32_t count_watched(const struct site_report *report)
{
    return report->is_hooked && report->gap == OPEN_GAP_NONE ? report->task_count : 0;
}

/* Software and caches are no input. Outside the directory only files that were read are. */
static bool may_be_input(const struct hub *hub, const char *name, uint32_t flags)
{
    char path[PATH_BYTES], top[PATH_BYTES];
    struct map known = {0};
    const char *rest = name;
    while (str_has_prefix(rest, "../"))
        rest += strlen("../");
    if ((rest > name && (flags & OPEN_HAS_EXECUTED || !(flags & OPEN_HAS_READ))) ||
        (*rest == '.' && strchr(rest, '/')) || fnmatch("*/.*/*", rest, 0) == 0 ||
        strstr(name, IGNORE_PYTHON_CACHE))
        return false;
    path_reached(hub->address.source, name, path);
    const bool is_software = ownership_find_environment(&known, path, top) != ENVIRONMENT_NONE;
    map_fini(&known);
    return !is_software;
}

static enum folder_answer kind_of_use(uint32_t flags)
{
    const bool is_in_place = flags & (OPEN_HAS_APPENDED | OPEN_HAS_OVERWRITTEN);
    if (!(flags & OPEN_CONTENT_CHANGE))
        return flags & OPEN_HAS_CHANGED_MODE ? FOLDER_TOUCHED : FOLDER_INPUT;
    if (!(flags & OPEN_EXISTED)) /* a new name may be a hard link */
        return is_in_place && flags & OPEN_HAS_REPLACED ? FOLDER_OLD_OUTPUT : FOLDER_OUTPUT;
    if (!is_in_place && flags & (OPEN_HAS_REPLACED | OPEN_HAS_REMOVED))
        return FOLDER_REPLACED;
    return FOLDER_OLD_OUTPUT;
}

/* The files behind a link have other names, so the link counts as a listing too. A link or a
 * directory that has gone has taken its files along. */
static bool covers_contents(uint32_t flags)
{
    if (!(flags & OPEN_CONTENT_CHANGE))
        return flags & OPEN_WAS_LINK;
    return flags & (OPEN_WAS_LINK | OPEN_WAS_DIRECTORY) &&
           flags & (OPEN_HAS_REMOVED | OPEN_HAS_REPLACED);
}

static void answer_use(struct hub *hub, struct used_path *path)
{
    enum { READS = OPEN_HAS_READ | OPEN_HAS_MISSED | OPEN_HAS_LISTED | OPEN_WAS_LINK };
    uint32_t flags = 0;
    ARRAY_EACH(use, path->uses, path->count)
        flags |= use->flags;
    const enum folder_answer kind = kind_of_use(flags);
    if ((char)kind == path->told_use || !(flags & (READS | OPEN_CONTENT_CHANGE)))
        return;
    path->told_use = (char)kind;
    if (!(flags & OPEN_CONTENT_CHANGE) && !may_be_input(hub, path->name, flags))
        return;
    hub_answer(hub, kind, nullptr, path->name);
    if (covers_contents(flags))
        hub_answer(hub, kind, nullptr, path_format((char[PATH_BYTES]){0}, "%s/.", path->name));
}

void sharing_answer_uses(struct fleet *fleet)
{
    struct hub *hub = &fleet->hub;
    char number[16];
    uint32_t count = count_watched(&hub->report);
    MAP_EACH(struct used_path, path, &hub->usage.paths)
        answer_use(hub, path);
    FLEET_EACH(copy, fleet)
    count += count_watched(&copy->report);
    str_format(number, sizeof(number), "%u", (unsigned)count);
    hub_answer(hub, FOLDER_SEEN, nullptr, number);
}
