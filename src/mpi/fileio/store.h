/* SPDX-License-Identifier: BSD-3-Clause */
/* The files that this process has opened, for all ranks of their communicators or for itself. */
#ifndef FILEIO_STORE_H
#define FILEIO_STORE_H

#include "datatype/datatype.h"

#include <stdint.h>

enum { STORE_STRIPS_MAX = 4096, STORE_BYTES_MAX = 4 << 20 };

enum store_verb {              /* the number in the reply: */
                  STORE_READ,  /* the bytes before the end of the file */
                  STORE_WRITE, /* the bytes written */
                  STORE_SIZE,  /* the size */
                  STORE_RESIZE,
                  STORE_PREALLOCATE,
                  STORE_SYNC,
                  STORE_ADVANCE, /* the shared file pointer, before the request's number is added */
                  STORE_SEEK,    /* the same, before it is set to the number */
                  STORE_IDENTIFY, /* a number that is equal only for this file on this computer */
                  STORE_CLOSE
};

struct store_request {
    enum store_verb verb;
    int fd;
    int64_t number; /* for a read or write, the bytes in all strips */
    int strip_count;
    int continues; /* the sender's next request belongs to the same atomic access */
};

struct store_reply {
    int64_t error; /* an errno value */
    int64_t number;
};

/* An access ends early after an error, and at the end of the file. */
static inline bool store_continues(const struct store_request *request, struct store_reply reply)
{
    return request->continues && !reply.error && reply.number == request->number;
}

/* Writes the struct, its strips and the data of a write to |bytes|. Returns their length. */
size_t store_write_request(char *bytes, const struct store_request *request,
                           const struct strip *strips, const void *data);

/* The caller of the other functions must have this lock. */
void store_lock(void);
void store_unlock(void);

/* Takes the access mode of MPI_File_open(). The number in the reply is the descriptor. */
struct store_reply store_open(const char *path, int amode);
/* |data| has the bytes of all |strips|, or gets them. */
struct store_reply store_execute(const struct store_request *request, const struct strip *strips,
                                 void *data);

#endif
