/* SPDX-License-Identifier: BSD-3-Clause */
/* The size of requests to Slurm, its limits, and the causes of a job's end. */
#include "base/each.h"
#include "base/str.h"
#include "pool/slurm_end.h"
#include "pool/slurm_limits.h"
#include "pool/slurm_retry.h"
#include "tap.h"

#define BUSY                                                                                       \
    "all* mix 10/6/0/16 900 550 1:30:00 gpu:a:2(S:0,1),gpu:b:1 gpu:(null):2(IDX:0,2) 1\n"          \
    "all* drain 0/0/32/32 900 0 1:30:00 gpu:3 gpu:0 1\n"                                           \
    "big idle 0/64/0/64 9000 0 infinite gpu:8 gpu:0 1\n"
#define IDLE "all*  idle  0/16/0/16  1000  0  1:00:00  gpu:4  gpu:0  1  \n"
#define FULL "all* alloc 64/0/0/64 900 0 1:00 a a 1\n"
#define PART(state, idle) "all* " state " 0/" #idle "/0/64 900 0 1:00 a a 1\n"
#define SPECIAL                                                                                    \
    IDLE "NodeName=a CPUTot=8 RealMemory=1000\n"                                                   \
         "NodeName=b CPUAlloc=0 CPUEfctv=14 CPUTot=16 RealMemory=1000 MemSpecLimit=300\n"
#define PER_NODE IDLE "DefMemPerNode    = 200\n"

static char *variable(const char *name)
{
    return NULL;
}

static struct slurm_request fit(const char *cluster, const char *demand, const char *options,
                                uint32_t ahead)
{
    struct slurm_request request = {0};
    struct slurm_site site;
    demand_size_read(&request.demand, demand);
    slurm_choices_read(&request.choices, NULL, options, variable);
    slurm_site_read(&site, cluster, *request.choices.partition ? NULL : "");
    slurm_request_fit(&request, &site, ahead, ahead > 0);
    slurm_site_fini(&site);
    return request;
}

static void test_sizes(void)
{
    static const struct {
        const char *name, *cluster, *demand, *salloc, *size;
    } cases[] = {
        {"one job", BUSY, "1 99", "", "-c 1"},
        {"a whole node that is not down", BUSY, "99 99", "", "-c 16"},
        {"-j", BUSY, "9 2", "", "-c 2"},
        {"memory", BUSY, "99 99 1 0 100", "", "-c 9 --mem=900M"},
        {"half a GPU", BUSY, "9 99 2 500000", "", "-c 12 --gres=gpu:3"},
        {"time", BUSY, "999 999 1 0 0 10", "", "-c 16 --time-min=10 -t 90"},
        {"the user's time", BUSY, "99 99 1 0 0 10", "-t 20", "-c 16 --time-min=10"},
        {"the user's partition", BUSY, "99 99", "--qos=a --partition big", "-c 64"},
        {"a large node, though a smaller one is idle", FULL IDLE, "99 99", "", "-c 64"},
        {"one line for many", "all* mix 9000/7000/0/16000 9 0 1:00 a a 4000", "99 99", "", "-c 4"},
        {"all nodes are down", "all* down* 0/0/8/8 9 0 1:00 a a 1", "99 99", "", "-c 8"},
        {"CoreSpecCount", SPECIAL, "99 99", "", "-c 14"},
        {"MemSpecLimit", SPECIAL, "99 99 1 0 100", "", "-c 7 --mem=700M"},
        {"no answer", "", "99 99", "", "-c 1"},
        {"the default for each job", PER_NODE, "99 99", "", "-c 5 --mem=1000M"},
        {"a need replaces it", PER_NODE, "2 99 1 0 10", "", "-c 2 --mem=20M"},
        {"so does salloc=", PER_NODE, "99 99", "--mem-per-cpu=9", "-c 16"},
        {"and the partition", PER_NODE "PartitionName=all DefMemPerCPU=9", "99 99", "", "-c 16"},
        {"but no other", PER_NODE "PartitionName=all2 DefMemPerCPU=9", "1 1", "",
         "-c 1 --mem=200M"},
        {"a default by GPU", PER_NODE "JobDefaults = DefMemPerGPU=9", "2 2 1 1000000", "",
         "-c 2 --gres=gpu:2"},
        {"a whole node's memory is shared", IDLE "DefMemPerNode = 990", "99 99", "", "-c 16"},
        {"a default by processor must fit",
         IDLE "DefMemPerCPU = 100\nSelectTypeParameters = CR_CORE_MEMORY", "99 99 2", "", "-c 10"},
    };
    char text[SLURM_OPTIONS_BYTES];
    ARRAY_EACH(each, cases, ARRAY_LEN(cases)) {
        const struct slurm_request request = fit(each->cluster, each->demand, each->salloc, 0);
        slurm_request_options(&request, text);
        SAME_TEXT(text + strlen("-n 1 "), each->size, each->name);
    }
    EQUAL(fit(PART("idle", 64) IDLE, "99 99", "", 1).count, 16, "a second one takes an idle node");
    EQUAL(fit(PART("idle", 64) PART("mix", 32), "99 99", "", 1).count, 64, "but no part of one");
    const struct slurm_request request = fit(PER_NODE, "2 99", "", 0);
    EQUAL(slurm_request_places(&request, 16), 2, "spare processors have no memory for jobs");
    SAME_TEXT(request.memory_note, "", "a few jobs lose nothing by the default memory");
    const struct slurm_request of_many = fit(PER_NODE, "99 99", "", 0);
    OK(strstr(of_many.memory_note, "only 5 at a time instead of 16"), "many jobs do");
}

static void test_words_of_a_demand(void)
{
    static const char given[] = "9 8 7 6 5 4 1 0 3";
    struct demand_size size = {0};
    char words[DEMAND_WORDS_BYTES];
    demand_size_read(&size, given);
    OK(size.jobs == 9 && size.mib == 5 && size.test_tasks == 3, "fields keep their positions");
    SAME_TEXT(demand_size_write(&size, words), given, "the writer has the order of the reader");
}

static void test_warnings(void)
{
    static const struct {
        const char *options, *warning;
        int signal;
    } cases[] = {
        {"--signal RB:SIGUSR1@50 -r", "R:10@50", 10},
        {"--signal=b:urg@10", "23@10", 23},
        {"--signal=BUS", "7", 7},
        {"--signal=40@5", "40@5", 40},
        {"--signal=CHLD@5", "28@5", 17},
        {"--signal=KILL", "9", 0},
        {"--signal=USR", "0", 0},
    };
    struct slurm_choices choices;
    ARRAY_EACH(each, cases, ARRAY_LEN(cases)) {
        slurm_choices_read(&choices, NULL, each->options, variable);
        SAME_TEXT(choices.warning, each->warning, each->options);
        EQUAL(choices.signal, each->signal, "the signal that jobs get");
    }
}

static void test_refusals(void)
{
    struct slurm_request request = fit(IDLE, "3 99 1 0 0 500", "--time=1-2:40", 0);
    OK(slurm_limits_refused(&request, "QOSMaxWallDurationPerJobLimit"), "too long");
    OK(request.cut_minutes == 800 && request.count == 3, "only the time is halved");
    slurm_limits_refused(&request, "AssocMaxWallDurationPerJobLimit");
    EQUAL(request.cut_minutes, 500, "but not below a job's need");
    OK(slurm_limits_refused(&request, "node configuration") && request.count == 2, "too large");
    slurm_limits_refused(&request, "Invalid account");
    OK(!slurm_limits_refused(&request, "Invalid account") && request.count == 3, "not the size");
    OK(!slurm_limits_refused(&request, "QOSMinCpuNotSatisfied") &&
           !slurm_limits_refused(&request, "AssocMaxSubmitJobLimit") &&
           !slurm_limits_refused(&request, "sh: 1: Cannot fork"),
       "a smaller request would not help");
    OK(strstr(slurm_advice("QOSMinMemory"), "ask for more"), "the advice for a minimum");
}

static struct slurm_limits limits;
static uint64_t now_s;
static const char *partition = "all";

/* Returns the sizes that |request| takes while |reason| holds it, and what it does then. A size
 * with ! is a new job, and any other is a change of the pending one. */
static const char *hold(struct slurm_request *request, const char *reason, bool has_rivals,
                        bool can_do_without)
{
    static const char *const ends[] = {
        [SLURM_WAIT] = "waits", [SLURM_ADD_STAND_IN] = "stand-in", [SLURM_GIVE_UP] = "ends"};
    static char story[128];
    char queue[128];
    struct slurm_status status;
    enum slurm_move move;
    size_t used = 0;
    str_format(queue, sizeof(queue), "7|PD|4:00|N/A|%s|%s|1\n5|R|1:00|N/A|all|None|%d\n", partition,
               reason, has_rivals);
    const struct slurm_siblings siblings = {.can_be_shared = can_do_without};
    slurm_status_read(&status, queue, "7");
    while (((move = slurm_limits_held(&limits, request, &status, &siblings, now_s)) ==
                SLURM_SUBMIT_AGAIN ||
            move == SLURM_RESIZE) &&
           used < 99) {
        used += str_format(story + used, sizeof(story) - used, "%u%s ", request->count,
                           move == SLURM_RESIZE ? "" : "!");
        request->stale_until_s = 0;
    }
    str_copy(story + used, sizeof(story) - used, ends[move]);
    return story;
}

static void test_held_demands(void)
{
    static const char *const cases[][2] = {
        {"Priority", "waits"},
        {"QOSMaxJobsPerUserLimit", "waits"},
        {"PartitionTimeLimit", "ends"},
        {"QOSMaxMemoryPerJob", "4! 2! 1! ends"},
        {"QOSMaxWallDurationPerJobLimit", "6! 6! ends"},
        {"QOSMaxCpuMinutesPerJobLimit", "4! 2! 1! 1! 1! ends"},
        {"QOSMaxGRESPerUser", "4! 2! 1! ends"},
        {"AssocGrpCpuLimit", "4 2 1 6 waits"},
    };
    struct slurm_request request;
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        request = fit(IDLE, "6 99", "", 0);
        limits = (struct slurm_limits){0};
        SAME_TEXT(hold(&request, cases[i][0], false, false), cases[i][1], cases[i][0]);
    }
    SAME_TEXT(hold(&request, "AssocGrpCpuLimit", false, false), "waits", "it is remembered");
    request = fit(IDLE, "6 99", "", 0);
    limits = (struct slurm_limits){0};
    SAME_TEXT(hold(&request, "QOSMaxCpuPerUserLimit", true, false), "4 2 1 6 waits", "used up");
    SAME_TEXT(hold(&request, "QOSMaxCpuPerUserLimit", false, false), "6 4 2 1 1 ends",
              "then alone, and Slurm is made to renew its reason first");
    request = fit(IDLE, "1 99 1 0 0 1", "", 0);
    limits = (struct slurm_limits){0};
    SAME_TEXT(hold(&request, "MaxCpuRunMinsPerUser", false, false), "1! 1! ends", "less time");
    partition = "all,short";
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        request = fit(IDLE, "6 99", "", 0);
        request.demand.can_drain = true;
        SAME_TEXT(hold(&request, cases[i][0], false, false), "waits", "for another partition");
    }
    request = fit(IDLE, "6 99", "", 0);
    request.demand.can_drain = true;
    limits = (struct slurm_limits){.has_lost_extra = true};
    SAME_TEXT(hold(&request, "QOSMaxGRESPerUser", false, false), "4 2 1 1 waits", "no extra");
    request = fit(IDLE, "6 99", "", 0);
    limits = (struct slurm_limits){0};
    SAME_TEXT(hold(&request, "QOSMaxMemoryPerJob", false, false), "4 2 1 waits", "or not allowed");
    partition = "all";
}

/* Returns a request for six jobs that has waited for nodes. */
static struct slurm_request queue_request(bool is_rigid)
{
    struct slurm_request request = fit(IDLE, "6 99", "", 0);
    request.demand.can_drain = true;
    request.is_rigid = is_rigid;
    limits = (struct slurm_limits){0};
    hold(&request, "Priority", false, false);
    return request;
}

static void test_kept_places(void)
{
    static const struct {
        const char *name, *reason;
        bool has_rivals, is_rigid;
        const char *story;
    } cases[] = {
        {"colleagues may fill the limit", "AssocGrpCpuLimit", false, false, "4 2 1 6 waits"},
        {"or the user's other jobs", "QOSMaxCpuPerUserLimit", true, false, "4 2 1 6 waits"},
        {"or one that came and went", "QOSMaxCpuPerUserLimit", false, false, "4 2 1 1 ends"},
        {"rigid, behind colleagues", "AssocGrpCpuLimit", false, true, "waits"},
        {"rigid, behind the user's jobs", "QOSMaxCpuPerUserLimit", true, true, "waits"},
        {"rigid, and too large", "QOSMaxCpuPerUserLimit", false, true, "4! 2! 1! ends"},
    };
    struct slurm_status status = {.reason = "AssocGrpCpuLimit"};
    struct slurm_request request;
    ARRAY_EACH(each, cases, ARRAY_LEN(cases)) {
        request = queue_request(each->is_rigid);
        SAME_TEXT(hold(&request, each->reason, each->has_rivals, false), each->story, each->name);
    }
    request = queue_request(true);
    OK(slurm_limits_needs_extra(&limits, &request, &status), "smaller sizes go beside a rigid one");
    hold(&request, "QOSMaxCpuPerUserLimit", true, false);
    SAME_TEXT(hold(&request, "QOSMaxCpuPerUserLimit", false, false), "waits", "a stale reason");
    now_s += SLURM_STALE_S;
    SAME_TEXT(hold(&request, "QOSMaxCpuPerUserLimit", false, false), "4! 2! 1! ends", "a new one");

    request = queue_request(false);
    status = (struct slurm_status){.reason = "QOSMaxCpuPerUserLimit", .has_rivals = true};
    struct slurm_siblings siblings = {0};
    slurm_limits_held(&limits, &request, &status, &siblings, now_s);
    SAME_TEXT(hold(&request, "Priority", false, false), "6 waits", "it grows when a job has ended");
    siblings = (struct slurm_siblings){.started_count = 1, .has_leaving = true};
    EQUAL(slurm_limits_held(&limits, &request, &status, &siblings, now_s), SLURM_WAIT,
          "an allocation that is about to end is awaited");
}

static void test_fields(void)
{
    char text[SLURM_OPTIONS_BYTES];
    struct slurm_request request = fit(IDLE, "3 99 2 1000000 100", "", 0);
    slurm_request_fields(&request, text);
    SAME_TEXT(text, "NumCPUs=6 CPUsPerTask=6 MinCPUsNode=6 Gres=gpu:3 MinMemoryNode=300", "jobs");
    EQUAL(slurm_request_places(&request, 4), 2, "Slurm may have a smaller size than we know of");
    request = (struct slurm_request){.tasks = 8, .count = 4, .cut_minutes = 30};
    slurm_request_fields(&request, text);
    SAME_TEXT(text, "NumCPUs=4 NumTasks=4 TimeLimit=30", "tasks");
}

static void test_held_spawns(void)
{
    const struct slurm_request first = {.tasks = 32, .count = 32, .first_count = 32};
    struct slurm_request request = first;
    limits = (struct slurm_limits){0};
    SAME_TEXT(hold(&request, "QOSMaxCpuPerUserLimit", true, false), "waits", "for other jobs");
    SAME_TEXT(hold(&request, "QOSMaxCpuPerUserLimit", true, true), "16 8 4 2 1 ends",
              "not for its own");
    EQUAL(slurm_request_places(&request, 1), 32, "fewer processors take all tasks");
    request = first;
    limits = (struct slurm_limits){0};
    SAME_TEXT(hold(&request, "AssocGrpCpuLimit", false, false), "16 8 4 32 waits", "a group");
    request = (struct slurm_request){0};
    limits = (struct slurm_limits){0};
    SAME_TEXT(hold(&request, "QOSMaxCpuPerUserLimit", false, false), "ends", "whole nodes");
}

static void test_stand_ins(void)
{
    struct slurm_request request = {.tasks = 32, .count = 32, .first_count = 32, .is_rigid = true};
    limits = (struct slurm_limits){0};
    SAME_TEXT(hold(&request, "AssocGrpCpuLimit", false, false), "stand-in", "for a rigid spawn");
    struct slurm_request smaller = request;
    smaller.is_stand_in = true;
    slurm_limits_keep(&request);
    SAME_TEXT(hold(&smaller, "Priority", false, false), "waits", "it keeps its place too");
    SAME_TEXT(hold(&smaller, "AssocGrpCpuLimit", false, false), "8! 4! ends", "no size fits");
    SAME_TEXT(hold(&request, "AssocGrpCpuLimit", false, false), "waits", "the first one stays");
    EQUAL(request.count, 32, "with its size");
}

static void test_minimum(void)
{
    const struct slurm_status status = {.reason = "QOSGrpCpuLimit"};
    struct slurm_request request = queue_request(false);
    slurm_limits_held(&limits, &request, &status, &(struct slurm_siblings){0}, now_s);
    SAME_TEXT(hold(&request, "QOSMinCpuNotSatisfied", false, false), "6 ends",
              "a size below the minimum is undone, and only the first size is refused");
    SAME_TEXT(hold(&request, status.reason, false, false), "waits", "it is not tried again");
}

static void grant(const struct slurm_request *request, struct slurm_siblings *siblings)
{
    slurm_limits_granted(&limits, request->count, siblings->held);
    siblings->held += request->count;
    siblings->started_count++;
}

/* A run fills a limit of |allowed| jobs with requests of |size|. Returns the sizes it tried. */
static uint32_t fill_limit(uint32_t allowed, uint32_t size, struct slurm_siblings *siblings)
{
    struct slurm_status status = {.reason = "QOSMaxCpuPerUserLimit"};
    struct slurm_request request = {0};
    uint32_t submissions = 0;
    *siblings = (struct slurm_siblings){0};
    while (!slurm_limits_defer(&limits, &request, siblings, now_s) && submissions < 9999) {
        request = (struct slurm_request){.first_count = size};
        slurm_limits_apply(&limits, &request, siblings->held, now_s);
        do
            submissions++;
        while (siblings->held + request.count > allowed &&
               slurm_limits_held(&limits, &request, &status, siblings, now_s) != SLURM_WAIT);
        if (siblings->held + request.count > allowed)
            siblings->pending += request.count;
        else
            grant(&request, siblings);
        status.running_count = siblings->started_count;
    }
    return submissions;
}

static void test_remembered_limits(void)
{
    struct slurm_siblings siblings;
    bool is_full = true, is_cheap = true;
    for (uint32_t allowed = 1; allowed <= 200; allowed++) {
        for (uint32_t size = 1; size <= 64; size++) {
            limits = (struct slurm_limits){0};
            is_cheap &= fill_limit(allowed, size, &siblings) <= 2 * (allowed / size) + 16;
            is_full &= siblings.held == allowed && limits.too_many == allowed + 1;
        }
    }
    OK(is_full && is_cheap, "every limit is found and filled, by few submissions");
    limits = (struct slurm_limits){0};
    EQUAL(fill_limit(2, 64, &siblings), 8, "the first time");
    now_s += 86400;
    EQUAL(fill_limit(2, 64, &siblings), 2, "later only an allocation and its successor");
    fill_limit(128, 64, &siblings);
    EQUAL(siblings.held, 128, "a limit that was raised is forgotten");

    struct slurm_request request = fit(IDLE, "99 99", "", 0);
    slurm_limits_refused(&request, "Socket timed out");
    slurm_limits_passed(&limits, &request, "Socket timed out");
    EQUAL(slurm_limits_room(&limits, 16, 0, now_s), 16, "a passing error is no limit");
    slurm_limits_refused(&request, "QOSMaxCpuPerJobLimit");
    slurm_limits_passed(&limits, &request, "QOSMaxCpuPerJobLimit");
    EQUAL(slurm_limits_room(&limits, 16, 0, now_s), 4, "one on a job is");

    limits = (struct slurm_limits){0};
    siblings = (struct slurm_siblings){.unseen = 16};
    request = fit(IDLE IDLE, "99 99", "", 1);
    OK(!slurm_limits_defer(&limits, &request, &siblings, now_s), "idle nodes fill at once");
    request = fit(IDLE IDLE, "99 99", "", 2);
    OK(slurm_limits_defer(&limits, &request, &siblings, now_s), "the rest awaits a first verdict");
}

static void test_idle_room(void)
{
    static const struct {
        const char *name, *cluster;
        enum slurm_idle kind;
        uint32_t count;
    } cases[] = {
        {"nothing is idle", FULL PART("drain", 9), SLURM_IDLE_PART, 0},
        {"the largest part", PART("mix", 3) PART("mix", 8), SLURM_IDLE_PART, 8},
        {"below the limit", PART("idle", 64) PART("mix", 3), SLURM_IDLE_PART, 3},
        {"an average", "all* mix 118/10/0/128 9 0 1:00 a a 2", SLURM_IDLE_PART, 5},
        {"no free memory", "all* mix 32/32/0/64 900 900 1:00 a a 1", SLURM_IDLE_PART, 0},
        {"without reserved cores", SPECIAL, SLURM_IDLE_NODE, 14},
        {"a planned part", PART("mix-", 5) PART("mix", 9), SLURM_PLANNED_PART, 5},
        {"a whole node", PART("mix", 32) IDLE, SLURM_IDLE_NODE, 16},
    };
    const struct slurm_request request = fit(FULL, "999 999", "", 0);
    char chosen[SLURM_NAME_BYTES];
    ARRAY_EACH(each, cases, ARRAY_LEN(cases)) {
        struct slurm_site site;
        slurm_site_read(&site, each->cluster, "");
        EQUAL(slurm_request_idle(&request, &site, each->kind, 63), each->count, each->name);
        slurm_site_fini(&site);
    }
    slurm_test_read("Job 3 to start at 7 using 1 processors on nodes n in partition short\n",
                    chosen);
    SAME_TEXT(chosen, "short", "the partition of a test");
}

static void test_retries(void)
{
    enum { ENDLESS = 99999 };
    static const struct {
        struct slurm_failures failures;
        const char *error;
        uint64_t lasts_s;
    } cases[] = {
        {{.fact = SLURM_IS_SILENT}, "Invalid credential", ENDLESS},
        {{.fact = SLURM_HAS_OTHER_JOBS}, "a site's own words", 30},
        {{.fact = SLURM_HAS_OTHER_JOBS}, "accounting/QOS policy (job submit limit, user's", 30},
        {{.fact = SLURM_HAS_OTHER_JOBS}, "QOSMaxSubmitJobPerUserLimit", ENDLESS},
        {{.fact = SLURM_HAS_NO_JOB}, "AssocGrpSubmitJobsLimit", ENDLESS},
        {{.fact = SLURM_HAS_NO_JOB}, "AssocMaxSubmitJobLimit", 30},
        {{.fact = SLURM_HAS_OTHER_JOBS}, "Invalid node name specified", 0},
        {{.fact = SLURM_NOT_ASKED}, "sbatch: not found", 0},
        {{.fact = SLURM_HAS_NO_JOB}, "Socket timed out", 30},
        {{.fact = SLURM_HAS_NO_JOB, .was_granted = true}, "Invalid account", 600},
    };
    ARRAY_EACH(each, cases, ARRAY_LEN(cases)) {
        struct slurm_failures failures = each->failures;
        uint64_t at_s = 0;
        while (at_s < ENDLESS &&
               slurm_retry_judge(&failures, each->error, at_s) != SLURM_RETRY_OVER)
            at_s += failures.pause_s;
        EQUAL(MIN_OF(at_s, ENDLESS), each->lasts_s, each->error);
    }
}

static void test_ends(void)
{
    static const struct {
        const char *row, *errors;
        enum slurm_end_cause cause;
    } cases[] = {
        {"", "", SLURM_END_UNKNOWN},
        {"R   N/A  0  None", "task 0: Killed", SLURM_END_UNKNOWN},
        {"CG  N/A  0  None", "", SLURM_END_CANCELLED},
        {"CG  N/A  0  TimeLimit", "", SLURM_END_TIME_LIMIT},
        {"R   2030-01-02T03:04:05  0  None", "", SLURM_END_PREEMPTED},
        {"CG  N/A  1  None", "", SLURM_END_REQUEUED},
        {"NF  N/A  0  NodeDown", "", SLURM_END_NODE_FAILURE},
        {"R   N/A  0  None", "StepId=3.0 exceeded memory limit", SLURM_END_MEMORY},
        {"CG  N/A  0  None", "Detected 1 oom_kill event", SLURM_END_MEMORY},
    };
    ARRAY_EACH(each, cases, ARRAY_LEN(cases))
        EQUAL(slurm_end_cause_of(each->row, each->errors), each->cause, each->row);
}

int main(void)
{
    TEST(test_sizes);
    TEST(test_words_of_a_demand);
    TEST(test_warnings);
    TEST(test_refusals);
    TEST(test_held_demands);
    TEST(test_kept_places);
    TEST(test_fields);
    TEST(test_held_spawns);
    TEST(test_stand_ins);
    TEST(test_minimum);
    TEST(test_remembered_limits);
    TEST(test_idle_room);
    TEST(test_retries);
    TEST(test_ends);
    return tap_done();
}
