/* SPDX-License-Identifier: BSD-3-Clause */
/* Starts and ends the service thread, and hands each request to the function for its kind. */
#include "runtime/service.h"

#include "runtime/duty.h"
#include "runtime/order.h"
#include "runtime/thread.h"
#include "runtime/world.h"

enum {
    REQUESTS_PER_POLL = 64, /* other ranks may ask without end until the program goes on */
    WATCHFUL_WAITS = 64     /* so many waits after a request expect another */
};

static pthread_t thread;
static unsigned holders;
static service_f *_Atomic servers[SERVICE_STOP] = {[SERVICE_ORDER] = order_input};
static unsigned watchful_waits; /* belongs to whoever has the duty */

static void answer(struct packet *request)
{
    service_f *serve = servers[request->raw.tag];
    watchful_waits = WATCHFUL_WAITS;
    serve(request);
}

/* ---- the program's threads ---- */

/* Returns true with a message. */
static bool poll_on_duty(enum port_channel channel, struct packet *packet)
{
    for (int i = 0; i < REQUESTS_PER_POLL && port_take(PORT_ANY, channel, nullptr, packet); i++) {
        if (packet->raw.channel == PORT_MESSAGES)
            return true;
        answer(packet);
    }
    return false;
}

static void wait_on_duty(struct pvmi_packet_wait wait, struct packet *packet)
{
    for (;; answer(packet)) {
        wait.watches_all = watchful_waits > 0 && port_has_several_peers();
        port_take(PORT_ANY, PORT_MESSAGES_OR_SERVICE, &wait, packet);
        if (packet->raw.channel == PORT_MESSAGES)
            break;
    }
    if (watchful_waits > 0)
        watchful_waits--;
}

/* The input that ends this wait also makes the thread hand the duty over. */
static bool wait_beside_thread(struct pvmi_packet_wait wait, struct packet *packet)
{
    wait.is_brief = true;
    wait.memory = nullptr;
    return port_take(PORT_ANY, PORT_MESSAGES, &wait, packet);
}

static bool poll_for_message(struct packet *packet)
{
    if (duty_claim() == DUTY_IS_REFUSED)
        return port_take(PORT_ANY, PORT_MESSAGES, nullptr, packet);
    const bool has_message = poll_on_duty(PORT_MESSAGES_OR_SERVICE, packet);
    duty_return();
    return has_message;
}

bool service_take_message(const struct pvmi_packet_wait *wait, struct packet *packet)
{
    if (!wait)
        return poll_for_message(packet);
    enum duty_claim claim;
    while ((claim = duty_claim()) == DUTY_IS_REFUSED)
        if (wait_beside_thread(*wait, packet))
            return true;
    if (claim == DUTY_IS_OVERDUE)
        poll_on_duty(PORT_SERVICE, packet);
    wait_on_duty(*wait, packet);
    duty_return();
    return true;
}

/* ---- the service thread ---- */

/* Returns true if the program has taken over, and false at SERVICE_STOP. */
static bool do_duty(void)
{
    const struct pvmi_packet_wait idle = {.tid = -1, .tag = -1, .is_idle = true, .is_brief = true};
    struct packet request;
    while (!duty_hand_over()) {
        if (!port_take(PORT_ANY, PORT_SERVICE, &idle, &request))
            continue;
        if (request.raw.tag == SERVICE_STOP)
            return false;
        answer(&request);
    }
    return true;
}

static void *run(void *unused)
{
    pvmi_packet_become_helper(PVMI_PACKET_SERVER);
    while (duty_await() && do_duty())
        continue;
    duty_resign();
    return nullptr;
}

static int start(void)
{
    duty_open();
    const int error = thread_start(&thread, run);
    if (error)
        duty_close();
    return error;
}

int service_hold(enum service_kind kind, service_f *serve)
{
    servers[kind] = serve;
    const int error = holders == 0 ? start() : 0;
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
    if (duty_close())
        port_send_marked(world.rank, PORT_SERVICE, SERVICE_STOP, 0, "", 0);
    pthread_join(thread, nullptr);
}

void service_send(int process, enum service_kind kind, const void *bytes, size_t length)
{
    static struct order_lane requests = {.channel = PORT_SERVICE, .tag = SERVICE_ORDER};
    order_tell_on(&requests, process);
    port_send_marked(process, PORT_SERVICE, (int)kind, 0, bytes, length);
}
