/* SPDX-License-Identifier: BSD-3-Clause */
/* A result that is stored again adds its entries again, so the reader drops repeated ones. */
#include "runs/results/conflicts.h"

#include "run/util/tree.h"
#include "runs/results/manifest.h"
#include "system/disk.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { TOLD_MAX = 10 };

void conflicts_add(struct conflicts *conflicts, uint64_t job, uint64_t result_number,
                   struct strbuf *messages)
{
    WORDS_EACH(message, messages)
        text_addf(&conflicts->entries, "%" PRIx64 " %" PRIx64 " %s%c", job, result_number, message,
                  0);
    strbuf_fini(messages);
}

void conflicts_reject(struct conflicts *conflicts, const struct job *job, uint64_t result_number)
{
    const struct journal_verdict verdict = {
        .kind = REJECTS_JOB,
        .suspect = {.job = job->binding.number,
                    .result_count = result_number - 1,
                    .host = rd_init(job->host, strlen(job->host))},
        .text = rd_init(CONFLICT_REASON, strlen(CONFLICT_REASON))};
    journal_put_verdict(&conflicts->verdicts, 0, &verdict);
}

void conflicts_submit(struct conflicts *conflicts, struct run_client *client)
{
    struct strbuf ignored = {}; /* the file still makes the verbs fail */
    if (conflicts->verdicts.length > 0 && run_client_is_live(client))
        run_client_append(client, written_reader(&conflicts->verdicts), &ignored);
    wr_fini(&conflicts->verdicts);
    strbuf_fini(&ignored);
}

int conflicts_commit(struct conflicts *conflicts, const char *path, struct strbuf *error)
{
    struct strbuf *entries = &conflicts->entries;
    if (entries->length > 0 && (manifest_append_words(path, entries->text, entries->length) < 0 ||
                                file_sync(path) < 0 || disk_sync_name(path) < 0))
        return fail_to_write(error, path);
    strbuf_fini(entries);
    return 0;
}

void conflicts_fini(struct conflicts *conflicts)
{
    strbuf_fini(&conflicts->entries);
    wr_fini(&conflicts->verdicts);
}

/* Returns nullptr if the entry is damaged, or a retry has replaced its result. */
static const char *message_of(const char *entry, const struct catalog *known)
{
    char *rest;
    const uint64_t job = strtoull(entry, &rest, 16);
    const uint64_t result_number = strtoull(rest, &rest, 16);
    return *rest == ' ' && !catalog_has_replaced(known, job, result_number) ? rest + 1 : nullptr;
}

int conflicts_check(const char *path, const struct catalog *known, struct strbuf *error)
{
    struct strbuf entries = {};
    struct map seen = {};
    manifest_read_words(path, &entries);
    WORDS_EACH(entry, &entries) {
        const char *message = message_of(entry, known);
        if (!message || !set_add(&seen, path_key(message)) || seen.count > TOLD_MAX)
            continue;
        if (error->length == 0)
            text_fail(error, "%s", message);
        else
            fprintf(stderr, "pvm run: %s\n", message);
    }
    if (seen.count > TOLD_MAX)
        fprintf(stderr, "pvm run: there are %zu more such conflicts\n", seen.count - TOLD_MAX);
    strbuf_fini(&entries);
    map_fini(&seen);
    return text_status(error);
}
