/* SPDX-License-Identifier: BSD-3-Clause */
/* GPUs of the three makers, in a made-up /proc, /sys and /dev. */
#include "system/gpus.h"

#include "tap.h"

#include <stdbool.h>
#include <sys/stat.h>

#define KFD "/sys/class/kfd/kfd/topology/nodes/"

static char root[] = "/tmp/pvm-gpus-XXXXXX";
static struct gpu_list list;

static void put(const char *path, const char *text)
{
    char full[512];
    snprintf(full, sizeof(full), "%s%s", root, path);
    for (char *slash = full + strlen(root) + 1; (slash = strchr(slash, '/')); slash++) {
        *slash = '\0';
        mkdir(full, 0700);
        *slash = '/';
    }
    FILE *file = fopen(full, "w");
    if (!file || fputs(text, file) < 0 || fclose(file) != 0)
        abort();
}

static bool finds(enum gpu_maker maker, uint32_t count)
{
    gpus_find(root, &list);
    return list.maker == maker && list.count == count;
}

static void intel(void)
{
    put("/sys/class/drm/renderD128/device/uevent",
        "PCI_ID=8086:46A6\nPCI_SLOT_NAME=0000:00:02.0\n");
    put("/dev/dri/renderD128", "");
    OK(finds(GPU_UNKNOWN, 0), "graphics in the processor do not count");
    put("/sys/class/drm/renderD129/device/uevent",
        "PCI_ID=8086:56A0\nPCI_SLOT_NAME=0000:83:00.0\n");
    put("/sys/class/drm/renderD130/device/uevent",
        "PCI_ID=8086:56A0\nPCI_SLOT_NAME=0000:03:00.0\n");
    put("/sys/class/drm/renderD131/device/uevent",
        "PCI_ID=1AF4:1050\nPCI_SLOT_NAME=0000:04:00.0\n");
    put("/dev/dri/renderD129", "");
    put("/dev/dri/renderD130", "");
    put("/dev/dri/renderD131", "");
    OK(finds(GPU_INTEL, 2), "cards do");
    SAME_TEXT(list.devices[0].address, "0000:03:00.0", "in the order of the bus");
}

static void amd(void)
{
    put(KFD "0/properties", "cpu_cores_count 16\nsimd_count 0\ndrm_render_minor 128\n");
    put(KFD "2/properties", "simd_count 440\ndrm_render_minor 140\n");
    put(KFD "10/properties", "simd_count 440\ndrm_render_minor 141\nunique_id 255\n");
    put("/dev/dri/renderD141", "");
    put("/dev/kfd", "");
    OK(finds(GPU_AMD, 1), "neither a processor nor a hidden device counts");
    SAME_TEXT(list.devices[0].uuid, "GPU-00000000000000ff", "the UUID");
}

static void nvidia(void)
{
    put("/proc/driver/nvidia/gpus/0000:65:00.0/information",
        "Model: \t\t Some Card\nGPU UUID: \t GPU-65\nDevice Minor: \t 0\n");
    put("/proc/driver/nvidia/gpus/0000:17:00.0/information",
        "Model: \t\t Some Card\nGPU UUID: \t GPU-17\nDevice Minor: \t 1\n");
    OK(finds(GPU_NVIDIA, 2), "before the device files are made");
    SAME_TEXT(list.devices[0].uuid, "GPU-17", "in the order of the bus");
    put("/dev/nvidiactl", "");
    put("/dev/nvidia0", "");
    OK(finds(GPU_NVIDIA, 1) && strcmp(list.devices[0].uuid, "GPU-65") == 0, "in a container");
}

int main(void)
{
    char command[64];
    if (!mkdtemp(root))
        return 1;
    TEST(intel);
    TEST(amd);
    TEST(nvidia);
    snprintf(command, sizeof(command), "rm -rf %s", root);
    OK(system(command) == 0, "the files are removed");
    return tap_done();
}
