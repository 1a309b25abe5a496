/* SPDX-License-Identifier: BSD-3-Clause */
/* The signal handlers of `pvm PROGRAM`. */
#include "console/launch/catch.h"

#include "console/common/console.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <unistd.h>

enum { INTERRUPTS_MAX = 3 };

static const int numbers[] = {SIGINT, SIGTERM, SIGHUP, SIGQUIT, SIGUSR1, SIGUSR2, SIGTSTP};
static volatile sig_atomic_t has_come[ARRAY_LEN(numbers)];
static volatile sig_atomic_t interrupts;
static int wake[2] = {-1, -1};

bool catch_asks_for_end(int number)
{
    return number == SIGINT || number == SIGTERM || number == SIGHUP;
}

static void handle(int number, void (*handler)(int))
{
    struct sigaction action = {.sa_handler = handler};
    sigemptyset(&action.sa_mask);
    sigaction(number, &action, NULL);
}

/* The first tick may come together with the last interrupt, before the tasks were killed. */
static void tick(int number)
{
    static volatile sig_atomic_t ticks;
    (void)number;
    if (interrupts >= INTERRUPTS_MAX && ++ticks > 1) {
        handle(SIGINT, SIG_DFL);
        raise(SIGINT);
    }
    alarm(1);
}

static void note(int number)
{
    const int saved = errno;
    for (size_t i = 0; i < ARRAY_LEN(numbers); i++) {
        if (numbers[i] == number)
            has_come[i] = 1;
    }
    if (number == SIGINT)
        interrupts++;
    if (catch_asks_for_end(number))
        alarm(1);
    (void)!write(wake[1], "", 1);
    errno = saved;
}

static void mask_warnings(int how)
{
    sigset_t set;
    sigemptyset(&set);
    sigaddset(&set, SIGUSR1);
    sigaddset(&set, SIGUSR2);
    sigprocmask(how, &set, NULL);
}

void catch_prepare(void)
{
    signals_end_on_interrupt();
    mask_warnings(SIG_BLOCK);
}

int catch_begin(void)
{
    if (pipe(wake) < 0)
        return -1;
    for (int i = 0; i < 2; i++)
        fcntl(wake[i], F_SETFL, O_NONBLOCK);
    handle(SIGALRM, tick);
    handle(SIGPIPE, SIG_IGN);
    handle(SIGTTIN, SIG_IGN);
    handle(SIGXFSZ, SIG_IGN);
    for (size_t i = 0; i < ARRAY_LEN(numbers); i++) {
        struct sigaction before;
        if (sigaction(numbers[i], NULL, &before) == 0 && before.sa_handler != SIG_IGN)
            handle(numbers[i], note);
    }
    mask_warnings(SIG_UNBLOCK);
    if (signal_pending()) /* during the spawn */
        note(signal_pending());
    return wake[0];
}

void catch_end(void)
{
    handle(SIGALRM, SIG_IGN);
    alarm(0);
    for (size_t i = 0; i < ARRAY_LEN(numbers); i++) {
        struct sigaction now; /* a halt that we cause sends us SIGTERM */
        if (numbers[i] != SIGTERM && sigaction(numbers[i], NULL, &now) == 0 &&
            now.sa_handler == note)
            handle(numbers[i], SIG_DFL);
    }
}

int catch_next(void)
{
    for (size_t i = 0; i < ARRAY_LEN(numbers); i++) {
        if (has_come[i]) {
            has_come[i] = 0;
            return numbers[i];
        }
    }
    return 0;
}

void catch_stop(void)
{
    handle(SIGTSTP, SIG_DFL);
    raise(SIGTSTP);
    handle(SIGTSTP, note);
}
