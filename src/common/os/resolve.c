/* SPDX-License-Identifier: BSD-3-Clause */
/* Calls getaddrinfo() in libuv's thread pool. */
#include "os/resolve.h"

#include "base/mem.h"
#include "base/str.h"
#include "os/limits.h"

#include <netdb.h>
#include <sys/socket.h>
#include <uv.h>

struct resolve {
    uv_getaddrinfo_t request;
    void (*done)(void *context, const struct net_address *addresses, size_t count,
                 const char *error);
    void *context;
};

static void resolved(uv_getaddrinfo_t *request, int status, struct addrinfo *list)
{
    struct resolve *resolve = request->data;
    struct net_address addresses[RESOLVE_ADDRESSES_MAX];
    size_t count = 0;
    limits_count_threads(-1);
    for (const struct addrinfo *at = status == 0 ? list : NULL; at; at = at->ai_next)
        if (count < RESOLVE_ADDRESSES_MAX &&
            net_address_from_socket(&addresses[count], at->ai_addr) == 0)
            count++;
    const char *error = NULL;
    if (status < 0)
        error = uv_strerror(status);
    else if (count == 0)
        error = "has no address";
    resolve->done(resolve->context, addresses, count, error);
    uv_freeaddrinfo(list);
    mem_free(resolve);
}

int resolve_start(struct loop *loop, const char *name,
                  void (*done)(void *context, const struct net_address *addresses, size_t count,
                               const char *error),
                  void *context)
{
    struct resolve *resolve = mem_calloc(1, sizeof(*resolve));
    if (!resolve)
        return -1;
    resolve->request.data = resolve;
    resolve->done = done;
    resolve->context = context;
    struct addrinfo hints = {
        .ai_family = AF_UNSPEC, .ai_socktype = SOCK_DGRAM, .ai_flags = AI_ADDRCONFIG};
    /* "localhost" must resolve on a machine without a network. */
    if (str_equal(name, "localhost"))
        hints.ai_flags = 0;
    if (uv_getaddrinfo(loop_native(loop), &resolve->request, resolved, name, NULL, &hints) == 0) {
        limits_count_threads(1);
        return 0;
    }
    mem_free(resolve);
    return -1;
}
