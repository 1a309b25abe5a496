/* SPDX-License-Identifier: BSD-3-Clause */
/* The master's decisions and messages while it brings a daemon to a host. */
#include "deploy/dialog.h"

#include "base/version.h"
#include "deploy/scripts.h"
#include "tap.h"

#define HASH "0123456789abcdef"
#define REST " 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0" /* the sizes from the console on */

static const struct bundles two = {
    .items = {{.processor = "x86_64", .member_bytes = {5000000}},
              {.processor = "aarch64", .member_bytes = {4000000, 1000000}}},
    .count = 2};
static struct dialog dialog;

static const char *outcome(void)
{
    static char text[1024];
    struct strbuf words = {0};
    const bool copies = dialog_ended(&dialog, "ssh ended", &words);
    str_copy(text, sizeof(text), copies ? dialog.bundle->processor : strbuf_text(&words));
    strbuf_fini(&words);
    return text;
}

static const char *ask(const struct bundles *bundles, const char *line)
{
    dialog = (struct dialog){.host = "north", .bundles = bundles};
    dialog_line(&dialog, line);
    return outcome();
}

static void test_choice(void)
{
    static const struct bundles none;
    SAME_TEXT(ask(&two, "pvm-agent? Linux aarch64"), "aarch64", "the fitting bundle is sent");
    SAME_TEXT(ask(&two, "pvm-agent? Linux riscv64"),
              "north is a riscv64; install pvm there, or name it by dx=, or put pvmd-riscv64 into "
              "lib/pvm3/agent here; on such a computer with PVM, `pvmd -bundle riscv64 "
              ">pvmd-riscv64` makes that file", "another processor");
    SAME_TEXT(ask(&two, "pvm-agent? Darwin x86_64"),
              "north is a Darwin x86_64; install pvm there, or name it by dx=", "a Mac");
    SAME_TEXT(ask(&two, "pvm-agent? Linux a;b"),
              "north is a a;b; install pvm there, or name it by dx=", "no odd word in a command");
    OK(strstr(ask(&two, "pvm-agent?"), "nor uname"), "an unknown system");
    OK(strstr(ask(&none, "pvm-agent? Linux x86_64"), "has none to copy"), "nothing to send");
    static struct bundles some;
    bundles_add(&some, HASH " pvm-bundle-3 x86_64 5 0 0 0 0 0" REST);
    OK(strstr(ask(&some, "pvm-agent? Linux aarch64"), "a release's pvmd-aarch64"), "a remedy");
    bundles_add(&some, "agents make agents PREFIX=/p");
    OK(strstr(ask(&some, "pvm-agent? Linux aarch64"), "`make agents PREFIX=/p`"), "a command");
    bundles_add(&some, HASH " pvm-bundle-3 NetBSD-amd64 5 0 0 0 0 0" REST);
    SAME_TEXT(ask(&some, "pvm-agent? NetBSD amd64"), "NetBSD-amd64", "another system");
    OK(strstr(ask(&some, "pvm-agent? FreeBSD amd64"), "put pvmd-FreeBSD-amd64"), "a third");
    bundles_add(&some, "none libuv is gone");
    OK(strstr(ask(&some, "pvm-agent? Linux aarch64"), "(libuv is gone); build"), "the cause");
    SAME_TEXT(ask(&two, "Welcome"), "ssh ended", "other failures keep their words");
}

static void test_other_release(void)
{
    dialog = (struct dialog){.host = "north", .bundles = &two};
    dialog_line(&dialog, "pvm-other 4.5.0 at /opt/pvmd");
    EQUAL(dialog_line(&dialog, "pvm-other 4.4.0 at /bin/pvmd"), DIALOG_OTHER, "the first counts");
    dialog_line(&dialog, "pvm-agent? Darwin arm64");
    SAME_TEXT(outcome(),
              "it has PVM 4.5.0 at /opt/pvmd, but needs " PVM_RELEASE ", which cannot be sent: "
              "north is a Darwin arm64; install pvm there, or name it by dx=", "both releases");
}

static void test_scripts(void)
{
    static const char *const parts[] = {DEPLOY_FIND, DEPLOY_STORE};
    for (size_t i = 0; i < ARRAY_LEN(parts); i++) {
        struct strbuf text = {0};
        deploy_script(&text, parts[i]);
        OK(text.length < 8000 && !strchr(text.text, '\n'), "csh takes it as one word");
        strbuf_fini(&text);
    }
}

static void test_copy(void)
{
    ask(&two, "pvm-agent? Linux aarch64");
    EQUAL(dialog_line(&dialog, "pvm-agent? Linux aarch64"), DIALOG_OTHER, "a host asks once");
    dialog_line(&dialog, "pvm-folder /a b");
    OK(strstr(outcome(), "pass its input on"), "no byte arrives");
    EQUAL(dialog_line(&dialog, "pvm-received 9"), DIALOG_PROGRESS, "more bytes are progress");
    EQUAL(dialog_line(&dialog, "pvm-received 9"), DIALOG_OTHER, "the same number is none");
    EQUAL(dialog_line(&dialog, "pvm-received 5002049"), DIALOG_OTHER, "nor is too large a one");
    OK(strstr(outcome(), "stopped after 9 of 5002048 bytes (ssh ended)"), "a cut connection");
    dialog_line(&dialog, "pvm-received 5002048");
    OK(strstr(outcome(), "north:/a b does not run"), "a whole file that fails");
    dialog_line(&dialog, "pvm-unwritten Disk quota exceeded");
    SAME_TEXT(outcome(), "aarch64", "without room it is sent again");
    OK(dialog.refusal_count == 1 && dialog.received_bytes == 0, "to the next place");
    EQUAL(dialog_line(&dialog, "pvm-stored"), DIALOG_STORED, "the copy is complete");
    SAME_TEXT(outcome(), "ssh ended", "later failures are the daemon's");
}

static void test_unfit(void)
{
    static const char *const cases[][2] = {
        {"pvm-unfit status 1: /lib/libc.so.6: version `GLIBC_2.34' not found (required by /a)",
         "north, whose C library is older and lacks GLIBC_2.34; build pvm there, or"},
        {"pvm-unfit status 127: not found", "such as musl"},
        {"pvm-unfit status 127: cannot execute: required file not found", "such as musl"},
        {"pvm-unfit status 127: error while loading shared libraries: libm.so.6: No such file",
         "libm.so.6: No such file); build"},
        {"pvm-unfit status 132", "lacks an instruction set; compile"},
        {"pvm-unfit status 127: FATAL: kernel too old", "update its kernel"},
        {"pvm-unfit status 133", "`pvmd -bundle x86_64 >pvmd-x86_64`"}};
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        ask(&two, "pvm-agent? Linux x86_64");
        dialog_line(&dialog, cases[i][0]);
        OK(strstr(outcome(), cases[i][1]), cases[i][0]);
    }
}

static void test_libc(void)
{
    static struct bundles dynamic;
    bundles_add(&dynamic, HASH " pvm-bundle-3 x86_64 4096 0 0 0 0 0" REST " libuv.so.1 4096");
    bundles_add(&dynamic, "libc x86_64");
    ask(&dynamic, "pvm-agent? Linux x86_64");
    dialog_line(&dialog, "pvm-unfit status 127: not found");
    OK(str_equal(outcome(), "x86_64") && dialog.wants_libc, "the C library follows a refusal");
    dialog_line(&dialog, "pvm-folder /c/0123");
    dialog_line(&dialog, "pvm-unwritten full");
    OK(str_equal(outcome(), "x86_64") && !dialog.wants_libc, "the next place needs the bundle");
    dialog_line(&dialog, "pvm-unfit status 127: not found");
    outcome();
    dialog_line(&dialog, "pvm-unfit status 139");
    OK(strstr(outcome(), "not even with this host's C library"), "a second refusal is the end");
}

static void test_refusals(void)
{
    ask(&two, "pvm-agent? Linux x86_64");
    dialog_line(&dialog, "pvm-refused /a: one");
    dialog_line(&dialog, "pvm-refused");
    dialog_line(&dialog, "pvm-refused /b: two");
    dialog_line(&dialog, "pvm-refused");
    dialog_line(&dialog, "pvm-folder /c/0123");
    dialog_line(&dialog, "pvm-unwritten full");
    OK(strstr(outcome(), "(/a: one; /b: two; /c: full); it needs 6 MB"), "the message names all");
    EQUAL(dialog_line(&dialog, "pvm-refused /d: four"), DIALOG_OTHER, "there are five rows");
}

int main(void)
{
    TEST(test_choice);
    TEST(test_other_release);
    TEST(test_scripts);
    TEST(test_copy);
    TEST(test_unfit);
    TEST(test_libc);
    TEST(test_refusals);
    return tap_done();
}
