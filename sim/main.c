/* SPDX-License-Identifier: BSD-3-Clause */
/* The command line of pvmsim. README.md lists the commands and exit codes. */
#define _POSIX_C_SOURCE 200809L
#include "base/mem.h"
#include "sim/barrier.h"
#include "sim/barrier_cost.h"
#include "sim/detached.h"
#include "sim/plans.h"
#include "sim/scale.h"
#include "sim/script.h"
#include "sim/seeds.h"
#include "sim/soak.h"
#include "sim/swarm.h"
#include "sim/team.h"
#include "wire/tid.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/types.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

static const char *const program = "pvmsim";

enum { EXIT_USAGE = 1, EXIT_UNSAFE = 3, EXIT_STUCK = 4 };

static int exit_code(enum sim_verdict verdict)
{
    return verdict == SIM_FINE ? 0 : verdict == SIM_UNSAFE ? EXIT_UNSAFE
                                 : verdict == SIM_STUCK ? EXIT_STUCK
                                                        : EXIT_USAGE;
}

static int usage(void)
{
    fputs(
        "usage: pvmsim scenario [--accept] FILE...    run stories and compare (TAP)\n"
        "       pvmsim seeds FROM COUNT [--scenario calm|wire|crashes|any] [--twice] [--first]\n"
        "              [--jobs N] [--minutes M] [--state FILE] [--hashes]\n"
        "       pvmsim detached FROM COUNT                a detached run under faults\n"
        "       pvmsim barriers FROM COUNT [--trace=...]  a group's barriers under faults\n"
        "       pvmsim tokens FROM COUNT [--trace=...]    the same with rounds among the tasks\n"
        "       pvmsim rounds MEMBERS...                  a table of what a barrier costs\n"
        "       pvmsim teams FROM COUNT [--trace=...]     a team under faults\n"
        "       pvmsim recovery MEMBERS...                a table of the rounds of a recovery\n"
        "       pvmsim plans FROM COUNT                   collective operations under faults\n"
        "       pvmsim plan-cost [--cores] OPERATION HOST,HOST,... BYTES...    a HOST for "
        "each member\n"
        "       pvmsim scale HOSTS...                     a table of what a host costs\n"
        "       pvmsim soak [--hosts N] [--minutes M] [--seed S] [--pause MS] [--trace=...]\n"
        "       pvmsim run --seed S [--scenario NAME] [--trace[=task,host,fault,dm,tm,log,net]]\n",
        stderr);
    return EXIT_USAGE;
}

/* ---- scenarios ---- */

static char *read_file(const char *path)
{
    FILE *file = fopen(path, "rb");
    if (!file)
        return NULL;
    struct strbuf text;
    char part[4096];
    size_t length;
    strbuf_init(&text);
    while ((length = fread(part, 1, sizeof(part), file)) > 0)
        strbuf_add(&text, part, length);
    fclose(file);
    char *copy = mem_strdup(strbuf_text(&text));
    strbuf_fini(&text);
    return copy;
}

static int write_file(const char *path, const struct strbuf *text)
{
    FILE *file = fopen(path, "wb");
    if (!file)
        return -1;
    const size_t written = fwrite(strbuf_text(text), 1, text->length, file);
    return fclose(file) == 0 && written == text->length ? 0 : -1;
}

/* The first line that differs, from both sides. */
static void print_difference(const char *wanted, const char *told)
{
    size_t line = 1;
    const char *wanted_line = wanted;
    const char *told_line = told;
    for (; *wanted && *wanted == *told; wanted++, told++) {
        if (*wanted != '\n')
            continue;
        line++;
        wanted_line = wanted + 1;
        told_line = told + 1;
    }
    printf("# line %zu\n#   wanted: %.*s\n#   told:   %.*s\n", line,
           (int)strcspn(wanted_line, "\n"), wanted_line, (int)strcspn(told_line, "\n"), told_line);
}

static enum sim_verdict run_file(const char *path, bool accept, int number)
{
    char *text = read_file(path);
    if (!text) {
        printf("not ok %d - %s\n# cannot be read\n", number, path);
        return SIM_BAD_SCRIPT;
    }
    struct strbuf told, again;
    uint64_t hash, hash_again;
    char reason[512], reason_again[512];
    strbuf_init(&told);
    strbuf_init(&again);
    const uint64_t buffers_before = buf_live_count();
    enum sim_verdict verdict = sim_script_run(text, 1, &told, &hash, reason, sizeof(reason));
    sim_script_run(text, 1, &again, &hash_again, reason_again, sizeof(reason_again));
    if (verdict == SIM_FINE && hash != hash_again) {
        verdict = SIM_UNSAFE;
        str_format(reason, sizeof(reason), "a second run of the same seed went otherwise");
    }
    if (verdict == SIM_FINE && buf_live_count() != buffers_before) {
        verdict = SIM_UNSAFE;
        str_format(reason, sizeof(reason), "buffers are never given back");
    }
    const bool differs = !str_equal(text, strbuf_text(&told));
    if (accept && differs && write_file(path, &told) < 0)
        printf("# %s cannot be written\n", path);
    const bool passed = verdict == SIM_FINE && (accept || !differs);
    printf("%sok %d - %s\n", passed ? "" : "not ", number, path);
    if (verdict != SIM_FINE)
        printf("# %s\n", reason);
    if (differs && !accept)
        print_difference(text, strbuf_text(&told));
    if (differs && !accept && verdict == SIM_FINE)
        verdict = SIM_BAD_SCRIPT;
    strbuf_fini(&told);
    strbuf_fini(&again);
    mem_free(text);
    return verdict;
}

static int command_scenario(int argc, char **argv)
{
    bool accept = false;
    int number = 0;
    enum sim_verdict worst = SIM_FINE;
    for (int i = 0; i < argc; i++) {
        if (str_equal(argv[i], "--accept")) {
            accept = true;
            continue;
        }
        const enum sim_verdict verdict = run_file(argv[i], accept, ++number);
        if (verdict > worst)
            worst = verdict;
    }
    printf("1..%d\n", number);
    return number ? exit_code(worst) : usage();
}

/* ---- seeds ---- */

static bool number_argument(const char *text, uint64_t *value)
{
    char *end;
    if (!text)
        return false;
    *value = strtoull(text, &end, 0);
    return end != text && *end == '\0';
}

/* One option of `seeds` at argv[0]; how many words it took, 0 = not understood. */
static int seeds_option(int argc, char **argv, struct sim_seeds_order *order)
{
    uint64_t value;
    if (str_equal(argv[0], "--twice"))
        return order->twice = true;
    if (str_equal(argv[0], "--first"))
        return order->first = true;
    if (str_equal(argv[0], "--hashes"))
        return order->hashes = true;
    if (argc < 2)
        return 0;
    if (str_equal(argv[0], "--scenario"))
        return sim_mix_parse(argv[1], &order->mix) < 0 ? 0 : 2;
    if (str_equal(argv[0], "--state")) {
        order->state = argv[1];
        return 2;
    }
    if (!number_argument(argv[1], &value))
        return 0;
    if (str_equal(argv[0], "--jobs"))
        order->jobs = (unsigned)MAX_OF(value, UINT64_C(1));
    else if (str_equal(argv[0], "--minutes"))
        order->minutes = (double)value;
    else
        return 0;
    return 2;
}

static int command_seeds(int argc, char **argv)
{
    struct sim_seeds_order order = {.mix = SIM_MIX_ANY, .jobs = 1, .program = program};
    if (argc < 2 || !number_argument(argv[0], &order.from) ||
        !number_argument(argv[1], &order.count) || !order.from)
        return usage();
    for (int i = 2, words; i < argc; i += words) {
        words = seeds_option(argc - i, argv + i, &order);
        if (!words)
            return usage();
    }
    return exit_code(sim_seeds_run(&order));
}

/* ---- measures ---- */

static double real_seconds(void)
{
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    return (double)now.tv_sec + (double)now.tv_nsec / 1e9;
}

/* Resident memory, from /proc; 0 where there is none. */
static uint64_t bytes_now(void)
{
    enum { PAGE_BYTES = 4096 };
    unsigned long long size, resident = 0;
    FILE *file = fopen("/proc/self/statm", "r");
    if (!file)
        return 0;
    if (fscanf(file, "%llu %llu", &size, &resident) != 2)
        resident = 0;
    fclose(file);
    return resident * PAGE_BYTES;
}

/* Each size in a process of its own, so that memory is counted from nothing. */
static int command_scale(int argc, char **argv)
{
    uint64_t hosts, tasks_per_host = 20;
    int worst = 0;
    printf("| hosts | tasks | add all, s | spawn all, s | task exit told, ms "
           "| daemon killed told, ms | power lost told, ms | master killed told, ms "
           "| idle datagrams/s: mean | most | master | idle bytes/s "
           "| datagrams of the master per add | of one more host "
           "| of the busiest in the spawn | when the master falls silent | then of each "
           "| memory per daemon, KB "
           "| events/s, real | real s |\n|%s\n",
           "---:|---:|---:|---:|---:|---:|---:|---:|---:|---:|"
           "---:|---:|---:|---:|---:|---:|---:|---:|---:|---:|");
    for (int i = 0; i < argc; i++) {
        if (str_equal(argv[i], "--tasks") && i + 1 < argc &&
            number_argument(argv[i + 1], &tasks_per_host)) {
            i++;
            continue;
        }
        if (!number_argument(argv[i], &hosts) || hosts < 1 || hosts > 4000)
            return usage();
        fflush(stdout);
        const pid_t pid = fork();
        if (pid == 0) {
            struct sim_scale scale;
            sim_scale_run((uint32_t)hosts, (uint32_t)(hosts * tasks_per_host), bytes_now,
                          real_seconds, &scale);
            printf("| %u | %u | %.2f | %.2f | %.1f | %.1f | %.0f | %.1f "
                   "| %.2f | %.2f | %.2f | %.0f "
                   "| %.1f | %.0f | %.0f | %.0f | %.0f | %.1f | %.0f | %.1f |%s\n",
                   (unsigned)scale.hosts, (unsigned)scale.tasks, scale.burst_s, scale.spawn_s,
                   scale.exit_notice_ms, scale.kill_notice_ms, scale.silence_notice_ms,
                   scale.master_notice_ms, scale.idle_datagrams, scale.idle_datagrams_max,
                   scale.idle_datagrams_master, scale.idle_bytes, scale.burst_datagrams_master,
                   scale.one_datagrams_master, scale.spawn_datagrams, scale.succession_datagrams,
                   scale.succession_datagrams_mean, scale.daemon_bytes / 1024, scale.events_per_s,
                   scale.real_s, scale.complete ? "" : " (not complete)");
            exit(scale.complete ? 0 : EXIT_STUCK);
        }
        int status = 0;
        if (pid < 0 || waitpid(pid, &status, 0) != pid || status != 0)
            worst = EXIT_STUCK;
    }
    return worst;
}

static void write_line(void *context, const char *line)
{
    fputs(line, context);
    putc('\n', context);
}

/* Runs quarters of a virtual hour until the real time limit. */
static int command_soak(int argc, char **argv)
{
    uint64_t seed = 1, hosts = 100, minutes = 1, drift = 500, pause_ms = 7500;
    uint32_t shown = 0;
    for (int i = 0; i < argc; i += 2) {
        if (str_has_prefix(argv[i], "--trace=") && sim_trace_parse(argv[i] + 8, &shown) == 0) {
            i--;
            continue;
        }
        uint64_t *value = str_equal(argv[i], "--hosts")     ? &hosts
                          : str_equal(argv[i], "--minutes") ? &minutes
                          : str_equal(argv[i], "--seed")    ? &seed
                          : str_equal(argv[i], "--drift")   ? &drift
                          : str_equal(argv[i], "--pause")   ? &pause_ms
                                                            : NULL;
        if (!value || i + 1 == argc || !number_argument(argv[i + 1], value))
            return usage();
    }
    const double end_s = real_seconds() + (double)minutes * 60;
    double hours = 0;
    bool sound = true;
    do {
        const struct sim_soak_order order = {.seed = seed,
                                              .hosts = (uint32_t)hosts,
                                              .virtual_hours = 0.25,
                                              .drift_ppm = drift,
                                              .pause_ms = pause_ms,
                                              .shown = shown,
                                              .write = write_line,
                                              .context = stdout};
        struct sim_soak_result result;
        sim_soak_run(&order, &result);
        hours += result.virtual_hours;
        sound = sound && !result.removals && !result.suspensions && !result.broken;
        printf("# seed %llu: %.3f h, %llu blackouts, %llu stops, %llu starvations, %llu datagrams, "
               "%.1f%% lost, %llu leaders, %llu removed, %llu stood still, %llu promises broken\n",
               (unsigned long long)seed, result.virtual_hours,
               (unsigned long long)result.blackouts, (unsigned long long)result.stops,
               (unsigned long long)result.starvations, (unsigned long long)result.datagrams,
               result.datagrams ? 100.0 * (double)result.lost / (double)result.datagrams : 0.0,
               (unsigned long long)result.leaders, (unsigned long long)result.removals,
               (unsigned long long)result.suspensions, (unsigned long long)result.broken);
        fflush(stdout);
        seed++;
    } while (real_seconds() < end_s);
    printf("%sok 1 - %.2f virtual hours of %llu hosts, nobody removed\n1..1\n", sound ? "" : "not ",
           hours, (unsigned long long)hosts);
    return sound ? 0 : EXIT_UNSAFE;
}

/* ---- one seed ---- */

static int command_run(int argc, char **argv)
{
    uint64_t seed = 1;
    enum sim_mix mix = SIM_MIX_ANY;
    uint32_t shown = 0;
    for (int i = 0; i < argc; i++) {
        if (str_equal(argv[i], "--seed") && i + 1 < argc && number_argument(argv[i + 1], &seed))
            i++;
        else if (str_equal(argv[i], "--scenario") && i + 1 < argc &&
                 sim_mix_parse(argv[i + 1], &mix) == 0)
            i++;
        else if (str_equal(argv[i], "--trace"))
            sim_trace_parse("task,host,fault,dm,tm,log", &shown);
        else if (!str_has_prefix(argv[i], "--trace=") || sim_trace_parse(argv[i] + 8, &shown) < 0)
            return usage();
    }
    struct sim_swarm_result result;
    sim_swarm_run(seed, mix, shown, write_line, stdout, &result);
    printf("# seed %llu, %s\n# hash %016llx\n", (unsigned long long)seed, result.parameters,
           (unsigned long long)result.hash);
    if (result.verdict != SIM_FINE)
        printf("# %s\n", result.reason);
    return exit_code(result.verdict);
}

static void say_where(const char *condition, const char *file, int line)
{
    fflush(stdout);
    fprintf(stderr, "%s:%d: CHECK(%s) failed\n", file, line, condition);
}

static int command_detached(int argc, char **argv)
{
    struct sim_detached_outcome one = {0}, all = {0};
    uint64_t seed, count;
    if (argc != 2 || !number_argument(argv[0], &seed) || !number_argument(argv[1], &count))
        return usage();
    for (const uint64_t end = seed + count; seed < end && !one.violation; seed++) {
        sim_detached_run(seed, &one);
        all.jobs += one.jobs;
        all.faults += one.faults;
        all.takeovers += one.takeovers;
        all.adoptions += one.adoptions;
    }
    printf("%sok 1 - each result comes once\n", one.violation ? "not " : "");
    if (one.violation)
        printf("# seed %" PRIu64 ": %s\n", seed - 1, one.violation);
    printf("# %" PRIu64 " jobs, %" PRIu64 " faults, %" PRIu64 " controllers, %" PRIu64
           " adopted jobs\n1..1\n", all.jobs, all.faults, all.takeovers, all.adoptions);
    return !one.violation ? 0 : one.is_stuck ? EXIT_STUCK : EXIT_UNSAFE;
}

/* FROM COUNT [--trace=...] */
static bool seed_arguments(int argc, char **argv, uint64_t *seed, uint64_t *count, uint32_t *shown)
{
    return argc >= 2 && argc <= 3 && number_argument(argv[0], seed) &&
           number_argument(argv[1], count) &&
           (argc == 2 ||
            (str_has_prefix(argv[2], "--trace=") && sim_trace_parse(argv[2] + 8, shown) >= 0));
}

static int command_teams(int argc, char **argv)
{
    struct sim_team_outcome all = {.verdict = SIM_FINE};
    uint64_t seed, count;
    uint32_t shown = 0;
    if (!seed_arguments(argc, argv, &seed, &count, &shown))
        return usage();
    for (const uint64_t end = seed + count; seed < end && all.verdict == SIM_FINE; seed++)
        sim_team_run(seed, shown, write_line, stdout, &all);
    printf("%sok 1 - a team has the undisturbed bits, or all get the same error\n",
           all.verdict == SIM_FINE ? "" : "not ");
    if (all.verdict != SIM_FINE)
        printf("# seed %" PRIu64 ": %s\n", seed - 1, all.reason);
    printf("# %" PRIu64 " results, %" PRIu64 " errors, %" PRIu64 " recoveries, %" PRIu64
           " faults\n1..1\n", all.results, all.errors, all.recoveries, all.faults);
    return exit_code(all.verdict);
}

static int command_recovery(int argc, char **argv)
{
    printf("| members | rounds |\n|---:|---:|\n");
    for (int i = 0; i < argc; i++) {
        uint64_t members;
        if (!number_argument(argv[i], &members) || members < 2 || members > 4000)
            return usage();
        const double rounds = sim_team_rounds((uint32_t)members);
        if (rounds < 0)
            return EXIT_STUCK;
        printf("| %u | %.1f |\n", (unsigned)members, rounds);
    }
    return 0;
}

static int command_barriers(int argc, char **argv, bool has_tokens)
{
    struct sim_barrier_outcome all = {.verdict = SIM_FINE, .has_tokens = has_tokens};
    uint64_t seed, count;
    uint32_t shown = 0;
    if (!seed_arguments(argc, argv, &seed, &count, &shown))
        return usage();
    for (const uint64_t end = seed + count; seed < end && all.verdict == SIM_FINE; seed++)
        sim_barrier_run(seed, shown, write_line, stdout, &all);
    printf("%sok 1 - all survivors pass the same steps\n", all.verdict == SIM_FINE ? "" : "not ");
    if (all.verdict != SIM_FINE)
        printf("# seed %" PRIu64 ": %s\n", seed - 1, all.reason);
    printf("# %" PRIu64 " passes, %" PRIu64 " with a view, %" PRIu64 " calls by tokens, %" PRIu64
           " errors, %" PRIu64 " faults\n1..1\n",
           all.passes, all.views, all.by_tokens, all.failures, all.faults);
    return exit_code(all.verdict);
}

static int command_rounds(int argc, char **argv)
{
    printf("| hosts with a member | rounds | datagrams: most | master |\n|---:|---:|---:|---:|\n");
    for (int i = 0; i < argc; i++) {
        struct sim_barrier_cost cost;
        uint64_t members;
        if (!number_argument(argv[i], &members) || members < 1 || members > 4000)
            return usage();
        if (!sim_barrier_cost((uint32_t)members, &cost))
            return EXIT_STUCK;
        printf("| %u | %.2f | %.2f | %.2f |\n", (unsigned)members, cost.rounds, cost.datagrams_max,
               cost.datagrams_master);
    }
    return 0;
}

static int command_plans(int argc, char **argv)
{
    struct sim_plans_outcome one = {0}, all = {0};
    uint64_t seed, count;
    if (argc != 2 || !number_argument(argv[0], &seed) || !number_argument(argv[1], &count))
        return usage();
    for (const uint64_t end = seed + count; seed < end && !one.violation; seed++) {
        sim_plans_run(seed, &one);
        all.results += one.results;
        all.errors += one.errors;
    }
    printf("%sok 1 - each call ends, exact or with an error\n", one.violation ? "not " : "");
    if (one.violation)
        printf("# seed %" PRIu64 ": %s\n", seed - 1, one.violation);
    printf("# %" PRIu64 " results, %" PRIu64 " errors\n1..1\n", all.results, all.errors);
    return !one.violation ? 0 : one.is_stuck ? EXIT_STUCK : EXIT_UNSAFE;
}

/* An ordered allreduce has the name "ordered". */
static bool parse_operation(const char *name, struct sim_plans_call *call)
{
    static const char *const names[] = {
        [PLAN_ALLREDUCE] = "allreduce", [PLAN_ALLGATHER] = "allgather",
        [PLAN_ALLTOALL] = "alltoall",   [PLAN_ALLTOALLV] = "alltoallv",
        [PLAN_BROADCAST] = "broadcast", [PLAN_GATHERV] = "gatherv",
        [PLAN_SCATTERV] = "scatterv"};
    call->is_ordered = str_equal(name, "ordered");
    for (size_t i = 0; i < ARRAY_LEN(names); i++) {
        call->operation = (enum plan_operation)i;
        if (names[i] && str_equal(names[i], call->is_ordered ? "allreduce" : name))
            return true;
    }
    return false;
}

/* Hosts are numbered from 0, in the order of their first members. */
static bool parse_hosts(char *text, struct sim_plans_call *call)
{
    do {
        const long host = strtol(text, &text, 10);
        if (host < 0 || host > call->members || call->members == SIM_PLANS_MEMBERS_MAX)
            return false;
        call->hosts[call->members++] = (int)host;
    } while (*text++ == ',');
    return text[-1] == '\0';
}

static int command_plan_cost(int argc, char **argv)
{
    struct sim_plans_call call = {.has_cores = argc > 0 && str_equal(argv[0], "--cores")};
    const int first = call.has_cores ? 1 : 0;
    if (argc < first + 3 || !parse_operation(argv[first], &call) ||
        !parse_hosts(argv[first + 1], &call))
        return usage();
    puts("| part | rounds | hops | messages | bytes | most work | mean work |\n"
         "|---|---|---|---|---|---|---|");
    for (int i = first + 2; i < argc; i++) {
        struct sim_plans_outcome cost;
        uint64_t bytes;
        if (!number_argument(argv[i], &bytes) || bytes < sizeof(double))
            return usage();
        call.bytes = (size_t)bytes;
        sim_plans_measure(&call, &cost);
        if (cost.violation) {
            puts(cost.violation);
            return EXIT_UNSAFE;
        }
        printf("| %" PRIu64 " | %" PRIu64 " | %" PRIu64 " | %" PRIu64 " | %" PRIu64 " |", bytes,
               cost.rounds, cost.hops, cost.messages, cost.bytes);
        printf(" %" PRIu64 " | %" PRIu64 " |\n", cost.most_work,
               cost.all_work / (uint64_t)call.members);
    }
    return 0;
}

int main(int argc, char **argv)
{
    check_set_handler(say_where);
    if (argc < 2)
        return usage();
    if (str_equal(argv[1], "scenario"))
        return command_scenario(argc - 2, argv + 2);
    if (str_equal(argv[1], "seeds"))
        return command_seeds(argc - 2, argv + 2);
    if (str_equal(argv[1], "run"))
        return command_run(argc - 2, argv + 2);
    if (str_equal(argv[1], "detached"))
        return command_detached(argc - 2, argv + 2);
    if (str_equal(argv[1], "barriers") || str_equal(argv[1], "tokens"))
        return command_barriers(argc - 2, argv + 2, str_equal(argv[1], "tokens"));
    if (str_equal(argv[1], "rounds"))
        return command_rounds(argc - 2, argv + 2);
    if (str_equal(argv[1], "teams"))
        return command_teams(argc - 2, argv + 2);
    if (str_equal(argv[1], "recovery"))
        return command_recovery(argc - 2, argv + 2);
    if (str_equal(argv[1], "plans"))
        return command_plans(argc - 2, argv + 2);
    if (str_equal(argv[1], "plan-cost"))
        return command_plan_cost(argc - 2, argv + 2);
    if (str_equal(argv[1], "scale"))
        return command_scale(argc - 2, argv + 2);
    if (str_equal(argv[1], "soak"))
        return command_soak(argc - 2, argv + 2);
    return usage();
}
