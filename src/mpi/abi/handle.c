/* SPDX-License-Identifier: BSD-3-Clause */
/* Binds the predefined handles to their objects, and converts handles between C and Fortran. */
#include "abi/handle.h"

#include "abi/fortran.h"
#include "abi/predefined.h"
#include "runtime/launcher.h"
#include "runtime/library.h"

static _Noreturn void fail_without_memory(void)
{
    launcher_abort(MPI_ERR_NO_MEM, "there is not enough memory for another MPI handle");
}

#ifdef PVM_MPICH

/* The predefined handles of a kind differ in their lowest bits, except for the negative ones, which
 * are five datatypes. Other handles are two set bits, their kind, and their object's number. */
enum { NUMBER_BITS = 26, FIRST_NEGATIVE = OBJECT_FIRST_NUMBER - 8 };
static constexpr unsigned MADE = 3U << 30;

static int object_number_of(MPI_Fint handle)
{
    if ((unsigned)handle >= MADE)
        return (int)((unsigned)handle % (1U << NUMBER_BITS));
    return (int)((unsigned)handle % OBJECT_FIRST_NUMBER) + (handle < 0 ? FIRST_NEGATIVE : 0);
}

static MPI_Fint made_handle(enum object_kind kind, int number)
{
    if (number >= 1 << NUMBER_BITS)
        fail_without_memory();
    return (MPI_Fint)(MADE | (unsigned)kind << NUMBER_BITS | (unsigned)number);
}

#else

static int object_number_of(MPI_Fint handle)
{
    return handle;
}

static MPI_Fint made_handle(enum object_kind kind, int number)
{
    return number;
}

#endif

static MPI_Fint predefined_numbers[OBJECT_KINDS][OBJECT_FIRST_NUMBER];

/* The address of a predefined symbol is known only at run time, since an executable may hold a copy
 * of it. */
__attribute__((constructor)) static void bind_predefined(void)
{
    for (const struct predefined *entry = predefined_handles; entry->object; entry++) {
        struct object *object = entry->object;
        if (!object->handle)
            object->handle = entry->symbol ? entry->symbol : object;
        if (entry->number == -1)
            continue;
        predefined_numbers[object->kind][object_number_of(entry->number)] = entry->number;
        if (!object_set_number(object, object_number_of(entry->number)))
            fail_without_memory();
    }
}

static MPI_Fint handle_at(enum object_kind kind, int number)
{
    return number < OBJECT_FIRST_NUMBER ? predefined_numbers[kind][number]
                                        : made_handle(kind, number);
}

MPI_Fint handle_number(void *object, enum object_kind kind)
{
    if (!object)
        return predefined_nulls[kind];
    const int number = object_number(object);
    if (number < 0)
        fail_without_memory();
    return handle_at(kind, number);
}

void *handle_by_number(MPI_Fint number, enum object_kind kind)
{
    void *object = object_by_number(kind, object_number_of(number));
    return object && handle_at(kind, object_number_of(number)) == number ? object : NULL;
}

/* ---- between C and Fortran ---- */

/* An invalid handle stays invalid, as the standard demands. */
static MPI_Fint to_fortran(const void *handle, enum object_kind kind, const void *null)
{
    if (!handle && handle != null)
        return -1;
    library_lock();
    const MPI_Fint number = handle_number(handle_by_pointer(handle, kind), kind);
    library_unlock();
    return number;
}

static void *from_fortran(MPI_Fint number, enum object_kind kind, void *null)
{
    if (number == predefined_nulls[kind])
        return null;
    library_lock();
    void *handle = handle_as_pointer(handle_by_number(number, kind), NULL);
    library_unlock();
    return handle;
}

static inline MPI_Fint keep(MPI_Fint number, enum object_kind kind, MPI_Fint null)
{
    return number;
}

/* MPI 5 has second names for these. They cannot be refused, since they return no error. */
#define CONVERSIONS(name, type, kind)                                                              \
    MPI_Fint PMPI_##name##_c2f(type handle)                                                        \
    {                                                                                              \
        return _Generic(MPI_##kind##_NULL, int: keep, default: to_fortran)(handle, OBJECT_##kind,  \
                                                                           MPI_##kind##_NULL);     \
    }                                                                                              \
    type PMPI_##name##_f2c(MPI_Fint handle)                                                        \
    {                                                                                              \
        return _Generic(MPI_##kind##_NULL, int: keep, default: from_fortran)(                      \
            handle, OBJECT_##kind, MPI_##kind##_NULL);                                             \
    }                                                                                              \
    C_NAMES(PMPI_##name##_c2f, "MPI_" #name "_toint");                                             \
    C_NAMES(PMPI_##name##_f2c, "MPI_" #name "_fromint");                                           \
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
