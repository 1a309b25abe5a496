/* SPDX-License-Identifier: BSD-3-Clause */
/* The service's use of run/verdict/judge.h. Its findings go into the answer. */
#ifndef RUN_COPIES_VERDICTS_H
#define RUN_COPIES_VERDICTS_H

#include "run/copies/hub.h"

/* The site from which a report comes. */
struct reporter {
    const char *host;
    uint32_t place;             /* as from host_copy_place() */
    struct site_report *report; /* its latest */
    struct strbuf *unfit;       /* gets the words of FOLDER_UNFIT; nullptr for the service's own */
};

/* Makes the judge, and the record of the service's own computer. Failures go into the answer. */
void verdicts_open(struct hub *hub);
/* From now on the tasks in the user's own directory are watched too: only on this computer, or on
 * all. */
void verdicts_watch_here(struct hub *hub);
void verdicts_watch_all(struct hub *hub);
/* The report was asked for at |asked_us| since 1970. */
void verdicts_take_report(struct hub *hub, const struct reporter *reporter, struct rd bytes,
                          uint64_t asked_us);
/* Answers the hints that follow from the |evidence| of COPY_EXPLAIN. */
void verdicts_take_cause(struct hub *hub, const char *host, struct rd evidence);
/* Answers a verdict of run/copies/sharing.h. */
void verdicts_answer_shared(struct hub *hub, const char *message);
void verdicts_read_own_site(struct hub *hub, bool has_ended);
/* Gives a bad verdict on what was read on |host|, and makes it the word list |unfit|. */
void verdicts_take_fault(struct hub *hub, const char *host, const char *clause,
                         struct strbuf *unfit);
/* Answers the |clause| of a COPY_LOST with FOLDER_LOST. */
void verdicts_take_loss(struct hub *hub, const char *host, const char *clause);

#endif
