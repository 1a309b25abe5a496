/* SPDX-License-Identifier: BSD-3-Clause */
/* The name of a virtual machine in the file system. Library, console and daemon must agree on it.
 *
 * It is PVM_VMID, or "default". Inside a Slurm job the job is appended, as in "default.job-12", so
 * that two jobs of one user never share a machine. A requeued job has "default.job-12-1". */
#ifndef BASE_VMNAME_H
#define BASE_VMNAME_H

#include <stdbool.h>
#include <stddef.h>

enum { VM_NAME_BYTES = 96, VM_NAME_BASE_BYTES_MAX = 64 };

/* A variable beside PVMSOCK: that daemon runs outside of all jobs. Its name alone cannot tell,
 * because the oldest daemons put no job into theirs. */
#define VM_NO_JOB "PVMNOJOB"

/* Writes the name. |vmid| may be NULL or ""; if it names a job already, the caller's own job
 * replaces that one. |variable| is getenv(). */
void vm_name(char name[VM_NAME_BYTES], const char *vmid, char *(*variable)(const char *name));
/* Returns the length of |name| without its job. */
size_t vm_name_base_length(const char *name);
/* True for letters, digits, '.', '_' and '-' that do not start with a dot and, without the job, are
 * at most VM_NAME_BASE_BYTES_MAX. */
bool vm_name_is_valid(const char *name);
/* True if the caller runs in a Slurm job, and has |socket|, its PVMSOCK, from a submitter outside
 * of that job. |socket| may be NULL. */
bool vm_is_of_other_job(const char *socket, char *(*variable)(const char *name));

#endif
