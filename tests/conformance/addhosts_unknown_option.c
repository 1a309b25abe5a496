/* SPDX-License-Identifier: BSD-3-Clause
 *
 * covers: API-10
 * A host with an unknown option is refused. This is no part of addhosts_codes.c, because the
 * original may fail a request that closely follows another.
 */
#include "conf.h"

static void run(void)
{
    char *bad[] = {"no-such-host.invalid xx=1"};
    int info = 5;
    CODE(pvm_addhosts(bad, 1, &info));
    printf("%s\n", conf_name(info));
}

CONF_MAIN(run)
