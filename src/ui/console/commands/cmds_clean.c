/* SPDX-License-Identifier: BSD-3-Clause */
/* The command clean: pvm-run does the work (runs/verbs/survey.h), and this prints its report. */
#include "console/commands/cmds.h"

#include "base/hash.h"
#include "base/json.h"
#include "base/map.h"
#include "base/program.h"
#include "base/word_list.h"
#include "jobs/stored_run.h"
#include "runs/clean/sweep.h"
#include "runs/verbs/survey.h"
#include "system/file.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define BYTES_PER_MB 1e6

/* A file or folder of the report; the host "" is this computer. */
struct thing {
    const char *host, *login, *words[SWEEP_WORDS];
    uint64_t bytes;
};

/* Points to the letter of an option -H or -S, also behind the flag -n as in -nH; else NULL. */
static const char *hosts_letter(const char *word)
{
    const char *letter = *word == '-' ? word + 1 + strspn(word + 1, "n") : "";
    return *letter == 'H' || *letter == 'S' ? letter : NULL;
}

int survey_run(const struct console *console, const char *mode, int *argc, char **argv,
               struct strbuf *report)
{
    struct word_list words = {0};
    int kept = 1, status = word_list_add_all(&words, (char *[]){HELPER_ROLE, (char *)mode}, 2);
    for (int i = 1; i < *argc; i++) {
        const char *letter = hosts_letter(argv[i]);
        if (!letter || (kept > 2 && str_equal(argv[2], "add"))) { /* inputs may look like options */
            char *word = argv[i]; /* swapped, not overwritten: the caller frees all words */
            argv[i] = argv[kept];
            argv[kept++] = word;
            continue;
        }
        const char option[] = {'-', *letter, '\0'};
        const char *value = letter + 1;
        if (!*value && i + 1 < *argc)
            value = argv[++i];
        if (!*value) {
            out_refuse("%s: %s needs hosts; write `-H FILE` or `-S A,B`", argv[0], option);
            word_list_fini(&words);
            return SURVEY_REFUSED;
        }
        status |= word_list_add(&words, option);
        status |= word_list_add(&words, value);
    }
    *argc = kept;
    fflush(stdout);
    if (status < 0)
        out_refuse("no memory; close other programs");
    else if (report || words.count > 2)
        status = helper_run(console, words.count, words.words, report);
    word_list_fini(&words);
    return status < 0 ? SURVEY_REFUSED : status != 0;
}

static bool read_thing(struct rd *in, struct thing *thing)
{
    thing->host = stored_run_read_word(in);
    thing->login = stored_run_read_word(in);
    for (size_t i = 0; i < SWEEP_WORDS; i++)
        thing->words[i] = stored_run_read_word(in);
    thing->bytes = rd_ok(in) ? strtoull(thing->words[SWEEP_BYTES], NULL, 10) : 0;
    return rd_ok(in);
}

/* Frees |raw|. A file's name must not steer the terminal. */
static void print_line(struct strbuf *raw)
{
    struct strbuf safe = {0};
    run_text_escape(&safe, strbuf_text(raw), false);
    out_head("%s\n", strbuf_text(&safe));
    strbuf_fini(raw);
    strbuf_fini(&safe);
}

static void add_quoted(struct strbuf *command, const char *word)
{
    const char *quote = *word && !strpbrk(word, " \t\n\"'`$&|;<>()[]{}*?!#~\\") ? "" : "'";
    strbuf_addf(command, "%s", quote);
    for (; *word; word++)
        strbuf_addf(command, *word == '\'' ? "'\\%c'" : "%c", *word);
    strbuf_addf(command, "%s", quote);
}

/* The command makes a new folder, so that it replaces no file. */
static void add_fetch(struct strbuf *command, const struct thing *thing)
{
    struct strbuf pack = {0}, folder = {0};
    add_quoted(&folder, program_last_name(thing->words[SWEEP_PATH]));
    strbuf_addf(&pack, "tar -cf - -C ");
    add_quoted(&pack, thing->words[SWEEP_RESULTS]);
    strbuf_addf(&pack, " .");
    strbuf_addf(command, "mkdir %s && ", strbuf_text(&folder));
    if (*thing->host) {
        strbuf_addf(command, "%s%s ", strchr(thing->login, ' ') ? "" : "ssh ", thing->login);
        add_quoted(command, strbuf_text(&pack));
    } else {
        strbuf_addf(command, "%s", strbuf_text(&pack));
    }
    strbuf_addf(command, " | tar -xf - -C %s", strbuf_text(&folder));
    strbuf_fini(&pack);
    strbuf_fini(&folder);
}

static void print_thing(const struct thing *thing)
{
    const char *const *words = thing->words, *reason = words[SWEEP_REASON];
    struct strbuf line = {0}, fetch = {0};
    if (*words[SWEEP_RESULTS])
        add_fetch(&fetch, thing);
    if (out_is_json())
        json_addf(out_json(),
                  "{host:%s state:%s kind:%s bytes:%" PRIu64
                  " path:%s reason:%s owner:%s fetch:%s}",
                  thing->host, words[SWEEP_STATE], words[SWEEP_KIND], thing->bytes,
                  words[SWEEP_PATH], reason, words[SWEEP_OWNER], strbuf_text(&fetch));
    strbuf_addf(&line, "%-8s %-7s %7.1f  %s%s%s%s%s%s", words[SWEEP_STATE], words[SWEEP_KIND],
                (double)thing->bytes / BYTES_PER_MB, thing->host, *thing->host ? ":" : "",
                words[SWEEP_PATH], *reason ? " (" : "", reason, *reason ? ")" : "");
    print_line(&line);
    if (fetch.length > 0) {
        strbuf_addf(&line, "    to fetch them: %s", fetch.text);
        print_line(&line);
    }
    strbuf_fini(&fetch);
}

/* ---- sums ---- */

struct project {
    const char *path;
    uint64_t freed_bytes, kept_bytes, backup_bytes;
};

static bool is_freed(const struct thing *thing, bool is_dry)
{
    return str_equal(thing->words[SWEEP_STATE], is_dry ? SWEEP_UNUSED : SWEEP_REMOVED);
}

static bool is_software(const struct thing *thing)
{
    return str_equal(thing->words[SWEEP_KIND], "program") ||
           str_equal(thing->words[SWEEP_KIND], "python");
}

/* A program or environment belongs to the deepest project in which it lies, or else to itself. */
static const char *project_of(const struct thing *thing, struct rd report)
{
    const char *owner = thing->words[SWEEP_OWNER], *project = "";
    for (struct thing other; is_software(thing) && read_thing(&report, &other);) {
        const char *path = other.words[SWEEP_OWNER];
        if (!is_software(&other) && strlen(path) > strlen(project) && path_lies_in(owner, path))
            project = path;
    }
    return *project ? project : owner;
}

static void print_projects(struct rd report, bool is_dry)
{
    struct map projects = {0};
    struct rd in = report;
    bool has_backups = false;
    for (struct thing thing; read_thing(&in, &thing);) {
        const char *path = project_of(&thing, report);
        struct project *project = map_make(&projects, hash_text(HASH_BEGIN, path),
                                           sizeof(*project));
        if (!project)
            break;
        project->path = *path ? path : "(none)";
        if (is_freed(&thing, is_dry))
            project->freed_bytes += thing.bytes;
        else if (str_equal(thing.words[SWEEP_KIND], SWEEP_BACKUP))
            project->backup_bytes += thing.bytes;
        else
            project->kept_bytes += thing.bytes;
    }
    out_head("\n%9s %9s %10s  %s\n", is_dry ? "UNUSED MB" : "FREED MB", "KEPT MB", "BACKUP MB",
             "PROJECT");
    MAP_EACH(const struct project, project, &projects) {
        struct strbuf line = {0};
        strbuf_addf(&line, "%9.1f %9.1f %10.1f  %s", (double)project->freed_bytes / BYTES_PER_MB,
                    (double)project->kept_bytes / BYTES_PER_MB,
                    (double)project->backup_bytes / BYTES_PER_MB, project->path);
        print_line(&line);
        has_backups |= project->backup_bytes > 0;
    }
    if (has_backups)
        out_head("`pvm clean --backups` frees the backups of the current project, and of those "
                 "whose path is gone\n");
    map_free_values(&projects);
}

static unsigned read_flags(int argc, char **argv)
{
    unsigned flags = 0;
    for (int i = 1; i < argc; i++) {
        if (str_has_prefix(argv[i], "-n") || str_equal(argv[i], "--dry-run"))
            flags |= SWEEP_DRY;
        else if (str_equal(argv[i], "--force"))
            flags |= SWEEP_FORCE;
        else if (str_equal(argv[i], "--backups"))
            flags |= SWEEP_BACKUPS;
    }
    return flags;
}

int command_clean(struct console *console, int argc, char **argv)
{
    const unsigned flags = read_flags(argc, argv);
    const bool is_dry = (flags & SWEEP_DRY) != 0;
    char mode[32];
    struct strbuf report = {0};
    uint64_t freed_bytes = 0;
    str_format(mode, sizeof(mode), SURVEY_CLEAN "%u", flags);
    int status = survey_run(console, mode, &argc, argv, &report);
    if (status == SURVEY_REFUSED)
        return 1;
    struct rd in = rd_init(strbuf_text(&report), report.length);
    if (report.length > 0)
        out_head("%-8s %-7s %7s  %s\n", "STATE", "KIND", "MB", "PATH");
    out_list("files");
    for (struct thing thing; read_thing(&in, &thing);) {
        print_thing(&thing);
        if (is_freed(&thing, is_dry))
            freed_bytes += thing.bytes;
        else if (str_equal(thing.words[SWEEP_STATE], SWEEP_FAILED))
            status = 1;
    }
    out_list_end();
    if (out_is_json())
        json_addf(out_json(), "bytes:%" PRIu64, freed_bytes);
    if (report.length > 0) {
        print_projects(rd_init(report.text, report.length), is_dry);
        out_head("%.1f MB %s\n", (double)freed_bytes / BYTES_PER_MB,
                 is_dry ? "would be freed" : "freed");
    } else if (status == 0) {
        out_head("nothing to remove\n");
    }
    strbuf_fini(&report);
    return status;
}
