/* SPDX-License-Identifier: BSD-3-Clause */
/* Turns a hostfile into a job at the master and reports its failures. */
#include "core/add/addfile.h"

#include "core/add/add.h"
#include "core/state/reason.h"

#include <string.h>

/* A file with more invalid lines is probably not a hostfile. */
enum { BAD_LINES_TOLD_MAX = 20 };

/* ---- reasons ---- */

void addfile_tell(struct node *node, const struct asker *asker, enum reason_code code,
                  const char *reason)
{
    if (asker->peer)
        reason_tell_as(node, asker, code, reason);
    else
        reason_lines_add(&node->adding.reasons, code, reason);
}

void addfile_host_failed(struct node *node, const struct add_item *item, const char *why)
{
    char reason[2 * LOG_LINE_BYTES_MAX];
    str_format(reason, sizeof(reason), "%s:%u: host \"%s\" was not added: %s", item->job->file_name,
               item->spec.line, item->name, why);
    addfile_tell(node, &item->job->asker, item->code, reason);
}

struct reading {
    struct node *node;
    const struct asker *asker;
    struct hostfile hostfile;
};

static void tell_bad_line(void *context, enum log_level level, const char *line)
{
    const struct reading *reading = context;
    char reason[2 * LOG_LINE_BYTES_MAX];
    str_format(reason, sizeof(reason), "%s (the line is left out)", line);
    if (reading->hostfile.errors <= BAD_LINES_TOLD_MAX)
        addfile_tell(reading->node, reading->asker, REASON_OTHER, reason);
    else if (reading->asker->peer) /* the founder has logged its own file */
        node_log(reading->node, LOG_LEVEL_INFO, "%s", line);
}

static void count_bad_lines(const struct reading *reading, const char *file_name)
{
    char reason[2 * LOG_LINE_BYTES_MAX];
    const size_t count = reading->hostfile.errors;
    if (count <= BAD_LINES_TOLD_MAX)
        return;
    str_format(reason, sizeof(reason),
               "%zu lines of %s are left out in all; `pvm HOSTFILE` and then `pvm log -0` "
               "list them",
               count, file_name);
    addfile_tell(reading->node, reading->asker, REASON_OTHER, reason);
}

void starting_request(struct node *node, struct conn *conn, const struct message *message)
{
    const struct asker asker = {.conn = conn, .wait = message->tm_starting.wait};
    struct reason_lines *reasons = &node->adding.reasons;
    int32_t trying = 0;
    size_t index = 0;
    for (char *line = reasons->text.text, *end; line && (end = strchr(line, '\n'));) {
        *end = '\0';
        reason_tell_as(node, &asker, reason_lines_code(reasons, index++), line);
        line = end + 1;
    }
    reason_lines_fini(reasons);
    ADD_ITEMS_EACH(item, node) {
        if (item->job->kind != ADD_REJOIN && !add_item_is_over(item))
            trying++;
    }
    node_answer_done(node, conn, asker.wait, trying);
}

/* ---- at the master ---- */

static int fill_job(struct node *node, struct add_job *job, const char *text)
{
    struct reading reading = {.node = node, .asker = &job->asker};
    const struct log_sink sink = {tell_bad_line, &reading, LOG_LEVEL_WARN};
    hostfile_init(&reading.hostfile);
    int failed = hostfile_read(&reading.hostfile, job->file_name, text, &sink);
    count_bad_lines(&reading, job->file_name);
    for (size_t i = 0; !failed && i < reading.hostfile.count; i++) {
        if (job->count >= HOSTFILE_HOSTS_MAX) {
            addfile_tell(node, &job->asker, REASON_OTHER,
                         "the hostfile asks for too many hosts: the rest is left out");
            break;
        }
        if (!reading.hostfile.specs[i].deferred)
            failed = addjob_add_spec(node, job, &reading.hostfile.specs[i]);
    }
    hostfile_fini(&reading.hostfile);
    return failed;
}

/* 0, or -1 without memory. */
static int begin_job(struct node *node, struct asker asker, const char *name, const char *text)
{
    struct add_job *job = addjob_create(node, ADD_HOSTFILE, NULL);
    if (!job)
        return -1;
    job->asker = asker;
    job->file_name = arena_format(&job->arena, "%s", name);
    if (!job->file_name || fill_job(node, job, text) < 0) {
        addjob_destroy(node, job);
        return -1;
    }
    add_begin(node, job);
    return 0;
}

void add_hostfile(struct node *node)
{
    const struct node_config *config = &node->config;
    const struct asker nobody = {0};
    if (*config->hostfile_text &&
        begin_job(node, nobody, config->hostfile_name, config->hostfile_text) < 0)
        node_fatal(node, "no memory for the hosts of the hostfile");
}

static int32_t take_file(struct node *node, struct asker asker, const struct wire_dm_hostfile *file)
{
    const char *fault = hostfile_fault(file->text.data, file->text.length);
    if (fault) {
        reason_tell(node, &asker, "hostfile \"%s\": %s", file->name, fault);
        return STATUS_BAD_PARAM;
    }
    if (!node_is_master(node) || node->state != NODE_RUNNING)
        return STATUS_HOST_FAIL;
    const char *text = file->text.length ? (const char *)file->text.data : "";
    text = arena_strndup(&node->scratch, text, file->text.length);
    return text && begin_job(node, asker, file->name, text) == 0 ? STATUS_OK : STATUS_NO_MEM;
}

void addfile_question(struct node *node, uint64_t peer, const struct message *message)
{
    const struct asker asker = {.peer = peer, .wait = message->dm_hostfile.wait};
    const int32_t status = take_file(node, asker, &message->dm_hostfile);
    if (status < 0)
        addfile_answer(node, &asker, status);
}

void addfile_answer(struct node *node, const struct asker *asker, int32_t result)
{
    const struct message done = {.type = DM_HOSTFILE_DONE,
                                 .dm_hostfile_done = {.wait = asker->wait, .status = result}};
    if (asker->peer == node->config.epoch)
        addfile_done(node, asker->peer, &done);
    else if (asker->peer)
        node_send(node, asker->peer, &done);
}

/* ---- at the daemon of the task that asks ---- */

void addfile_request(struct node *node, struct conn *conn, const struct message *message)
{
    const struct wire_tm_hostfile *request = &message->tm_hostfile;
    const uint64_t master = node_master(node);
    const struct asker asker = {.conn = conn, .wait = request->wait};
    struct wait *wait = wait_create(node, WAIT_HOSTFILE, asker);
    if (!wait) {
        node_answer_done(node, conn, request->wait, STATUS_NO_MEM);
        return;
    }
    if (!master || !wait_expect(wait, master, 0, 0)) {
        wait_fail(node, wait, master ? STATUS_NO_MEM : STATUS_HOST_FAIL);
        return;
    }
    const struct message question = {.type = DM_HOSTFILE,
                                     .dm_hostfile = {wait->number, request->name, request->text}};
    if (master == node->config.epoch)
        addfile_question(node, master, &question);
    else
        node_send(node, master, &question);
    wait_start(node, wait);
}

void addfile_done(struct node *node, uint64_t peer, const struct message *message)
{
    struct wait_part *part;
    struct wait *wait = wait_find(node, message->dm_hostfile_done.wait, WAIT_HOSTFILE, peer, &part);
    if (!wait)
        return;
    wait->status = message->dm_hostfile_done.status;
    wait_answered(node, wait, part);
}

void addfile_finish(struct node *node, struct wait *wait)
{
    if (wait->status == STATUS_HOST_FAIL)
        reason_tell(node, &wait->asker, "the master is changing: give the hostfile again");
    node_answer_done(node, wait->asker.conn, wait->asker.wait, wait->status);
}
