/* SPDX-License-Identifier: BSD-3-Clause */
/* Each kind of request is one function, which answers it or finds what it must wait for. */
#include "fs/software/requests.h"

#include "base/hash.h"
#include "base/mem.h"
#include "fs/common/holder.h"
#include "os/ignore.h"

#include <errno.h>
#include <string.h>

constexpr double FOREVER_S = 1e9;
enum { MUST_WAIT = -1 };

struct request;
/* Returns 0 after an answer, MUST_WAIT, or an errno value. */
typedef int request_f(struct software_mount *mount, const struct request *request);

struct request {
    struct list link;
    request_f *serve;
    fuse_req_t fuse;
    struct node *node;
    const char *name; /* of a look-up */
    uint64_t offset;
    size_t size_bytes;
};

/* ---- listings and blocks ---- */

/* Returns 0, MUST_WAIT or an errno value, as the next does. */
static int need_listing(struct software_mount *mount, struct node *directory)
{
    if (directory->is_listed)
        return 0;
    const struct listing *listing = listings_get(&mount->listings, directory->path);
    if (!own_is_ready(&mount->own, &mount->listings, directory->path) || !listing)
        return MUST_WAIT;
    if (listing->failure == ENOENT || listing->failure == ENOTDIR)
        return ESTALE;
    if (listing->failure)
        return listing->failure;
    tree_fill(&mount->tree, directory, text_reader(&listing->entries));
    own_add_entries(&mount->own, &mount->listings, &mount->tree, directory);
    return 0;
}

static struct wr begin_wish(enum software_message type, const struct node *file)
{
    struct wr wish = {};
    wr_u8(&wish, (uint8_t)type);
    peer_put_text(&wish, file->path);
    wr_u64(&wish, file->entry.version);
    return wish;
}

static int need_block(struct software_mount *mount, const struct node *file, uint64_t index,
                      struct rd *bytes)
{
    const uint64_t key = hash_number(file->entry.identity, index);
    const unsigned fetch = map_get_flags(&mount->fetches, key);
    if (fetch)
        return fetch == 1 ? MUST_WAIT : (int)fetch - 1;
    if (blocks_get(&mount->blocks, key, bytes))
        return 0;
    struct wr wish = begin_wish(SOFTWARE_READ, file);
    wr_u64(&wish, index);
    wr_u64(&wish, key);
    peer_send(&mount->server, &wish);
    need_memory(map_put_flags(&mount->fetches, key, 1) == 0);
    return MUST_WAIT;
}

/* ---- the kinds ---- */

static int serve_lookup(struct software_mount *mount, const struct request *request)
{
    struct fuse_entry_param found = {.attr_timeout = FOREVER_S, .entry_timeout = FOREVER_S};
    const int lack = need_listing(mount, request->node);
    if (lack)
        return lack;
    const struct node *child = tree_child(request->node, request->name);
    if (child) {
        found.ino = child->number;
        found.attr = tree_status(child, mount->user, mount->group);
    }
    fuse_reply_entry(request->fuse, &found);
    return 0;
}

static int serve_readdir(struct software_mount *mount, const struct request *request)
{
    static const char *const dots[] = {".", ".."};
    const struct map *children = &request->node->children;
    const int lack = need_listing(mount, request->node);
    if (lack)
        return lack;
    char *bytes = allocate(1, request->size_bytes);
    size_t length = 0;
    for (uint64_t i = request->offset; i < ARRAY_LEN(dots) + children->count; i++) {
        const bool is_dot = i < ARRAY_LEN(dots);
        const struct node *node = is_dot ? request->node
                                         : children->entries[i - ARRAY_LEN(dots)].value;
        const struct stat status = tree_status(node, mount->user, mount->group);
        const size_t room = request->size_bytes - length;
        const size_t size = fuse_add_direntry(request->fuse, bytes + length, room,
                                              is_dot ? dots[i] : node->entry.name, &status,
                                              (off_t)i + 1);
        if (size > room)
            break;
        length += size;
    }
    fuse_reply_buf(request->fuse, bytes, length);
    mem_free(bytes);
    return 0;
}

static int serve_read(struct software_mount *mount, const struct request *request)
{
    static struct strbuf gathered;
    const struct node *file = request->node;
    const uint64_t end = MIN_OF(request->offset + request->size_bytes, file->entry.size_bytes);
    text_cut(&gathered, 0);
    for (uint64_t at = request->offset; at < end; at = request->offset + gathered.length) {
        struct rd block = {};
        const int lack = need_block(mount, file, at / BLOCK_BYTES, &block);
        if (lack)
            return lack;
        const size_t skipped = at % BLOCK_BYTES;
        if (rd_left(&block) <= skipped)
            return EIO;
        text_add(&gathered, block.at + skipped, MIN_OF(rd_left(&block) - skipped, end - at));
    }
    fuse_reply_buf(request->fuse, gathered.text, gathered.length);
    return 0;
}

/* ---- waiting ---- */

/* Python compiles a module anew if it cannot read its cache, which her own programs may rewrite. */
static void fail_request(const struct request *request, int failure)
{
    const char *path = request->node->path;
    if (failure == EACCES) {
        fuse_reply_err(request->fuse, EACCES);
        return;
    }
    if (failure == MUST_WAIT)
        holder_tell(FS_FAULT, "could not get %s, because your computer was lost; start again",
                    path);
    else if (failure != ESTALE)
        holder_tell(FS_FAULT, "could not get %s from your computer: %s; check that file", path,
                    strerror(failure));
    else if (!strstr(path, "/" IGNORE_PYTHON_CACHE))
        holder_tell(FS_FAULT,
                    "could not get %s, which has changed on your computer during the run; start "
                    "again",
                    path);
    fuse_reply_err(request->fuse, EIO);
}

/* Returns false if the request must wait. */
static bool try_request(struct software_mount *mount, const struct request *request)
{
    const int outcome = request->serve(mount, request);
    if (outcome == MUST_WAIT && !mount->server.is_lost)
        return false;
    if (outcome)
        fail_request(request, outcome);
    return true;
}

static void submit(fuse_req_t fuse, fuse_ino_t number, struct request request)
{
    struct software_mount *mount = fuse_req_userdata(fuse);
    request.fuse = fuse;
    request.node = tree_node(&mount->tree, number);
    if (try_request(mount, &request))
        return;
    const size_t name_bytes = request.name ? strlen(request.name) + 1 : 0;
    struct request *kept = allocate(1, sizeof(*kept) + name_bytes);
    *kept = request;
    if (request.name)
        kept->name = memcpy(kept + 1, request.name, name_bytes);
    list_push_back(&mount->waiting, &kept->link);
}

static void forget_request(struct request *request)
{
    list_remove(&request->link);
    mem_free(request);
}

static void retry_requests(struct software_mount *mount)
{
    LIST_EACH_ENTRY(struct request, request, &mount->waiting, link) {
        if (try_request(mount, request))
            forget_request(request);
    }
}

static void take_block(struct software_mount *mount, struct rd message)
{
    const uint64_t key = rd_u64(&message);
    const uint32_t failure = rd_u32(&message);
    if (failure) {
        need_memory(map_put_flags(&mount->fetches, key, 1 + failure) == 0);
        return;
    }
    map_remove(&mount->fetches, key);
    blocks_put(&mount->blocks, key, message);
}

void requests_take_message(struct software_mount *mount, struct rd message)
{
    if (rd_u8(&message) == SOFTWARE_BLOCK)
        take_block(mount, message);
    else
        listings_take(&mount->listings, message);
    retry_requests(mount);
}

void requests_review(struct software_mount *mount)
{
    if (mount->server.is_lost)
        retry_requests(mount);
    LIST_EACH_ENTRY(struct request, request, &mount->waiting, link) {
        if (!session_is_abandoned(request->fuse))
            continue;
        fuse_reply_err(request->fuse, EINTR);
        forget_request(request);
    }
}

/* ---- the operations ---- */

static void on_init(void *context, struct fuse_conn_info *connection)
{
    connection->want |= connection->capable & FUSE_CAP_CACHE_SYMLINKS;
}

static void on_lookup(fuse_req_t fuse, fuse_ino_t parent, const char *name)
{
    submit(fuse, parent, (struct request){.serve = serve_lookup, .name = name});
}

static void on_readdir(fuse_req_t fuse, fuse_ino_t number, size_t size_bytes, off_t offset,
                       struct fuse_file_info *file)
{
    submit(fuse, number,
           (struct request){
               .serve = serve_readdir, .offset = (uint64_t)offset, .size_bytes = size_bytes});
}

static void on_read(fuse_req_t fuse, fuse_ino_t number, size_t size_bytes, off_t offset,
                    struct fuse_file_info *file)
{
    submit(fuse, number,
           (struct request){
               .serve = serve_read, .offset = (uint64_t)offset, .size_bytes = size_bytes});
}

static void on_getattr(fuse_req_t fuse, fuse_ino_t number, struct fuse_file_info *file)
{
    const struct software_mount *mount = fuse_req_userdata(fuse);
    const struct stat status = tree_status(tree_node(&mount->tree, number), mount->user,
                                           mount->group);
    fuse_reply_attr(fuse, &status, FOREVER_S);
}

static void on_readlink(fuse_req_t fuse, fuse_ino_t number)
{
    const struct software_mount *mount = fuse_req_userdata(fuse);
    fuse_reply_readlink(fuse, tree_node(&mount->tree, number)->entry.target);
}

/* From now on the file outlives an upgrade: a small one comes at once, and the server holds a large
 * one. The open does not wait for either, so a warm start needs no round trip. */
static void on_open(fuse_req_t fuse, fuse_ino_t number, struct fuse_file_info *file)
{
    struct software_mount *mount = fuse_req_userdata(fuse);
    struct node *node = tree_node(&mount->tree, number);
    if (!node->is_held && node->entry.size_bytes > BLOCK_BYTES) {
        struct wr wish = begin_wish(SOFTWARE_HOLD, node);
        peer_send(&mount->server, &wish);
    } else if (!node->is_held && node->entry.size_bytes > 0) {
        (void)need_block(mount, node, 0, &(struct rd){});
    }
    node->is_held = true;
    file->keep_cache = 1;
    fuse_reply_open(fuse, file);
}

const struct fuse_lowlevel_ops requests_operations = {.init = on_init,
                                                      .lookup = on_lookup,
                                                      .getattr = on_getattr,
                                                      .readlink = on_readlink,
                                                      .open = on_open,
                                                      .read = on_read,
                                                      .readdir = on_readdir};
