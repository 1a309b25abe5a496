/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The user's *offer* of her software to hosts that lack it (pvm-fs(1)), and the rule by which a
 * host takes it. Her computer makes the offer (run/software/offer.h), and pvm-fs mounts the
 * software on a host (src/batch/fs).
 *
 * An offer is a text of words, each of which begins with an enum software_word and ends with
 * SOFTWARE_SEPARATOR. The empty text offers nothing.
 */
#ifndef BASE_SOFTWARE_H
#define BASE_SOFTWARE_H

#include "base/str.h"

#define FS_PROGRAM "pvm-fs"
#define SOFTWARE_SEPARATOR "\x1e"
#define SOFTWARE_KIND_FORMAT "%s on %s" /* the sysname and machine of uname(2) */
/* The offer, for a process that sees her software. A launch of its own passes that offer on. */
#define SOFTWARE_VARIABLE "PVMFOLDERSOFTWARE"
/* pvm-fs OPTION OFFER prints the digit of the enum software_use that this host would have. */
#define SOFTWARE_TRIAL_OPTION "--software-trial"
#define SOFTWARE_DETACHED_REFUSAL                                                                  \
    "a detached run cannot use your software, because this computer may be closed; leave out "     \
    "--detach or --software mine"
#define SOFTWARE_DETACHED_SHIP_REFUSAL                                                             \
    "a detached run cannot fetch your environment, because this computer may be closed; leave "    \
    "out --detach or --ship"

enum software_word {
    SOFTWARE_ORIGIN = 'O',   /* the tid of a task on her computer */
    SOFTWARE_COMPUTER = 'I', /* its computer_identity(), in hexadecimal */
    SOFTWARE_KIND = 'K',     /* its system and processor */
    SOFTWARE_CHOICE = 'W',   /* the value of --software */
    SOFTWARE_PROJECT = 'D',  /* her working directory */
    /* The *roots*, which a host mounts at their own paths. */
    SOFTWARE_ENVIRONMENT_ROOT = 'E', /* her active environment first, then what belongs to it */
    SOFTWARE_SYSTEM_ROOT = 'S',      /* /usr and its like, and her PVM */
    SOFTWARE_PVM_RUN = 'R',          /* the path of that program */
    SOFTWARE_PVM_LIBRARIES = 'L',    /* the directory of her libpvm3 */
    SOFTWARE_BASE = 'B',             /* the real path of the Python on which her venv is built */
    SOFTWARE_SHIPPED = 'H',          /* under --ship, a path of the environment that hosts get */
    SOFTWARE_SENDER = 'M', /* then the directory with the Python package pvm, which sends it */
    /* A host can check these beforehand. */
    SOFTWARE_COMMAND = 'C', /* the path of an installed program that the command runs */
    SOFTWARE_PYTHON = 'Y',  /* the path of its Python */
    SOFTWARE_PACKAGE = 'P'  /* "MODULE VERSION SITE", for a package that her code imports */
};

enum software_choice { SOFTWARE_AUTOMATIC, SOFTWARE_MINE, SOFTWARE_OF_HOST };

/* The roots that a host mounts. The last includes those of the environment. */
enum software_use { SOFTWARE_USES_NONE, SOFTWARE_USES_ENVIRONMENT, SOFTWARE_USES_SYSTEM };

/* The words of an offer, each with its NUL. It begins as zeros. */
struct software_offer {
    struct strbuf words;
};

/* Declares |word|, the text of each word of that |kind|. */
#define SOFTWARE_EACH(word, offer, kind)                                                           \
    for (const char *word = software_next(offer, kind, nullptr); (word);                           \
         (word) = software_next(offer, kind, word))

/* |text| may be nullptr. Without memory the offer is empty. */
void software_offer_parse(struct software_offer *offer, const char *text);
void software_offer_fini(struct software_offer *offer);
/* Appends a word to the |text| of an offer, unless it has that, or |word| has a separator. */
void software_offer_add(struct strbuf *text, enum software_word kind, const char *word);
/* The word of that |kind| behind |word|, or the first for nullptr; nullptr at the end. */
const char *software_next(const struct software_offer *offer, enum software_word kind,
                          const char *word);
/* The first word of that |kind|, or "". */
const char *software_word(const struct software_offer *offer, enum software_word kind);

/* Returns the root in which |path| lies, or nullptr. */
const char *software_find_root(const struct software_offer *offer, enum software_use use,
                               const char *path);
/* Returns her command that has the last name of |file| and lies in a root, or nullptr. */
const char *software_find_command(const struct software_offer *offer, enum software_use use,
                                  const char *file);
/* The same for the environment of --ship, but |file| itself if it lies in that. */
const char *software_find_shipped(const struct software_offer *offer, const char *file);

/* Reads "mine" or "host", in any letter case. Anything else, and nullptr, is automatic. */
enum software_choice software_read_choice(const char *word);
/* The host's |option|, which may be nullptr, goes before the user's flag. */
enum software_choice software_choose(const struct software_offer *offer, const char *option);

struct software_facts {
    enum software_choice choice;
    bool has_profile; /* ~/.pvmprofile has put software of its own into PATH */
    bool has_gpu;
    bool lacks_command;      /* one outside her environment */
    bool has_other_packages; /* or lacks one */
    bool is_environment_active, lacks_environment, runs_from_environment;
    bool is_venv;
    bool has_base; /* the venv finds her version of Python without her /usr */
};

enum software_use software_decide(const struct software_facts *facts);

#endif
