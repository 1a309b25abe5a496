/* SPDX-License-Identifier: BSD-3-Clause */
/* The GPUs of a computer, as system/gpus.h finds them and resources/capacity.h takes them. */
#ifndef BASE_GPU_H
#define BASE_GPU_H

#include <stdint.h>

enum { GPUS_MAX = 64, GPU_NAME_BYTES = 64 };

enum gpu_maker { GPU_UNKNOWN, GPU_NVIDIA, GPU_AMD, GPU_INTEL };

/* The variables that choose a process's GPUs. AMD's runtime applies GPU_ROCR first, and the inner
 * ones, up to GPU_OPENCL, count within the rest (gres.conf(5)). */
enum gpu_variable { GPU_CUDA, GPU_HIP, GPU_OPENCL, GPU_ZE, GPU_ROCR, GPU_VARIABLES_MAX };
static const char *const gpu_variable_names[GPU_VARIABLES_MAX] = {
    "CUDA_VISIBLE_DEVICES", "HIP_VISIBLE_DEVICES", "GPU_DEVICE_ORDINAL", "ZE_AFFINITY_MASK",
    "ROCR_VISIBLE_DEVICES"};

/* Those of one maker, in the order in which its runtime numbers them. */
struct gpu_list {
    enum gpu_maker maker; /* unknown if there are none */
    uint32_t count;
    struct gpu_device {
        char address[GPU_NAME_BYTES]; /* the same in all processes, whichever devices they see */
        char uuid[GPU_NAME_BYTES];    /* as in the maker's variable, or "" */
    } devices[GPUS_MAX];
};

#endif
