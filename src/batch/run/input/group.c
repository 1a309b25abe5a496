/* SPDX-License-Identifier: BSD-3-Clause */
/* Decides which inputs share a job. */
#include "run/input/group.h"

#include "run/options/script.h"

#include <string.h>

/* A script has a variable for each odd value, and a quote in it takes five bytes. */
enum { VARIABLE_BYTES = 40, QUOTE_BYTES = 5 };

/* The length of the command with |count| values of one byte. */
static size_t command_bytes(const struct template *template, size_t count)
{
    struct binding binding = {.number = UINT32_MAX, .slot = SLOTS_MAX};
    struct strbuf text = {0};
    while (count-- > 0)
        words_add(&binding.values, "1");
    template_show(template, &binding, &text);
    const size_t length = text.length;
    strbuf_fini(&text);
    strbuf_fini(&binding.values);
    return length;
}

void group_init(struct group *group, const struct options *options, size_t slots)
{
    const struct template *template = &options->template;
    const struct limit limit = options_inputs_a_job(options);
    const size_t one = command_bytes(template, 1), two = command_bytes(template, 2);
    const bool lists_all = !limit.is_set || template->words.length == 0;
    *group = (struct group){.template = template,
                            .inputs_max = limit.is_set ? MAX_OF(limit.count, 1) : SIZE_MAX,
                            .shares = options->spreads || options->spreads_words ? slots : 0,
                            .lists = MAX_OF(options_use(options).lists, lists_all),
                            .value_bytes = two > one ? two - one : 1,
                            .room_bytes = COMMAND_BYTES_MAX - MIN_OF(one, COMMAND_BYTES_MAX)};
}

void group_fini(struct group *group)
{
    strbuf_fini(&group->queue);
}

static size_t cost_bytes(const struct group *group, const struct strbuf *values)
{
    size_t total = 0;
    WORDS_EACH(value, values) {
        size_t bytes = strlen(value);
        if (group->template->is_shell && script_needs_quotes(value)) {
            bytes += VARIABLE_BYTES;
            for (const char *at = value; (at = strchr(at, '\'')); at++)
                bytes += QUOTE_BYTES;
        }
        total += group->lists ? group->lists * bytes + group->value_bytes : 0;
    }
    return total;
}

void group_add(struct group *group, const struct strbuf *values)
{
    const size_t bytes = cost_bytes(group, values);
    if (group->count == group->inputs_max || group->used_bytes + bytes > group->room_bytes) {
        group->ready = group->count;
        group->used_bytes = 0;
    }
    text_add(&group->queue, &values->length, sizeof(values->length));
    text_append(&group->queue, values);
    group->used_bytes += bytes;
    /* Inputs that may be the last, and so be divided, wait for one more. */
    if (++group->count == group->inputs_max && !group->ready && !group->shares) {
        group->ready = group->count;
        group->used_bytes = 0;
    }
}

bool group_take(struct group *group, bool is_last, struct strbuf *values)
{
    size_t offset = 0, length;
    if (is_last && !group->ready) {
        if (group->shares)
            group->inputs_max = (group->count + group->shares - 1) / group->shares;
        group->shares = 0;
        group->ready = MIN_OF(group->count, group->inputs_max);
    }
    if (!group->ready)
        return false;
    text_cut(values, 0);
    for (; group->ready > 0; group->ready--, group->count--) {
        memcpy(&length, group->queue.text + offset, sizeof(length));
        text_add(values, group->queue.text + offset + sizeof(length), length);
        offset += sizeof(length) + length;
    }
    text_drop(&group->queue, offset);
    return true;
}
