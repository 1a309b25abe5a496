/* SPDX-License-Identifier: BSD-3-Clause */
/* A worker's view of the record of its host: src/common/base/open_record.h. */
#include "core.h"

#include "base/open_record.h"
#include "system/open_hook.h"

#include <dlfcn.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <unistd.h>

/* The uses of a path since some tick. _worker/_uses.py has the same numbers. */
enum {
    USE_READ = 1,
    USE_MISS = 2,
    USE_CHANGE = 4,
    USE_ANY = 8,
    USE_HELD = 16, /* it may be written unseen */
    USE_LISTING = 32
};

static const struct open_record *record;

static const struct open_record *map_record(int fd)
{
    const struct open_record *head = mmap(nullptr, sizeof(*head), PROT_READ, MAP_SHARED, fd, 0);
    if (head == MAP_FAILED)
        return nullptr;
    const size_t size_bytes = head->limit_bytes;
    munmap((void *)head, sizeof(*head));
    const struct open_record *whole = mmap(nullptr, size_bytes, PROT_READ, MAP_SHARED, fd, 0);
    return whole == MAP_FAILED ? nullptr : whole;
}

/* False if this process is not watched. */
static PyObject *core_open_record(PyObject *module, PyObject *unused)
{
    const char *path = getenv(OPEN_RECORD_VARIABLE);
    if (record || !path)
        return PyBool_FromLong(record != nullptr);
    const int fd = open(path, O_RDONLY | O_CLOEXEC);
    record = fd < 0 ? nullptr : map_record(fd);
    PyObject *result = record ? Py_NewRef(Py_True)
                              : PyErr_SetFromErrnoWithFilename(PyExc_OSError, path);
    if (fd >= 0)
        close(fd);
    return result;
}

static PyObject *core_record_position(PyObject *module, PyObject *unused)
{
    if (!record)
        return Py_BuildValue("II", 0, 0);
    const uint32_t change_count = record->change_count;
    return Py_BuildValue("II", change_count, (uint32_t)record->tick);
}

static unsigned uses_since(const struct open_entry *entry, uint32_t tick)
{
    const struct open_moment *moments = entry->moments;
    if (entry->flags & (OPEN_HAS_LISTED | OPEN_HAS_SEARCHED))
        return moments[OPEN_LAST_LISTING].tick > tick ? USE_LISTING : 0;
    return (moments[OPEN_LAST_READ].tick > tick ? USE_READ : 0) |
           (moments[OPEN_LAST_MISS].tick > tick ? USE_MISS : 0) |
           (moments[OPEN_LAST_CHANGE].tick > tick ? USE_CHANGE : 0) |
           (moments[OPEN_LAST_USE].tick > tick ? USE_ANY : 0) |
           (entry->writer_count > 0 || open_entry_awaits_write(entry) ? USE_HELD : 0);
}

static PyObject *core_record_news(PyObject *module, PyObject *args)
{
    unsigned change_count = 0, tick = 0;
    if (!PyArg_ParseTuple(args, "II", &change_count, &tick))
        return nullptr;
    PyObject *list = PyList_New(0);
    for (const struct open_entry *entry = nullptr;
         record && (entry = open_record_next_changed(record, entry, change_count));)
        append(&list, Py_BuildValue("NI", PyUnicode_DecodeFSDefault(open_entry_name(record, entry)),
                                    uses_since(entry, tick)));
    return list;
}

static PyObject *core_record_has_gap(PyObject *module, PyObject *unused)
{
    return PyBool_FromLong(record && record->gap != OPEN_GAP_NONE);
}

static PyObject *core_pause_record(PyObject *module, PyObject *is_paused)
{
    static bool (*set_pause)(bool);
    static bool has_looked;
    if (!has_looked)
        *(void **)&set_pause = dlsym(RTLD_DEFAULT, OPEN_HOOK_PAUSE);
    has_looked = true;
    return PyBool_FromLong(set_pause && set_pause(is_paused == Py_True));
}

int record_init(PyObject *module)
{
    static PyMethodDef methods[] = {{"open_record", core_open_record, METH_NOARGS, nullptr},
                                    {"pause_record", core_pause_record, METH_O, nullptr},
                                    {"record_has_gap", core_record_has_gap, METH_NOARGS, nullptr},
                                    {"record_news", core_record_news, METH_VARARGS, nullptr},
                                    {"record_position", core_record_position, METH_NOARGS, nullptr},
                                    {}};
    return PyModule_AddFunctions(module, methods);
}
