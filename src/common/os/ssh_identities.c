/* SPDX-License-Identifier: BSD-3-Clause */
/* `ssh -G` prints file names and proxies as they were written, so this expands them by the section
 * TOKENS of ssh_config(5). */
#include "os/ssh_identities.h"

#include "base/mem.h"
#include "base/program.h"
#include "base/word_list.h"
#include "os/expand.h"
#include "os/ssh_keys.h"
#include "system/capture.h"

#include <glob.h>
#include <pthread.h>
#include <pwd.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define BLANKS " \t"

constexpr size_t TEXT_BYTES = 4096;
constexpr int LIMIT_S = 60;       /* `Match exec` may run any command */
constexpr int QUESTIONS_MAX = 32; /* jump hosts may form a circle */

struct search {
    int question_count;
    struct strbuf *error;
};

static void ask_ssh(struct search *search, char *const *argv);

/* ---- this computer ---- */

/* ssh ignores HOME. */
static char own_home[TEXT_BYTES], own_login[TEXT_BYTES];

static void read_account(void)
{
    const struct passwd *account = getpwuid(getuid());
    str_copy(own_home, sizeof(own_home), account ? account->pw_dir : "");
    str_copy(own_login, sizeof(own_login), account ? account->pw_name : "");
}

/* ---- the output of ssh -G ---- */

/* Writes the |value| of the next line with |keyword|, and moves |*rest| behind that line. */
static bool next_value(const char **rest, const char *keyword, char value[TEXT_BYTES])
{
    const size_t keyword_length = strlen(keyword);
    while (**rest) {
        const char *line = *rest;
        const size_t length = strcspn(line, "\n");
        *rest += line[length] ? length + 1 : length;
        if (str_has_prefix(line, keyword) && line[keyword_length] == ' ') {
            str_format(value, TEXT_BYTES, "%.*s", (int)(length - keyword_length - 1),
                       line + keyword_length + 1);
            return true;
        }
    }
    return false;
}

static bool find_value(const char *settings, const char *keyword, char value[TEXT_BYTES])
{
    return next_value(&settings, keyword, value);
}

/* Writes the |value| of the token %|letter|. False if it is unknown, as is the hash %C. */
static bool find_token(const char *settings, char letter, char value[TEXT_BYTES])
{
    switch (letter) {
    case '%':
        return str_copy(value, TEXT_BYTES, "%") == 0;
    case 'd':
        return str_copy(value, TEXT_BYTES, own_home) == 0;
    case 'u':
        return str_copy(value, TEXT_BYTES, own_login) == 0;
    case 'i':
        return str_format(value, TEXT_BYTES, "%lu", (unsigned long)getuid()) > 0;
    case 'l':
    case 'L':
        if (gethostname(value, TEXT_BYTES) < 0)
            return false;
        if (letter == 'L' && strchr(value, '.'))
            *strchr(value, '.') = '\0';
        return true;
    case 'h':
        return find_value(settings, "hostname", value);
    case 'k':
        return find_value(settings, "hostkeyalias", value) || find_value(settings, "host", value);
    case 'n':
        return find_value(settings, "host", value);
    case 'p':
        return find_value(settings, "port", value);
    case 'r':
        return find_value(settings, "user", value);
    default:
        return false;
    }
}

/* Appends |text| with its variables and tokens expanded. If the result |is_pattern| for glob(3),
 * an unknown token matches anything. */
static void expand_text(const char *settings, const char *text, bool is_pattern,
                        struct strbuf *result)
{
    char value[TEXT_BYTES];
    char *expanded = expand_variables(text, getenv);
    result->failed |= !expanded;
    for (const char *at = expanded; at && *at; at++) {
        str_format(value, sizeof(value), "%c", *at);
        const bool is_token = *at == '%' && at[1];
        if (is_token)
            at++;
        if (is_token && !find_token(settings, *at, value)) {
            strbuf_add(result, "*", 1);
            continue;
        }
        for (const char *byte = value; *byte; byte++)
            strbuf_addf(result, "%s%c", is_pattern && strchr("*?[\\", *byte) ? "\\" : "", *byte);
    }
    mem_free(expanded);
}

static void cut_ending(struct strbuf *text, const char *ending)
{
    const size_t length = strlen(ending);
    if (text->length > length && str_equal(text->text + text->length - length, ending)) {
        text->length -= length;
        text->text[text->length] = '\0';
    }
}

/* With an agent, |name| may be the public half of the key. */
static void take_identity(struct search *search, const char *settings, const char *name)
{
    const size_t first_length = strcspn(name, "/");
    struct strbuf pattern = {0};
    glob_t found = {0};
    if (*name == '~' && (first_length == 1 || (first_length == 1 + strlen(own_login) &&
                                               str_has_prefix(name + 1, own_login)))) {
        expand_text(settings, "%d", true, &pattern);
        name += first_length;
    }
    expand_text(settings, name, true, &pattern);
    cut_ending(&pattern, "-cert.pub");
    cut_ending(&pattern, ".pub");
    const int outcome = glob(strbuf_text(&pattern), GLOB_NOSORT, nullptr, &found);
    for (size_t i = 0; outcome == 0 && i < found.gl_pathc; i++)
        ssh_keys_remember(found.gl_pathv[i], search->error);
    search->error->failed |= pattern.failed || outcome == GLOB_NOSPACE;
    globfree(&found);
    strbuf_fini(&pattern);
}

/* ---- commands ---- */

static void add_word(struct search *search, struct word_list *words, const char *word)
{
    search->error->failed |= word_list_add(words, word) < 0;
}

/* Knows the quotes of a shell, and none of its operators. */
static void split_command(struct search *search, const char *command, struct word_list *words)
{
    for (const char *at = command + strspn(command, BLANKS); *at; at += strspn(at, BLANKS)) {
        struct strbuf word = {0};
        for (char quote = '\0'; *at && (quote || (*at != ' ' && *at != '\t')); at++) {
            if (*at == quote)
                quote = '\0';
            else if (!quote && strchr("'\"", *at))
                quote = *at;
            else if (*at == '\\' && quote != '\'' && at[1])
                strbuf_add(&word, ++at, 1);
            else
                strbuf_add(&word, at, 1);
        }
        search->error->failed |= word.failed;
        add_word(search, words, strbuf_text(&word));
        strbuf_fini(&word);
    }
}

/* If the first of |words| is the |option|, such as "-i", returns its value; else nullptr. */
static const char *option_value(char *const *words, const char *option)
{
    if (!*words || !str_has_prefix(*words, option))
        return nullptr;
    return words[0][strlen(option)] ? words[0] + strlen(option) : words[1];
}

static bool is_ssh(const char *word)
{
    return str_equal(program_last_name(word), "ssh");
}

/* Programs such as autossh pass -i on to ssh. Returns the index of the word ssh, or the count. */
static int pass_wrappers(struct search *search, const struct word_list *words)
{
    bool is_like_ssh = false;
    int i = 0;
    for (; i < words->count && !is_ssh(words->words[i]); i++) {
        const char *identity = option_value(&words->words[i], "-i");
        if (identity && is_like_ssh)
            take_identity(search, "", identity);
        is_like_ssh |= strstr(program_last_name(words->words[i]), "ssh") != nullptr;
    }
    return i;
}

/* A word with blanks may be a command too, as after `sh -c`. */
static void take_proxy_command(struct search *search, const char *command)
{
    struct word_list words = {0}, question = {0};
    split_command(search, command, &words);
    const int start = pass_wrappers(search, &words);
    for (int i = 0; i < start; i++)
        if (strpbrk(words.words[i], BLANKS) && strlen(words.words[i]) < strlen(command))
            take_proxy_command(search, words.words[i]);
    for (int i = start; i < words.count; i++) {
        add_word(search, &question, words.words[i]);
        if (i == start)
            add_word(search, &question, "-G");
    }
    if (start < words.count)
        ask_ssh(search, question.words);
    word_list_fini(&question);
    word_list_fini(&words);
}

/* |hop| is [ssh://][LOGIN@]NAME[:PORT]. Of the options in |argv| ssh passes only -F on to it. */
static void take_jump_host(struct search *search, char *const *argv, char *hop)
{
    struct word_list question = {0};
    add_word(search, &question, argv[0]);
    for (; *argv; argv++) {
        if (option_value(argv, "-F")) {
            add_word(search, &question, "-F");
            add_word(search, &question, option_value(argv, "-F"));
        }
    }
    if (str_has_prefix(hop, "ssh://"))
        hop += strlen("ssh://");
    char *colon = strrchr(hop, ':');
    if (colon && !strpbrk(colon, "]@")) {
        *colon = '\0';
        add_word(search, &question, "-p");
        add_word(search, &question, colon + 1);
    }
    for (char *bracket; (bracket = strpbrk(hop, "[]"));)
        memmove(bracket, bracket + 1, strlen(bracket));
    add_word(search, &question, "-G");
    add_word(search, &question, "--");
    add_word(search, &question, hop);
    ask_ssh(search, question.words);
    word_list_fini(&question);
}

/* |argv| has printed the |settings|. */
static void take_settings(struct search *search, char *const *argv, const char *settings)
{
    char value[TEXT_BYTES], *rest_of_hops;
    struct strbuf proxy = {0};
    for (const char *rest = settings; next_value(&rest, "identityfile", value);)
        take_identity(search, settings, value);
    if (find_value(settings, "proxycommand", value)) {
        expand_text(settings, value, false, &proxy);
        if (proxy.text)
            take_proxy_command(search, proxy.text);
    } else if (find_value(settings, "proxyjump", value)) {
        expand_text(settings, value, false, &proxy);
        for (char *hop = proxy.text ? strtok_r(proxy.text, ",", &rest_of_hops) : nullptr; hop;
             hop = strtok_r(nullptr, ",", &rest_of_hops))
            take_jump_host(search, argv, hop);
    }
    search->error->failed |= proxy.failed;
    strbuf_fini(&proxy);
}

/* If ssh is missing or rejects its options, no login uses a key either. */
static void ask_ssh(struct search *search, char *const *argv)
{
    struct strbuf settings = {0};
    if (search->error->failed || ++search->question_count > QUESTIONS_MAX)
        return;
    capture_run(&(struct capture){
        .argv = argv, .is_detached = true, .output = &settings, .limit_s = LIMIT_S});
    search->error->failed |= settings.failed;
    take_settings(search, argv, strbuf_text(&settings));
    strbuf_fini(&settings);
}

/* ---- the login ---- */

/* Another program than ssh may well run ssh, with the user's configuration. */
static void take_login(struct search *search, const struct starter_target *target, const char *rsh,
                       const char *settings)
{
    struct word_list words = {0};
    struct strbuf ssh = {0};
    if (rsh)
        split_command(search, rsh, &words);
    for (int i = pass_wrappers(search, &words); words.words && i < words.count; i++)
        strbuf_addf(&ssh, "%s ", words.words[i]);
    char **argv = ssh.failed ? nullptr : starter_ssh_settings_argv(target, ssh.text);
    if (!argv)
        search->error->failed = true;
    else if (settings)
        take_settings(search, argv, settings);
    else
        ask_ssh(search, argv);
    word_list_free(argv);
    strbuf_fini(&ssh);
    word_list_fini(&words);
}

/* With gateways this computer logs in only to the first. But a key that the host's line names may
 * lie here too. */
void ssh_identities_remember(const struct starter_target *target, const char *rsh,
                             const char *settings, struct strbuf *error)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    char gateway[TEXT_BYTES];
    struct search search = {.error = error};
    pthread_once(&once, read_account);
    take_login(&search, target, rsh, settings);
    if (target->via) {
        str_format(gateway, sizeof(gateway), "%.*s", (int)strcspn(target->via, ","), target->via);
        take_login(&search, &(struct starter_target){.address = gateway}, rsh, nullptr);
    }
}
