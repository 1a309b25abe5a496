/* SPDX-License-Identifier: BSD-3-Clause */
/* Assembles an event from its fields. */
#include "trc/build.h"

#include "base/mem.h"
#include "base/str.h"

#include <string.h>

void build_fini(struct build *build)
{
    arena_fini(&build->arena);
    mem_free(build->fields);
}

const char *build_text(struct build *build, const void *bytes, size_t length)
{
    const char *text = arena_strndup(&build->arena, bytes, length);
    build->failed |= !text;
    return text ? text : "";
}

void build_begin(struct build *build, const char *name, int number, enum trc_step step)
{
    arena_reset(&build->arena);
    build->failed = false;
    build->event = (struct trc_event){.number = number, .step = step};
    build->event.name = build_text(build, name, strlen(name));
}

struct trc_field *build_field(struct build *build, const char *name, const char *text,
                              enum trc_type type, bool is_array, size_t count)
{
    struct arena *arena = &build->arena;
    const size_t at = (size_t)build->event.field_count;
    struct trc_field field = {.type = type, .is_array = is_array, .count = (int)count};
    if (type == TRC_TEXT)
        field.texts = arena_calloc(arena, count, sizeof(*field.texts));
    else if (type == TRC_FLOAT || type == TRC_DOUBLE)
        field.reals = arena_calloc(arena, count, sizeof(*field.reals));
    else
        field.ints = arena_calloc(arena, count, sizeof(*field.ints));
    field.name = build_text(build, name, strlen(name));
    field.text = build_text(build, text, strlen(text));
    if (build->failed || !(field.texts || field.reals || field.ints) ||
        MEM_GROW(&build->fields, &build->capacity, at + 1) < 0) {
        build->failed = true;
        return NULL;
    }
    build->fields[at] = field;
    build->event.field_count++;
    return &build->fields[at];
}

/* Removes the integer field |name| and returns its value, or 0 if it is missing. */
static long long remove_int(struct build *build, const char *name)
{
    struct trc_event *event = &build->event;
    for (int i = 0; i < event->field_count; i++) {
        const struct trc_field field = build->fields[i];
        if (field.type != TRC_INT || field.is_array || !str_equal(field.name, name))
            continue;
        event->field_count--;
        memmove(&build->fields[i], &build->fields[i + 1],
                (size_t)(event->field_count - i) * sizeof(field));
        return field.ints[0];
    }
    return 0;
}

const struct trc_event *build_end(struct build *build)
{
    build->event.time_us = remove_int(build, "TS") * 1000000;
    build->event.time_us += remove_int(build, "TU");
    build->event.tid = (int)remove_int(build, "TID");
    build->event.fields = build->fields;
    return build->failed ? NULL : &build->event;
}
