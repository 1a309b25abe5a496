/* SPDX-License-Identifier: BSD-3-Clause */
/* Writes queued pieces into a pipe as it gets room. */
#include "os/child_input.h"

#include "base/list.h"
#include "base/mem.h"
#include "os/fds.h"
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

struct child_input {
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

static void child_input_end(struct child_input *input)
{
    LIST_EACH_ENTRY(struct piece, piece, &input->pieces, link)
        piece_free(piece);
    loop_close_watched(&input->watch, &input->fd);
}

static void write_pieces(void *context, int events)
{
    struct child_input *input = context;
    LIST_EACH_ENTRY(struct piece, piece, &input->pieces, link) {
        const ssize_t wrote = write(input->fd, piece->bytes + piece->written,
                                    piece->length - piece->written);
        if (piece->length == 0 || (wrote < 0 && !fd_may_retry(errno))) {
            child_input_end(input);
            return;
        }
        piece->written += wrote > 0 ? (size_t)wrote : 0;
        if (piece->written < piece->length)
            return;
        piece_free(piece);
        input->taken(input->context);
    }
    if (list_is_empty(&input->pieces))
        loop_watch_set(input->watch, 0);
}

struct child_input *child_input_open(struct loop *loop, int *read_fd, void (*taken)(void *context),
                                     void *context)
{
    int ends[2];
    const int failure = spawn_pipe(&ends[0], &ends[1]);
    struct child_input *input = failure ? NULL : mem_calloc(1, sizeof(*input));
    if (input) {
        *input = (struct child_input){.fd = ends[1], .taken = taken, .context = context};
        list_init(&input->pieces);
        input->watch = loop_watch_open(loop, input->fd, write_pieces, input);
    }
    if (input && input->watch) {
        fcntl(ends[0], F_SETFL, 0);
        fcntl(ends[1], F_SETFL, O_NONBLOCK);
        *read_fd = ends[0];
        return input;
    }
    if (!failure)
        fds_close(ends, 2);
    mem_free(input);
    errno = failure ? failure : ENOMEM;
    return NULL;
}

int child_input_add(struct child_input *input, const void *bytes, size_t length)
{
    if (input->fd < 0)
        return 0;
    struct piece *piece = mem_alloc(sizeof(*piece) + length);
    if (!piece)
        return -1;
    *piece = (struct piece){.length = length};
    if (length > 0)
        memcpy(piece->bytes, bytes, length);
    list_push_back(&input->pieces, &piece->link);
    loop_watch_set(input->watch, LOOP_WRITABLE);
    return 0;
}

void child_input_close(struct child_input *input)
{
    if (input)
        child_input_end(input);
    mem_free(input);
}
