/* SPDX-License-Identifier: BSD-3-Clause */
/* Small wrappers of system calls for pvm-run. */
#include "run/util/system.h"

#include "base/hash.h"
#include "os/clock.h"
#include "os/fds.h"
#include "system/descriptors.h"
#include "system/self.h"

#include <errno.h>
#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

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
    if (signal_count(SIGTERM))
        return SIGTERM;
    return signal_count(SIGHUP) ? SIGHUP : 0;
}

int write_all(int fd, const void *bytes, size_t length)
{
    return fd_write_all(fd, bytes, length, signal_to_end);
}

void pipe_widen(int fd, size_t bytes)
{
    int size = PIPE_BYTES_MAX;
    while ((size_t)size > bytes)
        size /= 2;
    descriptors_widen_pipe(fd, size);
}

bool is_plain_file(int fd)
{
    struct stat status;
    return fstat(fd, &status) == 0 && S_ISREG(status.st_mode);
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
    return hash_number(hash_text(hash, name), getuid());
}

uint64_t folder_identity(void)
{
    return hash_file(computer_identity(), ".");
}
