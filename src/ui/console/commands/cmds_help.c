/* SPDX-License-Identifier: BSD-3-Clause */
/* The command help: the usage of a command, and the commands by group. */
#include "console/commands/cmds.h"

static const char *const titles[GROUP_HIDDEN] = {
    [GROUP_HOSTS] = "Hosts",
    [GROUP_RUNNING] = "Starting and ending programs",
    [GROUP_LOOKING] = "Watching, and finding faults",
    [GROUP_SETTINGS] = "Settings and variables",
    [GROUP_MAILBOXES] = "Mailboxes",
    [GROUP_CONSOLE] = "The console, and leaving it",
};

static void group_print(enum command_group group)
{
    out_head("\n%s:\n", titles[group]);
    for (size_t i = 0; i < command_count; i++) {
        const struct command *command = &command_table[i];
        if (command->group != group)
            continue;
        out_row();
        out_text("name", "  %-12s", command->name);
        out_text("summary", "%s", command->summary);
        out_text("group", "", titles[group]);
        out_row_end();
    }
}

void help_print(const struct command *command)
{
    out_say("%-12s%s\n%s", command->name, command->summary, command->usage);
    if (command->function != command_help)
        return;
    out_head("Commands are:\n");
    out_list("commands");
    for (enum command_group group = 0; group < GROUP_HIDDEN; group++)
        group_print(group);
    out_list_end();
}

int command_help(struct console *console, int argc, char **argv)
{
    const char *name = argc > 1 ? argv[1] : "help";
    const struct command *command = command_find(name);
    if (command) {
        help_print(command);
        return 0;
    }
    out_say("help: there is no command \"%s\"\n", name);
    command_suggest(name, "is not a command");
    return 1;
}
