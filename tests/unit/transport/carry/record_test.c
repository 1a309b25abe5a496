/* SPDX-License-Identifier: BSD-3-Clause */
/* The bytes on a carrier. */
#include "carry/record.h"
#include "tap.h"

static uint8_t bytes[3 * RECORD_BYTES_MAX];

static size_t add_record(size_t at, size_t length, uint8_t filling)
{
    record_header_write(bytes + at, length);
    memset(bytes + at + RECORD_HEADER_BYTES, filling, length);
    return at + RECORD_HEADER_BYTES + length;
}

static enum record_result first_of(size_t count)
{
    const uint8_t *at = bytes, *datagram;
    size_t length;
    return record_read(&at, bytes + count, &datagram, &length);
}

static void a_record_is_read_only_when_whole(void)
{
    const size_t end = add_record(0, MESH_CARRIED_BYTES_MAX, 7);
    OK(bytes[0] == 0xa2 && bytes[1] == 0xc4, "its header is 0x8000 plus the length");
    size_t partial = 0;
    for (size_t count = 0; count < end; count++)
        partial += first_of(count) == RECORD_PARTIAL;
    EQUAL(partial, end, "every beginning is partial");
    EQUAL(first_of(end), RECORD_WHOLE, "the largest one is read");
    bytes[1]++;
    EQUAL(first_of(2), RECORD_INVALID, "a larger one is refused by its header");
    memcpy(bytes, "Welcome", 8);
    EQUAL(first_of(8), RECORD_INVALID, "and so is text");
}

/* The watchdog does not know where its daemon has died. */
static void zeros_complete_any_unfinished_record(void)
{
    static const size_t lengths[] = {1, 255, 256, 300, MESH_CARRIED_BYTES_MAX};
    size_t missed = 0;
    for (size_t i = 0; i < sizeof(lengths) / sizeof(lengths[0]); i++) {
        for (size_t cut = 0; cut <= RECORD_HEADER_BYTES + lengths[i]; cut += cut < 400 ? 1 : 101) {
            add_record(0, lengths[i], 0xff);
            memset(bytes + cut, 0, RECORD_BYTES_MAX);
            const uint8_t *end = bytes + add_record(cut + RECORD_BYTES_MAX, 30, 9);
            const uint8_t *at = bytes, *datagram = NULL;
            size_t length = 0;
            while (record_read(&at, end, &datagram, &length) == RECORD_WHOLE)
                continue;
            missed += at != end || length != 30 || datagram[0] != 9;
        }
    }
    EQUAL(missed, 0, "the record behind them is read");
}

static void a_greeting_names_both_keys(void)
{
    const struct greeting greeting = {.called = {0xab, [31] = 1}, .caller = {0xcd, [31] = 2}};
    struct greeting got;
    char line[CARRY_GREETING_BYTES];
    greeting_write(line, &greeting);
    OK(memcmp(line, "pvm-carry ab00", 14) == 0 && memcmp(line + 72, "01 cd", 5) == 0 &&
           memcmp(line + 137, "02\n", 3) == 0,
       "it is one line");
    OK(greeting_read(line, &got) == 0 && memcmp(&got, &greeting, sizeof(got)) == 0, "read back");
    size_t refused = 0;
    for (size_t i = 0; i < sizeof(line); i++) {
        greeting_write(line, &greeting);
        line[i] = '?';
        refused += greeting_read(line, &got) < 0;
    }
    EQUAL(refused, sizeof(line), "each byte is checked");
}

int main(void)
{
    TEST(a_record_is_read_only_when_whole);
    TEST(zeros_complete_any_unfinished_record);
    TEST(a_greeting_names_both_keys);
    return tap_done();
}
