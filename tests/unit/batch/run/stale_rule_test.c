/* SPDX-License-Identifier: BSD-3-Clause */
/* Plays stories on the records of three sites, and judges their one file. */
#include "run/copies/stale_rule.h"

#include "run/options/per_host.h"

#include "base/each.h"
#include "base/rng.h"
#include "tap.h"

#include <stdlib.h>
#include <string.h>

enum { SITES = 3, SECOND_US = 1000 * 1000 };

static struct open_record *records[SITES];
static struct open_file_state states[SITES];
static uint64_t now_us;

static void begin_story(void)
{
    for (uint32_t site = 0; site < SITES; site++) {
        free(records[site]);
        records[site] = calloc(1, OPEN_RECORD_BYTES_MIN);
        open_record_init(records[site], site, SITES);
        states[site] = (struct open_file_state){1, 1, 1};
    }
}

static void send_clock(int from, int to)
{
    for (uint32_t site = 0; site < SITES; site++)
        open_record_learn(records[to], site, records[from]->clock[site]);
}

static struct open_entry *entry_of(uint32_t site)
{
    return open_record_find(records[site], OPEN_RECORD_BYTES_MIN, "file", strlen("file"));
}

static void act(int site, char deed)
{
    static const char letters[] = "rmeocwxa";
    static const enum open_event events[] = {OPEN_READS,     OPEN_MISSES,    OPEN_FINDS_NOTHING,
                                             OPEN_MAY_WRITE, OPEN_CREATES,   OPEN_REPLACES,
                                             OPEN_REMOVES,   OPEN_MAY_APPEND};
    struct open_entry *entry = entry_of((uint32_t)site);
    open_entry_begin(entry, OPEN_EXISTED, (struct open_file_state){1, 1, 1});
    if (deed == 'u')
        states[site].size_bytes++;
    else if (deed == 'l' || deed == 'k')
        open_entry_compare(records[site], entry, states[site], now_us);
    else
        open_entry_note(records[site], entry, events[strchr(letters, deed) - letters], now_us);
}

/* |places| has a digit for each site. */
static struct stale_verdict judge(const char *places)
{
    static struct file_use uses[SITES];
    for (uint32_t site = 0; site < SITES; site++) {
        const struct open_entry *entry = entry_of(site);
        uses[site] = (struct file_use){site, SITES, (uint32_t)places[site], entry->flags, {{0}}};
        for (size_t mark = 0; mark < OPEN_MARKS; mark++) {
            const struct open_moment moment = entry->moments[mark];
            uses[site].moments[mark] = (struct use_moment){
                moment.tick, (int64_t)moment.time_us, (int64_t)moment.time_us,
                mark < OPEN_CLOCKS ? entry->clocks + mark * SITES : NULL};
        }
    }
    return stale_judge(uses, SITES);
}

/* A word is a site and a letter of act(), or "0>1" for a message.
 * "..." is a pause of a second. 'u' is a write that the hook does not see, and 'a' an open
 * for appending. */
static void play(const char *story)
{
    begin_story();
    for (const char *word = story; *word; word += strcspn(word, " "), word += strspn(word, " ")) {
        if (*word == '.')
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
        enum staleness staleness;
        const char *meaning;
    } cases[] = {{"0w 0>1 1r", STALE_SURELY, "write, message, read"},
                 {"0w 0>2 2>1 1r", STALE_SURELY, "a third site passes the order on"},
                 {"1r 1>0 0w", STALE_NOT, "read, message, replace"},
                 {"1r 1>0 0w 0>1 1r", STALE_SURELY, "the second read"},
                 {"1r 0>1 0w", STALE_PERHAPS, "a message in the wrong direction"},
                 {"0w 1r", STALE_PERHAPS, "no order"},
                 {"0w ... 1r", STALE_SURELY, "a much later read"},
                 {"1r ... 0w", STALE_NOT, "a much earlier read"},
                 {"0w 0r 0>1", STALE_NOT, "a log"},
                 {"0r 1r 2r", STALE_NOT, "an input"},
                 {"0o 0r 0k 0>1 1r", STALE_NOT, "an input that is opened for writing too"},
                 {"0o 0r 1r 1>0 0w", STALE_NOT, "and that is rewritten later"},
                 {"0o 0u 0l 0>1 1r", STALE_SURELY, "a stream is flushed"},
                 {"0o 0>1 1r 1>0 0u 0k", STALE_PERHAPS, "a stream is written at an unknown time"},
                 {"0o 0k 0u 0r 0>1 1r", STALE_NOT, "the user edits a closed file"},
                 {"0w 0>1 1w 1r", STALE_NOT, "the reader has written the file itself"},
                 {"0w 0>1 1c 1r", STALE_SURELY, "it has only emptied it"},
                 {"0r 0w 0>1 1r 1w", STALE_SURELY, "it writes only after the read"},
                 {"0c 0>1 1c 1r", STALE_NOT, "both have created it"},
                 {"0c 0>1 1m", STALE_SURELY, "a flag is missing"},
                 {"0w 0>1 1m 1e 1c", STALE_NOT, "the reader makes what it misses"},
                 {"0x 0>1 1r", STALE_SURELY, "a removed file is read"},
                 {"0c 0>1 1a 1w", STALE_SURELY, "an emptied file is appended to"},
                 {"0x 0>1 1a 1w", STALE_SURELY, "a removed file is appended to"},
                 {"0c 0>1 1c 1a 1w", STALE_NOT, "a new file is appended to"},
                 {"0c 0>1 1w", STALE_NOT, "an emptied file is replaced"},
                 {"0w 0x 0>1 1m", STALE_NOT, "a removed file is missing"},
                 {"0w 0>1 1m 1>0 0x 0>1 1m", STALE_PERHAPS, "it was missing before too"},
                 {"0w 0x 0w 0>1 1m", STALE_SURELY, "it was written again"}};
    ARRAY_EACH(item, cases, ARRAY_LEN(cases)) {
        play(item->story);
        EQUAL(judge("012").staleness, item->staleness, item->meaning);
    }
    play("2w 2>1 1m");
    const struct stale_verdict verdict = judge("012");
    OK(verdict.reader->site == 1 && verdict.writer->site == 2 && verdict.use == STALE_MISS,
       "the verdict names both sites");
    EQUAL(judge("011").staleness, STALE_NOT, "two sites share a disk");
    play("0w 2w 0>1 1r");
    EQUAL(judge("011").staleness, STALE_NOT, "the reader's neighbour has written the file");
}

/* Site 0 writes, and the others read. The story's own order is the truth. */
static void test_drawn_stories(void)
{
    struct rng rng;
    bool is_sound = true;
    rng_seed(&rng, 1);
    for (int turn = 0; turn < 500; turn++) {
        bool is_written = false, is_stale = false;
        begin_story();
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
        is_sound &= judge("012").staleness != (is_stale ? STALE_NOT : STALE_SURELY);
    }
    OK(is_sound, "no stale read passes, and no other one fails");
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
    test_patterns();
    return tap_done();
}
