/* SPDX-License-Identifier: BSD-3-Clause */
/* Nobody knows what the jobs will write, so a disk must have more room than the trees need. */
#include "run/files/tree_place.h"

#include "base/hash.h"
#include "base/program.h"
#include "run/util/tree.h"
#include "settings/places.h"
#include "settings/settings.h"
#include "system/filesystem.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define AMPLE_BYTES ((uint64_t)1 << 30)

enum {
    CLONED_BYTES_MIN = 1 << 20,    /* a smaller tree is not worth a search for reflinks */
    REMOTE_ENTRY_BYTES = 100 << 10 /* a file server could send these while it makes one entry */
};

static bool lets_programs_run(const char *folder)
{
    char path[PATH_BYTES];
    const int fd = mkstemp(path_format(path, "%s/new.XXXXXX", folder));
    if (fd < 0)
        return false;
    const bool lets = fchmod(fd, S_IRWXU) == 0 && access(path, X_OK) == 0;
    close(fd);
    unlink(path);
    return lets;
}

static bool suits_trees(const char *folder)
{
    const uint64_t usual_bytes = tree_free_bytes(temporary_folder()) / 2;
    return tree_free_bytes(folder) >= MIN_OF(usual_bytes, AMPLE_BYTES) && lets_programs_run(folder);
}

/* True if a filter for hidden paths would drop all files of a copy in |parent|, but not the
 * user's own. */
static bool hides_files(const struct scratch *scratch, const char *parent)
{
    return strstr(parent, "/.") && !strstr(scratch->folder, "/.");
}

bool tree_place_choose_lasting(struct scratch *scratch, struct strbuf *refusals)
{
    char path[PLACE_PATH_BYTES], best[PLACE_PATH_BYTES] = "";
    bool suits = false;
    size_t next = 0;
    while (!suits && places_make(PLACE_WORK, &next, "", 0, path, refusals)) {
        if (realpath(path, scratch->parent) && hides_files(scratch, scratch->parent)) {
            text_addf(refusals, "%s%s: its path has a hidden name", refusals->length ? "; " : "",
                      scratch->parent);
            continue;
        }
        suits = suits_trees(path);
        if (suits || !*best)
            str_copy(best, sizeof(best), path);
    }
    return *best && realpath(best, scratch->parent);
}

static bool is_on_node(void)
{
    return settings_text(SETTING_PVM_NODE) || getenv("SLURM_JOB_ID");
}

/* A retry takes the files of a cut attempt (run/worker/remains.h), and srun in a job starts
 * processes on the other nodes of its allocation. */
static bool is_for_other_nodes(const struct setup *setup)
{
    const char *nodes = getenv("SLURM_JOB_NUM_NODES");
    return is_on_node() && (setup->has_retries || (nodes && !str_equal(nodes, "1")));
}

static uint64_t count_trees(const struct setup *setup)
{
    return MAX_OF(setup->slots / MAX_OF(setup->needs.cpus, 1), 1);
}

/* Trees take half of the room. An ordinary host rather runs fewer jobs than leave its disk. */
static uint64_t wanted_room(const struct setup *setup)
{
    const uint64_t once_bytes = setup->basefile_bytes + setup->read_only_bytes;
    if (!is_on_node())
        return once_bytes + 2 * setup->tree_bytes;
    return once_bytes + MAX_OF(2 * count_trees(setup) * setup->tree_bytes, AMPLE_BYTES);
}

/* True if trees in |parent| would share much with the mirror, and have room for the rest. */
static bool gains_by_mirror(const struct setup *setup, const char *mirrors, const char *parent)
{
    const unsigned sharing = tree_try_sharing(mirrors, parent);
    const uint64_t own_bytes = count_trees(setup) * setup->tree_bytes;
    const uint64_t entries = count_trees(setup) * setup->tree_entries;
    if (filesystem_kind(parent) == FILESYSTEM_REMOTE &&
        setup->read_only_bytes < own_bytes + entries * REMOTE_ENTRY_BYTES)
        return false;
    return sharing & SHARES_BLOCKS ||
           (sharing && setup->read_only_bytes > 0 && own_bytes < tree_free_bytes(parent) / 2);
}

/* Returns false if neither the place |local| nor one for work gains by the mirror. */
static bool choose_beside_mirror(struct scratch *scratch, const struct setup *setup,
                                 const char *local)
{
    char mirrors[PLACE_PATH_BYTES];
    struct strbuf refusals = {0};
    bool is_chosen = false;
    if (places_make(PLACE_COPIES, &(size_t){0}, "", 0, mirrors, &refusals)) {
        str_copy(scratch->parent, PATH_BYTES, local);
        is_chosen = gains_by_mirror(setup, mirrors, local) ||
                    (tree_place_choose_lasting(scratch, &refusals) &&
                     gains_by_mirror(setup, mirrors, scratch->parent) &&
                     suits_trees(scratch->parent));
    }
    strbuf_fini(&refusals);
    return is_chosen;
}

/* Writes the first folder on this computer's disks that has |wanted_bytes| free, or else the one
 * with the most. Returns its free bytes, or 0 if none suits. */
static uint64_t find_local(uint64_t wanted_bytes, char best[PATH_BYTES])
{
    const char *const folders[] = {temporary_folder(), scratch_local_parent()};
    char cleared[PATH_BYTES], real[PATH_BYTES];
    uint64_t best_bytes = 0;
    if (!realpath("/tmp", cleared))
        str_copy(cleared, sizeof(cleared), "/tmp");
    for (size_t i = 0; i < ARRAY_LEN(folders) && best_bytes <= wanted_bytes; i++) {
        if (!realpath(folders[i], real) || (path_lies_in(real, cleared) && !is_on_node()) ||
            filesystem_is_in_memory(real) || tree_free_bytes(real) <= best_bytes ||
            !suits_trees(real))
            continue;
        best_bytes = tree_free_bytes(real);
        str_copy(best, PATH_BYTES, real);
    }
    return best_bytes;
}

/* |node_place| is the answer on a compute node whose system does not tell. */
static enum tree_place kind_of(const char *parent, enum tree_place node_place)
{
    if (filesystem_kind(parent) == FILESYSTEM_REMOTE)
        return TREES_ON_SHARED_DISK;
    return is_on_node() ? node_place : TREES_ON_HOST;
}

enum tree_place tree_place_choose(struct scratch *scratch, const struct setup *setup,
                                  struct strbuf *refusals)
{
    char local[PATH_BYTES];
    if (setup->is_launch && tree_place_choose_lasting(scratch, refusals))
        return TREES_ON_HOST;
    if (scratch_choose_refuge(scratch, setup->run))
        return kind_of(scratch->parent, TREES_ON_SHARED_DISK);
    if (setup->has_tmpdir) {
        str_copy(scratch->parent, PATH_BYTES, temporary_folder());
        return TREES_ON_HOST;
    }
    const uint64_t wanted_bytes = wanted_room(setup);
    const uint64_t local_bytes = is_for_other_nodes(setup) ? 0 : find_local(wanted_bytes, local);
    const bool may_gain = setup->read_only_bytes > 0 ||
                          (setup->tree_bytes >= CLONED_BYTES_MIN && !is_on_node());
    if (local_bytes && may_gain && choose_beside_mirror(scratch, setup, local))
        return kind_of(scratch->parent,
                       str_equal(scratch->parent, local) ? TREES_ON_NODE : TREES_ON_SHARED_DISK);
    if (local_bytes <= wanted_bytes && tree_place_choose_lasting(scratch, refusals) &&
        tree_free_bytes(scratch->parent) >= local_bytes)
        return kind_of(scratch->parent, TREES_ON_SHARED_DISK);
    str_copy(scratch->parent, PATH_BYTES, local_bytes ? local : temporary_folder());
    return local_bytes ? kind_of(local, TREES_ON_NODE) : TREES_NOWHERE;
}

uint64_t tree_place_key(const char *parent)
{
    struct stat status = {0};
    stat(parent, &status);
    return hash_number(path_key(parent), status.st_ino);
}
