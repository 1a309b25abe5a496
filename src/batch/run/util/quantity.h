/* SPDX-License-Identifier: BSD-3-Clause */
/* Times with units, as options have them. base/size.h reads sizes. */
#ifndef RUN_UTIL_QUANTITY_H
#define RUN_UTIL_QUANTITY_H

#define QUANTITY_TIME "a time such as 90, 0.5s, 10m or 2h30m"

/* Reads such a time, of at most 1e9 seconds. -1 if |text| is anything else. */
double quantity_seconds(const char *text);

#endif
