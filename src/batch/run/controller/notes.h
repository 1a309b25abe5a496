/* SPDX-License-Identifier: BSD-3-Clause */
/* Words the warnings about hosts, and limits the number of those that workers send. */
#ifndef RUN_CONTROLLER_NOTES_H
#define RUN_CONTROLLER_NOTES_H

#include "run/controller/health.h"
#include "run/protocol/display.h"

/* Begins as zeros. */
struct notes {
    struct map texts;       /* the hashes of the warnings so far */
    struct map shapes;      /* the same without numbers, for those about one job */
    struct strbuf excluded; /* word list: pairs of a host that gets no jobs, and the reason */
    bool has_remark;        /* the first stands for those of all hosts */
};

void notes_tell(struct notes *notes, struct display *display, const char *host,
                const struct record *note);
/* If a loader, the processor or srun has refused a program of the failed |job|, tells why. */
void notes_tell_refusal(struct notes *notes, struct display *display, const struct job *job);
/* Names the secrets that the failed |job| has lacked among its |variables|. */
void notes_tell_withheld(struct notes *notes, struct display *display, const struct job *job,
                         const struct strbuf *variables);
/* This is told each time. |job| is the one that runs again, or NULL for a rest. */
void notes_tell_health(struct display *display, const struct health_event *event,
                       const struct job *job);
/* Names the jobs that go back to the |queue| because |worker| is lost. */
void notes_tell_loss(struct display *display, const struct pvmjobs *queue, uint64_t worker,
                     const char *host);
/* Appends " (jobs 3, 4)" for the jobs that |worker| has. */
void notes_name_jobs(const struct pvmjobs *queue, uint64_t worker, struct strbuf *text);
/* Records why |host| gets no jobs, for the run's reports. NULL says that it gets jobs again. */
void notes_set_exclusion(struct notes *notes, const char *host, const char *reason);
/* Fills |hosts| with those records, and returns their number. */
size_t notes_list_excluded(const struct notes *notes, struct pvmjobs_note *hosts, size_t count_max);
void notes_fini(struct notes *notes);

#endif
