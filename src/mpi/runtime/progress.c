/* SPDX-License-Identifier: BSD-3-Clause */
/* Takes packets from the port, without the library's lock while it waits for one. */
#include "runtime/progress.h"

#include "base/hints.h"
#include "runtime/comm.h"
#include "runtime/duty.h"
#include "runtime/library.h"
#include "runtime/service.h"
#include "runtime/world.h"

#include <sched.h>
#include <time.h>

/* A rank that seems to have a processor of its own yields only now and then. */
enum { POLLS_PER_YIELD = 256 };
enum { NAP_NS = 100000, NAPS_PER_DOZE = 100 };

static struct list chores = {&chores, &chores};
static struct list left_chores = {&left_chores, &left_chores};
static bool is_in_background;
static bool is_listening; /* a thread waits at the port */
static bool is_woken;     /* and a packet is on its way to end that */

void progress_defer(struct chore *chore)
{
    if (list_is_empty(&chore->link))
        list_push_back(&chores, &chore->link);
}

static void run_chores(void)
{
    while (!list_is_empty(&chores)) {
        struct chore *chore = LIST_ENTRY(chores.next, struct chore, link);
        list_remove(&chore->link);
        chore->run(chore);
    }
}

static void follow_up(void)
{
    run_chores();
    if (library.has_lock && !turns_have_one_caller())
        library_notify();
}

static void handle(struct packet *packet)
{
    messages_input(packet);
    follow_up();
}

/* As port_take(), for the program's threads. */
static bool take_message(const struct pvmi_packet_wait *wait, struct packet *packet)
{
    return duty_exists() ? service_take_message(wait, packet)
                         : port_take(PORT_ANY, PORT_MESSAGES, wait, packet);
}

void progress_in_background(bool (*may_go_on)(void))
{
    const struct pvmi_packet_wait idle = {.tid = -1, .tag = -1, .is_idle = true};
    struct packet packet;
    is_in_background = true;
    while (may_go_on()) {
        if (port_take(PORT_ANY, PORT_MESSAGES, &idle, &packet))
            handle(&packet);
    }
    is_in_background = false;
    while (!list_is_empty(&left_chores))
        list_move_back(&chores, left_chores.next);
}

bool progress_is_in_background(void)
{
    return is_in_background;
}

void progress_leave_to_program(struct chore *chore)
{
    list_move_back(&left_chores, &chore->link);
}

static NOINLINE void wait_among_threads(const struct pvmi_packet_wait *wait)
{
    if (is_listening || world.is_alone) {
        library_wait();
        return;
    }
    struct packet packet;
    is_listening = true;
    const struct library_pause pause = library_pause();
    take_message(wait, &packet);
    library_resume(pause);
    is_listening = is_woken = false;
    handle(&packet);
}

static NOINLINE void wait_for_packet(const struct envelope *awaited, size_t copied_bytes)
{
    if (!list_is_empty(&chores)) {
        follow_up();
        return;
    }
    struct pvmi_packet_wait wait = {.tid = -1,
                                    .rank = world.rank,
                                    .peer = -1,
                                    .tag = -1,
                                    .call = library.call,
                                    .copied_bytes = copied_bytes};
    if (awaited && context_is_plain(awaited->context))
        wait.tag = awaited->tag;
    if (awaited && awaited->process != MATCH_ANY) {
        wait.tid = port_tid(awaited->process);
        wait.peer = awaited->process < world.size ? awaited->process : -1;
        messages_aim(awaited->process, &wait);
    }
    if (library.has_lock) {
        wait_among_threads(&wait);
        return;
    }
    if (world.is_alone)
        world_fail("the program has only one rank, so this call would wait for ever. Start more "
                   "ranks with `pvm mpirun -n N`.");
    struct packet packet;
    take_message(&wait, &packet);
    handle(&packet);
}

void progress_wait(const struct envelope *awaited)
{
    wait_for_packet(awaited, 0);
}

/* Among more ranks than processors, a second poll would only delay the sender. Another thread may
 * be waiting at the port, or for the lock. */
static bool may_poll_for_sender(void)
{
    return !port_is_crowded() && (!library.has_lock || turns_have_one_caller());
}

void progress_await(struct transfer *transfer)
{
    if (!transfer->is_posted)
        wait_for_packet(&transfer->entry.envelope, transfer->bytes);
    else if (may_poll_for_sender() && message_take_at_once(transfer))
        run_chores();
    else
        wait_for_packet(&transfer->entry.envelope, 0);
}

void progress_finish(struct transfer *transfer)
{
    while (!transfer->is_done)
        progress_await(transfer);
}

NOINLINE void progress_poll(void)
{
    struct packet packet;
    if (!list_is_empty(&chores))
        follow_up();
    while (!is_listening && !world.is_alone && take_message(nullptr, &packet))
        handle(&packet);
}

/* A message from another computer may need the daemon or ssh to run here first. */
void progress_relax(void)
{
    static unsigned polls;
    const bool may_be_in_the_way = port_is_crowded() || port_spans_computers() || is_listening;
    if (!may_be_in_the_way && ++polls % POLLS_PER_YIELD != 0)
        return;
    if (!library.has_lock) {
        sched_yield();
        return;
    }
    const struct library_pause pause = library_pause();
    sched_yield();
    library_resume(pause);
}

static void sleep_for(long duration_ns)
{
    const struct timespec nap = {.tv_nsec = duration_ns};
    if (!library.has_lock) {
        nanosleep(&nap, nullptr);
        return;
    }
    const struct library_pause pause = library_pause();
    nanosleep(&nap, nullptr);
    library_resume(pause);
}

void progress_nap(void)
{
    sleep_for(NAP_NS);
}

void progress_doze(unsigned turn)
{
    sleep_for(NAP_NS * (long)MIN_OF(turn + 1, (unsigned)NAPS_PER_DOZE));
    progress_poll();
}

void progress_announce(void)
{
    if (!library.has_lock)
        return;
    library_notify();
    if (is_listening && !is_woken) {
        is_woken = true;
        messages_wake();
    }
}
