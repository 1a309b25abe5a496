/* SPDX-License-Identifier: BSD-3-Clause */
/* POSIX does not list GPUs. */
#include "system/gpus.h"

void gpus_find(const char *root, struct gpu_list *list)
{
    *list = (struct gpu_list){0};
}
