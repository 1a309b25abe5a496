/* SPDX-License-Identifier: BSD-3-Clause */
/* The class Run: the publishing of pvmjobs.h, whose functions are methods of a Python object. The
 * class Drain: its draining. */
#include "core.h"

#include <pvmjobs.h>

enum { RESTING_MAX = 100 };

struct host_notes {
    struct pvmjobs_note items[RESTING_MAX];
    size_t count;
};

struct run {
    PyObject_HEAD struct pvmjobs_run *run;
    PyObject *queue;
    PyObject *owner;  /* borrowed, during serve() and withdraw() */
    PyObject *answer; /* of the owner's last method, which keeps its texts */
    bool is_withdrawn;
    struct host_notes resting, excluded;
};

/* NULL for None, and for a text that has no UTF-8. */
static const char *text_of(PyObject *text)
{
    const char *bytes = text == Py_None ? NULL : PyUnicode_AsUTF8AndSize(text, NULL);
    if (!bytes)
        PyErr_Clear();
    return bytes;
}

/* Calls a method of the owner, and parses its tuple as PyArg_ParseTuple() does. Needs no GIL. */
static void consult(struct run *run, const char *method, uint64_t first, uint64_t second,
                    const char *format, ...)
{
    const PyGILState_STATE state = PyGILState_Ensure();
    va_list targets;
    va_start(targets, format);
    Py_XDECREF(run->answer);
    run->answer = PyObject_CallMethod(run->owner, method, "KK", (unsigned long long)first,
                                      (unsigned long long)second);
    if (!run->answer || !PyArg_VaParse(run->answer, format, targets))
        PyErr_WriteUnraisable(run->owner);
    va_end(targets);
    PyGILState_Release(state);
}

static void describe(void *context, uint64_t worker, struct pvmjobs_note *note)
{
    unsigned long long count = 0;
    consult(context, "describe", note->id, worker, "ssK", &note->host, &note->command, &count);
    note->count = count;
}

/* A converter of PyArg_ParseTuple(), for a list of hosts with their errors. */
static int take_hosts(PyObject *list, struct host_notes *hosts)
{
    for (Py_ssize_t i = 0; i < PyList_Size(list) && i < RESTING_MAX; i++, hosts->count++)
        if (!PyArg_ParseTuple(PyList_GetItem(list, i), "ss", &hosts->items[i].host,
                              &hosts->items[i].failure))
            return 0;
    return 1;
}

static void summarise(void *context, struct pvmjobs_summary *summary)
{
    unsigned long long done = summary->done, total = summary->total;
    int flags[3] = {0};
    struct run *run = context;
    run->resting.count = run->excluded.count = 0;
    consult(run, "summarise", done, 0, "KKpppsssO&O&", &done, &total, &flags[0], &flags[1],
            &flags[2], &summary->remark, &summary->standby, &summary->results, take_hosts,
            &run->resting, take_hosts, &run->excluded);
    summary->resting = run->resting.items;
    summary->resting_count = run->resting.count;
    summary->excluded = run->excluded.items;
    summary->excluded_count = run->excluded.count;
    summary->done = done;
    summary->total = total;
    summary->is_total_final = flags[0];
    summary->is_stopping = flags[1];
    summary->is_detached = flags[2];
}

static const char *obey(void *context, enum pvmjobs_order order, uint64_t id)
{
    const char *refusal = "it met an error; see the output of its program";
    consult(context, "obey", order, id, "z", &refusal);
    return refusal;
}

static const char *drain(void *context, int host, bool is_drained)
{
    const char *delay = NULL;
    consult(context, "drain", (uint64_t)host, is_drained, "z", &delay);
    return delay;
}

static PyObject *run_new(PyTypeObject *type, PyObject *args, PyObject *named)
{
    struct pvmjobs_run_config config = {.can_cancel = true,
                                        .can_drain = true,
                                        .drain = drain,
                                        .describe = describe,
                                        .summarise = summarise,
                                        .obey = obey};
    PyObject *queue;
    unsigned long long id;
    if (!PyArg_ParseTuple(args, "OsssK", &queue, &config.kind, &config.name, &config.command, &id))
        return NULL;
    struct run *run = (struct run *)PyType_GenericAlloc(type, 0);
    if (!run)
        return NULL;
    config.id = id;
    config.context = run;
    run->queue = Py_NewRef(queue);
    run->run = pvmjobs_run_open(queue_jobs(queue), &config);
    if (run->run)
        return (PyObject *)run;
    Py_DECREF(run);
    return PyErr_NoMemory();
}

static void run_free(struct run *run)
{
    pvmjobs_run_close(run->run);
    Py_XDECREF(run->answer);
    Py_DECREF(run->queue);
    free_object(run);
}

static PyObject *run_announce(struct run *run, PyObject *number)
{
    int tag, status;
    if (to_int(number, &tag) < 0)
        return NULL;
    WITHOUT_GIL_IF(true, status = pvmjobs_run_announce(run->run, tag));
    return status < 0 ? fail("putinfo", status) : Py_NewRef(Py_None);
}

static PyObject *run_serve(struct run *run, PyObject *args)
{
    int message;
    if (!PyArg_ParseTuple(args, "Oi", &run->owner, &message))
        return NULL;
    pvmjobs_run_serve(run->run, message);
    Py_RETURN_NONE;
}

static PyObject *run_withdraw(struct run *run, PyObject *owner)
{
    run->owner = owner;
    run->is_withdrawn = true; /* so no other thread touches it */
    WITHOUT_GIL_IF(true, pvmjobs_run_withdraw(run->run));
    Py_RETURN_NONE;
}

static PyObject *run_note(struct run *run, PyObject *const *args, Py_ssize_t count)
{
    enum { NUMBERS = 3, TEXTS = 4 };
    uint64_t numbers[NUMBERS];
    const char *texts[TEXTS] = {0};
    if (count < NUMBERS || count > NUMBERS + TEXTS)
        return PyErr_Format(PyExc_TypeError, "expected three numbers and up to four texts");
    for (Py_ssize_t i = NUMBERS; i < count; i++)
        texts[i - NUMBERS] = text_of(args[i]);
    for (int i = 0; i < NUMBERS; i++)
        numbers[i] = PyLong_AsUnsignedLongLong(args[i]);
    if (PyErr_Occurred())
        return NULL;
    if (!run->is_withdrawn)
        pvmjobs_run_note(run->run,
                         &(struct pvmjobs_note){numbers[0], numbers[1], numbers[2], texts[0],
                                                texts[1], texts[2], texts[3], 0});
    Py_RETURN_NONE;
}

static PyObject *run_is_watched(struct run *run, PyObject *unused)
{
    return PyBool_FromLong(!run->is_withdrawn && pvmjobs_run_is_watched(run->run));
}

/* ---- the class Drain ---- */

struct drain {
    PyObject_HEAD struct pvmjobs_drain *drain;
};

/* Of one host. */
static PyObject *drain_new(PyTypeObject *type, PyObject *args, PyObject *named)
{
    char *host;
    int status;
    struct drain *self = PyArg_ParseTuple(args, "s", &host)
                             ? (struct drain *)PyType_GenericAlloc(type, 0)
                             : NULL;
    if (!self)
        return NULL;
    WITHOUT_GIL_IF(true, status = pvmjobs_drain_open(&self->drain, &host, 1));
    if (status == 0)
        return (PyObject *)self;
    Py_DECREF(self);
    return fail("delhosts", status);
}

static PyObject *drain_look(struct drain *self, PyObject *unused)
{
    const char *lines = "";
    int awaited = PvmBadParam;
    if (self->drain)
        WITHOUT_GIL_IF(true, awaited = pvmjobs_drain_look(self->drain, &lines));
    return awaited < 0 ? fail("delhosts", awaited) : Py_BuildValue("is", awaited, lines);
}

static PyObject *drain_close(struct drain *self, PyObject *unused)
{
    struct pvmjobs_drain *open = self->drain;
    self->drain = NULL;
    WITHOUT_GIL_IF(true, pvmjobs_drain_close(open));
    Py_RETURN_NONE;
}

/* An interrupt can drop a new drain before anything has promised to close it. */
static void drain_free(struct drain *self)
{
    WITHOUT_GIL_IF(true, pvmjobs_drain_close(self->drain));
    free_object(self);
}

static int drain_init(PyObject *module)
{
    static PyMethodDef methods[] = {{"look", METHOD(drain_look), METH_NOARGS, NULL},
                                    {"close", METHOD(drain_close), METH_NOARGS, NULL},
                                    {0}};
    /* NOLINTBEGIN(performance-no-int-to-ptr): a slot is an object pointer */
    PyType_Slot slots[] = {{Py_tp_new, SLOT(drain_new)},
                           {Py_tp_dealloc, SLOT(drain_free)},
                           {Py_tp_methods, methods},
                           {0}};
    /* NOLINTEND(performance-no-int-to-ptr) */
    PyType_Spec spec = {"pvm._core.Drain", sizeof(struct drain), 0, Py_TPFLAGS_DEFAULT, slots};
    return add_type(module, &spec);
}

int run_init(PyObject *module)
{
    static PyMethodDef methods[] = {{"announce", METHOD(run_announce), METH_O, NULL},
                                    {"serve", METHOD(run_serve), METH_VARARGS, NULL},
                                    {"withdraw", METHOD(run_withdraw), METH_O, NULL},
                                    {"note", METHOD(run_note), METH_FASTCALL, NULL},
                                    {"is_watched", METHOD(run_is_watched), METH_NOARGS, NULL},
                                    {0}};
    /* NOLINTBEGIN(performance-no-int-to-ptr): Python takes functions as void pointers */
    PyType_Slot slots[] = {
        {Py_tp_new, SLOT(run_new)}, {Py_tp_dealloc, SLOT(run_free)}, {Py_tp_methods, methods}, {0}};
    /* NOLINTEND(performance-no-int-to-ptr) */
    PyType_Spec spec = {"pvm._core.Run", sizeof(struct run), 0, Py_TPFLAGS_DEFAULT, slots};
    return add_type(module, &spec) < 0 ? -1 : drain_init(module);
}
