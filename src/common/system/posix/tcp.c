/* SPDX-License-Identifier: BSD-3-Clause */
/* Other systems do not tell the rate of a connection. */
#include "system/tcp.h"

uint64_t tcp_bytes_per_s(int fd)
{
    return 0;
}
