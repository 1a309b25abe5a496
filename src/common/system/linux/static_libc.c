/* SPDX-License-Identifier: BSD-3-Clause */
/* Linked into static programs only. The host's shared objects were made for another C library and
 * can crash such a program, so it loads none. It asks getent(1) for hosts, users and groups
 * instead, which knows LDAP and mDNS too. Without getent it reads the files in /etc and asks DNS.
 *
 * The linker's option --wrap sends all calls here, also those of libuv and OpenSSL. */
#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <netdb.h>
#include <nss.h>
#include <pwd.h>
#include <spawn.h>
#include <stdio.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

enum { ANSWER_BYTES = 4096, GETENT_NOT_FOUND = 2 };

void *wrap_dlopen(const char *path, int flags) __asm__("__wrap_dlopen");
__typeof__(getaddrinfo) wrap_getaddrinfo __asm__("__wrap_getaddrinfo");
__typeof__(getaddrinfo) real_getaddrinfo __asm__("__real_getaddrinfo");
__typeof__(getpwuid) wrap_getpwuid __asm__("__wrap_getpwuid");
__typeof__(getpwuid) real_getpwuid __asm__("__real_getpwuid");
__typeof__(getgrgid) wrap_getgrgid __asm__("__wrap_getgrgid");
__typeof__(getgrgid) real_getgrgid __asm__("__real_getgrgid");

/* Replaces /etc/nsswitch.conf by the sources that are part of glibc. */
__attribute__((constructor)) static void use_built_in_names(void)
{
    __nss_configure_lookup("hosts", "files dns");
    __nss_configure_lookup("passwd", "files");
    __nss_configure_lookup("group", "files");
}

/* OpenSSL's providers and our own modules count as absent. Our programs need no direct routes. */
void *wrap_dlopen(const char *path, int flags)
{
    return NULL;
}

/* Reads |fd| to its end, and keeps the whole lines that fit. */
static void read_answer(int fd, char answer[ANSWER_BYTES])
{
    char part[256];
    size_t length = 0;
    for (ssize_t got; (got = TEMP_FAILURE_RETRY(read(fd, part, sizeof(part)))) > 0;)
        for (ssize_t i = 0; i < got && length < ANSWER_BYTES; i++)
            answer[length++] = part[i];
    char *end = memrchr(answer, '\n', length);
    *(end ? end : answer) = '\0';
}

/* Returns the exit status of getent, or -1. */
static int getent(const char *database, const char *key, char answer[ANSWER_BYTES])
{
    char *const argv[] = {"getent", (char *)database, (char *)key, NULL};
    int output[2], status;
    pid_t pid;
    if (*key == '-' || pipe2(output, O_CLOEXEC) < 0)
        return -1;
    posix_spawn_file_actions_t actions;
    posix_spawn_file_actions_init(&actions);
    const int failed = posix_spawn_file_actions_adddup2(&actions, output[1], STDOUT_FILENO) ||
                       posix_spawnp(&pid, argv[0], &actions, NULL, argv, environ);
    posix_spawn_file_actions_destroy(&actions);
    close(output[1]);
    read_answer(output[0], answer);
    close(output[0]);
    if (failed || TEMP_FAILURE_RETRY(waitpid(pid, &status, 0)) != pid)
        return -1;
    return WIFEXITED(status) ? WEXITSTATUS(status) : -1;
}

/* Each line begins with an address, which is repeated for each type of socket. glibc frees the
 * nodes of a list one by one, so lists may be joined. */
static struct addrinfo *addresses_of(char *answer, const char *service,
                                     const struct addrinfo *numeric)
{
    struct addrinfo *list = NULL, **end = &list;
    const char *previous = "";
    for (char *line; (line = strsep(&answer, "\n")); previous = line) {
        line[strcspn(line, " \t")] = '\0';
        if (strcmp(line, previous) != 0 && real_getaddrinfo(line, service, numeric, end) == 0)
            while (*end)
                end = &(*end)->ai_next;
    }
    return list;
}

int wrap_getaddrinfo(const char *name, const char *service, const struct addrinfo *hints,
                     struct addrinfo **list)
{
    struct addrinfo numeric = hints ? *hints : (struct addrinfo){0};
    numeric.ai_flags |= AI_NUMERICHOST;
    const int error = real_getaddrinfo(name, service, &numeric, list);
    if (error != EAI_NONAME || !name)
        return error;
    /* getent may hide "localhost" on a machine without a network. */
    char answer[ANSWER_BYTES];
    const int status = strcmp(name, "localhost") == 0 ? -1 : getent("ahosts", name, answer);
    if (status != 0 && status != GETENT_NOT_FOUND)
        return real_getaddrinfo(name, service, hints, list);
    *list = addresses_of(answer, service, &numeric);
    return *list ? 0 : EAI_NONAME;
}

/* Returns a stream that reads getent's |answer|, or NULL. */
static FILE *open_answer(const char *database, unsigned id, char answer[ANSWER_BYTES])
{
    char key[16];
    snprintf(key, sizeof(key), "%u", id);
    return getent(database, key, answer) == 0 ? fmemopen(answer, strlen(answer), "r") : NULL;
}

struct passwd *wrap_getpwuid(uid_t uid)
{
    char answer[ANSWER_BYTES];
    struct passwd *user = real_getpwuid(uid);
    FILE *stream = user ? NULL : open_answer("passwd", uid, answer);
    if (!stream)
        return user;
    user = fgetpwent(stream);
    fclose(stream);
    return user;
}

struct group *wrap_getgrgid(gid_t gid)
{
    char answer[ANSWER_BYTES];
    struct group *group = real_getgrgid(gid);
    FILE *stream = group ? NULL : open_answer("group", gid, answer);
    if (!stream)
        return group;
    group = fgetgrent(stream);
    fclose(stream);
    return group;
}
