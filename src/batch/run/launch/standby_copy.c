/* SPDX-License-Identifier: BSD-3-Clause */
/* Files are stored under their keys in one directory, and the manifest stays in memory. Completing
 * a round therefore only swaps the manifest and deletes the files that it does not list. */
#include "run/launch/standby_copy.h"

#include "run/launch/launch_tree.h"
#include "run/launch/standby_feed.h"
#include "run/protocol/machine.h"

#include <errno.h>
#include <inttypes.h>
#include <pvm3.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

struct written {
    uint64_t key;
    mode_t mode;
    const char *name;
};

static bool read_written(const char *word, struct written *entry)
{
    char *rest;
    if (*word != MANIFEST_WRITTEN)
        return false;
    entry->key = strtoull(word + 1, &rest, 16);
    entry->mode = (mode_t)strtoul(rest, &rest, 16);
    entry->name = rest + 1;
    return *rest == ' ';
}

static const char *directory_of(const struct standby_copy *copy, char path[PATH_BYTES])
{
    return path_format(path, "%s/standby", scratch_top(copy->scratch));
}

static const char *path_of(const struct standby_copy *copy, uint64_t key, char path[PATH_BYTES])
{
    char directory[PATH_BYTES];
    return path_format(path, "%s/%" PRIx64, directory_of(copy, directory), key);
}

/* ---- the feed ---- */

static void end_feed(struct standby_copy *copy)
{
    if (copy->feed)
        pvm_kill(copy->feed);
    copy->feed = 0;
    copy->has_fed = false;
    strbuf_fini(&copy->inbox);
    file_receiver_fini(&copy->receiver);
}

static void drop_copy(struct standby_copy *copy, enum standby_state state)
{
    char path[PATH_BYTES];
    end_feed(copy);
    file_remove_tree(directory_of(copy, path));
    strbuf_fini(&copy->manifest);
    strbuf_fini(&copy->next_manifest);
    copy->state = state;
}

/* An old checkpoint is dropped too: going back to it may cost more than waiting for the host. */
static void give_up(struct standby_copy *copy, const char *reason)
{
    record_put(copy->batch, RECORD_STANDBY, STANDBY_UNABLE, reason, strlen(reason));
    drop_copy(copy, STANDBY_UNABLE);
}

/* If the spawn fails, the first host is lost, and the controller acts on that. */
static void start_feed(struct standby_copy *copy)
{
    char run[2 * sizeof(uint64_t) + 1];
    char *argv[] = {FEED_OPTION, run, (char *)copy->scratch->folder,
                    copy->launch->restart_directory.text, NULL};
    str_format(run, sizeof(run), "%" PRIx64, copy->run);
    if (pvm_spawn(WORKER_PROGRAM, argv, PvmTaskHost | PvmMppFront, copy->first_host.text, 1,
                  &copy->feed) == 1)
        pvm_notify(PvmTaskExit, TAG_TASK_EXIT, 1, &copy->feed);
    else
        copy->feed = 0;
}

void standby_copy_follow(struct standby_copy *copy, const struct record *record)
{
    struct strbuf host = record_text(record);
    const bool is_followed = copy->feed &&
                             str_equal(strbuf_text(&host), strbuf_text(&copy->first_host));
    strbuf_fini(&copy->first_host);
    copy->first_host = host;
    if (is_followed || copy->state == STANDBY_UNABLE || !copy->launch || !copy->scratch->folder)
        return;
    end_feed(copy);
    start_feed(copy);
}

/* A feed that was killed is replaced, unless it has never worked. */
void standby_copy_take_end(struct standby_copy *copy, int tid)
{
    const bool has_fed = copy->has_fed;
    if (!copy->feed || tid != copy->feed)
        return;
    copy->feed = 0;
    end_feed(copy);
    if (has_fed)
        start_feed(copy);
}

void standby_copy_report(const struct standby_copy *copy)
{
    if (copy->state != STANDBY_EMPTY)
        record_put(copy->batch, RECORD_STANDBY, copy->state, NULL, 0);
}

/* ---- rounds ---- */

/* Tasks may work on the same disk, so the round must leave them room for one more version. */
static void begin_round(struct standby_copy *copy, const struct record *record,
                        struct strbuf *error)
{
    const uint64_t new_bytes = record->number;
    const uint64_t free_bytes = tree_free_bytes(scratch_top(copy->scratch));
    strbuf_fini(&copy->next_manifest);
    copy->next_manifest = record_text(record);
    if (free_bytes / 2 < new_bytes)
        text_fail(error, "it has only %" PRIu64 " MiB free in %s", free_bytes >> 20,
                  copy->scratch->parent);
}

static int take_file_record(struct standby_copy *copy, const struct record *record)
{
    struct file_receiver *receiver = &copy->receiver;
    char path[PATH_BYTES];
    if (record->type == RECORD_FILE_DATA)
        return file_receiver_add(receiver, record);
    if (record->type == RECORD_FILE_END) {
        const bool is_stored = file_receiver_end(receiver) == 0 &&
                               file_sync(strbuf_text(&receiver->draft)) == 0;
        return is_stored ? file_receiver_replace(receiver) : -1;
    }
    file_receiver_fini(receiver);
    file_note_read(record->body, &receiver->note);
    const uint64_t key = strtoull(strbuf_text(&receiver->note.name), NULL, 16);
    return file_receiver_begin(receiver, path_of(copy, key, path));
}

static void remove_unless_listed(void *keys, const char *path, const char *name,
                                 const struct stat *status)
{
    if (!map_get_flags(keys, strtoull(name, NULL, 16)))
        unlink(path);
}

static void complete_round(struct standby_copy *copy)
{
    char path[PATH_BYTES];
    struct map keys = {0};
    struct written entry;
    strbuf_fini(&copy->manifest);
    copy->manifest = copy->next_manifest;
    copy->next_manifest = (struct strbuf){0};
    WORDS_EACH(word, &copy->manifest)
        if (read_written(word, &entry))
            set_add(&keys, entry.key);
    file_each(directory_of(copy, path), remove_unless_listed, &keys);
    map_fini(&keys);
    copy->has_fed = true;
    if (copy->state == STANDBY_HOLDS)
        return;
    copy->state = STANDBY_HOLDS;
    standby_copy_report(copy);
}

static void take_record(struct standby_copy *copy, const struct record *record,
                        struct strbuf *error)
{
    if (record->type == RECORD_STANDBY)
        begin_round(copy, record, error);
    else if (record->type == RECORD_CHECK)
        complete_round(copy);
    else if (record->type == RECORD_UNFIT)
        text_add_rest(error, record->body);
    else if (take_file_record(copy, record) < 0)
        text_fail(error, "it cannot write in %s: %s", copy->scratch->parent, strerror(errno));
}

void standby_copy_take_piece(struct standby_copy *copy, int source)
{
    struct strbuf piece = {0}, error = {0};
    struct record record;
    if (!copy->feed || source != copy->feed)
        return;
    batch_unpack(&piece);
    text_append(&copy->inbox, &piece);
    struct rd rest = text_reader(&copy->inbox);
    while (error.length == 0 && record_next(&rest, &record))
        take_record(copy, &record, &error);
    text_drop(&copy->inbox, copy->inbox.length - rd_left(&rest));
    if (error.length > 0)
        give_up(copy, error.text);
    else if (pvm_initsend(PvmDataDefault) > 0)
        pvm_send(source, TAG_STANDBY);
    strbuf_fini(&piece);
    strbuf_fini(&error);
}

/* ---- the takeover ---- */

/* Puts |entry| below |top|. An absolute link into the first host's tree, whose top was |old_top|,
 * is redirected. Returns 0, or -1 with errno. */
static int install_entry(const struct standby_copy *copy, const struct written *entry,
                         const char *old_top, const char *top)
{
    char source[PATH_BYTES], path[PATH_BYTES], target[PATH_BYTES] = "";
    if (make_parents(path_format(path, "%s%s", top, entry->name)) < 0)
        return -1;
    if (!S_ISDIR(entry->mode) || !S_ISDIR(file_mode(path)))
        file_remove_tree(path);
    if (S_ISDIR(entry->mode))
        return tree_make(path);
    if (readlink(path_of(copy, entry->key, source), target, sizeof(target) - 1) > 0 &&
        path_lies_in(target, old_top))
        return symlink(path_format(source, "%s%s", top, target + strlen(old_top)), path);
    return rename(source, path);
}

/* Modes come last, because a directory may be closed to its owner. */
static void set_modes(const struct standby_copy *copy, const char *top)
{
    char path[PATH_BYTES];
    struct written entry;
    WORDS_EACH(word, &copy->manifest)
        if (read_written(word, &entry) && !S_ISLNK(entry.mode))
            chmod(path_format(path, "%s%s", top, entry.name), entry.mode & 07777);
}

void standby_copy_install(struct standby_copy *copy, const struct collection *collection)
{
    const char *top = collection_tree(collection)->top.text, *old_top = top;
    char path[PATH_BYTES];
    struct strbuf packed = {0};
    struct written entry;
    WORDS_EACH(word, &copy->manifest) {
        if (*word == MANIFEST_TOP)
            old_top = word + 1;
        else if (*word == MANIFEST_REMOVED)
            file_remove_tree(path_format(path, "%s%s", top, word + 1));
        else if (*word == MANIFEST_PACKED)
            words_add(&packed, word + 1);
        else if (read_written(word, &entry) && install_entry(copy, &entry, old_top, top) < 0)
            fail_to_write(copy->scratch->problem, path_format(path, "%s%s", top, entry.name));
    }
    set_modes(copy, top);
    launch_tree_add_packed(copy->scratch->path, &packed);
    strbuf_fini(&packed);
    drop_copy(copy, STANDBY_EMPTY);
}
