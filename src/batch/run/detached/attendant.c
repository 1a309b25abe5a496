/* SPDX-License-Identifier: BSD-3-Clause */
/* Finds a run on this computer, and answers for it. */
#include "run/detached/attendant.h"

#include "libpvm/private.h"
#include "os/signals.h"
#include "run/protocol/machine.h"
#include "run/journal/registry.h"
#include "run/journal/request.h"
#include "run/protocol/seat.h"
#include "run/util/tree.h"

#include <pvm3.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>

/* A standby needs no help, so a controller is started only after a while. */
enum { PAUSE_MS = 25, PAUSES_A_REVIVAL = 40, REVIVALS_MAX = 5 };

struct attendant {
    struct errand errand;
    struct card card;
    bool is_live; /* the card is in the machine of which we are a task */
    int controller;
    struct store store; /* else this is read, if it is open */
};

/* ---- the virtual machine ---- */

bool attend_join(void)
{
    struct strbuf waits = {0};
    const bool has_majority = pvm_mytid() > 0 && !(machine_ask("absent", true, "waits", &waits) &&
                                                   strchr(waits.text, '1'));
    strbuf_fini(&waits);
    return has_majority;
}

static bool reload_card(struct attendant *attendant)
{
    struct card card;
    if (!registry_get(attendant->errand.name, attendant->errand.id, &card))
        return false;
    card_fini(&attendant->card);
    attendant->card = card;
    attendant->errand.id = card.id;
    return true;
}

static void choose_machine(const char *machine)
{
    if (machine) {
        unsetenv("PVMSOCK");
        need_memory((*machine ? setenv("PVM_VMID", machine, 1) : unsetenv("PVM_VMID")) == 0);
    }
}

static bool try_machine(struct attendant *attendant, const char *machine)
{
    choose_machine(machine);
    if (attend_join() && reload_card(attendant))
        return true;
    pvm_exit();
    return false;
}

/* False if the card has gone, or if no controller starts. */
static bool find_controller(struct attendant *attendant)
{
    char seat[ENTRY_BYTES];
    registry_seat(&attendant->card, seat);
    for (int pauses = 1; pauses < PAUSES_A_REVIVAL * REVIVALS_MAX; pauses++) {
        const int holder = seat_holder(seat);
        if (holder > 0) {
            attendant->controller = holder;
            return pvm_notify(PvmTaskExit, TAG_TASK_EXIT, 1, &attendant->controller) == 0;
        }
        attendant->is_live = holder == 0 && reload_card(attendant);
        if (!attendant->is_live ||
            (pauses % PAUSES_A_REVIVAL == 0 && !registry_revive(&attendant->card)))
            return false;
        poll(NULL, 0, PAUSE_MS);
    }
    return false;
}

static bool ask_controller(struct attendant *attendant, struct rd request, struct strbuf *answer)
{
    const int own = pvm_mytid();
    while (attendant->controller || find_controller(attendant)) {
        int tag = 0;
        batch_send(attendant->controller, request.at, rd_left(&request));
        if (pvm_bufinfo(pvm_recv(-1, -1), NULL, &tag, NULL) == 0 && tag == TAG_BATCH) {
            batch_unpack(answer);
            return true;
        }
        attendant->controller = 0;
        if (pvm_mytid() != own)
            return attendant->is_live = false;
        poll(NULL, 0, PAUSE_MS);
    }
    return false;
}

/* ---- the folder ---- */

static void consider(struct attendant *attendant, const char *path, struct found *found)
{
    const char *name = strrchr(path, '/') + 1;
    char source[CARD_HOST_BYTES];
    struct store store;
    struct strbuf error = {0};
    const enum store_opening opening = store_open(&store, path, STORE_READ, &error);
    const uint64_t term = store.catalog.term_number;
    str_format(source, sizeof(source), "%.*s", (int)(strlen(name) - strlen(JOURNAL_ENDING)), name);
    if (opening == STORE_FAILED) {
        text_fail(&found->remark, "%s", error.text);
    } else if (store.catalog.id == attendant->card.id) {
        const enum finding finding = opening == STORE_BUSY ? FOUND_BUSY : FOUND_STORED;
        found->finding = MAX_OF(found->finding, finding);
        words_add(&found->sources, source);
        if (term > found->term || (term == found->term && store.length > found->length)) {
            const struct store worse = attendant->store;
            attendant->store = store;
            store = worse;
            found->term = term;
            found->length = attendant->store.length;
            str_copy(found->source, sizeof(found->source), source);
        }
    }
    store_close(&store);
    strbuf_fini(&error);
}

static void find_stored(struct attendant *attendant, struct found *found)
{
    char pattern[PATH_BYTES];
    struct strbuf paths = {0};
    store_close(&attendant->store);
    if (attendant->card.id)
        tree_match(registry_path(&attendant->card, "*", JOURNAL_ENDING, pattern), &paths);
    WORDS_EACH(path, &paths)
        consider(attendant, path, found);
    if (found->finding != FOUND_NOTHING) {
        text_addf(&found->path, "%s", attendant->store.path);
        card_update(&attendant->card, &attendant->store.catalog);
    }
    strbuf_fini(&paths);
}

/* ---- requests ---- */

static void find_card(struct attendant *attendant)
{
    struct errand *errand = &attendant->errand;
    attendant->is_live = try_machine(attendant, errand->machine);
    if (attendant->is_live)
        return;
    card_fini(&attendant->card);
    if (!registry_load(errand->name, errand->id, &attendant->card)) {
        attendant->card = (struct card){0};
        return;
    }
    errand->id = attendant->card.id;
    attendant->is_live = try_machine(attendant, attendant->card.machine);
}

static void answer_find(struct attendant *attendant, struct rd request, bool wants_stored,
                        struct strbuf *answer)
{
    struct found found = {0};
    if (!attendant->is_live)
        find_card(attendant);
    if (attendant->is_live && !wants_stored && ask_controller(attendant, request, answer))
        return;
    if (attendant->is_live && !wants_stored)
        found.finding = FOUND_LEADERLESS;
    else
        find_stored(attendant, &found);
    found.card = attendant->card;
    found_put(answer, &found);
    found.card = (struct card){0};
    found_fini(&found);
}

static void erase(struct attendant *attendant)
{
    char path[PATH_BYTES];
    store_close(&attendant->store);
    if (attendant->is_live && reload_card(attendant))
        registry_withdraw(&attendant->card);
    if (attendant->card.id)
        tree_remove(registry_path(&attendant->card, "", "", path));
}

static void halt_if_waiting(const struct attendant *attendant)
{
    if (attendant->is_live)
        return;
    choose_machine(attendant->card.id ? attendant->card.machine : attendant->errand.machine);
    if (pvm_mytid() > 0 && !attend_join())
        pvm_halt();
    pvm_exit();
}

static void answer_request(struct attendant *attendant, struct rd bytes, struct strbuf *answer)
{
    struct rd rest = bytes;
    struct record request = {0};
    record_next(&rest, &request);
    if (request_is(&request, REQUEST_FIND)) {
        answer_find(attendant, bytes, request.number == FIND_STORED, answer);
    } else if (request_is(&request, REQUEST_ERASE)) {
        erase(attendant);
        request_put(answer, ANSWER_DONE, 0, NULL, 0);
    } else if (request_is(&request, REQUEST_HALT)) {
        halt_if_waiting(attendant);
        request_put(answer, ANSWER_DONE, 0, NULL, 0);
    } else if (attendant->store.fd > 0 && request_is(&request, REQUEST_READ)) {
        reading_answer(&request, &attendant->store, attendant->store.length, answer);
    } else if (!attendant->is_live || !ask_controller(attendant, bytes, answer)) {
        request_put(answer, ANSWER_GONE, 0, NULL, 0);
    }
}

void attend(struct channel *channel, void *context)
{
    static struct attendant attendant;
    struct record record;
    struct strbuf answer = {0};
    bool has_user = true;
    attendant.errand = *(const struct errand *)context;
    signal_ignore(SIGTERM); /* the machine may halt under us */
    pvmsettaskname(WORKER_PROGRAM);
    while (has_user &&
           (poll(&(struct pollfd){channel->fd, POLLIN, 0}, 1, -1) <= 0 || channel_read(channel))) {
        while (channel_next(channel, &record) && (has_user = record.type == RECORD_BATCH)) {
            text_cut(&answer, 0);
            answer_request(&attendant, record.body, &answer);
            record_put(&channel->out, RECORD_BATCH, record.number, answer.text, answer.length);
            channel_finish(channel);
        }
    }
    strbuf_fini(&answer);
    pvm_exit();
}
