/* SPDX-License-Identifier: BSD-3-Clause */
/* Collective calls for programs that come from MPI: pvm_broadcast(3) and pvm_split(3). They
 * are in no other header, because older programs may have their own of these names. */
#ifndef PVMCOLL_H
#define PVMCOLL_H

#include "pvmteam.h"

#ifdef __cplusplus
extern "C" {
#endif

int pvm_broadcast(void *data, int count, int type, int tag, PVM_CONST char *group, int root);
int pvm_gatherv(void *result, const int *counts, void *data, int count, int type, int tag,
                PVM_CONST char *group, int root);
int pvm_scatterv(void *result, int count, void *data, const int *counts, int type, int tag,
                 PVM_CONST char *group, int root);
int pvm_split(PVM_CONST char *group, int color, int key, PVM_CONST char *name);

#ifdef __cplusplus
}
#endif

#endif
