/* SPDX-License-Identifier: BSD-3-Clause */
/* Each report bounds the offset between two clocks, and together they narrow it. */
#include "run/copies/site_report.h"

#include "base/each.h"
#include "os/clock.h"
#include "os/file_digest.h"
#include "run/util/tree.h"
#include "system/self.h"

#include <string.h>

/* Two clocks drift apart by less than this part of the time. */
enum { DRIFT_DIVISOR = 1000, BOOT_BYTES = 64 };

struct path_state path_state_read(const char *path, uint64_t digested_bytes_max)
{
    struct stat status;
    if (lstat(path, &status) < 0)
        return (struct path_state){.kind = PATH_ABSENT};
    struct path_state state = {.kind = S_ISREG(status.st_mode) ? PATH_FILE : PATH_OTHER,
                               .permissions = status.st_mode & 0777,
                               .size_bytes = (uint64_t)status.st_size};
    if (S_ISDIR(status.st_mode))
        state.kind = PATH_DIRECTORY;
    else if (state.size_bytes <= digested_bytes_max)
        state.digest = file_digest(path, &status);
    return state;
}

/* ---- writing ---- */

static void put_text(struct wr *out, const char *text)
{
    wr_varint(out, strlen(text) + 1);
    wr_bytes(out, text, strlen(text) + 1);
}

static bool has_learnt(const struct open_record *record)
{
    for (uint32_t site = 0; site < record->site_count; site++)
        if (site != record->site && record->clock[site] > 0)
            return true;
    return false;
}

void site_report_put_head(struct wr *out, const struct open_record *record, uint64_t now_us,
                          const struct strbuf *evidence)
{
    char boot[BOOT_BYTES], program[sizeof(record->gap_program)];
    self_boot_id(boot, sizeof(boot));
    str_format(program, sizeof(program), "%.*s", (int)sizeof(program) - 1, record->gap_program);
    wr_u32(out, record->site);
    wr_u32(out, record->site_count);
    wr_u32(out, record->task_count);
    wr_u32(out, record->lowest_rank);
    wr_u32(out, record->gap);
    put_text(out, program);
    wr_u8(out, record->wants_hook ? 1 : 0);
    wr_u8(out, has_learnt(record) ? 1 : 0);
    wr_u64(out, now_us);
    put_text(out, boot);
    wr_varint(out, evidence->length);
    wr_bytes(out, strbuf_text(evidence), evidence->length);
}

void site_report_put_use(struct wr *out, const char *name, const struct open_record *record,
                         const struct open_entry *entry)
{
    wr_u8(out, REPORT_USE);
    put_text(out, name);
    wr_varint(out, entry->flags);
    wr_varint(out, entry->write_count);
    wr_varint(out, entry->reader_count);
    wr_varint(out, entry->writer_count);
    wr_u8(out, open_entry_was_edited(entry) ? 1 : 0);
    for (size_t mark = 0; mark < OPEN_MARKS; mark++) {
        const struct open_moment moment = entry->moments[mark];
        wr_varint(out, moment.tick);
        if (!moment.tick)
            continue;
        wr_varint(out, moment.time_us);
        for (size_t site = 0; mark < OPEN_CLOCKS && site < record->site_count; site++)
            wr_varint(out, entry->clocks[(mark * record->site_count) + site]);
    }
}

void site_report_put_state(struct wr *out, enum report_item item, const char *name,
                           const struct path_state *state)
{
    wr_u8(out, (uint8_t)item);
    put_text(out, name);
    wr_u8(out, (uint8_t)state->kind);
    wr_varint(out, state->permissions);
    wr_varint(out, state->size_bytes);
    wr_u64(out, state->digest.high);
    wr_u64(out, state->digest.low);
}

/* ---- reading ---- */

static const char *take_text(struct rd *in)
{
    const size_t length = (size_t)rd_varint(in);
    const char *text = (const char *)rd_bytes(in, length);
    if (text && length > 0 && text[length - 1] == '\0')
        return text;
    in->bad = true;
    return "";
}

static int64_t as_time(uint64_t time_us)
{
    return (int64_t)MIN_OF(time_us, (uint64_t)INT64_MAX / 8);
}

static int64_t drift_us(int64_t from_us, int64_t to_us)
{
    return MAX_OF(to_us - from_us, from_us - to_us) / DRIFT_DIVISOR;
}

/* Bounds that do not meet the earlier ones show that somebody has set a clock. */
static void narrow_offset(struct site_report *report, const struct site_report *earlier)
{
    const int64_t drift = drift_us(earlier->now_us, report->now_us);
    const int64_t least_us = MAX_OF(report->least_offset_us, earlier->least_offset_us - drift);
    const int64_t most_us = MIN_OF(report->most_offset_us, earlier->most_offset_us + drift);
    if (!earlier->now_us || least_us > most_us)
        return;
    report->least_offset_us = least_us;
    report->most_offset_us = most_us;
}

static bool is_own_kernel(const char *boot)
{
    char own[BOOT_BYTES];
    self_boot_id(own, sizeof(own));
    return *boot && str_equal(boot, own);
}

/* The site read its clock between our question and its answer. Containers have one clock. */
bool site_report_take_head(struct site_report *report, struct rd *bytes, uint64_t asked_us,
                           struct rd *evidence)
{
    const int64_t received_us = as_time(clock_wall_us());
    struct site_report read = {0};
    read.site = rd_u32(bytes);
    read.site_count = rd_u32(bytes);
    read.task_count = rd_u32(bytes);
    read.lowest_rank = rd_u32(bytes);
    read.gap = rd_u32(bytes);
    str_copy(read.gap_program, sizeof(read.gap_program), take_text(bytes));
    read.is_hooked = rd_u8(bytes) != 0;
    read.has_messages = rd_u8(bytes) != 0;
    read.now_us = as_time(rd_u64(bytes));
    const bool has_own_clock = !is_own_kernel(take_text(bytes));
    const size_t length = (size_t)rd_varint(bytes);
    const uint8_t *first = rd_bytes(bytes, length);
    if (!rd_ok(bytes) || read.site_count > OPEN_RECORD_SITES_MAX)
        return false;
    *evidence = rd_init(first, length);
    if (has_own_clock) {
        read.least_offset_us = as_time(asked_us) - read.now_us;
        read.most_offset_us = received_us - read.now_us;
        narrow_offset(&read, report);
    }
    *report = read;
    return true;
}

static void take_moment(const struct site_report *report, struct rd *in, struct use_moment *moment,
                        uint32_t *clock)
{
    moment->tick = (uint32_t)rd_varint(in);
    if (!moment->tick)
        return;
    const int64_t time_us = as_time(rd_varint(in));
    const bool is_exact = report->least_offset_us == report->most_offset_us;
    const int64_t drift = is_exact ? 0 : drift_us(time_us, report->now_us);
    moment->earliest_us = time_us + report->least_offset_us - drift;
    moment->latest_us = time_us + report->most_offset_us + drift;
    moment->clock = clock;
    for (size_t site = 0; clock && site < report->site_count; site++)
        clock[site] = (uint32_t)rd_varint(in);
}

static void take_use(const struct site_report *report, struct rd *in, struct path_use *use,
                     uint32_t *clocks)
{
    use->flags = (uint32_t)rd_varint(in);
    use->write_count = (uint32_t)rd_varint(in);
    use->is_being_read = rd_varint(in) > 0;
    use->is_being_written = rd_varint(in) > 0;
    use->was_edited = rd_u8(in) != 0;
    for (size_t mark = 0; mark < OPEN_MARKS; mark++)
        take_moment(report, in, &use->moments[mark],
                    mark < OPEN_CLOCKS ? clocks + (mark * report->site_count) : nullptr);
}

static void take_state(struct rd *in, struct path_state *state)
{
    const uint8_t kind = rd_u8(in);
    state->kind = kind <= PATH_OTHER ? (enum path_kind)kind : PATH_UNKNOWN;
    state->permissions = (uint32_t)rd_varint(in);
    state->size_bytes = rd_varint(in);
    state->digest.high = rd_u64(in);
    state->digest.low = rd_u64(in);
}

enum report_item site_report_take_item(const struct site_report *report, struct rd *bytes,
                                       const char **name, struct path_use *use, uint32_t *clocks)
{
    const uint8_t item = rd_u8(bytes);
    *name = take_text(bytes);
    *use = (struct path_use){.site = report->site, .site_count = report->site_count};
    if (item == REPORT_USE)
        take_use(report, bytes, use, clocks);
    else
        take_state(bytes, &use->state);
    return rd_ok(bytes) && **name && item <= REPORT_FOUND ? (enum report_item)item : REPORT_END;
}
