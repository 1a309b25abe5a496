/* SPDX-License-Identifier: BSD-3-Clause */
/* Compares containers with their earlier content by identity, for _api/_tables.py. */
#include "core.h"

static bool dict_holds(PyObject *dict, PyObject *content)
{
    PyObject *key = NULL, *value = NULL;
    if (2 * PyDict_Size(dict) != PyTuple_Size(content))
        return false;
    for (Py_ssize_t place = 0, i = 0; PyDict_Next(dict, &place, &key, &value); i += 2)
        if (key != PyTuple_GetItem(content, i) || value != PyTuple_GetItem(content, i + 1))
            return false;
    return true;
}

static bool list_holds(PyObject *list, PyObject *content)
{
    const Py_ssize_t count = PyList_Size(list);
    if (count != PyTuple_Size(content))
        return false;
    for (Py_ssize_t i = 0; i < count; i++)
        if (PyList_GetItem(list, i) != PyTuple_GetItem(content, i))
            return false;
    return true;
}

/* Also false with an exception. */
static bool holds(PyObject *container, PyObject *content)
{
    if (PyDict_CheckExact(container))
        return dict_holds(container, content);
    if (PyList_CheckExact(container))
        return list_holds(container, content);
    PyObject *list = PySequence_List(container);
    const bool is_same = list && list_holds(list, content);
    Py_XDECREF(list);
    return is_same;
}

static PyObject *core_hold_the_same(PyObject *module, PyObject *args)
{
    PyObject *containers = NULL, *contents = NULL;
    if (!PyArg_ParseTuple(args, "O!O!", &PyList_Type, &containers, &PyList_Type, &contents))
        return NULL;
    const Py_ssize_t count = PyList_Size(containers);
    bool is_same = count == PyList_Size(contents);
    for (Py_ssize_t i = 0; is_same && i < count; i++)
        is_same = holds(PyList_GetItem(containers, i), PyList_GetItem(contents, i));
    return PyErr_Occurred() ? NULL : PyBool_FromLong(is_same);
}

int tables_init(PyObject *module)
{
    static PyMethodDef methods[] = {{"hold_the_same", core_hold_the_same, METH_VARARGS, NULL}, {0}};
    return PyModule_AddFunctions(module, methods);
}
