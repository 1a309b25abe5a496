/* SPDX-License-Identifier: BSD-3-Clause */
/* Keeps a `cat` waiting on a pipe, and notes the signal that ends it. */
#include "pvmd/common/decoy.h"

#include "base/mem.h"
#include "os/clock.h"
#include "os/command.h"
#include "os/spawn.h"

#include <fcntl.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

#define ANSWER_NS UINT64_C(250000000) /* Slurm signals one process after the other */

enum { SIGNALS = 32 };

extern char **environ;

struct decoy {
    struct loop *loop;
    struct pid_watcher *pids;
    decoy_answer_f answer;
    void *context;
    struct loop_timer *timer;
    struct command *command; /* NULL = it does not run */
    int input;               /* its end ends the process; -1 = closed */
    int died_of;             /* since the last answers; 0 = nothing */
    bool is_asked[SIGNALS];
};

static void printed(void *context, enum command_stream stream, const char *line)
{
    (void)context;
    (void)stream;
    (void)line;
}

static void ended(void *context, int wait_status, bool timed_out)
{
    struct decoy *decoy = context;
    (void)timed_out;
    decoy->command = NULL;
    if (!WIFSIGNALED(wait_status))
        return;
    decoy->died_of = WTERMSIG(wait_status);
    loop_timer_set(decoy->timer, clock_now_ns() + ANSWER_NS);
}

static void close_input(struct decoy *decoy)
{
    if (decoy->input >= 0)
        close(decoy->input);
    decoy->input = -1;
}

static void start(struct decoy *decoy)
{
    static char cat[] = "cat";
    char *const argv[] = {cat, NULL};
    const struct command_handler handler = {decoy, printed, ended};
    int input, failure;
    close_input(decoy);
    if (!getenv("SLURMD_NODENAME") || spawn_pipe(&input, &decoy->input) != 0)
        return;
    fcntl(input, F_SETFL, 0);
    decoy->command = command_start(decoy->loop, decoy->pids, argv, environ, input, 0, &handler,
                                   &failure);
    close(input);
}

static void give_answers(void *context)
{
    struct decoy *decoy = context;
    const int died_of = decoy->died_of;
    decoy->died_of = 0;
    if (!decoy->command)
        start(decoy);
    for (int number = 1; number < SIGNALS; number++) {
        if (!decoy->is_asked[number])
            continue;
        decoy->is_asked[number] = false;
        decoy->answer(decoy->context, number, number != died_of);
    }
}

struct decoy *decoy_open(struct loop *loop, struct pid_watcher *pids, decoy_answer_f answer,
                         void *context)
{
    struct decoy *decoy = mem_alloc(sizeof(*decoy));
    struct loop_timer *timer = decoy ? loop_timer_open(loop, give_answers, decoy) : NULL;
    if (!timer) {
        mem_free(decoy);
        return NULL;
    }
    *decoy = (struct decoy){.loop = loop,
                            .pids = pids,
                            .answer = answer,
                            .context = context,
                            .timer = timer,
                            .input = -1};
    loop_timer_set(timer, 0); /* the process would inherit signals that are blocked until then */
    return decoy;
}

void decoy_ask(struct decoy *decoy, int number)
{
    if (decoy->is_asked[number])
        return;
    decoy->is_asked[number] = true;
    loop_timer_set(decoy->timer, decoy->command || decoy->died_of ? clock_now_ns() + ANSWER_NS : 0);
}

void decoy_close(struct decoy *decoy)
{
    if (!decoy)
        return;
    command_destroy(decoy->command);
    close_input(decoy);
    loop_timer_close(decoy->timer);
    mem_free(decoy);
}
