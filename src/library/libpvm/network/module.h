/* SPDX-License-Identifier: BSD-3-Clause */
/* Loads the modules that only some routes need. */
#ifndef LIBPVM_MODULE_H
#define LIBPVM_MODULE_H

#pragma GCC visibility push(hidden)

/* Loads the module |name| and returns its |symbol|, or NULL. */
void *module_symbol(const char *name, const char *symbol);

#pragma GCC visibility pop

#endif
