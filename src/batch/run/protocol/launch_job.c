/* SPDX-License-Identifier: BSD-3-Clause */
/* The two options that are added here are in the console's launch_options.def. */
#include "run/protocol/launch_job.h"

#include "base/each.h"
#include "base/facts.h"
#include "base/program.h"
#include "base/ranks.h"
#include "libpvm/private.h"
#include "os/rank_files.h"
#include "pool/demand.h"
#include "pool/slurm_retry.h"
#include "publish/host_table.h"
#include "run/util/file.h"
#include "system/self.h"
#include "wire/demand.h"

#include <poll.h>
#include <stdlib.h>

enum { TEST_PAUSE_MS = 100 };

const char *launch_first_host(const struct locator *locator, const struct host_list *hosts,
                              const struct first_host *noted)
{
    if (*noted->name)
        return noted->name;
    ARRAY_EACH(host, hosts->hosts, hosts->count)
        if (host->kind == LISTED_NAMED && locator_burden(locator, host->name.text) == 0)
            return host->name.text;
    return locator->origin;
}

void launch_add_variable(const struct locator *locator, const char *text, struct strbuf *list)
{
    text_addf(list, LAUNCH_VARIABLE "=--detached-from=%s\n%s%c", locator->origin, text, 0);
}

void launch_add_words(const struct launch_description *description, bool is_in_copy,
                      struct strbuf *words)
{
    char self[PATH_BYTES] = "";
    self_program(self, sizeof(self));
    text_addf(words, "%.*spvm%c", (int)(program_last_name(self) - self), self, 0);
    if (description->has_ranks)
        words_add(words, "mpirun");
    if (is_in_copy)
        words_add(words, "--detached-copy");
    text_append(words, &description->options);
}

/* ---- the program ---- */

/* Writes the directory of the MPI libraries, if PVM's libraries are at |place| from |file|. */
static bool find_mpi_from(const char *file, const char *place, char directory[PATH_BYTES])
{
    char path[PATH_BYTES];
    return file && realpath(path_format(path, "%.*s%s/" RANKS_LIBRARIES,
                                        (int)(program_last_name(file) - file), file, place),
                            directory);
}

int launch_list_files(const struct launch_description *description, struct program *program,
                      struct arena *arena, const char *path, struct program_search search)
{
    char self[PATH_BYTES] = "", directory[PATH_BYTES];
    struct loader_report report;
    bool uses_mpi;
    if (!description->has_ranks || !self_program(self, sizeof(self)) ||
        !(find_mpi_from(self, "../lib", directory) ||
          find_mpi_from(self_library(pvm_version()), ".", directory)))
        return program_files_list(program, arena, path, &search);
    search.report = &report;
    return rank_files_list(directory, program, arena, path, &search, &uses_mpi);
}

/* ---- the test of the hosts ---- */

static bool ask_host(int host, const char *topic, struct facts *facts)
{
    char *answer;
    return pvm_inquire((char *)topic, host, 0, &answer) >= 0 &&
           facts_next(facts, &(const char *){answer});
}

/* Asks whether Slurm would accept |tasks| tasks, without submitting a job. With 0 |jobs| it ends
 * the test. */
static bool state_test(int host, uint32_t jobs, unsigned long tasks, struct facts *facts)
{
    const struct demand_size size = {
        .jobs = jobs, .most = 1, .cpus = 1, .is_shared = true, .test_tasks = (uint32_t)tasks};
    char words[DEMAND_WORDS_BYTES], topic[2 * DEMAND_WORDS_BYTES];
    str_format(topic, sizeof(topic), DEMAND_TOPIC "%d %s", pvm_mytid(),
               demand_size_write(&size, words));
    return ask_host(host, topic, facts);
}

static void test_cluster(const char *name, unsigned long tasks, struct channel *channel,
                         struct strbuf *error)
{
    const int host = host_table_tid(name);
    struct facts facts = {0};
    const bool is_cluster = host > 0 && ask_host(host, "host", &facts) &&
                            str_equal(facts_text(&facts, "policy", ""), "parts");
    for (bool is_told = false; is_cluster && state_test(host, 1, tasks, &facts);) {
        const char *queue = facts_text(&facts, "queue", "");
        const char *refusal = facts_text(&facts, "refusal", NULL);
        const int retry = (int)facts_number(&facts, "retry", SLURM_RETRY_NONE);
        if (retry && !is_told)
            channel_say(channel, RECORD_NOTE, "waiting for %s: %s", name, queue);
        channel_flush(channel);
        is_told |= retry != SLURM_RETRY_NONE;
        if (refusal)
            text_fail(error, "%s gives no compute nodes: %s", name, refusal);
        if (refusal || facts_number(&facts, "places", 0) > 0 ||
            (*queue && retry != SLURM_RETRY_LIMITED))
            break;
        poll(NULL, 0, TEST_PAUSE_MS);
    }
    if (is_cluster)
        state_test(host, 0, tasks, &facts);
    facts_fini(&facts);
}

/* The job's console checks this too, but a host without the library may lack that check. */
static void test_library(const char *name, struct strbuf *error)
{
    const int host = host_table_tid(name);
    struct facts facts = {0};
    if (host > 0 && ask_host(host, "host", &facts) && facts_number(&facts, "mpi", 0) <= 0)
        text_fail(error,
                  "the PVM on %s is older, or was built without its MPI library; update it, and "
                  "stop its running daemon with `pvm halt`",
                  name);
    facts_fini(&facts);
}

/* Of several hosts, each may get only one task. */
void launch_test_hosts(const struct launch_description *description, const struct host_list *hosts,
                       struct channel *channel, struct strbuf *error)
{
    const unsigned long tasks = hosts->count == 1 ? MAX_OF(description->count, 1) : 1;
    ARRAY_EACH(host, hosts->hosts, hosts->count) {
        if (host->kind == LISTED_NAMED && description->has_ranks)
            test_library(host->name.text, error);
        if (host->kind == LISTED_NAMED && error->length == 0)
            test_cluster(host->name.text, tasks, channel, error);
    }
}
