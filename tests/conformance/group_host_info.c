/* SPDX-License-Identifier: BSD-3-Clause
 *
 * covers: API-79 GRP-6
 * needs: groups
 * hosts: it counts the members of one host
 * The coordinator of a host, and its number of members.
 */
#include "conf_group.h"

int pvm_grphostinfo(char *group, int host, int *coordinator, int *members, int *hosts);
int pvm_grpvhostinfo(char *group, int **coordinators, int **members, int *hosts);

static void run(void)
{
    int coordinator = -5, members = -5, hosts = -5, *all = NULL, *counts = NULL;
    group_start(2);
    group_do(1, "join", "where", 0);
    group_do(0, "join", "where", 0);
    CODE(pvm_grphostinfo("where", pvm_tidtohost(pvm_mytid()), &coordinator, &members, &hosts));
    YES(coordinator == group_workers[0]);
    printf("%d members, %d hosts\n", members, hosts);
    CODE(pvm_grpvhostinfo("where", &all, &counts, &hosts));
    YES(hosts == 1 && all[0] == group_workers[0] && counts[0] == 2);
    CODE(pvm_grphostinfo("nowhere", pvm_tidtohost(pvm_mytid()), &coordinator, &members, &hosts));
    printf("%d, %d members, %d hosts\n", coordinator, members, hosts);
    group_end_all(2);
}

CONF_MAIN(run, {"worker", group_worker})
