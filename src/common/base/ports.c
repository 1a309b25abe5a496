/* SPDX-License-Identifier: BSD-3-Clause */
/* Parses a range of ports. */
#include "base/ports.h"

/* Moves |*text| past the number. Returns 0 for an invalid port. */
static uint16_t read_port(const char **text)
{
    uint32_t port = 0;
    for (; **text >= '0' && **text <= '9' && port <= UINT16_MAX; ++*text)
        port = port * 10 + (uint32_t)(**text - '0');
    return port <= UINT16_MAX ? (uint16_t)port : 0;
}

int ports_parse(const char *text, struct ports *ports)
{
    const uint16_t first = read_port(&text);
    uint16_t last = first;
    if (*text == '-') {
        text++;
        last = read_port(&text);
    }
    if (*text || first == 0 || last < first)
        return -1;
    *ports = (struct ports){first, last};
    return 0;
}
