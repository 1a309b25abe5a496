/* SPDX-License-Identifier: BSD-3-Clause */
/* The files that options send or fetch by name, and that a copy of the directory leaves out. */
#ifndef RUN_PLAN_APART_H
#define RUN_PLAN_APART_H

#include "run/options/options.h"

/* Both add the inode_key() of files to |keys|, and read relative names in |folder|. The first adds
 * those that are sent, of which |basefiles| is a word list. */
void apart_find(const struct options *options, const char *folder, const struct strbuf *basefiles,
                struct map *keys);
/* This one adds what the |patterns| name, for each input that follows a :::. */
void apart_add(const struct options *options, const char *folder, const struct strbuf *patterns,
               struct map *keys);

#endif
