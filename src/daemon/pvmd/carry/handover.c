/* SPDX-License-Identifier: BSD-3-Clause */
/* Hands a login over to a running daemon. */
#include "pvmd/carry/handover.h"

#include "carry/record.h"
#include "os/dir.h"
#include "os/fds.h"
#include "os/unixsock.h"
#include "pvmd/state/daemonize.h"
#include "settings/settings.h"

#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <unistd.h>

static int fail(const char *word)
{
    printf("\n%s\n", word);
    return 1;
}

/* Reads no further, since the rest is for the daemon. */
static int read_greeting(char line[CARRY_GREETING_BYTES], struct greeting *greeting)
{
    for (size_t length = 0; length < CARRY_GREETING_BYTES;) {
        struct pollfd input = {.fd = STDIN_FILENO, .events = POLLIN};
        poll(&input, 1, -1);
        const ssize_t got = read(STDIN_FILENO, line + length, CARRY_GREETING_BYTES - length);
        if (got == 0 || (got < 0 && !fd_may_retry(errno)))
            return -1;
        length += got > 0 ? (size_t)got : 0;
    }
    return greeting_read(line, greeting);
}

static int connect_to(const uint8_t *key)
{
    char name[DIR_CARRY_BYTES], path[DIR_PATH_BYTES_MAX];
    dir_carry_name(key, name);
    if (!dir_find_carry(settings_text(SETTING_PVM_TMP), name, path))
        return -1;
    return unixsock_connect(path);
}

int handover_main(void)
{
    char line[CARRY_GREETING_BYTES];
    struct greeting greeting;
    if (read_greeting(line, &greeting) < 0)
        return fail(CARRY_NO_GREETING);
    const struct fds login = {.count = 2, .items = {STDIN_FILENO, STDOUT_FILENO}};
    struct iovec part = {line, sizeof(line)};
    struct msghdr message = {.msg_iov = &part, .msg_iovlen = 1};
    const int fd = connect_to(greeting.called);
    if (fd < 0 || fds_send(fd, &message, &login) != (ssize_t)sizeof(line))
        return fail(CARRY_NO_DAEMON);
    /* A stopped daemon closes nothing, so a hang-up of the login ends the wait too. */
    struct pollfd polled[2] = {{.fd = fd, .events = POLLIN},
                               {.fd = STDOUT_FILENO, .events = POLLHUP}};
    while (poll(polled, 2, -1) < 0 && errno == EINTR)
        continue;
    if (!polled[0].revents)
        daemonize_await_input();
    return 0;
}
