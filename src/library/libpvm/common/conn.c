/* SPDX-License-Identifier: BSD-3-Clause */
/* Keeps the socket to the daemon, and writes to it. */
#include "libpvm/common/conn.h"

#include "libpvm/common/row.h"

#include "pvm3.h"

#include <unistd.h>

enum { SEND_PIECES = 64 };

struct daemon_conn task_conn;

int conn_descriptor(void)
{
    return task_conn.xport ? xport_descriptor(task_conn.xport) : -1;
}

void conn_open(struct xport *xport)
{
    task_conn.xport = xport;
    route_set_open(ROUTE_DAEMON, true);
}

void conn_close(void)
{
    if (task_conn.has_held)
        frame_drop(&task_conn.held);
    task_conn = (struct daemon_conn){0};
}

void conn_forked(void)
{
    if (task_conn.xport)
        close(conn_descriptor());
    task_conn = (struct daemon_conn){0};
}

int conn_write(void)
{
    struct client *client = routes.client;
    while (!client_out_is_empty(client)) {
        struct client_piece pieces[SEND_PIECES];
        size_t sent;
        const size_t count = client_out_pieces(client, pieces, SEND_PIECES);
        const enum xport_result result = xport_send(task_conn.xport, pieces, count, &sent);
        if (result == XPORT_AGAIN)
            return 0;
        if (result != XPORT_OK)
            return PvmSysErr;
        client_out_sent(client, sent);
    }
    return 0;
}
