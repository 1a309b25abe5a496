/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A protocol holds in each of its scenes, and the proof can fail: every mutation, one mistake made
 * in it on purpose, is found in one of them.
 */
#ifndef TESTS_MODEL_PROVE_H
#define TESTS_MODEL_PROVE_H

#include "explore.h"

/* Declares |mutation|, its values, MUTATION_COUNT and |mutation_words| from rows M(name, words). */
#define MUTATION_ENUM(name, words) name,
#define MUTATION_WORDS(name, words) words,
#define DECLARE_MUTATIONS(ROWS)                                                                    \
    static enum mutation { ROWS(MUTATION_ENUM) MUTATION_COUNT } mutation;                          \
    static const char *const mutation_words[] = {ROWS(MUTATION_WORDS)}

struct scene {
    const char *name;
    enum memory memory;
    unsigned mortal; /* as in struct protocol */
};

struct proof {
    struct protocol protocol;
    uint32_t states_max;
    /* For a large model: `make check` leaves the scenes with more states, and the mutations, to
     * `make check-all`. */
    uint32_t brief_states_max;
    uint32_t full_scenes; /* a bit for each scene that `make check` does not even begin */
    /* From now on the programs are those of scene |number|, with |mutation| (0 = none). False: no
     * scene has that number. */
    bool (*set)(size_t number, int mutation, struct scene *scene);
    const char *const *mutation_words;
    int mutation_count;
    const bool *only_weak; /* by mutation: a mistake on weak memory alone, else it must be found on
                            * TSO; NULL: on any */
};

/* Prints TAP; the exit status. */
int prove(const struct proof *proof);

#endif
