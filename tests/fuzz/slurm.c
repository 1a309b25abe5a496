/* SPDX-License-Identifier: BSD-3-Clause */
/* Any text as Slurm's node list, task counts, listings and options. */
#include "pool/slurm.h"

#include "base/mem.h"
#include "base/str.h"
#include "pool/pool.h"
#include "pool/slurm_end.h"
#include "pool/slurm_request.h"

#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static char *first, *second; /* the input before and after a tab */

static char *variable(const char *name)
{
    return strstr(name, "HET_SIZE") ? NULL : strstr(name, "TASK") ? second : first;
}

static void size_request(void)
{
    struct slurm_request request = {0};
    struct slurm_site site;
    demand_size_read(&request.demand, second ? second : "9 9");
    request.demand.jobs |= 1;
    slurm_choices_read(&request.choices, NULL, first, variable);
    request.choices.has_memory = false;
    slurm_site_read(&site, first, "");
    slurm_request_fit(&request, &site, 1, true);
    CHECK(request.count >= 1 && request.count <= request.demand.jobs);
    CHECK(slurm_request_idle(&request, &site, SLURM_IDLE_PART, request.count) <= request.count);
    slurm_site_fini(&site);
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
    slurm_test_read(first, status.partition);
    size_request();
    CHECK(slurm_end_cause_of(first, "") != SLURM_END_NONE);
    const int result = slurm_job_read(&job, variable);
    CHECK(job.count <= (result < 0 ? 0 : POOL_NODES_MAX));
    for (size_t i = 0; i < job.count; i++)
        CHECK(job.nodes[i].tasks && *job.nodes[i].name && !strpbrk(job.nodes[i].name, "[], "));
    slurm_job_fini(&job);
    mem_free(first);
    return 0;
}
