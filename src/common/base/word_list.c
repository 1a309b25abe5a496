/* SPDX-License-Identifier: BSD-3-Clause */
/* Copies words into a list, and frees it. */
#include "base/word_list.h"

#include "base/mem.h"

int word_list_add(struct word_list *list, const char *word)
{
    char *copy = mem_strdup(word);
    if (!copy || MEM_GROW(&list->words, &list->capacity, (size_t)list->count + 2) < 0) {
        mem_free(copy);
        return -1;
    }
    list->words[list->count++] = copy;
    list->words[list->count] = NULL;
    return 0;
}

int word_list_add_all(struct word_list *list, char *const *words, int count)
{
    for (int i = 0; i < count; i++)
        if (word_list_add(list, words[i]) < 0)
            return -1;
    return 0;
}

void word_list_fini(struct word_list *list)
{
    word_list_free(list->words);
    *list = (struct word_list){0};
}

void word_list_free(char **words)
{
    for (size_t i = 0; words && words[i]; i++)
        mem_free(words[i]);
    mem_free(words);
}
