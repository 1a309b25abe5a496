/* SPDX-License-Identifier: BSD-3-Clause */
/* Members settle their barriers without the log, and all hold the same views (libpvm/private.h).
 * `views COUNT` spawns so many members, on all hosts but its own if there are any. */
#include "libpvm/private.h"

#include <pvm3.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/resource.h>
#include <unistd.h>

enum { BARRIERS = 200, MEMBERS_MAX = 32, DESCRIPTORS = 64 };
enum { TAG_READY = 1, TAG_CHANGED, TAG_DONE };

/* Called after the leader, since the members of an earlier run may still be there. */
static char open_group[32], frozen_group[32];

#define WANT(condition) want((condition), __LINE__)

static void want(int condition, int line)
{
    if (condition)
        return;
    printf("failed: line %d\n", line);
    if (pvm_parent() > 0)
        pvm_psend(pvm_parent(), TAG_DONE, &line, 1, PVM_INT);
    exit(1);
}

/* The number of a view is an index of the log. */
static void pass_without_log(char *group, int size)
{
    struct pvmi_view view;
    WANT(pvmi_group_agree(group, &view) == 1 && view.group.count == size);
    const unsigned before = view.number;
    for (int i = 0; i < BARRIERS; i++) {
        WANT(pvm_barrier(group, size) == 0);
        WANT(pvmi_group_view(group, &view) == 1 && view.number == before && view.is_current);
    }
    WANT(pvmi_group_agree(group, &view) == 1 && view.number != before);
    WANT(view.number - before < BARRIERS / 2);
}

/* The members are the same afterwards, but the one who came and went has no view. */
static void notice_change(char *group, int size)
{
    struct pvmi_view view;
    WANT(pvmi_group_view(group, &view) == 1 && view.is_current);
    WANT(pvm_psend(pvm_parent(), TAG_READY, &view.number, 1, PVM_UINT) == 0);
    WANT(pvm_recv(pvm_parent(), TAG_CHANGED) > 0);
    WANT(pvmi_group_view(group, &view) == 1 && !view.is_current && view.group.count == size);
    WANT(pvmi_group_agree(group, &view) == 1);
    WANT(pvmi_group_view(group, &view) == 1 && view.is_current);
}

static void freeze(char *group, int size)
{
    struct pvmi_view view;
    WANT(pvm_joingroup(group) >= 0);
    WANT(pvm_freezegroup(group, size) == size);
    WANT(pvmi_group_view(group, &view) == 1);
    for (int i = 0; i < BARRIERS / 10; i++)
        WANT(pvm_barrier(group, size) == 0);
    WANT(pvm_lvgroup(group) == 0); /* the last barrier must not fail for the slower ones */
}

/* A group that it has left costs a task no descriptor. */
static void use_many_groups(int size)
{
    char group[sizeof(open_group) + 16];
    struct rlimit limit = {.rlim_cur = DESCRIPTORS, .rlim_max = DESCRIPTORS};
    WANT(setrlimit(RLIMIT_NOFILE, &limit) == 0);
    for (int i = 0; i < DESCRIPTORS; i++) {
        snprintf(group, sizeof(group), "%s-%d", open_group, i);
        WANT(pvm_joingroup(group) >= 0 && pvm_barrier(group, size) == 0 && pvm_lvgroup(group) == 0);
    }
    for (int i = 0; i < DESCRIPTORS / 4; i++)
        WANT(dup(0) >= 0);
}

/* Programs send, meet and then poll once. The tasks soon run the rounds, and halfway the messages
 * get long. */
static void poll_after_barriers(char *group, int instance, int size, int count)
{
    static char bytes[20000];
    for (int tag = 100; tag < 100 + count; tag++) {
        const int length = tag < 100 + count / 2 ? 1 : (int)sizeof(bytes);
        WANT(pvm_initsend(PvmDataDefault) > 0 && pvm_pkbyte(bytes, length, 1) == 0);
        for (int i = 0; tag % 2 && i < size; i++)
            WANT(i == instance || pvm_send(pvm_gettid(group, i), tag) == 0);
        WANT(tag % 2 || pvm_bcast(group, tag) == 0);
        WANT(pvm_barrier(group, size) == 0);
        for (int i = 0; i < size; i++)
            WANT(i == instance || pvm_nrecv(pvm_gettid(group, i), tag) > 0);
    }
}

static int ignore(int mid)
{
    return mid > 0 ? 0 : -1;
}

/* A handler takes the rounds from the tasks. The others are not told, and may wait already. */
static void poll_with_handler(char *group, int instance, int size)
{
    const int handler = instance == size - 1 ? pvm_addmhf(-1, TAG_DONE, -1, ignore) : -1;
    poll_after_barriers(group, instance, size, 3);
    WANT(handler < 0 || pvm_delmhf(handler) == 0);
}

static void be_member(int size)
{
    const int instance = pvm_joingroup(open_group), line = 0;
    struct pvmi_view view;
    WANT(pvmi_group_view(open_group, &view) == 0);
    WANT(pvm_barrier(open_group, size) == 0);
    pass_without_log(open_group, size);
    notice_change(open_group, size);
    WANT(pvm_barrier(open_group, size) == 0);
    poll_after_barriers(open_group, instance, size, BARRIERS / 4);
    poll_with_handler(open_group, instance, size);
    freeze(frozen_group, size);
    if (size == 2)
        use_many_groups(size);
    pvm_psend(pvm_parent(), TAG_DONE, (void *)&line, 1, PVM_INT);
}

static unsigned take(int wanted_tag)
{
    unsigned value;
    int tag;
    WANT(pvm_precv(-1, -1, &value, 1, PVM_UINT, NULL, &tag, NULL) == 0);
    if (tag == TAG_DONE)
        want(value == 0, (int)value);
    WANT(tag == wanted_tag);
    return value;
}

static void lead(char **argv, int size)
{
    char here[] = ".";
    int tids[MEMBERS_MAX], hosts = 0;
    WANT(size <= MEMBERS_MAX && pvm_config(&hosts, NULL, NULL) == 0);
    const int flags = hosts > 1 ? PvmTaskHost | PvmHostCompl : PvmTaskHost;
    WANT(pvm_spawn(argv[0], argv + 1, flags, here, size, tids) == size);
    const unsigned number = take(TAG_READY);
    for (int i = 1; i < size; i++)
        WANT(take(TAG_READY) == number);
    WANT(pvm_joingroup(open_group) == size && pvm_lvgroup(open_group) == 0);
    WANT(pvm_initsend(PvmDataDefault) > 0 && pvm_mcast(tids, size, TAG_CHANGED) == 0);
    for (int i = 0; i < size; i++)
        take(TAG_DONE);
    puts("all is well");
}

int main(int argc, char **argv)
{
    WANT(argc == 2);
    const int size = (int)strtol(argv[1], NULL, 10);
    const unsigned leader = (unsigned)(pvm_parent() > 0 ? pvm_parent() : pvm_mytid());
    snprintf(open_group, sizeof(open_group), "open-%x", leader);
    snprintf(frozen_group, sizeof(frozen_group), "frozen-%x", leader);
    if (pvm_parent() == PvmNoParent)
        lead(argv, size);
    else
        be_member(size);
    return pvm_exit();
}
