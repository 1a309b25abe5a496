/* SPDX-License-Identifier: BSD-3-Clause */
/* Obeys the records of the service, one after the other. */
#include "run/copies/agent.h"

#include "run/copies/first_change.h"
#include "run/copies/held_files.h"
#include "run/copies/live_tree.h"
#include "run/copies/part.h"
#include "run/copies/site.h"
#include "run/files/intake.h"
#include "run/protocol/copy_records.h"
#include "run/protocol/machine.h"
#include "run/util/folder.h"
#include "run/util/same_path.h"
#include "run/worker/way_out.h"
#include "system/proctable.h"

#include <pvm3.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { LOOK_US = 100 * US_PER_MS, REST_FACTOR = 20 };

struct agent {
    int service;
    struct folder_address address;
    struct strbuf arguments; /* word list: of the tasks */
    struct workplace place;
    char scratch_path[PATH_BYTES];
    struct live_tree tree;
    struct strbuf address_text;
    struct site_plan plan;
    struct site site;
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
    bool is_over;
};

/* Sends the problem instead, if there is one. */
static void answer(struct agent *agent, int type, const char *text)
{
    const struct strbuf *problem = &agent->place.problem;
    if (problem->length > 0)
        copy_put(&agent->sender.batch, RECORD_UNFIT, 0, problem->text);
    else
        copy_put(&agent->sender.batch, type, 0, text);
}

/* ---- the folder comes ---- */

static void begin(struct agent *agent, const struct record *record)
{
    struct workplace *place = &agent->place;
    char path[PATH_BYTES];
    agent->arguments = record_text(record);
    need_memory(folder_address_parse(&agent->address, agent->arguments.text));
    text_addf(&agent->address_text, "%s", agent->arguments.text);
    text_drop(&agent->arguments, strlen(agent->arguments.text) + 1);
    place->folders = agent->address.names;
    place->has_folder = folder_find(&place->folders, path);
    place->setup.has_same_path = agent->address.has_same_path;
    place->scratch.folder = place->folders.text;
    place->scratch.same_names = place->setup.has_same_path ? &place->folders : NULL;
    if (!part_find_source(&agent->address, path))
        *path = '\0';
    else if (place->setup.has_same_path && same_path_is_needed(&place->folders, path))
        same_path_try(&place->folders, path, &place->problem);
    if (*path)
        site_open(&agent->site, agent->plan, agent->address_text.text, path);
    answer(agent, COPY_PLACE, path);
}

/* Tree 0 stays empty. It is the working directory that run/worker/way_out.h expects. */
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
        answer(agent, RECORD_UNFIT, "");
    agent->owes_folder &= place->problem.length == 0 && intake_is_under_way(&place->copy);
}

static void complete_copy(struct agent *agent, bool may_ask)
{
    struct workplace *place = &agent->place;
    const bool is_first = !agent->tree.slot;
    if (!intake_finish(&place->copy) && may_ask) {
        answer(agent, COPY_AGAIN, "");
        return;
    }
    if (is_first)
        way_out_check_values(place, &agent->arguments);
    if (place->problem.length == 0)
        live_tree_furnish(&agent->tree);
    if (place->scratch.is_damaged)
        text_fail(&place->problem, "files have vanished from its cache %s; start again",
                  place->scratch.cache);
    if (place->problem.length == 0 && is_first && place->setup.has_same_path)
        same_path_try(&place->folders, agent->tree.path, &place->problem);
    if (place->problem.length == 0 && is_first && place->has_folder && !place->setup.has_same_path)
        copy_put(place->batch, COPY_HAS_OWN, 0, "");
    if (place->problem.length == 0)
        site_open(&agent->site, agent->plan, agent->address_text.text, agent->tree.path);
    answer(agent, COPY_READY, agent->tree.path);
}

/* ---- changes go back ---- */

static void send_report(struct agent *agent)
{
    struct strbuf report = {0};
    site_write_report(&agent->site, &report);
    copy_put_words(&agent->sender.batch, COPY_REPORT, &report);
    strbuf_fini(&report);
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

static void begin_return(struct agent *agent, unsigned flags)
{
    const char *user = flags & RECALL_LAST ? part_await_users(agent->tree.path) : NULL;
    if (user)
        record_put_note(&agent->sender.batch,
                        "%s still runs in the copy, so its further files stay there, in %s; let "
                        "your program wait for it",
                        user, agent->tree.path);
    agent->is_finished = flags & RECALL_LAST && !user;
    agent->is_returning = agent->has_unstored = true;
    if (flags & RECALL_AGAIN)
        return;
    copy_put(&agent->sender.batch, COPY_ENDED, count_ended_users(agent), "");
    live_tree_gather(&agent->tree, flags, &agent->sender, &agent->failure);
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
    way_out_check_host(&agent->place, &agent->failure);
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
}

/* The loss of this host is then no failure. While a task runs nobody can tell that, because it may
 * write in the last moment. */
static void tell_if_unchanged(struct agent *agent)
{
    const uint64_t began_us = now_us();
    if (agent->searched_count == agent->user_count || began_us < agent->search_us ||
        agent->has_unstored)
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

static void take_record(struct agent *agent, const struct record *record)
{
    switch ((int)record->type) {
    case COPY_BEGIN:
        begin(agent, record);
        break;
    case RECORD_MIRROR:
        take_folder(agent, record);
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
        site_plan_read(record->body, &agent->plan);
        break;
    case COPY_REPORT:
        send_report(agent);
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
    case COPY_LIST:
        live_tree_list(&agent->tree);
        answer(agent, COPY_READY, agent->tree.path);
        break;
    case COPY_USER:
        set_add(&agent->users, record->number);
        agent->user_count++;
        agent->look_us = now_us() + LOOK_US;
        break;
    case COPY_WATCH:
        first_change_watch(&agent->first_change, &agent->tree);
        break;
    case COPY_QUIT:
        agent->is_over = true;
        break;
    default:
        break;
    }
}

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

static void send_batch(struct agent *agent)
{
    struct sender *sender = &agent->sender;
    if (agent->is_returning)
        return_files(agent);
    if (sender->batch.length > 0)
        agent->is_over |= batch_send(agent->service, sender->batch.text, sender->batch.length) < 0;
    text_cut(&sender->batch, 0);
}

static void take_message(struct agent *agent)
{
    struct strbuf inbox = {0};
    struct record record;
    int tag, source;
    const uint64_t folder_us = mirror_download_due_us(&agent->place.copy.download);
    const uint64_t due_us = MIN_OF(folder_us, first_change_due_us(&agent->first_change));
    const int message = pvm_nrecv(-1, -1);
    if (message == 0)
        part_wait(first_change_fd(&agent->first_change), ms_until(MIN_OF(agent->look_us, due_us)));
    else if (pvm_bufinfo(message, NULL, &tag, &source) < 0 || (tag == TAG_TASK_EXIT && source < 0))
        agent->is_over = true;
    else if (tag == TAG_BATCH && source == agent->service)
        batch_unpack(&inbox);
    for (struct rd batch = text_reader(&inbox); record_next(&batch, &record);)
        take_record(agent, &record);
    strbuf_fini(&inbox);
}

static bool must_stay(struct agent *agent)
{
    if (!agent->tree.slot)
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
    sender_init(&agent.sender);
    place->batch = &agent.sender.batch;
    place->setup.returns_new_files = place->is_of_agent = true;
    place->scratch = (struct scratch){
        .path = agent.scratch_path, .problem = &place->problem, .lock_fd = -1};
    agent.is_over = pvm_notify(PvmTaskExit, TAG_TASK_EXIT, 1, &service) < 0;
    while (!agent.is_over && !signal_to_end()) {
        take_message(&agent);
        advance_folder(&agent);
        if (agent.look_us <= now_us())
            look_at_users(&agent);
        if (first_change_has_come(&agent.first_change))
            copy_put(&agent.sender.batch, COPY_CHANGED, 0, "");
        if (!agent.is_over)
            send_batch(&agent);
    }
    mirror_download_fini(&place->copy.download);
    site_close(&agent.site);
    scratch_close(&place->scratch);
    if (*agent.scratch_path && !must_stay(&agent))
        scratch_remove(agent.scratch_path);
    if (place->setup.has_same_path)
        same_path_release(&place->folders);
    pvm_exit();
    return 0;
}

int agent_main(void)
{
    return part_enrol() < 0 ? EXIT_TROUBLE : agent_serve(pvm_parent());
}
