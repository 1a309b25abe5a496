/* SPDX-License-Identifier: BSD-3-Clause */
/* The watch of a worker over the copy in which it works: src/common/system/changes.h. */
#include "core.h"

#include "system/changes.h"

static struct changes changes;
static struct strbuf paths;

static PyObject *core_watch_folder(PyObject *module, PyObject *args)
{
    const char *folder;
    if (!PyArg_ParseTuple(args, "y", &folder))
        return NULL;
    changes_watch(&changes, folder, &paths, NULL);
    Py_RETURN_NONE;
}

/* The paths that have changed since the last call; None if the list has gaps. */
static PyObject *core_watched_paths(PyObject *module, PyObject *unused)
{
    PyObject *list = changes_read(&changes) && !paths.failed
                         ? list_of(paths.text, (long)paths.length)
                         : Py_NewRef(Py_None);
    strbuf_fini(&paths);
    return list;
}

int changes_init(PyObject *module)
{
    static PyMethodDef methods[] = {{"watch_folder", core_watch_folder, METH_VARARGS, NULL},
                                    {"watched_paths", core_watched_paths, METH_NOARGS, NULL},
                                    {0}};
    return PyModule_AddFunctions(module, methods);
}
