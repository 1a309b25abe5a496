/* SPDX-License-Identifier: BSD-3-Clause */
/* The holder's note is a file with the agent's answer, in the directory of this user's machines.
 * Under --ship, the path of the copy follows. */
#include "run/software/borrowed.h"

#include "base/names.h"
#include "base/ranks.h"
#include "os/software_files.h"
#include "os/spawn.h"
#include "run/software/offer.h"
#include "run/software/shipping.h"
#include "run/software/versions.h"
#include "run/util/tree.h"
#include "run/watch/watch.h"
#include "settings/settings.h"
#include "system/file.h"
#include "system/private_mount.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* Returns false if the host surely keeps its own software. */
static bool take_offer(struct borrowed *borrowed, const char *text)
{
    const struct software_offer *offer = &borrowed->offer;
    *borrowed = (struct borrowed){};
    text_addf(&borrowed->text, "%s", text);
    software_offer_parse(&borrowed->offer, text);
    return offer_concerns_host(offer) &&
           (software_may_be_taken(offer, settings_text(SETTING_PVM_HOST_SOFTWARE)) ||
            versions_differ(offer, nullptr));
}

static void take_answer(struct borrowed *borrowed, const char *answer)
{
    char *rest;
    borrowed->use = (enum software_use)strtol(answer, &rest, 10);
    borrowed->anchor = (pid_t)strtol(rest, &rest, 10);
    str_copy(borrowed->anchor ? borrowed->top : borrowed->shipped, PATH_BYTES,
             rest + strspn(rest, " "));
    SOFTWARE_EACH(root, &borrowed->offer, SOFTWARE_ENVIRONMENT_ROOT)
    {
        if (borrowed->use != SOFTWARE_USES_NONE)
            words_add(&borrowed->roots, root);
    }
    SOFTWARE_EACH(root, &borrowed->offer, SOFTWARE_SYSTEM_ROOT)
    {
        if (borrowed->use == SOFTWARE_USES_SYSTEM)
            words_add(&borrowed->roots, root);
    }
}

static bool locate_note(uint64_t key, char path[PATH_BYTES])
{
    char machines[PATH_BYTES];
    return machines_folder(machines) &&
           *path_format(path, "%s/.software-%016" PRIx64, machines, key);
}

/* ---- the holder ---- */

static void start_agent(struct borrowed *borrowed, struct strbuf *answer, struct strbuf *error)
{
    struct strbuf arguments = {};
    const struct software_offer *offer = &borrowed->offer;
    const bool is_ordered = software_choose(offer, settings_text(SETTING_PVM_HOST_SOFTWARE)) ==
                            SOFTWARE_MINE;
    words_add(&arguments, SOFTWARE_AGENT_OPTION);
    words_add(&arguments, borrowed->text.text);
    if (fs_child_start(&borrowed->agent, &arguments, answer) != FS_SERVES) {
        borrowed->hindrance = *answer;
        *answer = (struct strbuf){};
    }
    if (is_ordered && borrowed->hindrance.length > 0)
        text_fail(error, "it cannot use your software: %s%s", borrowed->hindrance.text,
                  *software_word(offer, SOFTWARE_ENVIRONMENT_ROOT)
                      ? ". To send only your environment, pass --ship instead"
                      : "");
    take_answer(borrowed, strbuf_text(answer));
    if (borrowed->use == SOFTWARE_USES_SYSTEM)
        watch_use_recorder(software_word(offer, SOFTWARE_PVM_RUN),
                           software_word(offer, SOFTWARE_PVM_LIBRARIES));
    strbuf_fini(&arguments);
}

void borrowed_open(struct borrowed *borrowed, const char *offer, uint64_t key, struct strbuf *error)
{
    struct strbuf answer = {};
    if (take_offer(borrowed, offer))
        start_agent(borrowed, &answer, error);
    if (error->length == 0 && borrowed->use == SOFTWARE_USES_NONE &&
        shipping_concerns_host(&borrowed->offer)) {
        shipping_obtain(&borrowed->offer, borrowed->shipped, error);
        text_addf(&answer, "0 0 %s", borrowed->shipped);
    }
    if (key && *offer && error->length == 0 && locate_note(key, borrowed->note) &&
        file_replace(borrowed->note, strbuf_text(&answer), answer.length, 0) < 0 &&
        answer.length > 0)
        fail_to_write(error, borrowed->note);
    strbuf_fini(&answer);
}

const char *borrowed_fault(struct borrowed *borrowed)
{
    return fs_child_fault(&borrowed->agent);
}

void borrowed_close(struct borrowed *borrowed)
{
    if (*borrowed->note)
        unlink(borrowed->note);
    fs_child_close(&borrowed->agent);
    software_offer_fini(&borrowed->offer);
    strbuf_fini(&borrowed->text);
    strbuf_fini(&borrowed->roots);
    strbuf_fini(&borrowed->hindrance);
    *borrowed = (struct borrowed){};
}

bool borrowed_covers(const struct borrowed *borrowed, const char *path)
{
    return software_find_root(&borrowed->offer, borrowed->use, path) != nullptr;
}

/* From outside an absolute link leads to the host's own files, so any link counts. */
static bool has_program(const struct borrowed *borrowed, const char *file, char path[PATH_BYTES])
{
    char outside[PATH_BYTES];
    if (!borrowed_covers(borrowed, file))
        return spawn_find(file, "", path, PATH_BYTES) == 0;
    str_copy(path, PATH_BYTES, file);
    private_mount_reach(borrowed->anchor, file, outside, sizeof(outside));
    return S_ISLNK(file_mode(outside)) || file_is_executable(outside);
}

int borrowed_find_program(const struct borrowed *borrowed, const char *name, const char *search,
                          char path[PATH_BYTES])
{
    char file[PATH_BYTES];
    if (borrowed->use == SOFTWARE_USES_NONE)
        return spawn_find(name, search, path, PATH_BYTES);
    if (strchr(name, '/'))
        return has_program(borrowed, name, path) ? 0 : -1;
    for (size_t length; *(search += strspn(search, ":")); search += length) {
        length = strcspn(search, ":");
        if (has_program(borrowed, path_format(file, "%.*s/%s", (int)length, search, name), path))
            return 0;
    }
    return -1;
}

/* ---- a job or task ---- */

bool borrowed_find(struct borrowed *borrowed, const char *offer, uint64_t key)
{
    char note[PATH_BYTES];
    struct strbuf answer = {};
    const bool is_decided = *offer && locate_note(key, note) && read_file(note, &answer) == 0;
    borrowed_close(borrowed);
    const bool may_need = take_offer(borrowed, is_decided && answer.length == 0 ? "" : offer);
    take_answer(borrowed, strbuf_text(&answer));
    strbuf_fini(&answer);
    return is_decided || !(may_need || shipping_concerns_host(&borrowed->offer));
}

int borrowed_join(const struct borrowed *borrowed, struct strbuf *error)
{
    char here[PATH_BYTES];
    if (borrowed->use == SOFTWARE_USES_NONE)
        return 0;
    const bool has_directory = getcwd(here, sizeof(here));
    if (private_mount_join(borrowed->anchor) < 0)
        return text_fail(error, "the mounts of your software are gone (%s); start again",
                         strerror(errno));
    if (has_directory)
        (void)!chdir(here);
    return 0;
}

int borrowed_uncover(const struct borrowed *borrowed, const struct strbuf *covered,
                     struct strbuf *error)
{
    char source[PATH_BYTES];
    WORDS_EACH(root, &borrowed->roots) {
        WORDS_EACH(directory, covered) {
            const struct private_mount wish = {
                .folder = path_format(source, "%s%s", borrowed->top, root),
                .paths = (const char *const[]){root, nullptr}};
            if (!path_lies_in(root, directory) || str_equal(root, directory) ||
                file_exists_in(root, "bin"))
                continue;
            if (tree_make(root) < 0)
                return fail_to_write(error, root);
            if (private_mount_add(&wish, error) < 0)
                return -1;
        }
    }
    return 0;
}

/* Each element that leads into a directory of libraries for ranks gets her such directory. */
static void move_list(const char *name, const char *libraries)
{
    static const char mark[] = "/" RANKS_LIBRARIES;
    char element[PATH_BYTES];
    struct strbuf moved = {};
    const char *list = getenv(name);
    for (size_t length; list && *(list += strspn(list, ":")); list += length) {
        length = strcspn(list, ":");
        const char *rest = strstr(path_format(element, "%.*s", (int)length, list), mark);
        if (moved.length > 0)
            text_add(&moved, ":", 1);
        if (rest)
            text_addf(&moved, "%s%s", libraries, rest);
        else
            text_addf(&moved, "%s", element);
    }
    if (moved.length > 0)
        need_memory(setenv(name, moved.text, 1) == 0);
    strbuf_fini(&moved);
}

void borrowed_move_libraries(const struct borrowed *borrowed)
{
    const char *libraries = software_word(&borrowed->offer, SOFTWARE_PVM_LIBRARIES);
    if (borrowed->use != SOFTWARE_USES_SYSTEM || !*libraries || strpbrk(libraries, " :"))
        return;
    for (const char *const *name = NAMES("LD_LIBRARY_PATH", "LD_PRELOAD"); *name; name++)
        move_list(*name, libraries);
}
