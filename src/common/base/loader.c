/* SPDX-License-Identifier: BSD-3-Clause */
/* Tables of the loaders' words and of libraries. A loader does not translate its messages. */
#include "base/loader.h"

#include "base/each.h"
#include "base/str.h"

#include <string.h>

/* The three modules for NSS read the host's files, and use private functions of their libc. */
const struct libc_part libc_parts[LIBC_PARTS] = {{"libc.so.6", true},
                                                 {"libm.so.6", true},
                                                 {"libpthread.so.0", true},
                                                 {"libdl.so.2", true},
                                                 {"librt.so.1", true},
                                                 {"libutil.so.1", true},
                                                 {"libresolv.so.2", true},
                                                 {"libanl.so.1", true},
                                                 {"libmvec.so.1", false},
                                                 {"libnsl.so.1", false},
                                                 {"libBrokenLocale.so.1", false},
                                                 {"libthread_db.so.1", false},
                                                 {"libnss_files.so.2", false},
                                                 {"libnss_dns.so.2", false},
                                                 {"libnss_compat.so.2", false}};

bool loader_is_of_libc(const char *name)
{
    ARRAY_EACH(part, libc_parts, LIBC_PARTS)
        if (str_equal(part->name, name))
            return true;
    return false;
}

bool loader_stays_on_host(const char *name)
{
    static const char *const of_gpus[] = {
        "libcuda.",       "libnvidia-", "libnvcuvid.", "libnvoptix.", "libGLX_", "libEGL_",
        "libhsa-runtime", "libhsakmt.", "libdrm_",     "libze_intel", NULL};
    static const char *const of_networks[] = {
        "libibverbs.", "libibumad.", "librdmacm.", "libmlx4",        "libmlx5",
        "libefa.",     "libpsm2.",   "libpsm_",    "libinfinipath.", "libcxi.",
        "libugni.",    "libxpmem.",  NULL};
    static const char *const of_accounts[] = {"libnss_", "libsss_", NULL};
    return str_has_any_prefix(name, of_gpus) || str_has_any_prefix(name, of_networks) ||
           str_has_any_prefix(name, of_accounts);
}

static bool names_driver(const char *line)
{
    for (const char *at = line; (at = strstr(at, "lib")); at++)
        if (loader_stays_on_host(at))
            return true;
    return false;
}

enum loader_verdict loader_judge(const char *line)
{
    static const struct {
        const char *words;
        enum loader_verdict verdict;
    } complaints[] = {{"FATAL: kernel too old", LOADER_KERNEL_TOO_OLD},
                      {"ISA level is lower than required", LOADER_LACKS_INSTRUCTION},
                      {"glibc error: CPU ", LOADER_LACKS_INSTRUCTION},
                      {"Illegal instruction", LOADER_LACKS_INSTRUCTION},
                      {"Exec format error", LOADER_OTHER_PROCESSOR},
                      {": version `GLIBC_", LOADER_LACKS_LIBC},
                      {"' not found (required by ", LOADER_LACKS_LIBRARY},
                      {" => not found", LOADER_LACKS_LIBRARY},
                      {"error while loading shared libraries: ", LOADER_LACKS_LIBRARY},
                      {": cannot open shared object file", LOADER_LACKS_LIBRARY},
                      {"Error loading shared library ", LOADER_LACKS_LIBRARY},
                      {"Error relocating ", LOADER_LACKS_LIBRARY},
                      {"undefined symbol: ", LOADER_LACKS_SYMBOL}};
    for (size_t i = 0; i < ARRAY_LEN(complaints); i++) {
        const enum loader_verdict verdict = complaints[i].verdict;
        if (strstr(line, complaints[i].words) && !strstr(line, "weak version"))
            return verdict == LOADER_LACKS_LIBRARY && names_driver(line) ? LOADER_LACKS_DRIVER
                                                                         : verdict;
    }
    return LOADER_ACCEPTS;
}

const char *loader_explain(enum loader_verdict verdict)
{
    static const char *const texts[] = {
        [LOADER_ACCEPTS] = "",
        [LOADER_LACKS_SYMBOL] = "a library of the host lacks a function; link with -Wl,-z,now, so "
                                "that PVM sees that and sends yours, or update it there",
        [LOADER_LACKS_LIBRARY] =
            "a library is missing on the host; install it there, or link statically",
        [LOADER_LACKS_LIBC] = "the host has an older or another C library; compile the program "
                              "there, or link it statically",
        [LOADER_LACKS_DRIVER] = "the host lacks a driver, and drivers are not sent; install it "
                                "there, or leave that host out",
        [LOADER_LACKS_INSTRUCTION] = "the host's processor lacks an instruction set; compile "
                                     "without -march=native, or on that host",
        [LOADER_KERNEL_TOO_OLD] = "the host's kernel is too old for your C library; compile on "
                                  "that host, or update its kernel",
        [LOADER_OTHER_PROCESSOR] = "the host has another kind of processor; compile on that host"};
    return texts[verdict];
}
