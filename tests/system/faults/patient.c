/* SPDX-License-Identifier: BSD-3-Clause */
/* A master that takes its worker for dead after SECONDS without an answer: patient SECONDS HOST.
 * It prints "ready", plays ping-pong until a file "done" appears, and exits with 0 if no receive
 * timed out on either side. */
#include <pvm3.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

int main(int argc, char **argv)
{
    int other = pvm_parent();
    const int is_master = other < 0;
    if (argc != 3 ||
        (is_master && pvm_spawn("patient", argv + 1, PvmTaskHost, argv[2], 1, &other) != 1))
        return 2;
    for (int round = 0; !is_master || access("done", F_OK) < 0; round++) {
        struct timeval limit = {.tv_sec = strtol(argv[1], NULL, 10)};
        if (!is_master)
            usleep(50000);
        pvm_initsend(PvmDataDefault);
        if (pvm_send(other, round) < 0 || pvm_trecv(other, round, &limit) <= 0)
            return 1;
        if (is_master && round == 0 && (puts("ready") < 0 || fflush(stdout)))
            return 2;
    }
    return 0;
}
