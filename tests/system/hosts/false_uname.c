/* SPDX-License-Identifier: BSD-3-Clause */
/* For LD_PRELOAD: uname() says that this is FreeBSD on amd64. */
#include <sys/utsname.h>

int uname(struct utsname *name)
{
    *name = (struct utsname){.sysname = "FreeBSD", .nodename = "false", .machine = "amd64"};
    return 0;
}
