/* SPDX-License-Identifier: BSD-3-Clause */
/* The pool's options and variables, and their precedence. */
#include "pvmd/state/poolconf.h"

#include "base/str.h"
#include "tap.h"

#include <stdlib.h>

static struct pool_settings settings;
static char error[CONFIG_ERROR_BYTES];

static void forget(void)
{
    slurm_job_fini(&settings.job);
    settings = (struct pool_settings){0};
}

static void clear(void)
{
    static const char *const names[] = {"PVM_POOL",     "PVM_POLICY",   "PVM_SIZE",
                                        "PVM_PARTITION", "NX_DFLT_SIZE", "SLURM_JOB_ID",
                                        "SLURMD_NODENAME", "SLURM_HET_SIZE", "PVM_FABRIC", "PATH"};
    for (size_t i = 0; i < sizeof(names) / sizeof(*names); i++)
        unsetenv(names[i]);
    forget();
    error[0] = '\0';
}

static const char *provider(bool is_new_host)
{
    return poolconf_finish(&settings, is_new_host, error) < 0 ? error
           : settings.provider                                ? settings.provider
                                                              : "none";
}

static void test_who_has_nodes(void)
{
    clear();
    SAME_TEXT(provider(false), "none", "nobody asked: an ordinary host");
    clear();
    poolconf_option(&settings, "-sz", "3", error);
    SAME_TEXT(provider(false), "local", "a size alone is for processes of this machine");
    SAME_TEXT(settings.policy->name, "nodes", "as they are needed");
    clear();
    poolconf_option(&settings, "-pn", "fast", error);
    SAME_TEXT(provider(false), "slurm", "partitions are Slurm's");
    clear();
    poolconf_option(&settings, "--slurm", "8", error);
    setenv("PATH", "/nowhere", 1);
    OK(strstr(provider(false), "slurm=8"), "--slurm without Slurm names the host option");
    SAME_TEXT(settings.provider, "slurm", "--slurm 8");
    EQUAL(settings.size, 8, "says both");
}

static void test_in_a_job(void)
{
    clear();
    setenv("SLURM_JOB_ID", "7", 1);
    setenv("SLURM_JOB_NODELIST", "n1", 1);
    SAME_TEXT(provider(false), "slurm", "salloc -N1 does not compute on the login node");
    forget();
    setenv("SLURMD_NODENAME", "n1", 1);
    SAME_TEXT(provider(false), "none", "a job of one node is like any machine");
    setenv("SLURM_JOB_NODELIST", "n[1-4]", 1);
    forget();
    SAME_TEXT(provider(true), "none", "a host that another one started has no nodes");
    forget();
    SAME_TEXT(provider(false), "slurm", "but who begins a machine there has the job's");
    OK(settings.is_given, "which need not be asked for");
    forget();
    poolconf_option(&settings, "-pool", "none", error);
    SAME_TEXT(provider(false), "none", "unless the user wants none");
}

static void test_variables(void)
{
    clear();
    setenv("NX_DFLT_SIZE", "5", 1);
    setenv("PVM_POLICY", "cube", 1);
    setenv("PVM_FABRIC", "tcp", 1);
    SAME_TEXT(provider(false), "local", "variables do as well");
    EQUAL(settings.size, 5, "the older names too");
    SAME_TEXT(settings.policy->name, "cube", "a policy");
    SAME_TEXT(settings.fabric, "tcp", "and the fabric for tasks");
    forget();
    setenv("PVM_SIZE", "6", 1);
    poolconf_option(&settings, "-sz", "7", error);
    provider(false);
    EQUAL(settings.size, 7, "an option goes before both");
}

static void test_refusals(void)
{
    clear();
    EQUAL(poolconf_option(&settings, "-sz", "0", error), -1, "no nodes");
    OK(strstr(error, "from 1 to 16384"), "with words");
    EQUAL(poolconf_option(&settings, "-pool", "pbs", error), -1, "an unknown scheduler");
    OK(strstr(error, "local, slurm, command or none"), "with those that there are");
    EQUAL(poolconf_option(&settings, "-policy", "torus", error), -1, "an unknown policy");
    OK(strstr(error, "nodes, default, partition, cube or parts"), "the same");
    EQUAL(poolconf_option(&settings, "-pn", NULL, error), -1, "a value is missing");
    OK(!poolconf_is_option("-s") && poolconf_is_option("-sz"), "options are whole words");
    clear();
}

int main(void)
{
    TEST(test_who_has_nodes);
    TEST(test_in_a_job);
    TEST(test_variables);
    TEST(test_refusals);
    return tap_done();
}
