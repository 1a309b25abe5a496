/* SPDX-License-Identifier: BSD-3-Clause */
/* The class Tenure: src/batch/jobs/tenure.h. Its times are seconds. Also os/node_notice.h
 * and pool/demand.h. */
#include "core.h"

#include "base/time_units.h"
#include "jobs/tenure.h"
#include "os/node_notice.h"
#include "pool/demand.h"

struct object {
    PyObject ob_base;
    struct tenure rules;
};

static struct tenure *rules_of(PyObject *self)
{
    return &((struct object *)self)->rules;
}

static uint64_t to_us(double seconds)
{
    return (uint64_t)(seconds * US_PER_S);
}

static int method_init(PyObject *self, PyObject *args, PyObject *named)
{
    unsigned life_s;
    double now_s;
    if (!PyArg_ParseTuple(args, "Id", &life_s, &now_s))
        return -1;
    *rules_of(self) = tenure_begin(life_s, to_us(now_s));
    return 0;
}

static PyObject *method_note(PyObject *self, PyObject *args)
{
    int use;
    double now_s;
    if (!PyArg_ParseTuple(args, "id", &use, &now_s))
        return NULL;
    tenure_note(rules_of(self), (enum tenure_use)use, to_us(now_s));
    Py_RETURN_NONE;
}

static PyObject *method_is_idle(PyObject *self, PyObject *args)
{
    double now_s;
    if (!PyArg_ParseTuple(args, "d", &now_s))
        return NULL;
    return PyBool_FromLong(tenure_is_idle(rules_of(self), TENURE_IDLE_S_OF_EXECUTOR, to_us(now_s)));
}

static PyObject *method_limit(PyObject *self, PyObject *unused)
{
    return PyFloat_FromDouble((double)tenure_limit_us(rules_of(self)) / US_PER_S);
}

static PyObject *method_judge(PyObject *self, PyObject *args)
{
    int cause, is_first;
    double job_s, now_s;
    if (!PyArg_ParseTuple(args, "ipdd", &cause, &is_first, &job_s, &now_s))
        return NULL;
    const struct taken taken = {.end.cause = (enum slurm_end_cause)cause, .is_first = is_first};
    return PyLong_FromLong(tenure_judge(rules_of(self), &taken, to_us(job_s), to_us(now_s)));
}

static PyObject *core_node_notice(PyObject *module, PyObject *args)
{
    static struct node_notice notice;
    const char *socket;
    if (!PyArg_ParseTuple(args, "y", &socket))
        return NULL;
    WITHOUT_GIL_IF(true, node_notice_ask(socket, &notice));
    return Py_BuildValue("ii", notice.count, notice.signal);
}

static PyObject *core_demand_words(PyObject *module, PyObject *args, PyObject *named)
{
    static char *names[] = {"jobs", "most", "cpus", "gpu_parts", "mib", "can_drain", NULL};
    struct demand_size size = {0};
    char words[DEMAND_WORDS_BYTES];
    int can_drain;
    if (!PyArg_ParseTupleAndKeywords(args, named, "IIIIIp", names, &size.jobs, &size.most,
                                     &size.cpus, &size.gpu_parts, &size.mib, &can_drain))
        return NULL;
    size.can_drain = can_drain != 0;
    return PyUnicode_FromString(demand_size_write(&size, words));
}

int tenure_init(PyObject *module)
{
    static PyMethodDef methods[] = {{"note", method_note, METH_VARARGS, NULL},
                                    {"is_idle", method_is_idle, METH_VARARGS, NULL},
                                    {"limit", method_limit, METH_NOARGS, NULL},
                                    {"judge", method_judge, METH_VARARGS, NULL},
                                    {0}};
    static PyMethodDef functions[] = {
        {"node_notice", core_node_notice, METH_VARARGS, NULL},
        {"demand_words", METHOD(core_demand_words), METH_VARARGS | METH_KEYWORDS, NULL},
        {0}};
    /* NOLINTNEXTLINE(performance-no-int-to-ptr): ISO C casts no function to void * directly */
    PyType_Slot slots[] = {{Py_tp_methods, methods}, {Py_tp_init, SLOT(method_init)}, {0}};
    PyType_Spec spec = {"pvm._core.Tenure", sizeof(struct object), 0, Py_TPFLAGS_DEFAULT, slots};
    if (PyModule_AddFunctions(module, functions) < 0 ||
        PyModule_AddIntMacro(module, TENURE_UNUSED) < 0 ||
        PyModule_AddIntMacro(module, TENURE_AWAITED) < 0 ||
        PyModule_AddIntMacro(module, TENURE_USED) < 0 ||
        PyModule_AddIntMacro(module, TENURE_LOST) < 0 ||
        PyModule_AddIntMacro(module, TENURE_TOO_LONG) < 0)
        return -1;
    return add_type(module, &spec);
}
