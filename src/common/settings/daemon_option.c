/* SPDX-License-Identifier: BSD-3-Clause */
/* The table of the daemon's options. */
#include "settings/daemon_option.h"

#include "base/check.h"
#include "base/str.h"

static const struct daemon_option options[] = {
    {"--slurm", "size", SETTING_PVM_SIZE, "slurm"},
    {"-sz", "size", SETTING_PVM_SIZE, NULL},
    {"-pn", "partition", SETTING_PVM_PARTITION, NULL},
    {"-pool", "pool", SETTING_PVM_POOL, NULL},
    {"-policy", "policy", SETTING_PVM_POLICY, NULL},
    {"-n", "host", SETTING_COUNT, NULL},
    {"-v", "vmid", SETTING_PVM_VMID, NULL},
    {"-e", "seal", SETTING_PVM_SEAL, NULL},
    {"-P", "ports", SETTING_PVM_PORTS, NULL},
    {"-a", "dead_after", SETTING_PVM_DEAD_AFTER, NULL},
    {"-d", "debug", SETTING_PVMDDEBUG, NULL},
};

const struct daemon_option *daemon_option_find(const char *word)
{
    for (const struct daemon_option *at = options; at < options + ARRAY_LEN(options); at++)
        if (at->word[2] ? str_equal(word, at->word) : str_has_prefix(word, at->word))
            return at;
    return NULL;
}
