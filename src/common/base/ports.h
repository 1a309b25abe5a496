/* SPDX-License-Identifier: BSD-3-Clause */
/* A range of ports to listen on, as the environment variable PVM_PORTS gives it. */
#ifndef BASE_PORTS_H
#define BASE_PORTS_H

#include <stdint.h>

/* Both ends belong to it. Zeros: the system chooses. */
struct ports {
    uint16_t first, last;
};

/* Reads "PORT" or "FIRST-LAST", in decimal from 1 to 65535. 0, or -1 and |ports| is unchanged. */
int ports_parse(const char *text, struct ports *ports);

#endif
