/* SPDX-License-Identifier: BSD-3-Clause */
/* Trays, step by step and with a member that races the collector. */
#include "shm/trays.h"

#include "tap.h"

#include <pthread.h>
#include <sched.h>
#include <string.h>

enum { RACES = 200 };

static bool put(struct shm_tray *tray, uint64_t sequence, size_t length)
{
    uint8_t bytes[SHM_TRAY_BYTES_MAX + 1];
    memset(bytes, (int)sequence, sizeof(bytes));
    const struct msg_desc desc = {.tag = 7, .sequence = sequence, .bytes = bytes, .length = length};
    return shm_tray_put(tray, &desc);
}

static void test_one_message(void)
{
    struct shm_tray tray = {0};
    struct shm_tray_message message;
    OK(!shm_tray_read(&tray, &message), "a new tray is empty");
    OK(!put(&tray, 1, 0) && !put(&tray, 1, SHM_TRAY_BYTES_MAX + 1), "sizes that do not fit");
    OK(put(&tray, 1, SHM_TRAY_BYTES_MAX), "the largest fits");
    OK(!put(&tray, 2, 1), "a full tray refuses");
    OK(shm_tray_read(&tray, &message) && message.sequence == 1 && message.tag == 7 &&
           message.length == SHM_TRAY_BYTES_MAX && message.bytes[SHM_TRAY_BYTES_MAX - 1] == 1,
       "and keeps its message");
    shm_tray_clear(&tray);
    OK(put(&tray, 2, 1), "a cleared tray takes the next");
    shm_tray_shut(&tray);
    OK(shm_tray_read(&tray, &message) && message.sequence == 2, "shutting loses nothing");
    shm_tray_clear(&tray);
    OK(!shm_tray_read(&tray, &message) && !put(&tray, 3, 1), "and is for good");
}

static void test_garbage(void)
{
    static const uint32_t states[] = {SHM_TRAY_BYTES_MAX + 1, 0xff, 0x201, UINT32_MAX};
    for (size_t i = 0; i < sizeof(states) / sizeof(states[0]); i++) {
        struct shm_tray tray = {.state = states[i]};
        struct shm_tray_message message;
        OK(!shm_tray_read(&tray, &message) && !put(&tray, 1, 1), "an invalid tray is out of use");
    }
}

static void test_collector(void)
{
    static struct shm_trays trays;
    OK(shm_trays_claim(&trays, 5) && !shm_trays_claim(&trays, 6), "the first to claim collects");
    EQUAL(shm_trays_collector(&trays), 5, "and the members see it");
}

struct race {
    struct shm_tray tray;
    uint64_t accepted;
};

static void *fill_until_shut(void *context)
{
    struct race *race = context;
    while (!(race->tray.state & SHM_TRAY_SHUT)) {
        if (put(&race->tray, race->accepted + 1, SHM_TRAY_BYTES_MAX))
            race->accepted++;
        else
            sched_yield();
    }
    return NULL;
}

/* Returns 1 for the whole message that follows |taken|, else 0. */
static unsigned take(struct shm_tray *tray, uint64_t taken)
{
    struct shm_tray_message message;
    if (!shm_tray_read(tray, &message))
        return 0;
    shm_tray_clear(tray);
    return message.sequence == taken + 1 && message.bytes[SHM_TRAY_BYTES_MAX - 1] == taken + 1;
}

static void test_shutting_in_a_race(void)
{
    int wrong = 0;
    for (unsigned i = 0; i < RACES; i++) {
        struct race race = {0};
        pthread_t member;
        uint64_t taken = 0;
        if (pthread_create(&member, NULL, fill_until_shut, &race) != 0) {
            wrong++;
            break;
        }
        for (unsigned looks = 0; looks < i; looks++, sched_yield())
            taken += take(&race.tray, taken);
        shm_tray_shut(&race.tray);
        taken += take(&race.tray, taken);
        pthread_join(member, NULL);
        wrong += taken != race.accepted;
    }
    EQUAL(wrong, 0, "each message is either refused or taken");
}

int main(void)
{
    TEST(test_one_message);
    TEST(test_garbage);
    TEST(test_collector);
    TEST(test_shutting_in_a_race);
    return tap_done();
}
