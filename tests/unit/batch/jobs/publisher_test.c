/* SPDX-License-Identifier: BSD-3-Clause */
/* A publisher with its tally and its reports, as a viewer reads them, on a clock of the test. */
#include "jobs/publisher.h"

#include "base/mem.h"
#include "base/str.h"
#include "tap.h"

enum { S = 1000000, WORKER = 7, VIEWER = 0x40002 };

static uint64_t clock_us;
static struct pvmjobs *queue;
static struct publisher *publisher;
static struct arena arena;
static struct run_report report;
static int sent_count;
static size_t sent_bytes;
static uint64_t last_id;

static uint64_t now_us(void)
{
    return clock_us;
}

static void take(void *context, struct address to, const void *bytes, size_t length)
{
    (void)context;
    arena_reset(&arena);
    sent_count += to.context == 3 && to.tag == 4 &&
                  run_report_read(rd_init(bytes, length), &arena, &report) == READ_OK;
    sent_bytes = length;
}

static void describe(void *context, uint64_t worker, struct pvmjobs_note *note)
{
    (void)context;
    note->host = worker == WORKER ? "vm" : "other";
    note->command = "work";
}

static void end(void)
{
    if (publisher)
        publisher_close(publisher);
    pvmjobs_destroy(queue, NULL);
    arena_fini(&arena);
}

static void start_jobs(void)
{
    enum pvmjobs_action action;
    struct pvmjobs_status status;
    while (pvmjobs_next(queue, &action, &status))
        continue;
}

static void add_jobs(uint64_t count)
{
    while (count-- > 0)
        pvmjobs_add(queue, &(struct pvmjobs_job){.id = ++last_id});
    start_jobs();
}

static void begin(uint32_t slots, uint64_t jobs)
{
    const struct pvmjobs_run_config config = {
        .name = "sweep", .kind = "program", .id = 99, .command = "work {}", .describe = describe};
    end();
    clock_us = 5000 * (uint64_t)S;
    sent_count = 0;
    last_id = 0;
    queue = pvmjobs_create(&(struct pvmjobs_config){0});
    publisher = publisher_open(queue, &config, &(struct publisher_shell){now_us, take, NULL});
    pvmjobs_worker_add(queue, WORKER, slots, 0);
    add_jobs(jobs);
}

/* Ends the oldest running job after |step_us| more. */
static void finish(uint64_t step_us, const char *failure, const char *lines)
{
    struct pvmjobs_start job;
    clock_us += step_us;
    pvmjobs_running(queue, &job, 1);
    pvmjobs_result(queue, WORKER, job.id, !failure, 1);
    publisher_note(publisher, &(struct pvmjobs_note){job.id, 0, clock_us - job.start_us, "vm",
                                                     failure ? "work" : NULL, failure, lines, 0});
    start_jobs();
}

static void order_from(int32_t tid, enum run_order order, uint64_t job)
{
    struct wr out = {0};
    run_question_write(&out, &(struct run_question){3, 4, 12, true, order, job, 0, ""});
    publisher_serve(publisher, tid, rd_init(out.bytes, out.length));
    wr_fini(&out);
    start_jobs();
}

static void ask(enum run_order order)
{
    order_from(VIEWER, order, RUN_ALL_JOBS);
}

static void counts_and_jobs(void)
{
    begin(2, 10);
    finish(S, NULL, NULL);
    finish(S, "exit status 3", "first\nsecond\n");
    EQUAL(sent_count, 0, "nothing is sent while nobody asks");
    ask(ORDER_NONE);
    OK(report.id == 99 && report.number == 12 && report.done == 2 && report.failed == 1 &&
           report.running == 2 && report.total == 10 && !report.is_total_final && report.slots == 2,
       "a report has the counts");
    OK(report.rate == 1 && report.left_us == 8 * (uint64_t)S, "and rate and time left");
    const struct run_job *job = report.running_jobs.items;
    OK(report.running_jobs.count == 2 && job[0].id == 3 && job[0].start_us == S &&
           job[0].run_us == S && str_equal(job[0].host, "vm") && job[1].run_us == 0,
       "running jobs come with host and start, the oldest first");
    job = report.failures.items;
    OK(report.failures.count == 1 && job->id == 2 && job->serial == 2 &&
           str_equal(job->status, "exit status 3") && str_equal(job->last_lines, "first\nsecond\n"),
       "a failure comes with status and last lines");
    tally_retried(&publisher->tally, 2);
    ask(ORDER_NONE);
    OK(report.done == 1 && report.failed == 0 && report.failures.count == 0 &&
           report.recent.count == 2,
       "a retry takes the failure back, and leaves the history");
}

static void late_notes(void)
{
    begin(1, 1);
    clock_us += 10 * (uint64_t)S;
    publisher_note(publisher, &(struct pvmjobs_note){.id = 1, .run_us = S, .ago_us = S});
    ask(ORDER_NONE);
    EQUAL(report.recent.items[0].start_us, 8 * (uint64_t)S, "a late note keeps its job's start");
}

static void rates(void)
{
    begin(1, 1000);
    ask(ORDER_NONE);
    OK(report.rate == 0 && report.left_us == RUN_UNKNOWN_US,
       "before a job ends nothing is guessed");
    for (int i = 0; i < 500; i++)
        finish(i < 400 ? S / 100 : S, NULL, NULL);
    ask(ORDER_PAUSE);
    OK(report.rate == 1, "the rate follows jobs that become slower");
    finish(S, NULL, NULL);
    clock_us += 3600 * (uint64_t)S;
    ask(ORDER_NONE);
    OK(report.phase == PHASE_PAUSED && report.running == 0 && report.left_us == RUN_UNKNOWN_US,
       "a paused run starts no job, and has no time left");
    ask(ORDER_RESUME);
    finish(S, NULL, NULL);
    ask(ORDER_NONE);
    OK(report.rate == 1 && report.running == 1, "the pause is no part of the rate");

    begin(1, 1);
    finish(S, NULL, NULL);
    clock_us += 3600 * (uint64_t)S;
    add_jobs(2);
    finish(S, NULL, NULL);
    ask(ORDER_NONE);
    OK(report.rate == 1, "nor is an hour without work");

    begin(800, 8000);
    for (int i = 0; i < 4000; i++)
        finish(i % 800 ? S / 10 : 3520 * (uint64_t)S, NULL, NULL);
    ask(ORDER_NONE);
    OK(report.rate > 0.2 && report.rate < 0.3, "long jobs that end together give the mean rate");
}

static void refusals(void)
{
    begin(1, 2);
    ask(ORDER_CANCEL);
    OK(report.is_refused && *report.reply &&
           report.orders == (1 << ORDER_PAUSE | 1 << ORDER_RESUME),
       "a program that takes no orders can only pause");
    ask(ORDER_COUNT + 5);
    OK(report.is_refused && strstr(report.reply, "does not know"), "an unknown order is refused");
    order_from(VIEWER, ORDER_PAUSE, 1);
    OK(report.is_refused && report.phase == PHASE_WORKING, "one job cannot pause");
}

static void bounds(void)
{
    static char lines[10000];
    memset(lines, 'x', sizeof(lines) - 1);
    begin(2000, 0);
    for (int i = 0; i < tap_size(20000, 1000000); i++) {
        add_jobs(i ? 1 : 2001);
        finish(1, lines, lines + 7000);
    }
    ask(ORDER_NONE);
    OK(report.running == 2000 && report.running_jobs.count == RUN_RUNNING_MAX &&
           report.recent.count == RUN_RECENT_MAX && report.failures.count == RUN_FAILURES_MAX &&
           report.failures.items[RUN_FAILURES_MAX - 1].serial == report.failed &&
           sent_bytes < 1000000,
       "the lists keep their limits, and the newest failures");
    const struct run_job *job = report.failures.items;
    OK(strlen(job->status) == RUN_TEXT_BYTES_MAX && strstr(job->status, "x...") &&
           strlen(job->last_lines) == RUN_LINES_BYTES_MAX,
       "long texts are cut");
}

static void texts(void)
{
    struct strbuf lines = {0};
    begin(1, 3);
    finish(1, "a\nb\x1b[2J", "\x1b]0;x\x07 \xff \xc2\x9b \xc3\xa4\t.\n10%\r50%\r\n");
    for (int i = 0; i < 100; i++)
        strbuf_addf(&lines, "%d\n", i);
    finish(1, "", lines.text);
    ask(ORDER_NONE);
    const struct run_job *job = report.failures.items;
    SAME_TEXT(job[0].status, "a\\x0ab\\x1b[2J", "control characters become text");
    SAME_TEXT(job[0].last_lines, "\\x1b]0;x\\x07 \\xff \\xc2\\x9b \xc3\xa4\t.\n50%\n",
              "so do bytes that are no UTF-8, and a progress line keeps its last state");
    SAME_TEXT(job[1].last_lines, strstr(lines.text, "80\n"), "twenty whole lines are kept");
    strbuf_fini(&lines);
}

static void last_reports(void)
{
    begin(1, 2);
    ask(ORDER_NONE);
    clock_us += PUBLISHER_WATCHED_US;
    order_from(VIEWER + 1, ORDER_NONE, RUN_ALL_JOBS);
    order_from(VIEWER + 1, ORDER_NONE, RUN_ALL_JOBS);
    finish(1, NULL, NULL);
    sent_count = 0;
    publisher_end(publisher);
    OK(sent_count == 1 && report.number == 0 && report.phase == PHASE_STOPPED,
       "only those who asked lately learn that a run has stopped, once");
    for (int i = 0; i < 3 * PUBLISHER_VIEWERS_MAX; i++)
        order_from(VIEWER + i, ORDER_NONE, RUN_ALL_JOBS);
    finish(1, NULL, NULL);
    sent_count = 0;
    publisher_end(publisher);
    OK(sent_count == PUBLISHER_VIEWERS_MAX && report.phase == PHASE_FINISHED &&
           report.is_total_final,
       "or that it has finished");
}

static size_t room_after(struct drains *drains, struct pvmjobs *jobs, enum run_order order,
                         int32_t drainer, uint64_t host)
{
    const struct run_question question = {.order = order, .job = host, .drainer = drainer};
    drains_follow(drains, jobs, &(struct pvmjobs_run_config){.can_drain = true}, &question, NULL);
    return pvmjobs_count(jobs).wanted;
}

static void draining(void)
{
    enum { HOST = 0x80000 };
    struct drains drains = {0};
    struct pvmjobs *jobs = pvmjobs_create(&(struct pvmjobs_config){0});
    pvmjobs_worker_add(jobs, 0x40001, 1, 0);
    pvmjobs_worker_add(jobs, HOST + 1, 4, 0);
    EQUAL(room_after(&drains, jobs, ORDER_DRAIN, 1, HOST), 1, "a drained host takes no job");
    room_after(&drains, jobs, ORDER_DRAIN, 2, HOST);
    EQUAL(room_after(&drains, jobs, ORDER_UNDRAIN, 1, RUN_ALL_JOBS), 1,
          "while one drainer is left");
    EQUAL(room_after(&drains, jobs, ORDER_UNDRAIN, 2, HOST), 5, "and then it does");
    EQUAL(room_after(&drains, jobs, ORDER_DELETED, 1, HOST), 1, "a deleted one never does");
    pvmjobs_worker_add(jobs, HOST + 2, 2, 0);
    EQUAL(pvmjobs_count(jobs).wanted, 3, "unlike a new host with its number");
    drains_fini(&drains, jobs);
    pvmjobs_destroy(jobs, NULL);
}

static void versions(void)
{
    static const uint8_t later[] = {1, 0, 0, 0, 29, 0, 0, 0, 3, 0, 0, 0, 4, 0, 0, 0, 5,
                                    1, 3, 0, 0, 0,  0, 0, 0, 0, 9, 0, 0, 0, 6, 7, 7, 7};
    struct run_question question;
    OK(run_question_read(rd_init(later, sizeof(later)), &question) == READ_OK &&
           question.number == 5 && question.order == ORDER_CANCEL && question.job == 9 &&
           question.drainer == 6,
       "these bytes are a question, and fields of later releases are passed over");
    EQUAL(run_question_read(rd_init(later, sizeof(later) - 1), &question), READ_INVALID,
          "a short one is invalid");
    EQUAL(run_question_read(rd_init("\2", 1), &question), READ_OTHER_VERSION,
          "another version is told apart");
}

static void without_memory(void)
{
    struct wr out = {0};
    run_question_write(&out,
                       &(struct run_question){3, 4, 12, true, ORDER_PAUSE, RUN_ALL_JOBS, 0, ""});
    for (uint64_t nth = 1; nth < 40; nth++) {
        begin(2, 4);
        mem_fail_at(nth, 0);
        finish(1, "exit status 1", "lines");
        publisher_serve(publisher, VIEWER, rd_init(out.bytes, out.length));
        mem_fail_at(0, 0);
        ask(ORDER_NONE);
        if (report.failed != 1 || report.phase != PHASE_PAUSED)
            break;
    }
    OK(report.failed == 1 && report.phase == PHASE_PAUSED, "counts and orders need no memory");
    wr_fini(&out);
}

int main(void)
{
    TEST(counts_and_jobs);
    TEST(late_notes);
    TEST(rates);
    TEST(refusals);
    TEST(bounds);
    TEST(texts);
    TEST(last_reports);
    TEST(draining);
    TEST(versions);
    TEST(without_memory);
    end();
    return tap_done();
}
