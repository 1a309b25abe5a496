/* SPDX-License-Identifier: BSD-3-Clause */
/* The list of effects of one step. */
#include "core/tables/effect.h"

#include "base/each.h"
#include "base/mem.h"

#include <string.h>

/* A longer list is freed after its step: a task that enrols may get a million frames in one. */
enum { EFFECTS_KEPT_MAX = 4096 };

void effects_init(struct effects *effects)
{
    *effects = (struct effects){0};
}

static void effects_drop(struct effects *effects)
{
    ARRAY_EACH(effect, effects->items, effects->count) {
        slice_drop(&effect->bytes);
        frame_drop(&effect->frame);
    }
    effects->count = 0;
}

void effects_fini(struct effects *effects)
{
    effects_drop(effects);
    mem_free(effects->items);
    arena_fini(&effects->arena);
    effects_init(effects);
}

void effects_reset(struct effects *effects)
{
    if (effects->capacity > EFFECTS_KEPT_MAX) {
        effects_fini(effects);
        return;
    }
    effects_drop(effects);
    arena_reset(&effects->arena);
}

/* Reserves one slot for EFFECT_STOP, so that a daemon without memory can still stop. */
struct effect *effects_add(struct effects *effects, enum effect_kind kind)
{
    size_t need = effects->count + (kind == EFFECT_STOP ? 1 : 2);
    if (MEM_GROW(&effects->items, &effects->capacity, need) < 0)
        return NULL;
    struct effect *effect = &effects->items[effects->count++];
    memset(effect, 0, sizeof(*effect));
    effect->kind = kind;
    return effect;
}
