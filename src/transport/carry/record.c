/* SPDX-License-Identifier: BSD-3-Clause */
/* Writes and reads greetings and records. */
#include "carry/record.h"

#include "base/str.h"

#include <string.h>

#define GREETING_WORD "pvm-carry "

enum {
    CALLED_AT = sizeof(GREETING_WORD) - 1,
    CALLER_AT = CALLED_AT + 2 * SEAL_KEY_BYTES + 1,
    RECORD_MARK = 0x8000
};

void greeting_write(char *line, const struct greeting *greeting)
{
    str_copy(line, CARRY_GREETING_BYTES, GREETING_WORD);
    str_to_hex(line + CALLED_AT, greeting->called, SEAL_KEY_BYTES);
    line[CALLER_AT - 1] = ' ';
    str_to_hex(line + CALLER_AT, greeting->caller, SEAL_KEY_BYTES);
    line[CARRY_GREETING_BYTES - 1] = '\n';
}

int greeting_read(const char *line, struct greeting *greeting)
{
    if (memcmp(line, GREETING_WORD, CALLED_AT) != 0 || line[CALLER_AT - 1] != ' ' ||
        line[CARRY_GREETING_BYTES - 1] != '\n' ||
        str_from_hex(greeting->called, SEAL_KEY_BYTES, line + CALLED_AT) < 0)
        return -1;
    return str_from_hex(greeting->caller, SEAL_KEY_BYTES, line + CALLER_AT);
}

void record_header_write(uint8_t header[RECORD_HEADER_BYTES], size_t length)
{
    CHECK(length >= 1 && length <= MESH_CARRIED_BYTES_MAX);
    header[0] = (uint8_t)((RECORD_MARK + length) >> 8);
    header[1] = (uint8_t)length;
}

enum record_result record_read(const uint8_t **at, const uint8_t *end, const uint8_t **datagram,
                               size_t *length)
{
    do {
        while (*at < end && **at == 0)
            (*at)++;
        if (end - *at < RECORD_HEADER_BYTES)
            return RECORD_PARTIAL;
        const size_t header = (size_t)(*at)[0] << 8 | (*at)[1];
        if (header < RECORD_MARK || header > RECORD_MARK + MESH_CARRIED_BYTES_MAX)
            return RECORD_INVALID;
        *length = header - RECORD_MARK;
        *datagram = *at + RECORD_HEADER_BYTES;
        if ((size_t)(end - *datagram) < *length)
            return RECORD_PARTIAL;
        *at = *datagram + *length;
    } while (*length == 0); /* zeros have completed a header */
    return RECORD_WHOLE;
}
