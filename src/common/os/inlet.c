/* SPDX-License-Identifier: BSD-3-Clause */
/* Writes queued pieces into a pipe as it gets room. */
#include "os/inlet.h"

#include "base/list.h"
#include "base/mem.h"
#include "os/spawn.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <unistd.h>

struct piece {
    struct list link;
    size_t length, written;
    char bytes[];
};

struct inlet {
    int fd; /* -1 once it has ended */
    struct loop_watch *watch;
    struct list pieces;
    void (*taken)(void *context);
    void *context;
};

static void piece_free(struct piece *piece)
{
    list_remove(&piece->link);
    mem_free(piece);
}

static void inlet_end(struct inlet *inlet)
{
    LIST_EACH(pos, following, &inlet->pieces)
        piece_free(LIST_ENTRY(pos, struct piece, link));
    loop_watch_close(inlet->watch);
    inlet->watch = NULL;
    if (inlet->fd >= 0)
        close(inlet->fd);
    inlet->fd = -1;
}

static void has_room(void *context, int events)
{
    struct inlet *inlet = context;
    (void)events;
    LIST_EACH(pos, following, &inlet->pieces) {
        struct piece *piece = LIST_ENTRY(pos, struct piece, link);
        const ssize_t wrote = write(inlet->fd, piece->bytes + piece->written,
                                    piece->length - piece->written);
        if (piece->length == 0 || (wrote < 0 && errno != EAGAIN && errno != EINTR)) {
            inlet_end(inlet);
            return;
        }
        piece->written += wrote > 0 ? (size_t)wrote : 0;
        if (piece->written < piece->length)
            return;
        piece_free(piece);
        inlet->taken(inlet->context);
    }
    if (list_is_empty(&inlet->pieces))
        loop_watch_set(inlet->watch, 0);
}

struct inlet *inlet_open(struct loop *loop, int *read_fd, void (*taken)(void *context),
                         void *context)
{
    int ends[2];
    const int failure = spawn_pipe(&ends[0], &ends[1]);
    struct inlet *inlet = failure ? NULL : mem_calloc(1, sizeof(*inlet));
    if (inlet) {
        *inlet = (struct inlet){.fd = ends[1], .taken = taken, .context = context};
        list_init(&inlet->pieces);
        inlet->watch = loop_watch_open(loop, inlet->fd, has_room, inlet);
    }
    if (inlet && inlet->watch) {
        fcntl(ends[0], F_SETFL, 0);
        fcntl(ends[1], F_SETFL, O_NONBLOCK);
        *read_fd = ends[0];
        return inlet;
    }
    for (int i = 0; !failure && i < 2; i++)
        close(ends[i]);
    mem_free(inlet);
    errno = failure ? failure : ENOMEM;
    return NULL;
}

int inlet_add(struct inlet *inlet, const void *bytes, size_t length)
{
    if (inlet->fd < 0)
        return 0;
    struct piece *piece = mem_alloc(sizeof(*piece) + length);
    if (!piece)
        return -1;
    *piece = (struct piece){.length = length};
    if (length > 0)
        memcpy(piece->bytes, bytes, length);
    list_push_back(&inlet->pieces, &piece->link);
    loop_watch_set(inlet->watch, LOOP_WRITABLE);
    return 0;
}

void inlet_close(struct inlet *inlet)
{
    if (inlet)
        inlet_end(inlet);
    mem_free(inlet);
}
