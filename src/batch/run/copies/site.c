/* SPDX-License-Identifier: BSD-3-Clause */
/* A report has a head, and then for each file its name, flags, moments and clocks. */
#include "run/copies/site.h"

#include "base/each.h"
#include "base/ranks.h"
#include "os/clock.h"
#include "run/util/tree.h"
#include "settings/settings.h"

#include <stdlib.h>
#include <string.h>

extern char **environ;

/* Two clocks drift apart by less than this part of the time. */
enum { DRIFT_DIVISOR = 1000 };

/* ---- the record ---- */

static const char *key_of(const char *address, const char *directory, char key[PATH_BYTES])
{
    return path_format(key, "%s\t%s", directory, address);
}

void site_open(struct site *site, struct site_plan plan, const char *address, const char *directory)
{
    char key[PATH_BYTES];
    if (site->watch.record || plan.site_count == 0)
        return;
    (void)watch_open(&site->watch, &(struct watch_plan){.directory = directory,
                                                        .key = key_of(address, directory, key),
                                                        .site = plan.site,
                                                        .site_count = plan.site_count,
                                                        .only_signs_in = !plan.wants_hook});
}

void site_close(struct site *site)
{
    watch_close(&site->watch);
}

/* ---- a task ---- */

char **site_enter(const char *address, const char *directory, char **command)
{
    static struct watch watch;
    char key[PATH_BYTES];
    const char *word = getenv(RANKS_VARIABLE) ? getenv(RANKS_VARIABLE)
                                              : settings_text(SETTING_PVM_INDEX);
    const uint32_t rank = word && *word ? (uint32_t)strtoul(word, nullptr, 10) : UINT32_MAX;
    unsetenv(OPEN_RECORD_VARIABLE);
    struct spawn_plan plan = {.path = *command, .argv = command, .environment = environ};
    if (!watch_join(&watch, key_of(address, directory, key)))
        return command;
    open_record_sign_in(watch.record, rank);
    watch_attach(&watch, &plan);
    environ = (char **)plan.environment;
    return (char **)plan.argv;
}

/* ---- reports ---- */

static void write_entry(const struct site *site, const struct open_entry *entry, struct wr *out)
{
    const char *name = open_entry_name(site->watch.record, entry);
    wr_varint(out, strlen(name) + 1);
    wr_bytes(out, name, strlen(name) + 1);
    wr_varint(out, entry->flags);
    ARRAY_EACH(moment, entry->moments, OPEN_MARKS) {
        wr_varint(out, moment->tick);
        wr_varint(out, moment->time_us);
    }
    ARRAY_EACH(tick, entry->clocks, (size_t)OPEN_CLOCKS * site->watch.record->site_count)
        wr_varint(out, *tick);
}

void site_write_report(struct site *site, struct strbuf *bytes)
{
    const struct open_record *record = watch_read(&site->watch);
    struct wr out = {0};
    if (!record)
        return;
    wr_u32(&out, record->site);
    wr_u32(&out, record->site_count);
    wr_u32(&out, record->task_count);
    wr_u32(&out, record->lowest_rank);
    const bool is_complete = record->wants_hook && record->gap == OPEN_GAP_NONE;
    wr_u8(&out, is_complete ? 1 : 0);
    wr_u64(&out, clock_wall_us());
    for (const struct open_entry *entry = NULL; (entry = open_record_next(record, entry));)
        if (*open_entry_name(record, entry) != '/')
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
