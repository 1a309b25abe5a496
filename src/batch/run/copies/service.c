/* SPDX-License-Identifier: BSD-3-Clause */
/* Serves the agents all the time, and a request when none of them is busy. */
#include "run/copies/service.h"

#include "base/names.h"
#include "os/clock.h"
#include "publish/host_table.h"
#include "run/copies/fleet.h"
#include "run/copies/part.h"
#include "run/copies/sharing.h"
#include "run/copies/verdicts.h"
#include "run/copies/versions.h"
#include "run/files/named_files.h"
#include "run/protocol/ask.h"
#include "run/protocol/folder_client.h"
#include "run/storing/replaced.h"
#include "run/storing/result_log.h"
#include "run/util/first_names.h"
#include "run/util/folder.h"
#include "run/options/per_host.h"
#include "run/util/tree.h"
#include "system/folder_mark.h"
#include "system/open_file.h"
#include "wire/arch.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { NAMED_MAX = 10, SITES_MIN = 2 /* a single site keeps no order */ };

struct service {
    struct fleet fleet;
    struct options options; /* of a run that has none, for the display */
    char mark[FOLDER_MARK_BYTES];
    struct strbuf read_only;   /* word list: the values of that option */
    struct strbuf first_names; /* with that option: run/util/first_names.h */
    uint64_t began_us;         /* since 1970 */
    const char *job_address;   /* --for-job */
    bool hides_edits;
    struct strbuf open_here; /* word list: the files that the last sync has not sent */
    struct map told;         /* path_key() of the warnings */
};

static void warn_once(void *context, const char *text, bool is_remark)
{
    struct service *service = context;
    if (!set_add(&service->told, path_key(text)))
        return;
    if (service->job_address)
        hub_answer(&service->fleet.hub, FOLDER_WARNING, NULL, text);
    else
        fprintf(stderr, "pvm: %s\n", text);
}

static bool is_written(const char *name)
{
    return S_ISREG(file_mode(name)) && open_file_is_written(name);
}

/* ---- prepare ---- */

/* A host that is lost meanwhile gets no task, and is no failure. */
static void answer_place(struct fleet *fleet, const struct host_copy *copy)
{
    const struct strbuf *place = copy->shared.length > 0 ? &copy->shared : &copy->place;
    if (copy->is_waived && fleet->hub.address.is_named_only)
        return;
    if (copy->place.length > 0 && copy->is_bare)
        hub_answer(&fleet->hub, FOLDER_BARE, NULL, copy->host);
    if (place->length > 0 && copy->failure.length == 0)
        hub_answer(&fleet->hub, FOLDER_PLACE, copy->host, place->text);
    else if (fleet->is_cut_off || host_table_tid(copy->host) == copy->host_tid)
        hub_fail(&fleet->hub,
                 copy->is_mount ? "%s cannot take part: %s"
                                : "%s gets no copy of this directory: %s",
                 copy->host,
                 copy->failure.length > 0 ? copy->failure.text
                                          : "its " WORKER_PROGRAM " has ended; see `pvm log`");
}

static void answer_value(struct hub *hub)
{
    struct folder_address own = hub->address;
    struct strbuf value = {0};
    own.tid = hub->tid; /* a job's tasks know the tid of its worker, and that worker needs ours */
    folder_address_format(&own, &value);
    need_memory(!value.failed);
    hub_answer(hub, FOLDER_VALUE, NULL, value.text);
    strbuf_fini(&value);
}

static bool shares_all(const struct fleet *fleet, int tid)
{
    return !fleet->copies_everywhere && !fleet->hub.site.plan.is_away &&
           machine_host_shares(tid, &fleet->hub.address.names) && machine_host_shares_home(tid);
}

static bool is_cluster(int tid)
{
    HOST_TABLE_EACH(host)
        if (host->hi_tid == tid)
            return arch_has_nodes(host->hi_arch);
    return false;
}

/* A detached job may see read-only data through a mount of its own, which its tasks here lack. */
static bool needs_own_agent(const struct hub *hub)
{
    WORDS_EACH(name, &hub->read_only.names)
        if (*name == '/' || str_has_prefix(name, "../"))
            return hub->site.plan.is_away;
    return false;
}

/* Under --share the nodes of a cluster mount the directory themselves. */
static void provide_copies(struct fleet *fleet, const struct strbuf *names)
{
    struct hub *hub = &fleet->hub;
    struct map asked = {0};
    WORDS_EACH(name, names) {
        const int tid = host_table_tid(name);
        if ((tid == pvm_tidtohost(hub->tid) && !needs_own_agent(hub)) ||
            (hub->address.is_named_only && shares_all(fleet, tid)))
            hub_answer(hub, FOLDER_PLACE, name, hub->address.source);
        else if (!hub->address.is_shared || !is_cluster(tid) || tid == fleet->serving_tid)
            need_memory(map_put(&asked, (uint32_t)tid, fleet_provide(fleet, tid)) == 0);
    }
    fleet_serve(fleet, -1);
    MAP_EACH(const struct host_copy, copy, &asked)
        answer_place(fleet, copy);
    map_fini(&asked);
}

/* Returns the first of the hosts that does not share all files, or nullptr. */
static const char *find_apart(const struct fleet *fleet, const struct strbuf *names)
{
    WORDS_EACH(name, names)
        if (!shares_all(fleet, host_table_tid(name)))
            return name;
    return nullptr;
}

/* There early watching would cost each node a process, for a late host that hardly ever comes. */
static bool has_cluster(void)
{
    HOST_TABLE_EACH(host)
        if (arch_has_nodes(host->hi_arch))
            return true;
    return false;
}

/* A launcher with --named-only may use few of its hosts, so their tasks ask for the copies. */
static void answer_sharers(struct hub *hub, char *hosts)
{
    for (char *rest, *name = strtok_r(hosts, " ", &rest); name; name = strtok_r(NULL, " ", &rest))
        if (machine_host_shares(host_table_tid(name), &hub->address.names))
            hub_answer(hub, FOLDER_PLACE, name, hub->address.source);
}

/* The nodes of a job hardly see a directory on the disk of its first node. */
static void choose_watching(struct hub *hub, bool has_host_apart)
{
    const bool is_early = hub->watches_early || hub->origin.has_checkpoints;
    const bool wants_copies = hub->judge_plan.work == WORK_TASKS && !hub->address.is_named_only;
    if (has_host_apart || (is_early && (wants_copies || !has_cluster())))
        verdicts_watch_all(hub);
    else if (has_cluster() && !folder_mark_needs_proof(hub->address.mark))
        verdicts_watch_here(hub);
}

static void prepare_hosts(struct fleet *fleet, char *hosts)
{
    struct hub *hub = &fleet->hub;
    struct strbuf names = {0};
    for (char *rest, *name = strtok_r(hosts, " ", &rest); name; name = strtok_r(NULL, " ", &rest))
        if (host_table_tid(name) > 0)
            words_add(&names, name);
    const bool is_launcher = hub->origin.sorts_versions;
    const char *apart = is_launcher ? find_apart(fleet, &names) : nullptr;
    if (!fleet->has_prepared)
        choose_watching(hub, apart || hub->address.is_shared);
    if (!fleet->has_prepared && hub->address.is_shared)
        fleet_provide_served(fleet);
    fleet->has_prepared = true;
    if (is_launcher)
        answer_value(hub);
    if (fleet->served && fleet->served->failure.length > 0)
        answer_place(fleet, fleet->served);
    else if (!is_launcher || !hub->address.is_named_only)
        provide_copies(fleet, &names);
    else if (apart)
        hub_answer(hub, FOLDER_APART, NULL, apart);
    strbuf_fini(&names);
}

/* ---- changes ---- */

/* Appends what others than the copies have changed here since the last sync. */
static void list_edits(const struct service *service, struct strbuf *edits)
{
    const struct origin *origin = &service->fleet.hub.origin;
    struct strbuf names = {0};
    offer_list_changed(&origin->offer, &names);
    offer_list_new(&origin->offer, &names);
    WORDS_EACH(name, &service->open_here)
        if (!words_have(&names, name))
            words_add(&names, name);
    WORDS_EACH(name, &names)
        if (!origin_has_returned(origin, name) && !offer_is_log(name))
            words_add(edits, name);
    strbuf_fini(&names);
}

/* ---- fetch and sync ---- */

static void find_open_files(struct service *service)
{
    struct strbuf edits = {0};
    list_edits(service, &edits);
    strbuf_fini(&service->open_here);
    WORDS_EACH(name, &edits) {
        if (!is_written(name))
            continue;
        words_add(&service->open_here, name);
        hub_answer(&service->fleet.hub, FOLDER_OPEN, "", name);
    }
    strbuf_fini(&edits);
}

/* A copy whose files could not be stored must keep them. */
static void renew_copies(struct service *service)
{
    struct fleet *fleet = &service->fleet;
    struct offer *offer = &fleet->hub.origin.offer;
    struct strbuf gone = {0};
    find_open_files(service);
    offer_list_gone(offer, &gone);
    strbuf_fini(&offer->base);
    FLEET_EACH(copy, fleet)
    {
        if (copy->failure.length > 0 || copy->is_closing)
            continue;
        if (copy->place.length + copy->shared.length > 0)
            host_copy_offer_outside(copy, OUTSIDE_RENEWAL);
        if (!host_copy_is_open(copy))
            continue;
        arrivals_note_sync(&copy->arrivals);
        copy_put_words(&copy->sender.batch, COPY_GONE, &gone);
        WORDS_EACH(name, &service->open_here)
            copy_put(&copy->sender.batch, COPY_SPARED, path_key(name), "");
        host_copy_send_folder(copy);
    }
    strbuf_fini(&gone);
    fleet_serve(fleet, -1);
}

static void answer_clashes(struct host_copy *copy)
{
    WORDS_EACH(name, &copy->arrivals.clashes)
        hub_answer(copy->hub, FOLDER_CLASH, copy->host, name);
    strbuf_fini(&copy->arrivals.clashes);
}

static void sync_copies(struct service *service, const char *hosts)
{
    replaced_trim_synced();
    fleet_recall(&service->fleet, RECALL_ENDS | RECALL_ONLY_CLOSED);
    renew_copies(service);
    fleet_explain_lost_files(&service->fleet, hosts);
    FLEET_EACH(copy, &service->fleet)
    {
        answer_clashes(copy);
        copy->is_home |= copy->has_ended;
        if (host_copy_is_open(copy) && copy->ended_count == copy->user_count)
            copy->has_unwatched = false;
    }
}

/* ---- verdicts ---- */

static bool is_named(const struct host_copy *copy, const char *hosts)
{
    return !*hosts || text_is_listed(copy->host, hosts);
}

static void gather_reports(struct fleet *fleet, const char *hosts, bool has_ended)
{
    if (*hosts)
        fleet_serve_hosts(fleet, hosts);
    FLEET_EACH(copy, fleet)
    if (is_named(copy, hosts))
        host_copy_ask_report(copy, has_ended);
    fleet_serve_hosts(fleet, hosts);
    verdicts_read_own_site(&fleet->hub, has_ended);
}

/* Each call of Python is a piece of work, and the tasks of a launcher are one together. */
static void judge_hosts(struct fleet *fleet, const char *hosts)
{
    struct hub *hub = &fleet->hub;
    gather_reports(fleet, hosts, !hub->site.plan.has_order);
    fleet_answer_lost_directory(fleet);
    sharing_find(fleet, false);
    sharing_answer(fleet);
    FLEET_EACH(copy, fleet)
    {
        if (copy->has_changed && hub->site.plan.has_order)
            hub_answer(hub, FOLDER_WRITTEN, NULL, copy->host);
        if (!text_is_listed(copy->host, hosts) || copy->is_discarded)
            continue;
        WORDS_EACH(message, &copy->unfit)
            hub_answer(hub, FOLDER_UNFIT, copy->host, message);
    }
}

static void settle_hosts(struct fleet *fleet, const char *hosts)
{
    judge_hosts(fleet, hosts);
    FLEET_EACH(copy, fleet)
    if (text_is_listed(copy->host, hosts) && host_copy_is_open(copy) && copy->unfit.length == 0)
        host_copy_recall(copy, RECALL_ENDS);
    fleet_serve_hosts(fleet, hosts);
    FLEET_EACH(copy, fleet)
    if (text_is_listed(copy->host, hosts))
        answer_clashes(copy);
}

/* A host on which a launcher's task could not start has no agent yet. */
static void ask_causes(struct fleet *fleet, const char *hosts)
{
    char name[PATH_BYTES];
    for (const char *at = hosts; fleet->hub.site.plan.has_order && *at; at += strspn(at, " ")) {
        at += strlen(path_format(name, "%.*s", (int)strcspn(at, " "), at));
        const int tid = host_table_tid(name);
        if (tid > 0 && tid != pvm_tidtohost(fleet->hub.tid))
            fleet_provide(fleet, tid);
    }
    fleet_serve_hosts(fleet, hosts);
    FLEET_EACH(copy, fleet)
    if (is_named(copy, hosts))
        host_copy_ask_cause(copy);
    fleet_serve_hosts(fleet, hosts);
}

static void discard_hosts(struct fleet *fleet, const char *hosts)
{
    FLEET_EACH(copy, fleet)
    if (text_is_listed(copy->host, hosts) && !copy->is_discarded)
        host_copy_discard(copy);
    fleet_serve_hosts(fleet, hosts);
}

/* ---- checkpoints ---- */

static void fetch_held(struct fleet *fleet)
{
    FLEET_EACH(copy, fleet)
    if (copy->pending == PENDING_ON_HOST && !copy->has_ended)
        host_copy_order(copy, COPY_SEND_HELD);
    fleet_serve(fleet, -1);
}

static void store_pending(struct fleet *fleet)
{
    for (bool has_stored = true; has_stored; fleet_serve(fleet, -1)) {
        has_stored = false;
        FLEET_EACH(copy, fleet)
        {
            if (copy->pending != PENDING_HERE)
                continue;
            host_copy_store_pending(copy);
            has_stored = true;
        }
    }
}

/* A failure of a copy lasts, so no further checkpoint can be whole. If only the launcher has failed
 * to store the last one, its files come first, because the next changes build on them. */
static void begin_checkpoint(struct fleet *fleet, unsigned flags, const char *hosts)
{
    fleet_explain_lost_files(fleet, hosts);
    if (*folder_answer_find(&fleet->hub.answer, FOLDER_FAILURE))
        return;
    store_pending(fleet);
    gather_reports(fleet, "", true);
    fleet_recall(fleet, RECALL_CHECKPOINT | flags);
    sharing_find(fleet, true);
    sharing_answer(fleet);
    fleet_explain_lost_files(fleet, hosts);
}

static void store_checkpoint(struct fleet *fleet)
{
    store_pending(fleet);
    fleet_explain_lost_files(fleet, "");
    versions_answer_pieces(fleet);
}

/* ---- end ---- */

static bool is_result(const struct origin *origin, const char *name)
{
    return origin_has_returned(origin, name) || is_written(name) ||
           (origin->has_checkpoints && map_get_flags(&origin->offer.name_keys, path_key(name)));
}

/* Tasks may write files for each other, so a change by a task on this computer counts too. */
static void warn_of_edits(struct service *service)
{
    struct origin *origin = &service->fleet.hub.origin;
    struct other_results others = {.since_us = service->began_us, .own = getppid()};
    struct strbuf names = {0}, line = {0};
    size_t count = 0;
    offer_list_changed(&origin->offer, &names);
    WORDS_EACH(name, &names)
        if (file_mode(name) && !is_result(origin, name) && !other_results_have(&others, name) &&
            count++ < NAMED_MAX)
            text_addf(&line, "%s%.200s", count > 1 ? ", " : "", name);
    if (count > NAMED_MAX)
        text_addf(&line, " and %zu more", count - NAMED_MAX);
    if (count > 0)
        display_say(&origin->display,
                    "%s %s changed here during the run, but tasks in a copy had the old version; "
                    "if they read a file, write it before the run",
                    line.text, count == 1 ? "has" : "have");
    other_results_fini(&others);
    strbuf_fini(&names);
    strbuf_fini(&line);
}

static void remark_on_backups(struct display *display)
{
    struct strbuf text = {0};
    replaced_describe_removed(0, &text);
    display_remark(display, strbuf_text(&text));
    text_cut(&text, 0);
    replaced_describe_place(&text);
    display_remark(display, strbuf_text(&text));
    strbuf_fini(&text);
}

static void end_copies(struct service *service, const char *hosts)
{
    struct fleet *fleet = &service->fleet;
    struct origin *origin = &fleet->hub.origin;
    const char *user = origin->is_scratch ? part_await_users(origin->offer.folder) : NULL;
    if (user)
        hub_fail(&fleet->hub, "its task %s still runs in its copy; let the job wait for it", user);
    fetch_held(fleet);
    store_pending(fleet);
    fleet->is_ending = true;
    gather_reports(fleet, "", false);
    fleet_close(fleet);
    store_pending(fleet);
    fleet_answer_lost_directory(fleet);
    fleet_explain_lost_files(fleet, hosts);
    verdicts_read_own_site(&fleet->hub, true);
    if (fleet->hub.has_used_copy && !service->hides_edits)
        warn_of_edits(service);
    sharing_find(fleet, true);
    versions_settle(fleet);
    sharing_answer(fleet);
    remark_on_backups(&origin->display);
    if (!service->job_address)
        read_only_note_added(&service->read_only, service->began_us, &service->first_names);
}

/* ---- requests ---- */

static void take_count(struct hub *hub, char *hosts)
{
    char *count = strchr(hosts, '=');
    if (!count)
        return;
    hub->started_count = strtoull(count + 1, nullptr, 10);
    *count = '\0';
}

static void obey_request(struct service *service, char *verb)
{
    struct fleet *fleet = &service->fleet;
    char *hosts = verb + strcspn(verb, " ");
    if (*hosts)
        *hosts++ = '\0';
    if (is_one_of(verb, NAMES("judge", "end", "abort")))
        take_count(&fleet->hub, hosts);
    if (str_equal(verb, "prepare") && !fleet->is_cut_off) {
        prepare_hosts(fleet, hosts);
    } else if (str_equal(verb, "prepare")) {
        hub_fail(&fleet->hub, "no copy can be made, because the daemon has ended; start again");
    } else if (str_equal(verb, "share")) {
        answer_sharers(&fleet->hub, hosts);
    } else if (str_equal(verb, "result")) {
        offer_note_result(&fleet->hub.origin.offer, hosts);
    } else if (str_equal(verb, "judge")) {
        judge_hosts(fleet, hosts);
        fleet_explain_losses(fleet, hosts, false);
    } else if (str_equal(verb, "settle")) {
        settle_hosts(fleet, hosts);
        fleet_explain_losses(fleet, hosts, true);
    } else if (str_equal(verb, "explain")) {
        ask_causes(fleet, hosts);
    } else if (str_equal(verb, "discard")) {
        discard_hosts(fleet, hosts);
    } else if (str_equal(verb, "hold")) {
        begin_checkpoint(fleet, RECALL_HOLD, hosts);
    } else if (str_equal(verb, "take")) {
        begin_checkpoint(fleet, 0, hosts);
    } else if (str_equal(verb, "store")) {
        store_checkpoint(fleet);
        MAP_EACH(const struct host_copy, copy, &fleet->agents)
            if (copy->is_waived)
                hub_answer(&fleet->hub, FOLDER_WAIVED, NULL, copy->host);
    } else if (str_equal(verb, "complete")) {
        replaced_drop_synced();
    } else if (str_equal(verb, "fetch")) {
        if (fleet->hub.origin.has_checkpoints)
            fetch_held(fleet);
        else
            fleet_recall(fleet, RECALL_ENDS);
        fleet_explain_lost_files(fleet, hosts);
    } else if (str_equal(verb, "sync")) {
        sync_copies(service, hosts);
    } else if (str_equal(verb, "end") || str_equal(verb, "abort")) {
        fleet->hub.origin.is_aborted = str_equal(verb, "abort");
        end_copies(service, hosts);
    } else {
        hub_fail(&fleet->hub, "this " WORKER_PROGRAM " knows no request \"%s\"; update it", verb);
    }
    if (fleet->hub.origin.has_checkpoints && is_one_of(verb, NAMES("judge", "end", "abort")))
        sharing_answer_uses(fleet);
}

static void send_answer(struct hub *hub)
{
    fwrite(strbuf_text(&hub->answer), 1, hub->answer.length + 1, stdout);
    fflush(stdout);
    strbuf_fini(&hub->answer);
    map_fini(&hub->answered);
}

/* Reads no byte of the next one. Returns false at the end of the input. */
static bool read_request(struct strbuf *request)
{
    text_cut(request, 0);
    for (char byte = ' '; byte;) {
        const ssize_t got = read(STDIN_FILENO, &byte, 1);
        if (got > 0)
            text_add(request, &byte, 1);
        else if (got == 0 || errno != EINTR)
            return false;
    }
    return true;
}

static void serve_requests(struct service *service)
{
    struct fleet *fleet = &service->fleet;
    struct strbuf request = {0};
    while (!fleet->is_ending) {
        fleet_serve(fleet, STDIN_FILENO);
        if (read_request(&request)) {
            obey_request(service, request.text);
            send_answer(&fleet->hub);
        } else {
            fleet->hub.origin.is_aborted = fleet->hub.origin.has_checkpoints;
            end_copies(service, "*");
        }
    }
    WORDS_EACH(word, &fleet->hub.answer)
        if (folder_answer_problem(word))
            fprintf(stderr, "pvm: %s\n", folder_answer_problem(word));
    strbuf_fini(&request);
}

/* ---- the start ---- */

static void choose_work(struct service *service, enum work_kind work, uint32_t site_count)
{
    struct hub *hub = &service->fleet.hub;
    hub->judge_plan.work = work;
    hub->site.plan.site_count = MAX_OF(site_count, (uint32_t)SITES_MIN);
    hub->site.plan.has_order = hub->origin.sorts_versions = work != WORK_CALLS;
    service->hides_edits = true;
}

/* Returns the tasks' arguments. */
static char **take_options(struct service *service, char **words)
{
    struct hub *hub = &service->fleet.hub;
    for (; *words && !str_equal(*words, "--"); words++) {
        if (str_equal(*words, "--same-path"))
            hub->address.has_same_path = true;
        else if (str_equal(*words, "--named-only"))
            hub->address.is_named_only = hub->origin.offer.is_limited = true;
        else if (str_equal(*words, "--any-size"))
            hub->origin.offer.follows_links = true;
        else if (str_equal(*words, "--limited"))
            hub->origin.offer.is_limited = hub->site.plan.may_use_project = true;
        else if (str_equal(*words, "--may-be-home"))
            hub->origin.offer.may_be_home = true;
        else if (str_equal(*words, "--checkpoints"))
            hub->origin.has_checkpoints = true;
        else if (str_equal(*words, "--watch"))
            hub->watches_copies = true;
        else if (str_equal(*words, "--warned"))
            hub->has_told_change = true;
        else if (str_equal(*words, "--detached"))
            hub->is_detached = true;
        else if (str_equal(*words, "--all-copy"))
            service->fleet.copies_everywhere = true;
        else if (str_equal(*words, "--no-edits"))
            service->hides_edits = true;
        else if (str_equal(*words, "--read-only") && words[1])
            words_add(&service->read_only, *++words);
        else if (str_equal(*words, "--leave-out") && words[1])
            hub->origin.offer.left_out = *++words;
        else if (str_equal(*words, "--calls"))
            choose_work(service, WORK_CALLS, 0);
        else if (str_equal(*words, "--tasks"))
            choose_work(service, WORK_TASKS, 0);
        else if (str_equal(*words, "--ranks") && words[1])
            choose_work(service, WORK_RANKS, (uint32_t)strtoul(*++words, NULL, 10));
        else if (str_equal(*words, "--watch-early"))
            hub->watches_early = true;
        else if (str_equal(*words, "--own-packages"))
            hub->judge_plan.keeps_own_packages = true;
        else if (str_equal(*words, "--evidence") && words[1])
            hub->evidence_path = *++words;
        else if (str_equal(*words, "--per-host") && words[1])
            words_add(&hub->per_host, *++words);
        else if (str_equal(*words, "--software") && words[1])
            hub->software_choice = *++words;
        else if (str_equal(*words, "--share") && words[1])
            hub->serving_host = *++words;
        else if (str_equal(*words, "--since") && words[1])
            hub->shared_since = *++words;
        else if (str_equal(*words, "--ship"))
            hub->ships = true;
        else if (str_equal(*words, "--runs") && words[1])
            words_add(&hub->runs, *++words);
        else if (str_equal(*words, "--for-job") && words[1])
            service->job_address = *++words;
        else
            hub_fail(&service->fleet.hub, "this " WORKER_PROGRAM " knows no %s; update it", *words);
    }
    return *words ? words + 1 : words;
}

/* Returns false with errno. */
static bool find_address(struct service *service)
{
    struct hub *hub = &service->fleet.hub;
    struct folder_address *address = &hub->address;
    if (service->job_address)
        return folder_address_parse(address, service->job_address) && chdir(address->source) == 0;
    if (folder_list(&address->names) < 0)
        return false;
    /* By the mark of another folder, no host finds that it shares this one. */
    if (service->fleet.copies_everywhere)
        folder_mark("..", service->mark);
    else
        machine_mark_folder(0, service->mark);
    address->tid = hub->tid;
    address->mark = service->mark;
    address->source = address->names.text;
    return true;
}

static void find_read_only(struct service *service)
{
    struct strbuf error = {0};
    service->began_us = clock_wall_us();
    if (service->read_only.length > 0)
        first_names_list(&service->first_names);
    read_only_find(&service->fleet.hub.read_only, &service->read_only, service->job_address != NULL,
                   &error);
    if (error.length > 0)
        hub_fail(&service->fleet.hub, "%s", error.text);
    strbuf_fini(&error);
}

static void open_service(struct service *service, char **arguments)
{
    struct hub *hub = &service->fleet.hub;
    struct origin *origin = &hub->origin;
    hub->site.plan.has_same_path = hub->address.has_same_path;
    hub->address.is_shared = hub->serving_host && hub->shared_since;
    hub_offer_software(hub);
    verdicts_open(hub);
    folder_address_format(&hub->address, &hub->greeting);
    text_add(&hub->greeting, "", 1);
    for (; *arguments; arguments++) {
        words_add(&hub->greeting, *arguments);
        if (hub->address.is_named_only)
            named_files_add(&hub->address.names, *arguments, &origin->offer.named);
    }
    answer_value(hub);
    if (!service->job_address && !service->hides_edits)
        (void)result_log_create();
    str_copy(hub->host, sizeof(hub->host), host_table_name(pvm_tidtohost(hub->tid)));
    origin->per_host = &hub->per_host;
    origin->offer.folder = hub->address.source;
    origin->is_scratch = hub->address.is_copy;
    origin->offer.tell = fleet_tell_progress;
    origin->offer.context = &service->fleet;
    if (origin->has_checkpoints)
        replaced_ignore_openers();
    origin->spools.may_overflow = true;
    display_init(&origin->display, &service->options);
    origin->display.say = warn_once;
    origin->display.context = service;
    sync_batch_begin(&origin->syncs, NULL);
}

/* It has a session of its own, so that Ctrl-C does not keep the files from coming back. */
int service_main(char **words)
{
    static struct service service;
    struct fleet *fleet = &service.fleet;
    char **arguments = take_options(&service, words);
    if (!service.job_address) /* a worker would take it for something that a job has detached */
        setsid();
    unsetenv("PVMEPID");
    unsetenv("PVM_SEAL"); /* the client has warned if the virtual machine has a weaker one */
    fleet->hub.tid = part_enrol();
    if (fleet->hub.tid < 0)
        hub_fail(&fleet->hub, "the directory cannot be offered to the hosts: %s", pvm_reason());
    else if (!find_address(&service))
        hub_fail(&fleet->hub, "no working directory: %s; cd to a directory", strerror(errno));
    else
        find_read_only(&service);
    if (fleet->hub.answer.length == 0)
        open_service(&service, arguments);
    const bool has_failed = *folder_answer_find(&fleet->hub.answer, FOLDER_FAILURE);
    send_answer(&fleet->hub);
    if (!has_failed)
        serve_requests(&service);
    site_close(&fleet->hub.site);
    pvm_exit();
    return has_failed ? EXIT_TROUBLE : 0;
}
