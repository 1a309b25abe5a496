/* SPDX-License-Identifier: BSD-3-Clause */
/* Adds hosts and their clock offsets to a trace reader, for the tracer and the console. */
#ifndef TRACER_HOSTS_H
#define TRACER_HOSTS_H

#include "pvmtrc.h"

/* Adds the hosts in |tids|, or all if |count| is 0. Blocks for eight round trips to each. */
void hosts_record(struct trc_reader *reader, const int *tids, int count);

#endif
