/* SPDX-License-Identifier: BSD-3-Clause */
/* One listing of the folder serves the copies that are made at the same time. */
#include "run/copies/fleet.h"

#include "os/inventory.h"
#include "publish/host_table.h"
#include "run/copies/agent.h"
#include "run/copies/part.h"
#include "run/protocol/machine.h"
#include "run/util/tree.h"

#include <sys/socket.h>
#include <unistd.h>

enum { TRANSFER_LOOK_MS = 100 };

/* ---- agents ---- */

static struct host_copy *find_copy(const struct fleet *fleet, int host_tid, uint64_t computer)
{
    MAP_EACH(struct host_copy, copy, &fleet->agents)
        if (copy->host_tid == host_tid && copy->computer == computer && !copy->is_closing)
            return copy;
    return NULL;
}

static struct host_copy *add_copy(struct fleet *fleet, int host_tid, uint64_t computer)
{
    const uint64_t number = fleet->copies.count + 1;
    struct host_copy *copy = entry_make(&fleet->copies, number, sizeof(*copy));
    copy->hub = &fleet->hub;
    copy->host_tid = host_tid;
    copy->computer = computer;
    str_copy(copy->host, sizeof(copy->host), host_table_name(host_tid));
    sender_init(&copy->sender);
    copy->arrivals.origin = &fleet->hub.origin;
    copy->arrivals.job = (struct job){.binding.number = number, .host = copy->host};
    return copy;
}

static void greet_agent(struct fleet *fleet, struct host_copy *copy, int tid)
{
    copy->tid = tid;
    copy->is_busy = true;
    need_memory(map_put(&fleet->agents, (uint32_t)tid, copy) == 0);
    pvm_notify(PvmTaskExit, TAG_TASK_EXIT, 1, &tid);
    struct site_plan plan = fleet->hub.plan;
    plan.site = (uint32_t)copy->arrivals.job.binding.number;
    if (plan.site_count > 0)
        site_plan_put(&copy->sender.batch, (enum record_type)COPY_RECORD, 0, &plan);
    copy_put_words(&copy->sender.batch, COPY_BEGIN, &fleet->hub.greeting);
    copy_put_words(&copy->sender.batch, RECORD_READ_ONLY, &fleet->hub.read_only.names);
}

struct host_copy *fleet_provide(struct fleet *fleet, int host_tid)
{
    struct host_copy *copy = find_copy(fleet, host_tid, 0);
    int tid;
    if (copy)
        return copy;
    copy = add_copy(fleet, host_tid, 0);
    if (pvm_spawn(WORKER_PROGRAM, (char *[]){AGENT_OPTION, NULL}, PvmTaskHost | PvmMppFront,
                  copy->host, 1, &tid) == 1) {
        greet_agent(fleet, copy, tid);
    } else {
        text_fail(&copy->failure, WORKER_PROGRAM " does not start there: %s",
                  *pvm_reason() ? pvm_reason() : pvm_strerror());
        host_copy_take_end(copy);
    }
    return copy;
}

/* ---- messages ---- */

static void take_wish(struct fleet *fleet, int tid)
{
    const struct copy_wish wish = copy_wish_unpack();
    const int host_tid = pvm_tidtohost(tid);
    if (fleet->is_ending || wish.address_key != path_key(fleet->hub.greeting.text)) {
        copy_wish_answer(tid, RECORD_UNFIT, 0,
                         "the program that has offered it has ended; let it wait for this task");
        return;
    }
    struct host_copy *copy = wish.computer ? find_copy(fleet, host_tid, wish.computer)
                                           : fleet_provide(fleet, host_tid);
    if (copy) {
        struct copy_waiter *waiter = entry_make(&copy->waiters, (uint32_t)tid, sizeof(*waiter));
        *waiter = (struct copy_waiter){tid, wish};
    } else {
        copy_wish_answer(tid, COPY_BECOME, 0, "");
        greet_agent(fleet, add_copy(fleet, host_tid, wish.computer), tid);
    }
}

static void take_batch(struct host_copy *copy)
{
    struct strbuf inbox = {0};
    struct record record;
    batch_unpack(&inbox);
    for (struct rd batch = text_reader(&inbox); record_next(&batch, &record);)
        host_copy_take(copy, &record);
    strbuf_fini(&inbox);
}

static void take_exit(struct fleet *fleet)
{
    int tid = 0;
    pvm_upkint(&tid, 1, 1);
    struct host_copy *copy = map_remove(&fleet->agents, (uint32_t)tid);
    if (copy)
        host_copy_take_end(copy);
}

static void cut_off(struct fleet *fleet)
{
    fleet->is_cut_off = true;
    FLEET_EACH(copy, fleet)
    host_copy_take_end(copy);
    pvm_exit();
}

/* Returns false if there is none. */
static bool take_message(struct fleet *fleet)
{
    int tag, source;
    const bool is_enrolled = !signal_to_end() && pvm_mytid() == fleet->hub.tid;
    const int message = is_enrolled ? pvm_nrecv(-1, -1) : PvmSysErr;
    if (message == 0)
        return false;
    if (message < 0 || pvm_bufinfo(message, NULL, &tag, &source) < 0)
        cut_off(fleet);
    else if (tag == TAG_COPY_WANTED)
        take_wish(fleet, source);
    else if (tag == TAG_TASK_EXIT && source < 0)
        take_exit(fleet);
    else if (tag == TAG_BATCH && map_get(&fleet->agents, (uint32_t)source))
        take_batch(map_get(&fleet->agents, (uint32_t)source));
    return true;
}

/* ---- the loop ---- */

/* Warns of the ways in which the new copies differ from the user's directory. */
static void review_copies(struct fleet *fleet)
{
    struct origin *origin = &fleet->hub.origin;
    struct strbuf gaps = {0};
    bool has_new = false;
    if (fleet->hub.address.job)
        return;
    FLEET_EACH(copy, fleet)
    {
        if (copy->is_announced || copy->place.length == 0 || copy->computer)
            continue;
        copy->is_announced = has_new = true;
    }
    if (has_new && offer_holds_home(&origin->offer))
        text_addf(&gaps, "%sthe hidden entries of your home directory are not sent",
                  gaps.length > 0 ? "; " : "");
    display_remark(&origin->display, strbuf_text(&gaps));
    strbuf_fini(&gaps);
}

/* True if the launcher has gone, or its next request is the last. */
static bool is_end_pending(void)
{
    char verb[sizeof("end")] = "";
    const ssize_t got = recv(STDIN_FILENO, verb, sizeof(verb) - 1, MSG_PEEK | MSG_DONTWAIT);
    return got == 0 || str_equal(verb, "end");
}

bool fleet_tell_progress(void *context, const struct strbuf *line)
{
    struct fleet *fleet = context;
    if (transfer_timer_tick(&fleet->timer, line) && !fleet->hub.address.job)
        display_step(&fleet->hub.origin.display, line->text);
    return line->length == 0 || !is_end_pending();
}

/* Returns how many milliseconds the loop may wait, or -1. */
static int review_uploads(struct fleet *fleet)
{
    struct strbuf line = {0};
    bool is_due = false;
    FLEET_EACH(copy, fleet)
    {
        transfer_describe(&line, copy->host, "has", copy->upload.count);
        is_due |= mirror_upload_is_due(&copy->upload);
    }
    if (!fleet_tell_progress(fleet, &line))
        FLEET_EACH(copy, fleet)
    host_copy_abandon(copy);
    const int wait_ms = line.length > 0 ? TRANSFER_LOOK_MS : -1;
    strbuf_fini(&line);
    return is_due ? 0 : wait_ms;
}

void fleet_serve(struct fleet *fleet, int fd)
{
    for (bool has_input = fd < 0; !fleet->is_cut_off;) {
        bool is_busy = false;
        FLEET_EACH(copy, fleet)
        {
            host_copy_advance(copy);
            is_busy |= copy->is_busy;
        }
        if (!is_busy) {
            review_copies(fleet);
            display_release(&fleet->hub.origin.display);
            fleet->hub.origin.offer.is_fresh = false;
        }
        const int wait_ms = review_uploads(fleet);
        if (take_message(fleet))
            continue;
        if (!is_busy && has_input)
            break;
        has_input |= part_wait(has_input ? -1 : fd, wait_ms);
    }
    if (fleet->is_ending || fleet->is_cut_off)
        display_flush(&fleet->hub.origin.display);
    else
        display_review(&fleet->hub.origin.display);
}
