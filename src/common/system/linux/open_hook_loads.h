/* SPDX-License-Identifier: BSD-3-Clause */
/* The library's functions that note the failures of dlopen(). */
#ifndef SYSTEM_LINUX_OPEN_HOOK_LOADS_H
#define SYSTEM_LINUX_OPEN_HOOK_LOADS_H

/* Notes the outcome of this thread's last dlopen(). Call it before the program ends. */
void loads_settle(void);
/* Call it when a listing has failed, since the directory may be one of plug-ins. It keeps errno. */
void loads_miss_directory(const char *path, const void *caller);

#endif
