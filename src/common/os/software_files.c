/* SPDX-License-Identifier: BSD-3-Clause */
/* Looks only at her own paths, since the callers have different values of PATH. */
#include "os/software_files.h"

#include "system/file.h"

bool software_may_be_taken(const struct software_offer *offer, const char *option)
{
    const enum software_choice choice = software_choose(offer, option);
    const char *environment = software_word(offer, SOFTWARE_ENVIRONMENT_ROOT);
    if (choice != SOFTWARE_AUTOMATIC)
        return choice == SOFTWARE_MINE;
    SOFTWARE_EACH(command, offer, SOFTWARE_COMMAND)
    {
        if (!file_is_executable(command))
            return true;
    }
    return *environment && !file_exists_in(environment, "bin");
}
