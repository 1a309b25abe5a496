/* SPDX-License-Identifier: BSD-3-Clause */
/* Variables of PVM 3.4 that programs and tools read by name (ABI-10). Their names and sizes are
 * part of the binary interface. Most are read-only copies, but programs may assign to pvmmyctx and
 * pvmautoerr. */
#ifndef LIBPVM_DATA_H
#define LIBPVM_DATA_H

#include "pvm3.h"
#include "pvmtev.h"

extern int pvm_errno, pvm_nerr;
extern char *pvm_errlist[];
extern struct Pvmtevinfo pvmtevinfo[];
extern struct Pvmtracer pvmctrc; /* for children */
extern struct Pvmtracer pvmtrc;  /* our own */
extern int pvmmytid, pvmmyptid, pvmmyupid, pvmmyctx, pvmmydsig, pvmschedtid, pvmautoerr, pvmdebmask,
    pvmrouteopt, pvmfrgsiz, pvmudpmtu, pvmrescode, pvmshowtaskid, pvmnoreset, pvmnoresetindex,
    pvmnsibs, pvmtoplvl, pvm_useruid;
extern int *pvmsibtids;
extern char *pvmmytaskname;

struct client;

/* Copies identity and options of |client| to the variables above. */
void data_refresh(const struct client *client);

#endif
