/* SPDX-License-Identifier: BSD-3-Clause */
/* One listing of the folder serves the copies that are made at the same time. */
#include "run/copies/fleet.h"

#include "publish/host_table.h"
#include "run/copies/agent.h"
#include "run/copies/part.h"
#include "run/options/per_host.h"
#include "run/protocol/ask.h"
#include "run/protocol/machine.h"
#include "run/util/tree.h"

#include <sys/socket.h>
#include <unistd.h>

enum { TRANSFER_LOOK_MS = 100 };

/* ---- sites ---- */

const struct host_copy *fleet_copy_of(const struct fleet *fleet, uint32_t site)
{
    return map_get(&fleet->copies, site);
}

const struct site_report *fleet_report_of(const struct fleet *fleet, uint32_t site)
{
    return fleet_copy_of(fleet, site) ? &fleet_copy_of(fleet, site)->report : &fleet->hub.report;
}

uint32_t fleet_place_of(const struct fleet *fleet, uint32_t site)
{
    return fleet_copy_of(fleet, site) ? host_copy_place(fleet_copy_of(fleet, site)) : 0;
}

const char *fleet_host_of(const struct fleet *fleet, uint32_t site)
{
    return fleet_copy_of(fleet, site) ? fleet_copy_of(fleet, site)->host : fleet->hub.host;
}

/* ---- agents ---- */

static struct host_copy *find_copy(const struct fleet *fleet, int host_tid, uint64_t computer)
{
    MAP_EACH(struct host_copy, copy, &fleet->agents)
        if (copy->host_tid == host_tid && copy->computer == computer && !copy->is_closing)
            return copy;
    return NULL;
}

static struct host_copy *add_copy(struct fleet *fleet, int host_tid, uint64_t computer)
{
    const uint64_t number = fleet->copies.count + 1;
    struct host_copy *copy = entry_make(&fleet->copies, number, sizeof(*copy));
    copy->hub = &fleet->hub;
    copy->number = (uint32_t)number;
    copy->host_tid = host_tid;
    copy->computer = computer;
    str_copy(copy->host, sizeof(copy->host), host_table_name(host_tid));
    copy->is_served = fleet->hub.address.is_shared && !fleet->serving_tid;
    copy->is_mount = fleet->hub.address.is_shared && !copy->is_served;
    sender_init(&copy->sender);
    copy->arrivals.origin = &fleet->hub.origin;
    copy->arrivals.job = (struct job){.binding.number = number, .host = copy->host};
    return copy;
}

/* Returns false if the host must mount even a folder that it sees: that is not the served one, or
 * the cache of a file server lies between. */
static bool order_mount(const struct fleet *fleet, struct host_copy *copy)
{
    const struct hub *hub = &fleet->hub;
    const struct host_copy *served = fleet->served;
    const bool is_source = !served || served->place.length == 0;
    const char *root = hub->address.source;
    struct strbuf words = {0};
    if (served)
        root = strbuf_text(is_source ? &served->shared : &served->place);
    words_add(&words, root);
    words_add(&words, is_source ? hub->shared_since : "0");
    words_add(&words, site_key(&hub->address, root, (char[SITE_KEY_BYTES]){}));
    WORDS_EACH(pattern, &hub->per_host)
        if (per_host_names_files(pattern))
            text_addf(&words, "%s" FOLDER_SEPARATOR, pattern);
    text_addf(&words, "%c%d%c%s%c", 0, fleet->serving_tid, 0, hub->serving_host, 0);
    copy_put_words(&copy->sender.batch, COPY_MOUNT, &words);
    strbuf_fini(&words);
    return is_source && (!folder_mark_needs_proof(hub->address.mark) ||
                         (copy->host_tid == fleet->serving_tid && !copy->computer));
}

static void send_plan(const struct fleet *fleet, struct host_copy *copy)
{
    const struct hub *hub = &fleet->hub;
    const bool may_look_alike = folder_mark_needs_proof(hub->address.mark) && !hub->address.job;
    struct site_plan plan = hub->site.plan;
    plan.site = copy->number;
    plan.is_of_node = copy->computer != 0;
    plan.is_apart = may_look_alike && !machine_host_shares(copy->host_tid, &hub->address.names);
    if (copy->is_mount && !order_mount(fleet, copy))
        plan.is_apart = true;
    plan.shares_home = hub->judge && !plan.is_away && machine_host_shares_home(copy->host_tid);
    plan.has_same_path |= copy->outer && copy->outer->has_same_path;
    site_plan_put(&copy->sender.batch, (enum record_type)COPY_RECORD, 0, &plan);
    if (hub->judge)
        copy_put_words(&copy->sender.batch, COPY_BRIEF, judge_brief(hub->judge));
    if (copy->outer)
        copy_put(&copy->sender.batch, COPY_INSIDE, copy->outer->is_bare ? 1 : 0,
                 copy->outer->place.text);
}

static void greet_agent(struct fleet *fleet, struct host_copy *copy, int tid)
{
    copy->tid = tid;
    copy->is_busy = true;
    need_memory(map_put(&fleet->agents, (uint32_t)tid, copy) == 0);
    pvm_notify(PvmTaskExit, TAG_TASK_EXIT, 1, &tid);
    send_plan(fleet, copy);
    copy_put_words(&copy->sender.batch, COPY_BEGIN, &fleet->hub.greeting);
    copy_put_words(&copy->sender.batch, RECORD_READ_ONLY, &fleet->hub.read_only.names);
}

struct host_copy *fleet_provide(struct fleet *fleet, int host_tid)
{
    struct host_copy *copy = find_copy(fleet, host_tid, 0);
    int tid;
    if (copy)
        return copy;
    copy = add_copy(fleet, host_tid, 0);
    if (pvm_spawn(WORKER_PROGRAM, (char *[]){AGENT_OPTION, NULL}, PvmTaskHost | PvmMppFront,
                  copy->host, 1, &tid) == 1) {
        greet_agent(fleet, copy, tid);
    } else {
        text_fail(&copy->failure, WORKER_PROGRAM " does not start there: %s",
                  *pvm_reason() ? pvm_reason() : pvm_strerror());
        host_copy_take_end(copy);
    }
    return copy;
}

/* The tasks of all hosts write there, so it counts as entered to its end. */
void fleet_provide_served(struct fleet *fleet)
{
    const int tid = host_table_tid(fleet->hub.serving_host);
    if (tid != pvm_tidtohost(fleet->hub.tid) || fleet->copies_everywhere) {
        fleet->served = fleet_provide(fleet, tid);
        fleet->served->is_entered = true;
    }
    fleet->serving_tid = tid;
    fleet_serve(fleet, -1);
}

/* ---- messages ---- */

static void take_wish(struct fleet *fleet, int tid)
{
    const struct copy_wish wish = copy_wish_unpack();
    const int host_tid = pvm_tidtohost(tid);
    if (fleet->is_ending || wish.address_key != folder_address_key(&fleet->hub.address)) {
        copy_wish_answer(tid, RECORD_UNFIT, 0,
                         "the program that has offered it has ended; let it wait for this task");
        return;
    }
    struct host_copy *copy = wish.computer ? find_copy(fleet, host_tid, wish.computer)
                                           : fleet_provide(fleet, host_tid);
    if (copy) {
        struct copy_waiter *waiter = entry_make(&copy->waiters, (uint32_t)tid, sizeof(*waiter));
        *waiter = (struct copy_waiter){tid, wish};
    } else {
        copy_wish_answer(tid, COPY_BECOME, 0, "");
        copy = add_copy(fleet, host_tid, wish.computer);
        const struct host_copy *outer = wish.sees_copy ? find_copy(fleet, host_tid, 0) : nullptr;
        copy->outer = outer && host_copy_is_open(outer) ? outer : nullptr;
        greet_agent(fleet, copy, tid);
    }
}

static void take_batch(struct host_copy *copy)
{
    struct strbuf inbox = {0};
    struct record record;
    batch_unpack(&inbox);
    for (struct rd batch = text_reader(&inbox); record_next(&batch, &record);)
        host_copy_take(copy, &record);
    strbuf_fini(&inbox);
}

static void take_exit(struct fleet *fleet)
{
    int tid = 0;
    pvm_upkint(&tid, 1, 1);
    struct host_copy *copy = map_remove(&fleet->agents, (uint32_t)tid);
    if (copy)
        host_copy_take_end(copy);
}

static void cut_off(struct fleet *fleet)
{
    fleet->is_cut_off = true;
    FLEET_EACH(copy, fleet)
    host_copy_take_end(copy);
    pvm_exit();
}

/* Returns false if there is none. */
static bool take_message(struct fleet *fleet)
{
    int tag, source;
    const bool is_enrolled = !signal_to_end() && pvm_mytid() == fleet->hub.tid;
    const int message = is_enrolled ? pvm_nrecv(-1, -1) : PvmSysErr;
    if (message == 0)
        return false;
    if (message < 0 || pvm_bufinfo(message, NULL, &tag, &source) < 0)
        cut_off(fleet);
    else if (tag == TAG_COPY_WANTED)
        take_wish(fleet, source);
    else if (tag == TAG_TASK_EXIT && source < 0)
        take_exit(fleet);
    else if (tag == TAG_BATCH && map_get(&fleet->agents, (uint32_t)source))
        take_batch(map_get(&fleet->agents, (uint32_t)source));
    return true;
}

/* ---- the loop ---- */

static void remark_on_home(struct fleet *fleet)
{
    struct origin *origin = &fleet->hub.origin;
    if (fleet->has_told_home || origin->offer.base.length == 0 || fleet->hub.address.job)
        return;
    fleet->has_told_home = true;
    if (offer_holds_home(&origin->offer))
        display_remark(&origin->display, "the hidden entries of your home directory are not sent");
}

/* True if the launcher's next request begins with |verb|, or with nullptr if it has gone. */
static bool is_pending(const char *verb)
{
    char begin[16] = "";
    const ssize_t got = recv(STDIN_FILENO, begin, sizeof(begin) - 1, MSG_PEEK | MSG_DONTWAIT);
    return verb ? str_has_prefix(begin, verb) : got == 0;
}

bool fleet_tell_progress(void *context, const struct strbuf *line)
{
    struct fleet *fleet = context;
    if (transfer_timer_tick(&fleet->timer, line) && !fleet->hub.address.job)
        display_step(&fleet->hub.origin.display, line->text);
    return line->length == 0 || !(is_pending(nullptr) || is_pending("end"));
}

/* Returns how many milliseconds the loop may wait, or -1. */
static int review_uploads(struct fleet *fleet)
{
    struct strbuf line = {0};
    bool is_due = false;
    FLEET_EACH(copy, fleet)
    {
        transfer_describe(&line, copy->host, "has", copy->upload.count);
        is_due |= mirror_upload_is_due(&copy->upload);
    }
    if (!fleet_tell_progress(fleet, &line))
        FLEET_EACH(copy, fleet)
    host_copy_abandon(copy);
    const int wait_ms = line.length > 0 ? TRANSFER_LOOK_MS : -1;
    strbuf_fini(&line);
    return is_due ? 0 : wait_ms;
}

static bool is_awaited(const struct host_copy *copy, const char *hosts)
{
    if (hosts && !text_is_listed(copy->host, hosts))
        return !*hosts && copy->awaited_reports > 0;
    return copy->is_busy || copy->awaited_reports > 0;
}

/* With |hosts| as nullptr it awaits all copies. */
static void serve(struct fleet *fleet, int fd, const char *hosts)
{
    for (bool has_input = fd < 0; !fleet->is_cut_off;) {
        bool is_busy = false, must_wait = false;
        FLEET_EACH(copy, fleet)
        {
            host_copy_advance(copy);
            is_busy |= copy->is_busy;
            must_wait |= is_awaited(copy, hosts);
        }
        if (!is_busy) {
            remark_on_home(fleet);
            display_release(&fleet->hub.origin.display);
            offer_expire(&fleet->hub.origin.offer);
        }
        const int wait_ms = review_uploads(fleet);
        if (take_message(fleet))
            continue;
        if (has_input && (!must_wait || (fd >= 0 && (is_pending("judge") || is_pending("settle") ||
                                                     is_pending("discard")))))
            break;
        has_input |= part_wait(has_input ? -1 : fd, wait_ms);
    }
    if (fleet->is_ending || fleet->is_cut_off)
        display_flush(&fleet->hub.origin.display);
    else
        display_review(&fleet->hub.origin.display);
}

void fleet_serve(struct fleet *fleet, int fd)
{
    serve(fleet, fd, nullptr);
}

void fleet_serve_hosts(struct fleet *fleet, const char *hosts)
{
    serve(fleet, -1, hosts);
}

/* ---- orders to all copies ---- */

void fleet_recall(struct fleet *fleet, unsigned flags)
{
    FLEET_EACH(copy, fleet)
    {
        if (host_copy_is_open(copy))
            host_copy_recall(copy, flags);
    }
    fleet_serve(fleet, -1);
}

static void close_copies(struct fleet *fleet, bool are_served)
{
    FLEET_EACH(copy, fleet)
    if (!copy->is_closing && copy->is_served == are_served)
        host_copy_close(copy);
    fleet_serve(fleet, -1);
}

/* The last processes of the other hosts may still write to the served copy. */
void fleet_close(struct fleet *fleet)
{
    close_copies(fleet, false);
    close_copies(fleet, true);
}

void fleet_answer_lost_directory(struct fleet *fleet)
{
    const struct host_copy *copy = fleet->served;
    char text[PATH_BYTES];
    if (copy && copy->place.length > 0 && copy->has_ended && !copy->is_home)
        hub_answer(&fleet->hub, FOLDER_LOST, nullptr,
                   path_format(text,
                               "the shared directory on %s is lost, with the changes that have "
                               "not come back",
                               copy->host));
}

/* ---- losses ---- */

static bool is_loss_named(const struct host_copy *copy, const char *hosts)
{
    const bool is_named_only = copy->hub->address.is_named_only;
    const bool counts = is_named_only ? copy->has_changed : copy->is_entered;
    char if_changed[PATH_BYTES];
    path_format(if_changed, "?%s", copy->host);
    return text_is_listed(copy->host, hosts) ||
           (counts && (text_is_listed("*", hosts) || text_is_listed(if_changed, hosts))) ||
           (copy->has_unwatched && (counts || !is_named_only) && text_is_listed("+", hosts));
}

void fleet_explain_lost_files(struct fleet *fleet, const char *hosts)
{
    FLEET_EACH(copy, fleet)
    {
        if (copy->place.length == 0 && copy->has_refused)
            hub_fail(&fleet->hub,
                     "a task has not run, because %s got no copy of this directory: %s", copy->host,
                     copy->failure.text);
        if (copy->place.length == 0 || copy->is_discarded)
            continue;
        if (copy->failure.length > 0)
            hub_fail(&fleet->hub, "%s: %s; its copy stays in %s until `pvm clean --force`",
                     copy->host, copy->failure.text, copy->place.text);
        else if (copy->has_ended && !copy->is_home && is_loss_named(copy, hosts))
            hub_fail(&fleet->hub,
                     "%s%s is lost, and the files that were written there stay in %s until `pvm "
                     "clean --force`",
                     copy->computer ? "a node of " : "", copy->host, copy->place.text);
        else if (copy->has_ended && !copy->is_home && copy->has_changed &&
                 fleet->hub.watches_copies)
            hub_fail(&fleet->hub,
                     "%s%s is lost with the files that it has written in %s, so the command "
                     "cannot resume. If the host returns, fetch them from there before you run "
                     "the command again",
                     copy->computer ? "a node of " : "", copy->host, copy->place.text);
    }
}

static bool has_returned(const struct host_copy *copy)
{
    const int tid = copy->has_ended ? host_table_tid(copy->host) : 0;
    return tid > 0 && tid != copy->host_tid;
}

void fleet_explain_losses(struct fleet *fleet, const char *hosts, bool spares_returned)
{
    FLEET_EACH(copy, fleet)
    {
        if (!text_is_listed(copy->host, hosts) || copy->is_home || copy->shared.length > 0)
            continue;
        const bool is_told = !spares_returned || !has_returned(copy);
        if (is_told && copy->failure.length > 0)
            hub_fail(&fleet->hub, "%s: %s", copy->host, copy->failure.text);
        else if (is_told && copy->has_ended)
            hub_fail(&fleet->hub, "%s is lost", copy->host);
        copy->is_home = copy->has_ended && !copy->has_changed;
    }
}
