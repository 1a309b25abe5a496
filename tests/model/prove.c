/* SPDX-License-Identifier: BSD-3-Clause */
/* Explores a protocol's scenes and checks that each mutation is found. */
#include "prove.h"

#include "tap.h"

static const struct proof *proof;
static bool is_brief;

static const char *play(const struct scene *scene, uint32_t states_max, FILE *story)
{
    struct protocol protocol = proof->protocol;
    protocol.mortal = scene->mortal;
    const struct finding finding = explore(&protocol, scene->memory, states_max, story);
    printf("# %s: %llu states, %llu transitions%s%s\n", scene->name,
           (unsigned long long)finding.states, (unsigned long long)finding.transitions,
           finding.wrong ? ": " : "", finding.wrong ? finding.wrong : "");
    return finding.wrong;
}

static void protocol_holds(void)
{
    const uint32_t states_max = is_brief ? proof->brief_states_max : proof->states_max;
    struct scene scene;
    for (size_t i = 0; proof->set(i, 0, &scene); i++) {
        if (is_brief && (proof->full_scenes >> i & 1))
            continue;
        const char *wrong = play(&scene, states_max, stdout);
        if (!is_brief || wrong != EXPLORE_NOT_BOUNDED)
            OK(!wrong, scene.name);
    }
}

static bool is_found(int mutation, uint32_t states_max)
{
    struct scene scene;
    for (size_t i = 0; proof->set(i, mutation, &scene); i++) {
        if (proof->only_weak && scene.memory != (proof->only_weak[mutation] ? WEAK : TSO))
            continue;
        const char *wrong = play(&scene, states_max, NULL);
        if (wrong && wrong != EXPLORE_NOT_BOUNDED)
            return true;
    }
    return false;
}

/* The small scenes come first, since most mistakes show there. */
static void mutations_are_found(void)
{
    const uint32_t few = proof->brief_states_max;
    for (int i = 1; i < proof->mutation_count; i++)
        OK((few && is_found(i, few)) || is_found(i, proof->states_max), proof->mutation_words[i]);
}

int prove(const struct proof *what)
{
    proof = what;
    is_brief = proof->brief_states_max && tap_size(true, false);
    TEST(protocol_holds);
    if (!is_brief)
        TEST(mutations_are_found);
    return tap_done();
}
