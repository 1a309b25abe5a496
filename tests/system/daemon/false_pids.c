/* SPDX-License-Identifier: BSD-3-Clause */
/* Preloaded. $FALSE_PEER says which process SO_PEERCRED names: "asker", as under gVisor, or "none",
 * as for a peer outside the pid namespace. With $FALSE_PID, getpid() returns that number. */
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

pid_t getpid(void)
{
    const char *pid = getenv("FALSE_PID");
    return (pid_t)(pid ? strtol(pid, NULL, 10) : syscall(SYS_getpid));
}

/* NOLINTNEXTLINE(readability-inconsistent-declaration-parameter-name): those are reserved */
int getsockopt(int fd, int level, int option, void *value, socklen_t *length)
{
    const char *peer = getenv("FALSE_PEER");
    const int status = (int)syscall(SYS_getsockopt, fd, level, option, value, length);
    if (status == 0 && peer && level == SOL_SOCKET && option == SO_PEERCRED)
        ((struct ucred *)value)->pid = strcmp(peer, "asker") == 0 ? getpid() : 0;
    return status;
}
