/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * For mailbox_size.py. The argument `names` puts many names into the mailboxes, `long` one long
 * entry, and `get` checks all of that. Each prints how long it took.
 */
#include <pvm3.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

enum { LONG_INTS = 25 * 1000 * 1000, NAMES = 100 * 1000 };

static int numbers[LONG_INTS];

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
    for (int i = 0; i < NAMES; i++) {
        demand(pvm_insert(name_of(i), 0, i) == 0, "a name is put");
        if ((i + 1) % (NAMES / 4) == 0)
            lap("a quarter of the names");
    }
}

static void put_long(void)
{
    for (int i = 0; i < LONG_INTS; i++)
        numbers[i] = i;
    pvm_initsend(PvmDataInPlace);
    pvm_pkint(numbers, LONG_INTS, 1);
    demand(pvm_putinfo("long", pvm_getsbuf(), PvmMboxPersistent) == 0, "the long entry is put");
    lap("100 MB put");
}

static void get(void)
{
    struct pvmmboxinfo *classes = NULL;
    int count = 0;
    demand(pvm_recvinfo("long", 0, 0) > 0, "the long entry is there");
    demand(pvm_upkint(numbers, LONG_INTS, 1) == 0, "its length");
    for (int i = 0; i < LONG_INTS; i++)
        demand(numbers[i] == i, "its contents");
    lap("100 MB read");
    demand(pvm_getmboxinfo("many", &count, &classes) == 0 && count == NAMES, "the list");
    for (int i = 0; i < NAMES; i++)
        demand(strcmp(classes[i].mi_name, name_of(i)) == 0, "a name in the list");
    lap("listed");
    for (int i = 0, value = -1; i < NAMES; i += 997)
        demand(pvm_lookup(name_of(i), 0, &value) == 0 && value == i, "a value");
}

int main(int argc, char **argv)
{
    demand(argc == 2 && pvm_mytid() > 0, "enrolment");
    lap(NULL);
    if (strcmp(argv[1], "names") == 0)
        put_names();
    else if (strcmp(argv[1], "long") == 0)
        put_long();
    else
        get();
    return pvm_exit() < 0;
}
