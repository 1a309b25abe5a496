/* SPDX-License-Identifier: BSD-3-Clause */
/* Records where each {} stands in the user's shell command, inside which quotes, and which values
 * are safe there. A harmless value has only letters, digits and -_./+=,:@%. No I/O. */
#ifndef RUN_OPTIONS_PLACEHOLDERS_H
#define RUN_OPTIONS_PLACEHOLDERS_H

#include "base/map.h"
#include "run/options/cells.h"

enum { LAYERS_MAX = 8 };

enum quoting : uint8_t {
    QUOTING_NONE,
    QUOTING_SINGLE,
    QUOTING_DOUBLE,
    QUOTING_ESCAPES,  /* $'...' */
    QUOTING_BRACES,   /* "${name:-...}" */
    QUOTING_DOCUMENT, /* <<END, and arithmetic */
    QUOTING_VERBATIM, /* <<'END' */
    QUOTING_COMMENT,
    QUOTING_BACKTICKS /* a further layer follows for the same shell */
};

struct place {
    const char *value;
    const char *problem;             /* NULL, or what follows "{} stands" in a refusal */
    enum quoting layers[LAYERS_MAX]; /* from the outside in */
    unsigned depth;
    uint64_t variable; /* hash of the name that it is assigned to, or 0 */
    bool is_raw;       /* the value is harmless, and quotes would not work here */
    bool is_glued;     /* to a < or >, which would take digits for a descriptor */
};

struct placeholders {
    struct place *places;
    unsigned nesting;
    bool is_lost;        /* the script could not be followed */
    bool has_arithmetic; /* which evaluates variables too, and runs the commands in subscripts */
    struct map run_variables; /* hashes of names, as in eval $name */
};

void place_demand_harmless(struct place *place, const char *problem);
/* Each is about the values in |word|. A subscript may be the key of a table, so it takes harmless
 * values as well as numbers. */
void placeholders_demand_numbers(struct placeholders *all, const uint32_t *word);
void placeholders_demand_keys(struct placeholders *all, const uint32_t *word);
/* A shell will read |word| again. A value that is all of its first word is meant as a command. */
void placeholders_demand_no_code(struct placeholders *all, const uint32_t *word, bool is_first);
/* A shell will read the variables in |word| as code. */
void placeholders_note_variables(struct placeholders *all, const uint32_t *word);
/* Applies what holds for the whole script to its |count| places, and frees the rest. */
void placeholders_conclude(struct placeholders *all, size_t count);

#endif
