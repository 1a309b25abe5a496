/* SPDX-License-Identifier: BSD-3-Clause */
/* The master's rules for one new host: it reads the lines of the scripts (deploy/scripts.h),
 * chooses a bundle, and explains a failure.
 *
 *   pvm-gzip                     the host can decompress
 *   pvm-other RELEASE at PATH    it passes over a daemon of another protocol
 *   pvm-agent? SYSTEM PROCESSOR  it has no daemon of ours
 *   pvm-refused [CACHE: REASON]  it tries the next row of base/places.def
 *   pvm-folder FOLDER            it begins to receive
 *   pvm-received BYTES           in total
 *   pvm-unwritten REASON         a write failed, so another login tries the next row
 *   pvm-unfit REASON             a program of the bundle does not run there, so the C library
 *                                follows in another login, if the master has one for it
 *   pvm-stored, pvm-cached       the bundle is in place, by this copy or by another host's */
#ifndef DEPLOY_DIALOG_H
#define DEPLOY_DIALOG_H

#include "base/str.h"
#include "deploy/bundle.h"

enum dialog_state { DIALOG_FINDING, DIALOG_ASKED, DIALOG_COPYING, DIALOG_STARTING };

/* Zero it and set |host| and |bundles|, which it borrows. */
struct dialog {
    const char *host;
    const struct bundles *bundles;
    enum dialog_state state;
    const struct bundle *bundle; /* set from DIALOG_COPYING on */
    bool has_gzip;
    bool wants_libc; /* the bundle has arrived, and the next or present copy is the C library */
    size_t received_bytes;
    size_t refusal_count; /* the rows that are used up */
    char other[256];      /* the first such daemon */
    char machine[64], folder[256], write_error[128], run_error[256], refusals[1024];
};

/* A host can cause only a bounded number of results other than DIALOG_OTHER, so each of them may
 * renew its time limit. */
enum dialog_line { DIALOG_OTHER, DIALOG_PROGRESS, DIALOG_STORED };

enum dialog_line dialog_line(struct dialog *dialog, const char *line);
/* True if the C library may follow |bundle|. */
bool dialog_has_libc(const struct dialog *dialog);
/* The command has ended without a daemon's answer, as |how| says. Returns true, at most twice for
 * each place, if the caller must now send |bundle| or its C library. Otherwise it appends the
 * message for the user to |words|. */
bool dialog_ended(struct dialog *dialog, const char *how, struct strbuf *words);

#endif
