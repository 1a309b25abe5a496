/* SPDX-License-Identifier: BSD-3-Clause */
/* As libpvm/trace/plain.h: renames this library's calls, so that its internal calls are not
 * traced. */
#ifndef LIBGPVM_PLAIN_H
#define LIBGPVM_PLAIN_H

#include "libpvm/trace/plain.h"

#define pvm_allgather pvmi_allgather
#define pvm_allgatherv pvmi_allgatherv
#define pvm_allreduce pvmi_allreduce
#define pvm_alltoall pvmi_alltoall
#define pvm_alltoallv pvmi_alltoallv
#define pvm_barrier pvmi_barrier
#define pvm_bcast pvmi_bcast
#define pvm_broadcast pvmi_broadcast
#define pvm_gather pvmi_gather
#define pvm_gatherv pvmi_gatherv
#define pvm_getinst pvmi_getinst
#define pvm_gettid pvmi_gettid
#define pvm_gsize pvmi_gsize
#define pvm_joingroup pvmi_joingroup
#define pvm_lvgroup pvmi_lvgroup
#define pvm_reduce pvmi_reduce
#define pvm_scatter pvmi_scatter
#define pvm_scatterv pvmi_scatterv
#define pvm_split pvmi_split

#endif
