/* SPDX-License-Identifier: BSD-3-Clause */
/* Appends the Slurm job to the name of a virtual machine. */
#include "base/vmname.h"

#include "base/str.h"

#include <string.h>

#define JOB_MARK ".job-"

static bool consists_of(const char *text, const char *characters)
{
    return text && *text && !text[strspn(text, characters)];
}

/* Returns the job in |name| with its restarts, or "". */
static const char *job_in(const char *name)
{
    const char *mark = name + vm_name_base_length(name);
    return *mark ? mark + strlen(JOB_MARK) : mark;
}

size_t vm_name_base_length(const char *name)
{
    const char *mark = strrchr(name, '.');
    const bool has_job = mark && str_has_prefix(mark, JOB_MARK) &&
                         consists_of(mark + strlen(JOB_MARK), "0123456789-");
    return has_job ? (size_t)(mark - name) : strlen(name);
}

bool vm_name_is_valid(const char *name)
{
    return consists_of(name, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-") &&
           *name != '.' && strlen(name) < VM_NAME_BYTES &&
           vm_name_base_length(name) <= VM_NAME_BASE_BYTES_MAX;
}

void vm_name(char name[VM_NAME_BYTES], const char *vmid, char *(*variable)(const char *name))
{
    const char *job = variable("SLURM_JOB_ID"), *restarts = variable("SLURM_RESTART_COUNT");
    str_copy(name, VM_NAME_BYTES, vmid && *vmid ? vmid : "default");
    if (!consists_of(job, "0123456789"))
        return;
    size_t length = vm_name_base_length(name);
    length += str_format(name + length, VM_NAME_BYTES - length, JOB_MARK "%s", job);
    if (consists_of(restarts, "0123456789") && !str_equal(restarts, "0"))
        str_format(name + length, VM_NAME_BYTES - length, "-%s", restarts);
}

/* A path ends with machine/host/socket. */
static void machine_of(const char *socket, char name[VM_NAME_BYTES])
{
    const char *slashes[3] = {NULL};
    for (const char *at = strchr(socket, '/'); at; at = strchr(at + 1, '/')) {
        slashes[0] = slashes[1];
        slashes[1] = slashes[2];
        slashes[2] = at;
    }
    *name = '\0';
    if (slashes[0])
        str_format(name, VM_NAME_BYTES, "%.*s", (int)(slashes[1] - slashes[0] - 1), slashes[0] + 1);
}

bool vm_is_of_other_job(const char *socket, char *(*variable)(const char *name))
{
    const char *ours = variable("SLURM_JOB_ID");
    char name[VM_NAME_BYTES];
    if (!socket || !consists_of(ours, "0123456789"))
        return false;
    machine_of(socket, name);
    const char *job = job_in(name);
    if (!*job)
        return variable(VM_NO_JOB) != NULL;
    return !str_has_prefix(job, ours) || strcspn(job, "-") != strlen(ours);
}
