/* SPDX-License-Identifier: BSD-3-Clause */
/* The kernel may keep no name and no status, since a message of the program can overtake any notice
 * of a change. The server checks all rights, so each file appears as the user's. */
#include "fs/directory/operations.h"

#include "base/mem.h"
#include "fs/common/holder.h"
#include "fs/directory/contents.h"
#include "run/protocol/shared_mount.h"
#include "system/file.h"
#include "system/fuse_device.h"
#include "system/served_file.h"

#include <errno.h>
#include <string.h>
#include <sys/file.h>
#include <unistd.h>

enum { BLOCK_BYTES = 128 << 10 }; /* the size that programs should write at once */

static void submit(fuse_req_t fuse, struct request request, call_finish_f *finish)
{
    calls_send(calls_make(fuse_req_userdata(fuse), fuse, &request, finish));
}

static struct request on_handle(enum verb verb, fuse_ino_t node, const struct fuse_file_info *file)
{
    return (struct request){
        .verb = verb, .node = node, .handle = file->fh, .owner = file->lock_owner};
}

static struct stat status_of(const struct reply *reply)
{
    struct stat status = reply->status;
    status.st_uid = geteuid();
    status.st_gid = getegid();
    status.st_blksize = BLOCK_BYTES;
    return status;
}

/* The kernel takes this as the limit of reads too. */
static void on_init(void *context, struct fuse_conn_info *connection)
{
    connection->max_write = TRANSFER_BYTES_MAX;
}

/* ---- names ---- */

static bool finish_entry(struct call *call, const struct reply *reply)
{
    fuse_reply_entry(call->fuse,
                     &(struct fuse_entry_param){.ino = reply->node, .attr = status_of(reply)});
    return true;
}

static void on_lookup(fuse_req_t fuse, fuse_ino_t parent, const char *name)
{
    submit(fuse, (struct request){.verb = VERB_LOOKUP, .node = parent, .name = name}, finish_entry);
}

static void on_forget(fuse_req_t fuse, fuse_ino_t node, uint64_t count)
{
    calls_tell(fuse_req_userdata(fuse),
               &(struct request){.verb = VERB_FORGET, .node = node, .size = count});
    fuse_reply_none(fuse);
}

static void on_mknod(fuse_req_t fuse, fuse_ino_t parent, const char *name, mode_t mode,
                     dev_t device)
{
    submit(fuse, (struct request){.verb = VERB_MAKE, .mode = mode, .node = parent, .name = name},
           finish_entry);
}

static void on_mkdir(fuse_req_t fuse, fuse_ino_t parent, const char *name, mode_t mode)
{
    on_mknod(fuse, parent, name, S_IFDIR | mode, 0);
}

/* The path of the copy differs on each host. */
static void on_symlink(fuse_req_t fuse, const char *target, fuse_ino_t parent, const char *name)
{
    const struct mount *mount = fuse_req_userdata(fuse);
    const char *place = mount->words[MOUNT_PLACE];
    const bool is_inside = path_lies_in(target, place);
    submit(fuse,
           (struct request){.verb = VERB_SYMLINK,
                            .flags = is_inside ? FLAG_FROM_ROOT : 0,
                            .node = parent,
                            .name = name,
                            .other_name = is_inside ? target + strlen(place) : target},
           finish_entry);
}

static bool finish_readlink(struct call *call, const struct reply *reply)
{
    const char *top = reply->flags & FLAG_FROM_ROOT ? call->mount->words[MOUNT_SEEN] : "";
    fuse_reply_readlink(call->fuse, path_format((char[PATH_BYTES]){}, "%s%s", top, reply->text));
    return true;
}

static void on_readlink(fuse_req_t fuse, fuse_ino_t node)
{
    submit(fuse, (struct request){.verb = VERB_READ_LINK, .node = node}, finish_readlink);
}

static void on_link(fuse_req_t fuse, fuse_ino_t node, fuse_ino_t parent, const char *name)
{
    submit(fuse,
           (struct request){.verb = VERB_LINK, .node = parent, .other_node = node, .name = name},
           finish_entry);
}

static void on_unlink(fuse_req_t fuse, fuse_ino_t parent, const char *name)
{
    submit(fuse, (struct request){.verb = VERB_UNLINK, .node = parent, .name = name}, nullptr);
}

static void on_rmdir(fuse_req_t fuse, fuse_ino_t parent, const char *name)
{
    submit(fuse, (struct request){.verb = VERB_RMDIR, .node = parent, .name = name}, nullptr);
}

static void on_rename(fuse_req_t fuse, fuse_ino_t parent, const char *name, fuse_ino_t new_parent,
                      const char *new_name, unsigned flags)
{
    submit(fuse,
           (struct request){.verb = VERB_RENAME,
                            .mode = flags,
                            .node = parent,
                            .other_node = new_parent,
                            .name = name,
                            .other_name = new_name},
           nullptr);
}

/* ---- status ---- */

static bool finish_status(struct call *call, const struct reply *reply)
{
    const struct stat status = status_of(reply);
    fuse_reply_attr(call->fuse, &status, 0);
    return true;
}

static void on_getattr(fuse_req_t fuse, fuse_ino_t node, struct fuse_file_info *file)
{
    submit(fuse, (struct request){.verb = VERB_STATUS, .node = node}, finish_status);
}

static void on_setattr(fuse_req_t fuse, fuse_ino_t node, struct stat *status, int wishes,
                       struct fuse_file_info *file)
{
    if ((wishes & FUSE_SET_ATTR_UID && status->st_uid != geteuid()) ||
        (wishes & FUSE_SET_ATTR_GID && status->st_gid != getegid())) {
        fuse_reply_err(fuse, EPERM);
        return;
    }
    const uint32_t flags = (wishes & FUSE_SET_ATTR_MODE ? FLAG_SETS_MODE : 0) |
                           (wishes & FUSE_SET_ATTR_SIZE ? FLAG_SETS_SIZE : 0) |
                           (wishes & FUSE_SET_ATTR_ATIME ? FLAG_SETS_ATIME : 0) |
                           (wishes & FUSE_SET_ATTR_MTIME ? FLAG_SETS_MTIME : 0) |
                           (wishes & FUSE_SET_ATTR_ATIME_NOW ? FLAG_SETS_ATIME_NOW : 0) |
                           (wishes & FUSE_SET_ATTR_MTIME_NOW ? FLAG_SETS_MTIME_NOW : 0);
    submit(fuse,
           (struct request){.verb = VERB_CHANGE,
                            .flags = flags,
                            .mode = status->st_mode,
                            .node = node,
                            .handle = file ? file->fh : 0,
                            .size = (uint64_t)status->st_size,
                            .times = {status->st_atim, status->st_mtim}},
           finish_status);
}

static void on_access(fuse_req_t fuse, fuse_ino_t node, int mask)
{
    submit(fuse, (struct request){.verb = VERB_ACCESS, .mode = (uint32_t)mask, .node = node},
           nullptr);
}

static bool finish_statfs(struct call *call, const struct reply *reply)
{
    struct statvfs space;
    space_read(reply->data, &space);
    fuse_reply_statfs(call->fuse, &space);
    return true;
}

static void on_statfs(fuse_req_t fuse, fuse_ino_t node)
{
    submit(fuse, (struct request){.verb = VERB_SPACE, .node = node}, finish_statfs);
}

/* ---- directories ---- */

static void on_opendir(fuse_req_t fuse, fuse_ino_t node, struct fuse_file_info *file)
{
    struct mount *mount = fuse_req_userdata(fuse);
    file->fh = contents_open(mount, ++mount->last_handle, node)->handle;
    fuse_reply_open(fuse, file);
}

/* An offset counts the bytes of the listing. */
static void answer_entries(fuse_req_t fuse, const struct open_file *directory, uint64_t offset,
                           size_t size_bytes)
{
    struct rd rest = text_reader(&directory->bytes);
    char *bytes = allocate(1, size_bytes);
    size_t length = 0;
    rd_bytes(&rest, (size_t)offset);
    for (struct listed entry; listed_take(&rest, &entry);) {
        const size_t size = fuse_add_direntry(
            fuse, bytes + length, size_bytes - length, entry.name,
            &(struct stat){.st_ino = entry.inode, .st_mode = entry.kind},
            (off_t)(directory->bytes.length - rd_left(&rest)));
        if (size > size_bytes - length)
            break;
        length += size;
    }
    fuse_reply_buf(fuse, bytes, length);
    mem_free(bytes);
}

static void add_own_entries(struct store *own, const char *name, struct strbuf *listing)
{
    const uint64_t node = own->scope.per_host.length > 0 ? store_find_directory(own, name, false)
                                                         : 0;
    if (!node)
        return;
    text_add_rest(listing,
                  store_serve(own, &(struct request){.verb = VERB_LIST, .node = node}).data);
    nodes_forget(&own->nodes, node, 1);
}

static bool finish_listing(struct call *call, const struct reply *reply)
{
    const struct request *request = &call->request;
    struct open_file *directory = map_get(&call->mount->files, request->handle);
    text_cut(&directory->bytes, 0);
    text_add_rest(&directory->bytes, reply->data);
    if (!(request->node & PER_HOST_NODES))
        add_own_entries(&call->mount->own, reply->text, &directory->bytes);
    answer_entries(call->fuse, directory, request->offset, (size_t)request->size);
    return true;
}

static void on_readdir(fuse_req_t fuse, fuse_ino_t node, size_t size_bytes, off_t offset,
                       struct fuse_file_info *file)
{
    const struct mount *mount = fuse_req_userdata(fuse);
    const struct open_file *directory = map_get(&mount->files, file->fh);
    struct request request = on_handle(VERB_LIST, node, file);
    request.offset = (uint64_t)offset;
    request.size = size_bytes;
    if (offset > 0 && directory->bytes.length > 0)
        answer_entries(fuse, directory, request.offset, size_bytes);
    else
        submit(fuse, request, finish_listing);
}

static void on_fsyncdir(fuse_req_t fuse, fuse_ino_t node, int only_data,
                        struct fuse_file_info *file)
{
    submit(fuse, on_handle(VERB_SYNC_DIRECTORY, node, file), nullptr);
}

static void on_releasedir(fuse_req_t fuse, fuse_ino_t node, struct fuse_file_info *file)
{
    contents_close(fuse_req_userdata(fuse), file->fh);
    fuse_reply_err(fuse, 0);
}

/* ---- files ---- */

static struct request begin_open(fuse_req_t fuse, enum verb verb, fuse_ino_t node, int flags)
{
    struct mount *mount = fuse_req_userdata(fuse);
    return (struct request){.verb = verb,
                            .flags = ((flags & O_ACCMODE) != O_WRONLY ? FLAG_READS : 0) |
                                     ((flags & O_ACCMODE) != O_RDONLY ? FLAG_WRITES : 0) |
                                     (flags & O_TRUNC ? FLAG_TRUNCATES : 0) |
                                     (flags & O_EXCL ? FLAG_EXCLUDES : 0) |
                                     (flags & O_DSYNC ? FLAG_SYNCS : 0),
                            .node = node,
                            .handle = ++mount->last_handle};
}

/* Only this host changes its own files, so the kernel may cache and map those. */
static bool finish_open(struct call *call, const struct reply *reply)
{
    const struct request *request = &call->request;
    const bool is_created = request->verb == VERB_CREATE;
    const uint64_t node = is_created ? reply->node : request->node;
    const struct fuse_file_info file = {.fh = request->handle,
                                        .direct_io = !(node & PER_HOST_NODES)};
    if (file.direct_io)
        contents_open(call->mount, file.fh, node)->was_withheld = reply->flags & FLAG_IS_WITHHELD;
    if (is_created)
        fuse_reply_create(call->fuse,
                          &(struct fuse_entry_param){.ino = node, .attr = status_of(reply)}, &file);
    else
        fuse_reply_open(call->fuse, &file);
    return true;
}

static void on_open(fuse_req_t fuse, fuse_ino_t node, struct fuse_file_info *file)
{
    submit(fuse, begin_open(fuse, VERB_OPEN, node, file->flags), finish_open);
}

static void on_create(fuse_req_t fuse, fuse_ino_t parent, const char *name, mode_t mode,
                      struct fuse_file_info *file)
{
    struct request request = begin_open(fuse, VERB_CREATE, parent, file->flags);
    request.name = name;
    request.mode = mode;
    submit(fuse, request, finish_open);
}

static void on_read(fuse_req_t fuse, fuse_ino_t node, size_t size_bytes, off_t offset,
                    struct fuse_file_info *file)
{
    struct request request = on_handle(VERB_READ, node, file);
    request.offset = (uint64_t)offset;
    request.size = size_bytes;
    contents_read(fuse_req_userdata(fuse), fuse, &request);
}

static bool finish_write(struct call *call, const struct reply *reply)
{
    fuse_reply_write(call->fuse, (size_t)reply->size);
    return true;
}

static void on_write(fuse_req_t fuse, fuse_ino_t node, const char *bytes, size_t length,
                     off_t offset, struct fuse_file_info *file)
{
    struct mount *mount = fuse_req_userdata(fuse);
    struct open_file *opened = map_get(&mount->files, file->fh);
    if (opened && opened->was_unlocked)
        holder_tell(FS_FAULT, "wrote a file whose flock() had ended, since no process seemed "
                              "to have it open; run on one host");
    struct request request = on_handle(VERB_WRITE, node, file);
    request.offset = (uint64_t)offset;
    request.data = rd_init(bytes, length);
    if (opened && file->flags & O_APPEND)
        appends_write(mount, fuse, &opened->append, request);
    else
        submit(fuse, request, finish_write);
}

static void on_fsync(fuse_req_t fuse, fuse_ino_t node, int only_data, struct fuse_file_info *file)
{
    submit(fuse, on_handle(VERB_SYNC, node, file), nullptr);
}

static void on_fallocate(fuse_req_t fuse, fuse_ino_t node, int mode, off_t offset, off_t length,
                         struct fuse_file_info *file)
{
    struct request request = on_handle(VERB_ALLOCATE, node, file);
    request.mode = (uint32_t)mode;
    request.offset = (uint64_t)offset;
    request.size = (uint64_t)length;
    submit(fuse, request, nullptr);
}

static void on_ioctl(fuse_req_t fuse, fuse_ino_t node, unsigned command, void *argument,
                     struct fuse_file_info *file, unsigned flags, const void *input,
                     size_t input_bytes, size_t output_bytes)
{
    struct mount *mount = fuse_req_userdata(fuse);
    const struct open_file *opened = map_get(&mount->files, file->fh);
    struct request request = on_handle(VERB_LEASE, node, file);
    request.flags = command == FUSE_DEVICE_MAP_TO_WRITE ? FLAG_WRITES : 0;
    if (opened && command == FUSE_DEVICE_IS_WITHHELD && opened->was_withheld)
        fuse_reply_ioctl(fuse, 0, nullptr, 0);
    else if (opened && (command == FUSE_DEVICE_MAP_TO_READ || command == FUSE_DEVICE_MAP_TO_WRITE))
        contents_map(mount, fuse, &request);
    else
        fuse_reply_err(fuse, ENOTTY);
}

/* Nobody waits for it, but a file server behind ours may report a full disk only now. */
static void on_release(fuse_req_t fuse, fuse_ino_t node, struct fuse_file_info *file)
{
    struct mount *mount = fuse_req_userdata(fuse);
    const struct request request = on_handle(VERB_RELEASE, node, file);
    struct open_file *opened = map_get(&mount->files, file->fh);
    if (opened)
        appends_end(mount, &opened->append, request);
    contents_close(mount, file->fh);
    calls_send(calls_make(mount, nullptr, &request, nullptr));
    fuse_reply_err(fuse, 0);
}

/* ---- locks ---- */

static struct request begin_lock(enum verb verb, fuse_ino_t node, const struct fuse_file_info *file,
                                 const struct flock *lock)
{
    struct request request = on_handle(verb, node, file);
    if (lock->l_type != F_UNLCK)
        request.flags = lock->l_type == F_WRLCK ? FLAG_WRITES : FLAG_READS;
    request.offset = (uint64_t)lock->l_start;
    request.size = (uint64_t)lock->l_len;
    return request;
}

static bool finish_getlk(struct call *call, const struct reply *reply)
{
    struct flock lock = {
        .l_type = F_UNLCK, .l_start = (off_t)reply->offset, .l_len = (off_t)reply->size};
    if (reply->flags & (FLAG_READS | FLAG_WRITES))
        lock.l_type = reply->flags & FLAG_WRITES ? F_WRLCK : F_RDLCK;
    fuse_reply_lock(call->fuse, &lock);
    return true;
}

static void on_getlk(fuse_req_t fuse, fuse_ino_t node, struct fuse_file_info *file,
                     struct flock *lock)
{
    submit(fuse, begin_lock(VERB_TEST_LOCK, node, file, lock), finish_getlk);
}

static void on_setlk(fuse_req_t fuse, fuse_ino_t node, struct fuse_file_info *file,
                     struct flock *lock, int waits)
{
    struct mount *mount = fuse_req_userdata(fuse);
    struct request request = begin_lock(VERB_LOCK, node, file, lock);
    request.flags |= waits ? FLAG_WAITS : 0;
    need_memory(map_put2(&mount->locks, node, file->lock_owner, mount) == 0);
    submit(fuse, request, nullptr);
}

/* The kernel reports the last close() only after that has returned, when another host may already
 * want the lock. So the descriptors of all processes must tell whether this one is the last. A
 * second search finds one that has moved during the first. Returns true if any lock is to end. */
static bool end_last_flocks(struct mount *mount, uint64_t handle, pid_t closer)
{
    const struct open_file *closed = map_get(&mount->files, handle);
    if (!closed || !closed->mount_id ||
        served_find_mount(closer, closed->inode) == closed->mount_id)
        return false;
    for (int search = 0; search < 2; search++)
        if (served_may_be_open(closed->mount_id, closed->inode))
            return false;
    const uint64_t mount_id = closed->mount_id;
    MAP_EACH(struct open_file, file, &mount->files) {
        if (file->node != closed->node || file->mount_id != mount_id || file->is_mapped)
            continue;
        file->mount_id = 0;
        file->was_unlocked = true;
        calls_tell(mount, &(struct request){.verb = VERB_FLOCK, .handle = file->handle});
    }
    return true;
}

/* If the caller's own descriptor cannot be found, the lock lasts until on_release(). */
static bool finish_flock(struct call *call, const struct reply *reply)
{
    struct open_file *file = map_get(&call->mount->files, call->request.handle);
    if (file) {
        const bool is_locked = call->request.flags & (FLAG_READS | FLAG_WRITES);
        const pid_t caller = fuse_req_ctx(call->fuse)->pid;
        file->inode = reply->status.st_ino;
        file->mount_id = is_locked ? served_find_mount(caller, file->inode) : 0;
        file->was_unlocked = false;
    }
    fuse_reply_err(call->fuse, 0);
    return true;
}

static void on_flock(fuse_req_t fuse, fuse_ino_t node, struct fuse_file_info *file, int operation)
{
    struct request request = on_handle(VERB_FLOCK, node, file);
    request.flags = (operation & LOCK_SH ? FLAG_READS : 0) |
                    (operation & LOCK_EX ? FLAG_WRITES : 0) |
                    (operation & LOCK_NB ? 0 : FLAG_WAITS);
    submit(fuse, request, finish_flock);
}

/* Each close() ends the record locks of its process. The reply to that also confirms the end of
 * any flock(). */
static void on_flush(fuse_req_t fuse, fuse_ino_t node, struct fuse_file_info *file)
{
    struct mount *mount = fuse_req_userdata(fuse);
    const bool ends_flocks = end_last_flocks(mount, file->fh, fuse_req_ctx(fuse)->pid);
    if (map_remove2(&mount->locks, node, file->lock_owner) || ends_flocks)
        submit(fuse, on_handle(VERB_UNLOCK_OWNER, node, file), nullptr);
    else
        fuse_reply_err(fuse, 0);
}

const struct fuse_lowlevel_ops directory_operations = {
    .init = on_init,
    .lookup = on_lookup,
    .forget = on_forget,
    .getattr = on_getattr,
    .setattr = on_setattr,
    .readlink = on_readlink,
    .mknod = on_mknod,
    .mkdir = on_mkdir,
    .unlink = on_unlink,
    .rmdir = on_rmdir,
    .symlink = on_symlink,
    .rename = on_rename,
    .link = on_link,
    .open = on_open,
    .read = on_read,
    .write = on_write,
    .flush = on_flush,
    .release = on_release,
    .fsync = on_fsync,
    .opendir = on_opendir,
    .readdir = on_readdir,
    .releasedir = on_releasedir,
    .fsyncdir = on_fsyncdir,
    .statfs = on_statfs,
    .access = on_access,
    .create = on_create,
    .getlk = on_getlk,
    .setlk = on_setlk,
    .ioctl = on_ioctl,
    .flock = on_flock,
    .fallocate = on_fallocate,
};
