/* SPDX-License-Identifier: BSD-3-Clause */
/* A small record that says where a detached run is. While the run has or needs a controller, this
 * locator is a mailbox entry. The user's computer and the hosts with a journal also keep it in a
 * file, as they last saw it. Its bytes are those of a journal with one record. */
#ifndef DURABLE_LOCATOR_H
#define DURABLE_LOCATOR_H

#include "durable/catalog.h"

enum { LOCATOR_NAME_BYTES = 65, LOCATOR_HOST_BYTES = 256, LOCATOR_TEXT_BYTES = 401 };

struct locator {
    uint64_t id; /* the time of the start, in microseconds since 1970 */
    char name[LOCATOR_NAME_BYTES];
    char command[LOCATOR_TEXT_BYTES];
    char machine[LOCATOR_HOST_BYTES]; /* its PVM_VMID */
    char origin[LOCATOR_HOST_BYTES];  /* the host of the user */
    uint64_t term;
    /* The controller's host, and the standby's or "": durable/replication.h. */
    char holders[2][LOCATOR_HOST_BYTES];
    struct strbuf hosts; /* runs/journal/spec.h */
    /* From the catalog. */
    uint64_t total, done, failed, results, fetched;
    bool is_paused, is_stopped;
    /* From the controller, for the runs that wait: PREDECESSOR_WORKS until the end is safe and the
     * user's computer, if it is there, has the files. */
    enum predecessor_state end;
};

void locator_put(struct wr *out, const struct locator *locator);
/* False if |in| is no locator of this version. locator_fini() follows either way. */
bool locator_read(struct rd in, struct locator *locator);
/* The same, and frees |bytes|. Also false for another run than |id|, unless that is 0.
 * locator_fini() follows only after true. */
bool locator_take(struct strbuf *bytes, uint64_t id, struct locator *locator);
void locator_fini(struct locator *locator);
void locator_update(struct locator *locator, const struct catalog *catalog);
bool locator_is_over(const struct locator *locator);
/* The run's state, as a run that waits for it by --after is to see it. */
enum predecessor_state locator_end(const struct locator *locator);
/* True if a host of the run has slurm=. */
bool locator_has_cluster(const struct locator *locator);
bool locator_is_holder(const struct locator *locator, const char *host);
/* How likely |host| is to go away with the user: 2 for the user's own, 1 for others on that
 * computer, else 0. */
uint32_t locator_burden(const struct locator *locator, const char *host);
/* Letters, digits, '.', '_' and '-', but first a letter or digit. */
bool locator_name_is_valid(const char *name);

#endif
