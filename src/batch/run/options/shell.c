/* SPDX-License-Identifier: BSD-3-Clause */
/* Follows the quotes, expansions, here-documents and commands of a script. */
#include "run/options/shell.h"

#include "base/command_words.h"
#include "base/each.h"
#include "base/mem.h"
#include "base/names.h"
#include "base/program.h"

#include <string.h>

enum { NESTING_MAX = 40, DOCUMENTS_MAX = 4 };

static const char word_ends[] = " \t\n;&|()<>";

struct document {
    struct cells delimiter;
    bool is_verbatim, strips_tabs, is_script;
};

struct scanner {
    struct placeholders *placeholders;
    const uint32_t *at;
    bool is_inner;                            /* the script is an argument of another shell */
    bool is_test;                             /* between [[ and ]] */
    struct document documents[DOCUMENTS_MAX]; /* their bodies follow this line */
    size_t document_count;
};

/* A simple command. Its words are without quotes, and each ends with 0. */
struct command {
    struct cells words, input; /* |input| follows <<< */
    size_t last;               /* where the last word begins */
    size_t first_document;
    unsigned open_cases;
    bool is_list; /* these words are no command, as in name=(...) */
};

static void scan_commands(struct scanner *scanner, bool is_enclosed, bool is_list);
static void scan_expansion(struct scanner *scanner, struct cells *word, bool is_quoted);

bool shell_is_named(const char *program)
{
    return is_one_of(program_last_name(program),
                     NAMES("sh", "bash", "dash", "ash", "ksh", "mksh", "zsh"));
}

static struct place *place_of(const struct scanner *scanner, uint32_t cell)
{
    return cell >= CELL_VALUE ? &scanner->placeholders->places[cell - CELL_VALUE] : NULL;
}

/* ---- quotes and expansions ---- */

/* Moves the next cell into |word|. */
static void take_cell(struct scanner *scanner, struct cells *word, enum quoting quoting)
{
    struct place *place = place_of(scanner, *scanner->at);
    if (place && place->depth == LAYERS_MAX)
        scanner->placeholders->is_lost = true;
    else if (place)
        place->layers[place->depth++] = quoting;
    cells_add(word, *scanner->at++);
}

static bool skip_cell(struct scanner *scanner, uint32_t cell)
{
    const bool is_there = *scanner->at == cell;
    if (is_there)
        scanner->at++;
    return is_there;
}

static void expect_cell(struct scanner *scanner, uint32_t cell)
{
    scanner->placeholders->is_lost |= !skip_cell(scanner, cell);
}

/* At a backslash, which quotes the bytes in |quoted|, or all if that is NULL. */
static void scan_backslash(struct scanner *scanner, struct cells *word, const char *quoted)
{
    const uint32_t next = *++scanner->at;
    if (next >= CELL_VALUE)
        place_demand_harmless(place_of(scanner, next), "after a backslash");
    else if (next == '\n')
        scanner->at++;
    else if (next && (!quoted || cell_is_among(next, quoted)))
        cells_add(word, *scanner->at++);
    else
        cells_add(word, '\\');
}

static void scan_single_quotes(struct scanner *scanner, struct cells *word, enum quoting quoting)
{
    for (scanner->at++; *scanner->at && *scanner->at != '\'';) {
        if (*scanner->at != '\\' || quoting != QUOTING_ESCAPES) {
            take_cell(scanner, word, quoting);
        } else if (cell_is_among(scanner->at[1], "nt")) {
            cells_add(word, scanner->at[1] == 'n' ? '\n' : '\t');
            scanner->at += 2;
        } else {
            scan_backslash(scanner, word, "\\'\"");
        }
    }
    expect_cell(scanner, '\'');
}

/* Text in which only $, ` and \ count, up to |end| or else to a double quote. */
static void scan_text(struct scanner *scanner, struct cells *word, const uint32_t *end)
{
    while (*scanner->at && (end ? scanner->at < end : *scanner->at != '"')) {
        if (*scanner->at == '\\')
            scan_backslash(scanner, word, end ? "$`\\" : "$`\\\"");
        else if (cell_is_among(*scanner->at, "$`"))
            scan_expansion(scanner, word, true);
        else
            take_cell(scanner, word, end ? QUOTING_DOCUMENT : QUOTING_DOUBLE);
    }
    if (end)
        scanner->placeholders->is_lost |= scanner->at != end;
    else
        expect_cell(scanner, '"');
}

/* Up to one of the |ends|. |is_quoted| inside "${...}", where the meaning of ' varies. */
static void scan_word(struct scanner *scanner, struct cells *word, const char *ends, bool is_quoted)
{
    while (*scanner->at && !cell_is_among(*scanner->at, ends)) {
        const size_t start = word->count;
        if (*scanner->at == '\\') {
            scan_backslash(scanner, word, NULL);
        } else if (*scanner->at == '\'') {
            scan_single_quotes(scanner, word, QUOTING_SINGLE);
            if (is_quoted)
                placeholders_demand_no_code(scanner->placeholders, cells_begin(word) + start,
                                            false);
        } else if (skip_cell(scanner, '"')) {
            scan_text(scanner, word, NULL);
        } else if (cell_is_among(*scanner->at, "$`")) {
            scan_expansion(scanner, word, is_quoted);
        } else {
            take_cell(scanner, word, is_quoted ? QUOTING_BRACES : QUOTING_NONE);
        }
    }
}

/* The bracket that closes the one at |at|, or the end of the script. */
static const uint32_t *find_closing(const uint32_t *at)
{
    const uint32_t open = *at, close = open == '(' ? ')' : ']';
    for (size_t depth = 0; *at; at++) {
        if (*at == open)
            depth++;
        if (*at == close && --depth == 0)
            break;
    }
    return at;
}

/* At ( or [. */
static void scan_arithmetic(struct scanner *scanner, bool is_subscript)
{
    const uint32_t *end = find_closing(scanner->at++);
    struct cells text = {0};
    scan_text(scanner, &text, end);
    expect_cell(scanner, *end ? *end : ')');
    if (is_subscript)
        placeholders_demand_keys(scanner->placeholders, cells_begin(&text));
    else
        placeholders_demand_numbers(scanner->placeholders, cells_begin(&text));
    mem_free(text.at);
}

/* After a (. */
static void scan_parentheses(struct scanner *scanner, bool is_list)
{
    const uint32_t *end = *scanner->at == '(' ? find_closing(scanner->at) : NULL;
    if (end && end[0] && end[1] == ')') {
        scan_arithmetic(scanner, false);
        expect_cell(scanner, ')');
    } else {
        scan_commands(scanner, true, is_list);
    }
}

/* A value may be a part of the name, unless that is as in $name{}. */
static void scan_name(struct scanner *scanner, struct cells *word, bool has_values)
{
    cells_add(word, CELL_VARIABLE);
    for (; cell_is_of_name(*scanner->at) || (has_values && *scanner->at >= CELL_VALUE);
         scanner->at++) {
        if (*scanner->at >= CELL_VALUE)
            place_demand_harmless(place_of(scanner, *scanner->at), "in the name of a variable");
        else
            cells_add(word, *scanner->at);
    }
    cells_add(word, CELL_RESULT);
}

/* After ${. */
static void scan_parameter(struct scanner *scanner, struct cells *word, bool is_quoted)
{
    struct cells rest = {0};
    scanner->placeholders->has_arithmetic |= *scanner->at == '!';
    if (cell_is_among(*scanner->at, "!#@*?$-"))
        scanner->at++;
    scan_name(scanner, word, true);
    if (*scanner->at == '[')
        scan_arithmetic(scanner, true);
    const bool is_range = *scanner->at == ':' && !cell_is_among(scanner->at[1], "-=?+");
    scan_word(scanner, &rest, "}", is_quoted);
    expect_cell(scanner, '}');
    if (is_range)
        placeholders_demand_numbers(scanner->placeholders, cells_begin(&rest));
    mem_free(rest.at);
}

static void scan_script(struct placeholders *placeholders, const uint32_t *script, bool is_inner)
{
    struct scanner scanner = {.placeholders = placeholders, .at = script, .is_inner = is_inner};
    scan_commands(&scanner, false, false);
    ARRAY_EACH(document, scanner.documents, scanner.document_count)
        mem_free(document->delimiter.at);
}

static void scan_backticks(struct scanner *scanner, bool is_quoted)
{
    struct cells script = {0};
    while (*scanner->at && *scanner->at != '`') {
        if (*scanner->at == '\\')
            scan_backslash(scanner, &script, is_quoted ? "$`\\\"" : "$`\\");
        else
            take_cell(scanner, &script, QUOTING_BACKTICKS);
    }
    expect_cell(scanner, '`');
    scan_script(scanner->placeholders, cells_begin(&script), scanner->is_inner);
    mem_free(script.at);
}

/* After a $. */
static void scan_dollar(struct scanner *scanner, struct cells *word, bool is_quoted)
{
    if (*scanner->at == '\'' && !is_quoted) {
        scan_single_quotes(scanner, word, QUOTING_ESCAPES);
    } else if (skip_cell(scanner, '(')) {
        scan_parentheses(scanner, false);
        cells_add(word, CELL_RESULT);
    } else if (*scanner->at == '[') {
        scan_arithmetic(scanner, false);
        cells_add(word, CELL_RESULT);
    } else if (skip_cell(scanner, '{')) {
        scan_parameter(scanner, word, is_quoted);
    } else if (cell_is_of_name(*scanner->at) || *scanner->at >= CELL_VALUE) {
        scan_name(scanner, word, *scanner->at >= CELL_VALUE);
    } else if (cell_is_among(*scanner->at, "!#@*?$-")) {
        scanner->at++;
        cells_add(word, CELL_RESULT);
    } else if (is_quoted || *scanner->at != '"') {
        cells_add(word, '$');
    }
}

/* False, and the rest of the script is passed over, if it is nested too deeply. */
static bool enter_nesting(struct scanner *scanner)
{
    if (++scanner->placeholders->nesting <= NESTING_MAX)
        return true;
    scanner->placeholders->is_lost = true;
    scanner->at = word_after(scanner->at) - 1;
    return false;
}

/* At a $ or a `. */
static void scan_expansion(struct scanner *scanner, struct cells *word, bool is_quoted)
{
    const bool is_dollar = *scanner->at++ == '$';
    if (enter_nesting(scanner)) {
        if (is_dollar) {
            scan_dollar(scanner, word, is_quoted);
        } else {
            scan_backticks(scanner, is_quoted);
            cells_add(word, CELL_RESULT);
        }
    }
    scanner->placeholders->nesting--;
}

/* ---- here-documents ---- */

/* Appends a line with its values, and returns the last of their places or NULL. */
static struct place *spell_line(const struct scanner *scanner, const uint32_t *line,
                                struct strbuf *text)
{
    struct place *place = NULL;
    for (; *line && *line != '\n'; line++) {
        if (*line >= CELL_VALUE)
            text_addf(text, "%s", (place = place_of(scanner, *line))->value);
        else
            text_add(text, &(char){(char)*line}, 1);
    }
    return place;
}

static bool ends_document(const struct scanner *scanner, const struct document *document,
                          const uint32_t *line)
{
    struct strbuf wanted = {0}, text = {0};
    const bool may_vary = spell_line(scanner, cells_begin(&document->delimiter), &wanted) != NULL;
    struct place *place = spell_line(scanner, line, &text);
    const size_t tabs = document->strips_tabs ? strspn(strbuf_text(&text), "\t") : 0;
    const bool is_equal = str_equal(strbuf_text(&text) + tabs, strbuf_text(&wanted));
    if (is_equal && place && !may_vary)
        place->problem = "in a here-document that it would end";
    strbuf_fini(&wanted);
    strbuf_fini(&text);
    return is_equal && (!place || may_vary);
}

static const uint32_t *line_after(const uint32_t *at)
{
    while (*at && *at++ != '\n')
        continue;
    return at;
}

/* In an inner script or a verbatim document, a value is written out and not passed in a variable.
 * Its newlines, a last \ or a leading tab would then change the document, so they are refused. */
static void demand_one_line(struct scanner *scanner, const struct document *document,
                            const uint32_t *at, const uint32_t *end)
{
    for (; at < end; at++) {
        struct place *place = place_of(scanner, *at);
        if (!place || !(scanner->is_inner || memchr(place->layers, QUOTING_VERBATIM, place->depth)))
            continue;
        const char *backslash = document->is_verbatim ? NULL : strrchr(place->value, '\\');
        if (strchr(place->value, '\n') || (backslash && !backslash[1]) ||
            (document->strips_tabs && *place->value == '\t'))
            place->problem = "in a here-document that takes one line without an indent";
    }
}

static void scan_document(struct scanner *scanner, const struct document *document)
{
    const uint32_t *start = scanner->at, *end = start;
    struct cells body = {0};
    while (*end && !ends_document(scanner, document, end))
        end = line_after(end);
    scanner->placeholders->is_lost |= !*end;
    while (document->is_verbatim && scanner->at < end)
        take_cell(scanner, &body, QUOTING_VERBATIM);
    scan_text(scanner, &body, end);
    demand_one_line(scanner, document, start, end);
    if (document->is_script)
        placeholders_demand_no_code(scanner->placeholders, cells_begin(&body), false);
    scanner->at = line_after(MAX_OF(scanner->at, end));
    mem_free(body.at);
}

static void scan_documents(struct scanner *scanner)
{
    struct document documents[DOCUMENTS_MAX];
    const size_t count = scanner->document_count;
    memcpy(documents, scanner->documents, sizeof(documents));
    scanner->document_count = 0;
    ARRAY_EACH(document, documents, count) {
        scan_document(scanner, document);
        mem_free(document->delimiter.at);
    }
}

static void skip_blanks(struct scanner *scanner)
{
    while (cell_is_among(*scanner->at, " \t") || (*scanner->at == '\\' && scanner->at[1] == '\n'))
        scanner->at += *scanner->at == '\\' ? 2 : 1;
}

/* After <<. */
static void scan_delimiter(struct scanner *scanner)
{
    struct document document = {.strips_tabs = skip_cell(scanner, '-')};
    skip_blanks(scanner);
    const uint32_t *start = scanner->at;
    scan_word(scanner, &document.delimiter, word_ends, false);
    for (; start < scanner->at; start++)
        document.is_verbatim |= cell_is_among(*start, "'\"\\");
    placeholders_demand_no_code(scanner->placeholders, cells_begin(&document.delimiter), false);
    if (scanner->document_count < DOCUMENTS_MAX) {
        scanner->documents[scanner->document_count++] = document;
    } else {
        scanner->placeholders->is_lost = true;
        mem_free(document.delimiter.at);
    }
}

/* ---- commands ---- */

/* At a < or >. */
static void scan_redirection(struct scanner *scanner, struct command *command)
{
    struct cells target = {0};
    const bool is_double = *scanner->at++ == '<' && skip_cell(scanner, '<');
    if (is_double && !skip_cell(scanner, '<')) {
        scan_delimiter(scanner);
    } else if (skip_cell(scanner, '(')) {
        scan_commands(scanner, true, false);
    } else {
        const bool is_copy = *scanner->at == '&';
        if (cell_is_among(*scanner->at, ">&|"))
            scanner->at++;
        skip_blanks(scanner);
        scan_word(scanner, is_double ? &command->input : &target, word_ends, false);
        if (is_copy) /* bash expands the word after >& twice */
            placeholders_demand_no_code(scanner->placeholders, cells_begin(&target), false);
    }
    mem_free(target.at);
}

static void scan_inner_script(struct scanner *scanner, const uint32_t *word)
{
    placeholders_note_variables(scanner->placeholders, word);
    scan_script(scanner->placeholders, word, true);
}

/* After an option, as in useradd -s /bin/sh, a shell is started only by a wrapper. */
static bool starts_shell(const uint32_t *first, const uint32_t *before, const uint32_t *word)
{
    char name[WORD_NAME_BYTES];
    return shell_is_named(word_name(word, name)) &&
           !word_is_one_of(first, NAMES("echo", "printf")) &&
           (*before != '-' || word_is(before, "--") ||
            command_wrapper_has(word_name(first, name), WRAPPER_STARTS_SHELLS));
}

/* The last word of ssh host "program {}" is a script. */
static bool is_remote_script(const struct command *command, const uint32_t *word)
{
    if (word != command->words.at + command->last || !word_is(command->words.at, "ssh"))
        return false;
    while (*word && !cell_is_among(*word, " \t\n"))
        word++;
    return *word;
}

/* |word| follows the name of a shell, whose script is the word after -c, a file or its input. */
static void follow_shell(struct scanner *scanner, const struct command *command,
                         const uint32_t *word)
{
    const uint32_t *end = command->words.at + command->words.count;
    bool has_script = false, reads_input = false;
    for (; word < end && cell_is_among(*word, "-+"); word = word_after(word)) {
        char name[WORD_NAME_BYTES];
        const char *letters = word[1] == '-' ? "" : word_name(word, name);
        has_script |= strchr(letters, 'c') != NULL;
        reads_input |= strchr(letters, 's') != NULL;
        if (strpbrk(letters, "oO") && word_after(word) < end)
            word = word_after(word);
    }
    if (has_script && word < end) {
        scan_inner_script(scanner, word);
    } else if (reads_input || word == end) {
        placeholders_demand_no_code(scanner->placeholders, cells_begin(&command->input), true);
        for (size_t i = command->first_document; i < scanner->document_count; i++)
            scanner->documents[i].is_script = true;
    }
}

/* Looks at what the command does with its words, and empties it. */
static void end_command(struct scanner *scanner, struct command *command)
{
    const uint32_t *first = cells_begin(&command->words), *end = first + command->words.count;
    const bool is_eval = word_is_one_of(first, NAMES("eval", "trap", "alias")),
               is_let = word_is(first, "let");
    const bool may_name = word_is_one_of(first, NAMES("printf", "test", "[", "[["));
    scanner->placeholders->has_arithmetic |= word_is_one_of(
        first, NAMES("declare", "typeset", "local", "readonly", "export", "read", "unset",
                     "mapfile", "readarray", "getopts", "wait"));
    for (const uint32_t *word = first, *before = first; word < end; word = word_after(word)) {
        scanner->placeholders->has_arithmetic |= (may_name || scanner->is_test) &&
                                                 word_is(word, "-v");
        if (is_eval) {
            placeholders_demand_no_code(scanner->placeholders, word, word == word_after(first));
        } else if (is_let) {
            placeholders_demand_numbers(scanner->placeholders, word);
        } else if (is_remote_script(command, word)) {
            scan_inner_script(scanner, word);
        } else if (starts_shell(first, before, word)) {
            follow_shell(scanner, command, word_after(word));
            break;
        }
        before = word;
    }
    mem_free(command->words.at);
    mem_free(command->input.at);
    *command = (struct command){.first_document = scanner->document_count,
                                .open_cases = command->open_cases,
                                .is_list = command->is_list};
}

/* At the start of a word: true for name=, name+= and name[...]=, whose subscript it scans. */
static bool scan_assignment(struct scanner *scanner, bool is_list)
{
    const uint32_t *at = scanner->at;
    while (cell_is_of_name(*at))
        at++;
    const uint32_t *bracket = *at == '[' ? at : NULL;
    if (at == scanner->at && !(bracket && is_list))
        return false;
    if (bracket && *(at = find_closing(bracket)))
        at++;
    if (*at == '+')
        at++;
    if (*at != '=')
        return false;
    if (bracket) {
        scanner->at = bracket;
        scan_arithmetic(scanner, true);
    }
    return true;
}

/* Between [[ and ]], both sides of -eq and its like are arithmetic. */
static void follow_test(struct scanner *scanner, const struct command *command,
                        const uint32_t *word)
{
    const char *const *comparisons = NAMES("-eq", "-ne", "-lt", "-le", "-gt", "-ge");
    const uint32_t *before = cells_begin(&command->words) + command->last;
    if (word_is_one_of(word, comparisons))
        placeholders_demand_numbers(scanner->placeholders, before);
    else if (word_is_one_of(before, comparisons))
        placeholders_demand_numbers(scanner->placeholders, word);
    scanner->is_test = !word_is(word, "]]");
}

/* True if |word| leads up to the name of the command. */
static bool follow_first_word(struct scanner *scanner, struct command *command,
                              const uint32_t *word)
{
    struct place *place = word_is_value(word) ? place_of(scanner, *word) : NULL;
    if (word_is(word, "case"))
        command->open_cases++;
    else if (command->open_cases > 0 && word_is(word, "esac"))
        command->open_cases--;
    scanner->is_test |= word_is(word, "[[");
    /* As in sh -c {}: the value is the command of the inner shell, and gets no quotes for it. */
    if (place && scanner->is_inner && !scanner->is_test && !command->open_cases &&
        !command->is_list && place->depth > 1 && place->layers[place->depth - 1] == QUOTING_NONE)
        place->depth--;
    return word_is_one_of(word, NAMES("if", "then", "elif", "else", "while", "until", "do", "!",
                                      "{", "time", "command", "builtin"));
}

static void scan_argument(struct scanner *scanner, struct command *command)
{
    struct cells word = {0};
    const bool is_first = command->words.count == 0;
    const uint64_t name = word_name_hash(scanner->at);
    const bool is_assignment = scan_assignment(scanner, command->is_list);
    scan_word(scanner, &word, word_ends, false);
    const uint32_t *cells = cells_begin(&word);
    bool is_descriptor = cell_is_among(*scanner->at, "<>");
    for (const uint32_t *at = cells; *at; at++) {
        is_descriptor &= cell_is_among(*at, "0123456789");
        if (*at >= CELL_VALUE && is_assignment)
            place_of(scanner, *at)->variable = name;
    }
    if (word_is_value(cells) && cell_is_among(*scanner->at, "<>") && scanner->at[-1] == *cells)
        place_of(scanner, *cells)->is_glued = true;
    if (scanner->is_test)
        follow_test(scanner, command, cells);
    if (!is_descriptor &&
        !(is_first && (is_assignment || follow_first_word(scanner, command, cells)))) {
        command->last = command->words.count;
        for (size_t i = 0; i <= word.count; i++)
            cells_add(&command->words, cells[i]);
    }
    mem_free(word.at);
    if (skip_cell(scanner, '('))
        scan_parentheses(scanner, is_assignment || cell_is_among(scanner->at[-2], "?*+@!"));
}

static void scan_comment(struct scanner *scanner)
{
    struct cells comment = {0};
    while (*scanner->at && *scanner->at != '\n')
        take_cell(scanner, &comment, QUOTING_COMMENT);
    mem_free(comment.at);
}

/* Up to the end of the script, or if |is_enclosed| past the ) that belongs to no case. */
static void scan_commands(struct scanner *scanner, bool is_enclosed, bool is_list)
{
    struct command command = {.first_document = scanner->document_count, .is_list = is_list};
    enter_nesting(scanner);
    for (skip_blanks(scanner); *scanner->at; skip_blanks(scanner)) {
        const uint32_t cell = *scanner->at;
        if (cell == '#') {
            scan_comment(scanner);
        } else if (cell_is_among(cell, "<>")) {
            scan_redirection(scanner, &command);
        } else if (!cell_is_among(cell, word_ends)) {
            scan_argument(scanner, &command);
        } else if (cell == ')' && !command.open_cases) {
            break;
        } else {
            end_command(scanner, &command);
            scanner->at++;
            if (cell == '(')
                scan_parentheses(scanner, command.open_cases > 0);
            if (cell == '\n')
                scan_documents(scanner);
            command.first_document = scanner->document_count;
        }
    }
    end_command(scanner, &command);
    scanner->placeholders->is_lost |= skip_cell(scanner, ')') != is_enclosed;
    scanner->placeholders->nesting--;
}

void shell_find_places(const struct cells *script, struct place *places, size_t count)
{
    struct placeholders placeholders = {.places = places};
    scan_script(&placeholders, cells_begin(script), false);
    placeholders_conclude(&placeholders, count);
}
