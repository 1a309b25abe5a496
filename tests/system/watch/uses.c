/* SPDX-License-Identifier: BSD-3-Clause */
/* Makes the calls that its arguments name: each is a word, a colon and a path. A second path
 * follows a comma. "exec" starts the remaining arguments. The tests build it in several ways. */
#include <dirent.h>
#include <fcntl.h>
#include <glob.h>
#include <spawn.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

static bool is(const char *word, const char *other)
{
    return strcmp(word, other) == 0;
}

static void write_file(const char *path, int flags)
{
    const int fd = open(path, flags, 0644);
    (void)!write(fd, "x", 1);
    close(fd);
}

static void use_contents(const char *word, const char *path)
{
    char byte;
    int fd = -1;
    if (is(word, "read") || is(word, "count")) {
        fd = open(path, is(word, "read") ? O_RDONLY : O_RDWR);
        (void)!read(fd, &byte, 1);
        (void)!write(fd, "x", 1);
    } else if (is(word, "write")) {
        write_file(path, O_WRONLY | O_CREAT | O_TRUNC);
    } else if (is(word, "append")) {
        write_file(path, O_WRONLY | O_CREAT | O_APPEND);
    } else if (is(word, "claim")) {
        write_file(path, O_WRONLY | O_CREAT | O_EXCL);
    } else if (is(word, "extend")) {
        fd = open(path, O_RDWR);
        (void)!pwrite(fd, "x", 1, lseek(fd, 0, SEEK_END));
    } else if (is(word, "map") || is(word, "unmap")) {
        fd = open(path, O_RDWR);
        void *map = mmap(nullptr, 1, PROT_READ, MAP_SHARED, fd, 0);
        if (is(word, "unmap"))
            munmap(map, 1);
    } else if (is(word, "flock")) {
        flock(fd = open(path, O_RDONLY), LOCK_SH);
    } else if (is(word, "setlk")) {
        fcntl(fd = open(path, O_WRONLY), F_SETLK, &(struct flock){.l_type = F_WRLCK});
    } else if (is(word, "stream")) {
        if (freopen(path, "a", stdout))
            fputs("x", stdout);
    }
    close(fd);
}

static void use_name(const char *word, char *path)
{
    struct stat status;
    char *comma = strchr(path, ',');
    if (comma)
        *comma = '\0';
    if (is(word, "stat")) {
        stat(path, &status);
    } else if (is(word, "syscall")) {
        syscall(SYS_faccessat, AT_FDCWD, path, F_OK);
    } else if (is(word, "list")) {
        DIR *listing = opendir(path);
        if (listing && readdir(listing))
            closedir(listing);
    } else if (is(word, "glob")) {
        static glob_t found;
        glob(path, GLOB_TILDE, nullptr, &found);
    } else if (is(word, "mkdir")) {
        mkdir(path, 0755);
    } else if (is(word, "chmod")) {
        chmod(path, 0600);
    } else if (is(word, "unlink")) {
        unlink(path);
    } else if (is(word, "chdir")) {
        (void)!chdir(path);
    } else if (is(word, "mkstemp")) {
        close(mkstemp(path));
    } else if (comma && is(word, "rename")) {
        (void)!rename(path, comma + 1);
    } else if (comma && is(word, "link")) {
        (void)!link(path, comma + 1);
    } else if (comma && is(word, "symlink")) {
        (void)!symlink(path, comma + 1);
    }
}

static void look_for_many(long count)
{
    char name[32];
    while (count-- > 0) {
        snprintf(name, sizeof(name), "%ld", count);
        (void)!access(name, F_OK);
    }
}

int main(int argc, char **argv)
{
    for (char **word = argv + 1; word < argv + argc; word++) {
        char *path = strchr(*word, ':');
        pid_t child;
        if (is(*word, "exec"))
            return execvp(word[1], word + 1);
        if (is(*word, "spawn"))
            return posix_spawnp(&child, word[1], nullptr, nullptr, word + 1, (char *[]){nullptr}) ||
                   wait(nullptr) < 0;
        if (!path)
            return 2;
        *path++ = '\0';
        if (is(*word, "kill"))
            raise(SIGKILL);
        if (is(*word, "many"))
            look_for_many(strtol(path, nullptr, 10));
        use_contents(*word, path);
        use_name(*word, path);
    }
    return 0;
}
