/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Chooses the disk for the trees of jobs and tasks, and sets the |parent| of their scratch folder.
 *
 * Trees hold the only copy of work, so on an ordinary host they must outlast a reboot. A compute
 * node takes its own disk, because the copies of all nodes would fill the home. That disk is out of
 * reach after the node's Slurm job, so trees that another node must find lie in a place for work.
 *
 * Hard links and reflinks work only within one file system, so trees follow the mirror for them.
 */
#ifndef RUN_FILES_TREE_PLACE_H
#define RUN_FILES_TREE_PLACE_H

#include "run/files/scratch.h"

enum tree_place {
    TREES_NOWHERE, /* see the refusals */
    TREES_ON_HOST,
    TREES_ON_NODE, /* where `pvm clean` does not get */
    TREES_ON_SHARED_DISK
};

/* For tasks: a place for work, which the nodes of a cluster share; if possible one that lets
 * programs run and has room. Returns false with the |refusals| of settings/places.h. */
bool tree_place_choose_lasting(struct scratch *scratch, struct strbuf *refusals);
/* For the jobs of a run. */
enum tree_place tree_place_choose(struct scratch *scratch, const struct setup *setup,
                                  struct strbuf *refusals);
/* A number that is equal on all computers that see the folder |parent|. */
uint64_t tree_place_key(const char *parent);

#endif
