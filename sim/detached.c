/* SPDX-License-Identifier: BSD-3-Clause */
/* Stewards, workers and a user, as src/batch/run has them, and the promises to that user. */
#include "sim/detached.h"

#include "base/mem.h"
#include "base/rng.h"
#include "durable/card.h"
#include "durable/copies.h"
#include "durable/retention.h"
#include "durable/succession.h"
#include "jobs/steering.h"

#include <string.h>

enum { HOSTS_MAX = 5, SLOTS = 2, JOBS_MAX = 40, ATTEMPT_PIECES = 4, PIECE_RECORDS = 6 };
enum { FAULT_STEPS = 1500, STEPS_MAX = 200000, MAIL_MAX = 512, WINDOW = 6, NOBODY = -1 };

enum mail_kind {
    MAIL_JOB,
    MAIL_SAFE,
    MAIL_ADOPT,
    MAIL_ADOPTED,
    MAIL_CLAIM,
    MAIL_OUTPUT, /* one byte, which tells attempt and position */
    MAIL_RESULT
};

struct mail {
    enum mail_kind kind;
    int32_t from, to; /* tasks */
    uint64_t number, value;
};

struct mailbox {
    struct mail items[MAIL_MAX];
    size_t count;
};

struct attempt {
    uint64_t job; /* 0 = none */
    uint8_t mark;
    unsigned made, pieces;
};

struct worker {
    int32_t task, controller; /* 0 = none */
    struct attempt slots[SLOTS];
    struct retention retention;
    struct mailbox in, out;
};

/* The controller's view of one worker. */
struct remote {
    int32_t task;
    bool is_old;
    struct receipt receipt;
};

struct steward {
    int32_t task; /* 0 = none */
    enum { CANDIDATE, SEATED, STANDBY, CONTROLLER } role;
    int32_t leader; /* of a standby */
    struct catalog catalog;
    struct wr pending;
    bool has_asked, has_answer; /* a standby; the answer is |pending|, or else |cut| */
    uint64_t cut;
    struct copies copies;
    struct succession succession;
    int standby_host;
    int32_t standby;
    struct pvmjobs *queue;
    struct remote remotes[HOSTS_MAX];
    uint64_t positions[JOBS_MAX + 1];
};

struct host {
    char name[4];
    bool is_up, is_full;
    struct wr disk;
    struct steward steward;
    struct worker worker;
};

struct user {
    struct catalog catalog;
    uint64_t length;
    uint8_t output[JOBS_MAX + 1][ATTEMPT_PIECES];
};

struct world {
    struct rng rng;
    struct sim_detached_outcome *outcome;
    struct host hosts[HOSTS_MAX];
    int host_count;
    int32_t last_task, seat;
    struct card card;
    struct user user;
    struct {
        int32_t worker; /* that has a live or successful attempt */
        bool has_succeeded[ATTEMPT_PIECES + 1][UINT8_MAX + 1]; /* by pieces and mark */
    } jobs[JOBS_MAX + 1];
};

static void demand(struct world *world, bool holds, const char *violation)
{
    if (!holds && !world->outcome->violation)
        world->outcome->violation = violation;
}

static bool one_in(struct world *world, uint64_t count)
{
    return rng_below(&world->rng, count) == 0;
}

static void post(struct mailbox *box, struct mail mail)
{
    CHECK(box->count < MAIL_MAX);
    box->items[box->count++] = mail;
}

static struct mail take_mail(struct mailbox *box)
{
    const struct mail mail = box->items[0];
    memmove(box->items, box->items + 1, --box->count * sizeof(mail));
    return mail;
}

static struct host *host_of(struct world *world, int32_t steward)
{
    for (int i = 0; i < world->host_count && steward; i++)
        if (world->hosts[i].steward.task == steward)
            return &world->hosts[i];
    return NULL;
}

static struct host *leader_of(struct world *world)
{
    struct host *host = host_of(world, world->seat);
    return host && host->steward.role == CONTROLLER ? host : NULL;
}

/* ---- journals ---- */

static void scan(struct host *host, uint64_t length)
{
    struct rd rest = rd_init(host->disk.bytes, (size_t)MIN_OF(length, host->disk.length));
    struct journal_record record;
    catalog_fini(&host->steward.catalog);
    for (host->disk.length = 0; journal_next(&rest, &record) == JOURNAL_WHOLE;
         host->disk.length = (size_t)(rest.at - host->disk.bytes))
        catalog_apply(&host->steward.catalog, &record, host->disk.length);
}

/* Frees |one|. */
static void add(struct host *host, struct wr *one)
{
    struct steward *steward = &host->steward;
    struct rd bytes = rd_init(one->bytes, one->length);
    struct journal_record record;
    CHECK(journal_next(&bytes, &record) == JOURNAL_WHOLE);
    if (catalog_apply(&steward->catalog, &record, host->disk.length + steward->pending.length) ==
        CATALOG_APPLIED)
        wr_bytes(&steward->pending, one->bytes, one->length);
    wr_fini(one);
}

static bool flush(struct host *host)
{
    struct wr *pending = &host->steward.pending;
    if (host->is_full)
        return pending->length == 0;
    wr_bytes(&host->disk, pending->bytes, pending->length);
    pending->length = 0;
    return true;
}

/* Some whole records from |offset| on. */
static struct rd piece_of(struct world *world, const struct host *host, uint64_t offset,
                          uint64_t limit)
{
    struct rd rest = rd_init(host->disk.bytes + offset, offset < limit ? limit - offset : 0);
    struct journal_record record;
    for (uint64_t left = 1 + rng_below(&world->rng, PIECE_RECORDS); left > 0; left--)
        journal_next(&rest, &record);
    return rd_init(host->disk.bytes + offset, (size_t)(rest.at - host->disk.bytes) - offset);
}

/* ---- beginnings and ends ---- */

static void steward_start(struct world *world, struct host *host, int32_t leader)
{
    host->steward = (struct steward){
        .task = ++world->last_task, .role = leader ? STANDBY : CANDIDATE, .leader = leader};
    scan(host, UINT64_MAX);
}

/* A write may be torn. */
static void steward_end(struct world *world, struct host *host)
{
    struct steward *steward = &host->steward;
    if (steward->pending.length > 0 && (steward->role == CONTROLLER || steward->has_answer))
        wr_bytes(&host->disk, steward->pending.bytes,
                 (size_t)rng_below(&world->rng, steward->pending.length));
    if (world->seat == steward->task)
        world->seat = 0;
    if (steward->queue)
        pvmjobs_destroy(steward->queue, NULL);
    catalog_fini(&steward->catalog);
    wr_fini(&steward->pending);
    *steward = (struct steward){0};
}

static void worker_end(struct world *world, struct worker *worker)
{
    for (size_t i = 1; i <= JOBS_MAX; i++)
        if (world->jobs[i].worker == worker->task)
            world->jobs[i].worker = 0;
    retention_fini(&worker->retention);
    memset(worker->slots, 0, sizeof(worker->slots));
    worker->task = worker->controller = 0;
    worker->in.count = worker->out.count = 0;
}

static void revive(struct world *world)
{
    for (int i = 0; i < world->host_count && !world->seat; i++) {
        struct host *host = &world->hosts[i];
        if (host->is_up && !host->steward.task && card_is_holder(&world->card, host->name))
            steward_start(world, host, 0);
    }
}

static void name_holders(struct world *world, const struct host *host, const char *standby)
{
    str_copy(world->card.holders[0], CARD_HOST_BYTES, host->name);
    str_copy(world->card.holders[1], CARD_HOST_BYTES, standby);
}

static void take_over(struct world *world, struct host *host)
{
    struct steward *steward = &host->steward;
    struct wr term = {0};
    world->outcome->takeovers++;
    steward->role = CONTROLLER;
    steward->queue = pvmjobs_create(&(struct pvmjobs_config){0});
    name_holders(world, host, "");
    journal_put_term(&term, (uint64_t)steward->task, ++world->card.term, host->name);
    add(host, &term);
    copies_wrote(&steward->copies, host->disk.length);
    for (int i = 0; i < world->host_count; i++) {
        struct worker *worker = &world->hosts[i].worker;
        steward->remotes[i] = (struct remote){worker->task, .is_old = worker->task != 0};
        if (worker->task)
            post(&worker->in, (struct mail){MAIL_ADOPT, .from = steward->task});
    }
}

static void candidate_step(struct world *world, struct host *host)
{
    const bool is_holder = card_is_holder(&world->card, host->name);
    if (is_holder && host->steward.role == SEATED) {
        take_over(world, host);
        return;
    }
    if (is_holder && succession_claim(!world->seat, true) == CLAIM_WON) {
        demand(world, !world->seat, "two controllers lead at once");
        world->seat = host->steward.task;
        host->steward.role = SEATED;
        return;
    }
    steward_end(world, host);
    revive(world);
}

/* ---- the standby ---- */

static void standby_step(struct world *world, struct host *host)
{
    struct steward *steward = &host->steward;
    struct journal_record record;
    if (steward->has_answer && steward->pending.length > 0) {
        struct rd rest = rd_init(steward->pending.bytes, steward->pending.length);
        for (const uint8_t *start = rest.at; journal_next(&rest, &record) == JOURNAL_WHOLE;
             start = rest.at)
            catalog_apply(&steward->catalog, &record,
                          host->disk.length + (uint64_t)(start - steward->pending.bytes));
        if (!flush(host))
            steward_end(world, host);
    } else if (steward->has_answer) {
        scan(host, steward->cut);
    } else if (!host_of(world, steward->leader)) {
        steward->role = CANDIDATE;
    } else {
        steward->has_asked = true;
    }
    steward->has_answer = false;
}

static void start_standby(struct world *world, struct host *host)
{
    struct steward *steward = &host->steward;
    struct succession_host hosts[HOSTS_MAX];
    size_t count = 0;
    for (int i = 0; i < world->host_count; i++)
        if (world->hosts[i].is_up && !world->hosts[i].steward.task)
            hosts[count++] = (struct succession_host){
                i, card_burden(&world->card, world->hosts[i].name)};
    if (succession_choose(&steward->succession, hosts, count, NOBODY) < 0) {
        succession_forgive(&steward->succession);
        return;
    }
    steward->standby_host = steward->succession.host;
    steward_start(world, &world->hosts[steward->standby_host], steward->task);
    steward->standby = world->last_task;
    succession_started(&steward->succession, steward->standby);
}

static void serve_standby(struct world *world, struct host *host)
{
    struct steward *steward = &host->steward;
    struct host *other = &world->hosts[steward->standby_host];
    struct steward *standby = &other->steward;
    if (standby->task != steward->standby) {
        if (succession_is_starting(&steward->succession, steward->standby))
            succession_refused(&steward->succession, false);
        steward->standby = 0;
        name_holders(world, host, "");
        copies_parted(&steward->copies);
        return;
    }
    if (!standby->has_asked)
        return;
    const uint64_t length = other->disk.length;
    standby->cut = catalog_common(&steward->catalog, host->disk.length,
                                  catalog_last_term(&standby->catalog), length);
    if (standby->cut == length) {
        demand(world, memcmp(host->disk.bytes, other->disk.bytes, length) == 0,
               "a standby goes on from other bytes");
        const struct rd piece = piece_of(world, host, length, host->disk.length);
        if (copies_confirmed(&steward->copies, length)) {
            succession_proved(&steward->succession, steward->standby);
            name_holders(world, host, other->name);
        }
        if (rd_left(&piece) == 0)
            return;
        wr_bytes(&standby->pending, piece.at, rd_left(&piece));
        copies_sent(&steward->copies, length + rd_left(&piece));
    }
    standby->has_asked = false;
    standby->has_answer = true;
}

/* ---- the controller ---- */

static void queue_job(struct steward *steward, uint64_t job)
{
    catalog_take(&steward->catalog, job);
    CHECK(pvmjobs_add(steward->queue, &(struct pvmjobs_job){job, .retries = PVMJOBS_UNLIMITED - 1,
                                                            .loss_retries = PVMJOBS_UNLIMITED}) >
          0);
}

static void take_claim(struct world *world, struct steward *steward, struct mail mail)
{
    const struct catalog_job *job = catalog_job(&steward->catalog, mail.number);
    if (job->state != CATALOG_OPEN)
        return;
    if (!job->is_taken)
        queue_job(steward, mail.number);
    demand(world,
           catalog_can_adopt(&steward->catalog, mail.number, (uint32_t)mail.from, mail.value) &&
               pvmjobs_adopt(steward->queue, (uint64_t)mail.from, mail.number),
           "a worker has a job that the new controller cannot adopt");
    steward->positions[mail.number] = mail.value;
    world->outcome->adoptions++;
}

static void take_from_worker(struct world *world, struct host *host, struct remote *remote,
                             struct mail mail)
{
    struct steward *steward = &host->steward;
    const struct pvmjobs_status *status = pvmjobs_find(steward->queue, mail.number);
    const bool is_held = status && status->worker == (uint64_t)mail.from &&
                         status->state != PVMJOBS_WAITING;
    const uint8_t byte = (uint8_t)mail.value;
    struct wr record = {0};
    remote->receipt.count += mail.kind >= MAIL_OUTPUT;
    if (mail.kind == MAIL_ADOPTED) {
        CHECK(pvmjobs_worker_add(steward->queue, (uint64_t)mail.from, SLOTS, 0) == 0);
        remote->is_old = false;
    } else if (mail.kind == MAIL_CLAIM) {
        take_claim(world, steward, mail);
    } else if (mail.kind == MAIL_OUTPUT && is_held) {
        const struct journal_output output = {
            (uint32_t)mail.from, steward->positions[mail.number]++, .bytes = rd_init(&byte, 1)};
        journal_put_output(&record, mail.number, &output);
        add(host, &record);
    } else if (is_held) {
        pvmjobs_result(steward->queue, (uint64_t)mail.from, mail.number, mail.value, 1);
    }
}

/* The mail behind MAIL_ADOPTED came in one batch with it. */
static void serve_worker(struct world *world, struct host *host, int index)
{
    struct steward *steward = &host->steward;
    struct worker *worker = &world->hosts[index].worker;
    struct remote *remote = &steward->remotes[index];
    if (remote->task != worker->task) {
        pvmjobs_worker_remove(steward->queue, (uint64_t)remote->task, true);
        *remote = (struct remote){0};
    } else if (!worker->task && world->hosts[index].is_up) {
        worker->task = remote->task = ++world->last_task;
        worker->controller = steward->task;
        CHECK(pvmjobs_worker_add(steward->queue, (uint64_t)worker->task, SLOTS, 0) == 0);
    }
    for (bool takes_all = remote->is_old; worker->out.count > 0 && remote->task;) {
        const struct mail mail = take_mail(&worker->out);
        if (mail.to == steward->task)
            take_from_worker(world, host, remote, mail);
        if (!takes_all && one_in(world, 2))
            break;
    }
}

static void dispatch(struct world *world, struct host *host)
{
    struct steward *steward = &host->steward;
    enum pvmjobs_action action;
    struct pvmjobs_status status;
    bool is_adopting = false;
    for (int i = 0; i < world->host_count; i++)
        is_adopting |= steward->remotes[i].is_old;
    while (pvmjobs_count(steward->queue).waiting < SLOTS && catalog_peek(&steward->catalog))
        queue_job(steward, catalog_peek(&steward->catalog));
    pvmjobs_pause(steward->queue, is_adopting);
    while (pvmjobs_next(steward->queue, &action, &status)) {
        struct wr record = {0};
        const uint64_t job = status.job.id;
        if (action == PVMJOBS_DONE) {
            journal_put_result(&record, job,
                               &(struct journal_result){.output_bytes = steward->positions[job]});
            add(host, &record);
        }
        steward->positions[job] = 0;
        for (int i = 0; i < world->host_count && action == PVMJOBS_ASSIGN; i++)
            if ((uint64_t)world->hosts[i].worker.task == status.worker)
                post(&world->hosts[i].worker.in,
                     (struct mail){MAIL_JOB, steward->task, .number = job});
    }
    for (int i = 0; i < world->host_count; i++) {
        struct remote *remote = &steward->remotes[i];
        const uint64_t count = copies_acknowledge(&steward->copies, &remote->receipt,
                                                  host->disk.length + steward->pending.length);
        if (count && remote->task == world->hosts[i].worker.task)
            post(&world->hosts[i].worker.in,
                 (struct mail){MAIL_SAFE, steward->task, .number = count});
    }
}

static void controller_step(struct world *world, struct host *host)
{
    struct steward *steward = &host->steward;
    const uint64_t choice = rng_below(&world->rng, 4);
    if (choice == 0) {
        const bool is_written = flush(host);
        copies_wrote(&steward->copies, host->disk.length);
        if (steward->copies.state == COPIES_PAIRED &&
            (!is_written || card_burden(&world->card, world->hosts[steward->standby_host].name) <
                                card_burden(&world->card, host->name))) {
            steward_end(world, host);
            return;
        }
    } else if (choice == 1 && steward->standby) {
        serve_standby(world, host);
    } else if (choice == 1) {
        start_standby(world, host);
    } else {
        serve_worker(world, host, (int)rng_below(&world->rng, (uint64_t)world->host_count));
    }
    dispatch(world, host);
}

/* ---- workers ---- */

static void send_retained(struct worker *worker, const struct retained *item)
{
    struct mail mail;
    memcpy(&mail, item->bytes, sizeof(mail));
    mail.to = worker->controller;
    post(&worker->out, mail);
}

static void report(struct worker *worker, enum retained_kind kind, uint64_t job, uint64_t value)
{
    const bool is_output = kind == RETAINED_OUTPUT;
    struct mail mail = {is_output ? MAIL_OUTPUT : MAIL_RESULT, worker->task, 0, job, value};
    const struct retained item = {kind, job, is_output, &mail, sizeof(mail)};
    CHECK(retention_add(&worker->retention, item) == 0);
    send_retained(worker, &item);
}

static void claim(struct worker *worker, uint64_t job)
{
    post(&worker->out, (struct mail){MAIL_CLAIM, worker->task, worker->controller, job,
                                     retention_position(&worker->retention, job)});
}

static void be_adopted(struct worker *worker, int32_t controller)
{
    const struct retention *retention = &worker->retention;
    worker->controller = controller;
    worker->out.count = 0;
    retention_restart(&worker->retention);
    post(&worker->out, (struct mail){MAIL_ADOPTED, worker->task, .to = controller});
    for (size_t i = 0; i < SLOTS; i++)
        if (worker->slots[i].job)
            claim(worker, worker->slots[i].job);
    for (size_t i = retention->first; i < retention->end; i++)
        if (retention->items[i].kind == RETAINED_SUCCESS)
            claim(worker, retention->items[i].job);
    for (size_t i = retention->first; i < retention->end; i++)
        send_retained(worker, &retention->items[i]);
}

static void start_job(struct world *world, struct worker *worker, uint64_t job)
{
    struct attempt *slot = &worker->slots[worker->slots[0].job != 0];
    demand(world, !slot->job, "a worker gets more jobs than it has slots");
    demand(world, !world->jobs[job].worker, "a job runs again although its worker lives");
    world->jobs[job].worker = worker->task;
    *slot = (struct attempt){job, (uint8_t)rng_next(&world->rng),
                             .pieces = (unsigned)rng_below(&world->rng, ATTEMPT_PIECES + 1)};
}

static void worker_step(struct world *world, struct worker *worker)
{
    struct attempt *slot = &worker->slots[rng_below(&world->rng, SLOTS)];
    if (worker->in.count > 0 && one_in(world, 2)) {
        const struct mail mail = take_mail(&worker->in);
        if (mail.kind == MAIL_ADOPT)
            be_adopted(worker, mail.from);
        else if (mail.from == worker->controller && mail.kind == MAIL_SAFE)
            retention_release(&worker->retention, mail.number);
        else if (mail.from == worker->controller)
            start_job(world, worker, mail.number);
    } else if (!host_of(world, worker->controller) && one_in(world, 8)) {
        revive(world);
    } else if (slot->job && slot->made < slot->pieces) {
        if (worker->retention.output_bytes < WINDOW)
            report(worker, RETAINED_OUTPUT, slot->job, (uint8_t)(slot->mark + slot->made++));
    } else if (slot->job) {
        world->jobs[slot->job].has_succeeded[slot->pieces][slot->pieces ? slot->mark : 0] = true;
        report(worker, RETAINED_SUCCESS, slot->job, true);
        slot->job = 0;
    }
}

/* ---- the user ---- */

static void check_record(struct world *world, const struct journal_record *record)
{
    struct user *user = &world->user;
    struct journal_output output;
    struct journal_result result;
    const uint64_t had = catalog_job(&user->catalog, record->number) &&
                                 record->type == JOURNAL_RESULT
                             ? catalog_job(&user->catalog, record->number)->output_bytes
                             : 0;
    demand(world, catalog_apply(&user->catalog, record, user->length) == CATALOG_APPLIED,
           "the journal has a record twice");
    if (record->type == JOURNAL_OUTPUT && journal_read_output(record->body, &output))
        user->output[record->number][output.position % ATTEMPT_PIECES] = *output.bytes.at;
    if (record->type != JOURNAL_RESULT || !journal_read_result(record->body, &result))
        return;
    demand(world, !result.output_bytes || had == result.output_bytes, "a result lacks output");
    for (uint64_t i = 0; i < MIN_OF(result.output_bytes, ATTEMPT_PIECES); i++)
        demand(world,
               user->output[record->number][i] == (uint8_t)(user->output[record->number][0] + i),
               "a result mixes the output of attempts");
    const uint8_t mark = result.output_bytes ? user->output[record->number][0] : 0;
    demand(world,
           result.output_bytes <= ATTEMPT_PIECES &&
               world->jobs[record->number].has_succeeded[result.output_bytes][mark],
           "a result is not the whole output of an attempt that succeeded");
}

static void user_step(struct world *world)
{
    struct user *user = &world->user;
    const struct host *host = leader_of(world);
    struct journal_record record;
    if (!host) {
        revive(world);
        return;
    }
    if (catalog_common(&host->steward.catalog, host->disk.length, catalog_last_term(&user->catalog),
                       user->length) < user->length) {
        demand(world, false, "records that the user has read are gone");
        return;
    }
    struct rd piece = piece_of(world, host, user->length, host->steward.copies.safe);
    for (; journal_next(&piece, &record) == JOURNAL_WHOLE;
         user->length += JOURNAL_FRAME_BYTES + rd_left(&record.body))
        check_record(world, &record);
}

/* ---- faults ---- */

/* The promise is for one loss at a time: the other holder must keep its disk. */
static bool may_lose_disk(const struct world *world, const struct host *host)
{
    const struct card *card = &world->card;
    if (!card_is_holder(card, host->name))
        return true;
    const char *other = card->holders[str_equal(card->holders[0], host->name)];
    return *other && str_equal(world->hosts[other[1] - '0'].name, other);
}

static void strike(struct world *world, struct host *host)
{
    struct attempt *slot = &host->worker.slots[rng_below(&world->rng, SLOTS)];
    const uint64_t kind = rng_below(&world->rng, 8);
    world->outcome->faults++;
    if (kind == 0 && slot->job) {
        world->jobs[slot->job].worker = 0;
        report(&host->worker, RETAINED_FAILURE, slot->job, false);
        slot->job = 0;
    } else if (kind == 1) {
        worker_end(world, &host->worker);
    } else if (kind == 2) {
        host->is_full = true;
    } else if (kind >= 3) {
        steward_end(world, host);
    }
    if (kind >= 6) {
        worker_end(world, &host->worker);
        host->is_up = false;
    }
    if (kind == 7 && may_lose_disk(world, host)) {
        host->disk.length = 0; /* and another host takes its place */
        host->name[2] = (char)('a' + (host->name[2] ? host->name[2] - 'a' + 1 : 0) % 26);
    }
}

/* Unless |takes_all|, only the hosts that the run waits for come back. */
static void mend(const struct world *world, struct host *host, bool takes_all)
{
    host->is_full = false;
    host->is_up |= takes_all || (!world->seat && card_is_holder(&world->card, host->name));
}

static void step(struct world *world, uint64_t fault_odds)
{
    struct host *host = &world->hosts[rng_below(&world->rng, (uint64_t)world->host_count)];
    struct host *leader = leader_of(world);
    const uint64_t choice = rng_below(&world->rng, 16);
    if (fault_odds && one_in(world, fault_odds))
        strike(world, leader && one_in(world, 3) ? leader : host);
    else if (choice == 0)
        user_step(world);
    else if (choice == 1 && one_in(world, 4))
        mend(world, host, fault_odds % 2);
    else if (choice < 6 && leader)
        controller_step(world, leader);
    else if (choice < 10 && host->steward.task && host->steward.role == STANDBY)
        standby_step(world, host);
    else if (choice < 10 && host->steward.task && host->steward.role <= SEATED)
        candidate_step(world, host);
    else if (host->worker.task)
        worker_step(world, &host->worker);
}

static void submit(struct world *world)
{
    struct wr jobs = {0};
    world->host_count = 1 + (int)rng_below(&world->rng, HOSTS_MAX);
    world->outcome->jobs = 1 + rng_below(&world->rng, JOBS_MAX);
    for (int i = 0; i < world->host_count; i++) {
        str_format(world->hosts[i].name, sizeof(world->hosts[i].name), "h%d", i);
        world->hosts[i].is_up = true;
        CHECK(wr_space(&world->hosts[i].disk, 1) != NULL); /* so that its bytes are never NULL */
        world->hosts[i].disk.length = 0;
    }
    for (uint64_t i = 0; i < world->outcome->jobs; i++)
        journal_put_text(&jobs, "", 0);
    journal_put_written(&world->hosts[0].disk, JOURNAL_JOBS, 1, &jobs);
    str_copy(world->card.origin, CARD_HOST_BYTES, "h0");
    name_holders(world, &world->hosts[0], "");
}

void sim_detached_run(uint64_t seed, struct sim_detached_outcome *outcome)
{
    struct world *world = mem_calloc(1, sizeof(*world));
    CHECK(world != NULL);
    *outcome = (struct sim_detached_outcome){0};
    world->outcome = outcome;
    rng_seed(&world->rng, seed);
    submit(world);
    const uint64_t fault_odds = 20 + rng_below(&world->rng, 130);
    for (int i = 0;
         i < STEPS_MAX && !outcome->violation && world->user.catalog.result_count < outcome->jobs;
         i++)
        step(world, i < FAULT_STEPS ? fault_odds : 0);
    outcome->is_stuck = !outcome->violation && world->user.catalog.result_count < outcome->jobs;
    demand(world, !outcome->is_stuck, "the run does not end after the last fault");
    for (int i = 0; i < world->host_count; i++) {
        steward_end(world, &world->hosts[i]);
        worker_end(world, &world->hosts[i].worker);
        wr_fini(&world->hosts[i].disk);
    }
    catalog_fini(&world->user.catalog);
    mem_free(world);
}
