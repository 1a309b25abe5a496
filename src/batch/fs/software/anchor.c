/* SPDX-License-Identifier: BSD-3-Clause */
/* The anchor answers each of its two steps with one string, which is empty after a success. */
#include "fs/software/anchor.h"

#include "fs/software/own.h"
#include "fs/software/settings.h"
#include "run/util/same_path.h"
#include "run/util/tree.h"
#include "system/descriptors.h"
#include "system/file.h"
#include "system/fuse_device.h"
#include "system/passing.h"
#include "system/private_mount.h"

#include <grp.h>
#include <pwd.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>

/* ---- accounts ---- */

/* Writes a copy of /etc/NAME with the further |line|, unless that has an entry with this name. */
static void extend_table(const struct anchor *anchor, const char *table, const char *line)
{
    char path[PATH_BYTES], start[PATH_BYTES];
    struct strbuf text = {};
    text_add(&text, "\n", 1);
    read_file(path_format(path, SETTINGS_ROOT "/%s", table), &text);
    if (!strstr(text.text, path_format(start, "\n%.*s:", (int)strcspn(line, ":"), line))) {
        text_addf(&text, "%s%s\n", text.text[text.length - 1] == '\n' ? "" : "\n", line);
        (void)file_replace(path_format(path, "%s/%s", anchor->directory, table), text.text + 1,
                           text.length - 1, 0);
    }
    strbuf_fini(&text);
}

/* Her /usr lacks the modules by which the host asks a directory service, such as LDAP. */
static void write_accounts(const struct anchor *anchor)
{
    char line[PATH_BYTES];
    const struct passwd *user = getpwuid(geteuid());
    if (user)
        extend_table(anchor, "passwd",
                     path_format(line, "%s:x:%u:%u:%s:%s:%s", user->pw_name, user->pw_uid,
                                 user->pw_gid, user->pw_gecos, user->pw_dir, user->pw_shell));
    const struct group *group = getgrgid(getegid());
    if (group)
        extend_table(anchor, "group", path_format(line, "%s:x:%u:", group->gr_name, group->gr_gid));
}

/* ---- in the anchor ---- */

static void mount_at(const char *source, const char *path, struct strbuf *error)
{
    const struct private_mount wish = {.folder = source,
                                       .paths = (const char *const[]){path, nullptr}};
    if (error->length == 0)
        (void)private_mount_add(&wish, error);
}

/* Covers the host's own file or directory, if there are both. */
static void cover_file(const char *source, const char *path, struct strbuf *error)
{
    const mode_t mode = file_mode(source);
    if ((S_ISREG(mode) || S_ISDIR(mode)) && access(path, F_OK) == 0)
        mount_at(source, path, error);
}

/* /usr comes first, and the host's /lib may be a link into it. */
static void mount_system(const struct anchor *anchor, struct strbuf *error)
{
    char source[PATH_BYTES], real[PATH_BYTES];
    struct own_directories own;
    own_set_aside(&own, anchor->aside, error);
    SOFTWARE_EACH(root, anchor->offer, SOFTWARE_SYSTEM_ROOT)
    {
        const bool is_linked = S_ISLNK(file_mode(root)) && realpath(root, real) &&
                               path_lies_in(real, "/usr");
        if (!is_linked)
            mount_at(path_format(source, "%s%s", anchor->top, root), root, error);
    }
    own_mount_directories(&own, error);
    if (error->length == 0)
        (void)private_mount_complete(SETTINGS_ROOT,
                                     path_format(source, "%s" SETTINGS_ROOT, anchor->top), error);
    cover_file(path_format(source, "%s" SETTINGS_LOADER_CACHE, anchor->top), SETTINGS_LOADER_CACHE,
               error);
    cover_file(path_format(source, "%s" SETTINGS_FONTS, anchor->top), SETTINGS_FONTS, error);
    cover_file(path_format(source, "%s/passwd", anchor->directory), SETTINGS_ROOT "/passwd", error);
    cover_file(path_format(source, "%s/group", anchor->directory), SETTINGS_ROOT "/group", error);
}

static void mount_roots(const struct anchor *anchor, struct strbuf *error)
{
    char source[PATH_BYTES];
    if (anchor->use == SOFTWARE_USES_SYSTEM)
        mount_system(anchor, error);
    SOFTWARE_EACH(root, anchor->offer, SOFTWARE_ENVIRONMENT_ROOT)
    {
        if (software_find_root(anchor->offer, anchor->use, root) == root)
            mount_at(path_format(source, "%s%s", anchor->top, root), root, error);
    }
}

static void answer(int fd, const struct strbuf *error, int device_fd)
{
    struct iovec text = {(char *)strbuf_text(error), error->length + 1};
    if (passing_send(fd, &text, 1, &device_fd, device_fd >= 0 ? 1 : 0) < 0 || error->length > 0)
        _exit(EXIT_TROUBLE);
}

/* It must not keep the device, or programs would wait for ever after the agent's death. */
[[noreturn]] static void keep_namespace(const struct anchor *anchor, int fd)
{
    struct strbuf error = {};
    char order;
    descriptors_close_others(&fd, 1);
    int device_fd = private_mount_enter(&error) < 0
                        ? -1
                        : fuse_device_mount(anchor->top,
                                            FUSE_DEVICE_READ_ONLY | FUSE_DEVICE_CHECKS_MODES,
                                            &error);
    answer(fd, &error, device_fd);
    fd_close(&device_fd);
    if (read(fd, &order, 1) == 1) {
        mount_roots(anchor, &error);
        answer(fd, &error, -1);
        (void)!read(fd, &order, 1);
    }
    _exit(0);
}

/* ---- in the agent ---- */

/* Returns the descriptor that comes with the answer, or -1. */
static int hear(const struct anchor *anchor, struct strbuf *error)
{
    char text[2 * PATH_BYTES] = "";
    int fd = -1;
    const ssize_t got = passing_receive(anchor->fd, &(struct iovec){text, sizeof(text) - 1}, 1, &fd,
                                        &(size_t){0}, 1);
    if (got <= 0)
        text_fail(error, "the process for its mounts was killed; try `unshare -rm true` there");
    else if (*text)
        text_fail(error, "%s", text);
    return fd;
}

int anchor_start(struct anchor *anchor, struct strbuf *error)
{
    char machines[PATH_BYTES];
    int ends[2] = {-1, -1};
    anchor->fd = -1;
    if (!machines_folder(machines) ||
        !mkdtemp(path_format(anchor->directory, "%s/.software-XXXXXX", machines)) ||
        mkdir(path_format(anchor->top, "%s/files", anchor->directory), S_IRWXU) < 0)
        return text_fail(error, "it has no place for a mount: %s; check its PVM_TMP",
                         strerror(errno));
    path_format(anchor->aside, "%s/own", anchor->directory);
    if (anchor->use == SOFTWARE_USES_SYSTEM)
        write_accounts(anchor);
    const pid_t pid = socketpair(AF_UNIX, SOCK_SEQPACKET, 0, ends) < 0 ? -1 : fork();
    if (pid == 0)
        keep_namespace(anchor, ends[1]);
    fd_close(&ends[1]);
    anchor->fd = ends[0];
    if (pid < 0)
        return text_fail(error, "no process starts there: %s; see `ulimit -a`", strerror(errno));
    anchor->pid = pid;
    return hear(anchor, error);
}

static void visit_roots(const struct anchor *anchor, void (*visit)(const char *path))
{
    SOFTWARE_EACH(root, anchor->offer, SOFTWARE_ENVIRONMENT_ROOT)
    visit(root);
    SOFTWARE_EACH(root, anchor->offer, SOFTWARE_SYSTEM_ROOT)
    {
        if (anchor->use == SOFTWARE_USES_SYSTEM)
            visit(root);
    }
}

void anchor_mount_roots(const struct anchor *anchor)
{
    visit_roots(anchor, same_path_note);
    (void)send(anchor->fd, "", 1, MSG_NOSIGNAL);
}

bool anchor_has_mounted(const struct anchor *anchor, struct strbuf *error)
{
    hear(anchor, error);
    return error->length == 0;
}

void anchor_stop(struct anchor *anchor)
{
    fd_close(&anchor->fd);
    while (anchor->pid && waitpid(anchor->pid, nullptr, 0) < 0 && errno == EINTR)
        continue;
    anchor->pid = 0;
}

void anchor_fini(struct anchor *anchor)
{
    anchor_stop(anchor);
    visit_roots(anchor, same_path_release_one);
    if (*anchor->top)
        file_remove_tree(anchor->directory);
}
