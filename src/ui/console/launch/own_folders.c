/* SPDX-License-Identifier: BSD-3-Clause */
/* Asks first without an inventory, so the folder is listed only for a host that has its own. */
#include "console/launch/own_folders.h"

#include "base/folder_service.h"
#include "console/common/inquire.h"
#include "console/common/out.h"
#include "run/protocol/ask.h"
#include "run/util/text.h"
#include "system/folder_mark.h"
#include "wire/reason.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* Returns the sentence of |host|, or "". |topic| gets the inventory when a host first needs it. */
static const char *compare_host(const struct owned *owned, int host, struct strbuf *topic)
{
    char folder[SPAWN_WHERE_BYTES_MAX], mark[FOLDER_MARK_BYTES];
    struct strbuf question = {0};
    if (topic->length > 0)
        return inquire_quietly(topic->text, host);
    if (!getcwd(folder, sizeof(folder)))
        return "";
    machine_mark_folder(host, mark);
    text_addf(topic, "folder %s" FOLDER_SEPARATOR "%s" FOLDER_SEPARATOR, folder, mark);
    static char brief[256]; /* the next inquiry replaces an answer */
    str_copy(brief, sizeof(brief), inquire_quietly(topic->text, host));
    text_addf(&question, "folder-code %s" FOLDER_SEPARATOR "%s", folder, mark);
    const uint64_t code = *brief ? strtoul(inquire_quietly(question.text, host), NULL, 10) : 0;
    strbuf_fini(&question);
    if (code != REASON_FOLDER_NOT_COMPARED) {
        text_cut(topic, 0);
        return brief;
    }
    text_addf(&question, "inventory %s", folder);
    for (char **word = owned->launch->parts->argv; *word; word++)
        text_addf(&question, FOLDER_SEPARATOR "%s", *word);
    text_addf(topic, "%s", inquire_quietly(question.text, pvm_tidtohost(owned->console->tid)));
    strbuf_fini(&question);
    const char *text = inquire_quietly(topic->text, host);
    return *text ? text
                 : "tasks run in the host's own folder of this name, and the files that they "
                   "write stay there; the comparison with your folder took too long";
}

/* Neighbours in the line share their sentence if that is the same. */
void own_folders_compare(const struct owned *owned, struct launch *launch)
{
    struct strbuf topic = {0}, line = {0}, last = {0};
    if (getenv(FOLDER_VARIABLE))
        launch->compared_count = launch->used_hosts.count;
    while (launch->compared_count < launch->used_hosts.count && !owned->is_halted) {
        const int host = (int)launch->used_hosts.entries[launch->compared_count++].key;
        if (host == pvm_tidtohost(owned->console->tid))
            continue;
        const char *text = compare_host(owned, host, &topic);
        if (!*text)
            continue;
        if (line.length > 0)
            text_addf(&line, str_equal(text, last.text) ? ", " : ": %s. ", last.text);
        text_cut(&last, 0);
        text_addf(&last, "%s", text);
        text_addf(&line, "%s", notice_host_name(owned->console, host));
    }
    if (line.length > 0)
        out_explain("%s: %s. Use --copy-folder if they read or write files", line.text, last.text);
    strbuf_fini(&topic);
    strbuf_fini(&line);
    strbuf_fini(&last);
}
