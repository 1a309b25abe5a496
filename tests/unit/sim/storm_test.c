/* SPDX-License-Identifier: BSD-3-Clause */
/* Hard work is never taken for a death. All daemons share one processor (sim/processor.h), and the
 * tasks of all hosts ask at once for more than that processor can do within a lease. The work ends
 * late, but no lease ends, no host is removed and the master stays. */
#include "base/str.h"
#include "sim/host.h"
#include "sim/script.h"
#include "sim/task.h"
#include "sim/toycrypto.h"
#include "tap.h"

enum { HOSTS_MAX = 200, LIMIT_S = 400 };

static struct sim_world *world;
static struct sim_task *tasks[HOSTS_MAX];
static int hosts;

static void run_command(const char *line)
{
    char error[256];
    CHECK(sim_command(world, line, error, sizeof(error)) == 0);
}

/* One task on each host, and a processor that needs |seconds| for the key exchanges of all pairs,
 * at about 40 datagrams' work each. */
static void start(int count, uint64_t seconds)
{
    char line[64];
    hosts = count;
    world = sim_world_create(1);
    CHECK(world && hosts <= HOSTS_MAX);
    run_command("set dead-after-ms 20000");
    CHECK(sim_hosts_start(world, hosts) == 0);
    for (int i = 0; i < hosts; i++) {
        str_format(line, sizeof(line), "task t%d on h%d", i, i + 1);
        run_command(line);
        str_format(line, sizeof(line), "t%d", i);
        tasks[i] = sim_task_named(world, line);
    }
    run_command("run 6000");
    world->settings.datagram_work_ns = seconds * SIM_NS_PER_S /
                                       (uint64_t)(40 * hosts * (hosts - 1) / 2);
}

/* The work of all daemons on keys so far, in whole key exchanges. */
static double count_exchanges(void)
{
    uint64_t sum = 0;
    LIST_EACH(pos, following, &world->hosts)
        sum += toycrypto_multiplications(LIST_ENTRY(pos, struct sim_host, link)->crypto);
    return (double)sum / TOYCRYPTO_PER_EXCHANGE;
}

static double count_linked_pairs(void)
{
    uint64_t ends = 0;
    for (int i = 0; i < hosts; i++) {
        const struct mesh_counters *counters = mesh_counters(tasks[i]->proc->host->mesh);
        ends += counters->handshakes - counters->rekeys;
    }
    return (double)ends / 2;
}

static bool await_all(bool (*is_done)(const struct sim_task *task))
{
    int done = 0, seconds = 0;
    while (done < hosts && seconds < LIMIT_S && !world->promises.suspensions) {
        sim_run_for(world, SIM_NS_PER_S);
        seconds++;
        while (done < hosts && !world->promises.suspensions && is_done(tasks[done]))
            done++;
    }
    printf("# %d hosts: %d s\n", hosts, seconds);
    return done == hosts;
}

static void finish(int host_count)
{
    run_command("run 20000");
    EQUAL(world->promises.suspensions, 0, "no lease ends");
    EQUAL(world->promises.removals, 0, "no host is removed");
    EQUAL(world->promises.leaders, 1, "the master stays");
    EQUAL(node_host_count(sim_world_host(world, "h1")->node), host_count, "and lists all hosts");
    EQUAL(world->promises.broken, 0, "all promises hold");
    sim_world_destroy(world);
}

/* All tasks take the receivers in the same order, as programs do. */
static void send_to_all(void)
{
    for (int from = 0; from < hosts; from++) {
        for (int to = 0; to < hosts; to++)
            CHECK(sim_task_send(tasks[from], tasks[to]->tid, 1, 4) >= 0);
    }
}

static bool has_heard_all(const struct sim_task *task)
{
    return task->received_count == (uint64_t)hosts;
}

static bool is_answered(const struct sim_task *task)
{
    return sim_task_open_requests(task) == 0;
}

static void try_all_to_all(int count, uint64_t seconds)
{
    start(count, seconds);
    const double before = count_exchanges(), linked = count_linked_pairs();
    send_to_all();
    OK(await_all(has_heard_all), "each task hears from each other");
    const double each = (count_exchanges() - before) / (hosts * (hosts - 1) / 2.0 - linked);
    printf("# %d hosts: %.3f key exchanges for each pair that had no keys\n", hosts, each);
    OK(each <= 1.1, "at the cost of at most 1.1 key exchanges a pair");
    finish(hosts);
}

static void all_to_all(void)
{
    try_all_to_all(tap_size(30, 100), 0);
    try_all_to_all(tap_size(40, 200), 25);
}

static void storm_of_spawns(void)
{
    start(tap_size(40, 100), 15);
    for (int i = 0; i < hosts; i++)
        CHECK(sim_task_spawn(tasks[i], "exit", 0, "", hosts) >= 0);
    OK(await_all(is_answered), "each task starts a child on each host");
    finish(hosts);
}

static void election_in_storm(void)
{
    start(tap_size(40, 100), 25);
    run_command("run 70000"); /* the links that only the joins have used go dormant */
    send_to_all();
    run_command("run 1000");
    run_command("kill h1");
    int seconds = 0;
    while (node_host_count(tasks[1]->proc->host->node) == (size_t)hosts && seconds++ < LIMIT_S)
        sim_run_for(world, SIM_NS_PER_S);
    printf("# removed after %d s\n", seconds);
    int waiting = 0;
    for (int i = 1; i < hosts; i++)
        waiting += tasks[i]->received_count < (uint64_t)hosts - 1;
    OK(waiting > hosts / 2, "a dead master is replaced and removed before the all-to-all ends");
    run_command("run 40000");
    EQUAL(world->promises.suspensions, 0, "no lease ends");
    EQUAL(world->promises.removals, 0, "no living host is removed");
    EQUAL(world->promises.broken, 0, "all promises hold");
    sim_world_destroy(world);
}

static bool knows_new_hosts(const struct sim_task *task)
{
    return node_host_count(task->proc->host->node) == 2 * (size_t)hosts;
}

static void storm_of_joins(void)
{
    static char texts[HOSTS_MAX][16];
    char *names[HOSTS_MAX];
    start(tap_size(40, 100), 15);
    for (int i = 0; i < hosts; i++) {
        names[i] = texts[i];
        str_format(texts[i], sizeof(texts[i]), "h%d", hosts + i + 1);
    }
    CHECK(sim_task_addhosts(tasks[0], names, hosts) >= 0);
    send_to_all();
    OK(await_all(knows_new_hosts) && await_all(has_heard_all),
       "the hosts double while each task hears from each other");
    finish(2 * hosts);
}

int main(void)
{
    TEST(all_to_all);
    TEST(storm_of_spawns);
    TEST(storm_of_joins);
    TEST(election_in_storm);
    return tap_done();
}
