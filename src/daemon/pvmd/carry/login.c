/* SPDX-License-Identifier: BSD-3-Clause */
/* Runs the commands of carriers, and tells from their last words why they ended.
 *
 * The rules (carry/carry.h) call login_begin(). We start the remote shell, write the greeting to
 * its input, and read its output line by line until the other daemon (incoming.c) says CARRY_REPLY.
 * From then on the two pipes carry records. The rules hear of an end only when the command has
 * exited, because ssh prints its reason last, and after a refusal no further login may follow. */
#include "pvmd/carry/login.h"

#include "base/mem.h"
#include "carry/record.h"
#include "os/clock.h"
#include "os/command.h"
#include "os/fds.h"
#include "os/spawn.h"
#include "os/starter_ssh.h"

#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

extern char **environ;

#define EXIT_LIMIT_NS UINT64_C(2000000000) /* for a command whose input is closed */
/* The command that has started a daemon ends only when that has joined (DMN-4). */
#define JOIN_LIMIT_NS UINT64_C(300000000000)

enum { NOT_FOUND = 127 }; /* the status of a shell, and of the script that seeks a daemon */

/* A host that we can log in to. */
struct remote {
    char name[256];
    char **argv;
    uint8_t key[SEAL_KEY_BYTES];
    unsigned unanswered; /* logins in a row that were closed before a reply */
    bool must_share;     /* a login of its own was refused, as where a second factor is needed */
};

struct login {
    struct carrier carrier;
    struct list link; /* in carriers.logins */
    struct command *command;
    struct remote *remote; /* NULL when that is forgotten */
    bool is_unshared;      /* it bypasses ssh's ControlMaster */
    uint64_t ticket;       /* if the command has started the daemon, else 0 */
    int input;             /* of the command, until the records begin; else -1 */
    enum carry_end end;
    const char *advice; /* NULL = that of the starters */
    char why[CARRY_WHY_BYTES];
};

/* ---- why a login ends ---- */

static const struct {
    const char *words;
    enum carry_end end;
    const char *why, *advice;
} replies[] = {
    {CARRY_NO_DAEMON, CARRY_ASTRAY, "the login found no such pvmd",
     " (it has ended, or the name leads to several computers: then add one of them by its own "
     "name)"},
    {CARRY_NO_GREETING, CARRY_REFUSED, "the login got no input",
     " (ssh or PVM_RSH must pass it on, without -n, and the shell's start-up files must not read "
     "it)"},
};

static void login_explain(struct login *login, enum carry_end end, const char *why,
                          const char *advice)
{
    if (login->advice)
        return;
    login->end = end;
    login->advice = advice;
    str_copy(login->why, sizeof(login->why), why);
}

static void take_error(struct login *login, const char *line)
{
    const enum carry_end end = starter_is_refusal(line) ? CARRY_REFUSED : login->end;
    if (login->remote && str_has_prefix(line, SPAWN_NOT_STARTED)) {
        str_format(login->why, sizeof(login->why), "%s %s", login->remote->argv[0], line);
        return;
    }
    /* The lines after a refusal say less. */
    if ((login->end == CARRY_BROKEN && !starter_says_less(line, login->why)) ||
        strstr(line, "Permission denied ("))
        login_explain(login, end, line, NULL);
}

/* ---- one login ---- */

static void login_free(struct login *login)
{
    carrier_finish(&login->carrier);
    record_stream_destroy(login->carrier.records);
    fd_close(&login->input);
    list_remove(&login->link);
    mem_free(login);
}

static void login_close(struct carrier *carrier, bool is_sound)
{
    struct login *login = CONTAINER_OF(carrier, struct login, carrier);
    if (carrier->daemon->carriers->is_ending)
        return;
    if (login->remote && login->input >= 0 && !is_sound)
        login->remote->unanswered++;
    carrier_finish(carrier);
    fd_close(&login->input);
    if (is_sound)
        command_set_limit(login->command, login->ticket ? JOIN_LIMIT_NS : EXIT_LIMIT_NS);
    else
        command_kill(login->command);
}

/* got_end() tells the rules later, when the command has exited and printed its reason. */
static void records_ended(struct carrier *carrier, bool is_invalid)
{
    struct login *login = CONTAINER_OF(carrier, struct login, carrier);
    if (is_invalid)
        login_explain(login, CARRY_BROKEN, "the login brought bytes that are no record",
                      " (nothing but pvmd may write to its output)");
    carrier_finish(carrier);
    command_set_limit(login->command, is_invalid ? 1 : EXIT_LIMIT_NS);
}

static void take_reply(struct login *login)
{
    struct carrier *carrier = &login->carrier;
    const int output = login->input;
    login->input = -1;
    login->end = CARRY_BROKEN;
    login->why[0] = '\0';
    if (login->remote)
        login->remote->unanswered = 0;
    if (carrier_begin(carrier, command_take_output(login->command), output) == 0) {
        carry_replied(carrier->daemon->carriers->rules, carrier->number, clock_now_ns());
        return;
    }
    login_explain(login, CARRY_BROKEN, "no memory", "");
    command_kill(login->command);
}

static void got_line(void *context, enum command_stream stream, const char *line)
{
    struct login *login = context;
    log_line(login->carrier.daemon->log, LOG_LEVEL_DEBUG, "login %u: %s",
             (unsigned)login->carrier.number, line);
    if (stream == COMMAND_ERRORS)
        take_error(login, line);
    else if (login->input >= 0 && str_equal(line, CARRY_REPLY))
        take_reply(login);
    for (size_t i = 0; stream == COMMAND_OUTPUT && i < ARRAY_LEN(replies); i++) {
        if (str_equal(line, replies[i].words))
            login_explain(login, replies[i].end, replies[i].why, replies[i].advice);
    }
}

static void got_end(void *context, int wait_status, bool timed_out)
{
    struct login *login = context;
    struct daemon *daemon = login->carrier.daemon;
    char how[64];
    while (login->carrier.records && record_stream_read(login->carrier.records))
        continue; /* a death notice may be among the last */
    command_status_text(wait_status, how, sizeof(how));
    if (login->input >= 0 && WIFEXITED(wait_status) && WEXITSTATUS(wait_status) == NOT_FOUND)
        login_explain(login, CARRY_ASTRAY, "the login found no program pvmd",
                      " (it was removed there: delete the host and add it again; or the name leads "
                      "to several computers: then add one of them by its own name)");
    if (!*login->why)
        str_format(login->why, sizeof(login->why), "the login %s", how);
    if (login->remote && login->is_unshared && login->end == CARRY_REFUSED) {
        login->remote->must_share = true;
        login->end = CARRY_BROKEN;
    }
    watchdog_track_carrier(daemon->watchdog, command_pid(login->command), false);
    carry_ended(daemon->carriers->rules, login->carrier.number, login->end, login->why,
                login->advice ? login->advice : starter_advice(login->why), clock_now_ns());
    login_free(login);
}

/* Returns NULL without memory. */
static struct login *login_create(struct daemon *daemon, uint32_t number,
                                  struct command_handler *handler)
{
    struct login *login = mem_calloc(1, sizeof(*login));
    if (!login)
        return NULL;
    login->carrier = (struct carrier){
        .daemon = daemon, .close = login_close, .ended = records_ended};
    login->input = -1;
    list_push_back(&daemon->carriers->logins, &login->link);
    *handler = (struct command_handler){.context = login, .line = got_line, .ended = got_end};
    if (carrier_open(&login->carrier, number) == 0)
        return login;
    login_free(login);
    return NULL;
}

/* A new pipe has room for the line. If the command is gone already, its end says why. */
static void send_greeting(struct login *login, struct remote *remote)
{
    struct daemon *daemon = login->carrier.daemon;
    struct greeting greeting;
    char line[CARRY_GREETING_BYTES];
    login->remote = remote;
    memcpy(greeting.called, remote->key, SEAL_KEY_BYTES);
    memcpy(greeting.caller, mesh_public_key(daemon->mesh), SEAL_KEY_BYTES);
    greeting_write(line, &greeting);
    (void)!write(login->input, line, sizeof(line));
    watchdog_track_carrier(daemon->watchdog, command_pid(login->command), true);
}

/* A login through a ControlMaster hangs if that connection has stalled, and one of its own may need
 * a person. So the two ways take turns, and a carrier that is open but silent counts as a try. */
static bool should_unshare(const struct daemon *daemon, const struct remote *remote)
{
    bool has_stalled = false;
    LIST_EACH_ENTRY(const struct login, login, &daemon->carriers->logins, link) {
        has_stalled |= login->remote == remote && login->carrier.records &&
                       map_get(&daemon->carriers->open, login->carrier.number);
    }
    const unsigned tries = remote->unanswered + (has_stalled ? 1 : 0);
    return !remote->must_share && tries % 2 == 1;
}

int login_begin(void *context, void *host, uint32_t number, char why[CARRY_WHY_BYTES])
{
    struct daemon *daemon = context;
    struct remote *remote = host;
    struct command_handler handler;
    int failure;
    struct login *login = login_create(daemon, number, &handler);
    if (!login)
        return -1;
    char **own = should_unshare(daemon, remote) ? starter_ssh_unshared_argv(remote->argv) : NULL;
    login->is_unshared = own != NULL;
    char **of_ssh = starter_ssh_environment(remote->argv);
    login->command = command_start_fed(daemon->loop, daemon->pids, own ? own : remote->argv,
                                       of_ssh ? of_ssh : environ, &login->input, 0, &handler,
                                       &failure);
    word_list_free(of_ssh);
    word_list_free(own);
    if (!login->command) {
        str_format(why, CARRY_WHY_BYTES, "%s cannot be started: %s", remote->argv[0],
                   strerror(failure));
        login_free(login);
        return -1;
    }
    send_greeting(login, remote);
    return 0;
}

/* ---- hosts ---- */

void login_forget(void *context, void *host)
{
    const struct daemon *daemon = context;
    struct remote *remote = host;
    if (!remote)
        return;
    LIST_EACH_ENTRY(struct login, login, &daemon->carriers->logins, link) {
        if (login->remote == remote)
            login->remote = NULL;
    }
    word_list_free(remote->argv);
    mem_free(remote);
}

bool logins_expect(struct daemon *daemon, uint64_t ticket, const char *name, char **argv)
{
    struct remote *remote = NULL;
    if (daemon->carriers && argv)
        remote = map_make(&daemon->carriers->expected, ticket, sizeof(*remote));
    if (!remote) {
        word_list_free(argv);
        return false;
    }
    word_list_free(remote->argv);
    remote->argv = argv;
    str_copy(remote->name, sizeof(remote->name), name);
    return true;
}

static void take_channel(struct daemon *daemon, uint64_t ticket, struct remote *remote)
{
    struct carry *rules = daemon->carriers->rules;
    struct command_handler handler;
    if (!starters_has_input(daemon->starters, ticket))
        return;
    const uint32_t number = carry_add_channel(rules, remote->key, clock_now_ns());
    struct login *login = number ? login_create(daemon, number, &handler) : NULL;
    if (!login) {
        carry_ended(rules, number, CARRY_BROKEN, "no memory", "", clock_now_ns());
        return;
    }
    login->ticket = ticket;
    login->command = starters_hand_over(daemon->starters, ticket, &handler, &login->input);
    send_greeting(login, remote);
}

void logins_answered(struct daemon *daemon, uint64_t ticket, const struct host_answer *answer)
{
    struct carriers *carriers = daemon->carriers;
    struct remote *remote = carriers ? map_remove(&carriers->expected, ticket) : NULL;
    if (!remote)
        return;
    memcpy(remote->key, answer->public_key, SEAL_KEY_BYTES);
    if (answer->carry == CARRY_VERSION &&
        carry_add(carriers->rules, remote->key, remote->name, remote, clock_now_ns()) == 0)
        take_channel(daemon, ticket, remote);
    else
        login_forget(daemon, remote);
}

bool logins_know_host(const struct daemon *daemon, const char *name)
{
    return daemon->carriers && carry_has_host(daemon->carriers->rules, name);
}

bool logins_know_earlier(const struct daemon *daemon, uint64_t ticket)
{
    const struct remote *remote = daemon->carriers ? map_get(&daemon->carriers->expected, ticket)
                                                   : NULL;
    return remote && logins_know_host(daemon, remote->name);
}

void logins_cancel(struct daemon *daemon, uint64_t ticket)
{
    if (!daemon->carriers)
        return;
    login_forget(daemon, map_remove(&daemon->carriers->expected, ticket));
    LIST_EACH_ENTRY(const struct login, login, &daemon->carriers->logins, link) {
        if (login->ticket == ticket)
            command_kill(login->command);
    }
}

void logins_cancel_all(struct daemon *daemon)
{
    while (daemon->carriers && daemon->carriers->expected.count)
        logins_cancel(daemon, daemon->carriers->expected.entries[0].key);
}

/* A carrier may still hold our goodbye, so the watchdog gives its command a moment. */
void logins_destroy(struct daemon *daemon)
{
    logins_cancel_all(daemon);
    LIST_EACH_ENTRY(struct login, login, &daemon->carriers->logins, link) {
        const bool is_open = map_get(&daemon->carriers->open, login->carrier.number) != NULL;
        if (is_open && login->carrier.records && daemon->watchdog->fd >= 0) {
            command_release(login->command);
        } else {
            watchdog_track_carrier(daemon->watchdog, command_pid(login->command), false);
            command_destroy(login->command);
        }
        login_free(login);
    }
}
