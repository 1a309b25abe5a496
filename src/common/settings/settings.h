/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Reads the variables of base/settings.def from the environment, for the library and all programs.
 * No other code calls getenv() for them (tools/check-settings.py).
 *
 * Nothing is cached, because a program may set a variable between two calls. All functions may be
 * called from any thread.
 */
#ifndef SETTINGS_SETTINGS_H
#define SETTINGS_SETTINGS_H

#include "base/setting.h"

/* Returns the variable unchecked, or NULL if it is not set. A user's empty one is not set. */
const char *settings_text(enum setting setting);

/* Returns the value in force. A bad one is named on stderr, once in each process. */
struct setting_value settings_get(enum setting setting);
bool settings_is_on(enum setting setting);
/* The value of a whole number, or |otherwise| if it is not set. */
int settings_number_or(enum setting setting, int otherwise);
/* As settings_get(), for a |text| from another environment. */
struct setting_value settings_take(enum setting setting, const char *text);

/* For a reader that does not go on with a bad value. Parses the |text| of an |option| that stands
 * for the variable, or with two NULLs the variable. Returns 0, or -1 and a complaint. */
int settings_require(enum setting setting, const char *option, const char *text,
                     struct setting_value *value, char complaint[SETTING_COMPLAINT_BYTES]);

#endif
