/* SPDX-License-Identifier: BSD-3-Clause */
/* The part that all of MPI's opaque objects have in common. It is the first member of each. */
#ifndef OBJECT_OBJECT_H
#define OBJECT_OBJECT_H

#include <stdbool.h>

enum object_kind {
    OBJECT_COMM,
    OBJECT_DATATYPE,
    OBJECT_ERRHANDLER,
    OBJECT_FILE,
    OBJECT_GROUP,
    OBJECT_INFO,
    OBJECT_MESSAGE,
    OBJECT_OP,
    OBJECT_REQUEST,
    OBJECT_WIN,
    OBJECT_KINDS
};

/* Numbers below this one are reserved for predefined objects and null handles. */
enum { OBJECT_FIRST_NUMBER = 128 };

struct object {
    struct object *self; /* a handle points to such a pointer */
    void *handle;        /* of a predefined object; else NULL */
    enum object_kind kind;
    int references;
    int number; /* for handles that are integers; -1 while it has none */
};

/* Initialises the member |object| of the static variable |variable|. */
#define OBJECT_STATIC(variable, its_kind)                                                          \
    {.self = &(variable).object, .kind = (its_kind), .references = 1, .number = -1}

static inline void object_init(struct object *object, enum object_kind kind)
{
    *object = (struct object){.self = object, .kind = kind, .references = 1, .number = -1};
}

static inline bool object_is_predefined(const struct object *object)
{
    return object->handle;
}

static inline void object_hold(struct object *object)
{
    object->references++;
}

/* Returns the object's number, and assigns one if necessary. Returns -1 without memory. */
int object_number(struct object *object);
/* Gives a predefined object its fixed number. Returns false without memory. */
bool object_set_number(struct object *object, int number);
/* Returns the object that has |number|, or NULL. */
void *object_by_number(enum object_kind kind, int number);
/* Frees the number of an object that is about to be destroyed. */
void object_drop_number(struct object *object);

/* Drops a reference. Returns true if it was the last one, and the caller must free the object. */
static inline bool object_release(struct object *object)
{
    if (--object->references > 0 || object_is_predefined(object))
        return false;
    if (object->number >= 0)
        object_drop_number(object);
    object->self = 0;
    return true;
}

#endif
