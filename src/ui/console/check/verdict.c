/* SPDX-License-Identifier: BSD-3-Clause */
/* The steps of `pvm check`, in their order. Each returns whether the next can be judged. */
#include "console/check/verdict.h"

#include "console/check/examine.h"
#include "console/common/inquire.h"
#include "console/common/out.h"

#include <string.h>

#define OPEN_PORTS "set PVM_PORTS=FIRST-LAST and open these ports"
#define CLOCK_SLACK_S 1.0

enum result { RESULT_OK, RESULT_NOTE, RESULT_UNNEEDED, RESULT_FAILED };
enum { LINE_BYTES = 8192 };

static bool line(const struct verdict *verdict, const char *step, enum result result,
                 const char *format, ...) PRINTF_LIKE(4, 5);

static const char *text_of(const struct verdict *verdict, const char *name)
{
    return facts_text(verdict->facts, name, "");
}

static bool is(const struct verdict *verdict, const char *name, const char *value)
{
    return str_equal(text_of(verdict, name), value);
}

static double number_of(const struct verdict *verdict, const char *name)
{
    return facts_number(verdict->facts, name, 0);
}

/* Returns false for a failure. */
static bool line(const struct verdict *verdict, const char *step, enum result result,
                 const char *format, ...)
{
    static const char *const results[] = {"ok", "note", "-", "FAILED"};
    char text[LINE_BYTES];
    va_list arguments;
    va_start(arguments, format);
    str_format_args(text, sizeof(text), format, arguments);
    va_end(arguments);
    const char *host = text_of(verdict, "host");
    out_row();
    out_text("host", "%s", host);
    out_head("%*s", verdict->name_width - (int)strlen(host), "");
    out_text("step", "  %-6s", step);
    out_text("result", "  %-6s", results[result]);
    out_text("text", "  %s", text);
    out_row_end();
    return result != RESULT_FAILED;
}

/* The master has given up at this step, or was still waiting. */
static bool stopped(const struct verdict *verdict, const char *step)
{
    return line(verdict, step, RESULT_FAILED, "%s",
                facts_text(verdict->facts, "error", "no answer had come when the time ran out"));
}

/* ---- the steps of adding ---- */

static bool name_judge(const struct verdict *verdict)
{
    if (is(verdict, "step", "name"))
        return stopped(verdict, "name");
    if (is(verdict, "starter", "local"))
        return line(verdict, "name", RESULT_UNNEEDED, "another host on this computer");
    if (is(verdict, "resolved", ""))
        return line(verdict, "name", RESULT_UNNEEDED, "no address here; the login must find it");
    return line(verdict, "name", RESULT_OK, "%s", text_of(verdict, "resolved"));
}

/* True unless |error| shows that a command ran on the host. It begins with the remote shell and its
 * fate (os/starter.c), or else tells of a later step. ssh keeps 255 for its own failures. Of other
 * programs we know only the two statuses with which a shell refuses a command. */
static bool login_has_failed(const char *error)
{
    const char *fate = error + strcspn(error, " ");
    const bool is_ssh = fate - error >= 3 && str_has_prefix(fate - 3, "ssh ");
    if (!str_has_prefix(fate, " exited with "))
        return !*error || str_has_prefix(fate, " gave no answer") ||
               str_has_prefix(fate, " cannot be started") || str_has_prefix(fate, " was ended");
    const char *status = fate + strlen(" exited with ");
    return is_ssh ? str_has_prefix(status, "255")
                  : !str_has_prefix(status, "126") && !str_has_prefix(status, "127");
}

static bool login_judge(const struct verdict *verdict)
{
    if (!is(verdict, "starter", "shell"))
        return line(verdict, "login", RESULT_UNNEEDED, "its daemon is started in another way");
    if (is(verdict, "step", "start") && login_has_failed(text_of(verdict, "error")))
        return stopped(verdict, "login");
    return line(verdict, "login", RESULT_OK, "works without a prompt");
}

static bool daemon_judge(const struct verdict *verdict)
{
    const char *program = text_of(verdict, "program");
    const bool is_taken = number_of(verdict, "taken") > 0 && !is(verdict, "starter", "local");
    if (is(verdict, "step", "start") || is(verdict, "step", "join"))
        return stopped(verdict, "daemon");
    if (is_taken && !verdict->is_member)
        return line(verdict, "daemon", RESULT_FAILED,
                    "it starts, but one of another virtual machine runs there under the same name; "
                    "write id=NAME behind the host's name, or end that one with `pvm halt` there, "
                    "which also ends its jobs, detached runs and tasks");
    if (!*program)
        return line(verdict, "daemon", RESULT_OK, "started");
    return line(verdict, "daemon", RESULT_OK, "PVM %s, %s%s", text_of(verdict, "version"), program,
                is_taken ? "; the host is in your virtual machine already" : "");
}

static bool link_fail(const struct verdict *verdict)
{
    stopped(verdict, "udp");
    if (!is(verdict, "starter", "shell"))
        return line(verdict, "ssh", RESULT_FAILED, "no login of ours can take the place of UDP");
    if (verdict->carry_refusal)
        return line(verdict, "ssh", RESULT_FAILED, "not tried, because %s forbids it",
                    verdict->carry_refusal);
    return line(verdict, "ssh", RESULT_FAILED,
                "no packet came through the login either; that needs an ssh or PVM_RSH that passes "
                "its input on (no -n), and a pvmd there that is as new as this one");
}

static bool link_judge(const struct verdict *verdict)
{
    if (is(verdict, "step", "link"))
        return link_fail(verdict);
    if (is(verdict, "path", ""))
        return line(verdict, "udp", RESULT_FAILED, "the host joined, but then gave no answer");
    if (is(verdict, "path", "udp")) {
        line(verdict, "udp", RESULT_OK, "passes both ways");
        return line(verdict, "ssh", RESULT_UNNEEDED, "not needed for the traffic");
    }
    line(verdict, "udp", RESULT_NOTE, "no exchange with port %d of %s in %d s; for more speed, %s",
         (int)number_of(verdict, "port"), text_of(verdict, "tried"), EXAMINE_PATIENCE_S,
         OPEN_PORTS " for UDP");
    if (is(verdict, "path", "ssh"))
        return line(verdict, "ssh", RESULT_OK, "carries the traffic");
    return line(verdict, "ssh", RESULT_NOTE, "not in use; %s relays the traffic",
                text_of(verdict, "relay"));
}

/* ---- the steps of the probe, which keep no host out ---- */

static void direct_judge(const struct verdict *verdict)
{
    const double trip_ms = number_of(verdict, "trip") * 1000;
    if (number_of(verdict, "direct") > 0)
        line(verdict, "direct", RESULT_OK, "tasks connect by TCP; a round trip takes %.1f ms",
             trip_ms);
    else
        line(verdict, "direct", RESULT_NOTE,
             "no TCP connection to a task there in %d s, so messages go through the daemons "
             "(round trip %.1f ms); for more speed, %s",
             EXAMINE_PATIENCE_S, trip_ms, OPEN_PORTS " for TCP");
}

static void clock_judge(const struct verdict *verdict)
{
    char duration[DURATION_BYTES];
    const double ahead = number_of(verdict, "ahead"), apart = ahead < 0 ? -ahead : ahead;
    const double slack = CLOCK_SLACK_S + number_of(verdict, "trip") / 2;
    if (apart <= slack)
        line(verdict, "clock", RESULT_OK, "within %.0f s of ours", slack);
    else
        line(verdict, "clock", RESULT_NOTE,
             "%s %s ours, and so are the times in its logs and files; run NTP on both",
             duration_text(apart, duration), ahead < 0 ? "behind" : "ahead of");
}

static void folder_judge(const struct verdict *verdict)
{
    const char *folder = text_of(verdict, "folder");
    if (!*folder)
        line(verdict, "folder", RESULT_NOTE,
             "the current folder is not there; copy your files, as `pvm run --copy` does");
    else if (number_of(verdict, "shared") > 0)
        line(verdict, "folder", RESULT_OK, "%s is shared: it has the same inode and time", folder);
    else
        line(verdict, "folder", RESULT_NOTE,
             "%s is there, with another inode or time; if it is not shared, copy your files, as "
             "`pvm run --copy` does",
             folder);
}

static void probe_judge(const struct verdict *verdict)
{
    static const char *const steps[] = {"direct", "clock", "folder"};
    if (is(verdict, "unprobed", "")) {
        direct_judge(verdict);
        clock_judge(verdict);
        folder_judge(verdict);
        return;
    }
    line(verdict, steps[0], RESULT_NOTE,
         "not tried: pvm-run gave no answer there (%s); install this version of PVM there",
         text_of(verdict, "unprobed"));
    for (size_t i = 1; i < ARRAY_LEN(steps); i++)
        line(verdict, steps[i], RESULT_NOTE, "not tried either");
}

bool verdict_print(const struct verdict *verdict)
{
    if (is(verdict, "step", "known"))
        return line(verdict, "name", RESULT_UNNEEDED, "this computer, or a host named before");
    if (!name_judge(verdict) || !login_judge(verdict) || !daemon_judge(verdict) ||
        !link_judge(verdict))
        return false;
    probe_judge(verdict);
    return true;
}
