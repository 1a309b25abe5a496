/* SPDX-License-Identifier: BSD-3-Clause */
/* Ends a member whose call has not given the wanted value. */
#ifndef GROUPS_WANT_H
#define GROUPS_WANT_H

#include <stdio.h>
#include <stdlib.h>

#include <pvm3.h> /* after stdio.h, for pvm_catchout() */

static int me;

#define WANT(value, wanted) want((long)(value), (long)(wanted), __LINE__)

static void want(long value, long wanted, int line)
{
    if (value == wanted)
        return;
    printf("failed: member %d, line %d has %ld, not %ld: %s\n", me, line, value, wanted,
           pvm_reason());
    exit(1);
}

#endif
