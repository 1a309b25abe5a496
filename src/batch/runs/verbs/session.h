/* SPDX-License-Identifier: BSD-3-Clause */
/* The functions of all verbs share the run, its state, and the words of the user. They put a
 * failure in |error|. */
#ifndef RUNS_VERBS_SESSION_H
#define RUNS_VERBS_SESSION_H

#include "jobs/job_ranges.h"
#include "runs/journal/spec.h"
#include "runs/query/replay.h"
#include "runs/results/judging.h"
#include "runs/verbs/resend.h"
#include "runs/verbs/restart.h"

struct session {
    struct strbuf *error;
    struct run_client client;
    struct replay replay; /* without output */
    struct restart restart;
    struct spec spec;
    struct judging judging;
    char **words;              /* behind the verb and its flag */
    struct strbuf added_paths; /* of add: as in struct packing */
    bool has_flag, has_renewed;
    bool is_order; /* the verb changes the run */
    uint64_t job;  /* of follow; 0 = none is named */
    int status;
    uint64_t after_us, after_pause_us; /* of after_attend() */
};

/* Prepares a session about the run |name|, whose |id| may be 0. A run that is found without a
 * controller is taken up as far as |aim| allows. |session| must not move until session_close(). */
void session_open(struct session *session, const char *name, uint64_t id, enum restart_aim aim,
                  struct strbuf *error);
void session_close(struct session *session);
/* Finds the run, and reads its state and its spec. 0 or -1. */
int session_read(struct session *session);
/* The same, for a caller that may go on after a failure, and so keeps it apart. */
int session_read_into(struct session *session, struct strbuf *error);
/* Judges the evidence that has been read, and gives the verdicts to the run; for a bad one it
 * starts a controller if there is none. 0 or -1. */
int session_judge(struct session *session);
/* Cuts |range| to the jobs that the run has. -1 with |error| if it has none of them. */
int session_fit(const struct session *session, struct job_range *range, struct strbuf *error);
/* As run_client_append(). |context| is the session, as for the |take| of a packing. */
int session_append(void *context, struct rd records);
struct resend session_resend(struct session *session);

#endif
