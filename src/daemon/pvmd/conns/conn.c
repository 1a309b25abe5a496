/* SPDX-License-Identifier: BSD-3-Clause */
/* Schedules and ends a connection. */
#include "pvmd/conns/conn.h"

#include "base/str.h"

void conn_make_ready(void *context)
{
    struct conn *conn = context;
    if (list_is_empty(&conn->ready))
        list_push_back(&conn->daemon->ready_conns, &conn->ready);
}

void conn_lost(struct conn *conn, const char *why)
{
    if (conn->has_ended)
        return;
    conn->has_ended = true;
    str_copy(conn->why, sizeof(conn->why), why);
    conn_make_ready(conn);
}
