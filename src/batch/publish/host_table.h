/* SPDX-License-Identifier: BSD-3-Clause */
/* Reads the table of pvm_config(3). Each call asks the daemon, and replaces the table of an earlier
 * pvm_config(). */
#ifndef PUBLISH_HOST_TABLE_H
#define PUBLISH_HOST_TABLE_H

#include "base/str.h"

#include <pvm3.h>

/* Returns the first host, and sets *|end| behind the last. There are none after an error. */
static inline const struct pvmhostinfo *host_table_read(const struct pvmhostinfo **end)
{
    struct pvmhostinfo *hosts = NULL;
    int count = 0;

    pvm_config(&count, NULL, &hosts);
    *end = count > 0 ? hosts + count : hosts;
    return hosts;
}

/* Declares |host|, a pointer to each row of the table. */
#define HOST_TABLE_EACH(host)                                                                      \
    for (const struct pvmhostinfo *host##_end, *host = host_table_read(&host##_end);               \
         host != host##_end; host++)

/* The name of the host of task |tid|, valid until the next pvm_config(); "" if it is unknown. */
static inline const char *host_table_name(int tid)
{
    HOST_TABLE_EACH(host)
        if (host->hi_tid == pvm_tidtohost(tid))
            return host->hi_name;
    return "";
}

/* Returns the tid of the host |name|, PvmNoHost, or the error of pvm_config(). */
static inline int host_table_tid(const char *name)
{
    struct pvmhostinfo *hosts;
    int count = 0;
    const int status = pvm_config(&count, NULL, &hosts);
    for (int i = 0; i < count; i++)
        if (str_equal(hosts[i].hi_name, name))
            return hosts[i].hi_tid;
    return status < 0 ? status : PvmNoHost;
}

#endif
