/* SPDX-License-Identifier: BSD-3-Clause */
/* Gathers the remarks of this process in a word list. */
#include "runs/journal/remarks.h"

#include "runs/journal/registry.h"
#include "system/file.h"

#include <stdio.h>

static struct strbuf remarks;
static bool is_deferred;

void remarks_defer(void)
{
    is_deferred = true;
}

void remarks_add(const char *text)
{
    if (*text && !is_deferred)
        words_add(&remarks, text);
}

static void add_sentence(struct strbuf *line, const char *sentence)
{
    text_addf(line, "%s%s", line->length > 0 && *sentence ? ". " : "", sentence);
}

static void add_untold(const struct locator *locator, struct strbuf *line)
{
    char path[PATH_BYTES];
    struct strbuf told = {0};
    read_file(registry_path(locator, "told", "", path), &told);
    WORDS_EACH(remark, &remarks) {
        if (words_have(&told, remark))
            continue;
        words_add(&told, remark);
        add_sentence(line, remark);
    }
    if (line->length > 0)
        file_replace(path, told.text, told.length, 0);
    strbuf_fini(&told);
}

void remarks_print_after(const char *start, const struct locator *locator, const char *last)
{
    struct strbuf line = {0};
    if (remarks.length > 0)
        add_untold(locator, &line);
    add_sentence(&line, last);
    if (line.length > 0)
        fprintf(stderr, "%s%s\n", start, line.text);
    strbuf_fini(&line);
    strbuf_fini(&remarks);
}

void remarks_print(const struct locator *locator, const char *last)
{
    remarks_print_after("pvm run: ", locator, last);
}
