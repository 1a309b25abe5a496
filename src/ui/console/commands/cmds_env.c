/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Commands about settings: the environment (setenv, export, unexport) and the console's own
 * options as a task (getopt, setopt). CON-12, CON-13.
 */
#include "console/commands/cmds.h"

#include "base/check.h"
#include "base/str.h"
#include "console/common/line.h"
#include "settings/settings.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

extern char **environ;

/* ---- environment ---- */

int command_setenv(struct console *console, int argc, char **argv)
{
    if (argc == 1) {
        out_list("environment");
        for (char **variable = environ; *variable; variable++)
            out_text(NULL, "%s\n", *variable);
        out_list_end();
        return 0;
    }
    if (argc == 2) {
        const char *value = getenv(argv[1]);
        if (value)
            out_text("value", "%s\n", value);
        else
            out_refuse("no variable is called \"%s\"; `setenv` lists them", argv[1]);
        return value ? 0 : 1;
    }
    struct strbuf value = {0};
    words_join(&value, argc - 2, argv + 2);
    const int failed = value.failed || setenv(argv[1], strbuf_text(&value), 1);
    if (failed)
        out_say("setenv: %s: %s\n", argv[1], value.failed ? "no memory" : strerror(errno));
    strbuf_fini(&value);
    return failed;
}

/* Calls |change| for each name. Without names it prints the list. */
static int change_exports(int (*change)(PVM_CONST char *name), int argc, char **argv)
{
    const char *names = settings_text(SETTING_PVM_EXPORT);
    int status = 0;
    if (argc == 1)
        out_text("export", "PVM_EXPORT=%s\n", names ? names : "");
    for (int i = 1; i < argc; i++)
        if (change(argv[i]) < 0)
            status = 1;
    return status;
}

int command_export(struct console *console, int argc, char **argv)
{
    return change_exports(pvm_export, argc, argv);
}

int command_unexport(struct console *console, int argc, char **argv)
{
    return change_exports(pvm_unexport, argc, argv);
}

/* ---- options ---- */

static const struct {
    const char *name;
    int number;
} option_table[] = {
#define OPTION(name) {#name, name}
    OPTION(PvmRoute),
    OPTION(PvmDebugMask),
    OPTION(PvmAutoErr),
    OPTION(PvmOutputTid),
    OPTION(PvmOutputCode),
    OPTION(PvmTraceTid),
    OPTION(PvmTraceCode),
    OPTION(PvmTraceBuffer),
    OPTION(PvmTraceOptions),
    OPTION(PvmFragSize),
    OPTION(PvmResvTids),
    OPTION(PvmSelfOutputTid),
    OPTION(PvmSelfOutputCode),
    OPTION(PvmSelfTraceTid),
    OPTION(PvmSelfTraceCode),
    OPTION(PvmSelfTraceBuffer),
    OPTION(PvmSelfTraceOptions),
    OPTION(PvmShowTids),
    OPTION(PvmOutputContext),
    OPTION(PvmTraceContext),
    OPTION(PvmSelfOutputContext),
    OPTION(PvmSelfTraceContext),
    OPTION(PvmNoReset),
#undef OPTION
};

const char *option_name(int index)
{
    return index < (int)ARRAY_LEN(option_table) ? option_table[index].name : NULL;
}

/* Returns the index in option_table, or prints an error and returns -1. */
static int option_find(const char *name)
{
    for (size_t i = 0; i < ARRAY_LEN(option_table); i++) {
        if (str_equal(option_table[i].name, name))
            return (int)i;
    }
    out_say("PVM Option \"%s\" Unknown.\n", name);
    return -1;
}

int command_getopt(struct console *console, int argc, char **argv)
{
    const int index = argc == 1 ? 0 : option_find(argv[1]);
    if (index < 0)
        return 1;
    out_list("options");
    for (int i = index; argc == 1 ? option_name(i) != NULL : i == index; i++) {
        out_row();
        out_text("option", "%s", option_table[i].name);
        out_number("value", " Currently Set to %d", pvm_getopt(option_table[i].number));
        out_row_end();
    }
    out_list_end();
    return 0;
}

int command_setopt(struct console *console, int argc, char **argv)
{
    int64_t value;
    const int index = option_find(argv[1]);
    if (index < 0 || !number_read(argv[2], INT32_MIN, INT32_MAX, &value))
        return 1;
    /* A negative result is an error unless it is the old value, such as -1 for "no sink". */
    const int before = pvm_getopt(option_table[index].number);
    const int result = pvm_setopt(option_table[index].number, (int)value);
    if (result < 0 && result != before) {
        out_say("%s not changed: %s\n", argv[1], pvm_text(result));
        return 1;
    }
    out_text("option", "%s", argv[1]);
    out_number("before", " Changed from %d", result);
    out_number("value", " to %d\n", (int)value);
    return 0;
}
