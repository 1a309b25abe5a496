/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * One line of a hostfile, or one string given to pvm_addhosts(): names, then options. It takes the
 * forms of PVM 3, and those of ssh, MPI and GNU parallel whose meaning is clear (pvm_hostfile(5)).
 * For the others the error shows the right spelling.
 */
#ifndef HOSTFILE_HOSTLINE_H
#define HOSTFILE_HOSTLINE_H

#include "hostfile/hostspec.h"

/* The hosts of one line. */
struct host_line {
    struct host_spec *specs;
    size_t count; /* 0: an empty line, or a comment */
    size_t capacity;
    struct strbuf written;   /* [login@]name[:port] of each spec as in the line, with its NUL */
    struct host_spec common; /* the prefixes and options, which all specs have too */
    bool is_of_parallel;     /* it has a form of GNU parallel */
};

/* Parses a line of a file; free it with host_line_fini(). Returns 0, or -1 with a message in
 * |error| and |line| empty. */
int host_line_parse(const char *text, struct host_line *line, char *error, size_t error_bytes);
void host_line_fini(struct host_line *line);
/* Parses a string of pvm_addhosts(): exactly one name, without * & $. Free it with
 * host_spec_fini(). Returns 0, or -1 with a message in |error|. */
int host_spec_parse(const char *text, struct host_spec *spec, char *error, size_t error_bytes);
/* Appends the lines of |text| to |anchored|, with |directory| before each relative file name of an
 * ssh command. Every reader of a user's lines calls it, because ssh runs in another directory.
 * Returns true if a line has changed. */
bool host_lines_anchor(const char *text, const char *directory, struct strbuf *anchored);

#endif
