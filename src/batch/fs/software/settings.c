/* SPDX-License-Identifier: BSD-3-Clause */
/* pvm-fs(1) has this rule in words. */
#include "fs/software/settings.h"

#include "base/names.h"
#include "base/program.h"
#include "run/util/tree.h"
#include "system/file.h"

#include <fnmatch.h>
#include <string.h>

/* Patterns for the first name below /etc. */
static const char *const *const of_machine = NAMES(
    /* accounts */
    "passwd*", "group*", "shadow*", "gshadow*", "sub[ug]id*", "sudoers*", "pam.*", "security",
    "sssd", "krb5*", "nsswitch.conf", "ssh", "munge",
    /* the network */
    "host*", "resolv*", "network*", "NetworkManager", "netplan", "wireguard", "openvpn",
    /* the system */
    "machine-id", "localtime", "timezone", "*tab", "environment", "ld.so.preload", "systemd",
    "udev", "modprobe.d", "slurm*", "nologin", "profile*", "bash*");

bool settings_are_of_software(const char *path)
{
    char name[PATH_BYTES];
    if (!path_lies_in(path, SETTINGS_ROOT))
        return false;
    const char *rest = path + strlen(SETTINGS_ROOT);
    rest += strspn(rest, "/");
    path_format(name, "%.*s", (int)strcspn(rest, "/"), rest);
    for (const char *const *pattern = of_machine; *pattern; pattern++) {
        if (fnmatch(*pattern, name, 0) == 0)
            return false;
    }
    return true;
}

/* Her /etc lies below |top|, so a relative link out of it would not reach the host's paths. */
const char *settings_lead_link(const char *top, const char *path, const char *target,
                               char led[PATH_BYTES])
{
    char directory[PATH_BYTES], whole[PATH_BYTES];
    path_format(directory, "%.*s", (int)(program_last_name(path) - path - 1), path);
    path_reached(directory, target, whole);
    if (settings_are_of_software(whole))
        return path_format(led, "%s%s", top, whole);
    return path_lies_in(path, SETTINGS_ROOT) ? path_format(led, "%s", whole) : target;
}
