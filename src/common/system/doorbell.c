/* SPDX-License-Identifier: BSD-3-Clause */
/* Closes a doorbell of one descriptor or of two. */
#include "system/doorbell.h"

#include <unistd.h>

void doorbell_close(int ends[2])
{
    if (ends[0] >= 0)
        close(ends[0]);
    if (ends[1] >= 0 && ends[1] != ends[0])
        close(ends[1]);
    ends[0] = ends[1] = -1;
}
