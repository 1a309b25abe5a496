/* SPDX-License-Identifier: BSD-3-Clause */
/* A request is one packet: the struct, its strips, and the data of a write. A reply is the struct
 * and the data of a read. A process has at most one request under way. An empty packet ends the
 * thread. */
#include "fileio/server.h"

#include "base/mem.h"
#include "runtime/comm.h"
#include "runtime/port.h"

#include <errno.h>
#include <pthread.h>
#include <signal.h>
#include <string.h>

struct request_body {
    struct strip strips[STORE_STRIPS_MAX];
    char data[STORE_BYTES_MAX];
};

_Static_assert(sizeof(struct request_body) <= PORT_BODY_BYTES_MAX, "a request fits in a packet");

static pthread_t thread;
static struct request_body *received; /* NULL while there is no thread */
static char *outgoing;                /* room for the body of a write to another process */
static bool is_in_own_access;         /* this process has kept the lock of its store */

static size_t strip_bytes(const struct store_request *request)
{
    return (size_t)request->strip_count * sizeof(struct strip);
}

/* Returns true if the sender's access continues. */
static bool answer(struct packet *packet)
{
    struct store_request request;
    port_read(packet, &request, sizeof(request));
    port_read(packet, received->strips, strip_bytes(&request));
    port_read(packet, received->data, packet->left);
    const struct store_reply reply = store_execute(&request, received->strips, received->data);
    port_send(packet->process, PORT_FILE_REPLIES, &reply, sizeof(reply), received->data,
              request.verb == STORE_READ ? (size_t)reply.number : 0);
    return store_continues(&request, reply);
}

static void *serve(void *unused)
{
    for (;;) {
        struct packet packet;
        port_receive(PORT_ANY, PORT_FILE_REQUESTS, &packet);
        if (packet.left == 0)
            return NULL;
        store_lock();
        while (answer(&packet))
            port_receive(packet.process, PORT_FILE_REQUESTS, &packet);
        store_unlock();
    }
}

/* Returns 0 or an errno value. The program's signals never go to the thread. */
static int start_thread(void)
{
    received = mem_alloc(sizeof(*received));
    if (!received)
        return ENOMEM;
    sigset_t all, before;
    sigfillset(&all);
    pthread_sigmask(SIG_SETMASK, &all, &before);
    const int error = pthread_create(&thread, NULL, serve, NULL);
    pthread_sigmask(SIG_SETMASK, &before, NULL);
    if (error) {
        mem_free(received);
        received = NULL;
    }
    return error;
}

struct store_reply server_open(const char *path, int amode, bool is_shared)
{
    struct store_reply reply = {.error = is_shared && !received ? start_thread() : 0};
    if (reply.error)
        return reply;
    store_lock();
    reply = store_open(path, amode);
    store_unlock();
    return reply;
}

static struct store_reply call_own(const struct store_request *request, const struct strip *strips,
                                   void *data)
{
    if (!is_in_own_access)
        store_lock();
    const struct store_reply reply = store_execute(request, strips, data);
    is_in_own_access = store_continues(request, reply);
    if (!is_in_own_access)
        store_unlock();
    return reply;
}

struct store_reply server_call(int process, const struct store_request *request,
                               const struct strip *strips, void *data)
{
    if (process == comm_world.group->rank)
        return call_own(request, strips, data);
    const void *body = strips;
    size_t body_bytes = strip_bytes(request);
    if (request->verb == STORE_WRITE) {
        if (!outgoing && !(outgoing = mem_alloc(sizeof(struct request_body))))
            return (struct store_reply){.error = ENOMEM};
        body = memcpy(outgoing, strips, body_bytes);
        memcpy(outgoing + body_bytes, data, (size_t)request->number);
        body_bytes += (size_t)request->number;
    }
    port_send(process, PORT_FILE_REQUESTS, request, sizeof(*request), body, body_bytes);
    struct packet packet;
    struct store_reply reply;
    port_receive(process, PORT_FILE_REPLIES, &packet);
    port_read(&packet, &reply, sizeof(reply));
    if (packet.left > 0)
        port_read(&packet, data, packet.left);
    return reply;
}

void server_stop(void)
{
    if (received) {
        port_send(comm_world.group->rank, PORT_FILE_REQUESTS, "", 0, "", 0);
        pthread_join(thread, NULL);
    }
    mem_free(received);
    mem_free(outgoing);
    received = NULL;
    outgoing = NULL;
}
