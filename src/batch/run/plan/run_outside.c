/* SPDX-License-Identifier: BSD-3-Clause */
/* Collects the paths of a job, and those of the files that travel otherwise. */
#include "run/plan/run_outside.h"

#include "os/clock.h"
#include "run/files/named_files.h"
#include "run/files/outside_files.h"
#include "run/util/tree.h"

constexpr uint64_t REST_FACTOR = 10;
constexpr uint64_t RENEWED_BYTES_PER_US = 2; /* a growing file must not go out with each job */

struct inquiry {
    struct outside_source source;
    struct outside_request request;
    struct strbuf named, apart;
};

static void list_apart(const struct plan *plan, const struct binding *job, struct strbuf *paths)
{
    char path[PATH_BYTES];
    struct strbuf names = {};
    struct named_code code;
    text_append(&names, &plan->basefiles);
    if (job)
        plan_list_files(plan, job, &names);
    if (*plan->program_path)
        words_add(&names, plan->program_path);
    for (size_t i = 0; named_code_at(&plan->named_code, i, &code); i++)
        words_add(&names, code.path);
    WORDS_EACH(name, &names)
        words_add(paths, path_reached(plan->folders.text, name, path));
    strbuf_fini(&names);
}

static void begin_inquiry(struct inquiry *inquiry, const struct plan *plan,
                          const struct binding *job)
{
    const struct options *options = plan->options;
    *inquiry = (struct inquiry){.source = {.folders = &plan->folders,
                                           .home = plan_home(plan),
                                           .root = plan->root,
                                           .per_host = &options->per_host,
                                           .apart = &inquiry->apart,
                                           .omits_neighbours = options->workdir != nullptr}};
    if (options->is_nonall || options->launch || !plan_may_send(plan))
        return;
    inquiry->request = (struct outside_request){.named = &inquiry->named};
    named_files_list(&options->template, job, NAMED_INPUTS, &inquiry->named);
    if (inquiry->named.length > 0)
        list_apart(plan, job, &inquiry->apart);
}

static void end_inquiry(struct inquiry *inquiry)
{
    strbuf_fini(&inquiry->named);
    strbuf_fini(&inquiry->apart);
}

static void offer(const struct plan *plan, struct site *site, const struct binding *job,
                  enum outside_occasion occasion)
{
    struct inquiry inquiry;
    if (plan_is_at_home(plan, site))
        return;
    begin_inquiry(&inquiry, plan, job);
    inquiry.source.omits_home = plan_shares_home(plan, site);
    inquiry.request.read_only = job ? nullptr : &plan->read_only.names;
    inquiry.request.occasion = occasion;
    outside_files_offer(&inquiry.source, inquiry.request, job ? job->number : 0, &site->offers,
                        &site->sender);
    end_inquiry(&inquiry);
}

void run_outside_offer(const struct plan *plan, struct site *site, const struct binding *job)
{
    offer(plan, site, job, OUTSIDE_FIRST);
}

void run_outside_take_over(const struct plan *plan, struct site *site)
{
    offer(plan, site, nullptr, OUTSIDE_TAKEOVER);
}

/* The looks take at most a tenth of the time. */
static void look_for_changes(const struct plan *plan, struct outside_editions *editions)
{
    struct inquiry inquiry;
    const uint64_t began_us = now_us();
    if (began_us < editions->look_us)
        return;
    begin_inquiry(&inquiry, plan, nullptr);
    inquiry.request.read_only = &plan->read_only.names;
    const uint64_t stamp = outside_files_stamp(&inquiry.source, inquiry.request);
    end_inquiry(&inquiry);
    if (editions->look_us && stamp != editions->stamp)
        editions->count++;
    editions->stamp = stamp;
    editions->look_us = began_us + (now_us() - began_us) * REST_FACTOR;
}

static bool gets_renewals(const struct plan *plan, const struct site *site)
{
    return !plan->root && !plan_is_at_home(plan, site);
}

void run_outside_follow(const struct plan *plan, const struct site *site,
                        struct outside_editions *editions)
{
    if (gets_renewals(plan, site) && !editions->look_us)
        look_for_changes(plan, editions);
}

void run_outside_renew(const struct plan *plan, struct site *site,
                       struct outside_editions *editions)
{
    if (!gets_renewals(plan, site))
        return;
    look_for_changes(plan, editions);
    if (map_get_flags(&editions->offered, (uintptr_t)site) == editions->count)
        return;
    need_memory(map_put_flags(&editions->offered, (uintptr_t)site, editions->count) == 0);
    offer(plan, site, nullptr, OUTSIDE_RENEWAL);
}

void run_outside_answer(const struct plan *plan, struct site *site, const struct record *wish,
                        bool is_current, struct outside_editions *editions)
{
    const struct outside_source source = {
        .folders = &plan->folders, .home = plan_home(plan), .root = plan->root};
    const uint64_t sent_bytes = outside_files_answer(&source, wish, is_current, &site->offers,
                                                     &site->sender);
    if (!wish->number && map_get_flags(&editions->offered, (uintptr_t)site))
        editions->look_us = MAX_OF(editions->look_us, now_us() + sent_bytes / RENEWED_BYTES_PER_US);
}

void run_outside_list(const struct plan *plan, const struct binding *job, uint64_t limit_bytes,
                      struct strbuf *paths)
{
    struct inquiry inquiry;
    begin_inquiry(&inquiry, plan, job);
    inquiry.request.read_only = job ? nullptr : &plan->read_only.names;
    outside_files_list(&inquiry.source, inquiry.request, limit_bytes, paths);
    end_inquiry(&inquiry);
}
