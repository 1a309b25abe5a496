/* SPDX-License-Identifier: BSD-3-Clause */
/* Follows the scripts on a new host. */
#include "deploy/dialog.h"

#include "base/each.h"
#include "base/loader.h"
#include "base/processor.h"
#include "base/version.h"

#include <string.h>

#define INSTALL "install pvm there, or name it by dx="
#define ILLEGAL_INSTRUCTION "status 132" /* of a shell whose command has got SIGILL */
#define OR_STATIC "build pvm there, or put a release's static daemon into lib/pvm3/agent here"

enum { MEGABYTE = 1000000, LIBC_BYTES_MAX = 100 * MEGABYTE };
enum {
#define COPIES(variable, otherwise, below) +1 /* NOLINT(bugprone-macro-parentheses) */
#define STATE(variable, otherwise, below)
#define WORK(variable, otherwise, below)
    CACHES = 0
#include "base/places.def"
};

/* Returns the rest of |line| if its first word is |word|, else NULL. */
static const char *skip_word(const char *line, const char *word)
{
    if (!str_has_prefix(line, word))
        return NULL;
    line += strlen(word);
    if (*line == ' ')
        return line + 1;
    return *line ? NULL : line;
}

static bool take_once(char *field, size_t size_bytes, const char *text)
{
    if (!text || !*text || *field)
        return false;
    str_copy(field, size_bytes, text);
    return true;
}

static enum dialog_line take_line_of_search(struct dialog *dialog, const char *line)
{
    const char *machine = skip_word(line, "pvm-agent?");
    if (machine) {
        str_copy(dialog->machine, sizeof(dialog->machine), machine);
        dialog->state = DIALOG_ASKED;
    } else if (str_equal(line, "pvm-gzip") && !dialog->has_gzip) {
        dialog->has_gzip = true;
    } else if (!take_once(dialog->other, sizeof(dialog->other), skip_word(line, "pvm-other"))) {
        return DIALOG_OTHER;
    }
    return DIALOG_PROGRESS;
}

static bool take_received(struct dialog *dialog, const char *text)
{
    int64_t bytes;
    if (!text || str_to_i64(text, &bytes) < 0 || bytes <= (int64_t)dialog->received_bytes ||
        bytes > (dialog->wants_libc ? LIBC_BYTES_MAX : (int64_t)bundle_bytes(dialog->bundle)))
        return false;
    dialog->received_bytes = (size_t)bytes;
    return true;
}

static bool take_refusal(struct dialog *dialog, const char *text)
{
    const size_t length = strlen(dialog->refusals);
    if (!text || dialog->refusal_count == CACHES)
        return false;
    dialog->refusal_count++;
    str_format(dialog->refusals + length, sizeof(dialog->refusals) - length, "%s%s",
               length && *text ? "; " : "", text);
    return true;
}

/* A quota shows only when a write fails. The script has consumed a part of its input by then, so
 * the next cache needs a new login. Returns true if a cache is left. */
static bool advance_to_next_cache(struct dialog *dialog)
{
    char refusal[sizeof(dialog->folder) + sizeof(dialog->write_error)];
    const char *slash = strrchr(dialog->folder, '/');
    if (!*dialog->write_error || !slash)
        return false;
    str_format(refusal, sizeof(refusal), "%.*s: %s", (int)(slash - dialog->folder), dialog->folder,
               dialog->write_error);
    take_refusal(dialog, refusal);
    *dialog->folder = *dialog->write_error = '\0';
    dialog->received_bytes = 0;
    dialog->wants_libc = false;
    return dialog->refusal_count < CACHES;
}

bool dialog_has_libc(const struct dialog *dialog)
{
    return dialog->bundle->need_count > 0 &&
           str_equal(dialog->bundle->processor, dialog->bundles->libc_processor);
}

static bool advance_to_libc(struct dialog *dialog)
{
    if (!*dialog->run_error || dialog->wants_libc || !dialog_has_libc(dialog))
        return false;
    *dialog->folder = *dialog->run_error = '\0';
    dialog->received_bytes = 0;
    dialog->wants_libc = true;
    return true;
}

static enum dialog_line take_line_of_copy(struct dialog *dialog, const char *line)
{
    const bool is_stored = str_equal(line, "pvm-stored");
    if (is_stored || str_equal(line, "pvm-cached")) {
        dialog->state = DIALOG_STARTING;
        return is_stored ? DIALOG_STORED : DIALOG_PROGRESS;
    }
    const bool is_taken = take_received(dialog, skip_word(line, "pvm-received")) ||
                          take_refusal(dialog, skip_word(line, "pvm-refused")) ||
                          take_once(dialog->folder, sizeof(dialog->folder),
                                    skip_word(line, "pvm-folder")) ||
                          take_once(dialog->run_error, sizeof(dialog->run_error),
                                    skip_word(line, "pvm-unfit")) ||
                          take_once(dialog->write_error, sizeof(dialog->write_error),
                                    skip_word(line, "pvm-unwritten"));
    return is_taken ? DIALOG_PROGRESS : DIALOG_OTHER;
}

enum dialog_line dialog_line(struct dialog *dialog, const char *line)
{
    if (dialog->state == DIALOG_FINDING)
        return take_line_of_search(dialog, line);
    return dialog->state == DIALOG_COPYING ? take_line_of_copy(dialog, line) : DIALOG_OTHER;
}

static void name_bundle_command(const char *processor, struct strbuf *words)
{
    strbuf_addf(words, "; on such a computer with PVM, `pvmd -bundle %s >pvmd-%s` makes that file",
                processor, processor);
}

static void explain_absence(const struct dialog *dialog, const char *processor,
                            struct strbuf *words)
{
    const char *of_linux = skip_word(dialog->machine, "Linux"), *problem = dialog->bundles->problem;
    const bool has_none = of_linux && (*problem || dialog->bundles->count == 0);
    if (!has_none && processor_of_kind(processor) && *dialog->bundles->agents_command) {
        strbuf_addf(words, "%s has the processor %s, for which this installation has no daemon; "
                           "run `%s` in PVM's source directory, or install pvm in ~/.local there",
                    dialog->host, processor, dialog->bundles->agents_command);
        return;
    }
    if (has_none)
        strbuf_addf(words, "%s has no pvmd of this release, and this installation has none to copy "
                           "(%s); " OR_STATIC, dialog->host, *problem ? problem : "see `pvm log`");
    else
        strbuf_addf(words, "%s is a %s; " INSTALL, dialog->host,
                    of_linux ? of_linux : dialog->machine);
    if (!*processor || skip_word(dialog->machine, "Darwin")) /* a Mac makes no bundle */
        return;
    if (!has_none)
        strbuf_addf(words, ", or put %spvmd-%s into lib/pvm3/agent here",
                    processor_of_kind(processor) ? "a release's " : "", processor);
    name_bundle_command(processor, words);
}

static bool choose_bundle(struct dialog *dialog, struct strbuf *words)
{
    char system[sizeof(dialog->machine)], processor[BUNDLE_PROCESSOR_BYTES];
    str_copy(system, sizeof(system), dialog->machine);
    char *blank = strchr(system, ' ');
    if (blank)
        *blank = '\0';
    if (!blank || !bundle_name_processor(processor, system, blank + 1))
        *processor = '\0';
    ARRAY_EACH(bundle, dialog->bundles->items, dialog->bundles->count) {
        if (str_equal(bundle->processor, processor)) {
            dialog->bundle = bundle;
            dialog->state = DIALOG_COPYING;
            return true;
        }
    }
    if (*dialog->other)
        strbuf_addf(words, "it has PVM %s, but needs " PVM_RELEASE ", which cannot be sent: ",
                    dialog->other);
    if (*dialog->machine)
        explain_absence(dialog, processor, words);
    else
        strbuf_addf(words, "%s has neither pvmd nor uname; " INSTALL, dialog->host);
    return false;
}

/* The loader of an older C library names the missing GLIBC_ version. Under another C library the
 * loader itself is missing, and the shell says "not found" of the program. */
static void explain_unfit(const struct dialog *dialog, struct strbuf *words)
{
    const char *error = dialog->run_error, *version = strstr(error, "GLIBC_");
    const enum loader_verdict verdict = str_has_prefix(error, ILLEGAL_INSTRUCTION)
                                            ? LOADER_LACKS_INSTRUCTION
                                            : loader_judge(error);
    strbuf_addf(words, "the pvmd of this installation does not run on %s", dialog->host);
    if (verdict > LOADER_LACKS_LIBC) {
        strbuf_addf(words, " (%s): %s", error, loader_explain(verdict));
        return;
    }
    if (dialog->wants_libc)
        strbuf_addf(words, ", not even with this host's C library (%s)", error);
    else if (version)
        strbuf_addf(words, ", whose C library is older and lacks %.*s", (int)strcspn(version, "' "),
                    version);
    else if (!strstr(error, "loading") && (strstr(error, "not found") || strstr(error, "No such")))
        strbuf_addf(words, ", which has another C library than this host, such as musl, or none");
    else
        strbuf_addf(words, " (%s)", error);
    strbuf_addf(words, "; " OR_STATIC);
    name_bundle_command(dialog->bundle->processor, words);
}

static void explain_copy(const struct dialog *dialog, const char *how, struct strbuf *words)
{
    const size_t bytes = bundle_bytes(dialog->bundle);
    const size_t needed_mb = (bundle_disk_bytes(dialog->bundle) + MEGABYTE - 1) / MEGABYTE;
    if (dialog->refusal_count == CACHES)
        strbuf_addf(words, "%s has no directory for pvmd (%s); it needs %zu MB, so make room in "
                           "one or repair it, " INSTALL, dialog->host, dialog->refusals, needed_mb);
    else if (*dialog->run_error)
        explain_unfit(dialog, words);
    else if (dialog->wants_libc)
        strbuf_addf(words, "copying the C library to %s stopped (%s); add the host again",
                    dialog->host, how);
    else if (dialog->received_bytes == bytes)
        strbuf_addf(words, "the pvmd copied to %s:%s does not run (%s); " INSTALL, dialog->host,
                    dialog->folder, how);
    else
        strbuf_addf(words, "copying pvmd to %s stopped after %zu of %zu bytes (%s); %s",
                    dialog->host, dialog->received_bytes, bytes, how,
                    *dialog->folder && dialog->received_bytes == 0
                        ? "ssh or PVM_RSH must pass its input on (no -n), and the start-up files "
                          "of the shell there must not read it"
                        : "add the host again");
}

bool dialog_ended(struct dialog *dialog, const char *how, struct strbuf *words)
{
    if (dialog->state == DIALOG_ASKED)
        return choose_bundle(dialog, words);
    if (dialog->state == DIALOG_COPYING &&
        (advance_to_next_cache(dialog) || advance_to_libc(dialog)))
        return true;
    if (dialog->state == DIALOG_COPYING)
        explain_copy(dialog, how, words);
    else
        strbuf_addf(words, "%s", how);
    return false;
}
