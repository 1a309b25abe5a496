/* SPDX-License-Identifier: BSD-3-Clause */
/* Goes by the magic numbers of statfs(2). */
#include "system/filesystem.h"

#include "base/check.h"
#include "base/each.h"

#include <errno.h>
#include <link.h>
#include <stdint.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/vfs.h>
#include <unistd.h>

#define CLONE_FILE _IOW(0x94, 9, int) /* FICLONE, without the kernel's headers */

enum { POPULATE_READ = 22 }; /* MADV_POPULATE_READ of Linux 5.14, which old headers lack */

static bool is_on_one_of(const char *path, const uint32_t *types, size_t count)
{
    struct statfs facts;
    if (statfs(path, &facts) == 0)
        ARRAY_EACH(type, types, count)
            if ((uint32_t)facts.f_type == *type)
                return true;
    return false;
}

enum filesystem_kind filesystem_kind(const char *path)
{
    static const uint32_t remote[] = {
        0x00006969, /* NFS */
        0xff534d42, /* CIFS */
        0xfe534d42, /* SMB 2 */
        0x65735546, /* FUSE, as sshfs and GlusterFS */
        0x00c36400, /* Ceph */
        0x5346414f, /* OpenAFS */
        0x6b414653, /* the kernel's AFS */
        0x0bd00bd0, /* Lustre */
        0x47504653, /* GPFS */
        0x19830326, /* BeeGFS */
    };
    struct statfs facts;
    if (statfs(path, &facts) < 0)
        return FILESYSTEM_UNKNOWN;
    for (size_t i = 0; i < ARRAY_LEN(remote); i++)
        if ((uint32_t)facts.f_type == remote[i])
            return FILESYSTEM_REMOTE;
    return FILESYSTEM_LOCAL;
}

bool filesystem_is_in_memory(const char *path)
{
    static const uint32_t types[] = {0x01021994 /* tmpfs */, 0x858458f6 /* ramfs */};
    return is_on_one_of(path, types, ARRAY_LEN(types));
}

/* tmpfs does not, and so an overlay may not. */
bool filesystem_stamps_mapped_writes(const char *path)
{
    static const uint32_t types[] = {0x0000ef53 /* ext4 */, 0x58465342 /* XFS */,
                                     0x9123683e /* Btrfs */};
    return is_on_one_of(path, types, ARRAY_LEN(types));
}

/* FUSE is missing, because its drivers cannot be told apart and many of them copy the mtime. */
bool filesystem_has_ctime(const char *path)
{
    static const uint32_t types[] = {
        0x0000ef53, /* ext4 */
        0x58465342, /* XFS */
        0x9123683e, /* Btrfs */
        0x2fc12fc1, /* ZFS */
        0xf2f52010, /* F2FS */
        0xca451a4e, /* bcachefs */
        0x794c7630, /* overlayfs */
        0x01021994, /* tmpfs */
        0x00006969, /* NFS */
        0x00c36400, /* Ceph */
        0x0bd00bd0, /* Lustre */
        0x47504653, /* GPFS */
        0x19830326, /* BeeGFS */
    };
    return is_on_one_of(path, types, ARRAY_LEN(types));
}

bool filesystem_clone(int from_fd, int to_fd)
{
    return ioctl(to_fd, CLONE_FILE, from_fd) == 0;
}

uint64_t filesystem_measure_hole(int fd, uint64_t offset, uint64_t *data_bytes)
{
    off_t begin = lseek(fd, (off_t)offset, SEEK_DATA);
    if (begin < 0 && errno == ENXIO)
        begin = lseek(fd, 0, SEEK_END);
    const off_t end = begin < 0 ? -1 : lseek(fd, begin, SEEK_HOLE);
    *data_bytes = end > begin ? (uint64_t)(end - begin) : UINT64_MAX;
    return begin > (off_t)offset ? (uint64_t)begin - offset : 0;
}

static int pin_object(struct dl_phdr_info *object, size_t size_bytes, void *context)
{
    const char *name = object->dlpi_name && *object->dlpi_name ? object->dlpi_name
                                                               : "/proc/self/exe";
    const uintptr_t page_bytes = (uintptr_t)sysconf(_SC_PAGESIZE);
    if (*name != '/' || filesystem_kind(name) != FILESYSTEM_REMOTE)
        return 0;
    ARRAY_EACH(header, object->dlpi_phdr, object->dlpi_phnum) {
        const uintptr_t begin = object->dlpi_addr + header->p_vaddr;
        const size_t length = begin % page_bytes + header->p_filesz;
        /* NOLINTNEXTLINE(performance-no-int-to-ptr): the loader gives addresses as numbers */
        void *page = (void *)(begin - begin % page_bytes);
        if (header->p_type == PT_LOAD && mlock(page, length) < 0)
            madvise(page, length, POPULATE_READ);
    }
    return 0;
}

void filesystem_pin_code(void)
{
    dl_iterate_phdr(pin_object, NULL);
}
