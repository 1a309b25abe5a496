/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * For test_mailbox_size.py: mailbox_size JOB NAMES MEGABYTES. The job `names` puts many names into
 * the mailboxes, `long` one long entry, and `get` checks all of that. Each prints how long it took.
 */
#include <pvm3.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

enum { INTS_PER_MB = 250 * 1000, MEGABYTES_MAX = 100 };

static int numbers[MEGABYTES_MAX * INTS_PER_MB], long_ints, names;

static void demand(int is_so, const char *what)
{
    if (is_so)
        return;
    printf("wrong: %s\n", what);
    exit(1);
}

static void lap(const char *what)
{
    static double last_s;
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    const double now_s = (double)now.tv_sec + (double)now.tv_nsec / 1e9;
    if (what)
        printf("%s %.2f s; ", what, now_s - last_s);
    last_s = now_s;
}

/* So long that the list of all does not fit one frame. */
static char *name_of(int number)
{
    static char name[64];
    snprintf(name, sizeof(name), "one.of.very.many.names.%08d", number);
    return name;
}

static void put_names(void)
{
    for (int i = 0; i < names; i++) {
        demand(pvm_insert(name_of(i), 0, i) == 0, "a name is put");
        if ((i + 1) % (names / 4) == 0)
            lap("a quarter of the names");
    }
}

static void put_long(void)
{
    for (int i = 0; i < long_ints; i++)
        numbers[i] = i;
    pvm_initsend(PvmDataInPlace);
    pvm_pkint(numbers, long_ints, 1);
    demand(pvm_putinfo("long", pvm_getsbuf(), PvmMboxPersistent) == 0, "the long entry is put");
    lap("the entry put");
}

static void get(void)
{
    struct pvmmboxinfo *classes = NULL;
    int count = 0;
    demand(pvm_recvinfo("long", 0, 0) > 0, "the long entry is there");
    demand(pvm_upkint(numbers, long_ints, 1) == 0, "its length");
    for (int i = 0; i < long_ints; i++)
        demand(numbers[i] == i, "its contents");
    lap("the entry read");
    demand(pvm_getmboxinfo("many", &count, &classes) == 0 && count == names, "the list");
    for (int i = 0; i < names; i++)
        demand(strcmp(classes[i].mi_name, name_of(i)) == 0, "a name in the list");
    lap("listed");
    for (int i = 0, value = -1; i < names; i += 997)
        demand(pvm_lookup(name_of(i), 0, &value) == 0 && value == i, "a value");
}

int main(int argc, char **argv)
{
    demand(argc == 4 && atoi(argv[3]) <= MEGABYTES_MAX && pvm_mytid() > 0, "enrolment");
    names = atoi(argv[2]);
    long_ints = atoi(argv[3]) * INTS_PER_MB;
    lap(NULL);
    if (strcmp(argv[1], "names") == 0)
        put_names();
    else if (strcmp(argv[1], "long") == 0)
        put_long();
    else
        get();
    return pvm_exit() < 0;
}
