/* SPDX-License-Identifier: BSD-3-Clause */
/* Converts versions to and from words and messages. */
#include "wire/version.h"

#include "base/version.h"

#include <string.h>

struct version version_own(void)
{
    return version_make(PROTOCOL_VERSION, PVM_RELEASE);
}

struct version version_make(uint32_t protocol, const char *release)
{
    struct version version = {.protocol = protocol};
    const size_t length = strspn(release, "0123456789abcdefghijklmnopqrstuvwxyz.+-~");
    memcpy(version.release, release, MIN_OF(length, sizeof(version.release) - 1));
    return version;
}

const char *version_words(struct version version, char words[VERSION_WORDS_BYTES])
{
    str_format(words, VERSION_WORDS_BYTES, "PVM%s%s (protocol %u)", *version.release ? " " : "",
               version.release, version.protocol);
    return words;
}

struct message version_own_message(void)
{
    return (struct message){.type = DM_VERSION,
                            .dm_version = {PROTOCOL_VERSION, PROTOCOL_VERSION, PVM_RELEASE}};
}

struct version version_of_message(const struct message *message)
{
    return version_make(message->dm_version.newest, message->dm_version.release);
}
