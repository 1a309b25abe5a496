/* SPDX-License-Identifier: BSD-3-Clause */
/* Creates and maps segments, inboxes and doorbells. */
#include "share/segment.h"

#include "base/check.h"
#include "base/mem.h"
#include "settings/settings.h"
#include "system/descriptors.h"
#include "system/machine.h"
#include "system/memfile.h"

#include <errno.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <unistd.h>

enum {
    RESERVED_BYTES = 4096,    /* the header's part of the first area */
    SLACK_AREAS = 8,          /* each block size can leave one area partly used */
    SIZE_TRIED_MIN = 64 << 20 /* the smallest segment worth trying */
};
/* Most of RLIMIT_AS belongs to the program. The own segment gets one part in OWN_PARTS, and those
 * of all peers together one in PEERS_PARTS. */
enum { OWN_PARTS = 16, PEERS_PARTS = 4 };
#define SIZE_MAX_BYTES (SHARE_LIMIT_MAX + (uint64_t)SLACK_AREAS * SHM_AREA_BYTES)

/* Outlives share_own_close() until the last buffer is dropped. */
struct share_memory {
    uint8_t *base;
    uint64_t size_bytes;
    int fd; /* open for writing; -1 where populating does not need it */
    bool is_starved;
    bool is_cut; /* by RLIMIT_AS */
};

static _Atomic uint64_t peers_bytes; /* mapped */

static uint64_t page_bytes(void)
{
    return (uint64_t)sysconf(_SC_PAGESIZE);
}

/* ---- limits ---- */

uint64_t share_limit_bytes(void)
{
    const struct setting_value given = settings_get(SETTING_PVM_SHM_LIMIT);
    const uint64_t limit = given.is_set ? (uint64_t)given.number : machine_memory_bytes("") / 2;
    return MIN_OF(limit, SHARE_LIMIT_MAX);
}

static uint64_t read_address_limit(void)
{
    struct rlimit limit;
    const bool is_set = getrlimit(RLIMIT_AS, &limit) == 0 && limit.rlim_cur != RLIM_INFINITY;
    return is_set ? (uint64_t)limit.rlim_cur : UINT64_MAX;
}

/* Applies the resource limits. Exceeding RLIMIT_FSIZE would raise a signal. */
static uint64_t size_allowed(uint64_t wanted)
{
    struct rlimit limit;
    if (getrlimit(RLIMIT_FSIZE, &limit) == 0 && limit.rlim_cur != RLIM_INFINITY)
        wanted = MIN_OF(wanted, (uint64_t)limit.rlim_cur);
    wanted = MIN_OF(wanted, read_address_limit() / OWN_PARTS);
    if (sizeof(void *) < 8)
        wanted = MIN_OF(wanted, UINT64_C(256) << 20);
    return wanted / SHM_AREA_BYTES * SHM_AREA_BYTES;
}

/* ---- pages ---- */

/* Rounds a range to whole pages: inwards with |inside|, else outwards. */
static uint64_t to_pages(uint64_t *offset, uint64_t length, bool inside)
{
    const uint64_t page = page_bytes(), end = *offset + length;
    const uint64_t first = inside ? (*offset + page - 1) / page : *offset / page;
    const uint64_t last = inside ? end / page : (end + page - 1) / page;
    *offset = first * page;
    return last > first ? (last - first) * page : 0;
}

static int populate(void *context, uint64_t offset, uint64_t length)
{
    struct share_memory *memory = context;
    length = MIN_OF(to_pages(&offset, length, false), memory->size_bytes - offset);
    const int status = memfile_populate(memory->base + offset, (size_t)length);
    if (status == 0 || memory->fd < 0)
        return status;
    const bool has_room = memfile_allocate(memory->fd, offset, length) == 0;
    memory->is_starved = !has_room && errno == ENOSPC;
    return has_room ? 0 : -1;
}

static void discard(void *context, uint64_t offset, uint64_t length)
{
    struct share_memory *memory = context;
    length = to_pages(&offset, length, true);
    if (length)
        memfile_discard(memory->fd, memory->base, offset, (size_t)length);
}

static void gone(void *context)
{
    struct share_memory *memory = context;
    munmap(memory->base, (size_t)memory->size_bytes);
    fd_close(&memory->fd);
    mem_free(memory);
}

/* ---- the own segment ---- */

/* Creates and maps the file, halving its size until that succeeds. */
static struct share_memory *memory_create(uint64_t size_bytes, const char **step)
{
    struct share_memory *memory = mem_calloc(1, sizeof(*memory));
    if (!memory) {
        errno = ENOMEM;
        return NULL;
    }
    for (;; size_bytes = size_bytes / 2 / SHM_AREA_BYTES * SHM_AREA_BYTES) {
        *step = "memfd";
        memory->size_bytes = size_bytes;
        memory->fd = memfile_create("pvm-segment", size_bytes);
        if (memory->fd >= 0) {
            *step = "mmap";
            memory->base = memfile_map(memory->fd, size_bytes, PROT_READ | PROT_WRITE);
        }
        if (memory->base)
            return memory;
        const int error = errno;
        fd_close(&memory->fd);
        errno = error;
        if (size_bytes / 2 < SIZE_TRIED_MIN ||
            (error != ENOMEM && error != EAGAIN && error != ENOSPC))
            break;
    }
    const int error = errno;
    mem_free(memory);
    errno = error;
    return NULL;
}

static int segment_create(struct share_own *own, uint64_t limit_bytes, const char **step)
{
    const uint64_t areas = (limit_bytes + SHM_AREA_BYTES - 1) / SHM_AREA_BYTES + SLACK_AREAS;
    *step = "limit";
    const uint64_t size_bytes = size_allowed(areas * SHM_AREA_BYTES);
    if (size_bytes < SHM_AREA_BYTES) {
        errno = ENOMEM;
        return -1;
    }
    struct share_memory *memory = memory_create(size_bytes, step);
    if (!memory)
        return -1;
    memory->is_cut = read_address_limit() / OWN_PARTS < limit_bytes;
    own->memory = memory;
    own->size_bytes = memory->size_bytes;
    own->fds[0] = memfile_read_only(memory->fd);
    *step = "populate";
    if (own->fds[0] < 0 || populate(memory, 0, RESERVED_BYTES) < 0)
        return -1;
    if (memfile_populate(memory->base, (size_t)page_bytes()) == 0)
        fd_close(&memory->fd);
    own->header = (struct shm_header *)(void *)memory->base;
    own->header->magic = SHM_MAGIC;
    own->header->version = SHM_VERSION;
    own->header->size_bytes = memory->size_bytes;
    const struct shm_heap_ops ops = {memory, populate, discard, gone};
    *step = "heap";
    own->heap = shm_heap_create(memory->base, memory->size_bytes, RESERVED_BYTES, limit_bytes,
                                &ops);
    if (!own->heap)
        errno = memory->is_starved ? ENOSPC : ENOMEM;
    return own->heap ? 0 : -1;
}

static struct shm_inbox *inbox_map(int fd)
{
    struct shm_inbox *inbox = (struct shm_inbox *)(void *)memfile_map(fd, page_bytes(),
                                                                      PROT_READ | PROT_WRITE);
    _Static_assert(sizeof(struct shm_inbox) <= 4096, "one page of any machine");
    return inbox;
}

static int inbox_create(struct share_own *own, const char **step)
{
    *step = "inbox";
    own->fds[1] = memfile_create("pvm-inbox", page_bytes());
    if (own->fds[1] < 0)
        return -1;
    /* Allocate the page now, so that touching it cannot raise SIGBUS. */
    if (memfile_allocate(own->fds[1], 0, page_bytes()) < 0)
        return -1;
    own->inbox = inbox_map(own->fds[1]);
    return own->inbox ? 0 : -1;
}

int share_own_create(struct share_own *own, uint64_t limit_bytes, const char **step)
{
    *own = (struct share_own){.fds = {-1, -1, -1}, .doorbell = -1};
    int status = segment_create(own, limit_bytes, step);
    if (status == 0)
        status = inbox_create(own, step);
    if (status == 0) {
        int ends[2];
        *step = "eventfd";
        status = doorbell_open(ends);
        own->doorbell = ends[0];
        own->fds[2] = ends[1];
    }
    if (status == 0)
        return 0;
    const int error = errno;
    share_own_close(own);
    errno = error;
    return -1;
}

bool share_own_is_starved(const struct share_own *own)
{
    return own->memory->is_starved || own->memory->is_cut;
}

static void own_fds_close(struct share_own *own)
{
    if (own->doorbell != own->fds[2])
        fd_close(&own->doorbell);
    own->doorbell = -1;
    for (size_t i = 0; i < SHARE_FDS; i++)
        fd_close(&own->fds[i]);
}

void share_own_close(struct share_own *own)
{
    own_fds_close(own);
    if (own->inbox)
        munmap(own->inbox, (size_t)page_bytes());
    if (own->heap)
        shm_heap_close(own->heap); /* gone() frees the memory */
    else if (own->memory)
        gone(own->memory);
    *own = (struct share_own){.fds = {-1, -1, -1}, .doorbell = -1};
}

void share_own_forget(struct share_own *own)
{
    own_fds_close(own);
    peers_bytes = 0;
    if (own->memory)
        fd_close(&own->memory->fd);
}

/* ---- a peer's segment ---- */

struct peer_view {
    void *base;
    size_t size;
};

static void view_gone(void *context)
{
    struct peer_view *view = context;
    munmap(view->base, view->size);
    peers_bytes -= view->size;
    mem_free(view);
}

static int segment_open(struct share_peer *peer, int fd)
{
    uint64_t size_bytes;
    if (memfile_check(fd, &size_bytes) < 0)
        return -1;
    if (size_bytes == 0 || size_bytes % SHM_AREA_BYTES || size_bytes > SIZE_MAX_BYTES) {
        errno = EPROTO;
        return -1;
    }
    const bool has_room = peers_bytes + size_bytes <= read_address_limit() / PEERS_PARTS;
    struct peer_view *view = has_room ? mem_calloc(1, sizeof(*view)) : NULL;
    if (!view) {
        errno = ENOMEM;
        return -1;
    }
    view->base = memfile_map(fd, size_bytes, PROT_READ);
    view->size = (size_t)size_bytes;
    if (!view->base) {
        const int error = errno;
        mem_free(view);
        errno = error;
        return -1;
    }
    peers_bytes += size_bytes;
    peer->view = (struct shm_view){view->base, size_bytes, view, view_gone};
    peer->header = view->base;
    if (peer->header->magic == SHM_MAGIC && peer->header->version == SHM_VERSION &&
        peer->header->size_bytes == size_bytes)
        return 0;
    errno = EPROTO;
    return -1;
}

static int inbox_open(struct share_peer *peer, int fd)
{
    uint64_t size_bytes;
    if (memfile_check(fd, &size_bytes) < 0)
        return -1;
    if (size_bytes != page_bytes()) {
        errno = EPROTO;
        return -1;
    }
    peer->inbox = inbox_map(fd);
    return peer->inbox ? 0 : -1;
}

int share_peer_open(struct share_peer *peer, const int fds[SHARE_FDS], bool keep_doorbell)
{
    *peer = (struct share_peer){.doorbell = -1};
    int rest[SHARE_FDS] = {fds[0], fds[1], fds[2]};
    int status = segment_open(peer, fds[0]);
    if (status == 0)
        status = inbox_open(peer, fds[1]);
    if (status == 0 && !doorbell_is_valid(fds[2])) {
        errno = EPROTO;
        status = -1;
    }
    const int error = errno;
    if (status == 0 && keep_doorbell) {
        peer->doorbell = fds[2];
        rest[2] = -1;
    }
    for (size_t i = 0; i < SHARE_FDS; i++)
        fd_close(&rest[i]);
    if (status < 0)
        share_peer_close(peer, true);
    errno = error;
    return status;
}

void share_peer_close(struct share_peer *peer, bool view_too)
{
    if (peer->inbox)
        munmap(peer->inbox, (size_t)page_bytes());
    fd_close(&peer->doorbell);
    if (view_too && peer->view.gone)
        peer->view.gone(peer->view.context);
    *peer = (struct share_peer){.doorbell = -1};
}
