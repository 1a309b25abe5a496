/* SPDX-License-Identifier: BSD-3-Clause */
/* Carries out requests in a directory of this computer. The server has a store for the shared
 * directory, and the agent has one for the files of --per-host. It follows no link. */
#ifndef FS_DIRECTORY_STORE_H
#define FS_DIRECTORY_STORE_H

#include "fs/directory/handles.h"
#include "fs/directory/moves.h"

/* The nodes of the agent's own store have this bit. */
constexpr uint64_t PER_HOST_NODES = 1ULL << 62;

/* Begins as zeros. */
struct store {
    bool is_per_host;
    struct nodes nodes;
    struct handles handles;
    struct scope scope;
    struct moves moves;
    /* The memory of a reply. */
    struct location directory, other_directory, file, other_file;
    char target[PATH_BYTES], cause[PATH_BYTES];
    struct wr data;
};

/* |words| begin as those of run/protocol/shared_mount.h. Returns false with |error|. */
bool store_open(struct store *store, char *const *words, bool is_per_host, struct strbuf *error);
/* The reply lasts until the next call. Call nodes_trim() between requests. */
struct reply store_serve(struct store *store, const struct request *request);
/* Returns false, or sets an OUTCOME_RECALL that is due. */
bool store_find_recall(struct store *store, struct reply *recall);
/* Counts a look-up of the directory |name|, which it |may_make| with those above it. Returns its
 * node, or 0 with errno. */
uint64_t store_find_directory(struct store *store, const char *name, bool may_make);

#endif
