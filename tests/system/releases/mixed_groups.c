/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A group with a member on a host of each kind.
 *
 *   mixed_groups ARCH...   spawns itself on a host of each ARCH; all join, and do together what a
 *                          group can; prints "ok a group ..." or "not ok a group ..."
 *   mixed_groups COUNT     (as a task) another member, of COUNT in all
 */
#include <pvm3.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { TAG_ALL = 1, TAG_SUM, TAG_MOST, TAG_GATHER, TAG_SCATTER, TAG_WRONG };
enum { MEMBERS_MAX = 8, EACH = 2 };

static char group[32]; /* called after its first member */

/* Member i has i + 1 and its negative: what the root of each operation has then is known. */
static const char *reduce(int count, int instance)
{
    long sum[EACH] = {instance + 1, -instance - 1};
    double most[EACH] = {0.5 * (instance + 1), -0.5 * (instance + 1)};
    if (pvm_reduce(PvmSum, sum, EACH, PVM_LONG, TAG_SUM, group, 0) < 0 ||
        pvm_reduce(PvmMax, most, EACH, PVM_DOUBLE, TAG_MOST, group, 0) < 0)
        return "pvm_reduce() fails";
    const long wanted = (long)count * (count + 1) / 2;
    if (instance == 0 && (sum[0] != wanted || sum[1] != -wanted))
        return "another sum";
    return instance == 0 && (most[0] != 0.5 * count || most[1] != -0.5) ? "another maximum" : "";
}

static const char *gather_and_scatter(int instance)
{
    int all[MEMBERS_MAX * EACH] = {0}, mine[EACH] = {instance + 1, -instance - 1}, back[EACH];
    if (pvm_gather(all, mine, EACH, PVM_INT, TAG_GATHER, group, 0) < 0 ||
        pvm_scatter(back, all, EACH, PVM_INT, TAG_SCATTER, group, 0) < 0)
        return "pvm_gather() or pvm_scatter() fails";
    return memcmp(back, mine, sizeof(mine)) != 0 ? "what was gathered does not come back" : "";
}

static const char *broadcast(int instance)
{
    int number = 0x01020304, got = 0;
    if (instance == 0)
        return pvm_initsend(PvmDataDefault) < 0 || pvm_pkint(&number, 1, 1) < 0 ||
                       pvm_bcast(group, TAG_ALL) < 0
                   ? "pvm_bcast() fails"
                   : "";
    return pvm_recv(-1, TAG_ALL) < 0 || pvm_upkint(&got, 1, 1) < 0 || got != number
               ? "another number for all"
               : "";
}

/* How many members found something wrong, at instance 0; each says what on its stderr. */
static int work(int count, int instance)
{
    pvm_barrier(group, count);
    const char *words[] = {broadcast(instance), reduce(count, instance),
                           gather_and_scatter(instance)};
    int wrong = 0;
    for (size_t i = 0; i < sizeof(words) / sizeof(words[0]); i++)
        if (*words[i]) {
            fprintf(stderr, "member %d: %s\n", instance, words[i]);
            wrong++;
        }
    pvm_barrier(group, count);
    pvm_reduce(PvmSum, &wrong, 1, PVM_INT, TAG_WRONG, group, 0);
    pvm_barrier(group, count);
    return wrong;
}

int main(int argc, char **argv)
{
    const int is_first = pvm_parent() == PvmNoParent;
    const int count = is_first ? argc : atoi(argv[argc - 1]);
    snprintf(group, sizeof(group), "mixed-%x", is_first ? pvm_mytid() : pvm_parent());
    const int instance = pvm_joingroup(group);
    char text[16], *arguments[] = {text, NULL};
    snprintf(text, sizeof(text), "%d", count);
    for (int i = 1; is_first && i < argc; i++)
        if (pvm_spawn("mixed_groups", arguments, PvmTaskArch, argv[i], 1, NULL) != 1) {
            printf("not ok a group: no task on %s\n", argv[i]);
            return 1;
        }
    const int wrong = instance < 0 || count > MEMBERS_MAX ? 1 : work(count, instance);
    if (is_first)
        printf("%s a group of %d: %d wrong\n", wrong ? "not ok" : "ok", count, wrong);
    pvm_exit();
    return 0;
}
