/* SPDX-License-Identifier: BSD-3-Clause */
/* The calls for attributes. Keys are created in abi/keyvals.c, which can call their callbacks. */
#include "calls/api.h"

#include "base/check.h"
#include "datatype/datatype.h"
#include "runtime/attributes.h"
#include "runtime/comm.h"
#include "runtime/error_codes.h"
#include "runtime/message.h"
#include "runtime/world.h"
#include "window/win.h"

/* In MPICH's interface, Fortran's predefined keys are those of C plus 1. */
static bool is_key(int keyval, int predefined)
{
#ifdef PVM_MPICH
    if (keyval == predefined + 1)
        return true;
#endif
    return keyval == predefined;
}

/* Every communicator has the predefined attributes. Returns NULL for another key. */
static struct value *predefined_of_comm(int keyval)
{
    const struct {
        int keyval, number;
    } attributes[] = {{MPI_TAG_UB, MESSAGE_TAG_MAX},      {MPI_HOST, MPI_PROC_NULL},
                      {MPI_IO, MPI_ANY_SOURCE},           {MPI_WTIME_IS_GLOBAL, 0},
                      {MPI_APPNUM, world.appnum},         {MPI_LASTUSEDCODE, error_last_class()},
                      {MPI_UNIVERSE_SIZE, world.universe}};
    static struct value values[ARRAY_LEN(attributes)];
    for (size_t i = 0; i < ARRAY_LEN(attributes); i++) {
        if (is_key(keyval, attributes[i].keyval)) {
            values[i] = (struct value){.form = VALUE_INTEGER, .integer = attributes[i].number};
            return &values[i];
        }
    }
    return NULL;
}

static struct value *predefined_of_win(struct win *win, int keyval)
{
    static const int keyvals[ARRAY_LEN(win->predefined)] = {
        MPI_WIN_BASE, MPI_WIN_SIZE, MPI_WIN_DISP_UNIT, MPI_WIN_CREATE_FLAVOR, MPI_WIN_MODEL};
    for (size_t i = 0; i < ARRAY_LEN(keyvals); i++)
        if (is_key(keyval, keyvals[i]))
            return &win->predefined[i];
    return NULL;
}

static struct value *predefined(struct object *owner, int keyval)
{
    if (owner->kind == OBJECT_WIN)
        return predefined_of_win((struct win *)owner, keyval);
    return owner->kind == OBJECT_COMM ? predefined_of_comm(keyval) : NULL;
}

/* Stores the value in the |form| that the caller's language asks for. */
static int get(struct object *owner, struct attributes *list, int keyval, enum value_form form,
               void *result, int *flag)
{
    struct value *value = predefined(owner, keyval);
    const int error = value ? MPI_SUCCESS : attributes_get(owner, list, keyval, &value);
    *flag = value != NULL;
    if (!value)
        return error;
    if (form == VALUE_POINTER)
        *(void **)result = value_in_c(value);
    else if (form == VALUE_ADDRESS)
        *(MPI_Aint *)result = value_in_fortran(value);
    else
        *(int *)result = (int)value_in_fortran(value);
    return MPI_SUCCESS;
}

static int free_keyval(enum object_kind kind, int *keyval)
{
    const int error = keyval_free(kind, *keyval);
    if (!error)
        *keyval = MPI_KEYVAL_INVALID;
    return error;
}

int api_comm_free_keyval(int *keyval)
{
    return free_keyval(OBJECT_COMM, keyval);
}

int api_comm_set_attr(struct comm *comm, int keyval, void *value)
{
    return attributes_set(&comm->object, &comm->attributes, keyval,
                          (struct value){.form = VALUE_POINTER, .pointer = value});
}

int api_fortran_comm_set_attr(struct comm *comm, int keyval, MPI_Aint value)
{
    return attributes_set(&comm->object, &comm->attributes, keyval,
                          (struct value){.form = VALUE_ADDRESS, .address = value});
}

int api_fortran_attr_put(struct comm *comm, int keyval, int value)
{
    return attributes_set(&comm->object, &comm->attributes, keyval,
                          (struct value){.form = VALUE_INTEGER, .integer = value});
}

int api_comm_get_attr(struct comm *comm, int keyval, void *value, int *flag)
{
    return get(&comm->object, comm->attributes, keyval, VALUE_POINTER, value, flag);
}

int api_fortran_comm_get_attr(struct comm *comm, int keyval, MPI_Aint *value, int *flag)
{
    return get(&comm->object, comm->attributes, keyval, VALUE_ADDRESS, value, flag);
}

int api_fortran_attr_get(struct comm *comm, int keyval, int *value, int *flag)
{
    return get(&comm->object, comm->attributes, keyval, VALUE_INTEGER, value, flag);
}

int api_comm_delete_attr(struct comm *comm, int keyval)
{
    return attributes_remove(&comm->object, &comm->attributes, keyval);
}

int api_type_free_keyval(int *keyval)
{
    return free_keyval(OBJECT_DATATYPE, keyval);
}

int api_type_set_attr(struct datatype *type, int keyval, void *value)
{
    return attributes_set(&type->object, &type->attributes, keyval,
                          (struct value){.form = VALUE_POINTER, .pointer = value});
}

int api_fortran_type_set_attr(struct datatype *type, int keyval, MPI_Aint value)
{
    return attributes_set(&type->object, &type->attributes, keyval,
                          (struct value){.form = VALUE_ADDRESS, .address = value});
}

int api_type_get_attr(struct datatype *type, int keyval, void *value, int *flag)
{
    return get(&type->object, type->attributes, keyval, VALUE_POINTER, value, flag);
}

int api_fortran_type_get_attr(struct datatype *type, int keyval, MPI_Aint *value, int *flag)
{
    return get(&type->object, type->attributes, keyval, VALUE_ADDRESS, value, flag);
}

int api_type_delete_attr(struct datatype *type, int keyval)
{
    return attributes_remove(&type->object, &type->attributes, keyval);
}

int api_win_free_keyval(int *keyval)
{
    return free_keyval(OBJECT_WIN, keyval);
}

int api_win_set_attr(struct win *win, int keyval, void *value)
{
    return attributes_set(&win->object, &win->attributes, keyval,
                          (struct value){.form = VALUE_POINTER, .pointer = value});
}

int api_fortran_win_set_attr(struct win *win, int keyval, MPI_Aint value)
{
    return attributes_set(&win->object, &win->attributes, keyval,
                          (struct value){.form = VALUE_ADDRESS, .address = value});
}

int api_win_get_attr(struct win *win, int keyval, void *value, int *flag)
{
    return get(&win->object, win->attributes, keyval, VALUE_POINTER, value, flag);
}

int api_fortran_win_get_attr(struct win *win, int keyval, MPI_Aint *value, int *flag)
{
    return get(&win->object, win->attributes, keyval, VALUE_ADDRESS, value, flag);
}

int api_win_delete_attr(struct win *win, int keyval)
{
    return attributes_remove(&win->object, &win->attributes, keyval);
}
