/* SPDX-License-Identifier: BSD-3-Clause */
/* Uploads the working directory to the mirror on the host of a detached run's controller. The
 * upload's records travel in requests (runs/journal/request.h), so they follow the controller. */
#ifndef RUNS_VERBS_PUSH_H
#define RUNS_VERBS_PUSH_H

#include "run/protocol/display.h"
#include "runs/journal/stage.h"
#include "runs/query/run_client.h"

#define PUSH_HOST "the controller's host"

struct push {
    /* Set by the caller. */
    struct run_client *client;
    struct packing *packing; /* it takes failures, and starts a controller if there is none */
    bool is_of_packer; /* then the controller shows the progress, and the run's end ends the push */

    struct display display;
    struct transfer_timer timer;
    uint64_t asked_us; /* when a packer last asked whether the run is over */
};

struct pusher push_pusher(struct push *push);

#endif
