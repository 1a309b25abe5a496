/* SPDX-License-Identifier: BSD-3-Clause */
/* A viewer that stays, as `pvm web` does. It prints "NAME STATE DONE FAILURES" for each change of
 * the newest run, until it is ended. */
#include "console/common/run_text.h"

#include <inttypes.h>
#include <poll.h>
#include <pvm3.h>
#include <stdio.h>

int main(void)
{
    struct viewer viewer = {0};
    char line[256], last[256] = "";
    while (viewer_look(&viewer, true, 60000000) == 0) {
        const struct seen_run *run = viewer.count ? viewer.runs[viewer.count - 1] : NULL;
        if (run)
            str_format(line, sizeof(line), "%s %s %" PRIu64 " %zu", run->name, run_state(run),
                       run->report.done, run->report.failures.count);
        if (run && !str_equal(line, last)) {
            puts(line);
            fflush(stdout);
            str_copy(last, sizeof(last), line);
        }
        poll(NULL, 0, 20);
    }
    pvm_perror("viewing");
    viewer_close(&viewer);
    return 1;
}
