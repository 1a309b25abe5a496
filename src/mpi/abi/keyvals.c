/* SPDX-License-Identifier: BSD-3-Clause */
/* Creates the keys of attributes, and calls their callbacks in C and Fortran. */
#include "abi/fortran.h"
#include "calls/api.h"
#include "runtime/attributes.h"

typedef void procedure(void);

static int copy_in_c(const struct keyval *key, struct object *owner, struct value *value,
                     bool *keep)
{
    void *state = key->state.pointer;
    void *in = value_in_c(value), *out = NULL;
    int flag = false, error;
    if (owner->kind == OBJECT_COMM)
        error = ((MPI_Comm_copy_attr_function *)key->copy_function)(
            HANDLE_OF(owner, COMM), key->number, state, in, &out, &flag);
    else
        error = ((MPI_Type_copy_attr_function *)key->copy_function)(
            HANDLE_OF(owner, DATATYPE), key->number, state, in, &out, &flag);
    *keep = flag;
    /* A value that the callback merely passes on keeps the form in which it was set. */
    if (out != in)
        *value = (struct value){.form = VALUE_POINTER, .pointer = out};
    return error;
}

static int drop_in_c(const struct keyval *key, struct object *owner, struct value *value)
{
    void *state = key->state.pointer;
    if (owner->kind == OBJECT_COMM)
        return ((MPI_Comm_delete_attr_function *)key->delete_function)(
            HANDLE_OF(owner, COMM), key->number, value_in_c(value), state);
    if (owner->kind == OBJECT_WIN)
        return ((MPI_Win_delete_attr_function *)key->delete_function)(
            HANDLE_OF(owner, WIN), key->number, value_in_c(value), state);
    return ((MPI_Type_delete_attr_function *)key->delete_function)(
        HANDLE_OF(owner, DATATYPE), key->number, value_in_c(value), state);
}

/* Fortran's callbacks get the state and the values as INTEGER if MPI_KEYVAL_CREATE made the key,
 * and else as addresses. The form of the state tells which. */
typedef void fortran_copy(MPI_Fint *owner, MPI_Fint *keyval, void *state, void *in, void *out,
                          MPI_Fint *flag, MPI_Fint *ierror);
typedef void fortran_delete(MPI_Fint *owner, MPI_Fint *keyval, void *value, void *state,
                            MPI_Fint *ierror);

static struct value convert(const struct value *value, enum value_form form)
{
    if (form == VALUE_INTEGER)
        return (struct value){.form = form, .integer = (int)value_in_fortran(value)};
    return (struct value){.form = form, .address = value_in_fortran(value)};
}

static int copy_in_fortran(const struct keyval *key, struct object *owner, struct value *value,
                           bool *keep)
{
    MPI_Fint handle = handle_number(owner, owner->kind), number = key->number;
    MPI_Fint flag = false, error = MPI_SUCCESS;
    struct value state = key->state, in = convert(value, state.form), out = in;
    ((fortran_copy *)key->copy_function)(&handle, &number, value_in_c(&state), value_in_c(&in),
                                         value_in_c(&out), &flag, &error);
    *keep = flag;
    if (value_in_fortran(&out) != value_in_fortran(value))
        *value = out;
    return error;
}

static int drop_in_fortran(const struct keyval *key, struct object *owner, struct value *value)
{
    MPI_Fint handle = handle_number(owner, owner->kind), number = key->number, error = MPI_SUCCESS;
    struct value state = key->state, in = convert(value, state.form);
    ((fortran_delete *)key->delete_function)(&handle, &number, value_in_c(&in), value_in_c(&state),
                                             &error);
    return error;
}

static int create(enum object_kind kind, procedure *copy, procedure *drop, int *keyval,
                  struct value state)
{
    const bool is_c = state.form == VALUE_POINTER;
    const struct keyval key = {.kind = kind,
                               .copy = is_c ? copy_in_c : copy_in_fortran,
                               .drop = is_c ? drop_in_c : drop_in_fortran,
                               .copy_function = copy,
                               .delete_function = drop,
                               .state = state};
    return keyval_create(&key, keyval);
}

int api_comm_create_keyval(MPI_Comm_copy_attr_function *copy, MPI_Comm_delete_attr_function *drop,
                           int *keyval, void *state)
{
    return create(OBJECT_COMM, (procedure *)copy, (procedure *)drop, keyval,
                  (struct value){.form = VALUE_POINTER, .pointer = state});
}

int api_type_create_keyval(MPI_Type_copy_attr_function *copy, MPI_Type_delete_attr_function *drop,
                           int *keyval, void *state)
{
    return create(OBJECT_DATATYPE, (procedure *)copy, (procedure *)drop, keyval,
                  (struct value){.form = VALUE_POINTER, .pointer = state});
}

/* No call duplicates a window, so |copy| never runs. */
int api_win_create_keyval(MPI_Win_copy_attr_function *copy, MPI_Win_delete_attr_function *drop,
                          int *keyval, void *state)
{
    return create(OBJECT_WIN, (procedure *)copy, (procedure *)drop, keyval,
                  (struct value){.form = VALUE_POINTER, .pointer = state});
}

int api_fortran_comm_create_keyval(procedure *copy, procedure *drop, int *keyval, MPI_Aint state)
{
    return create(OBJECT_COMM, copy, drop, keyval,
                  (struct value){.form = VALUE_ADDRESS, .address = state});
}

int api_fortran_type_create_keyval(procedure *copy, procedure *drop, int *keyval, MPI_Aint state)
{
    return create(OBJECT_DATATYPE, copy, drop, keyval,
                  (struct value){.form = VALUE_ADDRESS, .address = state});
}

int api_fortran_win_create_keyval(procedure *copy, procedure *drop, int *keyval, MPI_Aint state)
{
    return create(OBJECT_WIN, copy, drop, keyval,
                  (struct value){.form = VALUE_ADDRESS, .address = state});
}

int api_fortran_keyval_create(procedure *copy, procedure *drop, int *keyval, int state)
{
    return create(OBJECT_COMM, copy, drop, keyval,
                  (struct value){.form = VALUE_INTEGER, .integer = state});
}

/* Fortran's predefined callbacks. */

static void null_copy(MPI_Fint *owner, MPI_Fint *keyval, void *state, void *in, void *out,
                      MPI_Fint *flag, MPI_Fint *ierror)
{
    *flag = false;
    *ierror = MPI_SUCCESS;
}
FORTRAN_SPELLINGS(null_copy, "mpi_null_copy_fn", "MPI_NULL_COPY_FN");
FORTRAN_SPELLINGS(null_copy, "mpi_comm_null_copy_fn", "MPI_COMM_NULL_COPY_FN");
FORTRAN_SPELLINGS(null_copy, "mpi_type_null_copy_fn", "MPI_TYPE_NULL_COPY_FN");
FORTRAN_SPELLINGS(null_copy, "mpi_win_null_copy_fn", "MPI_WIN_NULL_COPY_FN");
F08_CALLBACK(null_copy, comm_null_copy_fn);
F08_CALLBACK(null_copy, type_null_copy_fn);
F08_CALLBACK(null_copy, win_null_copy_fn);

static void null_delete(MPI_Fint *owner, MPI_Fint *keyval, void *value, void *state,
                        MPI_Fint *ierror)
{
    *ierror = MPI_SUCCESS;
}
FORTRAN_SPELLINGS(null_delete, "mpi_null_delete_fn", "MPI_NULL_DELETE_FN");
FORTRAN_SPELLINGS(null_delete, "mpi_comm_null_delete_fn", "MPI_COMM_NULL_DELETE_FN");
FORTRAN_SPELLINGS(null_delete, "mpi_type_null_delete_fn", "MPI_TYPE_NULL_DELETE_FN");
FORTRAN_SPELLINGS(null_delete, "mpi_win_null_delete_fn", "MPI_WIN_NULL_DELETE_FN");
F08_CALLBACK(null_delete, comm_null_delete_fn);
F08_CALLBACK(null_delete, type_null_delete_fn);
F08_CALLBACK(null_delete, win_null_delete_fn);

static void dup_integer(MPI_Fint *owner, MPI_Fint *keyval, void *state, void *in, void *out,
                        MPI_Fint *flag, MPI_Fint *ierror)
{
    *(MPI_Fint *)out = *(MPI_Fint *)in;
    *flag = true;
    *ierror = MPI_SUCCESS;
}
FORTRAN_SPELLINGS(dup_integer, "mpi_dup_fn", "MPI_DUP_FN");

static void dup_address(MPI_Fint *owner, MPI_Fint *keyval, void *state, void *in, void *out,
                        MPI_Fint *flag, MPI_Fint *ierror)
{
    *(MPI_Aint *)out = *(MPI_Aint *)in;
    *flag = true;
    *ierror = MPI_SUCCESS;
}
FORTRAN_SPELLINGS(dup_address, "mpi_comm_dup_fn", "MPI_COMM_DUP_FN");
FORTRAN_SPELLINGS(dup_address, "mpi_type_dup_fn", "MPI_TYPE_DUP_FN");
FORTRAN_SPELLINGS(dup_address, "mpi_win_dup_fn", "MPI_WIN_DUP_FN");
F08_CALLBACK(dup_address, comm_dup_fn);
F08_CALLBACK(dup_address, type_dup_fn);
F08_CALLBACK(dup_address, win_dup_fn);
