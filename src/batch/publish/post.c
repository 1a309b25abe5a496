/* SPDX-License-Identifier: BSD-3-Clause */
/* Runs, viewers and drainers find each other through two mailboxes. A run announces its address in
 * RUNS_MAILBOX; a viewer reads that, sends a question there, and gets a report. A drainer puts its
 * order into DRAINS_MAILBOX and then sends it to each listed run. A run that is announced later
 * reads that mailbox and sends the orders to itself; otherwise it would put jobs on a host that is
 * about to go. Each message has a buffer of its own, so the caller's buffers stay as they are. */
#include "publish/post.h"

#include "base/each.h"
#include "base/hash.h"
#include "base/str.h"
#include "system/clock.h"

#include <pvm3.h>
#include <unistd.h>

uint64_t post_now_us(void)
{
    return (uint64_t)clock_read_ns(CLOCK_MONOTONIC) / 1000;
}

uint64_t post_wall_us(void)
{
    return (uint64_t)clock_read_ns(CLOCK_REALTIME) / 1000;
}

uint64_t post_new_id(void)
{
    return hash_number(hash_number(HASH_BEGIN, (uint64_t)getpid()),
                       (uint64_t)clock_read_ns(CLOCK_REALTIME));
}

/* Sends the bytes to |to|, or puts them into |mailbox| if |to| is NULL. */
static int deliver_bytes(const struct address *to, const char *mailbox, const void *bytes,
                         size_t length)
{
    const int message = pvm_mkbuf(PvmDataDefault);
    if (message < 0)
        return message;
    const int previous = pvm_setsbuf(message);
    int status = pvm_pkbyte((char *)bytes, (int)length, 1);
    if (status == 0 && to) {
        const int context = pvm_setcontext(to->context);
        status = pvm_send(to->tid, to->tag);
        pvm_setcontext(context);
    } else if (status == 0) {
        status = pvm_putinfo((char *)mailbox, message, PvmMboxMultiInstance);
    }
    pvm_setsbuf(previous);
    pvm_freebuf(message);
    return status;
}

int post_question(const struct address *to, struct run_question question)
{
    struct wr out = {0};
    run_question_write(&out, &question);
    const int status = out.bad ? PvmNoMem
                               : deliver_bytes(to, DRAINS_MAILBOX, out.bytes, out.length);
    wr_fini(&out);
    return status;
}

int post_drain(int host)
{
    return post_question(
        NULL,
        (struct run_question){.order = ORDER_DRAIN, .job = (uint64_t)host, .drainer = pvm_mytid()});
}

int post_order(const struct run_entry *run, enum run_order order, int host)
{
    return post_question(&(struct address){run->tid, run->context, run->tag},
                         (struct run_question){.order = order,
                                               .job = host ? (uint64_t)host : RUN_ALL_JOBS,
                                               .drainer = host ? pvm_mytid() : 0});
}

static bool read_drain(int index, struct run_question *question)
{
    struct wr bytes = {0};
    const int previous = pvm_setrbuf(0);
    const int message = pvm_recvinfo(DRAINS_MAILBOX, index, PvmMboxDefault);
    const bool is_read = message > 0 && post_unpack(message, &bytes) == 0 &&
                         run_question_read(rd_init(bytes.bytes, bytes.length), question) == READ_OK;
    if (message > 0)
        pvm_freebuf(message);
    pvm_setrbuf(MAX_OF(previous, 0));
    wr_fini(&bytes);
    return is_read;
}

/* Sends |run| a copy of the drain at |index|. The drainer may close the drain meanwhile, and its
 * ORDER_UNDRAIN may overtake the copy. So the entry is read again, and if it has gone, another
 * ORDER_UNDRAIN follows. */
static void fetch_drain(const struct address *run, int index)
{
    struct run_question question, again;
    if (!read_drain(index, &question))
        return;
    post_question(run, question);
    question.order = ORDER_UNDRAIN;
    if (!read_drain(index, &again) || again.drainer != question.drainer ||
        again.job != question.job)
        post_question(run, question);
}

/* A drainer puts its entry and then lists the runs. A run puts its entry and then lists the drains.
 * So at least one of the two sees the other. */
static void fetch_drains(const struct run_entry *run)
{
    struct pvmmboxinfo *classes = NULL;
    int count = 0, last = -1;
    pvm_getmboxinfo(DRAINS_MAILBOX, &count, &classes);
    ARRAY_EACH(class, classes, count)
        for (int k = 0; k < class->mi_nentries; k++)
            last = MAX_OF(last, class->mi_indices[k]);
    for (int index = 0; index <= last; index++)
        fetch_drain(&(struct address){run->tid, run->context, run->tag}, index);
}

int post_announce(struct run_entry entry)
{
    struct wr out = {0};
    entry.tid = pvm_mytid();
    if (entry.tid < 0)
        return entry.tid;
    entry.context = pvm_getcontext();
    run_entry_write(&out, &entry);
    const int index = out.bad ? PvmNoMem : deliver_bytes(NULL, RUNS_MAILBOX, out.bytes, out.length);
    wr_fini(&out);
    if (index >= 0)
        fetch_drains(&entry);
    return index;
}

int post_send(struct address to, const void *bytes, size_t length)
{
    return deliver_bytes(&to, NULL, bytes, length);
}

int post_unpack(int message, struct wr *bytes)
{
    int length = 0;
    int status = pvm_bufinfo(message, &length, NULL, NULL);
    if (status < 0 || length == 0)
        return status;
    char *space = (char *)wr_space(bytes, (size_t)length);
    if (!space)
        return PvmNoMem;
    const int previous = pvm_setrbuf(message);
    status = pvm_upkbyte(space, length, 1);
    pvm_setrbuf(previous);
    return status;
}

static void watch_drainer(int drainer, const struct pvmminfo *message)
{
    const int context = pvm_setcontext(message->ctx);
    pvm_notify(PvmTaskExit, message->tag, 1, &drainer);
    pvm_setcontext(context);
}

int post_unpack_question(int message, struct wr *bytes)
{
    struct run_question question = {.order = ORDER_UNDRAIN, .job = RUN_ALL_JOBS};
    struct pvmminfo info;
    int status = pvm_getminfo(message, &info);
    if (status < 0)
        return status;
    if (info.src < 0) {
        const int previous = pvm_setrbuf(message);
        status = pvm_upkint(&question.drainer, 1, 1);
        pvm_setrbuf(previous);
        if (status == 0)
            run_question_write(bytes, &question);
        return status;
    }
    status = post_unpack(message, bytes);
    if (status == 0 &&
        run_question_read(rd_init(bytes->bytes, bytes->length), &question) == READ_OK &&
        question.order == ORDER_DRAIN && question.number == 0)
        watch_drainer(question.drainer, &info);
    return status;
}
