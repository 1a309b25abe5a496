/* SPDX-License-Identifier: BSD-3-Clause */
/* Reads the topic "line". */
#include "run/protocol/host_meaning.h"

#include "base/facts.h"
#include "publish/host_table.h"
#include "run/protocol/ask.h"

#include <pvm3.h>
#include <string.h>

#pragma weak pvm_inquire /* the console also starts with the original's library */

static int find_tid(const char *name)
{
    const int tid = host_table_tid(name);
    return tid > 0 ? tid : 0;
}

static void ask_by_name(const struct listed_host *host, struct host_meaning *meaning)
{
    struct strbuf coming = {0}, word = {0};
    meaning->is_by_name = true;
    meaning->tid = find_tid(meaning->name);
    text_addf(&word, " %s ", meaning->name);
    if (!meaning->tid && pvm_inquire && machine_ask("absent", false, "adding", &coming))
        meaning->is_adding = strstr(coming.text, word.text) != NULL;
    if (!meaning->tid && host_list_is_here(host))
        meaning->tid = pvm_tidtohost(pvm_mytid());
    strbuf_fini(&coming);
    strbuf_fini(&word);
}

static int inquire_line(const struct strbuf *line, char **report)
{
    struct strbuf topic = {0};
    text_addf(&topic, "line %s", strbuf_text(line));
    const int reports_errors = pvm_setopt(PvmAutoErr, 0);
    const int status = pvm_inquire ? pvm_inquire(topic.text, 0, 0, report) : PvmNotFound;
    pvm_setopt(PvmAutoErr, reports_errors);
    strbuf_fini(&topic);
    return status;
}

void host_meaning_ask(const struct host_list *list, size_t index, struct host_meaning *meaning)
{
    const struct listed_host *host = &list->hosts[index];
    const struct strbuf *line = host->is_of_file ? &host->line : &host->spec;
    char *report = NULL;
    bool is_known = false;
    *meaning = (struct host_meaning){0};
    str_copy(meaning->name, sizeof(meaning->name), strbuf_text(&host->name));

    const int status = inquire_line(line, &report);
    if (status == PvmNotFound || line->length == 0) {
        ask_by_name(host, meaning);
        return;
    }
    FACTS_EACH(facts, status < 0 ? NULL : report) {
        is_known = *facts_text(&facts, "host", "") != '\0';
        if (is_known)
            str_copy(meaning->name, sizeof(meaning->name), facts_text(&facts, "host", ""));
        str_copy(meaning->line, sizeof(meaning->line), facts_text(&facts, "line", ""));
        meaning->tid = facts_tid(&facts, "tid");
        meaning->is_adding = facts_number(&facts, "adding", 0) > 0;
        meaning->is_sure = facts_number(&facts, "sure", 0) > 0;
    }
    /* A line that the master has not taken must not select the host that has its name. */
    if (!is_known && !host_list_is_bare(host) && find_tid(meaning->name))
        str_format(meaning->name, sizeof(meaning->name), "%.200s+line%zu", host->name.text,
                   index + 1);
}

bool host_meaning_is_renamed(const struct host_list *list, size_t index,
                             char name[HOST_NAME_BYTES_MAX + 1])
{
    const struct listed_host *host = &list->hosts[index];
    char *report = NULL;
    *name = '\0';
    if (host_list_is_bare(host) ||
        inquire_line(host->spec.length > 0 ? &host->spec : &host->line, &report) < 0)
        return false;
    FACTS_EACH(facts, report)
        str_copy(name, HOST_NAME_BYTES_MAX + 1, facts_text(&facts, "host", ""));
    return *name && !str_equal(name, strbuf_text(&host->name));
}

bool host_meaning_bind(const struct host_list *list, size_t index,
                       const struct host_meaning *meaning)
{
    const struct listed_host *host = &list->hosts[index];
    const bool is_renamed = !str_equal(meaning->name, strbuf_text(&host->name));
    if (host_list_is_here(host) && meaning->tid && (is_renamed || meaning->is_by_name))
        return host_list_bind(list, index, ":", "");
    if (is_renamed && meaning->tid == pvm_tidtohost(pvm_mytid()))
        return host_list_bind(list, index, ":", "");
    return host_list_bind(list, index, meaning->name, meaning->line);
}

void host_meaning_list_present(struct host_list *list, const char *name)
{
    struct host_list exact = {0};
    struct host_meaning meaning;
    char word[HOST_NAME_BYTES_MAX + 2];
    const size_t index = list->count;
    host_list_add_list(list, name);
    if (list->count == index || list->hosts[index].kind != LISTED_NAMED)
        return;
    str_format(word, sizeof(word), "%s%s", name, strchr(name, '+') ? "" : "+");
    host_list_add_list(&exact, word);
    host_meaning_ask(&exact, 0, &meaning);
    host_list_bind(list, index, name, meaning.line);
    host_list_fini(&exact);
}

void host_meaning_bind_all(const struct host_list *list)
{
    for (size_t i = 0; i < list->count; i++) {
        struct host_meaning meaning;
        if (list->hosts[i].kind != LISTED_NAMED)
            continue;
        host_meaning_ask(list, i, &meaning);
        host_meaning_bind(list, i, &meaning);
    }
}
