/* SPDX-License-Identifier: BSD-3-Clause */
/* The layouts of copies and of daemons' folders. */
#include "runs/clean/leftovers.h"

#include "base/copies.h"
#include "base/logtext.h"
#include "os/cache.h"
#include "run/files/loans.h"
#include "run/files/folder_copy.h"
#include "run/mirror/spares.h"
#include "run/software/borrowed.h"
#include "run/util/folder.h"
#include "run/util/same_path.h"
#include "run/util/tree.h"
#include "settings/places.h"
#include "system/file.h"
#include "system/private_mount.h"
#include "system/self.h"

#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <unistd.h>

#define PACKAGE_PREFIX "pvm-package-"

enum { HASH_DIGITS_MIN = 16 };

static bool has_entry(const char *folder, const char *name)
{
    char path[PATH_BYTES];
    struct stat status;
    str_format(path, sizeof(path), "%s/%s", folder, name);
    return lstat(path, &status) == 0;
}

static const char *parent_of(const char *path, char parent[PATH_BYTES])
{
    str_format(parent, PATH_BYTES, "%.*s", (int)(strrchr(path, '/') - path), path);
    return parent;
}

static bool is_hash(const char *name, const char *ending)
{
    const size_t digits = strspn(name, "0123456789abcdef");
    return digits >= HASH_DIGITS_MIN && str_equal(name + digits, ending);
}

static void take(struct sweep *sweep, const char *kind, const char *path, const char *reason,
                 int lock_fd)
{
    sweep_take(sweep, (struct sweep_thing){.kind = kind, .path = path, .reason = reason}, lock_fd);
}

/* ---- copies ---- */

/* Reports a |path| that has only the name of something of PVM. */
static bool keep_if_unmarked(struct sweep *sweep, const char *kind, const char *path)
{
    if (cache_is_marked(path))
        return false;
    take(sweep, kind, path, "has no mark of PVM; remove it unless it is yours", -1);
    return true;
}

/* Returns true if the copy is in use, or has no mark. */
static bool take_copy(struct sweep *sweep, const char *kind, const char *path)
{
    static const char *const locks[] = {COPY_USED, COPY_PYTHON_USED};
    bool is_held = false;
    int fd = -1;
    if (keep_if_unmarked(sweep, kind, path))
        return true;
    for (size_t i = 0; i < ARRAY_LEN(locks) && fd < 0 && !is_held; i++)
        fd = cache_lock(path, locks[i], false, &is_held);
    const char *reason = NULL;
    if (is_held)
        reason = SWEEP_IN_USE;
    else if (fd < 0 && sweep_is_fresh(path))
        reason = "may be arriving";
    take(sweep, kind, path, reason, fd);
    return is_held;
}

static void take_draft(struct sweep *sweep, const char *path, const char *name)
{
    if (str_has_prefix(name, CACHE_DRAFT_PREFIX) && !keep_if_unmarked(sweep, "draft", path))
        take(sweep, "draft", path, sweep_is_fresh(path) ? "may be arriving" : NULL, -1);
}

/* A daemon that was sent only for this pass is nothing that the user has left. */
static bool has_come_with_us(const char *path)
{
    char own[PATH_BYTES], beside[PATH_BYTES];
    struct stat ours, theirs;
    str_format(beside, sizeof(beside), "%s/pvm-run", path);
    return !has_entry(path, COPY_USED) && self_program(own, sizeof(own)) && stat(own, &ours) == 0 &&
           lstat(beside, &theirs) == 0 && file_stamp(&ours) == file_stamp(&theirs);
}

static void visit_daemon(struct sweep *sweep, const char *path, const char *name)
{
    char place[PATH_BYTES];
    if (!is_hash(name, "")) {
        take_draft(sweep, path, name);
    } else if (has_come_with_us(path)) {
        file_remove_tree(path);
        rmdir(parent_of(path, place));
    } else {
        sweep->keeps_daemon |= take_copy(sweep, "daemon", path);
    }
}

static void visit_program(struct sweep *sweep, const char *path, const char *name)
{
    if (is_hash(name, ""))
        take_copy(sweep, "program", path);
    else
        take_draft(sweep, path, name);
}

static void visit_software(struct sweep *sweep, const char *path, const char *name)
{
    if (is_hash(name, ""))
        take_copy(sweep, "software", path);
    else
        take_draft(sweep, path, name);
}

static void visit_folder(struct sweep *sweep, const char *path, const char *name)
{
    if (is_hash(name, "") && !sweep->is_dry && cache_is_marked(path) && has_entry(path, "pins"))
        mirror_prune(path);
    if (is_hash(name, ""))
        take_copy(sweep, "files", path);
    else
        take_draft(sweep, path, name);
}

static void visit_python(struct sweep *sweep, const char *path, const char *name)
{
    bool is_held;
    if (is_hash(name, "") || str_has_prefix(name, PACKAGE_PREFIX)) {
        take_copy(sweep, "python", path);
    } else if (is_hash(name, ".lock") && !sweep->is_dry) { /* it only spares a second sender */
        char folder[PATH_BYTES];
        const int fd = cache_lock(parent_of(path, folder), name, false, &is_held);
        if (fd < 0)
            return;
        if (lseek(fd, 0, SEEK_END) == 0) /* Python writes nothing into a lock */
            unlink(path);
        close(fd);
    } else {
        take_draft(sweep, path, name);
    }
}

static void take_scratch(struct sweep *sweep, const char *path)
{
    char results[PATH_BYTES];
    bool is_held;
    if (!has_entry(path, SCRATCH_LOCK) || keep_if_unmarked(sweep, "scratch", path))
        return;
    const int fd = cache_lock(path, SCRATCH_LOCK, false, &is_held);
    struct sweep_thing thing = {
        .kind = SWEEP_SCRATCH, .path = path, .reason = is_held ? SWEEP_IN_USE : NULL};
    if (fd >= 0 && !(sweep->flags & SWEEP_FORCE) && scratch_find_only_copy(path, results)) {
        thing.reason = "may hold the only copy of some results; --force removes them";
        thing.results = results;
    }
    if (fd >= 0 || is_held)
        sweep_take(sweep, thing, fd);
}

/* False if the place has no folder |name|. */
static bool sweep_folder(struct sweep *sweep, const struct place *place, const char *name,
                         sweep_visit_f visit)
{
    char path[PLACE_PATH_BYTES];

    if (!place_has(place, name, path))
        return false;
    sweep_each(sweep, path, visit);
    sweep_prune(sweep, path);
    return true;
}

static void sweep_spares(struct sweep *sweep, const char *path)
{
    struct place place;
    spares_find_place(parent_of(path, (char[PATH_BYTES]){0}), &place);
    if (path_lies_in(place.path, path) && sweep_folder(sweep, &place, "", visit_folder))
        sweep_prune(sweep, path);
}

/* Other programs make folders in TMPDIR too, so a folder without a lock is not even reported. */
static void visit_temporary(struct sweep *sweep, const char *path, const char *name)
{
    if (str_has_prefix(name, PACKAGE_PREFIX) && has_entry(path, "lock"))
        take_copy(sweep, "python", path);
    else if (str_has_prefix(name, SCRATCH_PREFIX))
        take_scratch(sweep, path);
    else if (str_has_prefix(name, SPARES_PREFIX))
        sweep_spares(sweep, path);
}

static void sweep_launcher(struct sweep *sweep)
{
    char path[PATH_BYTES];
    struct stat status;
    struct strbuf script = {0};
    const char *home = getenv("HOME");
    str_format(path, sizeof(path), "%s" COPY_LAUNCHER, home ? home : "");
    if (lstat(path, &status) == 0 && S_ISREG(status.st_mode) && status.st_uid == geteuid() &&
        read_file(path, &script) == 0 && str_has_prefix(strbuf_text(&script), COPY_LAUNCHER_HEAD))
        take(sweep, "script", path, sweep->keeps_daemon ? SWEEP_IN_USE : NULL, -1);
    strbuf_fini(&script);
}

/* ---- stubs ---- */

static void visit_stub(void *context, const char *note, const char *name, const struct stat *status)
{
    struct sweep *sweep = context;
    char project[PATH_BYTES], stub[PATH_BYTES];
    if (!same_path_read_note(note, project))
        return;
    const enum private_stub state = private_mount_find_stub(project, stub, sizeof(stub));
    struct sweep_thing thing = {.kind = "stub",
                                .path = stub,
                                .reason = state == STUB_COVERED ? SWEEP_IN_USE : NULL,
                                .owner = project};
    if (!sweep->is_dry)
        same_path_release_one(project);
    if (state == STUB_COVERED)
        sweep_report(sweep, thing, SWEEP_KEPT, 0);
    else if (state == STUB_UNUSED && sweep->is_dry)
        sweep_report(sweep, thing, SWEEP_UNUSED, 0);
    else if (state == STUB_UNUSED)
        sweep_report(sweep, thing, file_mode(stub) ? SWEEP_FAILED : SWEEP_REMOVED, 0);
}

/* ---- daemons ---- */

static void visit_host(struct sweep *sweep, const char *path, const char *name)
{
    bool is_held;
    if (str_equal(name, LOGTEXT_FAILED) || str_equal(name, LOGTEXT_PREVIOUS)) {
        take(sweep, "log", path, NULL, -1);
    } else if (has_entry(path, "lock") || has_entry(path, "log")) {
        const int fd = cache_lock(path, "lock", !sweep->is_dry, &is_held);
        if (!is_held || !strstr(path, "/" COPY_CLEANING_MACHINE))
            take(sweep, "folder", path, is_held ? "its daemon runs" : NULL, fd);
    }
}

/* A daemon changes `here` only under the lock of the machine's folder. */
static void visit_machine(struct sweep *sweep, const char *path, const char *name)
{
    char here[PATH_BYTES];
    struct stat status;
    if (!str_equal(name, "agent")) /* the place for copies */
        sweep_each(sweep, path, visit_host);
    str_format(here, sizeof(here), "%s/here", path);
    const int fd = sweep->is_dry ? -1 : open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (fd < 0)
        return;
    if (flock(fd, LOCK_EX | LOCK_NB) == 0 && stat(here, &status) < 0)
        unlink(here);
    rmdir(path);
    close(fd);
}

void leftovers_sweep(struct sweep *sweep)
{
    char path[PATH_BYTES];
    struct place place;
    for (size_t next = 0; places_next(PLACE_COPIES, &next, &place);) {
        sweep_folder(sweep, &place, "programs", visit_program);
        sweep_folder(sweep, &place, FOLDER_CACHE, visit_folder);
        sweep_folder(sweep, &place, SOFTWARE_CACHE, visit_software);
        sweep_folder(sweep, &place, "python", visit_python);
        if (sweep_folder(sweep, &place, "", visit_daemon) && place.is_temporary)
            sweep_prune(sweep, parent_of(place.path, path));
    }
    for (size_t next = 0; places_next(PLACE_STATE, &next, &place);)
        if (place_has(&place, SAME_PATH_NOTES, path)) {
            file_each(path, visit_stub, sweep);
            sweep_prune(sweep, path);
        }
    for (size_t next = 0; places_next(PLACE_WORK, &next, &place);)
        if (sweep_folder(sweep, &place, "", visit_temporary))
            sweep_prune(sweep, parent_of(place.path, path));
    if (!sweep->is_dry)
        loans_sweep();
    sweep_launcher(sweep);
    sweep_each(sweep, temporary_folder(), visit_temporary);
    if (!folder_has_name(temporary_folder(), scratch_local_parent()))
        sweep_each(sweep, scratch_local_parent(), visit_temporary);
    if (machines_folder(path)) {
        sweep_each(sweep, path, visit_machine);
        sweep_prune(sweep, path);
    }
}
