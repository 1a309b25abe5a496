/* SPDX-License-Identifier: BSD-3-Clause */
/* A hundred hosts with the default patience, on a processor that they share (sim/processor.h):
 * what they send stays within what it can do, and overload ends when its cause does. */
#include "base/str.h"
#include "sim/host.h"
#include "sim/script.h"
#include "sim/task.h"
#include "tap.h"

enum { HOSTS = 100 };

static struct sim_world *world;

static bool command(const char *line)
{
    char error[256];
    if (sim_command(world, line, error, sizeof(error)) == 0)
        return true;
    printf("# %s: %s\n", line, error);
    return false;
}

static void start(int hosts)
{
    world = sim_world_create(1);
    CHECK(world && command("set dead-after-ms 20000") && command("set reports-unreachable 1") &&
          command("set receive-buffer-bytes 8388608") && sim_hosts_start(world, hosts) == 0 &&
          command("run 6000"));
}

static void finish(void)
{
    EQUAL(world->promises.broken, 0, "all promises hold");
    sim_world_destroy(world);
}

/* Runs until all others have removed the master, and none is suspended or has joined again. */
static bool recovers(unsigned seconds)
{
    for (unsigned i = 0; i < seconds; i++) {
        size_t whole = 0;
        sim_run_for(world, SIM_NS_PER_S);
        LIST_EACH(pos, following, &world->hosts) {
            const struct sim_host *host = LIST_ENTRY(pos, struct sim_host, link);
            whole += sim_host_is_running(host) && host->life == 0 && !host->suspended &&
                     node_host_count(host->node) == HOSTS - 1;
        }
        if (whole == HOSTS - 1)
            return true;
    }
    return false;
}

static void each_sent_at_most(uint64_t before, uint64_t most, const char *what)
{
    const uint64_t each = (world->net.counters.sent - before) / HOSTS;
    printf("# %u datagrams of each\n", (unsigned)each);
    OK(each <= most, what);
}

static void master_lost_on_slow_processor(void)
{
    start(HOSTS);
    const uint64_t before = world->net.counters.sent;
    CHECK(command("set datagram-work-us 450") && command("crash h1"));
    OK(recovers(25), "the master is removed, and nobody else");
    EQUAL(world->promises.suspensions, 0, "all keep their leases");
    each_sent_at_most(before, 130, "a slow processor brings no storm");
    finish();
}

static void paths_are_searched(void)
{
    char line[64];
    start(HOSTS);
    for (int i = 2; i <= HOSTS; i++) {
        str_format(line, sizeof(line), "task t%d on h%d", i, i);
        CHECK(command(line));
    }
    CHECK(command("run 100") && command("t50 send t70 1 100") && command("run 100") &&
          command("cut h50 h70") && command("cut h50 h90") && command("t50 send t70 2 100") &&
          command("t50 send t90 3 100") && command("run 1000"));
    EQUAL(sim_task_named(world, "t70")->received_count, 2, "a link in use soon finds a relay");
    EQUAL(sim_task_named(world, "t90")->received_count, 1, "and so does a new one");
    CHECK(command("crash h1"));
    const uint64_t before = world->net.counters.sent;
    for (int i = 2; i <= HOSTS; i++) {
        str_format(line, sizeof(line), "t%d put box 8", i);
        CHECK(command(line));
    }
    OK(recovers(21), "a master for which all have requests is removed");
    each_sent_at_most(before, 175, "the search for a path to it dies down");
    finish();
}

static void overload_ends(void)
{
    start(HOSTS);
    const uint64_t before = world->net.counters.sent;
    CHECK(command("set datagram-work-us 3000") && command("crash h1") && command("run 25000"));
    size_t stopped = 0; /* the daemons may not have had a turn since */
    LIST_EACH(pos, following, &world->hosts)
        stopped += LIST_ENTRY(pos, struct sim_host, link)->watchdog.has_stopped_tasks;
    OK(stopped > HOSTS / 2, "without a processor most leases end");
    world->settings.datagram_work_ns = (uint64_t)tap_size(100, 150) * SIM_NS_PER_US;
    OK(recovers(80), "with one all hosts go on, and none was removed");
    each_sent_at_most(before, (uint64_t)tap_size(600, 900), "they do not keep each other busy");
    finish();
}

static void new_hosts_wait_quietly(void)
{
    start(1);
    CHECK(command("task a on h1") && command("run 100") && command("start-hangs h4") &&
          command("a add h2 h3 h4") && command("run 1000"));
    const struct sim_socket *socket = &sim_world_host(world, "h1")->socket;
    const uint64_t before = socket->received;
    CHECK(command("run 20000"));
    EQUAL(socket->received - before, 10, "two that wait for a third each ask every 4 s");
    finish();
}

int main(void)
{
    TEST(master_lost_on_slow_processor);
    TEST(paths_are_searched);
    TEST(overload_ends);
    TEST(new_hosts_wait_quietly);
    return tap_done();
}
