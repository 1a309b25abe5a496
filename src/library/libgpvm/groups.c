/* SPDX-License-Identifier: BSD-3-Clause */
/* pvmgroups: has the daemon write all groups into its log. Standard output stays empty (CON-31). */
#include "base/version.h"
#include "libgpvm/extra.h"
#include "libpvm/private.h"

#include "pvm3.h"

#include <stdio.h>

static const char usage[] = "usage: pvmgroups\n"
                            "Writes the members of all groups to the daemon's log.\n";

int main(int argc, char **argv)
{
    const char *answer = version_or_help(argc, argv, "pvmgroups " PVM_VERSION_WORDS "\n", usage);
    if (answer)
        return fputs(answer, stdout) < 0;
    struct pvmi_group *groups;
    const int count = pvm_mytid() < 0 ? -1 : pvmi_groups(&groups);
    if (count < 0)
        return 1;
    pvm_gsdump();
    if (count == 0)
        fputs("pvmgroups: the virtual machine has no groups\n", stderr);
    else
        fprintf(stderr, "pvmgroups: %d group%s written to the daemon's log; see `pvm log`\n", count,
                count == 1 ? "" : "s");
    pvm_exit();
    return 0;
}
