/* SPDX-License-Identifier: BSD-3-Clause */
/* Copies an effect into a job for a thread, and turns its outcome into an event. */
#include "pvmd/tasks/programs.h"

#include "base/command_words.h"
#include "base/environment.h"
#include "base/folder_service.h"
#include "base/hash.h"
#include "base/locales.h"
#include "base/mem.h"
#include "base/mounted.h"
#include "base/ranks.h"
#include "deploy/bundle.h"
#include "pvmd/hosts/bundle_cache.h"
#include "pvmd/root.h"
#include "pvmd/tasks/other_build.h"
#include "pvmd/tasks/owned.h"
#include "pvmd/tasks/program_cache.h"
#include "pvmd/tasks/program_lend.h"
#include "pvmd/tasks/program_search.h"
#include "pvmd/tasks/rank_libraries.h"
#include "pvmd/tasks/sent_locales.h"
#include "settings/settings.h"
#include "wire/status.h"

#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/utsname.h>

struct job {
    struct errand errand;
    struct daemon *daemon;
    uint64_t epoch; /* a rejoin discards the outcome */
    enum effect_kind kind;
    bool lacks_memory;
    struct program_question question; /* its strings are in the answer's arena */
    struct program_answer answer;
    struct event event;
    const char *folder;
    struct slice piece; /* the piece to store, or room for the piece to read */
};

/* ---- in a thread ---- */

static size_t read_offer(struct job *job, const struct program *program)
{
    struct strbuf *offer = &job->answer.description;
    const uint64_t offset = job->event.count;
    if (str_equal(program->kind, LOCALES_KIND))
        sent_locales_offer(program, offer);
    else if (offset >= PROGRAM_OFFSET_OWN_BUILD)
        other_build_offer(&job->question, program, offset == PROGRAM_OFFSET_ANY_BUILD, offer);
    else
        program_lend_offer(&job->question, program, offset == PROGRAM_OFFSET_ANY_LIBRARIES, offer);
    if (offer->failed || offer->length > PROGRAM_PIECE_BYTES)
        return 0;
    memcpy(job->piece.buf->data, strbuf_text(offer), offer->length);
    return offer->length;
}

static void read_piece(struct job *job, const struct program *program)
{
    struct strbuf *cause = &job->answer.text;
    job->piece.length = 0;
    if (job->question.copy == PROGRAM_COPY_OFF)
        strbuf_addf(cause, "the host that has it forbids that by PVM_COPY=0");
    else if (job->event.count >= PROGRAM_OFFSET_OWN_LIBRARIES)
        job->piece.length = read_offer(job, program);
    else
        job->piece.length = program_cache_read(program, job->event.count, job->piece.buf->data,
                                               cause);
}

static void store_piece(struct job *job, const struct program *program)
{
    struct event *event = &job->event;
    struct program_draft draft = {program, job->question.writer, (size_t)event->count, "",
                                  &job->answer.text};
    if (job->folder) {
        str_copy(draft.folder, sizeof(draft.folder), job->folder);
        event->status = (int32_t)program_cache_write(&draft, event->count, job->piece.data,
                                                     job->piece.length);
        return;
    }
    event->status = (int32_t)program_cache_open(&draft);
    event->count = draft.place;
    if (event->status != STORED_PART)
        return;
    strbuf_fini(draft.cause);
    strbuf_addf(draft.cause, "%s", draft.folder);
    if (draft.cause->failed)
        event->status = STORED_NOWHERE;
}

/* The place that the job touches first. */
static const char *path_of(struct job *job, const struct program *program)
{
    const struct program_question *question = &job->question;
    const char *file = question->query.file;
    if (job->kind == EFFECT_PROGRAM_STORE)
        return job->folder ? job->folder : "the cache of programs";
    if (file && *file && !strchr(file, '/'))
        return question->search;
    if (program)
        return program->files[0].name;
    return file && *file != '/' && question->caller_folder ? question->caller_folder : file;
}

static void run_job(struct errand *errand)
{
    struct job *job = CONTAINER_OF(errand, struct job, errand);
    const struct wire_bytes description = job->question.query.description;
    struct program program;
    const bool is_described = program_read(&program, description.data, description.length);
    errand->path = path_of(job, is_described ? &program : NULL);
    if (job->kind == EFFECT_PROGRAM_DESCRIBE || job->kind == EFFECT_PROGRAM_PROVIDE)
        bundle_cache_mend();
    if (job->kind == EFFECT_PROGRAM_DESCRIBE)
        program_search_describe(&job->question, &job->answer);
    else if (job->kind == EFFECT_PROGRAM_PROVIDE && is_described &&
             str_equal(program.kind, LOCALES_KIND))
        sent_locales_provide(&job->question, &program, &job->answer);
    else if (job->kind == EFFECT_PROGRAM_PROVIDE || job->kind == EFFECT_CHILD_FIND)
        program_search_provide(&job->question, &job->answer);
    else if (!is_described)
        job->piece.length = 0;
    else if (job->kind == EFFECT_PROGRAM_READ)
        read_piece(job, &program);
    else
        store_piece(job, &program);
}

/* ---- the outcome ---- */

static enum event_kind event_kind_of(enum effect_kind kind)
{
    if (kind == EFFECT_CHILD_FIND)
        return EVENT_CHILD_STARTED;
    if (kind == EFFECT_PROGRAM_READ)
        return EVENT_PROGRAM_READ;
    return kind == EFFECT_PROGRAM_STORE ? EVENT_PROGRAM_STORED : EVENT_PROGRAM_FOUND;
}

/* The event for a lack of memory. A job begins with it, and overwrites it with its outcome. */
static struct event failure_of(const struct effect *effect)
{
    const enum effect_kind kind = effect->kind;
    return (struct event){.kind = event_kind_of(kind),
                          .ticket = effect->ticket,
                          .peer = effect->peer,
                          .count = effect->count,
                          .status = kind == EFFECT_PROGRAM_STORE ? STORED_NOWHERE : STATUS_NO_MEM,
                          .text = "no memory"};
}

static void take_answer(struct job *job)
{
    const struct program_answer *answer = &job->answer;
    const struct strbuf *description = &answer->description;
    struct event *event = &job->event;
    if (description->length > 0 && !description->failed)
        job->piece = slice_copy(description->text, description->length);
    if (description->failed || (description->length > 0 && !job->piece.buf) ||
        answer->status == STATUS_NO_MEM)
        return;
    event->status = answer->status;
    event->text = answer->status < 0 ? strbuf_text(&answer->text) : answer->text.text;
    event->found = answer->found.path ? &answer->found : NULL;
    event->bytes = job->piece;
    if (job->kind == EFFECT_CHILD_FIND && event->found) {
        event->kind = EVENT_CHILD_FOUND;
        event->text = answer->found.path;
    }
}

static void job_destroy(struct job *job)
{
    slice_drop(&job->piece);
    program_answer_fini(&job->answer);
    mem_free(job);
}

static void finish_job(struct errand *errand)
{
    struct job *job = CONTAINER_OF(errand, struct job, errand);
    if (job->kind == EFFECT_PROGRAM_READ || job->kind == EFFECT_PROGRAM_STORE) {
        job->event.text = strbuf_text(&job->answer.text);
        job->event.bytes = job->piece;
    } else {
        take_answer(job);
    }
    if (job->epoch == job->daemon->epoch)
        daemon_event(job->daemon, &job->event);
    job_destroy(job);
}

/* ---- the question ---- */

static const char *keep_bytes(struct job *job, const void *bytes, size_t length)
{
    const char *copy = bytes ? arena_strndup(&job->answer.arena, bytes, length) : NULL;
    job->lacks_memory |= bytes && !copy;
    return copy;
}

static const char *keep_text(struct job *job, const char *text)
{
    return keep_bytes(job, text, text ? strlen(text) : 0);
}

static enum program_copy copy_wanted(const char *const *environment)
{
    const char *given = environment_value(environment, "PVM_COPY=");
    const enum program_copy own = (enum program_copy)settings_get(SETTING_PVM_COPY).number;
    return own == PROGRAM_COPY_OFF || !given
               ? own
               : (enum program_copy)settings_take(SETTING_PVM_COPY, given).number;
}

static const char *own_kind(void)
{
    static char kind[BUNDLE_PROCESSOR_BYTES];
    struct utsname host;
    if (!*kind && (uname(&host) < 0 || !bundle_name_processor(kind, host.sysname, host.machine)))
        str_copy(kind, sizeof(kind), "unknown");
    return kind;
}

/* Returns the folder of PVM's libraries for a copied program, whose own run path names that folder
 * on its origin. NULL if the loader finds them anyway: in /usr, or by a bundle's
 * LD_LIBRARY_PATH. */
static const char *own_libraries(const char *own_path)
{
    static char folder[PATH_MAX];
    if (bundle_cache_is_entered() || str_has_prefix(own_path, "/usr/lib/") ||
        str_has_prefix(own_path, "/usr/bin/"))
        return NULL;
    if (!*folder)
        str_format(folder, sizeof(folder), "%.*s" PVM_LIBDIR_FROM_BIN,
                   (int)(program_last_name(own_path) - own_path), own_path);
    return folder;
}

/* A task gets the libraries of a bundle too, also if it brings its own variable. */
static const char *library_path_of(struct job *job, const struct program_query *query)
{
    struct strbuf extended = {0};
    const char *path = environment_value(query->environment, LOADER_PATH);
    if (path && !query->is_for_task && bundle_cache_library_path(query->environment, &extended))
        path = extended.text + strlen(LOADER_PATH);
    path = keep_text(job, path ? path : getenv("LD_LIBRARY_PATH"));
    strbuf_fini(&extended);
    return path;
}

static bool is_direct(const struct program_query *query)
{
    if (query->is_for_task)
        return query->caller->is_direct;
    return !query->is_for_nodes && !*query->caller->script;
}

/* A rank itself asks about the programs that its script starts, with its own LD_LIBRARY_PATH. */
static bool is_for_rank(const struct program_query *query)
{
    const char *path = environment_value(query->environment, LOADER_PATH);
    if (!rank_libraries_exist())
        return false;
    return query->caller->has_ranks ||
           (query->is_for_task && path && strstr(path, "/" RANKS_LIBRARIES));
}

/* NULL for "". */
static const char *keep_if_given(struct job *job, const char *text)
{
    return *text ? keep_text(job, text) : NULL;
}

/* A description has the choice of its origin, which the default here must not overrule. A task in a
 * copy of the user's folder never runs a build from the host's own folder. */
static enum program_copy choose_copy(const struct program_query *query)
{
    const char *folder = environment_value(query->environment, FOLDER_VARIABLE "=");
    const bool is_chosen = environment_value(query->environment, "PVM_COPY=") ||
                           settings_text(SETTING_PVM_COPY);
    const enum program_copy wanted = is_chosen || query->description.length == 0
                                         ? copy_wanted(query->environment)
                                         : PROGRAM_COPY_ON;
    struct program program;
    const bool is_of_folder = folder &&
                              program_read(&program, query->description.data,
                                           query->description.length) &&
                              folder_address_rest(folder, program.files[0].name);
    return is_of_folder && wanted == PROGRAM_COPY_ON ? PROGRAM_COPY_ALWAYS : wanted;
}

static void fill_question(struct job *job, const struct program_query *query)
{
    const struct daemon *daemon = job->daemon;
    const char *const *given = query->environment;
    const struct wire_caller *caller = query->caller;
    const struct wire_owner *owner = caller_owner(caller);
    char copy[PATH_MAX];
    const struct daemon_search search = daemon_search(daemon, query->file, caller,
                                                      query->is_for_nodes);
    job->question = (struct program_question){
        .query = *query,
        .search = keep_text(job, search.folders),
        .home = keep_text(job, getenv("HOME")),
        .library_path = library_path_of(job, query),
        .preload = keep_text(job, environment_value(given, LOADER_PRELOAD)),
        .own_path = daemon->own_path,
        .own_libraries = own_libraries(daemon->own_path),
        .own_libc = bundle_cache_libc(),
        .owner_folder = keep_text(job, owned_directory(daemon, owner, copy)),
        .caller_folder = keep_if_given(job, caller->directory),
        .caller_copy = keep_if_given(job, caller->copy),
        .root = keep_if_given(job, caller->root),
        .script = keep_if_given(job, caller->script),
        .address = keep_text(job, environment_value(given, FOLDER_VARIABLE "=")),
        .kind = own_kind(),
        .copy = choose_copy(query),
        .is_direct = is_direct(query),
        .only_asks = caller->only_asks,
        .is_for_rank = is_for_rank(query),
        .of_node = (enum loader_verdict)MIN_OF(caller->lacks, LOADER_LACKS_LIBC),
        .has_directory = daemon->tasks.has_directory || owned_has_copies(owner)};
    struct program_query *kept = &job->question.query;
    kept->environment = NULL;
    kept->offer.data = (const uint8_t *)keep_bytes(job, query->offer.data, query->offer.length);
    kept->file = keep_text(job, search.file);
    kept->caller = NULL;
    kept->description.data = (const uint8_t *)keep_bytes(job, query->description.data,
                                                         query->description.length);
}

/* Only the host of the caller has the copy that its view names. */
static void take_callers_view(struct job *job, const struct program_query *query)
{
    struct program_question *question = &job->question;
    const char *view = query->caller->view;
    const char *self = job->daemon->own_path;
    const char **paths[] = {&question->query.file, &question->script, &question->caller_folder,
                            &question->owner_folder};
    char path[PATH_MAX];
    if (!*view || job->kind != EFFECT_PROGRAM_DESCRIBE)
        return;
    for (size_t i = 0; i < ARRAY_LEN(paths); i++)
        *paths[i] = keep_text(job, mounted_outside(view, *paths[i], path, sizeof(path)));
    str_format(path, sizeof(path), "%.*spvm-run", (int)(program_last_name(self) - self), self);
    question->view = (struct program_view){keep_text(job, view), keep_text(job, path)};
}

/* The pieces of one program keep their order. Questions about one file share its digest. */
static uint64_t lane_of(const struct effect *effect, const struct program_query *query)
{
    const uint64_t lane = hash_number(HASH_BEGIN, effect->kind);
    if (effect->kind == EFFECT_PROGRAM_STORE)
        return hash_number(lane, effect->peer);
    if (query->description.length > 0)
        return hash_bytes(lane, query->description.data, query->description.length);
    return hash_bytes(lane, query->file, query->file ? strlen(query->file) : 0);
}

static void fill_job(struct job *job, const struct effect *effect)
{
    const bool is_fetched = effect->kind == EFFECT_PROGRAM_STORE;
    job->question.writer = hash_number(job->epoch, is_fetched ? effect->peer : effect->ticket);
    job->folder = keep_text(job, effect->text);
    job->piece = slice_hold(effect->bytes);
    if (effect->kind != EFFECT_PROGRAM_READ)
        return;
    struct buf *room = buf_create(PROGRAM_PIECE_BYTES);
    job->lacks_memory |= !room;
    if (room)
        job->piece = slice_of(room, 0, PROGRAM_PIECE_BYTES);
    buf_drop(room);
}

static void submit_job(struct daemon *daemon, const struct effect *effect,
                       const struct program_query *query)
{
    const struct event failure = failure_of(effect);
    struct job *job = mem_alloc(sizeof(*job));
    if (job) {
        *job = (struct job){
            .errand = {.work = run_job, .done = finish_job, .lane = lane_of(effect, query)},
            .daemon = daemon,
            .epoch = daemon->epoch,
            .kind = effect->kind,
            .event = failure};
        fill_question(job, query);
        take_callers_view(job, query);
        fill_job(job, effect);
    }
    if (job && !job->lacks_memory) {
        errand_submit(daemon->errands, &job->errand);
        return;
    }
    if (job)
        job_destroy(job);
    daemon_event(daemon, &failure);
}

void perform_child_find(struct daemon *daemon, struct effect *effect)
{
    const struct program_query query = {.file = effect->child.file,
                                        .caller = caller_in((struct wire_caller_list){0})};
    submit_job(daemon, effect, &query);
}

void perform_program(struct daemon *daemon, struct effect *effect)
{
    submit_job(daemon, effect, effect->query);
}
