/* SPDX-License-Identifier: BSD-3-Clause */
/* The source of the libraries that exist only because programs ask the loader for their names. */

#ifdef NEEDED_SYMBOL
/* The linker drops the dependency on a library if none of its symbols is used. */
extern char NEEDED_SYMBOL;
__attribute__((used)) static const char *const reference = &NEEDED_SYMBOL;
#else
typedef int empty; /* ISO C forbids a file without a declaration */
#endif
