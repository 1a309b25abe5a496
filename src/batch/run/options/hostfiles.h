/* SPDX-License-Identifier: BSD-3-Clause */
/* Reads the hosts of -S and -H into the host list, before the first input. */
#ifndef RUN_OPTIONS_HOSTFILES_H
#define RUN_OPTIONS_HOSTFILES_H

#include "run/options/options.h"
#include "run/util/system.h"

struct hostfiles {
    char path[PATH_BYTES]; /* of the hostfile for the daemon */
    bool is_temporary;
    char **inputs;
};

/* Completes |options|: the host list, the hostfile, and for --nonall the hosts as the inputs. These
 * are valid until hostfiles_close(). |files| begins as zeros. 0, or -1 with |error|. */
int hostfiles_open(struct hostfiles *files, struct options *options, struct strbuf *error);
void hostfiles_close(struct hostfiles *files);

#endif
