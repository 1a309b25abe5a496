/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The extension module pvm._core, on the stable ABI of Python 3.11. pvm/_core.pyi describes its
 * functions; this header has what its files share.
 *
 * Unless a comment says otherwise, a function is called with the GIL, and sets an exception when it
 * returns NULL or -1. The GIL is released for calls that wait or move more than LARGE_BYTES.
 */
#ifndef PYTHON_CORE_H
#define PYTHON_CORE_H

#define PY_SSIZE_T_CLEAN
#include <pyconfig.h>
#ifndef Py_GIL_DISABLED /* a free-threaded Python has no stable ABI; the import turns its GIL on */
#define Py_LIMITED_API 0x030b0000
#endif
#include <Python.h>

#include "base/check.h"
#include "libgpvm/team.h"
#include "libpvm/private.h"

/* Some later headers take no reference here, but None is mortal in Python 3.11. */
#undef Py_RETURN_NONE
#define Py_RETURN_NONE return Py_NewRef(Py_None)

#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <pvmteam.h>

enum {
    RESERVED_CONTEXT_FIRST = 0x3fff0, /* the package uses these; see also _session.py */
    RESERVED_CONTEXT_LAST = 0x3fff5,
    ENCODING_XDR = 0x10000000,
    LARGE_BYTES = 64 * 1024,
    IN_BAND_BYTES = 512 /* a longer buffer is a part of its own, beside the pickle */
};

#define METHOD(function) ((PyCFunction)(void (*)(void))(function))
#define SLOT(function) ((void *)(uintptr_t)(function))

#define WITHOUT_GIL_IF(condition, statement)                                                       \
    do {                                                                                           \
        PyThreadState *const saved_thread = (condition) ? PyEval_SaveThread() : NULL;              \
        statement;                                                                                 \
        if (saved_thread)                                                                          \
            PyEval_RestoreThread(saved_thread);                                                    \
    } while (0)

extern int pvmmytid; /* exported by libpvm3: not positive while the process is no task */

/* ---- module.c ---- */

/* Python objects that the package registers when it is imported. */
#define HOOKS(X)                                                                                   \
    X(error) X(join) X(output) X(dumps) X(pickle_dumps) X(pickle_loads) X(Message) X(Packed)
extern struct hooks {
#define HOOK_FIELD(name) PyObject *name;
    HOOKS(HOOK_FIELD)
#undef HOOK_FIELD
} hooks;

/* Raises the pvm.Error for |code|, with the library's reason. Returns NULL. */
PyObject *fail(const char *call, int code);
/* Makes this process a task unless it is one. */
int ensure_joined(void);
/* Each enrolment has a new number. 0 while the process is no task. */
int current_enrolment(void);
/* Only the main thread runs Python's signal handlers. */
bool is_main_thread(void);
int to_int(PyObject *number, int *value);
/* Appends |item|, which may be NULL, and takes its reference. Clears *|list| on failure. */
void append(PyObject **list, PyObject *item);
int add_type(PyObject *module, PyType_Spec *spec);
/* The last step of a destructor. The object is not known to the garbage collector. */
void free_object(void *object);

/* ---- parts.c ---- */

/* Sends the tuple of buffers |parts| as one object to |count| tasks, in the current context. */
int parts_send(int *tids, int count, int tag, PyObject *parts);
/* Packs them into a new message buffer instead, and returns that. */
int parts_pack(PyObject *parts);
/* Reads the active receive buffer: a tuple, or None if the message was packed by type.
 * *|length_bytes| is the buffer's length, and grows by the pieces that follow it. */
PyObject *parts_read(int source, Py_ssize_t *length_bytes);
/* Pickles |object|. */
PyObject *parts_of(PyObject *object);
/* Unpickles the parts from index |first| on. */
PyObject *parts_load(PyObject *parts, Py_ssize_t first);

/* ---- environment.c ---- */

/* Cuts |length| bytes of strings that end with NUL into a list of bytes. */
PyObject *list_of(const char *strings, long length);

/* ---- items.c ---- */

/* The number for the type of the items of |array|, which |view| shows. 0 for plain bytes. */
int items_type(PyObject *array, const Py_buffer *view);
/* Fails if the message is known to have items of another type. */
int items_check(const struct pvmminfo *info, PyObject *array, const Py_buffer *view);

/* ---- queue.c ---- */

/* The queue of a Queue. */
struct pvmjobs *queue_jobs(PyObject *queue);

/* ---- each of these adds the names of its file to the module ---- */

int calls_init(PyObject *module);
int changes_init(PyObject *module);
int record_init(PyObject *module);
int environment_init(PyObject *module);
int items_init(PyObject *module);
int mapping_init(PyObject *module);
int message_init(PyObject *module);
int process_init(PyObject *module);
int queue_init(PyObject *module);
int run_init(PyObject *module);
int account_client_init(PyObject *module);
int admission_init(PyObject *module);
int succession_init(PyObject *module);
int tenure_init(PyObject *module);
int tables_init(PyObject *module);
int watcher_init(PyObject *module);

#endif
