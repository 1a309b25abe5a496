/* SPDX-License-Identifier: BSD-3-Clause */
/* A task takes on the allowance of its caller, with made-up cgroups and the real affinity. */
#include "system/allowance.h"

#include "system/machine.h"
#include "tap.h"

#include <sys/stat.h>

static char root[] = "/tmp/pvm-allowance-XXXXXX";
static struct allowance caller, other;
static struct strbuf text;

static void put(const char *path, const char *content)
{
    char full[512];
    snprintf(full, sizeof(full), "%s%s", root, path);
    for (char *slash = full + strlen(root) + 1; (slash = strchr(slash, '/')); slash++) {
        *slash = '\0';
        mkdir(full, 0700);
        *slash = '/';
    }
    FILE *file = fopen(full, "w");
    if (!file || fputs(content, file) < 0 || fclose(file) != 0)
        abort();
}

static const char *entering(void)
{
    strbuf_fini(&text);
    return allowance_enter(root, &caller, &text) ? strbuf_text(&text) : "elsewhere";
}

static void as_text(void)
{
    static const char *const bad[] = {"",         "a",         "a 01",   "a 01 1",
                                      "a 01 1 1", "a xy 1 1 ", " 1 0 1 "};
    put("/proc/self/cgroup", "1:name=x:/y\n0::/my scope\n");
    put("/sys/fs/cgroup/my scope/cpu.max", "200000 100000\n");
    put("/sys/fs/cgroup/my scope/memory.max", "33554432\n");
    allowance_read(root, &caller);
    allowance_format(&caller, &text);
    allowance_parse(&other, text.text);
    OK(other.quota_count == 2 && other.memory_bytes == 32 << 20 &&
           str_equal(other.cgroup, "/my scope") &&
           memcmp(other.cpus, caller.cpus, sizeof(other.cpus)) == 0,
       "it survives its text");
    for (size_t i = 0; i < ARRAY_LEN(bad); i++) {
        allowance_parse(&other, bad[i]);
        EQUAL(allowance_processors(&other, &other), UINT32_MAX, "other text limits nothing");
    }
}

static void cgroups(void)
{
    char path[128], joined[8] = "";
    memset(caller.cpus, 0xff, sizeof(caller.cpus));
    EQUAL(allowance_processors(&caller, &caller), 2, "the quota counts");
    SAME_TEXT(entering(), "", "inside the cgroup all is kept");
    put("/proc/self/cgroup", "0::/daemon\n");
    put("/sys/fs/cgroup/my scope/cgroup.procs", "");
    OK(strstr(entering(), "limit of 2 processors and 32 MiB is not enforced"), "outside it is not");
    snprintf(path, sizeof(path), "%s/sys/fs/cgroup/my scope/cgroup.procs", root);
    FILE *file = fopen(path, "r");
    CHECK(file);
    OK(fgets(joined, sizeof(joined), file) && str_equal(joined, "0"),
       "though it has tried to join");
    fclose(file);
    other = caller;
    *caller.computer ^= 1;
    SAME_TEXT(entering(), "elsewhere", "another computer has limits of its own");
    EQUAL(allowance_processors(&caller, &other), UINT32_MAX, "and all its processors");
}

static void affinity(void)
{
    uint16_t cpus[AFFINITY_CPUS_MAX];
    const uint32_t count = affinity_list(cpus);
    const uint16_t last = cpus[count - 1];
    allowance_read(root, &caller);
    memset(caller.cpus, 0, sizeof(caller.cpus));
    caller.cpus[sizeof(caller.cpus) - 1] = 0x80;
    OK(strstr(entering(), "lacks the processors"), "a refusal is told");
    caller.cpus[last / 8] |= (uint8_t)(1u << last % 8);
    OK(!*entering() && affinity_list(cpus) == 1 && cpus[0] == last, "it is bound as the caller is");
    memset(caller.cpus, 0xff, sizeof(caller.cpus));
    OK(!*entering() && machine_cpus_affine() == 1, "a narrower binding stays");
}

int main(void)
{
    char command[64];
    if (!mkdtemp(root))
        return 1;
    TEST(as_text);
    TEST(cgroups);
    TEST(affinity);
    strbuf_fini(&text);
    snprintf(command, sizeof(command), "rm -rf %s", root);
    OK(system(command) == 0, "the files are removed");
    return tap_done();
}
