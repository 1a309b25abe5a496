/* SPDX-License-Identifier: BSD-3-Clause */
/* Cards in files and in mailboxes. */
#include "run/journal/registry.h"

#include "run/protocol/machine.h"
#include "run/util/tree.h"
#include "wire/holders.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <pvm3.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { BOX_BYTES = 32 + CARD_NAME_BYTES };

/* ---- files ---- */

static const char *top_folder(char path[PATH_BYTES])
{
    const char *home = getenv("HOME");
    str_format(path, PATH_BYTES, "%s/.local/state/pvm/runs", home ? home : "");
    return path;
}

const char *registry_path(const struct card *card, const char *name, const char *ending,
                          char path[PATH_BYTES])
{
    const size_t length = strlen(top_folder(path));
    str_format(path + length, PATH_BYTES - length, "/%s.%016" PRIx64 "/%s%s", card->name, card->id,
               name, ending);
    return path;
}

int registry_make_folder(const struct card *card)
{
    char path[PATH_BYTES];
    if (tree_make(top_folder(path)) < 0)
        return -1;
    return mkdir(registry_path(card, "", "", path), S_IRWXU) == 0 || errno == EEXIST ? 0 : -1;
}

/* Reads the next entry of the form NAME.ID into these two members of |card|. */
static bool next_folder(DIR *top, struct card *card)
{
    for (const struct dirent *entry; top && (entry = readdir(top));) {
        const char *dot = strrchr(entry->d_name, '.');
        if (!dot || strlen(dot) != ID_BYTES)
            continue;
        card->id = strtoull(dot + 1, NULL, 16);
        str_format(card->name, sizeof(card->name), "%.*s", (int)(dot - entry->d_name),
                   entry->d_name);
        if (card->id && card_name_is_valid(card->name))
            return true;
    }
    if (top)
        closedir(top);
    return false;
}

static bool take_card(struct strbuf *bytes, uint64_t id, struct card *card)
{
    const bool is_good = card_read(rd_init(strbuf_text(bytes), bytes->length), card) &&
                         (!id || card->id == id);
    if (!is_good)
        card_fini(card);
    strbuf_fini(bytes);
    return is_good;
}

bool registry_load(const char *name, uint64_t id, struct card *card)
{
    char path[PATH_BYTES];
    struct card each = {0};
    struct strbuf bytes = {0};
    for (DIR *top = id ? NULL : opendir(top_folder(path)); next_folder(top, &each);)
        if (str_equal(each.name, name) && access(registry_path(&each, "card", "", path), F_OK) == 0)
            id = MAX_OF(id, each.id);
    each.id = id;
    str_copy(each.name, sizeof(each.name), name);
    read_file(registry_path(&each, "card", "", path), &bytes);
    return take_card(&bytes, id, card);
}

void registry_save(const struct card *card)
{
    char path[PATH_BYTES], draft[PATH_BYTES];
    struct card old, new = *card;
    struct wr bytes = {0};
    if (registry_load(card->name, card->id, &old)) {
        new.fetched = MAX_OF(card->fetched, MIN_OF(old.fetched, card->results));
        card_fini(&old);
    }
    card_put(&bytes, &new);
    need_memory(!bytes.bad);
    registry_path(card, "card", ".XXXXXX", draft);
    const int fd = registry_make_folder(card) < 0 ? -1 : mkstemp(draft);
    if (fd >= 0) {
        const bool is_written = write_all(fd, bytes.bytes, bytes.length) == 0 && fsync(fd) == 0;
        if (close(fd) < 0 || !is_written ||
            rename(draft, registry_path(card, "card", "", path)) < 0)
            unlink(draft);
    }
    wr_fini(&bytes);
}

void registry_list(struct strbuf *names, bool has_machine)
{
    static char prefix[] = HOLDERS_RUN;
    struct pvmmboxinfo *boxes;
    int count = 0;
    if (has_machine)
        pvm_getmboxinfo(prefix, &count, &boxes);
    for (int i = 0; i < count; i++)
        if (str_has_prefix(boxes[i].mi_name, prefix))
            words_add(names, boxes[i].mi_name + strlen(prefix));
    char path[PATH_BYTES];
    struct card each = {0};
    for (DIR *top = opendir(top_folder(path)); next_folder(top, &each);)
        if (!words_have(names, each.name))
            words_add(names, each.name);
}

/* ---- the virtual machine ---- */

static char *box_of(const char *name, char box[BOX_BYTES])
{
    str_format(box, BOX_BYTES, HOLDERS_RUN "%s", name);
    return box;
}

bool registry_get(const char *name, uint64_t id, struct card *card)
{
    char box[BOX_BYTES];
    struct strbuf bytes = {0};
    if (pvm_recvinfo(box_of(name, box), 0, PvmMboxDefault) > 0)
        batch_unpack(&bytes);
    return take_card(&bytes, id, card);
}

bool registry_put(const struct card *card)
{
    char box[BOX_BYTES];
    struct wr bytes = {0};
    card_put(&bytes, card);
    need_memory(!bytes.bad);
    const int status = pvm_putinfo(box_of(card->name, box), batch_pack(bytes.bytes, bytes.length),
                                   PvmMboxPersistent | PvmMboxOverWritable);
    wr_fini(&bytes);
    return status >= 0;
}

void registry_withdraw(const struct card *card)
{
    char box[BOX_BYTES];
    pvm_delinfo(box_of(card->name, box), 0, PvmMboxDefault);
}

const char *registry_seat(const struct card *card, char entry[ENTRY_BYTES])
{
    str_format(entry, ENTRY_BYTES, "pvm.run.%016" PRIx64 ".controller", card->id);
    return entry;
}

const char *registry_courier(const struct card *card, char entry[ENTRY_BYTES])
{
    str_format(entry, ENTRY_BYTES, "pvm.run.%016" PRIx64 ".courier", card->id);
    return entry;
}

const char *registry_workers(const struct card *card, char entry[ENTRY_BYTES])
{
    str_format(entry, ENTRY_BYTES, "pvm.run.%016" PRIx64 ".workers", card->id);
    return entry;
}

bool registry_own_host(char name[CARD_HOST_BYTES])
{
    struct pvmhostinfo *hosts;
    int count = 0;
    const int own = pvm_tidtohost(pvm_mytid());
    pvm_config(&count, NULL, &hosts);
    for (int i = 0; i < count; i++)
        if (hosts[i].hi_tid == own)
            return str_copy(name, CARD_HOST_BYTES, hosts[i].hi_name) == 0;
    return false;
}

int registry_spawn(const struct card *card, const char *role, const char *host, const char *word)
{
    char id[ID_BYTES];
    char *argv[] = {(char *)role, (char *)card->name, id, (char *)word, NULL};
    int tid = 0;
    str_format(id, sizeof(id), "%" PRIx64, card->id);
    const int status = pvm_spawn(WORKER_PROGRAM, argv, PvmTaskHost | PvmMppFront, (char *)host, 1,
                                 &tid);
    return status < 0 ? status : tid;
}

bool registry_revive(const struct card *card)
{
    bool has_any = false;
    for (size_t i = 0; i < ARRAY_LEN(card->holders); i++)
        if (*card->holders[i])
            has_any |= registry_spawn(card, ROLE_CONTROLLER, card->holders[i], "") > 0;
    return has_any;
}
