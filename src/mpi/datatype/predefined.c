/* SPDX-License-Identifier: BSD-3-Clause */
/* The predefined datatypes, which are complete before the program starts. */
#include "datatype/datatype.h"

#include <stdint.h>

/* Stands for numbers of 16 bytes, which not every C compiler has. */
struct sixteen {
    _Alignas(16) char bytes[16];
};

#define BASIC(label, family, type, numbers, external) enum { EXTERNAL_##label = (external) };
#define PAIR(label, first, first_type, second, second_type)                                        \
    struct pair_##label {                                                                          \
        first_type value;                                                                          \
        second_type index;                                                                         \
    };
#define MARKER(label)
#include "datatype/predefined.def"
#undef BASIC
#undef PAIR
#undef MARKER

#define OBJECT_AT(index) OBJECT_STATIC(datatype_predefined[index], OBJECT_DATATYPE)

#define BASIC(label, its_family, type, its_numbers, external)                                      \
    [DATATYPE_##label] = {                                                                         \
        .object = OBJECT_AT(DATATYPE_##label),                                                     \
        .name = {"MPI_" #label},                                                                   \
        .is_committed = true,                                                                      \
        .size = sizeof(type[its_numbers]),                                                         \
        .extent = sizeof(type[its_numbers]),                                                       \
        .true_extent = sizeof(type[its_numbers]),                                                  \
        .is_dense = true,                                                                          \
        .strips = (struct strip[]){{.bytes = sizeof(type[its_numbers]), .count = 1}},              \
        .strip_count = 1,                                                                          \
        .family = FAMILY_##its_family,                                                             \
        .numbers = (its_numbers),                                                                  \
        .alike = &datatype_predefined[DATATYPE_##label],                                           \
        .elements = 1,                                                                             \
        .external_size = (external),                                                               \
        .alignment = _Alignof(type),                                                               \
    },

#define INDEX_AT(label) offsetof(struct pair_##label, index)
/* Most pairs have no gap before the index. They are one run, and their second strip is unused. */
#define IS_ONE_RUN(label, first_type) (INDEX_AT(label) == sizeof(first_type))
#define FIRST_RUN(label, first_type, second_type)                                                  \
    (sizeof(first_type) + (IS_ONE_RUN(label, first_type) ? sizeof(second_type) : 0))
#define PAIR(label, first, first_type, second, second_type)                                        \
    [DATATYPE_##label] = {                                                                         \
        .object = OBJECT_AT(DATATYPE_##label),                                                     \
        .name = {"MPI_" #label},                                                                   \
        .is_committed = true,                                                                      \
        .size = sizeof(first_type) + sizeof(second_type),                                          \
        .extent = sizeof(struct pair_##label),                                                     \
        .true_extent = INDEX_AT(label) + sizeof(second_type),                                      \
        .is_dense = sizeof(struct pair_##label) == sizeof(first_type) + sizeof(second_type),       \
        .blocks = (struct block[]){{0, 1, &datatype_predefined[DATATYPE_##first], 0},              \
                                   {INDEX_AT(label), 1, &datatype_predefined[DATATYPE_##second],   \
                                    sizeof(first_type)}},                                          \
        .block_count = 2,                                                                          \
        .repeats = 1,                                                                              \
        .strips = (struct strip[]){{0, FIRST_RUN(label, first_type, second_type), 1, 0, 0},        \
                                   {INDEX_AT(label), sizeof(second_type), 1, 0,                    \
                                    sizeof(first_type)}},                                          \
        .strip_count = IS_ONE_RUN(label, first_type) ? 1 : 2,                                      \
        .alike = &datatype_predefined[DATATYPE_##label],                                           \
        .elements = 2,                                                                             \
        .external_size = EXTERNAL_##first + EXTERNAL_##second,                                     \
        .alignment = _Alignof(struct pair_##label),                                                \
    },

#define MARKER(label)                                                                              \
    [DATATYPE_##label] = {                                                                         \
        .object = OBJECT_AT(DATATYPE_##label),                                                     \
        .name = {"MPI_" #label},                                                                   \
        .is_committed = true,                                                                      \
        .is_dense = true,                                                                          \
        .alignment = 1,                                                                            \
        .has_lb = DATATYPE_##label == DATATYPE_LB,                                                 \
        .has_ub = DATATYPE_##label == DATATYPE_UB,                                                 \
    },

struct datatype datatype_predefined[DATATYPES_PREDEFINED] = {
#include "datatype/predefined.def"
};
