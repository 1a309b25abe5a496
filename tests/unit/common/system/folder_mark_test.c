/* SPDX-License-Identifier: BSD-3-Clause */
/* Telling a folder from its namesake. */
#include "system/folder_mark.h"

#include "tap.h"

static void test_folders(void)
{
    char mark[FOLDER_MARK_BYTES], other[FOLDER_MARK_BYTES];
    folder_mark("/dev", mark);
    folder_mark("/dev/.", other);
    OK(*mark && !folder_marks_differ(mark, other), "a folder has one mark under all its names");
    folder_mark("/dev/null", other);
    OK(folder_marks_differ(mark, other), "another inode has another mark");
    folder_mark("/dev/null/none", other);
    OK(!*other && !folder_marks_differ(mark, other), "a missing folder is not called another");
}

static void test_hosts(void)
{
    OK(folder_marks_differ("12:3:boot", "12:3:other"), "a local disk is not its clone");
    OK(!folder_marks_differ("12:3:boot", "12:"), "a file server and its client share a folder");
    OK(folder_marks_differ("123:", "12:"), "an inode counts whole");
}

int main(void)
{
    TEST(test_folders);
    TEST(test_hosts);
    return tap_done();
}
