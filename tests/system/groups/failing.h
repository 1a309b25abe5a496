/* SPDX-License-Identifier: BSD-3-Clause */
/* The board: a file that all processes of test_failing_calls.py map. That script has the same
 * layout. */
#ifndef FAILING_H
#define FAILING_H

#include <fcntl.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <unistd.h>

enum { MEMBERS = 4, ROLES = MEMBERS + 2 /* then the two daemons */ };
enum { FRAMES = 24, SITES = 8192, NAME_BYTES = 24, OFFSET_BITS = 28 };
enum mode { MODE_OFF, MODE_RECORD, MODE_FAIL };

/* A call of the C library in one role, by one chain of |depth| callers. */
struct site {
    uint64_t key;            /* 0 = a free place */
    uint32_t frames[FRAMES]; /* innermost first: the number of the object, and the offset in it */
    int32_t role;
    int32_t calls;
    char function[NAME_BYTES];
};

struct role {
    int32_t pid;
    int32_t error;    /* the first that a call has returned */
    int32_t is_wrong; /* a call has returned 0 with a wrong result */
    int32_t is_done;
    char call[NAME_BYTES]; /* the present one */
    char failed[NAME_BYTES];
};

struct board {
    int32_t mode;
    int32_t error;      /* the errno of the failure */
    struct site target; /* its call number |calls| fails; they are counted down */
    struct role roles[ROLES];
    int32_t tids[MEMBERS];
    int32_t depth;
    int32_t run;              /* its number */
    struct site sites[SITES]; /* by key */
};

/* Returns NULL if FAILING_BOARD names none. */
static inline struct board *board_map(void)
{
    const char *path = getenv("FAILING_BOARD");
    const int fd = path ? open(path, O_RDWR) : -1;
    if (fd < 0)
        return NULL;
    void *board = mmap(NULL, sizeof(struct board), PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
    close(fd);
    return board == MAP_FAILED ? NULL : board;
}

#endif
