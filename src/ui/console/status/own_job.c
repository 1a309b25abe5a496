/* SPDX-License-Identifier: BSD-3-Clause */
/* Runs squeue for one job, without the user's filters. */
#include "console/status/own_job.h"

#include "base/str.h"
#include "console/common/inquire.h"
#include "console/common/out.h"
#include "pool/slurm.h"
#include "system/capture.h"

#include <stdio.h>
#include <stdlib.h>

#define UNFILTER "unset SLURM_CLUSTERS $(env | sed -n 's/^\\(SQUEUE_[A-Z0-9_]*\\)=.*/\\1/p')\n"
#define SQUEUE "exec squeue -a -h -o '" SLURM_QUEUE_FORMAT "' -j \"$SLURM_JOB_ID\" 2> /dev/null"

void own_job_show(void)
{
    static char shell[] = "/bin/sh", option[] = "-c", script[] = UNFILTER SLURM_FIND_OWN_JOB SQUEUE;
    struct strbuf queue = {0};
    char left[DURATION_BYTES];
    struct slurm_status status;
    const char *id = getenv("SLURM_JOB_ID");
    if (!id || !*id)
        return;
    capture_run(
        &(struct capture){.argv = (char *[]){shell, option, script, NULL}, .output = &queue});
    slurm_status_read(&status, strbuf_text(&queue), id);
    strbuf_fini(&queue);
    if (status.state == SLURM_HAS_NODES && status.left_s >= 0)
        out_head(TIME_LEFT_FORMAT, duration_text((double)status.left_s, left), id);
    fflush(stdout);
}
