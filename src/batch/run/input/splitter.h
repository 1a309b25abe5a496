/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Makes the blocks of --pipe from standard input, and those of --pipepart from files, one at a time
 * as jobs are needed. The calls are those of run/input/input.h.
 */
#ifndef RUN_INPUT_SPLITTER_H
#define RUN_INPUT_SPLITTER_H

#include "run/protocol/block.h"
#include "run/input/input.h"

enum { BLOCK_BYTES_USUAL = 1 << 20 };

struct splitter;

/* Refuses options that do not go with blocks. This call and later ones put their failures in
 * |error|. NULL on failure. */
struct splitter *splitter_open(const struct options *options, struct strbuf *error);
/* All its blocks are freed before. */
void splitter_close(struct splitter *splitter);
/* With INPUT_JOB the caller owns *|block|. */
enum input_result splitter_next(struct splitter *splitter, struct block **block);
int splitter_descriptor(const struct splitter *splitter);
void splitter_read(struct splitter *splitter);
uint64_t splitter_total(const struct splitter *splitter);

#endif
