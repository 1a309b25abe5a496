/* SPDX-License-Identifier: BSD-3-Clause */
/* The class Queue: libpvmjobs (pvmjobs.h) with numbers for jobs, and one slot for each worker. */
#include "core.h"

#include <pvmjobs.h>

struct queue {
    PyObject_HEAD
    struct pvmjobs *jobs;
};

#define JOBS(self) (((struct queue *)(self))->jobs)

struct pvmjobs *queue_jobs(PyObject *queue)
{
    return JOBS(queue);
}

static PyObject *queue_new(PyTypeObject *type, PyObject *args, PyObject *named)
{
    struct pvmjobs_config config = {0};
    if (!PyArg_ParseTuple(args, "II", &config.backlog_us, &config.backlog_max))
        return NULL;
    PyObject *self = PyType_GenericAlloc(type, 0);
    if (!self || (JOBS(self) = pvmjobs_create(&config)))
        return self;
    Py_DECREF(self);
    return PyErr_NoMemory();
}

static void queue_free(PyObject *self)
{
    pvmjobs_destroy(JOBS(self), NULL);
    free_object(self);
}

static PyObject *check_added(int status)
{
    if (status == PVMJOBS_INVALID)
        return PyErr_Format(PyExc_ValueError, "the number is in use");
    return status < 0 ? PyErr_NoMemory() : Py_NewRef(Py_None);
}

/* All arguments of the methods are numbers. */
static bool parse_numbers(PyObject *const *args, Py_ssize_t count, int expected, uint64_t *numbers)
{
    if (count != expected)
        PyErr_Format(PyExc_TypeError, "expected %d numbers", expected);
    for (int i = 0; i < expected && !PyErr_Occurred(); i++)
        numbers[i] = PyLong_AsUnsignedLongLong(args[i]);
    return !PyErr_Occurred();
}

static PyObject *add_job(struct pvmjobs *jobs, uint64_t id, uint64_t place, uint64_t retries)
{
    const struct pvmjobs_job job = {.id = id, .place = (uint32_t)place,
                                    .loss_retries = (uint32_t)Py_MIN(retries, PVMJOBS_UNLIMITED)};
    return check_added(pvmjobs_add(jobs, &job));
}

/* Skips jobs that have succeeded, because result() has told the caller of them. */
static PyObject *next_change(struct pvmjobs *jobs)
{
    enum pvmjobs_action action;
    struct pvmjobs_status status;
    while (pvmjobs_next(jobs, &action, &status))
        if (status.state != PVMJOBS_SUCCEEDED)
            return Py_BuildValue("iKK", (int)status.state, (unsigned long long)status.job.id,
                                 (unsigned long long)status.worker);
    Py_RETURN_NONE;
}

static PyObject *worker_of(const struct pvmjobs *jobs, uint64_t id)
{
    const struct pvmjobs_status *status = pvmjobs_find(jobs, id);
    const bool is_held =
        status && (status->state == PVMJOBS_RUNNING || status->state == PVMJOBS_BACKLOG);
    return PyLong_FromUnsignedLongLong(is_held ? status->worker : 0);
}

static PyObject *running_on(const struct pvmjobs *jobs, uint64_t worker)
{
    uint64_t id = 0;
    pvmjobs_worker_jobs(jobs, worker, &id, 1);
    return PyLong_FromUnsignedLongLong(id);
}

#define NONE(call) ((call), Py_NewRef(Py_None))
#define QUEUE_METHODS(X)                                                                           \
    X(add, 3, add_job(jobs, n[0], n[1], n[2]))                                                     \
    X(assign, 2, PyBool_FromLong(pvmjobs_assign(jobs, n[0], n[1])))                                \
    X(next, 0, next_change(jobs))                                                                  \
    X(worker_of, 1, worker_of(jobs, n[0]))                                                         \
    X(result, 3, PyBool_FromLong(pvmjobs_result(jobs, n[0], n[1], true, n[2])))                    \
    X(returned, 2, NONE(pvmjobs_returned(jobs, n[0], n[1])))                                       \
    X(cancel, 1, PyBool_FromLong(pvmjobs_cancel(jobs, n[0])))                                      \
    X(worker_add, 2, check_added(pvmjobs_worker_add(jobs, n[0], 1, (uint32_t)n[1])))               \
    X(worker_drain, 1, NONE(pvmjobs_worker_drain(jobs, n[0])))                                     \
    X(worker_remove, 2, NONE(pvmjobs_worker_remove(jobs, n[0], n[1])))                             \
    X(running_on, 1, running_on(jobs, n[0]))

#define DEFINE(name, expected, result)                                                             \
    static PyObject *queue_##name(PyObject *self, PyObject *const *args, Py_ssize_t count)         \
    {                                                                                              \
        struct pvmjobs *jobs = JOBS(self);                                                         \
        uint64_t n[3] = {0};                                                                       \
        return parse_numbers(args, count, expected, n) ? (result) : NULL;                          \
    }
QUEUE_METHODS(DEFINE)

int queue_init(PyObject *module)
{
#define ROW(name, expected, result) {#name, METHOD(queue_##name), METH_FASTCALL, NULL},
    static PyMethodDef methods[] = {QUEUE_METHODS(ROW){0}};
    PyType_Slot slots[] = {{Py_tp_new, SLOT(queue_new)},
                           {Py_tp_dealloc, SLOT(queue_free)},
                           {Py_tp_methods, methods},
                           {0}};
    PyType_Spec spec = {"pvm._core.Queue", sizeof(struct queue), 0, Py_TPFLAGS_DEFAULT, slots};
    if (PyModule_AddIntConstant(module, "LOST", PVMJOBS_LOST) < 0)
        return -1;
    return add_type(module, &spec);
}
