/* SPDX-License-Identifier: BSD-3-Clause */
/* Queues calls and HELLOs, and lets each go on in its turn. */
#include "link/link.h"

#include "base/mem.h"

enum {
    PER_PERIOD = 8,  /* calls, and as many HELLOs: 2000 a second */
    FIRST_CALLS = 2, /* of a burst, before the timer has shown whether the daemon is late */
    OPEN_MAX = 32,
    HELLOS_WAITING_MAX = 512,
    REST_FACTOR = 6 /* a call waits for the processor in three steps, and rests twice as long */
};
#define PERIOD_NS UINT64_C(4000000)
#define BRIEF_NS UINT64_C(20000000) /* a daemon's own work may make it so late */
/* A caller replaces its HELLO after 5 s, so the answers to a long queue would all be in vain. */
#define HELLO_AGE_NS UINT64_C(500000000)

void exchanges_init(struct exchanges *exchanges)
{
    *exchanges = (struct exchanges){.calls_left = FIRST_CALLS, .due_ns = UINT64_MAX};
    list_init(&exchanges->hellos);
}

void exchanges_fini(struct exchanges *exchanges)
{
    packets_free(&exchanges->hellos);
    heap_fini(&exchanges->waiting);
    heap_fini(&exchanges->open);
}

int exchanges_add_call(struct link *link)
{
    return heap_set(&link->mesh->exchanges.waiting, &link->live->call_turn,
                    mesh_key_prefix(link->public_key) - mesh_key_prefix(link->mesh->public_key));
}

void exchanges_note_called(struct link *link, uint64_t now_ns)
{
    struct exchanges *exchanges = &link->mesh->exchanges;
    if (link->live->call_turn.position != HEAP_NOT_QUEUED)
        exchanges->held_until_ns = now_ns + BRIEF_NS + mesh_patience_ns(link->mesh);
    heap_remove(&exchanges->waiting, &link->live->call_turn);
}

bool exchanges_admit_hello(struct mesh *mesh, const struct mesh_address *from,
                           const uint8_t *packet, uint64_t now_ns)
{
    struct exchanges *exchanges = &mesh->exchanges;
    if (!exchanges->hello_count && exchanges->answered < PER_PERIOD) {
        exchanges->answered++;
        return true;
    }
    if (exchanges->hello_count < HELLOS_WAITING_MAX &&
        packets_add(&exchanges->hellos, from, packet, HELLO_BYTES, now_ns))
        exchanges->hello_count++;
    else
        mesh->counters.dropped_unknown++;
    return false;
}

static void answer_oldest(struct mesh *mesh, uint64_t now_ns)
{
    struct exchanges *exchanges = &mesh->exchanges;
    struct kept_packet *hello = packets_take(&exchanges->hellos);
    exchanges->hello_count--;
    if (now_ns - hello->since_ns < HELLO_AGE_NS) {
        exchanges->answered++;
        mesh_answer_hello(mesh, &hello->address, hello->bytes, now_ns);
    } else {
        mesh->counters.dropped_unknown++;
    }
    mem_free(hello);
}

static bool is_in_second_half(const struct heap_node *turn)
{
    return turn->key > INT64_MAX;
}

static bool may_begin_call(struct mesh *mesh, const struct heap_node *turn, uint64_t now_ns)
{
    struct exchanges *exchanges = &mesh->exchanges;
    struct heap_node *oldest;
    while ((oldest = heap_first(&exchanges->open)) &&
           oldest->key + CALL_INTERVAL_NS + mesh_patience_ns(mesh) <= now_ns)
        heap_remove(&exchanges->open, oldest);
    if (is_in_second_half(turn) &&
        ((oldest && !exchanges->calls_second_half) || now_ns < exchanges->held_until_ns))
        return false;
    return exchanges->calls_left && now_ns >= exchanges->begun_ns + exchanges->rest_ns &&
           exchanges->open.count <= OPEN_MAX * PERIOD_NS / (PERIOD_NS + mesh_lag_ns(mesh));
}

static void begin_call(struct exchanges *exchanges, struct heap_node *turn, uint64_t now_ns)
{
    struct live *live = CONTAINER_OF(turn, struct live, call_turn);
    heap_remove(&exchanges->waiting, turn);
    if (!link_begin_call(live->link, now_ns))
        return;
    live->calling->is_paced = true;
    /* Without memory the call takes no place. */
    (void)heap_set(&exchanges->open, &live->calling->place, now_ns);
    exchanges->calls_left--;
    exchanges->calls_second_half = is_in_second_half(turn);
    exchanges->begun_ns = now_ns;
    if (exchanges->period_end_ns <= now_ns)
        exchanges->period_end_ns = now_ns + PERIOD_NS;
}

bool exchanges_step(struct mesh *mesh, uint64_t now_ns)
{
    struct exchanges *exchanges = &mesh->exchanges;
    struct heap_node *turn = heap_first(&exchanges->waiting);
    if (exchanges->hello_count && exchanges->answered < PER_PERIOD) {
        answer_oldest(mesh, now_ns);
        return true;
    }
    if (turn && may_begin_call(mesh, turn, now_ns)) {
        begin_call(exchanges, turn, now_ns);
        return true;
    }
    /* A call that is held back is looked at again and again, which also measures the lag. */
    if (exchanges->hello_count || (turn && !exchanges->calls_left))
        exchanges->due_ns = MIN_OF(exchanges->due_ns, MAX_OF(exchanges->period_end_ns, now_ns));
    else if (turn)
        exchanges->due_ns = MIN_OF(exchanges->due_ns, now_ns + PERIOD_NS + mesh_lag_ns(mesh));
    return false;
}

void exchanges_expire(struct exchanges *exchanges, uint64_t late_ns, uint64_t now_ns)
{
    const bool has_calls = exchanges->waiting.count > 0;
    exchanges->rest_ns = has_calls && late_ns > BRIEF_NS ? REST_FACTOR * late_ns : 0;
    if (!has_calls && exchanges->open.count == 0)
        exchanges->trip_ns = 0;
    if (now_ns >= exchanges->due_ns)
        exchanges->due_ns = UINT64_MAX; /* mesh_pull() follows, and sets it anew */
    if (now_ns < exchanges->period_end_ns)
        return;
    exchanges->answered = 0;
    exchanges->calls_left = has_calls ? PER_PERIOD : FIRST_CALLS;
    exchanges->period_end_ns = now_ns + PERIOD_NS;
}
