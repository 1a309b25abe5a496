/* SPDX-License-Identifier: BSD-3-Clause */
/* The first host is in the journal, and a standby reports its state to each new controller. So a
 * controller that has just taken over from the same lost host can decide at once. */
#include "run/controller/takeover.h"

#include "run/protocol/launch_job.h"

#include <string.h>

static const char *first_host(const struct dispatch *dispatch)
{
    const struct options *options = dispatch->options;
    return launch_first_host(options->locator, &options->host_list, options->first_host);
}

/* Includes an unfit worker. */
static struct remote *find_first_worker(const struct dispatch *dispatch)
{
    MAP_EACH(struct remote, remote, &dispatch->workers)
        if (!remote_is_standby(remote, dispatch->options))
            return remote;
    return NULL;
}

/* ---- the standby ---- */

static void warn_of_problem(struct dispatch *dispatch, struct remote *standby)
{
    if (standby->lacks_room && standby->standby != STANDBY_UNABLE)
        text_fail(&standby->standby_problem, "it has no room for your directory");
    if (standby->standby_problem.length == 0)
        return;
    display_say(dispatch->display,
                "%s cannot keep a copy of the checkpoints (%s), so the run will wait for %s if "
                "that host is lost",
                standby->site.name, standby->standby_problem.text, first_host(dispatch));
    standby->standby = STANDBY_UNABLE;
    strbuf_fini(&standby->standby_problem);
}

static void follow_first(struct dispatch *dispatch, struct remote *standby,
                         const struct remote *first)
{
    const bool shares_folder = plan_sees_folder(dispatch->plan, &first->site);
    standby->followed = first->id;
    if (shares_folder != plan_sees_folder(dispatch->plan, &standby->site))
        text_fail(&standby->standby_problem, "only one of the two hosts shares your directory");
    else if (!shares_folder)
        record_put(sender_tail(&standby->site.sender), RECORD_STANDBY, 0, first->site.name,
                   strlen(first->site.name));
}

static bool can_take_over(const struct dispatch *dispatch, const struct remote *remote)
{
    if (remote->state != STANDING_BY)
        return false;
    return dispatch->options->first_host->shares_folder
               ? plan_sees_folder(dispatch->plan, &remote->site)
               : remote->standby == STANDBY_HOLDS;
}

/* ---- the first host ---- */

static void note_first_host(struct dispatch *dispatch, const struct remote *remote)
{
    const struct first_host *noted = dispatch->options->first_host;
    const bool shares_folder = plan_sees_folder(dispatch->plan, &remote->site);
    if (!str_equal(noted->name, remote->site.name) || noted->shares_folder != shares_folder)
        dispatch->store->note_first_host(dispatch->store->self, remote->site.name, shares_folder);
}

static void take_over(struct dispatch *dispatch, struct remote *standby, struct strbuf *out)
{
    const char *name = standby->site.name;
    display_say(dispatch->display, "%s takes over from %s", name, first_host(dispatch));
    note_first_host(dispatch, standby);
    record_put(out, RECORD_STANDBY, 0, name, strlen(name));
    standby->state = PREPARING;
    dispatch->preparing_count++;
    dispatch_admit(dispatch, standby);
}

void takeover_act(struct dispatch *dispatch, bool is_settled, struct strbuf *out)
{
    if (!dispatch->options->launch || dispatch->is_stopping)
        return;
    const struct remote *first = find_first_worker(dispatch);
    const bool is_ready = first && first->state == READY;
    const bool is_lost = (!first || first->state == UNFIT) && is_settled &&
                         *dispatch->options->first_host->name && dispatch->adopting_count == 0 &&
                         pvmjobs_count(dispatch->queue).waiting > 0;
    if (is_ready)
        note_first_host(dispatch, first);
    MAP_EACH(struct remote, remote, &dispatch->workers) {
        if (is_lost && can_take_over(dispatch, remote)) {
            take_over(dispatch, remote, out);
            return;
        }
        if (is_ready && remote->state == STANDING_BY && remote->standby != STANDBY_UNABLE &&
            remote->followed != first->id)
            follow_first(dispatch, remote, first);
        if (remote_is_standby(remote, dispatch->options))
            warn_of_problem(dispatch, remote);
    }
}

/* ---- without a standby ---- */

static bool restarts_from_checkpoint(const struct dispatch *dispatch)
{
    return dispatch->options->description.restart_directory.length > 0;
}

bool takeover_misses_host(const struct dispatch *dispatch)
{
    if (!dispatch->options->launch)
        return false;
    const char *name = dispatch->options->first_host->name;
    return *name && !find_first_worker(dispatch) &&
           locator_burden(dispatch->options->locator, name) == 0 &&
           !host_states_is_deleted(&dispatch->host_states, name);
}

const char *takeover_awaited(const struct dispatch *dispatch)
{
    const bool waits = restarts_from_checkpoint(dispatch) ||
                       host_states_awaited(&dispatch->host_states);
    return waits && takeover_misses_host(dispatch) ? dispatch->options->first_host->name : NULL;
}

bool takeover_needs_user(const struct dispatch *dispatch)
{
    return dispatch->options->description.has_ranks && !restarts_from_checkpoint(dispatch);
}

void takeover_explain_stop(const struct dispatch *dispatch, struct strbuf *reason)
{
    const struct options *options = dispatch->options;
    const bool strands_files = !options->description.has_checkpoints &&
                               !options->first_host->shares_folder;
    text_fail(reason,
              "the job has lost its first host, %s, and only --restart with --checkpoint covers "
              "that. When the host is back, %srun `pvm runs %s resume`",
              first_host(dispatch),
              strands_files ? "copy any files that the job needs from ~/pvm-work/copies on the "
                              "hosts, and "
                            : "",
              options->name);
}
