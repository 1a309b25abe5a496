/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Numbered messages to a task on another host and back, step by step as stdin says.
 *
 *   echoes HOST direct|busy|daemons
 *
 * "busy" is "direct" with a task that makes no call for a second after its invitation.
 * Prints "ready", with a direct route also the two ports of a connection. Then each line
 * "COUNT BYTES" sends messages, "take" waits for all their echoes, and "end" lets the other task
 * leave and waits for the notice. Each is answered with "ok".
 */
#include <pvm3.h>

#include <netinet/in.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

enum { DATA = 1, END, BYTES_MAX = 1 << 20 };

static int other, sent, taken;

static void need(int is_true, const char *what)
{
    if (is_true)
        return;
    printf("failed: %s\n", what);
    exit(1);
}

static void echo(void)
{
    int buffer, tag;
    while ((buffer = pvm_recv(other, -1)) > 0 && pvm_bufinfo(buffer, NULL, &tag, NULL) == 0 &&
           tag == DATA) {
        pvm_setsbuf(buffer);
        pvm_send(other, DATA);
        pvm_freebuf(buffer);
    }
}

static void send_some(int count, int length)
{
    static char bytes[BYTES_MAX];
    for (; count > 0; count--, sent++) {
        pvm_initsend(PvmDataRaw);
        pvm_pkint(&sent, 1, 1);
        pvm_pkbyte(bytes, length, 1);
        need(pvm_send(other, DATA) == 0, "send");
    }
}

static void take_all(void)
{
    for (int number; taken < sent; taken++)
        need(pvm_recv(other, DATA) > 0 && pvm_upkint(&number, 1, 1) == 0 && number == taken,
             "each echo once and in order");
}

static void end_other(void)
{
    pvm_notify(PvmTaskExit, END, 1, &other);
    pvm_initsend(PvmDataRaw);
    pvm_send(other, END);
    need(pvm_recv(-1, END) > 0, "the notice");
}

static void await_route(void)
{
    struct sockaddr_in6 near, far; /* the port lies at the same place in both families */
    socklen_t length = sizeof(near);
    int *fds;
    while (pvm_getfds(&fds) < 2) {
        send_some(1, 0);
        take_all();
    }
    need(getsockname(fds[1], (struct sockaddr *)&near, &length) == 0 &&
             getpeername(fds[1], (struct sockaddr *)&far, &length) == 0,
         "a connection");
    printf("%d %d ", ntohs(near.sin6_port), ntohs(far.sin6_port));
}

int main(int argc, char **argv)
{
    char line[64];
    int count, length;
    setvbuf(stdout, NULL, _IOLBF, 0);
    if ((other = pvm_parent()) > 0) {
        echo();
        return pvm_exit();
    }
    need(argc == 3 && pvm_spawn(argv[0], NULL, PvmTaskHost, argv[1], 1, &other) == 1, "spawn");
    const int is_direct = strcmp(argv[2], "daemons") != 0;
    pvm_setopt(PvmRoute, is_direct ? PvmRouteDirect : PvmDontRoute);
    if (strcmp(argv[2], "busy") == 0) {
        send_some(1, 0);
        sleep(1);
    }
    if (is_direct)
        await_route();
    for (puts("ready"); fgets(line, sizeof(line), stdin); puts("ok")) {
        if (sscanf(line, "%d %d", &count, &length) == 2 && length <= BYTES_MAX)
            send_some(count, length);
        else if (strcmp(line, "take\n") == 0)
            take_all();
        else
            end_other();
    }
    return pvm_exit();
}
