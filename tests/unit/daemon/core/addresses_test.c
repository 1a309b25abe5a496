/* SPDX-License-Identifier: BSD-3-Clause */
/* The addresses that the host table gets for a new host. */
#include "core/tables/addresses.h"

#include "core/tables/answer.h"
#include "tap.h"

enum { LIST_MAX = 16, PORT = 4001 };

static struct arena arena;

/* Parses IPv4 addresses between blanks. */
static struct wire_address_list list_of(const char *text, unsigned port)
{
    struct wire_address *items = arena_calloc(&arena, LIST_MAX, sizeof(*items));
    size_t count = 0;
    for (; *text; text += strspn(text, " ")) {
        const int length = (int)strcspn(text, " ");
        const char *one = arena_format(&arena, "[::ffff:%.*s]:%u", length, text, port);
        CHECK(address_parse(one, strlen(one), &items[count++], arena_alloc(&arena, 16)) == 0);
        text += length;
    }
    return (struct wire_address_list){count, items};
}

static void expect(const char *resolved, const char *reported, const char *wanted, const char *name)
{
    struct wire_address_list merged = {0};
    struct strbuf text = {0};
    CHECK(addresses_merge(&arena, &merged, list_of(resolved, 0), list_of(reported, PORT)) == 0);
    for (size_t i = 0; i < merged.count; i++) {
        strbuf_addf(&text, "%s%s", i ? " " : "", merged.items[i].port == PORT ? "" : "no port: ");
        address_write_ip(&text, &merged.items[i]);
    }
    SAME_TEXT(strbuf_text(&text), wanted, name);
    strbuf_fini(&text);
}

static void test_merge(void)
{
    expect("192.0.2.7", "10.0.0.7 127.0.0.1", "192.0.2.7 10.0.0.7 127.0.0.1",
           "a public address comes first, with the daemon's port");
    expect("10.0.0.7 10.0.0.7", "172.17.0.1 10.0.0.7", "10.0.0.7 172.17.0.1", "each comes once");
    expect("127.0.0.2", "10.0.0.7", "10.0.0.7", "the near end of a tunnel is left out");
    expect("", "10.0.0.7", "10.0.0.7", "a host need not be resolved");
    expect("192.0.2.1 192.0.2.2 192.0.2.3 192.0.2.4 192.0.2.5",
           "10.0.0.1 10.0.0.2 10.0.0.3 10.0.0.4 10.0.0.5 10.0.0.6 10.0.0.7 127.0.0.1",
           "192.0.2.1 192.0.2.2 192.0.2.3 192.0.2.4 10.0.0.1 10.0.0.2 10.0.0.3 127.0.0.1",
           "of too many, both kinds and loopback keep places");
}

static void test_describe(void)
{
    struct strbuf text = {0};
    addresses_describe(&text, list_of("192.0.2.7 10.0.0.7 127.0.0.1", PORT));
    SAME_TEXT(strbuf_text(&text), "192.0.2.7, 10.0.0.7", "a message omits loopback");
    strbuf_fini(&text);
    OK(addresses_overlap(list_of("10.0.0.7", 0), list_of("10.0.0.1 10.0.0.7", PORT)),
       "ports do not tell hosts apart");
    OK(!addresses_overlap(list_of("10.0.0.7", 0), list_of("10.0.0.1", 0)), "addresses do");
}

int main(void)
{
    arena_init(&arena);
    TEST(test_merge);
    TEST(test_describe);
    arena_fini(&arena);
    return tap_done();
}
