/* SPDX-License-Identifier: BSD-3-Clause */
/* Reads single facts from reports and mailboxes. */
#include "run/protocol/ask.h"

#include "base/each.h"
#include "base/report.h"
#include "run/util/folder.h"

#include <pvm3.h>
#include <stdlib.h>
#include <string.h>

#pragma weak pvm_inquire /* the console also starts with the original's library */

bool machine_ask(const char *topic, bool own, const char *field, struct strbuf *value)
{
    struct report_line line;
    char *report;
    text_cut(value, 0);
    if (pvm_inquire((char *)topic, own ? pvm_tidtohost(pvm_mytid()) : 0, 0, &report) < 0)
        return false;
    for (const char *at = report; report_next(&at, &line);) {
        const int quote = line.length >= 2 && *line.value == '"' ? 1 : 0; /* bytes on each side */
        if (str_equal(line.name, field))
            text_addf(value, " %.*s ", (int)line.length - 2 * quote, line.value + quote);
    }
    return value->length > 0;
}

bool machine_lists(const char *topic, const char *field, const char *word, bool fallback)
{
    struct strbuf value = {0}, wanted = {0};
    bool is_listed = fallback;
    text_addf(&wanted, " %s ", word);
    if (machine_ask(topic, true, field, &value))
        is_listed = strstr(value.text, wanted.text);
    strbuf_fini(&value);
    strbuf_fini(&wanted);
    return is_listed;
}

void machine_list_boxes(const char *prefix, struct strbuf *names)
{
    struct pvmmboxinfo *boxes;
    int count = 0;
    pvm_getmboxinfo((char *)prefix, &count, &boxes);
    ARRAY_EACH(each, boxes, count)
        if (str_has_prefix(each->mi_name, prefix))
            words_add(names, each->mi_name + strlen(prefix));
}

bool machine_has_entry(const char *box)
{
    int count = 0;
    return pvm_getmboxinfo((char *)box, &count, NULL) == 0 && count > 0;
}

/* Returns the mark that |path| has on |host| until the next question, or "" if it is missing or the
 * host does not answer. A relative path begins in the host's home. */
static const char *ask_mark(int host, const char *path)
{
    char topic[PATH_BYTES], *mark;
    return pvm_inquire(path_format(topic, "folder %s", path), host, 0, &mark) < 0 ? "" : mark;
}

/* The daemon does not tell on which file system a proof lies, so one in the home is of no use. */
static bool is_proved(int host, const char *folder, const char *name)
{
    char proof[FOLDER_PROOF_BYTES], path[PATH_BYTES];
    const bool is_found = folder_proof_make(folder, proof) && *proof != '/' &&
                          *ask_mark(host, path_format(path, "%s/%s", name, proof));
    folder_proof_remove(folder, proof);
    return is_found;
}

enum sharing { APART, LOOKS_ALIKE, SHARED };

/* |names| are those that the host may have for our |folder|. */
static enum sharing ask_host(int host, const char *folder, const struct strbuf *names)
{
    char mark[FOLDER_MARK_BYTES];
    enum sharing sharing = APART;
    if (host == pvm_tidtohost(pvm_mytid()))
        return SHARED;
    folder_mark(folder, mark);
    if (!*mark || !pvm_inquire)
        return APART;
    const int auto_error = pvm_setopt(PvmAutoErr, 0);
    WORDS_EACH(name, names) {
        const char *theirs = ask_mark(host, name);
        if (!*theirs || folder_marks_differ(mark, theirs))
            continue;
        const bool needs_proof = folder_mark_needs_proof(mark) || folder_mark_needs_proof(theirs);
        sharing = !needs_proof || is_proved(host, folder, name) ? SHARED : LOOKS_ALIKE;
        break;
    }
    pvm_setopt(PvmAutoErr, auto_error);
    return sharing;
}

bool machine_host_shares(int host, const struct strbuf *names)
{
    return ask_host(host, strbuf_text(names), names) == SHARED;
}

bool machine_host_shares_home(int host)
{
    struct strbuf names = {0};
    const char *home = getenv("HOME");
    words_add(&names, ".");
    const bool is_shared = home && ask_host(host, home, &names) == SHARED;
    strbuf_fini(&names);
    return is_shared;
}

void machine_mark_folder(int host, char mark[FOLDER_MARK_BYTES])
{
    struct strbuf names = {0};
    struct pvmhostinfo *hosts;
    int count = 0;
    folder_mark(".", mark);
    if (!folder_mark_needs_proof(mark) || pvm_config(&count, NULL, &hosts) < 0 ||
        folder_list(&names) < 0)
        return;
    ARRAY_EACH(each, hosts, count)
        if ((!host || host == each->hi_tid) && ask_host(each->hi_tid, ".", &names) == LOOKS_ALIKE)
            str_copy(mark, FOLDER_MARK_BYTES, FOLDER_MARK_APART);
    strbuf_fini(&names);
}
