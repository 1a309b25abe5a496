/* SPDX-License-Identifier: BSD-3-Clause */
/* Writes and reads the first record of a journal. */
#include "runs/journal/spec.h"

#include "base/each.h"
#include "base/mem.h"
#include "base/names.h"
#include "durable/journal.h"
#include "durable/locator.h"
#include "run/plan/apart.h"

#include <string.h>

/* dev/journal.md has these in this order. New ones go behind all that is stored now. */
#define SPEC_TEXTS(options, plan)                                                                  \
    {&(options)->template.words, &(options)->template.names,                                       \
     &(options)->template.mark,  &(plan)->folders,                                                 \
     &(plan)->program,           &(plan)->basefiles,                                               \
     &(plan)->variables.here,    &(plan)->variables.elsewhere,                                     \
     &(plan)->variables.named}
#define SPEC_FLAGS(options)                                                                        \
    {&(options)->template.is_shell,    &(options)->template.hides_braces,                          \
     &(options)->template.keeps_words, &(options)->template.repeats,                               \
     &(options)->template.has_plus,    &(options)->no_local}

static void put_text(struct wr *out, const struct strbuf *text)
{
    journal_put_text(out, text->text, text->length);
}

static void read_text(struct rd *in, struct strbuf *text)
{
    const struct rd found = journal_read_text(in);

    text_cut(text, 0);
    if (rd_left(&found) > 0)
        text_add_rest(text, found);
}

void spec_put(struct wr *body, char *const *argv, const struct plan *plan)
{
    const struct strbuf *texts[] = SPEC_TEXTS(plan->options, plan);
    const bool *flags[] = SPEC_FLAGS(plan->options);
    struct strbuf words = {0};
    for (; *argv; argv++)
        words_add(&words, *argv);
    put_text(body, &words);
    strbuf_fini(&words);
    for (size_t i = 0; i < ARRAY_LEN(texts); i++)
        put_text(body, texts[i]);
    for (size_t i = 0; i < ARRAY_LEN(flags); i++)
        wr_u8(body, *flags[i]);
    journal_put_string(body, plan->program_path);
    wr_u64(body, plan->computer);
    wr_u64(body, plan->folder);
    wr_u32(body, plan->umask);
    allowance_format(&plan->allowance, &words);
    put_text(body, &words);
    put_text(body, &plan->named_code);
    wr_u8(body, plan->is_nested);
    journal_put_string(body, plan->folder_mark);
    wr_u8(body, true);  /* this release packs the folder */
    wr_u8(body, false); /* unused */
    put_text(body, &plan->read_only.names);
    wr_u64(body, plan->basefile_bytes);
    journal_put_string(body, plan->home_mark);
    journal_put_string(body, plan->folder_proof);
    journal_put_string(body, plan->home_proof);
    strbuf_fini(&words);
}

/* The journals of older releases have none. */
static void read_allowance(struct rd *in, struct allowance *allowance)
{
    struct strbuf text = {0};
    if (rd_left(in) > 0)
        read_text(in, &text);
    allowance_parse(allowance, strbuf_text(&text));
    strbuf_fini(&text);
}

int spec_read(const struct strbuf *body, struct spec *spec, struct strbuf *error)
{
    struct rd in = text_reader(body);
    struct options *options = &spec->options;
    struct plan *plan = &spec->plan;
    struct strbuf *texts[] = SPEC_TEXTS(options, plan), problem = {0};
    bool *flags[] = SPEC_FLAGS(options);
    *spec = (struct spec){.plan.options = options};
    read_text(&in, &spec->words);
    spec->argv = words_array(&spec->words);
    if (options_parse(options, spec->argv, &problem) < 0)
        text_fail(error,
                  "this PVM cannot read the run's command line (%s); use the release that "
                  "has started it",
                  problem.text);
    strbuf_fini(&problem);
    strbuf_fini(&options->hosts);
    strbuf_fini(&options->daemon_words);
    for (size_t i = 0; i < ARRAY_LEN(texts); i++)
        read_text(&in, texts[i]);
    for (size_t i = 0; i < ARRAY_LEN(flags); i++)
        *flags[i] = rd_u8(&in);
    journal_read_string(&in, plan->program_path, sizeof(plan->program_path));
    plan->computer = rd_u64(&in);
    plan->folder = rd_u64(&in);
    plan->umask = rd_u32(&in);
    read_allowance(&in, &plan->allowance);
    if (rd_left(&in) > 0)
        read_text(&in, &plan->named_code);
    plan->is_nested = rd_left(&in) > 0 && rd_u8(&in);
    if (rd_left(&in) > 0)
        journal_read_string(&in, plan->folder_mark, sizeof(plan->folder_mark));
    plan->is_of_older_release = rd_left(&in) == 0 || !rd_u8(&in);
    if (rd_left(&in) > 0)
        rd_u8(&in);
    if (rd_left(&in) > 0) {
        read_only_take(&plan->read_only, journal_read_text(&in));
        plan->basefile_bytes = rd_u64(&in);
    }
    if (rd_left(&in) > 0)
        journal_read_string(&in, plan->home_mark, sizeof(plan->home_mark));
    if (rd_left(&in) > 0) {
        journal_read_string(&in, plan->folder_proof, sizeof(plan->folder_proof));
        journal_read_string(&in, plan->home_proof, sizeof(plan->home_proof));
    }
    if (rd_ok(&in) && error->length == 0)
        apart_find(plan->options, plan->folders.text, &plan->basefiles, &plan->apart);
    if (!rd_ok(&in) || *strbuf_text(&plan->folders) != '/')
        text_fail(error, "the journal lacks its beginning; remove the run, and start it again");
    return text_status(error);
}

void spec_fini(struct spec *spec)
{
    plan_fini(&spec->plan);
    options_fini(&spec->options);
    mem_free((void *)spec->argv);
    strbuf_fini(&spec->words);
    *spec = (struct spec){0};
}

struct limits spec_limits(const struct options *options, const struct strbuf *orders)
{
    struct limits limits = options->limits;
    struct strbuf ignored = {0};
    WORDS_EACH(words, orders)
        limits_change(&limits, options, words, &ignored);
    strbuf_fini(&ignored);
    return limits;
}

bool spec_names_files(const struct options *options)
{
    return options->results || options->log || options->workdir || options->copies_program ||
           options->copies_folder ||
           options->returns.length + options->transfers.length + options->basefiles.length > 0;
}

bool spec_makes_files(const struct options *options, const struct catalog *catalog)
{
    return spec_names_files(options) || catalog->file_bytes > 0;
}

void spec_list_common_files(const struct plan *plan, struct strbuf *files)
{
    plan_list_program(plan, files);
    text_append(files, &plan->basefiles);
}

static bool is_stream(const char *path)
{
    return path && (str_has_prefix(path, "/dev/") ||
                    is_one_of(path, NAMES("-", "-.csv", "-.tsv", "-.json")));
}

const char *spec_problem(const struct options *options)
{
    if (options_have_blocks(options))
        return "the blocks of --pipe and --pipepart need this computer until the end; cut the "
               "input with split(1), and send the parts with --transfer";
    if (options->copies)
        return "the copies of -n cannot start again one by one; `pvm spawn` starts programs that "
               "continue without the terminal";
    if (options->watches)
        return "it has no terminal for --watch; `pvm runs NAME follow` prints its lines";
    if (options->is_nonall)
        return "a job of --nonall belongs to one host; run it without --detach";
    if (options->resumes)
        return "a detached run has a journal in place of --resume; `pvm runs NAME resume` resumes "
               "it, and `pvm runs NAME retry` repeats its failed jobs";
    if (options->log && *options->log == '+')
        return "each fetch writes the whole log, so it cannot append; leave out the + of --log";
    if (is_stream(options->log) || is_stream(options->results))
        return "nobody would read --log or --results there; name a file";
    if (options->daemon_words.length > 0)
        return "a resumed run would lack --slurm and other options of the daemon; start the "
               "virtual machine with them first, as in `pvm --slurm 8`, or write -S 'local "
               "slurm=8'";
    return NULL;
}

void spec_put_hosts(struct strbuf *hosts, const struct host_list *host_list)
{
    struct wr out = {0};
    ARRAY_EACH(host, host_list->hosts, host_list->count) {
        wr_u8(&out, (uint8_t)host->kind);
        wr_u32(&out, host->processors);
        put_text(&out, &host->name);
        put_text(&out, &host->login);
        put_text(&out, &host->spec);
    }
    text_add_rest(hosts, written_reader(&out));
    wr_fini(&out);
}

void spec_read_hosts(const struct strbuf *hosts, bool wants_all, struct options *options)
{
    struct host_list *host_list = &options->host_list;
    for (struct rd in = text_reader(hosts); rd_left(&in) > 0;) {
        const uint8_t kind = rd_u8(&in);
        struct listed_host host = {.kind = MIN_OF(kind, LISTED_NAMED), .processors = rd_u32(&in)};
        const struct rd name = journal_read_text(&in), login = journal_read_text(&in);
        const struct rd spec = journal_read_text(&in);
        char word[LOCATOR_HOST_BYTES];

        string_of_rest(word, sizeof(word), name);
        if (host.kind == LISTED_NAMED ? words_have(&options->hosts, word) : !wants_all)
            continue;
        text_add_rest(&host.name, name);
        text_add_rest(&host.login, login);
        text_add_rest(&host.spec, spec);
        need_memory(MEM_GROW(&host_list->hosts, &host_list->capacity, host_list->count + 1) == 0);
        host.is_of_file = host.spec.length == 0; /* nothing can bring it */
        host_list->hosts[host_list->count++] = host;
        words_add(&options->hosts, host.name.text);
    }
}
