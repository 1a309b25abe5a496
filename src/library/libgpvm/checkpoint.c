/* SPDX-License-Identifier: BSD-3-Clause */
/* A member talks only to the *saver*, the `pvm --checkpoint` that has started it.
 *
 * To resume, the member fetches its stored image piece by piece. To save, the saver asks each
 * member for a version. A member that has this version sends its image. Any other answers with the
 * version at which it is; if it is behind, it answers again when it has caught up. A message
 * handler takes the question, so it may run in any call of the program, and must leave the
 * program's buffers alone. */
#include "libgpvm/checkpoint.h"

#include "base/checkpoint.h"
#include "base/commit_digest.h"
#include "base/each.h"
#include "base/owner.h"
#include "libgpvm/commit_files.h"
#include "libgpvm/digest.h"
#include "libpvm/api/api_team.h"
#include "system/clock.h"
#include "system/own_files.h"
#include "team/bytes.h"

#include <pthread.h>
#include <pvm3.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { STOP_LOOK_US = 100000 }; /* a message for a handler ends no receive */

static int saver, saver_context; /* 0 = no checkpoints */
static int last_tested;          /* the commit of DIGEST_UNTIL; 0 = none */
static struct member *member;
static pthread_t member_thread; /* no other thread may touch the member's image */
static bool is_answering;
static _Thread_local int asides;  /* that are open */
static _Atomic uint64_t question; /* the round, then the version; 0 = none is open */
static int answered_round;        /* the last round that this member has answered */
static atomic_bool is_warned, is_terminated;
static atomic_bool round_stops; /* base/checkpoint.h */
static atomic_uint round_hold;  /* enum checkpoint_hold */
static uint32_t committing;     /* the version of the commit in which this member is; 0 = none */
static atomic_uint passed;      /* the version of the last commit that it has left */
static bool is_stopped;
static unsigned open_waits; /* CHECKPOINT_TAG_WAITS without an answer */
static bool is_waiting, saver_wants_next;

/* The program's context, buffers and reports of errors, while this file uses its own. */
struct aside {
    int context, send_buffer, receive_buffer, auto_error;
};

static struct aside save_surroundings(void)
{
    asides++;
    struct aside aside = {.auto_error = pvm_setopt(PvmAutoErr, 0)};
    aside.context = pvm_setcontext(saver_context);
    aside.send_buffer = pvm_setsbuf(0);
    aside.receive_buffer = pvm_setrbuf(0);
    return aside;
}

static void restore_surroundings(struct aside aside)
{
    const int own[] = {pvm_setsbuf(aside.send_buffer), pvm_setrbuf(aside.receive_buffer)};
    for (size_t i = 0; i < ARRAY_LEN(own); i++)
        if (own[i] > 0)
            pvm_freebuf(own[i]);
    pvm_setcontext(aside.context);
    pvm_setopt(PvmAutoErr, aside.auto_error);
    asides--;
}

static bool has_word(const char *word)
{
    const char *value = getenv(CHECKPOINT_VARIABLE);
    return value && strstr(value, word);
}

/* Begins a message. Returns 0 or an error. */
static int pack_words(unsigned *words, int count)
{
    const int mid = pvm_initsend(PvmDataDefault);
    return mid < 0 ? mid : pvm_pkuint(words, count, 1);
}

/* Sends up to two words. A receiver ignores those that it does not expect. False after an error. */
static bool tell_saver(int tag, unsigned first, unsigned second)
{
    const struct aside aside = save_surroundings();
    const bool is_sent = pack_words((unsigned[]){first, second}, 2) == 0 &&
                         pvm_send(saver, tag) == 0;
    restore_surroundings(aside);
    return is_sent;
}

/* ---- the program's own handlers ---- */

static void note_signal(int number)
{
    if (number == SIGTERM)
        is_terminated = true;
    is_warned = true;
}

/* A program may block a signal in order to take it by sigwait(). */
static bool is_seen_by_program(int number)
{
    struct sigaction action;
    sigset_t blocked;
    return sigaction(number, NULL, &action) < 0 ||
           pthread_sigmask(SIG_BLOCK, NULL, &blocked) != 0 || sigismember(&blocked, number) ||
           (action.sa_handler != note_signal && action.sa_handler != SIG_IGN);
}

static void tell_handling(void)
{
    static unsigned told;
    unsigned handling = CHECKPOINT_HANDLING_NONE;
    if (is_seen_by_program(SIGUSR1) || is_seen_by_program(SIGUSR2))
        handling = getpgrp() == getpid() ? CHECKPOINT_HANDLING_OWN
                                         : CHECKPOINT_HANDLING_OWN_WRAPPED;
    if (handling > told && tell_saver(CHECKPOINT_TAG_HANDLES, handling, 0))
        told = handling;
}

/* ---- the stored image ---- */

/* Appends piece |number| to |image|. Returns the version, 0 or an error. */
static int fetch_piece(const char *name, unsigned seat, unsigned size, unsigned number,
                       struct image *image, uint64_t *total)
{
    unsigned head[CHECKPOINT_WORDS];
    int status = pack_words((unsigned[]){seat, size, number}, 3);
    if (status < 0 || (status = pvm_pkstr((char *)name)) < 0 ||
        (status = pvm_send(saver, CHECKPOINT_TAG_FETCH)) < 0 ||
        (status = pvm_recv(saver, CHECKPOINT_TAG_PIECE)) < 0 ||
        (status = pvm_upkuint(head, CHECKPOINT_WORDS, 1)) < 0)
        return status;
    const size_t length = head[CHECKPOINT_LENGTH];
    *total = checkpoint_number(head + CHECKPOINT_TOTAL);
    if ((int)head[CHECKPOINT_MARK] <= 0)
        return (int)head[CHECKPOINT_MARK];
    if (*total > SIZE_MAX / 2 || !image_reserve(image, (size_t)*total))
        return PvmNoMem;
    if (length == 0 || image->length + length > *total ||
        pvm_upkbyte((char *)image->bytes + image->length, (int)length, 1) < 0)
        return PvmBadMsg;
    image->length += length;
    return (int)head[CHECKPOINT_MARK];
}

static const char *describe_failure(int status)
{
    switch (status) {
    case PvmMismatch:
        return "pvm --checkpoint has refused this team, and says why";
    case PvmNoMem:
        return "there is no memory for its checkpoint";
    case PvmNoData:
    case PvmBadMsg:
        return "its checkpoint cannot be read";
    default:
        return "the pvm that has its checkpoint has ended; give the same command again";
    }
}

int checkpoint_load(const char *name, uint32_t seat, uint32_t size, struct image *image,
                    uint32_t *version, char why[TEAM_REASON_BYTES])
{
    uint64_t total = 0;
    int status;
    if (!saver)
        return 0;
    tell_handling();
    const struct aside aside = save_surroundings();
    const unsigned place = pvm_parent() < 0 ? seat : UINT32_MAX; /* a descendant is refused */
    image->length = 0;
    for (unsigned number = 0;
         (status = fetch_piece(name, place, size, number, image, &total)) > 0 &&
         image->length < total;)
        number++;
    restore_surroundings(aside);
    if (status < 0)
        text_put(0, why, TEAM_REASON_BYTES, "%s", describe_failure(status));
    *version = status > 0 ? (uint32_t)status : 0;
    return status > 0 ? 1 : status;
}

/* ---- the committed image ---- */

void checkpoint_record_files(void)
{
    uint32_t version = 0;
    if (!saver || !member_image(member, &version))
        return;
    committing = version + 1;
    commit_files_record(committing);
}

void checkpoint_warn(const char *text)
{
    if (!saver)
        return;
    const struct aside aside = save_surroundings();
    if (pvm_initsend(PvmDataDefault) >= 0 && pvm_pkstr((char *)text) == 0)
        pvm_send(saver, CHECKPOINT_TAG_UNSAFE);
    restore_surroundings(aside);
}

/* The files reach their disks first, or a power cut could leave a checkpoint that is ahead of them.
 * Returns 0 or an error. */
static int send_files(uint32_t version, unsigned round)
{
    const struct wr *list = commit_files_list(version);
    if (!list)
        return 0;
    if (!commit_files_sync(round_hold != CHECKPOINT_HOLD_NONE))
        return PvmOutOfRes;
    const uint64_t now_ns = (uint64_t)clock_read_ns(CLOCK_REALTIME);
    unsigned head[] = {round, (unsigned)(now_ns >> 32), (unsigned)now_ns, (unsigned)list->length};
    int status = pack_words(head, ARRAY_LEN(head));
    if (status == 0)
        status = pvm_pkbyte((char *)list->bytes, (int)list->length, 1);
    return status < 0 ? status : pvm_send(saver, CHECKPOINT_TAG_FILES);
}

/* Sends |image| in pieces. A newer question ends that early. */
static void send_image(const struct image *image, unsigned round)
{
    for (size_t offset = 0, length; offset < image->length && !question; offset += length) {
        length = MIN_OF(image->length - offset, (size_t)CHECKPOINT_PIECE_BYTES);
        unsigned head[CHECKPOINT_WORDS];
        checkpoint_head(head, round, image->length, offset, length);
        int status = pack_words(head, CHECKPOINT_WORDS);
        if (status < 0 ||
            (status = pvm_pkbyte((char *)image->bytes + offset, (int)length, 1)) < 0 ||
            (status = pvm_send(saver, CHECKPOINT_TAG_PIECE)) < 0) {
            tell_saver(CHECKPOINT_TAG_AT, round, (unsigned)status);
            return;
        }
    }
}

static void begin_wait(unsigned round)
{
    if (tell_saver(CHECKPOINT_TAG_WAITS, round, 0))
        open_waits++;
}

/* The answer is a plain message, because no handler runs inside another. The receive fails when the
 * saver is gone. */
static void await_go(void)
{
    if (!pthread_equal(member_thread, pthread_self()) || !open_waits || is_waiting || is_answering)
        return;
    const struct aside aside = save_surroundings();
    for (is_waiting = true; open_waits > 0; open_waits--) {
        int wants_next = 0;
        if (pvm_recv(saver, CHECKPOINT_TAG_GO) > 0)
            pvm_upkint(&wants_next, 1, 1);
        saver_wants_next = wants_next != 0;
    }
    is_waiting = false;
    restore_surroundings(aside);
}

static bool is_too_late_for(uint32_t version)
{
    if (round_hold != CHECKPOINT_HOLD_NONE)
        return round_hold == CHECKPOINT_HOLD_IN_COMMIT && version != committing;
    return round_stops && !is_stopped;
}

/* A send may run handle_ask() again. That call only stores its question, which the loop then
 * takes. */
static void answer_saver(void)
{
    if (!member || !pthread_equal(member_thread, pthread_self()) || is_answering)
        return;
    is_answering = true;
    for (uint64_t asked; (asked = question);) {
        uint32_t version = 0;
        const struct image *image = member_image(member, &version);
        const unsigned round = (unsigned)(asked >> 32), wanted = (unsigned)asked;
        const bool is_behind = !image || version < wanted;
        if (!image || (is_behind && answered_round == (int)round))
            break;
        if (!is_behind && !atomic_compare_exchange_strong(&question, &asked, 0))
            continue;
        answered_round = (int)round;
        if (version == wanted && is_too_late_for(version))
            version++;
        if (version == wanted && round_hold != CHECKPOINT_HOLD_NONE)
            begin_wait(round);
        const struct aside aside = save_surroundings();
        const int status = version == wanted ? send_files(version, round) : 0;
        if (status < 0)
            tell_saver(CHECKPOINT_TAG_AT, round, (unsigned)status);
        else if (version == wanted)
            send_image(image, round);
        else
            tell_saver(CHECKPOINT_TAG_AT, round, version);
        restore_surroundings(aside);
    }
    is_answering = false;
}

static void answer_open_question(void)
{
    answer_saver();
    await_go();
}

/* The handler may run in another thread, such as the one that serves MPI's files. The member may by
 * now wait outside PVM for one that the round holds, so a late answer is given from here. */
static void answer_in_other_thread(void)
{
    uint64_t asked = question;
    const unsigned round = (unsigned)(asked >> 32), wanted = (unsigned)asked, version = passed;
    const bool needs_commit = round_hold == CHECKPOINT_HOLD_IN_COMMIT ||
                              (round_hold == CHECKPOINT_HOLD_NONE && round_stops);
    if (asked && (wanted < version || (wanted == version && needs_commit)) &&
        atomic_compare_exchange_strong(&question, &asked, 0))
        tell_saver(CHECKPOINT_TAG_AT, round, MAX_OF(version, wanted + 1));
    else
        pvmi_team_defer(member_thread, answer_open_question);
}

static int handle_ask(int mid)
{
    unsigned words[4];
    if (pvm_upkuint(words, ARRAY_LEN(words), 1) < 0)
        return 0;
    round_stops = words[2];
    round_hold = words[3];
    question = checkpoint_number(words);
    if (pthread_equal(member_thread, pthread_self()))
        answer_open_question();
    else
        answer_in_other_thread();
    return 0;
}

/* ---- signals ---- */

static int handle_signal(int mid)
{
    int number;
    if (pvm_upkint(&number, 1, 1) == 0)
        kill(getpid(), number);
    return 0;
}

/* Changes the action of a signal only if it is |from|. */
static void swap_handler(int number, void (*from)(int), void (*to)(int))
{
    struct sigaction action;
    if (sigaction(number, NULL, &action) == 0 && !(action.sa_flags & SA_SIGINFO) &&
        action.sa_handler == from)
        sigaction(number, &(struct sigaction){.sa_handler = to, .sa_flags = SA_RESTART}, NULL);
}

static void stop_deferring(void)
{
    swap_handler(SIGTERM, note_signal, SIG_DFL);
    if (atomic_exchange(&is_terminated, false))
        kill(getpid(), SIGTERM);
}

static int handle_done(int mid)
{
    int is_last = 0;
    round_stops = false;
    if ((pvm_upkint(&is_last, 1, 1) == 0 && is_last) || is_terminated)
        stop_deferring();
    return 0;
}

/* A call that a break refuses runs no handler, but a call in the saver's context does. Any thread
 * may come here, so PvmAutoErr stays as it is: all threads share that option. */
void checkpoint_look_for_done(void)
{
    if (!is_terminated || asides > 0)
        return;
    asides++;
    const int context = pvm_setcontext(saver_context);
    (void)pvm_probe(saver, CHECKPOINT_TAG_DONE);
    pvm_setcontext(context);
    asides--;
}

/* An open question for a later version lets the member go on. */
static bool must_stop(void)
{
    uint32_t version = 0;
    return (is_terminated || round_stops) && has_word(CHECKPOINT_RESTART) && member &&
           member_image(member, &version) && version > 0 && version == committing &&
           (uint32_t)question <= version;
}

static void stay_in_commit(void)
{
    const struct aside aside = save_surroundings();
    while (must_stop() && pvm_pstat(saver) == PvmOk &&
           pvm_trecv(saver, CHECKPOINT_TAG_DONE, &(struct timeval){.tv_usec = STOP_LOOK_US}) == 0)
        continue;
    restore_surroundings(aside);
}

void checkpoint_offer(void)
{
    if (!saver)
        return;
    is_stopped = must_stop();
    tell_handling();
    answer_saver();
    if (atomic_exchange(&is_warned, false) &&
        (pvm_pstat(saver) != PvmOk || !tell_saver(CHECKPOINT_TAG_WARNED, is_terminated, 0)))
        stop_deferring();
    if (saver_wants_next && committing && !open_waits)
        begin_wait(0);
    await_go();
    if (is_stopped)
        stay_in_commit();
    is_stopped = false;
    committing = 0;
    uint32_t version = 0;
    (void)member_image(member, &version);
    passed = version;
    answer_open_question();
}

/* ---- start and end ---- */

/* True if there are counters, and all are as in the last commit. */
static bool is_at_commit(void)
{
    uint8_t counter[COUNTER_BYTES_MAX];
    size_t left, equal_count = 0;
    const struct regions *regions = member_regions(member);
    const uint8_t *items = image_items(member_image(member, &(uint32_t){0}), &left);
    ARRAY_EACH(region, regions->items, regions->count) {
        const size_t length = region_bytes(region);
        if (length > left)
            return false;
        if (length > 0 && length <= sizeof(counter)) {
            if (!own_files_read_memory(counter, region->data, length) ||
                memcmp(counter, items, length) != 0)
                return false;
            equal_count++;
        }
        items += length;
        left -= length;
    }
    return equal_count > 0;
}

/* The handler sends the image during the receive. */
void checkpoint_finish(void)
{
    uint32_t version = 0;
    if (!has_word(CHECKPOINT_ENDS) || !member || !member_image(member, &version) || !version ||
        !pthread_equal(member_thread, pthread_self()))
        return;
    const struct aside aside = save_surroundings();
    const unsigned at_commit = is_at_commit() ? 1 : 0;
    int may_end = 0;
    while (!may_end && tell_saver(CHECKPOINT_TAG_ENDS, version, at_commit) &&
           pvm_recv(saver, CHECKPOINT_TAG_MAY_END) > 0) {
        pvm_upkint(&may_end, 1, 1);
        answer_open_question(); /* the receive may not have waited */
    }
    restore_surroundings(aside);
}

void checkpoint_send_digest(int version)
{
    if (!last_tested)
        return;
    if (version == last_tested)
        checkpoint_finish();
    const struct aside aside = save_surroundings();
    pvm_setcontext(0);
    if (digest_pack(member) < 0 || pvm_send(saver, DIGEST_TAG) < 0)
        checkpoint_stop("a member cannot describe its commit to `pvm --check-restart`", false);
    if (version == last_tested) {
        pvm_recv(saver, DIGEST_TAG); /* it fails when the saver is gone */
        _exit(1);
    }
    restore_surroundings(aside);
}

bool checkpoint_restarts(void)
{
    return asides == 0 && has_word(CHECKPOINT_RESTART);
}

void checkpoint_stop(const char *text, bool is_at_loss)
{
    int code = is_at_loss ? REASON_TEAM_AT_LOSS : REASON_OTHER;
    char reason[OWNER_REASON_BYTES] = "";
    str_format(reason, sizeof(reason), "%.*s", (int)strcspn(text, "\n"), text);
    (void)save_surroundings();
    pvm_setcontext(0);
    const bool is_told = has_word(CHECKPOINT_ENDS) && pvm_pstat(saver) == PvmOk &&
                         pvm_initsend(PvmDataDefault) >= 0 &&
                         pvm_pkbyte(reason, sizeof(reason), 1) == 0 &&
                         pvm_pkint(&code, 1, 1) == 0 && pvm_send(saver, OWNER_TAG_STOPPED) == 0;
    if (is_at_loss)
        pvm_recv(saver, OWNER_TAG_STOPPED); /* it fails when the saver is gone */
    (void)fflush(stdout);
    if (is_told)
        checkpoint_finish();
    else
        (void)fprintf(stderr, "libpvm: %s; this member ends\n", reason);
    _exit(1);
}

int checkpoint_attach(struct member *own)
{
    char *end;
    const char *value = getenv(CHECKPOINT_VARIABLE);
    member = own;
    member_thread = pthread_self();
    if (!own && saver) {
        stop_deferring();
        commit_files_forget();
    }
    if (!own || saver || !value)
        return 0;
    const int tid = (int)strtol(value, &end, 10);
    saver_context = (int)strtol(end, &end, 10);
    member_regions(own)->is_forced = strtol(end, NULL, 10) != 0;
    member_regions(own)->restarts = checkpoint_restarts();
    int status = pvm_addmhf(tid, CHECKPOINT_TAG_ASK, saver_context, handle_ask);
    if (status < 0 ||
        (status = pvm_addmhf(tid, CHECKPOINT_TAG_SIGNAL, saver_context, handle_signal)) < 0 ||
        (status = pvm_addmhf(tid, CHECKPOINT_TAG_DONE, saver_context, handle_done)) < 0)
        return status;
    saver = tid;
    saver_wants_next = has_word(CHECKPOINT_HOLDS);
    const char *until = strstr(value, DIGEST_UNTIL);
    last_tested = until ? (int)strtol(until + strlen(DIGEST_UNTIL), NULL, 10) : 0;
    swap_handler(SIGUSR1, SIG_DFL, note_signal);
    swap_handler(SIGUSR2, SIG_DFL, note_signal);
    if (getenv("SLURM_JOB_ID"))
        swap_handler(SIGTERM, SIG_DFL, note_signal);
    return 0;
}
