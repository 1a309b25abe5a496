/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The table of environment variables (settings.def), and the one parser of their values.
 * settings/settings.h reads them from the environment.
 *
 *   SWITCH              1, on, yes, true; or 0, off, no, false, none
 *   CHOICE("a b")       one of the words; for "on" and "off" also their synonyms
 *   NUMBER(min, max)    a whole number, decimal or 0x hexadecimal
 *   DURATION(min, max)  seconds with decimals, or with a unit: ms, s, m, min, h, d
 *   SIZE(max)           bytes, or with a unit: k, m, g, t, also as KB or KiB
 *   PORTS               base/ports.h
 *   TEXT_OR_OFF(bytes)  a word for off, or any text of at most that length
 *   MACHINE             the name of a virtual machine: base/vmname.h
 *   TEXT, PATH, ABSOLUTE_PATH
 *
 * The first six ignore letter case and the white space around a value; texts count byte for byte.
 * A word for off is also the number 0. An empty value is like none.
 */
#ifndef BASE_SETTING_H
#define BASE_SETTING_H

#include "base/ports.h"

#include <stdbool.h>
#include <stddef.h>

enum setting {
#define SETTING(name, type, standard, flags, sentence, page) SETTING_##name,
#define GIVEN(name, sentence) SETTING_##name,
#include "base/settings.def"
#undef SETTING
#undef GIVEN
    SETTING_COUNT
};

enum setting_flags {
    /* The effect of a bad value. Without any of these the default applies. */
    SETTING_REFUSED = 1 << 0, /* the daemon does not start */
    SETTING_BAD_IS_OFF = 1 << 1,
    SETTING_BAD_IS_ON = 1 << 2,
    SETTING_BAD_IS_CUT = 1 << 3, /* the number at its start counts, if that is in range */
    /* Spellings. */
    SETTING_EMPTY_IS_ON = 1 << 4,
    SETTING_OCTAL = 1 << 5,       /* a whole number that begins with 0 is octal */
    SETTING_CAPPED = 1 << 6,      /* a number above the range is its upper end */
    SETTING_SPELLED_OUT = 1 << 7, /* a choice without synonyms */
    /* Readers. */
    SETTING_OF_DAEMON = 1 << 8, /* the daemon names a bad value at its start, and goes on */
    SETTING_IGNORED = 1 << 9,   /* none */
    SETTING_GIVEN = 1 << 10     /* PVM sets it; it is not parsed */
};

enum { SETTING_WORD_BYTES = 64, SETTING_COMPLAINT_BYTES = 512 };

/* Without a value, or with a bad one, it holds what applies instead. */
struct setting_value {
    bool is_set;    /* the text decided the value */
    bool is_bad;    /* the text is not allowed */
    bool is_capped; /* the text is above the range, and stands for its upper end */
    bool is_open;   /* there is no value and no default: the reader decides, and |number| is 0 */
    /* Seconds, bytes, or the place of a choice among its words. On is 1, and so is any text. */
    double number;
    struct ports ports;
    /* For setting_text(). */
    const char *text;
    char word[SETTING_WORD_BYTES];
};

const char *setting_name(enum setting setting);
bool setting_has(enum setting setting, enum setting_flags flag);
/* Looks up the first |length| bytes of |name|. Returns SETTING_COUNT if there is no such row. */
enum setting setting_find(const char *name, size_t length);

/* |text| may be NULL. The result may point into it. */
struct setting_value setting_parse(enum setting setting, const char *text);
/* Returns the value in its standard spelling, which parses to the same value. For an open one it
 * returns the description of the default. The result may point into |value|. */
const char *setting_text(enum setting setting, struct setting_value *value);

/* Writes what is allowed: "a number from 1 to 1024". */
void setting_allowed(enum setting setting, char *text, size_t size_bytes);
/* Writes "NAME=text: must be ...", or with an |option| that stands for the variable,
 * "-x text (NAME): must be ...". */
void setting_complain(enum setting setting, const char *option, const char *text,
                      char complaint[SETTING_COMPLAINT_BYTES]);
/* The same for a reader that goes on: adds the value that applies instead. */
void setting_warn(enum setting setting, const char *text, char warning[SETTING_COMPLAINT_BYTES]);

#endif
