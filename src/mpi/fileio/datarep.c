/* SPDX-License-Identifier: BSD-3-Clause */
/* Keeps the list of representations, and converts items to and from them. */
#include "fileio/datarep.h"

#include "base/mem.h"
#include "datatype/construct.h"
#include "datatype/elements.h"
#include "datatype/external.h"
#include "runtime/types.h"

#include <limits.h>
#include <string.h>
#include <strings.h>

static struct datarep native = {.name = "native"};
static struct datarep internal = {.name = "internal", .next = &native};
static struct datarep external32 = {.name = "external32", .next = &internal};
static struct datarep *datareps = &external32;

/* Programs in Fortran often write the predefined names in capitals. */
static const struct datarep *look_up(const char *name)
{
    const struct datarep *datarep = datareps;
    while (datarep && (datarep->measure ? strcmp : strcasecmp)(name, datarep->name) != 0)
        datarep = datarep->next;
    return datarep;
}

int datarep_register(const char *name, const struct datarep *model)
{
    if (name[0] == '\0' || strlen(name) >= sizeof(model->name))
        return FAIL(MPI_ERR_ARG, "the name must have 1 to %zu characters", sizeof(model->name) - 1);
    if (look_up(name))
        return FAIL(MPI_ERR_DUP_DATAREP, "the representation \"%s\" exists already", name);
    struct datarep *datarep = mem_alloc(sizeof(*datarep));
    if (!datarep)
        return FAIL_NO_MEMORY();
    *datarep = *model;
    memcpy(datarep->name, name, strlen(name) + 1);
    datarep->next = datareps;
    datareps = datarep;
    return MPI_SUCCESS;
}

int datarep_find(const char *name, const struct datarep **datarep)
{
    *datarep = look_up(name);
    if (!*datarep)
        return FAIL(MPI_ERR_UNSUPPORTED_DATAREP,
                    "the representation \"%s\" is unknown; use \"native\" or \"external32\"", name);
    return MPI_SUCCESS;
}

struct scaling {
    const struct datarep *datarep;
    int error;
};

static size_t stored_size(void *context, struct datatype *predefined)
{
    struct scaling *scaling = context;
    const struct datarep *datarep = scaling->datarep;
    if (datarep == &external32)
        return predefined->external_size;
    if (!object_is_predefined(&predefined->object)) {
        scaling->error = FAIL(MPI_ERR_CONVERSION,
                              "the representation \"%s\" needs a contiguous array", datarep->name);
        return 1;
    }
    MPI_Aint bytes = 0;
    if (datarep->measure(datarep, predefined, &bytes) == MPI_SUCCESS && bytes > 0)
        return (size_t)bytes;
    scaling->error = FAIL(MPI_ERR_CONVERSION, "the representation \"%s\" gives %s no extent",
                          datarep->name, predefined->name);
    return 1;
}

int datarep_scale(const struct datarep *datarep, struct datatype *type, struct datatype **scaled)
{
    if (datarep == &native || datarep == &internal) {
        object_hold(&type->object);
        *scaled = type;
        return MPI_SUCCESS;
    }
    struct scaling scaling = {datarep, MPI_SUCCESS};
    struct datatype *made;
    TRY(derive_error(construct_scaled(type, stored_size, &scaling, &made)));
    if (scaling.error)
        datatype_release(made);
    else
        *scaled = made;
    return scaling.error;
}

int datarep_measure(const struct datarep *datarep, struct datatype *type, size_t *bytes)
{
    *bytes = datarep == &external32 ? type->external_size : type->size;
    if (!datarep->measure)
        return MPI_SUCCESS;
    struct datatype *scaled;
    TRY(datarep_scale(datarep, type, &scaled));
    *bytes = scaled->size;
    datatype_release(scaled);
    return MPI_SUCCESS;
}

bool datarep_converts(const struct datarep *datarep, const struct file_io *io)
{
    return datarep == &external32 ||
           (io->writes ? datarep->write_function : datarep->read_function);
}

/* Counts the predefined items that lie wholly within |left| bytes of the file. */
struct tally {
    struct scaling scaling;
    size_t left, items, native_bytes;
};

static bool count_row(void *context, struct datatype *predefined, ptrdiff_t at, size_t count)
{
    struct tally *tally = context;
    const size_t each = stored_size(&tally->scaling, predefined);
    const size_t taken = count < tally->left / each ? count : tally->left / each;
    tally->left -= taken * each;
    tally->items += taken;
    tally->native_bytes += taken * predefined->size;
    return taken == count;
}

static int convert_by_program(const struct datarep *datarep, const struct file_io *io, void *stored,
                              size_t bytes, size_t *converted)
{
    struct tally tally = {.scaling = {datarep, MPI_SUCCESS}, .left = bytes};
    elements_walk(io->type, io->count, count_row, &tally);
    if (tally.scaling.error)
        return tally.scaling.error;
    if (tally.items > INT_MAX)
        return FAIL(MPI_ERR_COUNT, "the representation \"%s\" converts at most %d elements at once",
                    datarep->name, INT_MAX);
    void (*function)(void) = io->writes ? datarep->write_function : datarep->read_function;
    if (datarep->convert(datarep, function, (void *)io->items, io->type, (int)tally.items,
                         stored) != MPI_SUCCESS)
        return FAIL(MPI_ERR_CONVERSION, "the conversion for \"%s\" has failed", datarep->name);
    *converted = tally.native_bytes;
    return MPI_SUCCESS;
}

int datarep_convert(const struct datarep *datarep, const struct file_io *io, void *stored,
                    size_t bytes, size_t *converted)
{
    struct datatype *type = io->type;
    if (datarep != &external32)
        return convert_by_program(datarep, io, stored, bytes, converted);
    if (!io->writes)
        return external_error(external_unpack(type, (void *)io->items, stored, bytes, converted));
    *converted = io->count * type->size;
    return external_error(external_pack(type, io->items, io->count, stored));
}
