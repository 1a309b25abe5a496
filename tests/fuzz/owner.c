/* SPDX-License-Identifier: BSD-3-Clause */
/* The parsers of `pvm PROGRAM`: any variables and any program file are safe, and traits
 * read back as they were written. */
#include "base/owner.h"
#include "base/folder_service.h"
#include "base/mem.h"
#include "console/tasks/linked.h"
#include "system/traits.h"
#include "wire/caller.h"

#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void read_traits(const char *text)
{
    struct traits traits;
    struct strbuf first = {0}, second = {0};
    traits_parse(&traits, text);
    traits_format(&first, &traits);
    traits_parse(&traits, strbuf_text(&first));
    traits_format(&second, &traits);
    CHECK(first.length < OWNER_WORD_BYTES && str_equal(strbuf_text(&first), strbuf_text(&second)));
    strbuf_fini(&first);
    strbuf_fini(&second);
}

static void read_program(const uint8_t *data, size_t size)
{
    static const uint8_t magic[] = {0x7f, 'E', 'L', 'F'};
    uint8_t *file = mem_alloc(sizeof(magic) + size);
    memcpy(file, magic, sizeof(magic));
    if (size > 0)
        memcpy(file + sizeof(magic), data, size);
    (void)linked_to_mpi_alone(file, sizeof(magic) + size);
    mem_free(file);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    char *text = mem_strndup((const char *)data, size);
    const char *end = text + strlen(text);
    struct arena arena = {0};
    const struct wire_caller *caller = caller_in(caller_parse(&arena, text));
    read_traits(caller->owner.count > 0 ? caller_owner(caller)->traits : text);
    (void)caller_locate_rank(caller, caller->first_index);
    arena_fini(&arena);
    const char *rest = folder_address_rest(text, text + strcspn(text, "/"));
    CHECK(!rest || (rest >= text && rest <= end));
    read_program(data, size);
    mem_free(text);
    return 0;
}
