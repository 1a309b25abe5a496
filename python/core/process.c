/* SPDX-License-Identifier: BSD-3-Clause */
/* Signals and the exit status: the things that must work without the GIL. */
#include "core.h"

#include "system/proctable.h"

#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <unistd.h>

/* ---- SIGTERM of a daemon that halts ---- */

static struct {
    pid_t daemon;
    char socket[4096], lock[4096];
    int enrolment;
    _Atomic int halted_enrolment;
    struct sigaction previous;
    _Atomic bool is_enrolling; /* the daemon's pid is not known yet, so its signal is held */
    _Atomic bool is_held;
    _Atomic pid_t held_from;
} halt;

/* The pid in the lock file beside the socket, or 0. */
static pid_t socket_owner(void)
{
    char text[16];
    pid_t pid = 0;
    const int fd = open(halt.lock, O_RDONLY | O_CLOEXEC);
    const ssize_t length = fd < 0 ? 0 : read(fd, text, sizeof(text));
    for (ssize_t i = 0; i < length && i < 9 && text[i] >= '0' && text[i] <= '9'; i++)
        pid = pid * 10 + (text[i] - '0');
    if (fd >= 0)
        close(fd);
    return pid;
}

/* A daemon removes its socket before it ends its tasks. That tells a halt from pvm_kill(). The next
 * daemon may have made its own by now, and a daemon whose files were removed makes them anew. */
static bool is_socket_gone(void)
{
    if (access(halt.socket, F_OK) < 0)
        return true;
    const pid_t owner = socket_owner();
    return owner && owner != halt.daemon; /* a full disk leaves the lock file empty */
}

/* False only if |pid| is known to be another program. */
static bool may_be_daemon(pid_t pid)
{
    char name[sizeof("pvmd")];
    return proctable_name(pid, name, sizeof(name)) ? strcmp(name, "pvmd") == 0 : pid > 0;
}

static void on_terminate(int number, siginfo_t *info, void *context)
{
    const int saved_errno = errno;
    if (halt.is_enrolling && may_be_daemon(info->si_pid)) {
        halt.held_from = info->si_pid;
        halt.is_held = true;
    } else if (info->si_pid == halt.daemon && is_socket_gone()) {
        halt.halted_enrolment = halt.enrolment;
    } else if (halt.previous.sa_flags & SA_SIGINFO) {
        halt.previous.sa_sigaction(number, info, context);
    } else if (halt.previous.sa_handler == SIG_DFL) {
        sigaction(number, &halt.previous, NULL);
        raise(number);
    } else if (halt.previous.sa_handler != SIG_IGN) {
        halt.previous.sa_handler(number);
    }
    errno = saved_errno;
}

static void catch_terminate(void)
{
    struct sigaction action = {.sa_sigaction = on_terminate, .sa_flags = SA_SIGINFO}, previous;
    sigemptyset(&action.sa_mask);
    sigaction(SIGTERM, &action, &previous);
    if (previous.sa_sigaction != on_terminate)
        halt.previous = previous;
}

static PyObject *core_hold_terminate(PyObject *module, PyObject *unused)
{
    halt.is_enrolling = true;
    catch_terminate();
    Py_RETURN_NONE;
}

/* A signal that was held is a halt if it came from the daemon, or if the daemon went away. */
static PyObject *core_release_terminate(PyObject *module, PyObject *daemon_went)
{
    halt.is_enrolling = false;
    if (!atomic_exchange(&halt.is_held, false))
        Py_RETURN_NONE;
    if (halt.daemon && halt.held_from == halt.daemon)
        halt.halted_enrolment = halt.enrolment;
    else if (!PyObject_IsTrue(daemon_went))
        raise(SIGTERM);
    Py_RETURN_NONE;
}

static PyObject *core_survive_halt(PyObject *module, PyObject *args)
{
    const char *socket;
    int daemon;
    if (!PyArg_ParseTuple(args, "iy", &daemon, &socket))
        return NULL;
    halt.daemon = daemon;
    halt.enrolment = current_enrolment();
    snprintf(halt.socket, sizeof(halt.socket), "%s", socket);
    const char *slash = strrchr(socket, '/');
    snprintf(halt.lock, sizeof(halt.lock), "%.*s/lock", slash ? (int)(slash - socket) : 0, socket);
    catch_terminate();
    Py_RETURN_NONE;
}

/* The signal may still wait for a thread that has not run yet. Unblocking delivers it here. */
static PyObject *core_halted_enrolment(PyObject *module, PyObject *unused)
{
    sigset_t terminate, previous;
    sigemptyset(&terminate);
    sigaddset(&terminate, SIGTERM);
    pthread_sigmask(SIG_BLOCK, &terminate, &previous);
    pthread_sigmask(SIG_SETMASK, &previous, NULL);
    return PyLong_FromLong(halt.halted_enrolment);
}

/* ---- Ctrl-C ---- */

static volatile sig_atomic_t was_interrupted;

static void on_interrupt(int number)
{
    was_interrupted = true;
}

static PyObject *core_uninterrupted(PyObject *module, PyObject *args)
{
    struct sigaction action = {.sa_handler = on_interrupt}, previous;
    PyObject *function, *argument, *result = NULL;
    if (!PyArg_UnpackTuple(args, "uninterrupted", 2, 2, &function, &argument))
        return NULL;
    if (!is_main_thread())
        return PyObject_CallFunctionObjArgs(function, argument, NULL);
    sigemptyset(&action.sa_mask);
    sigaction(SIGINT, &action, &previous);
    if (PyErr_CheckSignals() == 0)
        result = PyObject_CallFunctionObjArgs(function, argument, NULL);
    sigaction(SIGINT, &previous, NULL);
    if (was_interrupted) {
        was_interrupted = false;
        raise(SIGINT);
    }
    return result;
}

/* ---- the exit status ---- */

static void exit_with_failure(void)
{
    exit(1);
}

static PyObject *core_fail_at_exit(PyObject *module, PyObject *unused)
{
    Py_AtExit(exit_with_failure);
    Py_RETURN_NONE;
}

int process_init(PyObject *module)
{
    static PyMethodDef methods[] = {{"survive_halt", core_survive_halt, METH_VARARGS, NULL},
                                    {"hold_terminate", core_hold_terminate, METH_NOARGS, NULL},
                                    {"release_terminate", core_release_terminate, METH_O, NULL},
                                    {"halted_enrolment", core_halted_enrolment, METH_NOARGS, NULL},
                                    {"uninterrupted", core_uninterrupted, METH_VARARGS, NULL},
                                    {"fail_at_exit", core_fail_at_exit, METH_NOARGS, NULL},
                                    {0}};
    return PyModule_AddFunctions(module, methods);
}
