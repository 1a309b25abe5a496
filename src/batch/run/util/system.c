/* SPDX-License-Identifier: BSD-3-Clause */
/* Small wrappers of system calls for pvm-run. */
#include "run/util/system.h"

#include "base/hash.h"
#include "os/clock.h"
#include "os/fds.h"
#include "system/descriptors.h"
#include "system/self.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

enum { READ_BYTES_MAX = 4 << 20 };

uint64_t now_us(void)
{
    return clock_now_ns() / 1000;
}

int ms_until(uint64_t deadline_us)
{
    const uint64_t now = now_us();
    return deadline_us <= now ? 0 : (int)MIN_OF((deadline_us - now) / US_PER_MS + 1, INT_MAX);
}

int signals_watch(const int *signals)
{
    if (signals_open() < 0) {
        fprintf(stderr, "pvm run: no pipe: %s; see `ulimit -n`\n", strerror(errno));
        _exit(EXIT_TROUBLE);
    }
    for (; *signals; signals++)
        if (*signals != SIGHUP || !signal_has_handler(SIGHUP, SIG_IGN))
            signal_handle(*signals, signal_note);
    return signals_fd();
}

int signal_to_end(void)
{
    if (signal_count(SIGINT) > 1)
        return SIGINT;
    return signal_count(SIGTERM) ? SIGTERM : signal_count(SIGHUP) ? SIGHUP : 0;
}

int write_all(int fd, const void *bytes, size_t length)
{
    return fd_write_all(fd, bytes, length, signal_to_end);
}

int read_file(const char *path, struct strbuf *text)
{
    char bytes[CHUNK_BYTES];
    const int fd = open(path, O_RDONLY | O_CLOEXEC);
    ssize_t got = -1;
    while (fd >= 0 && (got = read(fd, bytes, sizeof(bytes))) > 0) {
        text_add(text, bytes, (size_t)got);
        if (text->length > READ_BYTES_MAX) {
            errno = EFBIG;
            break;
        }
    }
    const int failure = errno;
    close(fd);
    errno = failure;
    return got == 0 ? 0 : -1;
}

const char *parallel_file(const char *name, char path[PATH_BYTES])
{
    const char *own = getenv("PARALLEL_HOME"), *home = getenv("HOME");
    if (own && *own)
        str_format(path, PATH_BYTES, "%s/%s", own, name);
    else
        str_format(path, PATH_BYTES, "%s/.parallel/%s", home ? home : "", name);
    return path;
}

void pipe_widen(int fd, size_t bytes)
{
    int size = PIPE_BYTES_MAX;
    while ((size_t)size > bytes)
        size /= 2;
    descriptors_widen_pipe(fd, size);
}

int make_parents(const char *path)
{
    char folder[PATH_BYTES];
    struct stat status;
    for (const char *slash = strchr(path, '/'); slash; slash = strchr(slash + 1, '/')) {
        str_format(folder, sizeof(folder), "%.*s", (int)(slash - path) + 1, path);
        if (stat(folder, &status) < 0 && mkdir(folder, 0777) < 0 && errno != EEXIST)
            return -1;
    }
    return 0;
}

const char *temporary_folder(void)
{
    const char *folder = getenv("TMPDIR");
    return folder && *folder == '/' ? folder : "/tmp";
}

int fail_to_write(struct strbuf *error, const char *what)
{
    const char *remedy = errno == ENOSPC || errno == EDQUOT ? "make room on that disk"
                         : errno == EFBIG                   ? "see `ulimit -f`"
                                                            : "check the path and its permissions";
    return text_fail(error, "cannot write %s: %s; %s", what, strerror(errno), remedy);
}

static uint64_t hash_file(uint64_t hash, const char *path)
{
    struct stat status = {0};
    stat(path, &status);
    return hash_number(hash_number(hash, status.st_dev), status.st_ino);
}

uint64_t computer_identity(void)
{
    char name[256] = "", boot[64] = "";
    gethostname(name, sizeof(name) - 1);
    self_boot_id(boot, sizeof(boot));
    const uint64_t hash = hash_bytes(hash_file(HASH_BEGIN, "/"), boot, sizeof(boot));
    return hash_number(hash_bytes(hash, name, strlen(name)), getuid());
}

uint64_t folder_identity(void)
{
    return hash_file(computer_identity(), ".");
}
