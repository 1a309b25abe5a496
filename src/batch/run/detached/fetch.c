/* SPDX-License-Identifier: BSD-3-Clause */
/* Renditions of a journal, and their cursors. */
#include "run/detached/fetch.h"

#include "run/journal/registry.h"
#include "run/protocol/seat.h"
#include "run/util/tree.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <pvm3.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

enum { LOCK_PAUSE_MS = 50, CURSOR_BYTES = 4 * 8 };

struct cursor {
    int fd;
    const char *folder;
    uint64_t count;        /* of the results that are stored */
    uint64_t needs;        /* rendition_needs() */
    uint64_t term_id, end; /* of the journal that was read */
};

/* ---- the cursor ---- */

static const char *path_for(const struct card *card, const char *name, const char *folder,
                            char path[PATH_BYTES])
{
    char key[ID_BYTES];
    str_format(key, sizeof(key), "%016" PRIx64, path_key(folder));
    return registry_path(card, name, key, path);
}

static const char *cursor_path(const struct card *card, const char *folder, char path[PATH_BYTES])
{
    return path_for(card, "fetched.", folder, path);
}

static int cursor_open(const struct card *card, const char *folder)
{
    char path[PATH_BYTES];
    return open(cursor_path(card, folder, path), O_RDWR | O_CREAT | O_CLOEXEC, S_IRUSR | S_IWUSR);
}

int fetch_prepare(const struct card *card, const char *folder)
{
    char path[PATH_BYTES];
    const int fd = cursor_open(card, folder);
    return fd < 0 || close(fd) < 0 ? -1 : mkdir(registry_path(card, "origin", "", path), S_IRWXU);
}

bool fetch_is_at_origin(const struct card *card)
{
    char path[PATH_BYTES];
    return access(registry_path(card, "origin", "", path), F_OK) == 0;
}

bool fetch_knows(const struct card *card, const char *folder)
{
    char path[PATH_BYTES];
    return access(cursor_path(card, folder, path), F_OK) == 0;
}

static void cursor_read(struct cursor *cursor)
{
    uint8_t bytes[CURSOR_BYTES];
    struct rd in = rd_init(
        bytes, pread(cursor->fd, bytes, CURSOR_BYTES, 0) == CURSOR_BYTES ? CURSOR_BYTES : 0);
    cursor->count = rd_u64(&in);
    cursor->needs = rd_u64(&in);
    cursor->term_id = rd_u64(&in);
    cursor->end = rd_u64(&in);
}

/* A cursor that cannot be written only makes the next fetch longer. */
static void cursor_write(struct cursor *cursor, const struct replay *replay)
{
    uint8_t bytes[CURSOR_BYTES];
    struct wr out;
    wr_init_fixed(&out, bytes, sizeof(bytes));
    wr_u64(&out, replay->catalog.result_count);
    wr_u64(&out, cursor->needs);
    wr_u64(&out, cursor->term_id);
    wr_u64(&out, cursor->end);
    (void)!pwrite(cursor->fd, bytes, CURSOR_BYTES, 0);
}

static bool cursor_lock(const struct cursor *cursor)
{
    struct flock lock = {.l_type = F_WRLCK, .l_whence = SEEK_SET};
    return fcntl(cursor->fd, F_SETLK, &lock) == 0 || (errno != EAGAIN && errno != EACCES);
}

/* ---- warnings ---- */

static void keep_warning(void *path, const char *text)
{
    const int fd = open(path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, S_IRUSR | S_IWUSR);
    if (fd < 0 || write_all(fd, text, strlen(text) + 1) < 0)
        fprintf(stderr, "pvm run: %s\n", text);
    if (fd >= 0)
        close(fd);
}

void fetch_warnings(const struct card *card, const char *folder, struct strbuf *warnings)
{
    char path[PATH_BYTES];
    struct strbuf kept = {0};
    read_file(path_for(card, "warnings.", folder, path), &kept);
    while (kept.length > 0 && kept.text[kept.length - 1])
        text_cut(&kept, kept.length - 1); /* it is being written */
    WORDS_EACH(warning, &kept)
        if (!words_have(warnings, warning))
            words_add(warnings, warning);
    strbuf_fini(&kept);
}

/* ---- renditions ---- */

/* Renders the records so far. |cursor| may be NULL. */
static int render(struct replay *replay, struct rendition *rendition, struct cursor *cursor)
{
    const struct catalog *catalog = &replay->catalog;
    struct journal_record record;
    enum replay_step step;
    while (rendition->error->length == 0 &&
           (step = replay_next(replay, &record)) < REPLAY_CAUGHT_UP) {
        const bool is_record = step == REPLAY_RECORD;
        if (is_record && record.type == JOURNAL_SPEC)
            rendition_open(rendition);
        else if (is_record)
            rendition_take(rendition, &record, replay->start);
        if (!cursor || catalog->result_count < cursor->count || rendition->error->length > 0)
            continue;
        if (!is_record) {
            cursor->needs = rendition_needs(rendition, replay->end);
            cursor->term_id = catalog_last_term(catalog).id;
            cursor->end = replay->end;
        }
        if (!is_record || record.type == JOURNAL_RESULT)
            cursor_write(cursor, replay);
    }
    if (catalog_is_over(catalog))
        rendition_flush(rendition);
    return rendition->error->length > 0 ? -1 : 0;
}

int fetch_output(struct replay *replay, enum rendition_kind kind, uint64_t only_job)
{
    struct rendition rendition = {.kind = kind,
                                  .catalog = &replay->catalog,
                                  .error = replay->access->error,
                                  .only_job = only_job};
    while (render(replay, &rendition, NULL) == 0 && kind == RENDITION_LIVE &&
           replay_goes_on(replay)) {
        const struct catalog_job *job = catalog_job(&replay->catalog, only_job);
        if (only_job && (!job || job->state != CATALOG_OPEN))
            break;
        replay_explain(replay);
        replay_pause(replay);
    }
    rendition_flush(&rendition);
    rendition_close(&rendition);
    return rendition.error->length > 0 ? -1 : 0;
}

int fetch_confirm(struct access *access, uint64_t count)
{
    struct card *card = &access->found.card;
    card->results = MAX_OF(card->results, count);
    card->fetched = MAX_OF(card->fetched, count);
    registry_save(card);
    if (access->found.finding == FOUND_LIVE && count > 0) {
        struct strbuf *error = access->error, ignored = {0}; /* the courier may have ended it */
        const bool is_local = access->is_local;
        access->error = &ignored;
        access->is_local = true;
        access_order(access, JOURNAL_FETCHED, count, "");
        access->error = error;
        access->is_local = is_local;
        strbuf_fini(&ignored);
    }
    return 0;
}

/* A courier stays, and says when the user has all. Printed output is not its business. */
static void deliver(struct replay *replay, struct rendition *rendition, struct cursor *cursor)
{
    const struct catalog *catalog = &replay->catalog;
    while (replay->access->found.finding == FOUND_LIVE) {
        const bool is_confirmed = catalog->fetched_count == catalog->result_count;
        if (catalog_is_over(catalog) &&
            (is_confirmed || rendition->spec.options.results || catalog->printed_bytes == 0)) {
            /* The card will be saved, and the run may have moved since the courier began. */
            if (access_refresh(replay->access) == 0 && !is_confirmed)
                fetch_confirm(replay->access, catalog->result_count);
            return;
        }
        replay_pause(replay);
        if (render(replay, rendition, cursor) < 0)
            return;
    }
}

static int store_files(struct access *access, struct cursor *cursor, bool wants_all, bool stays)
{
    char path[PATH_BYTES];
    path_for(&access->found.card, "warnings.", cursor->folder, path);
    cursor_read(cursor);
    if (wants_all || !cursor->end || !replay_has(access, cursor->term_id, cursor->end))
        *cursor = (struct cursor){.fd = cursor->fd};
    struct replay replay = {.access = access, .brief_until = cursor->needs};
    struct rendition rendition = {.kind = RENDITION_FILES,
                                  .catalog = &replay.catalog,
                                  .error = access->error,
                                  .stored_count = cursor->count,
                                  .say = keep_warning,
                                  .context = path};
    if (render(&replay, &rendition, cursor) == 0 && stays) {
        output_cut_rest(&rendition.output);
        deliver(&replay, &rendition, cursor);
    }
    rendition_flush(&rendition);
    if (access->error->length == 0)
        output_cut_rest(&rendition.output);
    rendition_close(&rendition);
    replay_fini(&replay);
    return access->error->length > 0 ? -1 : 0;
}

int fetch_files(struct access *access, const char *folder, uint64_t count, bool wants_all)
{
    char path[PATH_BYTES];
    struct cursor cursor = {.fd = cursor_open(&access->found.card, folder), .folder = folder};
    if (cursor.fd < 0)
        return fail_to_write(access->error, cursor_path(&access->found.card, folder, path));
    bool is_ours;
    while (!(is_ours = cursor_lock(&cursor)) && !wants_all) {
        cursor_read(&cursor);
        if (cursor.count >= count)
            break;
        poll(NULL, 0, LOCK_PAUSE_MS);
    }
    if (is_ours)
        store_files(access, &cursor, wants_all, count == NEVER);
    else if (wants_all)
        text_fail(access->error,
                  "results are being fetched to %s just now; name another folder, "
                  "or wait until the run is over",
                  folder);
    close(cursor.fd);
    return access->error->length > 0 ? -1 : 0;
}

/* ---- the courier ---- */

static void complain(struct access *access)
{
    struct strbuf text = {0};
    text_addf(&text,
              "the results do not arrive on %s: %s; they are kept, and `pvm runs %s fetch` "
              "brings them",
              access->found.card.origin, access->error->text, access->name);
    strbuf_fini(access->error);
    access_order(access, JOURNAL_NOTE, 0, text.text);
    strbuf_fini(&text);
}

int courier_main(const char *name, uint64_t id)
{
    struct strbuf error = {0};
    struct access access = {.name = name, .id = id, .error = &error, .is_local = true};
    struct replay replay = {.access = &access, .brief_until = NEVER};
    struct spec spec = {0};
    struct journal_record record;
    char seat[ENTRY_BYTES];
    if (seat_claim(registry_courier(&(struct card){.id = id}, seat),
                   pvm_initsend(PvmDataDefault)) != 1)
        return 0;
    if (access_find(&access) == 0 && replay_next(&replay, &record) == REPLAY_RECORD &&
        spec_read(&replay.catalog.spec, &spec, &error) == 0) {
        const char *folder = spec.plan.folders.text;
        if (chdir(folder) < 0)
            text_fail(&error, "%s: %s", folder, strerror(errno));
        else
            fetch_files(&access, folder, NEVER, false);
        if (error.length > 0 && access.found.finding == FOUND_LIVE)
            complain(&access);
    }
    spec_fini(&spec);
    replay_fini(&replay);
    access_close(&access);
    strbuf_fini(&error);
    return 0;
}
