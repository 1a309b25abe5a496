/* SPDX-License-Identifier: BSD-3-Clause */
/* Starting daemons by commands: answers, failures in words, a few at a time; and what the commands
 * are. */
#include "os/starter.h"

#include "base/mem.h"
#include "os/starter_ssh.h"
#include "tap.h"
#include "until.h"

#include <stdlib.h>

static struct loop *loop;
static struct pid_watcher *pids;
static struct starters *starters;

enum { TICKETS_MAX = 32 };
static struct {
    char answer[1024];
    char words[STARTER_WORDS_BYTES];
    int ends;
} results[TICKETS_MAX];
static int running, started, waited_max, ended, wanted;

static bool got_line(void *context, uint64_t ticket, const char *line)
{
    (void)context;
    if (strncmp(line, "ddpro<", 6) != 0)
        return false;
    snprintf(results[ticket].answer, sizeof(results[ticket].answer), "%s", line);
    results[ticket].ends++;
    ended++;
    return true;
}

static void got_failed(void *context, uint64_t ticket, const char *words, bool has_logged_in)
{
    (void)context;
    snprintf(results[ticket].words, sizeof(results[ticket].words), "%s", words);
    results[ticket].ends++;
    ended++;
}

static void got_process(void *context, pid_t pid, bool runs)
{
    (void)context;
    (void)pid;
    running += runs ? 1 : -1;
    started += runs;
    waited_max = started - ended > waited_max ? started - ended : waited_max;
}

static bool all_ended(void *context)
{
    (void)context;
    return ended >= wanted && running == 0;
}

static void add(uint64_t ticket, const char *script)
{
    struct word_list list = {0};
    word_list_add(&list, "sh");
    word_list_add(&list, "-c");
    word_list_add(&list, script);
    memset(&results[ticket], 0, sizeof(results[ticket]));
    OK(starters_add(starters, ticket, "node7", list.words) == 0, "queued");
}

static void begin(int count)
{
    ended = started = 0;
    wanted = count;
    waited_max = 0;
}

static void test_answer(void)
{
    begin(1);
    add(1, "echo welcome to this machine; echo 'ddpro<1> and so on'; echo more");
    OK(until(loop, all_ended, NULL), "a command that answers ends");
    SAME_TEXT(results[1].answer, "ddpro<1> and so on", "its answer is found among other lines");
    EQUAL(results[1].ends, 1, "it ends once, although the command ends later");
}

static void test_failures(void)
{
    begin(4);
    add(4,
        "printf 'Load key k: bad permissions\\nPermission denied (publickey).\\n' >&2; exit 255");
    add(1, "echo one >&2; echo 'Permission denied (publickey).' >&2; exit 255");
    add(2, "exit 0");
    add(3, "kill -9 $$");
    OK(until(loop, all_ended, NULL), "commands that fail end");
    SAME_TEXT(results[1].words,
              "sh exited with 255: Permission denied (publickey). (ssh may not ask for a password "
              "or passphrase here: give your key to ssh-agent, or install one with ssh-copy-id, "
              "and write login@host for another login)",
              "with status and last line of errors");
    OK(strstr(results[4].words, "bad permissions; Permission denied"), "and why a key is unusable");
    OK(str_has_prefix(results[2].words, "sh ended without the answer of a new pvmd") &&
           strstr(results[2].words, "~/.bashrc"),
       "without an answer, as when the login swallows the command");
    SAME_TEXT(results[3].words, "sh was ended by signal 9", "by a signal");
    begin(1);
    struct word_list list = {0};
    word_list_add(&list, "no-such-rsh");
    memset(&results[4], 0, sizeof(results[4]));
    starters_add(starters, 4, "node7", list.words);
    OK(until(loop, all_ended, NULL) && strstr(results[4].words, "no-such-rsh cannot be started"),
       "a command that is not there");
}

#define DROPS "echo 'kex_exchange_identification: read: Connection reset by peer' >&2; exit 255"

static void test_dropped(void)
{
    char folder[] = "/tmp/pvm-starter-XXXXXX", script[256];
    snprintf(script, sizeof(script), "rmdir %s 2>&- && { " DROPS "; }; echo 'ddpro<1>'",
             mkdtemp(folder));
    begin(2);
    add(1, script);
    add(2, "echo 'channel 0: open failed: connect failed: No route to host' >&2; "
           "echo stdio forwarding failed >&2; " DROPS);
    OK(until(loop, all_ended, NULL), "dropped logins end");
    SAME_TEXT(results[1].answer, "ddpro<1>", "one that sshd has dropped is repeated");
    EQUAL(started, 3, "but none that a jump host has explained");
    OK(strstr(results[2].words, "No route to host"), "and that explanation is the message");
}

static void add_with_probe(uint64_t ticket, const char *script, const char *probe)
{
    struct word_list list = {0};
    word_list_add(&list, "sh");
    word_list_add(&list, "-c");
    word_list_add(&list, probe);
    add(ticket, script);
    starters_keep_input(starters, ticket, list.words);
}

static void test_probe(void)
{
    begin(2);
    add_with_probe(1, "timeout 15 cat; echo \"ddpro<$?>\"", "exit 0");
    add_with_probe(2, "timeout 4 cat; echo \"ddpro<$?>\"", "sleep 600");
    OK(until(loop, all_ended, NULL), "commands and their probes end");
    SAME_TEXT(results[1].answer, "ddpro<0>", "the input ends when a probe overtakes the command");
    SAME_TEXT(results[2].answer, "ddpro<124>", "a login that is only slow keeps it");
}

static void test_a_few_at_a_time(void)
{
    begin(12);
    for (uint64_t i = 0; i < 12; i++)
        add(i, "sleep 0.05; echo 'ddpro<1>'");
    OK(until(loop, all_ended, NULL), "twelve starts end");
    EQUAL(waited_max, STARTERS_AT_ONCE_MAX, "never more than the limit are waited for at once");
}

static bool all_answered(void *context)
{
    (void)context;
    return ended >= wanted;
}

/* As pvmd -w does: it stays until its daemon is a host. */
static void test_held(void)
{
    enum { HELD = 2 * STARTERS_AT_ONCE_MAX };
    begin(HELD);
    for (uint64_t i = 0; i < HELD; i++)
        add(i, "echo 'ddpro<1>'; sleep 600");
    OK(until(loop, all_answered, NULL),
       "those that have answered do not keep others from starting");
    EQUAL(running, HELD, "though they run on");
    for (uint64_t i = 0; i < HELD; i++)
        starters_cancel(starters, i);
    OK(until(loop, all_ended, NULL), "until nobody wants them");
    EQUAL(results[0].ends, 1, "of which nothing more is said");
}

static bool one_runs_on(void *context)
{
    return all_answered(context) && running == 1;
}

static void test_cancel(void)
{
    begin(1);
    add(1, "sleep 600; echo 'ddpro<1>'");
    add(2, "echo 'ddpro<1>'");
    OK(until(loop, one_runs_on, NULL), "one runs on");
    starters_cancel(starters, 1);
    OK(until(loop, all_ended, NULL), "cancelled, it ends");
    EQUAL(results[1].ends, 0, "without a word");
}

static void joined(char **argv, char *text, size_t size_bytes)
{
    text[0] = '\0';
    for (size_t i = 0; argv && argv[i]; i++)
        snprintf(text + strlen(text), size_bytes - strlen(text), "%s[%s]", i ? " " : "", argv[i]);
    word_list_free(argv);
}

#define SESSION                                                                                    \
    "[-oIgnoreUnknown=*] [-oRemoteCommand=none] [-oRequestTTY=no] [-oClearAllForwardings=yes] "    \
    "[-oPermitLocalCommand=no] [-oControlMaster=no] [-oForwardX11=no] [-oSessionType=default] "    \
    "[-oForkAfterAuthentication=no] [-oStdinNull=no]"

/* Gateways are played by a shell, whose ssh prints its words and runs the next ssh. */
static void test_gateways(void)
{
    char text[1024];
    const struct starter_target target = {.address = "node7", .login = "ann", .port = "2222",
                                          .via = "bob@outer,inner", .daemon = "$HOME/pvmd",
                                          .arguments = " -s '-nit s'"};
    struct strbuf script = {0};
    char **argv = starter_ssh_argv(&target, "/bin/ssh -F x");
    size_t last = 0;
    while (argv[last + 1])
        last++;
    strbuf_addf(&script, "%s %s; echo",
                "ssh() { for word; do case $word in 'ssh '*) eval \"$word\" ;; "
                "*) printf ' [%s]' \"$word\" ;; esac; done; }; printf 'ddpro<';", argv[last]);
    mem_free(argv[last]);
    argv[last] = NULL;
    joined(argv, text, sizeof(text));
    SAME_TEXT(text, "[/bin/ssh] [-F] [x] [-oBatchMode=yes] " SESSION " [outer] [-l] [bob]",
              "PVM_RSH goes to the first gateway, whose agent is left to the configuration");
    begin(1);
    add(1, strbuf_text(&script));
    OK(until(loop, all_ended, NULL), "its shell runs the command");
    SAME_TEXT(results[1].answer,
              "ddpro< [-T] [-x] [-o] [BatchMode=yes] " SESSION " [--] [inner] "
              "[-T] [-x] [-o] [BatchMode=yes] " SESSION " [-oForwardAgent=no] [-l] [ann] "
              "[-p] [2222] [--] [node7] [$HOME/pvmd -s '-nit s']",
              "ssh goes to the second and from there to the host, with the command unchanged");
    strbuf_fini(&script);
}

static void test_agent(void)
{
    unsetenv("SSH_AUTH_SOCK");
    starter_use_agent("/no/agent");
    SAME_TEXT(getenv("SSH_AUTH_SOCK"), "/no/agent", "an agent that came after the start is used");
    starter_use_agent("/dev/null");
    begin(1);
    add(1, "echo \"ddpro<$SSH_AUTH_SOCK>\"");
    OK(until(loop, all_ended, NULL), "a command runs");
    SAME_TEXT(results[1].answer, "ddpro</dev/null>", "with the agent that was named last");
    OK(!starter_agent_replaces("/no/agent", "/dev/null"), "unless that one is gone");
    OK(starter_agent_replaces("/no/agent", ""), "and there is another");
}

static void test_advice(void)
{
    OK(strstr(starter_advice("a@b: Permission denied (keyboard-interactive)."), "ControlPersist"),
       "a second factor needs a connection that stays");
    OK(strstr(starter_advice("a@b: Permission denied (hostbased,password)."), "ControlMaster"),
       "and so does a host that takes no keys");
    OK(strstr(starter_advice("a@b: Permission denied (publickey,password)."), "ssh-copy-id"),
       "but not one that does");
    OK(strstr(starter_advice("mux_client_request_session: session request failed: Session open "
                             "refused by peer"), "MaxSessions"), "which has a limit of sessions");
}

static bool declines_prompts(const char *rsh)
{
    char **argv = starter_ssh_probe_argv(&(struct starter_target){.address = "node7"}, rsh);
    char **environment = starter_ssh_environment(argv);
    const bool declines = environment != NULL;
    word_list_free(environment);
    word_list_free(argv);
    return declines;
}

static void test_prompts(void)
{
    OK(declines_prompts(NULL) && declines_prompts("/bin/ssh -F x"), "ssh gets our SSH_ASKPASS");
    OK(!declines_prompts("ssh -o batchmode=no"), "unless PVM_RSH asks for prompts");
    OK(!declines_prompts("sshpass -e ssh") && !declines_prompts("rsh"), "or is another program");
}

static void test_commands(void)
{
    char text[1024];
    struct starter_target target = {
        .address = "node7", .own_path = "/opt/p v/pvmd", .arguments = " -s -nnode7"};
    joined(starter_ssh_argv(&target, NULL), text, sizeof(text));
    SAME_TEXT(
        text,
        "[ssh] [-T] [-x] [-o] [BatchMode=yes] " SESSION " [-oForwardAgent=no] [--] [node7] "
        "[sh -c 'p='\\''/opt/p v/pvmd'\\''; test -x \"$p\" || p=pvmd; exec \"$p\" \"$@\"' pvmd "
        "-s -nnode7]",
        "ssh tries our own path, then the other side's PATH");
    target.login = "ann";
    target.daemon = "$HOME/bin/pvmd";
    joined(starter_ssh_argv(&target, "rsh -n"), text, sizeof(text));
    SAME_TEXT(text, "[rsh] [-n] [node7] [-l] [ann] [$HOME/bin/pvmd -s -nnode7]",
              "PVM_RSH, a login, and dx= which the other side's shell expands");
    joined(starter_local_argv(&target), text, sizeof(text));
    SAME_TEXT(text, "[/bin/sh] [-c] [exec $HOME/bin/pvmd -s -nnode7]", "dx= here too");
    target.daemon = NULL;
    joined(starter_local_argv(&target), text, sizeof(text));
    SAME_TEXT(text, "[/bin/sh] [-c] [exec '/opt/p v/pvmd' -s -nnode7]", "another one here");
    struct strbuf quoted;
    strbuf_init(&quoted);
    shell_quote(&quoted, "it's [x] $HOME");
    SAME_TEXT(strbuf_text(&quoted), "'it'\\''s [x] $HOME'", "words are safe from a shell");
    strbuf_fini(&quoted);
}

int main(void)
{
    loop = loop_create();
    pids = pid_watcher_create(loop, NULL);
    struct starter_handler handler = {
        .line = got_line, .failed = got_failed, .process = got_process};
    starters = starters_create(loop, pids, NULL, &handler);
    TEST(test_answer);
    TEST(test_failures);
    TEST(test_dropped);
    TEST(test_probe);
    TEST(test_a_few_at_a_time);
    TEST(test_held);
    TEST(test_commands);
    TEST(test_gateways);
    TEST(test_agent);
    TEST(test_advice);
    TEST(test_prompts);
    TEST(test_cancel);
    starters_destroy(starters);
    loop_destroy(loop);
    pid_watcher_destroy(pids);
    return tap_done();
}
