/* SPDX-License-Identifier: BSD-3-Clause */
/* After each step of the core it begins again, and finds more in the cache. */
#include "pvmd/tasks/sent_locales.h"

#include "base/each.h"
#include "base/hash.h"
#include "base/map.h"
#include "os/cache.h"
#include "os/fitted.h"
#include "os/locale_files.h"
#include "pvmd/tasks/offers.h"
#include "pvmd/tasks/program_cache.h"
#include "system/file.h"

#include <inttypes.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* The user's programs have the locale C then, at home too. */
#define USER_LACKS_THEM OFFER_REFUSAL "absent"
#define UNREADABLE OFFER_REFUSAL "unreadable"

static const char *name_of(const struct program_file *locale)
{
    return program_last_name(locale->name);
}

static const char *path_of(const struct program *wanted)
{
    const char *given = wanted->files->source, *own = getenv("LOCPATH");
    return *given || !own ? given : own;
}

/* Each process of a job opens the files anew, so the entry is held until this daemon ends. */
static void hold_entry(const char *entry)
{
    static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
    static struct map held;
    const uint64_t key = hash_text(HASH_BEGIN, entry);
    const int fd = cache_hold(entry, true);
    pthread_mutex_lock(&lock);
    const bool was_held = map_get_flags(&held, key) != 0;
    (void)map_put_flags(&held, key, 1);
    pthread_mutex_unlock(&lock);
    if (was_held && fd >= 0)
        close(fd);
}

/* The entry belongs to |id| and to the present archive. */
static bool make_entry(uint64_t id, char entry[PLACE_PATH_BYTES])
{
    char name[64];
    struct strbuf refusals = {0};
    size_t place = 0;
    str_format(name, sizeof(name), PROGRAM_CACHE "/%016" PRIx64,
               hash_number(id, locale_files_archive_stamp()));
    const bool is_made = places_find(PLACE_COPIES, name, entry) ||
                         places_make(PLACE_COPIES, &place, name, 0, entry, &refusals);
    strbuf_fini(&refusals);
    if (is_made)
        hold_entry(entry);
    return is_made;
}

/* ---- the lender ---- */

static bool list_locale(const char *name, const char *path, struct program *files,
                        struct arena *arena)
{
    char entry[PLACE_PATH_BYTES], folder[LOCALE_PATH_BYTES], source[LOCALE_PATH_BYTES];
    if (!*path && locale_files_archive_stamp() != 0 &&
        make_entry(hash_text(HASH_BEGIN, LOCALES_KIND), entry) &&
        locale_files_unpack(name, entry) == 0)
        path = entry;
    if (files->count + LOCALE_CATEGORIES > PROGRAM_FILES_MAX ||
        !locale_files_find(name, path, folder))
        return false;
    ARRAY_EACH(category, locale_categories, LOCALE_CATEGORIES) {
        struct program_file *file = &files->files[files->count++];
        file->name = arena_format(arena, "/%s:%s", name, *category);
        file->source = arena_strdup(arena, locale_files_category(folder, *category, source));
        if (!file->name || !file->source)
            return false;
        program_file_stat(file);
        if (program_cache_digest(file) != 0)
            return false;
    }
    return true;
}

void sent_locales_offer(const struct program *wanted, struct strbuf *offer)
{
    struct program files = {.copy = PROGRAM_OF_SYSTEM, .kind = ""};
    struct arena arena = {0};
    bool is_listed = true;
    ARRAY_EACH(locale, wanted->files, wanted->count)
        if (is_listed && locale_files_exist(name_of(locale), path_of(wanted)))
            is_listed = list_locale(name_of(locale), path_of(wanted), &files, &arena);
    const bool has_all = files.count == wanted->count * LOCALE_CATEGORIES;
    if (!is_listed)
        strbuf_addf(offer, UNREADABLE);
    else if (!has_all)
        offers_recall(wanted, offer);
    if (offer->length == 0 && (has_all || wanted->is_complete)) {
        if (files.count > 0)
            program_write(&files, offer);
        else
            strbuf_addf(offer, USER_LACKS_THEM);
    }
    arena_fini(&arena);
}

/* ---- the host that lacks them ---- */

/* A task has looked by itself, since it may run on a compute node. */
static void name_missing(const struct program_question *question, const struct program *wanted,
                         struct strbuf *names)
{
    ARRAY_EACH(locale, wanted->files, wanted->count)
        if (question->query.is_for_task || !locale_files_exist(name_of(locale), path_of(wanted)))
            strbuf_addf(names, "%s%s", names->length > 0 ? " and " : "", name_of(locale));
}

/* Gives the files of the entry |fetched| their places in |entry|. Returns NULL or the obstacle. */
static const char *lay_out(const struct program *files, const char *fetched, const char *entry)
{
    char locale[LOCALE_NAME_BYTES], from[PLACE_PATH_BYTES], to[PLACE_PATH_BYTES];
    for (size_t i = 0; i < files->count; i++) {
        const char *name = name_of(&files->files[i]);
        const size_t category = i % LOCALE_CATEGORIES;
        str_format(locale, sizeof(locale), "%.*s", (int)strcspn(name, ":"), name);
        str_format(to, sizeof(to), "%s/%s/%s", entry, locale, locale_categories[category]);
        if (*locale == '.' || fitted_link(program_cache_original(files, i, fetched, from), to) != 0)
            return "its cache cannot store yours";
        if (category == LOCALE_CATEGORIES - 1 && !locale_files_load(locale, entry))
            return "its C library cannot load yours";
    }
    return locale_files_unpack(NULL, entry) == 0 ? NULL : "its cache cannot store yours";
}

/* Returns NULL or the obstacle. */
static const char *take_offer(const struct program_question *question, const struct program *wanted,
                              const struct strbuf *offer, struct program_answer *answer)
{
    char fetched[PLACE_PATH_BYTES], entry[PLACE_PATH_BYTES];
    struct program files;
    if (str_equal(strbuf_text(offer), USER_LACKS_THEM))
        return NULL;
    if (!program_read(&files, offer->text, offer->length))
        return "no other host can send it";
    if (question->copy == PROGRAM_COPY_OFF)
        return "PVM_COPY=0 forbids a copy";
    if (question->query.offer.length == 0) /* the offer is this host's own */
        program_question_keep(question, &files);
    if (!program_cache_take(&files, fetched)) {
        answer->status = PROGRAM_MUST_BE_FETCHED;
        program_write(&files, &answer->description);
        return NULL;
    }
    offers_remember(wanted, &files);
    if (!make_entry(program_id(&files), entry))
        return "its cache cannot store yours";
    const char *obstacle = lay_out(&files, fetched, entry), *path = path_of(wanted);
    if (!obstacle)
        answer->found = (struct program_found){
            arena_format(&answer->arena, "%s%s%s", entry, *path ? ":" : "", path), "", "", 0};
    return obstacle;
}

void sent_locales_provide(const struct program_question *question, const struct program *wanted,
                          struct program_answer *answer)
{
    const struct program_query *query = &question->query;
    struct strbuf missing = {0}, offer = {0};
    const char *obstacle = NULL;
    name_missing(question, wanted, &missing);
    if (missing.length == 0)
        return;
    if (query->offer.length > 0)
        strbuf_add(&offer, (const char *)query->offer.data, query->offer.length);
    else if (query->has_asked_lenders)
        offers_recall(wanted, &offer);
    else if (query->is_origin)
        sent_locales_offer(wanted, &offer);
    if (offer.length == 0 && !query->has_asked_lenders)
        answer->status = PROGRAM_NEEDS_LENDER;
    else
        obstacle = take_offer(question, wanted, &offer, answer);
    if (obstacle)
        strbuf_addf(&answer->text, "it lacks the locale %s, and %s" LOCALES_REMEDY, missing.text,
                    obstacle);
    strbuf_fini(&missing);
    strbuf_fini(&offer);
}
