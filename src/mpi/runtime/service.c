/* SPDX-License-Identifier: BSD-3-Clause */
/* Starts and ends the service thread, and hands each request to the function for its kind. */
#include "runtime/service.h"

#include "runtime/order.h"
#include "runtime/thread.h"
#include "runtime/world.h"

static pthread_t thread;
static unsigned holders;
static service_f *_Atomic servers[SERVICE_STOP] = {[SERVICE_ORDER] = order_input};

static void *run(void *unused)
{
    const struct pvmi_packet_wait idle = {.tid = -1, .tag = -1, .is_idle = true};
    for (;;) {
        struct packet request;
        port_take(PORT_ANY, PORT_SERVICE, &idle, &request);
        if (request.raw.tag == SERVICE_STOP)
            return nullptr;
        service_f *serve = servers[request.raw.tag];
        serve(&request);
    }
}

int service_hold(enum service_kind kind, service_f *serve)
{
    servers[kind] = serve;
    const int error = holders == 0 ? thread_start(&thread, run) : 0;
    if (!error)
        holders++;
    return error;
}

void service_release(void)
{
    if (holders == 1)
        service_stop();
    else
        holders--;
}

void service_stop(void)
{
    if (holders == 0)
        return;
    holders = 0;
    port_send_marked(world.rank, PORT_SERVICE, SERVICE_STOP, 0, "", 0);
    pthread_join(thread, nullptr);
}

void service_send(int process, enum service_kind kind, const void *bytes, size_t length)
{
    static struct order_lane requests = {.channel = PORT_SERVICE, .tag = SERVICE_ORDER};
    order_tell_on(&requests, process);
    port_send_marked(process, PORT_SERVICE, (int)kind, 0, bytes, length);
}
