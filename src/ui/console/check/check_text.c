/* SPDX-License-Identifier: BSD-3-Clause */
/* The steps of `pvm check`, in their order. Each returns whether the next can be judged. */
#include "console/check/check_text.h"

#include "base/copies.h"
#include "base/software.h"
#include "console/check/check_facts.h"
#include "console/common/inquire.h"
#include "console/common/out.h"
#include "wire/reason.h"

#include <string.h>
#include <sys/utsname.h>

#define OPEN_PORTS "set PVM_PORTS=FIRST-LAST and open these ports"
#define CLOCK_SLACK_S 1.0

enum result { RESULT_OK, RESULT_NOTE, RESULT_UNNEEDED, RESULT_FAILED };
enum { LINE_BYTES = 8192 };

static const char *text_of(const struct check_text *text, const char *name)
{
    return facts_text(text->facts, name, "");
}

static bool has_value(const struct check_text *text, const char *name, const char *value)
{
    return str_equal(text_of(text, name), value);
}

static double number_of(const struct check_text *text, const char *name)
{
    return facts_number(text->facts, name, 0);
}

/* Returns false for a failure. */
static PRINTF_LIKE(4, 5) bool print_step(const struct check_text *text, const char *step,
                                         enum result result, const char *format, ...)
{
    static const char *const results[] = {"ok", "note", "-", "FAILED"};
    char words[LINE_BYTES];
    va_list arguments;
    va_start(arguments, format);
    str_format_args(words, sizeof(words), format, arguments);
    va_end(arguments);
    const char *host = text_of(text, "host");
    out_row();
    out_text("host", "%s", host);
    out_head("%*s", text->name_width - (int)strlen(host), "");
    out_text("step", "  %-6s", step);
    out_text("result", "  %-6s", results[result]);
    out_text("text", "  %s", words);
    out_row_end();
    return result != RESULT_FAILED;
}

/* The master has given up at this step, or was still waiting. */
static bool print_stop(const struct check_text *text, const char *step)
{
    return print_step(text, step, RESULT_FAILED, "%s",
                      facts_text(text->facts, "error", "no answer had come when the time ran out"));
}

/* ---- the steps of adding ---- */

static bool judge_name(const struct check_text *text)
{
    if (has_value(text, "step", "name"))
        return print_stop(text, "name");
    if (has_value(text, "starter", "local"))
        return print_step(text, "name", RESULT_UNNEEDED, "another host on this computer");
    if (has_value(text, "resolved", ""))
        return print_step(text, "name", RESULT_UNNEEDED, "no address here; the login must find it");
    return print_step(text, "name", RESULT_OK, "%s", text_of(text, "resolved"));
}

/* Without an error the login is still under way. */
static bool login_has_failed(const struct check_text *text)
{
    return !*text_of(text, "error") || number_of(text, "code") == REASON_HOST_HAS_NO_LOGIN;
}

static bool judge_login(const struct check_text *text)
{
    if (!has_value(text, "starter", "shell"))
        return print_step(text, "login", RESULT_UNNEEDED, "its daemon is started in another way");
    if (has_value(text, "step", "start") && login_has_failed(text))
        return print_stop(text, "login");
    return print_step(text, "login", RESULT_OK, "works without a prompt");
}

static bool judge_daemon(const struct check_text *text)
{
    const char *program = text_of(text, "program");
    const bool is_taken = number_of(text, "taken") > 0 && !has_value(text, "starter", "local");
    if (has_value(text, "step", "start") || has_value(text, "step", "join"))
        return print_stop(text, "daemon");
    if (is_taken && !text->is_member)
        return print_step(
            text, "daemon", RESULT_NOTE,
            "it starts, and one of another virtual machine runs there; `pvm add` replaces "
            "that if it was left without work, and else starts beside it");
    if (!*program)
        return print_step(text, "daemon", RESULT_OK, "started");
    return print_step(text, "daemon", RESULT_OK, "PVM %s, %s%s", text_of(text, "version"), program,
                      is_taken ? "; the host is in your virtual machine already" : "");
}

static bool judge_libc(const struct check_text *text)
{
    return !strstr(text_of(text, "program"), "/" COPY_FITTED "/pvmd") ||
           print_step(text, "libc", RESULT_NOTE,
                      "its C library does not suit PVM, so yours is sent; your programs get it "
                      "too, with their other libraries, if they need it");
}

static void judge_libraries(const struct check_text *text)
{
    for (const char *line = text_of(text, "libraries"); *line; line += strspn(line, "\n")) {
        const int length = (int)strcspn(line, "\n");
        print_step(text, "libs", RESULT_NOTE, "%.*s", length, line);
        line += length;
    }
}

static bool print_failed_link(const struct check_text *text)
{
    print_stop(text, "udp");
    if (!has_value(text, "starter", "shell"))
        return print_step(text, "ssh", RESULT_FAILED, "no ssh login of PVM can replace UDP");
    if (text->carry_refusal)
        return print_step(text, "ssh", RESULT_FAILED, "not tried, because %s forbids it",
                          text->carry_refusal);
    return print_step(
        text, "ssh", RESULT_FAILED,
        "no packet came through the login either; that needs an ssh or PVM_RSH that passes "
        "its input on (no -n), and a pvmd there that is as new as this one");
}

static bool judge_link(const struct check_text *text)
{
    if (has_value(text, "step", "link"))
        return print_failed_link(text);
    if (has_value(text, "path", ""))
        return print_step(text, "udp", RESULT_FAILED, "the host joined, but then gave no answer");
    if (has_value(text, "path", "udp")) {
        print_step(text, "udp", RESULT_OK, "passes both ways%s%s",
                   has_value(text, "in_use", "") ? "" : ", at ", text_of(text, "in_use"));
        return print_step(text, "ssh", RESULT_UNNEEDED, "not needed for the traffic");
    }
    print_step(text, "udp", RESULT_NOTE,
               "no exchange with port %d of %s in %d s; for more speed, %s",
               (int)number_of(text, "port"), text_of(text, "tried"), CHECK_FACTS_PATIENCE_S,
               OPEN_PORTS " for UDP");
    if (has_value(text, "path", "ssh"))
        return print_step(text, "ssh", RESULT_OK, "carries the traffic");
    return print_step(text, "ssh", RESULT_NOTE, "not in use; %s relays the traffic",
                      text_of(text, "relay"));
}

/* ---- the steps of the probe, which keep no host out ---- */

static void judge_direct_route(const struct check_text *text)
{
    const double trip_ms = number_of(text, "trip") * 1000;
    if (number_of(text, "direct") > 0)
        print_step(text, "direct", RESULT_OK, "tasks connect by TCP; a round trip takes %.1f ms",
                   trip_ms);
    else
        print_step(text, "direct", RESULT_NOTE,
                   "no TCP connection to a task there in %d s, so messages go through the daemons "
                   "(round trip %.1f ms); for more speed, %s",
                   CHECK_FACTS_PATIENCE_S, trip_ms, OPEN_PORTS " for TCP");
}

static void judge_clock(const struct check_text *text)
{
    char duration[DURATION_BYTES];
    const double ahead = number_of(text, "ahead"), apart = ahead < 0 ? -ahead : ahead;
    const double slack = CLOCK_SLACK_S + number_of(text, "trip") / 2;
    if (apart <= slack)
        print_step(text, "clock", RESULT_OK, "within %.0f s of ours", slack);
    else
        print_step(text, "clock", RESULT_NOTE,
                   "%s %s ours, and so are the times in its logs and files; run NTP on both",
                   duration_text(apart, duration), ahead < 0 ? "behind" : "ahead of");
}

static void judge_folder(const struct check_text *text)
{
    const char *folder = text_of(text, "folder");
    if (!*folder)
        print_step(text, "folder", RESULT_NOTE,
                   "the current directory is not there; `pvm run` sends a copy, unless it is a "
                   "home or too large");
    else if (number_of(text, "shared") > 0)
        print_step(text, "folder", RESULT_OK, "%s is shared: it has the same inode and time",
                   folder);
    else
        print_step(
            text, "folder", RESULT_NOTE,
            "%s is there, with another inode or time; if it is not shared, --copy-folder makes "
            "`pvm run` work in a copy of yours",
            folder);
}

static void judge_mounts(const struct check_text *text)
{
    if (number_of(text, "mounts") > 0)
        print_step(text, "mount", RESULT_OK, "it allows --same-path");
    else
        print_step(text, "mount", RESULT_NOTE, "%s", text_of(text, "no_mount"));
}

static void judge_software(const struct check_text *text)
{
    char kind[LINE_BYTES];
    struct utsname own = {0};
    uname(&own);
    str_format(kind, sizeof(kind), SOFTWARE_KIND_FORMAT, own.sysname, own.machine);
    if (facts_text(text->facts, "node_refusal", NULL))
        print_step(text, "yours", RESULT_NOTE,
                   "Slurm's nodes keep their own software; --ship sends your Python environment");
    else if (!has_value(text, "kind", kind))
        print_step(text, "yours", RESULT_NOTE,
                   "it is %s, and your software is for %s; install the same there",
                   text_of(text, "kind"), kind);
    else if (!has_value(text, "obstacle", ""))
        print_step(text, "yours", RESULT_NOTE,
                   "it cannot use your software, because %s. --ship sends your Python environment",
                   text_of(text, "obstacle"));
    else
        print_step(text, "yours", RESULT_OK, "it can use your software");
}

static void judge_sharing(const struct check_text *text)
{
    if (has_value(text, "no_share", ""))
        print_step(text, "share", RESULT_OK, "it allows --share-folder");
    else
        print_step(text, "share", RESULT_NOTE, "it does not allow --share-folder, because %s",
                   text_of(text, "no_share"));
}

static void judge_probe(const struct check_text *text)
{
    static const char *const steps[] = {"direct", "clock", "folder", "mount", "yours", "share"};
    if (has_value(text, "unprobed", "")) {
        judge_direct_route(text);
        judge_clock(text);
        judge_folder(text);
        judge_mounts(text);
        judge_software(text);
        judge_sharing(text);
        return;
    }
    print_step(text, steps[0], RESULT_NOTE,
               "not tried: pvm-run gave no answer there (%s); install this version of PVM there",
               text_of(text, "unprobed"));
    for (size_t i = 1; i < ARRAY_LEN(steps); i++)
        print_step(text, steps[i], RESULT_NOTE, "not tried either");
}

static bool judge_slurm(const struct check_text *text)
{
    const char *refusal = facts_text(text->facts, "node_refusal", NULL);
    const char *queue = text_of(text, "node_queue"), *place = text_of(text, "place");
    if (!refusal)
        return true;
    if (*refusal)
        return print_step(text, "slurm", RESULT_FAILED, "%s", refusal);
    if (number_of(text, "node_granted") > 0)
        return print_step(text, "slurm", RESULT_OK,
                          "a trial job got a node, which sees PVM and reaches this host");
    return print_step(text, "slurm", RESULT_NOTE,
                      "a trial job had to wait and was withdrawn, so no node was tested; the nodes "
                      "must see %s%s%s",
                      place, *queue ? "; " : "", queue);
}

bool check_text_print(const struct check_text *text)
{
    if (has_value(text, "step", "known"))
        return print_step(text, "name", RESULT_UNNEEDED, "this computer, or a host named before");
    if (!judge_name(text) || !judge_login(text) || !judge_daemon(text) || !judge_libc(text) ||
        !judge_link(text))
        return false;
    judge_probe(text);
    judge_libraries(text);
    return judge_slurm(text);
}
