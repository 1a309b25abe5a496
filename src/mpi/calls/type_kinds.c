/* SPDX-License-Identifier: BSD-3-Clause */
/* The datatypes for Fortran's kinds of numbers (MPI 3.1, section 17.1.9). */
#include "calls/api.h"

#include "base/mem.h"
#include "datatype/construct.h"
#include "runtime/types.h"

#include <float.h>
#include <string.h>

/* In the order in which SELECTED_INT_KIND() and SELECTED_REAL_KIND() try them. */
static const struct {
    int range;
    enum datatype_index type;
} integers[] = {{2, DATATYPE_INTEGER1},
                {4, DATATYPE_INTEGER2},
                {9, DATATYPE_INTEGER4},
                {18, DATATYPE_INTEGER8},
                {38, DATATYPE_INTEGER16}};

static const struct {
    int precision, range;
    enum datatype_index real, complex;
} reals[] = {{6, 37, DATATYPE_REAL4, DATATYPE_COMPLEX8},
             {15, 307, DATATYPE_REAL8, DATATYPE_COMPLEX16},
             {LDBL_DIG, -LDBL_MIN_10_EXP, DATATYPE_LONG_DOUBLE, DATATYPE_LONG_DOUBLE_COMPLEX},
             {33, 4931, DATATYPE_REAL16, DATATYPE_COMPLEX32}};

/* The program cannot free these datatypes, so each is made only once. */
static struct kind {
    struct kind *next;
    struct datatype *type;
} *kinds;

static int find_kind(enum combiner combiner, ptrdiff_t arguments[], int count,
                     enum datatype_index index, struct datatype **newtype)
{
    for (const struct kind *kind = kinds; kind; kind = kind->next) {
        const struct contents *known = kind->type->contents;
        if (known->combiner == combiner &&
            memcmp(known->integers, arguments, (size_t)count * sizeof(*arguments)) == 0) {
            *newtype = kind->type;
            return MPI_SUCCESS;
        }
    }
    struct datatype *equivalent = &datatype_predefined[index];
    const struct contents contents = {.combiner = combiner,
                                      .integer_count = count,
                                      .type_count = 1,
                                      .integers = arguments,
                                      .types = &equivalent};
    struct kind *kind = mem_alloc(sizeof(*kind));
    if (!kind || construct(&contents, &kind->type) != DERIVE_DONE) {
        mem_free(kind);
        return FAIL_NO_MEMORY();
    }
    kind->next = kinds;
    kinds = kind;
    *newtype = kind->type;
    return MPI_SUCCESS;
}

int api_type_create_f90_integer(int r, struct datatype **newtype)
{
    for (size_t i = 0; i < sizeof(integers) / sizeof(*integers); i++)
        if (r <= integers[i].range)
            return find_kind(COMBINER_F90_INTEGER, (ptrdiff_t[]){r}, 1, integers[i].type, newtype);
    return FAIL(MPI_ERR_ARG, "no kind of integer has %d digits", r);
}

static int find_real(enum combiner combiner, int p, int r, struct datatype **newtype)
{
    if (p == MPI_UNDEFINED && r == MPI_UNDEFINED)
        return FAIL(MPI_ERR_ARG, "both the precision and the range are MPI_UNDEFINED");
    for (size_t i = 0; i < sizeof(reals) / sizeof(*reals); i++)
        if (p <= reals[i].precision && r <= reals[i].range)
            return find_kind(combiner, (ptrdiff_t[]){p, r}, 2,
                             combiner == COMBINER_F90_REAL ? reals[i].real : reals[i].complex,
                             newtype);
    return FAIL(MPI_ERR_ARG, "no kind of real has the precision %d and the range %d", p, r);
}

int api_type_create_f90_real(int p, int r, struct datatype **newtype)
{
    return find_real(COMBINER_F90_REAL, p, r, newtype);
}

int api_type_create_f90_complex(int p, int r, struct datatype **newtype)
{
    return find_real(COMBINER_F90_COMPLEX, p, r, newtype);
}

int api_type_match_size(int typeclass, int size, struct datatype **datatype)
{
    static const struct {
        int typeclass;
        enum datatype_index type;
    } sized[] = {
        {MPI_TYPECLASS_INTEGER, DATATYPE_INTEGER1},  {MPI_TYPECLASS_INTEGER, DATATYPE_INTEGER2},
        {MPI_TYPECLASS_INTEGER, DATATYPE_INTEGER4},  {MPI_TYPECLASS_INTEGER, DATATYPE_INTEGER8},
        {MPI_TYPECLASS_INTEGER, DATATYPE_INTEGER16}, {MPI_TYPECLASS_REAL, DATATYPE_REAL4},
        {MPI_TYPECLASS_REAL, DATATYPE_REAL8},        {MPI_TYPECLASS_REAL, DATATYPE_REAL16},
        {MPI_TYPECLASS_COMPLEX, DATATYPE_COMPLEX8},  {MPI_TYPECLASS_COMPLEX, DATATYPE_COMPLEX16},
        {MPI_TYPECLASS_COMPLEX, DATATYPE_COMPLEX32}, {MPI_TYPECLASS_REAL, DATATYPE_REAL2},
        {MPI_TYPECLASS_COMPLEX, DATATYPE_COMPLEX4},
#ifdef MPI_TYPECLASS_LOGICAL
        {MPI_TYPECLASS_LOGICAL, DATATYPE_LOGICAL1},  {MPI_TYPECLASS_LOGICAL, DATATYPE_LOGICAL2},
        {MPI_TYPECLASS_LOGICAL, DATATYPE_LOGICAL4},  {MPI_TYPECLASS_LOGICAL, DATATYPE_LOGICAL8},
        {MPI_TYPECLASS_LOGICAL, DATATYPE_LOGICAL16},
#endif
    };
    for (size_t i = 0; i < sizeof(sized) / sizeof(*sized); i++) {
        struct datatype *type = &datatype_predefined[sized[i].type];
        if (sized[i].typeclass == typeclass && type->size == (size_t)size) {
            *datatype = type;
            return MPI_SUCCESS;
        }
    }
    return FAIL(MPI_ERR_ARG, "the class %d has no datatype of %d bytes", typeclass, size);
}
