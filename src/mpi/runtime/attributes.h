/* SPDX-License-Identifier: BSD-3-Clause */
/* The attributes that a program caches on communicators, datatypes and windows, and their keys.
 * Functions that return an int return an error class, or the code of a failed callback. */
#ifndef RUNTIME_ATTRIBUTES_H
#define RUNTIME_ATTRIBUTES_H

#include "object/object.h"

#include "mpi.h"

/* A list of attributes. The empty list is NULL. */
struct attributes;

/* How a value was set decides how the other language sees it (MPI 3.1, section 17.2.7). */
enum value_form {
    VALUE_POINTER, /* by C */
    VALUE_ADDRESS, /* by Fortran */
    VALUE_INTEGER  /* by Fortran's MPI_ATTR_PUT, or predefined */
};

struct value {
    enum value_form form;
    union {
        void *pointer;
        MPI_Aint address;
        int integer;
    };
};

struct keyval {
    enum object_kind kind; /* of the objects that can have it */
    /* These call the program's functions in their language. */
    int (*copy)(const struct keyval *key, struct object *owner, struct value *value, bool *keep);
    int (*drop)(const struct keyval *key, struct object *owner, struct value *value);
    void (*copy_function)(void);
    void (*delete_function)(void);
    struct value state;
    /* keyval_create() sets the rest. */
    int number, references;
    bool is_freed;
};

void *value_in_c(struct value *value);
MPI_Aint value_in_fortran(const struct value *value);

int keyval_create(const struct keyval *model, int *number);
/* The key lasts as long as an attribute has it. */
int keyval_free(enum object_kind kind, int number);

int attributes_set(struct object *owner, struct attributes **list, int number, struct value value);
/* Sets |value| to NULL if |owner| lacks the attribute. */
int attributes_get(struct object *owner, struct attributes *list, int number, struct value **value);
int attributes_remove(struct object *owner, struct attributes **list, int number);

/* Runs the copy callbacks for the attributes of |owner|, and adds their results to |to|. After a
 * failure the caller deletes those. */
int attributes_copy(struct object *owner, struct attributes *from, struct attributes **to);
/* Runs the delete callbacks, newest first, and stops at one that fails. */
int attributes_delete(struct object *owner, struct attributes **list);

#endif
