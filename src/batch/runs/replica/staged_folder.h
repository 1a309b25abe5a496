/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The folder of a detached run, as its controller has it: the inventory and small files from the
 * journal, and the other files in this host's mirror. Workers get their uploads from there.
 *
 * The user's computer pushes these files (runs/verbs/push.h) before the inventory enters the
 * journal. A later controller usually finds them too, since its host has a worker. If a worker
 * wishes for a file that the mirror lacks, it waits until the packer has pushed that again.
 */
#ifndef RUNS_REPLICA_STAGED_FOLDER_H
#define RUNS_REPLICA_STAGED_FOLDER_H

#include "run/controller/host_folders.h"
#include "run/mirror/download.h"
#include "runs/journal/request.h"

struct staged_folder {
    /* Set by the caller. */
    const char *project, *root, *host;
    const struct catalog *catalog;

    struct mirror_download held; /* pins the files of the inventory, if that |is_mirrored| */
    bool is_mirrored;
    bool lacks_files;      /* that a worker waits for */
    struct strbuf failure; /* they cannot come; the caller stops the run, and clears this */
    struct strbuf progress;
    uint64_t announced_bytes; /* REQUEST_ANNOUNCE; 0 once the directory has come */
    struct map pushes;        /* by the number of their next request */
};

struct folder_supplier staged_folder_supplier(struct staged_folder *folder);
/* True if a REQUEST_PUSH has an offer. */
bool staged_folder_is_offer(const struct record *request);
/* Takes a REQUEST_PUSH, and writes the |body| of its answer. */
enum push_answer staged_folder_take(struct staged_folder *folder, const struct record *request,
                                    struct strbuf *body);
void staged_folder_fini(struct staged_folder *folder);

#endif
