/* SPDX-License-Identifier: BSD-3-Clause */
/* Directories may have traded names, so the agent takes all files out before it puts any back. */
#include "fs/directory/moves.h"

#include "base/mem.h"
#include "run/options/per_host.h"
#include "run/util/tree.h"
#include "system/file.h"
#include "system/served_file.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define WAITING_ROOM ".pvm-run.moving-%zu"

/* ---- the server ---- */

struct followed {
    struct node *node;
    struct strbuf name;
};

void moves_find(struct moves *moves)
{
    struct location place;
    struct stat status;
    MAP_EACH_BACKWARDS(struct followed, followed, &moves->followed) {
        struct node *node = followed->node;
        scope_locate(moves->scope, node->pin, &place);
        if (fstat(node->pin, &status) < 0 || status.st_nlink == 0) {
            strbuf_fini(&followed->name);
            mem_free(map_remove(&moves->followed, node->number));
            nodes_release(moves->nodes, node);
        } else if (!str_equal(place.name, followed->name.text)) {
            words_add(&moves->pairs, followed->name.text);
            words_add(&moves->pairs, place.name);
            text_cut(&followed->name, 0);
            text_addf(&followed->name, "%s", place.name);
        }
    }
}

/* A directory that takes the name of a removed one inherits the host's files. The top has no name,
 * and keeps it. */
void moves_use(struct moves *moves, struct node *node, const char *name, bool may_fill)
{
    bool has_changed = false;
    MAP_EACH(const struct followed, followed, &moves->followed)
        has_changed |= (followed->node == node) != str_equal(followed->name.text, name);
    if (*name && (may_fill || has_changed) && !map_get(&moves->followed, node->number)) {
        struct followed *followed = entry_make(&moves->followed, node->number, sizeof(*followed));
        followed->node = node;
        text_addf(&followed->name, "%s", name);
        nodes_hold(moves->nodes, node);
    }
    if (has_changed)
        moves_find(moves);
}

/* ---- the agent ---- */

/* A visit to the entries of one directory. */
struct visit {
    const struct scope *scope;
    const char *name;     /* by which the patterns judge them */
    struct strbuf *names; /* a word list */
    bool is_filled;
};

static bool is_per_host(const struct scope *scope, const char *directory, const char *name)
{
    return per_host_matches(&scope->per_host,
                            path_format((char[PATH_BYTES]){}, "%s/%s", directory, name));
}

static void find_filled(void *context, const char *path, const char *name,
                        const struct stat *status)
{
    struct visit *visit = context;
    char below[PATH_BYTES];
    path_format(below, "%s%s%s", visit->name, *visit->name ? "/" : "", name);
    struct visit inner = {visit->scope, below, visit->names, false};
    if (per_host_matches(&visit->scope->per_host, below))
        visit->is_filled = true;
    else if (S_ISDIR(status->st_mode))
        file_each(path, find_filled, &inner);
    if (inner.is_filled)
        words_add(visit->names, below);
}

void moves_list_filled(const struct scope *scope, int root, struct strbuf *names)
{
    file_each(served_way(root, (char[SERVED_WAY_BYTES]){}), find_filled,
              &(struct visit){.scope = scope, .name = "", .names = names});
}

static void list_own(void *context, const char *path, const char *name, const struct stat *status)
{
    const struct visit *visit = context;
    if (is_per_host(visit->scope, visit->name, name))
        words_add(visit->names, name);
}

/* Removes those above it too, as far as they are empty. */
static void remove_directory(int root, const char *name)
{
    char path[PATH_BYTES];
    str_copy(path, sizeof(path), name);
    for (char *end = path + strlen(path); end; end = strrchr(path, '/')) {
        *end = '\0';
        if (unlinkat(root, path, AT_REMOVEDIR) < 0)
            return;
    }
}

/* One half of the move of a directory's files from the name |old| to |new|. */
struct step {
    const char *old, *new;
    const char *from, *to; /* one of them is a WAITING_ROOM */
};

static void take_step(const struct scope *scope, int root, struct step step, struct strbuf *fault)
{
    char way[SERVED_WAY_BYTES], from[PATH_BYTES], to[PATH_BYTES];
    struct strbuf names = {};
    served_way(root, way);
    file_each(path_format(from, "%s/%s", way, step.from), list_own,
              &(struct visit){.scope = scope, .name = step.old, .names = &names});
    WORDS_EACH(name, &names) {
        path_format(from, "%s/%s/%s", way, step.from, name);
        path_format(to, "%s/%s/%s", way, step.to, name);
        if (*step.new == '/' || !is_per_host(scope, step.new, name) || make_parents(to) < 0 ||
            rename(from, to) < 0)
            text_fail(fault,
                      "could not take %s along from %s to %s; pass a pattern to --per-host that "
                      "matches it in both, and rename to a name that is free",
                      name, step.old, step.new);
    }
    if (names.length > 0)
        remove_directory(root, step.from);
    strbuf_fini(&names);
}

void moves_repeat(const struct scope *scope, int root, const struct strbuf *pairs,
                  struct strbuf *fault)
{
    char room[PATH_BYTES];
    for (int half = 0; half < 2; half++) {
        const char *old, *new = nullptr;
        for (size_t i = 0; (old = words_next(pairs, new)) && (new = words_next(pairs, old)); i++) {
            path_format(room, WAITING_ROOM, i);
            take_step(scope, root,
                      half == 0 ? (struct step){old, new, old, room}
                                : (struct step){old, new, room, new},
                      fault);
        }
    }
}
