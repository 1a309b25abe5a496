/* SPDX-License-Identifier: BSD-3-Clause */
/* A value is OBJECT or ppr:N:OBJECT, and then modifiers. Letter case does not matter. */
#include "console/mpirun/map_policy.h"

#include "base/names.h"

#include <ctype.h>
#include <stdlib.h>

enum { FIELD_BYTES = 64 };

bool count_parse(const char *text, uint32_t *count)
{
    if (!*text || text[strspn(text, "0123456789")] || strtoull(text, NULL, 10) > RANK_COUNT_MAX)
        return false;
    *count = (uint32_t)strtoul(text, NULL, 10);
    return true;
}

void map_policy_fill_form(struct strbuf *texts, const char *form, const char *value)
{
    const size_t length = strcspn(form, "%");
    text_add(texts, form, length);
    if (form[length])
        text_addf(texts, "%s%s", value, form + length + 1);
    text_add(texts, "", 1);
}

/* Copies the text up to the next colon or comma, in lower case. */
static const char *take_field(const char **at, char field[FIELD_BYTES])
{
    const size_t length = strcspn(*at, ":,");
    str_format(field, FIELD_BYTES, "%.*s", (int)length, *at);
    for (char *letter = field; *letter; letter++)
        *letter = (char)tolower((unsigned char)*letter);
    *at += length;
    if (**at)
        ++*at;
    return field;
}

/* As in Open MPI, the beginning of a name is enough. Returns MAP_DEFAULT for any other word. */
static enum map_object find_object(const char *word)
{
    static const struct {
        const char *name;
        enum map_object object;
    } objects[] = {
        {"slot", MAP_SLOT},         {"node", MAP_NODE},        {"core", MAP_CORE},
        {"socket", MAP_SOCKET},     {"package", MAP_SOCKET},   {"hwthread", MAP_THREAD},
        {"board", MAP_BOARD},       {"numa", MAP_UNCOUNTED},   {"l1cache", MAP_UNCOUNTED},
        {"l2cache", MAP_UNCOUNTED}, {"l3cache", MAP_UNCOUNTED}};
    for (size_t i = 0; *word && i < ARRAY_LEN(objects); i++) {
        if (str_has_prefix(objects[i].name, word))
            return objects[i].object;
    }
    return MAP_DEFAULT;
}

static bool read_modifier(struct map_policy *policy, const char *word)
{
    if (str_has_prefix(word, "pe="))
        return count_parse(word + strlen("pe="), &policy->cpus) && policy->cpus > 0;
    if (str_equal(word, "span"))
        policy->spans = true;
    else if (str_equal(word, "nolocal"))
        policy->skips_local = true;
    else if (str_equal(word, "hwtcpus"))
        policy->counts_threads = true;
    else if (is_one_of(word, NAMES("corecpus", "inherit", "noinherit")))
        return true;
    else if (is_one_of(word, NAMES("oversubscribe", "nooversubscribe")))
        policy->forbids_oversubscription = *word == 'n';
    else
        return false;
    return true;
}

static bool read_object(struct map_policy *policy, const char **at)
{
    char field[FIELD_BYTES];
    if (!*take_field(at, field))
        return **at != '\0';
    if (str_equal(field, "ppr")) {
        if (!count_parse(take_field(at, field), &policy->per_object) || policy->per_object == 0)
            return false;
        take_field(at, field);
    } else if (policy->per_object > 0) {
        return find_object(field) != MAP_DEFAULT; /* -N has decided */
    }
    policy->mapping = find_object(field);
    policy->counts_threads |= policy->mapping == MAP_THREAD;
    return policy->mapping != MAP_DEFAULT;
}

void map_policy_read_mapping(struct map_policy *policy, const char *text, struct strbuf *error)
{
    char field[FIELD_BYTES];
    const char *at = text;
    bool is_valid = read_object(policy, &at);
    while (is_valid && *at)
        is_valid = read_modifier(policy, take_field(&at, field));
    if (!is_valid || (policy->per_object > 0 && policy->mapping == MAP_SLOT))
        text_fail(error,
                  "--map-by %s is not supported; use slot, node, socket, core or ppr:N:node, with "
                  ":PE=N if you like",
                  text);
    else if (policy->mapping == MAP_UNCOUNTED && (policy->per_object > 0 || policy->spans))
        text_fail(error,
                  "--map-by %s is not supported, because PVM does not count NUMA domains or "
                  "caches; use ppr:N:node or ppr:N:socket",
                  text);
}

void map_policy_read_ranking(struct map_policy *policy, const char *text, struct strbuf *error)
{
    char field[FIELD_BYTES];
    const char *at = text;
    policy->ranking = find_object(take_field(&at, field));
    if (policy->ranking == MAP_DEFAULT || (*at && !str_equal(take_field(&at, field), "fill")))
        text_fail(error, "--rank-by %s is not supported; use slot or node", text);
}
