/* SPDX-License-Identifier: BSD-3-Clause */
/* The signal handlers of `pvm PROGRAM`. */
#include "console/launch/catch.h"

#include "base/each.h"
#include "console/common/console.h"
#include "system/signals.h"

#include <signal.h>
#include <unistd.h>

enum { INTERRUPTS_MAX = 3, SPAWN_GRACE_S = 5 };

static const int numbers[] = {SIGINT, SIGTERM, SIGHUP, SIGQUIT, SIGUSR1, SIGUSR2, SIGTSTP};
static volatile sig_atomic_t interrupts, is_spawning;

bool catch_asks_for_end(int number)
{
    return number == SIGINT || number == SIGTERM || number == SIGHUP;
}

/* Ends the console at the second alarm after the last interrupt. The first alarm may come together
 * with that interrupt, before the loop has killed the tasks. The spawn of a restart may wait
 * for hours in Slurm's queue, so SIGTERM ends the console there too. */
static void handle_alarm(int number)
{
    static volatile sig_atomic_t ticks, spawn_ticks;
    if (is_spawning && signal_count(SIGTERM) > 0 && ++spawn_ticks > SPAWN_GRACE_S) {
        signal_handle(SIGTERM, SIG_DFL);
        raise(SIGTERM);
    }
    if (interrupts >= INTERRUPTS_MAX && ++ticks > 1) {
        signal_handle(SIGINT, SIG_DFL);
        raise(SIGINT);
    }
    alarm(1);
}

static void note_signal(int number)
{
    if (number == SIGINT)
        interrupts++;
    if (catch_asks_for_end(number))
        alarm(1);
    signal_note(number);
}

static void mask_warnings(int how)
{
    sigset_t set;
    sigemptyset(&set);
    sigaddset(&set, SIGUSR1);
    sigaddset(&set, SIGUSR2);
    sigprocmask(how, &set, NULL);
}

/* A new handler would forget a request to end that has come between two starts. */
static bool keeps_handler(int number)
{
    return signal_has_handler(number, SIG_IGN) ||
           (catch_asks_for_end(number) && signal_has_handler(number, note_signal));
}

void catch_prepare(void)
{
    is_spawning = 1;
    if (signal_count(SIGINT) == 0)
        signals_end_on_interrupt();
    mask_warnings(SIG_BLOCK);
}

void catch_begin(void)
{
    is_spawning = 0;
    signal_handle(SIGALRM, handle_alarm);
    signal_handle(SIGPIPE, SIG_IGN);
    signal_handle(SIGTTIN, SIG_IGN);
    signal_handle(SIGXFSZ, SIG_IGN);
    ARRAY_EACH(number, numbers, ARRAY_LEN(numbers)) {
        if (!keeps_handler(*number))
            signal_handle(*number, note_signal);
    }
    mask_warnings(SIG_UNBLOCK);
    if (signal_pending()) /* during the spawn */
        note_signal(signal_pending());
}

void catch_end(void)
{
    signal_handle(SIGALRM, SIG_IGN);
    alarm(0);
    for (size_t i = 0; i < ARRAY_LEN(numbers); i++) /* a halt that we cause sends us SIGTERM */
        if (numbers[i] != SIGTERM && signal_has_handler(numbers[i], note_signal))
            signal_handle(numbers[i], SIG_DFL);
}

int catch_next(void)
{
    ARRAY_EACH(number, numbers, ARRAY_LEN(numbers))
        if (signal_take(*number))
            return *number;
    return 0;
}

void catch_stop(void)
{
    signal_handle(SIGTSTP, SIG_DFL);
    raise(SIGTSTP);
    signal_handle(SIGTSTP, note_signal);
}
