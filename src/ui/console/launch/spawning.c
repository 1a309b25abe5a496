/* SPDX-License-Identifier: BSD-3-Clause */
/* The paths of a request are those of the asking rank, which may work in a copy of the directory,
 * and run a copy of the user's program. They are turned into the user's own first. */
#include "console/launch/spawning.h"

#include "base/each.h"
#include "base/folder_service.h"
#include "base/mem.h"
#include "base/names.h"
#include "base/program.h"
#include "console/common/out.h"
#include "console/launch/folder_copies.h"
#include "console/launch/mpirun.h"
#include "console/launch/start.h"
#include "console/mpirun/spawn_request.h"
#include "publish/host_table.h"
#include "system/file.h"

#include <stdlib.h>
#include <string.h>

struct attempt {
    struct launch *launch;
    const struct spawning *spawning;
    struct spawn_request request;
    struct spawned *spawned;
    size_t capacity; /* of its mapping */
    struct spans computers;
    struct arena texts;
    struct strbuf error;
};

/* ---- paths ---- */

/* Returns the user's name for a |path| of the asking rank. It is relative if hosts have copies. */
static const char *translate(struct attempt *attempt, const char *path)
{
    if (*path != '/')
        path = arena_format(&attempt->texts, "%s/%s", attempt->request.directory, path);
    need_memory(path != nullptr);
    const char *rest = attempt->launch->copies_folder
                           ? folder_address_rest(getenv(FOLDER_VARIABLE), path)
                           : nullptr;
    if (rest)
        path = arena_format(&attempt->texts, ".%s", rest);
    need_memory(path != nullptr);
    return path;
}

static const char *translate_list(struct attempt *attempt, const char *paths)
{
    struct strbuf list = {0}, path = {0};
    for (size_t length; *(paths += strspn(paths, ":")); paths += length) {
        length = strcspn(paths, ":");
        text_cut(&path, 0);
        text_add(&path, paths, length);
        text_addf(&list, "%s%s", list.length > 0 ? ":" : "",
                  translate(attempt, strbuf_text(&path)));
    }
    const char *kept = list.length > 0 ? arena_strdup(&attempt->texts, list.text) : nullptr;
    need_memory(kept || list.length == 0);
    strbuf_fini(&list);
    strbuf_fini(&path);
    return kept;
}

static void find_program(struct attempt *attempt, struct mpirun_program command,
                         struct launch_part *part)
{
    const char *word = *command.argv.words;
    const char *directory = command.directory ? command.directory : attempt->request.directory;
    command.directory = translate(attempt, directory);
    if (str_equal(command.directory, "."))
        command.directory = nullptr;
    else if (str_has_prefix(command.directory, "./"))
        command.directory += strlen("./");
    if (command.search_path)
        command.search_path = translate_list(attempt, command.search_path);
    if (program_is_copy(word) && str_equal(translate(attempt, word), word)) /* the rank's argv[0] */
        str_copy(part->program, sizeof(part->program), attempt->spawning->asker->program);
    else if (*word == '/')
        str_copy(part->program, sizeof(part->program), translate(attempt, word));
    else
        mpirun_find_program(&command, part->program);
    part->argv = command.argv.words + 1;
    part->directory = command.directory;
    if (!attempt->launch->copies_folder && !file_exists_in(part->directory, "."))
        text_fail(&attempt->error, "there is no directory %s; create it first", part->directory);
}

/* ---- places ---- */

static bool has_host_name(const struct attempt *attempt, size_t computer, const char *name)
{
    const char *reported = attempt->spawning->host_names[computer];
    return reported && rank_hosts_is_same_name(reported, name);
}

/* A program may use the launch's name for a host, or that of MPI_Get_processor_name(). */
static size_t find_computer(struct attempt *attempt, const char *name)
{
    const struct rank_hosts *hosts = &attempt->launch->mpirun->hosts;
    const size_t own = attempt->spawning->computer;
    if (is_one_of(name, NAMES("localhost", "127.0.0.1", "::1")))
        return own;
    for (size_t i = 0; i < hosts->count; i++) {
        if (hosts->slots[i] > 0 && rank_hosts_is_same_name(hosts->computers[i].name, name))
            return i;
    }
    if (has_host_name(attempt, own, name))
        return own;
    for (size_t i = 0; i < hosts->count; i++) {
        if (has_host_name(attempt, i, name))
            return i;
    }
    text_fail(&attempt->error, "%s is not a host of this run; add it to --host or to the hostfile",
              name);
    return own;
}

static void add_ranks(struct attempt *attempt, struct launch_part *part, const struct mapping *more)
{
    struct mapping *all = &attempt->spawned->mapping;
    if (all->size + more->size > RANK_COUNT_MAX)
        text_fail(&attempt->error, "a spawn may have at most %d ranks; start fewer",
                  RANK_COUNT_MAX);
    need_memory(MEM_GROW(&all->computers, &attempt->capacity, all->size + more->size) == 0);
    part->count = more->size;
    ARRAY_EACH(computer, more->computers, more->size) {
        all->computers[all->size++] = *computer;
        mpirun_note_rank(attempt->launch, part, &attempt->computers, *computer);
    }
}

/* A lost host has no slots for ranks that name none. */
static void place_program(struct attempt *attempt, struct spawn_program *program,
                          struct launch_part *part)
{
    const struct mpirun *mpirun = attempt->launch->mpirun;
    const struct rank_hosts *hosts = &mpirun->hosts;
    uint32_t *slots = allocate(hosts->count, sizeof(*slots));
    const struct spawn_room room = {hosts->computers, hosts->count, slots, attempt->spawning->busy,
                                    mpirun->command.policy.forbids_oversubscription};
    struct mapping mapping = {0};
    for (size_t i = 0; i < hosts->count; i++)
        slots[i] = *host_table_name(hosts->computers[i].host_tid) ? hosts->slots[i] : 0;
    ARRAY_EACH(entry, program->hosts.items, program->hosts.count)
        entry->computer = find_computer(attempt, entry->name.text);
    if (attempt->error.length == 0 && spawn_place(&mapping, program, &room, &attempt->error) == 0)
        add_ranks(attempt, part, &mapping);
    mem_free(mapping.computers);
    mem_free(slots);
}

/* ---- the start ---- */

static void make_parts(struct attempt *attempt)
{
    struct spawned *spawned = attempt->spawned;
    spawned->parts = allocate(attempt->request.count, sizeof(*spawned->parts));
    spawned->appnums = allocate(attempt->request.count, sizeof(*spawned->appnums));
    ARRAY_EACH(program, attempt->request.programs, attempt->request.count) {
        spawned->appnums[spawned->part_count] = program->appnum;
        struct launch_part *part = &spawned->parts[spawned->part_count++];
        text_append(&part->variables, &attempt->spawning->asker->variables);
        text_append(&part->variables, &program->command.variables);
        if (attempt->request.top && attempt->launch->copies_folder)
            text_addf(&part->variables, FOLDER_SPAWNER "=%s%c", attempt->request.top, 0);
        find_program(attempt, program->command, part);
        place_program(attempt, program, part);
    }
}

static bool provide_copies(const struct attempt *attempt)
{
    ARRAY_EACH(part, attempt->spawned->parts, attempt->spawned->part_count) {
        ARRAY_EACH(span, part->slots.items, part->slots.count) {
            if (!folder_copies_add_host(attempt->launch, host_table_name((int)span->key)))
                return false;
        }
    }
    return true;
}

static bool start_ranks(struct owned *owned, const struct attempt *attempt)
{
    struct spawned *spawned = attempt->spawned;
    const struct start start = {spawned->parts, spawned->part_count, attempt->spawning->first_part,
                                attempt->computers};
    spawned->tids = allocate(spawned->mapping.size, sizeof(*spawned->tids));
    const int started = start_more_tasks(owned->console, attempt->launch, &start, spawned->tids);
    if (started == (int)spawned->mapping.size &&
        mpirun_check_places(attempt->launch, &spawned->mapping, spawned->tids))
        return true;
    owned_withdraw(owned, spawned->tids, started);
    return false;
}

bool spawning_start(struct owned *owned, const struct spawning *spawning, struct spawned *spawned)
{
    struct attempt attempt = {.launch = owned->launch, .spawning = spawning, .spawned = spawned};
    *spawned = (struct spawned){0};
    if (attempt.launch->saver)
        text_fail(&attempt.error,
                  "a checkpoint cannot hold spawned ranks; leave out --checkpoint, or "
                  "start all ranks with `pvm mpirun -n`");
    else if (spawn_request_read(&attempt.request, spawning->words, &attempt.error) == 0)
        make_parts(&attempt);
    if (attempt.error.length > 0)
        out_explain("MPI_Comm_spawn: %s", attempt.error.text);
    const bool is_started = attempt.error.length == 0 && provide_copies(&attempt) &&
                            start_ranks(owned, &attempt);
    spawn_request_fini(&attempt.request);
    mem_free(attempt.computers.items);
    arena_fini(&attempt.texts);
    strbuf_fini(&attempt.error);
    return is_started;
}

void spawned_fini(struct spawned *spawned)
{
    start_free_parts(spawned->parts, spawned->part_count);
    mem_free(spawned->appnums);
    mem_free(spawned->mapping.computers);
    mem_free(spawned->tids);
}
