/* SPDX-License-Identifier: BSD-3-Clause */
/* A report has a head, and then for each file its name, flags, moments and clocks. */
#include "run/copies/site.h"

#include "base/each.h"
#include "base/hash.h"
#include "base/program.h"
#include "base/ranks.h"
#include "os/clock.h"
#include "run/util/tree.h"
#include "settings/settings.h"
#include "system/file.h"
#include "system/open_hook.h"
#include "system/record_file.h"
#include "system/self.h"

#include <inttypes.h>
#include <pvm3.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* Two clocks drift apart by less than this part of the time. */
enum { DRIFT_DIVISOR = 1000 };

/* ---- the record ---- */

/* Several computers may share PVM_TMP, but cannot share mapped memory. */
static bool locate_record(const char *address, const char *directory, char path[PATH_BYTES])
{
    char folder[PATH_BYTES], computer[256] = "";
    gethostname(computer, sizeof(computer) - 1);
    const uint64_t key = hash_word(hash_word(hash_word(HASH_BEGIN, address), directory), computer);
    if (!machines_folder(folder))
        return false;
    path_format(path, "%s/.opens-%016" PRIx64, folder, key);
    return true;
}

void site_open(struct site *site, struct site_plan plan, const char *address, const char *directory)
{
    if (site->record || plan.site_count == 0 || !locate_record(address, directory, site->path))
        return;
    str_copy(site->directory, sizeof(site->directory), directory);
    site->record = record_file_create(site->path);
    if (!site->record)
        return;
    open_record_init(site->record, plan.site,
                     MIN_OF(plan.site_count, (uint32_t)OPEN_RECORD_SITES_MAX));
    site->record->wants_hook = plan.wants_hook;
}

void site_close(struct site *site)
{
    if (!site->record)
        return;
    unlink(site->path);
    record_file_unmap(site->record);
    site->record = NULL;
}

/* ---- a task ---- */

/* LD_PRELOAD cannot name a path with a blank or a colon. */
static bool find_hook_beside(const char *file, const char *way, char real[PATH_BYTES])
{
    char path[PATH_BYTES];
    path_format(path, "%.*s%s" RANKS_LIBRARIES "/" OPEN_HOOK, (int)(program_last_name(file) - file),
                file, way);
    return *file == '/' && realpath(path, real) && !strpbrk(real, " :");
}

/* The last place is that in a bundle. */
static bool find_hook(char path[PATH_BYTES])
{
    char self[PATH_BYTES];
    const char *library = self_library(pvm_version());
    self_program(self, sizeof(self));
    return (library && find_hook_beside(library, "", path)) ||
           find_hook_beside(self, "../lib/", path) || find_hook_beside(self, "lib/", path);
}

/* AddressSanitizer refuses to be loaded after the hook. The hook's own default for this is not
 * enough, since a program may define its own defaults. */
static void allow_sanitizer(void)
{
    struct strbuf options = {0};
    const char *given = getenv("ASAN_OPTIONS");
    if (given && strstr(given, OPEN_HOOK_ASAN_OPTION))
        return;
    text_addf(&options, OPEN_HOOK_ASAN_OPTION "%s%s", given ? ":" : "", given ? given : "");
    need_memory(setenv("ASAN_OPTIONS", options.text, 1) == 0);
    strbuf_fini(&options);
}

static void preload_hook(const char *record_path)
{
    char hook[PATH_BYTES];
    struct strbuf list = {0};
    const char *given = getenv("LD_PRELOAD");
    if (!find_hook(hook))
        return;
    if (given && *given)
        text_addf(&list, "%s:", given);
    text_addf(&list, "%s", hook);
    need_memory(((given && strstr(given, hook)) || setenv("LD_PRELOAD", list.text, 1) == 0) &&
                setenv(OPEN_RECORD_VARIABLE, record_path, 1) == 0 &&
                setenv(OPEN_HOOK_FIRST, "1", 1) == 0);
    strbuf_fini(&list);
    allow_sanitizer();
}

void site_enter(const char *address, const char *directory)
{
    char path[PATH_BYTES];
    const char *word = getenv(RANKS_VARIABLE) ? getenv(RANKS_VARIABLE)
                                              : settings_text(SETTING_PVM_INDEX);
    const uint32_t rank = word && *word ? (uint32_t)strtoul(word, nullptr, 10) : UINT32_MAX;
    unsetenv(OPEN_RECORD_VARIABLE);
    struct open_record *record = locate_record(address, directory, path) ? record_file_map(path)
                                                                         : NULL;
    if (!record)
        return;
    open_record_sign_in(record, rank);
    if (record->wants_hook)
        preload_hook(path);
    record_file_unmap(record);
}

/* ---- reports ---- */

/* The C library flushes the streams that are open at the exit, and the hook does not see that. */
static unsigned present_flags(const struct site *site, const struct open_entry *entry)
{
    char path[PATH_BYTES];
    struct stat status;
    if (entry->flags & OPEN_HAS_WRITTEN || entry->writer_count == 0 ||
        stat(path_format(path, "%s/%s", site->directory, open_entry_name(site->record, entry)),
             &status) < 0)
        return entry->flags;
    const struct open_file_state state = {status.st_ino, (uint64_t)status.st_size,
                                          file_mtime_ns(&status)};
    return entry->flags | (open_entry_misses_write(entry, &state) ? OPEN_HAS_WRITTEN : 0);
}

static void write_entry(const struct site *site, const struct open_entry *entry, struct wr *out)
{
    const char *name = open_entry_name(site->record, entry);
    wr_varint(out, strlen(name) + 1);
    wr_bytes(out, name, strlen(name) + 1);
    wr_varint(out, present_flags(site, entry));
    ARRAY_EACH(moment, entry->moments, OPEN_MARKS) {
        wr_varint(out, moment->tick);
        wr_varint(out, moment->time_us);
    }
    ARRAY_EACH(tick, entry->clocks, (size_t)OPEN_CLOCKS * site->record->site_count)
        wr_varint(out, *tick);
}

void site_write_report(const struct site *site, struct strbuf *bytes)
{
    const struct open_record *record = site->record;
    struct wr out = {0};
    if (!record)
        return;
    wr_u32(&out, record->site);
    wr_u32(&out, record->site_count);
    wr_u32(&out, record->task_count);
    wr_u32(&out, record->lowest_rank);
    const bool is_complete = !record->has_gap && !record->has_unhooked_child &&
                             record->hooked_count >= record->task_count;
    wr_u8(&out, is_complete ? 1 : 0);
    wr_u64(&out, clock_wall_us());
    for (const struct open_entry *entry = NULL; (entry = open_record_next(record, entry));)
        write_entry(site, entry, &out);
    text_add_rest(bytes, written_reader(&out));
    wr_fini(&out);
}

static int64_t read_time(uint64_t time_us)
{
    return (int64_t)MIN_OF(time_us, (uint64_t)INT64_MAX / 4);
}

void site_report_take(struct site_report *report, struct rd bytes, uint64_t asked_us)
{
    struct site_report read = {.asked_us = read_time(asked_us),
                               .received_us = read_time(clock_wall_us())};
    read.site = rd_u32(&bytes);
    read.site_count = rd_u32(&bytes);
    read.task_count = rd_u32(&bytes);
    read.lowest_rank = rd_u32(&bytes);
    read.is_complete = rd_u8(&bytes) != 0;
    read.now_us = read_time(rd_u64(&bytes));
    if (!rd_ok(&bytes) || read.site_count > OPEN_RECORD_SITES_MAX)
        return;
    text_add_rest(&read.uses, bytes);
    strbuf_fini(&report->uses);
    *report = read;
}

/* The site read its clock between our question and its answer. */
static struct use_moment read_moment(const struct site_report *report, struct rd *in)
{
    const uint32_t tick = (uint32_t)rd_varint(in);
    const int64_t age_us = report->now_us - read_time(rd_varint(in));
    const int64_t drift_us = MAX_OF(age_us, -age_us) / DRIFT_DIVISOR;
    return (struct use_moment){.tick = tick,
                               .earliest_us = report->asked_us - age_us - drift_us,
                               .latest_us = report->received_us - age_us + drift_us};
}

const char *site_report_next(const struct site_report *report, struct rd *uses,
                             struct file_use *use, uint32_t *clocks)
{
    const size_t length = (size_t)rd_varint(uses);
    const char *name = (const char *)rd_bytes(uses, length);
    *use = (struct file_use){.site = report->site, .site_count = report->site_count};
    use->flags = (unsigned)rd_varint(uses);
    ARRAY_EACH(moment, use->moments, OPEN_MARKS)
        *moment = read_moment(report, uses);
    ARRAY_EACH(tick, clocks, (size_t)OPEN_CLOCKS * report->site_count)
        *tick = (uint32_t)rd_varint(uses);
    for (size_t mark = 0; mark < OPEN_CLOCKS; mark++)
        use->moments[mark].clock = clocks + mark * report->site_count;
    return rd_ok(uses) && length > 1 && name[length - 1] == '\0' ? name : NULL;
}
