/* SPDX-License-Identifier: BSD-3-Clause */
/* The name of a virtual machine in the file system. Library, console and daemon must agree on it.
 *
 * It is PVM_VMID, or "default". Inside a Slurm job the job is appended, as in "default.job-12", so
 * that two jobs of one user never share a machine. A requeued job has "default.job-12-1". */
#ifndef BASE_VMNAME_H
#define BASE_VMNAME_H

#include <stddef.h>

enum { VM_NAME_BYTES = 96 };

/* Writes the name. |vmid| may be NULL or ""; if it names a job already, the caller's own job
 * replaces that one. |variable| is getenv(). */
void vm_name(char name[VM_NAME_BYTES], const char *vmid, char *(*variable)(const char *name));
/* Returns the length of |name| without its job. */
size_t vm_name_base_length(const char *name);

#endif
