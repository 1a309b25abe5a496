/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The journal, the standby, the fetcher and the requests of a detached run.
 *
 * A new record takes effect in the catalog at once. The next primary_act() writes it to the file
 * and sends it to the standby, whose next request confirms it: the record is then safe. Only after
 * that can a user read it, does an append get its answer, and may the worker discard it. Otherwise
 * the loss of this host could take back a result or an order that somebody has already seen.
 */
#include "runs/replica/primary.h"

#include "base/each.h"
#include "base/facts.h"
#include "base/mem.h"
#include "base/names.h"
#include "os/clock.h"
#include "run/protocol/leader_lock.h"
#include "run/protocol/machine.h"
#include "runs/journal/drop.h"
#include "runs/journal/outcome.h"
#include "runs/journal/registry.h"
#include "runs/journal/spec.h"
#include "runs/journal/stage.h"
#include "settings/settings.h"
#include "system/file.h"
#include "system/rand.h"

#include <inttypes.h>
#include <poll.h>
#include <pvm3.h>
#include <signal.h>
#include <string.h>
#include <unistd.h>

enum {
    DISK_US = US_PER_S,       /* between attempts to write to a full one */
    SAVE_US = 10 * US_PER_S,  /* the locator's file is this fresh */
    LINGER_US = US_PER_S,     /* the end waits for a user who has read so lately */
    STANDBY_DEAD_AFTERS = 3,  /* then it is taken to hang */
    LAG_BYTES_MAX = 16 << 20, /* that are not safe, while jobs start */
    DISMISS_PAUSE_MS = 20
};

static struct catalog *catalog_of(struct primary *primary)
{
    return &primary->store.catalog;
}

static uint64_t length_of(const struct primary *primary)
{
    return primary->store.length + primary->store.pending.length;
}

/* ---- the journal ---- */

void primary_add(struct primary *primary, struct wr *records)
{
    store_add(&primary->store, written_reader(records));
    wr_fini(records);
    primary->due_us = 0;
}

void primary_put(struct primary *primary, enum journal_type type, uint64_t number, const char *text)
{
    struct wr record = {0};
    journal_put(&record, type, number, text, strlen(text));
    primary_add(primary, &record);
}

struct binding primary_take_job(struct primary *primary, uint64_t number)
{
    const struct catalog_job *job = catalog_job(catalog_of(primary), number);
    struct binding binding = outcome_binding(catalog_of(primary), number, 0);
    if (job->worker || job->result_offset || catalog_of(primary)->was_launched) /* it has run */
        binding.attempt = 1;
    catalog_take(catalog_of(primary), number);
    return binding;
}

/* True if all files that the user has sent are unpacked. */
static bool has_files(const struct primary *primary)
{
    return primary->store.catalog.sent_offset <= primary->staged_length;
}

uint64_t primary_next_job(struct primary *primary)
{
    struct catalog *catalog = catalog_of(primary);
    return has_files(primary) && !catalog->is_stopped ? catalog_peek(catalog) : 0;
}

void primary_put_output(struct primary *primary, struct job *job, uint32_t stream, struct rd bytes)
{
    const struct journal_output output = {job->worker, job->position, (uint8_t)stream, bytes};
    struct wr record = {0};
    journal_put_output(&record, job->binding.number, &output);
    primary_add(primary, &record);
    job->position += rd_left(&bytes);
}

static struct rd last_lines_of(const struct job *job)
{
    return rd_init(job->last_output.text,
                   result_is_success(&job->result) ? 0 : job->last_output.length);
}

void primary_put_result(struct primary *primary, const struct job *job, enum attempt_fate fate)
{
    const struct catalog_job *entry = catalog_job(catalog_of(primary), job->binding.number);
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
                                    .reason = text_reader(&got->reason),
                                    .code = result_code(got),
                                    .last_lines = last_lines_of(job),
                                    .fate = (uint8_t)fate};
    struct wr record = {0};
    if (job->position > 0)
        memcpy(result.printed_bytes, entry->printed_bytes, sizeof(result.printed_bytes));
    journal_put_result(&record, job->binding.number, &result);
    if (fate != FATE_COUNTS)
        journal_put(&record, JOURNAL_RETRY, job->binding.number, "interrupted",
                    strlen("interrupted"));
    primary_add(primary, &record);
}

bool primary_read_result(const struct primary *primary, uint64_t number, struct strbuf *piece,
                         struct journal_result *result)
{
    const struct store *store = &primary->store;
    const uint64_t offset = catalog_job(&store->catalog, number)->result_offset;
    struct journal_record record;
    if (offset < store->length && store_read(store, offset, store->length, piece) < 0)
        return false;
    struct rd rest = offset < store->length ? text_reader(piece)
                                            : rd_init(store->pending.bytes, store->pending.length);
    rd_bytes(&rest, offset - MIN_OF(offset, store->length));
    if (journal_next(&rest, &record) != JOURNAL_WHOLE || !journal_read_result(record.body, result))
        return false;
    catalog_amend_result(&store->catalog, number, result);
    return true;
}

void primary_acknowledge(const struct primary *primary, struct receipt *receipt,
                         struct strbuf *batch)
{
    const uint64_t count = replication_acknowledge(&primary->leader.replication, receipt,
                                                   length_of(primary));
    if (count)
        record_put(batch, RECORD_SAFE, count, NULL, 0);
}

static void drop_output(struct primary *primary)
{
    struct strbuf error = {0}, note = {0};
    if (drop_if_due(&primary->store, &error) < 0) {
        text_addf(&note, DROP_FAILURE ": %s %s", primary->store.drop_count, primary->host,
                  error.text);
        primary_put(primary, JOURNAL_NOTE, REASON_DROP_FAILED, note.text);
    }
    strbuf_fini(&error);
    strbuf_fini(&note);
}

static void write_journal(struct primary *primary)
{
    struct store *store = &primary->store;
    struct strbuf error = {0};
    text_cut(&primary->trouble, 0);
    /* The user hears at once that an order is stored, or that the run is over. */
    const bool is_urgent = (catalog_is_over(&store->catalog) ||
                            primary->leader.appenders.count > 0) &&
                           !store->catalog.is_sending;
    if ((is_urgent ? store_sync(store) : store_flush(store)) < 0) {
        fail_to_write(&error, store->path);
        text_addf(&primary->trouble, "the jobs wait, because %s %s", primary->host, error.text);
    } else if (!has_files(primary) && !primary->is_uploading && !catalog_is_over(&store->catalog)) {
        if (stage_unpack(store, primary->staged_length, primary->root, &error) == 0) {
            primary->staged_length = store->catalog.sent_offset;
            primary->staged_edition = store->catalog.edition;
        } else {
            primary_put(primary, JOURNAL_STOP, REASON_OTHER, error.text);
        }
    }
    drop_output(primary);
    const uint64_t lost_bytes = store->must_rewrite ? store->unsynced.length : 0;
    leader_wrote(&primary->leader,
                 MAX_OF(store->length - lost_bytes, primary->leader.replication.written),
                 primary->trouble.length > 0);
    strbuf_fini(&error);
}

/* ---- the locator ---- */

static void save_locator(struct primary *primary)
{
    locator_update(&primary->locator, catalog_of(primary));
    registry_save(&primary->locator);
    primary->save_us = NEVER;
    if (pvm_mytid() != primary->tid || !live_run_put(&primary->locator))
        _exit(EXIT_TROUBLE);
}

/* The list of runs shows the locator while the run gives no report, which is from the end of its
 * jobs on. So the locator must then have the final counts. */
static bool is_locator_misleading(const struct primary *primary)
{
    const struct catalog *catalog = &primary->store.catalog;
    const struct locator *locator = &primary->locator;
    if (!catalog_is_over(catalog))
        return locator_is_over(locator);
    return !locator_is_over(locator) || locator->results != catalog->result_count ||
           locator->total != catalog->count || locator->fetched < catalog->fetched_count;
}

static void name_holders(void *context, bool has_standby)
{
    struct primary *primary = context;
    str_copy(primary->locator.holders[0], LOCATOR_HOST_BYTES, primary->host);
    str_copy(primary->locator.holders[1], LOCATOR_HOST_BYTES,
             has_standby ? primary->standby_host : "");
    save_locator(primary);
}

/* ---- the standby and the fetcher ---- */

struct start {
    struct primary *primary;
    bool is_standby;
    const char *role; /* of a task on the user's host */
    struct pvmhostinfo *table;
};

static int32_t spawn_helper(void *context, int32_t host)
{
    const struct start *start = context;
    struct primary *primary = start->primary;
    const struct pvmhostinfo *entry = start->table;
    while (entry->hi_tid != host)
        entry++;
    if (start->is_standby)
        str_copy(primary->standby_host, sizeof(primary->standby_host), entry->hi_name);
    int tid = start->is_standby
                  ? live_run_spawn(&primary->locator, ROLE_STANDBY, primary->standby_host, "")
                  : live_run_spawn(&primary->locator, start->role, primary->locator.origin, "");
    if (tid <= 0)
        return 0;
    if (start->is_standby)
        primary_put(primary, JOURNAL_HOLDER, 0, primary->standby_host);
    pvm_notify(PvmTaskExit, TAG_TASK_EXIT, 1, &tid);
    return tid;
}

/* The standby is on another host of the run or on the user's, and the others on the user's. */
static void start_task(void *context, struct supervised_task *task)
{
    struct primary *primary = context;
    struct start start = {.primary = primary,
                          .is_standby = task == &primary->leader.standby,
                          .role = task == &primary->packer ? ROLE_PACKER : ROLE_FETCHER};
    struct host_choice choice = machine_choose_hosts(primary->options, primary->locator.origin,
                                                     NULL);
    int count = 0;
    size_t fit = 0;
    pvm_config(&count, NULL, &start.table);
    struct succession_host *hosts = allocate((size_t)count + 1, sizeof(*hosts));
    ARRAY_EACH(row, start.table, count) {
        const char *name = row->hi_name;
        const bool is_origin = str_equal(name, primary->locator.origin);
        const bool is_ours = is_origin || host_choice_uses(&choice, name);
        if (start.is_standby ? is_ours && !str_equal(name, primary->host) : is_origin)
            hosts[fit++] = (struct succession_host){row->hi_tid,
                                                    locator_burden(&primary->locator, name)};
    }
    supervised_start(task, hosts, fit, now_us(), spawn_helper, &start);
    mem_free(hosts);
    strbuf_fini(&choice.marks);
}

static void kill_standby(void *context, int32_t tid)
{
    pvm_sendsig(tid, SIGKILL);
}

static void serve_standby(struct primary *primary)
{
    struct strbuf *waiting = &primary->standby_request, answer = {0};
    struct rd rest = text_reader(waiting);
    struct record request;
    if (!record_next(&rest, &request))
        return;
    const uint64_t offset = request.number;
    const uint64_t end = reading_answer(&request, &primary->store, primary->store.length, &answer);
    if (leader_standby_asked(&primary->leader, offset, end, now_us())) {
        batch_send(primary->leader.standby.tid, answer.text, answer.length);
        text_cut(waiting, 0);
    }
    strbuf_fini(&answer);
}

/* ---- requests ---- */

static bool is_bridged(const struct primary *primary)
{
    char word[LOCATOR_HOST_BYTES + 2];
    struct strbuf relays = {0};
    str_format(word, sizeof(word), " %s ", primary->locator.origin);
    const bool is_any = machine_ask("paths", true, "relay", &relays) && strstr(relays.text, word);
    strbuf_fini(&relays);
    return is_any;
}

/* True once the records up to the first workers, or up to the end of the run, are safe. The user
 * reads only safe records, and `pvm run --detach` has to show why hosts are unfit or the run has
 * stopped. */
static bool has_outcome(struct primary *primary)
{
    if (catalog_is_over(catalog_of(primary)))
        return primary->leader.replication.safe == length_of(primary);
    if (!primary->has_workers)
        primary->settled_length = 0;
    else if (!primary->settled_length)
        primary->settled_length = length_of(primary);
    return primary->has_workers && primary->leader.replication.safe >= primary->settled_length;
}

static void answer_find(struct primary *primary, struct strbuf *answer)
{
    struct found found = {.finding = FOUND_LIVE,
                          .term = primary->locator.term,
                          .length = primary->leader.replication.safe,
                          .is_settled = leader_is_settled(&primary->leader, now_us()) &&
                                        has_outcome(primary),
                          .needs_origin = primary->has_workers && primary->needs_origin,
                          .remark = primary->trouble,
                          .progress = primary->folder.progress,
                          .announced_bytes = primary->folder.announced_bytes,
                          .locator = primary->locator};
    found.is_bridged = found.is_settled && is_bridged(primary);
    locator_update(&found.locator, catalog_of(primary));
    str_copy(found.source, sizeof(found.source), primary->host);
    text_addf(&found.path, "%s", primary->store.path);
    found_put(answer, &found);
    strbuf_fini(&found.path);
}

static bool must_hold(const struct primary *primary, struct rd records)
{
    struct journal_record record;
    if (!primary->holds_cancel || primary->canceller ||
        journal_next(&records, &record) != JOURNAL_WHOLE || record.type != JOURNAL_STOP)
        return false;
    char text[sizeof(JOURNAL_CANCELLED)];
    str_format(text, sizeof(text), "%.*s", (int)rd_left(&record.body),
               (const char *)record.body.at);
    return reason_code_of(record.number, text) == REASON_RUN_CANCELLED;
}

void primary_release_cancel(struct primary *primary)
{
    if (primary->is_cancelled)
        primary_put(primary, JOURNAL_STOP, REASON_RUN_CANCELLED, JOURNAL_CANCELLED);
    if (primary->canceller) {
        primary->read_us = now_us();
        need_memory(leader_appended(&primary->leader, primary->canceller, length_of(primary)) == 0);
    }
    primary->holds_cancel = primary->is_cancelled = false;
    primary->canceller = 0;
}

static void answer_push(struct primary *primary, const struct record *request,
                        struct strbuf *answer)
{
    struct staged_folder *folder = &primary->folder;
    struct strbuf body = {0};
    enum push_answer outcome;
    if (leader_holds_back(&primary->leader))
        outcome = PUSH_AGAIN;
    else
        outcome = staged_folder_take(folder, request, &body);
    if (outcome == PUSH_DONE && !folder->lacks_files) /* so a later packer starts at once */
        succession_proved(&primary->packer.succession, primary->packer.tid);
    if (folder->failure.length > 0)
        primary_put(primary, JOURNAL_STOP, REASON_OTHER, folder->failure.text);
    request_put(answer, ANSWER_DONE, outcome, body.text, body.length);
    primary->read_us = now_us();
    strbuf_fini(&folder->failure);
    strbuf_fini(&body);
}

static void take_request(struct primary *primary, int source)
{
    struct strbuf batch = {0}, answer = {0};

    batch_unpack(&batch);
    const struct record request = request_read(text_reader(&batch));
    if (request_is(&request, REQUEST_READ) && source == primary->leader.standby.tid) {
        text_append(&primary->standby_request, &batch);
    } else if (request_is(&request, REQUEST_READ)) {
        reading_answer(&request, &primary->store, primary->leader.replication.safe, &answer);
        primary->read_us = now_us();
    } else if (request_is(&request, REQUEST_FIND)) {
        answer_find(primary, &answer);
    } else if (request_is(&request, REQUEST_PUSH)) {
        answer_push(primary, &request, &answer);
    } else if (request_is(&request, REQUEST_ANNOUNCE)) {
        primary->folder.announced_bytes = request.number;
        request_put(&answer, ANSWER_DONE, 0, NULL, 0);
    } else if (request_is(&request, REQUEST_STORED)) {
        primary->stored_count = request.number;
    } else if (request_is(&request, REQUEST_APPEND) && must_hold(primary, request.body)) {
        primary->is_cancelled = true;
        primary->canceller = source;
    } else if (request_is(&request, REQUEST_APPEND)) {
        const uint64_t before = length_of(primary);
        store_add(&primary->store, request.body);
        if (length_of(primary) > before) /* more may follow, also when the run is over */
            primary->read_us = now_us();
        need_memory(leader_appended(&primary->leader, source, length_of(primary)) == 0);
    } else {
        static const char reason[] = "the controller runs another release; use that release here";
        request_put(&answer, ANSWER_FAILED, 0, reason, strlen(reason));
    }
    if (answer.length > 0)
        batch_send(source, answer.text, answer.length);
    strbuf_fini(&batch);
    strbuf_fini(&answer);
}

static void answer_append(void *context, int32_t tid, bool is_safe)
{
    const struct primary *primary = context;
    struct strbuf text = {0}, answer = {0};
    if (!is_safe)
        text_addf(&text, "the request is not stored yet: %s", primary->trouble.text);
    request_put(&answer, is_safe ? ANSWER_DONE : ANSWER_FAILED, 0, text.text, text.length);
    batch_send(tid, answer.text, answer.length);
    strbuf_fini(&text);
    strbuf_fini(&answer);
}

static void take_messages(struct primary *primary)
{
    int message, tag, source, tid = 0;
    while ((message = pvm_nrecv(-1, -1)) > 0 && pvm_bufinfo(message, NULL, &tag, &source) == 0) {
        if (tag == TAG_BATCH) {
            take_request(primary, source);
        } else if (tag == TAG_TASK_EXIT && pvm_upkint(&tid, 1, 1) == 0) {
            supervised_ended(&primary->fetcher, tid);
            supervised_ended(&primary->packer, tid);
            if (leader_task_ended(&primary->leader, tid))
                text_cut(&primary->standby_request, 0);
        } else if (tag == TAG_HOST_NEW) {
            supervised_host_added(&primary->leader.standby);
            supervised_host_added(&primary->fetcher);
            supervised_host_added(&primary->packer);
        }
    }
    if (message < 0 || pvm_mytid() != primary->tid)
        _exit(EXIT_TROUBLE);
}

/* ---- the loop ---- */

int primary_descriptor(void)
{
    int *fds;
    return pvm_getfds(&fds) > 0 ? fds[0] : -1;
}

/* The fetcher also judges the evidence. */
static bool needs_fetcher(const struct primary *primary)
{
    const struct catalog *catalog = &primary->store.catalog;
    return spec_makes_files(primary->options, catalog) || catalog->rejections.evidence_count > 0;
}

/* The fetcher starts with the first file, unless the options have announced files. */
static uint64_t fetcher_due_us(const struct primary *primary)
{
    return needs_fetcher(primary) ? primary->fetcher.due_us : NEVER;
}

static uint64_t packer_due_us(const struct primary *primary)
{
    const bool lacks_folder = primary->wants_folder && !stage_has_folder(&primary->store.catalog);
    return lacks_folder || primary->folder.lacks_files ? primary->packer.due_us : NEVER;
}

/* True if the run is over, and the user has all that it has made. */
static bool is_delivered(const struct primary *primary)
{
    const struct catalog *catalog = &primary->store.catalog;
    return catalog_is_over(catalog) && primary->leader.replication.safe == length_of(primary) &&
           (catalog->fetched_count == catalog->result_count ||
            (!needs_fetcher(primary) && catalog->printed_bytes == 0));
}

bool primary_is_done(const struct primary *primary)
{
    return is_delivered(primary) && now_us() >= primary->read_us + LINGER_US;
}

/* The next controller must know on which host a launch has started. */
static bool is_first_host_unsafe(const struct primary *primary)
{
    const struct first_host *host = &primary->store.catalog.first_host;
    return *host->name && host->offset >= primary->leader.replication.safe;
}

bool primary_holds_back(const struct primary *primary)
{
    return primary->store.catalog.is_paused || primary->trouble.length > 0 || !has_files(primary) ||
           leader_holds_back(&primary->leader) || is_first_host_unsafe(primary) ||
           length_of(primary) - primary->leader.replication.safe > LAG_BYTES_MAX;
}

static uint64_t next_due_us(const struct primary *primary)
{
    if (pvm_probe(-1, -1) != 0) /* a call of PVM has read a message, so the descriptor is silent */
        return 0;
    uint64_t due_us = MIN_OF(leader_due_us(&primary->leader), primary->save_us);
    due_us = MIN_OF(due_us, packer_due_us(primary));
    due_us = MIN_OF(due_us,
                    primary->trouble.length > 0 ? now_us() + DISK_US : primary->store.sync_us);
    if (primary->trouble.length == 0 && primary->store.pending.length > 0)
        return 0;
    return MIN_OF(due_us,
                  is_delivered(primary) ? primary->read_us + LINGER_US : fetcher_due_us(primary));
}

/* The runs that wait for this one are told of its end only when that is safe, and when a fetcher
 * has brought the files, which they may read. */
static enum predecessor_state end_of(const struct primary *primary)
{
    const struct catalog *catalog = &primary->store.catalog;
    const struct outcome outcome = outcome_of(catalog, primary->options);
    const uint64_t stored_count = MAX_OF(primary->stored_count, catalog->fetched_count);
    const bool is_early = primary->leader.replication.safe < length_of(primary) ||
                          (primary->fetcher.tid > 0 && stored_count < catalog->result_count);
    return is_early && primary->locator.end == PREDECESSOR_WORKS ? PREDECESSOR_WORKS
                                                                 : outcome_end(&outcome);
}

void primary_act(struct primary *primary)
{
    const uint64_t length = primary->store.length;
    take_messages(primary);
    write_journal(primary);
    serve_standby(primary);
    const uint64_t now = now_us();
    if (!leader_act(&primary->leader, now) || signal_to_end())
        _exit(0);
    if (fetcher_due_us(primary) <= now && !is_delivered(primary))
        start_task(primary, &primary->fetcher);
    if (packer_due_us(primary) <= now)
        start_task(primary, &primary->packer);
    const enum predecessor_state told_end = primary->locator.end;
    primary->locator.end = end_of(primary);
    if (primary->save_us <= now || is_locator_misleading(primary) ||
        primary->locator.end != told_end)
        save_locator(primary);
    else if (primary->store.length > length)
        primary->save_us = MIN_OF(primary->save_us, now + SAVE_US);
    primary->due_us = next_due_us(primary);
}

void primary_dismiss_workers(struct primary *primary)
{
    char entry[ENTRY_BYTES];
    struct map told = {0};
    const int *workers;
    for (int count;
         (count = leader_lock_owners(live_run_workers(&primary->locator, entry), &workers)) > 0;) {
        for (int i = 0; i < count; i++)
            if (set_add(&told, (uint64_t)workers[i]))
                pvm_kill(workers[i]);
        poll(NULL, 0, DISMISS_PAUSE_MS);
        primary_act(primary);
    }
    map_fini(&told);
}

/* ---- begin and end ---- */

void primary_begin(struct primary *primary)
{
    static const struct leader_effects effects = {start_task, kill_standby, name_holders,
                                                  answer_append};
    const double dead_after_s = settings_get(SETTING_PVM_DEAD_AFTER).number;
    struct store *store = &primary->store;
    struct wr term = {0};
    char note[2 * PATH_BYTES], entry[ENTRY_BYTES];
    primary->tid = pvm_mytid();
    primary->leader = (struct leader){
        .effects = &effects,
        .context = primary,
        .burden = locator_burden(&primary->locator, primary->host),
        .patience_us = (uint64_t)(dead_after_s * STANDBY_DEAD_AFTERS * US_PER_S)};
    primary->staged_length = JOURNAL_HEADER_BYTES;
    primary->read_us = now_us();
    primary->locator.end = PREDECESSOR_WORKS;
    primary->locator.term = MAX_OF(primary->locator.term, store->catalog.term_number) + 1;
    file_remove_tree(registry_path(&primary->locator, primary->host, ".files", primary->root));
    leader_begin(&primary->leader, store->length);
    journal_put_term(&term, rand_u64() | 1, primary->locator.term, primary->host, clock_wall_us());
    primary_add(primary, &term);
    primary_put(primary, JOURNAL_HOLDER, 0, primary->host);
    if (primary->begins_paused)
        primary_put(primary, JOURNAL_PAUSE, 0, "");
    if (store->is_torn) {
        str_format(note, sizeof(note),
                   "the last %" PRIu64 " bytes of the journal had not reached the disk of %s, as "
                   "after a power cut; their jobs run again",
                   store->damaged_bytes, primary->host);
        primary_put(primary, JOURNAL_NOTE, 0, note);
    } else if (store->damaged_bytes > 0) {
        str_format(note, sizeof(note),
                   "%s:%s was damaged at byte %" PRIu64 "; the %" PRIu64 " bytes from there on are "
                   "dropped, and their jobs run again; check that disk",
                   primary->host, store->path, store->length, store->damaged_bytes);
        primary_put(primary, JOURNAL_NOTE, 0, note);
    }
    primary->fetcher.tid = leader_lock_holder(live_run_fetcher(&primary->locator, entry));
    if (primary->fetcher.tid > 0 &&
        pvm_notify(PvmTaskExit, TAG_TASK_EXIT, 1, &primary->fetcher.tid) == 0)
        primary->fetcher.due_us = NEVER;
    pvm_notify(PvmHostAdd, TAG_HOST_NEW, -1, NULL);
    primary_act(primary);
}

void primary_end(struct primary *primary)
{
    locator_update(&primary->locator, catalog_of(primary));
    primary->locator.fetched = primary->locator.results;
    registry_save(&primary->locator);
    staged_folder_fini(&primary->folder);
    file_remove_tree(primary->root);
    store_close(&primary->store);
    live_run_leave_end(&primary->locator);
    live_run_withdraw(&primary->locator);
    leader_fini(&primary->leader);
    strbuf_fini(&primary->standby_request);
    strbuf_fini(&primary->trouble);
}
