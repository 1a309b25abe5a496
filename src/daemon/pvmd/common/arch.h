/* SPDX-License-Identifier: BSD-3-Clause */
/* This machine's PVM architecture name and data signature. The strings are static. */
#ifndef PVMD_ARCH_H
#define PVMD_ARCH_H

#include <stdint.h>

/* "LINUX64" and so on (item ENV-6). */
const char *arch_name(void);
/* The name for a host with compute nodes, and for those nodes. */
const char *arch_name_of_nodes(void);
/* Sizes and byte orders of short, int, long, float and double (item CST-15). */
uint32_t arch_signature(void);

#endif
