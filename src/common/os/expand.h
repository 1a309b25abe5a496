/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * $NAME and ${NAME} in the ep=, wd= and bx= options of a host (item HF-5).
 */
#ifndef OS_EXPAND_H
#define OS_EXPAND_H

/* Returns a copy of |text| with known variables expanded and unknown ones left as they are, or NULL
 * if out of memory. Free it with mem_free(). |lookup| behaves like getenv(). */
char *expand_variables(const char *text, char *(*lookup)(const char *name));

#endif
