/* SPDX-License-Identifier: BSD-3-Clause */
/* The part of a witness that reports the software which programs have missed on this host. Each
 * fact is reported once. Both calls block. */
#ifndef RUN_VERDICT_MISSED_H
#define RUN_VERDICT_MISSED_H

#include "base/open_record.h"
#include "run/verdict/imports.h"
#include "run/verdict/location.h"

struct missed {
    const struct surroundings *around;
    const struct open_record *record;
    struct map *told; /* a set, which lasts as long as the witness */
    struct strbuf *evidence;
};

/* Appends a FACT_UNLOADED for each library that may be a plug-in. The work must have ended, since a
 * program may try several places. */
void missed_tell_plugins(const struct missed *missed);
/* Appends a FACT_LACK for each file, library and imported package, the likeliest causes last. */
void missed_tell_all(const struct missed *missed, const struct imports *imports);

#endif
