/* SPDX-License-Identifier: BSD-3-Clause */
/* Creates the module, raises errors, and tracks whether this process is a task. */
#include "core.h"

#include <dlfcn.h>
#include <pthread.h>

struct hooks hooks;

static struct {
    int tid;
    int enrolment;
    unsigned long main_thread;
} task;

PyObject *fail(const char *call, int code)
{
    PyObject *error = PyObject_CallFunction(hooks.error, "siyy", call, code, pvm_strerror(),
                                            pvm_reason());
    if (error)
        PyErr_SetObject((PyObject *)Py_TYPE(error), error);
    Py_XDECREF(error);
    return NULL;
}

int current_enrolment(void)
{
    if (pvmmytid != task.tid)
        task.tid = 0; /* a new virtual machine may give out the same tid */
    return task.tid ? task.enrolment : 0;
}

int ensure_joined(void)
{
    if (current_enrolment())
        return 0;
    PyObject *result = PyObject_CallNoArgs(hooks.join);
    Py_XDECREF(result);
    return result ? 0 : -1;
}

bool is_main_thread(void)
{
    return PyThread_get_thread_ident() == task.main_thread;
}

int to_int(PyObject *number, int *value)
{
    const long long wide = PyLong_AsLongLong(number);
    if (wide == -1 && PyErr_Occurred())
        return -1;
    if (wide < INT_MIN || wide > INT_MAX) {
        PyErr_Format(PyExc_OverflowError, "%lld does not fit a C int", wide);
        return -1;
    }
    *value = (int)wide;
    return 0;
}

void append(PyObject **list, PyObject *item)
{
    if (*list && (!item || PyList_Append(*list, item) < 0))
        Py_CLEAR(*list);
    Py_XDECREF(item);
}

int add_type(PyObject *module, PyType_Spec *spec)
{
    PyObject *type = PyType_FromSpec(spec);
    const int status = type ? PyModule_AddType(module, (PyTypeObject *)type) : -1;
    Py_XDECREF(type);
    return status;
}

void free_object(void *object)
{
    PyTypeObject *type = Py_TYPE((PyObject *)object);

    PyObject_Free(object);
    Py_DECREF(type);
}

static PyObject *core_register(PyObject *module, PyObject *args, PyObject *given)
{
    PyObject *value;
#define HOOK_SET(name)                                                                             \
    if (given && (value = PyDict_GetItemString(given, #name)))                                     \
        hooks.name = Py_NewRef(value);
    HOOKS(HOOK_SET)
#undef HOOK_SET
    Py_RETURN_NONE;
}

static PyObject *core_enrol(PyObject *module, PyObject *main_thread)
{
    int tid;
    task.main_thread = PyLong_AsUnsignedLongMask(main_thread);
    task.tid = 0;
    WITHOUT_GIL_IF(true, tid = pvm_mytid());
    if (tid < 0)
        return fail("mytid", tid);
    task.enrolment++;
    task.tid = tid;
    return PyLong_FromLong(tid);
}

static PyObject *core_enrolment(PyObject *module, PyObject *unused)
{
    return PyLong_FromLong(current_enrolment());
}

static PyObject *core_library_path(PyObject *module, PyObject *unused)
{
    Dl_info info;
    return PyUnicode_DecodeFSDefault(dladdr(&pvmmytid, &info) ? info.dli_fname : "");
}

static void forget_task(void)
{
    task.tid = 0;
}

PVMI_REQUIRE_PROTOCOL;

PyMODINIT_FUNC PyInit__core(void);

PyMODINIT_FUNC PyInit__core(void)
{
    static PyMethodDef methods[] = {
        {"register", METHOD(core_register), METH_VARARGS | METH_KEYWORDS, NULL},
        {"enrol", core_enrol, METH_O, NULL},
        {"enrolment", core_enrolment, METH_NOARGS, NULL},
        {"library_path", core_library_path, METH_NOARGS, NULL},
        {0}};
    static PyModuleDef definition = {PyModuleDef_HEAD_INIT, .m_name = "pvm._core", .m_size = -1,
                                     .m_methods = methods};
    PyObject *module = PyModule_Create(&definition);
    if (module &&
        (calls_init(module) < 0 || changes_init(module) < 0 || environment_init(module) < 0 ||
         record_init(module) < 0 || items_init(module) < 0 || message_init(module) < 0 ||
         process_init(module) < 0 || queue_init(module) < 0 || run_init(module) < 0 ||
         account_client_init(module) < 0 || admission_init(module) < 0 ||
         succession_init(module) < 0 || mapping_init(module) < 0 || tables_init(module) < 0 ||
         tenure_init(module) < 0 || watcher_init(module) < 0))
        Py_CLEAR(module);
    pthread_atfork(NULL, NULL, forget_task);
    pvm_setopt(PvmAutoErr, 0);
    return module;
}
