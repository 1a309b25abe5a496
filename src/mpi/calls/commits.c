/* SPDX-License-Identifier: BSD-3-Clause */
/* Each rank first checks its own requests. Then all ranks add up what they have sent and received.
 * Both tests use the moment at which a rank enters the commit, so the verdict does not depend on
 * how fast a message travels. */
#include "calls/commits.h"

#include "base/each.h"
#include "calls/api.h"
#include "datatype/op.h"
#include "libgpvm/ranks.h"
#include "runtime/library.h"
#include "runtime/progress.h"
#include "runtime/request.h"
#include "runtime/world.h"
#include "window/origin.h"

#include <poll.h>
#include <pthread.h>

#pragma weak pvmi_team_of_ranks

#define RECEIVE_FIRST "Receive all messages before the commit."

enum { SEARCH_TURNS = 200, SEARCH_TURN_MS = 10 };

int commits_split_accesses;

static struct comm *own_comm; /* whose messages match none of the program's */
static pthread_t init_thread;

static _Noreturn void refuse_message(const struct envelope *envelope, const char *problem)
{
    if (!context_is_plain(envelope->context))
        world_fail("rank %d has begun a collective call that this rank has not. Make the same "
                   "collective calls in all ranks before the commit.",
                   envelope->process);
    world_fail("the message from rank %d with tag %d %s", envelope->process, envelope->tag,
               problem);
}

static bool has_message(const struct request *request)
{
    return request->posting.kind == REQUEST_RECEIVE && request->posting.rank != MPI_PROC_NULL &&
           !request->transfer.is_posted && !request->transfer.is_cancelled;
}

static void check_requests(void)
{
    LIST_EACH_ENTRY(const struct request, request, &requests_listed, link) {
        if (!request->is_active)
            continue;
        if (request->posting.kind == REQUEST_COLLECTIVE)
            world_fail("a nonblocking collective call is unfinished. Wait for its request before "
                       "the commit.");
        if (request->posting.kind == REQUEST_FINISHED)
            world_fail("a nonblocking file operation is unfinished. Wait for its request before "
                       "the commit.");
        if (request->posting.kind == REQUEST_ONE_SIDED)
            world_fail("a one-sided call is unfinished. Wait for its request before the commit.");
        if (request->posting.kind == REQUEST_EXCHANGE)
            world_fail("MPI_Isendrecv() is unfinished. Wait for its request before the commit.");
        if (has_message(request))
            refuse_message(&request->transfer.entry.envelope,
                           "has an unfinished receive. Wait for its request before the commit.");
    }
    if (commits_split_accesses > 0)
        world_fail("a split collective file operation is unfinished. End it before the commit.");
}

/* The set-up of a restart can open a fence or MPI_Win_lock_all() again, but no epoch that depends
 * on another rank's turn. */
static void complete_windows(void)
{
    MAP_EACH(struct win, win, &wins) {
        if (win->lock_count > 0)
            world_fail("a window is locked. Call MPI_Win_unlock() before the commit.");
        if (win->is_started || win->is_posted)
            world_fail("an epoch of MPI_Win_start() or MPI_Win_post() is open. End it before the "
                       "commit.");
        origin_flush_all(win);
    }
}

/* Only its receiver can name the message, which may still be on its way. */
static _Noreturn void refuse_unreceived(void)
{
    for (int turn = 0; turn < SEARCH_TURNS; turn++) {
        progress_poll();
        check_requests();
        if (message_oldest())
            refuse_message(&message_oldest()->entry.envelope,
                           "was sent and not received. " RECEIVE_FIRST);
        poll(NULL, 0, SEARCH_TURN_MS);
    }
    world_fail("a message was sent and not received. " RECEIVE_FIRST);
}

/* The reduction also keeps this rank serving the others until all have reached the commit. */
static void check_commit(void)
{
    library_lock();
    library.call = "pvm_commit";
    if (library.phase != LIBRARY_RUNNING)
        world_fail("MPI is finalised. Commit before MPI_Finalize.");
    if (!pthread_equal(pthread_self(), init_thread))
        world_fail("this thread has not initialised MPI. Commit in the thread that has.");
    if (processes_count() > world.size)
        world_fail("this rank has met the ranks of another run, which a checkpoint cannot hold. "
                   "Start all ranks with one `pvm mpirun`.");
    check_requests();
    complete_windows();
    int64_t own = messages_balance(), all = 0;
    api_allreduce(&own, &all, 1, &datatype_predefined[DATATYPE_INT64_T], op_sum(), own_comm);
    if (all != 0)
        refuse_unreceived();
    library_unlock();
}

static void note_listing(void)
{
    library_lock();
    MAP_EACH(struct win, win, &wins)
        win->may_be_restored = own_comm && win_size(win) > 1;
    library_unlock();
}

void commits_note_barrier(struct comm *comm)
{
    MAP_EACH(struct win, win, &wins) {
        if (!win->may_be_restored)
            continue;
        win->may_be_restored = false;
        ARRAY_EACH(member, win->comm->group->members, win_size(win))
            win->may_be_restored |= group_rank_of(comm->group, *member) == MPI_UNDEFINED;
    }
}

void commits_refuse_early_access(void)
{
    world_fail("after a restart, pvm_state() or pvm_keep() in the target could undo this access. "
               "Call MPI_Barrier() or MPI_Win_fence() in all ranks after listing the state.");
}

static void fail_run(const char *cause)
{
    launcher_abort(1, cause);
}

void commits_open(void)
{
    static struct pvmi_ranks ranks = {
        .check_commit = check_commit, .note_listing = note_listing, .fail = fail_run};
    ranks.size = world.size;
    ranks.is_launched = port_tid(world.rank) != 0;
    if (!pvmi_team_of_ranks || !pvmi_team_of_ranks(&ranks))
        return;
    init_thread = pthread_self();
    requests_are_listed = true;
    if (api_comm_dup(&comm_world, &own_comm) != MPI_SUCCESS)
        world_fail_for_memory();
}
