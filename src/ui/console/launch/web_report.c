/* SPDX-License-Identifier: BSD-3-Clause */
/* Collects what the launcher knows and prints, and sends it to pvmweb. */
#include "console/launch/web_report.h"

#include "base/each.h"
#include "base/program.h"
#include "base/report.h"
#include "console/common/out.h"
#include "console/launch/ranks.h"
#include "publish/post.h"
#include "run/util/text.h"

#include <inttypes.h>
#include <string.h>

constexpr uint64_t PAUSE_US = 200'000; /* between two reports of a run that goes on */
constexpr size_t REMARK_BYTES = 4000;

static struct reporter {
    const struct launch *launch; /* NULL unless it has ranks */
    uint64_t id, began_us, sent_us;
    int viewer; /* the tid of pvmweb, or 0 */
    bool has_looked;
    unsigned version; /* of the ranks in the latest report; 0 = there is other news */
    struct strbuf remark, culprit, tasks;
} reporter;

static void keep_line(const char *text)
{
    lines_keep_last(&reporter.remark, text, strlen(text), REMARK_BYTES);
    text_addf(&reporter.remark, "\n");
    reporter.version = 0;
}

void web_report_begin(const struct launch *launch)
{
    if (!launch->has_ranks)
        return;
    reporter = (struct reporter){.launch = launch, .id = post_new_id(), .began_us = post_now_us()};
    out_observe(keep_line);
}

static void report_command(const struct launch *launch, struct strbuf *report)
{
    struct strbuf command = {0};
    int64_t count = 0;
    ARRAY_EACH(part, launch->parts, launch->part_count) {
        text_addf(&command, "%s -n %u", part == launch->parts ? "pvm mpirun" : " :", part->count);
        for (char **word = part->argv - 1; *word && command.length < RUN_TEXT_BYTES_MAX; word++)
            text_addf(&command, " %s", *word);
        count += part->count;
    }
    report_text(report, "name", program_last_name(launch->parts->program));
    report_and_free(report, "command", &command);
    report_number(report, "ranks", count);
}

/* |status| is -1 while the run goes on. A pvmweb that has gone is no error of the run. */
static void send_report(const char *state, int status)
{
    char id[20];
    struct strbuf report = {0};
    reporter.sent_us = post_now_us();
    str_format(id, sizeof(id), "%016" PRIx64, reporter.id);
    report_text(&report, "id", id);
    report_command(reporter.launch, &report);
    report_text(&report, "state", state);
    report_us(&report, "elapsed", reporter.sent_us - reporter.began_us);
    report_text(&report, "remark", strbuf_text(&reporter.remark));
    if (status >= 0) {
        report_number(&report, "status", status);
        text_append(&report, &reporter.culprit);
    }
    report_end(&report);
    text_append(&report, &reporter.tasks);
    const int auto_error = pvm_setopt(PvmAutoErr, 0);
    if (!report.failed)
        post_send((struct address){.tid = reporter.viewer, .tag = WEB_REPORT_TAG}, report.text,
                  report.length);
    pvm_setopt(PvmAutoErr, auto_error);
    strbuf_fini(&report);
}

static int find_viewer(void)
{
    struct pvmmboxinfo *classes = nullptr;
    int count = 0;
    const int auto_error = pvm_setopt(PvmAutoErr, 0);
    const int status = pvm_getmboxinfo(WEB_MAILBOX, &count, &classes);
    pvm_setopt(PvmAutoErr, auto_error);
    return status >= 0 && count > 0 && classes->mi_nentries > 0 ? *classes->mi_owners : 0;
}

bool web_report_handle(int tag, int source)
{
    if (tag != WEB_REPORT_TAG)
        return false;
    reporter.viewer = source;
    reporter.version = 0;
    return true;
}

static void list_tasks(const struct ranks *ranks)
{
    strbuf_fini(&reporter.tasks);
    ranks_report_tasks(ranks, &reporter.tasks);
}

void web_report_update(const struct ranks *ranks)
{
    if (!ranks)
        return;
    if (!reporter.has_looked)
        reporter.viewer = find_viewer();
    reporter.has_looked = true;
    if (!reporter.viewer || reporter.version == ranks_version(ranks) ||
        post_now_us() < reporter.sent_us + PAUSE_US)
        return;
    reporter.version = ranks_version(ranks);
    list_tasks(ranks);
    send_report("running", -1);
}

void web_report_keep_ranks(const struct ranks *ranks)
{
    if (!ranks || !reporter.viewer)
        return;
    list_tasks(ranks);
    strbuf_fini(&reporter.culprit);
    ranks_report_culprit(ranks, &reporter.culprit);
    reporter.version = 0; /* a restart counts anew */
}

static const char *last_state(int status)
{
    if (reporter.launch->end_signal)
        return "stopped";
    return status == 0 ? "finished" : "failed";
}

void web_report_end(int status)
{
    const struct launch *launch = reporter.launch;
    if (!launch)
        return;
    out_observe(nullptr);
    if (reporter.viewer && !launch->has_lost_daemon && !launch->is_cut_off)
        send_report(last_state(status), status);
    strbuf_fini(&reporter.remark);
    strbuf_fini(&reporter.culprit);
    strbuf_fini(&reporter.tasks);
    reporter = (struct reporter){0};
}
