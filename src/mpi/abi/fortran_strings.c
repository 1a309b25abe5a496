/* SPDX-License-Identifier: BSD-3-Clause */
/* Fortran stores an array by columns, so the strings of a row are a column's length apart. */
#include "abi/fortran_strings.h"

#include "abi/fortran.h"
#include "base/mem.h"
#include "runtime/world.h"

#include <stdlib.h>
#include <string.h>

static size_t trimmed_length(const char *string, int length)
{
    while (length > 0 && string[length - 1] == ' ')
        length--;
    return (size_t)length;
}

static char **read_spaced(const char *first, int length, size_t stride, int count, enum trim trim)
{
    char **strings = (char **)world_calloc((size_t)MAX_OF(count, 0) + 1, sizeof(*strings));
    for (int i = 0; i < count; i++) {
        const char *string = first + (size_t)i * stride;
        if (trim == TRIM_END)
            strings[i] = strndup(string, trimmed_length(string, length));
        else
            fortran_read_string(string, length, &strings[i]);
        if (!strings[i])
            world_fail_for_memory();
    }
    return strings;
}

static char **read_row(const char *first, int length, size_t stride, enum trim trim)
{
    int count = 0;
    while (trimmed_length(first + (size_t)count * stride, length) > 0)
        count++;
    return read_spaced(first, length, stride, count, trim);
}

char **fortran_read_strings(const char *strings, int length, int count)
{
    return read_spaced(strings, length, (size_t)length, count, TRIM_BOTH);
}

char **fortran_read_argv(const char *strings, int length, enum trim trim)
{
    return fortran_lacks_arguments(strings) ? nullptr
                                            : read_row(strings, length, (size_t)length, trim);
}

char ***fortran_read_arguments(const char *strings, int length, int count, enum trim trim)
{
    if (fortran_lacks_arguments(strings) || count < 1)
        return nullptr;
    char ***rows = (char ***)world_calloc((size_t)count + 1, sizeof(*rows));
    for (int i = 0; i < count; i++)
        rows[i] = read_row(strings + (size_t)i * (size_t)length, length,
                           (size_t)count * (size_t)length, trim);
    return rows;
}

void fortran_free_strings(char **strings)
{
    for (char **string = strings; string && *string; string++)
        free(*string);
    mem_free((void *)strings);
}

void fortran_free_arguments(char ***arguments)
{
    for (char ***row = arguments; row && *row; row++)
        fortran_free_strings(*row);
    mem_free((void *)arguments);
}
