/* SPDX-License-Identifier: BSD-3-Clause */
/* Spawns for travel.py, and shows the output of its tasks.
 *   travel spawn COUNT FILE... on the hosts in turn, with its arguments
 *   travel watch HOST FILE     there, with the output in the log; it waits for the task's end
 *   travel chain HOST...       itself on the first host, by turns as argv[0] and as ./travel */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <pvm3.h>

static int watch(char *host, char *file)
{
    int tid;
    return pvm_spawn(file, NULL, PvmTaskHost, host, 1, &tid) != 1 ||
           pvm_notify(PvmTaskExit, 1, 1, &tid) < 0 || pvm_recv(-1, 1) < 0;
}

static int chain(int argc, char **argv)
{
    char *self = argc % 2 ? argv[0] : "./travel", *host = argv[2];
    int tid;
    printf("runs %s\n", argv[0]);
    fflush(stdout);
    if (!host)
        return 0;
    argv[2] = "chain";
    return pvm_spawn(self, argv + 2, PvmTaskHost, host, 1, &tid) != 1;
}

int main(int argc, char **argv)
{
    int status;
    if (argc == 4 && strcmp(argv[1], "watch") == 0)
        return watch(argv[2], argv[3]);
    if (pvm_parent() < 0)
        pvm_catchout(stdout);
    if (argc >= 4 && strcmp(argv[1], "spawn") == 0) {
        const int count = (int)strtol(argv[2], NULL, 10);
        status = pvm_spawn(argv[3], argv + 4, PvmTaskDefault, "", count, NULL) != count;
    } else {
        status = chain(argc, argv);
    }
    pvm_exit();
    return status;
}
