/* SPDX-License-Identifier: BSD-3-Clause */
/* Searches breadth first, and the folders that have changed before the others. */
#include "pvmd/tasks/kept_file.h"

#include "base/report.h"
#include "system/clock.h"
#include "system/file.h"

#include <limits.h>
#include <string.h>
#include <unistd.h>

enum {
    TICK_NS = 10 * 1000 * 1000, /* the times of files lag by up to a tick */
    /* Entries at which a search looks, in folders that have changed and in the others. */
    CHANGED_LOOKS_MAX = 100000,
    UNCHANGED_LOOKS_MAX = 2000
};

struct queue {
    struct strbuf folders; /* list of strings */
    size_t next, looks_left;
};

struct search {
    size_t top_length;
    dev_t device;
    int64_t since_ns;
    struct queue changed, unchanged, *current;
    struct strbuf *report;
};

static bool may_be_result(const char *name)
{
    return *name != '.' && !str_equal(name, "__pycache__") && !str_equal(name, "pvm") &&
           !str_has_prefix(name, "pvm-") && !str_has_prefix(name, "pvmd.") &&
           !str_has_prefix(name, "pvml.");
}

static void examine_entry(void *context, const char *path, const char *name,
                          const struct stat *status)
{
    struct search *search = context;
    const bool is_new = timespec_ns(status->st_ctim) >= search->since_ns;
    if (search->current->looks_left == 0 || search->report->length > 0 || !may_be_result(name))
        return;
    search->current->looks_left--;
    if (S_ISDIR(status->st_mode) && status->st_dev == search->device) {
        strbuf_add(is_new ? &search->changed.folders : &search->unchanged.folders, path,
                   strlen(path) + 1);
    } else if (S_ISREG(status->st_mode) && status->st_uid == geteuid() && is_new) {
        report_text(search->report, "file", path + search->top_length + 1);
        report_number(search->report, "bytes", status->st_size);
        report_number(search->report, "mtime_us", timespec_ns(status->st_mtim) / 1000);
    }
}

/* Returns false if |queue| has no folder to search. */
static bool search_next_folder(struct search *search, struct queue *queue)
{
    char folder[PATH_MAX]; /* the queue moves when it grows */
    if (queue->next == queue->folders.length || queue->looks_left == 0)
        return false;
    str_copy(folder, sizeof(folder), queue->folders.text + queue->next);
    queue->next += strlen(queue->folders.text + queue->next) + 1;
    search->current = queue;
    file_each(folder, examine_entry, search);
    return true;
}

void kept_file_report(const char *folder, uint64_t age_ns, struct strbuf *report)
{
    struct stat status;
    if (stat(folder, &status) < 0)
        return;
    struct search search = {.top_length = strlen(folder),
                            .device = status.st_dev,
                            .since_ns = clock_read_ns(CLOCK_REALTIME) - (int64_t)age_ns - TICK_NS,
                            .changed.looks_left = CHANGED_LOOKS_MAX,
                            .unchanged.looks_left = UNCHANGED_LOOKS_MAX,
                            .report = report};
    strbuf_add(&search.changed.folders, folder, search.top_length + 1);
    while (report->length == 0 && (search_next_folder(&search, &search.changed) ||
                                   search_next_folder(&search, &search.unchanged)))
        continue;
    strbuf_fini(&search.changed.folders);
    strbuf_fini(&search.unchanged.folders);
}
