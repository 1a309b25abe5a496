/* SPDX-License-Identifier: BSD-3-Clause */
/* The journal, the standby, the courier and the requests of a detached run. */
#include "run/journal/custody.h"

#include "base/mem.h"
#include "run/protocol/machine.h"
#include "run/journal/registry.h"
#include "run/protocol/seat.h"
#include "run/journal/stage.h"
#include "run/util/tree.h"
#include "settings/settings.h"
#include "system/rand.h"

#include <inttypes.h>
#include <poll.h>
#include <pvm3.h>
#include <signal.h>
#include <string.h>
#include <unistd.h>

enum {
    FORGIVE_US = 60 * US_PER_S, /* then hosts on which a deputy has failed are tried again */
    DISK_US = US_PER_S,         /* between attempts to write to a full one */
    SAVE_US = 10 * US_PER_S,    /* the card's file is this fresh */
    LINGER_US = US_PER_S,       /* the end waits for a user who has read so lately */
    STANDBY_DEAD_AFTERS = 3,    /* then it is taken to hang */
    LAG_BYTES_MAX = 16 << 20,   /* that are not safe, while jobs start */
    DISMISS_PAUSE_MS = 20
};

static struct catalog *catalog_of(struct custody *custody)
{
    return &custody->store.catalog;
}

static uint64_t length_of(const struct custody *custody)
{
    return custody->store.length + custody->store.pending.length;
}

/* ---- the journal ---- */

static void add(struct custody *custody, struct wr *records)
{
    need_memory(!records->bad);
    store_add(&custody->store, rd_init(records->bytes, records->length));
    wr_fini(records);
    custody->due_us = 0;
}

void custody_put(struct custody *custody, enum journal_type type, uint64_t number, const char *text)
{
    struct wr record = {0};
    journal_put(&record, type, number, text, strlen(text));
    add(custody, &record);
}

struct binding custody_take_job(struct custody *custody, uint64_t number)
{
    const struct rd values = catalog_values(catalog_of(custody), number);
    const struct catalog_job *job = catalog_job(catalog_of(custody), number);
    struct binding binding = {.number = number, .attempt = job->worker || job->result_offset};
    text_add(&binding.values, values.at, rd_left(&values));
    catalog_take(catalog_of(custody), number);
    return binding;
}

static bool has_files(const struct custody *custody)
{
    return custody->store.catalog.sent_offset <= custody->staged_length;
}

uint64_t custody_next_job(struct custody *custody)
{
    struct catalog *catalog = catalog_of(custody);
    return has_files(custody) && !catalog->is_stopped ? catalog_peek(catalog) : 0;
}

void custody_put_output(struct custody *custody, struct job *job, uint32_t stream,
                        const char *bytes, size_t length)
{
    const struct journal_output output = {job->worker, job->position, (uint8_t)stream,
                                          rd_init(bytes, length)};
    struct wr record = {0};
    journal_put_output(&record, job->binding.number, &output);
    add(custody, &record);
    job->position += length;
}

static struct rd last_lines_of(const struct job *job)
{
    return rd_init(job->last_output.text,
                   result_is_success(&job->result) ? 0 : job->last_output.length);
}

void custody_put_result(struct custody *custody, const struct job *job)
{
    const struct catalog_job *entry = catalog_job(catalog_of(custody), job->binding.number);
    const struct result *got = &job->result;
    const char *host = job->host ? job->host : "";
    struct journal_result result = {.output_bytes = job->position,
                                    .sent_bytes = job->sent_bytes,
                                    .start_us = got->start_us,
                                    .run_us = got->run_us,
                                    .exit_status = got->exit_status,
                                    .signal = got->signal,
                                    .slot = got->slot,
                                    .host = rd_init(host, strlen(host)),
                                    .reason = rd_init(got->reason.text, got->reason.length),
                                    .last_lines = last_lines_of(job)};
    struct wr record = {0};
    if (job->position > 0)
        memcpy(result.printed_bytes, entry->printed_bytes, sizeof(result.printed_bytes));
    journal_put_result(&record, job->binding.number, &result);
    add(custody, &record);
}

bool custody_read_result(const struct custody *custody, uint64_t number, struct strbuf *piece,
                         struct journal_result *result)
{
    const uint64_t offset = catalog_job(&custody->store.catalog, number)->result_offset;
    struct journal_record record;
    if (store_read(&custody->store, offset, custody->store.length, piece) < 0)
        return false;
    struct rd rest = rd_init(piece->text, piece->length);
    return journal_next(&rest, &record) == JOURNAL_WHOLE &&
           journal_read_result(record.body, result);
}

void custody_acknowledge(const struct custody *custody, struct receipt *receipt,
                         struct strbuf *batch)
{
    const uint64_t count = copies_acknowledge(&custody->copies, receipt, length_of(custody));
    if (count)
        record_put(batch, RECORD_SAFE, count, NULL, 0);
}

static void write_journal(struct custody *custody)
{
    struct store *store = &custody->store;
    struct strbuf error = {0};
    text_cut(&custody->trouble, 0);
    if (store_flush(store) < 0) {
        fail_to_write(&error, store->path);
        text_addf(&custody->trouble, "the jobs wait, because %s %s", custody->host, error.text);
    } else if (!has_files(custody) && !custody->is_uploading && !store->catalog.is_stopped) {
        if (stage_unpack(store, custody->staged_length, custody->root, &error) == 0) {
            custody->staged_length = store->catalog.sent_offset;
            custody->staged_edition = store->catalog.edition;
        } else {
            custody_put(custody, JOURNAL_STOP, 0, error.text);
        }
    }
    copies_wrote(&custody->copies, store->length);
    strbuf_fini(&error);
}

/* ---- the card ---- */

static void save_card(struct custody *custody)
{
    card_update(&custody->card, catalog_of(custody));
    registry_save(&custody->card);
    custody->save_us = NEVER;
    if (pvm_mytid() != custody->tid || !registry_put(&custody->card))
        _exit(EXIT_TROUBLE);
}

static void name_holders(struct custody *custody, const char *standby)
{
    str_copy(custody->card.holders[0], CARD_HOST_BYTES, custody->host);
    str_copy(custody->card.holders[1], CARD_HOST_BYTES, standby);
    save_card(custody);
}

/* ---- deputies ---- */

/* The standby is on any other host, and the courier on the user's. */
static void deputy_start(struct custody *custody, struct deputy *deputy)
{
    const bool is_standby = deputy == &custody->standby;
    struct pvmhostinfo *table;
    int count = 0;
    size_t fit = 0;
    pvm_config(&count, NULL, &table);
    struct succession_host *hosts = allocate((size_t)count + 1, sizeof(*hosts));
    for (int i = 0; i < count; i++)
        if (is_standby ? !str_equal(table[i].hi_name, custody->host)
                       : str_equal(table[i].hi_name, custody->card.origin))
            hosts[fit++] = (struct succession_host){table[i].hi_tid,
                                                    card_burden(&custody->card, table[i].hi_name)};
    const int index = succession_choose(&deputy->succession, hosts, fit, 0);
    mem_free(hosts);
    if (index < 0) {
        succession_forgive(&deputy->succession);
        deputy->due_us = now_us() + FORGIVE_US;
        return;
    }
    for (int i = 0; i < count; i++)
        if (table[i].hi_tid == deputy->succession.host)
            str_copy(deputy->host, sizeof(deputy->host), table[i].hi_name);
    const int tid = registry_spawn(&custody->card, is_standby ? ROLE_STANDBY : ROLE_COURIER,
                                   deputy->host, "");
    if (tid <= 0) {
        succession_refused(&deputy->succession, false);
        return;
    }
    if (is_standby)
        custody_put(custody, JOURNAL_HOLDER, 0, deputy->host);
    succession_started(&deputy->succession, tid);
    deputy->tid = tid;
    deputy->due_us = NEVER;
    pvm_notify(PvmTaskExit, TAG_TASK_EXIT, 1, &deputy->tid);
}

static void deputy_ended(struct deputy *deputy)
{
    if (succession_is_starting(&deputy->succession, deputy->tid))
        succession_refused(&deputy->succession, false);
    deputy->tid = 0;
    deputy->due_us = 0;
}

static void take_exit(struct custody *custody, int tid)
{
    if (tid == custody->courier.tid)
        deputy_ended(&custody->courier);
    if (tid != custody->standby.tid)
        return;
    deputy_ended(&custody->standby);
    text_cut(&custody->standby_request, 0);
    custody->standby_deadline_us = NEVER;
    name_holders(custody, "");
    copies_parted(&custody->copies);
}

/* Its request confirms the bytes before the offset, if they are ours. */
static void serve_standby(struct custody *custody)
{
    struct strbuf *waiting = &custody->standby_request, answer = {0};
    struct rd rest = rd_init(waiting->text, waiting->length);
    struct record request;
    if (!record_next(&rest, &request))
        return;
    const uint64_t end = reading_answer(&request, &custody->store, custody->store.length, &answer);
    if (end && copies_confirmed(&custody->copies, request.number)) {
        succession_proved(&custody->standby.succession, custody->standby.tid);
        name_holders(custody, custody->standby.host);
    }
    custody->standby_deadline_us = NEVER;
    if (end != request.number) {
        const double dead_after_s = settings_get(SETTING_PVM_DEAD_AFTER).number;
        copies_sent(&custody->copies, end);
        batch_send(custody->standby.tid, answer.text, answer.length);
        text_cut(waiting, 0);
        custody->standby_deadline_us = now_us() +
                                       (uint64_t)(dead_after_s * STANDBY_DEAD_AFTERS * US_PER_S);
    }
    strbuf_fini(&answer);
}

static bool should_hand_over(const struct custody *custody)
{
    const struct card *card = &custody->card;
    return custody->copies.state == COPIES_PAIRED &&
           (custody->trouble.length > 0 ||
            card_burden(card, custody->standby.host) < card_burden(card, custody->host));
}

/* ---- requests ---- */

static bool is_bridged(const struct custody *custody)
{
    char word[CARD_HOST_BYTES + 2];
    struct strbuf relays = {0};
    str_format(word, sizeof(word), " %s ", custody->card.origin);
    const bool is_any = machine_ask("paths", true, "relay", &relays) && strstr(relays.text, word);
    strbuf_fini(&relays);
    return is_any;
}

/* The user reads only what is safe, and has to see why hosts are unfit or the run has stopped. */
static bool has_outcome(struct custody *custody)
{
    if (catalog_is_over(catalog_of(custody)))
        return custody->copies.safe == length_of(custody);
    if (!custody->has_workers)
        custody->settled_length = 0;
    else if (!custody->settled_length)
        custody->settled_length = length_of(custody);
    return custody->has_workers && custody->copies.safe >= custody->settled_length;
}

static void answer_find(struct custody *custody, struct strbuf *answer)
{
    const bool has_standby = custody->copies.state == COPIES_PAIRED ||
                             (!custody->standby.tid && custody->standby.due_us > now_us());
    struct found found = {.finding = FOUND_LIVE,
                          .term = custody->card.term,
                          .length = custody->copies.safe,
                          .is_settled = has_standby && !should_hand_over(custody) &&
                                        has_outcome(custody),
                          .needs_origin = custody->has_workers && custody->needs_origin,
                          .remark = custody->trouble,
                          .card = custody->card};
    found.is_bridged = found.is_settled && is_bridged(custody);
    card_update(&found.card, catalog_of(custody));
    str_copy(found.source, sizeof(found.source), custody->host);
    text_addf(&found.path, "%s", custody->store.path);
    found_put(answer, &found);
    strbuf_fini(&found.path);
}

static void take_request(struct custody *custody, int source)
{
    struct strbuf batch = {0}, answer = {0};
    struct record request = {0};
    batch_unpack(&batch);
    struct rd rest = rd_init(batch.text, batch.length);
    record_next(&rest, &request);
    if (request_is(&request, REQUEST_READ) && source == custody->standby.tid) {
        text_add(&custody->standby_request, batch.text, batch.length);
    } else if (request_is(&request, REQUEST_READ)) {
        reading_answer(&request, &custody->store, custody->copies.safe, &answer);
        custody->read_us = now_us();
    } else if (request_is(&request, REQUEST_FIND)) {
        answer_find(custody, &answer);
    } else if (request_is(&request, REQUEST_APPEND)) {
        const uint64_t before = length_of(custody);
        store_add(&custody->store, request.body);
        if (length_of(custody) > before) /* more may follow, also when the run is over */
            custody->read_us = now_us();
        uint64_t *length = entry_make(&custody->appenders, (uint64_t)source, sizeof(*length));
        *length = length_of(custody);
    } else {
        static const char reason[] = "the controller is of another release; use that one here";
        request_put(&answer, ANSWER_FAILED, 0, reason, strlen(reason));
    }
    if (answer.length > 0)
        batch_send(source, answer.text, answer.length);
    strbuf_fini(&batch);
    strbuf_fini(&answer);
}

static void refuse_append(const struct custody *custody, struct strbuf *answer)
{
    struct strbuf text = {0};
    text_addf(&text, "the order is not stored yet: %s", custody->trouble.text);
    request_put(answer, ANSWER_FAILED, 0, text.text, text.length);
    strbuf_fini(&text);
}

static void answer_appenders(struct custody *custody)
{
    for (size_t i = custody->appenders.count; i-- > 0;) {
        const struct map_entry entry = custody->appenders.entries[i];
        struct strbuf answer = {0};
        if (*(const uint64_t *)entry.value <= custody->copies.safe)
            request_put(&answer, ANSWER_DONE, 0, NULL, 0);
        else if (custody->trouble.length > 0 && !should_hand_over(custody))
            refuse_append(custody, &answer);
        else
            continue;
        batch_send((int)entry.key, answer.text, answer.length);
        strbuf_fini(&answer);
        mem_free(map_remove(&custody->appenders, entry.key));
    }
}

static void take_messages(struct custody *custody)
{
    int message, tag, source, tid = 0;
    while ((message = pvm_nrecv(-1, -1)) > 0 && pvm_bufinfo(message, NULL, &tag, &source) == 0) {
        if (tag == TAG_BATCH) {
            take_request(custody, source);
        } else if (tag == TAG_TASK_EXIT && pvm_upkint(&tid, 1, 1) == 0) {
            take_exit(custody, tid);
        } else if (tag == TAG_HOST_NEW) {
            custody->standby.due_us = custody->standby.tid ? NEVER : 0;
            custody->courier.due_us = custody->courier.tid || !custody->makes_files ? NEVER : 0;
        }
    }
    if (message < 0 || pvm_mytid() != custody->tid)
        _exit(EXIT_TROUBLE);
}

/* ---- the loop ---- */

int custody_descriptor(void)
{
    int *fds;
    return pvm_getfds(&fds) > 0 ? fds[0] : -1;
}

/* True if the run is over, and the user has all that it has made. */
static bool is_delivered(const struct custody *custody)
{
    const struct catalog *catalog = &custody->store.catalog;
    return catalog_is_over(catalog) && custody->copies.safe == length_of(custody) &&
           (catalog->fetched_count == catalog->result_count ||
            (!custody->makes_files && catalog->printed_bytes == 0));
}

bool custody_is_done(const struct custody *custody)
{
    return is_delivered(custody) && now_us() >= custody->read_us + LINGER_US;
}

bool custody_holds_back(const struct custody *custody)
{
    return custody->store.catalog.is_paused || custody->trouble.length > 0 || !has_files(custody) ||
           length_of(custody) - custody->copies.safe > LAG_BYTES_MAX;
}

static uint64_t next_due_us(const struct custody *custody)
{
    if (pvm_probe(-1, -1) != 0) /* a send or a request has read it */
        return 0;
    uint64_t due_us = MIN_OF(custody->standby_deadline_us, custody->save_us);
    due_us = MIN_OF(due_us,
                    custody->trouble.length > 0 ? now_us() + DISK_US : custody->store.sync_us);
    due_us = MIN_OF(due_us, custody->standby.due_us);
    if (custody->trouble.length == 0 && custody->store.pending.length > 0)
        return 0;
    return MIN_OF(due_us,
                  is_delivered(custody) ? custody->read_us + LINGER_US : custody->courier.due_us);
}

void custody_act(struct custody *custody)
{
    const uint64_t length = custody->store.length;
    take_messages(custody);
    write_journal(custody);
    serve_standby(custody);
    answer_appenders(custody);
    if (should_hand_over(custody) || signal_to_end())
        _exit(0);
    const uint64_t now = now_us();
    if (custody->standby.due_us <= now)
        deputy_start(custody, &custody->standby);
    if (custody->courier.due_us <= now && !is_delivered(custody))
        deputy_start(custody, &custody->courier);
    if (custody->standby_deadline_us <= now) {
        custody->standby_deadline_us = NEVER;
        pvm_sendsig(custody->standby.tid, SIGKILL);
    }
    if (custody->save_us <= now ||
        catalog_is_over(catalog_of(custody)) != card_is_over(&custody->card))
        save_card(custody);
    else if (custody->store.length > length)
        custody->save_us = MIN_OF(custody->save_us, now + SAVE_US);
    custody->due_us = next_due_us(custody);
}

void custody_dismiss_workers(struct custody *custody)
{
    char entry[ENTRY_BYTES];
    struct map told = {0};
    const int *workers;
    for (int count; (count = seat_owners(registry_workers(&custody->card, entry), &workers)) > 0;) {
        for (int i = 0; i < count; i++) {
            if (!map_get_flags(&told, (uint64_t)workers[i]))
                pvm_kill(workers[i]);
            need_memory(map_put_flags(&told, (uint64_t)workers[i], 1) == 0);
        }
        poll(NULL, 0, DISMISS_PAUSE_MS);
        custody_act(custody);
    }
    map_fini(&told);
}

/* ---- begin and end ---- */

void custody_begin(struct custody *custody)
{
    struct store *store = &custody->store;
    struct wr term = {0};
    char note[2 * PATH_BYTES], entry[ENTRY_BYTES];
    custody->tid = pvm_mytid();
    custody->standby_deadline_us = NEVER;
    custody->courier.due_us = custody->makes_files ? 0 : NEVER;
    custody->staged_length = JOURNAL_HEADER_BYTES;
    custody->read_us = now_us();
    custody->card.term = MAX_OF(custody->card.term, store->catalog.term_number) + 1;
    tree_remove(registry_path(&custody->card, custody->host, ".files", custody->root));
    name_holders(custody, "");
    journal_put_term(&term, rand_u64() | 1, custody->card.term, custody->host);
    add(custody, &term);
    custody_put(custody, JOURNAL_HOLDER, 0, custody->host);
    if (custody->begins_paused)
        custody_put(custody, JOURNAL_PAUSE, 0, "");
    if (store->damaged_bytes > 0) {
        str_format(note, sizeof(note),
                   "%s:%s was damaged at byte %" PRIu64 "; the %" PRIu64 " bytes from there on are "
                   "dropped, and their jobs run again; check that disk",
                   custody->host, store->path, store->length, store->damaged_bytes);
        custody_put(custody, JOURNAL_NOTE, 0, note);
    }
    custody->courier.tid = seat_holder(registry_courier(&custody->card, entry));
    if (custody->courier.tid > 0 &&
        pvm_notify(PvmTaskExit, TAG_TASK_EXIT, 1, &custody->courier.tid) == 0)
        custody->courier.due_us = NEVER;
    pvm_notify(PvmHostAdd, TAG_HOST_NEW, -1, NULL);
    custody_act(custody);
}

void custody_end(struct custody *custody)
{
    card_update(&custody->card, catalog_of(custody));
    custody->card.fetched = custody->card.results;
    registry_save(&custody->card);
    tree_remove(custody->root);
    store_close(&custody->store);
    registry_withdraw(&custody->card);
    map_free_values(&custody->appenders);
    strbuf_fini(&custody->standby_request);
    strbuf_fini(&custody->trouble);
}
