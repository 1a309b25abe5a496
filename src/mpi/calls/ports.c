/* SPDX-License-Identifier: BSD-3-Clause */
/* Ports and published names. The name of a port is random, and is also that of the mailbox which
 * tells its process and its entrance. So a port of another virtual machine is never found. */
#include "base/names.h"
#include "calls/api.h"
#include "calls/arguments.h"
#include "calls/bridge.h"
#include "runtime/info.h"
#include "runtime/mailbox.h"
#include "runtime/progress.h"
#include "runtime/world.h"
#include "system/clock.h"
#include "system/rand.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

#define PORT_PREFIX "pvm.mpi.port."
#define SAME_MACHINE "run both programs as one user, on hosts of one virtual machine (`pvm add`)"

constexpr size_t PORT_NAME_BYTES = sizeof(PORT_PREFIX) + 16;
constexpr size_t SERVICE_BYTES_MAX = 1024;
constexpr size_t MAILBOX_NAME_BYTES = SERVICE_BYTES_MAX + 32;

struct port {
    struct process_name host;
    int64_t entrance;
};

/* ---- ports ---- */

static bool is_port_name(const char *name)
{
    return name && str_has_prefix(name, PORT_PREFIX) && strlen(name) == PORT_NAME_BYTES - 1;
}

static bool is_own(const struct port *port)
{
    return port->host.tid == port_tid(world.rank);
}

static int find_port(const char *name, const struct comm *comm, struct port *port)
{
    if (!is_port_name(name))
        return FAIL(MPI_ERR_PORT, "'%.100s' is not a name from PVM's MPI_Open_port()",
                    name ? name : "");
    TRY(bridge_check_launched(comm));
    if (mailbox_get(name, port, sizeof(*port)))
        return MPI_SUCCESS;
    return bridge_report(comm, FAIL(MPI_ERR_PORT, "the port is closed, or belongs to another "
                                                  "virtual machine. In that case " SAME_MACHINE));
}

int api_open_port(struct info *info, char *name)
{
    TRY(bridge_check_launched(&comm_world));
    const struct port port = {process_at(world.rank)->name, meeting_new_entrance()};
    str_format(name, PORT_NAME_BYTES, PORT_PREFIX "%016" PRIx64, rand_u64());
    mailbox_put(name, &port, sizeof(port));
    return MPI_SUCCESS;
}

int api_close_port(const char *name)
{
    if (is_port_name(name) && port_tid(world.rank) != 0 && mailbox_remove(name))
        return MPI_SUCCESS;
    return FAIL(MPI_ERR_PORT, "this process has no open port '%.100s'", name);
}

static int await_client(struct bridge *bridge, const char *name, const struct info *info)
{
    struct port port;
    TRY(find_port(name, bridge->local, &port));
    if (!is_own(&port))
        return FAIL(MPI_ERR_PORT, "another process has opened the port. Make that one the root");
    bridge->meeting = meeting_accept((int)port.entrance);
    return MPI_SUCCESS;
}

static int read_timeout(const struct info *info, struct patience *patience)
{
    const char *text = info_find(info, "timeout");
    if (!text)
        text = getenv("MPIR_CVAR_CH4_COMM_CONNECT_TIMEOUT");
    int64_t seconds = 0;
    if (text && (str_to_i64(text, &seconds) < 0 || seconds < 0 || seconds > INT32_MAX))
        return FAIL(MPI_ERR_INFO_VALUE, "the timeout of a connection needs whole seconds, not '%s'",
                    text);
    patience->until_ms = seconds > 0 ? clock_monotonic_ms() + 1000 * seconds : 0;
    return MPI_SUCCESS;
}

static int await_server(struct bridge *bridge, const char *name, const struct info *info)
{
    struct patience patience = {.mailbox = name};
    struct port port;
    TRY(read_timeout(info, &patience));
    TRY(find_port(name, bridge->local, &port));
    const int process = processes_find(port.host.tid);
    if (process != PROCESS_UNKNOWN && process_at(process)->name.stamp == port.host.stamp &&
        group_rank_of(bridge->local->group, process) != MPI_UNDEFINED)
        return FAIL(MPI_ERR_PORT, "a member of the connecting communicator has opened the port");
    if (!meeting_connect(&port.host, (int)port.entrance, &patience, &bridge->meeting))
        return FAIL(MPI_ERR_PORT,
                    "the port was closed, or the timeout has passed, before its process "
                    "accepted this call");
    return MPI_SUCCESS;
}

typedef int await_f(struct bridge *bridge, const char *name, const struct info *info);

static int join_by_port(await_f *await, const char *name, const struct info *info, int root,
                        struct comm *comm, struct comm **result)
{
    struct bridge bridge = {.local = comm, .leader = root};
    TRY(bridge_check(&bridge));
    TRY(bridge_share(&bridge, bridge_leads(&bridge) ? await(&bridge, name, info) : MPI_SUCCESS));
    return bridge_join(&bridge, result);
}

int api_comm_accept(const char *name, struct info *info, int root, struct comm *comm,
                    struct comm **result)
{
    return join_by_port(await_client, name, info, root, comm, result);
}

int api_comm_connect(const char *name, struct info *info, int root, struct comm *comm,
                     struct comm **result)
{
    return join_by_port(await_server, name, info, root, comm, result);
}

/* ---- sockets ---- */

/* The other process may need this one's messages before it comes to its own call. */
static int trade_on_socket(int fd, const char *own, char *other, size_t length)
{
    size_t sent = 0, received = 0;
    for (unsigned turn = 0; received < length; turn++) {
        const bool is_sending = sent < length;
        const ssize_t done = is_sending
                                 ? send(fd, own + sent, length - sent, MSG_DONTWAIT | MSG_NOSIGNAL)
                                 : recv(fd, other + received, length - received, MSG_DONTWAIT);
        if (done > 0)
            *(is_sending ? &sent : &received) += (size_t)done;
        else if (done < 0 && (errno == EAGAIN || errno == EINTR))
            progress_doze(turn);
        else
            return FAIL(MPI_ERR_ARG, "the descriptor %d is not a connected socket: %s", fd,
                        done == 0 ? "the other process has closed it" : strerror(errno));
    }
    return MPI_SUCCESS;
}

/* Each side looks for the other's port before either may close its own, so both fail or neither. */
static int join_by_socket(int fd, const char *own, struct comm **result)
{
    char other[PORT_NAME_BYTES], byte;
    TRY(trade_on_socket(fd, own, other, sizeof(other)));
    other[sizeof(other) - 1] = '\0';
    const bool is_found = is_port_name(other) && mailbox_get(other, &byte, 1);
    if (is_port_name(other))
        TRY(trade_on_socket(fd, "", &byte, 1));
    if (!is_found)
        return bridge_report(&comm_world,
                             FAIL(MPI_ERR_PORT, "the other end of the socket is not in this "
                                                "virtual machine; " SAME_MACHINE));
    if (strcmp(own, other) < 0)
        return join_by_port(await_client, own, nullptr, 0, &comm_self, result);
    return join_by_port(await_server, other, nullptr, 0, &comm_self, result);
}

int api_comm_join(int fd, struct comm **result)
{
    char own[PORT_NAME_BYTES];
    TRY(api_open_port(nullptr, own));
    const int error = join_by_socket(fd, own, result);
    mailbox_remove(own);
    return error;
}

/* ---- names ---- */

/* Runs of one program must not find each other's names by chance. So a name is for its own launch,
 * unless the user or the program asks for more. */
static bool is_for_all(const struct info *info)
{
    const char *global = info_find(info, "ompi_global_scope"), *range = info_find(info, "range");
    if (global)
        return is_one_of(global, NAMES("true", "yes", "1"));
    return range ? !str_equal(range, "nspace") : world.shares_names;
}

static const char *name_mailbox(char name[MAILBOX_NAME_BYTES], const char *service, bool is_global)
{
    const int launcher = is_global ? 0 : process_at(world.rank)->name.launcher;
    str_format(name, MAILBOX_NAME_BYTES, "pvm.mpi.name.%x.%s", (unsigned)launcher, service);
    return name;
}

static bool find_name(const char *service, bool is_global, char port[MPI_MAX_PORT_NAME])
{
    char name[MAILBOX_NAME_BYTES];
    return mailbox_get(name_mailbox(name, service, is_global), port, MPI_MAX_PORT_NAME);
}

static int check_service(const char *service)
{
    if (!*service || strlen(service) > SERVICE_BYTES_MAX)
        return FAIL(MPI_ERR_ARG, "a service name must have 1 to %zu characters", SERVICE_BYTES_MAX);
    return bridge_check_launched(&comm_world);
}

int api_publish_name(const char *service, struct info *info, const char *port)
{
    char name[MAILBOX_NAME_BYTES], padded[MPI_MAX_PORT_NAME] = "";
    TRY(check_service(service));
    if (strlen(port) >= sizeof(padded))
        return FAIL(MPI_ERR_PORT, "the name of the port is too long");
    if (!find_name(service, is_for_all(info), padded)) {
        str_copy(padded, sizeof(padded), port);
        if (mailbox_put(name_mailbox(name, service, is_for_all(info)), padded, sizeof(padded)))
            return MPI_SUCCESS;
    }
    return FAIL(MPI_ERR_SERVICE, "the name '%.100s' is published already", service);
}

int api_unpublish_name(const char *service, struct info *info, const char *port)
{
    char name[MAILBOX_NAME_BYTES];
    TRY(check_service(service));
    if (mailbox_remove(name_mailbox(name, service, is_for_all(info))) ||
        mailbox_remove(name_mailbox(name, service, !is_for_all(info))))
        return MPI_SUCCESS;
    return FAIL(MPI_ERR_SERVICE, "this process has not published the name '%.100s'", service);
}

int api_lookup_name(const char *service, struct info *info, char *port)
{
    char found[MPI_MAX_PORT_NAME];
    TRY(check_service(service));
    if (!find_name(service, false, found) && !find_name(service, true, found))
        return FAIL(MPI_ERR_NAME,
                    "the name '%.100s' is not published. If another `pvm mpirun` publishes it, "
                    "pass `--ompi-server pvm` to that command, and " SAME_MACHINE,
                    service);
    memcpy(port, found, strlen(found) + 1);
    return MPI_SUCCESS;
}
