/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The type of an array's items as a number: a mark, a letter for the kind, and the size. A message
 * has it as its wait number, so its body stays what C expects.
 */
#include "core.h"

enum { MARK = 0x2a << 24, MARK_MASK = 0x7f << 24, KIND_SHIFT = 16, SIZE_MASK = 0xffff };

/* numpy's letter, and V for all else, such as records and the other byte order. */
static int kind_of(const char *format)
{
    const uint16_t one = 1;
    format += strspn(format, *(const char *)&one ? "@=<" : "@=>!");
    if (format[0] == 'Z')
        return 'c';
    if (!format[0] || format[1])
        return 'V';
    if (strchr("bhilqn", *format))
        return 'i';
    if (strchr("BHILQN", *format))
        return 'u';
    if (strchr("efdg", *format))
        return 'f';
    return *format == '?' ? 'b' : 'V';
}

int items_type(PyObject *array, const Py_buffer *view)
{
    if (view->itemsize == 1 && (PyByteArray_Check(array) || PyBytes_Check(array) ||
                                !PyObject_HasAttrString(array, "dtype")))
        return 0;
    return MARK | kind_of(view->format) << KIND_SHIFT | (int)(view->itemsize & SIZE_MASK);
}

int items_check(const struct pvmminfo *info, PyObject *array, const Py_buffer *view)
{
    const int own = items_type(array, view);
    if (own && (info->wid & MARK_MASK) == MARK && info->wid != own) {
        PyErr_Format(PyExc_TypeError,
                     "t%x has sent items of type %c%d, the array has %c%d; "
                     "convert them by astype()",
                     info->src, (info->wid & ~MARK) >> KIND_SHIFT, info->wid & SIZE_MASK,
                     (own & ~MARK) >> KIND_SHIFT, own & SIZE_MASK);
        return -1;
    }
    if (own && info->enc != ENCODING_XDR && view->itemsize && info->len % view->itemsize) {
        PyErr_Format(PyExc_TypeError,
                     "t%x has sent %d bytes, which are not whole items of the array's type %c%d",
                     info->src, info->len, (own & ~MARK) >> KIND_SHIFT, own & SIZE_MASK);
        return -1;
    }
    return 0;
}

static PyObject *core_items_type(PyObject *module, PyObject *array)
{
    Py_buffer view;
    if (PyObject_GetBuffer(array, &view, PyBUF_FULL_RO) < 0)
        return NULL;
    const int type = items_type(array, &view);
    PyBuffer_Release(&view);
    return PyLong_FromLong(type);
}

int items_init(PyObject *module)
{
    static PyMethodDef methods[] = {{"items_type", core_items_type, METH_O, NULL}, {0}};
    return PyModule_AddFunctions(module, methods);
}
