/* SPDX-License-Identifier: BSD-3-Clause */
/* Lists the folder again and again, each time with fewer of its new files. */
#include "run/plan/snapshot.h"

#include "os/clock.h"
#include "os/ignore.h"
#include "os/inventory.h"
#include "run/files/bare_copy.h"
#include "run/files/named_files.h"
#include "run/mirror/hashing.h"
#include "run/plan/apart.h"
#include "run/storing/placement.h"
#include "run/util/first_names.h"
#include "run/util/tree.h"
#include "system/open_file.h"

#include <string.h>

enum {
    RECENT_US = 60 * US_PER_S, /* a job may close a file between two writes, or mean it as a lock */
    TICK_US = 4 * US_PER_MS,   /* the times of files lag behind the clock by this much */
    SIZE_STEP = 8
};

struct choice {
    const struct snapshot *snapshot;
    struct map first_names;
    struct map results; /* os/inventory.h */
    bool has_returned, takes_recent;
    uint64_t new_bytes_limit; /* only smaller new files are taken */
    bool has_met_new, has_met_edit;
    struct strbuf unfinished; /* word list: the closed files that were left out as such */
};

static bool is_being_written(const struct choice *choice, const char *path,
                             const struct stat *status)
{
    const uint64_t written_us = file_written_us(status);
    return S_ISREG(status->st_mode) && written_us + TICK_US >= choice->snapshot->jobs_us &&
           ((!choice->takes_recent && written_us + RECENT_US > clock_wall_us()) ||
            open_file_is_written(path));
}

static bool is_left_out(void *context, const char *path, const char *name,
                        const struct stat *status)
{
    struct choice *choice = context;
    const struct snapshot *snapshot = choice->snapshot;
    if (!choice->has_returned && snapshot->returned &&
        map_get(snapshot->returned, path_key(name)) &&
        !first_names_have(&choice->first_names, name))
        return true;
    const bool is_new = first_names_lack(&choice->first_names, name);
    if (file_ctime_ns(status) / NS_PER_US < snapshot->run_us && !is_new)
        return false;
    choice->has_met_new = true;
    if (S_ISDIR(status->st_mode))
        return false;
    if (map_get(snapshot->sent, path_key(name)) || !is_new) {
        choice->has_met_edit |= S_ISLNK(status->st_mode) || !open_file_is_written(path);
        return false;
    }
    if (!is_being_written(choice, path, status))
        return (uint64_t)status->st_size >= choice->new_bytes_limit;
    if (!open_file_is_written(path))
        words_add(&choice->unfinished, name);
    return true;
}

static void note_stamp(void *context, const char *name, const struct stat *status)
{
    const struct choice *choice = context;
    if (choice->snapshot->stamps)
        hashing_note_listed(choice->snapshot->stamps, name, status);
}

/* The file of --log is set apart, since reading it would release the run's lock on it. */
static struct inventory_source source_of(const struct plan *plan, struct map *apart)
{
    static const struct strbuf no_words;
    const struct options *options = plan->options;
    struct stat log;
    for (size_t i = 0; i < plan->apart.count; i++)
        set_add(apart, plan->apart.entries[i].key);
    if (options->log && !options->detaches && stat(options->log, &log) == 0)
        set_add(apart, inode_key(&log));
    return (struct inventory_source){.folder = plan->folders.text,
                                     .home = plan_home(plan),
                                     .words = &no_words,
                                     .apart = apart,
                                     .limit = plan_limit(plan),
                                     .has_any_size = options->copies_folder};
}

/* Returns true if the inventory is whole. A job may continue a file of --return, so these are left
 * out only of a large folder. */
static bool try_listing(struct choice *choice, struct strbuf *inventory)
{
    const struct plan *plan = choice->snapshot->plan;
    const struct options *options = plan->options;
    struct map apart = {0};
    struct inventory_source source = source_of(plan, &apart);
    source.lacks = is_left_out;
    source.context = choice;
    source.sees_file = note_stamp;
    source.results = &choice->results;
    source.followed = choice->snapshot->followed;
    source.marks_links = options->copies_folder;
    strbuf_fini(inventory);
    strbuf_fini(&choice->unfinished);
    inventory_make(inventory, &source);
    if (options->copies_folder && options->returns.length > 0 &&
        inventory_exceeds(inventory, INVENTORY_SMALL)) {
        apart_add(options, plan->folders.text, &options->returns, &apart);
        strbuf_fini(inventory);
        inventory_make(inventory, &source);
    }
    need_memory(!inventory->failed);
    map_fini(&apart);
    return !*inventory->text;
}

static void shrink_to_fit(struct choice *choice, struct strbuf *inventory)
{
    choice->has_returned = false;
    choice->new_bytes_limit = 0;
    if (!try_listing(choice, inventory))
        return;
    choice->new_bytes_limit = INVENTORY_LIMIT.bytes;
    while (!try_listing(choice, inventory) && choice->new_bytes_limit > 0)
        choice->new_bytes_limit /= SIZE_STEP;
}

/* A launch continues its checkpoint and the files of that, even if .pvmignore lists them. */
static void list_continued(const struct options *options, struct map *names)
{
    char name[PATH_BYTES];
    struct failed_files files;
    failed_files_open(&files, options, &(struct job){.binding.number = 1}, 0);
    for (struct failed_file file = {0}; failed_files_next(&files.list, &file);) {
        if (file.command != files.command || str_has_prefix(file.path, IGNORE_REPLACED))
            continue;
        char *end = name + strlen(path_format(name, "%s", file.path));
        for (; end; end = strrchr(name, '/')) {
            *end = '\0';
            set_add(names, path_key(name));
        }
    }
    failed_files_close(&files);
}

/* An edited file may name a new one, so after an edit only open files count as unfinished. */
static void choose_files(const struct snapshot *snapshot, struct strbuf *inventory,
                         struct strbuf *unfinished)
{
    struct choice choice = {.snapshot = snapshot,
                            .has_returned = true,
                            .takes_recent = snapshot->takes_recent,
                            .new_bytes_limit = UINT64_MAX};
    first_names_index(&snapshot->first_names, &choice.first_names);
    if (snapshot->plan->options->launch)
        list_continued(snapshot->plan->options, &choice.results);
    bool fits = try_listing(&choice, inventory);
    if (choice.has_met_edit && choice.unfinished.length > 0 && !choice.takes_recent) {
        choice.takes_recent = true;
        fits = try_listing(&choice, inventory);
    }
    if (!fits && choice.has_met_new)
        shrink_to_fit(&choice, inventory);
    if (unfinished)
        text_append(unfinished, &choice.unfinished);
    strbuf_fini(&choice.unfinished);
    map_fini(&choice.first_names);
    map_fini(&choice.results);
}

static void list_names(const struct snapshot *snapshot, struct strbuf *names)
{
    const struct plan *plan = snapshot->plan;
    struct strbuf paths = {0};
    named_files_list(&plan->options->template, NULL, NAMED_ALL, &paths);
    text_append(&paths, &plan->read_only.names);
    for (char **word = plan->options->sources; *word; word++)
        words_add(&paths, *word);
    if (snapshot->list_job_paths)
        snapshot->list_job_paths(snapshot, &paths);
    named_files_choose_inside(&plan->folders, &paths, names);
    strbuf_fini(&paths);
}

/* With --copy-folder only the home is not sent whole. A request for that is refused. */
static bool may_be_bare(const struct options *options)
{
    return !options->copies_folder ||
           (options->read_only.length > 0 && !options->has_same_path && !options->launch);
}

void snapshot_make(const struct snapshot *snapshot, struct strbuf *inventory)
{
    struct strbuf names = {0};
    struct map apart = {0};
    choose_files(snapshot, inventory, NULL);
    if (!*inventory->text || inventory_lacks_patterns(inventory) ||
        !may_be_bare(snapshot->plan->options))
        return;
    list_names(snapshot, &names);
    bare_copy_list(source_of(snapshot->plan, &apart), &names, inventory);
    strbuf_fini(&names);
    map_fini(&apart);
}

bool snapshot_may_shrink(const struct plan *plan, const struct strbuf *inventory)
{
    return !plan->options->copies_folder && !*strbuf_text(inventory) &&
           inventory_exceeds(inventory, INVENTORY_SMALL) &&
           !str_equal(inventory_left_out(inventory), BARE_COPY_NO_ROOM);
}

void snapshot_shrink(const struct snapshot *snapshot, struct strbuf *inventory)
{
    struct strbuf names = {0};
    list_names(snapshot, &names);
    bare_copy_choose(inventory, &names, INVENTORY_SMALL, BARE_COPY_NO_ROOM);
    strbuf_fini(&names);
}

bool snapshot_list_part(const struct plan *plan, const char *name, struct strbuf *inventory)
{
    struct map apart = {0};
    const struct inventory_source source = source_of(plan, &apart);
    const bool is_whole = inventory_make_part(inventory, &source, name);
    need_memory(!inventory->failed);
    map_fini(&apart);
    return is_whole;
}

void snapshot_list_unfinished(const struct snapshot *snapshot, struct strbuf *names)
{
    struct strbuf inventory = {0};
    if (snapshot->jobs_us != NEVER)
        choose_files(snapshot, &inventory, names);
    strbuf_fini(&inventory);
}

const char *snapshot_find_awaited(const struct snapshot *snapshot, const struct strbuf *names,
                                  uint64_t listed_us)
{
    struct stat status;
    WORDS_EACH(name, names)
        if (stat(name, &status) == 0 && file_written_us(&status) <= listed_us &&
            !placement_has_file(&status) && !open_file_is_written(name) &&
            is_being_written(&(struct choice){.snapshot = snapshot}, name, &status))
            return name;
    return NULL;
}
