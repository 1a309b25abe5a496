/* SPDX-License-Identifier: BSD-3-Clause */
/* Plays stories on the records of three sites, sends them as reports, and judges their one file. */
#include "run/copies/sharing_rule.h"

#include "base/each.h"
#include "base/rng.h"
#include "run/copies/usage.h"
#include "run/options/per_host.h"
#include "tap.h"

#include <stdlib.h>
#include <string.h>

enum { SITES = 3, SECOND_US = 1000 * 1000 };

static const struct path_state original = {PATH_FILE, 0644, 1, {1, 1}};
static struct open_record *records[SITES];
static struct path_state states[SITES];
static bool existed;
static uint64_t now_us;

static struct open_entry *entry_of(int site)
{
    struct open_entry *entry = open_record_find(records[site], OPEN_RECORD_BYTES_MIN, "file", 4);
    open_entry_begin(entry, existed ? OPEN_EXISTED : 0, (struct open_file_state){});
    return entry;
}

static void note(int site, enum open_event event)
{
    open_entry_note(records[site], entry_of(site), event, now_us);
}

static void begin_story(bool has_file)
{
    existed = has_file;
    now_us = SECOND_US;
    for (uint32_t site = 0; site < SITES; site++) {
        free(records[site]);
        records[site] = calloc(1, OPEN_RECORD_BYTES_MIN);
        open_record_init(records[site], site, SITES);
        states[site] = has_file ? original : (struct path_state){.kind = PATH_ABSENT};
    }
}

static void send_clock(int from, int to)
{
    for (uint32_t site = 0; site < SITES; site++)
        open_record_learn(records[to], site, records[from]->clock[site]);
}

static void empty_file(int site)
{
    if (states[site].kind == PATH_ABSENT)
        note(site, OPEN_CREATES);
    note(site, OPEN_EMPTIES);
    note(site, OPEN_MAY_WRITE);
    states[site] = (struct path_state){PATH_FILE, 0644, 0, {9, 9}};
}

static void act(int site, char deed)
{
    static const enum open_event plain[] = {
        ['r'] = OPEN_READS,      ['h'] = OPEN_BEGINS_READING, ['H'] = OPEN_ENDS_READING,
        ['s'] = OPEN_LOOKS,      ['m'] = OPEN_MISSES,         ['o'] = OPEN_MAY_WRITE,
        ['l'] = OPEN_LOCKS,      ['L'] = OPEN_LOCKS_ALONE,    ['X'] = OPEN_EXCLUDES,
        ['x'] = OPEN_REMOVES,    ['a'] = OPEN_APPENDS,        ['p'] = OPEN_OVERWRITES,
        ['w'] = OPEN_OVERWRITES, ['='] = OPEN_OVERWRITES,     ['d'] = OPEN_MAKES_DIRECTORY};
    if (strchr("ew=", deed))
        empty_file(site);
    if (deed != 'e')
        note(site, plain[(int)deed]);
    if (strchr("wpa=", deed))
        states[site] = original;
    if (deed == 'w' || deed == 'p')
        states[site].digest.low += (uint64_t)site + 1;
    if (deed == 'x' || deed == 'd')
        states[site] = (struct path_state){.kind = deed == 'x' ? PATH_ABSENT : PATH_DIRECTORY};
}

/* |places| has a digit for each site. */
static enum conflict_kind judge(const char *places)
{
    static struct usage usage;
    struct used_path *path = usage_path(&usage, "file");
    path->count = 0;
    for (int site = 0; site < SITES; site++) {
        struct site_report report = {0};
        struct wr out = {0};
        struct rd evidence;
        site_report_put_head(&out, records[site], now_us, &(struct strbuf){0});
        site_report_put_use(&out, "file", records[site], entry_of(site));
        site_report_put_state(&out, REPORT_STATE, "file", &states[site]);
        struct rd in = written_reader(&out);
        if (site_report_take_head(&report, &in, 0, &evidence))
            report.least_offset_us = report.most_offset_us = 0;
        usage_take(&usage, &report, (uint32_t)places[site], in);
        path->uses[site].has_messages = report.has_messages;
        wr_fini(&out);
    }
    const enum conflict_kind kind = sharing_judge(path->uses, path->count, &original).kind;
    ARRAY_EACH(clocks, path->clocks, path->count)
        free(*clocks);
    return kind;
}

/* The first word says whether the file is "old" or "new". Any other is "0>1" for a message, "..."
 * for a second, or a site and a deed: it reads, holds, ends holding, stats, misses, opens, locks,
 * locks alone, excludes, removes, appends, patches, empties, writes, writes the original bytes
 * (=), or makes a directory. */
static void play(const char *story)
{
    begin_story(*story == 'o');
    for (const char *word = story; (word = strchr(word, ' '));) {
        if (*++word == '.')
            now_us += SECOND_US;
        else if (word[1] == '>')
            send_clock(word[0] - '0', word[2] - '0');
        else
            act(word[0] - '0', word[1]);
    }
}

static void test_stories(void)
{
    static const struct {
        const char *story;
        enum conflict_kind kind;
        const char *meaning;
    } cases[] = {
        {"old 0w 0>2 2>1 1r", CONFLICT_READ, "a read follows a change"},
        {"old 1r 1>2 2>0 0w", CONFLICT_NONE, "a third site passes the order on"},
        {"old 1r 1>0 0w 0>1 1r", CONFLICT_READ, "the second read"},
        {"old 1r 0>1 0w", CONFLICT_READ, "an unknown order"},
        {"old 1r ... 0w", CONFLICT_NONE, "an earlier time"},
        {"old 1h 1>0 0w", CONFLICT_READ, "a file that is held open"},
        {"old 1h 1H 1>0 0w", CONFLICT_NONE, "and closed in time"},
        {"old 0o 0r 1r 1>0 0p", CONFLICT_NONE, "an input that is open for writing too"},
        {"old 0w 0>1 1s", CONFLICT_LOOK, "a stat"},
        {"old 0= 0>1 1r 1s", CONFLICT_NONE, "a rewrite with equal bytes"},
        {"old 0w 0>1 1r 1>0 0=", CONFLICT_READ, "other bytes in between"},
        {"old 0e 0>1 1r 1>0 0a", CONFLICT_READ, "none in between"},
        {"old 0r 0= 0>1 1r 1=", CONFLICT_NONE, "both rewrite it so"},
        {"old 0x 0>1 1r", CONFLICT_READ, "a removed file is read"},
        {"new 0w 0>1 1m", CONFLICT_MISS, "a flag is missing"},
        {"new 0m 0>1 0w 1m", CONFLICT_NONE, "all ranks look for a checkpoint at their start"},
        {"new 0m 0>1 0w ... 1m", CONFLICT_MISS, "one looks much later"},
        {"new 0w 1m", CONFLICT_MISS, "without MPI no race is known"},
        {"new 0w 0x 0>1 1m", CONFLICT_NONE, "a removed file is missing"},
        {"new 0w 0>1 1m 1>0 0x 0>1 1m", CONFLICT_MISS, "it was missing before too"},
        {"new 0= 0>1 1m 1= 1r", CONFLICT_NONE, "equal files"},
        {"new 0w 1w", CONFLICT_WRITERS, "different ones"},
        {"old 0a 1a", CONFLICT_WRITERS, "equal appends"},
        {"new 0X 0= 1X 1=", CONFLICT_WRITERS, "both claim a name"},
        {"new 0w 0r 1w 1r 0x 1x", CONFLICT_NONE, "scratch files"},
        {"new 0w 1w 0>1 1>0 0r 0x 1x", CONFLICT_WRITERS, "they provably meet"},
        {"new 0d 0>1 1m 1d", CONFLICT_NONE, "both make a directory"},
        {"new 0d 0>1 1m", CONFLICT_MISS, "only one does"},
        {"new 0d 1d 0x 1x", CONFLICT_WRITERS, "a directory as a lock"},
        {"old 0L 1L", CONFLICT_LOCK, "two locks"},
        {"old 0L 0>1 1L", CONFLICT_LOCK, "the first may still be held"},
        {"new 0e 0>1 1X 1e", CONFLICT_WRITERS, "a claim of a name that is taken"},
        {"old 0l 1l", CONFLICT_NONE, "shared locks"},
        {"old 0e 1e 0>1 1w", CONFLICT_NONE, "all open what one writes"},
        {"old 1w 1>0 0e", CONFLICT_CLEARED, "it is emptied afterwards"},
        {"old 0e 0>1 1a", CONFLICT_CLEARED, "an emptied file is appended to"},
        {"old 0x 0>1 1p", CONFLICT_CLEARED, "a removed file is patched"},
        {"old 0x 0>1 1w", CONFLICT_NONE, "a removed file is written anew"}};
    ARRAY_EACH(item, cases, ARRAY_LEN(cases)) {
        play(item->story);
        EQUAL(judge("012"), item->kind, item->meaning);
    }
    play("old 2w 2>1 1r");
    EQUAL(judge("011"), CONFLICT_NONE, "two sites share a disk");
}

/* Site 0 writes, and the others read. The story's own order is the truth. */
static void test_drawn_stories(void)
{
    struct rng rng;
    bool is_sound = true;
    rng_seed(&rng, 1);
    for (int turn = 0; turn < 500; turn++) {
        bool is_written = false, is_stale = false;
        begin_story(true);
        for (int step = 0; step < 12; step++) {
            const int site = (int)rng_below(&rng, SITES);
            if (rng_below(&rng, 4) > 0) {
                send_clock(site, (int)rng_below(&rng, SITES));
                continue;
            }
            act(site, site == 0 ? 'w' : 'r');
            is_stale |= is_written && site > 0;
            is_written |= site == 0;
        }
        is_sound &= !is_stale || judge("012") == CONFLICT_READ;
    }
    OK(is_sound, "no stale read passes");
}

static void test_damaged_reports(void)
{
    struct rng rng;
    struct wr out = {0};
    size_t taken_count = 0;
    rng_seed(&rng, 1);
    play("old 0r 0w");
    site_report_put_head(&out, records[0], now_us, &(struct strbuf){0});
    site_report_put_use(&out, "file", records[0], entry_of(0));
    for (int turn = 0; turn < 2000; turn++) {
        static struct usage usage;
        struct site_report report = {0};
        struct rd in = written_reader(&out), evidence;
        uint8_t *byte = &out.bytes[rng_below(&rng, out.length)], kept = *byte;
        *byte = (uint8_t)rng_below(&rng, 256);
        if (site_report_take_head(&report, &in, 0, &evidence))
            usage_take(&usage, &report, 1, in);
        taken_count = usage.paths.count;
        *byte = kept;
    }
    OK(taken_count > 1, "a damaged report is read safely, as far as it goes");
    wr_fini(&out);
}

static bool matches(const char *pattern, const char *name)
{
    struct strbuf patterns = {0};
    words_add(&patterns, pattern);
    const bool is_match = per_host_matches(&patterns, name);
    strbuf_fini(&patterns);
    return is_match;
}

static void test_patterns(void)
{
    OK(matches("*.log", "a.log") && matches("*.log", "out/a.log"), "a name in any directory");
    OK(matches("tmp", "tmp/a/b") && matches("./tmp/", "tmp/a"), "all below a directory");
    OK(matches("out/*.log", "out/a.log") && !matches("./a", "out/a"), "a path from the top");
    OK(matches("a[1]", "a[1]") && !matches("a", "ab"), "a name as the message prints it");
}

int main(void)
{
    test_stories();
    test_drawn_stories();
    test_damaged_reports();
    test_patterns();
    return tap_done();
}
