/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The table of --results, as GNU parallel writes it: a row for each job with the columns of the
 * log, the values and the output. Failures are put in the error of the printer.
 */
#ifndef RUN_OUTPUT_SHEET_H
#define RUN_OUTPUT_SHEET_H

#include "run/output/printer.h"
#include "run/util/rewrite.h"

struct sheet {
    struct printer *printer; /* NULL = the run writes no table */
    const char *path;
    char separator; /* 0 = a row is an object of JSON */
    int fd;         /* 0 = not open */
    bool has_rows;
    bool rewrites; /* set by the caller: the file is not emptied first */
    struct rewrite rewrite;
};

/* Opens the table, if --results names one: by the ending .csv, .tsv or .json, where there is no
 * replacement string and no such folder. "-" before the ending is standard output. */
void sheet_open(struct sheet *sheet, struct printer *printer);
/* Empties the table, unless the run |goes_on| from earlier ones, whose rows must be there. */
void sheet_begin(struct sheet *sheet, bool goes_on);
void sheet_add(struct sheet *sheet, const struct job *job, const char *command);
void sheet_close(struct sheet *sheet);

#endif
