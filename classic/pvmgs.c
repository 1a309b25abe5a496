/* SPDX-License-Identifier: BSD-3-Clause */
/* Configure scripts look for the group server of PVM 3.4, and some start scripts run it. */
#include "base/version.h"

#include <stdio.h>

#define NOTHING "starts nothing: the daemons keep the groups, see pvm_group(7)\n"

int main(int argc, char **argv)
{
    const char *answer =
        version_or_help(argc, argv, "pvmgs " PVM_VERSION_WORDS "\n", "usage: pvmgs\nIt " NOTHING);
    return fputs(answer ? answer : "pvmgs " NOTHING, stdout) < 0;
}
