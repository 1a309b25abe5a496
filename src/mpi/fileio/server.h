/* SPDX-License-Identifier: BSD-3-Clause */
/* Carries requests to the store of a process. Its service thread answers those of others. */
#ifndef FILEIO_SERVER_H
#define FILEIO_SERVER_H

#include "fileio/store.h"

/* Serves other processes until service_release(). Returns 0 or an errno value. */
int server_hold(void);
/* Opens a file in this process's store. */
struct store_reply server_open(const char *path, int amode);
/* Opens for this process alone the file whose STORE_IDENTIFY is |identity|. Returns its descriptor,
 * or -1 if |path| does not lead there. */
int server_open_again(const char *path, int amode, int64_t identity);
/* As store_execute(), in the store of |process|. The caller must have the library's lock. */
struct store_reply server_call(int process, const struct store_request *request,
                               const struct strip *strips, void *data);
/* Frees the buffers. The service thread must have ended. */
void server_stop(void);

#endif
