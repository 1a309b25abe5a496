/* SPDX-License-Identifier: BSD-3-Clause */
/* The pool's part of the daemon's configuration (pvm-mpp(7)), for
 * config.c. Options are whole words, as in Intel's NX: -sz 32, -pn fast, -pool slurm, -policy cube.
 * Functions that return int give 0, or -1 with a message in |error|. */
#ifndef PVMD_POOLCONF_H
#define PVMD_POOLCONF_H

#include "base/str.h"
#include "pool/pool.h"
#include "pool/slurm.h"

enum { CONFIG_ERROR_BYTES = 1024, CONFIG_FABRIC_BYTES = 256 };

/* Compute nodes of this host: pvm-mpp(7). */
struct pool_settings {
    const char *provider; /* "local", "slurm", "command"; NULL = an ordinary host */
    const struct pool_policy *policy;
    uint32_t size;         /* -sz; 0 = not set */
    const char *partition; /* -pn; NULL = the machine's default */
    bool needs_slurm;      /* --slurm */
    bool is_given;         /* use the nodes of the job that this daemon runs in */
    bool is_only_node;     /* that job has just this computer, which is an ordinary host */
    struct slurm_job job;  /* owned; empty for a host that another one has started */
    uint32_t node_tasks;   /* PVM_NODE_TASKS; 0 = not set */
    double queue_wait_s;   /* PVM_QUEUE_WAIT; 0 = no limit */
    uint32_t cubes_max;
    uint32_t partition_min;
    char fabric[CONFIG_FABRIC_BYTES]; /* PVM_FABRIC, for tasks on nodes; "" = none */
};

/* True if |word| is a pool option. Its value is the next argument. */
bool poolconf_is_option(const char *word);
/* Applies the pool option |word|. |value| is NULL if missing, and must outlive |settings|. */
int poolconf_option(struct pool_settings *settings, const char *word, const char *value,
                    char error[CONFIG_ERROR_BYTES]);
/* Fills the remaining settings from the environment and chooses the provider. */
int poolconf_finish(struct pool_settings *settings, bool is_new_host,
                    char error[CONFIG_ERROR_BYTES]);
/* Writes the message into |error|, and returns -1. */
int config_fail(char *error, const char *format, ...) PRINTF_LIKE(2, 3);

#endif
