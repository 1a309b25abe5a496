/* SPDX-License-Identifier: BSD-3-Clause */
/* The words of an offer, and the choice of a host. */
#include "base/software.h"

#include "base/program.h"

#include <ctype.h>
#include <string.h>

/* ---- words ---- */

void software_offer_parse(struct software_offer *offer, const char *text)
{
    *offer = (struct software_offer){};
    for (const char *end; text && (end = strchr(text, *SOFTWARE_SEPARATOR)); text = end + 1)
        strbuf_addf(&offer->words, "%.*s%c", (int)(end - text), text, 0);
    if (offer->words.failed)
        software_offer_fini(offer);
}

void software_offer_fini(struct software_offer *offer)
{
    strbuf_fini(&offer->words);
}

/* An offer is a part of base/folder_service.h's address, which has the second separator. */
void software_offer_add(struct strbuf *text, enum software_word kind, const char *word)
{
    const size_t length = strlen(word);
    if (strpbrk(word, SOFTWARE_SEPARATOR "\x1f"))
        return;
    for (const char *at = strbuf_text(text); *at; at += strcspn(at, SOFTWARE_SEPARATOR) + 1) {
        if (*at == (char)kind && strncmp(at + 1, word, length) == 0 &&
            at[1 + length] == *SOFTWARE_SEPARATOR)
            return;
    }
    strbuf_addf(text, "%c%s" SOFTWARE_SEPARATOR, (int)kind, word);
}

const char *software_next(const struct software_offer *offer, enum software_word kind,
                          const char *word)
{
    const char *first = strbuf_text(&offer->words), *end = first + offer->words.length;
    for (const char *at = word ? word + strlen(word) + 1 : first; at < end; at += strlen(at) + 1) {
        if (*at == (char)kind)
            return at + 1;
    }
    return nullptr;
}

const char *software_word(const struct software_offer *offer, enum software_word kind)
{
    const char *word = software_next(offer, kind, nullptr);
    return word ? word : "";
}

/* ---- paths ---- */

static const char *find_among(const struct software_offer *offer, enum software_word kind,
                              const char *path)
{
    SOFTWARE_EACH(root, offer, kind)
    {
        const size_t length = strlen(root);
        if (str_has_prefix(path, root) && (!path[length] || path[length] == '/'))
            return root;
    }
    return nullptr;
}

const char *software_find_root(const struct software_offer *offer, enum software_use use,
                               const char *path)
{
    const char *root = nullptr;
    if (use == SOFTWARE_USES_SYSTEM)
        root = find_among(offer, SOFTWARE_SYSTEM_ROOT, path);
    if (!root && use != SOFTWARE_USES_NONE)
        root = find_among(offer, SOFTWARE_ENVIRONMENT_ROOT, path);
    return root;
}

const char *software_find_command(const struct software_offer *offer, enum software_use use,
                                  const char *file)
{
    SOFTWARE_EACH(command, offer, SOFTWARE_COMMAND)
    {
        if (str_equal(program_last_name(command), program_last_name(file)) &&
            software_find_root(offer, use, command))
            return command;
    }
    return nullptr;
}

const char *software_find_shipped(const struct software_offer *offer, const char *file)
{
    if (find_among(offer, SOFTWARE_SHIPPED, file))
        return file;
    const char *command = software_find_command(offer, SOFTWARE_USES_ENVIRONMENT, file);
    return command && find_among(offer, SOFTWARE_SHIPPED, command) ? command : nullptr;
}

/* ---- the choice ---- */

static bool spells(const char *word, const char *lower)
{
    while (*word && tolower((unsigned char)*word) == *lower) {
        word++;
        lower++;
    }
    return !*word && !*lower;
}

enum software_choice software_read_choice(const char *word)
{
    if (word && spells(word, "mine"))
        return SOFTWARE_MINE;
    return word && spells(word, "host") ? SOFTWARE_OF_HOST : SOFTWARE_AUTOMATIC;
}

enum software_choice software_choose(const struct software_offer *offer, const char *option)
{
    const enum software_choice of_host = software_read_choice(option);
    if (offer->words.length == 0)
        return SOFTWARE_OF_HOST;
    return of_host != SOFTWARE_AUTOMATIC
               ? of_host
               : software_read_choice(software_word(offer, SOFTWARE_CHOICE));
}

/* Her /usr hides the host's own programs and drivers. So a venv that is merely active brings it
 * only if its Python would not run otherwise. */
enum software_use software_decide(const struct software_facts *facts)
{
    if (facts->choice == SOFTWARE_MINE)
        return SOFTWARE_USES_SYSTEM;
    if (facts->choice == SOFTWARE_OF_HOST || facts->has_profile)
        return SOFTWARE_USES_NONE;
    const bool wants_environment = facts->is_environment_active &&
                                   (facts->lacks_environment || facts->has_other_packages);
    const bool wants_system = facts->lacks_command ||
                              (facts->has_other_packages && !facts->is_environment_active) ||
                              (wants_environment && facts->is_venv &&
                               (facts->runs_from_environment || !facts->has_base));
    if (wants_system && !facts->has_gpu)
        return SOFTWARE_USES_SYSTEM;
    return wants_environment && (!facts->is_venv || facts->has_base) ? SOFTWARE_USES_ENVIRONMENT
                                                                     : SOFTWARE_USES_NONE;
}
