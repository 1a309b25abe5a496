/* SPDX-License-Identifier: BSD-3-Clause */
/* pvm-fs, which shows files of another computer through FUSE. Only PVM itself starts it, in one of
 * the roles of the table below. README.md draws the processes. */
#include "base/each.h"
#include "base/software.h"
#include "base/version.h"
#include "fs/directory/agent.h"
#include "fs/directory/server.h"
#include "fs/software/agent.h"
#include "fs/software/server.h"
#include "run/protocol/shared_mount.h"
#include "run/software/remedy.h"

#include <stdio.h>

/* A new host tries its copy of this program so: deploy/scripts.sh. */
static int print_version(char **words)
{
    puts(FS_PROGRAM " " PVM_VERSION_WORDS);
    return 0;
}

static int print_help(char **words)
{
    puts("usage: " FS_PROGRAM " --version\nPVM starts this program itself; see pvm-fs(1).");
    return 0;
}

static const struct role {
    const char *option;
    int count; /* of the further arguments, which |main| gets */
    int (*main)(char **words);
} roles[] = {
    {"--version", 0, print_version},
    {"--help", 0, print_help},
    {SOFTWARE_TRIAL_OPTION, 1, software_trial_main},
    {SOFTWARE_CHECK_OPTION, 1, software_check_main},
    {SOFTWARE_AGENT_OPTION, 1, software_agent_main},
    {SOFTWARE_SERVER_OPTION, 1, software_server_main},
    {DIRECTORY_AGENT_OPTION, MOUNT_WORDS, directory_agent_main},
    {DIRECTORY_SERVER_OPTION, MOUNT_SERVER_WORDS, directory_server_main},
};

int main(int argc, char **argv)
{
    ARRAY_EACH(role, roles, ARRAY_LEN(roles)) {
        if (argc == 2 + role->count && str_equal(argv[1], role->option))
            return role->main(argv + 2);
    }
    fputs(FS_PROGRAM ": only PVM starts this program; see pvm-fs(1)\n", stderr);
    return EXIT_TROUBLE;
}
