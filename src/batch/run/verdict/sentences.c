/* SPDX-License-Identifier: BSD-3-Clause */
/* A sentence is a pattern, in which % and a letter stand for one of the words below. */
#include "run/verdict/sentences.h"

#include "run/util/tree.h"
#include "run/verdict/ownership.h"

#include <string.h>

/* F is the file, H the host and D the detail; I is the fact's own detail. Of the remedies, S sends
 * a file from outside, C copies the directory and N renews the copy, P and A waive the rule for the
 * file and for all, W chooses the host's own directory, R brings a result back, and B those in
 * a directory. M gets her software to the host, and ends the sentence; O chooses the host's. */
static const char *const patterns[] = {
    [FAULT_DIFFERS] = "used %F on %H, which differs from yours; %S, or let each host use its own "
                      "with %P",
    [FAULT_CHANGED_SINCE] = "used %F on %H, which differs from yours, but you have changed yours "
                            "since; %S, or let each host use its own with %P",
    [FAULT_UNCOMPARED] = "used %F on %H, which could not be compared with yours; %S, or let each "
                         "host use its own with %P",
    [FAULT_MISSING] = "looked for %F, which you have and %H lacks; %S, or do without it with %P",
    [FAULT_MISSING_SECRET] = "looked for %F, which you have and %H lacks; PVM sends no secret, so "
                             "copy it there yourself, or do without it with %P",
    [FAULT_MISSING_VENV] = "looked for %F of your active venv, which %H lacks; run "
                           "`deactivate` to use that host's Python, or %M",
    [FAULT_MISSING_BESIDE_PROGRAM] = "looked for %F beside a program that runs from PVM's cache on "
                                     "%H; install both there, or keep both in your working "
                                     "directory and use a relative path, or do without it with %P",
    [FAULT_MISSING_FOR_OUTPUT] = "tried to write into %F, which you have and %H lacks; %B",
    [FAULT_LISTING_LACKS] = "listed %F on %H, where it lacks your %D; %S, or let each host use its "
                            "own with %P",
    [FAULT_LISTING_HAS] = "listed %F on %H, where it has %D and yours does not; %S, or let each "
                          "host use its own with %P",
    [FAULT_PACKAGE] = "imported %I on %H, but you have %D; accept the difference with %P, or %M",
    [FAULT_PLUGIN] = "could not load the plug-in %F on %H; do without it with %P, or %M",
    [FAULT_OWN_PLUGIN] = "could not load your plug-in %F on %H; %S, or do without it with %P",
    [FAULT_NOT_COPIED] = "looked for your %F, which was not sent to %H; %C, or do without it with "
                         "%P",
    [FAULT_LISTING_NOT_COPIED] = "listed %F, whose %D was not sent to %H; %C",
    [FAULT_LEFT_OUT] = "looked for %F on %H, whose copy leaves out %D; in .pvmignore, the line !%D "
                       "sends it, and the line %D says that it is not needed",
    [FAULT_LEFT_OUT_VENV] = "looked for %F on %H, whose copy leaves out your active venv; run "
                            "`deactivate` and let the command build its own, as `uv run` does, "
                            "put the line %D into .pvmignore to use that host's Python, or %M",
    [FAULT_LEFT_OUT_SECRET] = "looked for %F on %H, whose copy leaves out secrets; in .pvmignore, "
                              "the line !%D sends it, and the line %D says that it is not needed",
    [FAULT_CANNOT_BE_COPIED] = "looked for your %F, which the copy on %H lacks; unless it was "
                               "removed there, as by a cleaner, it is a socket, a pipe, an "
                               "unreadable file, a key for ssh, or in your home behind a link, "
                               "which PVM does not copy; do without it with %P",
    [FAULT_NEWER_THAN_COPY] = "looked for your %F, which is newer than the copy on %H; %N, or do "
                              "without it with %P",
    [FAULT_ONLY_ON_HOST] = "looked for %F, which only the directory of that name on %H has, but "
                           "ran in a copy of yours; work in that host's own with %W, or put the "
                           "line %F into .pvmignore",
    [FAULT_GAP] = "could not be watched on %H, because %I; to run unwatched, use %A",
    [FAULT_UNWATCHABLE] = "could not be watched on %H, because %I; to run unwatched, use %A",
    [FAULT_SHARED] = "has shared a file between hosts: %I",
    [FAULT_WRITTEN] = "wrote %F on %H, where it stays; %R, or leave it there with %P",
    [FAULT_REMOVED] = "removed %F on %H, but yours is still there; if that is intended, use %P",
    [FAULT_MAY_LACK] = "%H lacks your %D; if that has caused the failure, %M",
    [FAULT_MAY_MISS_OWN] = "programs on %H saw your /usr in place of its own; if they need "
                           "software that only that host has, pass %O"};

/* Relative in and beside the copy, and else from ~ below her home. */
static void name_file(const struct brief *brief, const struct fact *fact, char name[PATH_BYTES])
{
    const char *inside = path_below(fact->path, strbuf_text(&brief->directory));
    const char *in_home = path_below(fact->path, strbuf_text(&brief->home));
    if (inside && fact->flags & FACT_IS_INSIDE)
        str_copy(name, PATH_BYTES, *inside ? inside : ".");
    else if (fact->flags & FACT_IS_BARE)
        path_from(brief->directory.text, fact->path, name);
    else if (in_home)
        path_format(name, "~%s%s", *in_home ? "/" : "", in_home);
    else
        str_copy(name, PATH_BYTES, fact->path);
}

/* |keyword| is Python's. The ~ of a name stays outside the quotes of a shell. */
static void add_option(const struct brief *brief, const char *option, const char *keyword,
                       const char *value, struct strbuf *text)
{
    const int bare = str_has_prefix(value, "~/") ? 2 : 0;
    if (brief->work == WORK_CALLS)
        text_addf(text, "%s=[\"%s\"]", keyword, value);
    else if (strpbrk(value + bare, " \t\"$&()*;<>?[\\`{|"))
        text_addf(text, "%s %.*s'%s'", option, bare, value, value + bare);
    else
        text_addf(text, "%s %s", option, value);
}

static const char *same_path_remedy(const struct brief *brief)
{
    return brief->work == WORK_CALLS ? "use a relative path, or same_path=True"
                                     : "use a relative path, or --same-path";
}

static const char *copy_remedy(const struct brief *brief)
{
    if (!brief_has_in_project(brief, brief->directory.text))
        return "PVM does not copy your home, so work in a directory below it";
    return brief->work == WORK_CALLS ? "send your directory with copy_folder=True"
                                     : "send your directory with --copy-folder";
}

static void add_software_remedy(const struct brief *brief, const struct accusation *accusation,
                                struct strbuf *text)
{
    const struct fact *software = accusation->software;
    const bool is_python = brief->work == WORK_CALLS;
    if (software && !*software->detail) {
        text_addf(text, "use your software with %s",
                  is_python ? "software=\"mine\"" : "--software mine");
        return;
    }
    if (software && accusation->is_of_environment && !(software->flags & FACT_HAS_SHIPMENT))
        text_addf(text, "send your environment with %s", is_python ? "ship=True" : "--ship");
    else
        text_addf(text, "install the same there");
    if (software)
        text_addf(text, ". That host cannot use your software, because %s", software->detail);
}

static void add_remedy(const struct brief *brief, const struct fact *fact, char letter,
                       const char *file, struct strbuf *text)
{
    const bool is_python = brief->work == WORK_CALLS;
    const bool can_return = brief->work == WORK_JOBS && !(fact->flags & FACT_CANNOT_RETURN);
    char package[PATH_BYTES], pattern[PATH_BYTES];
    if (strchr("SRB", letter) && brief_has_in_project(brief, fact->path)) {
        text_addf(text, "%s", same_path_remedy(brief));
    } else if (letter == 'C' && (brief_has_in_project(brief, fact->path) || *file == '.')) {
        text_addf(text, "%s", copy_remedy(brief));
    } else if (strchr("SC", letter)) {
        text_addf(text, "send yours with ");
        add_option(brief, "--read-only", "read_only", file, text);
    } else if (letter == 'R' && can_return) {
        text_addf(text, "write it below your working directory, bring it back with ");
        add_option(brief, "--return", "", file, text);
    } else if (letter == 'B' && can_return) {
        text_addf(text, "write below your working directory, or bring the files back with ");
        add_option(brief, "--return", "", path_format(pattern, "%s/*", file), text);
    } else if (letter == 'B') {
        text_addf(text, "write below your working directory");
    } else if (letter == 'R') {
        text_addf(text, "write it below your working directory");
    } else if (letter == 'N') {
        text_addf(text,
                  is_python ? "call sync_folder() first" : "use a run of its own for each step");
    } else if (letter == 'O') {
        text_addf(text, is_python ? "software=\"host\"" : "--software host");
    } else if (letter == 'W') {
        text_addf(text, brief->work == WORK_JOBS ? "--workdir ." : "wd= in the host's line");
    } else if (letter == 'P' && fact->kind == FACT_PACKAGE) {
        path_format(package, "%.*s", (int)strcspn(fact->detail, " "), fact->detail);
        add_option(brief, "--per-host", "per_host", package, text);
    } else {
        add_option(brief, "--per-host", "per_host", letter == 'A' ? "*" : file, text);
    }
}

void sentence_write(const struct brief *brief, const struct accusation *accusation,
                    struct strbuf *text)
{
    const struct fact *fact = accusation->fact;
    char file[PATH_BYTES];
    name_file(brief, fact, file);
    const char *const words[] = {file, accusation->host, accusation->detail, fact->detail};
    static const char letters[] = "FHDI";
    for (const char *at = patterns[accusation->fault]; *at; at++) {
        const char *word = *at == '%' ? strchr(letters, at[1]) : nullptr;
        if (*at != '%')
            text_add(text, at, 1);
        else if (word)
            text_addf(text, "%s", words[word - letters]);
        else if (at[1] == 'M')
            add_software_remedy(brief, accusation, text);
        else
            add_remedy(brief, fact, at[1], file, text);
        if (*at == '%')
            at++;
    }
}
