/* SPDX-License-Identifier: BSD-3-Clause */
/* Asks the loader about the user's file if this host has it, and else about its copy. */
#include "pvmd/tasks/program_lend.h"

#include "base/each.h"
#include "os/fitted.h"
#include "pvmd/tasks/program_cache.h"
#include "system/file.h"

#include <pthread.h>
#include <string.h>

#define STORED_OFFER "%s/offer"

enum { PATHS_KEPT = 64 };

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static struct spawner {
    uint64_t id; /* of its program */
    struct strbuf library_path, folder;
    bool has_ranks;
} spawners[PATHS_KEPT];
static size_t spawners_next; /* entries added so far; the table is a ring */

static struct spawner *find_spawner(uint64_t id)
{
    ARRAY_EACH(spawner, spawners, PATHS_KEPT)
        if (spawner->id == id)
            return spawner;
    return NULL;
}

static void set_text(struct strbuf *text, const char *value)
{
    strbuf_fini(text);
    strbuf_addf(text, "%s", value ? value : "");
}

void program_lend_remember(const struct program_question *question, const struct program *program)
{
    const uint64_t id = program_id(program);
    pthread_mutex_lock(&lock);
    struct spawner *spawner = find_spawner(id);
    if (!spawner)
        spawner = &spawners[spawners_next++ % PATHS_KEPT];
    spawner->id = id;
    spawner->has_ranks = question->is_for_rank;
    set_text(&spawner->library_path, question->library_path);
    set_text(&spawner->folder,
             question->caller_folder ? question->caller_folder : question->owner_folder);
    pthread_mutex_unlock(&lock);
}

static void recall_spawner(struct program_question *question, uint64_t id, struct arena *arena)
{
    pthread_mutex_lock(&lock);
    const struct spawner *spawner = find_spawner(id);
    if (spawner) {
        question->is_for_rank = spawner->has_ranks;
        question->library_path = arena_strdup(arena, strbuf_text(&spawner->library_path));
        question->caller_folder = arena_strdup(arena, strbuf_text(&spawner->folder));
    }
    pthread_mutex_unlock(&lock);
}

static bool has_users_file(const struct program *program)
{
    struct program_file own = {.source = program->files->name};
    program_file_stat(&own);
    return own.size_bytes == program->files->size_bytes && program_cache_digest(&own) == 0 &&
           memcmp(own.digest, program->files->digest, sizeof(own.digest)) == 0;
}

/* Leaves the loader's report in |answer|. |listed| is only room. A library of the user's that the
 * description lacks is not lent, because a job may build it anew. */
static bool loads_here(const struct program_question *question, const struct program *program,
                       struct program *listed, struct program_answer *answer)
{
    char folder[PLACE_PATH_BYTES];
    if (has_users_file(program) &&
        program_question_list(question, program->files->name, "", listed, answer) == 0 &&
        answer->report.verdict < LOADER_LACKS_LIBRARY)
        return listed->count <= program->count || !program->is_complete;
    if (!program_cache_take(program, folder))
        return false;
    program_answer_with_copy(question, program, folder, answer);
    return answer->status == 0 &&
           program_question_list(question, answer->found.path, answer->found.libraries, listed,
                                 answer) == 0 &&
           answer->report.verdict < LOADER_LACKS_LIBRARY;
}

/* Writes the private |name| of |library|, if that travels with the program anyway. */
static bool is_users(const struct program *program, uint64_t id, const char *library,
                     char name[PROGRAM_NAME_BYTES])
{
    for (size_t i = 1; i < program->count; i++)
        if (str_equal(program_private_name(program, id, i, name), library) ||
            str_equal(program->files[i].name, library))
            return true;
    return false;
}

/* A library of another account is not passed on. */
static bool complete_offer(const struct program *program, struct program *offer,
                           struct arena *arena)
{
    const uint64_t id = program_id(program);
    char name[PROGRAM_NAME_BYTES];
    ARRAY_EACH(file, offer->files, offer->count) {
        if (is_users(program, id, file->name, name))
            *file = (struct program_file){.name = arena_strdup(arena, name), .source = ""};
        else if (!program_files_are_of_host(file->source) || program_cache_digest(file) != 0)
            return false;
        if (!file->name)
            return false;
    }
    return true;
}

static bool read_stored(const char *folder, struct strbuf *offer)
{
    char path[PLACE_PATH_BYTES];
    str_format(path, sizeof(path), STORED_OFFER, folder);
    return file_read(path, PROGRAM_PIECE_BYTES, offer) == 0;
}

void program_lend_offer(const struct program_question *question, const struct program *program,
                        bool takes_borrowed, struct strbuf *offer)
{
    char folder[PLACE_PATH_BYTES];
    struct program_question own = *question;
    struct program_answer answer = {0};
    struct program all;
    own.preload = NULL;
    recall_spawner(&own, program_id(program), &answer.arena);
    if (str_equal(program->kind, own.kind) && loads_here(&own, program, &all, &answer) &&
        fitted_list_libraries(&answer.report, &answer.arena, &all) == 0 &&
        complete_offer(program, &all, &answer.arena)) {
        all.is_complete = answer.report.verdict == LOADER_ACCEPTS;
        program_write(&all, offer);
    } else if (takes_borrowed && program_cache_take(program, folder)) {
        offer->failed |= !read_stored(folder, offer);
    }
    if (offer->failed || offer->length > PROGRAM_PIECE_BYTES)
        strbuf_fini(offer);
    program_answer_fini(&answer);
}

void program_lend_store(const char *folder, const struct strbuf *offer)
{
    char path[PLACE_PATH_BYTES];
    struct strbuf old = {0};
    str_format(path, sizeof(path), STORED_OFFER, folder);
    if (!read_stored(folder, &old) || old.length != offer->length ||
        memcmp(strbuf_text(&old), strbuf_text(offer), old.length) != 0)
        file_replace(path, offer->text, offer->length, FILE_SYNCED);
    strbuf_fini(&old);
}
