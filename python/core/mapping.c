/* SPDX-License-Identifier: BSD-3-Clause */
/* Ranges of files in memory, for pvm/_base/_regions.py. Python's own mmap would keep a descriptor
 * for each mapping. */
#include "core.h"

#include "system/memfile.h"

#include <errno.h>
#include <pthread.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

struct mapping {
    PyObject ob_base;
    void *bytes;
    Py_ssize_t length;
    int is_private;
};

/* As mmap(). A long range gets an address at which its large pages can be mapped whole. */
static void *map_aligned(int fd, off_t offset, size_t length, int protection, int flags)
{
    const size_t large = MEMFILE_LARGE_PAGE_BYTES, page = (size_t)sysconf(_SC_PAGESIZE);
    if (length < large)
        return mmap(NULL, length, protection, flags, fd, offset);
    length += (page - length % page) % page;
    char *room = mmap(NULL, length + large, PROT_NONE, MAP_PRIVATE | MAP_ANON, -1, 0);
    if (room == MAP_FAILED)
        return room;
    const size_t gap = (large - (uintptr_t)room % large) % large;
    if (mmap(room + gap, length, protection, flags | MAP_FIXED, fd, offset) == MAP_FAILED) {
        const int error = errno;
        munmap(room, length + large);
        errno = error;
        return MAP_FAILED;
    }
    if (gap > 0)
        munmap(room, gap);
    munmap(room + gap + length, large - gap);
    return room + gap;
}

static PyObject *mapping_new(PyTypeObject *type, PyObject *args, PyObject *named)
{
    int fd, is_private;
    long long offset;
    Py_ssize_t length;
    if (!PyArg_ParseTuple(args, "iLnp", &fd, &offset, &length, &is_private))
        return NULL;
    const int protection = is_private ? PROT_READ | PROT_WRITE : PROT_READ;
    void *bytes = map_aligned(fd, (off_t)offset, (size_t)length, protection,
                              is_private ? MAP_PRIVATE : MAP_SHARED);
    if (bytes == MAP_FAILED)
        return PyErr_SetFromErrno(PyExc_OSError);
    struct mapping *self = (struct mapping *)PyType_GenericAlloc(type, 0);
    if (!self) {
        munmap(bytes, (size_t)length);
        return NULL;
    }
    self->bytes = bytes;
    self->length = length;
    self->is_private = is_private;
    return (PyObject *)self;
}

static void mapping_free(PyObject *object)
{
    const struct mapping *self = (struct mapping *)object;
    munmap(self->bytes, (size_t)self->length);
    free_object(object);
}

static int mapping_buffer(PyObject *object, Py_buffer *view, int flags)
{
    const struct mapping *self = (struct mapping *)object;
    return PyBuffer_FillInfo(view, object, self->bytes, self->length, !self->is_private, flags);
}

enum { SLICES = 4, SLICE_BYTES_MIN = 32 * MEMFILE_LARGE_PAGE_BYTES };

struct slice {
    uint64_t offset;
    char *bytes;
    const char *source; /* of a copy */
    size_t length;
    pthread_t thread;
    int fd;
    bool has_thread;
};

static void *prepare_slice(void *argument)
{
    const struct slice *slice = argument;
    memfile_make_large_pages(slice->fd, slice->offset, slice->bytes, slice->length);
    return NULL;
}

static void *copy_slice(void *argument)
{
    const struct slice *slice = argument;
    if (slice->source)
        memcpy(slice->bytes, slice->source, slice->length);
    return NULL;
}

/* Clearing the new pages and copying are the cost of a put(), so threads share a long range.
 * Returns false if it cannot be mapped. */
static bool share_out(struct slice whole, int protection, void *(*work)(void *slice))
{
    const size_t large = MEMFILE_LARGE_PAGE_BYTES, total = whole.length;
    char *bytes = map_aligned(whole.fd, (off_t)whole.offset, total, protection, MAP_SHARED);
    if (bytes == MAP_FAILED)
        return false;
    const size_t step = Py_MAX((total / large / SLICES + 1) * large, (size_t)SLICE_BYTES_MIN);
    struct slice slices[SLICES];
    size_t count = 0;
    for (size_t at = 0; at < total; at += step) {
        struct slice *slice = &slices[count++];
        *slice = (struct slice){.fd = whole.fd, .offset = whole.offset + at, .bytes = bytes + at};
        slice->source = whole.source ? whole.source + at : NULL;
        slice->length = Py_MIN(step, total - at);
        slice->has_thread = at + step < total &&
                            pthread_create(&slice->thread, NULL, work, slice) == 0;
        if (!slice->has_thread)
            work(slice);
    }
    for (size_t i = 0; i < count; i++)
        if (slices[i].has_thread)
            pthread_join(slices[i].thread, NULL);
    munmap(bytes, total);
    return true;
}

static int make_large_pages(int fd, uint64_t offset, uint64_t length)
{
    const struct slice whole = {.fd = fd, .offset = offset, .length = (size_t)length};
    share_out(whole, PROT_READ, prepare_slice);
    return 0;
}

static PyObject *on_range(PyObject *args, int (*call)(int fd, uint64_t offset, uint64_t length))
{
    int fd, status;
    unsigned long long offset, length;
    if (!PyArg_ParseTuple(args, "iKK", &fd, &offset, &length))
        return NULL;
    WITHOUT_GIL_IF(length >= MEMFILE_LARGE_PAGE_BYTES, status = call(fd, offset, length));
    return status < 0 ? PyErr_SetFromErrno(PyExc_OSError) : PyBool_FromLong(status);
}

static PyObject *core_lease(PyObject *module, PyObject *args)
{
    return on_range(args, memfile_lease);
}

static PyObject *core_is_leased(PyObject *module, PyObject *args)
{
    return on_range(args, memfile_is_leased);
}

static PyObject *core_punch(PyObject *module, PyObject *args)
{
    return on_range(args, memfile_punch);
}

static PyObject *core_make_large_pages(PyObject *module, PyObject *args)
{
    return on_range(args, make_large_pages);
}

static PyObject *core_copy_to_pages(PyObject *module, PyObject *args)
{
    int fd;
    unsigned long long offset;
    Py_buffer data;
    if (!PyArg_ParseTuple(args, "iKy*", &fd, &offset, &data))
        return NULL;
    const struct slice whole = {
        .fd = fd, .offset = offset, .source = data.buf, .length = (size_t)data.len};
    bool is_done;
    WITHOUT_GIL_IF(true, is_done = share_out(whole, PROT_READ | PROT_WRITE, copy_slice));
    PyBuffer_Release(&data);
    return PyBool_FromLong(is_done);
}

int mapping_init(PyObject *module)
{
    static PyMethodDef methods[] = {{"lease", core_lease, METH_VARARGS, NULL},
                                    {"is_leased", core_is_leased, METH_VARARGS, NULL},
                                    {"punch", core_punch, METH_VARARGS, NULL},
                                    {"make_large_pages", core_make_large_pages, METH_VARARGS, NULL},
                                    {"copy_to_pages", core_copy_to_pages, METH_VARARGS, NULL},
                                    {0}};
    /* NOLINTBEGIN(performance-no-int-to-ptr): a slot holds its function as a void pointer. */
    PyType_Slot slots[] = {{Py_tp_new, SLOT(mapping_new)},
                           {Py_tp_dealloc, SLOT(mapping_free)},
                           {Py_bf_getbuffer, SLOT(mapping_buffer)},
                           {0}};
    /* NOLINTEND(performance-no-int-to-ptr) */
    PyType_Spec spec = {"pvm._core.Mapping", sizeof(struct mapping), 0, Py_TPFLAGS_DEFAULT, slots};
    if (PyModule_AddFunctions(module, methods) < 0 ||
        PyModule_AddIntConstant(module, "LARGE_PAGE_BYTES", MEMFILE_LARGE_PAGE_BYTES) < 0)
        return -1;
    return add_type(module, &spec);
}
