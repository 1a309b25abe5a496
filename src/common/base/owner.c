/* SPDX-License-Identifier: BSD-3-Clause */
/* Reads the variables that number the tasks of an owner. */
#include "base/owner.h"

#include "base/setting.h"
#include "base/str.h"

bool owner_is_one_of_several(char *(*variable)(const char *name))
{
    int64_t count;
    const char *text = variable(setting_name(SETTING_PVM_COUNT));
    return variable(setting_name(SETTING_PVMEPID)) && text && str_to_i64(text, &count) == 0 &&
           count > 1;
}
