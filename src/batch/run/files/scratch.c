/* SPDX-License-Identifier: BSD-3-Clause */
/* The trees of jobs, and the files that each job has borrowed. */
#include "run/files/scratch.h"

#include "base/hash.h"
#include "base/mem.h"
#include "base/program.h"
#include "os/cache.h"
#include "os/clock.h"
#include "os/inventory.h"
#include "run/files/baseline.h"
#include "run/files/loans.h"
#include "run/util/outward_links.h"
#include "run/util/same_path.h"
#include "settings/places.h"
#include "settings/settings.h"
#include "system/descriptors.h"
#include "system/file.h"
#include "system/filesystem.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <unistd.h>

enum { LOOKS_MAX = 2000, CLOCK_TICK_US = 10 * US_PER_MS, DAY_S = 86400 };

struct lent {
    size_t users;
    uint64_t stamp;
    struct digest digest;
    uint64_t mtime_ns;
};

/* The texts are word lists. */
struct loan {
    struct strbuf paths;   /* that the job has borrowed */
    struct strbuf folders; /* of its files on the host's own disk; each "" or with a last slash */
    struct strbuf claims;  /* run/files/loans.h */
    struct map claimed;    /* the set of their path_key() */
    struct map modes;      /* path_key() -> the mode of a folder that has come for the job's tree */
};

/* The file gets its name only when it is locked. Otherwise `pvm clean` could find it unlocked, and
 * remove the folder of a living worker. */
static void hold_lock(struct scratch *scratch)
{
    char draft[PATH_BYTES], path[PATH_BYTES];
    path_format(draft, "%s/.new", scratch->path);
    path_format(path, "%s/" SCRATCH_LOCK, scratch->path);
    scratch->lock_fd = open(draft, O_RDWR | O_CREAT | O_CLOEXEC, S_IRWXU);
    if (scratch->lock_fd >= 0 && flock(scratch->lock_fd, LOCK_EX | LOCK_NB) == 0)
        rename(draft, path);
}

static void release_claims(struct loan *loan)
{
    WORDS_EACH(path, &loan->claims)
        loans_release(path);
    strbuf_fini(&loan->claims);
    map_fini(&loan->claimed);
}

void scratch_close(struct scratch *scratch)
{
    file_receiver_fini(&scratch->receiver);
    MAP_EACH(struct loan, loan, &scratch->jobs)
        release_claims(loan);
    fd_close(&scratch->lock_fd);
    if (scratch->private)
        scratch_close(scratch->private);
}

const char *scratch_local_parent(void)
{
    const char *chosen = settings_text(SETTING_PVM_TMP);
    return chosen ? chosen : "/var/tmp";
}

static void count_entry(void *count, const char *path, const char *name, const struct stat *status)
{
    ++*(size_t *)count;
}

static size_t count_entries(const char *folder)
{
    size_t count = 0;
    file_each(folder, count_entry, &count);
    return count;
}

/* Goes down towards the |project| in the |tree|, as long as nothing lies beside that way. */
static void descend(char tree[PATH_BYTES], const char *project)
{
    for (size_t length; *project && count_entries(tree) == 1; project += length) {
        const size_t end = strlen(tree);
        length = 1 + strcspn(project + 1, "/");
        str_format(tree + end, PATH_BYTES - end, "%.*s", (int)length, project);
    }
}

bool scratch_find_only_copy(const char *path, char results[PATH_BYTES])
{
    struct cache_record record;
    if (count_entries(path_format(results, "%s/" SCRATCH_LEFT, path)) > 0) {
        str_copy(results, PATH_BYTES, path);
        return true;
    }
    if (count_entries(path_format(results, "%s/" SCRATCH_RESULTS, path)) > 0)
        return true;
    if (!file_mode(path_format(results, "%s/a/" SLOT_TREE "0", path)))
        path_format(results, "%s/b/" SLOT_TREE "0", path);
    cache_read_record(path, &record);
    descend(results, record.owner);
    return count_entries(results) > 0;
}

/* A file server may share no locks, so a worker of another host could still live. */
static bool is_expired(const char *path, const struct stat *status)
{
    char results[PATH_BYTES];
    return file_written_us(status) + (uint64_t)CACHE_DAYS * DAY_S * US_PER_S < clock_wall_us() &&
           cache_is_marked(path) && filesystem_kind(path) != FILESYSTEM_REMOTE &&
           !scratch_find_only_copy(path, results);
}

static void note_if_forgotten(void *found, const char *path, const char *name,
                              const struct stat *status)
{
    bool is_held;
    if (!str_has_prefix(name, SCRATCH_PREFIX) || status->st_uid != geteuid() ||
        file_written_us(status) + (uint64_t)DAY_S * US_PER_S > clock_wall_us())
        return;
    int fd = cache_lock(path, SCRATCH_LOCK, false, &is_held);
    if (fd >= 0 && is_expired(path, status))
        scratch_remove(path);
    else if (fd >= 0)
        text_fail(found, "%s", path);
    fd_close(&fd);
}

void scratch_find_forgotten(const struct scratch *scratch, struct strbuf *path)
{
    file_each(scratch->parent, note_if_forgotten, path);
}

static const char *refuge_of(uint64_t run, char name[PATH_BYTES])
{
    return path_format(name, FOLDER_CACHE "/%016" PRIx64, run);
}

bool scratch_choose_refuge(struct scratch *scratch, uint64_t run)
{
    char name[PATH_BYTES];
    return places_find(PLACE_COPIES, refuge_of(run, name), scratch->parent) &&
           cache_hold(scratch->parent, true) >= 0;
}

void scratch_avoid_cleaner(uint64_t run)
{
    char name[PATH_BYTES], path[PATH_BYTES];
    struct strbuf refusals = {0};
    if (places_make(PLACE_COPIES, &(size_t){0}, refuge_of(run, name), 0, path, &refusals))
        cache_mark(path);
    strbuf_fini(&refusals);
}

const char *scratch_top(struct scratch *scratch)
{
    char path[PATH_BYTES];
    if (!*scratch->path) {
        if (!mkdtemp(path_format(path, "%s/" SCRATCH_PREFIX "XXXXXX", scratch->parent))) {
            fail_to_write(scratch->problem, scratch->parent);
            return "/dev/null";
        }
        str_copy(scratch->path, PATH_BYTES, path);
        cache_mark(path);
        if (scratch->folder)
            cache_record(path, scratch->folder, 0);
        hold_lock(scratch);
        flock(open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC), LOCK_SH | LOCK_NB);
    }
    return scratch->path;
}

/* ---- the decoy ---- */

static void take_last(void *trees, const char *path, const char *name, const struct stat *status)
{
    if (S_ISDIR(status->st_mode) && strlen(name) == 1)
        path_format(trees, "%s", path);
}

/* A cleaner takes the entries of a folder in the order in which they are listed. So of two folders
 * the first gets the decoy, and no job sees the cleaner's work before that has gone. */
static void lay_decoy(struct scratch *scratch)
{
    char path[PATH_BYTES];
    const char *top = scratch_top(scratch);
    mkdir(path_format(path, "%s/a", top), S_IRWXU);
    mkdir(path_format(scratch->trees, "%s/b", top), S_IRWXU);
    file_each(top, take_last, scratch->trees);
    path_format(path, "%s/%s/decoy", top, str_equal(scratch->trees, path) ? "b" : "a");
    if (file_replace(path, "\n", 1, 0) == 0)
        str_copy(scratch->decoy, sizeof(scratch->decoy), path);
    scratch->decoy_ns = clock_wall_us() * NS_PER_US;
}

void scratch_age_decoy(struct scratch *scratch, uint64_t mtime_ns)
{
    const struct timespec time = timespec_of_ns(mtime_ns);
    if (mtime_ns >= scratch->decoy_ns)
        return;
    scratch->decoy_ns = mtime_ns;
    utimensat(AT_FDCWD, scratch->decoy, (struct timespec[]){time, time}, 0);
}

bool scratch_is_damaged(struct scratch *scratch)
{
    scratch->is_damaged |= *scratch->decoy && access(scratch->decoy, F_OK) < 0 && errno == ENOENT;
    return scratch->is_damaged;
}

bool scratch_lacks_decoy(const char *path)
{
    return !file_exists_in(path, "a/decoy") && !file_exists_in(path, "b/decoy");
}

/* ---- trees ---- */

const char *scratch_trees(struct scratch *scratch)
{
    if (!*scratch->trees)
        lay_decoy(scratch);
    return scratch->trees;
}

const char *scratch_tree(struct scratch *scratch, uint64_t job, char path[PATH_BYTES])
{
    return path_format(path, "%s/%" PRIu64, scratch_trees(scratch), job);
}

struct furnishing {
    struct scratch *scratch;
    const char *top, *name;
    struct map first_copies; /* for inode_first_name() */
};

/* A job that writes through a link would change the file of all other jobs. */
static int share_file(struct furnishing *furnishing, const char *path, const struct stat *status,
                      const char *copy)
{
    if (S_ISREG(status->st_mode) && status->st_nlink > 1 &&
        link(inode_first_name(&furnishing->first_copies, status, copy), copy) == 0)
        return 0;
    if (S_ISREG(status->st_mode) && status->st_size <= COPIED_BYTES_MAX)
        return file_copy(path, copy, status->st_mode, file_mtime_ns(status));
    if (S_ISREG(status->st_mode))
        chmod(path, status->st_mode & 0555);
    if (linkat(AT_FDCWD, path, AT_FDCWD, copy, 0) == 0)
        return 0;
    return symlink(path, copy);
}

static void add_common_entry(void *context, const char *path, const char *below,
                             const struct stat *status)
{
    struct furnishing *furnishing = context;
    char copy[PATH_BYTES];
    path_format(copy, "%s%s%s", furnishing->top, furnishing->name, below);
    if ((S_ISDIR(status->st_mode) ? mkdir(copy, 0777)
                                  : share_file(furnishing, path, status, copy)) < 0 &&
        errno != EEXIST)
        fail_to_write(furnishing->scratch->problem, copy);
}

void scratch_add_common(struct scratch *scratch, const char *top, const char *name)
{
    char common[PATH_BYTES], path[PATH_BYTES];
    struct furnishing furnishing = {.scratch = scratch, .top = top, .name = name};
    path_format(path, "%s%s", scratch_tree(scratch, 0, common), name);
    tree_walk(path, add_common_entry, &furnishing, *name ? NULL : scratch->problem);
    map_free_values(&furnishing.first_copies);
}

void scratch_furnish(struct scratch *scratch, uint64_t job, char folder[PATH_BYTES])
{
    char tree[PATH_BYTES];
    path_format(folder, "%s%s", scratch_tree(scratch, job, tree), scratch->folder);
    if (job)
        scratch_add_common(scratch, tree, "");
    else if (tree_make(folder) < 0)
        fail_to_write(scratch->problem, folder);
}

/* ---- lent files ---- */

/* A relative name begins in the working directory. */
static const char *whole_path(const char *name, char path[PATH_BYTES])
{
    char here[PATH_BYTES] = "";
    if (*name != '/')
        (void)!getcwd(here, sizeof(here));
    return path_reached(here, name, path);
}

static uint64_t add_to_account(const char *name)
{
    return loans_add(whole_path(name, (char[PATH_BYTES]){0}));
}

static struct loan *loan_of(struct scratch *scratch, uint64_t job)
{
    return entry_make(&scratch->jobs, job, sizeof(struct loan));
}

/* A folder comes before its content, for which its claim holds too. The loans are taken back
 * when the scratch folder is removed. */
static bool claim_path(struct scratch *scratch, struct loan *loan, const char *name)
{
    char path[PATH_BYTES];
    whole_path(name, path);
    for (size_t end = 0; path[end];) {
        end += 1 + strcspn(path + end + 1, "/");
        if (map_get_flags(&loan->claimed, hash_bytes(HASH_BEGIN, path, end)))
            return true;
    }
    scratch_top(scratch);
    if (!loans_claim(path))
        return false;
    set_add(&loan->claimed, path_key(path));
    words_add(&loan->claims, path);
    return true;
}

bool scratch_borrow(struct scratch *scratch, uint64_t job, const char *path)
{
    struct loan *loan = loan_of(scratch, job);
    struct lent *lent = map_get(&scratch->lent, path_key(path));
    if (lent) {
        lent->users++;
        words_add(&loan->paths, path);
    }
    return claim_path(scratch, loan, path);
}

/* Makes the folders that lead to |path|, and itself if it |is_folder|. The user's own may be closed
 * to others. */
static void lend_folders(struct scratch *scratch, const char *path, bool is_folder)
{
    char folder[PATH_BYTES];
    struct stat status;
    for (size_t length = 1; length <= strlen(path); length++) {
        if (path[length] != '/' && (path[length] || !is_folder))
            continue;
        path_format(folder, "%.*s", (int)length, path);
        if (mkdir(folder, S_IRWXU) == 0)
            add_to_account(folder);
        if (stat(folder, &status) == 0)
            set_add(&scratch->ways, file_stamp(&status));
    }
}

static void note_folder(struct loan *loan, const char *path)
{
    char folder[PATH_BYTES];
    size_t count = 0;
    path_format(folder, "%.*s", (int)(program_last_name(path) - path), path);
    WORDS_EACH(known, &loan->folders)
        if (str_equal(known, folder) || ++count > LOOKS_MAX)
            return;
    words_add(&loan->folders, folder);
}

static bool is_edited(struct scratch *scratch, const char *path)
{
    const struct lent *lent = map_get(&scratch->lent, path_key(path));
    struct stat status;
    return lstat(path, &status) == 0 && !file_has_digest(path, &status, lent->digest);
}

/* As file_receiver_offer(). But a lent file for all jobs is replaced unless a job has edited it,
 * because a detached run sends such a file again when the user has changed it. */
static int offer_file(struct scratch *scratch, const char *path)
{
    const int outcome = file_receiver_offer(&scratch->receiver, path);
    if (outcome >= 0 || errno != EEXIST || scratch->receiving_job ||
        !map_get(&scratch->lent, path_key(path)))
        return outcome;
    if (!is_edited(scratch, path))
        return file_receiver_replace(&scratch->receiver);
    errno = EEXIST;
    return -1;
}

/* Puts the received file in its place, and notes the loan. An equal file with the sender's inode is
 * on a disk that both hosts share, so its folder is not searched for results that stay behind. */
static int lend_file(struct scratch *scratch)
{
    const struct file_note *note = &scratch->receiver.note;
    const char *path = scratch->receiver.path.text;
    const int outcome = offer_file(scratch, path); /* 0 = put there, 1 = an equal file is there */
    struct stat status;
    if (outcome < 0 || S_ISDIR(note->mode) || lstat(path, &status) < 0)
        return outcome;
    struct loan *loan = loan_of(scratch, scratch->receiving_job);
    if (note->role == FILE_INPUT && (outcome == 0 || status.st_ino != note->inode))
        note_folder(loan, path);
    if (outcome == 1 && !map_get(&scratch->lent, path_key(path)))
        return outcome;
    struct lent *lent = entry_make(&scratch->lent, path_key(path), sizeof(*lent));
    if (outcome == 0)
        *lent = (struct lent){lent->users, add_to_account(path), file_digest(path, &status),
                              note->mtime_ns};
    lent->users++;
    words_add(&loan->paths, path);
    return 0;
}

uint64_t scratch_lent_mtime_ns(const struct scratch *scratch, const char *path)
{
    const struct lent *lent = map_get(&scratch->lent, path_key(path));
    return lent ? lent->mtime_ns : 0;
}

static const char *private_path(struct scratch *scratch, uint64_t job, char path[PATH_BYTES])
{
    return path_format(path, "%s/tmp.%" PRIu64, scratch_top(scratch->private), job);
}

const char *scratch_make_private(struct scratch *scratch, uint64_t job, char path[PATH_BYTES])
{
    if (mkdir(private_path(scratch, job, path), S_IRWXU) < 0 && errno != EEXIST)
        fail_to_write(scratch->problem, path);
    return path;
}

void scratch_release(struct scratch *scratch, uint64_t job)
{
    char path[PATH_BYTES];
    if (scratch->private)
        file_remove_tree(private_path(scratch, job, path));
    if (scratch->has_left)
        file_remove_tree(path_format(path, "%s/" SCRATCH_LEFT "/%" PRIu64, scratch->path, job));
    if (scratch->folder)
        file_remove_tree(scratch_tree(scratch, job, path));
    struct loan *loan = map_remove(&scratch->jobs, job);
    if (!loan)
        return;
    release_claims(loan);
    WORDS_EACH(name, &loan->paths) {
        struct lent *lent = map_get(&scratch->lent, path_key(name));
        if (--lent->users > 0)
            continue;
        if (is_edited(scratch, name))
            loans_forget(lent->stamp);
        else
            loans_take_back(lent->stamp);
        mem_free(map_remove(&scratch->lent, path_key(name)));
    }
    strbuf_fini(&loan->paths);
    strbuf_fini(&loan->folders);
    map_fini(&loan->modes);
    mem_free(loan);
}

/* ---- results ---- */

const char *scratch_results(struct scratch *scratch, char path[PATH_BYTES])
{
    return path_format(path, "%s/" SCRATCH_RESULTS, scratch_top(scratch));
}

/* A tree gets new files for its next job, so a hard link keeps the content. */
void scratch_keep_result(struct scratch *scratch, uint64_t job, const char *path,
                         const struct stat *status, const char *name)
{
    char results[PATH_BYTES], kept[PATH_BYTES];
    path_format(kept, "%s/%" PRIu64 "/%s", scratch_results(scratch, results), job, name);
    for (char *dots = kept + strlen(results); (dots = strstr(dots, "/../"));)
        memset(dots + 1, '_', 2);
    if (make_parents(kept) == 0 && linkat(AT_FDCWD, path, AT_FDCWD, kept, 0) < 0)
        file_copy_entry(path, status, kept);
}

void scratch_drop_results(struct scratch *scratch, uint64_t job)
{
    char results[PATH_BYTES], path[PATH_BYTES];
    file_remove_tree(path_format(path, "%s/%" PRIu64, scratch_results(scratch, results), job));
}

/* `pvm clean` knows the folder by its lock and its mark, which are files. */
static void remove_unless_results(void *context, const char *path, const char *name,
                                  const struct stat *status)
{
    if (S_ISDIR(status->st_mode) && !str_equal(name, SCRATCH_RESULTS))
        file_remove_tree(path);
}

/* False if |folder| still has |name|. */
static bool remove_if_empty(const char *folder, const char *name)
{
    char path[PATH_BYTES];
    return rmdir(path_format(path, "%s/%s", folder, name)) == 0 || errno == ENOENT;
}

void scratch_remove(const char *path)
{
    loans_sweep();
    if (!remove_if_empty(path, SCRATCH_LEFT))
        return;
    if (remove_if_empty(path, SCRATCH_RESULTS))
        file_remove_tree(path);
    else
        file_each(path, remove_unless_results, NULL);
}

/* ---- changes beside lent files ---- */

void scratch_find_removed(const struct scratch *scratch, uint64_t job, struct strbuf *removed)
{
    const struct loan *loan = map_get(&scratch->jobs, job);
    if (!loan)
        return;
    WORDS_EACH(path, &loan->paths)
        if (!file_mode(path))
            text_fail(removed, "%s", path);
}

static bool is_left(const struct scratch *scratch, const char *path, uint64_t start_us)
{
    const struct lent *lent = map_get(&scratch->lent, path_key(path));
    struct stat status;
    if (lstat(path, &status) < 0 || status.st_uid != geteuid() ||
        map_get_flags(&scratch->ways, file_stamp(&status)))
        return false;
    return lent ? lent->stamp != file_stamp(&status)
                : file_ctime_ns(&status) / 1000 + CLOCK_TICK_US >= start_us;
}

/* Drafts, and the files of daemons and workers in /tmp, are no job's. */
static bool may_be_of_job(const char *name)
{
    return !str_equal(name, ".") && !str_equal(name, "..") && !file_receiver_is_draft(name) &&
           !str_has_prefix(name, "pvm");
}

/* Counts the entries in |looks|. */
static void look_into(const struct scratch *scratch, const char *folder, uint64_t start_us,
                      size_t *looks, struct strbuf *left)
{
    char path[PATH_BYTES];
    DIR *entries = opendir(*folder ? folder : ".");
    if (!entries)
        return;
    for (struct dirent *entry; left->length == 0 && (entry = readdir(entries));) {
        path_format(path, "%s%s", folder, entry->d_name);
        if (++*looks > LOOKS_MAX)
            text_fail(left, "%s", *folder ? folder : ".");
        else if (may_be_of_job(entry->d_name) && is_left(scratch, path, start_us))
            text_fail(left, "%s", path);
    }
    closedir(entries);
}

bool scratch_find_left(struct scratch *scratch, uint64_t job, uint64_t start_us,
                       struct strbuf *left)
{
    const struct loan *loans[] = {map_get(&scratch->jobs, job), map_get(&scratch->jobs, 0)};
    size_t looks = 0;
    if (loans[0])
        WORDS_EACH(path, &loans[0]->paths)
            if (is_edited(scratch, path))
                text_fail(left, "%s", path);
    for (size_t i = 0; i < ARRAY_LEN(loans); i++)
        if (loans[i])
            WORDS_EACH(folder, &loans[i]->folders)
                look_into(scratch, folder, start_us, &looks, left);
    return looks <= LOOKS_MAX;
}

/* ---- files that arrive ---- */

static bool is_lent(const struct scratch *scratch)
{
    const struct file_note *note = &scratch->receiver.note;
    return note->role != FILE_PROGRAM && (!scratch->folder || *strbuf_text(&note->name) == '/');
}

static void note_mode(struct scratch *scratch, const char *path)
{
    struct loan *loan = loan_of(scratch, scratch->receiving_job);
    need_memory(map_put_flags(&loan->modes, path_key(path), scratch->receiver.note.mode) == 0);
}

mode_t scratch_folder_mode(const struct scratch *scratch, uint64_t job, const char *path)
{
    const struct loan *loan = map_get(&scratch->jobs, job);
    return loan ? (mode_t)map_get_flags(&loan->modes, path_key(path)) : 0;
}

/* With the same path, a job sees no more of its tree than the folder, and the targets of links. */
static void fit_to_same_path(struct scratch *scratch, struct strbuf *name)
{
    char place[PATH_BYTES];
    same_path_shorten(scratch->same_names, name);
    if (scratch->folder && annex_has(path_reached(scratch->folder, strbuf_text(name), place)))
        return;
    if (*strbuf_text(name) != '/' && !path_stays_below_root("/", strbuf_text(name)))
        text_fail(scratch->problem,
                  "with --same-path, jobs would not find %s, which lies outside this directory; "
                  "write its absolute path, or start in the directory above",
                  name->text);
}

static void remove_unless_above(void *here, const char *path, const char *name,
                                const struct stat *status)
{
    if (!path_lies_in(here, path))
        file_remove_tree(path);
}

/* Jobs that run have their own copies of these files. The worker's directory must stay. */
static void empty_common_directory(struct scratch *scratch, const char *name)
{
    char top[PATH_BYTES], here[PATH_BYTES], path[PATH_BYTES];
    path_format(here, "%s%s", scratch_tree(scratch, 0, top), scratch->folder);
    if (path_lies_in(path_reached(here, name, path), top) && S_ISDIR(file_mode(path)))
        file_each(path, remove_unless_above, here);
}

static int begin_file(struct scratch *scratch)
{
    if (scratch->same_names)
        fit_to_same_path(scratch, &scratch->receiver.note.name);
    const struct file_note *note = &scratch->receiver.note;
    const char *name = strbuf_text(&note->name);
    char top[PATH_BYTES], path[2 * PATH_BYTES];
    if (note->role == FILE_REMOVED && scratch->receiving_job == 0) {
        if (!is_lent(scratch))
            empty_common_directory(scratch, name);
        return 0;
    }
    if (is_lent(scratch)) {
        if (!claim_path(scratch, loan_of(scratch, scratch->receiving_job), name))
            return -1;
        lend_folders(scratch, name, S_ISDIR(note->mode));
        return file_receiver_begin(&scratch->receiver, name);
    }
    if (note->role == FILE_PROGRAM)
        str_format(path, sizeof(path), "%s/bin/%s", scratch_top(scratch), name);
    else
        str_format(path, sizeof(path), "%s%s/%s",
                   scratch_tree(scratch, scratch->receiving_job, top), scratch->folder, name);
    if (note->role == FILE_REMOVED) /* run/plan/renewal.h */
        return make_parents(path) < 0 || (mkfifo(path, S_IRUSR) < 0 && errno != EEXIST) ? -1 : 0;
    if (!S_ISDIR(note->mode))
        scratch_age_decoy(scratch, note->mtime_ns);
    if (S_ISDIR(note->mode))
        note_mode(scratch, path);
    return file_receiver_begin(&scratch->receiver, path);
}

static int end_file(struct scratch *scratch)
{
    if (file_receiver_end(&scratch->receiver) < 0)
        return -1;
    if (is_lent(scratch))
        return lend_file(scratch);
    file_receiver_link(&scratch->receiver);
    return file_receiver_replace(&scratch->receiver);
}

static void explain_file_failure(struct scratch *scratch)
{
    const char *path = strbuf_text(&scratch->receiver.path);
    if (scratch->receiver.note.role == FILE_SPARE)
        return;
    if (errno == EEXIST)
        text_fail(scratch->problem,
                  "it has another %s, which is not overwritten; remove that file there, or send "
                  "yours under a relative path and without --workdir",
                  path);
    else
        fail_to_write(scratch->problem, path);
}

void scratch_take(struct scratch *scratch, const struct record *record)
{
    struct file_receiver *receiver = &scratch->receiver;
    int status = 0;
    if (record->type == RECORD_FILE_BEGIN) {
        file_receiver_fini(receiver);
        scratch->receiving_job = record->number;
        status = file_note_read(record->body, &receiver->note) ? begin_file(scratch) : -1;
    } else if (receiver->path.length > 0) {
        status = record->type == RECORD_FILE_END ? end_file(scratch)
                                                 : file_receiver_add(receiver, record);
    }
    if (status < 0)
        explain_file_failure(scratch);
    if (status < 0 || record->type == RECORD_FILE_END)
        file_receiver_fini(receiver);
}
