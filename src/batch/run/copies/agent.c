/* SPDX-License-Identifier: BSD-3-Clause */
/* Obeys the records of the service, one after the other. */
#include "run/copies/agent.h"

#include "run/copies/first_change.h"
#include "run/copies/held_files.h"
#include "run/copies/live_tree.h"
#include "run/copies/part.h"
#include "run/copies/site.h"
#include "run/files/intake.h"
#include "run/files/named_files.h"
#include "run/protocol/ask.h"
#include "run/protocol/copy_records.h"
#include "run/protocol/machine.h"
#include "run/protocol/shared_mount.h"
#include "run/software/borrowed.h"
#include "run/util/folder.h"
#include "run/util/same_path.h"
#include "run/worker/workplace.h"
#include "system/proctable.h"

#include <pvm3.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { LOOK_US = 100 * US_PER_MS, REST_FACTOR = 20, MOUNT_LOOK_US = 500 * US_PER_MS };

struct agent {
    int service;
    struct folder_address address;
    struct strbuf arguments; /* word list: of the tasks */
    struct workplace place;
    char scratch_path[PATH_BYTES];
    char source[PATH_BYTES]; /* the user's very directory; "" unless the host shares it */
    struct scratch loans;    /* then takes the files from outside */
    char loans_path[PATH_BYTES];
    struct live_tree tree;
    struct site site;
    struct borrowed software;
    struct shared_mount mount;
    bool has_told_fault;
    struct strbuf brief;
    struct strbuf inside;        /* COPY_INSIDE */
    struct strbuf shared, shown; /* word lists, for the scene */
    struct strbuf command;       /* the arguments as one text */
    char project[PATH_BYTES];    /* the host's own version of the folder */
    uint64_t asked_us;           /* of the last COPY_REPORT */
    struct sender sender;
    struct held_files held;
    struct first_change first_change;
    struct strbuf failure; /* of the files that are on their way back */
    struct map users;      /* the pids of COPY_USER that still run */
    uint64_t user_count, look_us;
    uint64_t searched_count, search_us; /* |user_count| at the last search; the earliest next one */
    bool owes_folder;                   /* the service waits for the end of the intake */
    bool is_returning;
    bool has_unstored; /* changes were sent, and may not be on the user's disk */
    bool is_finished;  /* the last recall has found no process in the copy */
    bool watches_changes, is_discarded;
    bool is_over;
};

static void send_batch(struct agent *agent)
{
    struct strbuf *batch = &agent->sender.batch;
    if (batch->length > 0)
        agent->is_over |= batch_send(agent->service, batch->text, batch->length) < 0;
    text_cut(batch, 0);
}

/* Sends the problem instead, if there is one. */
static void answer(struct agent *agent, int type, uint64_t number, const char *text)
{
    const struct strbuf *problem = &agent->place.problem;
    if (problem->length > 0)
        copy_put(&agent->sender.batch, RECORD_UNFIT, 0, problem->text);
    else
        copy_put(&agent->sender.batch, type, number, text);
}

/* ---- the folder comes ---- */

static void open_site(struct agent *agent, enum scene_kind kind, const char *directory)
{
    struct site *site = &agent->site;
    const char *home = getenv("HOME");
    const bool needs_witness = kind != SCENE_SHARED || !site->plan.shares_home;
    if (site->watch.record || agent->brief.length == 0 || (!needs_witness && !site->plan.has_order))
        return;
    if (site->plan.shares_home && home)
        words_add(&agent->shared, home);
    WORDS_EACH(argument, &agent->arguments)
        text_addf(&agent->command, "%s ", argument);
    if (*strbuf_text(&agent->arguments) == '/')
        words_add(&agent->place.programs, agent->arguments.text);
    site->address = &agent->address;
    site->plan.wants_hook |= needs_witness;
    site->witness = needs_witness ? witness_open(text_reader(&agent->brief)) : nullptr;
    site->scene = (struct scene){
        .kind = kind,
        .own_project = kind != SCENE_SHARED && *agent->project ? agent->project : nullptr,
        .shared = &agent->shared,
        .software = &agent->software.roots,
        .programs = &agent->place.programs,
        .shown = &agent->shown,
        .shadow = agent->place.outside.shadow,
        .has_one_directory = agent->address.is_shared,
        .mount = agent->mount.anchor ? agent->mount.reach : nullptr,
        .returns_neighbours = kind != SCENE_SHARED && !site->plan.has_same_path,
        .command = strbuf_text(&agent->command)};
    const int error = site_open(site, directory);
    if (error)
        text_fail(&agent->place.problem,
                  "it has no room to record which files the tasks use: %s; make room in its "
                  "temporary directory, or pass --per-host '*'",
                  strerror(error));
    if (!site->plan.has_order)
        agent->tree.record = site->watch.record;
}

/* A task starts where its daemon works, so this directory is that of wd=. */
static bool is_waived(const struct agent *agent, char here[PATH_BYTES])
{
    char project[PATH_BYTES];
    if (!getcwd(here, PATH_BYTES))
        return false;
    const bool is_in_project = realpath(agent->project, project) && str_equal(here, project);
    return (agent->address.is_named_only || (agent->site.plan.may_use_project && is_in_project)) &&
           machine_lists("host", "has_wd", "1", false);
}

/* An argument with the folder's absolute path then leads into the copy. */
static bool should_mount(const struct agent *agent)
{
    struct strbuf refusal = {0};
    bool is_named = false;
    WORDS_EACH(argument, &agent->arguments)
        is_named |= named_files_name_folder(&agent->address.names, argument);
    const bool can = is_named &&
                     same_path_try(&agent->address.names, temporary_folder(), &refusal) == 0;
    strbuf_fini(&refusal);
    return can;
}

static void begin(struct agent *agent, const struct record *record)
{
    struct workplace *place = &agent->place;
    struct site_plan *plan = &agent->site.plan;
    char path[PATH_BYTES];
    agent->arguments = record_text(record);
    need_memory(folder_address_parse(&agent->address, agent->arguments.text));
    text_drop(&agent->arguments, strlen(agent->arguments.text) + 1);
    borrowed_open(&agent->software, agent->address.software, part_software_key(&agent->address),
                  &place->problem);
    place->folders = agent->address.names;
    place->has_folder = folder_find(&place->folders, agent->project);
    if (!place->has_folder || plan->is_away)
        *agent->project = '\0';
    if (agent->inside.length > 0) {
        open_site(agent, agent->site.scene.kind, agent->inside.text);
        answer(agent, COPY_PLACE, false, agent->inside.text);
    } else if (!plan->is_apart && part_find_source(&agent->address, path)) {
        if (plan->has_same_path && same_path_is_needed(&place->folders, path))
            same_path_try(&place->folders, path, &place->problem);
        str_copy(agent->source, sizeof(agent->source), path);
        answer(agent, COPY_PLACE, false, path);
    } else if (!plan->is_of_node && is_waived(agent, path)) {
        answer(agent, COPY_WAIVED, false, path);
    } else {
        plan->has_same_path = plan->has_same_path || should_mount(agent);
        answer(agent, COPY_PLACE, place->has_folder ? 1 : 0, "");
    }
    place->setup.has_same_path = plan->has_same_path;
    place->scratch.folder = place->folders.text;
    place->scratch.same_names = plan->has_same_path ? &place->folders : NULL;
}

/* Tree 0 is the working directory, as for a worker. */
static void make_scratch(struct workplace *place)
{
    struct strbuf refusals = {0};
    if (tree_place_choose_lasting(&place->scratch, &refusals)) {
        scratch_furnish(&place->scratch, 0, place->here);
        (void)!chdir(place->here);
    } else {
        text_fail(&place->problem,
                  "it has no place for a copy (%s); set XDG_STATE_HOME in ~/.pvmprofile there",
                  strbuf_text(&refusals));
    }
    strbuf_fini(&refusals);
}

static void take_outside(struct agent *agent, const struct record *record)
{
    struct workplace *place = &agent->place;
    struct scratch *scratch = *agent->source ? &agent->loans : &place->scratch;
    if (*agent->source)
        (void)!chdir(agent->source); /* for ../NAME */
    else if (!*agent->scratch_path)
        make_scratch(place);
    if (record->type == RECORD_FILE_DATA)
        copy_put(place->batch, RECORD_ACK, rd_left(&record->body), "");
    if (record->type != RECORD_OUTSIDE) {
        scratch_take(scratch, record);
        return;
    }
    if (outside_places_take(&place->outside, scratch, record, place->batch) ||
        place->outside.withheld.count > 0)
        text_fail(&place->problem,
                  "you have changed read-only data that running workers cannot get again: a path "
                  "that begins with ../, or a single file that covers the host's own; name a "
                  "directory by its absolute path, or use a new executor");
    outside_places_publish(&place->outside, part_software_key(&agent->address), &place->problem);
    text_cut(&agent->shown, 0);
    outside_places_list_mounts(&place->outside, 0, &agent->shown);
}

static void take_folder(struct agent *agent, const struct record *record)
{
    if (!*agent->scratch_path)
        make_scratch(&agent->place);
    if (agent->place.problem.length == 0)
        live_tree_take_folder(&agent->tree, record);
    agent->owes_folder = true;
}

static void advance_folder(struct agent *agent)
{
    struct workplace *place = &agent->place;
    intake_advance(&place->copy, &place->scratch, place->batch);
    if (agent->owes_folder && place->problem.length > 0)
        answer(agent, RECORD_UNFIT, false, "");
    agent->owes_folder &= place->problem.length == 0 && intake_is_under_way(&place->copy);
}

/* A record knows its directory by the inode too, which must be that of the mount. */
static void mount_directory(struct agent *agent)
{
    struct workplace *place = &agent->place;
    const char *path = agent->tree.path;
    struct stat status;
    shared_mount_open(&agent->mount, path,
                      place->setup.has_same_path ? same_path_pwd(&place->folders) : path,
                      agent->software.anchor, &place->problem);
    if (place->problem.length == 0)
        open_site(agent, SCENE_COPY, path);
    if (agent->site.watch.record)
        agent->site.watch.record->is_served = false;
    if (agent->site.watch.record && stat(agent->mount.reach, &status) == 0) {
        agent->site.watch.record->device = status.st_dev;
        agent->site.watch.record->inode = status.st_ino;
    }
}

static void complete_copy(struct agent *agent, bool may_ask)
{
    struct workplace *place = &agent->place;
    const bool is_first = !agent->tree.slot;
    if (!intake_finish(&place->copy) && may_ask) {
        answer(agent, COPY_AGAIN, false, "");
        return;
    }
    if (place->problem.length == 0)
        live_tree_furnish(&agent->tree);
    if (place->scratch.is_damaged)
        text_fail(&place->problem, "files have vanished from its cache %s; start again",
                  place->scratch.cache);
    if (place->problem.length == 0 && is_first && place->setup.has_same_path)
        same_path_try(&place->folders, agent->tree.path, &place->problem);
    if (place->problem.length == 0 && is_first && agent->mount.words.length > 0)
        mount_directory(agent);
    else if (place->problem.length == 0)
        open_site(agent, inventory_is_bare(&place->copy.inventory) ? SCENE_BARE : SCENE_COPY,
                  agent->tree.path);
    answer(agent, COPY_READY,
           2 * (uint64_t)agent->mount.anchor + (place->setup.has_same_path ? 1 : 0),
           agent->tree.path);
}

/* ---- changes go back ---- */

/* |compared| is as for site_write_report(). */
static void send_report(struct agent *agent, bool has_ended, const struct baseline *compared)
{
    struct strbuf report = {0};
    site_write_report(&agent->site, has_ended, compared, &report);
    record_put(&agent->sender.batch, (enum record_type)COPY_REPORT, agent->asked_us,
               strbuf_text(&report), report.length);
    strbuf_fini(&report);
}

static void send_explanation(struct agent *agent)
{
    struct strbuf evidence = {0};
    site_explain(&agent->site, &evidence);
    record_put(&agent->sender.batch, (enum record_type)COPY_EXPLAIN, 0, strbuf_text(&evidence),
               evidence.length);
    strbuf_fini(&evidence);
}

/* look_at_users() must still find them, to tell of the last. */
static uint64_t count_ended_users(const struct agent *agent)
{
    uint64_t count = agent->user_count;
    for (size_t i = 0; i < agent->users.count; i++)
        if (proctable_runs((pid_t)agent->users.entries[i].key))
            count--;
    return count;
}

/* The service hears of it before the answer to its next order. */
static void tell_fault(struct agent *agent)
{
    struct fs_child *mount = &agent->mount.agent;
    const char *fault = borrowed_fault(&agent->software);
    if (!fault)
        fault = site_fault(&agent->site);
    const bool is_of_mount = !fault;
    if (is_of_mount)
        fault = fs_child_fault(mount);
    if (fault && !agent->has_told_fault)
        copy_put(&agent->sender.batch,
                 is_of_mount && fs_child_is_lost(mount) ? COPY_LOST : COPY_FAULT, 0, fault);
    agent->has_told_fault |= fault != nullptr;
}

static void close_mount(struct agent *agent)
{
    tell_fault(agent);
    shared_mount_close(&agent->mount);
}

/* A mount that covers the copy lets its files go back only at the end. Processes that wait for a
 * lost mount end when that is closed. */
static void begin_return(struct agent *agent, unsigned flags)
{
    if (flags & RECALL_LAST && fs_child_is_lost(&agent->mount.agent))
        close_mount(agent);
    const char *user = flags & RECALL_LAST ? part_await_users(agent->tree.path) : NULL;
    if (user)
        text_fail(&agent->failure,
                  "%s still runs in the copy, so its further files would not come back; let your "
                  "program wait for it",
                  user);
    shared_mount_settle(&agent->mount, &agent->failure);
    tell_fault(agent);
    if (flags & RECALL_LAST)
        close_mount(agent);
    agent->is_finished = flags & RECALL_LAST && !user;
    agent->is_returning = agent->has_unstored = true;
    if (flags & RECALL_AGAIN)
        return;
    copy_put(&agent->sender.batch, COPY_ENDED, count_ended_users(agent), "");
    watch_read(&agent->site.watch);
    const bool is_covered = shared_mount_covers_copy(&agent->mount);
    if (!is_covered)
        live_tree_gather(&agent->tree, flags, &agent->sender, &agent->failure);
    if (agent->brief.length > 0)
        send_report(agent, true,
                    is_covered || agent->site.scene.kind == SCENE_SHARED
                        ? nullptr
                        : &agent->tree.slot->baseline);
    send_batch(agent); /* or the report would be held with the files */
    if (flags & RECALL_HOLD &&
        held_files_take(&agent->held, &agent->sender, agent->scratch_path, &agent->failure)) {
        agent->is_returning = false;
        copy_put(&agent->sender.batch, COPY_HELD, 0, "");
    }
}

/* A cleaner may have struck until the last file was read. */
static void end_return(struct agent *agent)
{
    struct scratch *scratch = &agent->place.scratch;
    if (scratch_is_damaged(scratch)) {
        text_cut(&agent->failure, 0);
        text_addf(&agent->failure,
                  "a cleaner has removed files of the copy from %s, so results may be wrong or "
                  "missing; set XDG_STATE_HOME in ~/.pvmprofile there, and start again",
                  scratch->parent);
    }
    copy_put(&agent->sender.batch, COPY_RECALLED, scratch->is_damaged,
             strbuf_text(&agent->failure));
    strbuf_fini(&agent->failure);
    agent->is_returning = false;
    if (agent->watches_changes && !agent->is_finished)
        first_change_watch(&agent->first_change, &agent->tree);
}

/* The loss of this host is then no failure. While a task runs nobody can tell that, because it may
 * write in the last moment. */
static void tell_if_unchanged(struct agent *agent)
{
    const uint64_t began_us = now_us();
    if (!agent->tree.slot || agent->searched_count == agent->user_count ||
        began_us < agent->search_us || agent->has_unstored ||
        shared_mount_covers_copy(&agent->mount))
        return;
    agent->searched_count = agent->user_count;
    if (!part_has_users(agent->tree.path) && !live_tree_has_changes(&agent->tree))
        copy_put(&agent->sender.batch, COPY_UNCHANGED, agent->user_count, "");
    agent->search_us = began_us + (now_us() - began_us) * REST_FACTOR;
}

static void look_at_users(struct agent *agent)
{
    for (size_t i = agent->users.count; i-- > 0;)
        if (!proctable_runs((pid_t)agent->users.entries[i].key))
            map_remove(&agent->users, agent->users.entries[i].key);
    if (agent->users.count == 0) {
        tell_if_unchanged(agent);
        copy_put(&agent->sender.batch, COPY_IDLE, agent->user_count, "");
    }
    agent->look_us = now_us() + LOOK_US;
}

/* ---- the loop ---- */

/* A file that cannot be read does not keep the others back. */
static void return_files(struct agent *agent)
{
    struct sender *sender = &agent->sender;
    if (!held_files_fill(&agent->held, sender, &agent->failure))
        return;
    for (bool has_failed = true; has_failed;) {
        struct strbuf failure = {0};
        sender_fill(sender, &failure);
        has_failed = failure.length > 0;
        text_fail(&agent->failure, "%s", strbuf_text(&failure));
        strbuf_fini(&failure);
    }
    if (list_is_empty(&sender->files))
        end_return(agent);
}

static void take_record(struct agent *agent, const struct record *record)
{
    switch ((int)record->type) {
    case COPY_BEGIN:
        begin(agent, record);
        break;
    case RECORD_MIRROR:
        take_folder(agent, record);
        break;
    case RECORD_OUTSIDE:
    case RECORD_FILE_BEGIN:
    case RECORD_FILE_DATA:
    case RECORD_FILE_END:
        take_outside(agent, record);
        break;
    case COPY_SUPPLIED: /* once there is a site, tasks start without asking */
        open_site(agent, SCENE_SHARED, agent->source);
        answer(agent, COPY_SUPPLIED, false, "");
        break;
    case RECORD_CHECK:
        complete_copy(agent, record->number != 0);
        break;
    case RECORD_ACK:
        agent->sender.unacknowledged_bytes -= record->number;
        break;
    case RECORD_READ_ONLY:
        read_only_take(&agent->place.copy.read_only, record->body);
        break;
    case COPY_GONE:
        text_add_rest(&agent->tree.gone, record->body);
        break;
    case COPY_SPARED:
        set_add(&agent->tree.spared, record->number);
        break;
    case COPY_RECORD:
        site_plan_read(record->body, &agent->site.plan);
        break;
    case COPY_BRIEF:
        text_add_rest(&agent->brief, record->body);
        break;
    case COPY_MOUNT:
        text_add_rest(&agent->mount.words, record->body);
        break;
    case COPY_INSIDE:
        text_add_rest(&agent->inside, record->body);
        agent->site.scene.kind = record->number ? SCENE_BARE : SCENE_COPY;
        break;
    case COPY_REPORT:
        agent->asked_us = record->number;
        send_report(agent, rd_left(&record->body) > 0, nullptr);
        break;
    case COPY_EXPLAIN:
        send_explanation(agent);
        break;
    case COPY_RECALL:
        begin_return(agent, (unsigned)record->number);
        break;
    case COPY_WHOLE:
        live_tree_send_again(&agent->tree, record->number, &agent->sender);
        break;
    case COPY_SEND_HELD:
        agent->is_returning = true;
        break;
    case COPY_STORED:
        agent->has_unstored = false;
        break;
    case COPY_USER:
        set_add(&agent->users, record->number);
        agent->user_count++;
        agent->look_us = now_us() + LOOK_US;
        break;
    case COPY_WATCH:
        agent->watches_changes = !shared_mount_covers_copy(&agent->mount);
        if (agent->watches_changes)
            first_change_watch(&agent->first_change, &agent->tree);
        break;
    case COPY_QUIT:
        send_batch(agent);
        agent->is_discarded = record->number != 0;
        agent->is_over = true;
        break;
    default:
        break;
    }
}

static void take_message(struct agent *agent)
{
    struct strbuf inbox = {0};
    struct record record;
    int tag, source;
    const uint64_t folder_us = mirror_download_due_us(&agent->place.copy.download);
    const uint64_t mount_us = agent->mount.agent.pid ? now_us() + MOUNT_LOOK_US : NEVER;
    const uint64_t due_us = MIN_OF(MIN_OF(folder_us, mount_us),
                                   first_change_due_us(&agent->first_change));
    const int message = pvm_nrecv(-1, -1);
    if (message == 0)
        part_wait(first_change_fd(&agent->first_change), ms_until(MIN_OF(agent->look_us, due_us)));
    else if (pvm_bufinfo(message, NULL, &tag, &source) < 0 || (tag == TAG_TASK_EXIT && source < 0))
        agent->is_over = true;
    else if (tag == TAG_BATCH && source == agent->service)
        batch_unpack(&inbox);
    tell_fault(agent);
    for (struct rd batch = text_reader(&inbox); record_next(&batch, &record);)
        take_record(agent, &record);
    strbuf_fini(&inbox);
}

static bool must_stay(struct agent *agent)
{
    if (!agent->tree.slot || agent->is_discarded)
        return false;
    return agent->has_unstored || (!agent->is_finished && (part_has_users(agent->tree.path) ||
                                                           live_tree_has_changes(&agent->tree)));
}

int agent_serve(int service)
{
    static struct agent agent;
    struct workplace *place = &agent.place;
    agent.service = service;
    agent.look_us = NEVER;
    agent.tree.place = place;
    agent.site.software = &agent.software;
    sender_init(&agent.sender);
    place->batch = &agent.sender.batch;
    place->setup.returns_new_files = true;
    place->scratch = (struct scratch){
        .path = agent.scratch_path, .problem = &place->problem, .lock_fd = -1};
    agent.loans = place->scratch;
    agent.loans.path = agent.loans_path;
    str_copy(agent.loans.parent, PATH_BYTES, temporary_folder());
    agent.is_over = pvm_notify(PvmTaskExit, TAG_TASK_EXIT, 1, &service) < 0;
    while (!agent.is_over && !signal_to_end()) {
        take_message(&agent);
        advance_folder(&agent);
        if (agent.look_us <= now_us())
            look_at_users(&agent);
        if (first_change_has_come(&agent.first_change))
            copy_put(&agent.sender.batch, COPY_CHANGED, 0, "");
        if (!agent.is_over && agent.is_returning)
            return_files(&agent);
        if (!agent.is_over)
            send_batch(&agent);
    }
    mirror_download_fini(&place->copy.download);
    site_close(&agent.site);
    shared_mount_close(&agent.mount);
    borrowed_close(&agent.software);
    outside_places_withdraw(&place->outside);
    scratch_close(&place->scratch);
    if (*agent.scratch_path && !must_stay(&agent))
        scratch_remove(agent.scratch_path);
    scratch_close(&agent.loans);
    if (*agent.loans_path)
        scratch_remove(agent.loans_path);
    if (place->setup.has_same_path)
        same_path_release(&place->folders);
    same_path_release_noted(); /* only the entries of spawned ranks know their paths */
    pvm_exit();
    return 0;
}

int agent_main(void)
{
    return part_enrol() < 0 ? EXIT_TROUBLE : agent_serve(pvm_parent());
}
