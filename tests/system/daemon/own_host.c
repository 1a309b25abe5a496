/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Deletes the host that it runs on, lives through SIGTERM, and writes what came of it.
 *
 *   own_host FILE
 */
#include <pvm3.h>

#include <signal.h>
#include <stdio.h>
#include <string.h>

static volatile sig_atomic_t was_told;

static void told(int number)
{
    was_told = number;
}

/* The name of the host of |tid|. */
static char *host_of(int tid)
{
    struct pvmhostinfo *hosts;
    int count = 0;
    pvm_config(&count, NULL, &hosts);
    for (int i = 0; i < count; i++) {
        if (hosts[i].hi_tid == pvm_tidtohost(tid))
            return hosts[i].hi_name;
    }
    return NULL;
}

int main(int argc, char **argv)
{
    struct sigaction action = {.sa_handler = told, .sa_flags = SA_RESTART};
    int result = 99;
    FILE *file = argc == 2 ? fopen(argv[1], "w") : NULL;
    int tid = pvm_mytid();
    char *name = tid < 0 ? NULL : host_of(tid);
    if (!file || !name)
        return 2;
    sigaction(SIGTERM, &action, NULL);
    pvm_setopt(PvmAutoErr, 0);
    int status = pvm_delhosts(&name, 1, &result);
    fprintf(file, "signal %d status %d result %d\n", (int)was_told, status, result);
    fclose(file);
    return 0;
}
