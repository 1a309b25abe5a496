/* SPDX-License-Identifier: BSD-3-Clause */
/* Keeps the slots of the queue, and the limits of the workers, up to date. */
#include "run/controller/pacing.h"

#include "settings/settings.h"

enum { UNSERVED_US = 3 * US_PER_S }; /* then the user learns why no job starts */
enum { EXPLAINED_HOSTS_MAX = 3 };

static bool has_needs(const struct pacing *pacing)
{
    return needs_any(&pacing->plan->options->needs);
}

/* ---- room for copies of the folder ---- */

static uint64_t room_of_disk(const struct pacing *pacing, uint64_t disk)
{
    uint64_t room = 0;
    MAP_EACH(const struct remote, remote, pacing->workers)
        if (disk && remote->site.disk == disk)
            room = MAX_OF(room, remote->site.disk_room);
    return room;
}

/* The number of copies that the other workers on its disk leave to |site|. */
static uint64_t room_left(const struct pacing *pacing, const struct site *site)
{
    uint64_t left = site->disk_room;
    MAP_EACH(const struct remote, remote, pacing->workers) {
        const struct site *other = &remote->site;
        if (other != site && site->disk && other->disk == site->disk && other->room &&
            remote->state != UNFIT)
            left -= MIN_OF(other->slots, left);
    }
    return MIN_OF(left, site->room);
}

static void tell_little_room(struct pacing *pacing, const struct site *site)
{
    char text[PATH_BYTES];
    const uint64_t room = site->disk ? site->disk_room : site->slots;
    if (site->disk && site->disk == pacing->told_disk)
        return;
    pacing->told_disk = site->disk;
    path_format(text,
                "it has little room for copies of this directory, so it runs only %u job%s at a "
                "time%s; name large inputs by --read-only, list other files in .pvmignore, or set "
                "%s in ~/.pvmprofile there",
                (unsigned)room, room == 1 ? "" : "s",
                site->disk ? ", together with all that share its disk" : "",
                site->disk ? "XDG_STATE_HOME" : "TMPDIR");
    display_warn(pacing->display, site->name, text);
}

/* ---- limits ---- */

/* Slurm may grant fewer processors than a number of -j has asked for, and the memory goes with
 * them. A relative -j, such as 200%, holds for any size. */
static uint32_t slots_of(const struct pacing *pacing, const struct site *site, uint32_t processors)
{
    const struct options *options = pacing->plan->options;
    const struct hello *hello = &site->hello;
    if (!hello->is_allocated)
        return limits_slots(&pacing->limits, options, processors);
    const uint32_t granted = MAX_OF(hello->processors, 1);
    const uint32_t slots = limits_slots(&pacing->limits, options, MIN_OF(processors, granted));
    return pacing->limits.slots.percent ? slots : MIN_OF(slots, granted);
}

/* A run inside a job of another run borrows that job's processor, or it could wait for ever for a
 * free one. The processor is on the run's own host; a run that may need other hosts gets a loan on
 * each. */
static void send_limits(struct pacing *pacing, struct site *site)
{
    const struct options *options = pacing->plan->options;
    const uint32_t given = site->entry ? site->entry->processors : 0;
    const bool needs_others = options->no_local || options->only_hosts || options->tries > 1;
    const uint32_t processors = given ? given : site->hello.processors;
    site->slots = slots_of(pacing, site, processors);
    const uint64_t room = site->room ? MAX_OF(room_left(pacing, site), 1) : site->slots;
    if (room < site->slots) {
        site->slots = (uint32_t)room;
        if (!options->needs.cpus || room < processors / options->needs.cpus)
            tell_little_room(pacing, site);
    }
    const struct worker_limits limits = {.slots = site->slots,
                                         .priority = pacing->limits.priority,
                                         .shares = limits_share(&pacing->limits, options),
                                         .has_loan = pacing->plan->is_nested &&
                                                     (site->is_own || needs_others)};
    worker_limits_put(sender_tail(&site->sender), RECORD_LIMITS, 0, &limits);
}

void pacing_limit(struct pacing *pacing, const struct limits *limits)
{
    pacing->limits = *limits;
    pvmjobs_limit(pacing->queue, limits->max_running);
    MAP_EACH(struct remote, remote, pacing->workers) {
        if (remote->state != UNFIT && !remote->is_old && remote->site.slots)
            send_limits(pacing, &remote->site);
    }
}

void pacing_begin(struct pacing *pacing)
{
    const struct options *options = pacing->plan->options;
    pacing_limit(pacing, &options->limits);
    if (options->limits.priority && !has_needs(pacing) && !limits_share(&options->limits, options))
        display_say(pacing->display, "--priority has no effect: with -j, -n or --nonall a run "
                                     "waits for no other; to limit a run that does wait, use "
                                     "--max-running");
}

void pacing_greet(struct pacing *pacing, struct remote *remote)
{
    send_limits(pacing, &remote->site);
    offer_begin(&remote->offer, !remote->is_old && !has_needs(pacing)); /* as a sharer assumes */
}

/* A late worker finds less room, because the others have made their copies. */
bool pacing_take_room(struct pacing *pacing, struct remote *remote, uint64_t room)
{
    struct site *site = &remote->site;
    site->room = room;
    site->disk_room = MAX_OF(room_of_disk(pacing, site->disk), room);
    const uint64_t left = room_left(pacing, site);
    if (left < site->slots)
        send_limits(pacing, site);
    remote->lacks_room = left == 0 && remote->state == PREPARING &&
                         !options_pin_jobs(pacing->plan->options);
    return !remote->lacks_room;
}

/* ---- the other users of the hosts ---- */

static void take_admission(struct pacing *pacing, struct remote *remote, struct rd body)
{
    struct admission_report report;
    if (!admission_report_read(body, &report))
        return;
    if (report.allowed < pvmjobs_worker_jobs(pacing->queue, remote->id, NULL, 0))
        record_put(sender_tail(&remote->site.sender), RECORD_RECALL, 0, NULL, 0);
    remote->offer.admission = report;
    pacing->has_reports = true;
}

void pacing_take(struct pacing *pacing, struct remote *remote, const struct record *record)
{
    if (record->type == RECORD_OFFER)
        remote->offer.count += (uint32_t)record->number;
    else if (record->type == RECORD_SLOTS)
        offer_take_slots(&remote->offer, record);
    else if (record->type == RECORD_ADMISSION)
        take_admission(pacing, remote, record->body);
}

static size_t count_jobs(const struct pacing *pacing, const struct remote *remote)
{
    return pvmjobs_worker_jobs(pacing->queue, remote->id, NULL, 0);
}

/* Returns the count from which a worker's advice is overruled. */
static uint32_t overruled_advice(const struct pacing *pacing)
{
    uint32_t most = 0;
    if (options_pin_jobs(pacing->plan->options))
        return 0;
    if (pacing->health->expects_workers)
        return HEADROOM_ANY;
    MAP_EACH(const struct remote, remote, pacing->workers) {
        const struct admission_report *report = &remote->offer.admission;
        if (remote->state != READY)
            continue;
        if (count_jobs(pacing, remote) < report->advised)
            return HEADROOM_ANY;
        most = MAX_OF(most, report->advised);
    }
    return most;
}

/* Returns a suspect, unless jobs still succeed on a worker with room; else NULL. */
static const struct remote *find_lone_suspect(const struct pacing *pacing)
{
    const struct remote *suspect = NULL;
    MAP_EACH(const struct remote, remote, pacing->workers) {
        const struct admission_report *report = &remote->offer.admission;
        if (remote->state != READY || report->allowed == 0 || report->advised == 0)
            continue;
        const enum repute repute = health_repute(pacing->health, remote->id);
        if (repute == REPUTE_GOOD)
            return NULL;
        if (repute == REPUTE_SUSPECT)
            suspect = remote;
    }
    return suspect;
}

static bool is_witness(const struct pacing *pacing, const struct remote *remote)
{
    return remote->state == READY && health_repute(pacing->health, remote->id) != REPUTE_SUSPECT;
}

void pacing_cap(struct pacing *pacing)
{
    if (!pacing->has_reports)
        return;
    const uint32_t overruled = overruled_advice(pacing);
    const bool needs_witness = find_lone_suspect(pacing) != NULL;
    pacing->health->has_reserve = false;
    MAP_EACH(struct remote, remote, pacing->workers) {
        struct offer *offer = &remote->offer;
        offer->cap = offer->admission.allowed;
        if (offer->admission.advised < overruled)
            offer->cap = MIN_OF(offer->cap, offer->admission.advised);
        if (offer->cap == 0 && offer->admission.allowed > 0 && is_witness(pacing, remote)) {
            offer->cap = needs_witness ? 1 : 0;
            pacing->health->has_reserve |= !needs_witness;
        }
        pvmjobs_worker_delay(pacing->queue, remote->id, remote->state == READY && offer->cap == 0);
    }
}

static void tell_witnesses(struct pacing *pacing, const struct remote *suspect)
{
    const struct remote *busy = NULL;
    MAP_EACH(const struct remote, remote, pacing->workers) {
        const struct admission_report *report = &remote->offer.admission;
        if (!is_witness(pacing, remote))
            continue;
        if (report->allowed == 0) {
            busy = remote;
        } else if (!pacing->has_told_trial && report->advised == 0 &&
                   count_jobs(pacing, remote) > 0) {
            pacing->has_told_trial = true;
            display_say(pacing->display,
                        "%s: %s; but jobs keep failing on %s, so one at a time starts here all "
                        "the same, and may run out of memory",
                        remote->site.name, report->shortage, suspect->site.name);
        }
    }
    if (busy && !pacing->has_told_untried) {
        pacing->has_told_untried = true;
        display_say(pacing->display,
                    "jobs keep failing on %s, and %s cannot try them, because %s; if their inputs "
                    "are right, check the files and programs of %s",
                    suspect->site.name, busy->site.name, busy->offer.admission.delay,
                    suspect->site.name);
    }
}

/* Call it after the queue has assigned, with the caps by which it did. */
static void tell_shortages(struct pacing *pacing)
{
    const struct remote *suspect = find_lone_suspect(pacing);
    if (suspect)
        tell_witnesses(pacing, suspect);
    MAP_EACH(const struct remote, remote, pacing->workers) {
        const struct admission_report *report = &remote->offer.admission;
        if (remote->state != READY || !*report->shortage || (suspect && report->advised == 0))
            continue;
        if (!pacing->has_told_shortage && remote->offer.cap > report->advised &&
            count_jobs(pacing, remote) > report->advised) {
            pacing->has_told_shortage = true;
            display_say(pacing->display,
                        "%s: %s; no host has more room, so jobs start all the same, and may run "
                        "out of memory%s",
                        remote->site.name, report->shortage,
                        pacing->plan->options->needs.gpu_parts ? "" : "; with --memfree they wait");
        } else if (!pacing->has_told_unused && remote->offer.cap == 0 && report->advised == 0 &&
                   pvmjobs_count(pacing->queue).running > 0) {
            pacing->has_told_unused = true;
            display_say(pacing->display, "%s: %s, so the jobs go to other hosts for now",
                        remote->site.name, report->shortage);
        }
    }
}

static const char *delay_of(const struct pacing *pacing, const struct remote *remote)
{
    const struct offer *offer = &remote->offer;
    const bool is_short = offer->cap < offer->admission.allowed &&
                          count_jobs(pacing, remote) >= offer->cap;
    return is_short ? offer->admission.shortage : offer->admission.delay;
}

void pacing_explain(const struct pacing *pacing, struct strbuf *text)
{
    size_t count = 0;
    MAP_EACH(const struct remote, remote, pacing->workers) {
        const char *delay = remote->state == READY ? delay_of(pacing, remote) : "";
        if (*delay && ++count <= EXPLAINED_HOSTS_MAX)
            text_addf(text, "%son %s %s", count > 1 ? "; " : "", remote->site.name, delay);
    }
    if (count > EXPLAINED_HOSTS_MAX)
        text_addf(text, "; in all, %zu hosts are busy", count);
}

static bool has_delayed_jobs(const struct pacing *pacing)
{
    MAP_EACH(const struct remote, remote, pacing->workers)
        if (remote->state == READY && remote->offer.cap == 0)
            return pvmjobs_count(pacing->queue).waiting > 0;
    return false;
}

/* ---- each turn ---- */

void pacing_open(struct pacing *pacing)
{
    const bool takes_offers = has_needs(pacing);
    pacing_cap(pacing);
    pacing->room_count = 0;
    MAP_EACH(struct remote, remote, pacing->workers) {
        if (takes_offers) {
            offer_open(&remote->offer, pacing->queue, remote->id);
            pacing->room_count += remote->state == READY ? remote->site.slots : 0;
        } else if (remote->state == READY) {
            offer_resize(&remote->offer, pacing->queue, remote->id, remote->site.slots,
                         sender_tail(&remote->site.sender));
        }
    }
}

static void tell_wait(const struct pacing *pacing)
{
    struct strbuf delays = {0};
    if (has_delayed_jobs(pacing))
        pacing_explain(pacing, &delays);
    if (delays.length > 0)
        display_say(pacing->display, "the jobs wait: %s", delays.text);
    else if (has_needs(pacing))
        display_say(pacing->display,
                    "the jobs wait for resources that other runs have; `pvm runs` lists those");
    else
        display_say(pacing->display, "the jobs wait for processors that other runs have; `pvm "
                                     "runs` lists those runs, and with -j N a run does not wait");
    strbuf_fini(&delays);
}

void pacing_answer(struct pacing *pacing, uint64_t now_us, uint64_t *due_us)
{
    bool waits = false;
    if (pacing->has_reports) {
        tell_shortages(pacing);
        pacing_cap(pacing);
        waits = has_delayed_jobs(pacing);
    }
    MAP_EACH(struct remote, remote, pacing->workers) {
        if ((!remote->offer.is_shared || remote->state == PREPARING) && !has_needs(pacing))
            continue;
        offer_answer(&remote->offer, pacing->queue, remote->id, sender_tail(&remote->site.sender));
        waits |= remote->offer.is_wanted;
    }
    if (!waits || pvmjobs_count(pacing->queue).running > 0) {
        pacing->tell_wait_us = 0;
        return;
    }
    if (!pacing->tell_wait_us)
        pacing->tell_wait_us = now_us +
                               UNSERVED_US * (uint64_t)settings_get(SETTING_PVM_PATIENCE).number;
    if (!pacing->has_told_wait) {
        pacing->has_told_wait = now_us >= pacing->tell_wait_us;
        *due_us = MIN_OF(*due_us, pacing->tell_wait_us);
        if (pacing->has_told_wait)
            tell_wait(pacing);
    }
}
