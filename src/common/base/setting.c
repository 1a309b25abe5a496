/* SPDX-License-Identifier: BSD-3-Clause */
/* Parses the values of settings, spells them, and words what is wrong with one. */
#include "base/setting.h"

#include "base/size.h"
#include "base/str.h"
#include "base/vmname.h"

#include <stdlib.h>
#include <string.h>

#define BLANKS " \t\r\n\v\f"
#define OFF_WORDS "0 off no false none"
#define ON_WORDS "1 on yes true"

enum { SHOWN_BYTES_MAX = 48 }; /* of a bad value */

enum type {
    TYPE_CHOICE,
    TYPE_NUMBER,
    TYPE_DURATION,
    TYPE_SIZE,
    TYPE_PORTS,
    TYPE_TEXT_OR_OFF,
    TYPE_MACHINE,
    TYPE_ABSOLUTE_PATH,
    TYPE_TEXT
};

/* The words of the table. */
#define SWITCH CHOICE("off on")
#define CHOICE(list) .type = TYPE_CHOICE, .words = (list)
#define NUMBER(least, most) .type = TYPE_NUMBER, .min = (double)(least), .max = (double)(most)
#define DURATION(least, most) .type = TYPE_DURATION, .min = (least), .max = (most)
#define SIZE(most) .type = TYPE_SIZE, .max = (double)(most)
#define PORTS .type = TYPE_PORTS
#define TEXT_OR_OFF(bytes) .type = TYPE_TEXT_OR_OFF, .max = (bytes)
#define MACHINE .type = TYPE_MACHINE
#define ABSOLUTE_PATH .type = TYPE_ABSOLUTE_PATH
#define PATH TEXT
#define TEXT .type = TYPE_TEXT
#define REFUSED SETTING_REFUSED
#define BAD_IS_OFF SETTING_BAD_IS_OFF
#define BAD_IS_ON SETTING_BAD_IS_ON
#define BAD_IS_CUT SETTING_BAD_IS_CUT
#define EMPTY_IS_ON SETTING_EMPTY_IS_ON
#define OCTAL SETTING_OCTAL
#define CAPPED SETTING_CAPPED
#define SPELLED_OUT SETTING_SPELLED_OUT
#define OF_DAEMON SETTING_OF_DAEMON
#define IGNORED SETTING_IGNORED

static const struct row {
    const char *name;
    const char *standard;
    unsigned flags;
    enum type type;
    const char *words;
    double min, max;
} rows[] = {
#define SETTING(name, type, standard, flags, sentence, page) {#name, standard, flags, type},
#define GIVEN(name, sentence) {#name, "(none)", SETTING_GIVEN, TEXT},
#include "base/settings.def"
};

static const struct time_unit {
    char names[8];
    double seconds;
} time_units[] = {{"ms", 1e-3}, {"s", 1}, {"m min", 60}, {"h", 3600}, {"d", 86400}};

const char *setting_name(enum setting setting)
{
    return rows[setting].name;
}

bool setting_has(enum setting setting, enum setting_flags flag)
{
    return rows[setting].flags & flag;
}

enum setting setting_find(const char *name, size_t length)
{
    size_t i = 0;
    while (i < SETTING_COUNT && (strncmp(rows[i].name, name, length) != 0 || rows[i].name[length]))
        i++;
    return (enum setting)i;
}

/* ---- words ---- */

static const char *next_word(const char *words)
{
    words += strcspn(words, " ");
    return *words ? words + 1 : words;
}

/* Returns the place of |word| among |words|, or -1. */
static int place_of(const char *word, const char *words)
{
    const size_t length = strlen(word);
    for (int place = 0; *words; place++, words = next_word(words))
        if (strcspn(words, " ") == length && strncmp(words, word, length) == 0)
            return place;
    return -1;
}

/* Copies |text| in lower case, without the white space around it. False if it is too long. */
static bool make_word(char word[SETTING_WORD_BYTES], const char *text)
{
    text += strspn(text, BLANKS);
    size_t length = strlen(text);
    while (length > 0 && strchr(BLANKS, text[length - 1]))
        length--;
    const size_t kept = MIN_OF(length, (size_t)SETTING_WORD_BYTES - 1);
    for (size_t i = 0; i < kept; i++)
        word[i] = (char)(text[i] >= 'A' && text[i] <= 'Z' ? text[i] - 'A' + 'a' : text[i]);
    word[kept] = '\0';
    return kept == length;
}

static bool is_off(const char *word)
{
    return place_of(word, OFF_WORDS) >= 0;
}

static bool read_choice(const struct row *row, const char *word, double *place)
{
    if (!(row->flags & SPELLED_OUT) && place_of(word, row->words) < 0) {
        if (is_off(word))
            word = "off";
        else if (place_of(word, ON_WORDS) >= 0)
            word = "on";
    }
    *place = place_of(word, row->words);
    return *place >= 0;
}

/* ---- numbers ---- */

/* Reads the number at the start of |word|, and returns its length. */
static size_t read_leading(const struct row *row, const char *word, double *number)
{
    const size_t length = size_read_number(word, number);
    if (row->flags & OCTAL) {
        char *end;
        const long long whole = strtoll(word, &end, 0);
        if (end == word + length)
            *number = (double)whole;
    }
    return length;
}

/* Returns 0 if the type has no such unit. */
static double factor_of(enum type type, const char *name)
{
    if (type == TYPE_SIZE)
        return size_of_unit(name, SIZE_BINARY);
    name += strspn(name, " ");
    for (size_t i = 0; type == TYPE_DURATION && *name && i < ARRAY_LEN(time_units); i++)
        if (place_of(name, time_units[i].names) >= 0)
            return time_units[i].seconds;
    return *name ? 0 : 1;
}

/* Drops the fraction of all but a duration. */
static bool fit_range(const struct row *row, struct setting_value *value)
{
    double *number = &value->number;
    value->is_capped = row->flags & CAPPED && *number > row->max;
    if (value->is_capped)
        *number = row->max;
    if (!(*number >= row->min && *number <= row->max))
        return false;
    if (row->type != TYPE_DURATION || *number == 0)
        *number = (double)(int64_t)*number;
    return true;
}

static bool read_number(const struct row *row, struct setting_value *value)
{
    const char *word = is_off(value->word) ? "0" : value->word;
    double *number = &value->number;
    const size_t length = read_leading(row, word, number);
    const double factor = factor_of(row->type, word + length), exact = *number * factor;
    *number = exact;
    return length > 0 && factor > 0 && fit_range(row, value) &&
           (factor != 1 || *number == exact || exact > row->max);
}

/* ---- values ---- */

static bool read_value(const struct row *row, const char *text, struct setting_value *value)
{
    *value = (struct setting_value){.number = 1, .text = text};
    const bool is_word = make_word(value->word, text);
    switch (row->type) {
    case TYPE_CHOICE:
        return is_word && read_choice(row, value->word, &value->number);
    case TYPE_NUMBER:
    case TYPE_DURATION:
    case TYPE_SIZE:
        return is_word && read_number(row, value);
    case TYPE_PORTS:
        return is_word && ports_parse(value->word, &value->ports) == 0;
    case TYPE_TEXT_OR_OFF:
        value->number = !is_word || !is_off(value->word);
        return (double)strlen(text) <= row->max;
    case TYPE_MACHINE:
        return vm_name_is_valid(text);
    case TYPE_ABSOLUTE_PATH:
        return *text == '/';
    case TYPE_TEXT:
        break;
    }
    return true;
}

/* Returns false if the default applies to the bad |text|. */
static bool read_bad_value(const struct row *row, const char *text, struct setting_value *value)
{
    if (row->flags & (BAD_IS_OFF | BAD_IS_ON))
        return read_value(row, row->flags & BAD_IS_ON ? "on" : "off", value);
    make_word(value->word, text);
    return row->flags & BAD_IS_CUT && read_leading(row, value->word, &value->number) > 0 &&
           fit_range(row, value);
}

static bool is_empty(const struct row *row, const char *text)
{
    return !text[row->type <= TYPE_PORTS ? strspn(text, BLANKS) : 0];
}

struct setting_value setting_parse(enum setting setting, const char *text)
{
    const struct row *row = &rows[setting];
    struct setting_value value;
    if (text && is_empty(row, text))
        text = row->flags & EMPTY_IS_ON ? "on" : NULL;
    const bool is_bad = text && !read_value(row, text, &value);
    const bool is_set = text && (!is_bad || read_bad_value(row, text, &value));
    if (!is_set && *row->standard == '(')
        value = (struct setting_value){.is_open = true};
    else if (!is_set)
        CHECK(read_value(row, row->standard, &value));
    value.is_set = is_set;
    value.is_bad = is_bad;
    return value;
}

static void spell_size(double bytes, char word[SETTING_WORD_BYTES])
{
    static const char suffixes[][2] = {"", "k", "m", "g", "t"};
    unsigned long long count = (unsigned long long)bytes;
    size_t unit = 0;
    for (; count && count % 1024 == 0 && unit + 1 < ARRAY_LEN(suffixes); unit++)
        count /= 1024;
    str_format(word, SETTING_WORD_BYTES, "%llu%s", count, suffixes[unit]);
}

const char *setting_text(enum setting setting, struct setting_value *value)
{
    const struct row *row = &rows[setting];
    const char *words = row->words;
    if (value->is_open)
        return row->standard;
    if (row->type > TYPE_PORTS)
        return value->number ? value->text : "off";
    if (row->type == TYPE_CHOICE) {
        for (int place = 0; place < (int)value->number; place++)
            words = next_word(words);
        str_format(value->word, sizeof(value->word), "%.*s", (int)strcspn(words, " "), words);
    } else if (row->type == TYPE_SIZE) {
        spell_size(value->number, value->word);
    } else if (row->type != TYPE_PORTS) {
        str_format(value->word, sizeof(value->word), "%.15g", value->number);
    }
    return value->word;
}

/* ---- messages ---- */

static void list_words(const char *words, char *text, size_t size_bytes)
{
    for (size_t used = 0; *words; words = next_word(words)) {
        const char *separator = *next_word(words) ? ", " : " or ";
        used += str_format(text + used, size_bytes - used, "%s%.*s", used ? separator : "",
                           (int)strcspn(words, " "), words);
    }
}

void setting_allowed(enum setting setting, char *text, size_t size_bytes)
{
    const struct row *row = &rows[setting];
    char most[SETTING_WORD_BYTES];
    switch (row->type) {
    case TYPE_CHOICE:
        list_words(row->words, text, size_bytes);
        break;
    case TYPE_NUMBER:
        str_format(text, size_bytes, "a whole number from %.15g to %.15g", row->min, row->max);
        break;
    case TYPE_DURATION:
        str_format(text, size_bytes, "a time from %.15g to %.15g in seconds, or with ms, m, h or d",
                   row->min, row->max);
        break;
    case TYPE_SIZE:
        spell_size(row->max, most);
        str_format(text, size_bytes, "a size in bytes, or with k, m, g or t, of at most %s", most);
        break;
    case TYPE_PORTS:
        str_copy(text, size_bytes, "a port from 1 to 65535, or a range such as 7000-7099");
        break;
    case TYPE_TEXT_OR_OFF:
        str_format(text, size_bytes, "off, or a text of at most %.15g bytes", row->max);
        break;
    case TYPE_MACHINE:
        str_format(text, size_bytes,
                   "at most %d letters, digits, '.', '_' and '-', not starting with a dot",
                   VM_NAME_BASE_BYTES_MAX);
        break;
    case TYPE_ABSOLUTE_PATH:
        str_copy(text, size_bytes, "an absolute path");
        break;
    case TYPE_TEXT:
        str_copy(text, size_bytes, "any text");
        break;
    }
}

void setting_complain(enum setting setting, const char *option, const char *text,
                      char complaint[SETTING_COMPLAINT_BYTES])
{
    const size_t size = SETTING_COMPLAINT_BYTES;
    const char *name = rows[setting].name;
    size_t used = str_format(complaint, size, option ? "%s " : "%s=", option ? option : name);
    size_t shown = 0;
    for (; text[shown] && shown < SHOWN_BYTES_MAX; shown++) {
        const unsigned char byte = (unsigned char)text[shown];
        used += str_format(complaint + used, size - used, byte < ' ' ? "\\x%02x" : "%c", byte);
    }
    used += str_format(complaint + used, size - used, "%s", text[shown] ? "..." : "");
    if (option)
        used += str_format(complaint + used, size - used, " (%s)", name);
    used += str_format(complaint + used, size - used, ": must be ");
    setting_allowed(setting, complaint + used, size - used);
}

void setting_warn(enum setting setting, const char *text, char warning[SETTING_COMPLAINT_BYTES])
{
    struct setting_value value = setting_parse(setting, text);
    setting_complain(setting, NULL, text, warning);
    const size_t used = strlen(warning);
    str_format(warning + used, SETTING_COMPLAINT_BYTES - used, "; using %s%s",
               value.is_set ? "" : "the default ", setting_text(setting, &value));
}
