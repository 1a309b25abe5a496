/* SPDX-License-Identifier: BSD-3-Clause */
/* Error codes: the predefined classes, and the classes and codes that the program adds. */
#ifndef RUNTIME_ERROR_CODES_H
#define RUNTIME_ERROR_CODES_H

/* These return -1 and NULL if there is no such code. */
int error_code_class(int code);
const char *error_code_text(int code);
/* The highest class. */
int error_last_class(void);

/* These return an error class. A |class| of -1 makes the new code a class itself. */
int error_code_add(int class, int *code);
int error_code_set_text(int code, const char *text);

#endif
