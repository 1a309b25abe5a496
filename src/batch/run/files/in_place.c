/* SPDX-License-Identifier: BSD-3-Clause */
/* Judges by the time of each inode's last change. */
#include "run/files/in_place.h"

#include "base/program.h"
#include "os/clock.h"
#include "os/inventory.h"
#include "run/util/tree.h"
#include "system/open_file.h"

#include <ctype.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { TICK_US = 10 * US_PER_MS }; /* the times of files lag behind the clock */
enum { LOOKS_MAX = 1000000 };      /* of in_place_is_traceless(), in the life of a worker */

static bool has_changed(const char *name, uint64_t from_us, uint64_t until_us)
{
    struct stat status;
    const uint64_t changed_us = lstat(name, &status) == 0 ? file_ctime_ns(&status) / NS_PER_US : 0;
    return changed_us + TICK_US >= from_us && changed_us <= until_us + TICK_US;
}

/* A copy may lack the whole target of a new link. */
void in_place_list(const struct strbuf *inventory, uint64_t from_us, uint64_t until_us,
                   struct strbuf *names)
{
    char folder[PATH_BYTES] = "", real[PATH_BYTES], outside[PATH_BYTES];
    const char *link = NULL;
    bool is_new = false;
    (void)!getcwd(folder, sizeof(folder));
    INVENTORY_EACH(entry, inventory) {
        if (!link || !path_lies_in(entry.name, link)) {
            link = inventory_followed(&entry, NULL) ? entry.name : NULL;
            is_new = has_changed(entry.name, from_us, until_us);
            if (is_new)
                words_add(names, entry.name);
        }
        if (link && realpath(entry.name, real) && (is_new || has_changed(real, from_us, until_us)))
            words_add(names, is_new || inventory_followed(&entry, NULL)
                                 ? path_from(folder, real, outside)
                                 : entry.name);
    }
}

static bool fit_into_copy(const struct strbuf *names)
{
    struct stat status;
    uint64_t total_bytes = 0;
    WORDS_EACH(name, names)
        total_bytes += lstat(name, &status) == 0 ? (uint64_t)status.st_size : 0;
    return total_bytes <= INVENTORY_SMALL.bytes;
}

void in_place_send(struct sender *sender, uint64_t from_us)
{
    char folder[PATH_BYTES];
    struct strbuf inventory = {0}, names = {0};
    const bool is_whole = getcwd(folder, sizeof(folder)) &&
                          inventory_make_part(&inventory,
                                              &(struct inventory_source){.folder = folder}, "");
    need_memory(!inventory.failed);
    in_place_list(&inventory, from_us, clock_wall_us(), &names);
    if (is_whole && fit_into_copy(&names)) {
        WORDS_EACH(name, &names)
            sender_add_entry(sender, name, 0, name);
        record_put(sender_tail(sender), RECORD_FOLDER, 0, inventory.text, inventory.length);
    }
    strbuf_fini(&inventory);
    strbuf_fini(&names);
}

struct search {
    struct walk walk;
    const struct binding *job;
    uint64_t from_us;
    size_t count;
};

static bool are_one_word(unsigned char left, unsigned char right)
{
    return (isdigit(left) && isdigit(right)) || (isalpha(left) && isalpha(right));
}

/* A number may have leading zeros. */
static bool has_word(const char *text, const char *word)
{
    const size_t length = strlen(word);
    for (const char *at = text; length > 0 && (at = strstr(at, word)); at++)
        if ((at == text || at[-1] == '0' || !are_one_word(at[-1], *at)) &&
            !are_one_word(at[length - 1], at[length]))
            return true;
    return false;
}

bool in_place_is_named_after(const char *name, const struct binding *job)
{
    char stem[PATH_BYTES];
    WORDS_EACH(value, &job->values) {
        const char *last = program_last_name(value);
        if (has_word(name, path_format(stem, "%.*s", (int)strcspn(last, "."), last)) ||
            has_word(value, program_last_name(name)))
            return true;
    }
    return has_word(name, path_format(stem, "%" PRIu64, job->number));
}

static bool follows_all(void *context, const char *path, const char *name,
                        const struct stat *status)
{
    return true;
}

/* Each new file changes its folder. An empty file that is still open is a running job's. */
static bool may_be_trace(const struct binding *job, const char *path, const char *name,
                         const struct stat *status)
{
    return in_place_is_named_after(name, job) ||
           (!S_ISDIR(status->st_mode) && (status->st_size > 0 || !open_file_is_written(path)));
}

static void stop_at_change(void *context, const char *path, const char *name,
                           const struct stat *status)
{
    static size_t looks;
    struct search *search = context;
    search->walk.is_over = (file_ctime_ns(status) / NS_PER_US + TICK_US >= search->from_us &&
                            *name && may_be_trace(search->job, path, name, status)) ||
                           ++search->count > INVENTORY_SMALL.count || ++looks > LOOKS_MAX;
}

bool in_place_is_traceless(const char *folder, const struct binding *job, uint64_t from_us)
{
    struct search search = {
        .walk = {.visit = stop_at_change, .context = &search, .follows = follows_all},
        .job = job,
        .from_us = from_us};
    walk_tree(&search.walk, folder);
    return !search.walk.is_over;
}
