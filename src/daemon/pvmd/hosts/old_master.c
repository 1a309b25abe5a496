/* SPDX-License-Identifier: BSD-3-Clause */
/* Infers the protocol of an old master from its program or from the options that it passed. */
#include "pvmd/hosts/old_master.h"

#include "base/str.h"
#include "settings/settings.h"
#include "system/capture.h"
#include "system/proctable.h"

#include <limits.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* The default of -a in protocol 4; protocol 3 had 5 s. */
#define DEAD_AFTER_OF_4_NS UINT64_C(20000000000)

/* Also true for a file that an upgrade has replaced. */
static bool is_other_pvmd(const char *exe)
{
    char path[PATH_MAX] = "", own_exe[PROCTABLE_PATH_BYTES];
    struct stat own, other;
    if (readlink(exe, path, sizeof(path) - 1) < 0 || stat(exe, &other) < 0 ||
        !proctable_program(getpid(), own_exe) || stat(own_exe, &own) < 0)
        return false;
    const char *name = strrchr(path, '/');
    return name && str_has_prefix(name, "/pvmd") &&
           (own.st_ino != other.st_ino || own.st_dev != other.st_dev);
}

/* The parent of a local host is its master. 0 for any other host, or for a later master. */
static uint32_t protocol_of_parent(void)
{
    char exe[PROCTABLE_PATH_BYTES], option[] = "-t";
    struct strbuf output = {0};
    if (proctable_program(getppid(), exe) && is_other_pvmd(exe))
        capture_run(&(struct capture){.argv = (char *[]){exe, option, NULL}, .output = &output});
    const char *banner = strbuf_text(&output);
    const uint32_t protocol =
        strstr(banner, "protocol 3 ") ? 3 : strstr(banner, "protocol 4 ") ? 4 : 0;
    strbuf_fini(&output);
    return protocol;
}

uint32_t old_master_protocol(const struct config *config)
{
    const struct setting_value given = settings_get(SETTING_PVM_MASTER_PROTOCOL);
    if (given.is_set)
        return 3 + (uint32_t)given.number;
    const uint32_t of_parent = protocol_of_parent();
    if (of_parent)
        return of_parent;
    return config->dead_after_ns == DEAD_AFTER_OF_4_NS || config->ports_text ? 4 : 3;
}

/* 0.1 ms in 20 s is far below the drift of clocks that leases allow for. */
double old_master_dead_after_s(const struct config *config)
{
    const double seconds = (double)config->dead_after_ns / 1e9;
    return config->dead_after_ns == DEAD_AFTER_OF_4_NS ? seconds + 1e-4 : seconds;
}
