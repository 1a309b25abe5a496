/* SPDX-License-Identifier: BSD-3-Clause */
/* The daemon's options that take a user's value. The daemon parses them, and the console passes
 * them on. Those of the pool are whole words, and the others have one letter. */
#ifndef SETTINGS_DAEMON_OPTION_H
#define SETTINGS_DAEMON_OPTION_H

#include "base/setting.h"

struct daemon_option {
    const char *word;
    const char *fact;     /* its name in the daemon's report (pvmd/tasks/look.c) */
    enum setting setting; /* for which it stands; SETTING_COUNT = none */
    const char *pool;     /* that it asks for besides; NULL = none */
};

/* Returns NULL for any other word. The value of an option of one letter may be attached. */
const struct daemon_option *daemon_option_find(const char *word);

#endif
