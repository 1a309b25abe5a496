/* SPDX-License-Identifier: BSD-3-Clause */
/* Versions of daemons, and what each level allows. A level is the daemon protocol that a virtual
 * machine speaks at present; core/replicated/negotiate.h chooses it. */
#ifndef WIRE_LEVEL_H
#define WIRE_LEVEL_H

#include "wire/levels.def"
#include "wire/msgs.h"

enum { LEVEL_ANY = 0, LEVEL_OLDEST = 3, LEVEL_NEWEST = PROTOCOL_DAEMON_VERSION };

/* The value of a rule is its first level. */
enum level_rule {
#define LEVEL_RULE(name, first) RULE_##name = first,
    LEVEL_RULES(LEVEL_RULE)
#undef LEVEL_RULE
};

static inline bool level_has(uint32_t level, enum level_rule rule)
{
    return level >= (uint32_t)rule;
}

/* True if daemons at |level| understand |message|. */
bool level_allows(uint32_t level, const struct message *message);

/* The release of all daemons before RULE_NEGOTIATION. */
#define VERSION_FIRST_RELEASE "0.1.0"

enum { VERSION_RELEASE_BYTES = 32, VERSION_WORDS_BYTES = 80 };

struct version {
    uint32_t oldest, newest; /* the protocols that a daemon speaks; 0 = unknown */
    char release[VERSION_RELEASE_BYTES];
};

/* Keeps of |release| only what a version number may contain, since it comes from another host. */
struct version version_make(uint32_t oldest, uint32_t newest, const char *release);
/* |told| if it is known, else the version of a daemon that names only its |protocol|. */
struct version version_or_protocol(const struct version *told, uint32_t protocol);
bool version_equal(const struct version *a, const struct version *b);
bool version_speaks(const struct version *version, uint32_t level);
/* The newest protocol that both speak, or 0. */
uint32_t version_common(const struct version *a, const struct version *b);
/* Writes and returns "PVM 4.0.0 (protocols 3 to 9)". */
const char *version_words(const struct version *version, char words[VERSION_WORDS_BYTES]);
/* A DM_VERSION that points into |version|. */
struct message version_to_message(const struct version *version);

#endif
