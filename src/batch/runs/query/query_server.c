/* SPDX-License-Identifier: BSD-3-Clause */
/* Finds a run on this computer, and answers for it. */
#include "runs/query/query_server.h"

#include "base/each.h"
#include "base/mem.h"
#include "libpvm/private.h"
#include "os/signals.h"
#include "os/starter_ssh.h"
#include "publish/host_table.h"
#include "publish/viewer.h"
#include "run/protocol/leader_lock.h"
#include "run/protocol/machine.h"
#include "run/util/tree.h"
#include "runs/clean/backups.h"
#include "runs/clean/ended_runs.h"
#include "runs/clean/leftovers.h"
#include "runs/journal/known_runs.h"
#include "runs/journal/registry.h"
#include "runs/query/checkpoint_request.h"
#include "runs/journal/request.h"
#include "runs/journal/spec.h"
#include "settings/settings.h"
#include "system/disk.h"
#include "wire/holders.h"

#include <pvm3.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

const char *pvmhosterror(int index); /* of libpvm3 */

/* A standby needs no help, so a controller is started only after a while. */
enum { PAUSE_MS = 25, PAUSES_A_REVIVAL = 40, REVIVALS_MAX = 5 };
enum { LOOK_S = 5 }; /* for the list of one machine */

struct query_server {
    struct query query;
    struct locator locator;
    bool is_live;            /* the locator is in the machine of which we are a task */
    bool has_foreign_daemon; /* at the last look */
    int controller;
    int user_fd;        /* of the channel */
    struct store store; /* without |is_live|: the best journal of this computer, if it is open */
    struct child_channel far; /* after REQUEST_FORWARD */
    uint64_t far_number;      /* 0 = requests are answered here */
};

/* ---- the virtual machine ---- */

bool query_server_join(void)
{
    return pvm_mytid() > 0 && !machine_lists("absent", "waits", "1", false);
}

static bool ends_at_suspension;
static unsigned suspension_count;

static void note_suspension(void)
{
    suspension_count++;
    if (ends_at_suspension)
        _exit(0);
}

bool query_server_join_quietly(bool ends)
{
    const unsigned before = suspension_count;
    ends_at_suspension = false;
    pvmi_on_suspension(note_suspension);
    const bool has_majority = query_server_join() && suspension_count == before;
    ends_at_suspension = ends && has_majority;
    return has_majority;
}

static bool reload_locator(struct query_server *server)
{
    struct locator locator;
    if (!live_run_get(server->query.name, server->query.id, &locator))
        return false;
    locator_fini(&server->locator);
    server->locator = locator;
    server->query.id = locator.id;
    return true;
}

static void choose_machine(const char *machine)
{
    if (machine) {
        unsetenv("PVMSOCK");
        need_memory((*machine ? setenv("PVM_VMID", machine, 1) : unsetenv("PVM_VMID")) == 0);
    }
}

static bool try_machine(struct query_server *server, const char *machine)
{
    choose_machine(machine);
    if (query_server_join_quietly(!server->query.outlasts) && reload_locator(server))
        return true;
    pvm_exit();
    return false;
}

/* In a child, with an alarm: a machine that loses its majority just now would block the question
 * until it has a majority again. */
static void tell_live_runs(struct channel *channel, void *machine)
{
    struct map runs = {0};

    signal_handle(SIGALRM, SIG_DFL);
    alarm(LOOK_S * (unsigned)settings_number_or(SETTING_PVM_PATIENCE, 1));
    choose_machine(machine);
    if (query_server_join_quietly(true))
        known_runs_add_live(&runs);
    pvm_exit();
    known_runs_put(&channel->out, RECORD_BATCH, 0, &runs);
    known_runs_fini(&runs);
}

static void add_live_runs(const char *machine, struct map *runs)
{
    struct child_channel child;
    struct record record;
    struct strbuf ignored = {0};
    child_channel_open(&child, tell_live_runs, (void *)machine, &ignored);
    if (child_channel_next(&child, &record, &ignored))
        known_runs_read(record.body, runs);
    child_channel_close(&child, true);
    strbuf_fini(&ignored);
}

void query_server_list(struct map *runs)
{
    struct strbuf machines = {0};
    known_runs_add_stored(runs);
    if (settings_text(SETTING_PVMSOCK)) /* it may lie anywhere */
        add_live_runs(NULL, runs);
    registry_list_machines(&machines);
    WORDS_EACH(machine, &machines)
        add_live_runs(machine, runs);
    strbuf_fini(&machines);
}

static bool has_run(const char *machine, const char *name)
{
    struct map runs = {0};
    bool is_there = false;
    add_live_runs(machine, &runs);
    MAP_EACH(const struct found, run, &runs)
        is_there |= str_equal(run->locator.name, name);
    known_runs_fini(&runs);
    return is_there;
}

/* On this computer the run's machine may have another name than the user or the locator says. */
static bool try_all_machines(struct query_server *server)
{
    struct strbuf machines = {0};
    bool is_found = false;
    registry_list_machines(&machines);
    WORDS_EACH(machine, &machines)
        if (!is_found && has_run(machine, server->query.name))
            is_found = try_machine(server, machine);
    strbuf_fini(&machines);
    return is_found;
}

/* Returns DAEMON_WAITS with this process as its task. A daemon with a majority may be the run's
 * although it does not have it any more. */
static enum daemon_state join_if_waiting(const struct query_server *server, const char *machine)
{
    pvm_exit();
    choose_machine(machine);
    if (query_server_join_quietly(false))
        return DAEMON_PRESENT;
    const int tid = pvm_mytid();
    if (tid == PvmBadVersion)
        return DAEMON_FOREIGN;
    /* Mailboxes cannot be read without a majority, so the daemon is asked. */
    if (tid > 0 && machine_lists("absent", "runs", server->query.name, false))
        return DAEMON_WAITS;
    return DAEMON_NONE;
}

/* The same for the run's daemon on this computer, which may have been started beside another. */
static enum daemon_state join_own_daemon(const struct query_server *server)
{
    const char *named = server->locator.id ? server->locator.machine : server->query.machine;
    struct strbuf machines = {0};
    enum daemon_state state = join_if_waiting(server, named);
    registry_list_machines(&machines);
    WORDS_EACH(machine, &machines) {
        if (state != DAEMON_WAITS && str_has_prefix(machine, HOLDERS_BESIDE)) {
            const enum daemon_state beside = join_if_waiting(server, machine);
            state = MAX_OF(state, beside);
        }
    }
    strbuf_fini(&machines);
    return state;
}

/* Hosts that were deleted stay away. Returns true if a host has refused the login. */
static bool add_lost_holders(const struct query_server *server)
{
    struct options options = {0};
    struct strbuf specs = {0}, lost = {0};
    char word[LOCATOR_HOST_BYTES + 2];
    machine_ask("lost", true, "host", &lost);
    spec_read_hosts(&server->locator.hosts, false, &options);
    ARRAY_EACH(host, options.host_list.hosts, options.host_list.count) {
        str_format(word, sizeof(word), " %s ", strbuf_text(&host->name));
        if (host_list_can_return(host) && locator_is_holder(&server->locator, host->name.text) &&
            strstr(strbuf_text(&lost), word))
            words_add(&specs, host->spec.text);
    }
    char **array = words_array(&specs);
    if (*array)
        pvm_addhosts(array, (int)words_count(&specs), NULL);
    bool is_refused = false;
    for (int i = 0; array[i]; i++)
        is_refused |= starter_is_refusal(pvmhosterror(i));
    mem_free(array);
    strbuf_fini(&specs);
    strbuf_fini(&lost);
    options_fini(&options);
    return is_refused;
}

/* False if the locator or the user has gone, or if no controller starts. */
static bool find_controller(struct query_server *server)
{
    char leader_lock[ENTRY_BYTES];
    const uint64_t lost_us = now_us();
    live_run_lock(&server->locator, leader_lock);
    for (int pauses = 1; pauses < PAUSES_A_REVIVAL * REVIVALS_MAX; pauses++) {
        const int holder = leader_lock_holder(leader_lock);
        if (holder > 0) {
            server->controller = holder;
            return pvm_notify(PvmTaskExit, TAG_TASK_EXIT, 1, &server->controller) == 0;
        }
        server->is_live = holder == 0 && reload_locator(server);
        if (!server->is_live)
            return false;
        if (pauses % PAUSES_A_REVIVAL == 0) {
            if (live_run_awaits_standby(&server->locator, lost_us))
                pauses = 0;
            else if (!live_run_revive(&server->locator))
                return false;
        }
        if (poll(&(struct pollfd){server->user_fd, 0, 0}, 1, PAUSE_MS) > 0)
            return false;
    }
    return false;
}

static bool ask_controller(struct query_server *server, struct rd request, struct strbuf *answer)
{
    const int own = pvm_mytid();
    while (server->controller || find_controller(server)) {
        int tag = 0;
        batch_send(server->controller, request.at, rd_left(&request));
        if (pvm_bufinfo(pvm_recv(-1, -1), NULL, &tag, NULL) == 0 && tag == TAG_BATCH) {
            batch_unpack(answer);
            return true;
        }
        server->controller = 0;
        if (pvm_mytid() != own) { /* the daemon was lost */
            server->is_live = false;
            return false;
        }
        poll(NULL, 0, PAUSE_MS);
    }
    return false;
}

/* ---- the folder ---- */

static void consider_journal(struct query_server *server, const char *source, struct found *found)
{
    char path[PATH_BYTES];
    struct store store;
    struct strbuf error = {0};
    registry_path(&server->locator, source, JOURNAL_ENDING, path);
    const enum store_opening opening = store_open(&store, path, STORE_READ, &error);
    const uint64_t term = store.catalog.term_number;
    if (opening == STORE_FAILED) {
        text_fail(&found->remark, "%s", error.text);
    } else if (store.catalog.id == server->locator.id) {
        const enum finding finding = opening == STORE_BUSY ? FOUND_BUSY : FOUND_STORED;
        found->finding = MAX_OF(found->finding, finding);
        words_add(&found->sources, source);
        if (term > found->term || (term == found->term && store.length > found->length)) {
            const struct store worse = server->store;
            server->store = store;
            store = worse;
            found->term = term;
            found->length = server->store.length;
            str_copy(found->source, sizeof(found->source), source);
        }
    }
    store_close(&store);
    strbuf_fini(&error);
}

static void find_stored(struct query_server *server, struct found *found)
{
    struct strbuf sources = {0};
    store_close(&server->store);
    if (server->locator.id)
        registry_list_journals(&server->locator, &sources);
    WORDS_EACH(source, &sources)
        consider_journal(server, source, found);
    if (found->finding != FOUND_NOTHING) {
        text_addf(&found->path, "%s", server->store.path);
        locator_update(&server->locator, &server->store.catalog);
    }
    strbuf_fini(&sources);
}

/* ---- requests ---- */

static void find_locator(struct query_server *server)
{
    struct query *query = &server->query;
    server->is_live = try_machine(server, query->machine);
    if (server->is_live)
        return;
    locator_fini(&server->locator);
    if (registry_load(query->name, query->id, &server->locator)) {
        query->id = server->locator.id;
        server->is_live = try_machine(server, server->locator.machine);
    } else {
        server->locator = (struct locator){0};
    }
    server->is_live = server->is_live || try_all_machines(server);
}

static void list_hosts_and_voters(struct found *found)
{
    char *report;
    HOST_TABLE_EACH(host)
        words_add(&found->table, host->hi_name);
    if (pvm_inquire("voters", pvm_tidtohost(pvm_mytid()), 0, &report) == 0)
        text_addf(&found->voters, "%s", report);
}

/* A daemon that has just got its majority back has the run after all. */
static void look_here(struct query_server *server, struct found *found)
{
    const struct locator *locator = &server->locator;
    const unsigned before = suspension_count;
    find_locator(server);
    if (server->is_live)
        return;
    const bool was_suspended = suspension_count != before;
    found->daemon = join_own_daemon(server);
    if (found->daemon == DAEMON_WAITS)
        list_hosts_and_voters(found);
    pvm_exit();
    if (was_suspended && found->daemon == DAEMON_PRESENT)
        find_locator(server);
    for (size_t i = 0; i < ARRAY_LEN(locator->holders); i++) {
        const char *holder = locator->holders[i];
        char computer[LOCATOR_HOST_BYTES];
        found->has_rebooted |= *holder && registry_has_rebooted(locator, holder);
        if (*holder && registry_ran_elsewhere(locator, holder, computer))
            text_addf(&found->elsewhere, "%s%c%s%c", holder, 0, computer, 0);
    }
}

static void answer_find(struct query_server *server, struct rd request, bool wants_stored,
                        struct strbuf *answer)
{
    struct found found = {0};
    if (server->has_foreign_daemon && store_has_writer(&server->store))
        found.daemon = DAEMON_FOREIGN; /* a verb polls, and need not enrol each time */
    else if (!server->is_live)
        look_here(server, &found);
    server->has_foreign_daemon = found.daemon == DAEMON_FOREIGN;
    if (server->is_live && !wants_stored && ask_controller(server, request, answer)) {
        found_fini(&found);
        return;
    }
    if (server->is_live && !wants_stored)
        found.finding = FOUND_LEADERLESS;
    else
        find_stored(server, &found);
    found.locator = server->locator;
    found_put(answer, &found);
    found.locator = (struct locator){0};
    found_fini(&found);
}

static void erase_run(struct query_server *server)
{
    store_close(&server->store);
    if (server->is_live && reload_locator(server))
        live_run_withdraw(&server->locator);
    if (server->locator.id)
        registry_remove(&server->locator);
}

static void halt_if_waiting(const struct query_server *server)
{
    if (server->is_live)
        return;
    if (join_own_daemon(server) == DAEMON_WAITS)
        pvm_halt();
    pvm_exit();
}

static void answer_list(struct strbuf *answer)
{
    struct map runs = {0};
    query_server_list(&runs);
    known_runs_put(answer, ANSWER_DONE, 0, &runs);
    known_runs_fini(&runs);
}

static void answer_clean(const struct record *request, struct strbuf *answer)
{
    struct map runs = {0};
    struct sweep sweep = {.flags = request->number, .is_dry = (request->number & SWEEP_DRY) != 0};
    known_runs_read(request->body, &runs);
    ended_runs_sweep(&sweep, &runs);
    leftovers_sweep(&sweep);
    backups_sweep(&sweep);
    request_put(answer, ANSWER_DONE, 0, sweep.report.text, sweep.report.length);
    strbuf_fini(&sweep.report);
    known_runs_fini(&runs);
}

static void answer_report(const struct query_server *server, struct strbuf *answer)
{
    struct viewer viewer = {0};
    struct wr report = {0};
    if (server->is_live)
        viewer_look(&viewer, false, 0);
    for (size_t i = 0; i < viewer.count; i++) {
        struct seen_run *run = viewer.runs[i];
        if (run->entry.id == server->locator.id &&
            viewer_order(&viewer, run, ORDER_NONE, RUN_ALL_JOBS, (uint64_t)LOOK_S * US_PER_S) ==
                0 &&
            run->has_report && run->contact == CONTACT_ANSWERS)
            run_report_write(&report, &run->report);
    }
    viewer_close(&viewer);
    record_put_written(answer, (enum record_type)ANSWER_DONE, 0, &report);
}

/* The writer keeps its file under another name, so a process that still lives does no harm. */
static void answer_unlock(struct query_server *server, struct strbuf *answer)
{
    const char *path = server->store.path;
    char copy[PATH_BYTES], kept[PATH_BYTES];
    struct strbuf error = {0};
    path_format(copy, "%s.copy", path);
    path_format(kept, "%s.locked", path);
    unlink(copy);
    unlink(kept);
    if (file_copy(path, copy, S_IRUSR | S_IWUSR, 0) < 0 || disk_sync_path(copy) < 0 ||
        link(path, kept) < 0 || rename(copy, path) < 0 || disk_sync_name(path) < 0) {
        fail_to_write(&error, copy);
        unlink(copy);
    }
    request_put(answer, error.length ? ANSWER_FAILED : ANSWER_DONE, 0, error.text, error.length);
    strbuf_fini(&error);
}

static void answer_forward(struct query_server *server, struct rd body, struct strbuf *answer)
{
    char computer[LOCATOR_HOST_BYTES];
    string_of_rest(computer, sizeof(computer), body);
    if (!server->is_live)
        server->far_number = server->query.reach(&server->far, &server->locator, computer);
    request_put(answer, server->far_number ? ANSWER_DONE : ANSWER_GONE, 0, NULL, 0);
}

/* When the other query server has ended, this one answers again. */
static void forward_request(struct query_server *server, struct rd request, struct strbuf *answer)
{
    struct strbuf ignored = {0};
    struct record record;
    record_put(&server->far.channel.out, RECORD_BATCH, server->far_number, request.at,
               rd_left(&request));
    if (child_channel_next(&server->far, &record, &ignored) && record.type == RECORD_BATCH) {
        text_add_rest(answer, record.body);
    } else {
        child_channel_close(&server->far, false);
        server->far_number = 0;
        request_put(answer, ANSWER_GONE, 0, NULL, 0);
    }
    strbuf_fini(&ignored);
}

static void answer_request(struct query_server *server, struct rd bytes, struct strbuf *answer)
{
    const struct record request = request_read(bytes);

    switch ((int)request.type) {
    case REQUEST_FIND:
        answer_find(server, bytes, request.number == FIND_STORED, answer);
        return;
    case REQUEST_REPORT:
        answer_report(server, answer);
        return;
    case REQUEST_LIST:
        answer_list(answer);
        return;
    case REQUEST_SWEEP:
        answer_clean(&request, answer);
        return;
    case REQUEST_CHECKPOINT:
        checkpoint_request_answer(server->query.id, &request, answer);
        return;
    case REQUEST_FORWARD:
        answer_forward(server, request.body, answer);
        return;
    case REQUEST_UNLOCK:
        answer_unlock(server, answer);
        return;
    case REQUEST_ERASE:
        erase_run(server);
        break;
    case REQUEST_HALT:
        halt_if_waiting(server);
        break;
    case REQUEST_RETURN:
        request_put(answer, ANSWER_DONE, server->is_live && add_lost_holders(server) ? 1 : 0, NULL,
                    0);
        return;
    default:
        if (server->store.fd >= 0 && request_is(&request, REQUEST_READ))
            reading_answer(&request, &server->store, server->store.length, answer);
        else if (!server->is_live || !ask_controller(server, bytes, answer))
            request_put(answer, ANSWER_GONE, 0, NULL, 0);
        return;
    }
    request_put(answer, ANSWER_DONE, 0, NULL, 0);
}

void query_server_main(struct channel *channel, void *context)
{
    static struct query_server server;
    struct record record;
    struct strbuf answer = {0};
    bool has_user = true;
    server.store.fd = -1;
    server.user_fd = channel->fd;
    server.query = *(const struct query *)context;
    signal_ignore(SIGTERM); /* the machine may halt under us */
    pvmsettaskname(WORKER_PROGRAM);
    while (has_user &&
           (poll(&(struct pollfd){channel->fd, POLLIN, 0}, 1, -1) <= 0 || channel_read(channel))) {
        while (channel_next(channel, &record)) {
            has_user = record.type == RECORD_BATCH;
            if (!has_user)
                break;
            text_cut(&answer, 0);
            if (server.far_number)
                forward_request(&server, record.body, &answer);
            else
                answer_request(&server, record.body, &answer);
            record_put(&channel->out, RECORD_BATCH, record.number, answer.text, answer.length);
            channel_finish(channel);
        }
    }
    strbuf_fini(&answer);
    pvm_exit();
}
