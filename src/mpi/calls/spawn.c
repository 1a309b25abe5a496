/* SPDX-License-Identifier: BSD-3-Clause */
/* The root asks the launcher for the new ranks, and then meets the first of them. The launcher
 * reads the keys of the info objects, since they are about hosts and paths. */
#include "calls/spawn.h"

#include "base/each.h"
#include "base/folder_service.h"
#include "base/mem.h"
#include "base/ranks.h"
#include "calls/api.h"
#include "calls/arguments.h"
#include "calls/bridge.h"
#include "runtime/info.h"
#include "runtime/world.h"
#include "system/file.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

constexpr size_t HOSTFILE_BYTES_MAX = 16 << 20;
constexpr int SPAWNED_MAX = 1 << 18;

/* The arguments that only the root has. */
struct wish {
    int count;
    char *const *commands;
    char **const *arguments; /* may be NULL, like each of its elements */
    const int *maxprocs;
    struct info *const *infos;
};

static void add_word(struct strbuf *words, enum ranks_word kind, const char *text)
{
    strbuf_addf(words, "%c%s%c", kind, text, 0);
}

/* A program may have written the hostfile on this host. */
static int add_key(struct strbuf *words, const struct info_entry *entry)
{
    struct strbuf text = {0};
    const bool is_file = ranks_is_hostfile_key(entry->key);
    const char *problem = is_file ? file_read_text(entry->value, HOSTFILE_BYTES_MAX, &text)
                                  : nullptr;
    add_word(words, RANKS_WORD_KEY, entry->key);
    add_word(words, RANKS_WORD_VALUE, is_file ? strbuf_text(&text) : entry->value);
    strbuf_fini(&text);
    return problem ? FAIL(MPI_ERR_SPAWN, "hostfile %s: %s", entry->value, problem) : MPI_SUCCESS;
}

static int add_program(struct strbuf *words, const struct wish *wish, int index)
{
    const struct info *info = wish->infos[index];
    add_word(words, RANKS_WORD_COMMAND, wish->commands[index]);
    for (char **word = wish->arguments ? wish->arguments[index] : nullptr; word && *word; word++)
        add_word(words, RANKS_WORD_ARGUMENT, *word);
    strbuf_addf(words, "%c%d%c", RANKS_WORD_COUNT, wish->maxprocs[index], 0);
    for (int i = 0; info && i < info->count; i++)
        TRY(add_key(words, &info->entries[i]));
    return MPI_SUCCESS;
}

static int describe_wish(struct strbuf *words, const struct wish *wish)
{
    char *directory = getcwd(nullptr, 0);
    if (!directory)
        return FAIL(MPI_ERR_SPAWN, "this rank has no working directory: %s", strerror(errno));
    add_word(words, RANKS_WORD_DIRECTORY, directory);
    free(directory);
    const char *top = getenv(FOLDER_HERE);
    if (top)
        add_word(words, RANKS_WORD_TOP, top);
    for (int i = 0; i < wish->count; i++)
        TRY(add_program(words, wish, i));
    return words->failed ? FAIL_NO_MEMORY() : MPI_SUCCESS;
}

/* Sets |total| to the number of error codes. */
static int check_wish(const struct wish *wish, int *total)
{
    int sum = 0;
    if (wish->count < 1 || !wish->commands || !wish->maxprocs)
        return FAIL(MPI_ERR_ARG, "the root names no program");
    for (int i = 0; i < wish->count; i++) {
        if (!wish->commands[i] || !*wish->commands[i])
            return FAIL(MPI_ERR_ARG, "the command is null or empty");
        if (wish->maxprocs[i] < 1 || wish->maxprocs[i] >= SPAWNED_MAX - sum)
            return FAIL(MPI_ERR_ARG, "maxprocs must be from 1 to %d, and not %d",
                        SPAWNED_MAX - 1 - sum, wish->maxprocs[i]);
        sum += wish->maxprocs[i];
    }
    *total = sum;
    return MPI_SUCCESS;
}

/* Sets the |codes| of the ranks that have started. */
static int start_ranks(struct bridge *bridge, const struct wish *wish, int *codes)
{
    struct strbuf words = {0};
    struct process_name first;
    TRY(bridge_check_launched(bridge->local));
    int *counts = world_calloc((size_t)wish->count, sizeof(*counts));
    int error = describe_wish(&words, wish);
    if (!error && !launcher_spawn(&words, &first, counts, wish->count))
        error = FAIL(MPI_ERR_SPAWN, "`pvm mpirun` has not started the ranks, for the reason above");
    for (int i = 0; !error && i < wish->count; codes += wish->maxprocs[i++]) {
        ARRAY_EACH(code, codes, counts[i])
            *code = MPI_SUCCESS;
    }
    if (!error)
        meeting_connect(&first, ENTRANCE_FOR_PARENT, nullptr, &bridge->meeting);
    strbuf_fini(&words);
    mem_free(counts);
    return error;
}

static int spawn(const struct wish *wish, int root, struct comm *comm, struct comm **result,
                 int errcodes[])
{
    struct bridge bridge = {.local = comm, .leader = root};
    int total = 0;
    TRY(bridge_check(&bridge));
    TRY(bridge_share(&bridge, bridge_leads(&bridge) ? check_wish(wish, &total) : MPI_SUCCESS));
    TRY(api_bcast(&total, 1, datatype_int(), root, comm));
    int *codes = world_calloc((size_t)total, sizeof(*codes));
    ARRAY_EACH(code, codes, total)
        *code = MPI_ERR_SPAWN;
    const int error = bridge_share(
        &bridge, bridge_leads(&bridge) ? start_ranks(&bridge, wish, codes) : MPI_SUCCESS);
    api_bcast(codes, total, datatype_int(), root, comm);
    if (errcodes != MPI_ERRCODES_IGNORE)
        memcpy(errcodes, codes, (size_t)total * sizeof(*codes));
    mem_free(codes);
    return error ? error : bridge_join(&bridge, result);
}

int api_comm_spawn(const char *command, char *argv[], int maxprocs, struct info *info, int root,
                   struct comm *comm, struct comm **result, int errcodes[])
{
    const struct wish wish = {1, (char *const *)&command, &argv, &maxprocs, &info};
    return spawn(&wish, root, comm, result, errcodes);
}

int api_comm_spawn_multiple(int count, char *commands[], char ***arguments, const int maxprocs[],
                            struct info **infos, int root, struct comm *comm, struct comm **result,
                            int errcodes[])
{
    return spawn(&(struct wish){count, commands, arguments, maxprocs, infos}, root, comm, result,
                 errcodes);
}

void spawn_meet_parents(void)
{
    struct bridge bridge = {.local = &comm_world};
    if (!world.has_parent)
        return;
    if (bridge_leads(&bridge))
        bridge.meeting = meeting_accept(ENTRANCE_FOR_PARENT);
    bridge_join(&bridge, &comm_parent);
    str_copy(comm_parent->name, sizeof(comm_parent->name), "MPI_COMM_PARENT");
}

int api_comm_get_parent(struct comm **parent)
{
    *parent = comm_parent;
    return MPI_SUCCESS;
}
