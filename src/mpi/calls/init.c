/* SPDX-License-Identifier: BSD-3-Clause */
/* The beginning and the end of MPI. */
#include "base/each.h"
#include "base/mem.h"
#include "calls/api.h"
#include "calls/arguments.h"
#include "calls/commits.h"
#include "calls/spawn.h"
#include "datatype/op.h"
#include "fileio/file.h"
#include "runtime/attributes.h"
#include "runtime/background.h"
#include "runtime/collective.h"
#include "runtime/connections.h"
#include "runtime/library.h"
#include "runtime/message.h"
#include "runtime/recording.h"
#include "runtime/service.h"
#include "runtime/world.h"
#include "system/target.h"
#include "window/win.h"

#include <pthread.h>

static int thread_level;
static pthread_t main_thread;

int api_init_thread(int *argc, char ***argv, int required, int *provided)
{
    if (library.phase != LIBRARY_NEW)
        return FAIL(MPI_ERR_OTHER, "MPI can be initialised only once");
    if (required < MPI_THREAD_SINGLE || required > MPI_THREAD_MULTIPLE)
        return FAIL(MPI_ERR_ARG, "there is no thread level %d", required);
    op_use_wide_vectors(target_has_avx2());
    launcher_join(&world);
    processes_open();
    port_open();
    messages_open();
    comms_open();
    collectives_open();
    commits_open();
    spawn_meet_parents();
    main_thread = pthread_self();
    *provided = thread_level = required;
    if (required == MPI_THREAD_MULTIPLE)
        library_allow_threads();
    library.phase = LIBRARY_RUNNING;
    return MPI_SUCCESS;
}

int api_init(int *argc, char ***argv)
{
    int provided;
    return api_init_thread(argc, argv, MPI_THREAD_SINGLE, &provided);
}

static bool spans_worlds(const struct win *win)
{
    ARRAY_EACH(member, win->comm->group->members, win_size(win)) {
        if (*member >= world.size)
            return true;
    }
    return false;
}

/* The ranks of another world may use a window that was never freed, until they finalise too. The
 * barriers run together, because each rank lists its windows in another order. */
static int await_other_worlds(void)
{
    struct request **barriers = (struct request **)world_calloc(wins.count + 1, sizeof(*barriers));
    int count = 0, error = MPI_SUCCESS;
    MAP_EACH(struct win, win, &wins) {
        if (!error && spans_worlds(win))
            error = api_ibarrier(win->comm, &barriers[count++]);
    }
    if (!error)
        error = api_waitall(count, barriers, MPI_STATUSES_IGNORE);
    mem_free((void *)barriers);
    return error;
}

/* The barrier keeps this rank until the others have received all that it has only offered. */
int api_finalize(void)
{
    TRY(attributes_delete(&comm_self.object, &comm_self.attributes));
    TRY(attributes_delete(&comm_world.object, &comm_world.attributes));
    library.call = "MPI_Finalize";
    TRY(await_other_worlds());
    connections_close();
    TRY(api_barrier(&comm_world));
    background_stop();
    service_stop();
    fileio_finalize();
    library.phase = LIBRARY_FINALIZED;
    launcher_leave();
    recording_close();
    return MPI_SUCCESS;
}

int api_abort(struct comm *comm, int code)
{
    launcher_abort(code, NULL);
}

int api_initialized(int *flag)
{
    *flag = library.phase != LIBRARY_NEW;
    return MPI_SUCCESS;
}

int api_finalized(int *flag)
{
    *flag = library.phase == LIBRARY_FINALIZED;
    return MPI_SUCCESS;
}

int api_query_thread(int *provided)
{
    *provided = thread_level;
    return MPI_SUCCESS;
}

int api_is_thread_main(int *flag)
{
    *flag = pthread_equal(pthread_self(), main_thread) != 0;
    return MPI_SUCCESS;
}
