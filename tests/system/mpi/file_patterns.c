/* SPDX-License-Identifier: BSD-3-Clause */
/* Each argument is a step RANK:DEED:DIRECTORY, and a barrier follows it. Most deeds concern the
 * file "a" there. Those that learn something print the directory, the step's number and that. */
#define _GNU_SOURCE
#include <dirent.h>
#include <fcntl.h>
#include <mpi.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

enum { DIRECTORIES = 16, TEXT_BYTES = 256 };

/* The files that a rank has left open in one directory. */
static struct held {
    int fd;
    FILE *stream;
    const char *map;
} held[DIRECTORIES];

static void put(const char *name, int flags, int step)
{
    const int fd = open(name, O_WRONLY | O_CREAT | flags, 0644);
    if (fd < 0)
        return;
    dprintf(fd, "%03d,", step);
    close(fd);
}

static void get(const char *name, char *seen)
{
    const int fd = open(name, O_RDONLY);
    if (fd < 0)
        return;
    seen[0] = '=';
    (void)!read(fd, seen + 1, TEXT_BYTES - 2);
    close(fd);
}

static void list(char *seen)
{
    struct dirent **entries = NULL;
    const int count = scandir(".", &entries, NULL, alphasort);
    for (int i = 0; i < count; i++)
        snprintf(seen + strlen(seen), TEXT_BYTES - strlen(seen), "%s/", entries[i]->d_name);
}

/* A map of an empty file could not be read. */
static void hold(struct held *own)
{
    struct stat status;
    own->fd = open("a", O_RDONLY);
    own->stream = fopen("a", "r");
    if (fstat(own->fd, &status) == 0 && status.st_size > 0)
        own->map = mmap(NULL, 4, PROT_READ, MAP_SHARED, own->fd, 0);
}

static void change(const char *deed, int step)
{
    if (strcmp(deed, "write") == 0)
        put("a", O_TRUNC, step);
    if (strcmp(deed, "patch") == 0)
        put("a", 0, step);
    if (strcmp(deed, "append") == 0)
        put("a", O_APPEND, step);
    if (strcmp(deed, "deep") == 0)
        put("d/a", O_TRUNC, step);
    if (strcmp(deed, "empty") == 0)
        close(open("a", O_WRONLY | O_CREAT | O_TRUNC, 0644));
    if (strcmp(deed, "remove") == 0)
        unlink("a");
    if (strcmp(deed, "rename") == 0)
        rename("a", "b");
    if (strcmp(deed, "replace") == 0)
        rename("b", "a");
    if (strcmp(deed, "link") == 0)
        (void)!link("b", "a");
    if (strcmp(deed, "switch") == 0 && unlink("current") == 0)
        (void)!symlink("e", "current");
    if (strcmp(deed, "swap") == 0 && rename("d", "old") == 0)
        rename("e", "d");
}

static void learn(const char *deed, struct held *own, char *seen)
{
    struct stat status;
    if (strcmp(deed, "read") == 0)
        get("a", seen);
    if (strcmp(deed, "other") == 0)
        get("b", seen);
    if (strcmp(deed, "follow") == 0)
        get("current/a", seen);
    if (strcmp(deed, "below") == 0)
        get("d/a", seen);
    if (strcmp(deed, "stat") == 0 && stat("a", &status) == 0)
        snprintf(seen, TEXT_BYTES, "%ld", (long)status.st_size);
    if (strcmp(deed, "list") == 0)
        list(seen);
    if (strcmp(deed, "hold") == 0)
        hold(own);
    if (strcmp(deed, "pread") == 0 && own->fd > 0)
        (void)!pread(own->fd, seen, TEXT_BYTES - 1, 0);
    if (strcmp(deed, "fread") == 0 && own->stream)
        (void)!fread(seen, 1, TEXT_BYTES - 1, own->stream);
    if (strcmp(deed, "map") == 0 && own->map && lseek(own->fd, 0, SEEK_END) > 0)
        memcpy(seen, own->map, 4);
    if (strcmp(deed, "claim") == 0)
        *seen = open("a", O_WRONLY | O_CREAT | O_EXCL, 0644) < 0 ? 'n' : 'y';
    if (strcmp(deed, "lock") == 0)
        *seen = flock(open("a", O_RDONLY), LOCK_EX | LOCK_NB) < 0 ? 'n' : 'y';
}

int main(int argc, char **argv)
{
    int rank = 0;
    const int top = open(".", O_PATH);
    MPI_Init(&argc, &argv);
    MPI_Comm_rank(MPI_COMM_WORLD, &rank);
    for (int step = 1; step < argc; step++) {
        char seen[TEXT_BYTES] = "";
        char *deed = argv[step] + 2, *directory = strchr(deed, ':');
        *directory++ = '\0';
        if (*argv[step] - '0' == rank && fchdir(top) == 0 && chdir(directory) == 0) {
            change(deed, step);
            learn(deed, &held[strtol(directory + 1, NULL, 10)], seen);
            printf("%s %03d %s\n", directory, step, seen);
        }
        MPI_Barrier(MPI_COMM_WORLD);
    }
    return MPI_Finalize();
}
