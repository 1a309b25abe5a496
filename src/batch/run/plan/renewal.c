/* SPDX-License-Identifier: BSD-3-Clause */
/* Cuts the command into names, and compares each with the inventory. */
#include "run/plan/renewal.h"

#include "os/inventory.h"
#include "run/files/named_files.h"
#include "run/plan/snapshot.h"
#include "run/storing/placement.h"
#include "run/util/outward_links.h"
#include "run/util/tree.h"
#include "system/open_file.h"

#include <glob.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define SEPARATORS " \t\n;|&<>()`="

struct search {
    struct renewal *renewal;
    const struct plan *plan;
    const struct binding *job;
    bool is_output;                     /* the word follows a >, so its file is not sent */
    bool is_common;                     /* all jobs have the name that is being looked at */
    struct map seen;                    /* path_key() of names */
    const struct map *withheld, *twins; /* as in struct site */
    struct sender *sender;
    struct strbuf *problem;
};

/* ---- inventories ---- */

static bool has_entry(const struct renewal *renewal, const struct inventory_entry *entry)
{
    struct inventory_entry sent;
    return inventory_find(&renewal->inventory, &renewal->index, entry->name, &sent) &&
           sent.kind == entry->kind &&
           (sent.kind == INVENTORY_FOLDER ||
            (sent.size_bytes == entry->size_bytes && sent.mtime_ns == entry->mtime_ns &&
             sent.permissions == entry->permissions));
}

static void note_disputed(const struct renewal *one, const struct renewal *other, struct map *names)
{
    INVENTORY_EACH(entry, &one->inventory)
        if (!has_entry(other, &entry))
            set_add(names, path_key(entry.name));
}

void renewal_take(struct renewal *renewal, struct strbuf inventory)
{
    struct renewal next = {.inventory = inventory,
                           .disputed = renewal->disputed,
                           .renewed = renewal->renewed,
                           .delivered = renewal->delivered,
                           .written = renewal->written,
                           .edited = renewal->edited};
    need_memory(inventory_index(&inventory, &next.index) == 0);
    INVENTORY_EACH(entry, &inventory)
        next.may_share |= entry.kind == INVENTORY_OUTSIDE;
    if (renewal->inventory.length > 0) {
        note_disputed(renewal, &next, &next.disputed);
        note_disputed(&next, renewal, &next.disputed);
    }
    renewal->disputed = renewal->renewed = renewal->delivered = renewal->written = (struct map){0};
    renewal->edited = (struct strbuf){0};
    renewal_fini(renewal);
    *renewal = next;
}

void renewal_fini(struct renewal *renewal)
{
    strbuf_fini(&renewal->inventory);
    map_fini(&renewal->index);
    map_fini(&renewal->disputed);
    map_fini(&renewal->renewed);
    map_fini(&renewal->delivered);
    map_fini(&renewal->written);
    strbuf_fini(&renewal->edited);
}

/* ---- one name ---- */

/* True if the inputs are read during the run, from a pipe or a file. */
static bool has_live_input(const struct options *options)
{
    return !options->sources[0] || !str_equal(options->sources[0], ":::");
}

/* A program that feeds the run may write one name again for each job. */
static void note_renewed(const struct search *search, const char *name)
{
    set_add(&search->renewal->renewed, path_key(name));
    if (search->is_common || has_live_input(search->plan->options))
        set_add(&search->renewal->delivered, path_key(name));
}

static void add_gone(struct search *search, const char *name)
{
    note_renewed(search, name);
    sender_add_removed(search->sender, search->job->number, name, 0);
}

/* Sends a file to which a link leads out of the folder to the annex, and that link unless
 * the copy has it. False if |entry| must go as a plain file instead. */
static bool add_outward(const struct search *search, const struct inventory_entry *entry)
{
    const struct renewal *renewal = search->renewal;
    const char *real = inventory_followed(entry, NULL), *folder = search->plan->folders.text;
    char path[PATH_BYTES], name[PATH_BYTES], text[PATH_BYTES] = "";
    struct inventory_entry sent;
    if (!real || entry->kind != INVENTORY_FILE)
        return false;
    if (search->is_common && placement_has_name(path_from(folder, real, name)))
        return true;
    if (!inventory_find(&renewal->inventory, &renewal->index, entry->name, &sent) ||
        !str_equal(sent.target, entry->target) ||
        map_get(&renewal->disputed, path_key(entry->name))) {
        *strrchr(path_format(path, "%s/%s", folder, entry->name), '/') = '\0';
        if (readlink(entry->name, text, sizeof(text) - 1) < 0 ||
            !(str_equal(text, real) || str_equal(text, path_from(path, real, name))))
            return false;
        sender_add_entry(search->sender, entry->name, search->job->number, entry->name);
    }
    sender_add_entry(search->sender, real, search->job->number,
                     path_from(folder, annex_place(real, path), name));
    return true;
}

/* True if the host has got the file in a folder of --basefile, which no inventory lists. */
static bool is_sent_as_basefile(const struct plan *plan, const char *name,
                                const struct stat *status)
{
    char folder[PATH_BYTES];
    struct stat above;
    if (plan->base_folders.count == 0 || file_ctime_ns(status) / NS_PER_US >= plan->began_us)
        return false;
    for (const char *slash = name; (slash = strchr(slash + 1, '/'));)
        if (stat(path_format(folder, "%.*s", (int)(slash - name), name), &above) == 0 &&
            map_get_flags(&plan->base_folders, inode_key(&above)))
            return true;
    return false;
}

/* |is_below| if the job names only a folder above the entry. */
static void add_entry(struct search *search, const struct inventory_entry *entry, bool is_below)
{
    const char *name = entry->name;
    const bool was_sent = map_get(&search->renewal->index, path_key(name));
    struct stat status;
    if ((entry->kind == INVENTORY_LINK ? lstat : stat)(name, &status) < 0 ||
        is_sent_as_basefile(search->plan, name, &status) ||
        inventory_is_outside(&search->renewal->inventory, &search->renewal->index, name) ||
        (search->withheld && map_get_flags(search->withheld, path_key(name))) ||
        (is_below && !was_sent && placement_has_file(&status)) ||
        (search->is_common &&
         (placement_has_name(name) || (S_ISREG(status.st_mode) && open_file_is_written(name)))))
        return;
    note_renewed(search, name);
    if (add_outward(search, entry) ||
        (search->twins && map_get_flags(search->twins, path_key(name))))
        return;
    sender_add_file(search->sender, name, &status, search->job->number, name,
                    (struct file_note){.role = FILE_INPUT, .may_vanish = true});
}

static void compare_name(struct search *search, const char *name)
{
    const struct renewal *renewal = search->renewal;
    const struct plan *plan = search->plan;
    const char *gone = NULL;
    struct strbuf part = {0};
    struct inventory_entry sent;
    struct stat status;
    if (!set_add(&search->seen, path_key(name)) ||
        inventory_is_outside(&renewal->inventory, &renewal->index, name))
        return;
    const bool was_sent = inventory_find(&renewal->inventory, &renewal->index, name, &sent);
    if (!file_mode(name)) {
        if (was_sent || map_get(&renewal->disputed, path_key(name)))
            add_gone(search, name);
        return;
    }
    const bool is_omitted = !was_sent && inventory_is_bare(&renewal->inventory);
    const bool is_folder = stat(name, &status) == 0 && S_ISDIR(status.st_mode);
    if ((search->is_common && (is_folder || is_omitted)) ||
        (is_folder && !is_omitted && !has_live_input(plan->options)))
        return;
    const bool is_whole = snapshot_list_part(plan, name, &part);
    if (inventory_lacks_patterns(&part))
        text_fail(search->problem, "%s", part.text);
    else if (is_omitted && (!is_whole || inventory_exceeds(&part, INVENTORY_LIMIT)))
        text_cut(&part, 0);
    else if (!is_whole)
        text_fail(search->problem, "%s has too many files for a copy; list parts in .pvmignore",
                  name);
    INVENTORY_EACH(entry, &part)
        if (!has_entry(renewal, &entry) || map_get(&renewal->disputed, path_key(entry.name)))
            add_entry(search, &entry, !str_equal(entry.name, name));
    while (was_sent && inventory_next(&renewal->inventory, &sent) && path_lies_in(sent.name, name))
        if (!file_mode(sent.name) && !(gone && path_lies_in(sent.name, gone)))
            add_gone(search, gone = sent.name);
    strbuf_fini(&part);
}

static bool is_named_code(const struct plan *plan, const char *word)
{
    struct named_code code;
    struct stat named, status;
    for (size_t i = 0; named_code_at(&plan->named_code, i, &code); i++)
        if (stat(word, &named) == 0 && stat(code.path, &status) == 0 &&
            inode_key(&named) == inode_key(&status))
            return true;
    return false;
}

/* No copy has the files of the home, so a job that names one could give a wrong result. With
 * --copy-folder the host may see the home itself. */
static void refuse_behind_home(struct search *search, const char *name)
{
    char path[PATH_BYTES];
    struct stat home, above;
    glob_t found = {};
    const char *given = getenv("HOME");
    if (!strchr(name, '/') || search->plan->options->copies_folder || !given ||
        stat(given, &home) < 0)
        return;
    for (const char *slash = name; (slash = strchr(slash + 1, '/'));)
        if (stat(path_format(path, "%.*s", (int)(slash - name), name), &above) == 0 &&
            inode_key(&above) == inode_key(&home) &&
            (file_mode(name) || glob(name, GLOB_NOSORT, nullptr, &found) == 0))
            text_fail(search->problem,
                      "%s is not sent, because %s is your home directory; link to the parts of "
                      "it that you need",
                      name, path);
    globfree(&found);
}

static const char *skip_working_directory(const char *word)
{
    if (str_has_prefix(word, "$PWD/"))
        return word + strlen("$PWD/");
    return str_has_prefix(word, "${PWD}/") ? word + strlen("${PWD}/") : word;
}

/* A link that stays in the folder is a link in the copy too. So the way to a file is compared as
 * far as the first such link, and the file under its real name. */
static void compare_word(struct search *search, const char *word)
{
    const struct plan *plan = search->plan;
    const size_t length = strlen(plan->folders.text);
    char name[PATH_BYTES], real[PATH_BYTES];
    if (!named_files_in_folder(&plan->folders, skip_working_directory(word), name) ||
        str_equal(word, strbuf_text(&plan->program)))
        return;
    const bool is_inside = realpath(name, real) && path_lies_in(real, plan->folders.text);
    if (!is_inside && !is_named_code(plan, name))
        refuse_behind_home(search, name);
    if (search->is_output && !inventory_is_bare(&search->renewal->inventory))
        return;
    if (is_inside && real[length] && !str_equal(real + length + 1, name)) {
        compare_name(search, real + length + 1);
        for (char *slash = strchr(name, '/'); slash; slash = strchr(slash + 1, '/')) {
            *slash = '\0';
            if (S_ISLNK(file_mode(name)))
                break;
            *slash = '/';
        }
    }
    compare_name(search, name);
}

static void add_edited(struct search *search, const char *name)
{
    struct stat status;
    if (lstat(name, &status) == 0 && S_ISDIR(status.st_mode) &&
        !map_get(&search->renewal->index, path_key(name)))
        sender_add_file(search->sender, name, &status, search->job->number, name,
                        (struct file_note){.role = FILE_INPUT, .may_vanish = true});
    else
        compare_name(search, name);
}

/* ---- the command ---- */

static void compare_pattern(struct search *search, const char *pattern)
{
    const struct template *template = &search->plan->options->template;
    struct strbuf word = {0};
    search->is_common = !template_use_of(template, pattern).any;
    template_expand(template, pattern, search->job, &word);
    compare_word(search, strbuf_text(&word));
    strbuf_fini(&word);
}

/* Cuts |text| as a shell would, and at each =. */
static void compare_pieces(struct search *search, const char *text,
                           void (*compare)(struct search *search, const char *piece))
{
    struct strbuf piece = {0};
    char quote = '\0';
    for (const char *at = text; at == text || at[-1]; at++) {
        if (*at && (quote ? *at == quote : *at == '\'' || *at == '"')) {
            quote = quote ? '\0' : *at;
        } else if (*at && (quote || !strchr(SEPARATORS, *at))) {
            text_add(&piece, at, 1);
        } else {
            if (piece.length > 0)
                compare(search, piece.text);
            search->is_output = *at && (*at == '>' || (search->is_output && piece.length == 0));
            text_cut(&piece, 0);
        }
    }
    strbuf_fini(&piece);
}

int renewal_send(struct renewal *renewal, const struct plan *plan, struct site *site,
                 const struct binding *job, struct strbuf *problem)
{
    const struct strbuf *words = &plan->options->template.words;
    struct sender sender;
    struct search search = {
        .renewal = renewal, .plan = plan, .job = job, .sender = &sender, .problem = problem};
    search.withheld = site->withheld;
    search.twins = site->twins;
    sender_init(&sender);
    WORDS_EACH(name, &renewal->edited)
        add_edited(&search, name);
    WORDS_EACH(value, &job->values) {
        compare_word(&search, value);
        if (words->length == 0)
            compare_pieces(&search, value, compare_word);
    }
    WORDS_EACH(word, words) {
        compare_pattern(&search, word);
        if (strpbrk(word, SEPARATORS))
            compare_pieces(&search, word, compare_pattern);
    }
    if (problem->length == 0)
        sender_take_over(&site->sender, &sender);
    sender_fini(&sender);
    map_fini(&search.seen);
    return text_status(problem);
}
