/* SPDX-License-Identifier: BSD-3-Clause */
/* The text of a record is a TM_PROGRAM that has nothing else, with %XX for unprintable bytes. */
#include "wire/caller.h"

#include "base/each.h"
#include "wire/msgs.h"

#include <string.h>

const struct wire_caller *caller_in(struct wire_caller_list list)
{
    static const struct wire_caller none = {
        .command = "", .directory = "", .copy = "", .view = "", .root = "", .script = ""};
    return list.count > 0 ? list.items : &none;
}

const struct wire_owner *caller_owner(const struct wire_caller *caller)
{
    static const struct wire_owner none = {.computer = "", .traits = "", .directory = ""};
    return caller->owner.count > 0 ? caller->owner.items : &none;
}

void caller_format(struct strbuf *text, const struct wire_caller *caller)
{
    struct wr wr = {0};
    message_encode(&wr, &(struct message){.type = TM_PROGRAM, .tm_program.caller = {1, caller}});
    ARRAY_EACH(byte, wr.bytes, wr.length) {
        char escape[4] = "%";
        if (*byte > ' ' && *byte <= '~' && *byte != '%') {
            strbuf_add(text, (const char *)byte, 1);
        } else {
            str_to_hex(escape + 1, byte, 1);
            strbuf_add(text, escape, 3);
        }
    }
    text->failed |= wr.bad;
    wr_fini(&wr);
}

struct wire_caller_list caller_parse(struct arena *arena, const char *text)
{
    struct message message;
    uint8_t *bytes = text ? arena_alloc(arena, strlen(text)) : nullptr;
    size_t length = 0;
    for (; bytes && *text; text++, length++) {
        bytes[length] = (uint8_t)*text;
        if (*text != '%')
            continue;
        if (str_from_hex(&bytes[length], 1, text + 1) < 0)
            return (struct wire_caller_list){0};
        text += 2;
    }
    if (!bytes || message_decode(bytes, length, arena, &message) < 0 || message.type != TM_PROGRAM)
        return (struct wire_caller_list){0};
    return message.tm_program.caller;
}

struct rank_place caller_locate_rank(const struct wire_caller *caller, uint32_t rank)
{
    struct rank_place place = {
        .rank = rank, .program = caller->part, .launcher = caller_owner(caller)->tid};
    uint32_t computer = 0;
    ARRAY_EACH(span, caller->computers.items, caller->computers.count) {
        if (place.size <= rank)
            computer = span->key;
        place.size += span->count;
    }
    uint32_t first = 0;
    ARRAY_EACH(span, caller->computers.items, caller->computers.count) {
        if (computer && span->key == computer) {
            place.local_size += span->count;
            place.local_rank += MIN_OF(span->count, rank - MIN_OF(first, rank));
        }
        first += span->count;
    }
    return place;
}
