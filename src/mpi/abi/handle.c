/* SPDX-License-Identifier: BSD-3-Clause */
/* Binds the predefined handles to their objects, and converts handles between C and Fortran. */
#include "abi/handle.h"

#include "abi/predefined.h"
#include "runtime/launcher.h"
#include "runtime/library.h"

enum { FORTRAN_COMM_NULL = 2 }; /* the other null handles are 0 */

static _Noreturn void fail_without_memory(void)
{
    launcher_abort(MPI_ERR_NO_MEM, "there is not enough memory for another MPI handle");
}

/* The address of a predefined handle is known only at run time, since an executable may hold a copy
 * of the symbol. */
__attribute__((constructor)) static void bind_predefined(void)
{
    for (const struct predefined *entry = predefined_handles; entry->handle; entry++) {
        struct object *object = handle_object(entry->handle);
        if (!object->handle)
            object->handle = entry->handle;
        if (entry->number >= 0 && !object_set_number(object, entry->number))
            fail_without_memory();
    }
}

MPI_Fint handle_number(void *object, enum object_kind kind)
{
    if (!object)
        return kind == OBJECT_COMM ? FORTRAN_COMM_NULL : 0;
    int number = object_number(object);
    if (number < 0)
        fail_without_memory();
    return number;
}

static MPI_Fint to_fortran(const void *handle, enum object_kind kind)
{
    if (!handle)
        return -1;
    library_lock();
    MPI_Fint number = handle_number(handle_object(handle), kind);
    library_unlock();
    return number;
}

/* An invalid number becomes an invalid handle, as the standard demands. */
static void *from_fortran(MPI_Fint number, enum object_kind kind, void *null)
{
    if (number == handle_number(NULL, kind))
        return null;
    library_lock();
    void *handle = handle_of(object_by_number(kind, number), NULL);
    library_unlock();
    return handle;
}

#define CONVERSIONS(name, type, kind)                                                              \
    MPI_Fint PMPI_##name##_c2f(type handle)                                                        \
    {                                                                                              \
        return to_fortran(handle, OBJECT_##kind);                                                  \
    }                                                                                              \
    type PMPI_##name##_f2c(MPI_Fint handle)                                                        \
    {                                                                                              \
        return from_fortran(handle, OBJECT_##kind, MPI_##kind##_NULL);                             \
    }                                                                                              \
    PROFILED(name##_c2f);                                                                          \
    PROFILED(name##_f2c)

CONVERSIONS(Comm, MPI_Comm, COMM);
CONVERSIONS(Errhandler, MPI_Errhandler, ERRHANDLER);
CONVERSIONS(File, MPI_File, FILE);
CONVERSIONS(Group, MPI_Group, GROUP);
CONVERSIONS(Info, MPI_Info, INFO);
CONVERSIONS(Message, MPI_Message, MESSAGE);
CONVERSIONS(Op, MPI_Op, OP);
CONVERSIONS(Request, MPI_Request, REQUEST);
CONVERSIONS(Type, MPI_Datatype, DATATYPE);
CONVERSIONS(Win, MPI_Win, WIN);
