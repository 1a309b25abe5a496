/* SPDX-License-Identifier: BSD-3-Clause */
/* Compares the folder with the inventory of the copies. */
#include "run/files/stale.h"

#include "base/hash.h"
#include "base/names.h"
#include "base/program.h"
#include "os/inventory.h"
#include "run/files/snapshot.h"
#include "run/storing/failed_files.h"
#include "run/storing/placement.h"
#include "run/storing/replaced.h"
#include "run/storing/result_log.h"
#include "run/util/name_shape.h"
#include "run/util/outward_links.h"
#include "run/util/tree.h"
#include "system/open_file.h"

#include <string.h>
#include <unistd.h>

enum { NAMED_MAX = 10, PLACES_MAX = 40000 };
enum { RAN_HERE = 1, RAN_AWAY = 2 };

struct names {
    struct strbuf *text;
    size_t count;
};

struct findings {
    const struct stale_search *search;
    struct names opened, unopened;
    struct strbuf now;            /* an inventory */
    struct map index;             /* of that */
    struct map aliases;           /* find_aliases() */
    struct map shapes;            /* of the names that jobs in a copy have written or removed */
    struct other_results *others; /* NULL if their files count too */
};

static void add_name(struct names *names, const char *name)
{
    if (names->count++ < NAMED_MAX)
        text_addf(names->text, "%s%.200s", names->count > 1 ? ", " : "", name);
}

static void end_sentence(const struct names *names, const char *when, const char *rest)
{
    if (names->count > NAMED_MAX)
        text_addf(names->text, " and %zu more", names->count - NAMED_MAX);
    if (names->count > 0)
        text_addf(names->text, " %s changed here %s the run, %s",
                  names->count == 1 ? "has" : "have", when, rest);
}

static bool is_stored(const struct stale_search *search, const char *name)
{
    return search->returned ? map_get(search->returned, path_key(name)) != NULL
                            : placement_has_name(name);
}

static bool is_returned(const struct stale_search *search, const char *name)
{
    return is_stored(search, name) ||
           replaced_has_removed(search->plan->options->detaches ? search->run_us : 0, name);
}

static const char *real_path_of(const struct outward_links *links, const char *folder,
                                const char *name, char place[PATH_BYTES])
{
    char path[PATH_BYTES];
    outward_links_locate(links, path_format(path, "%s/%s", folder, name), place);
    return outward_links_follow(links, place);
}

/* Adds to |aliases| the entries that jobs have changed under another name: by changing a link that
 * leads out of the folder, or by another way to its target. */
static void find_aliases(const struct stale_search *search, const struct strbuf *inventory,
                         struct map *aliases)
{
    const char *folder = search->plan->folders.text, *changed_link = NULL;
    char place[PATH_BYTES], name[PATH_BYTES];
    struct outward_links links = {0};
    struct map returned = {0};
    INVENTORY_EACH(entry, inventory) {
        const char *target = inventory_followed(&entry, NULL);
        const char *real = real_path_of(&links, folder, entry.name, place);
        if (target) {
            outward_links_add(&links, entry.name, place, target);
            real = target;
        }
        if (changed_link && path_lies_in(entry.name, changed_link))
            set_add(aliases, path_key(entry.name));
        else if (target &&
                 (S_ISLNK(file_mode(entry.name)) ? is_stored : is_returned)(search, entry.name))
            changed_link = entry.name;
        if (!path_lies_in(real, folder) &&
            (is_returned(search, entry.name) || is_returned(search, path_from(folder, real, name))))
            set_add(&returned, path_key(real));
    }
    if (returned.count > 0)
        INVENTORY_EACH(entry, inventory)
            if (map_get_flags(&returned, path_key(real_path_of(&links, folder, entry.name, place))))
                set_add(aliases, path_key(entry.name));
    outward_links_fini(&links);
    map_fini(&returned);
}

static bool is_alias(const struct findings *findings, const char *name)
{
    return map_get_flags(&findings->aliases, path_key(name)) != 0;
}

/* False if the change is the run's own, or has gone with the jobs that need it. */
static bool is_news(const struct findings *findings, const char *name)
{
    const struct stale_search *search = findings->search;
    const struct renewal *copies = search->copies;
    const bool was_opened = map_get(search->opened, path_key(name));
    if (plan_is_log(search->plan, name) ||
        (copies && map_get(was_opened ? &copies->delivered : &copies->renewed, path_key(name))))
        return false;
    return !is_returned(search, name) && !is_alias(findings, name);
}

static void add_finding(struct findings *findings, const char *name, bool was_opened)
{
    const struct stale_search *search = findings->search;
    struct stat status;
    if (lstat(name, &status) < 0 || file_ctime_ns(&status) / NS_PER_US <= search->until_us)
        add_name(was_opened ? &findings->opened : &findings->unopened, name);
    else if (was_opened && search->doubts_late)
        add_name(&findings->unopened, name);
}

/* As the file to which the user's shell leads the run's output. */
static bool is_being_written(const char *name)
{
    return S_ISREG(file_mode(name)) && open_file_is_written(name);
}

/* The files of a job in run/output/results.h lie beside that of its standard error. */
static bool is_of_results(const char *results, const char *name)
{
    char path[PATH_BYTES];
    const char *last = program_last_name(name), *dot = strrchr(last, '.');
    const bool has_ending = dot && is_one_of(dot, NAMES(".err", ".seq", ".failed"));
    return str_equal(last, program_last_name(results)) ||
           file_mode(path_format(path, "%.*sstderr", (int)(last - name), name)) ||
           file_mode(path_format(path, "%.*s.err",
                                 has_ending ? (int)(dot - name) : (int)strlen(name), name));
}

static void note_place(struct map *places, const char *name, size_t length, bool is_here)
{
    const uint64_t key = hash_bytes(HASH_BEGIN, name, length);
    const unsigned known = map_get_flags(places, key);
    if (known || places->count < PLACES_MAX)
        need_memory(map_put_flags(places, key, known | (is_here ? RAN_HERE : RAN_AWAY)) == 0);
}

void stale_note_job(struct map *places, const struct strbuf *values, bool is_here)
{
    WORDS_EACH(value, values) {
        const char *name = str_has_prefix(value, "./") ? value + strlen("./") : value;
        const char *dot = strrchr(name, '.');
        size_t length = strlen(name);
        while (length > 0 && name[length - 1] == '/')
            length--;
        note_place(places, name, length, is_here);
        if (dot && !strchr(dot, '/'))
            note_place(places, name, (size_t)(dot - name), is_here);
    }
}

/* The longest input decides that |name| has before a dot, a slash or its end. */
static bool is_of_input_here(const struct map *places, const char *name)
{
    unsigned found = 0;
    for (size_t length = strlen(name); length > 0 && !found; length--)
        if (strchr("./", name[length]))
            found = map_get_flags(places, hash_bytes(HASH_BEGIN, name, length));
    return found == RAN_HERE;
}

static bool is_of_the_run(const struct findings *findings, const char *name)
{
    const struct stale_search *search = findings->search;
    const char *results = search->plan->options->results;
    return map_get_flags(&findings->shapes, name_shape(search->inputs, name)) ||
           (search->places && is_of_input_here(search->places, name)) ||
           (results && is_of_results(results, name));
}

static bool is_of_other_run(const struct findings *findings, const char *name)
{
    return findings->others && other_results_have(findings->others, name);
}

static void survey_folder(struct findings *findings)
{
    const struct stale_search *search = findings->search;
    if (!search->copies)
        return;
    snapshot_list_part(search->plan, "", &findings->now);
    need_memory(inventory_index(&findings->now, &findings->index) == 0);
    find_aliases(search, &search->copies->inventory, &findings->aliases);
    find_aliases(search, &findings->now, &findings->aliases);
    if (!search->has_jobs_here)
        return;
    INVENTORY_EACH(entry, &findings->now)
        if (is_stored(search, entry.name) || is_alias(findings, entry.name))
            set_add(&findings->shapes, name_shape(search->inputs, entry.name));
    INVENTORY_EACH(entry, &search->copies->inventory)
        if (is_alias(findings, entry.name) ||
            (!file_mode(entry.name) && is_returned(search, entry.name)))
            set_add(&findings->shapes, name_shape(search->inputs, entry.name));
}

static void findings_fini(struct findings *findings)
{
    strbuf_fini(&findings->now);
    map_fini(&findings->index);
    map_fini(&findings->aliases);
    map_fini(&findings->shapes);
}

/* As inventory_is_current(), but without a second look at a file that was just listed alike. */
static bool is_unchanged(const struct findings *findings, const struct inventory_entry *entry)
{
    struct inventory_entry now;
    struct stat status;
    return (inventory_find(&findings->now, &findings->index, entry->name, &now) &&
            now.kind == entry->kind && now.size_bytes == entry->size_bytes &&
            now.mtime_ns == entry->mtime_ns) ||
           inventory_is_current(entry, entry->name, &status);
}

static void compare_entry(struct findings *findings, const struct inventory_entry *entry)
{
    const struct stale_search *search = findings->search;
    const uint64_t key = path_key(entry->name);
    if ((entry->kind != INVENTORY_FILE && entry->kind != INVENTORY_LINK) ||
        (is_unchanged(findings, entry) && !map_get(&search->copies->disputed, key)) ||
        !is_news(findings, entry->name))
        return;
    const bool was_opened = map_get(search->opened, key);
    const bool is_unknown = map_get(search->opened, path_key(""));
    if (!was_opened && is_being_written(entry->name))
        return;
    if (was_opened)
        add_finding(findings, entry->name, true);
    else if (is_unknown ||
             !(is_of_the_run(findings, entry->name) || is_of_other_run(findings, entry->name)))
        add_finding(findings, entry->name, false);
}

/* `mv` and `cp -p` bring a file with its old time of modification. */
static bool has_come_since(const char *name, uint64_t time_us)
{
    struct stat status;
    return lstat(name, &status) == 0 && file_ctime_ns(&status) / NS_PER_US >= time_us;
}

static void find_new(struct findings *findings)
{
    const struct stale_search *search = findings->search;
    const struct renewal *copies = search->copies;
    INVENTORY_EACH(entry, &findings->now)
        if (entry.kind != INVENTORY_FOLDER && !strstr(entry.name, FAILED_ENDING) &&
            !map_get(&copies->index, path_key(entry.name)) &&
            !inventory_is_outside(&copies->inventory, &copies->index, entry.name) &&
            has_come_since(entry.name, search->run_us) && !is_of_the_run(findings, entry.name) &&
            is_news(findings, entry.name) && !is_being_written(entry.name) &&
            !is_of_other_run(findings, entry.name))
            add_finding(findings, entry.name, false);
}

bool stale_finds_new(const struct stale_search *search)
{
    struct strbuf names = {0};
    struct findings findings = {.search = search, .unopened = {.text = &names}};
    survey_folder(&findings);
    find_new(&findings);
    findings_fini(&findings);
    strbuf_fini(&names);
    return findings.unopened.count > 0;
}

static void compare_sent(void *context, const char *path, const char *below,
                         const struct stat *status)
{
    struct findings *findings = context;
    const struct stale_search *search = findings->search;
    if (S_ISREG(status->st_mode) && file_written_us(status) >= search->run_us &&
        !placement_has_file(status) && is_news(findings, path) && !is_being_written(path))
        add_finding(findings, path, true);
}

static const char *remedy_for(const struct options *options)
{
    if (options->detaches)
        return "only add, retry and resume send such changes";
    return "repeat the jobs that needed the new one";
}

void stale_describe(const struct stale_search *search, struct strbuf *warning,
                    struct strbuf *remark)
{
    const struct options *options = search->plan->options;
    struct other_results others = {.since_us = search->run_us, .own = getpid()};
    struct findings findings = {.search = search,
                                .opened = {.text = warning},
                                .unopened = {.text = remark},
                                .others = &others};
    char rest[PATH_BYTES];
    const char *when = options->detaches ? "during or after" : "during";
    survey_folder(&findings);
    if (search->copies)
        INVENTORY_EACH(entry, &search->copies->inventory)
            compare_entry(&findings, &entry);
    if (search->copies)
        find_new(&findings);
    struct map compared = {0};
    WORDS_EACH(path, &search->sent)
        if (set_add(&compared, path_key(path)))
            tree_follow(path, compare_sent, &findings, NULL);
    map_fini(&compared);
    end_sentence(
        &findings.opened, when,
        path_format(rest, "but jobs in a copy had the old version; %s", remedy_for(options)));
    end_sentence(&findings.unopened, when, "which jobs in a copy have not seen");
    other_results_fini(&others);
    findings_fini(&findings);
}
