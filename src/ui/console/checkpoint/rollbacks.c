/* SPDX-License-Identifier: BSD-3-Clause */
/* First all hosts work at once, each on the files that were written there. A host may be lost while
 * its files lie on a shared disk, so the other hosts are then asked in turn for the rest. */
#include "console/checkpoint/rollbacks.h"

#include "base/folder_service.h"
#include "base/mem.h"
#include "console/common/out.h"
#include "libpvm/private.h"
#include "publish/host_table.h"
#include "run/files/rollback.h"
#include "run/protocol/protocol.h"
#include "run/protocol/rollback_message.h"
#include "system/clock.h"
#include "system/folder_mark.h"
#include "wire/records.h"

#include <stdlib.h>

#pragma weak pvmi_spawn_with /* the original's library lacks it */

enum { NAMED_CUTS_MAX = 4 };

/* One step for all files that are sought. */
struct pass {
    struct outputs *outputs;
    const char *folder;
    enum rollback_step step;
    struct strbuf hosts; /* word list; the first is that of pvm */
    size_t cut_count;
};

static void list_hosts(struct strbuf *hosts)
{
    words_add(hosts, host_table_name(pvm_mytid()));
    HOST_TABLE_EACH(host)
        if (!str_equal(host->hi_name, hosts->text))
            words_add(hosts, host->hi_name);
}

/* The helper is no task of the job, so it gets neither the job's variables nor its output stream.
 * Returns its tid, or an error. */
static int spawn_helper(const char *host)
{
    const struct wire_caller caller = {.owner = {1, &(struct wire_owner){0}}};
    int tid = PvmSysErr;
    const int sink = pvm_setopt(PvmOutputTid, 0);
    pvmi_spawn_with(WORKER_PROGRAM, (char *[]){ROLLBACK_OPTION, NULL}, PvmTaskHost | PvmMppFront,
                    (char *)host, 1, &tid, (char *[]){"PVM_EXPORT=", FOLDER_VARIABLE "=", NULL},
                    &caller);
    pvm_setopt(PvmOutputTid, sink);
    return tid;
}

static enum rollback_proof choose_proof(const struct pass *pass, const struct output_file *file,
                                        const char *host)
{
    if (str_equal(file->host, host))
        return ROLLBACK_BY_PATH;
    return outputs_count_path(pass->outputs, file->record.path) == 1 ? ROLLBACK_BY_MARK_OR_CONTENT
                                                                     : ROLLBACK_BY_MARK;
}

static void begin_request(const struct pass *pass, struct wr *request)
{
    const uint64_t now_ns = (uint64_t)clock_read_ns(CLOCK_REALTIME);
    wr_u8(request, (uint8_t)pass->step);
    wr_u32(request, pass->outputs->commit);
    wr_u64(request, now_ns - MIN_OF(pass->outputs->ended_ns, now_ns));
    written_put_string(request, pass->folder);
}

/* Asks |host| for its own files, or else for those of the others. Returns the helper, if that is
 * above 0. */
static int ask_host(const struct pass *pass, const char *host, bool is_for_own)
{
    struct wr request = {0}, tails = {0};
    int helper = 0;
    MAP_EACH(struct output_file, file, &pass->outputs->files) {
        const bool is_own = str_equal(file->host, host);
        if (!file->is_sought || is_own != is_for_own)
            continue;
        if (!helper) {
            helper = spawn_helper(host);
            begin_request(pass, &request);
        }
        file->helper = helper;
        written_file_put(&request, &file->record);
        written_tail_put(&tails, &file->tail);
        wr_u8(&request, (uint8_t)choose_proof(pass, file, host));
        written_put_string(&request, file->cut_line ? file->cut_line : "");
    }
    if (helper > 0)
        rollback_send(helper, &request, &tails);
    wr_fini(&request);
    wr_fini(&tails);
    return helper;
}

static void explain_file(const struct pass *pass, const struct output_file *file,
                         const char *prefix, const char *words)
{
    const char *name = outputs_name_in(pass->folder, file->record.path);
    if (str_equal(file->host, pass->hosts.text))
        out_explain("%s%s %s", prefix, name, words);
    else
        out_explain("%s%s on %s %s", prefix, name, file->host, words);
}

static void take_outcome(struct pass *pass, struct output_file *file, const char *host,
                         struct rd *answer, struct rd *tails)
{
    const struct written_tail tail = rd_left(tails) > 0 ? written_tail_next(tails) : file->tail;
    const unsigned flags = rd_u8(answer);
    const char *words = written_next_string(answer);
    const char *cut_line = written_next_string(answer);
    file->helper = 0;
    if (!(flags & ROLLBACK_FOUND))
        return;
    file->is_sought = false;
    file->tail = tail;
    file->is_doubtful = (flags & ROLLBACK_DOUBTFUL) != 0;
    file->has_copy = (flags & ROLLBACK_COPIED) != 0;
    file->host = arena_strdup(&pass->outputs->arena, host);
    file->cut_line = arena_strdup(&pass->outputs->arena, cut_line);
    need_memory(file->host && file->cut_line);
    if (!(flags & ROLLBACK_CUT) && *words)
        explain_file(pass, file, "warning: ", words);
    else if ((flags & ROLLBACK_CUT) && pass->cut_count++ < NAMED_CUTS_MAX)
        explain_file(pass, file, "", words);
}

/* The receive fails if the helper ends without an answer. */
static void take_answer(struct pass *pass, const char *host, int helper)
{
    struct strbuf answer_bytes = {0}, tail_bytes = {0};
    if (helper <= 0 || !rollback_receive(helper, &answer_bytes, &tail_bytes))
        return;
    struct rd answer = text_reader(&answer_bytes), tails = text_reader(&tail_bytes);
    MAP_EACH(struct output_file, file, &pass->outputs->files)
        if (file->helper == helper)
            take_outcome(pass, file, host, &answer, &tails);
    strbuf_fini(&answer_bytes);
    strbuf_fini(&tail_bytes);
}

static void ask_all_hosts(struct pass *pass)
{
    int *helpers = allocate(words_count(&pass->hosts), sizeof(*helpers)), *helper = helpers;
    WORDS_EACH(host, &pass->hosts)
        *helper++ = ask_host(pass, host, true);
    helper = helpers;
    WORDS_EACH(host, &pass->hosts)
        take_answer(pass, host, *helper++);
    WORDS_EACH(host, &pass->hosts)
        take_answer(pass, host, ask_host(pass, host, false));
    mem_free(helpers);
}

static void explain_missing(const struct pass *pass, const struct output_file *file)
{
    struct strbuf words = {0};
    const unsigned commit = pass->outputs->commit;
    text_addf(&words, "is missing or out of reach");
    if (pass->step != ROLLBACK_FINISH)
        text_addf(&words,
                  "; its first %llu bytes are the output up to commit %u, which the job does not "
                  "write again",
                  (unsigned long long)file->record.length, commit);
    else
        text_addf(&words,
                  "; its part up to commit %u was copied beside it, with the ending .commit%u",
                  commit, commit);
    if (file->record.kind != WRITTEN_NEVER)
        explain_file(pass, file, "warning: ", words.text);
    strbuf_fini(&words);
}

static void run_pass(struct outputs *outputs, const char *folder, enum rollback_step step)
{
    struct pass pass = {.outputs = outputs, .folder = folder, .step = step};
    bool has_work = false;
    MAP_EACH(const struct output_file, file, &outputs->files)
        has_work |= file->is_sought;
    if (!has_work)
        return;
    const int auto_error = pvm_setopt(PvmAutoErr, 0);
    list_hosts(&pass.hosts);
    ask_all_hosts(&pass);
    pvm_setopt(PvmAutoErr, auto_error);
    if (pass.cut_count > NAMED_CUTS_MAX)
        out_explain("%zu files in all are cut back in this way", pass.cut_count);
    MAP_EACH(struct output_file, file, &outputs->files) {
        if (!file->is_sought)
            continue;
        explain_missing(&pass, file);
        if (step != ROLLBACK_FINISH)
            file->tail.start = WRITTEN_TAIL_UNKNOWN;
        file->is_sought = file->has_copy = false;
    }
    strbuf_fini(&pass.hosts);
}

void rollbacks_begin(struct outputs *outputs, const char *folder)
{
    MAP_EACH(struct output_file, file, &outputs->files)
        file->is_sought = true;
    run_pass(outputs, folder, outputs->is_uncut ? ROLLBACK_BEGIN_UNCUT : ROLLBACK_BEGIN);
}

static const struct output_file *find_reopened(const struct output_file *file,
                                               const struct output_file *namesake)
{
    for (; namesake; namesake = namesake->namesake)
        if (!folder_marks_differ(file->record.mark, namesake->record.mark) ||
            (str_equal(file->host, namesake->host) &&
             str_equal(file->record.path, namesake->record.path)))
            break;
    return namesake;
}

void rollbacks_finish_reopened(struct outputs *outputs, const struct outputs *later,
                               const char *folder)
{
    MAP_EACH(struct output_file, file, &outputs->files) {
        const struct output_file *namesake = outputs_namesake(later, file->record.path);
        file->is_sought = file->has_copy && file->is_closed;
        if (!file->has_copy || !namesake)
            continue;
        /* A Fortran unit that is not at its file's end empties the file only at its first write. */
        const struct output_file *reopened = find_reopened(file, namesake);
        file->is_sought = reopened && reopened->record.kind == WRITTEN_AT_END;
        if (reopened || file->is_split || str_equal(file->host, namesake->host))
            continue;
        file->is_split = true;
        out_explain(
            "warning: %s has its part up to commit %u on %s, and goes on at %s; unless these "
            "hosts share the directory, join the parts",
            outputs_name_in(folder, file->record.path), (unsigned)outputs->commit, file->host,
            namesake->host);
    }
    run_pass(outputs, folder, ROLLBACK_FINISH);
}

void rollbacks_finish(struct outputs *outputs, const char *folder)
{
    MAP_EACH(struct output_file, file, &outputs->files)
        file->is_sought = file->has_copy;
    run_pass(outputs, folder, ROLLBACK_FINISH);
}
