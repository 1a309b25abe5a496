/* SPDX-License-Identifier: BSD-3-Clause */
/* The variables of this process, PVM's settings, the places for copies, and file systems. */
#include "core.h"

#include "base/environment.h"
#include "system/filesystem.h"

#include <unistd.h>

extern char **environ;

PyObject *list_of(const char *strings, long length)
{
    PyObject *list = PyList_New(0);
    for (long at = 0; at < length; at += (long)strlen(strings + at) + 1)
        append(&list, PyBytes_FromString(strings + at));
    return list;
}

/* os.environ lacks what os.putenv() and libraries have set. */
static PyObject *core_environment(PyObject *module, PyObject *unused)
{
    PyObject *list = PyList_New(0);
    for (char **next = environ; next && *next; next++)
        append(&list, PyBytes_FromString(*next));
    return list;
}

/* Returns the variable, or its stand-in if it is a secret. */
static PyObject *core_withhold(PyObject *module, PyObject *args)
{
    const char *variable;
    struct strbuf text = {0};
    if (!PyArg_ParseTuple(args, "y", &variable))
        return NULL;
    if (!environment_is_secret(variable))
        return PyBytes_FromString(variable);
    environment_add_withheld(&text, variable, "Executor's env= with ");
    PyObject *withheld = text.failed ? PyErr_NoMemory() : PyBytes_FromString(text.text);
    strbuf_fini(&text);
    return withheld;
}

static PyObject *core_is_withheld(PyObject *module, PyObject *args)
{
    const char *variable;
    if (!PyArg_ParseTuple(args, "y", &variable))
        return NULL;
    return PyBool_FromLong(environment_is_withheld(variable));
}

static PyObject *core_setting(PyObject *module, PyObject *args)
{
    const char *name;
    if (!PyArg_ParseTuple(args, "s", &name))
        return NULL;
    const long length = pvmi_setting(name, NULL, 0);
    if (length < 0)
        return PyErr_Format(PyExc_KeyError, "%s", name);
    char *text = PyMem_Malloc((size_t)length + 1);
    if (!text)
        return PyErr_NoMemory();
    pvmi_setting(name, text, (size_t)length + 1);
    PyObject *value = PyUnicode_DecodeFSDefault(text);
    PyMem_Free(text);
    return value;
}

static PyObject *core_places(PyObject *module, PyObject *unused)
{
    PyObject *list = PyList_New(0);
#define COPIES(variable, otherwise, below)                                                         \
    append(&list, Py_BuildValue("sss", variable, otherwise, below));
#define STATE(variable, otherwise, below)
#define WORK(variable, otherwise, below)
#include "base/places.def"
    return list;
}

static PyObject *core_has_ctime(PyObject *module, PyObject *args)
{
    const char *path;
    return PyArg_ParseTuple(args, "y", &path) ? PyBool_FromLong(filesystem_has_ctime(path)) : NULL;
}

int environment_init(PyObject *module)
{
    static PyMethodDef methods[] = {{"environment", core_environment, METH_NOARGS, NULL},
                                    {"has_ctime", core_has_ctime, METH_VARARGS, NULL},
                                    {"is_withheld", core_is_withheld, METH_VARARGS, NULL},
                                    {"places", core_places, METH_NOARGS, NULL},
                                    {"setting", core_setting, METH_VARARGS, NULL},
                                    {"withhold", core_withhold, METH_VARARGS, NULL},
                                    {0}};
    return PyModule_AddFunctions(module, methods);
}
