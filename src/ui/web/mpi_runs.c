/* SPDX-License-Identifier: BSD-3-Clause */
/* Turns the first record of a report into a run, and marks the tasks of the others as ranks. */
#include "web/mpi_runs.h"

#include "base/json.h"
#include "console/launch/web_report.h"
#include "os/clock.h"
#include "web/model.h"
#include "web/runs.h"
#include "pvm3.h"

#include <stdlib.h>
#include <string.h>

void mpi_runs_ask(int host)
{
    struct map asked = {0};
    char *report = nullptr;
    if (pvm_inquire("owned", host, 0, &report) < 0)
        return;
    FACTS_EACH(facts, report) {
        const int owner = facts_tid(&facts, "owner");
        if (!map_get(&asked, (uint64_t)owner) && map_put(&asked, (uint64_t)owner, &asked) == 0)
            pvm_psend(owner, WEB_REPORT_TAG, "", 0, PVM_BYTE);
    }
    map_fini(&asked);
}

static void mark_rank(struct facts *facts, uint64_t run, double since_s)
{
    struct task *task = task_get(facts_tid(facts, "task"));
    if (task->seen.is_rank && task->rank.run == run)
        return;
    task->seen.is_rank = true;
    task->rank = (struct rank){.run = run,
                               .number = (int)facts_number(facts, "rank", 0),
                               .world = (int)facts_number(facts, "world", 0),
                               .world_size = (int)facts_number(facts, "world_size", 1),
                               .since_s = since_s};
    if (task->facts.length > 0) /* else its host has yet to report it */
        task_changed(task);
}

static void explain_failure(struct facts *facts, struct strbuf *failure)
{
    const char *remark = facts_text(facts, "remark", "");
    if (*remark)
        strbuf_add(failure, remark, strlen(remark) - 1); /* without the last line end */
    else
        strbuf_addf(failure, "It ended with exit status %.0f; its terminal shows the cause.",
                    facts_number(facts, "status", 1));
}

static void take_run(struct facts *facts, uint64_t id, int launcher)
{
    const char *state = facts_text(facts, "state", "");
    struct strbuf json = {0}, failure = {0};
    json_addf(&json, "{kind:%s tid:'t%x' started:%.3f", "mpirun", (unsigned)launcher,
              ((double)clock_wall_us() / 1e6) - facts_number(facts, "elapsed", 0));
    members_add(&json, facts);
    json_addf(&json, "}");
    if (str_equal(state, "failed"))
        explain_failure(facts, &failure);
    runs_take_mpi(&(struct mpi_run){.id = id,
                                    .launcher = launcher,
                                    .has_ended = !str_equal(state, "running"),
                                    .json = need(json.failed ? nullptr : json.text),
                                    .name = facts_text(facts, "name", ""),
                                    .failure = failure.text,
                                    .last_lines = facts_text(facts, "last_lines", "")});
    strbuf_fini(&json);
    strbuf_fini(&failure);
}

void mpi_runs_take(int launcher, const char *report)
{
    struct facts run = {0};
    if (!facts_next(&run, &report))
        return;
    const uint64_t id = strtoull(facts_text(&run, "id", ""), nullptr, 16);
    const double began_s = now_s() - facts_number(&run, "elapsed", 0);
    model_lock();
    const bool is_new = !runs_has(id);
    take_run(&run, id, launcher);
    FACTS_EACH(facts, report)
        mark_rank(&facts, id, MAX_OF(began_s, model.joined_s));
    model_unlock();
    facts_fini(&run);
    if (is_new)
        pvm_notify(PvmTaskExit, TAG_LAUNCHER_GONE, 1, &launcher);
}

/* The notice comes after the launcher's last message. */
void mpi_runs_take_exit(int launcher)
{
    model_lock();
    runs_lose_mpi(launcher);
    model_unlock();
}
