/* SPDX-License-Identifier: BSD-3-Clause */
/* The locales that an environment names, and the forms in which glibc stores a locale: a folder
 * with a file for each category, or entries in one archive (locale(7), localedef(1)).
 *
 * A host asks for missing locales as for a program (pvmd/tasks/sent_locales.h). That description
 * has LOCALES_KIND, and for each locale a file /NAME whose source is the value of LOCPATH. It
 * |is_complete| if its origin has the same locales as the user. */
#ifndef BASE_LOCALES_H
#define BASE_LOCALES_H

#include "base/str.h"

#include <stdbool.h>

#define LOCALES_KIND "locales"
#define LOCALES_PATH "LOCPATH="
/* Follows the reason why a host does not get a locale. */
#define LOCALES_REMEDY                                                                             \
    ", so programs there would sort, count and format text otherwise; install the locale there, "  \
    "or set LC_ALL=C.UTF-8"

enum { LOCALE_CATEGORIES = 12, LOCALE_NAME_BYTES = 128 };
extern const char *const locale_categories[LOCALE_CATEGORIES];

/* The strings belong to the environment. */
struct locales {
    const char *names[LOCALE_CATEGORIES]; /* without C and POSIX */
    size_t count;
    const char *path; /* LOCPATH, or "" */
};

/* It also reads the variables that a worker of Python gets as the values of others. */
struct locales locales_named(const char *const *variables, size_t count);
void locales_describe(const struct locales *locales, bool is_complete, struct strbuf *description);

/* The names under which glibc seeks en_IN.UTF-8: that name, en_IN.utf8, and en_IN. */
enum locale_spelling { LOCALE_AS_GIVEN, LOCALE_NORMALIZED, LOCALE_WITHOUT_CODESET };
const char *locale_spell(const char *name, enum locale_spelling spelling,
                         char spelt[LOCALE_NAME_BYTES]);

/* A locale in an archive of this host's byte order. */
struct archived_locale {
    const char *name; /* can be the name of a folder */
    struct {
        uint32_t offset, length;
    } files[LOCALE_CATEGORIES];
    uint32_t next;
};
/* Advances |locale|, which begins as zeros. Returns false after the last. Any bytes are safe. */
bool locale_archive_next(const char *bytes, size_t length, struct archived_locale *locale);

#endif
