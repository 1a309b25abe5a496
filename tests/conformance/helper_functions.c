/* SPDX-License-Identifier: BSD-3-Clause
 *
 * covers: API-85 CST-17
 * stderr: ignored
 * Functions that no header declares and programs use all the same: clock, sleep, environment,
 * directory, numbers, names of tags, the end of a connection.
 */
#include "conf.h"

void pvmgetclock(struct timeval *now);
void pvmsleep(int seconds);
int pvmputenv(char *assignment);
int pvmstrtoi(char *text);
char *pvmnametag(int tag, int *found);
int pvmendtask(void);

static void name_of(int tag)
{
    int found = -1;
    const char *name = pvmnametag(tag, &found);
    printf("%x: %s, %s\n", (unsigned)tag, name, found ? "known" : "unknown");
}

static void run(void)
{
    struct timeval before, after, now, later;
    gettimeofday(&now, NULL);
    pvmgetclock(&before);
    gettimeofday(&later, NULL);
    pvmsleep(1);
    pvmgetclock(&after);
    YES(now.tv_sec <= before.tv_sec && before.tv_sec <= later.tv_sec);
    YES(after.tv_sec - before.tv_sec >= 1);
    CODE(pvmputenv("CONF_HELPER=a value"));
    puts(getenv("CONF_HELPER"));
    YES(strcmp(pvmgettmp(), getenv("PVM_TMP")) == 0);
    setenv("PVM_RSH", "/some/shell", 1);
    puts(pvmgetrsh());
    NUM(pvmstrtoi("0x1f"));
    NUM(pvmstrtoi("017"));
    NUM(pvmstrtoi("-12"));
    NUM(pvmstrtoi("12x"));
    NUM(pvmstrtoi("x"));
    name_of(7);
    for (int kind = 1; kind <= 5; kind++)
        for (int ordinal = 1; ordinal <= 3; ordinal++)
            name_of((int)(0x80000000u | (unsigned)kind << 16 | (unsigned)ordinal));
    const int tid = pvm_mytid();
    CODE(pvmendtask());
    YES(pvm_mytid() != tid);
}

CONF_MAIN(run)
