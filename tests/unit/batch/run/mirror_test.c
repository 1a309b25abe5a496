/* SPDX-License-Identifier: BSD-3-Clause */
/* Uploads and downloads in one process: what the link carries, and what the mirror has afterwards.
 * Seeds draw edits before and during transfers, cuts, damage, and two runs at once. */
#include "base/rng.h"
#include "run/mirror/download.h"
#include "run/mirror/hashing.h"
#include "run/mirror/upload.h"
#include "run/util/tree.h"
#include "tap.h"

#include <poll.h>
#include <unistd.h>

enum { LARGE_BYTES = 3 << 20, LITTLE_BYTES = 64 << 10, NAMES_COUNT = 5 };

struct transfer {
    struct mirror_upload upload;
    struct mirror_download download;
    struct strbuf inventory, out, back, problem;
    size_t link_bytes, gateway_bytes;
    bool hides_file; /* the gateway does not find the file "a" */
};

static char top[PATH_BYTES], project[PATH_BYTES], files[PATH_BYTES];
static struct rng rng;
static bool may_refer = true;

/* Puts |added| drawn bytes in the place of |removed| bytes. */
static void edit(const char *name, size_t offset, size_t removed, size_t added)
{
    struct strbuf old = {0}, edited = {0};
    uint64_t words[512];
    file_read(name, SIZE_MAX, &old);
    offset = MIN_OF(offset, old.length);
    text_add(&edited, old.text, offset);
    for (; added > 0; added -= MIN_OF(added, sizeof(words))) {
        for (size_t i = 0; i < ARRAY_LEN(words); i++)
            words[i] = rng_next(&rng);
        text_add(&edited, words, MIN_OF(added, sizeof(words)));
    }
    offset = MIN_OF(offset + removed, old.length);
    text_add(&edited, strbuf_text(&old) + offset, old.length - offset);
    file_replace(name, edited.text, edited.length, 0);
    strbuf_fini(&old);
    strbuf_fini(&edited);
}

static bool go_on(void *context, const struct strbuf *line)
{
    return true;
}

static void begin(struct transfer *run)
{
    *run = (struct transfer){
        .upload.may_refer = may_refer,
        .download = {.project = project, .fallback = top, .problem = &run->problem}};
    inventory_make(&run->inventory, &(struct inventory_source){.folder = project});
    hashing_run(project, &run->inventory, go_on, NULL);
    mirror_upload_begin(&run->upload, &run->inventory, &run->out);
}

/* One round trip. Returns false at the end. */
static bool step(struct transfer *run)
{
    struct record record;
    mirror_upload_fill(&run->upload, &run->out, &run->problem);
    if (run->hides_file)
        rename("a", "hidden");
    struct strbuf room = {0};
    const struct rd out = mirror_resolve_references(text_reader(&run->out), &room);
    if (run->hides_file)
        rename("hidden", "a");
    for (struct rd rest = out; record_next(&rest, &record);)
        mirror_download_take(&run->download, &record, &run->back);
    mirror_download_advance(&run->download, &run->back);
    mirror_files(&run->download.shared.mirror, files);
    run->gateway_bytes += run->out.length;
    run->link_bytes += rd_left(&out) + run->back.length;
    strbuf_fini(&room);
    strbuf_fini(&run->out);
    for (struct rd rest = text_reader(&run->back); record_next(&rest, &record);)
        mirror_upload_take(&run->upload, &record, &run->out, NULL, &run->problem);
    strbuf_fini(&run->back);
    return run->upload.offer && run->problem.length == 0;
}

static void go_until(struct transfer *run, size_t link_bytes)
{
    while (run->link_bytes < link_bytes && step(run))
        if (run->download.turn.seen_us && !run->download.turn.is_ours)
            poll(NULL, 0, 1);
}

static size_t end(struct transfer *run)
{
    mirror_upload_end(&run->upload);
    mirror_download_fini(&run->download);
    strbuf_fini(&run->inventory);
    strbuf_fini(&run->out);
    strbuf_fini(&run->problem);
    return run->link_bytes;
}

/* Each file is there as it was listed; or else it has changed here, and the download says so. */
static bool is_right(const struct transfer *run)
{
    char path[PATH_BYTES];
    struct stat status;
    INVENTORY_EACH(entry, &run->inventory) {
        const bool is_lacking = map_get_flags(&run->download.lacking, mirror_key(&entry)) != 0;
        const char *file = is_lacking ? entry.name
                                      : mirror_path(&run->download.shared.mirror, &entry, path);
        if (is_lacking ==
            (lstat(file, &status) == 0 && file_has_digest(file, &status, entry.digest)))
            return false;
    }
    return run->download.state == DOWNLOAD_DONE;
}

/* Returns the bytes on the link, or SIZE_MAX for a wrong mirror. */
static size_t finish(struct transfer *run)
{
    go_until(run, SIZE_MAX);
    if (!is_right(run))
        run->link_bytes = SIZE_MAX;
    return end(run);
}

static size_t send_all(void)
{
    struct transfer run;
    begin(&run);
    return finish(&run);
}

static void spoil(void *context, const char *path, const char *name, const struct stat *status)
{
    edit(path, 7, 1, 2);
}

static void deltas(void)
{
    edit("a", 0, 0, LARGE_BYTES);
    OK(link("a", "twin") == 0 && send_all() < LARGE_BYTES + LITTLE_BYTES, "hard links come once");
    OK(send_all() < 100, "an unchanged folder costs an offer and its answer");
    unlink("twin");
    rename("a", "b");
    send_all();
    edit("b", 9, 0, 3);
    edit("b", LARGE_BYTES / 3, 1000, 0);
    edit("b", SIZE_MAX, 0, 1000);
    OK(send_all() < LITTLE_BYTES, "inserted, removed and appended bytes cost little");
    OK(rename("b", "a") == 0 && send_all() < LITTLE_BYTES, "so does a new name");
    OK(walk_bytes(files) < LARGE_BYTES + LITTLE_BYTES, "earlier versions have gone");
    const struct inventory_entry writable = {.name = "a", .target = "", .permissions = 0644},
                                 read_only = {.name = "a", .target = "", .permissions = 0444};
    OK(mirror_key(&writable) == mirror_key(&read_only), "a read-only link is no further version");
    file_each(files, spoil, NULL);
    OK(send_all() < LITTLE_BYTES, "a damaged mirror is mended");
}

/* Leaves |run| in the middle of a new version of the file "a". */
static void send_a_third(struct transfer *run)
{
    unlink("a");
    edit("a", 0, 0, LARGE_BYTES);
    begin(run);
    go_until(run, LARGE_BYTES / 3);
}

static void cuts(void)
{
    struct transfer run;
    send_a_third(&run);
    const size_t rest_bytes = LARGE_BYTES + 2 * LITTLE_BYTES - end(&run);
    mirror_prune(path_format((char[PATH_BYTES]){0}, "%s/..", files));
    OK(send_all() < rest_bytes, "a cut transfer goes on where it has stopped, despite a pruning");
    send_a_third(&run);
    end(&run);
    file_each(files, spoil, NULL);
    OK(send_all() < rest_bytes + LITTLE_BYTES, "also from a damaged part");
    send_a_third(&run);
    file_remove_tree(run.download.shared.mirror.path);
    OK(finish(&run) != SIZE_MAX, "a mirror that is deleted meanwhile is made again");
}

/* Only a file without a base has long runs of data. */
static void references(void)
{
    struct transfer run;
    file_remove_tree(files);
    send_a_third(&run);
    OK(finish(&run) != SIZE_MAX && run.gateway_bytes < LITTLE_BYTES, "the gateway reads the file");
    file_remove_tree(files);
    send_a_third(&run);
    run.hides_file = true;
    OK(finish(&run) != SIZE_MAX && run.gateway_bytes > LARGE_BYTES / 3,
       "the controller sends what the gateway could not read");
}

static void two_runs(void)
{
    struct transfer first, second;
    send_a_third(&first);
    begin(&second);
    while (step(&first))
        step(&second);
    OK(finish(&second) < 1000, "the second of two runs gets no file");
    for (int i = 0; i < 3; i++) {
        edit("a", 1, 1, 2);
        send_all();
    }
    OK(is_right(&first), "a long run keeps its version");
    OK(walk_bytes(files) < 2 * LARGE_BYTES + LITTLE_BYTES, "and pins no other");
    end(&first);
    send_a_third(&first);
    begin(&second);
    while (!second.download.turn.seen_us)
        step(&second);
    second.download.turn.seen_us = 1;
    OK(finish(&second) < LARGE_BYTES, "a run takes over from one that stalls");
    OK(finish(&first) < LARGE_BYTES, "which finds the file when it wakes");
}

static void too_large(void)
{
    struct mirror other = {0};
    mirror_open(&other, "/other", UINT64_MAX / 2, top);
    mirror_close(&other);
    OK(send_all() < 100, "no mirror is given up for a folder that cannot fit");
}

static void late_pruning(void)
{
    char path[PATH_BYTES];
    struct transfer run;
    begin(&run);
    go_until(&run, SIZE_MAX);
    const uint64_t needed_bytes = walk_bytes(files);
    for (int i = 0; i < 300; i++)
        (void)!symlink("x", path_format(path, "%s/%050d", files, i));
    mirror_commit(&run.download.shared.mirror, false, 0);
    OK(walk_bytes(files) > needed_bytes, "a run does not wait for the removal of many versions");
    mirror_commit(&run.download.shared.mirror, false, 0);
    OK(walk_bytes(files) == needed_bytes, "the next one goes on with it");
    end(&run);
}

/* The result is sparse. Like a quota, the limit does not show as a lack of free space. */
static void many_results(void)
{
    char name[16];
    struct mirror nodes[2] = {0};
    edit("../result", 0, 0, 1);
    OK(truncate("../result", 100 << 20) == 0, "a result of 100 MiB");
    mirror_open(&nodes[0], project, 0, top);
    mirror_open(&nodes[1], project, 0, top);
    for (size_t i = 0; i < 50; i++) {
        str_format(name, sizeof(name), "%zu", i);
        mirror_keep_returned(&nodes[i % 2], "../result", name);
    }
    const uint64_t kept_bytes = nodes[0].returned_bytes + nodes[1].returned_bytes;
    OK(kept_bytes > 0 && kept_bytes <= INVENTORY_LIMIT.bytes, "nodes with one home share a limit");
    mirror_commit(&nodes[0], false, NEVER);
    nodes[0].returned_bytes = nodes[1].returned_bytes = 0;
    mirror_keep_returned(&nodes[0], "../result", "0");
    OK(nodes[0].returned_bytes > 0, "which begins anew in the next run");
    mirror_close(&nodes[0]);
    mirror_close(&nodes[1]);
}

static size_t draw_size(void)
{
    return (size_t)rng_below(&rng, UINT64_C(1) << rng_below(&rng, 22));
}

static void draw_change(void)
{
    const char name[] = {(char)('a' + rng_below(&rng, NAMES_COUNT)), '\0'};
    const size_t offset = draw_size(), removed = draw_size(), added = draw_size();
    if (rng_below(&rng, 6) == 0)
        unlink(name);
    else
        edit(name, offset, removed, added);
}

static bool try_seed(uint64_t seed)
{
    struct transfer runs[2];
    bool is_going[] = {true, true};
    rng_seed(&rng, seed);
    may_refer = seed % 2;
    if (rng_below(&rng, 5) == 0)
        file_each(files, spoil, NULL);
    for (size_t i = 0; i < 2; i++) {
        draw_change();
        begin(&runs[i]);
    }
    for (unsigned events_left = 4; is_going[0] || is_going[1];) {
        const uint64_t i = rng_below(&rng, 2), event = events_left > 0 ? rng_below(&rng, 12) : 2;
        if (event == 0) {
            draw_change();
        } else if (event == 1) {
            end(&runs[i]);
            begin(&runs[i]);
        }
        events_left -= event < 2 ? 1 : 0;
        is_going[i] = step(&runs[i]);
    }
    const size_t first_bytes = finish(&runs[0]), second_bytes = finish(&runs[1]);
    return first_bytes != SIZE_MAX && second_bytes != SIZE_MAX;
}

static void drawn(void)
{
    int seed = 0;
    unlink("a");
    while (seed < tap_size(10, 500) && try_seed((uint64_t)seed))
        seed++;
    EQUAL(seed, tap_size(10, 500), "the first seed that fails, or their number");
}

int main(void)
{
    char path[PATH_BYTES];
    if (!mkdtemp(path_format(path, "%s/mirror.XXXXXX", temporary_folder())) ||
        !realpath(path, top) || tree_make(path_format(project, "%s/project", top)) < 0 ||
        chdir(project) < 0)
        return 1;
    setenv("XDG_CACHE_HOME", path_format(path, "%s/cache", top), 1);
    setenv("XDG_STATE_HOME", path_format(path, "%s/state", top), 1);
    setenv("HOME", top, 1);
    setenv("PVM_TMP", top, 1);
    unsetenv("XDG_RUNTIME_DIR");
    rng_seed(&rng, 1);
    TEST(deltas);
    TEST(cuts);
    TEST(references);
    TEST(two_runs);
    TEST(too_large);
    TEST(late_pruning);
    TEST(drawn);
    TEST(many_results);
    file_remove_tree(top);
    return tap_done();
}
