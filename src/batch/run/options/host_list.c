/* SPDX-License-Identifier: BSD-3-Clause */
/* Nothing is refused here: a wrong line keeps its text and its number for the daemon's message. */
#include "run/options/host_list.h"

#include "base/each.h"
#include "base/mem.h"
#include "hostfile/hostfile.h"

#include <stdlib.h>
#include <string.h>

/* An invalid |line| gives a spec without a name. Free it with host_spec_fini(). */
static struct host_spec parse_spec(const char *line)
{
    struct host_spec spec = {0};
    char error[HOSTFILE_ERROR_BYTES];
    host_spec_parse(line, &spec, error, sizeof(error));
    return spec;
}

static struct host_spec spec_of(const struct listed_host *host)
{
    return parse_spec(strbuf_text(host->spec.length > 0 ? &host->spec : &host->line));
}

bool host_list_has_option(const struct listed_host *host, const char *option)
{
    struct host_spec spec = parse_spec(strbuf_text(&host->spec));
    const bool has_option = *host_spec_option(&spec, option) != NULL;
    host_spec_fini(&spec);
    return has_option;
}

bool host_list_is_bare(const struct listed_host *host)
{
    struct host_spec spec = spec_of(host);
    const bool is_bare = !spec.name || host_spec_is_bare(&spec);
    host_spec_fini(&spec);
    return is_bare;
}

bool host_list_is_here(const struct listed_host *host)
{
    return host->kind == LISTED_HERE ||
           (str_equal(strbuf_text(&host->name), "localhost") && host_list_is_bare(host));
}

static bool have_same_key(const struct listed_host *a, const struct listed_host *b)
{
    struct host_spec of_a = spec_of(a), of_b = spec_of(b);
    const bool is_same = !of_a.name || !of_b.name || host_spec_key(&of_a) == host_spec_key(&of_b);
    host_spec_fini(&of_a);
    host_spec_fini(&of_b);
    return is_same;
}

/* This only drops a repeated line; the master decides about different lines. An entry of a journal
 * is bound already, and so stands for its name. */
static bool is_known(const struct host_list *list, const struct listed_host *host)
{
    if (host->kind == LISTED_NAMELESS)
        return false;
    ARRAY_EACH(known, list->hosts, list->count) {
        if (str_equal(known->name.text, host->name.text) &&
            (known->line.length == 0 || have_same_key(known, host)))
            return true;
    }
    return false;
}

static void host_fini(struct listed_host *host)
{
    strbuf_fini(&host->name);
    strbuf_fini(&host->line);
    strbuf_fini(&host->login);
    strbuf_fini(&host->spec);
}

/* Takes over the strings of |host|. */
static void keep_host(struct host_list *list, struct listed_host *host)
{
    if (is_known(list, host)) {
        host_fini(host);
        return;
    }
    need_memory(MEM_GROW(&list->hosts, &list->capacity, list->count + 1) == 0);
    list->hosts[list->count++] = *host;
}

/* This computer with setup= counts as a named host, so that the daemon refuses it. */
static bool is_here(const struct host_spec *spec)
{
    return spec->is_here && !spec->setup;
}

static bool needs_hostfile(const struct host_spec *spec)
{
    return spec->duplicate_allowed || (spec->options && (str_equal(spec->options, "ms") ||
                                                         str_has_prefix(spec->options, "tk")));
}

static void add_host(struct host_list *list, const struct host_spec *spec, const char *written,
                     bool is_of_file)
{
    struct listed_host host = {
        .kind = LISTED_NAMED, .processors = spec->processors, .is_of_file = is_of_file};
    const char *name = spec->name;
    host.slots = spec->slots ? (uint32_t)strtoul(spec->slots, NULL, 10) : spec->processors;
    str_copy(host.load, sizeof(host.load), spec->load ? spec->load : "");
    str_copy(host.memfree, sizeof(host.memfree), spec->memfree ? spec->memfree : "");
    host_spec_format(spec, &host.spec);
    need_memory(!host.spec.failed);
    text_append(&host.line, &host.spec);
    if (is_here(spec) || (!is_of_file && str_equal(host.spec.text, "localhost"))) {
        host.kind = LISTED_HERE;
        name = ":";
    } else if (spec->local_count > 0) {
        host.kind = LISTED_NAMELESS;
        name = written = spec->by_slurm ? "slurm" : "local";
    }
    if (host.kind == LISTED_HERE)
        strbuf_fini(&host.line);
    if (host.kind == LISTED_HERE || (is_of_file && needs_hostfile(spec)))
        strbuf_fini(&host.spec);
    text_addf(&host.name, "%s", name);
    text_addf(&host.login, "%s", written);
    keep_host(list, &host);
}

/* It counts as a host that cannot be added, or the run would go on as if none were named. */
static void add_wrong_line(struct host_list *list, const struct hostfile_cursor *cursor,
                           bool is_of_file)
{
    struct listed_host host = {.kind = LISTED_NAMED, .is_of_file = is_of_file};
    const char *word = cursor->text + strspn(cursor->text, " \t");
    if (is_of_file && strchr("*&", *word))
        return;
    text_add(&host.name, word, strcspn(word, " \t\r\n"));
    text_append(&host.login, &host.name);
    text_add(&host.spec, word, strcspn(word, "\r\n"));
    keep_host(list, &host);
}

static void add_hosts(struct host_list *list, const struct hostfile_cursor *cursor, bool is_of_file)
{
    const char *written = NULL;
    if (*cursor->error)
        add_wrong_line(list, cursor, is_of_file);
    ARRAY_EACH(spec, cursor->line.specs, cursor->line.count) {
        written = words_next(&cursor->line.written, written);
        if (!is_of_file && (!hostfile_starts(spec) || spec->duplicate_allowed))
            add_wrong_line(list, cursor, false);
        else if (hostfile_starts(spec))
            for (uint32_t i = 0; i < MAX_OF(spec->local_count, 1U); i++)
                add_host(list, spec, written, is_of_file);
    }
}

/* The daemon is told of this computer only to give it slots= or gpus=. */
static void format_for_daemon(const struct host_line *line, struct strbuf *text)
{
    const size_t start = text->length;
    const char *written = NULL;
    ARRAY_EACH(spec, line->specs, line->count) {
        written = words_next(&line->written, written);
        if (is_here(spec) && !spec->slots && !spec->gpus)
            continue;
        if (text->length > start)
            text_addf(text, ",");
        else
            text_addf(text, "%s%s", spec->deferred ? "&" : "", spec->duplicate_allowed ? "$" : "");
        host_word_format(spec->is_here ? spec->name : written, text);
    }
    if (text->length > start)
        host_spec_format_options(&line->common, text);
}

/* A line of which no name is left stays as an empty one, so that later lines keep their numbers. */
static void add_daemon_line(struct host_list *list, const struct hostfile_cursor *cursor)
{
    if (cursor->line.is_of_parallel)
        format_for_daemon(&cursor->line, &list->text);
    else
        text_add(&list->text, cursor->text, cursor->length);
    text_add(&list->text, "\n", 1);
    list->line_count++;
    list->is_rewritten |= cursor->line.is_of_parallel;
}

static void take_text(struct host_list *list, const char *text, bool is_file)
{
    struct hostfile_cursor cursor = {.rest = text};
    for (int found; (found = hostfile_next(&cursor)) != 0;) {
        need_memory(found > 0);
        add_hosts(list, &cursor, is_file);
        if (is_file)
            add_daemon_line(list, &cursor);
    }
    hostfile_cursor_fini(&cursor);
}

void host_list_add_list(struct host_list *list, const char *text)
{
    take_text(list, text, false);
}

/* A line with * keeps the defaults of one file from the next. */
void host_list_add_file(struct host_list *list, const char *name, const char *text)
{
    if (list->origins.length > 0) {
        text_addf(&list->text, "*\n");
        list->line_count++;
        list->is_rewritten = true;
    }
    text_addf(&list->origins, "%s%c%zu%c", name, 0, list->line_count + 1, 0);
    take_text(list, text, true);
}

/* The name of the line becomes ip=, so that ssh still goes there. */
static void relabel_spec(struct listed_host *host, const char *name, const char *line)
{
    struct host_spec spec = parse_spec(strbuf_text(&host->spec)), way = parse_spec(line);
    if (spec.name && way.name && host_spec_is_bare(&spec)) {
        need_memory(host_spec_inherit(&spec, &way) == 0);
        mem_free(spec.name);
        spec.name = way.name;
        way.name = NULL;
    }
    if (spec.name && !str_equal(spec.name, name)) {
        if (spec.address)
            mem_free(spec.name);
        else
            spec.address = spec.name;
        spec.name = mem_strdup(name);
        need_memory(spec.name != NULL);
    }
    if (spec.name) {
        text_cut(&host->spec, 0);
        host_spec_format(&spec, &host->spec);
        need_memory(!host->spec.failed);
    }
    host_spec_fini(&spec);
    host_spec_fini(&way);
}

bool host_list_bind(const struct host_list *list, size_t index, const char *name, const char *line)
{
    struct listed_host *host = &list->hosts[index];
    const bool is_renamed = !str_equal(strbuf_text(&host->name), name);
    if (!is_renamed && (!*line || str_equal(line, name) || !host_list_is_bare(host)))
        return false;
    if (str_equal(name, ":")) {
        host->kind = LISTED_HERE;
        strbuf_fini(&host->spec);
    } else {
        relabel_spec(host, name, line);
    }
    if (is_renamed) {
        text_cut(&host->name, 0);
        text_addf(&host->name, "%s", name);
    }
    return true;
}

void host_list_take_binding(const struct host_list *list, uint64_t index, struct rd body)
{
    struct strbuf words = {0};
    text_add_rest(&words, body);
    if (index < list->count && words_count(&words) == 2)
        host_list_bind(list, (size_t)index, words_at(&words, 0), words_at(&words, 1));
    strbuf_fini(&words);
}

bool host_list_can_return(const struct listed_host *host)
{
    return host->kind == LISTED_NAMED && host->spec.length > 0;
}

const char *host_list_origin(const struct host_list *list, size_t *line)
{
    const char *origin = "";
    size_t start = 1;
    for (const char *name = NULL; (name = words_next(&list->origins, name));) {
        const char *number = words_next(&list->origins, name);
        if (strtoul(number, NULL, 10) <= *line) {
            origin = name;
            start = strtoul(number, NULL, 10);
        }
        name = number;
    }
    *line -= start - 1;
    return origin;
}

void host_list_fini(struct host_list *list)
{
    ARRAY_EACH(host, list->hosts, list->count)
        host_fini(host);
    mem_free(list->hosts);
    strbuf_fini(&list->text);
    strbuf_fini(&list->origins);
    strbuf_fini(&list->warning);
}
