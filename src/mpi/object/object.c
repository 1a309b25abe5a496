/* SPDX-License-Identifier: BSD-3-Clause */
/* The tables that number objects for their handles, one for each kind. */
#include "object/object.h"

#include "base/mem.h"

#include <stdckdint.h>

struct slot {
    struct object *object;
    int next_free; /* 0 ends the list */
};

static struct numbers {
    struct slot *slots;
    int capacity, first_free;
} numbers[OBJECT_KINDS];

static bool grow(struct numbers *table)
{
    int capacity = OBJECT_FIRST_NUMBER;
    if (table->capacity > 0 && ckd_mul(&capacity, table->capacity, 2))
        return false;
    struct slot *slots = mem_realloc(table->slots, (size_t)capacity * sizeof(*slots));
    if (!slots)
        return false;
    for (int number = capacity - 1; number >= table->capacity; number--) {
        slots[number] = (struct slot){.next_free = table->first_free};
        if (number >= OBJECT_FIRST_NUMBER)
            table->first_free = number;
    }
    table->slots = slots;
    table->capacity = capacity;
    return true;
}

bool object_set_number(struct object *object, int number)
{
    struct numbers *table = &numbers[object->kind];
    if (!table->slots && !grow(table))
        return false;
    table->slots[number].object = object;
    object->number = number;
    return true;
}

int object_number(struct object *object)
{
    if (object->number >= 0)
        return object->number;
    struct numbers *table = &numbers[object->kind];
    while (table->first_free == 0) {
        if (!grow(table))
            return -1;
    }
    object->number = table->first_free;
    table->first_free = table->slots[object->number].next_free;
    table->slots[object->number].object = object;
    return object->number;
}

void *object_by_number(enum object_kind kind, int number)
{
    const struct numbers *table = &numbers[kind];
    return number >= 0 && number < table->capacity ? table->slots[number].object : NULL;
}

void object_drop_number(struct object *object)
{
    struct numbers *table = &numbers[object->kind];
    table->slots[object->number] = (struct slot){.next_free = table->first_free};
    table->first_free = object->number;
    object->number = -1;
}
