/* SPDX-License-Identifier: BSD-3-Clause */
/* The functions for requests return 0, an errno value, or a FAILURE_ constant. */
#include "fs/directory/store.h"

#include "base/hash.h"
#include "base/names.h"
#include "os/inventory.h"
#include "run/protocol/shared_mount.h"
#include "run/util/system.h"
#include "system/descriptors.h"
#include "system/served_file.h"

#include <dirent.h>
#include <string.h>
#include <sys/statvfs.h>

enum { FAILURE_HIDDEN = FAILURE_BUSY - 1, FAILURE_PER_HOST = FAILURE_BUSY - 2, MODE_BITS = 07777 };
/* The record learns of a rank's rename a moment after other hosts can see that. */
enum { RECORD_PATIENCE_US = 2 * US_PER_S };

/* One request. */
struct work {
    struct store *store;
    const struct request *request;
    struct reply *reply;
    struct node *node, *other;
    char way[SERVED_WAY_BYTES]; /* to |node| */
};

bool store_open(struct store *store, char *const *words, bool is_per_host, struct strbuf *error)
{
    const char *root = words[is_per_host ? MOUNT_PLACE : MOUNT_ROOT];
    store->is_per_host = is_per_host;
    store->handles.nodes = &store->nodes;
    store->moves = (struct moves){.nodes = &store->nodes, .scope = &store->scope};
    umask(0); /* the kernel of the mount has applied the program's */
    if (nodes_open(&store->nodes, root, is_per_host ? PER_HOST_NODES : ROOT_NODE))
        return scope_open(&store->scope, store->nodes.root_path, words, is_per_host, error);
    text_fail(error, "%s: %s; start again", root, strerror(errno));
    return false;
}

static int failure_of(int result)
{
    if (result >= 0)
        return 0;
    return errno == EAGAIN ? FAILURE_BUSY : errno;
}

/* A mount is one device, so the inodes of further ones must not repeat those of the first. */
static uint64_t shown_inode(const struct store *store, const struct stat *status)
{
    const bool is_of_root = status->st_dev == store->nodes.root->device_and_kind >> 16;
    return is_of_root && !store->is_per_host
               ? status->st_ino
               : hash_number(inode_key(status), store->is_per_host) >> 1;
}

static int reply_status(const struct work *work, int fd)
{
    if (fstat(fd, &work->reply->status) < 0)
        return errno;
    work->reply->status.st_ino = shown_inode(work->store, &work->reply->status);
    return 0;
}

/* ---- the rights of other hosts ---- */

/* Sets the store's |file|. */
static enum sight judge_file(struct store *store, int fd, struct stat *status)
{
    scope_locate(&store->scope, fd, &store->file);
    return fstat(fd, status) < 0 ? SIGHT_SHOWN
                                 : scope_judge(&store->scope, &store->file, status, store->cause);
}

/* A missing |name| is judged as its directory. */
static enum sight judge_name(struct store *store, const struct node *directory, const char *name,
                             const struct location *entry)
{
    struct stat status;
    struct location above;
    if (fstatat(directory->pin, name, &status, AT_SYMLINK_NOFOLLOW) < 0) {
        scope_locate(&store->scope, directory->pin, &above);
        return scope_judge(&store->scope, &above, &(struct stat){.st_mode = S_IFDIR}, store->cause);
    }
    if (!scope_omits(&store->scope, entry, &status))
        return scope_judge(&store->scope, entry, &status, store->cause);
    str_copy(store->cause, sizeof(store->cause), entry->name);
    return SIGHT_PROTECTED;
}

/* Takes |fd| over. A program may open a file that it cannot read, since Fortran opens each so, and
 * many programs only ask in this way whether it exists. */
static int add_handle(const struct work *work, struct node *node, int fd)
{
    struct store *store = work->store;
    const struct request *request = work->request;
    struct stat status;
    const bool is_shown = judge_file(store, fd, &status) == SIGHT_SHOWN;
    const bool is_blank = !is_shown && status.st_size == 0 &&
                          request->flags & (FLAG_WRITES | FLAG_TRUNCATES);
    if (is_blank)
        scope_note_made(&store->scope, &store->file);
    const int failure = handles_add(&store->handles, request->handle, node, fd);
    if (failure || is_shown || is_blank)
        return failure;
    ((struct handle *)map_get(&store->handles.open, request->handle))->withheld_us = now_us();
    work->reply->flags = FLAG_IS_WITHHELD;
    return 0;
}

/* For a file that was withheld at its opening. The run may have emptied it since. */
static int read_withheld(const struct work *work, struct handle *handle)
{
    struct store *store = work->store;
    struct stat status = {};
    str_copy(store->cause, sizeof(store->cause), "file");
    if (judge_file(store, handle->fd, &status) == SIGHT_SHOWN && status.st_nlink > 0) {
        handle->withheld_us = 0;
        return handles_serve(&store->handles, work->request, work->reply);
    }
    if (work->request->offset >= (uint64_t)status.st_size)
        return 0;
    return now_us() < handle->withheld_us + RECORD_PATIENCE_US &&
                   scope_is_new(&store->scope, store->file.path, &status)
               ? FAILURE_BUSY
               : FAILURE_HIDDEN;
}

/* Fortran replaces a file by writing from its beginning, and then cutting off the rest. */
static void note_if_rewritten(struct store *store, const struct handle *handle)
{
    struct stat status;
    if (handle && handle->rewritten_bytes > 0 && fstat(handle->fd, &status) == 0 &&
        (uint64_t)status.st_size <= handle->rewritten_bytes &&
        judge_file(store, handle->fd, &status) == SIGHT_WITHHELD)
        scope_note_made(&store->scope, &store->file);
}

static int write_withheld(const struct work *work, struct handle *handle)
{
    const struct request *request = work->request;
    const int failure = handles_serve(&work->store->handles, request, work->reply);
    if (request->flags & FLAG_APPENDS || request->offset > handle->rewritten_bytes)
        return failure;
    handle->rewritten_bytes = MAX_OF(handle->rewritten_bytes, request->offset + work->reply->size);
    note_if_rewritten(work->store, handle);
    return failure;
}

/* ---- names ---- */

/* Takes the |pin| over, which may be the result of a failure. */
static int reply_entry(const struct work *work, int pin, bool is_new)
{
    struct store *store = work->store;
    struct stat status;
    if (pin < 0 || fstat(pin, &status) < 0) {
        fd_close(&pin);
        return errno;
    }
    if (is_new)
        scope_note_made(&store->scope, &store->file);
    work->reply->node = nodes_add(&store->nodes, pin, &status)->number;
    work->reply->status = status;
    work->reply->status.st_ino = shown_inode(store, &status);
    return 0;
}

static int reply_made(const struct work *work, int result)
{
    if (result < 0)
        return errno;
    return reply_entry(work, served_pin(work->node->pin, work->request->name), true);
}

static int look_up(const struct work *work)
{
    struct stat status;
    int pin = served_pin(work->node->pin, work->request->name);
    if (pin >= 0 && fstat(pin, &status) == 0 &&
        scope_omits(&work->store->scope, &work->store->file, &status)) {
        fd_close(&pin);
        return ENOENT;
    }
    return reply_entry(work, pin, false);
}

/* The mount's kernel has missed the name, but another host may have made it since. If that is no
 * plain file, ESTALE has the kernel look again. */
static int open_existing(const struct work *work, int *fd)
{
    const struct request *request = work->request;
    struct stat status;
    if (fstatat(work->node->pin, request->name, &status, AT_SYMLINK_NOFOLLOW) < 0)
        return errno == ENOENT ? FAILURE_BUSY : errno;
    if (request->flags & FLAG_EXCLUDES)
        return EEXIST;
    if (!S_ISREG(status.st_mode))
        return ESTALE;
    *fd = openat(work->node->pin, request->name, handles_open_flags(request->flags) | O_NOFOLLOW);
    return *fd < 0 && errno == ENOENT ? FAILURE_BUSY : failure_of(*fd);
}

static int create_file(const struct work *work)
{
    const struct request *request = work->request;
    struct store *store = work->store;
    int fd = openat(work->node->pin, request->name,
                    handles_open_flags(request->flags) | O_CREAT | O_EXCL,
                    request->mode & MODE_BITS);
    const bool is_new = fd >= 0;
    int failure = !is_new && errno == EEXIST ? open_existing(work, &fd) : failure_of(fd);
    if (!failure)
        failure = reply_entry(work, served_pin_again(fd), is_new);
    if (!failure)
        return add_handle(work, nodes_get(&store->nodes, work->reply->node), fd);
    fd_close(&fd);
    return failure;
}

static int make_node(const struct work *work)
{
    const mode_t mode = work->request->mode;
    const char *name = work->request->name;
    if (S_ISCHR(mode) || S_ISBLK(mode))
        return EPERM;
    return reply_made(work, S_ISDIR(mode) ? mkdirat(work->node->pin, name, mode & MODE_BITS)
                                          : mknodat(work->node->pin, name, mode, 0));
}

static int make_symlink(const struct work *work)
{
    const struct request *request = work->request;
    char *target = path_format(work->store->target, "%s%s",
                               request->flags & FLAG_FROM_ROOT ? work->store->scope.root : "",
                               request->other_name);
    return reply_made(work, symlinkat(target, work->node->pin, request->name));
}

/* A link or rename must not give withheld contents a name under which they are shown. */
static int make_link(const struct work *work)
{
    struct store *store = work->store;
    char way[SERVED_WAY_BYTES];
    struct stat status;
    store->other_file = store->file;
    const enum sight sight = judge_file(store, work->other->pin, &status);
    if (sight == SIGHT_PROTECTED ||
        scope_judge_move(&store->scope, &store->file, &store->other_file, store->cause))
        return FAILURE_HIDDEN;
    if (linkat(AT_FDCWD, served_way(work->other->pin, way), work->node->pin, work->request->name,
               AT_SYMLINK_FOLLOW) < 0)
        return errno;
    store->file = store->other_file;
    return reply_entry(work, served_pin_again(work->other->pin), sight == SIGHT_SHOWN);
}

static int rename_file(const struct work *work)
{
    const struct request *request = work->request;
    struct store *store = work->store;
    struct scope *scope = &store->scope;
    const bool exchanges = request->mode & SERVED_RENAME_EXCHANGE;
    struct stat status;
    const bool is_shown_file = fstatat(work->node->pin, request->name, &status,
                                       AT_SYMLINK_NOFOLLOW) == 0 &&
                               S_ISREG(status.st_mode) &&
                               scope_judge(scope, &store->file, &status, store->cause) ==
                                   SIGHT_SHOWN;
    if (judge_name(store, work->other, request->other_name, &store->other_file) ==
            SIGHT_PROTECTED ||
        (exchanges && scope_judge_move(scope, &store->other_file, &store->file, store->cause))) {
        store->file = store->other_file;
        return FAILURE_HIDDEN;
    }
    if (scope_judge_move(scope, &store->file, &store->other_file, store->cause))
        return FAILURE_HIDDEN;
    if (served_rename(work->node->pin, request->name, work->other->pin, request->other_name,
                      request->mode) < 0)
        return failure_of(-1);
    (is_shown_file ? scope_note_made : scope_note_moved)(scope, &store->other_file);
    if (exchanges)
        scope_note_moved(scope, &store->file);
    return 0;
}

/* Sets the locations. A rename between the two disks fails as it does between any others. */
static int locate_names(const struct work *work)
{
    const struct request *request = work->request;
    struct store *store = work->store;
    const struct scope *scope = &store->scope;
    bool is_other_per_host = false;
    if (request->verb == VERB_RENAME) {
        scope_locate(scope, work->other->pin, &store->other_directory);
        scope_locate_entry(&store->other_directory, request->other_name, &store->other_file);
        is_other_per_host = scope_is_per_host(scope, &store->other_file);
        work->reply->other_text = store->other_directory.name;
    }
    scope_locate(scope, work->node->pin, &store->directory);
    scope_locate_entry(&store->directory, request->name, &store->file);
    const bool is_per_host = scope_is_per_host(scope, &store->file);
    if (request->verb == VERB_RENAME && is_per_host != is_other_per_host)
        return EXDEV;
    if (!is_per_host || store->is_per_host)
        return 0;
    moves_use(&store->moves, work->node, store->directory.name,
              request->verb >= VERB_CREATE && request->verb <= VERB_LINK);
    if (request->verb == VERB_RENAME)
        moves_use(&store->moves, work->other, store->other_directory.name, true);
    return FAILURE_PER_HOST;
}

static int serve_target(const struct work *work)
{
    const char *target = scope_find_target(&work->store->scope, work->request->name);
    if (work->request->verb != VERB_LOOKUP)
        return EPERM;
    return target ? reply_entry(work, served_pin(AT_FDCWD, target), false) : ENOENT;
}

static int serve_name(struct work *work)
{
    const struct request *request = work->request;
    struct store *store = work->store;
    const enum verb verb = request->verb;
    if (verb == VERB_RENAME || verb == VERB_LINK)
        work->other = nodes_get(&store->nodes, request->other_node);
    const bool is_apart = ((request->other_node & PER_HOST_NODES) != 0) != store->is_per_host;
    const int lack = is_apart ? EXDEV : errno;
    if (verb == VERB_RENAME && !work->other)
        return lack;
    if (verb == VERB_RENAME && str_has_prefix(request->other_name, SCOPE_TARGET_PREFIX))
        return EPERM;
    if (work->node == store->nodes.root && str_has_prefix(request->name, SCOPE_TARGET_PREFIX))
        return serve_target(work);
    const int failure = locate_names(work);
    if (failure)
        return failure;
    if (verb == VERB_LOOKUP)
        return look_up(work);
    if (judge_name(store, work->node, request->name, &store->file) == SIGHT_PROTECTED)
        return FAILURE_HIDDEN;
    switch (verb) {
    case VERB_CREATE:
        return create_file(work);
    case VERB_MAKE:
        return make_node(work);
    case VERB_SYMLINK:
        return make_symlink(work);
    case VERB_LINK:
        return work->other ? make_link(work) : lack;
    case VERB_RENAME:
        return rename_file(work);
    default:
        return failure_of(
            unlinkat(work->node->pin, request->name, verb == VERB_RMDIR ? AT_REMOVEDIR : 0));
    }
}

/* ---- nodes ---- */

static int open_file(const struct work *work)
{
    const struct request *request = work->request;
    if (!S_ISREG(work->node->kind))
        return EINVAL;
    if (request->flags & (FLAG_WRITES | FLAG_TRUNCATES) &&
        judge_file(work->store, work->node->pin, &(struct stat){}) == SIGHT_PROTECTED)
        return FAILURE_HIDDEN;
    const int fd = open(work->way, handles_open_flags(request->flags));
    return fd < 0 ? failure_of(fd) : add_handle(work, work->node, fd);
}

/* truncate() would wait for a lease. */
static int change_size(const struct work *work)
{
    const struct handle *handle = map_get(&work->store->handles.open, work->request->handle);
    const off_t size = (off_t)work->request->size;
    if (handle)
        return failure_of(ftruncate(handle->fd, size));
    if (!S_ISREG(work->node->kind))
        return EINVAL;
    int fd = open(work->way, handles_open_flags(FLAG_WRITES));
    const int failure = failure_of(fd < 0 ? fd : ftruncate(fd, size));
    fd_close(&fd);
    return failure;
}

static struct timespec choose_time(struct timespec given, bool is_set, bool is_now)
{
    if (is_now)
        return (struct timespec){.tv_nsec = UTIME_NOW};
    return is_set ? given : (struct timespec){.tv_nsec = UTIME_OMIT};
}

static int change_status(const struct work *work)
{
    const struct request *request = work->request;
    const uint32_t flags = request->flags;
    const struct timespec times[] = {
        choose_time(request->times[0], flags & FLAG_SETS_ATIME, flags & FLAG_SETS_ATIME_NOW),
        choose_time(request->times[1], flags & FLAG_SETS_MTIME, flags & FLAG_SETS_MTIME_NOW)};
    const enum sight sight = judge_file(work->store, work->node->pin, &(struct stat){});
    if (sight == SIGHT_PROTECTED)
        return FAILURE_HIDDEN;
    const int failure = flags & FLAG_SETS_SIZE ? change_size(work) : 0;
    if (failure)
        return failure;
    if (sight == SIGHT_WITHHELD && flags & FLAG_SETS_SIZE && request->size == 0)
        scope_note_made(&work->store->scope, &work->store->file);
    note_if_rewritten(work->store, map_get(&work->store->handles.open, request->handle));
    if ((flags & FLAG_SETS_MODE && chmod(work->way, request->mode & MODE_BITS) < 0) ||
        utimensat(AT_FDCWD, work->way, times, 0) < 0)
        return errno;
    return reply_status(work, work->node->pin);
}

static int read_link(const struct work *work)
{
    struct store *store = work->store;
    struct stat status;
    const ssize_t length = readlinkat(work->node->pin, "", store->target, PATH_BYTES - 1);
    if (length < 0 || fstat(work->node->pin, &status) < 0)
        return errno;
    store->target[length] = '\0';
    work->reply->text = store->target;
    scope_locate(&store->scope, work->node->pin, &store->file);
    if (!store->is_per_host &&
        scope_translate_link(&store->scope, &store->file, &status, store->target))
        work->reply->flags = FLAG_FROM_ROOT;
    return 0;
}

/* The agent joins the listings of both stores, so each has a name at most once. An entry that
 * cannot be looked at is in a directory that may only be read. */
static void list_entry(const struct work *work, const struct dirent *entry)
{
    struct store *store = work->store;
    struct stat status = {.st_ino = entry->d_ino, .st_mode = (mode_t)DTTOIF(entry->d_type)};
    const bool is_dot = is_one_of(entry->d_name, NAMES(".", ".."));
    scope_locate_entry(&store->directory, is_dot ? "" : entry->d_name, &store->file);
    if (scope_is_per_host(&store->scope, &store->file) != store->is_per_host)
        return;
    if (fstatat(work->node->pin, entry->d_name, &status, AT_SYMLINK_NOFOLLOW) < 0 &&
        errno == ENOENT)
        return;
    if (is_dot || !scope_omits(&store->scope, &store->file, &status))
        listed_put(&store->data, &(struct listed){entry->d_name, shown_inode(store, &status),
                                                  status.st_mode & S_IFMT});
}

static int list_directory(const struct work *work)
{
    struct store *store = work->store;
    DIR *stream = opendir(work->way);
    if (!stream)
        return errno;
    scope_locate(&store->scope, work->node->pin, &store->directory);
    moves_use(&store->moves, work->node, store->directory.name, false);
    const struct dirent *entry;
    while (errno = 0, (entry = readdir(stream)))
        list_entry(work, entry);
    const int failure = errno;
    closedir(stream);
    work->reply->text = store->directory.name;
    work->reply->data = written_reader(&store->data);
    return failure;
}

static int measure_space(const struct work *work)
{
    struct statvfs space;
    moves_find(&work->store->moves);
    if (statvfs(work->way, &space) < 0)
        return errno;
    space_put(&work->store->data, &space);
    work->reply->data = written_reader(&work->store->data);
    return 0;
}

/* A name that leads through a link is not the one that later requests have. */
static int follow_directory(const struct work *work)
{
    struct store *store = work->store;
    const char *name = work->request->name;
    struct node *node = nodes_get(&store->nodes, store_find_directory(store, name, false));
    if (!node)
        return errno;
    scope_locate(&store->scope, node->pin, &store->directory);
    if (str_equal(store->directory.name, name))
        moves_use(&store->moves, node, name, true);
    nodes_forget(&store->nodes, node->number, 1);
    return 0;
}

static int sync_directory(const struct work *work)
{
    int fd = open(work->way, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    const int failure = failure_of(fd < 0 ? fd : fsync(fd));
    fd_close(&fd);
    return failure;
}

static int serve_node(const struct work *work)
{
    switch (work->request->verb) {
    case VERB_CHANGE:
        return change_status(work);
    case VERB_ACCESS:
        return failure_of(access(work->way, (int)work->request->mode));
    case VERB_READ_LINK:
        return read_link(work);
    case VERB_LIST:
        return list_directory(work);
    case VERB_SPACE:
        return measure_space(work);
    case VERB_FOLLOW:
        return follow_directory(work);
    case VERB_SYNC_DIRECTORY:
        return sync_directory(work);
    case VERB_OPEN:
        return open_file(work);
    default:
        return reply_status(work, work->node->pin);
    }
}

/* ---- all requests ---- */

static int serve_request(struct work *work)
{
    const struct request *request = work->request;
    struct store *store = work->store;
    if (request->verb == VERB_FORGET) {
        nodes_forget(&store->nodes, request->node, request->size);
        return 0;
    }
    struct handle *handle = map_get(&store->handles.open, request->handle);
    if (request->verb == VERB_READ && handle && handle->withheld_us)
        return read_withheld(work, handle);
    if (request->verb == VERB_WRITE && handle && handle->withheld_us)
        return write_withheld(work, handle);
    if (request->verb == VERB_FLOCK && handle)
        (void)reply_status(work, handle->fd);
    if (request->verb >= FIRST_HANDLE_VERB)
        return handles_serve(&store->handles, request, work->reply);
    work->node = nodes_get(&store->nodes, request->node);
    if (!work->node)
        return errno;
    served_way(work->node->pin, work->way);
    return request->verb < FIRST_NODE_VERB ? serve_name(work) : serve_node(work);
}

/* A program can expect the other failures, and one that only reserves room has lost nothing. */
static bool is_fault(enum verb verb, int failure)
{
    if (failure == ENOSPC || failure == EDQUOT)
        return verb != VERB_ALLOCATE;
    return failure == EIO || failure == EMFILE || failure == ENFILE || failure == ENOMEM ||
           (failure == EFBIG && verb == VERB_WRITE);
}

static const char *name_file(struct store *store, const struct request *request)
{
    const struct node *node = nodes_get(&store->nodes, request->node);
    if (!node)
        return "a file";
    scope_locate(&store->scope, node->pin, &store->directory);
    scope_locate_entry(&store->directory, request->verb < FIRST_NODE_VERB ? request->name : "",
                       &store->file);
    return *store->file.name ? store->file.name : ".";
}

struct reply store_serve(struct store *store, const struct request *request)
{
    struct reply reply = {.number = request->number};
    store->data.length = 0;
    const int failure = serve_request(
        &(struct work){.store = store, .request = request, .reply = &reply});
    if (failure == FAILURE_BUSY) {
        reply.outcome = OUTCOME_BUSY;
    } else if (failure == FAILURE_PER_HOST) {
        reply.outcome = OUTCOME_PER_HOST;
        reply.text = store->directory.name;
    } else if (failure == FAILURE_HIDDEN) {
        reply = (struct reply){.number = request->number,
                               .outcome = OUTCOME_HIDDEN,
                               .failure = EACCES,
                               .text = store->file.name,
                               .other_text = store->cause};
    } else if (failure) {
        reply.outcome = is_fault(request->verb, failure) ? OUTCOME_FAULT : OUTCOME_FAILED;
        reply.failure = failure;
    }
    if (reply.outcome == OUTCOME_FAULT || request->verb == VERB_LEASE ||
        reply.flags & FLAG_IS_DIVIDED)
        reply.text = name_file(store, request);
    return reply;
}

bool store_find_recall(struct store *store, struct reply *recall)
{
    const struct handle *handle = handles_find_recall(&store->handles);
    if (!handle)
        return false;
    scope_locate(&store->scope, handle->fd, &store->file);
    *recall = (struct reply){
        .outcome = OUTCOME_RECALL, .node = handle->number, .text = store->file.name};
    return true;
}

uint64_t store_find_directory(struct store *store, const char *name, bool may_make)
{
    char way[PATH_BYTES];
    struct stat status;
    const int root = store->nodes.root->pin;
    for (const char *end = name; may_make && *end;) {
        end += 1 + strcspn(end + 1, "/");
        mkdirat(root, path_format(way, "./%.*s", (int)(end - name), name), ACCESSPERMS & ~022);
    }
    int pin = served_pin(root, path_format(way, "./%s/.", name));
    if (pin >= 0 && fstat(pin, &status) == 0)
        return nodes_add(&store->nodes, pin, &status)->number;
    fd_close(&pin);
    return 0;
}
