/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Watches a worker's long calls from a thread that needs no GIL, and interrupts them.
 *
 * An interrupt is SIGINT to the worker's process group, as from a terminal. It is sent only while
 * the main thread is inside interruptible(), so it never hits the package or a later call, and
 * Python's own handler can stay.
 */
#include "core.h"

#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <unistd.h>

static struct {
    _Atomic unsigned phase; /* counts the starts and ends of calls, so it is odd during one */
    _Atomic bool has_sleepers;
    _Atomic bool is_aborted;
    unsigned exit_after_s; /* from the abort */

    pthread_mutex_t lock; /* guards the rest */
    pthread_cond_t changed;
    long running;      /* the number of the call whose function runs, or 0 */
    long withdrawn;    /* the number of the last call that the client has taken back */
    bool is_signalled; /* the last function that has begun */
} work = {.lock = PTHREAD_MUTEX_INITIALIZER, .changed = PTHREAD_COND_INITIALIZER};

/* ---- in the main thread ---- */

static PyObject *core_toggle_busy(PyObject *module, PyObject *unused)
{
    work.phase++;
    if (work.has_sleepers) {
        pthread_mutex_lock(&work.lock);
        work.has_sleepers = false;
        pthread_cond_broadcast(&work.changed);
        pthread_mutex_unlock(&work.lock);
    }
    Py_RETURN_NONE;
}

/* False if the call is no longer wanted. */
static bool enter_call(long number)
{
    pthread_mutex_lock(&work.lock);
    const bool is_wanted = !work.is_aborted && number != work.withdrawn;
    if (is_wanted) {
        work.running = number;
        work.is_signalled = false;
    }
    pthread_mutex_unlock(&work.lock);
    return is_wanted;
}

/* False if the call was sent a signal. */
static bool leave_call(void)
{
    pthread_mutex_lock(&work.lock);
    const bool is_undisturbed = !work.is_signalled;
    work.running = 0;
    pthread_mutex_unlock(&work.lock);
    return is_undisturbed;
}

static PyObject *core_interruptible(PyObject *module, PyObject *args)
{
    PyObject *function = NULL, *positional = NULL, *named = NULL;
    long number = 0;
    if (!PyArg_ParseTuple(args, "lOO!|O!", &number, &function, &PyTuple_Type, &positional,
                          &PyDict_Type, &named))
        return NULL;
    if (enter_call(number)) {
        PyObject *result = PyObject_Call(function, positional, named);
        if (leave_call())
            return result;
        Py_XDECREF(result);
        PyObject *type = NULL, *error = NULL, *traceback = NULL;
        PyErr_Fetch(&type, &error, &traceback);
        poll(NULL, 0, 1); /* the signal may have come too late for the function */
        PyErr_CheckSignals();
        PyErr_Restore(type, error, traceback);
    }
    if (!PyErr_Occurred())
        PyErr_SetNone(PyExc_KeyboardInterrupt);
    return NULL;
}

static PyObject *core_was_interrupted(PyObject *module, PyObject *unused)
{
    pthread_mutex_lock(&work.lock);
    const bool is_signalled = work.is_signalled;
    pthread_mutex_unlock(&work.lock);
    return PyBool_FromLong(is_signalled);
}

static PyObject *core_note_abort(PyObject *module, PyObject *unused)
{
    work.is_aborted = true;
    Py_RETURN_NONE;
}

static PyObject *core_is_aborted(PyObject *module, PyObject *unused)
{
    return PyBool_FromLong(work.is_aborted);
}

/* ---- in other threads ---- */

/* Only the thread that takes a signal returns from its system call, so it must be the main one. */
static void block_interrupts(void)
{
    sigset_t signals;
    sigemptyset(&signals);
    sigaddset(&signals, SIGINT);
    pthread_sigmask(SIG_BLOCK, &signals, NULL);
}

/* Returns when one call has run for |interval_ms|. Uses no timer while the worker is idle. */
static void await_long_call(int interval_ms)
{
    block_interrupts();
    for (;;) {
        const unsigned phase = work.phase;
        poll(NULL, 0, interval_ms);
        if (phase != work.phase)
            continue;
        if (phase % 2)
            return;
        pthread_mutex_lock(&work.lock);
        work.has_sleepers = true;
        if (phase == work.phase)
            pthread_cond_wait(&work.changed, &work.lock);
        pthread_mutex_unlock(&work.lock);
    }
}

static PyObject *core_await_long_call(PyObject *module, PyObject *interval)
{
    int interval_ms;
    if (to_int(interval, &interval_ms) < 0)
        return NULL;
    WITHOUT_GIL_IF(true, await_long_call(interval_ms));
    Py_RETURN_NONE;
}

/* Signals the running function once, if it is no longer wanted. */
static void withdraw(long number)
{
    pthread_mutex_lock(&work.lock);
    work.withdrawn = number;
    if (work.running && !work.is_signalled && (work.is_aborted || work.running == number)) {
        work.is_signalled = true;
        struct sigaction action;
        if (sigaction(SIGINT, NULL, &action) == 0 && action.sa_handler == SIG_IGN)
            PyErr_SetInterrupt(); /* or a call in system() would go on when its program has died */
        kill(-getpid(), SIGINT);
    }
    pthread_mutex_unlock(&work.lock);
}

static void *exit_later(void *unused)
{
    for (unsigned left_s = work.exit_after_s; left_s;)
        left_s = sleep(left_s);
    _exit(0);
}

struct orders {
    int context, interrupt_tag, abort_tag, end_tag;
    int interval_ms;
};

static int poll_tag(int tag)
{
    return pvm_trecv(-1, tag, &(struct timeval){0});
}

/* The loss of the daemon is an abort too. */
static void watch_until_abort(const struct orders *orders)
{
    pvm_setcontext(orders->context);
    do {
        long number = 0;
        await_long_call(orders->interval_ms);
        while (poll_tag(orders->interrupt_tag) > 0 && pvm_upklong(&number, 1, 1) >= 0)
            withdraw(number);
    } while (poll_tag(orders->abort_tag) == 0 && poll_tag(orders->end_tag) == 0);

    pthread_t thread;
    work.is_aborted = true;
    withdraw(0);
    if (pthread_create(&thread, NULL, exit_later, NULL) != 0)
        exit_later(NULL);
}

static PyObject *core_watch_until_abort(PyObject *module, PyObject *args)
{
    struct orders orders = {0};
    if (!PyArg_ParseTuple(args, "iiiiiI", &orders.context, &orders.interrupt_tag, &orders.abort_tag,
                          &orders.end_tag, &orders.interval_ms, &work.exit_after_s))
        return NULL;
    WITHOUT_GIL_IF(true, watch_until_abort(&orders));
    Py_RETURN_NONE;
}

int watcher_init(PyObject *module)
{
    static PyMethodDef methods[] = {
        {"toggle_busy", core_toggle_busy, METH_NOARGS, NULL},
        {"interruptible", core_interruptible, METH_VARARGS, NULL},
        {"was_interrupted", core_was_interrupted, METH_NOARGS, NULL},
        {"note_abort", core_note_abort, METH_NOARGS, NULL},
        {"is_aborted", core_is_aborted, METH_NOARGS, NULL},
        {"await_long_call", core_await_long_call, METH_O, NULL},
        {"watch_until_abort", core_watch_until_abort, METH_VARARGS, NULL},
        {0}};
    return PyModule_AddFunctions(module, methods);
}
