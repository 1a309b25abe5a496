/* SPDX-License-Identifier: BSD-3-Clause */
/* Adds up the numbers that the hosts have in their file `number`, for test_separate_hosts.py.
 *
 *     separate_hosts            spawns a worker on each host, which multiplies its number by 2
 *     separate_hosts together   is one of a group of equals */
#include <pvm3.h>

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { TAG = 1, DECIMAL = 10, LINE_BYTES = 32 };

static int own_number(void)
{
    char line[LINE_BYTES] = "", path[FILENAME_MAX];
    (void)snprintf(path, sizeof(path), "%s/number", getenv("HOME"));
    FILE *file = fopen(path, "r");
    if (!file)
        return 0;
    const int number = fgets(line, sizeof(line), file) ? (int)strtol(line, NULL, DECIMAL) : 0;
    return fclose(file) ? 0 : number;
}

static int work(void)
{
    int value;
    if (pvm_precv(pvm_parent(), TAG, &value, 1, PVM_INT, NULL, NULL, NULL) < 0)
        return 1;
    value *= own_number();
    return pvm_psend(pvm_parent(), TAG, &value, 1, PVM_INT) < 0;
}

static int lead(char *program)
{
    struct pvmhostinfo *hosts;
    int count, formats, worker, factor = 2, sum = 0;
    if (pvm_config(&count, &formats, &hosts) < 0)
        return 1;
    for (int i = 0; i < count; i++)
        if (pvm_spawn(program, NULL, PvmTaskHost, hosts[i].hi_name, 1, &worker) != 1 ||
            pvm_psend(worker, TAG, &factor, 1, PVM_INT) < 0)
            return 1;
    for (int i = 0, value; i < count; i++, sum += value)
        if (pvm_precv(-1, TAG, &value, 1, PVM_INT, NULL, NULL, NULL) < 0)
            return 1;
    return printf("%d\n", sum) < 0;
}

static int work_together(void)
{
    int *tids, sum = own_number();
    const int size = pvm_siblings(&tids), me = pvm_joingroup("equals");
    if (me < 0 || pvm_barrier("equals", size) < 0 ||
        pvm_reduce(PvmSum, &sum, 1, PVM_INT, TAG, "equals", 0) < 0 ||
        pvm_barrier("equals", size) < 0)
        return 1;
    return me == 0 && printf("%d\n", sum) < 0;
}

int main(int argc, char **argv)
{
    int failed;
    if (argc > 1 && strcmp(argv[1], "together") == 0)
        failed = work_together();
    else
        failed = pvm_parent() > 0 ? work() : lead(argv[0]);
    return pvm_exit() < 0 || failed;
}
