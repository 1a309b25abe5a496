/* SPDX-License-Identifier: BSD-3-Clause */
/* Finds the writer of the file that has the name of a returned one. The files are real, so the
 * test shifts our own clock to imitate a file server whose clock is ahead or behind. */
#include "run/storing/placement_facts.h"

#include "base/each.h"
#include "base/hash.h"
#include "os/inventory.h"
#include "run/util/tree.h"
#include "tap.h"

#include <fcntl.h>
#include <stdlib.h>
#include <unistd.h>

#define NAME "out"
#define DRAFT "draft"

enum { MINUTE_US = 60 * US_PER_S, JOB = 7, SOURCE = 99 };
enum age { BEFORE_RUN, DURING_RUN };

static int64_t disk_lead_us;
static struct options options;
static struct destination to;
static struct job job;
static struct stored_files stored;
static struct unpacking unpacking;
static struct file_note *const note = &unpacking.receiver.note;

static struct stat put_file(const char *name, const char *text)
{
    struct stat status = {0};
    file_replace(name, text, strlen(text), 0);
    lstat(name, &status);
    return status;
}

/* The time by our clock, so many minutes after ours was written. */
static uint64_t minutes_later(int64_t minutes)
{
    return file_ctime_ns(&unpacking.ours) / NS_PER_US - (uint64_t)disk_lead_us +
           (uint64_t)(minutes * MINUTE_US);
}

/* The draft ends ten minutes after ours was written. */
static void begin(const char *ours, const char *theirs, enum age age)
{
    struct keyset *const sets[] = {&stored.inodes,        &stored.sources,   &stored.failed,
                                   &stored.failed_by_job, &stored.confirmed, &stored.relinked};
    ARRAY_EACH(set, sets, ARRAY_LEN(sets))
        if ((*set)->fd)
            close((*set)->fd);
    file_receiver_fini(&unpacking.receiver);
    stored = (struct stored_files){0};
    options = (struct options){0};
    to = (struct destination){0};
    job = (struct job){.host = "north", .binding.attempt = 1};
    unpacking = (struct unpacking){.stored = &stored,
                                   .job = &job,
                                   .to = &to,
                                   .options = &options,
                                   .number = JOB,
                                   .has_succeeded = true};
    unpacking.ours = put_file(NAME, ours);
    unpacking.theirs = put_file(DRAFT, theirs);
    unpacking.receiver.fd = -1;
    text_addf(&unpacking.receiver.path, NAME);
    text_addf(&unpacking.receiver.draft, DRAFT);
    *note = (struct file_note){
        .role = FILE_NEW, .mode = S_IFREG, .mtime_ns = file_mtime_ns(&unpacking.theirs) + 1};
    text_addf(&note->name, NAME);
    const uint64_t end_us = minutes_later(10);
    placement_set_clock(
        &unpacking,
        (struct draft_clock){.before_us = end_us,
                             .after_us = end_us,
                             .disk_ns = (end_us + (uint64_t)disk_lead_us) * NS_PER_US + 1,
                             .run_us = (uint64_t)(age == BEFORE_RUN ? 9 : 11) * MINUTE_US});
}

static enum ours writer(void)
{
    return placement_gather(&unpacking).ours;
}

static void test_by_content(void)
{
    begin("a", "a", DURING_RUN);
    EQUAL(writer(), OURS_EQUAL, "the same bytes");
    unlink(NAME);
    EQUAL(writer(), OURS_ABSENT, "no file");
    begin("", "whole", BEFORE_RUN);
    options.resumes = true;
    EQUAL(writer(), OURS_TORN, "an earlier run has left a part");
    begin("", "whole", DURING_RUN);
    options.resumes = true;
    EQUAL(writer(), OURS_UNKNOWN, "a file of this run is not torn");
}

static void test_by_time(void)
{
    begin("mine", "new", BEFORE_RUN);
    EQUAL(writer(), OURS_OLDER, "written a minute before the run");
    OK(!placement_gather(&unpacking).is_recent, "is not recent");
    note->sent_mtime_ns = file_mtime_ns(&unpacking.ours);
    EQUAL(writer(), OURS_AS_SENT, "and sent to the job");
    begin("mine", "new", DURING_RUN);
    EQUAL(writer(), OURS_UNKNOWN, "written a minute into the run");
    OK(placement_gather(&unpacking).may_be_attempt, "may be from an attempt");
    note->role = FILE_UNCHANGED;
    EQUAL(writer(), OURS_UP_TO_DATE, "and is newer than an input that comes back");

    begin("mine", "new", DURING_RUN);
    const struct timespec times[] = {{.tv_sec = 9}, {.tv_sec = 9}};
    utimensat(AT_FDCWD, NAME, times, 0);
    note->sent_mtime_ns = 9 * (uint64_t)NS_PER_S;
    EQUAL(writer(), OURS_UNKNOWN, "an edit that restores the mtime counts");
    keyset_add(&stored.relinked, file_stamp(&unpacking.ours));
    EQUAL(writer(), OURS_AS_SENT, "a new hard link does not");
}

static void test_by_this_run(void)
{
    begin("first", "new", DURING_RUN);
    keyset_add(&stored.inodes, inode_key(&unpacking.ours));
    EQUAL(writer(), OURS_STORED, "another job has returned it");
    keyset_add(&stored.failed, file_stamp(&unpacking.ours));
    EQUAL(writer(), OURS_OTHER_FAILURE, "and has failed");
    keyset_add(&stored.failed_by_job, hash_number(file_stamp(&unpacking.ours), JOB));
    EQUAL(writer(), OURS_OWN_FAILURE, "an attempt of this job has left it");
    keyset_add(&stored.confirmed, file_stamp(&unpacking.ours));
    EQUAL(writer(), OURS_STORED, "a job that has succeeded has written the same");

    begin("", "new", DURING_RUN);
    job.binding.attempt = 2;
    EQUAL(writer(), OURS_OWN_FAILURE, "an attempt on this computer has left it empty");

    begin("line\n", "line\nmore\n", DURING_RUN);
    note->source = SOURCE;
    keyset_add(&stored.sources, placement_source_key(&unpacking, &unpacking.ours));
    utimensat(AT_FDCWD, DRAFT, (struct timespec[]){{0}, {unpacking.ours.st_mtime + 1, 0}}, 0);
    lstat(DRAFT, &unpacking.theirs);
    EQUAL(writer(), OURS_CONTINUED, "a log has grown on its host");
}

static enum kinship synced(void *context, const struct file_note *given, const struct stat *ours)
{
    return KIN_SYNCED;
}

static void test_by_sync(void)
{
    begin("first", "new", DURING_RUN);
    to.kinship = synced;
    EQUAL(writer(), OURS_SYNCED, "a sync has brought it");
}

/* Both times of the run are by our clock. */
static struct placement_facts fetch(int64_t start_minute, int64_t end_minute)
{
    begin("mine", "new", BEFORE_RUN);
    to = (struct destination){.detached_us = minutes_later(start_minute), .is_own_folder = true};
    job.result.start_us = minutes_later(end_minute);
    return placement_gather(&unpacking);
}

static void test_detached(void)
{
    struct placement_facts facts = fetch(1, 2);
    OK(facts.ours == OURS_OLDER && !facts.may_be_attempt && !facts.is_newer, "before the run");
    facts = fetch(-1, 1);
    OK(facts.ours == OURS_UNKNOWN && facts.may_be_attempt && !facts.is_newer, "during the job");
    facts = fetch(-2, -1);
    OK(facts.ours == OURS_UNKNOWN && !facts.may_be_attempt && facts.is_newer, "after its end");
}

static void test_whole_seconds(void)
{
    const struct draft_clock clock = {.before_us = 100900000,
                                      .after_us = 100900000,
                                      .disk_ns = 100 * (uint64_t)NS_PER_S,
                                      .run_us = 10200000};
    begin("", "", DURING_RUN);
    placement_set_clock(&unpacking, clock);
    EQUAL(unpacking.skew_us, 0, "a disk that rounds has no other clock");
    EQUAL(unpacking.began_us, 90000000, "and the first second belongs to jobs on this computer");
    options.no_local = true;
    placement_set_clock(&unpacking, clock);
    EQUAL(unpacking.began_us, 90700000, "unless there are none");
}

int main(void)
{
    static const int64_t leads_us[] = {0, 5 * (int64_t)MINUTE_US, -5 * (int64_t)MINUTE_US};
    char folder[] = "/tmp/pvm-unit-XXXXXX";
    if (!mkdtemp(folder) || chdir(folder) < 0)
        return 1;
    ARRAY_EACH(lead_us, leads_us, ARRAY_LEN(leads_us)) {
        disk_lead_us = *lead_us;
        printf("# the disk's clock is %d minutes ahead\n", (int)(disk_lead_us / MINUTE_US));
        TEST(test_by_content);
        TEST(test_by_time);
        TEST(test_by_this_run);
        TEST(test_by_sync);
        TEST(test_detached);
    }
    TEST(test_whole_seconds);
    file_remove_tree(folder);
    return tap_done();
}
