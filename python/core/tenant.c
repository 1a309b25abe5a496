/* SPDX-License-Identifier: BSD-3-Clause */
/* The class Tenant: src/compute/tenant/tenant.h for a worker that keeps one grant to its end. */
#include "core.h"

#include "resources/terms.h"
#include "system/affinity.h"
#include "tenant/measure.h"
#include "tenant/tenant.h"

#include <unistd.h>

extern char **environ;

struct object {
    PyObject ob_base;
    struct tenant tenant;
};

#define TENANT(self) (&((struct object *)(self))->tenant)

/* A converter for the tuple (cpus, gpus, memory). */
static int to_needs(PyObject *tuple, void *result)
{
    struct needs *needs = result;
    unsigned long long memory_bytes;
    double gpus;
    if (!PyArg_ParseTuple(tuple, "IdK", &needs->cpus, &gpus, &memory_bytes))
        return 0;
    needs->memory_bytes = memory_bytes;
    if (needs_set_gpus(needs, gpus) && needs_are_valid(needs))
        return 1;
    PyErr_SetString(PyExc_ValueError, "invalid needs");
    return 0;
}

/* Frees |text|. */
static PyObject *string_of(struct strbuf *text)
{
    PyObject *string = text->failed ? PyErr_NoMemory() : PyUnicode_FromString(strbuf_text(text));
    strbuf_fini(text);
    return string;
}

static PyObject *core_describe_needs(PyObject *module, PyObject *tuple)
{
    struct needs needs;
    struct strbuf text = {0};
    if (!to_needs(tuple, &needs))
        return NULL;
    needs_describe(&needs, &text);
    return string_of(&text);
}

static PyObject *tenant_new(PyTypeObject *type, PyObject *args, PyObject *named)
{
    struct needs needs;
    struct overrides overrides;
    if (!PyArg_ParseTuple(args, "O&ii", to_needs, &needs, &overrides.slots, &overrides.gpus))
        return NULL;
    PyObject *self = PyType_GenericAlloc(type, 0);
    if (self) {
        TENANT(self)->needs = needs;
        measure_capacity(&TENANT(self)->capacity, overrides, (const char *const *)environ);
    }
    return self;
}

static PyObject *method_room(PyObject *self, PyObject *unused)
{
    const struct tenant *tenant = TENANT(self);
    struct strbuf text = {0};
    capacity_describe(&tenant->capacity, &tenant->needs, &text);
    return Py_BuildValue("IIN", capacity_room(&tenant->capacity, &tenant->needs),
                         tenant->capacity.slots, string_of(&text));
}

static PyObject *failure(const struct tenant *tenant)
{
    return PyErr_Format(PyExc_OSError, "%s", tenant->error);
}

static PyObject *method_open(PyObject *self, PyObject *args)
{
    struct tenant *tenant = TENANT(self);
    const char *tmp, *mark;
    unsigned long long run;
    if (!PyArg_ParseTuple(args, "ysK", &tmp, &mark, &run))
        return NULL;
    tenant->run = run;
    str_copy(tenant->mark, sizeof(tenant->mark), mark);
    return tenant_open(tenant, tmp) < 0 ? failure(tenant) : PyLong_FromLong(tenant->doorbell_fd);
}

static PyObject *method_ask(PyObject *self, PyObject *is_wanted)
{
    struct tenant *tenant = TENANT(self);
    tenant_set_limit(tenant, is_wanted == Py_True || tenant->own.grant_count > 0);
    if (tenant_settle(tenant) < 0)
        return failure(tenant);
    if (tenant->own.grant_count > 0 && !tenant->own.grants[0].leader)
        tenant_set_leader(tenant, tenant->own.grants[0].number, getpid());
    return Py_BuildValue("Ni", PyBool_FromLong(tenant->own.grant_count > 0),
                         tenant_wait_ms(tenant));
}

static PyObject *method_take_terms(PyObject *self, PyObject *args)
{
    const struct tenant *tenant = TENANT(self);
    struct terms terms;
    unsigned worker_count;
    if (!PyArg_ParseTuple(args, "I", &worker_count))
        return NULL;
    if (tenant->own.grant_count == 0)
        return PyErr_Format(PyExc_ValueError, "there is no grant");
    terms_make(&terms, &tenant->capacity, &tenant->needs, tenant->own.grants,
               terms_threads(&tenant->capacity, &tenant->needs, worker_count, ""),
               (const char *const *)environ);
    affinity_set_bits(terms.cpus);
    PyObject *lists = terms.set.failed || terms.unset.failed
                          ? PyErr_NoMemory()
                          : Py_BuildValue("NN", list_of(terms.set.text, (long)terms.set.length),
                                          list_of(terms.unset.text, (long)terms.unset.length));
    terms_fini(&terms);
    return lists;
}

static PyObject *method_offer_back(PyObject *self, PyObject *is_idle)
{
    struct tenant *tenant = TENANT(self);
    if (tenant_offer_back(tenant, is_idle == Py_True) < 0)
        return failure(tenant);
    return PyBool_FromLong(tenant->own.is_leaving);
}

int tenant_init(PyObject *module)
{
    static PyMethodDef functions[] = {{"describe_needs", core_describe_needs, METH_O, NULL}, {0}};
    static PyMethodDef methods[] = {{"room", method_room, METH_NOARGS, NULL},
                                    {"open", method_open, METH_VARARGS, NULL},
                                    {"ask", method_ask, METH_O, NULL},
                                    {"take_terms", method_take_terms, METH_VARARGS, NULL},
                                    {"offer_back", method_offer_back, METH_O, NULL},
                                    {0}};
    /* NOLINTNEXTLINE(performance-no-int-to-ptr): a slot is an object pointer */
    PyType_Slot slots[] = {{Py_tp_new, SLOT(tenant_new)}, {Py_tp_methods, methods}, {0}};
    PyType_Spec spec = {"pvm._core.Tenant", sizeof(struct object), 0, Py_TPFLAGS_DEFAULT, slots};
    return PyModule_AddFunctions(module, functions) < 0 ? -1 : add_type(module, &spec);
}
