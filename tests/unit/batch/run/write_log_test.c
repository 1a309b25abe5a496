/* SPDX-License-Identifier: BSD-3-Clause */
/* An append that a crash has interrupted is afterwards either logged, or undone. */
#include "run/storing/write_log.h"

#include "base/each.h"
#include "system/file.h"
#include "tap.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define NAME "lines"
#define LOG "log"
#define BYTES(text) text, sizeof(text) - 1

enum { KEY = 7 };

/* Returns the number of doubts. */
static size_t open_log(bool continues)
{
    struct strbuf doubts = {};
    write_log_open((struct write_log_setup){.path = LOG, .continues = continues}, &doubts);
    const size_t count = words_count(&doubts);
    strbuf_fini(&doubts);
    return count;
}

static struct logged_change begin_append(void)
{
    const struct logged_change change = {
        .offset = 4, .length = 4, .digest = digest_of_bytes(BYTES("a\nb\n"))};
    open_log(false);
    write_log_begin_append(KEY, change, NAME, "a\nb\n", &(struct strbuf){});
    return change;
}

static size_t length_of(const char *path)
{
    struct stat status = {};
    stat(path, &status);
    return (size_t)status.st_size;
}

static void test_open_intention(void)
{
    static const struct crash {
        const char *bytes;
        size_t length, kept_length;
        bool is_logged, is_doubtful;
        const char *text;
    } crashes[] = {{BYTES("old\n"), 4, false, false, "before the write"},
                   {BYTES("old\na\nb\n"), 8, true, false, "after it"},
                   {BYTES("old\nx\na\nb\ny\n"), 12, true, false, "among other jobs' lines"},
                   {BYTES("old\nxa\nb\n"), 9, false, false, "other jobs' lines alone stay"},
                   {BYTES("old\na\n"), 4, false, false, "a part is cut off"},
                   {BYTES("old\n\0\0b\n"), 4, false, false, "so are zeros"},
                   {BYTES("old\n\0\0\0\0y\n"), 10, false, true, "unless other lines follow"}};
    ARRAY_EACH(crash, crashes, ARRAY_LEN(crashes)) {
        begin_append();
        file_replace(NAME, crash->bytes, crash->length, 0);
        const bool is_doubtful = open_log(true) > 0;
        OK(is_doubtful == crash->is_doubtful && length_of(NAME) == crash->kept_length &&
               (write_log_find(KEY) != nullptr) == crash->is_logged,
           crash->text);
    }
}

static void test_settled_once(void)
{
    begin_append();
    file_replace(NAME, BYTES("old\n"), 0);
    open_log(true);
    file_replace(NAME, BYTES("old\na\n"), 0);
    open_log(true);
    EQUAL(length_of(NAME), 6, "later lines are not taken for a torn append");
}

static void test_torn_log(void)
{
    file_replace(NAME, BYTES("old\na\nb\n"), 0);
    write_log_end_append(KEY, begin_append(), NAME);
    write_log_put_writers(NAME, (struct file_writers){.job = 3}, true);
    open_log(true);
    EQUAL(write_log_writers(NAME).job, 3, "the writers of a file outlast the process");
    OK(truncate(LOG, (off_t)length_of(LOG) - 1) == 0 && open_log(true) == 0 &&
           write_log_find(KEY) && write_log_writers(NAME).job == 0,
       "a torn log ends at its last whole record");
    open_log(false);
    OK(!write_log_find(KEY), "a new run forgets the appends of the last");
}

static void test_damaged_log(void)
{
    struct strbuf log = {};
    size_t harm_count = 0;
    begin_append();
    file_read(LOG, SIZE_MAX, &log);
    file_replace(NAME, BYTES("old\na\n"), 0);
    for (size_t i = 0; i < log.length; i++) {
        log.text[i] ^= 0x40;
        file_replace(LOG, log.text, log.length, 0);
        log.text[i] ^= 0x40;
        if (open_log(true) > 0 || length_of(NAME) != 6)
            harm_count++;
    }
    OK(log.length > 0 && harm_count == 0, "no damaged intention cuts a file");
    strbuf_fini(&log);
}

int main(void)
{
    char folder[] = "/tmp/write_log.XXXXXX";
    if (!mkdtemp(folder) || chdir(folder) < 0)
        return EXIT_FAILURE;
    TEST(test_open_intention);
    TEST(test_settled_once);
    TEST(test_torn_log);
    TEST(test_damaged_log);
    write_log_close(true);
    file_remove_tree(folder);
    return tap_done();
}
