/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Included before every file of the library that tests/nodes/meson.build makes: for it all
 * tasks of a host are on nodes of one machine. So their network can be tested on any computer,
 * by ordinary tasks.
 */
#include "wire/reserved.h"

#define tids_are_nodes(tid, other)                                                                 \
    ((((tid) ^ (other)) & (int)TID_HOST) == 0 && tid_is_task(tid) && tid_is_task(other))
