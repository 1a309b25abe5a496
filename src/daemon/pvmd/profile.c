/* SPDX-License-Identifier: BSD-3-Clause */
/* Runs ~/.pvmprofile in a shell and imports its variables. */
#include "pvmd/profile.h"

#include "base/environment.h"
#include "base/str.h"
#include "pvmd/common/arch.h"
#include "settings/settings.h"
#include "system/capture.h"

#include <ctype.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* Set while the profile runs, which may itself start a daemon. */
#define READING "PVMD_READS_PROFILE"

/* Prints each variable with a NUL behind it, and one more NUL at the end. */
static const char script[] = "export " READING "=1; . \"$HOME/.pvmprofile\" </dev/null >&2; "
                             "unset " READING "; /usr/bin/env -0 && printf '\\0'";

/* A line that gives a variable the value that it had leaves no other trace. */
static bool is_assigned(const char *profile, const char *name)
{
    char line[1024];
    bool is_found = false;
    FILE *file = fopen(profile, "r");
    while (file && !is_found && fgets(line, sizeof(line), file)) {
        line[strcspn(line, "#")] = '\0';
        for (const char *at = line; !is_found && *at && (at = strstr(at, name)); at++)
            is_found = at[strlen(name)] == '=' && (at == line || isspace((unsigned char)at[-1]));
    }
    if (file)
        fclose(file);
    return is_found;
}

/* Lets workers put the profile's values before those of their client. */
static void tell_tasks(const char *name, const char *before, const char *value)
{
    const char *earlier = getenv(ENVIRONMENT_PROFILE_NAMES);
    struct strbuf text = {0};
    strbuf_addf(&text, "%s%s%s", earlier ? earlier : "", earlier ? " " : "", name);
    setenv(ENVIRONMENT_PROFILE_NAMES, strbuf_text(&text), 1);
    strbuf_fini(&text);
    if (!str_equal(name, "PATH"))
        return;
    const char *old = before ? strstr(value, before) : NULL;
    strbuf_add(&text, value, old ? (size_t)(old - value) - (old > value) : strlen(value));
    setenv(ENVIRONMENT_PROFILE_PATH, strbuf_text(&text), 1);
    strbuf_fini(&text);
}

static void take_variable(const char *profile, char *name)
{
    char *value = strchr(name, '=');
    if (!value)
        return;
    *value++ = '\0';
    const char *before = getenv(name);
    const bool is_same = before && str_equal(before, value);
    if (str_equal(name, "PWD") || (is_same && !is_assigned(profile, name)))
        return;
    tell_tasks(name, before, value);
    if (is_same)
        return;
    if (str_equal(name, "PVM_TMP") || str_equal(name, "PVM_VMID"))
        fprintf(stderr, "pvmd: %s: %s=%s is not used, because programs would not find this pvmd; "
                        "move that line to your shell's start-up file\n", profile, name, value);
    else
        setenv(name, value, 1);
}

/* Returns true if the shell ran the whole script. */
static bool take_variables(const char *profile)
{
    const char *const argv[] = {"/bin/sh", "-c", script, NULL};
    struct strbuf output = {0};
    size_t at = 0;
    capture_run(&(struct capture){.argv = (char *const *)argv, .output = &output});
    while (at < output.length && output.text[at]) {
        char *variable = output.text + at;
        at += strlen(variable) + 1;
        if (at <= output.length)
            take_variable(profile, variable);
    }
    const bool is_whole = at < output.length;
    strbuf_fini(&output);
    return is_whole;
}

/* Warns about PVM_ARCH only if programs exist under that name and not under ours. */
static void check_arch(const char *home)
{
    char theirs[PATH_MAX], ours[PATH_MAX];
    const char *arch = settings_text(SETTING_PVM_ARCH);
    if (!arch || !*arch)
        return;
    str_format(theirs, sizeof(theirs), "%s/pvm3/bin/%s", home, arch);
    str_format(ours, sizeof(ours), "%s/pvm3/bin/%s", home, arch_name());
    if (access(theirs, F_OK) == 0 && access(ours, F_OK) != 0)
        fprintf(stderr, "pvmd: PVM_ARCH=%s is not used: programs are looked for in %s; move them "
                        "there, and write PVM_ARCH=%s in your shell's start-up file\n",
                arch, ours, arch_name());
}

void profile_read(void)
{
    char profile[PATH_MAX];
    const char *home = getenv("HOME");
    unsetenv(ENVIRONMENT_PROFILE_NAMES);
    unsetenv(ENVIRONMENT_PROFILE_PATH);
    if (!home || getenv(READING))
        return;
    str_format(profile, sizeof(profile), "%s/.pvmprofile", home);
    if (access(profile, F_OK) == 0 && !take_variables(profile))
        fprintf(stderr, "pvmd: %s is not used: sh did not finish it; try it with `sh -x`\n",
                profile);
    check_arch(home);
}
