/* SPDX-License-Identifier: BSD-3-Clause */
/* The shared-memory barrier, step by step. tests/model/barrier.c covers all interleavings. */
#include "shm/barrier.h"

#include "tap.h"

enum { PARTICIPANTS = 3 };

struct meeting {
    struct shm_barrier barrier;
    struct shm_participant participant[PARTICIPANTS];
};

static void begin(struct meeting *meeting)
{
    *meeting = (struct meeting){0};
    for (int i = 0; i < PARTICIPANTS; i++)
        meeting->participant[i] = (struct shm_participant){.barrier = &meeting->barrier,
                                                           .participants = PARTICIPANTS};
}

static void test_generations(void)
{
    struct meeting meeting;
    struct shm_participant *participant = meeting.participant;
    begin(&meeting);
    for (uint32_t generation = 1; generation <= 3; generation++) {
        OK(!shm_barrier_has_waiter(&participant[1]), "nobody is there");
        struct shm_barrier_arrival arrival = shm_barrier_arrive(&participant[0]);
        OK(arrival.state == SHM_BARRIER_WAITS && arrival.missing == 2, "one waits for two");
        OK(shm_barrier_has_waiter(&participant[1]), "somebody is there");
        arrival = shm_barrier_arrive(&participant[2]);
        OK(arrival.state == SHM_BARRIER_WAITS && arrival.missing == 1, "two wait for one");
        if (generation == 2)
            shm_barrier_arm(&participant[0]);
        arrival = shm_barrier_arrive(&participant[1]);
        EQUAL(arrival.state, SHM_BARRIER_PASSED, "the last one passes");
        EQUAL(arrival.must_ring, generation == 2, "and rings for who sleeps");
        OK(shm_barrier_poll(&participant[0]) == SHM_BARRIER_PASSED &&
               participant[0].generation == generation,
           "so do others");
    }
}

static void test_closed(void)
{
    struct meeting meeting;
    struct shm_participant *participant = meeting.participant;
    begin(&meeting);
    for (int i = 0; i < PARTICIPANTS; i++)
        shm_barrier_arrive(&participant[i]);
    shm_barrier_arrive(&participant[0]);
    shm_barrier_close(&meeting.barrier);
    EQUAL(shm_barrier_poll(&participant[1]), SHM_BARRIER_PASSED,
          "a generation that was passed stays so");
    EQUAL(shm_barrier_poll(&participant[0]), SHM_BARRIER_CLOSED, "the next will not be");
    shm_barrier_close(&meeting.barrier);
    for (int i = 1; i < PARTICIPANTS; i++)
        EQUAL(shm_barrier_arrive(&participant[i]).state, SHM_BARRIER_CLOSED, "nobody comes in");
    EQUAL(shm_barrier_poll(&participant[0]), SHM_BARRIER_CLOSED, "nor do they count");
    OK(!shm_barrier_has_waiter(&participant[0]), "nobody is there");
}

/* Generations are counted in 32 bits, which last some minutes. */
static void test_round(void)
{
    struct meeting meeting;
    begin(&meeting);
    for (int i = 0; i < PARTICIPANTS; i++) {
        meeting.participant[i].generation = UINT32_MAX - 1;
        meeting.participant[i].goal = (uint64_t)(UINT32_MAX - 1) * PARTICIPANTS;
    }
    atomic_store(&meeting.barrier.arrivals, meeting.participant[0].goal);
    for (int i = 0; i < PARTICIPANTS; i++)
        shm_barrier_arrive(&meeting.participant[i]);
    EQUAL(shm_barrier_arrive(&meeting.participant[2]).state, SHM_BARRIER_CLOSED,
          "the barrier closes before generation 0, which the daemon would take for none");
    EQUAL(shm_barrier_poll(&meeting.participant[0]), SHM_BARRIER_PASSED, "all pass the last one");
}

int main(void)
{
    TEST(test_generations);
    TEST(test_closed);
    TEST(test_round);
    return tap_done();
}
