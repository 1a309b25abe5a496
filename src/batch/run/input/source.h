/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * One source of inputs: a list after :::, or a file. Its rows are lines, or several lines where a
 * quoted cell holds a line break. Their columns must fit the header.
 */
#ifndef RUN_INPUT_SOURCE_H
#define RUN_INPUT_SOURCE_H

#include "run/protocol/display.h"
#include "run/input/table.h"

/* The sources of a run share one. */
struct reader {
    struct options *options;
    struct display *display;
    struct strbuf *error;
    struct columns columns;
    bool names_columns; /* the command does, so a column too many would shift its values */
    uint64_t given;     /* inputs so far */
    bool has_skipped;   /* for --skip-first-line */
    bool has_told_blank, has_told_quotes, has_told_width;
};

struct source {
    struct reader *reader;
    const char *file; /* NULL for a list on the command line */
    int fd;
    struct lines lines;
    struct strbuf row; /* of several lines */
    bool is_row_open;
    uint64_t row_line;   /* on which the latest row began */
    size_t width;        /* columns of the header, or else of the first row */
    struct strbuf items; /* word list, unless the source is streamed */
    const char *item;    /* the current one */
    bool is_linked;      /* it steps together with the source before it */
    bool is_paired;      /* or with the one after it */
    bool has_told_ends;
    bool has_gap;    /* it has skipped a blank line, and its rows are paired with others */
    uint64_t period; /* of the linked sources that it leads: steps until they start again */
    uint64_t step;
};

/* |file| is NULL for a list, and - for standard input. */
void source_open(struct source *source, struct reader *reader, const char *file);
void source_close(struct source *source);
/* Adds a word after ::: to a list. */
void source_add_word(struct source *source, const char *word);
/* Waits for the header, if there is one, and adds its names to the template. */
void source_begin(struct source *source);
/* Reads all rows into |items|. */
void source_load(struct source *source);
/* Reads the file once. */
void source_read(struct source *source);
/* The next row of the file, valid until the next call; NULL if there is none now. */
const char *source_row(struct source *source, bool may_block);
/* Appends the columns of |row| to the word list |values|. */
void source_split(struct source *source, const char *row, struct strbuf *values);
/* Sets the reader's error, and says where the source stands. */
void source_fail(const struct source *source, const char *problem);

#endif
