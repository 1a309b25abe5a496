/* SPDX-License-Identifier: BSD-3-Clause */
/* Takes each word whole, and also cut as a shell would cut it. */
#include "run/files/named_files.h"

#include "base/each.h"
#include "run/util/same_path.h"
#include "run/util/tree.h"

#include <stdlib.h>
#include <string.h>

#define SEPARATORS " \t\n;|&<>()`="

/* ---- the words ---- */

/* A * alone is more often a product, or a part of a regular expression. */
static bool is_pattern(const char *path)
{
    return strpbrk(path, "*?[") && path[strspn(path, "*?./")];
}

static void add_piece(const char *piece, struct strbuf *pieces)
{
    static const char *const starts[][2] = {
        {"$HOME/", "~/"}, {"${HOME}/", "~/"}, {"$PWD/", "./"}, {"${PWD}/", "./"}};
    for (size_t i = 0; i < ARRAY_LEN(starts); i++) {
        if (str_has_prefix(piece, starts[i][0])) {
            text_addf(pieces, "%s%s%c", starts[i][1], piece + strlen(starts[i][0]), 0);
            return;
        }
    }
    const bool follows_option = piece[0] == '-' && piece[1] && piece[2] == '/'; /* as in -I/usr */
    words_add(pieces, follows_option ? piece + 2 : piece);
}

static void cut_into_pieces(const char *text, enum named_files_choice choice, struct strbuf *pieces)
{
    struct strbuf piece = {};
    char quote = '\0';
    bool is_output = false;
    if (strpbrk(text, SEPARATORS "'\""))
        words_add(pieces, text);
    for (const char *at = text; at == text || at[-1]; at++) {
        if (quote && *at == quote) {
            quote = '\0';
        } else if (!quote && (*at == '\'' || *at == '"')) {
            quote = *at;
        } else if (*at && (quote || !strchr(SEPARATORS, *at))) {
            text_add(&piece, at, 1);
        } else {
            if (piece.length > 0 && (!is_output || choice == NAMED_ALL))
                add_piece(piece.text, pieces);
            is_output = *at == '>' || (is_output && piece.length == 0);
            text_cut(&piece, 0);
        }
    }
    strbuf_fini(&piece);
}

static void add_with_matches(const char *path, struct strbuf *paths)
{
    char located[PATH_BYTES];
    struct strbuf matches = {};
    words_add(paths, path);
    if (is_pattern(path))
        tree_match(named_files_locate(path, located), &matches);
    WORDS_EACH(match, &matches) {
        if (str_has_prefix(path, "~/"))
            text_addf(paths, "~%s%c", match + strlen(located) - strlen(path + 1), 0);
        else
            words_add(paths, match);
    }
    strbuf_fini(&matches);
}

void named_files_split(const char *argument, enum named_files_choice choice, struct strbuf *paths)
{
    struct strbuf pieces = {};
    cut_into_pieces(argument, choice, &pieces);
    WORDS_EACH(piece, &pieces)
        add_with_matches(piece, paths);
    strbuf_fini(&pieces);
}

/* For all jobs a piece such as out/{}.txt stays as it is, and so names the way to their files. */
void named_files_list(const struct template *template, const struct binding *job,
                      enum named_files_choice choice, struct strbuf *paths)
{
    struct strbuf pieces = {}, path = {};
    WORDS_EACH(word, &template->words)
        cut_into_pieces(word, choice, &pieces);
    WORDS_EACH(piece, &pieces) {
        text_cut(&path, 0);
        if (!job)
            text_addf(&path, "%s", piece);
        else if (template_use_of(template, piece).any)
            template_expand(template, piece, job, &path);
        if (path.length > 0 && is_pattern(piece))
            add_with_matches(path.text, paths);
        else if (path.length > 0)
            words_add(paths, path.text);
    }
    if (job && template->words.length > 0)
        text_append(paths, &job->values);
    else if (job)
        WORDS_EACH(value, &job->values)
            named_files_split(value, choice, paths);
    strbuf_fini(&pieces);
    strbuf_fini(&path);
}

/* ---- the directory ---- */

const char *named_files_locate(const char *path, char located[PATH_BYTES])
{
    const char *home = getenv("HOME");
    if (home && str_has_prefix(path, "~/"))
        return path_format(located, "%s%s", home, path + 1);
    return path_format(located, "%s", path);
}

bool named_files_in_folder(const struct strbuf *folders, const char *path, char name[PATH_BYTES])
{
    char located[PATH_BYTES];
    size_t end = 0;
    named_files_locate(path, located);
    const char *rest = *located == '/' ? same_path_below(folders, located) : located;
    for (size_t length; rest && *(rest += strspn(rest, "/")); rest += length) {
        length = strcspn(rest, "/");
        if (length == 2 && str_has_prefix(rest, ".."))
            return false;
        if (length > 1 || *rest != '.')
            end += str_format(name + end, PATH_BYTES - end, "%s%.*s", end ? "/" : "", (int)length,
                              rest);
    }
    return end > 0;
}

void named_files_choose_inside(const struct strbuf *folders, const struct strbuf *paths,
                               struct strbuf *names)
{
    char name[PATH_BYTES], real[PATH_BYTES], target[PATH_BYTES];
    WORDS_EACH(path, paths) {
        if (!named_files_in_folder(folders, path, name))
            continue;
        words_add(names, name);
        if (realpath(name, real) && named_files_in_folder(folders, real, target) &&
            !str_equal(target, name))
            words_add(names, target);
    }
}

void named_files_add(const struct strbuf *folders, const char *argument, struct strbuf *names)
{
    struct strbuf paths = {};
    named_files_split(argument, NAMED_ALL, &paths);
    named_files_choose_inside(folders, &paths, names);
    strbuf_fini(&paths);
}

bool named_files_name_folder(const struct strbuf *folders, const char *argument)
{
    char located[PATH_BYTES];
    struct strbuf pieces = {};
    bool is_named = false;
    if (strchr(argument, '/'))
        cut_into_pieces(argument, NAMED_ALL, &pieces);
    WORDS_EACH(piece, &pieces)
        is_named |= same_path_below(folders, named_files_locate(piece, located)) != nullptr;
    strbuf_fini(&pieces);
    return is_named;
}
