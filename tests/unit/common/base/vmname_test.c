/* SPDX-License-Identifier: BSD-3-Clause */
/* Whether a socket is that of a job's submitter. */
#include "base/check.h"
#include "base/str.h"
#include "base/vmname.h"

#include "tap.h"

static char *job, *mark;

static char *variable(const char *name)
{
    return str_equal(name, "SLURM_JOB_ID") ? job : str_equal(name, VM_NO_JOB) ? mark : NULL;
}

static void test_names_of_machines(void)
{
    OK(vm_name_is_valid("a.b_c-1"), "letters, digits, dot, underscore, dash");
    OK(!vm_name_is_valid(""), "not empty");
    OK(!vm_name_is_valid(".."), "not a way out of the directory");
    OK(!vm_name_is_valid("a/b"), "no slash");
    OK(!vm_name_is_valid("a b") && !vm_name_is_valid("a\nb"), "no blanks");
    char longest[VM_NAME_BASE_BYTES_MAX + 2];
    memset(longest, 'x', sizeof(longest));
    longest[VM_NAME_BASE_BYTES_MAX + 1] = '\0';
    OK(!vm_name_is_valid(longest), "not longer than the limit");
    longest[VM_NAME_BASE_BYTES_MAX] = '\0';
    OK(vm_name_is_valid(longest), "as long as the limit");
}

int main(void)
{
    static const struct {
        char *socket, *job, *mark;
        bool is_other;
        const char *what;
    } cases[] = {
        {"/t/pvm-1/default.job-12/h/sock", "12", "1", false, "the daemon of our job"},
        {"/t/pvm-1/default.job-12-3/h/sock", "12", NULL, false, "also after a requeue"},
        {"/t/pvm-1/default.job-12/h/sock", "1", NULL, true, "a job with a longer number"},
        {"/t/pvm-1/default.job-12/h/sock", "123", NULL, true, "or a shorter one"},
        {"/t/pvm-1/a.job-7.nodes.job-12/n/sock-1", "7", NULL, true, "an agent in another job"},
        {"/t/pvm-1/default/h/sock", "12", "1", true, "a daemon outside of all jobs"},
        {"/t/pvm-1/default/h/sock", "12", NULL, false, "but not if the user has named it"},
        {"/t/pvm-1/default.job-12/h/sock", NULL, "1", false, "no job, no submitter"},
        {"/x.job-3/pvm-1/default/h/sock", "12", NULL, false, "only the machine's folder counts"},
        {"sock", "12", NULL, false, "a short path"},
        {NULL, "12", "1", false, "no socket"}};
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        job = cases[i].job;
        mark = cases[i].mark;
        OK(vm_is_of_other_job(cases[i].socket, variable) == cases[i].is_other, cases[i].what);
    }
    TEST(test_names_of_machines);
    return tap_done();
}
