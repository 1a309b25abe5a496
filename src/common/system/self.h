/* SPDX-License-Identifier: BSD-3-Clause */
/* This process: where its code came from, its name, its threads, and the boot of its computer.
 * posix/ knows only the first. */
#ifndef SYSTEM_SELF_H
#define SYSTEM_SELF_H

#include <stdbool.h>
#include <stddef.h>

/* Writes the absolute path of the running program; or "", and returns false. In a shared library
 * posix/ writes the path of that. */
bool self_program(char *path, size_t size_bytes);
/* The path by which the library or program with |address| was loaded, or NULL. */
const char *self_library(const void *address);
/* As getenv(), but NULL in a program that has more rights than its caller. */
const char *self_trusted_variable(const char *name);
/* Sets the name that `ps` and `top` show. */
void self_set_name(const char *name);
/* The number of its threads, or 0 if that is unknown. */
unsigned self_thread_count(void);
/* Writes the beginning of a random text that the computer drew when it booted, or "". */
void self_boot_id(char *text, size_t size_bytes);

#endif
