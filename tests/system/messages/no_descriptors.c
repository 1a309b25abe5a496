/* SPDX-License-Identifier: BSD-3-Clause */
/* A sender has no free descriptor when those of its first peer come, and has some again for its
 * second. Each peer must get its own messages only. Prints "ok", or what they got. Call it by its
 * full path. */
#include <pvm3.h>

#include <stdio.h>
#include <sys/resource.h>
#include <unistd.h>

enum { TAG_TIDS = 1, TAG_TALK, TAG_COUNT, TAG_END };
enum { SENDER, FIRST, SECOND, TASKS };
enum { FDS_MAX = 32 };

/* The second talk is the longer one, or its messages would pass for duplicates of the first. It is
 * too short to overwrite the first slot of a ring. */
enum { TRIPS_PARENT = 50, TRIPS_FIRST = 3, TRIPS_SECOND = 7 };

static void talk(int tid, int trips)
{
    for (int i = 0; i < trips; i++) {
        pvm_psend(tid, TAG_TALK, &i, 1, PVM_INT);
        pvm_recv(tid, TAG_TALK);
    }
}

/* Answers until the sender has ended, and returns the number of its messages. */
static int answer(int sender)
{
    int count = 0, tag;
    pvm_notify(PvmTaskExit, TAG_END, 1, &sender);
    while (pvm_bufinfo(pvm_recv(-1, -1), NULL, &tag, NULL) == 0 && tag == TAG_TALK) {
        pvm_psend(sender, TAG_TALK, &count, 1, PVM_INT);
        count++;
    }
    return count;
}

static void run_sender(int parent, const int *tids)
{
    int fds[FDS_MAX + 1], count = 0;
    if (setrlimit(RLIMIT_NOFILE, &(struct rlimit){FDS_MAX, FDS_MAX}) < 0)
        return;
    talk(parent, TRIPS_PARENT); /* creates its segment */
    while ((fds[count] = dup(1)) >= 0)
        count++;
    talk(tids[FIRST], TRIPS_FIRST);
    while (count > 0)
        close(fds[--count]);
    talk(tids[SECOND], TRIPS_SECOND);
}

static void run_child(int parent)
{
    int tids[TASKS];
    pvm_precv(parent, TAG_TIDS, tids, TASKS, PVM_INT, NULL, NULL, NULL);
    if (pvm_mytid() == tids[SENDER]) {
        run_sender(parent, tids);
        return;
    }
    int count = answer(tids[SENDER]);
    pvm_psend(parent, TAG_COUNT, &count, 1, PVM_INT);
}

static void run_parent(char *program)
{
    int tids[TASKS], first = -1, second = -1;
    if (pvm_spawn(program, NULL, PvmTaskDefault, "", TASKS, tids) != TASKS)
        return;
    for (int i = 0; i < TASKS; i++)
        pvm_psend(tids[i], TAG_TIDS, tids, TASKS, PVM_INT);
    for (int i = 0; i < TRIPS_PARENT; i++) {
        pvm_recv(tids[SENDER], TAG_TALK);
        pvm_psend(tids[SENDER], TAG_TALK, &i, 1, PVM_INT);
    }
    pvm_precv(tids[FIRST], TAG_COUNT, &first, 1, PVM_INT, NULL, NULL, NULL);
    pvm_precv(tids[SECOND], TAG_COUNT, &second, 1, PVM_INT, NULL, NULL, NULL);
    if (first == TRIPS_FIRST && second == TRIPS_SECOND)
        puts("ok");
    else
        printf("the peers got %d and %d messages\n", first, second);
}

int main(int argc, char **argv)
{
    const int parent = pvm_parent();
    (void)argc;
    if (parent > 0)
        run_child(parent);
    else
        run_parent(argv[0]);
    return pvm_exit();
}
