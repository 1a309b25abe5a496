/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Commands about settings: the environment (setenv, export, unexport) and the console's own
 * options as a task (getopt, setopt). CON-12, CON-13.
 */
#include "console/commands/cmds.h"

#include "base/check.h"
#include "base/mem.h"
#include "base/str.h"
#include "settings/settings.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

extern char **environ;

/* ---- environment ---- */

static char *words_after(int argc, char **argv, int first)
{
    size_t size_bytes = 1;
    for (int i = first; i < argc; i++)
        size_bytes += strlen(argv[i]) + 1;
    char *text = mem_alloc(size_bytes);
    if (!text)
        return NULL;
    size_t used = 0;
    text[0] = '\0';
    for (int i = first; i < argc; i++)
        used += str_format(text + used, size_bytes - used, "%s%s", i > first ? " " : "", argv[i]);
    return text;
}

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
    char *value = words_after(argc, argv, 2);
    const int failed = !value || setenv(argv[1], value, 1);
    if (failed)
        out_say("setenv: %s: %s\n", argv[1], value ? strerror(errno) : "no memory");
    mem_free(value);
    return failed;
}

static int export_list(void)
{
    const char *names = settings_text(SETTING_PVM_EXPORT);
    out_text("export", "PVM_EXPORT=%s\n", names ? names : "");
    return 0;
}

int command_export(struct console *console, int argc, char **argv)
{
    int status = 0;
    if (argc == 1)
        return export_list();
    for (int i = 1; i < argc; i++)
        status |= pvm_export(argv[i]) < 0;
    return status;
}

int command_unexport(struct console *console, int argc, char **argv)
{
    int status = 0;
    if (argc == 1)
        return export_list();
    for (int i = 1; i < argc; i++)
        status |= pvm_unexport(argv[i]) < 0;
    return status;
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
        if (strcmp(option_table[i].name, name) == 0)
            return (int)i;
    }
    out_say("PVM Option \"%s\" Unknown.\n", name);
    return -1;
}

static void option_print(int index)
{
    out_row();
    out_text("option", "%s", option_table[index].name);
    out_number("value", " Currently Set to %d", pvm_getopt(option_table[index].number));
    out_row_end();
}

int command_getopt(struct console *console, int argc, char **argv)
{
    const int index = argc == 1 ? 0 : option_find(argv[1]);
    if (index < 0)
        return 1;
    out_list("options");
    for (int i = index; argc == 1 ? option_name(i) != NULL : i == index; i++)
        option_print(i);
    out_list_end();
    return 0;
}

int command_setopt(struct console *console, int argc, char **argv)
{
    int64_t value;
    const int index = option_find(argv[1]);
    if (index < 0)
        return 1;
    if (!number_read(argv[2], INT32_MIN, INT32_MAX, &value))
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
