/* SPDX-License-Identifier: BSD-3-Clause */
/* The numbers of i386 are written out, since no header has them beside the native ones. */
#include "system/linux/open_calls.h"

#include <fcntl.h>
#include <sys/file.h>

enum { NONE = CALL_NO_NUMBER, EXCHANGES = 2 /* RENAME_EXCHANGE */ };

const struct system_call system_calls[] = {
    {SYS_openat, 295, CALL_OPEN, 0, "dpo"},
    {SYS_newfstatat, 300, CALL_LOOK, 0, "dp-a"},
    {SYS_statx, 383, CALL_LOOK, 0, "dpa"},
    {SYS_faccessat, 307, CALL_LOOK, 0, "dp"},
    {439, 439, CALL_LOOK, 0, "dp-a"}, /* faccessat2 */
    {437, 437, CALL_OPEN, 0, "dph"},  /* openat2 */
    {SYS_readlinkat, 305, CALL_LOOK, O_NOFOLLOW, "dp"},
    {SYS_chdir, 12, CALL_LOOK, 0, "p"},
    {SYS_getdents64, 220, CALL_LIST, 0, "f"},
    {SYS_execve, 11, CALL_EXECUTE, 0, "p"},
    {SYS_execveat, 358, CALL_EXECUTE, 0, "dp"},
    {SYS_flock, 143, CALL_LOCK, 0, "fl"},
    {SYS_mkdirat, 296, CALL_MAKE_DIRECTORY, 0, "dp"},
    {SYS_mknodat, 297, CALL_MAKE_NODE, 0, "dp"},
    {SYS_symlinkat, 304, CALL_SYMLINK, 0, "-dp"},
    {SYS_linkat, 303, CALL_LINK, 0, "DPdp"},
    {SYS_renameat2, 353, CALL_RENAME, 0, "DPdpr"},
    {SYS_unlinkat, 301, CALL_REMOVE, 0, "dp"},
    {SYS_truncate, 92, CALL_RESIZE, 0, "pn"},
    {SYS_ftruncate, 93, CALL_RESIZE, 0, "fn"},
    {SYS_fchmod, 94, CALL_CHANGE_MODE, 0, "f"},
    {SYS_fchmodat, 306, CALL_CHANGE_MODE, 0, "dp"},
    {452, 452, CALL_CHANGE_MODE, 0, "dp-a"}, /* fchmodat2 */
    {SYS_fchown, 207, CALL_CHANGE_MODE, 0, "f"},
    {SYS_fchownat, 298, CALL_CHANGE_MODE, 0, "dp--a"},
    {SYS_utimensat, 320, CALL_CHANGE_MODE, 0, "dp-a"},
#ifdef SYS_renameat
    {SYS_renameat, 302, CALL_RENAME, 0, "DPdp"},
#endif
#ifdef SYS_open /* newer processors have only the calls above */
    {SYS_open, 5, CALL_OPEN, 0, "po"},
    {SYS_creat, 8, CALL_OPEN, O_WRONLY | O_CREAT | O_TRUNC, "p"},
    {SYS_stat, 106, CALL_LOOK, 0, "p"},
    {SYS_lstat, 107, CALL_LOOK, O_NOFOLLOW, "p"},
    {SYS_access, 33, CALL_LOOK, 0, "p"},
    {SYS_readlink, 85, CALL_LOOK, O_NOFOLLOW, "p"},
    {SYS_getdents, 141, CALL_LIST, 0, "f"},
    {SYS_mkdir, 39, CALL_MAKE_DIRECTORY, 0, "p"},
    {SYS_mknod, 14, CALL_MAKE_NODE, 0, "p"},
    {SYS_symlink, 83, CALL_SYMLINK, 0, "-p"},
    {SYS_link, 9, CALL_LINK, 0, "Pp"},
    {SYS_rename, 38, CALL_RENAME, 0, "Pp"},
    {SYS_unlink, 10, CALL_REMOVE, 0, "p"},
    {SYS_rmdir, 40, CALL_REMOVE, 0, "p"},
    {SYS_chmod, 15, CALL_CHANGE_MODE, 0, "p"},
    {SYS_chown, 212, CALL_CHANGE_MODE, 0, "p"},
    {SYS_lchown, 198, CALL_CHANGE_MODE, O_NOFOLLOW, "p"},
    {SYS_utime, 30, CALL_CHANGE_MODE, 0, "p"},
    {SYS_utimes, 271, CALL_CHANGE_MODE, 0, "p"},
#endif
    {NONE, 195, CALL_LOOK, 0, "p"},           /* stat64 */
    {NONE, 196, CALL_LOOK, O_NOFOLLOW, "p"},  /* lstat64 */
    {NONE, 193, CALL_RESIZE, 0, "pn"},        /* truncate64 */
    {NONE, 194, CALL_RESIZE, 0, "fn"},        /* ftruncate64 */
    {NONE, 412, CALL_CHANGE_MODE, 0, "dp-a"}, /* utimensat_time64 */
};
const size_t system_call_count = sizeof(system_calls) / sizeof(*system_calls);

const struct system_call *calls_find(long number, bool is_i386)
{
    for (size_t i = 0; number != NONE && i < system_call_count; i++) {
        if (number == (is_i386 ? system_calls[i].i386_number : system_calls[i].number))
            return &system_calls[i];
    }
    return nullptr;
}

bool calls_decode(const struct system_call *known, const unsigned long arguments[CALL_ARGUMENTS],
                  struct call *call, const uint64_t **how)
{
    *call = call_at(known->kind, AT_FDCWD, nullptr, known->flags);
    call->source.directory = AT_FDCWD;
    *how = nullptr;
    for (size_t i = 0; known->arguments[i]; i++) {
        const int number = (int)arguments[i];
        const void *address = (const void *)arguments[i]; /* NOLINT(performance-no-int-to-ptr) */
        switch (known->arguments[i]) {
        case 'd':
        case 'f':
            call->at.directory = number;
            break;
        case 'p':
            call->at.path = address;
            break;
        case 'D':
            call->source.directory = number;
            break;
        case 'P':
            call->source.path = address;
            break;
        case 'o':
            call->flags = number;
            break;
        case 'h':
            *how = address;
            break;
        case 'a':
            call->flags = number & AT_SYMLINK_NOFOLLOW ? O_NOFOLLOW : 0;
            break;
        case 'r':
            call->kind = number & EXCHANGES ? CALL_EXCHANGE : CALL_RENAME;
            break;
        case 'n':
            call->kind = arguments[i] == 0 ? CALL_EMPTY : CALL_RESIZE;
            break;
        case 'l':
            call->kind = number & LOCK_EX ? CALL_LOCK_ALONE : CALL_LOCK;
            break;
        default:
            break;
        }
    }
    return call->at.path || call->kind != CALL_LOOK;
}
