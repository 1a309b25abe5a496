/* SPDX-License-Identifier: BSD-3-Clause */
/* Reads what the drivers nvidia, amdkfd, i915 and xe publish. A container or a cgroup hides a GPU
 * only by its device file, so that is tested too. */
#include "system/gpus.h"

#include "base/str.h"
#include "system/linux/text_file.h"

#include <dirent.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>

enum { PATH_BYTES = 4096, FILE_BYTES = 4096, KFD_NODES_MAX = 256, RENDER_FIRST = 128 };

/* Copies the word after |name|, with which a line of |text| begins. False if there is none. */
static bool word_after(const char *text, const char *name, char word[GPU_NAME_BYTES])
{
    for (const char *line = text; *line; line += strspn(line, "\n")) {
        if (str_has_prefix(line, name)) {
            const char *value = line + strlen(name) + strspn(line + strlen(name), " \t");
            return str_format(word, GPU_NAME_BYTES, "%.*s", (int)strcspn(value, " \n"), value) > 0;
        }
        line += strcspn(line, "\n");
    }
    return false;
}

static bool may_open(const char *root, const char *device, const char *number)
{
    char path[PATH_BYTES];
    str_format(path, sizeof(path), "%s/dev/%s%s", root, device, number);
    return access(path, R_OK | W_OK) == 0;
}

static void add(struct gpu_list *list, enum gpu_maker maker, const char *address, const char *uuid)
{
    if (list->count == GPUS_MAX)
        return;
    struct gpu_device *device = &list->devices[list->count++];
    list->maker = maker;
    str_copy(device->address, sizeof(device->address), address);
    str_copy(device->uuid, sizeof(device->uuid), uuid);
}

static int compare_addresses(const void *a, const void *b)
{
    return strcmp(((const struct gpu_device *)a)->address, ((const struct gpu_device *)b)->address);
}

/* The device files may be missing until the first program of CUDA has them made. */
static void find_nvidia(const char *root, struct gpu_list *list)
{
    char path[PATH_BYTES], text[FILE_BYTES], minor[GPU_NAME_BYTES], uuid[GPU_NAME_BYTES];
    str_format(path, sizeof(path), "%s/proc/driver/nvidia/gpus", root);
    DIR *folder = opendir(path);
    if (!folder)
        return;
    str_format(path, sizeof(path), "%s/dev/nvidiactl", root);
    const bool has_files = access(path, F_OK) == 0;
    for (const struct dirent *entry; (entry = readdir(folder));) {
        str_format(path, sizeof(path), "%s/proc/driver/nvidia/gpus/%s/information", root,
                   entry->d_name);
        text_file_read(path, text, sizeof(text));
        if (word_after(text, "Device Minor:", minor) &&
            (!has_files || may_open(root, "nvidia", minor)))
            add(list, GPU_NVIDIA, entry->d_name, word_after(text, "GPU UUID:", uuid) ? uuid : "");
    }
    closedir(folder);
    qsort(list->devices, list->count, sizeof(*list->devices), compare_addresses);
}

/* The nodes without SIMD units are processors. */
static void find_amd(const char *root, struct gpu_list *list)
{
    char path[PATH_BYTES], text[FILE_BYTES], minor[GPU_NAME_BYTES], word[GPU_NAME_BYTES];
    const unsigned node_count = may_open(root, "kfd", "") ? KFD_NODES_MAX : 0;
    for (unsigned node = 0; node < node_count; node++) {
        char uuid[GPU_NAME_BYTES] = "";
        str_format(path, sizeof(path), "%s/sys/class/kfd/kfd/topology/nodes/%u/properties", root,
                   node);
        text_file_read(path, text, sizeof(text));
        if (!word_after(text, "simd_count ", word) || str_equal(word, "0") ||
            !word_after(text, "drm_render_minor ", minor) || !may_open(root, "dri/renderD", minor))
            continue;
        if (word_after(text, "unique_id ", word))
            str_format(uuid, sizeof(uuid), "GPU-%016llx", strtoull(word, NULL, 10));
        add(list, GPU_AMD, minor, uuid);
    }
}

/* Graphics inside the processor are on bus 0. */
static void find_intel(const char *root, struct gpu_list *list)
{
    char path[PATH_BYTES], text[FILE_BYTES], minor[GPU_NAME_BYTES], word[GPU_NAME_BYTES];
    for (unsigned i = 0; i < GPUS_MAX; i++) {
        str_format(minor, sizeof(minor), "%u", RENDER_FIRST + i);
        str_format(path, sizeof(path), "%s/sys/class/drm/renderD%s/device/uevent", root, minor);
        text_file_read(path, text, sizeof(text));
        if (word_after(text, "PCI_ID=8086:", word) && word_after(text, "PCI_SLOT_NAME=", word) &&
            !str_has_prefix(word, "0000:00:") && may_open(root, "dri/renderD", minor))
            add(list, GPU_INTEL, word, "");
    }
    qsort(list->devices, list->count, sizeof(*list->devices), compare_addresses);
}

void gpus_find(const char *root, struct gpu_list *list)
{
    *list = (struct gpu_list){0};
    find_nvidia(root, list);
    if (list->count == 0)
        find_amd(root, list);
    if (list->count == 0)
        find_intel(root, list);
}
