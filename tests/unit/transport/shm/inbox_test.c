/* SPDX-License-Identifier: BSD-3-Clause */
/* Doorbells, hot pairs and sleepers. stress_test.c and tests/model cover the races. */
#include "shm/inbox.h"

#include "pair_pair.h"
#include "tap.h"

static struct shm_inbox inbox;
static struct shm_header header;
static struct shm_ready_set ready;

static void fresh(void)
{
    memset(&inbox, 0, sizeof(inbox));
    memset(&header, 0, sizeof(header));
    shm_ready_init(&ready, &inbox, &header);
}

static void test_doorbells(void)
{
    static const uint32_t indexes[] = {0, 1, 63, 64, 700, 4032, 4095};
    fresh();
    OK(!shm_ready_collect(&ready), "at first nobody is heard");
    EQUAL(shm_ready_next(&ready, 0), -1, "nobody is hot");
    for (size_t i = 0; i < ARRAY_LEN(indexes); i++)
        OK(!shm_doorbell_ring(&inbox, &header, indexes[i]), "the owner is awake");
    EQUAL(shm_ready_next(&ready, 0), -1, "until one listens");
    OK(shm_ready_collect(&ready), "they are heard");
    int from = 0;
    for (size_t i = 0; i < ARRAY_LEN(indexes); i++) {
        EQUAL(shm_ready_next(&ready, from), indexes[i], "each in its place");
        from = (int)indexes[i] + 1;
    }
    EQUAL(shm_ready_next(&ready, from), -1, "and no other");
    EQUAL(shm_ready_next(&ready, 65), 700, "from the middle on");
    OK(shm_ready_collect(&ready), "they stay hot");
}

static void test_quiet_doorbell(void)
{
    fresh();
    shm_doorbell_ring(&inbox, &header, 5);
    shm_ready_collect(&ready);
    atomic_store(&inbox.summary, 0);
    shm_doorbell_ring(&inbox, &header, 5);
    EQUAL(atomic_load(&inbox.summary), 0, "a bit that is set is not written again");
    shm_ready_remove(&ready, 5);
    EQUAL(shm_ready_next(&ready, 0), -1, "cool");
    OK(!shm_ready_collect(&ready), "and quiet");
    shm_doorbell_ring(&inbox, &header, 5);
    OK(shm_ready_collect(&ready), "it is heard again");
    EQUAL(shm_ready_next(&ready, 0), 5, "hot");
}

static void test_warm(void)
{
    fresh();
    shm_ready_remove(&ready, 9);
    shm_ready_add(&ready, 9);
    EQUAL(shm_ready_next(&ready, 0), 9, "hot without a doorbell");
    shm_doorbell_ring(&inbox, &header, 9);
    EQUAL(atomic_load(&inbox.summary), 0, "whose sender need not ring");
    shm_ready_add(&ready, 8);
    shm_ready_remove(&ready, 9);
    EQUAL(shm_ready_next(&ready, 0), 8, "one of two");
    OK(shm_ready_collect(&ready), "is left");
    shm_ready_remove(&ready, 8);
    OK(!shm_ready_collect(&ready), "none");
}

static void test_sleep(void)
{
    fresh();
    OK(ready.header->sleeping == 0, "awake");
    shm_ready_sleep(&ready);
    OK(ready.header->sleeping != 0, "asleep");
    OK(shm_doorbell_ring(&inbox, &header, 3), "who rings must wake it");
    OK(shm_doorbell_ring(&inbox, &header, 3), "each time");
    uint32_t last = 0;
    OK(shm_doorbell_must_signal(&header, &last), "once by signal");
    OK(!shm_doorbell_must_signal(&header, &last), "not twice");
    shm_ready_sleep(&ready);
    OK(shm_doorbell_must_signal(&header, &last), "but when it sleeps anew");
    ready.sleeps = UINT32_MAX;
    shm_ready_sleep(&ready);
    OK(ready.header->sleeping != 0, "asleep after 2^32 times too");
    shm_ready_awake(&ready);
    OK(!shm_doorbell_ring(&inbox, &header, 3), "awake again");
    OK(!shm_doorbell_must_signal(&header, &last), "and is left alone");
}

static void test_socket(void)
{
    fresh();
    OK(!shm_ready_socket(&ready), "nothing in the socket");
    shm_doorbell_socket(&inbox);
    shm_doorbell_socket(&inbox);
    OK(shm_ready_socket(&ready), "something");
    OK(!shm_ready_socket(&ready), "said once");
}

/* Whatever stands in the inbox, it is only a hint. */
static void test_hostile(void)
{
    fresh();
    memset(&inbox, 0xff, sizeof(inbox));
    OK(shm_ready_collect(&ready), "all ring");
    int count = 0;
    for (int i = shm_ready_next(&ready, 0); i >= 0; i = shm_ready_next(&ready, i + 1))
        count++;
    EQUAL(count, SHM_INDEX_MAX, "each once");
    for (uint32_t i = 0; i < SHM_INDEX_MAX; i++)
        shm_ready_remove(&ready, i);
    EQUAL(shm_ready_next(&ready, 0), -1, "all cool");
    EQUAL(shm_ready_next(&ready, -1), -1, "below the first");
    EQUAL(shm_ready_next(&ready, SHM_INDEX_MAX), -1, "above the last");
}

int main(void)
{
    TEST(test_doorbells);
    TEST(test_quiet_doorbell);
    TEST(test_warm);
    TEST(test_sleep);
    TEST(test_socket);
    TEST(test_hostile);
    return tap_done();
}
