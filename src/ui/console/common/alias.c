/* SPDX-License-Identifier: BSD-3-Clause */
/* Stores aliases in a sorted list and expands them. */
#include "console/common/alias.h"

#include "base/mem.h"

#include <string.h>

void alias_set_init(struct alias_set *set)
{
    list_init(&set->list);
}

static void alias_destroy(struct alias *alias)
{
    list_remove(&alias->link);
    word_list_fini(&alias->words);
    mem_free(alias->name);
    mem_free(alias);
}

void alias_set_fini(struct alias_set *set)
{
    LIST_EACH_ENTRY(struct alias, alias, &set->list, link)
        alias_destroy(alias);
}

struct alias *alias_find(const struct alias_set *set, const char *name)
{
    LIST_EACH_ENTRY(struct alias, alias, &set->list, link)
        if (strcmp(alias->name, name) == 0)
            return alias;
    return NULL;
}

int alias_remove(struct alias_set *set, const char *name)
{
    struct alias *alias = alias_find(set, name);
    if (!alias)
        return -1;
    alias_destroy(alias);
    return 0;
}

enum alias_result alias_define(struct alias_set *set, const char *name, char *const *words,
                               int count)
{
    CHECK(count >= 1);
    struct alias *alias = mem_calloc(1, sizeof(*alias));
    if (!alias)
        return ALIAS_NO_MEMORY;
    list_init(&alias->link);
    alias->name = mem_strdup(name);
    if (!alias->name || word_list_add_all(&alias->words, words, count) < 0) {
        alias_destroy(alias);
        return ALIAS_NO_MEMORY;
    }
    alias_remove(set, name);
    struct list *later = set->list.next;
    while (later != &set->list && strcmp(LIST_ENTRY(later, struct alias, link)->name, name) < 0)
        later = later->next;
    list_push_back(later, &alias->link); /* inserts in front of |later| */
    return ALIAS_OK;
}

static enum alias_result first_replace(struct word_list *words, const struct alias *alias)
{
    struct word_list longer = {0};
    if (word_list_add_all(&longer, alias->words.words, alias->words.count) < 0 ||
        word_list_add_all(&longer, words->words + 1, words->count - 1) < 0) {
        word_list_fini(&longer);
        return ALIAS_NO_MEMORY;
    }
    word_list_fini(words);
    *words = longer;
    return ALIAS_OK;
}

enum alias_result alias_expand(const struct alias_set *set, struct word_list *words)
{
    /* More replacements than there are aliases means that one was met twice. */
    size_t left = list_length(&set->list);
    while (words->count > 0) {
        const struct alias *alias = alias_find(set, words->words[0]);
        if (!alias)
            break;
        if (left-- == 0)
            return ALIAS_LOOP;
        const enum alias_result result = first_replace(words, alias);
        if (result != ALIAS_OK)
            return result;
        if (strcmp(words->words[0], alias->name) == 0)
            break;
    }
    return ALIAS_OK;
}
