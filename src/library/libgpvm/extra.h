/* SPDX-License-Identifier: BSD-3-Clause */
/* Symbols that libgpvm3 exports for tools of PVM 3.4, and that pvm3.h does not declare (API-79). */
#ifndef LIBGPVM_EXTRA_H
#define LIBGPVM_EXTRA_H

#include <sys/time.h>

extern int gstid;
extern struct timeval *pvmgs_tmout;
int gs_getgstid(void);
void pvm_gsdump(void);
/* Gets the coordinator and the number of members on |host|, and the number of hosts with
 * members. */
int pvm_grphostinfo(char *group, int host, int *coordinator, int *members, int *hosts);
int pvm_grpvhostinfo(char *group, int **coordinators, int **members, int *hosts);

#endif
