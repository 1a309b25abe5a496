/* SPDX-License-Identifier: BSD-3-Clause */
/* Prints whether pvmweb accepts a token after the given seconds, on a clock of its own. */
#include "os/clock.h"
#include "web/access.h"

#include <stdio.h>
#include <stdlib.h>

static uint64_t now_ns;

uint64_t clock_now_ns(void)
{
    return now_ns;
}

int main(int argc, char **argv)
{
    char token[SECRET_TEXT_BYTES];
    access_init(false);
    for (int i = 1; i < argc; i++) {
        access_make_token(token);
        now_ns += strtoull(argv[i], NULL, 10) * 1000000000;
        puts(access_redeem(token) ? "accepted" : "refused");
    }
    return 0;
}
