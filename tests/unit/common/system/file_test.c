/* SPDX-License-Identifier: BSD-3-Clause */
/* Whole files and folders. */
#include "base/mem.h"
#include "system/file.h"
#include "tap.h"

#include <errno.h>
#include <unistd.h>

static int mode_of(const char *path)
{
    struct stat status;
    return lstat(path, &status) < 0 ? -1 : (int)(status.st_mode & 0777);
}

static void count_entry(void *count, const char *path, const char *name, const struct stat *status)
{
    ++*(int *)count;
}

static int entries_in(const char *folder)
{
    int count = 0;
    file_each(folder, count_entry, &count);
    return count;
}

static void reading(void)
{
    struct strbuf text = {0};
    EQUAL(file_read("text", 5, &text), ENOENT, "a missing file");
    file_replace("text", "hello", 5, 0);
    EQUAL(file_read("text", 5, &text), 0, "a file as long as the limit");
    SAME_TEXT(text.text, "hello", "is read whole");
    EQUAL(file_read("text", 9, &text), EFBIG, "the limit counts what was there before");
    strbuf_fini(&text);
    mem_fail_at(1, 0);
    EQUAL(file_read("text", 5, &text), ENOMEM, "a lack of memory is reported");
    strbuf_fini(&text);
}

static void reading_text(void)
{
    static const char marked[] = "\357\273\277M\374ller\r\n\357\273\277";
    struct strbuf text = {0};
    OK(file_read_text("list", 99, &text) && errno == ENOENT, "a missing file can be told apart");
    file_replace("list", "", 0, 0);
    OK(!file_read_text("list", 99, &text) && text.text, "an empty one has a text");
    file_replace("list", marked, strlen(marked), 0);
    OK(!file_read_text("list", 99, &text), "one with a byte order mark is read");
    SAME_TEXT(text.text, marked + 3, "and loses nothing but that mark");
    EQUAL(text.length, strlen(marked) - 3, "which does not count");
    strbuf_fini(&text);
    OK(file_read_text("list", 5, &text), "a file above the limit is refused");
    strbuf_fini(&text);
    file_replace("list", "\377\376a\0", 4, 0);
    OK(strstr(file_read_text("list", 99, &text), "save it as UTF-8") && errno != ENOENT,
       "and so is UTF-16");
    strbuf_fini(&text);
}

static void replacing(void)
{
    EQUAL(file_replace("a/b/script", "x", 1, 0), -1, "a file needs its folder");
    EQUAL(file_make_parents("a/b/script", 0700), 0, "which is made");
    EQUAL(mode_of("a/b"), 0700, "with the given mode");
    EQUAL(file_replace("a/b/script", "x", 1, FILE_SYNCED | FILE_EXECUTABLE), 0, "a script");
    EQUAL(mode_of("a/b/script"), 0700, "can be run");
    EQUAL(file_replace("a/b", "x", 1, 0), -1, "a folder is not replaced");
    EQUAL(entries_in("a"), 1, "and no draft stays");
}

static void removing(void)
{
    file_make_parents("tree/closed/inner/", 0700);
    file_make_parents("outside/kept/", 0700);
    EQUAL(symlink("../outside", "tree/link") + chmod("tree/closed", 0), 0, "a tree with obstacles");
    file_remove_tree("tree");
    EQUAL(mode_of("tree"), -1, "goes despite a closed folder");
    EQUAL(entries_in("outside"), 1, "and its link is not followed");
}

int main(void)
{
    char folder[] = "/tmp/pvm-unit-XXXXXX";
    if (!mkdtemp(folder) || chdir(folder) < 0)
        return 1;
    TEST(reading);
    TEST(reading_text);
    TEST(replacing);
    TEST(removing);
    file_remove_tree(folder);
    return tap_done();
}
