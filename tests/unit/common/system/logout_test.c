/* SPDX-License-Identifier: BSD-3-Clause */
/* Which settings of systemd-logind end a daemon at logout. */
#include "system/logout.h"

#include "tap.h"
#include "until.h"

#include <sys/stat.h>

static char *root;

static void put(const char *name, const char *text)
{
    char path[256];
    snprintf(path, sizeof(path), "%s/%s", root, name);
    for (char *slash = path + strlen(root); (slash = strchr(slash + 1, '/'));) {
        *slash = '\0';
        mkdir(path, 0700);
        *slash = '/';
    }
    FILE *file = fopen(path, "w");
    if (!file || fputs(text, file) < 0 || fclose(file) != 0)
        abort();
}

static bool ends_with(const char *name, const char *text)
{
    put(name, text);
    return logout_ends_processes(root, "ann");
}

static void test_logind(void)
{
    static const char conf[] = "etc/systemd/logind.conf", cgroup[] = "proc/self/cgroup";
    OK(!ends_with(cgroup, "0::/user.slice/user-1000.slice/session-3.scope\n"), "no settings");
    OK(!ends_with(conf, "[Login]\n#KillUserProcesses=no\n"), "a distribution that keeps them");
    OK(ends_with(conf, "[Login]\n#KillUserProcesses=yes\n"), "one that kills by default");
    OK(!logout_ends_processes(root, "root"), "root is excluded by default");
    OK(!ends_with(conf, "KillUserProcesses=no\n#KillUserProcesses=yes\n"), "a setting wins");
    OK(!ends_with(conf, "=\n\nKillUserProcesses\nKillOnlyUsers"), "lines without values");
    OK(!ends_with(conf, "KillUserProcesses=1\nKillExcludeUsers=bo ann\n"), "an excluded user");
    OK(ends_with(conf, "KillOnlyUsers=ann\nKillOnlyUsers=bo\n"), "a listed user");
    OK(!ends_with(conf, "KillOnlyUsers=ann\nKillOnlyUsers=\n"), "a list that was emptied");
    OK(ends_with("usr/lib/systemd/logind.conf.d/5.conf", " KillUserProcesses = On"), "a drop-in");
    OK(ends_with("etc/systemd/logind.conf.d/1.conf", "KillUserProcesses=no"), "the last name wins");
    OK(!ends_with("etc/systemd/logind.conf.d/5.conf", ""), "/etc hides a file of the same name");
    OK(ends_with("run/systemd/logind.conf.d/9.conf", "KillUserProcesses=yes"), "/run counts");
    OK(!ends_with(cgroup, "0::/user.slice/user@1000.service/run-r1.scope\n"), "under systemd-run");
}

int main(void)
{
    root = private_directory();
    TEST(test_logind);
    remove_tree(root);
    return tap_done();
}
