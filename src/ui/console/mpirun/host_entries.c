/* SPDX-License-Identifier: BSD-3-Clause */
/* Translates the spellings of other MPIs, and leaves the rest to the parser of hostfiles. */
#include "console/mpirun/host_entries.h"

#include "base/each.h"
#include "base/mem.h"
#include "base/names.h"
#include "console/mpirun/map_policy.h"
#include "hostfile/hostfile.h"

#define BLANKS " \t"

/* In a hostfile, NAME:22 and NAME:1000 or more give a port. */
enum { SSH_PORT = 22, PORT_MIN = 1000 };

static void add_entry(struct host_entries *entries, const struct host_spec *spec, uint32_t slots)
{
    struct host_entry entry = {.is_nameless = spec->local_count > 0, .slots = slots};
    struct host_spec without_slots = *spec;
    without_slots.slots = NULL;
    host_spec_format(&without_slots, &entry.line);
    if (entry.is_nameless)
        text_addf(&entry.name, "%s", spec->by_slurm ? "slurm" : "local");
    else
        text_addf(&entry.name, "%s", spec->name);
    need_memory(!entry.line.failed &&
                MEM_GROW(&entries->items, &entries->capacity, entries->count + 1) == 0);
    entries->items[entries->count++] = entry;
}

/* ---- --host ---- */

/* Cuts the number of slots from the end of |word|. An IPv6 address needs brackets for that. */
static bool cut_slots(char *word, uint32_t *slots)
{
    char *colon = strrchr(word, ':');
    *slots = 1;
    if (!colon || colon == word || (*word == '[' ? colon[-1] != ']' : strchr(word, ':') != colon))
        return true;
    *colon = '\0';
    *slots = 0;
    return is_one_of(colon + 1, NAMES("*", "auto")) || (count_parse(colon + 1, slots) && *slots);
}

static void add_listed(struct host_entries *entries, char *word, struct strbuf *error)
{
    char problem[HOSTFILE_ERROR_BYTES];
    struct host_spec spec = {0};
    uint32_t slots;
    if (strchr("+!^", *word))
        text_fail(error, "--host %s: relative and excluded hosts are not supported; name the hosts",
                  word);
    else if (!cut_slots(word, &slots))
        text_fail(error, "--host %s: the colon must be followed by a number of slots, from 1",
                  word);
    else if (host_spec_parse(word, &spec, problem, sizeof(problem)) < 0)
        text_fail(error, "--host %s: %s", word, problem);
    else
        add_entry(entries, &spec, slots);
    host_spec_fini(&spec);
}

void host_entries_add_list(struct host_entries *entries, const char *list, struct strbuf *error)
{
    struct strbuf word = {0};
    if (!list[strspn(list, "," BLANKS)])
        text_fail(error, "--host names no host; write --host NAME,NAME");
    for (size_t length; *(list += strspn(list, "," BLANKS)); list += length) {
        length = strcspn(list, ",");
        text_cut(&word, 0);
        text_add(&word, list, length);
        add_listed(entries, word.text, error);
    }
    strbuf_fini(&word);
}

/* ---- hostfiles ---- */

/* The length of the word at |at|, in which quotes protect blanks. */
static size_t word_length(const char *at)
{
    size_t length = 0;
    for (char quote = 0; at[length] && (quote || !strchr(BLANKS, at[length])); length++) {
        if (at[length] == quote)
            quote = 0;
        else if (!quote && strchr("'\"", at[length]))
            quote = at[length];
    }
    return length;
}

/* If |*at| begins with one of the |names| and an equals sign, advances it to the value. Open MPI
 * allows blanks around that sign. */
static bool take_name(const char **at, const char *const *names)
{
    for (; *names; names++) {
        if (!str_has_prefix(*at, *names))
            continue;
        const char *rest = *at + strlen(*names);
        rest += strspn(rest, BLANKS);
        if (*rest == '=') {
            *at = rest + 1 + strspn(rest + 1, BLANKS);
            return true;
        }
    }
    return false;
}

/* Appends the first word, with MPICH's NAME:N as slots=. Returns its length. */
static size_t translate_host(const char *line, struct strbuf *text)
{
    char number[16] = "";
    uint32_t count = 0;
    const size_t length = word_length(line), name = strcspn(line, ":" BLANKS);
    if (name > 0 && name < length && !str_has_any_prefix(line, NAMES("local:", "slurm:")))
        str_format(number, sizeof(number), "%.*s", (int)(length - name - 1), line + name + 1);
    if (count_parse(number, &count) && count > 0 && count != SSH_PORT && count < PORT_MIN)
        text_addf(text, "%.*s slots=%u", (int)name, line, count);
    else
        text_add(text, line, length);
    return length;
}

/* max_slots= is the default of slots=, and a host with 0 slots is left out. Returns false if the
 * slots are no number. */
static bool translate_line(const char *line, struct strbuf *text)
{
    const size_t start = text->length;
    const char *slots = NULL, *most = NULL;
    line += strspn(line, BLANKS);
    if (*line == '#')
        return true;
    line += translate_host(line, text);
    for (; *(line += strspn(line, BLANKS)) && *line != '#'; line += word_length(line)) {
        if (take_name(&line, NAMES("max_slots", "max-slots", "slots_max", "slots-max"))) {
            most = line;
        } else if (take_name(&line, NAMES("slots", "cpu", "count"))) {
            slots = line;
        } else {
            const bool is_login = take_name(&line, NAMES("username", "user-name", "user_name"));
            text_addf(text, " %s%.*s", is_login ? "lo=" : "", (int)word_length(line), line);
        }
    }
    if (!slots && !most)
        return true;
    char number[16];
    uint32_t count = 0;
    slots = slots ? slots : most;
    str_format(number, sizeof(number), "%.*s", (int)strcspn(slots, "#" BLANKS), slots);
    const bool is_number = count_parse(number, &count);
    if (count > 0)
        text_addf(text, " slots=%u", count);
    else
        text_cut(text, start);
    return is_number;
}

/* Keeps the numbers of the lines. */
static void translate_file(const char *name, const char *file, struct strbuf *text,
                           struct strbuf *error)
{
    struct strbuf line = {0};
    for (unsigned number = 1; *file; number++) {
        const size_t length = strcspn(file, "\r\n");
        text_cut(&line, 0);
        text_add(&line, file, length);
        if (!translate_line(strbuf_text(&line), text))
            text_fail(error, "%s:%u: slots= needs a number", name, number);
        text_addf(text, "\n");
        file += length;
        if (*file)
            file += str_has_prefix(file, "\r\n") ? 2 : 1;
    }
    strbuf_fini(&line);
}

static void add_spec(struct host_entries *entries, const struct host_spec *spec)
{
    uint32_t slots = spec->processors;
    if (spec->slots)
        (void)count_parse(spec->slots, &slots);
    for (uint32_t i = 0; hostfile_starts(spec) && i < MAX_OF(spec->local_count, 1U); i++)
        add_entry(entries, spec, slots);
}

void host_entries_add_file(struct host_entries *entries, const char *name, const char *text,
                           struct strbuf *error)
{
    struct strbuf translated = {0};
    const size_t known = entries->count;
    translate_file(name, text, &translated, error);
    struct hostfile_cursor cursor = {.rest = strbuf_text(&translated)};
    for (int found; (found = hostfile_next(&cursor)) != 0;) {
        need_memory(found > 0);
        if (*cursor.error)
            text_fail(error, "%s:%u: %s", name, cursor.number, cursor.error);
        ARRAY_EACH(spec, cursor.line.specs, cursor.line.count)
            add_spec(entries, spec);
    }
    if (entries->count == known)
        text_fail(error, "%s names no host; write one name on each line", name);
    hostfile_cursor_fini(&cursor);
    strbuf_fini(&translated);
}

void host_entries_fini(struct host_entries *entries)
{
    ARRAY_EACH(entry, entries->items, entries->count) {
        strbuf_fini(&entry->name);
        strbuf_fini(&entry->line);
    }
    mem_free(entries->items);
}
