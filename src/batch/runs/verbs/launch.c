/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The first journal, the virtual machine and the first controller of a detached run.
 *
 * The command writes the whole first journal to the disk, and then forks the launcher. The launcher
 * joins or starts the virtual machine, enters the locator, spawns the controller, and waits until
 * that has the leader lock. It does so under a lock of all launchers, because two commands could
 * otherwise take the same name. The command then reads the journal as any verb does, until the run
 * has its place and workers; so the user sees the warnings of the start.
 */
#include "runs/verbs/launch.h"

#include "base/json.h"
#include "os/clock.h"
#include "os/signals.h"
#include "publish/host_table.h"
#include "run/files/named_files.h"
#include "run/mirror/progress.h"
#include "run/protocol/display.h"
#include "run/controller/run_status.h"
#include "run/protocol/host_meaning.h"
#include "run/protocol/launch_job.h"
#include "run/protocol/leader_lock.h"
#include "run/protocol/machine.h"
#include "runs/journal/registry.h"
#include "runs/journal/lasting_proofs.h"
#include "runs/journal/remarks.h"
#include "runs/query/query_server.h"
#include "runs/query/remote_query.h"
#include "runs/results/answer.h"
#include "runs/results/fetch.h"
#include "runs/results/judging.h"
#include "runs/verbs/push.h"
#include "settings/settings.h"
#include "system/machine.h"
#include "system/rand.h"

#include <inttypes.h>
#include <pvm3.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { JOBS_BYTES = 1 << 20, PAUSE_MS = 20, NAME_STEM_BYTES = 40 };

struct launch {
    const struct options *options; /* with the hosts */
    struct locator *locator;
    const char *host;   /* with the journal; "" = this one */
    const char *source; /* its name there */
};

static bool has_asked_daemon; /* else the client's |is_mobile| is unknown */

/* ---- in the virtual machine ---- */

static void refuse_name(const char *name, struct strbuf *error)
{
    text_fail(error,
              "there is a detached run \"%s\" already; choose another --name, or end it by "
              "`pvm runs %s remove`",
              name, name);
}

/* The locator also gets the hosts that the machine had before, if the run uses them. */
static void note_hosts(struct locator *locator, const struct options *options)
{
    struct host_choice choice = machine_choose_hosts(options, locator->origin, NULL);
    struct options all = {0};
    spec_put_hosts(&locator->hosts, &options->host_list);
    spec_read_hosts(&locator->hosts, true, &all);
    HOST_TABLE_EACH(host)
        if (locator_burden(locator, host->hi_name) == 0 && host_choice_uses(&choice, host->hi_name))
            host_meaning_list_present(&all.host_list, host->hi_name);
    text_cut(&locator->hosts, 0);
    spec_put_hosts(&locator->hosts, &all.host_list);
    options_fini(&all);
    strbuf_fini(&choice.marks);
}

static bool await_lock(const struct locator *locator, int candidate)
{
    char leader_lock[ENTRY_BYTES];
    while (leader_lock_holder(live_run_lock(locator, leader_lock)) == 0 &&
           pvm_pstat(candidate) == PvmOk)
        poll(NULL, 0, PAUSE_MS);
    struct locator now;
    if (!live_run_get(locator->name, locator->id, &now))
        return true; /* it is over */
    const bool has_begun = now.term > locator->term || leader_lock_holder(leader_lock) > 0;
    locator_fini(&now);
    return has_begun;
}

static void install_run(const struct launch *launch, struct strbuf *error)
{
    struct locator *locator = launch->locator, other;
    const char *machine = settings_text(SETTING_PVM_VMID);
    char own[LOCATOR_HOST_BYTES] = "", leader_lock[ENTRY_BYTES];
    live_run_own_host(own);
    if (live_run_get(locator->name, 0, &other)) {
        locator->term = MAX_OF(locator->term, other.term);
        if (other.id != locator->id)
            refuse_name(locator->name, error);
        locator_fini(&other);
        if (error->length > 0 || leader_lock_holder(live_run_lock(locator, leader_lock)) > 0)
            return;
    }
    if (!*locator->origin) {
        str_copy(locator->origin, sizeof(locator->origin), own);
        note_hosts(locator, launch->options);
    }
    const char *host = *launch->host ? launch->host : own;
    str_copy(locator->machine, sizeof(locator->machine), machine ? machine : "");
    str_copy(locator->holders[0], LOCATOR_HOST_BYTES, host);
    locator->holders[1][0] = '\0';
    const int tid = live_run_put(locator)
                        ? live_run_spawn(locator, ROLE_CONTROLLER, host, launch->source)
                        : 0;
    if (tid > 0)
        registry_save(locator);
    if (tid > 0 && await_lock(locator, tid))
        return;
    text_fail(error,
              "no controller starts on %s; see `pvm log`, and install this version of PVM "
              "there",
              host);
    live_run_withdraw(locator);
}

static bool has_other_computers(const struct host_list *host_list)
{
    for (size_t i = 0; i < host_list->count; i++)
        if (host_list->hosts[i].kind == LISTED_NAMED)
            return true;
    return false;
}

/* Asks our daemon whether a logout ends it; the daemons of other computers have warned when they
 * were added. If it does not, the command gets RECORD_SETTLED. If it does, and the machine has
 * other computers, the run may go on without this one: the warning then goes as a RECORD_BATCH, and
 * warn_of_place() decides. Else it is printed at once. */
static void warn_of_logout(const struct locator *locator, struct channel *channel)
{
    struct strbuf warning = {0};
    bool has_others = false;

    HOST_TABLE_EACH(host)
        has_others |= locator_burden(locator, host->hi_name) == 0;
    if (!machine_ask("host", true, "logout", &warning))
        record_put(&channel->out, RECORD_SETTLED, 0, NULL, 0);
    else if (has_others)
        record_put(&channel->out, RECORD_BATCH, 0, warning.text + 1, warning.length - 2);
    else
        channel_say(channel, RECORD_NOTE, "%.*s", (int)warning.length - 2, warning.text + 1);
    strbuf_fini(&warning);
}

/* The launcher, in a child. A machine that it starts goes on when this computer is closed; for
 * each such machine the command gets RECORD_READY. */
static void launch_main(struct channel *channel, void *context)
{
    const struct launch *launch = context;
    struct machine machine = {.options = launch->options, .channel = channel};
    struct strbuf error = {0};
    signal_ignore(SIGTERM);
    machine_prepare();
    if (has_other_computers(&launch->options->host_list))
        need_memory(setenv("PVM_MOBILE", "1", 0) == 0);
    if (pvm_mytid() > 0)
        registry_link_folder(launch->locator);
    if (pvm_mytid() > 0 && !query_server_join())
        machine_take_private_name(&machine);
    if (machine_join(&machine, MACHINE_FIRST) < 0)
        return;
    if (channel->has_failed) { /* a host was refused, and the command reports that as the end */
        machine_leave(&machine);
        return;
    }
    if (launch->options->launch)
        launch_test_hosts(&launch->options->description, &launch->options->host_list, channel,
                          &error);
    while (leader_lock_claim("pvm.run.launch", pvm_initsend(PvmDataDefault)) == 0)
        poll(NULL, 0, PAUSE_MS);
    if (error.length == 0)
        install_run(launch, &error);
    if (error.length == 0)
        warn_of_logout(launch->locator, channel);
    if (error.length == 0 && machine_lists("host", "mobile", "on", false))
        record_put(&channel->out, RECORD_READY, 0, NULL, 0);
    if (error.length > 0)
        channel_say(channel, RECORD_FATAL, "%s", error.text);
    else
        strbuf_fini(&machine.hosts.added); /* the run needs them */
    machine_leave(&machine);
    strbuf_fini(&error);
}

static void start_controller(struct launch *launch, struct run_client *client, struct strbuf *error)
{
    struct child_channel child;
    struct record record;
    has_asked_daemon = true;
    child_channel_open(&child, launch_main, launch, error);
    child_channel_excuse(&child, "waiting for the hosts of %s to join, and for its controller",
                         launch->locator->name);
    while (child_channel_next(&child, &record, error)) {
        client->outlives_logout |= record.type == RECORD_SETTLED;
        client->is_mobile |= record.type == RECORD_READY;
        if (record.type == RECORD_BATCH)
            string_of_rest(client->logout_warning, sizeof(client->logout_warning), record.body);
    }
    if (signal_to_end())
        text_fail(error, "interrupted");
    child_channel_close(&child, signal_to_end());
}

/* ---- telling the user ---- */

static bool relies_on_origin(const struct found *found)
{
    const struct locator *locator = &found->locator;
    return found->needs_origin || found->is_bridged ||
           locator_burden(locator, locator->holders[0]) > 0 ||
           locator_burden(locator, locator->holders[1]) > 0;
}

static bool has_one_output(void)
{
    struct stat out, err;
    return !answer_is_json() && fstat(STDOUT_FILENO, &out) == 0 &&
           fstat(STDERR_FILENO, &err) == 0 && out.st_dev == err.st_dev && out.st_ino == err.st_ino;
}

/* Standard output has two lines. But where standard error is the same file, as on a terminal, they
 * share one line with the remarks and |advice|. That leaves a good run one more for its end. */
static void tell_person(const struct locator *locator, struct strbuf *advice)
{
    static const char verbs[] =
        "follow | wait | fetch | add | retry | pause | resume | cancel | remove";
    const char *standby = locator->holders[1];
    answer_say("%s: %" PRIu64 " job%s; the controller is on %s, %s%s", locator->name,
               locator->total, locator->total == 1 ? "" : "s", locator->holders[0],
               *standby ? "its standby on " : "without a standby", standby);
    if (!has_one_output()) {
        answer_say("\npvm runs %s [%s]\n", locator->name, verbs);
        return;
    }
    text_addf(advice, "%sNext: pvm runs %s [%s]", advice->length > 0 ? ". " : "", locator->name,
              verbs);
    remarks_print_after(". ", locator, advice->text);
    strbuf_fini(advice);
}

/* |options| are those of a new run, or NULL. */
static void tell_start(const struct locator *locator, const struct options *options,
                       struct strbuf *advice)
{
    const char *controller = locator->holders[0], *standby = locator->holders[1];
    struct strbuf event = {0};
    if (options && options->is_json) {
        json_addf(&event, "{event:'detached' name:%s id:'%016" PRIx64 "' total:%" PRIu64,
                  locator->name, locator->id, locator->total);
        json_addf(&event, "host:%s standby:%s}", controller, standby);
        need_memory(!event.failed);
        answer_say("%s\n", event.text);
        strbuf_fini(&event);
    } else if (options && options->prints_name) {
        answer_say("%s\n", locator->name);
    } else {
        tell_person(locator, advice);
    }
}

static void warn_of_place(const struct run_client *client)
{
    const struct locator *locator = &client->found.locator;
    const char *controller = locator->holders[0];
    if (strstr(strbuf_text(&client->found.path), "/.state/" REGISTRY_RUNS "/"))
        fprintf(stderr,
                "pvm run: the home on %s is full or cannot be written, so the journal is %s, which "
                "the system may clear; fetch the results soon\n",
                controller, client->found.path.text);
    if (*client->logout_warning && relies_on_origin(&client->found))
        fprintf(stderr, "pvm run: %s\n", client->logout_warning);
}

/* Appends a sentence on the computers without which the run cannot go on, if there are any. */
static void describe_reliance(const struct run_client *client, struct strbuf *text)
{
    const struct locator *locator = &client->found.locator;
    const char *controller = locator->holders[0], *standby = locator->holders[1];
    if (locator_burden(locator, controller) > 0 && !client->outlives_logout)
        text_addf(text,
                  "the run stops with the daemon on %s; `pvm runs %s resume` then resumes "
                  "it",
                  controller, locator->name);
    else if (locator_burden(locator, controller) > 0)
        text_addf(text,
                  "the run continues without this terminal, but this computer must stay on; after "
                  "a reboot `pvm runs %s resume` resumes it",
                  locator->name);
    else if (client->found.needs_origin)
        text_addf(
            text,
            "only %s can run the jobs, so the run pauses while that computer is "
            "closed; give the servers what they lack, as with --copy and --transfer, and start "
            "it again after `pvm runs %s remove --force`",
            locator->origin, locator->name);
    else if (client->found.is_bridged)
        text_addf(text,
                  "%s reaches other hosts only through %s, so the run may pause while that "
                  "computer is closed; let UDP pass between the servers, as `pvm check` explains",
                  controller, locator->origin);
    else if (has_asked_daemon && (!*standby || locator_burden(locator, standby) > 0))
        text_addf(text,
                  "two hosts have no majority after a loss: the run pauses if %s is lost, which a "
                  "third host prevents; %s",
                  controller,
                  client->is_mobile ? "you may close this computer"
                                    : "keep this computer on, or start PVM with PVM_MOBILE=1");
}

/* The controller of a run that is over and has no results ends by itself, unless it is resumed. The
 * user is told why the run has stopped, and so of no failure here. */
static void discard_new_run(struct run_client *client)
{
    const struct found *found = &client->found;
    struct strbuf ignored = {0};
    while (run_client_is_live(client) && found->remark.length == 0 &&
           run_client_refresh(client, &ignored) == 0 && found->locator.is_stopped)
        poll(NULL, 0, PAUSE_MS);
    run_client_outwait(client, false, &ignored);
    if (found->finding == FOUND_STORED && found->locator.results == 0)
        run_client_tell_all(client, REQUEST_ERASE, &ignored);
    strbuf_fini(&ignored);
}

/* Prints what is not in the word list |told|, and adds it. */
static void tell_transfer(const struct found *found, struct display *display, struct strbuf *told)
{
    char line[TRANSFER_LINE_BYTES];
    const char *progress = strbuf_text(&found->progress);
    if (found->announced_bytes &&
        !words_have(told, transfer_announcement(PUSH_HOST, found->announced_bytes, line))) {
        display_say(display, "%s", line);
        words_add(told, line);
    }
    if (*progress && !words_have(told, progress)) {
        display_step(display, progress);
        words_add(told, progress);
    }
}

void launch_settle(struct run_client *client, const struct options *options, struct strbuf *error)
{
    struct replay replay = {.client = client, .brief_until = NEVER};
    const struct catalog *catalog = &replay.catalog;
    const uint64_t earlier_terms = client->found.term > 2 ? client->found.term - 1 : 0;
    struct journal_record record;
    struct strbuf told = {0}; /* a new controller repeats some notes */
    static const struct options defaults;
    struct display display;
    display_init(&display, &defaults);
    for (bool is_last = false; !is_last && run_client_refresh(client, error) == 0;) {
        is_last = client->found.is_settled || !run_client_is_live(client) ||
                  client->found.remark.length > 0;
        for (enum replay_step step;
             (step = replay_next(&replay, &record, error)) < REPLAY_CAUGHT_UP;) {
            const char *note = strbuf_text(&catalog->note);
            if (step != REPLAY_RECORD || record.type != JOURNAL_NOTE ||
                catalog->term_number < earlier_terms || replay_notes_wait(&replay) ||
                words_have(&told, note))
                continue;
            if (record.number == 1)
                remarks_add(note);
            else
                fprintf(stderr, "pvm run: %s\n", note);
            words_add(&told, note);
        }
        if (!(options && options->is_quiet))
            tell_transfer(&client->found, &display, &told);
        poll(NULL, 0, is_last ? 0 : PAUSE_MS);
    }
    strbuf_fini(&told);
    replay_tell_wait(&replay);
    if (client->found.remark.length > 0)
        fprintf(stderr, "pvm run: %s\n", client->found.remark.text);
    const bool has_stopped = error->length == 0 && catalog->is_stopped &&
                             catalog->result_count == 0;
    if (has_stopped && options) {
        discard_new_run(client);
        text_fail(error, "%s", strbuf_text(&catalog->reason));
    } else if (has_stopped) {
        text_fail(error, "%s; then `pvm runs %s resume`, or `pvm runs %s remove`",
                  strbuf_text(&catalog->reason), client->name, client->name);
    }
    struct strbuf advice = {0};
    if (error->length == 0) {
        stage_note_launched(&client->found.locator);
        describe_reliance(client, &advice);
        tell_start(&client->found.locator, options, &advice);
        warn_of_place(client);
    }
    remarks_print(&client->found.locator, strbuf_text(&advice));
    strbuf_fini(&advice);
    replay_fini(&replay, error->length > 0);
}

/* ---- a new run ---- */

/* Refuses at once a number of jobs that would only exhaust the memory after a long time. Each
 * process of a detached run holds a table of all jobs. Several of them run on this computer, so a
 * single table of SWAP_FACTOR times its memory is beyond any swap space. */
static bool has_memory_for_jobs(const struct feed *feed, struct strbuf *error)
{
    enum { SWAP_FACTOR = 4 };
    const uint64_t most = machine_memory_use("").total_bytes / sizeof(struct catalog_job) *
                          SWAP_FACTOR;
    const bool is_counted = feed_descriptor(feed) < 0; /* else the total is an estimate */
    if (most == 0 || !is_counted || feed_total(feed) <= most)
        return true;
    text_fail(error,
              "%" PRIu64 " jobs are too many for a detached run, which keeps them all in memory. "
              "Split the inputs into several runs, or run without --detach.",
              feed_total(feed));
    return false;
}

uint64_t launch_pack_jobs(const struct plan *plan, struct feed *feed, struct packing *packing)
{
    struct wr jobs = {0}, body = {0};
    struct strbuf files = {0};
    struct binding job;
    struct block *block;
    enum input_result result;
    const bool fits = has_memory_for_jobs(feed, packing->error);
    while (fits && !signal_to_end() && (result = feed_next(feed, &job, &block)) <= INPUT_WAIT) {
        if (result == INPUT_WAIT) {
            if (poll(&(struct pollfd){feed_descriptor(feed), POLLIN, 0}, 1, -1) > 0)
                feed_read(feed);
            continue;
        }
        plan_list_files(plan, &job, &files);
        stage_list_outside(packing, plan, &job, &files);
        if (packing->added_paths)
            named_files_list(&plan->options->template, &job, NAMED_ALL, packing->added_paths);
        journal_put_text(&body, job.values.text, job.values.length);
        strbuf_fini(&job.values);
        if (body.length >= JOBS_BYTES) {
            journal_put_written(&jobs, JOURNAL_JOBS, rand_u64(), &body);
            body = (struct wr){0};
        }
    }
    journal_put_written(&jobs, JOURNAL_JOBS, rand_u64(), &body);
    need_memory(!jobs.bad);
    if (signal_to_end())
        text_fail(packing->error, "interrupted");
    WORDS_EACH(path, &files)
        stage_pack(packing, path, false);
    stage_finish(packing, &jobs);
    strbuf_fini(&files);
    return feed->count;
}

struct draft {
    struct store store;
    struct strbuf *error;
};

static int write_draft(void *context, struct rd records)
{
    struct draft *draft = context;
    store_add(&draft->store, records);
    if (signal_to_end())
        return text_fail(draft->error, "interrupted");
    return store_flush(&draft->store) < 0 ? fail_to_write(draft->error, draft->store.path) : 0;
}

static void write_journal(char *const *argv, const struct plan *plan, struct feed *feed,
                          struct rd records, struct locator *locator, struct strbuf *error)
{
    char path[PATH_BYTES];
    struct draft draft = {.store.fd = -1, .error = error};
    struct packing packing = {.folder = plan->folders.text,
                              .take = write_draft,
                              .context = &draft,
                              .error = error,
                              .catalog = &draft.store.catalog};
    struct wr spec = {0};
    struct strbuf common = {0};
    if (registry_make_folder(locator, error) < 0)
        return;
    stage_note_names(locator);
    registry_path(locator, REGISTRY_FIRST_SOURCE, JOURNAL_ENDING, path);
    if (fetch_prepare(locator, plan->folders.text) < 0) {
        fail_to_write(error, registry_path(locator, "", "", path));
    } else if (store_open(&draft.store, path, STORE_MAKE, error) == STORE_OPEN) {
        struct plan stored = *plan;
        lasting_proofs_make(locator, &stored);
        spec_put(&spec, argv, &stored);
        journal_put_written(&packing.records, JOURNAL_SPEC, locator->id, &spec);
        judging_put_brief(&packing.records, plan);
        wr_bytes(&packing.records, records.at, rd_left(&records));
        spec_list_common_files(plan, &common);
        stage_list_outside(&packing, plan, NULL, &common);
        WORDS_EACH(file, &common)
            stage_pack(&packing, file, true);
        stage_pack_lists(&packing, plan);
        launch_pack_jobs(plan, feed, &packing);
        locator_update(locator, &draft.store.catalog);
        if (store_sync(&draft.store) < 0)
            fail_to_write(error, path);
    }
    store_close(&draft.store);
    strbuf_fini(&common);
}

static void name_run(const struct options *options, struct locator *locator, struct strbuf *error)
{
    struct strbuf command = {0}, chosen = {0};
    struct locator other;
    run_status_name(options, &chosen);
    if (options->prints_name && !options->name) { /* scripts start many at once */
        text_cut(&chosen, MIN_OF(chosen.length, NAME_STEM_BYTES));
        text_addf(&chosen, "-%08" PRIx32, (uint32_t)rand_u64());
    }
    const char *name = chosen.text;
    run_status_command(options, &command);
    str_copy(locator->command, sizeof(locator->command), strbuf_text(&command));
    str_copy(locator->name, sizeof(locator->name), name);
    strbuf_fini(&command);
    if (!locator_name_is_valid(name)) {
        text_fail(error, "a detached run needs a name of up to 64 letters, digits, '.', '_' and "
                         "'-'; give it one with --name");
    } else if (registry_load(name, 0, &other)) {
        refuse_name(name, error);
        locator_fini(&other);
    }
    strbuf_fini(&chosen);
}

int launch_run(char *const *argv, const struct plan *plan, struct feed *feed, struct rd records,
               struct locator *started, struct strbuf *input_error, struct strbuf *error)
{
    struct locator locator = {.id = clock_wall_us()};
    struct run_client client = {.name = locator.name, .id = locator.id};
    name_run(plan->options, &locator, error);
    if (error->length > 0)
        return -1;
    signals_watch((int[]){SIGINT, SIGTERM, SIGHUP, 0});
    raise(SIGINT); /* so that the first Ctrl-C ends it */
    WORDS_EACH(warning, &plan->warnings)
        fprintf(stderr, "pvm run: %s\n", warning);
    write_journal(argv, plan, feed, records, &locator, error);
    if (input_error->length > 0)
        text_fail(error, "%s", input_error->text);
    if (locator.total == 0)
        text_fail(error,
                  "there are no inputs, so no run was started; --once runs the command once");
    struct locator saved;
    if (error->length == 0)
        start_controller(&(struct launch){plan->options, &locator, "", REGISTRY_FIRST_SOURCE},
                         &client, error);
    if (error->length > 0 && signal_to_end() && registry_load(locator.name, locator.id, &saved))
        locator_fini(&saved); /* it runs */
    else if (error->length > 0)
        registry_remove(&locator);
    else if (run_client_find(&client, error) == 0)
        launch_settle(&client, plan->options, error);
    started->id = locator.id;
    str_copy(started->name, sizeof(started->name), locator.name);
    run_client_close(&client);
    return text_status(error);
}

/* ---- an old run ---- */

static void check_alone(const struct run_client *client, bool is_forced, struct strbuf *error)
{
    const char *missing = run_client_missing(client);
    if (client->found.finding == FOUND_BUSY && !run_client_unreached(client))
        text_fail(error,
                  "%s still has a controller or standby on %s, which is cut off from most hosts; "
                  "bring these back, or let `pvm runs %s resume --force` halt that virtual machine",
                  client->name, run_client_host(client), client->name);
    else if (missing && !is_forced)
        run_client_explain_missing(client, missing, error);
}

static void look_at_hosts(struct channel *channel, void *context)
{
    int count = 0;
    if (pvm_config(&count, NULL, NULL) == 0 && count > 1)
        record_put(&channel->out, RECORD_CONNECTED, 0, NULL, 0);
    pvm_exit();
}

/* Hosts without a name would be added to those that a running machine has of them. */
static bool has_machine_of_several(struct strbuf *error)
{
    struct child_channel child;
    struct record record;
    child_channel_open(&child, look_at_hosts, NULL, error);
    const bool has_several = child_channel_next(&child, &record, error);
    child_channel_close(&child, false);
    return has_several;
}

int launch_again(struct run_client *client, bool is_forced, bool pauses, struct strbuf *error)
{
    struct options options = {0};
    if (run_client_outwait(client, is_forced, error) < 0)
        return -1;
    if (run_client_is_live(client))
        return 0;
    check_alone(client, is_forced, error);
    if (error->length > 0)
        return -1;
    struct found found = client->found;
    char host[LOCATOR_HOST_BYTES];
    str_copy(host, sizeof(host), client->endpoints[client->best].host);
    client->found = (struct found){0};
    run_client_close(client);
    found.locator.term = MAX_OF(found.locator.term, found.term);
    found.locator.is_paused = pauses;
    remote_query_hosts(&found.locator, !has_machine_of_several(error), &options);
    if (error->length == 0)
        start_controller(&(struct launch){&options, &found.locator, host, found.source}, client,
                         error);
    options_fini(&options);
    found_fini(&found);
    client->wants_stored = false;
    return error->length > 0 ? -1 : run_client_find(client, error);
}
