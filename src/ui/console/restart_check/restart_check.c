/* SPDX-License-Identifier: BSD-3-Clause */
/* The runs are: an undisturbed one; for each of two consecutive commits a run that stores it and
 * stops in the next one, and a run that resumes; and last a second undisturbed one. So a date that
 * differs in a resumed run differs between the undisturbed runs too, and a pause in the last run
 * does the same for elapsed times. Two commits are needed because swapped arrays are in their first
 * order at every other one.
 *
 * The output of a run that has stopped in a commit shows which lines precede that commit. The first
 * of the two commits needs one more run for that. */
#include "console/restart_check/restart_check.h"

#include "base/each.h"
#include "base/mem.h"
#include "console/common/out.h"
#include "console/restart_check/results.h"
#include "console/restart_check/trial.h"
#include "console/restart_check/work_folder.h"
#include "system/clock.h"
#include "system/file.h"

#include <stdio.h>
#include <unistd.h>

#define ONLY_STATE "the program has not reached its end, and only its state was compared"

enum {
    LIMIT_MS = 60000, /* for the first run, without --check-commits */
    PAUSE_MS = 2000,  /* changes a difference of whole seconds, wherever in a second it begins */
    RESUMES = 2,
    LEFT_OUT_SHOWN = 10
};

static const char usual_causes[] =
    "The usual causes:\n"
    "- A variable that one step hands to the next is not kept.\n"
    "- Arrays are swapped, moved or resized. List them in a function: pvm_state(3).\n"
    "- The program sets a kept variable again, or its loop does not begin at the kept step.\n"
    "- A file is opened with \"w\" again, or is not flushed before the commit.\n"
    "- Repeated steps append to a file again. Keep it open, or compute the position from the "
    "step.\n"
    "- The value may vary, as a time does. Exclude it with --check-ignore PATTERN.\n";

struct resume {
    int from;
    int shift;                   /* see commits_compare() */
    const struct trial *earlier; /* has stopped in commit |from| */
    struct trial stopped, resumed;
    struct strbuf stopped_files; /* word list */
};

struct check {
    struct console *console;
    struct launch *launch;
    struct work_folder work;
    char checkpoints[PATH_BYTES];
    struct strbuf words; /* word list: the program and its arguments, for the copy */
    char **argv;
    struct trial undisturbed, repeated;
    struct trial earlier; /* has stopped in the commit of the first resume */
    bool has_ended;       /* the undisturbed run */
    int until;            /* for the other runs that go as far as that one */
    struct resume resumes[RESUMES];
    int resume_count;
    struct state_reference reference;
    struct findings findings; /* a failure of the test itself is a doubt too */
    const struct resume *differing;
    const struct trial *failed;
    size_t line_count, file_count; /* that were compared */
    bool keeps_results;
};

/* ---- the runs: each function returns 0, or -1 with a doubt ---- */

static int run_trial(struct check *check, struct trial *trial, const char *name, int until)
{
    path_format(trial->folder, "%s/%s", check->work.results, name);
    trial->until = until;
    if (isatty(STDERR_FILENO))
        out_explain("run \"%s\"", name);
    return trial_run(trial, check->console, check->launch, &check->findings.doubt);
}

static int run_from_beginning(struct check *check, struct trial *trial, const char *name, int until)
{
    file_remove_tree(check->checkpoints);
    if (work_folder_fill(&check->work) < 0 || run_trial(check, trial, name, until) < 0)
        return -1;
    if (trial->has_failed) {
        check->failed = trial;
        return text_fail(&check->findings.doubt, "the program fails without any restart");
    }
    if (trial == &check->undisturbed)
        return 0;
    commits_find_varying(&check->reference, &trial->commits, &check->findings);
    if (trial->commits.last != MIN_OF(until, check->undisturbed.commits.last))
        text_fail(&check->findings.doubt, "two undisturbed runs make different numbers of commits; "
                                          "commit by the step, and not by the clock");
    return text_status(&check->findings.doubt);
}

static int take_files(struct check *check, const struct trial *trial)
{
    char path[PATH_BYTES];
    return work_folder_take_written(&check->work,
                                    path_format(path, "%s" RESULTS_FILES, trial->folder));
}

/* Returns the commit of --check-commits, INT32_MAX without that option, or -1 with a doubt. */
static int read_last_commit(struct check *check)
{
    const char *given = check->launch->check_commits;
    int64_t commit = INT32_MAX;
    if (given &&
        (str_to_i64(given, &commit) < 0 || commit < TRIAL_COMMITS_MIN || commit >= INT32_MAX))
        return text_fail(&check->findings.doubt, "--check-commits needs a number of at least %d",
                         TRIAL_COMMITS_MIN);
    return (int)commit;
}

static int run_to_compare(struct check *check, struct trial *trial, const char *name, int until)
{
    return run_from_beginning(check, trial, name, until) < 0 ? -1 : take_files(check, trial);
}

/* A run that its deadline has cut short only finds the last commit, and is repeated up to there. */
static int run_undisturbed(struct check *check)
{
    struct trial *trial = &check->undisturbed;
    const int until = read_last_commit(check);
    if (until == INT32_MAX)
        trial->deadline_ms = clock_monotonic_ms() + LIMIT_MS;
    if (until < 0 || run_to_compare(check, trial, "undisturbed", until) < 0)
        return -1;
    trial->deadline_ms = 0;
    if (trial->until != until && run_to_compare(check, trial, "undisturbed", trial->until) < 0)
        return -1;
    if (trial->commits.last == 0)
        text_fail(&check->findings.doubt,
                  "the program has ended without a commit; it must call pvm_commit()%s",
                  check->launch->policy.may_rerun
                      ? ". --check-restart cannot test a program's own restart files"
                      : "");
    /* A resumed run may repeat one commit, and with a second one it has missed the end. */
    check->has_ended = trial->commits.last < trial->until;
    check->until = check->has_ended ? trial->commits.last + 2 : trial->until;
    return text_status(&check->findings.doubt);
}

static int run_stopped(struct check *check, struct trial *trial, int stored, int until)
{
    char name[PATH_BYTES];
    trial->only_commit = stored;
    return run_from_beginning(check, trial, path_format(name, "stopped-at-%d", until), until);
}

static int stop_and_resume(struct check *check, struct resume *resume)
{
    char name[PATH_BYTES];
    const int from = resume->from, next = MIN_OF(from + 1, check->undisturbed.commits.last);
    text_cut(&resume->stopped_files, 0);
    if (run_stopped(check, &resume->stopped, from, next) < 0 ||
        work_folder_list_written(&check->work, &resume->stopped_files) < 0 ||
        run_trial(check, &resume->resumed, path_format(name, "resumed-from-%d", from),
                  check->until + resume->shift) < 0)
        return -1;
    if (resume->resumed.commits.first && resume->resumed.commits.first != from + 1) {
        check->failed = &resume->stopped;
        return text_fail(&check->findings.doubt, "commit %d was not stored", from);
    }
    return take_files(check, &resume->resumed);
}

static int run_resume(struct check *check, int from, const struct trial *earlier)
{
    struct resume *resume = &check->resumes[check->resume_count++];
    resume->from = from;
    resume->earlier = earlier;
    if (stop_and_resume(check, resume) < 0)
        return -1;
    if (!commits_begin_with_repeat(&check->reference, &resume->resumed.commits, from))
        return 0;
    resume->shift = 1;
    return check->has_ended ? 0 : stop_and_resume(check, resume);
}

static int run_all(struct check *check)
{
    const int64_t start_ms = clock_monotonic_ms();
    if (run_undisturbed(check) < 0)
        return -1;
    /* The paused run must take longer than this one, even if this one was slowed down. */
    check->repeated.first_pause_ms = PAUSE_MS +
                                     (int)MIN_OF(clock_monotonic_ms() - start_ms, LIMIT_MS);
    const int last = check->undisturbed.commits.last, from = MAX_OF((last - 1) / 2, 1);
    if (run_stopped(check, &check->earlier, from, from) < 0 ||
        take_files(check, &check->earlier) < 0 || run_resume(check, from, &check->earlier) < 0 ||
        (from < last && run_resume(check, from + 1, &check->resumes[0].stopped) < 0))
        return -1;
    return run_to_compare(check, &check->repeated, "repeated", check->until);
}

/* ---- the verdict ---- */

static void compare_results(struct check *check, const struct resume *resume)
{
    struct findings *findings = &check->findings;
    const struct results results = {check->undisturbed.folder, check->repeated.folder,
                                    resume->earlier->folder,   resume->resumed.folder,
                                    &resume->stopped_files,    &check->launch->check_ignored};
    const size_t line_count = results_compare_output(&results, check->undisturbed.commits.size,
                                                     findings);
    const size_t told_bytes = findings->difference.length + findings->doubt.length;
    check->line_count = MAX_OF(check->line_count, line_count);
    check->file_count = results_compare_files(&results, findings);
    check->keeps_results |= findings->difference.length + findings->doubt.length > told_bytes;
}

static void compare_resume(struct check *check, const struct resume *resume)
{
    struct strbuf *difference = &check->findings.difference;
    const struct trial *resumed = &resume->resumed;
    const int wanted = check->undisturbed.commits.last;
    const int reached = MAX_OF(resumed->commits.last - resume->shift, resume->from);
    commits_compare(&check->reference, &resumed->commits, resume->from, resume->shift,
                    &check->findings);
    if (difference->length == 0 && resumed->has_failed) {
        check->failed = resumed;
        text_fail(difference, "the program fails");
    }
    if (reached < wanted)
        text_fail(difference, "the program ends too early, after commit %d", reached);
    if (reached > wanted)
        text_fail(difference, "the program does not end after commit %d", wanted);
    if (difference->length == 0)
        compare_results(check, resume);
    if (difference->length > 0)
        check->differing = resume;
}

static void print_extent(const struct check *check)
{
    const int last = check->undisturbed.commits.last;
    const struct strbuf *left_out = &check->findings.left_out;
    const size_t count = words_count(left_out);
    if (count > 0)
        printf("Not compared, because two undisturbed runs differ there%s:\n",
               check->launch->check_ignored.length > 0 ? ", or --check-ignore excludes it" : "");
    for (size_t i = 0; i < MIN_OF(count, LEFT_OUT_SHOWN); i++)
        printf("- %s\n", words_at(left_out, i));
    if (count > LEFT_OUT_SHOWN)
        printf("- and %zu more\n", count - LEFT_OUT_SHOWN);
    printf("Tested: a restart from commit %d", check->resumes[0].from);
    if (check->resume_count > 1)
        printf(" and one from commit %d", check->resumes[1].from);
    if (check->has_ended)
        printf(", up to the program's end after commit %d.\n", last);
    else
        printf(", up to commit %d%s. Later steps and the program's end are not tested; "
               "--check-commits N goes further.\n",
               last, check->launch->check_commits ? "" : ", which took more than a minute");
}

/* A program that reports only at its end would pass with any mistake that its regions hide. */
static bool has_compared_only_state(const struct check *check)
{
    return !check->has_ended && check->line_count == 0 && check->file_count == 0;
}

/* Returns the exit status. */
static int print_verdict(const struct check *check, bool has_compared)
{
    const struct findings *findings = &check->findings;
    if (check->failed)
        trial_show_end(check->failed);
    if (check->differing) {
        printf("FAILED: after a restart from commit %d, %s.\n", check->differing->from,
               findings->difference.text);
        printf("%s", usual_causes);
        return RESTART_CHECK_DIFFERS;
    }
    if (findings->doubt.length > 0) {
        printf("Cannot judge: %s.\n%s", findings->doubt.text,
               has_compared ? "The parts that can be compared are equal.\n" : "");
        return RESTART_CHECK_CANNOT_JUDGE;
    }
    printf("Passed: the state, %zu line%s of output and %zu file%s are as in an undisturbed run.\n",
           check->line_count, check->line_count == 1 ? "" : "s", check->file_count,
           check->file_count == 1 ? "" : "s");
    if (has_compared_only_state(check))
        printf("Note: " ONLY_STATE ".\n");
    return RESTART_CHECK_PASSED;
}

static void compare_all(struct check *check)
{
    struct strbuf shown = {0};
    commits_judge_remainder(&check->reference, &check->findings);
    for (int i = 0; i < check->resume_count && !check->differing; i++)
        compare_resume(check, &check->resumes[i]);
    if (has_compared_only_state(check) && !check->launch->check_commits)
        text_fail(&check->findings.doubt,
                  ONLY_STATE "; use a smaller input, or accept that with --check-commits %d",
                  check->until);
    trial_show_messages(&check->undisturbed, "pvm: ", &shown);
    const struct resume *suspect = check->differing ? check->differing : check->resumes;
    if (!check->failed && (check->differing || check->findings.doubt.length > 0))
        trial_show_messages(&suspect->resumed, "pvm: warning: ", &shown);
    strbuf_fini(&shown);
}

/* ---- start and end ---- */

/* The user's own --checkpoint is neither read nor written. */
static int open_check(struct check *check)
{
    struct launch *launch = check->launch;
    if (work_folder_open(&check->work, &launch->read_only) < 0)
        return -1;
    out_explain("the test runs the program several times, in a temporary copy of this directory; "
                "paths outside that copy are really written%s",
                launch->read_only.length > 0 ? ", and so are those of --read-only" : "");
    path_format(check->checkpoints, "%s" TRIAL_CHECKPOINTS, check->work.results);
    launch->checkpoint = (struct checkpoint_request){
        .folder = check->checkpoints, .restarts = true, .every_s = -1};
    launch->has_labels = true;
    work_folder_add_word(&check->work, launch->parts->program, &check->words);
    str_copy(launch->parts->program, sizeof(launch->parts->program), check->words.text);
    text_cut(&check->words, 0);
    for (char **word = launch->parts->argv - 1; *word; word++)
        work_folder_add_word(&check->work, *word, &check->words);
    check->argv = words_array(&check->words);
    launch->parts->argv = check->argv + 1;
    return 0;
}

static void free_check(struct check *check)
{
    if (*check->checkpoints)
        file_remove_tree(check->checkpoints);
    work_folder_close(&check->work, check->keeps_results);
    ARRAY_EACH(resume, check->resumes, RESUMES) {
        trial_fini(&resume->stopped);
        trial_fini(&resume->resumed);
        strbuf_fini(&resume->stopped_files);
    }
    trial_fini(&check->undisturbed);
    trial_fini(&check->repeated);
    trial_fini(&check->earlier);
    map_fini(&check->reference.varying);
    strbuf_fini(&check->findings.difference);
    strbuf_fini(&check->findings.doubt);
    strbuf_fini(&check->findings.left_out);
    strbuf_fini(&check->words);
    mem_free(check->argv);
    mem_free(check);
}

int restart_check_run(struct console *console, struct launch *launch)
{
    char **argv = launch->parts->argv;
    struct check *check = allocate(1, sizeof(*check));
    check->console = console;
    check->launch = launch;
    check->work.error = &check->findings.doubt;
    check->reference.undisturbed = &check->undisturbed.commits;
    check->reference.ignored = &launch->check_ignored;
    signals_end_on_interrupt();
    const bool has_run = open_check(check) == 0 && run_all(check) == 0;
    if (has_run)
        compare_all(check);
    const int status = print_verdict(check, has_run);
    if (has_run)
        print_extent(check);
    if (check->keeps_results)
        printf("The files of each run stay in %s; remove that directory afterwards.\n",
               check->work.results);
    free_check(check);
    launch->parts->argv = argv;
    return status;
}
