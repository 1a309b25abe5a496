/* SPDX-License-Identifier: BSD-3-Clause */
/* Assertions that stay on in release builds, and common macros. CHECK() is for bugs only: handle
 * invalid input, a full disk or a lack of memory as errors. */
#ifndef BASE_CHECK_H
#define BASE_CHECK_H

#include <stddef.h>

/* Aborts if |cond| is false. */
#define CHECK(cond) ((cond) ? (void)0 : check_failed(#cond, __FILE__, __LINE__))

/* Called once before abort(): programs set it to print; the pure layers print nothing. */
typedef void (*check_handler_f)(const char *condition, const char *file, int line);
void check_set_handler(check_handler_f handler);

[[noreturn]] void check_failed(const char *condition, const char *file, int line);

#define ARRAY_LEN(a) (sizeof(a) / sizeof((a)[0]))

/* The struct of |type| whose field |member| is at |ptr|. */
#define CONTAINER_OF(ptr, type, member) ((type *)(void *)((char *)(ptr) - offsetof(type, member)))

#define MIN_OF(a, b) ((a) < (b) ? (a) : (b))
#define MAX_OF(a, b) ((a) > (b) ? (a) : (b))

#define PRINTF_LIKE(fmt, args) __attribute__((format(printf, fmt, args)))

#endif
