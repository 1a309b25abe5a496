/* SPDX-License-Identifier: BSD-3-Clause */
/* Reads single facts from reports and mailboxes. */
#include "run/protocol/ask.h"

#include "base/each.h"
#include "base/report.h"
#include "run/util/folder.h"

#include <pvm3.h>
#include <string.h>
#include <unistd.h>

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

/* Returns 1 if |host| has |path| with this |mark|, 0 if it has not, and -1 without an answer. A
 * relative path begins in the host's home. */
static int find_marked(int host, const char *path, const char *mark)
{
    char topic[PATH_BYTES], *report;
    path_format(topic, "folder %s" FOLDER_SEPARATOR "%s" FOLDER_SEPARATOR, path, mark);
    if (pvm_inquire(topic, host, 0, &report) < 0)
        return -1;
    return *report ? 0 : 1;
}

static bool has_lookalike(int host, const struct strbuf *names, const char *mark, const char *proof)
{
    char path[PATH_BYTES];
    WORDS_EACH(name, names)
        if (find_marked(host, name, mark) == 1)
            return find_marked(host, path_format(path, "%s/%s", name, proof), "") == 0;
    return false;
}

void machine_mark_folder(int host, char mark[FOLDER_MARK_BYTES])
{
    char proof[PATH_BYTES];
    struct strbuf names = {0};
    struct pvmhostinfo *hosts;
    int count = 0;
    folder_mark(".", mark);
    if (!folder_mark_needs_proof(mark) || !pvm_inquire || pvm_config(&count, NULL, &hosts) < 0 ||
        count < 2 || !folder_proof_make(".", proof, sizeof(proof)))
        return;
    const int auto_error = pvm_setopt(PvmAutoErr, 0);
    folder_list(&names);
    ARRAY_EACH(each, hosts, count)
        if ((!host || host == each->hi_tid) && has_lookalike(each->hi_tid, &names, mark, proof))
            str_copy(mark, FOLDER_MARK_BYTES, FOLDER_MARK_APART);
    pvm_setopt(PvmAutoErr, auto_error);
    unlink(proof);
    strbuf_fini(&names);
}
