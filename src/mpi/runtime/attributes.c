/* SPDX-License-Identifier: BSD-3-Clause */
/* The table of keys, and the lists of attributes. */
#include "runtime/attributes.h"

#include "runtime/error.h"

#include <stdlib.h>

/* Open MPI's predefined keys are below this number, and MPICH's are far above it. */
enum { FIRST_KEYVAL = 12 };

/* The newest attribute is first. A callback may change the list, so none runs during a walk. */
struct attributes {
    struct attributes *next;
    struct keyval *key;
    struct value value;
    bool is_leaving; /* its delete callback is running */
};

static struct {
    struct keyval **slots;
    int capacity;
    int first_free; /* no lower slot is free */
} keys;

void *value_in_c(struct value *value)
{
    if (value->form == VALUE_POINTER)
        return value->pointer;
    return value->form == VALUE_ADDRESS ? (void *)&value->address : (void *)&value->integer;
}

MPI_Aint value_in_fortran(const struct value *value)
{
    if (value->form == VALUE_POINTER)
        return (MPI_Aint)value->pointer;
    return value->form == VALUE_ADDRESS ? value->address : value->integer;
}

static bool find_free_slot(void)
{
    while (keys.first_free < keys.capacity && keys.slots[keys.first_free])
        keys.first_free++;
    if (keys.first_free < keys.capacity)
        return true;
    const int capacity = 2 * keys.capacity + 16;
    struct keyval **slots = realloc(keys.slots, (size_t)capacity * sizeof(struct keyval *));
    if (!slots)
        return false;
    keys.slots = slots;
    while (keys.capacity < capacity)
        slots[keys.capacity++] = NULL;
    return true;
}

int keyval_create(const struct keyval *model, int *number)
{
    struct keyval *key = find_free_slot() ? malloc(sizeof(*key)) : NULL;
    if (!key)
        return FAIL_NO_MEMORY();
    *key = *model;
    key->references = 1;
    *number = key->number = FIRST_KEYVAL + keys.first_free;
    keys.slots[keys.first_free] = key;
    return MPI_SUCCESS;
}

static void keyval_release(struct keyval *key)
{
    if (--key->references > 0)
        return;
    const int slot = key->number - FIRST_KEYVAL;
    keys.slots[slot] = NULL;
    if (slot < keys.first_free)
        keys.first_free = slot;
    free(key);
}

/* Returns NULL after describing the error. */
static struct keyval *keyval_find(enum object_kind kind, int number)
{
    struct keyval *key = NULL;
    if (number >= FIRST_KEYVAL && number - FIRST_KEYVAL < keys.capacity)
        key = keys.slots[number - FIRST_KEYVAL];
    if (key && key->kind == kind)
        return key;
    static const char *const owners[OBJECT_KINDS] = {
        [OBJECT_COMM] = "communicators", [OBJECT_DATATYPE] = "datatypes", [OBJECT_WIN] = "windows"};
    error_describe("%d is not a key that the program has created for %s", number, owners[kind]);
    return NULL;
}

int keyval_free(enum object_kind kind, int number)
{
    struct keyval *key = keyval_find(kind, number);
    if (!key)
        return MPI_ERR_KEYVAL;
    if (key->is_freed) /* other MPIs tolerate this, so programs do it */
        return MPI_SUCCESS;
    key->is_freed = true;
    keyval_release(key);
    return MPI_SUCCESS;
}

static struct attributes *find(struct attributes *list, const struct keyval *key)
{
    while (list && list->key != key)
        list = list->next;
    return list;
}

static struct attributes *attribute_new(struct keyval *key, struct value value)
{
    struct attributes *attribute = malloc(sizeof(*attribute));
    if (attribute) {
        *attribute = (struct attributes){.key = key, .value = value};
        key->references++;
    }
    return attribute;
}

static void attribute_free(struct attributes *attribute)
{
    keyval_release(attribute->key);
    free(attribute);
}

static void push(struct attributes **list, struct attributes *attribute)
{
    attribute->next = *list;
    *list = attribute;
}

/* Runs the delete callback, and removes the attribute if it succeeds. */
static int drop(struct object *owner, struct attributes **list, struct attributes *attribute)
{
    if (!attribute || attribute->is_leaving)
        return MPI_SUCCESS;
    const struct keyval *key = attribute->key;
    attribute->is_leaving = true;
    const int error = key->delete_function ? key->drop(key, owner, &attribute->value) : MPI_SUCCESS;
    attribute->is_leaving = false;
    if (error)
        return FAIL(error, "the delete callback of the attribute %d has failed", key->number);
    while (*list != attribute)
        list = &(*list)->next;
    *list = attribute->next;
    attribute_free(attribute);
    return MPI_SUCCESS;
}

int attributes_set(struct object *owner, struct attributes **list, int number, struct value value)
{
    struct keyval *key = keyval_find(owner->kind, number);
    if (!key)
        return MPI_ERR_KEYVAL;
    struct attributes *attribute = attribute_new(key, value);
    if (!attribute)
        return FAIL_NO_MEMORY();
    const int error = drop(owner, list, find(*list, key));
    if (error)
        attribute_free(attribute);
    else
        push(list, attribute);
    return error;
}

int attributes_get(struct object *owner, struct attributes *list, int number, struct value **value)
{
    const struct keyval *key = keyval_find(owner->kind, number);
    if (!key)
        return MPI_ERR_KEYVAL;
    struct attributes *attribute = find(list, key);
    *value = attribute ? &attribute->value : NULL;
    return MPI_SUCCESS;
}

int attributes_remove(struct object *owner, struct attributes **list, int number)
{
    const struct keyval *key = keyval_find(owner->kind, number);
    return key ? drop(owner, list, find(*list, key)) : MPI_ERR_KEYVAL;
}

int attributes_copy(struct object *owner, struct attributes *from, struct attributes **to)
{
    int error = MPI_SUCCESS;
    struct attributes *oldest_first = NULL;
    for (; from && !error; from = from->next) {
        struct attributes *copy = attribute_new(from->key, from->value);
        if (copy)
            push(&oldest_first, copy);
        else
            error = FAIL_NO_MEMORY();
    }
    while (oldest_first) {
        struct attributes *copy = oldest_first;
        const struct keyval *key = copy->key;
        oldest_first = copy->next;
        bool keep = false;
        if (!error && key->copy_function) {
            error = key->copy(key, owner, &copy->value, &keep);
            if (error)
                error_describe("the copy callback of the attribute %d has failed", key->number);
        }
        if (keep && !error)
            push(to, copy);
        else
            attribute_free(copy);
    }
    return error;
}

int attributes_delete(struct object *owner, struct attributes **list)
{
    for (;;) {
        struct attributes *attribute = *list;
        while (attribute && attribute->is_leaving)
            attribute = attribute->next;
        if (!attribute)
            return MPI_SUCCESS;
        const int error = drop(owner, list, attribute);
        if (error)
            return error;
    }
}
