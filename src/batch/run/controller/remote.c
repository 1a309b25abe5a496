/* SPDX-License-Identifier: BSD-3-Clause */
/* Asks where workers are, and which results they keep. */
#include "run/controller/remote.h"

#include "base/each.h"
#include "base/mem.h"
#include "durable/locator.h"
#include "run/plan/run_outside.h"
#include "run/protocol/launch_job.h"
#include "run/util/tree.h"
#include "wire/tid.h"

static void remove_proofs(struct remote *remote)
{
    ARRAY_EACH(proof, remote->proofs, ARRAY_LEN(remote->proofs)) {
        folder_proof_remove(proof->folder, proof->way);
        *proof->way = '\0';
    }
}

void remote_free(struct remote *remote)
{
    remove_proofs(remote);
    sender_fini(&remote->site.sender);
    mirror_upload_end(&remote->site.upload);
    strbuf_fini(&remote->site.remark);
    strbuf_fini(&remote->site.shortage);
    strbuf_fini(&remote->site.offers);
    strbuf_fini(&remote->kept_folder);
    strbuf_fini(&remote->verdict);
    strbuf_fini(&remote->standby_problem);
    mem_free(remote);
}

/* Equal for the workers of one host, or of one of its compute nodes. */
static uint64_t place_of(const struct remote *remote)
{
    return (uint64_t)tid_host_number((uint32_t)remote->id) << 32 | remote->site.hello.node;
}

bool remotes_have_node_of(const struct map *remotes, const struct remote *remote)
{
    MAP_EACH(struct remote, other, remotes) {
        if (remote->site.hello.node && other != remote && other->state != UNFIT &&
            place_of(other) == place_of(remote))
            return true;
    }
    return false;
}

size_t remotes_count_hosts(const struct map *remotes)
{
    struct map hosts = {0};
    MAP_EACH(struct remote, remote, remotes) {
        if (remote->state == READY)
            map_put(&hosts, place_of(remote), remote);
    }
    const size_t count = hosts.count;
    map_fini(&hosts);
    return count;
}

/* The controller of a detached run may have moved to a host with other files at her paths. */
static bool is_with_user(const struct plan *plan)
{
    const struct locator *locator = plan->options->locator;
    return !locator || str_equal(locator->holders[0], locator->origin);
}

/* A lasting proof is preferred, since a controller that moves ends without removing its own. */
bool remote_asks_for_proof(struct remote *remote, const struct plan *plan)
{
    struct proof *of_folder = &remote->proofs[0], *of_home = &remote->proofs[1];
    struct strbuf ways = {0};
    const unsigned doubts = remote->owes_proof ? 0 : plan_doubts(plan, &remote->site);
    remove_proofs(remote);
    remote->owes_proof = doubts != 0;
    if (!doubts)
        return false;
    of_folder->folder = plan->folders.text;
    of_home->folder = plan_home(plan);
    if (doubts & DOUBTS_FOLDER && !*plan->folder_proof && is_with_user(plan))
        folder_proof_make(of_folder->folder, of_folder->way);
    if (doubts & DOUBTS_HOME && !*plan->home_proof && is_with_user(plan))
        folder_proof_make(of_home->folder, of_home->way);
    words_add(&ways, *of_folder->way ? of_folder->way : plan->folder_proof);
    words_add(&ways, *of_home->way ? of_home->way : plan->home_proof);
    record_put(&remote->site.sender.batch, RECORD_PROOF, doubts, ways.text, ways.length);
    strbuf_fini(&ways);
    return true;
}

/* Each copy of -n needs its own host, so it cannot leave the jobs to another. */
bool remote_awaits_others(struct remote *remote, const struct map *remotes, const struct plan *plan,
                          bool is_settled)
{
    if (remote->site.shortage.length == 0)
        return false;
    bool may_come = !is_settled;
    MAP_EACH(const struct remote, other, remotes) {
        if (other->state == UNFIT || other->site.needs_bare_copy || other->site.shortage.length > 0)
            continue;
        if (other->state == READY && !plan->options->copies)
            return false;
        may_come = true;
    }
    if (may_come && !plan->options->copies)
        return true;
    remote->site.needs_bare_copy = true;
    strbuf_fini(&remote->site.shortage);
    return false;
}

/* A worker of an earlier controller gets the inventory again: the files of its copy may not all
 * have come, and the user may not have been told of its case. */
/* A directory of --basefile comes again as a whole, and may have lost entries. */
static void withdraw_basefiles(const struct plan *plan, struct site *site)
{
    if (!plan_uses_scratch(plan, site))
        return;
    WORDS_EACH(path, &plan->basefiles) {
        if (path_after_dot(path))
            sender_add_removed(&site->sender, 0, path_after_dot(path), 0);
        if (*path != '/')
            sender_add_removed(&site->sender, 0, path, 0);
    }
}

void remote_send_files(struct remote *remote, const struct plan *plan, uint64_t edition,
                       struct strbuf *problem)
{
    struct site *site = &remote->site;
    const bool is_new = remote->state == PREPARING && !site->has_setup;
    if (is_new) {
        plan_send(plan, site, problem);
    } else if (remote->edition != edition) {
        record_put(sender_tail(&site->sender), RECORD_RECALL, 0, NULL, 0);
        withdraw_basefiles(plan, site);
        plan_send_files(plan, site, problem);
    } else {
        plan_send_inventory(site);
    }
    if (problem->length == 0 && (is_new || remote->edition != edition))
        run_outside_offer(plan, site, NULL);
    else if (problem->length == 0)
        run_outside_take_over(plan, site);
    remote->awaits_setup = false;
    remote->edition = edition;
}

uint64_t remotes_first_start_us(const struct map *remotes, const struct pvmjobs *queue,
                                const struct plan *plan,
                                bool (*counts)(const struct plan *plan, const struct site *site))
{
    uint64_t start_us = NEVER, id;
    MAP_EACH(const struct remote, remote, remotes) {
        if (pvmjobs_worker_jobs(queue, remote->id, &id, 1) == 0 ||
            (counts && !counts(plan, &remote->site)))
            continue;
        const struct job *job = pvmjobs_find(queue, id)->job.data;
        start_us = MIN_OF(start_us, job->result.start_us);
    }
    return start_us;
}

bool remote_is_standby(const struct remote *remote, const struct options *options)
{
    return options->launch &&
           !str_equal(remote->site.name, launch_first_host(options->locator, &options->host_list,
                                                           options->first_host));
}

void remote_cancel_jobs(struct remote *remote, const struct pvmjobs *queue)
{
    static uint64_t ids[2 * SLOTS_MAX];
    const size_t count = pvmjobs_worker_jobs(queue, remote->id, ids, ARRAY_LEN(ids));
    for (size_t i = MIN_OF(count, ARRAY_LEN(ids)); i-- > 0;) /* or a waiting one would start */
        record_put(sender_tail(&remote->site.sender), RECORD_CANCEL, ids[i], nullptr, 0);
}

void remote_take_standby(struct remote *remote, const struct record *record)
{
    remote->standby = record->number == STANDBY_HOLDS ? STANDBY_HOLDS : STANDBY_UNABLE;
    if (rd_left(&record->body) > 0)
        text_add_rest(&remote->standby_problem, record->body);
}

/* ---- the results that workers keep ---- */

void remote_take_kept(struct remote *remote, struct job *job, struct rd folder)
{
    if (job)
        job->has_kept_files = true;
    remote->kept_count++;
    text_cut(&remote->kept_folder, 0);
    text_add_rest(&remote->kept_folder, folder);
}

void remotes_release_kept(const struct map *remotes, struct job *job)
{
    struct remote *remote = job->has_kept_files ? map_get(remotes, job->worker) : NULL;
    if (remote && job->has_stored_files) {
        record_put(&remote->site.sender.batch, RECORD_KEPT, job->binding.number, NULL, 0);
        remote->kept_count--;
    }
    job->has_kept_files = job->has_stored_files = false;
}

bool remotes_keep_results(const struct map *remotes)
{
    MAP_EACH(const struct remote, remote, remotes)
        if (remote->kept_count > 0)
            return true;
    return false;
}

void remotes_tell_kept(const struct map *remotes, struct display *display)
{
    MAP_EACH(const struct remote, remote, remotes)
        if (remote->kept_count > 0)
            display_say(display,
                        "the files of %zu job%s are not stored here; they stay in %s:%s, by "
                        "the job's number, until `pvm clean --force`",
                        remote->kept_count, remote->kept_count == 1 ? "" : "s", remote->site.name,
                        remote->kept_folder.text);
}
