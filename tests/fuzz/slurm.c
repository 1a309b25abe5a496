/* SPDX-License-Identifier: BSD-3-Clause */
/* Any text as Slurm's node list, task counts and queue listing. */
#include "pool/slurm.h"

#include "base/mem.h"
#include "base/str.h"
#include "pool/pool.h"

#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static char *first, *second; /* the input before and after a tab */

static char *variable(const char *name)
{
    return strstr(name, "HET_SIZE") ? NULL : strstr(name, "TASK") ? second : first;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct slurm_job job;
    struct slurm_status status;
    first = mem_strndup((const char *)data, size);
    slurm_status_read(&status, first, "7");
    CHECK(status.left_s >= -1 && (status.state != SLURM_PENDING || status.place > 0));
    second = strchr(first, '\t');
    if (second)
        *second++ = '\0';
    const int result = slurm_job_read(&job, variable);
    CHECK(job.count <= (result < 0 ? 0 : POOL_NODES_MAX));
    for (size_t i = 0; i < job.count; i++)
        CHECK(job.nodes[i].tasks && *job.nodes[i].name && !strpbrk(job.nodes[i].name, "[], "));
    slurm_job_fini(&job);
    mem_free(first);
    return 0;
}
