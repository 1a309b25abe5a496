/* SPDX-License-Identifier: BSD-3-Clause */
/* A request is one packet: the struct, its strips, and the data of a write. A reply is the struct
 * and the data of a read. A process has at most one request under way. */
#include "fileio/server.h"

#include "base/mem.h"
#include "runtime/comm.h"
#include "runtime/service.h"

#include "mpi.h"

#include <errno.h>
#include <string.h>

/* A reply is sent from where its data is. */
struct request_body {
    struct strip strips[STORE_STRIPS_MAX];
    struct store_reply reply;
    char data[STORE_BYTES_MAX];
};

_Static_assert(sizeof(struct request_body) <= PORT_BODY_BYTES_MAX, "a request fits in a packet");

static struct request_body *received; /* NULL until a file is served */
static char *outgoing;                /* room for a request to another process */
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
    received->reply = reply;
    port_send_marked(packet->process, PORT_FILE_REPLIES, 0, 0,
                     (const char *)received + offsetof(struct request_body, reply),
                     sizeof(reply) + (request.verb == STORE_READ ? (size_t)reply.number : 0));
    return store_continues(&request, reply);
}

/* The sender keeps the library's lock during an access, so it sends no other requests meanwhile. */
static void serve(struct packet *packet)
{
    store_lock();
    while (answer(packet))
        port_receive(packet->process, PORT_SERVICE, packet);
    store_unlock();
}

int server_hold(void)
{
    if (!received && !(received = mem_alloc(sizeof(*received))))
        return ENOMEM;
    return service_hold(SERVICE_FILES, serve);
}

struct store_reply server_open(const char *path, int amode)
{
    store_lock();
    const struct store_reply reply = store_open(path, amode);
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
    if (!outgoing && !(outgoing = mem_alloc(sizeof(*request) + sizeof(struct request_body))))
        return (struct store_reply){.error = ENOMEM};
    const size_t length = store_write_request(outgoing, request, strips, data);
    port_send_marked(process, PORT_SERVICE, SERVICE_FILES, 0, outgoing, length);

    struct packet packet;
    struct store_reply reply;
    port_receive(process, PORT_FILE_REPLIES, &packet);
    port_read(&packet, &reply, sizeof(reply));
    if (packet.left > 0)
        port_read(&packet, data, packet.left);
    return reply;
}

int server_open_again(const char *path, int amode, int64_t identity)
{
    const struct store_reply opened = server_open(
        path, amode & (MPI_MODE_RDONLY | MPI_MODE_WRONLY | MPI_MODE_RDWR));
    struct store_request request = {.verb = STORE_IDENTIFY, .fd = (int)opened.number};
    if (opened.error)
        return -1;
    const struct store_reply found = call_own(&request, NULL, NULL);
    if (!found.error && found.number == identity)
        return request.fd;
    request.verb = STORE_CLOSE;
    call_own(&request, NULL, NULL);
    return -1;
}

void server_stop(void)
{
    mem_free(received);
    mem_free(outgoing);
    received = NULL;
    outgoing = NULL;
}
