/* SPDX-License-Identifier: BSD-3-Clause */
/* A file of several blocks stays open to the end, so an upgrade does not disturb its readers. */
#include "fs/software/server.h"

#include "base/hash.h"
#include "base/names.h"
#include "base/software.h"
#include "fs/software/messages.h"
#include "fs/software/settings.h"
#include "os/clock.h"
#include "os/ignore.h"
#include "os/limits.h"
#include "run/util/system.h"
#include "run/util/tree.h"
#include "system/descriptors.h"
#include "system/file.h"
#include "system/filesystem.h"
#include "system/rand.h"

#include <dirent.h>
#include <fcntl.h>
#include <pvm3.h>
#include <string.h>

/* A file may be written again within one tick of its file system's clock. */
enum { SETTLED_US = 3 * US_PER_S };

struct server {
    struct peer agent;
    struct software_offer offer;
    struct strbuf ignored; /* the patterns of her project */
    bool hides_project;    /* they cannot be read */
    struct map held;       /* by version: the descriptor of a file */
    uint64_t salt; /* for the identity of a file that no later run may take from the cache */
};

/* ---- names ---- */

/* A root may hold her project, as after `python -m venv .`, and .pvmignore applies there too. But
 * an environment is often listed just because it is no part of a copy. */
static bool is_ignored(const struct server *server, const char *path, const struct stat *status)
{
    char part[PATH_BYTES];
    const char *project = software_word(&server->offer, SOFTWARE_PROJECT);
    if (!project || *project != '/' || !project[1] || !path_lies_in(path, project) ||
        str_equal(path, project))
        return false;
    const char *name = path + strlen(project) + 1;
    path_format(part, "%.*s", (int)strcspn(name, "/"), name);
    SOFTWARE_EACH(root, &server->offer, SOFTWARE_ENVIRONMENT_ROOT)
    {
        const bool is_of_root = str_equal(root, project)
                                    ? is_one_of(part, NAMES("bin", "lib", "lib64", "pyvenv.cfg"))
                                    : path_lies_in(root, project) && path_lies_in(path, root);
        if (is_of_root)
            return false;
    }
    return server->hides_project || ignore_reason(&server->ignored, path, name,
                                                  S_ISDIR(status->st_mode)) == IGNORE_BY_PATTERN;
}

static bool is_served(const struct server *server, const char *path, const struct stat *status)
{
    if (is_ignored(server, path, status))
        return false;
    if (S_ISLNK(status->st_mode))
        return !path_lies_in(path, SETTINGS_ROOT) || settings_are_of_software(path);
    if ((!S_ISREG(status->st_mode) && !S_ISDIR(status->st_mode)) ||
        ignore_is_secret(path, S_ISDIR(status->st_mode)))
        return false;
    return !path_lies_in(path, SETTINGS_ROOT) ||
           (status->st_mode & S_IROTH && settings_are_of_software(path));
}

/* Goes from the directory |fd|, which it closes, to the last name of |path|. */
static int open_next(const struct server *server, int fd, const char *path, const char *name)
{
    struct stat status;
    int next = -1;
    errno = ENOENT;
    if (!is_one_of(name, NAMES("", ".", "..")) &&
        fstatat(fd, name, &status, AT_SYMLINK_NOFOLLOW) == 0) {
        if (is_served(server, path, &status) && !S_ISLNK(status.st_mode))
            next = openat(fd, name, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
        else
            errno = ENOENT;
    }
    fd_close(&fd);
    return next;
}

/* Returns a descriptor, or -1 with errno. */
static int open_served(const struct server *server, const char *path)
{
    char part[PATH_BYTES];
    const char *root = path_lies_in(path, SETTINGS_ROOT)
                           ? SETTINGS_ROOT
                           : software_find_root(&server->offer, SOFTWARE_USES_SYSTEM, path);
    errno = ENOENT;
    if (!root || strlen(path) >= sizeof(part))
        return -1;
    int fd = open(root, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    for (const char *slash = path + strlen(root); fd >= 0 && *slash;) {
        const char *end = slash + 1 + strcspn(slash + 1, "/");
        path_format(part, "%.*s", (int)(end - path), path);
        fd = open_next(server, fd, part, part + (slash + 1 - path));
        slash = end;
    }
    return fd;
}

/* ---- listings ---- */

/* The ctime is left out, since a new hard link or the removal of a held file moves it. */
static uint64_t version_of(const struct stat *status)
{
    const uint64_t hash = hash_number(HASH_BEGIN, status->st_ino);
    return hash_number(hash_number(hash, (uint64_t)status->st_size), file_mtime_ns(status));
}

static mode_t rights_of(int directory, const char *name, const struct stat *status)
{
    enum { READ = S_IRUSR | S_IRGRP | S_IROTH, RUN = S_IXUSR | S_IXGRP | S_IXOTH };
    const mode_t mode = status->st_mode;
    mode_t rights = mode & (S_IFMT | S_IWUSR);
    if ((mode & READ) == READ || faccessat(directory, name, R_OK, 0) == 0)
        rights |= READ;
    if ((mode & RUN) == RUN || (mode & RUN && faccessat(directory, name, X_OK, 0) == 0))
        rights |= RUN;
    return rights;
}

struct lister {
    const struct server *server;
    const char *path;
    int fd;
    uint64_t settled_ns; /* a later ctime proves nothing */
    struct wr *listing;
};

static void list_entry(const struct lister *lister, const char *name)
{
    char path[PATH_BYTES], target[PATH_BYTES] = "";
    struct stat status;
    path_format(path, "%s/%s", lister->path, name);
    if (fstatat(lister->fd, name, &status, AT_SYMLINK_NOFOLLOW) < 0 ||
        !is_served(lister->server, path, &status) ||
        (S_ISLNK(status.st_mode) && readlinkat(lister->fd, name, target, sizeof(target) - 1) < 0))
        return;
    const uint64_t version = version_of(&status), changed_ns = file_ctime_ns(&status);
    const bool is_settled = changed_ns < lister->settled_ns;
    const uint64_t stamp = is_settled ? changed_ns : lister->server->salt;
    const struct entry entry = {
        .name = name,
        .target = target,
        .mode = rights_of(lister->fd, name, &status),
        .size_bytes = (uint64_t)status.st_size,
        .mtime_ns = file_mtime_ns(&status),
        .version = version,
        .identity = S_ISREG(status.st_mode) ? hash_number(hash_text(version, path), stamp) : 0};
    entry_put(lister->listing, &entry);
}

/* Returns 0 or an errno value. */
static int list_directory(const struct server *server, const char *path, struct wr *listing)
{
    struct lister lister = {server, path, open_served(server, path), 0, listing};
    DIR *stream = lister.fd >= 0 ? fdopendir(lister.fd) : nullptr;
    if (!stream) {
        fd_close(&lister.fd);
        return errno;
    }
    if (filesystem_has_ctime(path))
        lister.settled_ns = (clock_wall_us() - SETTLED_US) * 1000;
    const struct dirent *entry;
    while (errno = 0, (entry = readdir(stream))) {
        if (!is_one_of(entry->d_name, NAMES(".", "..")))
            list_entry(&lister, entry->d_name);
    }
    const int failure = errno;
    closedir(stream);
    need_memory(!listing->bad);
    return failure;
}

static void answer_listings(struct server *server, struct rd wishes)
{
    struct wr answer = {};
    wr_u8(&answer, SOFTWARE_LISTED);
    while (rd_left(&wishes) > 0) {
        struct wr listing = {};
        const char *path = peer_take_text(&wishes);
        const uint64_t known_key = rd_u64(&wishes);
        const int failure = list_directory(server, path, &listing);
        if (failure || listing_key(listing.bytes, listing.length) != known_key) {
            peer_put_text(&answer, path);
            wr_u32(&answer, (uint32_t)failure);
            wr_u32(&answer, (uint32_t)listing.length);
            wr_bytes(&answer, listing.bytes, listing.length);
        }
        wr_fini(&listing);
    }
    peer_send(&server->agent, &answer);
}

/* ---- files ---- */

/* Returns 0 or an errno value, and sets the |size_bytes|. */
static int check_version(int fd, uint64_t version, uint64_t *size_bytes)
{
    struct stat status;
    if (fd < 0)
        return errno == ENOENT || errno == ENOTDIR ? ESTALE : errno;
    if (fstat(fd, &status) < 0)
        return errno;
    *size_bytes = (uint64_t)status.st_size;
    return version_of(&status) == version ? 0 : ESTALE;
}

static void hold_file(struct server *server, const char *path, uint64_t version)
{
    uint64_t size_bytes;
    if (map_get(&server->held, version))
        return;
    int fd = open_served(server, path);
    if (check_version(fd, version, &size_bytes) == 0)
        *(int *)entry_make(&server->held, version, sizeof(fd)) = fd;
    else
        fd_close(&fd);
}

/* The second check finds a write during the read. Returns 0 or an errno value. */
static int read_block(int fd, uint64_t version, uint64_t offset, struct wr *block)
{
    uint64_t size_bytes = 0;
    const int failure = check_version(fd, version, &size_bytes);
    if (failure || offset >= size_bytes)
        return failure ? failure : ESTALE;
    const size_t length = (size_t)MIN_OF(size_bytes - offset, (uint64_t)BLOCK_BYTES);
    uint8_t *bytes = wr_space(block, length);
    if (!bytes)
        return ENOMEM;
    for (size_t done = 0; done < length;) {
        const ssize_t got = pread(fd, bytes + done, length - done, (off_t)(offset + done));
        if (got <= 0)
            return got < 0 ? errno : ESTALE;
        done += (size_t)got;
    }
    return check_version(fd, version, &size_bytes);
}

static void answer_block(struct server *server, const char *path, uint64_t version, struct rd wish)
{
    struct wr answer = {}, block = {};
    const uint64_t index = rd_u64(&wish), key = rd_u64(&wish);
    const int *held = map_get(&server->held, version);
    int fd = held ? *held : open_served(server, path);
    const int failure = read_block(fd, version, index * BLOCK_BYTES, &block);
    if (!held)
        fd_close(&fd);
    wr_u8(&answer, SOFTWARE_BLOCK);
    wr_u64(&answer, key);
    wr_u32(&answer, (uint32_t)failure);
    wr_bytes(&answer, block.bytes, failure ? 0 : block.length);
    wr_fini(&block);
    peer_send(&server->agent, &answer);
}

static void obey(struct server *server, struct rd message)
{
    const enum software_message type = rd_u8(&message);
    if (type == SOFTWARE_LIST) {
        answer_listings(server, message);
        return;
    }
    const char *path = peer_take_text(&message);
    const uint64_t version = rd_u64(&message);
    if (type == SOFTWARE_HOLD)
        hold_file(server, path, version);
    else
        answer_block(server, path, version, message);
}

int software_server_main(char **words)
{
    static struct server server;
    struct rd message;
    software_offer_parse(&server.offer, *words);
    const char *project = software_word(&server.offer, SOFTWARE_PROJECT);
    server.hides_project = project && *project && ignore_read(&server.ignored, project);
    server.salt = rand_u64();
    limits_raise_files();
    if (!peer_meet_agent(&server.agent))
        return EXIT_TROUBLE;
    while (!server.agent.is_lost) {
        if (peer_receive(&server.agent, &message))
            obey(&server, message);
        else if (!server.agent.is_lost)
            peer_wait(&server.agent, nullptr, 0, -1);
    }
    pvm_exit();
    return 0;
}
