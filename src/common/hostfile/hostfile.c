/* SPDX-License-Identifier: BSD-3-Clause */
/* Splits a hostfile into lines, and handles defaults and repeated hosts. */
#include "hostfile/hostfile.h"

#include "base/each.h"
#include "base/mem.h"
#include "base/str.h"
#include "base/utf8.h"

#include <string.h>

/* Where the reader is. */
struct place {
    const char *name;
    unsigned line;
    size_t names; /* read so far */
    const struct log_sink *log;
};

static int apply_defaults(struct host_spec *defaults, struct host_spec *spec)
{
    if (!str_equal(spec->name, "*"))
        return spec->is_here ? 0 : host_spec_inherit(spec, defaults);
    host_spec_fini(defaults);
    return host_spec_copy(defaults, spec);
}

int hostfile_next(struct hostfile_cursor *cursor)
{
    char copy[HOST_LINE_BYTES_MAX + 2]; /* a line that is too long stays too long */
    host_line_fini(&cursor->line);
    if (!*cursor->rest)
        return 0;
    cursor->number++;
    cursor->text = cursor->rest;
    cursor->length = strcspn(cursor->text, "\r\n");
    cursor->rest += cursor->length;
    if (*cursor->rest == '\r')
        cursor->rest++;
    if (*cursor->rest == '\n')
        cursor->rest++;
    str_format(copy, sizeof(copy), "%.*s", (int)cursor->length, cursor->text);
    if (host_line_parse(copy, &cursor->line, cursor->error, sizeof(cursor->error)) == 0)
        *cursor->error = '\0';
    ARRAY_EACH(spec, cursor->line.specs, cursor->line.count) {
        if (apply_defaults(&cursor->defaults, spec) < 0)
            return -1;
    }
    return 1;
}

void hostfile_cursor_fini(struct hostfile_cursor *cursor)
{
    host_line_fini(&cursor->line);
    host_spec_fini(&cursor->defaults);
}

bool hostfile_starts(const struct host_spec *spec)
{
    return !spec->deferred && !str_equal(spec->name, "*");
}

void hostfile_init(struct hostfile *hostfile)
{
    *hostfile = (struct hostfile){0};
    host_spec_init(&hostfile->defaults);
}

void hostfile_fini(struct hostfile *hostfile)
{
    ARRAY_EACH(spec, hostfile->specs, hostfile->count)
        host_spec_fini(spec);
    mem_free(hostfile->specs);
    host_spec_fini(&hostfile->defaults);
    hostfile_init(hostfile);
}

static void leave_out(struct hostfile *hostfile, const struct place *place, const char *why)
{
    hostfile->errors++;
    log_line(place->log, LOG_LEVEL_WARN, "%s:%u: %s", place->name, place->line, why);
}

const char *hostfile_fault(const void *bytes, size_t length)
{
    if (length > HOSTFILE_BYTES_MAX)
        return "it is longer than 4 MiB";
    return utf8_text_problem(bytes, length);
}

/* Lines with one name and different logins, ports or gateways may be different hosts, which the
 * master decides. A name that ip= makes a label stands for one host. */
static bool is_same_host(const struct host_spec *a, const struct host_spec *b)
{
    if (!str_equal(a->name, b->name))
        return false;
    const bool has_label = (a->address || b->address) && *a->name != '[';
    return has_label || host_spec_key(a) == host_spec_key(b);
}

/* An identical repetition is not an error: batch systems list a host once for each processor. */
static bool is_named_above(struct hostfile *hostfile, const struct place *place,
                           const struct host_spec *spec)
{
    char why[HOSTFILE_ERROR_BYTES];
    const struct host_spec *above = NULL;
    for (size_t i = hostfile->count; !spec->local_count && !above && i-- > 0;) {
        if (is_same_host(&hostfile->specs[i], spec))
            above = &hostfile->specs[i];
    }
    if (above && !host_spec_equal(above, spec)) {
        str_format(why, sizeof(why), "this host is named above, in line %u, with other options: "
                                     "keep one line for \"%.64s\"", above->line, spec->name);
        leave_out(hostfile, place, why);
    }
    return above != NULL;
}

static void move_spec(struct host_spec *to, struct host_spec *from)
{
    *to = *from;
    host_spec_init(from);
}

/* Leaves |spec| empty when it is kept. */
static int take_spec(struct hostfile *hostfile, const struct place *place, struct host_spec *spec)
{
    spec->line = place->line;
    if (str_equal(spec->name, "*")) {
        host_spec_fini(&hostfile->defaults);
        move_spec(&hostfile->defaults, spec);
        return 0;
    }
    if (host_spec_settle_slots(spec) < 0 ||
        MEM_GROW(&hostfile->specs, &hostfile->capacity, hostfile->count + 1) < 0)
        return -1;
    if (hostfile->count >= HOSTFILE_HOSTS_MAX)
        leave_out(hostfile, place, "too many hosts");
    else if (!is_named_above(hostfile, place, spec))
        move_spec(&hostfile->specs[hostfile->count++], spec);
    return 0;
}

static int take_line(struct hostfile *hostfile, struct place *place, struct hostfile_cursor *cursor)
{
    if (*cursor->error)
        leave_out(hostfile, place, cursor->error);
    place->names += cursor->line.count;
    ARRAY_EACH(spec, cursor->line.specs, cursor->line.count) {
        if (take_spec(hostfile, place, spec) < 0)
            return -1;
    }
    return 0;
}

int hostfile_read(struct hostfile *hostfile, const char *name, const char *text,
                  const struct log_sink *log)
{
    struct place place = {.name = name && *name ? name : "hostfile", .log = log};
    struct hostfile_cursor cursor = {.rest = text};
    int result = 0;
    while (result == 0 && (result = hostfile_next(&cursor)) > 0) {
        place.line = cursor.number;
        if (place.line > HOSTFILE_LINES_MAX || place.names > HOSTFILE_LINES_MAX) {
            leave_out(hostfile, &place, "too many lines: the rest is left out");
            break;
        }
        result = take_line(hostfile, &place, &cursor);
    }
    hostfile_cursor_fini(&cursor);
    if (result < 0)
        hostfile_fini(hostfile);
    return MIN_OF(result, 0);
}

const struct host_spec *hostfile_find(const struct hostfile *hostfile, const char *name)
{
    const struct host_spec *first = NULL;
    ARRAY_EACH(spec, hostfile->specs, hostfile->count) {
        if (!str_equal(spec->name, name))
            continue;
        if (spec->is_plain)
            return spec;
        first = first ? first : spec;
    }
    return first;
}

/* Among the lines with the name of |wanted|, prefers one that agrees with what it states. */
static const struct host_spec *find_line_of(const struct hostfile *hostfile,
                                            const struct host_spec *wanted)
{
    const struct host_spec *usual = hostfile_find(hostfile, wanted->name);
    const struct host_spec *found = usual && !host_specs_conflict(usual, wanted) ? usual : NULL;
    ARRAY_EACH(spec, hostfile->specs, hostfile->count) {
        if (!str_equal(spec->name, wanted->name) || host_specs_conflict(spec, wanted))
            continue;
        if (!found || host_spec_key(spec) == host_spec_key(wanted))
            found = spec;
    }
    return found ? found : usual;
}

const struct host_spec *hostfile_find_namesake(const struct hostfile *hostfile,
                                               const struct host_spec *spec)
{
    const struct host_spec *line = find_line_of(hostfile, spec);
    const bool differs = line && host_specs_conflict(line, spec) && !is_same_host(line, spec);
    return differs && !line->deferred ? line : NULL;
}

int hostfile_complete(const struct hostfile *hostfile, struct host_spec *spec)
{
    const struct host_spec *known = find_line_of(hostfile, spec);
    if (known) {
        spec->duplicate_allowed |= known->duplicate_allowed;
        spec->is_plain &= known->is_plain;
    }
    return host_spec_inherit(spec, known ? known : &hostfile->defaults);
}

const struct host_spec *hostfile_own(const struct hostfile *hostfile, const char *name)
{
    const struct host_spec *own = hostfile_find(hostfile, name);
    return own ? own : &hostfile->defaults;
}
