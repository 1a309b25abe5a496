/* SPDX-License-Identifier: BSD-3-Clause */
/* A team of one that breaks itself and holds a SIGTERM. Its threads then make calls that the break
 * refuses. It prints how often they found PvmAutoErr changed. */
#include <pthread.h>
#include <pvmteam.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <unistd.h>

enum { THREADS = 4, CALLS = 500, PRINT_ERRORS = 1 };

static int context;
static atomic_int changes;

static void *make_calls(void *unused)
{
    pvm_setcontext(context);
    for (int i = 0; i < CALLS; i++) {
        if (pvm_recv(-1, -1) != PvmRevoked)
            _exit(2);
        changes += pvm_getopt(PvmAutoErr) != PRINT_ERRORS;
    }
    return unused;
}

int main(void)
{
    pthread_t threads[THREADS];
    if (pvm_recover("team", 1, NULL) < 0 || pvm_revoke("team") < 0 || raise(SIGTERM) != 0 ||
        !freopen("/dev/null", "w", stderr))
        return 1;
    context = pvm_getcontext();
    for (int i = 0; i < THREADS; i++)
        if (pthread_create(&threads[i], NULL, make_calls, NULL) != 0)
            return 1;
    for (int i = 0; i < THREADS; i++)
        pthread_join(threads[i], NULL);
    printf("%d changes\n", changes);
    fflush(stdout);
    _exit(0);
}
