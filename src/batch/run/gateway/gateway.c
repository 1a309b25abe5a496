/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Tracks hosts and their workers, and forwards between the workers and the controller.
 *
 * For each chosen host the gateway forks a recruiter (run/gateway/recruit.h), because a spawn
 * may block for minutes. Two messages then come, in any order: the recruiter's TAG_SPAWNED with the
 * new tids, and each worker's TAG_JOIN. Only after both does the controller get RECORD_WORKER_NEW.
 * The notice of a worker's end becomes RECORD_WORKER_END, and its host is recruited again.
 *
 * RECORD_SETTLED says whether workers are still being started. Without it the controller could not
 * tell a run that has no host from a run whose hosts are slow.
 */
#include "run/gateway/gateway.h"

#include "base/each.h"
#include "base/map.h"
#include "base/mem.h"
#include "libpvm/private.h"
#include "os/fds.h"
#include "publish/host_table.h"
#include "publish/post.h"
#include "run/gateway/readd_hosts.h"
#include "run/gateway/recruit.h"
#include "run/mirror/upload.h"
#include "run/protocol/launch_job.h"
#include "run/protocol/leader_lock.h"
#include "run/protocol/live_run.h"
#include "run/util/system.h"
#include "run/util/termseq.h"
#include "wire/caller.h"
#include "wire/msgs.h"
#include "wire/tid.h"

#include <fcntl.h>
#include <pvm3.h>
#include <signal.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

enum { CHOICE_US = 2 * US_PER_S }; /* nothing tells that the user has removed a mark */
enum { RECRUITERS_MAX = 32, QUICK_TRIES = 3, RETRY_US = 30 * US_PER_S, QUIT_US = 2 * US_PER_S };

struct host {
    int tid;
    char name[256];
    bool is_present;
    bool is_chosen; /* for good: run/options/host_choice.h */
    int workers;
    pid_t recruiter;
    bool awaits_report;
    bool is_cluster; /* its recruiter stays */
    int failures;    /* spawns in a row that brought no worker */
    uint64_t due_us; /* of the next spawn */
};

/* The controller learns of a worker when the recruiter has reported it and it has joined. */
struct member {
    struct host *host; /* NULL until it is reported */
    uint32_t index;
    int tid; /* 0 until it joins; with -n not the spawned tid, which its job takes */
    bool is_foreign; /* it speaks another revision */
};

struct gateway {
    const struct options *options;
    struct channel channel;
    int tid;
    struct map hosts;    /* by tid; they stay when they leave */
    struct map starting; /* members by spawned tid */
    struct map workers;  /* tid -> the host whose recruiter spawned it */
    struct readd_hosts readd;
    struct first_host first_host; /* of a launch */
    uint64_t choose_us;       /* when to look at the hosts again that were not chosen */
    uint64_t unsure_until_us; /* until then the machine's starter may still mark its hosts */
    int recruiters;
    unsigned settling; /* as last sent */
    struct strbuf batch;
};

/* ---- hosts ---- */

/* The host of a task or daemon, or NULL. */
static struct host *host_of(const struct gateway *gateway, int tid)
{
    return map_get(&gateway->hosts, (uint64_t)pvm_tidtohost(tid));
}

static bool is_users_host(const struct gateway *gateway, int tid, const char *name)
{
    const struct locator *locator = gateway->options->locator;
    return locator ? str_equal(name, locator->origin) : tid == pvm_tidtohost(gateway->tid);
}

static struct host_choice choice_now(struct gateway *gateway, const char *origin)
{
    struct host_choice choice = machine_choose_hosts(gateway->options, origin,
                                                     &gateway->readd.machine->hosts.added);
    if (choice.lacks_marks)
        gateway->unsure_until_us = now_us() + CHOICE_US;
    choice.lacks_marks = choice.marks.length == 0 && now_us() < gateway->unsure_until_us;
    return choice;
}

static void hosts_choose(struct gateway *gateway)
{
    const struct options *options = gateway->options;
    const struct host *own = host_of(gateway, gateway->tid);
    const char *own_name = own ? own->name : "";
    const char *origin = options->locator ? options->locator->origin : own_name;
    struct host_choice choice = choice_now(gateway, origin);
    gateway->choose_us = NEVER;
    MAP_EACH(struct host, host, &gateway->hosts) {
        const bool is_own = is_users_host(gateway, host->tid, host->name);
        if (!host->is_present || host->is_chosen)
            continue;
        host->is_chosen = host_choice_uses(&choice, host->name);
        if (!host->is_chosen && !options->only_hosts)
            gateway->choose_us = now_us() + CHOICE_US;
        if (host->is_chosen && !options->copies && !(is_own && options->no_local))
            host->due_us = 0;
    }
    strbuf_fini(&choice.marks);
}

/* Chooses the host |name| if it is present, and returns whether it is. */
static bool choose_named(struct gateway *gateway, const char *name)
{
    MAP_EACH(struct host, host, &gateway->hosts) {
        if (!host->is_present || !str_equal(host->name, name))
            continue;
        if (!host->is_chosen)
            host->due_us = 0;
        host->is_chosen = true;
        return true;
    }
    return false;
}

/* A launch has a worker on its first host, and perhaps on a standby: run/controller/takeover.h. */
static void choose_for_launch(struct gateway *gateway)
{
    const struct options *options = gateway->options;
    const struct locator *locator = options->locator;
    const char *first = launch_first_host(locator, &options->host_list, &gateway->first_host);
    bool needs_standby = options->description.restart_directory.length > 0;
    choose_named(gateway, first);
    MAP_EACH(const struct host, host, &gateway->hosts)
        if (host->is_present && (host->is_chosen || host->workers > 0))
            needs_standby &= str_equal(host->name, first);
    ARRAY_EACH(listed, options->host_list.hosts, options->host_list.count) {
        const char *name = strbuf_text(&listed->name);
        if (needs_standby && listed->kind == LISTED_NAMED && !str_equal(name, first) &&
            locator_burden(locator, name) == 0)
            needs_standby = !choose_named(gateway, name);
    }
}

static void hosts_update(struct gateway *gateway)
{
    bool has_new = false;
    HOST_TABLE_EACH(row) {
        struct host *host = entry_make(&gateway->hosts, (uint64_t)row->hi_tid, sizeof(*host));
        if (host->is_present)
            continue;
        const bool is_own = is_users_host(gateway, row->hi_tid, row->hi_name);
        host->tid = row->hi_tid;
        host->is_present = has_new = true;
        host->is_chosen = host->is_cluster = false;
        host->failures = 0;
        host->due_us = gateway->options->copies && is_own ? 0 : NEVER;
        str_copy(host->name, sizeof(host->name), row->hi_name);
        readd_came(&gateway->readd, host->name, host->tid);
        pvm_notify(PvmHostDelete, TAG_HOST_GONE, 1, &host->tid);
    }
    if (has_new && !gateway->options->launch)
        hosts_choose(gateway);
}

static void host_gone(struct gateway *gateway, int tid)
{
    struct host *host = host_of(gateway, tid);
    if (host)
        host->is_present = false;
    readd_went(&gateway->readd, tid);
    hosts_update(gateway); /* a new host may have its number already */
}

static void host_failed(struct gateway *gateway, struct host *host, const char *reason)
{
    const int length = (int)strcspn(reason, "\n");
    if (gateway->options->copies) {
        channel_say(&gateway->channel, RECORD_FATAL, "not all copies start: %.*s", length, reason);
        return;
    }
    host->due_us = now_us() + (++host->failures < QUICK_TRIES ? 50 * US_PER_MS : RETRY_US);
    if (host->failures == QUICK_TRIES && host->is_present)
        channel_say(&gateway->channel, RECORD_NOTE, "%s: a worker does not start: %.*s", host->name,
                    length, reason);
}

static bool spread_copies(struct gateway *gateway, struct spawn_place *place)
{
    const struct options *options = gateway->options;
    struct strbuf names = {0};
    MAP_EACH(struct host, host, &gateway->hosts)
        if (host->is_present && !host->is_chosen)
            text_addf(&names, "%s%s", names.length ? ", " : "", host->name);
    channel_say(&gateway->channel, options->only_hosts ? RECORD_FATAL : RECORD_NOTE,
                "the copies of -n cannot leave out several hosts, so they %s use %s too; with "
                "another PVM_VMID the run has a virtual machine of its own",
                options->only_hosts ? "would" : "may", strbuf_text(&names));
    strbuf_fini(&names);
    *place = (struct spawn_place){options->no_local ? PvmTaskHost | PvmHostCompl : PvmTaskDefault,
                                  "."};
    return !options->only_hosts;
}

/* The copies of -n must be siblings, so one spawn starts them all. A spawn takes one host, all
 * hosts, or all but one. False if the chosen hosts are no such set, and the run must keep to
 * them. */
static bool place_copies(struct gateway *gateway, const struct host *own, struct spawn_place *place)
{
    const struct options *options = gateway->options;
    const struct host *used = NULL, *unused = NULL;
    size_t used_count = 0, unused_count = 0;
    MAP_EACH(const struct host, host, &gateway->hosts) {
        const bool is_used = host->is_chosen && !(host == own && options->no_local);
        if (!host->is_present)
            continue;
        if (is_used) {
            used = host;
            used_count++;
        } else {
            unused = host;
            unused_count++;
        }
    }
    if (unused_count == 0)
        *place = (struct spawn_place){PvmTaskDefault, "."};
    else if (used_count == 1)
        *place = (struct spawn_place){PvmTaskHost, used->name};
    else if (unused_count == 1)
        *place = (struct spawn_place){PvmTaskHost | PvmHostCompl, unused->name};
    else
        return spread_copies(gateway, place);
    return true;
}

static void host_recruit(struct gateway *gateway, struct host *host)
{
    struct spawn_place place = {PvmTaskHost, host->name};
    host->due_us = NEVER;
    if (gateway->options->copies && !place_copies(gateway, host, &place))
        return;
    const pid_t pid =
        recruit(gateway->options, host->tid, place, host->workers, gateway->channel.fd);
    if (pid < 0) {
        host_failed(gateway, host, "pvm run cannot fork; see `ulimit -u`");
        return;
    }
    host->recruiter = pid;
    host->awaits_report = true;
    gateway->recruiters++;
}

static void recruiters_reap(struct gateway *gateway)
{
    MAP_EACH(struct host, host, &gateway->hosts) {
        int status;
        if (!host->recruiter || waitpid(host->recruiter, &status, WNOHANG) <= 0)
            continue;
        host->recruiter = 0;
        gateway->recruiters--;
        if (status != 0 && (host->awaits_report || host->is_cluster)) {
            host->awaits_report = false;
            host_failed(gateway, host, "the spawn was interrupted; see `pvm log`");
        }
    }
}

static void set_settled(struct gateway *gateway, unsigned settling)
{
    if (settling != gateway->settling)
        record_put(&gateway->channel.out, RECORD_SETTLED, settling, NULL, 0);
    gateway->settling = settling;
}

/* Starts the spawns that are due. Returns when the next one is. */
static uint64_t hosts_recruit(struct gateway *gateway)
{
    const uint64_t now = now_us();
    if (gateway->options->launch)
        choose_for_launch(gateway);
    else if (gateway->choose_us <= now)
        hosts_choose(gateway);
    uint64_t next_us = gateway->choose_us;
    unsigned clusters = 0;
    bool is_busy = gateway->choose_us != NEVER && now < gateway->unsure_until_us;
    MAP_EACH(const struct member, member, &gateway->starting)
        is_busy |= member->host != NULL;
    MAP_EACH(struct host, host, &gateway->hosts) {
        if (!host->is_present)
            continue;
        if (!host->recruiter && !host->awaits_report && gateway->recruiters < RECRUITERS_MAX) {
            if (host->due_us <= now)
                host_recruit(gateway, host);
            next_us = MIN_OF(next_us, host->due_us);
        }
        if (host->is_cluster && host->recruiter)
            clusters = HAS_CLUSTER;
        is_busy |= host->awaits_report || (host->due_us != NEVER && host->failures < QUICK_TRIES);
    }
    set_settled(gateway, is_busy ? clusters : clusters | SETTLED);
    return next_us;
}

/* ---- workers ---- */

static int unpack_int(void)
{
    int number = 0;
    pvm_upkint(&number, 1, 1);
    return number;
}

static struct member *member_of(struct gateway *gateway, int spawned)
{
    return entry_make(&gateway->starting, (uint64_t)spawned, sizeof(struct member));
}

static void member_announce(struct gateway *gateway, int spawned, enum record_type type)
{
    struct member *member = member_of(gateway, spawned);
    struct wr body = {0};
    if (!member->host || !member->tid)
        return;
    const struct host *place = host_of(gateway, member->tid);
    wr_u32(&body, member->index);
    wr_u8(&body, place && is_users_host(gateway, place->tid, place->name));
    if (place)
        wr_bytes(&body, place->name, strlen(place->name));
    record_put_written(&gateway->channel.out, type, (uint64_t)member->tid, &body);
    need_memory(map_put(&gateway->workers, (uint64_t)member->tid, member->host) == 0);
    if (member->tid != spawned)
        pvm_notify(PvmTaskExit, TAG_TASK_EXIT, 1, &member->tid);
    member->host->failures = 0;
    mem_free(map_remove(&gateway->starting, (uint64_t)spawned));
}

static void take_report(struct gateway *gateway)
{
    char reason[RECRUIT_REASON_BYTES + 1] = "";
    struct host *host = host_of(gateway, unpack_int());
    const int wanted = unpack_int(), started = unpack_int();
    if (!host)
        return;
    host->awaits_report = false;
    for (int i = 0, tid; i < started && (tid = unpack_int()) > 0; i++) {
        struct member *member = member_of(gateway, tid);
        member->host = host;
        member->index = (uint32_t)i;
        host->workers++;
        if (wanted == 1 && tid_is_node((uint32_t)tid) && !gateway->options->copies)
            host->due_us = 0; /* the number of nodes may not have been known yet */
        pvm_notify(PvmTaskExit, TAG_TASK_EXIT, 1, &tid);
        member_announce(gateway, tid, RECORD_WORKER_NEW);
    }
    pvm_upkbyte(reason, RECRUIT_REASON_BYTES, 1);
    if (started < wanted)
        host_failed(gateway, host, reason);
}

static void take_demand(struct gateway *gateway, int recruiter)
{
    struct wr body = {0};
    batch_unpack(&gateway->batch);
    struct host *host = host_of(gateway, unpack_int());
    if (!host)
        return;
    host->is_cluster = true;
    host->awaits_report = false;
    host->due_us = NEVER;
    wr_u32(&body, (uint32_t)host->tid);
    wr_u8(&body, host->failures >= QUICK_TRIES);
    wr_bytes(&body, host->name, strlen(host->name) + 1);
    wr_bytes(&body, gateway->batch.text, gateway->batch.length);
    record_put_written(&gateway->channel.out, RECORD_CLUSTER, (uint64_t)recruiter, &body);
}

static void take_join(struct gateway *gateway, int tid)
{
    const int spawned = unpack_int();
    if (unpack_int() != PROTOCOL_VERSION) {
        member_of(gateway, spawned)->is_foreign = true;
        pvm_kill(tid);
        return;
    }
    member_of(gateway, spawned)->tid = tid;
    member_announce(gateway, spawned, RECORD_WORKER_NEW);
}

/* The workers of earlier controllers: run/worker/reattach.h. */
static void workers_adopt(struct gateway *gateway)
{
    char entry[ENTRY_BYTES];
    unsigned term = (unsigned)gateway->options->locator->term;
    const int *owners;
    const int count = leader_lock_owners(live_run_workers(gateway->options->locator, entry),
                                         &owners);
    if (count <= 0)
        return;
    int *tids = mem_dup(owners, (size_t)count * sizeof(*owners));
    need_memory(tids != NULL);
    hosts_update(gateway); /* it may list mailboxes, which frees |owners| */
    for (int i = 0; i < count; i++) {
        int tid = tids[i];
        struct host *host = host_of(gateway, tid);
        if (!host)
            continue;
        *member_of(gateway, tid) = (struct member){.host = host, .tid = tid};
        member_announce(gateway, tid, RECORD_WORKER_OLD);
        host->workers++;
        pvm_notify(PvmTaskExit, TAG_TASK_EXIT, 1, &tid);
        pvm_initsend(PvmDataDefault);
        pvm_pkuint(&term, 1, 1);
        pvm_send(tid, TAG_ADOPT);
    }
    mem_free(tids);
}

static void take_exit(struct gateway *gateway, int tid)
{
    struct member *member = map_remove(&gateway->starting, (uint64_t)tid);
    struct host *host = member ? member->host : map_remove(&gateway->workers, (uint64_t)tid);
    if (host)
        host->workers--;
    if (host && member && member->is_foreign) {
        host->failures = MAX_OF(host->failures, QUICK_TRIES - 1);
        host_failed(gateway, host, "its " WORKER_PROGRAM " runs another release, so it gets no "
                                   "jobs; install this version of PVM there");
    } else if (host && member) {
        host_failed(gateway, host, WORKER_PROGRAM " ended at once; see `pvm log`, and install the "
                                                  "same version of PVM on all hosts");
    } else if (host) {
        set_settled(gateway, gateway->settling & HAS_CLUSTER);
        record_put(&gateway->channel.out, RECORD_WORKER_END, (uint64_t)tid, NULL, 0);
        host->due_us = gateway->options->copies ? NEVER : 0;
    }
    mem_free(member);
}

/* ---- forwarding ---- */

static void take_question(struct gateway *gateway, int message, int viewer)
{
    struct wr question = {0};
    post_unpack_question(message, &question);
    record_put_written(&gateway->channel.out, RECORD_QUESTION, (uint64_t)viewer, &question);
}

static void announce_run(struct gateway *gateway, const struct record *record)
{
    struct strbuf name = record_text(record);
    const uint64_t run_id = record->number;
    const int status = post_announce((struct run_entry){
        .id = run_id, .tag = TAG_QUESTION, .name = name.text, .kind = "run"});
    if (status == PvmNoMem)
        channel_say(&gateway->channel, RECORD_NOTE,
                    "`pvm runs` cannot show this run: the mailboxes are full; see `pvm names`");
    strbuf_fini(&name);
}

static void describe_program(struct gateway *gateway, const struct record *record)
{
    struct strbuf body = record_text(record);
    char **words = words_array(&body);
    const uint64_t question = record->number; /* comes back in the answer */
    struct pvmi_program program = {0};
    struct arena arena = {0};
    if (pvmi_program(&program, words[1], 0, words + 2, caller_parse(&arena, *words).items) < 0)
        channel_say(&gateway->channel, RECORD_NOTE, "each host runs its own program: %s",
                    program.text);
    record_put(&gateway->channel.out, RECORD_PROGRAM, question, program.description,
               program.length);
    arena_fini(&arena);
    mem_free((void *)words);
    strbuf_fini(&body);
}

static void take_record(struct gateway *gateway, struct record *record)
{
    struct address viewer = {.tid = (int32_t)record->number};
    if (record->type == RECORD_ANNOUNCE) {
        announce_run(gateway, record);
    } else if (record->type == RECORD_DESCRIBE) {
        describe_program(gateway, record);
    } else if (record->type == RECORD_STANDBY) {
        string_of_rest(gateway->first_host.name, sizeof(gateway->first_host.name), record->body);
    } else if (record->type == RECORD_REPORT) {
        viewer.context = (int32_t)rd_u32(&record->body);
        viewer.tag = (int32_t)rd_u32(&record->body);
        post_send(viewer, record->body.at, rd_left(&record->body));
    } else if (record->type == RECORD_CLUSTER || record->type == RECORD_WORKER_END) {
        batch_pack(record->body.at, rd_left(&record->body));
        pvm_send(viewer.tid, record->type == RECORD_CLUSTER ? TAG_DEMAND : TAG_QUIT);
    } else if (map_get(&gateway->workers, record->number)) {
        const struct rd batch = mirror_resolve_references(record->body, &gateway->batch);
        batch_send((int)record->number, batch.at, rd_left(&batch));
    }
}

/* False if the daemon is lost. The library then enrols anew if it can, under another tid. */
static bool take_messages(struct gateway *gateway)
{
    int message, tag, source;
    while ((message = pvm_nrecv(-1, -1)) > 0 && pvm_bufinfo(message, NULL, &tag, &source) == 0) {
        switch (tag) {
        case TAG_BATCH:
            batch_unpack(&gateway->batch);
            record_put(&gateway->channel.out, RECORD_BATCH, (uint64_t)source, gateway->batch.text,
                       gateway->batch.length);
            break;
        case TAG_QUESTION: take_question(gateway, message, source); break;
        case TAG_JOIN: take_join(gateway, source); break;
        case TAG_SPAWNED: take_report(gateway); break;
        case TAG_DEMAND:
            take_demand(gateway, source);
            break;
        case TAG_REFUSED:
            batch_unpack(&gateway->batch);
            readd_refused(&gateway->readd, strbuf_text(&gateway->batch));
            break;
        case TAG_TASK_EXIT: take_exit(gateway, unpack_int()); break;
        case TAG_HOST_NEW: hosts_update(gateway); break;
        case TAG_HOST_GONE: host_gone(gateway, unpack_int()); break;
        }
    }
    return message == 0 && pvm_mytid() == gateway->tid;
}

/* False if the controller has finished. */
static bool take_records(struct gateway *gateway)
{
    struct record record;
    if (!channel_read(&gateway->channel))
        return false;
    while (channel_next(&gateway->channel, &record))
        if (pvm_mytid() == gateway->tid)
            take_record(gateway, &record);
    return true;
}

/* True if the run is over, false if the daemon is lost. */
static bool serve_controller(struct gateway *gateway, int signal_fd)
{
    const int terminations = signal_count(SIGTERM); /* from a machine that halted as we came */
    int *fds;
    pvmi_route_only_bulk();
    gateway->tid = pvm_mytid();
    gateway->unsure_until_us = machine_may_be_starting() ? now_us() + CHOICE_US : 0;
    pvm_notify(PvmHostAdd, TAG_HOST_NEW, -1, NULL);
    if (gateway->options->locator)
        workers_adopt(gateway);
    hosts_update(gateway);
    while (pvm_getfds(&fds) > 0 && take_messages(gateway) &&
           signal_count(SIGTERM) == terminations) {
        const uint64_t next_us = hosts_recruit(gateway);
        struct pollfd ready[] = {
            channel_flush(&gateway->channel), {signal_fd, POLLIN, 0}, {fds[0], POLLIN, 0}};
        poll(ready, ARRAY_LEN(ready), ms_until(MIN_OF(next_us, gateway->readd.look_us)));
        if (ready[0].revents && !take_records(gateway))
            return true;
        if (ready[1].revents) {
            signals_drain();
            recruiters_reap(gateway);
        }
        readd_act(&gateway->readd);
    }
    if (signal_count(SIGTERM) == terminations)
        return false;
    channel_say(&gateway->channel, RECORD_FATAL, "ended from outside: the virtual machine was "
                                                 "halted or reset, or this host left it");
    return true;
}

/* Waits for their ends, so that no job outlives pvm run. */
static void workers_dismiss(struct gateway *gateway)
{
    struct termseq termseq;
    termseq_parse(gateway->options->term_seq, &termseq);
    const uint64_t deadline_us = now_us() + termseq.total_us + QUIT_US;
    pvm_initsend(PvmDataDefault);
    for (size_t i = 0; i < gateway->workers.count && pvm_mytid() == gateway->tid; i++)
        pvm_send((int)gateway->workers.entries[i].key, TAG_QUIT);
    while (gateway->workers.count > 0 && now_us() < deadline_us && pvm_mytid() == gateway->tid)
        if (pvm_trecv(-1, TAG_TASK_EXIT, &(struct timeval){.tv_sec = 1}) > 0)
            map_remove(&gateway->workers, (uint64_t)unpack_int());
}

static void gateway_main(const struct options *options, enum machine_entry entry, int fd)
{
    struct gateway gateway = {.options = options, .channel.fd = fd, .choose_us = NEVER};
    struct machine machine = {.options = options, .channel = &gateway.channel};
    const int signal_fd = signals_watch((int[]){SIGTERM, SIGCHLD, 0});
    const bool has_joined = machine_join(&machine, entry) == 0;
    if (options->first_host)
        gateway.first_host = *options->first_host;
    readd_init(&gateway.readd, &machine, entry != MACHINE_FIRST);
    const bool is_over = has_joined && serve_controller(&gateway, signal_fd) && !options->locator;
    MAP_EACH(const struct host, host, &gateway.hosts) {
        if (host->recruiter && kill(host->recruiter, SIGKILL) == 0)
            waitpid(host->recruiter, NULL, 0);
        if (host->is_cluster && host->is_present)
            recruit_leave(options, host->tid);
    }
    if (is_over)
        workers_dismiss(&gateway);
    if (is_over && machine.is_private && entry != MACHINE_FIRST)
        readd_call_last(&gateway.readd);
    readd_fini(&gateway.readd);
    if (is_over)
        machine_leave(&machine);
    channel_finish(&gateway.channel);
}

pid_t gateway_start(const struct options *options, enum machine_entry entry,
                    struct channel *channel)
{
    int ends[2];
    if (socketpair(AF_UNIX, SOCK_STREAM, 0, ends) < 0)
        return -1;
    fd_prepare(ends[0]);
    fd_prepare(ends[1]);
    machine_prepare();
    const pid_t pid = fork();
    if (pid != 0) {
        close(ends[1]);
        channel->fd = ends[0];
        return pid;
    }
    close(ends[0]);
    const int null = open("/dev/null", O_RDWR | O_CLOEXEC);
    setsid(); /* Ctrl-C is for the controller alone */
    dup2(null, STDIN_FILENO);
    dup2(null, STDOUT_FILENO);
    gateway_main(options, entry, ends[1]);
    _exit(0);
}
