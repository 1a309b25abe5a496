/* SPDX-License-Identifier: BSD-3-Clause */
/* Plays the uses of a job on a record, and judges them. Her home is "ann", the host's is "bob", and
 * her directory is ann/project. */
#include "run/verdict/judge.h"

#include "base/each.h"
#include "base/mem.h"
#include "os/clock.h"
#include "run/util/tree.h"
#include "run/verdict/packages.h"
#include "run/verdict/witness.h"
#include "run/watch/watch.h"
#include "system/clock.h"
#include "system/file.h"
#include "tap.h"

#include <stdlib.h>
#include <unistd.h>

struct story {
    const char *what;
    /* Files between blanks, as NAME or NAME=TEXT, and directories, as NAME/. Those in "copy" are in
     * the host's copy, and those in "old" in its own project. */
    const char *files;
    /* Each is a letter and a path: reads, looks, lists (d), writes, makes a directory, removes (x).
     * A path that begins with ~ is in the host's home, and one with ^ beside the copy. */
    const char *uses;
    const char *message; /* a part of it; nullptr = the verdict is good */
    const char *per_host;
    /* Files as above, which are written after the uses. The judge believes that the uses came
     * later still, unless it |is_told_the_time| of the evidence. */
    const char *later;
    bool is_told_the_time;
    bool is_bare, is_fatal;
    bool shares_d; /* bob/d is ann/d, and another job rewrites its k before the trial */
};

#define NUMPY(home, version)                                                                       \
    home "/env/pyvenv.cfg " home "/env/site-packages/numpy/__init__.py " home                      \
         "/env/site-packages/numpy-" version ".dist-info/ "
#define LOADS_NUMPY "rjob.py r~/env/site-packages/numpy/__init__.py"

static const struct story stories[] = {
    {.what = "an equal file", .files = "ann/k=1 bob/k=1", .uses = "r~/k"},
    {.what = "an old file",
     .files = "ann/d/k=1 bob/d/k=2",
     .uses = "r~/d/k",
     .message = "~/d/k on north, which differs"},
    {.what = "one that is waived",
     .files = "ann/d/k=1 bob/d/k=2",
     .uses = "r~/d/k",
     .per_host = "~/d"},
    {.what = "one of another size, by its status",
     .files = "ann/k=1 bob/k=22",
     .uses = "l~/k",
     .message = "differs"},
    {.what = "a file that only the host has", .files = "bob/k=2", .uses = "r~/k"},
    {.what = "a miss",
     .files = "ann/.Rprofile",
     .uses = "r~/.Rprofile",
     .message = "--read-only ~/.Rprofile"},
    {.what = "an awaited file on a shared disk",
     .files = "ann/d/k",
     .uses = "l~/d/stop",
     .later = "ann/d/stop",
     .shares_d = true},
    {.what = "a missed directory that the host gets later",
     .files = "ann/d/k",
     .uses = "l~/d",
     .later = "bob/d/k",
     .message = "which you have and north lacks"},
    {.what = "a miss of a file that she has made during the run",
     .files = "ann/d/",
     .uses = "l~/d/k",
     .later = "ann/d/k",
     .message = "which you have and north lacks"},
    {.what = "one that she makes while the evidence travels",
     .files = "ann/d/",
     .uses = "l~/d/k",
     .later = "ann/d/k",
     .is_told_the_time = true},
    {.what = "a file that she changes after its use",
     .files = "ann/k=1 bob/k=1",
     .uses = "r~/k",
     .later = "ann/k=2",
     .is_told_the_time = true,
     .message = "you have changed yours since"},
    {.what = "a miss at home too", .files = "", .uses = "r~/k r^k rk"},
    {.what = "a miss beside the copy",
     .files = "ann/settings.sh",
     .uses = "l^settings.sh",
     .message = "--read-only ../settings.sh"},
    {.what = "the host's own",
     .files = "ann/.bashrc ann/.cache/k ann/R/k ann/c/conda-meta/ ann/c/k",
     .uses = "r~/.bashrc r~/.cache/k r~/R/k r~/c/k"},
    {.what = "settings",
     .files = "ann/.config/tool/k",
     .uses = "r~/.config/tool/k",
     .message = "lacks"},
    {.what = "settings that it writes",
     .files = "ann/.config/tool/ bob/.config/tool/",
     .uses = "w~/.config/tool/k"},
    {.what = "a secret", .files = "ann/.netrc", .uses = "r~/.netrc", .message = "sends no secret"},
    {.what = "the host's own secret", .files = "ann/.netrc=1 bob/.netrc=2", .uses = "r~/.netrc"},
    {.what = "a listing",
     .files = "ann/d/a ann/d/b bob/d/a",
     .uses = "d~/d",
     .message = "lacks your b"},
    {.what = "a longer listing",
     .files = "ann/d/a bob/d/a bob/d/b",
     .uses = "d~/d",
     .message = "has b"},
    {.what = "hidden names in it", .files = "ann/d/a ann/d/.b bob/d/a bob/d/.c", .uses = "d~/d"},
    {.what = "a result in her directory",
     .files = "ann/out/ bob/out/",
     .uses = "w~/out/k",
     .message = "directory, or leave it there with --per-host ~/out/k",
     .is_fatal = true},
    {.what = "one in a new directory",
     .files = "",
     .uses = "m~/out w~/out/k",
     .message = "where it stays",
     .is_fatal = true},
    {.what = "one in the host's own",
     .files = "bob/scratch/",
     .uses = "m~/scratch/1 w~/scratch/1/k"},
    {.what = "a scratch file", .files = "", .uses = "m~/out w~/out/k x~/out/k"},
    {.what = "results on a shared disk",
     .files = "ann/d/",
     .uses = "w~/d/k w~/d/journal",
     .shares_d = true},
    {.what = "a removal",
     .files = "ann/k bob/k",
     .uses = "x~/k",
     .message = "still there",
     .is_fatal = true},
    {.what = "Git", .files = "ann/project/.git/HEAD", .uses = "l.git", .message = "the line !.git"},
    {.what = "Git, waived",
     .files = "ann/project/.git/HEAD ann/project/.pvmignore=.git",
     .uses = "l.git"},
    {.what = "a secret in the directory",
     .files = "ann/project/.env",
     .uses = "r.env",
     .message = "the line !.env"},
    {.what = "the active venv",
     .files = "ann/project/.venv/pyvenv.cfg ann/project/.venv/bin/python3",
     .uses = "l.venv/bin/awk l.venv/bin/python3",
     .message = ".venv/bin/python3"},
    {.what = "another venv",
     .files = "ann/project/v/pyvenv.cfg ann/project/v/bin/python3",
     .uses = "lv/bin/python3"},
    {.what = "a file that was not sent",
     .files = "ann/project/k",
     .uses = "rk",
     .message = "--copy-folder",
     .is_bare = true},
    {.what = "a listing of such files",
     .files = "ann/project/k",
     .uses = "d.",
     .message = "whose k was not sent",
     .is_bare = true},
    {.what = "results beside them",
     .files = "ann/project/out/k",
     .uses = "lout mout wout/k",
     .is_bare = true},
    {.what = "the host's old project",
     .files = "old/data",
     .uses = "rdata",
     .message = "--workdir ."},
    {.what = "an old result in it", .files = "old/out", .uses = "lout wout"},
    {.what = "another version of a package",
     .files = NUMPY("ann", "2.1.0") NUMPY("bob", "2.10.0") "copy/job.py=import\tos,numpy.fft",
     .uses = LOADS_NUMPY,
     .message = "numpy 2.10.0 on north, but you have 2.1.0"},
    {.what = "another patch of it",
     .files = NUMPY("ann", "2.1.0") NUMPY("bob", "2.1.3") "copy/job.py=import\tnumpy",
     .uses = LOADS_NUMPY},
    {.what = "a dependency",
     .files = NUMPY("ann", "2.1.0") NUMPY("bob", "1.0") "copy/job.py=import\tscipy",
     .uses = LOADS_NUMPY}};

static char top[PATH_BYTES], beside[PATH_BYTES], copy[PATH_BYTES];

static void make_file(char *word)
{
    char path[PATH_BYTES], *text = word + strcspn(word, "=");
    if (*text)
        *text++ = '\0';
    if (str_has_prefix(word, "copy/"))
        path_format(path, "%s/%s", copy, word + strlen("copy/"));
    else
        path_format(path, "%s/%s", top, word);
    make_parents(path);
    if (path[strlen(path) - 1] != '/')
        file_replace(path, text, strlen(text), 0);
}

static void play(struct open_record *record, const char *use)
{
    char name[PATH_BYTES], path[PATH_BYTES], listed[PATH_BYTES];
    struct stat status = {0};
    if (use[1] == '~')
        path_format(name, "%s/bob%s", top, use + 2);
    else
        path_format(name, "%s%s", use[1] == '^' ? beside : "", use + (use[1] == '^' ? 2 : 1));
    path_format(path, "%s/%s", *name == '/' ? "" : copy, name);
    const bool exists = stat(path, &status) == 0;
    path_format(listed, "%s%s", name, *use == 'd' && *name == '/' ? "/." : "");
    struct open_entry *entry = open_record_find(record, OPEN_RECORD_BYTES_MIN, listed,
                                                strlen(listed));
    open_entry_begin(
        entry, (exists ? OPEN_EXISTED : 0) | (S_ISDIR(status.st_mode) ? OPEN_WAS_DIRECTORY : 0),
        (struct open_file_state){.size_bytes = (uint64_t)status.st_size});
    static const char letters[] = "rldwmx";
    static const enum open_event events[] = {OPEN_READS,   OPEN_LOOKS,           OPEN_LISTS,
                                             OPEN_CREATES, OPEN_MAKES_DIRECTORY, OPEN_REMOVES};
    const bool misses = !exists && strchr("rl", *use);
    open_entry_note(record, entry, misses ? OPEN_MISSES : events[strchr(letters, *use) - letters],
                    clock_wall_us());
    if (*use == 'w')
        file_replace(path, "result", strlen("result"), 0);
    else if (*use == 'm')
        mkdir(path, 0777);
    else if (*use == 'x')
        unlink(path);
}

static void make_files(const char *files)
{
    char words[PATH_BYTES], *rest;
    str_copy(words, sizeof(words), files);
    for (char *word = strtok_r(words, " ", &rest); word; word = strtok_r(nullptr, " ", &rest))
        make_file(word);
}

/* The clock of files is coarse. */
static void await_clock_of_files()
{
    char path[PATH_BYTES];
    const uint64_t now_us = clock_wall_us();
    struct stat status;
    path_format(path, "%s/clock", top);
    do
        CHECK(file_replace(path, "", 0, 0) == 0 && stat(path, &status) == 0);
    while (file_birth_us(path, &status) <= now_us);
}

static void set_stage(const struct story *story)
{
    char words[PATH_BYTES];
    file_remove_tree(top);
    tree_make(copy);
    make_files(path_format(words, "ann/project/ bob/ %s", story->files));
    CHECK(!story->shares_d || symlink("../ann/d", path_format(words, "%s/bob/d", top)) == 0);
}

static void play_another_job(void)
{
    char path[PATH_BYTES];
    await_clock_of_files();
    unlink(path_format(path, "%s/ann/d/journal", top));
    CHECK(truncate(path_format(path, "%s/ann/d/k", top), 1) == 0);
}

/* Returns the time of the |evidence|, as the judge is to see it. */
static uint64_t gather(const struct story *story, const struct judge *judge,
                       struct strbuf *evidence)
{
    char words[PATH_BYTES], home[PATH_BYTES], old[PATH_BYTES], *rest;
    const char *const environment[] = {path_format(home, "HOME=%s/bob", top), nullptr};
    const struct scene scene = {.kind = story->is_bare ? SCENE_BARE : SCENE_COPY,
                                .directory = copy,
                                .own_project = path_format(old, "%s/old", top),
                                .environment = environment};
    struct open_record *record = allocate(1, OPEN_RECORD_BYTES_MIN);
    struct witness *witness = witness_open(text_reader(judge_brief(judge)));
    open_record_init(record, 0, 0);
    str_copy(record->directory, sizeof(record->directory), copy);
    str_copy(words, sizeof(words), story->uses);
    for (char *word = strtok_r(words, " ", &rest); word; word = strtok_r(nullptr, " ", &rest)) {
        play(record, word);
        witness_testify(witness, &scene, record, false, evidence);
    }
    const uint64_t used_us = clock_wall_us();
    if (story->later) {
        await_clock_of_files();
        make_files(story->later);
    }
    witness_testify(witness, &scene, record, true, evidence);
    const size_t length = evidence->length;
    witness_testify(witness, &scene, record, true, evidence);
    CHECK(evidence->length == length);
    witness_close(witness);
    mem_free(record);
    if (story->is_told_the_time)
        return used_us;
    return clock_wall_us() + (story->later ? 600 * US_PER_S : 0);
}

static bool is_expected(const struct story *story, const struct findings *findings)
{
    if (!story->message)
        return findings->messages.length == 0;
    return findings->has_other == story->is_fatal && findings->has_bad_read != story->is_fatal &&
           words_count(&findings->messages) == 1 && strstr(findings->messages.text, story->message);
}

static void tell(const struct story *story)
{
    char directory[PATH_BYTES];
    struct strbuf evidence = {0}, per_host = {0};
    struct findings direct = {0}, detached = {0};
    set_stage(story);
    if (story->per_host)
        words_add(&per_host, story->per_host);
    struct judge *judge = judge_open(
        &(struct judge_plan){.directory = path_format(directory, "%s/ann/project", top),
                             .per_host = &per_host,
                             .is_detached = true});
    const uint64_t given_us = gather(story, judge, &evidence);
    if (story->shares_d)
        play_another_job();
    judge_evidence_at(judge, "north", text_reader(&evidence), given_us, &direct);

    struct judge *away = judge_open_away(text_reader(judge_brief(judge)), false);
    struct judge *later = judge_open_away(text_reader(judge_brief(judge)), true);
    judge_evidence_at(away, "north", text_reader(&evidence), given_us, &detached);
    judge_evidence(later, "north", text_reader(&detached.deferred), &detached);
    if (!OK(is_expected(story, &direct) && is_expected(story, &detached), story->what))
        printf("# %s\n# %s\n", strbuf_text(&direct.messages), strbuf_text(&detached.messages));
    judge_close(judge);
    judge_close(away);
    judge_close(later);
    findings_fini(&direct);
    findings_fini(&detached);
    strbuf_fini(&evidence);
    strbuf_fini(&per_host);
}

static void test_imports(void)
{
    static const char *const imported[] = {"a", "b", "c", "d", "e", "f"};
    struct map modules = {0};
    packages_scan_imports("import a.x as y, b\r\n  from c.x import z\ntry: import d\n"
                          "python3 -c 'import e;import f'\nfrom . import g\n# we import h\n"
                          "important = 1\nfrom i to j\n",
                          &modules);
    bool has_all = modules.count == ARRAY_LEN(imported);
    ARRAY_EACH(name, imported, ARRAY_LEN(imported))
        has_all &= map_get(&modules, path_key(*name)) != nullptr;
    OK(has_all, "imports are found in code and in commands");
    map_free_values(&modules);
}

int main(void)
{
    char path[PATH_BYTES];
    if (!mkdtemp(path_format(path, "%s/verdict.XXXXXX", temporary_folder())) ||
        !realpath(path, top))
        return 1;
    setenv("HOME", path_format(path, "%s/ann", top), 1);
    setenv("VIRTUAL_ENV", path_format(path, "%s/ann/project/.venv", top), 1);
    path_format(beside, "%s/bob/pvm-work/slot0%s/ann/", top, top);
    path_format(copy, "%sproject", beside);
    ARRAY_EACH(story, stories, ARRAY_LEN(stories)) {
        if (watch_is_supported())
            tell(story);
        else
            SKIP(story->what, "this system has no recorder");
    }
    test_imports();
    file_remove_tree(top);
    return tap_done();
}
