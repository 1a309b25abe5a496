/* SPDX-License-Identifier: BSD-3-Clause */
/* drawn_files SEED STEPS: all ranks draw the same sequence of file operations. In each step one of
 * them acts, and a message takes its result to rank 0, which prints it. Files stay open across
 * steps. Like most programs it ignores errors, and exits with 0. */
#define _GNU_SOURCE
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <mpi.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

enum { SLOTS = 3, BYTES_MAX = 300000, NUMBERS = 4 };

struct step {
    int *fd;
    const char *name, *other;
    uint32_t numbers[NUMBERS];
};

static char bytes[BYTES_MAX];

static uint32_t draw(uint64_t *state)
{
    *state = *state * 6364136223846793005U + 1442695040888963407U;
    return (uint32_t)(*state >> 33);
}

static long mix(long sum, const char *text, size_t length)
{
    for (size_t i = 0; i < length; i++)
        sum = (sum * 31 + (unsigned char)text[i]) % 1000000007;
    return sum;
}

/* Most sizes are small, but some span several of the agent's requests. */
static size_t size_of(uint32_t number)
{
    return number / 4 % (number % 4 == 0 ? BYTES_MAX : 5000);
}

static long do_open(const struct step *step)
{
    static const int flags[] = {O_RDONLY,
                                O_RDONLY,
                                O_RDWR,
                                O_RDWR | O_CREAT,
                                O_RDWR | O_CREAT,
                                O_WRONLY | O_CREAT | O_TRUNC,
                                O_WRONLY | O_CREAT | O_APPEND,
                                O_RDWR | O_CREAT | O_EXCL};
    /* Locks that only close() ends would go a moment after it has returned. */
    flock(*step->fd, LOCK_UN);
    close(*step->fd);
    *step->fd = open(step->name, flags[step->numbers[0] % 8], 0644);
    struct stat status;
    if (*step->fd >= 0 && fstat(*step->fd, &status) == 0 && S_ISDIR(status.st_mode)) {
        close(*step->fd);
        *step->fd = -1;
        return 1;
    }
    return *step->fd < 0 ? -1 : 0;
}

static long do_write(const struct step *step)
{
    const size_t size = size_of(step->numbers[0]);
    uint64_t state = step->numbers[2];
    for (size_t i = 0; i < size; i++)
        bytes[i] = (char)draw(&state);
    return pwrite(*step->fd, bytes, size, (off_t)size_of(step->numbers[1]));
}

/* Several reads in a row make the agent read ahead. */
static long do_read(const struct step *step)
{
    const size_t size = size_of(step->numbers[0]) / 8 + 1;
    long sum = 0;
    for (size_t i = 0; i < 4; i++) {
        const off_t offset = (off_t)((size_t)(step->numbers[1] % 3) * 1000 + i * size);
        const ssize_t got = pread(*step->fd, bytes, size, offset);
        if (got < 0)
            return -1;
        sum = mix(sum + got, bytes, (size_t)got);
    }
    return sum;
}

static long describe(int result, const struct stat *status)
{
    if (result < 0 || S_ISDIR(status->st_mode))
        return result;
    return ((long)status->st_size * 16 + (long)status->st_nlink) * 0200000 + status->st_mode;
}

static long do_stat(const struct step *step)
{
    struct stat status;
    return describe(lstat(step->name, &status), &status);
}

static long do_fstat(const struct step *step)
{
    struct stat status;
    return describe(fstat(*step->fd, &status), &status);
}

static long do_list(const struct step *step)
{
    DIR *stream = opendir(step->numbers[0] % 2 ? "." : "d");
    long sum = 0;
    if (!stream)
        return -1;
    for (const struct dirent *entry; (entry = readdir(stream));)
        sum += mix(entry->d_type, entry->d_name, strlen(entry->d_name));
    closedir(stream);
    return sum;
}

static long do_lock(const struct step *step)
{
    static const short kinds[] = {F_RDLCK, F_WRLCK, F_UNLCK};
    struct flock lock = {.l_type = kinds[step->numbers[0] % 3],
                         .l_start = step->numbers[1] % 8,
                         .l_len = step->numbers[2] % 4};
    if (step->numbers[3] % 3 || lock.l_type == F_UNLCK)
        return fcntl(*step->fd, F_SETLK, &lock);
    return fcntl(*step->fd, F_GETLK, &lock) < 0 ? -1 : lock.l_type == F_UNLCK;
}

static long do_flock(const struct step *step)
{
    static const int kinds[] = {LOCK_SH, LOCK_EX, LOCK_UN};
    return flock(*step->fd, kinds[step->numbers[0] % 3] | LOCK_NB);
}

static long do_name(const struct step *step)
{
    switch (step->numbers[0] % 12) {
    case 0:
    case 1:
    case 2:
        return rename(step->name, step->other);
    case 3:
    case 4:
    case 5:
        return unlink(step->name);
    case 6:
        return link(step->name, step->other);
    case 7:
        return symlink(step->other, step->name);
    case 8:
        return readlink(step->name, bytes, sizeof(bytes));
    case 9:
        return rmdir(step->name);
    default:
        return mkdir(step->numbers[1] % 2 ? "d" : "e", 0755);
    }
}

static long do_change(const struct step *step)
{
    const off_t size = (off_t)size_of(step->numbers[1]);
    switch (step->numbers[0] % 3) {
    case 0:
        return truncate(step->name, size);
    case 1:
        return ftruncate(*step->fd, size);
    default:
        return fchmod(*step->fd, 0600 | (step->numbers[1] & 077));
    }
}

#define KIND(name) {#name, do_##name}
static const struct kind {
    const char *name;
    long (*act)(const struct step *step);
} kinds[] = {KIND(open), KIND(open), KIND(open),  KIND(write), KIND(write), KIND(read),
             KIND(read), KIND(read), KIND(stat),  KIND(fstat), KIND(list),  KIND(lock),
             KIND(lock), KIND(name), KIND(flock), KIND(name),  KIND(change)};

int main(int argc, char **argv)
{
    static const char *const names[] = {"a", "a", "a", "b", "b", "c", "d", "e", "d/a", "e/a"};
    int rank, size, fds[SLOTS] = {-1, -1, -1};
    MPI_Init(&argc, &argv);
    MPI_Comm_rank(MPI_COMM_WORLD, &rank);
    MPI_Comm_size(MPI_COMM_WORLD, &size);
    uint64_t state = strtoull(argv[1], NULL, 10);
    for (long count = strtol(argv[2], NULL, 10), i = 0; i < count; i++) {
        const int actor = (int)(draw(&state) % (uint32_t)size);
        const struct kind *kind = &kinds[draw(&state) % (sizeof(kinds) / sizeof(*kinds))];
        struct step step = {.fd = &fds[draw(&state) % SLOTS]};
        step.name = names[draw(&state) % 10];
        step.other = names[draw(&state) % 10];
        for (int k = 0; k < NUMBERS; k++)
            step.numbers[k] = draw(&state);
        long result = actor == rank ? kind->act(&step) : 0;
        result = result < 0 ? -errno : result;
        MPI_Allreduce(MPI_IN_PLACE, &result, 1, MPI_LONG, MPI_SUM, MPI_COMM_WORLD);
        if (rank == 0)
            printf("%ld: rank %d %s %s %s = %ld\n", i, actor, kind->name, step.name, step.other,
                   result);
        fflush(stdout);
    }
    return MPI_Finalize();
}
