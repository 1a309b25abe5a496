/* SPDX-License-Identifier: BSD-3-Clause */
/* Finds the GPUs that this process may open, without loading a maker's library or waking a device.
 *
 * It takes NVIDIA's, or else AMD's, or else Intel's cards. Graphics inside an Intel processor do
 * not count, and neither do the MIG instances of a GPU. posix/ finds none. */
#ifndef SYSTEM_GPUS_H
#define SYSTEM_GPUS_H

#include "base/gpu.h"

/* |root| is where proc, sys and dev are found: "" outside of tests. */
void gpus_find(const char *root, struct gpu_list *list);

#endif
