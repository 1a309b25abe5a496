/* SPDX-License-Identifier: BSD-3-Clause */
/* A growing list of strings in the form of an argv. A zeroed one is empty. */
#ifndef BASE_WORD_LIST_H
#define BASE_WORD_LIST_H

#include <stddef.h>

struct word_list {
    char **words; /* owned, with their strings; NULL-terminated, or NULL if the list is empty */
    int count;
    size_t capacity;
};

/* Appends a copy of |word|. Returns 0, or -1 without memory, with the list unchanged. */
int word_list_add(struct word_list *list, const char *word);
/* The same for the first |count| of |words|. After a failure some may have been added. */
int word_list_add_all(struct word_list *list, char *const *words, int count);
/* Leaves the list empty. */
void word_list_fini(struct word_list *list);
/* Frees the |words| that were taken from a list. Accepts NULL. */
void word_list_free(char **words);

#endif
