/* SPDX-License-Identifier: BSD-3-Clause */
/* The parser for one line of host names and options. */
#include "hostfile/hostline.h"

#include "base/each.h"
#include "base/mem.h"
#include "base/software.h"
#include "base/thresholds.h"
#include "base/str.h"
#include "base/utf8.h"
#include "hostfile/ssh_options.h"

#include <stdlib.h>
#include <string.h>

enum {
    SSH_PORT = 22,
    PROCESSORS_MAX = 1000000,
    PROCESSES_MAX = 999 /* MPICH writes host:N for N processes; a greater N is surely a port */
};

struct reader {
    const char *at;
    char word[HOST_LINE_BYTES_MAX + 1];
    bool follows_comma;       /* a comma precedes |word| */
    struct host_spec common;  /* prefixes and options: they hold for all names of the line */
    unsigned option_count;
    struct ssh_options ssh;
    bool is_verbatim;         /* only a blank ends a word, as in the options of ssh */
    char *error;
    size_t error_bytes;
};

static int refuse(struct reader *reader, const char *format, ...) PRINTF_LIKE(2, 3);

static int refuse(struct reader *reader, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    str_format_args(reader->error, reader->error_bytes, format, args);
    va_end(args);
    return -1;
}

/* If an option is given twice, the first value counts (HF-2). */
static int keep_first(struct reader *reader, char **place, const char *text, size_t length)
{
    if (!*place)
        *place = mem_strndup(text, length);
    return *place ? 0 : refuse(reader, "no memory");
}

static bool is_number(const char *text)
{
    return *text && !text[strspn(text, "0123456789")];
}

/* ---- words ---- */

/* The length of the first of |texts| with which |at| begins; 0 = none. */
static size_t prefix_length(const char *at, const char *const *texts, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        if (str_has_prefix(at, texts[i]))
            return strlen(texts[i]);
    }
    return 0;
}

/* Editors and web pages leave invisible characters: DOS's end of file, and in UTF-8 the no-break
 * space, the zero-width space and the byte order mark. */
static size_t blank_length(const char *at)
{
    static const char *const unseen[] = {"\x1a", "\xc2\xa0", "\xe2\x80\x8b", UTF8_MARK};
    return *at && strchr(" \t\r\n\v\f", *at) ? 1 : prefix_length(at, unseen, ARRAY_LEN(unseen));
}

/* MPI's other limits on the processes of a host, which have no effect. */
static bool is_slots(const char *word)
{
    static const char *const names[] = {"max_slots=", "max-slots=", "cpu=", "count="};
    return prefix_length(word, names, ARRAY_LEN(names)) > 0;
}

static bool is_comma(char c)
{
    return c == ',' || c == ';';
}

/* A value may hold a # or a comma: there a comma separates only when no more of the value follows.
 */
static bool ends_word(struct reader *reader, bool in_value)
{
    const char *at = reader->at;
    if (reader->is_verbatim)
        return blank_length(at);
    if (!in_value)
        return blank_length(at) || is_comma(*at) || *at == '#';
    if (!is_comma(*at))
        return blank_length(at);
    at++;
    return !*at || blank_length(at) || is_comma(*at) || str_has_prefix(at, "sp=") || is_slots(at) ||
           host_spec_option(&reader->common, at);
}

/* Copies the next word without its quotes. Returns 1, 0 at the end or a comment, -1 on error. */
static int next_word(struct reader *reader)
{
    reader->follows_comma = false;
    while (blank_length(reader->at) || is_comma(*reader->at)) {
        reader->follows_comma |= is_comma(*reader->at);
        reader->at += MAX_OF(blank_length(reader->at), 1u);
    }
    if (!*reader->at || *reader->at == '#')
        return 0;
    char quote = '\0';
    bool in_value = false;
    size_t length = 0;
    for (; *reader->at && (quote || !ends_word(reader, in_value)); reader->at++) {
        const char c = *reader->at;
        in_value |= c == '=';
        if (quote ? c == quote : c == '"' || c == '\'')
            quote = quote ? '\0' : c;
        else
            reader->word[length++] = c;
    }
    reader->word[length] = '\0';
    return quote ? refuse(reader, "an unmatched quote: close it with %c", quote) : 1;
}

/* ---- options ---- */

static int take_speed(struct reader *reader)
{
    int64_t speed;
    if (reader->common.speed_given)
        return 0;
    if (str_to_i64(reader->word + 3, &speed) < 0 || speed < 1 || speed > INT32_MAX)
        return refuse(reader, "\"%.64s\": sp= takes a positive number", reader->word);
    reader->common.speed = (int32_t)speed;
    reader->common.speed_given = true;
    return 0;
}

static int refuse_option(struct reader *reader)
{
    static const char *const meant[][2] = {
        {"speed=", "sp"}, {"login=", "lo"}, {"user=", "lo"},   {"username=", "lo"}, {"path=", "ep"},
        {"dir=", "wd"},   {"cwd=", "wd"},   {"daemon=", "dx"}, {"address=", "ip"},  {"vmid=", "id"},
        {"gateway=", "via"}, {"gpu=", "gpus"}, {"cpus=", "slots"}, {"cores=", "slots"},
    };
    const char *word = reader->word, *value = strchr(word, '=');
    if (!value && reader->common.setup)
        return refuse(reader, "unknown option \"%.64s\": put the commands between plain quotes, as "
                              "in setup='module load gcc'", word);
    if (!value && reader->common.python)
        return refuse(reader, "unknown option \"%.64s\": put the command between plain quotes, as "
                              "in python='apptainer exec image.sif python3'", word);
    if (!value)
        return refuse(reader, "unknown option \"%.64s\": write options without blanks, as in "
                              "lo=name, commas between hosts, and # before a comment", word);
    for (size_t i = 0; i < ARRAY_LEN(meant); i++) {
        if (str_has_prefix(word, meant[i][0]))
            return refuse(reader, "unknown option \"%.64s\": write %s%.64s", word, meant[i][1],
                          value);
    }
    return refuse(reader,
                  "unknown option \"%.64s\": known are lo= dx= ep= wd= sp= bx= so= ip= id= "
                  "port= via= ssh= slots= gpus= load= memfree= setup= python= software= "
                  "slurm= partition= account= time= salloc=",
                  word);
}

/* Stores an address without its brackets. */
static int keep_address(struct reader *reader, char **place, const char *text)
{
    const size_t length = strlen(text);
    const size_t bracket = length > 2 && text[0] == '[' && text[length - 1] == ']';
    return keep_first(reader, place, text + bracket, length - 2 * bracket);
}

/* [login@]name[,...]. No word may look like an option of ssh. */
static bool is_gateway_list(const char *text)
{
    for (const char *at = text;; at++) {
        const size_t length = strcspn(at, "@,");
        if (length == 0 || *at == '-' || strcspn(at, " \t/") < length)
            return false;
        at += length;
        if (!*at)
            return true;
    }
}

static bool is_count(const char *text, int64_t least, int64_t most)
{
    int64_t count;
    return is_number(text) && (*text != '0' || !text[1]) && str_to_i64(text, &count) == 0 &&
           count >= least && count <= most;
}

static int take_option(struct reader *reader)
{
    const char *word = reader->word;
    char **place = host_spec_option(&reader->common, word);
    if (++reader->option_count >= HOST_WORDS_MAX)
        return refuse(reader, "more than %d words", HOST_WORDS_MAX);
    if (str_has_prefix(word, "sp="))
        return take_speed(reader);
    if (!place)
        return is_slots(word) ? 0 : refuse_option(reader);
    const char *value = strchr(word, '=') + 1;
    if (place == &reader->common.address)
        return keep_address(reader, place, value);
    if (place == &reader->common.via && !is_gateway_list(value))
        return refuse(reader, "\"%.64s\": write gateways as in via=name or via=login@outer,inner",
                      word);
    if (place == &reader->common.ssh && !ssh_options_are_valid(value))
        return refuse(reader, "\"%.64s\": join each option to its value, as in ssh='-Jgate -C'",
                      word);
    if (place == &reader->common.slots && !is_count(value, 1, HOST_SLOTS_MAX))
        return 0; /* such as MPI's slots=0, which releases have accepted */
    if (place == &reader->common.gpus && !is_count(value, 0, HOST_GPUS_MAX))
        return refuse(reader, "\"%.64s\": gpus= counts the GPUs, from 0 to %d", word,
                      HOST_GPUS_MAX);
    if (place == &reader->common.load && !thresholds_set_load(&(struct thresholds){0}, value))
        return refuse(reader, "\"%.64s\": load= takes %s", word, THRESHOLD_LOAD_FORMS);
    if (place == &reader->common.memfree && !thresholds_set_memfree(&(struct thresholds){0}, value))
        return refuse(reader, "\"%.64s\": memfree= takes %s", word, THRESHOLD_MEMFREE_FORMS);
    if (place == &reader->common.software && software_read_choice(value) == SOFTWARE_AUTOMATIC)
        return refuse(reader, "\"%.64s\": write software=mine or software=host", word);
    if (place == &reader->common.nodes && !is_count(value, 1, HOST_NODES_MAX))
        return refuse(reader, "\"%.64s\": slurm= counts the nodes, from 1 to %d", word,
                      HOST_NODES_MAX);
    if (place == &reader->common.time && (!*value || value[strspn(value, "0123456789:-")]))
        return refuse(reader,
                      "\"%.64s\": write time= as for Slurm: minutes as in 90, or 4:00:00, "
                      "or days and hours as in 2-12",
                      word);
    if (keep_first(reader, place, value, strlen(value)) < 0)
        return -1;
    if (str_has_prefix(word, "so=tk:") && !host_spec_token_life_s(&reader->common))
        return refuse(reader, "\"%.64s\": a token lives 1 to %d seconds", word,
                      HOST_TOKEN_LIFE_MAX_S);
    return 0;
}

/* ---- names ---- */

/* `local`, `local:N`, `slurm`, `slurm:N` (not PVM 3 forms: hosts that come without ssh). */
static int take_local_count(struct reader *reader, struct host_spec *spec)
{
    const size_t length = strcspn(spec->name, ":");
    int64_t count = 1;
    spec->by_slurm = strncmp(spec->name, "slurm", MAX_OF(length, strlen("slurm"))) == 0;
    if (!spec->by_slurm && strncmp(spec->name, "local", MAX_OF(length, strlen("local"))) != 0)
        return 0;
    if (spec->name[length] && (str_to_i64(spec->name + length + 1, &count) < 0 || count < 1 ||
                               count > HOST_LOCAL_MAX))
        return refuse(reader, "\"%.64s\": the number of %s must be 1 to %d", spec->name,
                      spec->by_slurm ? "nodes" : "local hosts", HOST_LOCAL_MAX);
    spec->local_count = (uint32_t)count;
    return 0;
}

/* GNU parallel's @groups/ and N/. Returns the rest of |name|. */
static const char *take_processors(struct host_spec *spec, const char *name)
{
    if (*name == '@' && strchr(name, '/'))
        name = strchr(name, '/') + 1;
    const size_t digits = strspn(name, "0123456789");
    const unsigned long count = strtoul(name, NULL, 10);
    if (name[digits] != '/' || !name[digits + 1] || count == 0 || count > PROCESSORS_MAX)
        return name;
    spec->processors = (uint32_t)count;
    return name + digits + 1;
}

/* A host may also have the name ssh. Then the line ends, or goes on with a comma or an option. */
static bool is_ssh_command(const struct reader *reader, const char *name)
{
    const char *next = reader->at + strspn(reader->at, " \t");
    const size_t length = strcspn(next, " \t\r\n,;#=");
    return str_equal(name, "ssh") && length > 0 && (*next == '-' || next[length] != '=');
}

static int next_verbatim_word(struct reader *reader)
{
    reader->is_verbatim = true;
    const int found = next_word(reader);
    reader->is_verbatim = false;
    return found;
}

/* Takes the word, such as -4Cp22, and the next word if that is the value of its last option. */
static int take_ssh_word(struct reader *reader)
{
    for (const char *at = reader->word + 1; *at; at++) {
        const char letter = *at, *value = "";
        const enum ssh_option_kind kind = ssh_option_kind(letter);
        if (kind == SSH_OPTION_REFUSED)
            return refuse(reader, "\"%.64s\" is not an option of an ssh login; leave it out",
                          reader->word);
        if (kind == SSH_OPTION_WITH_VALUE && at[1])
            value = at + 1;
        else if (kind == SSH_OPTION_WITH_VALUE && next_verbatim_word(reader) > 0)
            value = reader->word;
        if (kind == SSH_OPTION_WITH_VALUE && !*value)
            return refuse(reader, "the option -%c of ssh needs a value", letter);
        if (ssh_option_take(&reader->ssh, &reader->common, letter, value) < 0)
            return refuse(reader, "no memory");
        if (kind == SSH_OPTION_WITH_VALUE)
            break;
    }
    return 0;
}

/* Takes the options of ssh that come next. */
static int take_ssh_options(struct reader *reader)
{
    for (;;) {
        while (blank_length(reader->at))
            reader->at += blank_length(reader->at);
        if (*reader->at != '-')
            return 0;
        if (next_verbatim_word(reader) < 0)
            return -1;
        if (str_equal(reader->word, "--"))
            return 0;
        if (take_ssh_word(reader) < 0)
            return -1;
    }
}

/* ssh prefers a login or port before the host to those in [ssh://][login@]name[:port]. */
static void drop_overridden(const struct host_spec *earlier, char *host)
{
    const bool is_uri = str_has_prefix(host, "ssh://");
    char *name = host + (is_uri ? strlen("ssh://") : 0);
    const char *at = strrchr(name, '@');
    if (at && earlier->login)
        memmove(name, at + 1, strlen(at));
    char *colon = strrchr(name, ':');
    if (is_uri && earlier->port && colon && is_number(colon + 1))
        *colon = '\0';
}

/* The rest of `ssh [OPTIONS] HOST [OPTIONS]`. The host becomes the word. */
static int take_ssh_command(struct reader *reader)
{
    char host[sizeof(reader->word)];
    if (take_ssh_options(reader) < 0)
        return -1;
    if (next_word(reader) <= 0)
        return refuse(reader, "the ssh command names no host; write it as in \"ssh -p 2222 "
                              "login@host\"");
    str_copy(host, sizeof(host), reader->word);
    drop_overridden(&reader->common, host);
    if (take_ssh_options(reader) < 0)
        return -1;
    str_copy(reader->word, sizeof(reader->word), host);
    const struct strbuf *words = &reader->ssh.words;
    return words->length ? keep_first(reader, &reader->common.ssh, words->text, words->length) : 0;
}

/* Returns |word| without the forms of GNU parallel, or NULL on error. */
static const char *take_parallel_forms(struct reader *reader, struct host_line *line,
                                       const char *word)
{
    struct host_spec *spec = &line->specs[line->count - 1];
    const char *name = take_processors(spec, word);
    const bool is_command = line->count == 1 && is_ssh_command(reader, name);
    spec->is_here = str_equal(name, ":");
    line->is_of_parallel |= name != word || is_command || spec->is_here;
    if (is_command)
        return take_ssh_command(reader) < 0 ? NULL : reader->word;
    return name;
}

/* [&][$][ssh://][login@]name. A blank may stand between the prefix and the name: `& node7`. */
static int take_name(struct reader *reader, struct host_line *line)
{
    const char *name = reader->word;
    for (; *name == '&' || *name == '$'; name++) {
        if (line->count > 0)
            return refuse(reader, "\"%.64s\": put & and $ at the start of a line", reader->word);
        reader->common.deferred |= *name == '&';
        reader->common.duplicate_allowed |= *name == '$';
    }
    if (!*name && name != reader->word)
        return 0;
    if (MEM_GROW(&line->specs, &line->capacity, line->count + 1) < 0)
        return refuse(reader, "no memory");
    struct host_spec *spec = &line->specs[line->count++];
    host_spec_init(spec);
    if (!(name = take_parallel_forms(reader, line, name)))
        return -1;
    strbuf_add(&line->written, name, strlen(name) + 1);
    if (line->written.failed)
        return refuse(reader, "no memory");
    if (spec->is_here)
        name = "localhost";
    name += str_has_prefix(name, "ssh://") ? strlen("ssh://") : 0;
    const char *at = strrchr(name, '@');
    if (at && keep_first(reader, &spec->login, name, (size_t)(at - name)) < 0)
        return -1;
    name = at ? at + 1 : name;
    if (!*name || strlen(name) > HOST_NAME_BYTES_MAX || strchr(name, '='))
        return refuse(reader,
                      "\"%.64s\" is not a host name: begin with a name, or with * for options "
                      "of all hosts",
                      reader->word);
    if (keep_first(reader, &spec->name, name, strlen(name)) < 0)
        return -1;
    return take_local_count(reader, spec);
}

/* 1 to 65535, or 0 for any other text. */
static int64_t port_of(const char *text)
{
    int64_t port;
    const bool is_decimal = is_number(text) && *text != '0' && str_to_i64(text, &port) == 0;
    return is_decimal && port <= UINT16_MAX ? port : 0;
}

/* name:port and [address]:port. More colons without brackets are an IPv6 address. */
static int split_port(struct reader *reader, struct host_spec *spec)
{
    char *name = spec->name, *colon = strrchr(name, ':');
    if (!colon || colon == name || (colon != strchr(name, ':') && colon[-1] != ']'))
        return 0;
    *colon++ = '\0';
    const int64_t port = port_of(colon);
    if (port > 0 && port != SSH_PORT && port <= PROCESSES_MAX)
        return refuse(reader, "\"%.48s:%s\" is not clear: write \"%.48s slots=%s\" if it counts "
                              "processes, or \"%.48s port=%s\" for a port of ssh",
                      name, colon, name, colon, name, colon);
    mem_free(spec->port);
    spec->port = NULL;
    return keep_first(reader, &spec->port, colon, strlen(colon));
}

/* Without ip= we connect to the name, so it must be a valid address. */
static int take_as_address(struct reader *reader, struct host_spec *spec)
{
    const char *name = spec->name;
    if (strpbrk(name + 1, "[{"))
        return refuse(reader,
                      "\"%.64s\": ranges are not expanded; name each host "
                      "(`scontrol show hostnames` lists those of Slurm)",
                      name);
    if (split_port(reader, spec) < 0)
        return -1;
    if (is_number(name) || *name == '-' || strpbrk(name, "/ "))
        return refuse(reader,
                      "\"%.64s\" is not a host name: write one as in node7 or "
                      "login@node7, and # before a comment",
                      name);
    if (*name != '[')
        return 0;
    if (name[strlen(name) - 1] != ']')
        return refuse(reader, "\"%.64s\": write an IPv6 address as in [2001:db8::7]", name);
    return keep_address(reader, &spec->address, name);
}

static int complete(struct reader *reader, struct host_spec *spec)
{
    spec->deferred = reader->common.deferred;
    spec->duplicate_allowed = reader->common.duplicate_allowed;
    if (host_spec_inherit(spec, &reader->common) < 0)
        return refuse(reader, "no memory");
    const bool is_label = spec->address || spec->local_count || host_spec_token_life_s(spec);
    if (!is_label && take_as_address(reader, spec) < 0)
        return -1;
    if (spec->port && !port_of(spec->port))
        return refuse(reader, "\"%.64s\" is not a port: write a number from 1 to 65535",
                      spec->port);
    spec->is_plain = !spec->login && !spec->port && !spec->via && !spec->ssh;
    return 0;
}

/* ---- lines ---- */

static int read_line(struct reader *reader, struct host_line *line)
{
    int found;
    if (strlen(reader->at) > HOST_LINE_BYTES_MAX)
        return refuse(reader, "longer than %d bytes", HOST_LINE_BYTES_MAX);
    while ((found = next_word(reader)) > 0) {
        const bool is_listed = reader->follows_comma && !strchr(reader->word, '=');
        if (reader->follows_comma && line->count == 0)
            return refuse(reader, "begin the line with a host, and write # before a comment");
        if (is_listed && reader->option_count > 0)
            return refuse(reader, "\"%.64s\" comes after options: give it a line of its own",
                          reader->word);
        if ((line->count == 0 || is_listed ? take_name(reader, line) : take_option(reader)) < 0)
            return -1;
    }
    for (size_t i = 0; found == 0 && i < line->count; i++)
        found = complete(reader, &line->specs[i]);
    if (line->count == 0 && (reader->common.deferred || reader->common.duplicate_allowed))
        return refuse(reader, "no host name");
    return found;
}

static int parse_line(struct reader *reader, struct host_line *line)
{
    *line = (struct host_line){0};
    host_spec_init(&reader->common);
    const int result = read_line(reader, line);
    line->common = reader->common;
    strbuf_fini(&reader->ssh.words);
    if (result < 0)
        host_line_fini(line);
    return result;
}

int host_line_parse(const char *text, struct host_line *line, char *error, size_t error_bytes)
{
    struct reader reader = {.at = text, .error = error, .error_bytes = error_bytes};
    return parse_line(&reader, line);
}

/* Returns false and appends nothing if the line can stay as it is. */
static bool anchor_line(const char *text, const char *directory, struct strbuf *anchored)
{
    char error[1];
    struct host_line line;
    struct reader reader = {
        .at = text, .ssh.directory = directory, .error = error, .error_bytes = sizeof(error)};
    if (parse_line(&reader, &line) < 0)
        return false;
    if (reader.ssh.has_relative_file) {
        strbuf_addf(anchored, "%s%s", line.common.deferred ? "&" : "",
                    line.common.duplicate_allowed ? "$" : "");
        const char *written = line.written.text;
        ARRAY_EACH(spec, line.specs, line.count) {
            strbuf_addf(anchored, "%s", spec == line.specs ? "" : ",");
            if (spec->processors)
                strbuf_addf(anchored, "%u/", spec->processors);
            host_word_format(written, anchored);
            written += strlen(written) + 1;
        }
        host_spec_format_options(&line.common, anchored);
    }
    host_line_fini(&line);
    return reader.ssh.has_relative_file;
}

bool host_lines_anchor(const char *text, const char *directory, struct strbuf *anchored)
{
    char copy[HOST_LINE_BYTES_MAX + 2]; /* a line that is too long stays too long */
    bool has_changed = false;
    while (*text) {
        const size_t length = strcspn(text, "\r\n"), ending = strspn(text + length, "\r\n");
        str_format(copy, sizeof(copy), "%.*s", (int)length, text);
        if (strstr(copy, "ssh") && anchor_line(copy, directory, anchored))
            has_changed = true;
        else
            strbuf_add(anchored, text, length);
        strbuf_add(anchored, text + length, ending);
        text += length + ending;
    }
    return has_changed;
}

void host_line_fini(struct host_line *line)
{
    ARRAY_EACH(spec, line->specs, line->count)
        host_spec_fini(spec);
    mem_free(line->specs);
    strbuf_fini(&line->written);
    host_spec_fini(&line->common);
    *line = (struct host_line){0};
}

static const char *why_not_one(const struct host_line *line)
{
    if (line->count != 1)
        return line->count ? "several hosts in one word: put blanks between them" : "no host name";
    const struct host_spec *spec = line->specs;
    const bool has_prefix = spec->deferred || spec->duplicate_allowed || *spec->name == '*';
    return has_prefix ? "* & $ and # are for hostfiles only" : NULL;
}

int host_spec_parse(const char *text, struct host_spec *spec, char *error, size_t error_bytes)
{
    struct host_line line;
    if (host_line_parse(text, &line, error, error_bytes) < 0)
        return -1;
    const char *wrong = why_not_one(&line);
    if (!wrong && host_spec_settle_slots(line.specs) < 0)
        wrong = "no memory";
    if (wrong)
        str_copy(error, error_bytes, wrong);
    else
        *spec = line.specs[--line.count];
    host_line_fini(&line);
    return wrong ? -1 : 0;
}
