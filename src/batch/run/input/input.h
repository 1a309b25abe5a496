/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The inputs of a run: the values of one job after another, from lists after :::, from files, or
 * from standard input. A file that is the only source is read as jobs are needed, at most 1 MiB
 * ahead. Sources that are combined or shuffled are read whole at the start.
 */
#ifndef RUN_INPUT_INPUT_H
#define RUN_INPUT_INPUT_H

#include "run/protocol/display.h"

enum input_result { INPUT_JOB, INPUT_WAIT, INPUT_END, INPUT_ERROR };

struct input;

/* Also completes the template of |options|: the names of a header, for which it waits, and a {} at
 * the end of a command without replacement strings. This call and later ones put their failures in
 * |error|. NULL on failure. */
struct input *input_open(struct options *options, struct display *display, struct strbuf *error);
void input_close(struct input *input);
/* Replaces the word list |values|. Never blocks: INPUT_WAIT asks for input_read(). */
enum input_result input_next(struct input *input, struct strbuf *values);
/* The descriptor that input_read() would read once; -1 while no more bytes are wanted. */
int input_descriptor(const struct input *input);
void input_read(struct input *input);
/* How many jobs there are in all, estimated for a large file; 0 = not known yet. */
uint64_t input_total(const struct input *input);

#endif
