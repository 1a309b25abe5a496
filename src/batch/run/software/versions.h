/* SPDX-License-Identifier: BSD-3-Clause */
/* The Python packages of an offer (base/software.h): those that her own code imports, without their
 * dependencies. They are compared as for a verdict (run/verdict/packages.h). All calls block. */
#ifndef RUN_SOFTWARE_VERSIONS_H
#define RUN_SOFTWARE_VERSIONS_H

#include "base/software.h"
#include "run/util/text.h"

/* Adds a word to the |text| of an offer for each of the |modules| that her |python| has installed,
 * and appends their directories to the word list |sites|. */
void versions_offer(const char *python, const struct map *modules, struct strbuf *text,
                    struct strbuf *sites);
/* True if this host lacks one of the packages, or has another version. It looks in her directory of
 * each, and else in those of |python|, unless that is nullptr. */
bool versions_differ(const struct software_offer *offer, const char *python);
/* Appends "MODULE SITE" to the word list for each package that it lacks altogether. */
void versions_list_lacking(const struct software_offer *offer, const char *python,
                           struct strbuf *lacking);

#endif
