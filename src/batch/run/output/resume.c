/* SPDX-License-Identifier: BSD-3-Clause */
/* Matches the jobs of a run with the lines of its log. */
#include "run/output/resume.h"

#include "base/hash.h"
#include "base/mem.h"
#include "run/options/variables.h"
#include "run/output/results.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define BLOCK_MARK " # block "
#define INPUT_MARK " # input "
#define ENV_MARK " # env "

enum {
    SLOTS_AHEAD = 256, /* slots are used from 1 up, so few are missing in a log */
    EARLY_JOBS = 16,
    ENV_DIGITS = 8
};

struct loan {
    struct loan *next; /* of another line with the same number */
    struct joblog_entry *entry;
    struct binding borrower;
    bool has_run; /* to repeat a failure */
};

struct failure {
    uint64_t number, key;
    struct strbuf command;
    bool had_input, is_of_parallel;
};

/* The keys that the command of one job may have in the log: one for each slot if it has {%}. */
struct keys {
    uint64_t items[SLOTS_MAX];
    uint32_t count;
};

/* ---- the log ---- */

/* True if a value that is not in |command| may choose the job's folder or files. */
static bool hides_input(const struct options *options, const struct binding *binding,
                        const char *command)
{
    struct template_use use = {0};
    template_scan(&options->template, options->workdir ? options->workdir : "", &use);
    WORDS_EACH(pattern, &options->transfers)
        template_scan(&options->template, pattern, &use);
    WORDS_EACH(pattern, &options->returns)
        template_scan(&options->template, pattern, &use);
    if (!use.values)
        return false;
    WORDS_EACH(value, &binding->values)
        if (!strstr(command, value))
            return true;
    return false;
}

/* Adds as a comment what the command does not show of its job. */
static void add_mark(const struct options *options, const struct binding *binding,
                     const struct block *block, struct strbuf *command)
{
    if (block)
        text_addf(command, BLOCK_MARK "%s",
                  digest_format(block->digest, (char[DIGEST_TEXT_BYTES]){0}));
    else if (hides_input(options, binding, strbuf_text(command)))
        text_addf(command, INPUT_MARK "%016" PRIx64,
                  hash_bytes(HASH_BEGIN, binding->values.text, binding->values.length));
}

static bool had_input(const struct joblog_line *line)
{
    return line->sent_bytes || strstr(line->command, BLOCK_MARK) ||
           strstr(line->command, INPUT_MARK);
}

static void keep_failure(struct resume *resume, const struct joblog_line *line, uint64_t key)
{
    need_memory(MEM_GROW(&resume->failures, &resume->failure_capacity, resume->failure_count + 1) ==
                0);
    struct failure *failure = &resume->failures[resume->failure_count++];
    *failure = (struct failure){.number = line->number,
                                .key = key,
                                .had_input = had_input(line),
                                .is_of_parallel = line->is_of_parallel};
    words_add(&failure->command, line->command);
}

static void note_old_block(struct resume *resume, const char *command)
{
    struct digest digest;
    for (const char *mark = command; (mark = strstr(mark, BLOCK_MARK)); mark++) {
        digest_parse(mark + strlen(BLOCK_MARK), &digest);
        if (digest_is_old(digest))
            set_add(&resume->old_blocks, digest.low);
    }
}

static void index_line(struct resume *resume, const struct joblog_line *line)
{
    note_old_block(resume, line->command);
    uint64_t key = joblog_index_key(line->command);
    if (options_have_blocks(resume->options) && !strstr(line->command, BLOCK_MARK))
        key = hash_number(key, line->sent_bytes);
    const struct joblog_entry entry = joblog_entry_of(key, line->number, line->output_bytes,
                                                      line->has_failed);
    if (line->lacks_end) {
        resume->last = entry;
        return;
    }
    joblog_index_add(&resume->index, entry);
    if (line->has_failed && resume->options->retries_failed)
        keep_failure(resume, line, key);
}

/* The order of the variables does not matter, and the niceness changes no result. */
static void make_env_mark(struct resume *resume)
{
    uint64_t sum = 0;
    if (!resume->variables)
        return;
    WORDS_EACH(variable, resume->variables) {
        if (!str_has_prefix(variable, NICE_VARIABLE))
            sum += hash_number(hash_text(HASH_BEGIN, variable), 0);
    }
    if (sum == 0)
        return;
    str_format(resume->env_mark, sizeof(resume->env_mark), ENV_MARK "%0*" PRIx32, ENV_DIGITS,
               (uint32_t)(sum ^ sum >> 32));
}

static void take_line(void *context, const struct joblog_line *line)
{
    struct resume *resume = context;
    const size_t length = strlen(line->command), mark_length = strlen(ENV_MARK) + ENV_DIGITS;
    const char *mark = line->command + length - MIN_OF(length, mark_length);
    if (!str_has_prefix(mark, ENV_MARK) ||
        strspn(mark + strlen(ENV_MARK), "0123456789abcdef") != ENV_DIGITS) {
        index_line(resume, line);
        return;
    }
    struct joblog_line plain = *line;
    struct strbuf command = {0};
    text_add(&command, line->command, length - mark_length);
    plain.command = strbuf_text(&command);
    if (!line->has_failed && !str_equal(mark, resume->env_mark))
        resume->other_env_count++;
    index_line(resume, &plain);
    strbuf_fini(&command);
}

static void set_log_number(struct resume *resume, uint64_t number, uint64_t log_number)
{
    if (number != log_number)
        *(uint64_t *)entry_make(&resume->log_numbers, number, sizeof(log_number)) = log_number;
}

int resume_log(struct resume *resume, const struct job *job, const char *command)
{
    struct strbuf marked = {0};
    if (!resume->log->path)
        return 0;
    const uint64_t *number = map_get(&resume->log_numbers, job->binding.number);
    text_addf(&marked, "%s", command);
    add_mark(resume->options, &job->binding, job->block, &marked);
    text_addf(&marked, "%s", resume->env_mark);
    const int status = joblog_write(resume->log, job, number ? *number : job->binding.number,
                                    marked.text);
    strbuf_fini(&marked);
    if (result_is_success(&job->result)) /* else an order may retry it */
        mem_free(map_remove(&resume->log_numbers, job->binding.number));
    return status;
}

/* ---- --retry-failed ---- */

static int compare_failures(const void *first, const void *second)
{
    const struct failure *a = first, *b = second;
    if (a->number != b->number)
        return a->number < b->number ? -1 : 1;
    if (a->key != b->key)
        return a->key < b->key ? -1 : 1;
    return 0;
}

static bool may_hide_line_end(const struct failure *failure)
{
    const char *command = failure->command.text;
    return !failure->is_of_parallel && !strpbrk(command, "\n\r\t") &&
           (strstr(command, "\\n") || strstr(command, "\\r") || strstr(command, "\\t"));
}

/* Keeps the failures that no later line has mended. */
static void choose_failures(struct resume *resume)
{
    const char *path = resume->log->path;
    uint64_t doubtful = 0;
    size_t kept = 0;
    if (resume->failure_count > 0)
        qsort(resume->failures, resume->failure_count, sizeof(struct failure), compare_failures);
    for (size_t i = 0; i < resume->failure_count; i++) {
        struct failure failure = resume->failures[i];
        struct joblog_entry *entry = joblog_index_find(&resume->index, failure.key, failure.number);
        if (!entry->has_failed || entry->is_taken) {
            strbuf_fini(&failure.command);
            continue;
        }
        joblog_index_take(&resume->index, entry);
        resume->failures[kept++] = failure;
        if (!doubtful && may_hide_line_end(&failure))
            doubtful = failure.number;
        if (failure.had_input)
            text_fail(resume->log->error,
                      "job %" PRIu64 " of %s had a block, file or input that the log lacks; give "
                      "the first command with --resume-failed",
                      failure.number, path);
    }
    resume->failure_count = kept;
    if (doubtful)
        display_say(resume->display,
                    "job %" PRIu64 " runs with \\n, \\r or \\t as %s has it; if an earlier release "
                    "wrote that for a line end or a tab, use --resume-failed",
                    doubtful, path);
    if (resume->last.number)
        display_say(resume->display,
                    "job %" PRIu64 " is left out, as its line in %s has no end; --resume runs it",
                    resume->last.number, path);
}

bool resume_next_failure(struct resume *resume, struct binding *binding)
{
    if (resume->retried_count == resume->failure_count)
        return false;
    struct failure *failure = &resume->failures[resume->retried_count++];
    resume->retried_number = MAX_OF(failure->number, resume->retried_number + 1);
    set_log_number(resume, resume->retried_number, failure->number);
    *binding = (struct binding){.values = failure->command, .number = resume->retried_number};
    failure->command = (struct strbuf){0};
    return true;
}

/* ---- finding a job ---- */

static uint64_t key_of(const struct resume *resume, struct binding binding,
                       const struct block *block, uint32_t slot)
{
    struct strbuf command = {0};

    binding.slot = slot;
    template_command(&resume->options->template, &binding, &command);
    add_mark(resume->options, &binding, block, &command);
    const uint64_t key = joblog_index_key(strbuf_text(&command));
    strbuf_fini(&command);
    return key;
}

static struct joblog_entry *find_key(struct resume *resume, uint64_t key, uint64_t number)
{
    struct joblog_entry *entry = joblog_index_find(&resume->index, key, number);
    if (resume->last.number != number || resume->last.key != key || !joblog_restore(resume->log))
        return entry;
    if (entry)
        joblog_index_take(&resume->index, entry);
    return &resume->last;
}

/* Earlier releases logged a line end as \n. Like GNU parallel they added no comment, which leaves
 * only the size of a block. */
static uint64_t foreign_key_of(const struct resume *resume, struct binding binding,
                               const struct block *block, uint32_t slot)
{
    struct strbuf command = {0};
    binding.slot = slot;
    template_show(&resume->options->template, &binding, &command);
    const uint64_t key = joblog_index_key(strbuf_text(&command));
    strbuf_fini(&command);
    return block ? hash_number(key, block_sent_bytes(block)) : key;
}

/* A line with a foreign key says less about its job, so it counts only under the job's own
 * number. */
static struct joblog_entry *find_foreign(struct resume *resume, const struct binding *binding,
                                         const struct block *block, const struct keys *keys)
{
    struct joblog_entry *entry = NULL;
    for (uint32_t i = 0; i < keys->count && !entry; i++) {
        const uint64_t key = foreign_key_of(resume, *binding, block, i + 1);
        if (key == keys->items[i])
            break;
        entry = joblog_index_find(&resume->index, key, binding->number);
    }
    if (!entry || entry->is_taken)
        return NULL;
    if (block && !resume->has_told_blocks)
        display_say(resume->display,
                    "%s knows blocks only by their numbers; the input and --block must be the same",
                    resume->log->path);
    resume->has_told_blocks = true;
    return entry;
}

/* The line with the job's command and number, taken or not. If there is none, |keys| has all keys
 * that the job may have. */
static struct joblog_entry *find_own(struct resume *resume, const struct binding *binding,
                                     const struct block *block, struct keys *keys)
{
    const uint32_t slots = options_use(resume->options).slot
                               ? MIN_OF(resume->highest_slot + SLOTS_AHEAD, SLOTS_MAX)
                               : 1;
    for (keys->count = 0; keys->count < slots;) {
        const uint64_t key = key_of(resume, *binding, block, keys->count + 1);
        struct joblog_entry *entry = find_key(resume, key, binding->number);
        keys->items[keys->count++] = key;
        if (entry) {
            resume->highest_slot = MAX_OF(resume->highest_slot, keys->count);
            return entry;
        }
    }
    return find_foreign(resume, binding, block, keys);
}

static struct joblog_entry *find_moved(struct resume *resume, uint64_t number,
                                       const struct keys *keys)
{
    const uint64_t failures_until = resume->options->resumes_failed ? number : UINT64_MAX;
    for (uint32_t i = 0; i < keys->count; i++) {
        struct joblog_entry *entry = joblog_index_find_free(&resume->index, keys->items[i],
                                                            failures_until);
        if (entry) {
            resume->highest_slot = MAX_OF(resume->highest_slot, i + 1);
            return entry;
        }
    }
    return NULL;
}

/* ---- loans ---- */

static void lend_line(struct resume *resume, struct joblog_entry *entry,
                      const struct binding *borrower, bool has_run)
{
    struct loan *loan = allocate(1, sizeof(*loan));
    *loan = (struct loan){map_get(&resume->loans, entry->number), entry, *borrower, has_run};
    loan->borrower.values = (struct strbuf){0};
    text_append(&loan->borrower.values, &borrower->values);
    need_memory(map_put(&resume->loans, entry->number, loan) == 0);
}

static void loans_free(struct loan *loan)
{
    for (struct loan *next; loan; loan = next) {
        next = loan->next;
        strbuf_fini(&loan->borrower.values);
        mem_free(loan);
    }
}

/* Ends the loans of the job's number. True if its |own| line was lent and spares it, and |binding|
 * has become the borrower's. */
static bool reclaim_line(struct resume *resume, struct binding *binding,
                         const struct joblog_entry *own)
{
    struct loan *loans = map_remove(&resume->loans, binding->number), *loan = loans;
    while (loan && loan->entry != own)
        loan = loan->next;
    const bool is_swapped = loan && !loan->has_run;
    if (loan)
        resume->moved_count--;
    if (is_swapped) {
        const struct binding twin = *binding;
        *binding = loan->borrower;
        loan->borrower = twin;
    } else if (loan) {
        set_log_number(resume, binding->number, loan->borrower.number);
    }
    loans_free(loans);
    return is_swapped;
}

/* ---- the output and files of skipped jobs ---- */

/* The size of the file behind standard output; negative if there is nothing to check. */
static int64_t printed_size(const struct options *options)
{
    struct stat status;
    if (options->is_dry || (options->results && !options->is_json) ||
        fstat(STDOUT_FILENO, &status) < 0 || !S_ISREG(status.st_mode))
        return -1;
    return status.st_size;
}

static void check_printed(struct resume *resume, const struct joblog_entry *entry)
{
    if (resume->printed_bytes < 0)
        return;
    resume->printed_bytes -= resume->options->is_json ? 1 : (int64_t)entry->output_bytes;
    if (resume->printed_bytes < 0)
        display_say(resume->display,
                    "the output file lacks what the skipped jobs printed; >> keeps that, > does "
                    "not; remove %s to run all jobs",
                    resume->log->path);
}

static bool has_returned(const struct resume *resume, const char *pattern,
                         const struct binding *binding, const char *value, struct strbuf *name)
{
    struct stat status;
    text_cut(name, 0);
    template_expand_for(&resume->options->template, pattern, binding, value, name);
    return lstat(name->text, &status) == 0;
}

static void note_missing(struct resume *resume, const char *name)
{
    if (resume->missing_count++ == 0)
        str_copy(resume->missing_one, sizeof(resume->missing_one), name);
}

/* The user may have taken the files away, so their job does not run again. */
static void check_returned(struct resume *resume, const struct binding *binding)
{
    const struct template *template = &resume->options->template;
    struct strbuf name = {0};
    WORDS_EACH(pattern, &resume->options->returns) {
        struct template_use use = {0};
        template_scan(template, pattern, &use);
        if (use.slot || strpbrk(pattern, "*?[") ||
            has_returned(resume, pattern, binding, NULL, &name))
            continue;
        if (!template_names_many(template, pattern, binding))
            note_missing(resume, name.text);
        else
            WORDS_EACH(value, &binding->values)
                if (!has_returned(resume, pattern, binding, value, &name))
                    note_missing(resume, name.text);
    }
    strbuf_fini(&name);
}

/* ---- deciding ---- */

static bool has_output(const struct resume *resume, const struct joblog_entry *entry,
                       const struct binding *binding)
{
    if (!resume->has_folder)
        return true;
    const struct earlier_result earlier = results_find(resume->options, binding);
    return earlier.output_bytes >= (int64_t)entry->output_bytes && !earlier.is_begun;
}

/* Takes |entry| for the job. True if it spares the job. */
static bool use_entry(struct resume *resume, struct joblog_entry *entry,
                      const struct binding *binding)
{
    const bool is_repeated = entry->has_failed && resume->options->resumes_failed;
    const bool is_ahead = entry->number > binding->number;
    const bool is_spared = !is_repeated && has_output(resume, entry, binding);
    if (is_ahead && !is_repeated && !is_spared)
        return false;
    if (entry != &resume->last)
        joblog_index_take(&resume->index, entry);
    if (is_ahead)
        lend_line(resume, entry, binding, is_repeated);
    if (entry->number != binding->number)
        resume->moved_count++;
    if (!is_spared) {
        set_log_number(resume, binding->number, entry->number);
        return false;
    }
    check_printed(resume, entry);
    if (entry->has_failed)
        resume->failed_count++;
    else
        check_returned(resume, binding);
    return true;
}

/* A changed command repeats the whole run, which the user should hear before its end. */
static void tell_if_changed(struct resume *resume, uint64_t number)
{
    if (number <= EARLY_JOBS && resume->index.taken_count == 0 &&
        joblog_index_has_number(&resume->index, number) && ++resume->changed_count == 2)
        display_say(resume->display,
                    "%s has other commands than the first jobs, which therefore run; the command "
                    "or the inputs have changed",
                    resume->log->path);
}

static bool is_in_log(struct resume *resume, struct binding *binding, const struct block *block)
{
    static struct keys keys;
    const struct joblog_index *index = &resume->index;
    if (index->taken_count == index->count && resume->loans.count == 0 &&
        resume->last.number != binding->number)
        return false;
    struct joblog_entry *entry = find_own(resume, binding, block, &keys);
    if (reclaim_line(resume, binding, entry))
        entry = find_own(resume, binding, block, &keys);
    if (!entry && !(resume->has_folder && results_are_numbered(resume->options, binding)))
        entry = find_moved(resume, binding->number, &keys);
    if (!entry)
        tell_if_changed(resume, binding->number);
    return entry && !entry->is_taken && use_entry(resume, entry, binding);
}

/* A block that the log knows by an old digest keeps that, so its next line can mend a failure. */
static void adopt_old_digest(struct resume *resume, struct block *block)
{
    const uint64_t old = block_old_digest(block, resume->log->error);
    if (map_get_flags(&resume->old_blocks, old))
        block->digest = (struct digest){.low = old};
}

bool resume_skips(struct resume *resume, struct binding *binding, struct block *block)
{
    const struct options *options = resume->options;
    if (!options->resumes || options->retries_failed)
        return false;
    if (block && resume->old_blocks.count > 0)
        adopt_old_digest(resume, block);
    if (options->log)
        return is_in_log(resume, binding, block);
    const struct earlier_result earlier = results_find(options, binding);
    if (!earlier.is_done)
        return false;
    resume->unchecked_count++;
    if (earlier.has_failed)
        resume->failed_count++;
    else
        check_returned(resume, binding);
    return true;
}

/* ---- begin and end ---- */

int resume_open(struct resume *resume)
{
    const struct options *options = resume->options;
    resume->log->reader = options->resumes ? take_line : NULL;
    resume->log->context = resume;
    make_env_mark(resume);
    if (joblog_open(resume->log, options->is_dry) < 0)
        return -1;
    joblog_index_seal(&resume->index);
    resume->printed_bytes = printed_size(options);
    if (resume->other_env_count > 0)
        display_say(resume->display,
                    "%" PRIu64 " of the jobs in %s ran with other values of --env, and keep their "
                    "results; to repeat them, remove their lines",
                    resume->other_env_count, resume->log->path);
    if (options->retries_failed && resume->index.count == 0)
        text_fail(resume->log->error, "%s has no jobs to retry; name the log of the earlier run",
                  resume->log->path);
    else if (options->retries_failed)
        choose_failures(resume);
    return text_status(resume->log->error);
}

bool resume_goes_on(const struct resume *resume)
{
    return resume->index.count > 0 || (resume->last.number && resume->log->last_line.length > 0);
}

void resume_summarise(const struct resume *resume, bool has_read_all)
{
    const char *path = resume->log->path;
    const size_t unknown = resume->index.count - resume->index.taken_count;
    if (resume->failed_count > 0)
        display_say(resume->display, "%" PRIu64 " of the skipped jobs had failed; %s",
                    resume->failed_count,
                    path ? "--resume-failed repeats such jobs"
                         : "each left a file that ends in .failed, and runs again when its "
                           "results are removed");
    if (resume->unchecked_count > 0)
        display_say(resume->display,
                    "%" PRIu64 " of the jobs kept their results in %s, whatever command made "
                    "them; with --log commands are compared",
                    resume->unchecked_count, resume->options->results);
    if (resume->missing_count > 0)
        display_say(resume->display,
                    "%" PRIu64 " of the files that skipped jobs returned cannot be found, first "
                    "%s; to repeat a job, remove its %s%s",
                    resume->missing_count, resume->missing_one, path ? "line in " : "results",
                    path ? path : "");
    if (has_read_all && unknown > 0 && !resume->options->retries_failed)
        display_say(resume->display,
                    "this run lacks %zu of the jobs in %s: the command or the inputs have changed",
                    unknown, path);
    else if (has_read_all && resume->moved_count > 0)
        display_say(resume->display,
                    "the inputs have changed; %" PRIu64 " of the jobs in %s had another number",
                    resume->moved_count, path);
}

void resume_close(struct resume *resume)
{
    MAP_EACH(struct loan, loan, &resume->loans)
        loans_free(loan);
    for (size_t i = 0; i < resume->failure_count; i++)
        strbuf_fini(&resume->failures[i].command);
    map_fini(&resume->loans);
    map_fini(&resume->old_blocks);
    map_free_values(&resume->log_numbers);
    mem_free(resume->failures);
    joblog_index_fini(&resume->index);
}
