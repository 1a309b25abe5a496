/* SPDX-License-Identifier: BSD-3-Clause */
/* Applies the records of a journal. */
#include "durable/catalog.h"

#include "base/each.h"
#include "base/hash.h"
#include "base/mem.h"
#include "base/shell_status.h"

#include <string.h>

struct catalog_job *catalog_job(const struct catalog *catalog, uint64_t number)
{
    return number >= 1 && number <= catalog->count ? &catalog->jobs[number - 1] : NULL;
}

static struct catalog_job *open_job(const struct catalog *catalog, uint64_t number)
{
    struct catalog_job *job = catalog_job(catalog, number);
    return job && job->state == CATALOG_OPEN ? job : NULL;
}

struct rd catalog_values(const struct catalog *catalog, uint64_t number)
{
    const size_t start = number > 1 ? catalog->jobs[number - 2].values_end : 0;
    return rd_init(strbuf_text(&catalog->values) + start,
                   catalog->jobs[number - 1].values_end - start);
}

uint64_t catalog_find_last_failures(const struct catalog *catalog, size_t count)
{
    uint64_t number = catalog->count + 1;
    for (uint64_t left = MIN_OF(catalog->failed_count, count); left > 0;)
        if (catalog_job(catalog, --number)->state == CATALOG_FAILED)
            left--;
    return number;
}

bool catalog_result(const struct catalog *catalog, uint64_t number, struct journal_result *result)
{
    const struct catalog_job *job = catalog_job(catalog, number);
    if (!job || job->state == CATALOG_OPEN || !catalog->keeps_results)
        return false;
    struct rd kept = rd_init(catalog->results.bytes + job->kept_offset,
                             catalog->results.length - job->kept_offset);
    if (!journal_read_result(journal_read_text(&kept), result))
        return false;
    catalog_amend_result(catalog, number, result);
    return true;
}

const struct rejection *catalog_rejection(const struct catalog *catalog, uint64_t number)
{
    const struct catalog_job *job = catalog_job(catalog, number);
    return job && job->rejection ? &catalog->rejections.items[job->rejection - 1] : NULL;
}

void catalog_amend_result(const struct catalog *catalog, uint64_t number,
                          struct journal_result *result)
{
    const struct rejection *rejection = catalog_rejection(catalog, number);
    if (!rejection)
        return;
    result->exit_status = -1;
    result->signal = 0;
    result->code = REASON_OTHER;
    result->reason = rd_init(strbuf_text(&rejection->text), rejection->text.length);
}

bool catalog_rejects_results(const struct catalog *catalog, const struct suspect *suspect)
{
    const uint32_t found = rejections_find_host(&catalog->rejections, suspect->host);
    return found && catalog->rejections.items[found - 1].result_count <= suspect->result_count;
}

bool catalog_has_replaced(const struct catalog *catalog, uint64_t number, uint64_t result_number)
{
    const struct catalog_job *job = catalog_job(catalog, number);
    return job && result_number <= job->result_number &&
           (job->state == CATALOG_OPEN || result_number < job->result_number);
}

uint32_t catalog_stamp(const struct catalog *catalog, const char *path)
{
    return map_get_flags(&catalog->stamps, hash_text(HASH_BEGIN, path));
}

bool catalog_is_over(const struct catalog *catalog)
{
    return catalog->is_stopped || catalog->open_count == 0;
}

/* ---- records ---- */

static enum catalog_effect set_text(struct strbuf *text, struct rd body)
{
    strbuf_fini(text);
    strbuf_add(text, (const char *)body.at, rd_left(&body));
    return text->failed ? CATALOG_NO_MEMORY : CATALOG_APPLIED;
}

static enum catalog_effect set_flag(bool *flag, bool value)
{
    const bool is_change = *flag != value;
    *flag = value;
    return is_change ? CATALOG_APPLIED : CATALOG_IGNORED;
}

static enum catalog_effect apply_term(struct catalog *catalog, struct journal_record record,
                                      uint64_t offset)
{
    if (MEM_GROW(&catalog->terms, &catalog->term_capacity, catalog->term_count + 1) < 0)
        return CATALOG_NO_MEMORY;
    catalog->terms[catalog->term_count++] = (struct catalog_term){record.number, offset};
    catalog->term_number = rd_u64(&record.body);
    return CATALOG_APPLIED;
}

static enum catalog_effect apply_stamp(struct catalog *catalog, struct journal_record record)
{
    const uint32_t stamp = (uint32_t)record.number;
    const bool is_common = rd_u8(&record.body);
    const struct rd path = journal_read_text(&record.body);
    if (!rd_ok(&record.body))
        return CATALOG_IGNORED;
    const uint64_t key = hash_bytes(HASH_BEGIN, path.at, rd_left(&path));
    catalog->is_sending = true;
    if (is_common && catalog->sent_offset > 0)
        catalog->edition++;
    map_remove(&catalog->stamps, key);
    if (stamp && map_put_flags(&catalog->stamps, key, stamp) < 0)
        return CATALOG_NO_MEMORY;
    return CATALOG_APPLIED;
}

static enum catalog_effect apply_opened(struct catalog *catalog, struct rd name)
{
    const uint64_t key = hash_bytes(HASH_BEGIN, name.at, rd_left(&name));
    if (map_get_flags(&catalog->opened, key))
        return CATALOG_IGNORED;
    return map_put_flags(&catalog->opened, key, 1) < 0 ? CATALOG_NO_MEMORY : CATALOG_APPLIED;
}

/* Appends |word| with a NUL. */
static enum catalog_effect add_word(struct strbuf *list, struct rd word)
{
    strbuf_add(list, (const char *)word.at, rd_left(&word));
    strbuf_add(list, "", 1);
    return list->failed ? CATALOG_NO_MEMORY : CATALOG_APPLIED;
}

static enum catalog_effect apply_holder(struct catalog *catalog, struct rd name)
{
    struct strbuf *holders = &catalog->holders;
    for (size_t at = 0; at < holders->length; at += strlen(holders->text + at) + 1)
        if (strlen(holders->text + at) == rd_left(&name) &&
            memcmp(holders->text + at, name.at, rd_left(&name)) == 0)
            return CATALOG_IGNORED;
    return add_word(holders, name);
}

static enum catalog_effect apply_after(struct catalog *catalog, struct journal_record record)
{
    const int changes = predecessors_apply(&catalog->predecessors, record);
    if (changes < 0)
        return CATALOG_NO_MEMORY;
    return changes ? CATALOG_APPLIED : CATALOG_IGNORED;
}

/* The values of a job are words that each end with NUL. */
static bool count_jobs(struct rd body, size_t *count)
{
    for (*count = 0; rd_left(&body) > 0; ++*count) {
        const struct rd values = journal_read_text(&body);
        if (rd_left(&values) > 0 && values.end[-1] != 0)
            return false;
    }
    return rd_ok(&body);
}

/* A user repeats an append that got no answer, so the jobs of each token are added only once. */
static enum catalog_effect apply_jobs(struct catalog *catalog, struct journal_record record)
{
    const uint64_t token = record.number;
    size_t count;
    if (map_get_flags(&catalog->tokens, token) || !count_jobs(record.body, &count))
        return CATALOG_IGNORED;
    if (MEM_GROW(&catalog->jobs, &catalog->capacity, catalog->count + count) < 0)
        return CATALOG_NO_MEMORY;
    while (rd_left(&record.body) > 0) {
        const struct rd values = journal_read_text(&record.body);
        strbuf_add(&catalog->values, (const char *)values.at, rd_left(&values));
        catalog->jobs[catalog->count++] = (struct catalog_job){
            .values_end = catalog->values.length};
    }
    catalog->open_count += count;
    return catalog->values.failed || map_put_flags(&catalog->tokens, token, 1) < 0
               ? CATALOG_NO_MEMORY
               : CATALOG_APPLIED;
}

/* After a change of controller a worker repeats output that the journal may have. */
static enum catalog_effect apply_output(struct catalog *catalog, struct journal_record record)
{
    struct catalog_job *job = open_job(catalog, record.number);
    struct journal_output output;
    if (!job || !journal_read_output(record.body, &output))
        return CATALOG_IGNORED;
    if (output.position == 0) {
        job->worker = output.worker;
        job->output_bytes = job->printed_bytes[0] = job->printed_bytes[1] = 0;
    }
    if (output.worker != job->worker || output.position != job->output_bytes)
        return CATALOG_IGNORED;
    job->output_bytes += rd_left(&output.bytes);
    if (output.stream < ARRAY_LEN(job->printed_bytes))
        job->printed_bytes[output.stream] += rd_left(&output.bytes);
    return CATALOG_APPLIED;
}

static uint32_t host_key_of(struct rd host)
{
    return (uint32_t)hash_bytes(HASH_BEGIN, host.at, rd_left(&host));
}

static uint32_t host_key_of_rejection(const struct catalog *catalog, uint32_t place)
{
    const struct strbuf *host = &catalog->rejections.items[place - 1].host;
    return host_key_of(rd_init(strbuf_text(host), host->length));
}

/* Applies the rejection at |place|, from 1, to the result of |job|. 0, or -1 without memory. */
static int reject_result(struct catalog *catalog, struct catalog_job *job, uint32_t place)
{
    const bool opens = catalog->rejections.items[place - 1].kind == REJECTS_HOST;
    if (job->state == CATALOG_SUCCEEDED) {
        catalog->fresh_successes -= MIN_OF(catalog->fresh_successes, 1);
        catalog->failed_count++;
        if (catalog->fresh_failures++ == 0)
            catalog->fresh_status = shell_status(-1, 0);
    }
    job->state = opens ? CATALOG_OPEN : CATALOG_FAILED;
    job->rejection = place;
    if (!opens)
        return 0;
    catalog->fresh_failures -= MIN_OF(catalog->fresh_failures, 1);
    catalog->failed_count--;
    catalog->open_count++;
    catalog->untaken = MIN_OF(catalog->untaken, (size_t)(job - catalog->jobs));
    return map_put_flags(&catalog->rejections.discarded, job->result_number, 1);
}

static enum catalog_effect apply_evidence(struct catalog *catalog, struct rd body)
{
    struct journal_evidence evidence;
    if (!journal_read_evidence(body, &evidence))
        return CATALOG_IGNORED;
    return rejections_add_evidence(&catalog->rejections, body) < 0 ? CATALOG_NO_MEMORY
                                                                   : CATALOG_APPLIED;
}

static bool has_result_of(const struct catalog_job *job, const struct suspect *suspect)
{
    return job->state != CATALOG_OPEN && job->result_number > suspect->result_count &&
           job->host_key == host_key_of(suspect->host);
}

static enum catalog_effect apply_verdict(struct catalog *catalog, struct journal_record record)
{
    struct rejections *rejections = &catalog->rejections;
    struct journal_verdict verdict;
    if (!journal_read_verdict(record.body, &verdict) ||
        record.number > rejections->evidence_count ||
        (record.number && record.number <= rejections->judged_count))
        return CATALOG_IGNORED;
    int status = rejections_add(rejections, record.number, &verdict);
    if (status < 0 || verdict.kind == REJECTS_NOTHING)
        return status < 0 ? CATALOG_NO_MEMORY : CATALOG_APPLIED;
    const uint32_t place = (uint32_t)rejections->count;
    struct catalog_job *accused = catalog_job(catalog, verdict.suspect.job);
    catalog->retry_count++;
    if (verdict.kind != REJECTS_JOB) {
        ARRAY_EACH(job, catalog->jobs, catalog->count)
            if (status == 0 && has_result_of(job, &verdict.suspect))
                status = reject_result(catalog, job, place);
    } else if (accused && has_result_of(accused, &verdict.suspect)) {
        status = reject_result(catalog, accused, place);
    } else if (accused && accused->state == CATALOG_OPEN) {
        accused->pending = place;
    }
    return status < 0 ? CATALOG_NO_MEMORY : CATALOG_APPLIED;
}

/* Returns the place of the rejection that awaits a |result| of |job|, or 0. A result that only
 * brings files is followed by a retry anyway, and one that the user has cancelled is final. */
static uint32_t find_rejection(const struct catalog *catalog, const struct catalog_job *job,
                               const struct journal_result *result)
{
    const uint32_t of_host = rejections_find_host(&catalog->rejections, result->host);
    if (result->fate || job->is_cancelled)
        return 0;
    if (of_host)
        return of_host;
    return job->pending && host_key_of_rejection(catalog, job->pending) == host_key_of(result->host)
               ? job->pending
               : 0;
}

static enum catalog_effect apply_result(struct catalog *catalog, struct journal_record record,
                                        uint64_t offset)
{
    struct catalog_job *job = open_job(catalog, record.number);
    struct journal_result result;
    if (!job || !journal_read_result(record.body, &result))
        return CATALOG_IGNORED;
    const bool has_failed = result.exit_status != 0 || result.signal != 0;
    const uint32_t rejection = find_rejection(catalog, job, &result);
    if (job->is_cancelled)
        catalog->cancelled_count--;
    *job = (struct catalog_job){.values_end = job->values_end,
                                .state = has_failed ? CATALOG_FAILED : CATALOG_SUCCEEDED,
                                .result_number = ++catalog->result_count,
                                .result_offset = offset,
                                .kept_offset = catalog->results.length,
                                .host_key = host_key_of(result.host)};
    catalog->open_count--;
    catalog->is_launched = false;
    if (has_failed) {
        catalog->failed_count++;
        if (catalog->fresh_failures++ == 0)
            catalog->fresh_status = shell_status(result.exit_status, result.signal);
    } else {
        catalog->fresh_successes++;
    }
    const uint64_t printed_bytes = result.printed_bytes[0] + result.printed_bytes[1];
    catalog->printed_bytes += printed_bytes;
    catalog->file_bytes += result.output_bytes - printed_bytes;
    if (catalog->keeps_results)
        journal_put_text(&catalog->results, record.body.at, rd_left(&record.body));
    if (rejection && reject_result(catalog, job, rejection) < 0)
        return CATALOG_NO_MEMORY;
    return catalog->results.bad ? CATALOG_NO_MEMORY : CATALOG_APPLIED;
}

static enum catalog_effect apply_cancel(struct catalog *catalog, uint64_t number)
{
    struct catalog_job *job = open_job(catalog, number);
    if (!job || job->is_cancelled)
        return CATALOG_IGNORED;
    job->is_cancelled = true;
    catalog->cancelled_count++;
    return CATALOG_APPLIED;
}

static bool has_sound_host(const struct catalog *catalog)
{
    const struct map *lost = &catalog->rejections.lost_hosts;
    ARRAY_EACH(job, catalog->jobs, catalog->count) {
        bool is_sound = job->state == CATALOG_SUCCEEDED;
        for (size_t i = 0; i < lost->count && is_sound; i++) {
            const uint32_t place = map_get_flags(lost, lost->entries[i].key);
            is_sound = job->host_key != host_key_of_rejection(catalog, place);
        }
        if (is_sound)
            return true;
    }
    return false;
}

/* A resume or retry ends a stop, and --halt-on-error counts from zero again. The hosts that a
 * verdict has taken from the run get a new chance, unless another can do the jobs. */
static enum catalog_effect begin_afresh(struct catalog *catalog)
{
    if (catalog->rejections.lost_hosts.count > 0 &&
        (catalog->is_stopped || !has_sound_host(catalog)))
        rejections_lift(&catalog->rejections);
    catalog->is_stopped = false;
    predecessors_renew(&catalog->predecessors);
    catalog->fresh_successes = catalog->fresh_failures = 0;
    return CATALOG_APPLIED;
}

/* With a text it only takes back the result of a job that the end of the run has interrupted. */
static enum catalog_effect apply_retry(struct catalog *catalog, struct journal_record record)
{
    const uint64_t number = record.number;
    const uint64_t before = catalog->failed_count;
    const uint64_t last = number ? MIN_OF(number, catalog->count) : catalog->count;
    for (uint64_t each = number ? number : 1; each <= last; each++) {
        struct catalog_job *job = catalog_job(catalog, each);
        if (job->state != CATALOG_FAILED)
            continue;
        job->state = CATALOG_OPEN;
        catalog->failed_count--;
        catalog->open_count++;
        catalog->untaken = (size_t)MIN_OF(catalog->untaken, each - 1);
    }
    if (catalog->failed_count == before)
        return CATALOG_IGNORED;
    catalog->retry_count++;
    if (rd_left(&record.body) == 0)
        return begin_afresh(catalog);
    catalog->fresh_failures -= MIN_OF(catalog->fresh_failures, 1);
    return CATALOG_APPLIED;
}

static enum catalog_effect apply_note(struct catalog *catalog, uint64_t code, struct rd text)
{
    const bool is_same = rd_left(&text) == catalog->note.length &&
                         memcmp(text.at, strbuf_text(&catalog->note), rd_left(&text)) == 0;
    if (is_same)
        return CATALOG_IGNORED;
    const enum catalog_effect effect = set_text(&catalog->note, text);
    catalog->has_drop_failed = reason_code_of(code, catalog->note.text) == REASON_DROP_FAILED;
    return effect;
}

static enum catalog_effect apply_stop(struct catalog *catalog, uint64_t code, struct rd reason)
{
    if (catalog_is_over(catalog))
        return CATALOG_IGNORED;
    catalog->is_stopped = true;
    catalog->is_launched = false;
    const enum catalog_effect effect = set_text(&catalog->reason, reason);
    catalog->stop_code = reason_code_of(code, strbuf_text(&catalog->reason));
    return effect;
}

static enum catalog_effect apply_resume(struct catalog *catalog)
{
    const bool is_change = catalog->is_paused || catalog->is_launched;
    const bool lacks_hosts = catalog->rejections.lost_hosts.count > 0 && !has_sound_host(catalog);
    catalog->is_paused = catalog->is_launched = false;
    if (catalog->is_stopped || lacks_hosts)
        return begin_afresh(catalog);
    return is_change ? CATALOG_APPLIED : CATALOG_IGNORED;
}

static enum catalog_effect apply_fetched(struct catalog *catalog, uint64_t count)
{
    count = MIN_OF(count, catalog->result_count);
    if (count <= catalog->fetched_count)
        return CATALOG_IGNORED;
    catalog->fetched_count = count;
    return CATALOG_APPLIED;
}

static enum catalog_effect apply_first_host(struct first_host *host, struct journal_record record,
                                            uint64_t offset)
{
    const size_t length = rd_left(&record.body);
    if (length == 0 || length >= sizeof(host->name))
        return CATALOG_IGNORED;
    *host = (struct first_host){.shares_folder = record.number == 1, .offset = offset};
    memcpy(host->name, record.body.at, length);
    return CATALOG_APPLIED;
}

enum catalog_effect catalog_apply(struct catalog *catalog, const struct journal_record *record,
                                  uint64_t offset)
{
    switch (record->type) {
    case JOURNAL_SPEC:
        if (catalog->id)
            return CATALOG_IGNORED;
        catalog->id = record->number;
        return set_text(&catalog->spec, record->body);
    case JOURNAL_TERM:
        return apply_term(catalog, *record, offset);
    case JOURNAL_FILE:
        return CATALOG_APPLIED;
    case JOURNAL_STAMP:
        return apply_stamp(catalog, *record);
    case JOURNAL_OPENED:
        return apply_opened(catalog, record->body);
    case JOURNAL_SENT:
        catalog->sent_offset = catalog->is_sending ? offset : catalog->sent_offset;
        return set_flag(&catalog->is_sending, false);
    case JOURNAL_HOLDER:
        return apply_holder(catalog, record->body);
    case JOURNAL_FIRST_HOST:
        return apply_first_host(&catalog->first_host, *record, offset);
    case JOURNAL_LAUNCHED:
        catalog->was_launched = true;
        return set_flag(&catalog->is_launched, true);
    case JOURNAL_LIMITS:
        return add_word(&catalog->limits, record->body);
    case JOURNAL_AFTER:
        return apply_after(catalog, *record);
    case JOURNAL_JOBS:
        return apply_jobs(catalog, *record);
    case JOURNAL_OUTPUT:
        return apply_output(catalog, *record);
    case JOURNAL_RESULT:
        return apply_result(catalog, *record, offset);
    case JOURNAL_BRIEF:
        catalog->brief_count++;
        return set_text(&catalog->brief, record->body);
    case JOURNAL_EVIDENCE:
        return apply_evidence(catalog, record->body);
    case JOURNAL_VERDICT:
        return apply_verdict(catalog, *record);
    case JOURNAL_PAUSE:
        return set_flag(&catalog->is_paused, true);
    case JOURNAL_RESUME:
        return apply_resume(catalog);
    case JOURNAL_STOP:
        return apply_stop(catalog, record->number, record->body);
    case JOURNAL_CANCEL:
        return apply_cancel(catalog, record->number);
    case JOURNAL_RETRY:
        return apply_retry(catalog, *record);
    case JOURNAL_NOTE:
        return apply_note(catalog, record->number, record->body);
    case JOURNAL_DROP:
        catalog->dropped_count = MAX_OF(catalog->dropped_count,
                                        MIN_OF(record->number, catalog->fetched_count));
        catalog->drop_count++;
        catalog->has_drop_failed = false;
        return CATALOG_APPLIED;
    case JOURNAL_FETCHED:
        return apply_fetched(catalog, record->number);
    default:
        return CATALOG_IGNORED;
    }
}

void catalog_fini(struct catalog *catalog)
{
    strbuf_fini(&catalog->spec);
    strbuf_fini(&catalog->values);
    strbuf_fini(&catalog->reason);
    strbuf_fini(&catalog->note);
    strbuf_fini(&catalog->holders);
    strbuf_fini(&catalog->limits);
    predecessors_fini(&catalog->predecessors);
    strbuf_fini(&catalog->brief);
    rejections_fini(&catalog->rejections);
    wr_fini(&catalog->results);
    map_fini(&catalog->tokens);
    map_fini(&catalog->stamps);
    map_fini(&catalog->opened);
    mem_free(catalog->terms);
    mem_free(catalog->jobs);
    *catalog = (struct catalog){0};
}

/* ---- for the controller ---- */

uint64_t catalog_peek(struct catalog *catalog)
{
    for (; catalog->untaken < catalog->count; catalog->untaken++) {
        const struct catalog_job *job = &catalog->jobs[catalog->untaken];
        if (job->state == CATALOG_OPEN && !job->is_taken)
            return catalog->untaken + 1;
    }
    return 0;
}

void catalog_take(struct catalog *catalog, uint64_t number)
{
    catalog->jobs[number - 1].is_taken = true;
}

void catalog_untake_all(struct catalog *catalog)
{
    ARRAY_EACH(job, catalog->jobs, catalog->count)
        job->is_taken = false;
    catalog->untaken = 0;
}

bool catalog_can_adopt(const struct catalog *catalog, uint64_t number, uint32_t worker,
                       uint64_t position)
{
    const struct catalog_job *job = open_job(catalog, number);
    return job && (position == 0 || (job->worker == worker && position <= job->output_bytes));
}

/* ---- comparing copies ---- */

struct catalog_term catalog_last_term(const struct catalog *catalog)
{
    return catalog->term_count ? catalog->terms[catalog->term_count - 1] : (struct catalog_term){0};
}

uint64_t catalog_common(const struct catalog *catalog, uint64_t own_length,
                        struct catalog_term term, uint64_t length)
{
    uint64_t end = own_length;
    for (size_t i = catalog->term_count; i-- > 0; end = catalog->terms[i].offset)
        if (catalog->terms[i].id == term.id)
            return MIN_OF(end, length);
    return MIN_OF(term.id ? term.offset : end, length);
}
