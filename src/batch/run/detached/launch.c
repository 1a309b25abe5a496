/* SPDX-License-Identifier: BSD-3-Clause */
/* The first journal, the virtual machine and the first controller of a detached run. */
#include "run/detached/launch.h"

#include "os/clock.h"
#include "os/signals.h"
#include "run/detached/attendant.h"
#include "run/detached/fetch.h"
#include "run/protocol/machine.h"
#include "run/controller/publication.h"
#include "run/journal/registry.h"
#include "run/protocol/seat.h"
#include "run/util/tree.h"
#include "run/detached/visit.h"
#include "settings/settings.h"
#include "system/rand.h"

#include <inttypes.h>
#include <pvm3.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { JOBS_BYTES = 1 << 20, PAUSE_MS = 20 };

static const char first_source[] = "#first"; /* no host has this name */

struct launch {
    const struct options *options; /* with the hosts */
    struct card *card;
    const char *host;   /* with the journal; "" = this one */
    const char *source; /* its name there */
};

/* ---- in the virtual machine ---- */

static void refuse_name(const char *name, struct strbuf *error)
{
    text_fail(error,
              "there is a detached run \"%s\" already; choose another --name, or end it by "
              "`pvm runs %s remove`",
              name, name);
}

/* The card also gets the hosts that the machine had before. */
static void note_hosts(struct card *card, const struct options *options)
{
    struct options all = {0};
    struct pvmhostinfo *hosts;
    int count = 0;
    spec_put_hosts(&card->hosts, &options->roster);
    spec_read_hosts(&card->hosts, true, &all);
    pvm_config(&count, NULL, &hosts);
    for (int i = 0; i < count; i++)
        if (card_burden(card, hosts[i].hi_name) == 0)
            roster_add_list(&all.roster, hosts[i].hi_name);
    text_cut(&card->hosts, 0);
    spec_put_hosts(&card->hosts, &all.roster);
    options_fini(&all);
}

static bool await_seat(const struct card *card, int candidate)
{
    char seat[ENTRY_BYTES];
    while (seat_holder(registry_seat(card, seat)) == 0 && pvm_pstat(candidate) == PvmOk)
        poll(NULL, 0, PAUSE_MS);
    struct card now;
    if (!registry_get(card->name, card->id, &now))
        return true; /* it is over */
    const bool has_begun = now.term > card->term || seat_holder(seat) > 0;
    card_fini(&now);
    return has_begun;
}

static void install(const struct launch *launch, struct strbuf *error)
{
    struct card *card = launch->card, other;
    const char *machine = settings_text(SETTING_PVM_VMID);
    char own[CARD_HOST_BYTES] = "", seat[ENTRY_BYTES];
    registry_own_host(own);
    if (registry_get(card->name, 0, &other)) {
        card->term = MAX_OF(card->term, other.term);
        if (other.id != card->id)
            refuse_name(card->name, error);
        card_fini(&other);
        if (error->length > 0 || seat_holder(registry_seat(card, seat)) > 0)
            return;
    }
    if (!*card->origin) {
        str_copy(card->origin, sizeof(card->origin), own);
        note_hosts(card, launch->options);
    }
    const char *host = *launch->host ? launch->host : own;
    str_copy(card->machine, sizeof(card->machine), machine ? machine : "");
    str_copy(card->holders[0], CARD_HOST_BYTES, host);
    card->holders[1][0] = '\0';
    const int tid = registry_put(card) ? registry_spawn(card, ROLE_CONTROLLER, host, launch->source)
                                       : 0;
    if (tid > 0)
        registry_save(card);
    if (tid > 0 && await_seat(card, tid))
        return;
    text_fail(error,
              "no controller starts on %s; see `pvm log`, and install this version of PVM "
              "there",
              host);
    registry_withdraw(card);
}

static bool has_other_computers(const struct roster *roster)
{
    for (size_t i = 0; i < roster->count; i++)
        if (roster->hosts[i].kind == ROSTER_NAMED)
            return true;
    return false;
}

/* The function of a line. A machine that it starts goes on when this computer is closed. */
static void launch_main(struct channel *channel, void *context)
{
    const struct launch *launch = context;
    struct machine machine = {.options = launch->options, .channel = channel};
    struct strbuf error = {0};
    signal_ignore(SIGTERM);
    machine_prepare();
    if (has_other_computers(&launch->options->roster))
        need_memory(setenv("PVM_MOBILE", "1", 0) == 0);
    if (pvm_mytid() > 0 && !attend_join())
        machine_take_private_name(&machine);
    if (machine_join(&machine, MACHINE_FIRST) < 0)
        return;
    while (seat_claim("pvm.run.launch", pvm_initsend(PvmDataDefault)) == 0)
        poll(NULL, 0, PAUSE_MS);
    install(launch, &error);
    if (error.length > 0)
        channel_say(channel, RECORD_FATAL, "%s", error.text);
    else
        strbuf_fini(&machine.added); /* the run needs them */
    machine_leave(&machine);
    strbuf_fini(&error);
}

static int start_controller(struct launch *launch, struct strbuf *error)
{
    struct line line;
    struct record record;
    line_open(&line, launch_main, launch, error);
    while (line_next(&line, &record, error))
        continue;
    if (signal_to_end())
        text_fail(error, "interrupted");
    line_close(&line, signal_to_end());
    return error->length > 0 ? -1 : 0;
}

/* ---- telling the user ---- */

static void tell_place(const struct access *access)
{
    const struct card *card = &access->found.card;
    const char *controller = card->holders[0], *standby = card->holders[1];
    printf("%s: %" PRIu64 " job%s; the controller is on %s, %s%s\n", card->name, card->total,
           card->total == 1 ? "" : "s", controller,
           *standby ? "its standby on " : "without a standby", standby);
    printf("pvm runs %s [follow | wait | fetch | add | retry | pause | resume | cancel | remove]\n",
           card->name);
    fflush(stdout);
    if (card_burden(card, controller) > 0)
        fprintf(stderr,
                "pvm run: the run outlives this terminal, but not this computer; after a reboot "
                "`pvm runs %s resume` takes it up again\n",
                card->name);
    else if (access->found.needs_origin)
        fprintf(stderr,
                "pvm run: only %s can run the jobs, so the run stands still while that is closed; "
                "give the servers what they lack, as with --copy and --transfer, and start it "
                "again after `pvm runs %s remove --force`\n",
                card->origin, card->name);
    else if (access->found.is_bridged)
        fprintf(stderr,
                "pvm run: %s reaches other hosts only through %s, so the run may stand still while "
                "that is closed; let UDP pass between the servers, as `pvm check` explains\n",
                controller, card->origin);
    else if (!*standby || card_burden(card, standby) > 0)
        fprintf(stderr,
                "pvm run: two hosts have no majority after a loss: the run stands still if %s is "
                "lost, and also while this computer is closed, unless its daemon has PVM_MOBILE=1, "
                "as one that --detach starts; a third host lets it survive the loss of any\n",
                controller);
}

int launch_settle(struct access *access)
{
    struct replay replay = {.access = access, .brief_until = NEVER};
    const struct catalog *catalog = &replay.catalog;
    const uint64_t earlier_terms = access->found.term > 2 ? access->found.term - 1 : 0;
    struct journal_record record;
    for (bool is_last = false; !is_last && access_refresh(access) == 0;) {
        enum replay_step step;
        is_last = access->found.is_settled || access->found.finding != FOUND_LIVE ||
                  access->found.remark.length > 0;
        while ((step = replay_next(&replay, &record)) < REPLAY_CAUGHT_UP)
            if (step == REPLAY_RECORD && record.type == JOURNAL_NOTE &&
                catalog->term_number >= earlier_terms)
                fprintf(stderr, "pvm run: %s\n", strbuf_text(&catalog->note));
        poll(NULL, 0, is_last ? 0 : PAUSE_MS);
    }
    if (access->found.remark.length > 0)
        fprintf(stderr, "pvm run: %s\n", access->found.remark.text);
    if (access->error->length == 0 && catalog->is_stopped && catalog->result_count == 0)
        text_fail(access->error, "%s; then `pvm runs %s resume`, or `pvm runs %s remove`",
                  strbuf_text(&catalog->reason), access->name, access->name);
    else if (access->error->length == 0)
        tell_place(access);
    replay_fini(&replay);
    return access->error->length > 0 ? -1 : 0;
}

/* ---- a new run ---- */

uint64_t launch_pack_jobs(const struct plan *plan, struct feed *feed, struct packing *packing)
{
    struct wr jobs = {0}, body = {0};
    struct strbuf files = {0};
    struct binding job;
    struct block *block;
    enum input_result result;
    while (!signal_to_end() && (result = feed_next(feed, &job, &block)) <= INPUT_WAIT) {
        if (result == INPUT_WAIT) {
            if (poll(&(struct pollfd){feed_descriptor(feed), POLLIN, 0}, 1, -1) > 0)
                feed_read(feed);
            continue;
        }
        plan_list_files(plan, &job, &files);
        journal_put_text(&body, job.values.text, job.values.length);
        strbuf_fini(&job.values);
        if (body.length >= JOBS_BYTES) {
            journal_put_written(&jobs, JOURNAL_JOBS, rand_u64(), &body);
            body = (struct wr){0};
        }
    }
    journal_put_written(&jobs, JOURNAL_JOBS, rand_u64(), &body);
    need_memory(!jobs.bad);
    if (signal_to_end())
        text_fail(packing->error, "interrupted");
    WORDS_EACH(path, &files)
        stage_pack(packing, path, false);
    stage_finish(packing, &jobs);
    strbuf_fini(&files);
    return feed->count;
}

struct draft {
    struct store store;
    struct strbuf *error;
};

static int write_draft(void *context, struct rd records)
{
    struct draft *draft = context;
    store_add(&draft->store, records);
    if (signal_to_end())
        return text_fail(draft->error, "interrupted");
    return store_flush(&draft->store) < 0 ? fail_to_write(draft->error, draft->store.path) : 0;
}

static void write_journal(char *const *argv, const struct plan *plan, struct feed *feed,
                          struct card *card, struct strbuf *error)
{
    char path[PATH_BYTES];
    struct draft draft = {.error = error};
    struct packing packing = {plan->folders.text, write_draft, &draft, error,
                              .catalog = &draft.store.catalog};
    struct wr spec = {0};
    struct strbuf common = {0};
    registry_path(card, first_source, JOURNAL_ENDING, path);
    if (registry_make_folder(card) < 0 || fetch_prepare(card, plan->folders.text) < 0) {
        fail_to_write(error, registry_path(card, "", "", path));
    } else if (store_open(&draft.store, path, STORE_MAKE, error) == STORE_OPEN) {
        spec_put(&spec, argv, plan);
        journal_put_written(&packing.records, JOURNAL_SPEC, card->id, &spec);
        spec_list_common_files(plan, &common);
        WORDS_EACH(file, &common)
            stage_pack(&packing, file, true);
        launch_pack_jobs(plan, feed, &packing);
        card_update(card, &draft.store.catalog);
    }
    store_close(&draft.store);
    strbuf_fini(&common);
}

static void describe(const struct options *options, struct card *card, struct strbuf *error)
{
    struct strbuf command = {0}, chosen = {0};
    struct card other;
    publication_name(options, &chosen);
    const char *name = chosen.text;
    WORDS_EACH(word, &options->template.words)
        text_addf(&command, "%s%s", command.length > 0 ? " " : "", word);
    str_copy(card->command, sizeof(card->command), strbuf_text(&command));
    str_copy(card->name, sizeof(card->name), name);
    strbuf_fini(&command);
    if (!card_name_is_valid(name)) {
        text_fail(error, "a detached run needs a name of up to 64 letters, digits, '.', '_' and "
                         "'-'; give it one with --name");
    } else if (registry_load(name, 0, &other)) {
        refuse_name(name, error);
        card_fini(&other);
    }
    strbuf_fini(&chosen);
}

int launch_run(char *const *argv, const struct plan *plan, struct feed *feed,
               struct strbuf *input_error, struct strbuf *error)
{
    char path[PATH_BYTES];
    struct card card = {.id = clock_wall_us()};
    struct access access = {.name = card.name, .id = card.id, .error = error};
    describe(plan->options, &card, error);
    if (error->length > 0)
        return -1;
    signals_watch((int[]){SIGINT, SIGTERM, SIGHUP, 0});
    raise(SIGINT); /* so that the first Ctrl-C ends it */
    WORDS_EACH(warning, &plan->warnings)
        fprintf(stderr, "pvm run: %s\n", warning);
    write_journal(argv, plan, feed, &card, error);
    if (input_error->length > 0)
        text_fail(error, "%s", input_error->text);
    if (card.total == 0)
        text_fail(error, "there are no inputs, so no run was started");
    struct card saved;
    if (error->length == 0)
        start_controller(&(struct launch){plan->options, &card, "", first_source}, error);
    if (error->length > 0 && signal_to_end() && registry_load(card.name, card.id, &saved))
        card_fini(&saved); /* it runs */
    else if (error->length > 0)
        tree_remove(registry_path(&card, "", "", path));
    else if (access_find(&access) == 0)
        launch_settle(&access);
    access_close(&access);
    return error->length > 0 ? -1 : 0;
}

/* ---- an old run ---- */

static void check_alone(const struct access *access, bool is_forced)
{
    const char *missing = access_missing(access);
    if (access->found.finding == FOUND_BUSY)
        text_fail(access->error,
                  "%s still has a controller or standby on %s, which is cut off from most hosts; "
                  "bring these back, or let `pvm runs %s resume --force` halt that virtual machine",
                  access->name, access_host(access), access->name);
    else if (missing && !is_forced)
        text_fail(access->error,
                  "%s may still run on %s, which is out of reach; if that host is gone, `pvm runs "
                  "%s resume --force` goes on from the journal on %s",
                  access->name, missing, access->name, access_host(access));
}

static void look_at_hosts(struct channel *channel, void *context)
{
    int count = 0;
    if (pvm_config(&count, NULL, NULL) == 0 && count > 1)
        record_put(&channel->out, RECORD_CONNECTED, 0, NULL, 0);
    pvm_exit();
    (void)context;
}

/* Hosts without a name would be added to those that a running machine has of them. */
static bool has_machine_of_several(struct strbuf *error)
{
    struct line line;
    struct record record;
    line_open(&line, look_at_hosts, NULL, error);
    const bool has_several = line_next(&line, &record, error);
    line_close(&line, false);
    return has_several;
}

int launch_again(struct access *access, bool is_forced, bool pauses)
{
    struct options options = {0};
    if (access_outwait(access, is_forced) < 0)
        return -1;
    if (access->found.finding == FOUND_LIVE)
        return 0;
    check_alone(access, is_forced);
    if (access->error->length > 0)
        return -1;
    struct found found = access->found;
    const struct access_point point = access->points[access->best];
    access->found = (struct found){0};
    access_close(access);
    found.card.term = MAX_OF(found.card.term, found.term);
    found.card.is_paused = pauses;
    visit_hosts(&found.card, !has_machine_of_several(access->error), &options);
    if (access->error->length == 0)
        start_controller(&(struct launch){&options, &found.card, point.host, found.source},
                         access->error);
    options_fini(&options);
    found_fini(&found);
    access->wants_stored = false;
    return access->error->length > 0 ? -1 : access_find(access);
}
