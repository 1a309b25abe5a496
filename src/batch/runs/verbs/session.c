/* SPDX-License-Identifier: BSD-3-Clause */
/* Reads the state of a run for a verb. */
#include "runs/verbs/session.h"

#include "runs/verbs/launch.h"

#include <inttypes.h>

void session_open(struct session *session, const char *name, uint64_t id, enum restart_aim aim,
                  struct strbuf *error)
{
    *session = (struct session){.error = error,
                                .client = {.name = name,
                                           .id = id,
                                           .recover = restart_recover,
                                           .context = &session->restart},
                                .replay = {.client = &session->client, .brief_until = NEVER},
                                .restart = {.client = &session->client, .aim = aim}};
}

void session_close(struct session *session)
{
    spec_fini(&session->spec);
    judging_fini(&session->judging);
    replay_fini(&session->replay, session->error->length > 0);
    run_client_close(&session->client);
}

int session_read(struct session *session)
{
    return session_read_into(session, session->error);
}

int session_read_into(struct session *session, struct strbuf *error)
{
    session->replay.catalog.keeps_results = true;
    if (run_client_find(&session->client, error) < 0 ||
        replay_catch_up(&session->replay, error) < 0)
        return -1;
    if (session->is_order && run_client_is_foreign(&session->client)) {
        run_client_explain_foreign(&session->client, session->error);
        return -1;
    }
    session->client.dropped_count = session->replay.catalog.dropped_count;
    if (session->job &&
        session_fit(session, &(struct job_range){session->job, session->job, true}, error) < 0)
        return -1;
    return spec_read(&session->replay.catalog.spec, &session->spec, error);
}

int session_judge(struct session *session)
{
    struct judging *judging = &session->judging;
    struct strbuf ignored = {0}; /* the verdict is the better message */
    if (judging_advance(judging, &session->replay.catalog, session->error) < 0)
        return -1;
    if (judging->verdicts.length > 0)
        launch_again(&session->client, false, false, &ignored);
    strbuf_fini(&ignored);
    return judging_submit(judging, &session->client, session->error);
}

int session_fit(const struct session *session, struct job_range *range, struct strbuf *error)
{
    const size_t count = session->replay.catalog.count;
    if (range->first > count || range->last == 0)
        return text_fail(error, "%s has no job %" PRIu64 "; its last is %zu", session->client.name,
                         range->first, count);
    range->first = MAX_OF(range->first, 1);
    range->last = MIN_OF(range->last, count);
    return 0;
}

int session_append(void *context, struct rd records)
{
    struct session *session = context;

    return run_client_append(&session->client, records, session->error);
}

struct resend session_resend(struct session *session)
{
    return (struct resend){.client = &session->client,
                           .catalog = &session->replay.catalog,
                           .spec = &session->spec,
                           .error = session->error,
                           .added_paths = &session->added_paths};
}
