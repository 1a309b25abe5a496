/* SPDX-License-Identifier: BSD-3-Clause */
/* The service's state, as far as the copies need it. */
#ifndef RUN_COPIES_HUB_H
#define RUN_COPIES_HUB_H

#include "run/copies/arrivals.h"
#include "run/copies/site.h"
#include "run/copies/usage.h"
#include "run/files/read_only.h"
#include "run/verdict/judge.h"

struct hub {
    int tid; /* of the service */
    struct folder_address address;
    struct read_only read_only;
    struct strbuf greeting; /* body of COPY_BEGIN */
    struct origin origin;
    bool watches_copies;         /* --watch */
    bool has_told_change;        /* --warned */
    bool is_detached;            /* --detached */
    bool has_used_copy;          /* a task has worked in one */
    uint64_t listed_us;          /* when the latest listing began, since 1970 */
    struct strbuf answer;        /* word list: for the launcher's present request */
    struct map answered;         /* path_key() of its words */
    bool watches_early;          /* --watch-early */
    struct strbuf per_host;      /* word list: the patterns of that option */
    const char *software_choice; /* --software */
    bool ships;                  /* --ship */
    struct strbuf runs;          /* word list: the values of that option */
    struct strbuf software;      /* the offer in |address| */
    const char *serving_host;    /* --share */
    const char *shared_since;    /* --since */
    struct judge_plan judge_plan;
    struct judge *judge;       /* nullptr if no task is watched */
    const char *evidence_path; /* --evidence */
    struct strbuf deferred;    /* its contents */
    char host[256];
    struct site site; /* of the service's computer; its plan is the model for the others */
    struct site_report report;
    uint64_t started_count; /* of the launcher's tasks */
    struct usage usage;
};

/* Adds a word to the answer, unless that has it. A |host| that is not NULL makes it a pair. */
void hub_answer(struct hub *hub, enum folder_answer code, const char *host, const char *text);
/* Answers with a FOLDER_FAILURE. */
void hub_fail(struct hub *hub, const char *format, ...) PRINTF_LIKE(2, 3);
/* Puts the user's software into the address, if the launcher has asked for that. */
void hub_offer_software(struct hub *hub);

#endif
