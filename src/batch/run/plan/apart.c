/* SPDX-License-Identifier: BSD-3-Clause */
/* A name may be a file's, or a pattern of the shell. */
#include "run/plan/apart.h"

#include "os/inventory.h"
#include "run/util/tree.h"

static void set_apart(const char *folder, const char *name, struct map *keys)
{
    char whole[PATH_BYTES];
    struct strbuf paths = {0};
    struct stat status;
    path_format(whole, "%s/%s", *name == '/' ? "" : folder, name);
    words_add(&paths, whole);
    tree_match(whole, &paths);
    WORDS_EACH(path, &paths)
        if (stat(path, &status) == 0)
            set_add(keys, inode_key(&status));
    strbuf_fini(&paths);
}

void apart_add(const struct options *options, const char *folder, const struct strbuf *patterns,
               struct map *keys)
{
    struct binding job = {0};
    struct strbuf name = {0};
    size_t column = 0;
    for (char **word = options->sources; *word; word++) {
        if (is_source_mark(*word)) {
            column += word != options->sources ? 1 : 0;
            continue;
        }
        text_cut(&job.values, 0);
        for (size_t i = 0; i < column; i++)
            words_add(&job.values, "");
        words_add(&job.values, *word);
        WORDS_EACH(pattern, patterns) {
            text_cut(&name, 0);
            template_expand_for(&options->template, pattern, &job, *word, &name);
            set_apart(folder, strbuf_text(&name), keys);
        }
    }
    strbuf_fini(&job.values);
    strbuf_fini(&name);
}

void apart_find(const struct options *options, const char *folder, const struct strbuf *basefiles,
                struct map *keys)
{
    if (!options->copies_folder)
        return;
    WORDS_EACH(path, basefiles)
        set_apart(folder, path, keys);
    apart_add(options, folder, &options->transfers, keys);
}
