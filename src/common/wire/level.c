/* SPDX-License-Identifier: BSD-3-Clause */
/* Compares versions, and looks messages up in wire/levels.def. */
#include "wire/level.h"

#include <string.h>

bool level_allows(uint32_t level, const struct message *message)
{
    static const uint8_t first_level[UINT8_MAX + 1] = {
#define FIRST_LEVEL(type, first) [type] = first,
        LEVEL_MESSAGES(FIRST_LEVEL)
    };
    if (message->type == CMD_MBOX_PUT &&
        (message->cmd_mbox_put.offset || message->cmd_mbox_put.left))
        return level_has(level, RULE_LARGE_MAILBOXES);
    return level >= first_level[message->type];
}

struct version version_make(uint32_t oldest, uint32_t newest, const char *release)
{
    struct version version = {.oldest = oldest, .newest = newest};
    const size_t length = strspn(release, "0123456789abcdefghijklmnopqrstuvwxyz.+-~");
    memcpy(version.release, release, MIN_OF(length, sizeof(version.release) - 1));
    return version;
}

struct version version_or_protocol(const struct version *told, uint32_t protocol)
{
    if (told->newest)
        return *told;
    return version_make(protocol, protocol,
                        level_has(protocol, RULE_NEGOTIATION) ? "" : VERSION_FIRST_RELEASE);
}

bool version_equal(const struct version *a, const struct version *b)
{
    return a->newest == b->newest && str_equal(a->release, b->release);
}

bool version_speaks(const struct version *version, uint32_t level)
{
    return version->oldest <= level && level <= version->newest;
}

uint32_t version_common(const struct version *a, const struct version *b)
{
    const uint32_t level = MIN_OF(a->newest, b->newest);
    return version_speaks(a, level) && version_speaks(b, level) ? level : 0;
}

const char *version_words(const struct version *version, char words[VERSION_WORDS_BYTES])
{
    const char *blank = *version->release ? " " : "";
    if (version->oldest == version->newest)
        str_format(words, VERSION_WORDS_BYTES, "PVM%s%s (protocol %u)", blank, version->release,
                   version->newest);
    else
        str_format(words, VERSION_WORDS_BYTES, "PVM%s%s (protocols %u to %u)", blank,
                   version->release, version->oldest, version->newest);
    return words;
}

struct message version_to_message(const struct version *version)
{
    return (struct message){.type = DM_VERSION,
                            .dm_version = {version->oldest, version->newest, version->release}};
}
