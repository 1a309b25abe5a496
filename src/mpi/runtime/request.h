/* SPDX-License-Identifier: BSD-3-Clause */
/* A request is the program's view of a nonblocking operation. The program has one reference, and
 * the operation another while it is under way, so a request may be freed at any time. */
#ifndef RUNTIME_REQUEST_H
#define RUNTIME_REQUEST_H

#include "datatype/section.h"
#include "runtime/comm.h"
#include "runtime/message.h"

enum request_kind {
    REQUEST_SEND,
    REQUEST_ONLY_SEND, /* its call waits for it, and for nothing else */
    REQUEST_SYNCHRONOUS_SEND,
    REQUEST_BUFFERED_SEND,
    REQUEST_RECEIVE,
    REQUEST_EXCHANGE, /* a send and a receive; it is a REQUEST_RECEIVE once both are done */
    REQUEST_COLLECTIVE,
    REQUEST_GENERALIZED,
    REQUEST_ONE_SIDED,
    REQUEST_FINISHED
};

/* The program's functions for a generalised request. The first three call |functions| in their
 * language. A persistent collective call has only |release| and |state|. */
struct request_hooks {
    int (*query)(const struct request_hooks *hooks, MPI_Status *status);
    int (*release)(const struct request_hooks *hooks);
    int (*cancel)(const struct request_hooks *hooks, int is_complete);
    void (*functions[3])(void);
    void *state;
};

/* The arguments of a send or a receive, once they are checked. */
struct posting {
    enum request_kind kind;
    const void *items;
    MPI_Count count;
    struct datatype *type;
    int rank, tag;
    struct comm *comm;
};

struct request {
    struct object object;
    struct posting posting; /* other operations have only a kind, and perhaps a communicator */
    bool is_persistent;
    bool is_active;   /* it has been started, and the program has not learnt of its end */
    bool is_complete; /* then the transfer has the outcome */
    bool is_in_background;
    struct transfer transfer;
    struct request_hooks *hooks;
    struct stage *stages; /* copies of Fortran's array sections, on which the operation works */
    struct list link;     /* in |requests_listed| */
};

/* All requests, but only in a run with commits. That is decided before the first request. */
extern bool requests_are_listed;
extern struct list requests_listed;

struct envelope send_envelope(const struct comm *comm, int dest, int tag);
/* The envelope by which a receive or a probe looks for a message. */
struct envelope receive_envelope(const struct comm *comm, int source, int tag);
/* Begins the send or receive. |transfer| gets |on_done|. Returns MPI_SUCCESS or an error class. */
int posting_start(const struct posting *posting, struct transfer *transfer,
                  void (*on_done)(struct transfer *));
/* The same for a receive of a claimed message, or of message_no_proc. */
void posting_start_claimed(const struct posting *posting, struct message *message,
                           struct transfer *transfer, void (*on_done)(struct transfer *));
/* Fills the status of a transfer that is done. Returns MPI_SUCCESS or an error class. */
int posting_outcome(const struct posting *posting, const struct transfer *transfer,
                    MPI_Status *status);
/* Take and drop a reference to the type and to the communicator. */
void posting_hold(const struct posting *posting);
void posting_release(const struct posting *posting);

/* Returns an inactive request, which holds the type and the communicator of |posting|. */
struct request *request_new(const struct posting *posting);
/* Marks the request as under way. request_complete() must follow. */
void request_begin(struct request *request);
void request_complete(struct request *request);
/* Has the background thread advance the operation, which is under way. */
void request_overlap(struct request *request);
/* The same as a transfer's |on_done|. */
void request_transfer_done(struct transfer *transfer);
/* Returns a request for an operation that has moved |bytes| already. */
struct request *request_finished(size_t bytes);
/* Returns MPI_SUCCESS, or the error of a generalised request's function. */
int request_release(struct request *request);

#endif
