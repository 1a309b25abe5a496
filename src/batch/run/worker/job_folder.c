/* SPDX-License-Identifier: BSD-3-Clause */
/* The worker is the launcher of a job's service. */
#include "run/worker/job_folder.h"

#include "run/protocol/copy_records.h"

#include <poll.h>
#include <pvm3.h>
#include <stdlib.h>
#include <string.h>

#define ASSIGNMENT FOLDER_VARIABLE "="

/* The environment borrows its strings, and outlives the job. */
static void set_variable(struct workplace *place, const struct strbuf *variable)
{
    static struct strbuf lent;
    struct strbuf former = lent;
    lent = (struct strbuf){0};
    text_append(&lent, variable);
    workplace_set_variable(place, lent.text);
    strbuf_fini(&former);
}

void job_folder_offer(struct job_folder *folder, struct workplace *place,
                      const struct collection *collection)
{
    char mark[FOLDER_MARK_BYTES], real[PATH_BYTES];
    if (!place->setup.offers_folder ||
        !realpath(collection->slot_tree ? collection->folder.text : place->here, real))
        return;
    folder->read_only = &place->copy.read_only.names;
    folder_mark(real, mark);
    const struct folder_address address = {.tid = pvm_mytid(),
                                           .job = collection->job->number,
                                           .has_same_path = place->setup.has_same_path,
                                           .is_copy = collection->slot_tree != NULL,
                                           .mark = mark,
                                           .source = real,
                                           .software = place->setup.software.text,
                                           .names = place->folders};
    text_addf(&folder->variable, ASSIGNMENT);
    folder_address_format(&address, &folder->variable);
    need_memory(!folder->variable.failed);
    set_variable(place, &folder->variable);
}

static void start_service(struct job_folder *folder, struct strbuf *answer)
{
    struct strbuf options = {0};
    struct folder_address address;
    WORDS_EACH(name, folder->read_only) {
        if (*name == *READ_ONLY_ADDED)
            continue;
        words_add(&options, "--read-only");
        words_add(&options, name);
    }
    words_add(&options, "--for-job");
    words_add(&options, folder->variable.text + strlen(ASSIGNMENT));
    if (!folder_client_start(&folder->client, &options, folder_client_execute_self, answer))
        folder_client_close(&folder->client);
    folder_address_parse(&address, folder_answer_find(answer, FOLDER_VALUE));
    folder->service = address.tid;
    folder_address_fini(&address);
    strbuf_fini(&options);
}

bool job_folder_admit(struct job_folder *folder, int tid, uint64_t address_key)
{
    struct strbuf answer = {0};
    if (folder->variable.length == 0 ||
        path_key(folder->variable.text + strlen(ASSIGNMENT)) != address_key)
        return false;
    if (!folder->client.pid)
        start_service(folder, &answer);
    if (folder->client.pid)
        copy_wish_answer(tid, COPY_ELSEWHERE, (uint32_t)folder->service, "");
    else
        copy_wish_answer(tid, RECORD_UNFIT, 0, folder_answer_find(&answer, FOLDER_FAILURE));
    strbuf_fini(&answer);
    return true;
}

void job_folder_refuse(const struct workplace *place, int tid)
{
    copy_wish_answer(tid, RECORD_UNFIT, 0, "its job has ended; let the job wait for it");
    record_put_note(place->batch, "a task has not run, because the job that spawned it had ended "
                                  "and its directory was gone; let jobs wait for their tasks");
}

bool job_folder_recall(struct job_folder *folder)
{
    strbuf_fini(&folder->variable);
    if (folder->client.pid)
        folder_client_send(&folder->client, "end *");
    return folder->client.pid != 0;
}

bool job_folder_finish(struct job_folder *folder, const struct workplace *place,
                       struct strbuf *error)
{
    struct strbuf answer = {0};
    if (poll(&(struct pollfd){folder->client.fd, POLLIN, 0}, 1, 0) <= 0)
        return false;
    folder_client_read(&folder->client, &answer);
    folder_client_close(&folder->client);
    text_fail(error, "%s", folder_answer_find(&answer, FOLDER_FAILURE));
    WORDS_EACH(word, &answer)
        if (*word == FOLDER_WARNING)
            record_put_note(place->batch, "%s", word + 1);
    strbuf_fini(&answer);
    return true;
}
