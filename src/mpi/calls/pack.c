/* SPDX-License-Identifier: BSD-3-Clause */
/* Packing by the program. Packed data is the plain stream, without a header. */
#include "calls/api.h"

#include "calls/arguments.h"
#include "datatype/external.h"
#include "datatype/strips.h"
#include "runtime/types.h"

#include <stdckdint.h>
#include <string.h>

static int measure(MPI_Count count, size_t item_bytes, MPI_Aint *bytes)
{
    if (count < 0)
        return FAIL(MPI_ERR_COUNT, "the count is %lld, and must not be negative", count);
    if (ckd_mul(bytes, count, item_bytes))
        return FAIL(MPI_ERR_COUNT, "the size of %lld items does not fit in an MPI_Aint", count);
    return MPI_SUCCESS;
}

/* Checks that the packed |buffer| has room for |bytes| at |position|. */
static int check_room(const void *buffer, MPI_Aint size, MPI_Aint position, MPI_Aint bytes)
{
    if (size < 0 || position < 0)
        return FAIL(MPI_ERR_ARG, "the size %td or the position %td is negative", size, position);
    if (bytes > 0 && bytes > size - position)
        return FAIL(MPI_ERR_TRUNCATE,
                    "the items take %td bytes from position %td, but the buffer has only %td",
                    bytes, position, size);
    if (bytes > 0 && !buffer)
        return FAIL(MPI_ERR_ARG, "the packed buffer is NULL");
    return MPI_SUCCESS;
}

static int check_datarep(const char *datarep)
{
    if (strcmp(datarep, "external32") != 0)
        return FAIL(MPI_ERR_UNSUPPORTED_DATAREP, "the representation is \"%s\", not \"external32\"",
                    datarep);
    return MPI_SUCCESS;
}

int api_pack(const void *inbuf, MPI_Count incount, struct datatype *datatype, void *outbuf,
             MPI_Count outsize, MPI_Count *position, struct comm *comm)
{
    MPI_Aint bytes;
    TRY(check_items(inbuf, incount, datatype));
    TRY(measure(incount, datatype->size, &bytes));
    TRY(check_room(outbuf, outsize, *position, bytes));
    datatype_pack(datatype, inbuf, 0, address_at(outbuf, *position), (size_t)bytes);
    *position += bytes;
    return MPI_SUCCESS;
}

int api_unpack(const void *inbuf, MPI_Count insize, MPI_Count *position, void *outbuf,
               MPI_Count outcount, struct datatype *datatype, struct comm *comm)
{
    MPI_Aint bytes;
    TRY(check_items(outbuf, outcount, datatype));
    TRY(measure(outcount, datatype->size, &bytes));
    TRY(check_room(inbuf, insize, *position, bytes));
    datatype_unpack(datatype, outbuf, 0, address_at(inbuf, *position), (size_t)bytes);
    *position += bytes;
    return MPI_SUCCESS;
}

int api_pack_size(MPI_Count incount, struct datatype *datatype, struct comm *comm, MPI_Count *size)
{
    MPI_Aint bytes;
    TRY(measure(incount, datatype->size, &bytes));
    *size = bytes;
    return MPI_SUCCESS;
}

int api_pack_external_size(const char *datarep, MPI_Count incount, struct datatype *datatype,
                           MPI_Aint *size)
{
    TRY(check_datarep(datarep));
    return measure(incount, datatype->external_size, size);
}

int api_pack_external(const char *datarep, const void *inbuf, MPI_Count incount,
                      struct datatype *datatype, void *outbuf, MPI_Aint outsize, MPI_Aint *position)
{
    MPI_Aint bytes;
    TRY(check_items(inbuf, incount, datatype));
    TRY(api_pack_external_size(datarep, incount, datatype, &bytes));
    TRY(check_room(outbuf, outsize, *position, bytes));
    TRY(external_error(
        external_pack(datatype, inbuf, (size_t)incount, address_at(outbuf, *position))));
    *position += bytes;
    return MPI_SUCCESS;
}

int api_unpack_external(const char *datarep, const void *inbuf, MPI_Aint insize, MPI_Aint *position,
                        void *outbuf, MPI_Count outcount, struct datatype *datatype)
{
    MPI_Aint bytes;
    TRY(check_items(outbuf, outcount, datatype));
    TRY(api_pack_external_size(datarep, outcount, datatype, &bytes));
    TRY(check_room(inbuf, insize, *position, bytes));
    size_t converted;
    TRY(external_error(external_unpack(datatype, outbuf, address_at(inbuf, *position),
                                       (size_t)bytes, &converted)));
    *position += bytes;
    return MPI_SUCCESS;
}
