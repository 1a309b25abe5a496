/* SPDX-License-Identifier: BSD-3-Clause */
/* The command check: its words, and the order of its output. console/check/check_hosts.h does the
 * work, and console/check/check_text.h words the lines. */
#include "console/commands/cmds.h"

#include "base/each.h"
#include "base/mem.h"
#include "console/commands/syntax.h"
#include "console/check/check_hosts.h"
#include "console/check/check_text.h"
#include "settings/settings.h"

#include <signal.h>
#include <string.h>
#include <unistd.h>

enum { LIMIT_S = 120, LIMIT_MAX_S = 86400 };

struct finding {
    const char *name;
    bool is_open;          /* it may get more records */
    struct strbuf records; /* without the empty lines between them */
};

struct check {
    struct arena arena;
    struct check_plan plan;
    const char **members; /* of the user's virtual machine */
    int member_count;
    struct finding *findings;
    size_t count, capacity;
    struct facts facts;
    bool lacks_memory;
};

static char *keep_text(struct check *check, const char *text)
{
    char *copy = arena_strndup(&check->arena, text, strlen(text));
    check->lacks_memory |= !copy;
    return copy ? copy : "";
}

/* ---- words ---- */

/* Takes the first of |words|, with its options. Returns how many it took, or -1 after a message. */
static int take_word(struct check *check, int count, char **words)
{
    struct check_plan *plan = &check->plan;
    struct strbuf host = {0};
    int64_t seconds;
    if (**words == '-') {
        if (!number_option_read(*words, 1, LIMIT_MAX_S, &seconds))
            return -1;
        plan->limit_s = (int)seconds;
        return 1;
    }
    if (word_is_hostfile(*words)) {
        plan->hostfiles[plan->hostfile_count++] = *words;
        return 1;
    }
    const int taken = host_words_join(&host, count, words);
    check->lacks_memory |= host.failed;
    plan->hosts[plan->host_count++] = keep_text(check, strbuf_text(&host));
    strbuf_fini(&host);
    return taken;
}

/* PVMHOSTFILE has the options of the named hosts, or is itself checked if nothing is named. */
static bool complete_plan(struct check *check, int argc, char **argv)
{
    struct check_plan *plan = &check->plan;
    const char *usual = settings_text(SETTING_PVMHOSTFILE);
    usual = usual && *usual ? keep_text(check, usual) : NULL;
    if (plan->host_count > 0) {
        plan->options_file = usual;
    } else if (plan->hostfile_count == 0 && usual) {
        plan->hostfiles[plan->hostfile_count++] = usual;
    } else if (argc == 1) {
        syntax_explain_missing(command_find(argv[0]));
        return false;
    }
    return true;
}

static bool read_plan(struct check *check, int argc, char **argv)
{
    struct check_plan *plan = &check->plan;
    int taken = 0;
    plan->limit_s = LIMIT_S;
    plan->hostfiles = arena_calloc(&check->arena, (size_t)argc, sizeof(char *));
    plan->hosts = arena_calloc(&check->arena, (size_t)argc, sizeof(char *));
    check->lacks_memory = !plan->hostfiles || !plan->hosts;
    for (int i = 1; i < argc && taken >= 0 && !check->lacks_memory; i += taken)
        taken = take_word(check, argc - i, argv + i);
    return taken >= 0 && !check->lacks_memory && complete_plan(check, argc, argv);
}

/* Notes the hosts of the user's virtual machine. A console that runs only this command then leaves
 * that machine, so that the check neither keeps the machine alive nor ends with it. */
static void list_members(struct check *check, struct console *console)
{
    struct pvmhostinfo *hosts;
    int count;
    if (console->tid <= 0 || pvm_config(&count, NULL, &hosts) < 0)
        return;
    check->members = arena_calloc(&check->arena, (size_t)count, sizeof(*check->members));
    check->lacks_memory |= !check->members;
    for (int i = 0; check->members && i < count; i++)
        check->members[check->member_count++] = keep_text(check, hosts[i].hi_name);
    if (!console->is_interactive) {
        pvm_exit();
        console->tid = 0;
    }
}

/* ---- records ---- */

/* Returns the finding to which the current record belongs, or NULL. */
static struct finding *finding_for_record(struct check *check)
{
    const char *name = facts_text(&check->facts, "host", "");
    const char *step = facts_text(&check->facts, "step", NULL);
    for (size_t i = 0; !step && i < check->count; i++) {
        if (check->findings[i].is_open && str_equal(check->findings[i].name, name))
            return &check->findings[i];
    }
    if (!step)
        return NULL;
    if (mem_grow((void **)&check->findings, &check->capacity, check->count + 1,
                 sizeof(*check->findings)) < 0) {
        check->lacks_memory = true;
        return NULL;
    }
    check->findings[check->count] = (struct finding){.name = keep_text(check, name),
                                                     .is_open = str_equal(step, "added")};
    return &check->findings[check->count++];
}

static void gather_findings(struct check *check, const char *report)
{
    while (facts_next(&check->facts, &report)) {
        struct finding *finding = finding_for_record(check);
        for (size_t i = 0; finding && i < check->facts.count; i++) {
            const struct report_line *line = &check->facts.lines[i];
            strbuf_addf(&finding->records, "%s %.*s\n", line->name, (int)line->length, line->value);
            check->lacks_memory |= finding->records.failed;
        }
    }
}

/* ---- output ---- */

static bool is_member(const struct check *check, const char *name)
{
    for (int i = 0; i < check->member_count; i++) {
        if (str_equal(check->members[i], name))
            return true;
    }
    return false;
}

static const char *carry_refusal(void)
{
    const char *seal = settings_text(SETTING_PVM_SEAL);
    if (!settings_is_on(SETTING_PVM_CARRY))
        return "PVM_CARRY";
    return seal && str_has_prefix(seal, "off") ? "PVM_SEAL" : NULL;
}

/* Returns how many hosts have passed. */
static size_t print_findings(struct check *check)
{
    struct check_text check_text = {.facts = &check->facts, .carry_refusal = carry_refusal()};
    size_t passed = 0;
    ARRAY_EACH(finding, check->findings, check->count)
        check_text.name_width = MAX_OF(check_text.name_width, (int)strlen(finding->name));
    out_list("steps");
    ARRAY_EACH(finding, check->findings, check->count) {
        const char *records = strbuf_text(&finding->records);
        check_text.is_member = is_member(check, finding->name);
        if (facts_next(&check->facts, &records) && check_text_print(&check_text))
            passed++;
    }
    out_list_end();
    return passed;
}

/* Returns true if there was a problem. */
static bool print_problems(struct check *check, const char *report)
{
    bool has_problem = false;
    while (facts_next(&check->facts, &report)) {
        const char *problem = facts_number(&check->facts, "dropped", 0) > 0
                                  ? "these are too many hosts at once; check them in parts"
                                  : facts_text(&check->facts, "problem", NULL);
        if (problem)
            out_say("check: %s\n", problem);
        has_problem |= problem != NULL;
    }
    return has_problem;
}

static int print_results(struct check *check, const char *report)
{
    gather_findings(check, report);
    const size_t passed = print_findings(check);
    const bool has_problem = print_problems(check, report);
    if (check->count > 0)
        out_say("%zu of %zu host%s can join\n", passed, check->count, check->count == 1 ? "" : "s");
    else if (!has_problem)
        out_say("check: no host was tried; name one, or a hostfile that starts one\n");
    return has_problem || passed == 0 || passed < check->count;
}

static int run_check(struct check *check)
{
    struct strbuf report = {0};
    signals_explain_delay(isatty(STDERR_FILENO) ? "pvm: check waits for the hosts\n" : NULL);
    const int interruption = check_hosts_run(&check->plan, &report);
    signals_explain_delay(NULL);
    check->lacks_memory |= report.failed;
    const int status = interruption ? 1 : print_results(check, strbuf_text(&report));
    strbuf_fini(&report);
    if (interruption)
        raise(interruption);
    return status;
}

int command_check(struct console *console, int argc, char **argv)
{
    struct check check = {0};
    int status = 1;
    if (read_plan(&check, argc, argv)) {
        list_members(&check, console);
        status = run_check(&check);
    }
    if (check.lacks_memory)
        out_say("check: no memory\n");
    ARRAY_EACH(finding, check.findings, check.count)
        strbuf_fini(&finding->records);
    mem_free(check.findings);
    facts_fini(&check.facts);
    arena_fini(&check.arena);
    return status || check.lacks_memory;
}
