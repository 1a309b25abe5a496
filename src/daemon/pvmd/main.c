/* SPDX-License-Identifier: BSD-3-Clause */
/* pvmd starts as a master (DMN-1, DMN-3) or as a new host (DMN-2, DMN-4). This file creates the
 * directory, sockets, keys and watchdog, then runs the event loop (pvmd/loop.h).
 *
 * The starter of the daemon reads one line of its output. A master prints the path of its
 * socket, for the console or program that waits to connect. A new host goes to the background first
 * (pvmd/state/daemonize.h), and prints its answer with addresses and public key, which the master
 * reads through ssh. Either line comes last, when the directory is locked and the sockets are open,
 * because the reader connects at once. */
#include "base/folder_service.h"
#include "base/each.h"
#include "base/mounted.h"
#include "base/owner.h"
#include "base/str.h"
#include "base/time_units.h"
#include "base/version.h"
#include "carry/record.h"
#include "crypto/crypto.h"
#include "os/clock.h"
#include "os/limits.h"
#include "os/presence.h"
#include "os/session.h"
#include "os/signals.h"
#include "os/starter_ssh.h"
#include "os/unixsock.h"
#include "pvmd/agent/node_agent.h"
#include "pvmd/agent/placeholder.h"
#include "pvmd/carry/carriers.h"
#include "pvmd/carry/handover.h"
#include "pvmd/common/address.h"
#include "pvmd/common/arch.h"
#include "pvmd/common/bound_child.h"
#include "pvmd/common/proxy.h"
#include "pvmd/conns/share.h"
#include "pvmd/hosts/bundle_cache.h"
#include "pvmd/hosts/bundle_file.h"
#include "pvmd/hosts/own_addresses.h"
#include "pvmd/hosts/token_join.h"
#include "pvmd/hosts/visit.h"
#include "pvmd/loop.h"
#include "pvmd/profile.h"
#include "pvmd/state/config.h"
#include "pvmd/state/daemonize.h"
#include "pvmd/state/own_scope.h"
#include "pvmd/succession.h"
#include "pvmd/upgrade.h"
#include "pvmd/watchdog/watchdog.h"
#include "settings/settings.h"
#include "system/machine.h"
#include "system/rand.h"
#include "system/scheduling.h"
#include "system/self.h"
#include "wire/holders.h"
#include "wire/start_warning.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <pwd.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* Frozen, because the masters of all releases read it. */
#define VERSION_LINE "pvmd " PVM_VERSION_WORDS " " PROTOCOL_WORDS "\n"

#define JOIN_TIMEOUT_NS (300 * NS_PER_S) /* DMN-4 */
#define WELCOME_TIMEOUT_NS (30 * NS_PER_S)
#define REKEY_AFTER_NS (3600 * NS_PER_S)
#define NAME_WAIT_NS (3 * NS_PER_S)
#define OCCUPANT_END_NS (10 * NS_PER_S)

enum { HOST_SPEED = 1000, NAME_POLL_MS = 10, USER_BYTES = 256 };

/* The resources of main(), in the order of their creation. */
struct parts {
    struct config config;
    char name[HOST_NAME_BYTES_MAX + 1];
    char own_path[PATH_MAX];
    struct host_dir dir;
    enum occupant_verdict occupant;
    const char *occupant_reason; /* why another daemon keeps |dir|, or NULL */
    struct logfile logfile;
    struct udp *udp;
    int listener;
    struct net_address addresses[ANSWER_ADDRESSES_MAX];
    struct wire_address wire_addresses[ANSWER_ADDRESSES_MAX];
    size_t address_count;
    struct mesh *mesh;
    struct watchdog watchdog;
    uint64_t epoch;
    int starter_fd; /* socket to the foreground process (pvmd/state/daemonize.h), or -1 */
    int channel[2]; /* the input and output of that process, for a carrier; or -1 */
    struct daemon_end end;
    struct strbuf warnings[2]; /* about the scope and about logout: pvmd/state/own_scope.h */
};

static struct parts *crash_parts; /* set once directory and log file exist */

static void report_failed_check(const char *condition, const char *file, int line)
{
    fprintf(stderr, "pvmd: internal error: %s:%d: %s\n", file, line, condition);
    if (!crash_parts)
        return;
    log_line(&crash_parts->logfile.sink, LOG_LEVEL_ERROR, "internal error: %s:%d: %s", file, line,
             condition);
    succession_leave_failure(&crash_parts->dir, &crash_parts->logfile, crash_parts->name);
}

static int complain(const char *words)
{
    fprintf(stderr, "pvmd: %s\n", words);
    return -1;
}

/* Reopens descriptors 0 to 2 if the parent closed them, so that no socket gets these numbers. */
static void ensure_stdio(void)
{
    int fd;
    do
        fd = open("/dev/null", O_RDWR);
    while (fd >= 0 && fd <= 2);
    if (fd > 2)
        close(fd);
}

/* ---- identity ---- */

static int refuse_root(const struct config *config)
{
    if (geteuid() != 0 || settings_is_on(SETTING_PVM_ALLOW_ROOT))
        return 0;
    if (config->is_new_host && !config->token_text)
        return complain("will not run as root unless you ask for it; write root@ before the host's "
                        "name, or set PVM_ALLOW_ROOT=1 before the virtual machine starts");
    return complain(
        "will not run as root: every program of the virtual machine could then do anything "
        "on every host of it. Run it as an ordinary user; where root is really meant, as in "
        "a container, set PVM_ALLOW_ROOT=1");
}

/* A copied daemon may have no way to look accounts up, but sshd sets LOGNAME. */
static void find_user(const struct config *config, char user[USER_BYTES])
{
    const char *name = getenv("LOGNAME");
    const struct passwd *account = config->is_new_host && name ? NULL : getpwuid(geteuid());
    if (account)
        name = account->pw_name;
    str_copy(user, USER_BYTES, name ? name : "");
}

static void find_own_path(char *path, const char *argv0)
{
    if (self_program(path, PATH_MAX))
        return;
    char resolved[PATH_MAX];
    if (strchr(argv0, '/') && realpath(argv0, resolved))
        str_copy(path, PATH_MAX, resolved);
    else
        str_copy(path, PATH_MAX, "pvmd");
}

static int choose_name(struct parts *parts)
{
    if (parts->config.name) {
        if (str_copy(parts->name, sizeof(parts->name), parts->config.name) < 0 ||
            strpbrk(parts->name, " \t\n"))
            return complain("-n: a host name has at most 255 characters and no blanks");
        return 0;
    }
    if (gethostname(parts->name, sizeof(parts->name)) < 0 || parts->name[0] == '\0')
        return complain("this computer has no host name; give one by -nNAME");
    parts->name[sizeof(parts->name) - 1] = '\0';
    return 0;
}

static void print_versions(const struct parts *parts, int argc, char **argv)
{
    char stamp[32];
    clock_stamp(stamp, sizeof(stamp));
    printf("pvmd: PVM 3.4.6 compatible, protocol %d, %s, %s\n", PROTOCOL_VERSION, arch_name(),
           stamp);
    printf("name \"%s\", arguments:", parts->name);
    for (int i = 1; i < argc; i++)
        printf(" %s", argv[i]);
    printf("\nOpenSSL %s, libuv %s\n", crypto_openssl_version(), loop_libuv_version());
}

/* ---- resources ---- */

/* A host that was just removed may still be cleaning up, so a new host of that name waits up to
 * NAME_WAIT_NS, and longer for one that gives way. A master waits for all daemons of the previous
 * virtual machine. */
static enum dir_result open_when_free(struct parts *parts, char error[DIR_ERROR_BYTES])
{
    const char *tmp = settings_text(SETTING_PVM_TMP);
    const struct config *config = &parts->config;
    if (dir_locate(&parts->dir, tmp, config->machine, parts->name, error) < 0)
        return DIR_ERROR;
    if (!config->is_new_host)
        succession_await_start(&parts->dir);
    else if (config->starter)
        succession_disown(&parts->dir, config->starter, config->starters_machine);
    uint64_t until_ns = clock_now_ns() + NAME_WAIT_NS;
    for (bool may_visit = config->adder != NULL;;) {
        enum dir_result result = dir_open(&parts->dir, tmp, config->machine,
                                          parts->name, error);
        if (result == DIR_TAKEN && may_visit) {
            may_visit = false;
            parts->occupant = visit_occupant(&parts->dir, config->adder);
            parts->occupant_reason = occupant_reason(parts->occupant);
            until_ns = parts->occupant_reason ? until_ns : clock_now_ns() + OCCUPANT_END_NS;
            continue;
        }
        if (result != DIR_TAKEN || !config->is_new_host || clock_now_ns() >= until_ns)
            return result;
        poll(NULL, 0, NAME_POLL_MS);
    }
}

/* Prints the |socket| of the daemon that runs, if it has one yet, so that the program that started
 * us connects there. That comes last, because the library then stops reading. */
static int give_way(const char *words, const char *socket)
{
    if (!isatty(STDERR_FILENO))
        fprintf(stderr, REASON_LINE "%d\n", REASON_DAEMON_WAS_FASTER);
    complain(words);
    if (socket)
        printf("%s\n", socket);
    fflush(stdout);
    return -1;
}

/* Refuses to be a second master if any daemon of this virtual machine runs here. */
static int refuse_second(const struct parts *parts)
{
    char path[DIR_PATH_BYTES_MAX], words[2 * DIR_PATH_BYTES_MAX];
    if (parts->config.is_new_host || !dir_find_living(&parts->dir, path))
        return 0;
    str_format(words, sizeof(words),
               "a pvmd of this virtual machine already runs here: %s; use it, halt it from the "
               "console, or set PVM_VMID for a second virtual machine",
               path);
    return give_way(words, path);
}

/* With -w: the master itself runs the command. */
static bool has_starter(const struct config *config)
{
    return config->is_held && !config->is_by_hand && !config->token_text;
}

static int open_directory(struct parts *parts)
{
    char error[DIR_ERROR_BYTES];
    const struct config *config = &parts->config;
    enum dir_result result = open_when_free(parts, error);
    if (result == DIR_OK) {
        if (refuse_second(parts) < 0)
            return -1;
        presence_declare(&parts->dir);
        dir_set_owner(&parts->dir, (long)getpid());
        dir_set_starter(&parts->dir, config->starter, config->starters_machine);
        logfile_attach(&parts->logfile, dir_open_log(&parts->dir));
        if (parts->logfile.fd < 0)
            fprintf(stderr, "pvmd: %s/log: %s; continuing without a log\n", parts->dir.path,
                    strerror(errno));
        return 0;
    }
    if (result == DIR_TAKEN && has_starter(config))
        printf(START_CODE "%d\nPvmDupHost %ld%s%s\n", occupant_code(parts->occupant),
               dir_owner(&parts->dir), parts->occupant_reason ? " " : "",
               parts->occupant_reason ? parts->occupant_reason : "");
    else if (result == DIR_TAKEN && config->is_new_host)
        printf("PvmDupHost\n"); /* the literal name that a starter understands, DMN-4 */
    else if (result == DIR_TAKEN)
        return give_way(error, dir_lacks(&parts->dir, "sock") ? NULL : parts->dir.sock_path);
    fflush(stdout);
    return complain(error);
}

static int open_sockets(struct parts *parts)
{
    char error[512];
    struct udp_config udp_config = {.ports = parts->config.ports,
                                    .loopback_only = parts->config.loopback_only,
                                    .log = &parts->logfile.sink};
    parts->listener = unixsock_listen(parts->dir.path, "sock", error, sizeof(error));
    if (parts->listener < 0)
        return complain(error);
    if (!udp_config.ports.first && parts->config.first_port) /* ENV-2 */
        udp_config.ports = (struct ports){parts->config.first_port, UINT16_MAX};
    parts->udp = udp_open(&udp_config, error, sizeof(error));
    return parts->udp ? 0 : complain(error);
}

static void list_addresses(struct parts *parts)
{
    parts->address_count = own_addresses(&parts->config, parts->name, parts->addresses);
    for (size_t i = 0; i < parts->address_count; i++) {
        parts->addresses[i].port = udp_port(parts->udp);
        parts->wire_addresses[i] = address_to_wire(&parts->addresses[i]);
    }
}

static int make_mesh(struct parts *parts)
{
    const char *refusal = crypto_openssl_refusal();
    struct mesh_config config = {
        .crypto = refusal ? NULL : crypto_openssl(),
        .mode = parts->config.seal,
        .receive_buffer_bytes = udp_receive_buffer_bytes(parts->udp),
        .spare_bytes = machine_memory_bytes("") / 2 / NODE_SPARE_PARTS,
        .datagram_bytes_max = UDP_DATAGRAM_BYTES_MAX,
        .dead_after_ns = parts->config.dead_after_ns,
        .rekey_after_ns = REKEY_AFTER_NS,
        .log = &parts->logfile.sink,
    };
    if (refusal && parts->config.is_new_host)
        return complain(refusal);
    rand_bytes(NULL, config.private_key, sizeof(config.private_key));
    parts->mesh = mesh_create(&config, clock_now_ns());
    return parts->mesh ? 0 : complain("no memory");
}

/* Prepares the environment for tasks: sets our variables and removes those of our parent task. */
static int set_environment(const struct parts *parts)
{
    static const char *const foreign[] = {"PVMEPID",   "PVMTMASK", "PVMTRCBUF",
                                          "PVMTRCOPT", "PVMCTX",   "PVMSPAWNWD"};
    for (size_t i = 0; i < ARRAY_LEN(foreign); i++)
        unsetenv(foreign[i]);
    unsetenv(HOLDERS_VARIABLE);
    unsetenv(HOLDERS_STARTER);
    unsetenv(OWNER_VARIABLE);
    unsetenv(FOLDER_VARIABLE);
    unsetenv(FOLDER_HERE);
    unsetenv(FOLDER_ORIGIN);
    unsetenv(FOLDER_COPY);
    unsetenv(MOUNTED_VARIABLE);
    /* Local hosts and local tasks must not inherit our pool. */
    static const char *const ours[] = {"PVM_POOL", "PVM_POLICY", "PVM_SIZE", "PVM_PARTITION",
                                       "PVM_FABRIC"};
    for (size_t i = 0; parts->config.pool.provider && i < ARRAY_LEN(ours); i++)
        unsetenv(ours[i]);
    if (getenv("SLURM_JOB_ID"))
        unsetenv(VM_NO_JOB);
    else if (setenv(VM_NO_JOB, "1", 1) < 0)
        return complain("no memory");
    if (setenv("PVMSOCK", parts->dir.sock_path, 1) < 0 || setenv("PVM_ARCH", arch_name(), 1) < 0 ||
        (parts->config.vmid && setenv("PVM_VMID", parts->config.vmid, 1) < 0))
        return complain("no memory");
    return 0;
}

/* ---- announcing the daemon ---- */

static int answer_by_token(const struct parts *parts, const struct host_answer *answer)
{
    char error[CONFIG_ERROR_BYTES];
    return token_join(&parts->config, answer, &parts->logfile.sink, error) < 0 ? complain(error)
                                                                               : 0;
}

static bool takes_carriers(const struct config *config)
{
    return has_starter(config) && carriers_are_allowed(config);
}

/* Prints the answer line for the starter, or with a token sends it to the master. */
static int give_answer(const struct parts *parts)
{
    struct host_answer answer = {.version = version_own(),
                                 .carry = takes_carriers(&parts->config) ? CARRY_VERSION : 0,
                                 .signature = arch_signature(),
                                 .addresses = parts->wire_addresses,
                                 .address_count = parts->address_count};
    struct strbuf line = {0};
    str_copy(answer.arch, sizeof(answer.arch),
             parts->config.pool.provider ? arch_name_of_nodes() : arch_name());
    memcpy(answer.public_key, mesh_public_key(parts->mesh), sizeof(answer.public_key));
    if (parts->config.token_text)
        return answer_by_token(parts, &answer);
    answer_write(&line, &answer);
    int result = line.failed || printf("%s\n", strbuf_text(&line)) < 0 ? -1 : fflush(stdout);
    strbuf_fini(&line);
    return result == 0 ? 0 : complain("the answer to the master cannot be printed");
}

/* A terminal would change the bytes of a carrier, and a file cannot be polled. */
static void keep_channel(struct parts *parts)
{
    for (int fd = 0; fd < 2; fd++) {
        struct stat st;
        if (fstat(fd, &st) < 0 || !(S_ISFIFO(st.st_mode) || S_ISSOCK(st.st_mode)))
            return;
    }
    parts->channel[1] = fcntl(STDOUT_FILENO, F_DUPFD_CLOEXEC, 3);
    if (parts->channel[1] >= 0)
        parts->channel[0] = fcntl(STDIN_FILENO, F_DUPFD_CLOEXEC, 3);
    if (parts->channel[1] >= 0 && parts->channel[0] < 0)
        close(parts->channel[1]);
}

/* Releases the starter's streams and reports to the foreground process. */
static void release_starter(struct parts *parts)
{
    if (parts->starter_fd < 0)
        return;
    if (takes_carriers(&parts->config))
        keep_channel(parts);
    int null_fd = open("/dev/null", O_RDWR);
    for (int fd = 0; fd < 3 && null_fd >= 0; fd++)
        dup2(null_fd, fd);
    if (null_fd > 2)
        close(null_fd);
    daemonize_report(parts->starter_fd, DAEMONIZE_READY);
    if (!parts->config.is_held)
        fd_close(&parts->starter_fd);
    parts->logfile.echo = false;
}

/* The warnings precede the answer line, so the master still passes them to the user who adds this
 * host. */
static void tell_warnings(struct parts *parts)
{
    ARRAY_EACH(warning, parts->warnings, ARRAY_LEN(parts->warnings)) {
        if (warning->length > 0 && has_starter(&parts->config))
            printf(START_WARNING "%s\n", warning->text);
        else if (warning->length > 0)
            complain(warning->text);
    }
}

static int announce_daemon(struct parts *parts)
{
    tell_warnings(parts);
    if (dir_claim_here(&parts->dir, !parts->config.is_new_host) < 0)
        return complain("the link `here` cannot be made: programs would not find this pvmd");
    if (dir_is_here(&parts->dir))
        dir_link_job(&parts->dir, true);
    if (parts->config.is_new_host) {
        if (give_answer(parts) < 0)
            return -1;
        release_starter(parts);
        return 0;
    }
    if (printf("%s\n", parts->dir.sock_path) < 0 || fflush(stdout) != 0)
        return complain("the path of the socket cannot be printed");
    return 0;
}

/* ---- running ---- */

/* With -w or a token the master has our answer at once, and gives up a few seconds later if it
 * cannot reach us. Behind a gateway, or with a token, we would not hear of that, so the wait has a
 * limit. */
static uint64_t welcome_timeout_ns(const struct config *config)
{
    const bool has_answered = config->is_held && !config->is_by_hand;
    return has_answered ? MAX_OF(WELCOME_TIMEOUT_NS, config->dead_after_ns) : 0;
}

static int run_daemon(struct parts *parts)
{
    const struct config *config = &parts->config;
    char user[USER_BYTES];
    find_user(config, user);
    struct node_config node_config = {
        .is_founder = !config->is_new_host,
        .is_mobile = config->is_mobile,
        .is_temporary = config->is_temporary,
        .name = parts->name,
        .arch = config->pool.provider ? arch_name_of_nodes() : arch_name(),
        .mpp = {.policy = config->pool.provider ? config->pool.policy : NULL,
                .cubes_max = config->pool.cubes_max,
                .partition_min = config->pool.partition_min,
                .cpus = config->pool.provider ? bound_child_cpus() : 0,
                .node_tasks = config->pool.node_tasks,
                .fabric = *config->pool.fabric ? config->pool.fabric : NULL},
        .signature = arch_signature(),
        .speed = HOST_SPEED,
        .number = config->is_new_host ? config->join.number : 1,
        .epoch = parts->epoch,
        .addresses = parts->wire_addresses,
        .address_count = parts->address_count,
        .master_epoch = config->join.master_epoch,
        .master_addresses = config->join.master_addresses,
        .master_address_count = config->join.master_address_count,
        .join_timeout_ns = JOIN_TIMEOUT_NS,
        .welcome_timeout_ns = welcome_timeout_ns(config),
        .hostfile_name = config->hostfile_name ? config->hostfile_name : "",
        .hostfile_text = config->hostfile_text ? config->hostfile_text : "",
        .flow_window_bytes = MESH_FLOW_WINDOW_BYTES,
        .queue_bytes_max = machine_memory_bytes("") / 2, /* docs/decisions/0012 */
        .shares_memory = share_is_possible(),
        .has_files = true,
        .seal = (uint8_t)config->seal,
        .ports = config->ports,
        .tasks_max = config->tasks_max,
        .services = config->services,
        .service_count = config->service_count,
        .setup = config->site.setup,
        .user = user,
        .login_record = config->login_record,
        .task_socket = parts->dir.sock_path,
        .dead_after_ns = config->dead_after_ns,
        .majority_wait_ns = config->majority_wait_ns,
        .random_bytes = rand_bytes,
        .log = &parts->logfile.sink,
    };
    memcpy(node_config.public_key, mesh_public_key(parts->mesh), sizeof(node_config.public_key));
    memcpy(node_config.master_key, config->join.master_key, sizeof(node_config.master_key));
    struct daemon_parts daemon_parts = {
        .config = config,
        .name = parts->name,
        .own_path = parts->own_path,
        .dir = &parts->dir,
        .logfile = &parts->logfile,
        .watchdog = &parts->watchdog,
        .mesh = parts->mesh,
        .udp = parts->udp,
        .listener = parts->listener,
        .starter_fd = parts->starter_fd,
        .channel = {parts->channel[0], parts->channel[1]},
        .epoch = parts->epoch,
        .node_config = &node_config,
    };
    return daemon_run(&daemon_parts, &parts->end);
}

static void start_watchdog(struct parts *parts)
{
    bool keep_log = parts->config.debug_mask != 0;
    if (watchdog_start(&parts->watchdog, &parts->dir, keep_log) < 0)
        log_line(&parts->logfile.sink, LOG_LEVEL_WARN,
                 "no watchdog process (%s): if this pvmd is killed, its tasks stay",
                 strerror(errno));
}

/* A local host, which has inherited PVMSOCK, stays in the scope of its master. The founder of a
 * temporary machine gives no warning about logout, because that machine ends with its starter's
 * work; a program that keeps it finds the warning in the report of pvmd/tasks/look.c. */
static void leave_login(struct parts *parts)
{
    const struct config *config = &parts->config;
    session_leave();
    if (has_starter(config) && settings_text(SETTING_PVMSOCK))
        return;
    own_scope_enter(&parts->warnings[0]);
    if (config->is_new_host || !config->is_temporary)
        own_scope_explain_logout(&parts->warnings[1]);
}

static int open_resources(struct parts *parts)
{
    static const char not_joined[] =
        "pvmd: this host has not joined; `pvm log` at the master says what was tried\n";
    const struct config *config = &parts->config;
    logfile_init(&parts->logfile, config_log_level(config), config->log_bytes_max, true);
    if (config->is_new_host && !config->stay) {
        parts->starter_fd = daemonize(config->is_held, has_starter(config) ? NULL : not_joined);
        if (parts->starter_fd < 0)
            return complain("cannot go to the background: no processes or no descriptors");
    }
    leave_login(parts);
    if (open_directory(parts) < 0)
        return -1;
    crash_parts = parts;
    succession_catch_crashes(&parts->dir, &parts->logfile, parts->name);
    start_watchdog(parts);
    if (open_sockets(parts) < 0 || set_environment(parts) < 0 || make_mesh(parts) < 0)
        return -1;
    list_addresses(parts);
    parts->epoch = config->is_new_host ? config->join.epoch : rand_u64() | 1;
    return announce_daemon(parts);
}

/* Names the bad values that the daemon goes on with: once on stderr, and in |log| unless NULL. */
static void name_bad_settings(const struct log_sink *log)
{
    char warning[SETTING_COMPLAINT_BYTES];
    for (enum setting setting = 0; setting < SETTING_COUNT; setting++) {
        const char *text = settings_text(setting);
        if (!setting_has(setting, SETTING_OF_DAEMON) ||
            !(settings_get(setting).is_bad || settings_get(setting).is_capped))
            continue;
        setting_warn(setting, text, warning);
        log_line(log, LOG_LEVEL_INFO, "%s", warning);
    }
}

static void log_start(struct parts *parts)
{
    log_line(&parts->logfile.sink, LOG_LEVEL_INFO,
             "%s (port %u) %s 3.4.6, process %ld, %llu MiB of memory",
             parts->name, udp_port(parts->udp), arch_name(), (long)getpid(),
             (unsigned long long)(machine_memory_bytes("") >> 20));
    name_bad_settings(&parts->logfile.sink);
    succession_report_failure(&parts->dir, &parts->logfile.sink);
    ARRAY_EACH(warning, parts->warnings, ARRAY_LEN(parts->warnings))
        if (warning->length > 0)
            log_line(&parts->logfile.sink, LOG_LEVEL_INFO, "%s", warning->text);
}

/* Undoes open_resources(), even a partial one. A daemon that gave up keeps its log file. */
static int clean_up(struct parts *parts, int status)
{
    if (parts->dir.lock_fd >= 0) {
        if (parts->end.has_failed)
            succession_leave_failure(&parts->dir, &parts->logfile, parts->name);
        /* Keep the lock meanwhile, or the watchdog could mistake a successor's tasks for ours.
         * Once it has removed the files, a successor may be making new ones. */
        if (!watchdog_finish(&parts->watchdog, parts->end.has_failed))
            dir_remove(&parts->dir, parts->config.debug_mask != 0 || parts->end.has_failed);
        dir_close(&parts->dir);
    }
    if (parts->end.halter_fd >= 0)
        succession_await_end(&parts->dir, parts->end.halter_fd);
    mesh_destroy(parts->mesh);
    logfile_fini(&parts->logfile);
    config_fini(&parts->config);
    for (size_t i = 0; i < ARRAY_LEN(parts->warnings); i++)
        strbuf_fini(&parts->warnings[i]);
    return status;
}

int main(int argc, char **argv)
{
    static struct parts parts = {.dir = {.lock_fd = -1},
                                 .listener = -1,
                                 .watchdog = {.fd = -1},
                                 .logfile = {.fd = -1},
                                 .end = {.halter_fd = -1},
                                 .channel = {-1, -1},
                                 .starter_fd = -1};
    char error[CONFIG_ERROR_BYTES];
    ensure_stdio();
    check_set_handler(report_failed_check);
    signal_ignore(SIGPIPE);
    signal_ignore(SIGHUP);
    signals_hold();
    if (starter_ssh_is_asking(argc, argv))
        return starter_ssh_decline(argv[1]);
    if (argc > 1 && str_equal(argv[1], "-node")) {
        profile_restore_functions();
        return agent_main();
    }
    if (argc > 1 && str_equal(argv[1], "-hold"))
        return placeholder_main();
    if (argc == 2 && str_equal(argv[1], "-relay"))
        return proxy_main();
    if (argc > 1 && str_equal(argv[1], "-carry"))
        return handover_main();
    find_own_path(parts.own_path, argv[0]);
    if (argc >= 3 && str_equal(argv[1], "-bundle"))
        return bundle_file_main(parts.own_path, argv + 2);
    const char *answer = version_or_help(argc, argv, VERSION_LINE, config_help);
    if (answer)
        return fputs(answer, stdout) < 0 ? 1 : 0;
    starter_unescape(argc, argv);
    if (!profile_read(config_read_site(argc, argv)))
        return 1;
    if (config_read(&parts.config, argc, argv, error) < 0) {
        complain(error);
        return 1;
    }
    if ((!parts.config.show && refuse_root(&parts.config) < 0) || choose_name(&parts) < 0)
        return clean_up(&parts, 1);
    if (parts.config.show) {
        print_versions(&parts, argc, argv);
        return clean_up(&parts, 0);
    }
    char twin[HOST_NAME_BYTES_MAX + 1];
    if (visit_find_twin(&parts.config, twin)) {
        printf(START_TWIN "%s\n", twin);
        return clean_up(&parts, 0);
    }
    name_bad_settings(NULL);
    if (bundle_cache_enter(parts.own_path, parts.config.machine) < 0 || open_resources(&parts) < 0)
        return clean_up(&parts, 1);
    if (!bundle_cache_is_entered())
        upgrade_hold_files(parts.own_path);
    limits_raise_files();
    limits_keep_heap();
    scheduling_short_slices();
    log_start(&parts);
    return clean_up(&parts, run_daemon(&parts));
}
