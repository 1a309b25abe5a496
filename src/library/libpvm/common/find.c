/* SPDX-License-Identifier: BSD-3-Clause */
/* Computes the paths of the daemon's socket. */
#include "libpvm/common/find.h"

#include "base/environment.h"
#include "base/str.h"
#include "base/vmname.h"
#include "settings/settings.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

extern char **environ;

const char *find_tmp(void)
{
    const char *tmp = settings_text(SETTING_PVM_TMP);
    return tmp ? tmp : "/tmp";
}

/* Only a directory that this user alone can access is trusted. */
static int check_directory(const char *path, struct find *find)
{
    struct stat status;
    if (lstat(path, &status) < 0) {
        find->is_absent = errno == ENOENT;
        str_format(find->error, sizeof(find->error), "%s: %s", path, strerror(errno));
        return -1;
    }
    const char *wrong = NULL;
    if (!S_ISDIR(status.st_mode))
        wrong = "is not a directory";
    else if (status.st_uid != geteuid())
        wrong = "belongs to another user";
    else if (status.st_mode & 077)
        wrong = "is open to other users";
    if (wrong)
        str_format(find->error, sizeof(find->error), "%s %s", path, wrong);
    return wrong ? -1 : 0;
}

static void add_path(struct find *find, const char *directory, const char *host)
{
    char *path = find->paths[find->count];
    if (str_format(path, FIND_PATH_BYTES, "%s/%s/sock", directory, host) < FIND_PATH_BYTES - 1)
        find->count++;
}

/* True for the variables of a task, but not for those that a user sets. */
static bool is_of_submitter(const char *variable)
{
    static const char *const kept[] = {
        "PVM_TMP=", "PVM_VMID=", "PVM_NODE_TASKS=", "PVM_ARCH=", "PWD=", VM_NO_JOB "=", NULL};
    return !str_has_any_prefix(variable, kept) && environment_is_of_task(variable);
}

void find_forget_submitter(void)
{
    char name[64];
    if (!vm_is_of_other_job(settings_text(SETTING_PVMSOCK), getenv))
        return;
    /* Backwards, because unsetenv() moves the later ones. */
    for (size_t i = str_list_length((const char *const *)environ); i-- > 0;) {
        if (!environ[i] || !is_of_submitter(environ[i]))
            continue;
        str_format(name, sizeof(name), "%.*s", (int)strcspn(environ[i], "="), environ[i]);
        unsetenv(name);
    }
}

int find_set_daemon(const char *socket)
{
    if (!getenv("SLURM_JOB_ID") && setenv(VM_NO_JOB, "1", 1) < 0)
        return -1;
    return setenv("PVMSOCK", socket, 1);
}

void find_daemon(struct find *find)
{
    memset(find, 0, sizeof(*find));
    find_forget_submitter();
    const char *given = settings_text(SETTING_PVMSOCK);
    if (given && *given) {
        if (str_copy(find->paths[0], FIND_PATH_BYTES, given) == 0)
            find->count = 1;
        else
            str_format(find->error, sizeof(find->error), "PVMSOCK is too long");
        return;
    }
    char directory[FIND_PATH_BYTES], host[256], machine[VM_NAME_BYTES];
    vm_name(machine, settings_text(SETTING_PVM_VMID), getenv);
    const size_t length = str_format(directory, sizeof(directory), "%s/pvm-%lu", find_tmp(),
                                     (unsigned long)geteuid());
    if (check_directory(directory, find) < 0)
        return;
    str_format(directory + length, sizeof(directory) - length, "/%s", machine);
    if (check_directory(directory, find) < 0)
        return;
    if (gethostname(host, sizeof(host)) == 0) {
        host[sizeof(host) - 1] = '\0';
        add_path(find, directory, host);
    }
    add_path(find, directory, "here");
}

bool find_is_first_to_tell(const char *subject)
{
    struct find find;
    char path[FIND_PATH_BYTES + 32];
    find_daemon(&find);
    for (size_t i = 0; i < find.count; i++) {
        const char *sock = find.paths[i], *slash = strrchr(sock, '/');
        if (!slash || access(sock, F_OK) < 0)
            continue;
        str_format(path, sizeof(path), "%.*s/told-%s", (int)(slash - sock), sock, subject);
        return symlink(".", path) == 0 || errno != EEXIST;
    }
    return true;
}
