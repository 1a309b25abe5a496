/* SPDX-License-Identifier: BSD-3-Clause */
/* Words a bad verdict, with its remedy spelled for the kind of work. No I/O. */
#ifndef RUN_VERDICT_SENTENCES_H
#define RUN_VERDICT_SENTENCES_H

#include "run/verdict/facts.h"

enum fault {
    FAULT_NONE,
    /* A file outside the copy: */
    FAULT_DIFFERS,
    FAULT_CHANGED_SINCE,
    FAULT_UNCOMPARED,
    FAULT_MISSING,
    FAULT_MISSING_SECRET,
    FAULT_MISSING_VENV,
    FAULT_MISSING_BESIDE_PROGRAM,
    FAULT_MISSING_FOR_OUTPUT,
    FAULT_LISTING_LACKS, /* the detail is the entry */
    FAULT_LISTING_HAS,
    FAULT_PACKAGE, /* the detail is her version */
    FAULT_PLUGIN,
    FAULT_OWN_PLUGIN, /* it is hers, and no installed software */
    /* In the copy; the detail is the entry that was left out: */
    FAULT_NOT_COPIED,
    FAULT_LISTING_NOT_COPIED,
    FAULT_LEFT_OUT,
    FAULT_LEFT_OUT_VENV,
    FAULT_LEFT_OUT_SECRET,
    FAULT_CANNOT_BE_COPIED,
    FAULT_NEWER_THAN_COPY,
    FAULT_ONLY_ON_HOST,
    FAULT_GAP,
    /* Running elsewhere does not mend the rest. */
    FAULT_UNWATCHABLE,
    FAULT_SHARED,
    FAULT_WRITTEN,
    FAULT_REMOVED,
    /* The hints of run/verdict/hints.h, which have a subject: */
    FAULT_MAY_LACK, /* the detail lists the files */
    FAULT_MAY_MISS_OWN
};

struct accusation {
    enum fault fault;
    const struct fact *fact;
    const char *host, *detail;
    const struct fact *software; /* its FACT_SOFTWARE; nullptr if she has offered none */
    bool is_of_environment;      /* the file or package lies in a venv or conda environment */
};

void sentence_write(const struct brief *brief, const struct accusation *accusation,
                    struct strbuf *text);

#endif
