/* SPDX-License-Identifier: BSD-3-Clause */
/* A copy that has ended is a loss only if it may have had files that are not home. */
#include "run/copies/losses.h"

#include "publish/host_table.h"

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

void losses_explain_files(struct fleet *fleet, const char *hosts)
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

void losses_explain_hosts(struct fleet *fleet, const char *hosts, bool spares_returned)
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
