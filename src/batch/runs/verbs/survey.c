/* SPDX-License-Identifier: BSD-3-Clause */
/* Visits computers, and sends each REQUEST_LIST, and for `pvm clean` then REQUEST_SWEEP. */
#include "runs/verbs/survey.h"

#include "base/copies.h"
#include "base/mem.h"
#include "run/options/hostfiles.h"
#include "runs/clean/sweep.h"
#include "runs/journal/known_runs.h"
#include "runs/journal/registry.h"
#include "runs/journal/spec.h"
#include "runs/query/query_server.h"
#include "runs/query/remote_query.h"
#include "runs/query/run_client.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

struct survey {
    const char *command; /* for messages */
    struct options options;
    struct run_client client;
    struct map runs;         /* runs/journal/known_runs.h */
    struct map *by_endpoint; /* the same of each computer alone */
    struct strbuf reached;   /* word list: the hosts that have answered */
    struct strbuf error;
    bool has_failed;
};

static void print_problem(struct survey *survey, const char *host, const char *problem)
{
    fprintf(stderr, "%s: %s%s%s\n", survey->command, host, *host ? ": " : "", problem);
    survey->has_failed = true;
}

/* ---- hosts ---- */

/* A word of -H that is no file and does not look like one is taken for names. */
static void take_hosts(struct options *options, const char *option, const char *word)
{
    if (str_equal(option, "-H") && (access(word, F_OK) == 0 || strchr(word, '/') ||
                                    strstr(word, ".txt") || str_equal(word, "-")))
        words_add(&options->hostfiles, word);
    else
        words_add(&options->hosts, word);
}

/* Too few endpoints alone are no failure, since the list may have this computer under any name. A
 * host that has really failed also leaves a note. */
static void visit_hosts(struct survey *survey, bool cleans)
{
    const struct host_list *list = &survey->options.host_list;
    const struct locator any = {.id = 1, .name = "any"};
    const struct remote_visit plan = {.locator = &any,
                                      .options = &survey->options,
                                      .machine = cleans ? COPY_CLEANING_MACHINE
                                                        : REMOTE_QUERY_MACHINE,
                                      .speaker = survey->command};
    size_t count = 0;
    for (size_t i = 0; i < list->count; i++)
        if (list->hosts[i].kind == LISTED_NAMED)
            count++;
    run_client_visit(&survey->client, &plan, &survey->error);
    survey->has_failed |= survey->client.count <= count && survey->client.far.note_count > 0;
}

static bool ask_endpoint(struct survey *survey, size_t endpoint, const struct strbuf *request,
                         struct rd *body)
{
    const char *host = survey->client.endpoints[endpoint].host;
    struct record answer;
    if (!run_client_exchange(&survey->client, endpoint, request, &answer, &survey->error) ||
        !request_is(&answer, ANSWER_DONE)) {
        print_problem(survey, host, "pvm-run has ended without an answer; repeat the command");
        return false;
    }
    *body = answer.body;
    return true;
}

static void gather_runs(struct survey *survey)
{
    struct strbuf request = {0};
    struct rd body;
    request_put(&request, REQUEST_LIST, 0, NULL, 0);
    survey->by_endpoint = allocate(survey->client.count + 1, sizeof(*survey->by_endpoint));
    for (size_t i = 0; i < survey->client.count; i++) {
        if (!ask_endpoint(survey, i, &request, &body))
            continue;
        known_runs_read(body, &survey->runs);
        known_runs_read(body, &survey->by_endpoint[i]);
        words_add(&survey->reached, survey->client.endpoints[i].host);
    }
    strbuf_fini(&request);
}

/* ---- pvm runs ---- */

static void list_logins(const struct survey *survey, uint64_t id, struct strbuf *logins)
{
    const struct host_list *list = &survey->options.host_list;
    for (size_t endpoint = 1; endpoint < survey->client.count; endpoint++)
        for (size_t i = 0; i < list->count && map_get(&survey->by_endpoint[endpoint], id); i++)
            if (str_equal(list->hosts[i].name.text, survey->client.endpoints[endpoint].host))
                spec_put_hosts(logins, &(struct host_list){.hosts = &list->hosts[i], .count = 1});
}

static void note_runs(struct survey *survey)
{
    MAP_EACH(const struct found, run, &survey->runs) {
        struct strbuf logins = {0};
        list_logins(survey, run->locator.id, &logins);
        if (logins.length > 0 && registry_make_folder(&run->locator, &survey->error) == 0) {
            registry_save(&run->locator);
            registry_save_logins(&run->locator, &logins);
        }
        strbuf_fini(&logins);
    }
}

/* ---- pvm clean ---- */

/* A host that was not asked may have more of the run, and only the cards lead there. The
 * computer that has started it is never visited. */
static void note_absent_holders(const struct survey *survey, struct found *run)
{
    for (size_t i = 0; i < ARRAY_LEN(run->locator.holders); i++) {
        const char *host = run->locator.holders[i];
        if (*host && locator_burden(&run->locator, host) == 0 && !words_have(&run->sources, host) &&
            !words_have(&survey->reached, host))
            text_fail(&run->remark, "is on %s too; name its hosts, or `pvm runs %s remove`", host,
                      run->locator.name);
    }
}

static const char *login_of(const struct survey *survey, const char *host)
{
    const struct host_list *list = &survey->options.host_list;
    for (size_t i = 0; i < list->count; i++)
        if (str_equal(strbuf_text(&list->hosts[i].name), host))
            return strbuf_text(&list->hosts[i].login);
    return host;
}

static void print_report(const struct survey *survey, const char *host, struct rd body)
{
    struct strbuf report = {0};
    size_t count = 0;
    text_add_rest(&report, body);
    WORDS_EACH(word, &report) {
        if (count++ % SWEEP_WORDS == 0)
            printf("%s%c%s%c", host, 0, login_of(survey, host), 0);
        printf("%s%c", word, 0);
    }
    strbuf_fini(&report);
}

static void clean_host(struct survey *survey, size_t endpoint, uint64_t flags)
{
    struct strbuf request = {0};
    struct rd body;
    known_runs_put(&request, REQUEST_SWEEP, flags | (endpoint == 0 ? SWEEP_HERE : 0),
                   &survey->runs);
    if (ask_endpoint(survey, endpoint, &request, &body))
        print_report(survey, survey->client.endpoints[endpoint].host, body);
    strbuf_fini(&request);
}

/* Cleans one host after the other, because hosts may share a home. This computer is endpoint 0, and
 * comes last. */
static void clean_hosts(struct survey *survey, uint64_t flags)
{
    MAP_EACH(struct found, run, &survey->runs)
        note_absent_holders(survey, run);
    for (size_t i = 1; i <= survey->client.count; i++) {
        const size_t endpoint = i % survey->client.count;
        if (words_have(&survey->reached, survey->client.endpoints[endpoint].host))
            clean_host(survey, endpoint, flags);
    }
}

int survey_main(char **argv)
{
    const bool cleans = str_has_prefix(*argv, SURVEY_CLEAN);
    struct hostfiles files = {0};
    struct survey survey = {.command = cleans ? "pvm clean" : "pvm runs", .client.name = ""};
    struct options *options = &survey.options;
    for (char **pair = argv + 1; pair[0] && pair[1]; pair += 2)
        take_hosts(options, pair[0], pair[1]);
    options->hostfile = hostfiles_open(&files, &options->hostfiles, &options->hosts,
                                       &options->host_list, &survey.error);
    if (survey.error.length == 0)
        visit_hosts(&survey, cleans);
    hostfiles_close(&files);
    gather_runs(&survey);
    if (cleans)
        clean_hosts(&survey, strtoull(*argv + strlen(SURVEY_CLEAN), NULL, 10));
    else
        note_runs(&survey);
    if (survey.error.length > 0)
        print_problem(&survey, "", survey.error.text);
    for (size_t i = 0; i < survey.client.count; i++)
        known_runs_fini(&survey.by_endpoint[i]);
    mem_free(survey.by_endpoint);
    run_client_close(&survey.client);
    known_runs_fini(&survey.runs);
    options_fini(&survey.options);
    strbuf_fini(&survey.reached);
    strbuf_fini(&survey.error);
    return survey.has_failed;
}
