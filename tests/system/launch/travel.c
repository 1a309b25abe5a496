/* SPDX-License-Identifier: BSD-3-Clause */
/* Spawns for test_travel.py, and shows the output of its tasks.
 *   travel spawn COUNT FILE... on the hosts in turn, with its arguments; a lost host is an error
 *   travel watch HOST FILE     there, with the output in the log; it waits for the task's end
 *   travel chain HOST...       itself on the first host, by turns as argv[0] and as ./travel */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <pvm3.h>

enum { TASKS_MAX = 64, TAG_END = 1 };

/* A task whose host is lost ends without a word, so it asks for the hosts afterwards. */
static int spawn(int count, char **command)
{
    struct pvmhostinfo *hosts;
    int host_count, tids[TASKS_MAX];
    if (count > TASKS_MAX || pvm_config(&host_count, NULL, &hosts) < 0 ||
        pvm_spawn(command[0], command + 1, PvmTaskDefault, "", count, tids) != count ||
        pvm_notify(PvmTaskExit, TAG_END, count, tids) < 0)
        return 1;
    for (int i = 0; i < count; i++)
        if (pvm_recv(-1, TAG_END) < 0)
            return 1;
    for (int i = 0; i < host_count; i++)
        if (pvm_mstat(hosts[i].hi_name) != PvmOk)
            return fprintf(stderr, "%s was lost\n", hosts[i].hi_name) != 0;
    return 0;
}

static int watch(char *host, char *file)
{
    int tid;
    return pvm_spawn(file, NULL, PvmTaskHost, host, 1, &tid) != 1 ||
           pvm_notify(PvmTaskExit, TAG_END, 1, &tid) < 0 || pvm_recv(-1, TAG_END) < 0;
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
        status = spawn((int)strtol(argv[2], NULL, 10), argv + 3);
    } else {
        status = chain(argc, argv);
    }
    pvm_exit();
    return status;
}
