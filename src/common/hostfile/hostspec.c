/* SPDX-License-Identifier: BSD-3-Clause */
/* Copies, compares and interprets host options (HF-1, HF-2). */
#include "hostfile/hostspec.h"

#include "base/hash.h"
#include "base/mem.h"
#include "base/str.h"

#include <string.h>

enum { HOST_SPEED_DEFAULT = 1000 };

/* The options that are plain strings: written once, used for reading, copying and freeing. */
static const struct {
    const char *prefix;
    size_t offset;
    bool is_destination; /* it says where to log in */
} text_options[] = {
#define AT(member) offsetof(struct host_spec, member)
    {"lo=", AT(login), true},         {"dx=", AT(daemon), false},
    {"ep=", AT(path), false},         {"wd=", AT(directory), false},
    {"bx=", AT(debugger), false},     {"so=", AT(options), false},
    {"ip=", AT(address), true},       {"id=", AT(vmid), false},
    {"port=", AT(port), true},        {"via=", AT(via), true},
    {"slots=", AT(slots), false},     {"gpus=", AT(gpus), false},
    {"slurm=", AT(nodes), false},     {"partition=", AT(partition), false},
    {"account=", AT(account), false}, {"time=", AT(time), false},
    {"salloc=", AT(salloc), false},   {"setup=", AT(setup), false},
    {"python=", AT(python), false},   {"load=", AT(load), false},
    {"memfree=", AT(memfree), false}, {"ssh=", AT(ssh), true},
    {"software=", AT(software), false},
#undef AT
};

#define TEXTS_EACH(index) for (size_t index = 0; index < ARRAY_LEN(text_options); index++)

static char **host_spec_text(const struct host_spec *spec, size_t option)
{
    return (char **)((uintptr_t)spec + text_options[option].offset);
}

void host_spec_init(struct host_spec *spec)
{
    *spec = (struct host_spec){.speed = HOST_SPEED_DEFAULT};
}

void host_spec_fini(struct host_spec *spec)
{
    mem_free(spec->name);
    TEXTS_EACH(i)
        mem_free(*host_spec_text(spec, i));
    host_spec_init(spec);
}

int host_spec_copy(struct host_spec *copy, const struct host_spec *spec)
{
    *copy = *spec;
    copy->name = NULL;
    TEXTS_EACH(i)
        *host_spec_text(copy, i) = NULL;
    const bool failed = (spec->name && !(copy->name = mem_strdup(spec->name))) ||
                        host_spec_inherit(copy, spec) < 0;
    if (failed)
        host_spec_fini(copy);
    return failed ? -1 : 0;
}

const struct host_spec *host_spec_keep(struct arena *arena, const struct host_spec *spec)
{
    struct host_spec *copy = arena_calloc(arena, 1, sizeof(*copy));
    if (!copy)
        return NULL;
    *copy = *spec;
    TEXTS_EACH(i) {
        char **text = host_spec_text(copy, i);
        if (*text && !(*text = arena_strdup(arena, *text)))
            return NULL;
    }
    copy->name = arena_strdup(arena, spec->name);
    return copy->name ? copy : NULL;
}

int host_spec_inherit(struct host_spec *spec, const struct host_spec *from)
{
    TEXTS_EACH(i) {
        char **text = host_spec_text(spec, i);
        const char *inherited = *host_spec_text(from, i);
        if (!*text && inherited && !(*text = mem_strdup(inherited)))
            return -1;
    }
    if (!spec->speed_given && from->speed_given) {
        spec->speed = from->speed;
        spec->speed_given = true;
    }
    return 0;
}

int host_spec_settle_slots(struct host_spec *spec)
{
    char count[16];
    if (spec->slots || spec->processors == 0)
        return 0;
    str_format(count, sizeof(count), "%d", MIN_OF((int)spec->processors, HOST_SLOTS_MAX));
    spec->slots = mem_strdup(count);
    return spec->slots ? 0 : -1;
}

void host_word_format(const char *word, struct strbuf *text)
{
    const char *quote = "";
    for (const char *at = word; *at; at++) {
        if (*at <= ' ' || *at > '~' || strchr(",;#'\"", *at))
            quote = "'";
    }
    strbuf_addf(text, "%s", quote);
    for (; *word; word++)
        strbuf_addf(text, *word == '\'' ? "'\"%c\"'" : "%c", *word);
    strbuf_addf(text, "%s", quote);
}

static void format_option(const struct host_spec *spec, size_t option, struct strbuf *text)
{
    if (!*host_spec_text(spec, option))
        return;
    strbuf_addf(text, " %s", text_options[option].prefix);
    host_word_format(*host_spec_text(spec, option), text);
}

void host_spec_format_options(const struct host_spec *spec, struct strbuf *text)
{
    TEXTS_EACH(i)
        format_option(spec, i, text);
    if (spec->speed_given)
        strbuf_addf(text, " sp=%d", (int)spec->speed);
}

void host_spec_format(const struct host_spec *spec, struct strbuf *text)
{
    if (spec->local_count > 0)
        strbuf_addf(text, "%s", spec->by_slurm ? "slurm" : "local");
    else
        host_word_format(spec->name, text);
    host_spec_format_options(spec, text);
}

void host_spec_format_destination(const struct host_spec *spec, struct strbuf *text)
{
    host_word_format(spec->name, text);
    TEXTS_EACH(i) {
        if (text_options[i].is_destination)
            format_option(spec, i, text);
    }
}

uint64_t host_spec_key(const struct host_spec *spec)
{
    uint64_t hash = hash_word(HASH_BEGIN, spec->name);
    TEXTS_EACH(i) {
        const char *value = *host_spec_text(spec, i);
        if (text_options[i].is_destination && value)
            hash = hash_word(hash_word(hash, text_options[i].prefix), value);
    }
    return hash;
}

/* The parser gives a name in brackets an address. */
bool host_spec_is_bare(const struct host_spec *spec)
{
    return !spec->login && !spec->port && !spec->via && !spec->ssh &&
           (!spec->address || *spec->name == '[');
}

bool host_specs_conflict(const struct host_spec *a, const struct host_spec *b)
{
    TEXTS_EACH(i) {
        const char *of_a = *host_spec_text(a, i);
        const char *of_b = *host_spec_text(b, i);
        if (text_options[i].is_destination && of_a && of_b && !str_equal(of_a, of_b))
            return true;
    }
    return false;
}

uint32_t host_spec_token_life_s(const struct host_spec *spec)
{
    int64_t life;
    if (spec->by_slurm)
        return HOST_SLURM_LIFE_S;
    if (!spec->options || !str_has_prefix(spec->options, "tk"))
        return 0;
    if (spec->options[2] == '\0')
        return HOST_TOKEN_LIFE_S;
    if (spec->options[2] != ':' || str_to_i64(spec->options + 3, &life) < 0 || life < 1 ||
        life > HOST_TOKEN_LIFE_MAX_S)
        return 0;
    return (uint32_t)life;
}

enum host_starter host_spec_starter(const struct host_spec *spec)
{
    if (spec->local_count > 0)
        return spec->by_slurm ? HOST_STARTER_SLURM : HOST_STARTER_LOCAL;
    if (spec->options && str_equal(spec->options, "ms"))
        return HOST_STARTER_MANUAL;
    if (host_spec_token_life_s(spec))
        return HOST_STARTER_TOKEN;
    return HOST_STARTER_SSH;
}

uint64_t host_spec_slurm_hash(const struct host_spec *spec)
{
    const char *texts[] = {spec->nodes, spec->partition, spec->account, spec->time, spec->salloc};
    uint64_t hash = HASH_BEGIN;
    for (size_t i = 0; i < ARRAY_LEN(texts); i++)
        hash = hash_word(hash, texts[i] ? texts[i] : "");
    return hash;
}

const char *host_spec_setup(const struct host_spec *spec)
{
    return spec->setup && *spec->setup ? spec->setup : NULL;
}

const char *host_spec_software(const struct host_spec *spec)
{
    if (host_spec_setup(spec) || spec->nodes)
        return "host";
    return !spec->software && spec->python && *spec->python ? "host" : spec->software;
}

uint64_t host_setup_hash(const char *setup)
{
    return hash_word(HASH_BEGIN, setup ? setup : "");
}

bool host_spec_equal(const struct host_spec *a, const struct host_spec *b)
{
    TEXTS_EACH(i) {
        const char *of_a = *host_spec_text(a, i);
        const char *of_b = *host_spec_text(b, i);
        if (of_a && of_b ? !str_equal(of_a, of_b) : of_a != of_b)
            return false;
    }
    return str_equal(a->name, b->name) && a->speed == b->speed && a->deferred == b->deferred &&
           a->duplicate_allowed == b->duplicate_allowed;
}

char **host_spec_option(struct host_spec *spec, const char *word)
{
    TEXTS_EACH(i) {
        if (str_has_prefix(word, text_options[i].prefix))
            return host_spec_text(spec, i);
    }
    return NULL;
}
