/* SPDX-License-Identifier: BSD-3-Clause */
/* Locators in files and in mailboxes. */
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

enum { BOX_BYTES = 32 + LOCATOR_NAME_BYTES };

/* ---- files ---- */

static const char *top_folder(char path[PATH_BYTES])
{
    const char *home = getenv("HOME");
    str_format(path, PATH_BYTES, "%s/.local/state/pvm/runs", home ? home : "");
    return path;
}

const char *registry_path(const struct locator *locator, const char *name, const char *ending,
                          char path[PATH_BYTES])
{
    const size_t length = strlen(top_folder(path));
    str_format(path + length, PATH_BYTES - length, "/%s.%016" PRIx64 "/%s%s", locator->name,
               locator->id, name, ending);
    return path;
}

int registry_make_folder(const struct locator *locator)
{
    char path[PATH_BYTES];
    if (tree_make(top_folder(path)) < 0)
        return -1;
    return mkdir(registry_path(locator, "", "", path), S_IRWXU) == 0 || errno == EEXIST ? 0 : -1;
}

/* Reads the next entry of the form NAME.ID into these two members of |locator|. */
static bool next_folder(DIR *top, struct locator *locator)
{
    for (const struct dirent *entry; top && (entry = readdir(top));) {
        const char *dot = strrchr(entry->d_name, '.');
        if (!dot || strlen(dot) != ID_BYTES)
            continue;
        locator->id = strtoull(dot + 1, NULL, 16);
        str_format(locator->name, sizeof(locator->name), "%.*s", (int)(dot - entry->d_name),
                   entry->d_name);
        if (locator->id && locator_name_is_valid(locator->name))
            return true;
    }
    if (top)
        closedir(top);
    return false;
}

static bool take_locator(struct strbuf *bytes, uint64_t id, struct locator *locator)
{
    const bool is_good = locator_read(rd_init(strbuf_text(bytes), bytes->length), locator) &&
                         (!id || locator->id == id);
    if (!is_good)
        locator_fini(locator);
    strbuf_fini(bytes);
    return is_good;
}

bool registry_load(const char *name, uint64_t id, struct locator *locator)
{
    char path[PATH_BYTES];
    struct locator each = {0};
    struct strbuf bytes = {0};
    for (DIR *top = id ? NULL : opendir(top_folder(path)); next_folder(top, &each);)
        if (str_equal(each.name, name) && access(registry_path(&each, "card", "", path), F_OK) == 0)
            id = MAX_OF(id, each.id);
    each.id = id;
    str_copy(each.name, sizeof(each.name), name);
    read_file(registry_path(&each, "card", "", path), &bytes);
    return take_locator(&bytes, id, locator);
}

void registry_save(const struct locator *locator)
{
    char path[PATH_BYTES], draft[PATH_BYTES];
    struct locator old, new = *locator;
    struct wr bytes = {0};
    if (registry_load(locator->name, locator->id, &old)) {
        new.fetched = MAX_OF(locator->fetched, MIN_OF(old.fetched, locator->results));
        locator_fini(&old);
    }
    locator_put(&bytes, &new);
    need_memory(!bytes.bad);
    registry_path(locator, "card", ".XXXXXX", draft);
    const int fd = registry_make_folder(locator) < 0 ? -1 : mkstemp(draft);
    if (fd >= 0) {
        const bool is_written = write_all(fd, bytes.bytes, bytes.length) == 0 && fsync(fd) == 0;
        if (close(fd) < 0 || !is_written ||
            rename(draft, registry_path(locator, "card", "", path)) < 0)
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
    struct locator each = {0};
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

bool registry_get(const char *name, uint64_t id, struct locator *locator)
{
    char box[BOX_BYTES];
    struct strbuf bytes = {0};
    if (pvm_recvinfo(box_of(name, box), 0, PvmMboxDefault) > 0)
        batch_unpack(&bytes);
    return take_locator(&bytes, id, locator);
}

bool registry_put(const struct locator *locator)
{
    char box[BOX_BYTES];
    struct wr bytes = {0};
    locator_put(&bytes, locator);
    need_memory(!bytes.bad);
    const int status = pvm_putinfo(box_of(locator->name, box),
                                   batch_pack(bytes.bytes, bytes.length),
                                   PvmMboxPersistent | PvmMboxOverWritable);
    wr_fini(&bytes);
    return status >= 0;
}

void registry_withdraw(const struct locator *locator)
{
    char box[BOX_BYTES];
    pvm_delinfo(box_of(locator->name, box), 0, PvmMboxDefault);
}

const char *registry_lock(const struct locator *locator, char entry[ENTRY_BYTES])
{
    str_format(entry, ENTRY_BYTES, "pvm.run.%016" PRIx64 ".controller", locator->id);
    return entry;
}

const char *registry_fetcher(const struct locator *locator, char entry[ENTRY_BYTES])
{
    str_format(entry, ENTRY_BYTES, "pvm.run.%016" PRIx64 ".courier", locator->id);
    return entry;
}

const char *registry_workers(const struct locator *locator, char entry[ENTRY_BYTES])
{
    str_format(entry, ENTRY_BYTES, "pvm.run.%016" PRIx64 ".workers", locator->id);
    return entry;
}

bool registry_own_host(char name[LOCATOR_HOST_BYTES])
{
    struct pvmhostinfo *hosts;
    int count = 0;
    const int own = pvm_tidtohost(pvm_mytid());
    pvm_config(&count, NULL, &hosts);
    for (int i = 0; i < count; i++)
        if (hosts[i].hi_tid == own)
            return str_copy(name, LOCATOR_HOST_BYTES, hosts[i].hi_name) == 0;
    return false;
}

int registry_spawn(const struct locator *locator, const char *role, const char *host,
                   const char *word)
{
    char id[ID_BYTES];
    char *argv[] = {(char *)role, (char *)locator->name, id, (char *)word, NULL};
    int tid = 0;
    str_format(id, sizeof(id), "%" PRIx64, locator->id);
    const int status = pvm_spawn(WORKER_PROGRAM, argv, PvmTaskHost | PvmMppFront, (char *)host, 1,
                                 &tid);
    return status < 0 ? status : tid;
}

bool registry_revive(const struct locator *locator)
{
    bool has_any = false;
    for (size_t i = 0; i < ARRAY_LEN(locator->holders); i++)
        if (*locator->holders[i])
            has_any |= registry_spawn(locator, ROLE_CONTROLLER, locator->holders[i], "") > 0;
    return has_any;
}
