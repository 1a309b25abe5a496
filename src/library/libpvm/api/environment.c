/* SPDX-License-Identifier: BSD-3-Clause */
/* Exports base/environment.h and the settings for the Python package and libgpvm3 alone. */
#include "base/environment.h"
#include "libpvm/private.h"
#include "settings/settings.h"

#include <stdatomic.h>
#include <string.h>

extern char **environ;

long pvmi_merge_environment(char *merged, size_t size_bytes, const char *const *brought,
                            int is_same_computer)
{
    struct strbuf text = {0};
    environment_merge(&text, brought, (const char *const *)environ,
                      is_same_computer ? ENVIRONMENT_SAME_COMPUTER : 0);
    const long length = text.failed ? -1 : (long)text.length;
    if (length > 0 && text.length <= size_bytes)
        memcpy(merged, text.text, text.length);
    strbuf_fini(&text);
    return length;
}

long pvmi_setting(const char *name, char *text, size_t size_bytes)
{
    const enum setting setting = setting_find(name, strlen(name));
    if (setting == SETTING_COUNT)
        return -1;
    struct setting_value value = settings_get(setting);
    const char *spelling = value.is_open ? "" : setting_text(setting, &value);
    if (size_bytes)
        str_copy(text, size_bytes, spelling);
    return (long)strlen(spelling);
}

enum pvmi_reduce_way pvmi_group_reduce_way(void)
{
    static atomic_int way;
    if (!way) {
        const struct setting_value value = settings_get(SETTING_PVM_REDUCE);
        way = value.is_open ? PVMI_REDUCE_UNSET : PVMI_REDUCE_FLAT + (int)value.number;
    }
    return (enum pvmi_reduce_way)way;
}
