/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * All that a detached run needs from the user's computer besides inputs and files: the command
 * line, what was made of it there, the folder and the environment. It is the first record of the
 * journal. No I/O.
 */
#ifndef RUNS_JOURNAL_SPEC_H
#define RUNS_JOURNAL_SPEC_H

#include "durable/catalog.h"
#include "run/plan/plan.h"

struct spec {
    struct strbuf words; /* word list: the arguments of pvm run */
    char **argv;
    struct options options; /* without hosts and options for the daemon */
    struct plan plan;
};

void spec_put(struct wr *body, char *const *argv, const struct plan *plan);
/* |spec| must not move afterwards. 0, or -1 with |error|; spec_fini() follows either way. */
int spec_read(const struct strbuf *body, struct spec *spec, struct strbuf *error);
void spec_fini(struct spec *spec);
/* The limits of |options|, changed by the |orders| of a catalog. An order that this release cannot
 * read is passed over. */
struct limits spec_limits(const struct options *options, const struct strbuf *orders);
/* True if an option concerns files. */
bool spec_names_files(const struct options *options);
/* True if the results so far are not only printed. The options alone cannot tell, because a job
 * that runs in a temporary folder returns its files unasked. */
bool spec_makes_files(const struct options *options, const struct catalog *catalog);
/* Appends the files that are sent for all jobs to the word list. */
void spec_list_common_files(const struct plan *plan, struct strbuf *files);
/* Why the options cannot work detached, with a remedy; or NULL. */
const char *spec_problem(const struct options *options);

/* The hosts of a locator. */
void spec_put_hosts(struct strbuf *hosts, const struct host_list *host_list);
/* Appends to the host list of |options| so that run/protocol/machine.h adds them: all, or the named
 * ones. */
void spec_read_hosts(const struct strbuf *hosts, bool wants_all, struct options *options);

#endif
