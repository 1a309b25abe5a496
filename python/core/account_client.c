/* SPDX-License-Identifier: BSD-3-Clause */
/* The class AccountClient: src/compute/accounting/account_client.h for a worker that keeps one
 * grant to its end. Also the calls of src/common/system/allowance.h. */
#include "core.h"

#include "base/size.h"
#include "resources/job_environment.h"
#include "system/affinity.h"
#include "accounting/measure.h"
#include "accounting/admission.h"

#include <poll.h>
#include <unistd.h>

extern char **environ;

struct object {
    PyObject ob_base;
    struct account_client client;
    struct admission admission;
};

#define CLIENT(self) (&((struct object *)(self))->client)
#define ADMISSION(self) (&((struct object *)(self))->admission)

enum { DRIVER_LOOKS_MAX = 100 };

/* A converter for the tuple (cpus, gpus, memory, GPU's models, GPU's memory). */
static int to_needs(PyObject *tuple, void *result)
{
    struct needs *needs = result;
    unsigned long long memory_bytes, gpu_bytes;
    const char *models;
    double gpus;
    *needs = (struct needs){0};
    if (!PyArg_ParseTuple(tuple, "IdKzK", &needs->cpus, &gpus, &memory_bytes, &models, &gpu_bytes))
        return 0;
    needs->memory_bytes = memory_bytes;
    needs->gpu_kind.memory_bytes = gpu_bytes;
    if (needs_set_gpus(needs, gpus) && needs_are_valid(needs) &&
        (!models || gpu_kind_set_models(&needs->gpu_kind, models)))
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

/* Returns the variables to set and to unset, and frees |job|. */
static PyObject *lists_of(struct job_environment *job)
{
    PyObject *lists = job->set.failed || job->unset.failed
                          ? PyErr_NoMemory()
                          : Py_BuildValue("NN", list_of(job->set.text, (long)job->set.length),
                                          list_of(job->unset.text, (long)job->unset.length));
    job_environment_fini(job);
    return lists;
}

static PyObject *core_divide_slurm(PyObject *module, PyObject *tuple)
{
    struct needs needs = {0};
    struct job_environment job;
    if (tuple != Py_None && !to_needs(tuple, &needs))
        return NULL;
    job_environment_divide_slurm(&job, &needs, (const char *const *)environ);
    return lists_of(&job);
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

static PyObject *core_parse_size(PyObject *module, PyObject *args)
{
    const char *text;
    double bytes;
    if (!PyArg_ParseTuple(args, "s", &text))
        return NULL;
    if (!size_parse(text, SIZE_BINARY, &bytes))
        return PyErr_Format(PyExc_ValueError, "%s is no size", text);
    return PyFloat_FromDouble(bytes);
}

static PyObject *core_allowance(PyObject *module, PyObject *may_be_joined)
{
    struct allowance allowance;
    struct strbuf text = {0};
    allowance_read("", &allowance);
    if (may_be_joined != Py_True)
        *allowance.cgroup = '\0';
    allowance_format(&allowance, &text);
    PyObject *bytes = text.failed ? PyErr_NoMemory() : PyBytes_FromString(text.text);
    strbuf_fini(&text);
    return bytes;
}

static PyObject *core_allowed_processors(PyObject *module, PyObject *args)
{
    struct allowance caller, daemon;
    const char *of_caller, *of_daemon;
    if (!PyArg_ParseTuple(args, "ys", &of_caller, &of_daemon))
        return NULL;
    allowance_parse(&caller, of_caller);
    allowance_parse(&daemon, of_daemon);
    return PyLong_FromUnsignedLong(allowance_processors(&caller, &daemon));
}

static PyObject *core_enter_allowance(PyObject *module, PyObject *args)
{
    struct allowance caller;
    struct strbuf warning = {0};
    const char *text;
    if (!PyArg_ParseTuple(args, "y", &text))
        return NULL;
    allowance_parse(&caller, text);
    return allowance_enter("", &caller, &warning) ? string_of(&warning) : Py_BuildValue("");
}

static PyObject *account_client_new(PyTypeObject *type, PyObject *args, PyObject *named)
{
    struct needs needs;
    struct overrides overrides;
    struct allowance caller;
    const char *text;
    if (!PyArg_ParseTuple(args, "O&iiy", to_needs, &needs, &overrides.slots, &overrides.gpus,
                          &text))
        return NULL;
    allowance_parse(&caller, text);
    PyObject *self = PyType_GenericAlloc(type, 0);
    if (self) {
        CLIENT(self)->needs = needs;
        measure_capacity(&CLIENT(self)->capacity, overrides, &caller, &needs,
                         (const char *const *)environ);
    }
    return self;
}

static PyObject *method_room(PyObject *self, PyObject *unused)
{
    const struct account_client *client = CLIENT(self);
    struct strbuf text = {0};
    capacity_describe(&client->capacity, &client->needs, &text);
    return Py_BuildValue("IIN", capacity_room(&client->capacity, &client->needs),
                         client->capacity.slots, string_of(&text));
}

static PyObject *method_warning(PyObject *self, PyObject *unused)
{
    const struct account_client *client = CLIENT(self);
    const struct gpu_set *gpus = &client->capacity.gpus;
    const char *warning = client->needs.gpu_parts ? gpu_set_warning(gpus) : NULL;
    return PyUnicode_FromString(warning ? warning : gpus->trouble);
}

static PyObject *raise_error(const struct account_client *client)
{
    return PyErr_Format(PyExc_OSError, "%s", client->error);
}

static PyObject *method_open(PyObject *self, PyObject *args)
{
    struct account_client *client = CLIENT(self);
    const char *tmp, *mark;
    unsigned long long run;
    int is_for_life;
    if (!PyArg_ParseTuple(args, "ysKp", &tmp, &mark, &run, &is_for_life))
        return NULL;
    client->run = run;
    client->is_for_life = is_for_life != 0;
    str_copy(client->mark, sizeof(client->mark), mark);
    if (account_client_open(client, tmp) < 0)
        return raise_error(client);
    if (headroom_applies())
        admission_watch_needs(ADMISSION(self), client);
    return PyLong_FromLong(client->doorbell_fd);
}

/* A worker may have been parked for hours, so it waits for the driver's answer if one is due. */
static PyObject *method_look(PyObject *self, PyObject *unused)
{
    struct account_client *client = CLIENT(self);
    struct admission *admission = ADMISSION(self);
    for (int i = 0; i < DRIVER_LOOKS_MAX && gpu_watch_wait_ms(&admission->watch) == 0; i++) {
        if (account_client_settle(client) < 0)
            return raise_error(client);
        gpu_watch_advance(&admission->watch, client);
        if (admission->watch.is_asking)
            poll(NULL, 0, gpu_watch_wait_ms(&admission->watch));
    }
    admission_choose_gpus(admission, client, 0);
    const struct admission_report report = admission_measure(admission, client,
                                                             &(struct admitted){.slots = 1});
    return Py_BuildValue("ss", report.shortage, report.delay);
}

static PyObject *method_ask(PyObject *self, PyObject *is_wanted)
{
    struct account_client *client = CLIENT(self);
    account_client_set_limit(client, is_wanted == Py_True || client->own.grant_count > 0);
    if (account_client_settle(client) < 0)
        return raise_error(client);
    if (client->own.grant_count > 0 && !client->own.grants[0].leader)
        account_client_set_leader(client, client->own.grants[0].number, getpid());
    return Py_BuildValue("Ni", PyBool_FromLong(client->own.grant_count > 0),
                         account_client_wait_ms(client));
}

static PyObject *method_take_terms(PyObject *self, PyObject *args)
{
    const struct account_client *client = CLIENT(self);
    struct job_environment job_environment;
    unsigned worker_count;
    if (!PyArg_ParseTuple(args, "I", &worker_count))
        return NULL;
    if (client->own.grant_count == 0)
        return PyErr_Format(PyExc_ValueError, "there is no grant");
    job_environment_make(
        &job_environment, &client->capacity, &client->needs, client->own.grants,
        job_environment_threads(&client->capacity, &client->needs, worker_count, ""),
        (const char *const *)environ);
    affinity_set_bits(job_environment.cpus);
    return lists_of(&job_environment);
}

static PyObject *method_offer_back(PyObject *self, PyObject *is_idle)
{
    struct account_client *client = CLIENT(self);
    if (account_client_offer_back(client, is_idle == Py_True) < 0)
        return raise_error(client);
    return PyBool_FromLong(client->own.is_leaving);
}

static PyObject *core_thread_variables(PyObject *module, PyObject *unused)
{
    struct strbuf names = {0};
    for (size_t i = 0; i < THREAD_VARIABLES; i++)
        strbuf_addf(&names, "%s%c", thread_variable_names[i], 0);
    PyObject *list = names.failed ? PyErr_NoMemory() : list_of(names.text, (long)names.length);
    strbuf_fini(&names);
    return list;
}

int account_client_init(PyObject *module)
{
    static PyMethodDef functions[] = {
        {"describe_needs", core_describe_needs, METH_O, NULL},
        {"parse_size", core_parse_size, METH_VARARGS, NULL},
        {"divide_slurm", core_divide_slurm, METH_O, NULL},
        {"thread_variables", core_thread_variables, METH_NOARGS, NULL},
        {"allowance", core_allowance, METH_O, NULL},
        {"allowed_processors", core_allowed_processors, METH_VARARGS, NULL},
        {"enter_allowance", core_enter_allowance, METH_VARARGS, NULL},
        {0}};
    static PyMethodDef methods[] = {{"warning", method_warning, METH_NOARGS, NULL},
                                    {"room", method_room, METH_NOARGS, NULL},
                                    {"open", method_open, METH_VARARGS, NULL},
                                    {"look", method_look, METH_NOARGS, NULL},
                                    {"ask", method_ask, METH_O, NULL},
                                    {"take_terms", method_take_terms, METH_VARARGS, NULL},
                                    {"offer_back", method_offer_back, METH_O, NULL},
                                    {0}};
    /* NOLINTNEXTLINE(performance-no-int-to-ptr): a slot is an object pointer */
    PyType_Slot slots[] = {{Py_tp_new, SLOT(account_client_new)}, {Py_tp_methods, methods}, {0}};
    PyType_Spec spec = {"pvm._core.AccountClient", sizeof(struct object), 0, Py_TPFLAGS_DEFAULT,
                        slots};
    return PyModule_AddFunctions(module, functions) < 0 ? -1 : add_type(module, &spec);
}
