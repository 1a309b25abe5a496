/* SPDX-License-Identifier: BSD-3-Clause */
/* One request is under way at a time, with a window of bytes. */
#include "runs/verbs/push.h"

#include <poll.h>
#include <stdio.h>

enum { PAUSE_MS = 50 };

static enum push_answer ask_controller(const struct push *push, uint64_t number,
                                       const struct strbuf *body, struct record *answer)
{
    struct strbuf request = {0}, error = {0};
    *answer = (struct record){0};
    request_put(&request, REQUEST_PUSH, number, body->text, body->length);
    if (run_client_ask(push->client, &request, answer, &error) == 0)
        return (enum push_answer)MIN_OF(answer->number, PUSH_REFUSED);
    if (!request_is(answer, ANSWER_FAILED))
        text_fail(push->packing->error, "%s", error.text);
    strbuf_fini(&error);
    *answer = (struct record){0};
    return PUSH_DECLINED;
}

static bool tell_progress(void *context, const struct strbuf *line)
{
    struct push *push = context;
    struct record answer;
    const bool is_due = transfer_timer_tick(&push->timer, line);
    if (is_due && !push->is_of_packer)
        display_step(&push->display, line->text);
    if (push->is_of_packer && (is_due || now_us() > push->asked_us + US_PER_S)) {
        push->asked_us = now_us();
        if (ask_controller(push, 0, is_due ? line : &(struct strbuf){0}, &answer) == PUSH_UNNEEDED)
            text_fail(push->packing->error, "the run is over");
    }
    if (signal_to_end())
        text_fail(push->packing->error, "interrupted");
    return push->packing->error->length == 0;
}

/* Takes the |records| of an answer. Returns that |answer|, unless they end the upload otherwise. */
static enum push_answer take_records(struct mirror_upload *upload, enum push_answer answer,
                                     struct rd records, struct strbuf *batch, struct map *followed,
                                     struct strbuf *refusal)
{
    if (answer == PUSH_REFUSED)
        text_add_rest(refusal, records);
    for (struct record record; answer <= PUSH_WAITS && record_next(&records, &record);) {
        const enum upload_event event = mirror_upload_take(upload, &record, batch, followed,
                                                           refusal);
        if (event == UPLOAD_WANTS_LINKS)
            answer = PUSH_CHANGED;
        else if (event == UPLOAD_REFUSED)
            answer = PUSH_DECLINED; /* the hosts of the jobs may well see the link's target */
    }
    return answer;
}

static void announce_push(const struct push *push, struct mirror_upload *upload)
{
    char text[TRANSFER_LINE_BYTES];
    struct strbuf request = {0};
    if (push->is_of_packer) {
        request_put(&request, REQUEST_ANNOUNCE, upload->new_bytes, NULL, 0);
        run_client_ask(push->client, &request, &(struct record){0}, push->packing->error);
    } else {
        fprintf(stderr, "pvm run: %s\n", transfer_announcement(PUSH_HOST, upload->new_bytes, text));
    }
    upload->new_bytes = 0;
}

static enum push_answer push_inventory(void *context, const struct strbuf *inventory,
                                       struct map *followed, struct strbuf *refusal)
{
    struct push *push = context;
    const struct packing *packing = push->packing;
    struct mirror_upload upload = {0};
    struct strbuf batch = {0}, line = {0};
    struct record record;
    enum push_answer answer = PUSH_AGAIN;
    if (!run_client_is_live(push->client))
        packing->take(packing->context, rd_init("", 0));
    for (uint64_t number = 0; answer < PUSH_DONE && tell_progress(push, &line); number++) {
        if (answer == PUSH_AGAIN) {
            mirror_upload_begin(&upload, inventory, &batch);
            number = upload.offer;
        }
        mirror_upload_fill(&upload, &batch, packing->error);
        answer = ask_controller(push, number, &batch, &record);
        text_cut(&batch, 0);
        answer = take_records(&upload, answer, record.body, &batch, followed, refusal);
        if (upload.new_bytes > 0)
            announce_push(push, &upload);
        text_cut(&line, 0);
        transfer_describe(&line, "the controller's host", "has", upload.count);
        if (answer == PUSH_WAITS || answer == PUSH_AGAIN)
            poll(NULL, 0, PAUSE_MS);
    }
    mirror_upload_end(&upload);
    strbuf_fini(&batch);
    strbuf_fini(&line);
    return packing->error->length > 0 ? PUSH_DONE : answer;
}

struct pusher push_pusher(struct push *push)
{
    static const struct options defaults;
    display_init(&push->display, &defaults);
    return (struct pusher){tell_progress, push_inventory, push};
}
