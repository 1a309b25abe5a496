/* SPDX-License-Identifier: BSD-3-Clause */
/* All that pvm run parses: options, templates, lines, columns, blocks, hosts, the job log and
 * records. */
#include "base/mem.h"
#include "run/input/cutter.h"
#include "run/mirror/upload.h"
#include "run/output/joblog.h"
#include "run/output/joblog_index.h"
#include "run/options/options.h"
#include "run/input/table.h"
#include "run/util/termseq.h"
#include "run/verdict/facts.h"
#include "run/verdict/judge.h"
#include "run/verdict/packages.h"

#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static struct strbuf lines_of(const uint8_t *data, size_t size, size_t piece_bytes)
{
    struct lines lines = {0};
    struct strbuf list = {0};
    const char *line, *problem = NULL;
    for (size_t at = 0; at < size && !problem; at += piece_bytes) {
        lines_add(&lines, data + at, MIN_OF(piece_bytes, size - at));
        lines.has_ended = at + piece_bytes >= size;
        while ((line = lines_next(&lines, &problem)))
            words_add(&list, line);
    }
    strbuf_fini(&lines.buffer);
    return list;
}

static void try_template(const struct template *template, const char *line)
{
    struct binding binding = {0};
    struct columns columns;
    struct strbuf text = {0};
    columns_init(&columns, ",", true);
    columns_split(&columns, line, &binding.values);
    template_show(template, &binding, &text);
    CHECK(!strpbrk(text.text, "\t\r\n"));
    template_arguments(template, &binding, &text);
    strbuf_fini(&text);
    strbuf_fini(&binding.values);
}

static void try_separator(const char *text)
{
    struct separator separator = {0};
    separator_translate(&separator, text);
    CHECK(separator.refused.length <= strlen(text));
    CHECK(!*text || separator.refused.text || separator.pattern.length > 0);
    strbuf_fini(&separator.pattern);
}

static void try_log_line(const char *word)
{
    struct joblog_line line;
    struct strbuf text = {0};
    text_addf(&text, "%s\n", word);
    if (joblog_parse(text.text, text.length, &line))
        joblog_index_key(line.command);
    strbuf_fini(&text);
}

/* The first bytes choose the rules. No byte is lost, and no block is empty. */
static void try_cutter(const uint8_t *data, size_t size)
{
    struct cutter_rules rules = {.block_bytes = 1U + data[0] % 16, .is_csv = data[0] >= 224};
    struct cutter cutter;
    struct piece piece;
    size_t given = 0, block_at = 0;
    rules.records = data[size / 2] % 3;
    rules.lines = data[size - 1] % 3;
    text_add(&rules.end, data, MIN_OF(size, data[0] / 16U % 3));
    text_add(&rules.start, data + size - 1, size % 2);
    cutter_init(&cutter, &rules);
    for (size_t at = 0; at < size; at += 5) {
        cutter_add(&cutter, data + at, MIN_OF(5, size - at));
        cutter.has_ended = at + 5 >= size;
        while (cutter_next(&cutter, &piece)) {
            CHECK(memcmp(piece.bytes, data + given, piece.length) == 0);
            given += piece.length;
            CHECK(given > block_at);
            block_at = piece.ends_block ? given : block_at;
        }
    }
    CHECK(block_at == size);
    cutter_fini(&cutter);
    strbuf_fini(&rules.end);
    strbuf_fini(&rules.start);
}

static void try_words(const struct strbuf *words)
{
    struct options options;
    struct strbuf error = {0};
    const char *last = "";
    char **argv = words_array(words);
    const bool has_failed = options_parse(&options, argv, &error) < 0;
    CHECK(has_failed == (error.length > 0));
    WORDS_EACH(word, words)
        try_log_line(last = word);
    try_template(&options.template, last);
    options_fini(&options);
    strbuf_fini(&error);
    mem_free(argv);
}

static void try_hosts(const uint8_t *data, size_t size)
{
    struct host_list host_list = {0};
    struct strbuf text = {0};
    struct termseq sequence;
    text_add(&text, data, size);
    termseq_parse(text.text, &sequence);
    host_list_add_list(&host_list, text.text);
    host_list_add_file(&host_list, "file", text.text);
    size_t line = host_list.line_count + 1;
    CHECK(str_equal(host_list_origin(&host_list, &line), "file"));
    host_list_fini(&host_list);
    strbuf_fini(&text);
}

/* A worker keeps its setup until it exits, so the product has no such function. */
static void setup_fini(struct setup *setup)
{
    struct strbuf *texts[] = {&setup->template.words, &setup->template.names, &setup->template.mark,
                              &setup->program, &setup->variables, &setup->named_variables,
                              &setup->returns, &setup->workdir, &setup->term_seq};
    for (size_t i = 0; i < ARRAY_LEN(texts); i++)
        strbuf_fini(texts[i]);
}

/* The |body| comes from a host, and any key in it is that of the inventory. */
static void try_upload(struct rd body)
{
    struct mirror_upload upload = {0};
    struct strbuf inventory = {0}, batch = {0}, error = {0};
    text_add(&inventory, "\0", 2);
    text_add_rest(&inventory, body);
    mirror_upload_begin(&upload, &inventory, &batch);
    upload.inventory_key = mirror_message_read(body).key;
    mirror_upload_take(&upload, &(struct record){RECORD_MIRROR, upload.offer, body}, &batch, NULL,
                       &error);
    mirror_upload_fill(&upload, &batch, &error);
    mirror_upload_end(&upload);
    strbuf_fini(&inventory);
    strbuf_fini(&batch);
    strbuf_fini(&error);
}

static void try_body(struct rd body)
{
    struct hello hello;
    struct setup setup = {0};
    struct result result = {0};
    struct file_note note = {0};
    try_upload(body);
    hello_read(body, &hello);
    delivery_read(body, &(struct delivery){0});
    file_note_read(body, &note);
    strbuf_fini(&note.name);
    strbuf_fini(&note.linked);
    result_read(body, &result);
    if (setup_read(body, &setup) && (setup.template.is_shell || setup.template.words.length > 0))
        try_template(&setup.template, "a,b");
    setup_fini(&setup);
    strbuf_fini(&result.reason);
}

/* A judge away from home looks at no file. */
static void try_evidence(struct rd bytes)
{
    const struct brief brief = {.directory = {.text = (char *)"/", .length = 1}};
    struct strbuf written = {0};
    struct findings findings = {0};
    judge_close(judge_open_away(bytes, false));
    brief_write(&brief, &written);
    struct judge *judge = judge_open_away(text_reader(&written), false);
    judge_evidence(judge, "north", bytes, &findings);
    judge_close(judge);
    findings_fini(&findings);
    strbuf_fini(&written);
}

static void try_imports(const char *text)
{
    struct map modules = {0};
    packages_scan_imports(text, &modules);
    map_free_values(&modules);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    if (size == 0)
        return 0;
    struct strbuf whole = lines_of(data, size, size), pieces = lines_of(data, size, 3);
    struct rd batch = rd_init(data, size);
    struct record record;
    CHECK(whole.length == pieces.length &&
          memcmp(strbuf_text(&whole), strbuf_text(&pieces), whole.length) == 0);
    try_words(&whole);
    try_separator(strbuf_text(&whole));
    try_cutter(data, size);
    try_hosts(data, size);
    try_body(batch);
    try_evidence(batch);
    try_imports(strbuf_text(&whole));
    while (record_next(&batch, &record))
        try_body(record.body);
    strbuf_fini(&whole);
    strbuf_fini(&pieces);
    return 0;
}
