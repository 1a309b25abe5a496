/* SPDX-License-Identifier: BSD-3-Clause */
/* Reads the files of Linux's Documentation/ABI/testing/sysfs-devices-system-cpu. */
#include "system/caches.h"

#include "base/check.h"
#include "system/linux/text_file.h"

#include <stdlib.h>

enum { TEXT_BYTES = 32 };

/* The number at the start of the file, or 0. */
static uint64_t number_of(const char *root, unsigned index, const char *file)
{
    char text[TEXT_BYTES];
    text_file_readf(text, sizeof(text), "%s/sys/devices/system/cpu/cpu0/cache/index%u/%s", root,
                    index, file);
    return strtoull(text, NULL, 10);
}

/* Only level 1 has a cache for instructions beside that for data. */
struct caches caches_read(const char *root)
{
    struct caches caches = {0};
    uint64_t level;
    for (unsigned index = 0; (level = number_of(root, index, "level")) > 0; index++) {
        const uint64_t bytes = level > 1 ? number_of(root, index, "size") * 1024 : 0;
        if (level == 2)
            caches.second_bytes = bytes;
        caches.last_bytes = MAX_OF(caches.last_bytes, bytes);
    }
    return caches;
}
