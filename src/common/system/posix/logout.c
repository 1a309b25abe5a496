/* SPDX-License-Identifier: BSD-3-Clause */
/* A process in a session of its own outlives the logout. */
#include "system/logout.h"

bool logout_ends_processes(const char *root, const char *user)
{
    return false;
}
