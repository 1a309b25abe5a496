/* SPDX-License-Identifier: BSD-3-Clause */
/* Builds the command lines that start a daemon. We assume only that the remote login shell
 * understands single quotes, so Bourne shell syntax goes through `sh -c`. */
#include "os/starter_ssh.h"

#include "base/mem.h"
#include "base/program.h"
#include "base/word_list.h"
#include "os/spawn.h"
#include "system/self.h"

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

extern char **environ;

#define JUMP_ASKS "Permission denied (a jump host asks"

enum { AGENT_PATH_BYTES_MAX = 255 }; /* more than any sun_path */
enum { PROGRAM_BYTES = 4096 };

static const char plain[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789"
                            "_-./:,=@%+";

bool shell_is_plain(const char *word)
{
    return word[0] && strspn(word, plain) == strlen(word);
}

void shell_quote(struct strbuf *text, const char *word)
{
    if (shell_is_plain(word)) {
        strbuf_add(text, word, strlen(word));
        return;
    }
    strbuf_add(text, "'", 1);
    for (; *word; word++) {
        if (strchr("'\\!", *word)) /* between quotes, fish still reads a backslash and csh a '!' */
            strbuf_addf(text, "'\\%c'", *word);
        else
            strbuf_add(text, word, 1);
    }
    strbuf_add(text, "'", 1);
}

void starter_escape(struct strbuf *text, const char *word)
{
    for (; *word; word++) {
        if (*word != '%' && strchr(plain, *word))
            strbuf_add(text, word, 1);
        else
            strbuf_addf(text, "%%%02x", (unsigned char)*word);
    }
}

/* The rest is cleared, since ps shows all bytes of an argument. */
static void unescape_word(char *word)
{
    const char *from = word;
    for (; *from; from++, word++) {
        uint8_t byte = (uint8_t)*from;
        if (*from == '%' && from[1] && from[2] && str_from_hex(&byte, 1, from + 1) == 0)
            from += 2;
        *word = (char)byte;
    }
    memset(word, 0, (size_t)(from - word));
}

void starter_unescape(int argc, char **argv)
{
    for (int i = 2; i < argc && str_equal(argv[1], STARTER_ESCAPED); i++)
        unescape_word(argv[i]);
}

void starter_remote_command(struct strbuf *text, const struct starter_target *target)
{
    if (target->daemon && target->daemon[0]) {
        /* Unquoted: the remote shell expands $NAME and ~ in it (HF-5). */
        strbuf_addf(text, "%s%s", target->daemon, target->arguments);
        return;
    }
    /* Try our own path first, as most clusters share their files; then PATH. */
    struct strbuf script = {0};
    strbuf_addf(&script, "p=");
    shell_quote(&script, target->own_path);
    strbuf_addf(&script, "; test -x \"$p\" || p=pvmd; exec \"$p\" \"$@\"");
    strbuf_addf(text, "sh -c ");
    shell_quote(text, strbuf_text(&script));
    strbuf_addf(text, " pvmd%s", target->arguments);
    text->failed |= script.failed;
    strbuf_fini(&script);
}

static int add_words(struct word_list *list, const char *text)
{
    while (*text) {
        text += strspn(text, " \t");
        size_t length = strcspn(text, " \t");
        if (length == 0)
            break;
        char *word = mem_strndup(text, length);
        int result = word ? word_list_add(list, word) : -1;
        mem_free(word);
        if (result < 0)
            return -1;
        text += length;
    }
    return 0;
}

static int add_option(struct word_list *list, const char *option, const char *value)
{
    if (!value || !value[0])
        return 0;
    return word_list_add(list, option) < 0 ? -1 : word_list_add(list, value);
}

/* Adds the words of starter_target.options. ssh expands ~ in the names of all files but these. */
static int add_user_options(struct word_list *list, const char *text)
{
    const char *home = getenv("HOME");
    int result = 0;
    while (text && result == 0 && *(text += strspn(text, " \t"))) {
        struct strbuf word = {0};
        if (home && (str_has_prefix(text, "-F~/") || str_has_prefix(text, "-E~/"))) {
            strbuf_addf(&word, "%.2s%s", text, home);
            text += strlen("-F~");
        }
        for (; *text && !strchr(" \t", *text); text++) {
            if (*text == '\\' && text[1])
                text++;
            strbuf_add(&word, text, 1);
        }
        result = word.failed ? -1 : word_list_add(list, word.text);
        strbuf_fini(&word);
    }
    return result;
}

/* Adds -oKEYWORD=VALUE, unless |value| is NULL or empty. */
static int add_setting(struct word_list *list, const char *keyword, const char *value)
{
    struct strbuf word = {0};
    if (!value || !*value)
        return 0;
    strbuf_addf(&word, strpbrk(value, " \t") ? "-o%s=\"%s\"" : "-o%s=%s", keyword, value);
    const int result = word.failed ? -1 : word_list_add(list, word.text);
    strbuf_fini(&word);
    return result;
}

static bool is_ssh(const char *program)
{
    return str_equal(program_last_name(program), "ssh");
}

/* One login on the way to a host. */
struct hop {
    const char *address, *login, *port, *options, *control_path;
    bool opens_control;
    bool is_gateway; /* the next ssh runs there, and may need the agent */
};

static int add_login(struct word_list *list, const struct hop *hop)
{
    if (add_option(list, "-l", hop->login) < 0 || add_option(list, "-p", hop->port) < 0)
        return -1;
    return add_user_options(list, hop->options);
}

/* Sets aside what a configuration holds for interactive logins. The first value of an option
 * counts, so the words of PVM_RSH prevail. Our IgnoreUnknown, for an ssh before 8.7, hides that of
 * the configuration, and so must cover everything. */
static const char plain_session[] = "-oIgnoreUnknown=* -oRemoteCommand=none -oRequestTTY=no "
                                    "-oClearAllForwardings=yes -oPermitLocalCommand=no "
                                    "-oControlMaster=no -oForwardX11=no -oSessionType=default "
                                    "-oForkAfterAuthentication=no -oStdinNull=no";

/* The connection outlasts the pause between the logins of a first contact, and little more. */
static const char control_master[] = "-oControlMaster=auto -oControlPersist=3";

static int add_session(struct word_list *list, const struct hop *hop)
{
    if ((hop->control_path && hop->opens_control && add_words(list, control_master) < 0) ||
        add_setting(list, "ControlPath", hop->control_path) < 0 ||
        add_words(list, plain_session) < 0)
        return -1;
    return hop->is_gateway ? 0 : word_list_add(list, "-oForwardAgent=no");
}

static int add_ssh(struct word_list *list, const struct hop *hop)
{
    if (add_words(list, "ssh -T -x -o BatchMode=yes") < 0 || add_session(list, hop) < 0 ||
        add_login(list, hop) < 0 || word_list_add(list, "--") < 0)
        return -1;
    return word_list_add(list, hop->address);
}

/* rsh and similar programs take the host first (DMN-6). */
static int add_rsh(struct word_list *list, const struct hop *hop, const char *rsh)
{
    if (add_words(list, rsh) < 0 ||
        (list->count > 0 && is_ssh(list->words[0]) &&
         (word_list_add(list, "-oBatchMode=yes") < 0 || add_session(list, hop) < 0)))
        return -1;
    return word_list_add(list, hop->address) < 0 ? -1 : add_login(list, hop);
}

/* Replaces |command| by one for the shell of a gateway, which runs it behind |hop|. */
static void wrap_command(struct strbuf *command, const struct hop *hop)
{
    struct word_list list = {0};
    struct strbuf outer = {0};
    outer.failed = command->failed || add_ssh(&list, hop) < 0;
    for (int i = 0; i < list.count; i++) {
        shell_quote(&outer, list.words[i]);
        strbuf_add(&outer, " ", 1);
    }
    shell_quote(&outer, strbuf_text(command));
    word_list_free(list.words);
    strbuf_fini(command);
    *command = outer;
}

/* Cuts the last [LOGIN@]NAME off the list |via|, which is NULL after its first one. */
static struct hop take_last_gateway(char **via)
{
    char *comma = strrchr(*via, ','), *gateway = comma ? comma + 1 : *via;
    char *at = strrchr(gateway, '@');
    if (comma)
        *comma = '\0';
    else
        *via = NULL;
    if (at)
        *at = '\0';
    return (struct hop){
        .address = at ? at + 1 : gateway, .login = at ? gateway : NULL, .is_gateway = true};
}

/* Returns the words of |list|. If making it has |failed|, frees them and returns NULL. */
static char **take_words(struct word_list *list, bool failed)
{
    if (failed)
        word_list_fini(list);
    return list->words;
}

char **starter_ssh_argv(const struct starter_target *target, const char *rsh)
{
    struct word_list list = {0};
    struct strbuf command = {0};
    struct hop hop = {.address = target->address,
                      .login = target->login,
                      .port = target->port,
                      .options = target->options,
                      .control_path = target->control_path,
                      .opens_control = target->opens_control};
    char *via = target->via ? mem_strdup(target->via) : NULL;
    command.failed = target->via && !via;
    starter_remote_command(&command, target);
    for (char *rest = via; rest; hop = take_last_gateway(&rest))
        wrap_command(&command, &hop);
    const bool failed = command.failed ||
                        (rsh && *rsh ? add_rsh(&list, &hop, rsh) : add_ssh(&list, &hop)) < 0 ||
                        word_list_add(&list, strbuf_text(&command)) < 0;
    strbuf_fini(&command);
    mem_free(via);
    return take_words(&list, failed);
}

char **starter_ssh_probe_argv(const struct starter_target *target, const char *rsh)
{
    struct starter_target probe = *target;
    probe.daemon = "exit 0";
    probe.arguments = "";
    probe.opens_control = false;
    return starter_ssh_argv(&probe, rsh);
}

char **starter_ssh_unshared_argv(char *const *argv)
{
    struct word_list list = {0};
    bool failed = !is_ssh(argv[0]) || word_list_add(&list, argv[0]) < 0 ||
                  word_list_add(&list, "-oControlPath=none") < 0;
    while (!failed && *++argv)
        failed = word_list_add(&list, *argv) < 0;
    return take_words(&list, failed);
}

char **starter_local_argv(const struct starter_target *target)
{
    struct word_list list = {0};
    struct strbuf command = {0};
    strbuf_addf(&command, "exec ");
    if (target->daemon)
        strbuf_addf(&command, "%s", target->daemon);
    else
        shell_quote(&command, target->own_path);
    strbuf_addf(&command, "%s", target->arguments);
    const bool failed = command.failed || add_words(&list, "/bin/sh -c") < 0 ||
                        word_list_add(&list, strbuf_text(&command)) < 0;
    strbuf_fini(&command);
    return take_words(&list, failed);
}

char **starter_ssh_settings_argv(const struct starter_target *target, const char *rsh)
{
    struct word_list list = {0};
    const bool failed = add_words(&list, rsh && *rsh ? rsh : "ssh") < 0 || list.count == 0 ||
                        !is_ssh(list.words[0]) || add_words(&list, "-T") < 0 ||
                        add_setting(&list, "User", target->login) < 0 ||
                        add_setting(&list, "Port", target->port) < 0 ||
                        add_user_options(&list, target->options) < 0 ||
                        add_words(&list, "-G --") < 0 || word_list_add(&list, target->address) < 0;
    return take_words(&list, failed);
}

/* ---- prompts ---- */

/* A BatchMode in PVM_RSH comes before ours. */
static bool runs_ssh_in_batch_mode(char *const *argv)
{
    while (*argv && !is_ssh(*argv))
        argv++;
    for (; *argv; argv++) {
        const char *option = str_has_prefix(*argv, "-o") ? *argv + 2 : *argv;
        if (strncasecmp(option, "BatchMode=", strlen("BatchMode=")) == 0)
            return strcasecmp(option, "BatchMode=yes") == 0;
    }
    return false;
}

char **starter_ssh_environment(char *const *argv)
{
    char askpass[sizeof("SSH_ASKPASS=") + PROGRAM_BYTES] = "SSH_ASKPASS=";
    struct word_list list = {0};
    if (!runs_ssh_in_batch_mode(argv) || !self_program(askpass + strlen(askpass), PROGRAM_BYTES))
        return NULL;
    int result = word_list_add(&list, askpass) | word_list_add(&list, "SSH_ASKPASS_REQUIRE=force");
    if (!getenv("DISPLAY")) /* an ssh before 8.4 runs SSH_ASKPASS only if DISPLAY is set */
        result |= word_list_add(&list, "DISPLAY=none");
    for (char **variable = environ; *variable; variable++) {
        if (!str_has_prefix(*variable, "SSH_ASKPASS"))
            result |= word_list_add(&list, *variable);
    }
    return take_words(&list, result != 0);
}

bool starter_ssh_is_asking(int argc, char **argv)
{
    const char *askpass = getenv("SSH_ASKPASS");
    return argc == 2 && askpass && str_equal(askpass, argv[0]) && *argv[1] != '-' &&
           access(argv[1], F_OK) != 0;
}

/* Without a passphrase ssh tries its next key, and without a "yes" it refuses by itself. */
int starter_ssh_decline(const char *prompt)
{
    const char *kind = getenv("SSH_ASKPASS_PROMPT");
    if (kind && str_equal(kind, "none")) { /* no question: a security key wants a touch */
        fprintf(stderr, "%s\n", prompt);
    } else if (!kind && !str_has_prefix(prompt, "Enter passphrase for ") &&
               !strstr(prompt, "(yes/no") && getppid() > 1) {
        fprintf(stderr, JUMP_ASKS " \"%.*s\")\n", (int)strcspn(prompt, "\r\n"), prompt);
        kill(getppid(), SIGTERM);
    }
    return 1;
}

bool starter_agent_replaces(const char *socket, const char *present)
{
    return access(socket, F_OK) == 0 || access(present, F_OK) != 0;
}

void starter_use_agent(const char *socket)
{
    static const char name[] = "SSH_AUTH_SOCK=";
    static char variable[sizeof(name) + AGENT_PATH_BYTES_MAX] = "SSH_AUTH_SOCK=";
    if (strlen(socket) > AGENT_PATH_BYTES_MAX)
        return;
    str_copy(variable + strlen(name), AGENT_PATH_BYTES_MAX + 1, socket);
    spawn_put_variable(variable);
}

#define WHICH_PVMD                                                                                 \
    "install this PVM there in the same directory as here, or write dx=PATH behind the host's "    \
    "name; if PVM_DPATH is set, correct it or remove its line from your shell's start-up file)"
#define SHARE                                                                                      \
    "set ControlMaster, ControlPath and ControlPersist in ~/.ssh/config, and log in there once)"
#define DROPS " (sshd there or on a jump host drops logins: see its log, and its MaxStartups)"
#define SESSIONS " (sshd refused a session: close some of yours there, or raise its MaxSessions)"

bool starter_is_drop(const char *line)
{
    return strstr(line, "_exchange_identification: ") ||
           str_has_prefix(line, "Connection closed by ") ||
           str_has_prefix(line, "Connection reset by ");
}

bool starter_is_refusal(const char *line)
{
    return strstr(line, "Permission denied (") ||
           strstr(line, "Too many authentication failures") ||
           strstr(line, "Host key verification failed");
}

bool starter_says_less(const char *line, const char *earlier)
{
    static const char *const causes[] = {"open failed: ", "Could not resolve hostname",
                                         "connect to host ", "Connection refused", "not found"};
    bool has_cause = starter_is_refusal(earlier);
    for (size_t i = 0; i < ARRAY_LEN(causes); i++)
        has_cause = has_cause || strstr(earlier, causes[i]);
    return has_cause && (starter_is_drop(line) || strstr(line, "stdio forwarding failed"));
}

/* A refusal lists the methods with which the login could go on. */
static bool takes_no_key(const char *line)
{
    const char *methods = strstr(line, "Permission denied (");
    return methods && !strstr(line, JUMP_ASKS) && !strstr(methods, "publickey") &&
           (strstr(methods, "password") || strstr(methods, "keyboard-interactive"));
}

const char *starter_advice(const char *last_error)
{
    static const char *const advice[][2] = {
        {"pvmbailout", " (that is the pvmd of PVM 3.4, which cannot join: " WHICH_PVMD},
        {"unknown option; usage: pvmd", " (that pvmd is of another release: " WHICH_PVMD},
        {"not found", " (" WHICH_PVMD},
        {"pvmd: No such file", " (" WHICH_PVMD},
        {JUMP_ASKS, " (ssh may not prompt here: install a key on the jump host with ssh-copy-id, "
                    "or " SHARE},
        {"Permission denied (", " (ssh may not ask for a password or passphrase here: give your "
                                "key to ssh-agent, or install one with ssh-copy-id, and write "
                                "login@host for another login)"},
        {"open refused by peer", SESSIONS},
        {"open failed: connect failed: open failed", SESSIONS},
        {"Host key verification", " (log in there once with ssh, and check its key)"},
        {"Connection refused", " (start sshd there, or write port=NUMBER after the host's name)"},
        {"Connection timed out", " (see whether it is up, and whether a firewall drops ssh)"},
        {"No route to host", " (see whether it is up, and whether a firewall rejects ssh)"},
        {STARTER_NO_ANSWER,
         " (if `ssh HOST echo yes` prints no yes, the login swallows commands: let the shell's "
         "start-up files there, such as ~/.bashrc, start another shell only when it is "
         "interactive, or ask about sshd's ForceCommand; else check dx= and PVM_DPATH)"},
    };
    if (takes_no_key(last_error))
        return " (that host takes no keys, and ssh may not prompt here: " SHARE;
    for (size_t i = 0; i < ARRAY_LEN(advice); i++) {
        if (strstr(last_error, advice[i][0]))
            return advice[i][1];
    }
    return starter_is_drop(last_error) ? DROPS : "";
}
