/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Brings a host's mirror up to date with an offer (run/mirror/messages.h), and keeps its versions
 * pinned until the next offer.
 *
 * It works in rounds: a look at the mirror, the wait for the turn, and a wish for each version that
 * is still lacking. One round gets the inventory, and the next its files. If some come with another
 * digest, they get one more round, because the cause may be a damaged part or base.
 */
#ifndef RUN_MIRROR_DOWNLOAD_H
#define RUN_MIRROR_DOWNLOAD_H

#include "run/mirror/incoming.h"
#include "run/mirror/progress.h"
#include "run/mirror/turn.h"

enum download_state {
    DOWNLOAD_IDLE,
    DOWNLOAD_LOOKING,
    DOWNLOAD_WAITING,
    DOWNLOAD_FETCHING,
    DOWNLOAD_CANCELLING,
    DOWNLOAD_DONE
};

/* Begins as zeros. */
struct mirror_download {
    /* Set by the caller. The functions may be NULL. */
    const char *project, *fallback; /* for mirror_open(); copies are made below the second */
    struct strbuf *problem;         /* ends the download, whoever sets it */
    bool serves_others;             /* so it also needs the files that this host sees by a link */
    bool skips_turn;                /* because its holder may be waiting for this download */
    bool (*is_served)(void *context, const struct inventory_entry *entry); /* without the mirror */
    bool (*find_base)(void *context, const struct inventory_entry *entry, char path[PATH_BYTES]);
    void *context;

    /* The outcome. */
    enum download_state state;
    struct incoming_context shared; /* with the mirror */
    struct strbuf inventory;        /* after inventory_choose_links() */
    struct map lacking;             /* mirror_key() of the files that are not there as listed */

    struct mirror_message offer; /* its kind is 0 for a check */
    bool has_inventory, is_repeated;
    bool lacks_room; /* that is the |problem| */
    uint64_t begun_us;
    unsigned restart_count;
    struct turn turn;
    struct incoming *files; /* of this round */
    size_t count, capacity, prepared_count, ended_count;
    size_t wished_bytes; /* of the wishes that are not answered yet */
    uint64_t taken_weight;
    struct transfer_count progress; /* without the file that is being written */
};

/* Takes a RECORD_MIRROR. Call mirror_download_advance() before the next wait. */
void mirror_download_take(struct mirror_download *download, const struct record *record,
                          struct strbuf *batch);
/* Instead of an offer: only pins and checks the files of |inventory|, all in this call. */
void mirror_download_check(struct mirror_download *download, const struct strbuf *inventory);
/* Does a slice of work. Returns true if this call has reached DOWNLOAD_DONE. */
bool mirror_download_advance(struct mirror_download *download, struct strbuf *batch);
/* When the next such call is due; or NEVER. */
uint64_t mirror_download_due_us(const struct mirror_download *download);
void mirror_download_fini(struct mirror_download *download);

#endif
