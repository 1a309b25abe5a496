/* SPDX-License-Identifier: BSD-3-Clause */
/* The daemon's settings, read once from its command line (DMN-1, DMN-2, core/tables/answer.h) and
 * environment (base/settings.def).
 *
 *   pvmd [-dMASK] [-nNAME] [-t] [hostfile]                                   a master
 *   pvmd -s|-S [-f] [-w] [-dMASK] -nNAME [-v VMID] [-e MODE] [-a SECONDS] -j ... -m ...
 *                                                                            a new host
 *   pvmd -J FILE|- [-f]                                  a new host with a token: token.h
 *
 * A new host may also get words -s:NAME=VALUE. Every release ignores those that it lacks. */
#ifndef PVMD_CONFIG_H
#define PVMD_CONFIG_H

#include "base/log.h"
#include "base/setting.h"
#include "base/vmname.h"
#include "core/tables/answer.h"
#include "link/seal.h"
#include "pvmd/state/poolconf.h"
#include "pvmd/state/token.h"

enum {
    CONFIG_SERVICES_MAX = 4
};

#define CONFIG_NO_COPY "-s:copy=0"   /* as PVM_COPY=0 */
#define CONFIG_NO_CARRY "-s:carry=0" /* as PVM_CARRY=0 */
#define CONFIG_STARTER "-s:starter=" /* and STARTER.MACHINE in hexadecimal */
#define CONFIG_ADDER "-s:adder="     /* and the master's name: pvmd/hosts/visit.h */
#define CONFIG_ALLOW_ROOT "-s:root=1" /* as PVM_ALLOW_ROOT=1 */
#define CONFIG_TWINS "-s:twins="     /* and names of hosts between blanks: core/add/identify.h */
#define CONFIG_LOGIN "-s:login="     /* and the record of this login, likewise */
#define CONFIG_SOFTWARE "-s:PVM_HOST_SOFTWARE=" /* and the value of software= */
#define CONFIG_SETUP "-U"            /* and the commands of setup= */
#define CONFIG_PYTHON "-Y"           /* and the command of python= */
#define CONFIG_LOAD "-L"             /* and the value of load= */
#define CONFIG_MEMFREE "-F"          /* and the value of memfree= */

/* The part of the command line that decides on the environment (pvmd/profile.h). */
struct config_site {
    bool has_own_login; /* a master has logged in here to start it */
    bool has_slurm;     /* slurm= */
    const char *setup;  /* NULL = none */
};

struct config {
    struct config_site site;
    const char *python, *load, *memfree; /* NULL = none */
    bool is_new_host; /* -s, -S */
    bool is_by_hand;   /* -S */
    bool is_mobile;    /* PVM_MOBILE */
    bool is_temporary; /* it founds a temporary machine: wire/holders.h */
    /* HOLDERS_STARTER, or 0; and a random number that tells this machine from others of that
     * starter. */
    uint64_t starter, starters_machine;
    bool stay;        /* -f: do not go to the background */
    bool is_held;     /* -w: exit if the starter closes our stdout before we have joined */
    bool show;        /* -t */
    uint32_t debug_mask;
    const char *twins, *login_record; /* CONFIG_TWINS and CONFIG_LOGIN, or NULL */
    const char *adder; /* CONFIG_ADDER; NULL = leave an occupant alone */
    const char *name; /* -n; NULL = the machine's own */
    const char *vmid; /* -v or PVM_VMID; NULL = none */
    char machine[VM_NAME_BYTES]; /* base/vmname.h */
    const char *hostfile_name;
    char *hostfile_text;   /* owned; NULL = none */
    const char *seal_name; /* |seal_word|; NULL = default */
    char seal_word[SETTING_WORD_BYTES];
    enum seal_mode seal;
    bool loopback_only; /* packets are not sealed, so they must stay on this machine */
    uint16_t first_port;    /* PVMNETSOCKPORT: for this daemon only; |ports| overrides it */
    struct ports ports;     /* -P, PVM_PORTS: for all daemons and, if a range, for their tasks */
    const char *ports_text; /* |ports_word|; NULL = none */
    char ports_word[SETTING_WORD_BYTES];
    uint64_t log_bytes_max;
    uint32_t tasks_max;
    const char *services[CONFIG_SERVICES_MAX]; /* to be started with the daemon (DMN-12) */
    size_t service_count;
    struct pool_settings pool;
    uint64_t majority_wait_ns; /* PVM_MAJORITY_WAIT */
    uint64_t dead_after_ns; /* -a, PVM_DEAD_AFTER: a silent host is removed within this time */
    struct join_args join;
    char *token_text; /* -J; owned, |name| and others point into it; NULL = no |token| */
    struct token token;
};

/* Fills |config|, reading the hostfile or token if one is named. Returns 0, or -1 with a message in
 * |error|. Strings not marked as owned point into argv and the environment. */
int config_read(struct config *config, int argc, char **argv, char error[CONFIG_ERROR_BYTES]);
struct config_site config_read_site(int argc, char **argv);
void config_fini(struct config *config);
enum log_level config_log_level(const struct config *config);

/* The answer to --help. */
extern const char config_help[];

#endif
