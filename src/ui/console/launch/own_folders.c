/* SPDX-License-Identifier: BSD-3-Clause */
/* Asks first without an inventory, so that a shared folder is never listed. */
#include "console/launch/own_folders.h"

#include "console/common/inquire.h"
#include "console/common/out.h"
#include "run/util/text.h"
#include "system/folder_mark.h"
#include "wire/tid.h"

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
    folder_mark(".", mark);
    text_addf(topic, "folder %s" FOLDER_SEPARATOR "%s" FOLDER_SEPARATOR, folder, mark);
    if (!*inquire_quietly(topic->text, host)) {
        text_cut(topic, 0);
        return "";
    }
    text_addf(&question, "inventory %s", folder);
    for (char **word = owned->launch->argv; *word; word++)
        text_addf(&question, FOLDER_SEPARATOR "%s", *word);
    text_addf(topic, "%s", inquire_quietly(question.text, pvm_tidtohost(owned->console->tid)));
    strbuf_fini(&question);
    const char *text = inquire_quietly(topic->text, host);
    return *text ? text
                 : "tasks run in the host's own folder of this name, and the files that they "
                   "write stay there; the comparison with your folder took too long";
}

static void tell_hosts(struct strbuf *hosts, struct strbuf *text)
{
    if (hosts->length > 0)
        out_explain("%s: %s", hosts->text, text->text);
    strbuf_fini(hosts);
    strbuf_fini(text);
}

/* Hosts with the same sentence share a line. */
void own_folders_compare(const struct owned *owned, struct map *compared)
{
    struct strbuf topic = {0}, hosts = {0}, told = {0};
    for (size_t i = 0; i < owned->hosts.count && !owned->is_halted; i++) {
        const uint32_t key = (uint32_t)owned->hosts.entries[i].key;
        const int host = (int)(key | TID_DAEMON);
        if (key == ((uint32_t)owned->console->tid & TID_HOST) || map_get(compared, key) ||
            map_put_flags(compared, key, 1) < 0)
            continue;
        const char *text = compare_host(owned, host, &topic);
        if (!*text)
            continue;
        if (!str_equal(text, strbuf_text(&told))) {
            tell_hosts(&hosts, &told);
            text_addf(&told, "%s", text);
        }
        text_addf(&hosts, "%s%s", hosts.length > 0 ? ", " : "",
                  notice_host_name(owned->console, host));
    }
    tell_hosts(&hosts, &told);
    strbuf_fini(&topic);
}
