/* SPDX-License-Identifier: BSD-3-Clause */
/* Asks first without an inventory, so that a shared folder is never listed. */
#include "console/launch/own_folders.h"

#include "base/hash.h"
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

struct finding {
    struct strbuf hosts, text;
};

struct comparison {
    const struct owned *owned;
    struct map *compared;
    struct map findings; /* by the hash of the text */
    struct strbuf topic;
};

static void add_host(struct comparison *comparison, uint32_t tid)
{
    const struct console *console = comparison->owned->console;
    const int host = (int)((tid & TID_HOST) | TID_DAEMON);
    if (!set_add(comparison->compared, tid & TID_HOST) || comparison->owned->is_halted ||
        (tid & TID_HOST) == ((uint32_t)console->tid & TID_HOST))
        return;
    const char *text = compare_host(comparison->owned, host, &comparison->topic);
    if (!*text)
        return;
    struct finding *finding = entry_make(&comparison->findings, hash_text(HASH_BEGIN, text),
                                         sizeof(*finding));
    text_fail(&finding->text, "%s", text);
    text_addf(&finding->hosts, "%s%s", finding->hosts.length > 0 ? ", " : "",
              notice_host_name(console, host));
}

/* The hosts of the first tasks share one line, also if some have not reported yet. */
void own_folders_compare(const struct owned *owned, struct map *compared)
{
    struct comparison comparison = {owned, .compared = compared};
    struct strbuf line = {0};
    for (int i = compared->count > 0 ? owned->count : 0; i < owned->count; i++)
        add_host(&comparison, (uint32_t)owned->first_tids[i]);
    for (size_t i = 0; i < owned->hosts.count; i++)
        add_host(&comparison, (uint32_t)owned->hosts.entries[i].key);
    for (size_t i = 0; i < comparison.findings.count; i++) {
        struct finding *finding = comparison.findings.entries[i].value;
        text_addf(&line, "%s: %s. ", finding->hosts.text, finding->text.text);
        strbuf_fini(&finding->hosts);
        strbuf_fini(&finding->text);
    }
    if (line.length > 0)
        out_explain("%sSo tasks may read other files than yours, and the files that they write do "
                    "not come back; if they use files, give --copy-folder",
                    line.text);
    map_free_values(&comparison.findings);
    strbuf_fini(&comparison.topic);
    strbuf_fini(&line);
}
