/* SPDX-License-Identifier: BSD-3-Clause */
/* Reads settings from the environment, and warns of bad values. */
#include "settings/settings.h"

#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>

const char *settings_text(enum setting setting)
{
    const char *text = getenv(setting_name(setting));
    return text && (*text || setting_has(setting, SETTING_GIVEN | SETTING_EMPTY_IS_ON)) ? text
                                                                                        : NULL;
}

static void warn_once(enum setting setting, const char *text)
{
    static atomic_bool has_warned[SETTING_COUNT];
    char warning[SETTING_COMPLAINT_BYTES];
    if (atomic_exchange(&has_warned[setting], true))
        return;
    setting_warn(setting, text, warning);
    fprintf(stderr, "pvm: %s\n", warning);
}

struct setting_value settings_take(enum setting setting, const char *text)
{
    const struct setting_value value = setting_parse(setting, text);
    if (value.is_bad)
        warn_once(setting, text);
    return value;
}

struct setting_value settings_get(enum setting setting)
{
    return settings_take(setting, settings_text(setting));
}

bool settings_is_on(enum setting setting)
{
    return settings_get(setting).number != 0;
}

int settings_require(enum setting setting, const char *option, const char *text,
                     struct setting_value *value, char complaint[SETTING_COMPLAINT_BYTES])
{
    text = option ? text : settings_text(setting);
    *value = setting_parse(setting, text);
    if (!value->is_bad && (value->is_set || !option))
        return 0;
    setting_complain(setting, option, text, complaint);
    return -1;
}

int settings_number_or(enum setting setting, int otherwise)
{
    const struct setting_value value = settings_get(setting);
    return value.is_set ? (int)value.number : otherwise;
}
