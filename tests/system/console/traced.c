/* SPDX-License-Identifier: BSD-3-Clause */
/* Calls the library periodically until it is killed, for test_tracing.py. */
#include <pvm3.h>
#include <time.h>

int main(void)
{
    const struct timespec pause = {.tv_nsec = 5000000};
    while (pvm_mytid() > 0) {
        pvm_probe(-1, 1);
        pvm_getsbuf();
        pvm_getrbuf();
        nanosleep(&pause, 0);
    }
    return 1;
}
