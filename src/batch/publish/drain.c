/* SPDX-License-Identifier: BSD-3-Clause */
/* The drain of pvmjobs.h: its entries in DRAINS_MAILBOX, and its orders to all runs. */
#include "base/each.h"
#include "base/mem.h"
#include "base/str.h"
#include "publish/host_table.h"
#include "publish/post.h"
#include "publish/viewer.h"

#include <pvm3.h>

enum { ANSWER_US = 500000, NAME_BYTES = 256 };

struct drained_host {
    int tid;
    int index; /* of its entry; negative = none */
    char name[NAME_BYTES];
};

struct pvmjobs_drain {
    struct viewer viewer;
    struct strbuf text;
    int count;
    struct drained_host hosts[];
};

static int host_enter(struct drained_host *host, const char *name)
{
    str_copy(host->name, sizeof(host->name), name);
    host->tid = host_table_tid(name);
    host->index = host->tid < 0 ? host->tid : post_drain(host->tid);
    return host->index;
}

/* Tells the runs that are listed now that the drain begins, or ends. */
static int tell_all(struct pvmjobs_drain *drain, bool begins)
{
    struct viewer *viewer = &drain->viewer;
    const int status = viewer_look(viewer, false, begins ? ANSWER_US : 0);
    for (int k = 0; k < drain->count && drain->hosts[k].index >= 0; k++) {
        const struct drained_host *host = &drain->hosts[k];
        const enum run_order end = host_table_tid(host->name) == host->tid ? ORDER_UNDRAIN
                                                                           : ORDER_DELETED;
        for (size_t i = 0; i < viewer->count; i++)
            if (viewer->runs[i]->contact <= CONTACT_SILENT)
                post_order(&viewer->runs[i]->entry, begins ? ORDER_DRAIN : end, host->tid);
    }
    return status;
}

int pvmjobs_drain_open(struct pvmjobs_drain **made, char *const *hosts, int count)
{
    if (count < 0)
        return PvmBadParam;
    struct pvmjobs_drain *drain = mem_calloc(1, sizeof(*drain) +
                                                    (size_t)count * sizeof(*drain->hosts));
    int status = drain ? 0 : PvmNoMem;
    for (; status >= 0 && drain->count < count; drain->count++)
        status = host_enter(&drain->hosts[drain->count], hosts[drain->count]);
    if (status >= 0)
        status = tell_all(drain, true);
    if (status < 0) {
        pvmjobs_drain_close(drain);
        return status;
    }
    *made = drain;
    return 0;
}

/* Its jobs on all hosts would end with it. That of the caller ends in any case. */
static bool lives_on(const struct seen_run *run, int host)
{
    const struct run_report *report = &run->report;
    return pvm_tidtohost(run->tid) == host && run->tid != pvm_mytid() &&
           !report->home.is_detached &&
           (report->done < report->total || str_equal(run->entry.kind, "run"));
}

/* Returns 1 if the host must wait for |run|, 0 if not, or an error. */
static int order(struct pvmjobs_drain *drain, struct viewer *viewer, struct seen_run *run,
                 const struct drained_host *host)
{
    const struct run_report *report = &run->report;
    const char *delay = "it does not answer";
    if (run->contact == CONTACT_ANSWERS && run->has_report) {
        const int status = viewer_order(viewer, run, ORDER_DRAIN, (uint64_t)host->tid, ANSWER_US);
        if (status < 0)
            return status;
    }
    if (run->contact == CONTACT_GONE)
        return 0;
    const bool has_answered = run->contact == CONTACT_ANSWERS && run->has_report;
    if (run->contact == CONTACT_FOREIGN || (has_answered && !(report->orders >> ORDER_DRAIN & 1))) {
        strbuf_addf(&drain->text, "%s cannot be drained, so its jobs on %s will be ended\n",
                    run->name, host->name);
        return 0;
    }
    if (has_answered && report->is_refused)
        delay = report->reply;
    else if (has_answered)
        delay = lives_on(run, host->tid) ? "it is controlled from there, and has not ended" : NULL;
    if (delay)
        strbuf_addf(&drain->text, "%s waits for %s: %s\n", host->name, run->name, delay);
    return delay != NULL;
}

static int look_at(struct pvmjobs_drain *drain, struct viewer *viewer)
{
    int awaited = 0, status = viewer_look(viewer, false, ANSWER_US);
    viewer_forget_gone(viewer);
    /* The list may grow while an order waits for its answer. */
    for (size_t i = 0; i < viewer->count && status >= 0; i++) {
        for (int k = 0; k < drain->count && status >= 0; k++) {
            status = order(drain, viewer, viewer->runs[i], &drain->hosts[k]);
            awaited += status;
        }
    }
    return status < 0 ? status : awaited;
}

int pvmjobs_drain_look(struct pvmjobs_drain *drain, const char **lines)
{
    strbuf_fini(&drain->text);
    const int awaited = look_at(drain, &drain->viewer);
    *lines = strbuf_text(&drain->text);
    return awaited;
}

/* The entries go first, so that no run reads one after the list was taken. */
void pvmjobs_drain_close(struct pvmjobs_drain *drain)
{
    if (!drain)
        return;
    ARRAY_EACH(host, drain->hosts, drain->count)
        if (host->index >= 0)
            pvm_delinfo(DRAINS_MAILBOX, host->index, 0);
    tell_all(drain, false);
    viewer_close(&drain->viewer);
    strbuf_fini(&drain->text);
    mem_free(drain);
}
