/* SPDX-License-Identifier: BSD-3-Clause */
/* Chooses how a host starts, and reports its answer.
 *
 * The core of the master sends EFFECT_HOST_START. This file builds the new daemon's command line,
 * and hands it to a local process, to ssh or srun, to deploy.c, to a person or to the hoster; or it
 * writes a token. The new daemon prints one answer line with its addresses and public key, which
 * becomes EVENT_HOST_STARTED. The carriers hear of the answer before the core does, so that they
 * can take over the ssh that is still running. */
#include "pvmd/hosts/hosts.h"

#include "base/str.h"
#include "core/tables/occupant.h"
#include "crypto/crypto.h"
#include "os/starter_ssh.h"
#include "pvmd/hosts/bundle_cache.h"
#include "pvmd/hosts/deploy.h"
#include "pvmd/hosts/lookup.h"
#include "pvmd/hosts/own_addresses.h"
#include "pvmd/carry/login.h"
#include "pvmd/nodes/batch.h"
#include "pvmd/nodes/scheduler.h"
#include "pvmd/state/path_errand.h"
#include "pvmd/state/supervise.h"
#include "pvmd/state/token.h"
#include "settings/settings.h"
#include "wire/reason.h"
#include "wire/start_warning.h"
#include "wire/status.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

/* A login that prints a line and then waits this long may be waiting for the user. */
#define NOTICE_NS UINT64_C(1000000000)

/* ---- answers ---- */

static void report_failure_as(void *context, uint64_t ticket, enum reason_code code,
                              const char *words)
{
    struct event event = {.kind = EVENT_HOST_STARTED,
                          .ticket = ticket,
                          .status = STATUS_CANT_START,
                          .code = code,
                          .text = words};
    logins_cancel(context, ticket);
    daemon_event(context, &event);
}

static void report_failure(void *context, uint64_t ticket, const char *words)
{
    report_failure_as(context, ticket, REASON_HOST_NOT_ADDED, words);
}

/* |line| is "PvmDupHost PID REASON", where the last word or two may be missing. */
static void explain_duplicate(const struct daemon *daemon, const char *line, struct event *event,
                              char words[STARTER_WORDS_BYTES])
{
    char *reason, remedy[64] = "killing the process that `pvm log` names";
    if (logins_know_earlier(daemon, event->ticket)) {
        event->text = "its earlier pvmd still runs there, and joins again by itself now that ssh "
                      "works";
        return;
    }
    const long pid = strtol(line + strcspn(line, " "), &reason, 10);
    reason += strspn(reason, " ");
    if (pid > 0)
        str_format(remedy, sizeof(remedy), "`kill %ld` on that host", pid);
    str_format(words, STARTER_WORDS_BYTES,
               "it is in another virtual machine of yours, %.200s. To continue with that virtual "
               "machine, run your script or command on that host; you lose its work and stored "
               "results by %s",
               *reason ? reason : occupant_reason(OCCUPANT_IS_SILENT), remedy);
    event->text = words;
    event->is_occupied = true;
}

static void got_wait(void *context, uint64_t ticket, const char *line)
{
    daemon_event(context,
                 &(struct event){.kind = EVENT_HOST_PROGRESS, .ticket = ticket, .text = line});
}

static void got_code(struct daemon *daemon, uint64_t ticket, const char *digits)
{
    const uint8_t code = (uint8_t)strtoul(digits, NULL, 10);
    daemon_event(daemon,
                 &(struct event){.kind = EVENT_HOST_PROGRESS, .ticket = ticket, .code = code});
}

/* True when |line| was the answer of a new daemon, good or bad. */
static bool got_line(void *context, uint64_t ticket, const char *line)
{
    struct wire_address addresses[ANSWER_ADDRESSES_MAX];
    uint8_t ips[ANSWER_ADDRESSES_MAX][16];
    char words[STARTER_WORDS_BYTES];
    struct event event = {.kind = EVENT_HOST_STARTED, .ticket = ticket};
    if (str_has_prefix(line, START_WARNING) || str_has_prefix(line, START_NOTE))
        got_wait(context, ticket, line);
    else if (str_has_prefix(line, START_CODE))
        got_code(context, ticket, line + strlen(START_CODE));
    if (str_has_prefix(line, START_REFUSAL)) {
        deploy_forget(context, ticket);
        report_failure(context, ticket, line + strlen(START_REFUSAL));
        return true;
    }
    if (str_has_prefix(line, START_TWIN)) {
        event.status = STATUS_DUP_HOST;
        event.is_twin = true;
        event.text = line + strlen(START_TWIN);
        deploy_forget(context, ticket);
        logins_cancel(context, ticket);
        daemon_event(context, &event);
        return true;
    }
    switch (answer_parse(line, &event.answer, addresses, ips, &event.status)) {
    case 0:
        logins_answered(context, ticket, &event.answer);
        break;
    case -2:
        event.text = line;
        if (event.status == STATUS_DUP_HOST)
            explain_duplicate(context, line, &event, words);
        logins_cancel(context, ticket);
        break;
    default:
        return false;
    }
    deploy_forget(context, ticket);
    daemon_event(context, &event);
    return true;
}

static void got_no_answer(void *context, uint64_t ticket, const char *how, bool has_logged_in)
{
    const enum reason_code code = has_logged_in || deploy_is_under_way(context, ticket)
                                      ? REASON_HOST_NOT_ADDED
                                      : REASON_HOST_HAS_NO_LOGIN;
    struct strbuf words = {0};
    const char *failure = deploy_ended(context, ticket, how, &words);
    if (failure)
        report_failure_as(context, ticket, code, failure);
    strbuf_fini(&words);
}

static void got_typed_line(void *context, uint64_t ticket, const char *line)
{
    if (!got_line(context, ticket, line))
        report_failure(context, ticket,
                       "manual start: the typed line is not the answer of a new pvmd");
}

static void got_process(void *context, pid_t pid, bool runs)
{
    supervise_process(context, pid, runs);
}

int hosts_start(struct daemon *daemon)
{
    const uint64_t patience = (uint64_t)settings_get(SETTING_PVM_PATIENCE).number;
    struct starter_handler handler = {.context = daemon,
                                      .progress = deploy_progress,
                                      .line = got_line,
                                      .waits = got_wait,
                                      .notice_ns = NOTICE_NS * patience,
                                      .failed = got_no_answer,
                                      .process = got_process};
    struct manual_handler manual_handler = {
        .context = daemon, .line = got_typed_line, .failed = report_failure};
    daemon->starters = starters_create(daemon->loop, daemon->pids, daemon->log, &handler);
    daemon->manual = manual_create(daemon->loop, &manual_handler);
    if (!daemon->starters || !daemon->manual || deploys_start(daemon) < 0)
        return -1;
    return lookups_start(daemon);
}

void hosts_destroy(struct daemon *daemon)
{
    batch_cancel(daemon, 0);
    logins_cancel_all(daemon);
    lookups_destroy(daemon);
    deploys_destroy(daemon);
    starters_destroy(daemon->starters);
    manual_destroy(daemon->manual);
    daemon->starters = NULL;
    daemon->manual = NULL;
    dir_remove_token(daemon->dir, 0);
}

/* ---- starting ---- */

/* A host that is started outside of our Slurm job still belongs to its virtual machine. */
static const char *vmid_of(const struct config *config, const struct host_start *start)
{
    if (start->spec->vmid)
        return start->spec->vmid;
    const bool is_in_job = config->machine[vm_name_base_length(config->machine)];
    return is_in_job ? config->machine : config->vmid;
}

/* The arguments of a new daemon, each behind a blank. */
struct arguments {
    struct strbuf text;
    void (*add_word)(struct strbuf *text, const char *word);
};

static void add_option(struct arguments *arguments, const char *option, const char *value)
{
    char word[HOST_LINE_BYTES_MAX];
    if (!value)
        return;
    str_format(word, sizeof(word), "%s%s", option, value);
    strbuf_add(&arguments->text, " ", 1);
    arguments->add_word(&arguments->text, word);
}

/* A user who asks for a login as root has consented. */
static bool allows_root(const struct host_start *start)
{
    return start->is_root ||
           (start->starter == HOST_STARTER_SSH && settings_is_on(SETTING_PVM_ALLOW_ROOT));
}

/* Writes the new daemon's arguments: those of core/tables/answer.h and the inherited settings. */
static void write_arguments(const struct daemon *daemon, const struct host_start *start,
                            struct arguments *arguments)
{
    const struct config *config = daemon->config;
    const struct host_spec *spec = start->spec;
    struct strbuf *text = &arguments->text, join = {0};
    struct facing facing;
    struct host_start told = *start;
    own_addresses_facing(start, &facing);
    told.master_addresses = facing.wire;
    told.master_address_count = facing.count;
    /* A daemon that we start ourselves detects our death when its stdout closes (-w). */
    const bool is_ours =
        start->starter != HOST_STARTER_MANUAL && start->starter != HOST_STARTER_HOSTER;
    arguments->add_word = shell_quote;
    if (start->starter == HOST_STARTER_HOSTER) {
        arguments->add_word = starter_escape;
        strbuf_addf(text, " " STARTER_ESCAPED);
    }
    strbuf_addf(text, start->starter == HOST_STARTER_MANUAL ? " -S" : " -s");
    strbuf_addf(text, is_ours ? " -w" : "");
    if (config->debug_mask)
        strbuf_addf(text, " -d0x%x", config->debug_mask);
    add_option(arguments, "-n", spec->name);
    add_option(arguments, "-v", vmid_of(config, start));
    add_option(arguments, "-e", config->seal_name);
    add_option(arguments, "-P", config->ports_text);
    if (!settings_is_on(SETTING_PVM_COPY))
        strbuf_addf(text, " " CONFIG_NO_COPY);
    if (!settings_is_on(SETTING_PVM_CARRY))
        strbuf_addf(text, " " CONFIG_NO_CARRY);
    if (config->starter)
        strbuf_addf(text, " " CONFIG_STARTER "%" PRIx64 ".%" PRIx64, config->starter,
                    config->starters_machine);
    if (start->starter == HOST_STARTER_SSH && !logins_know_host(daemon, spec->name))
        add_option(arguments, CONFIG_ADDER, daemon->name);
    if (allows_root(start))
        strbuf_addf(text, " " CONFIG_ALLOW_ROOT);
    if (start->starter == HOST_STARTER_SSH && start->twins && *start->twins)
        add_option(arguments, CONFIG_TWINS, start->twins);
    if (start->starter != HOST_STARTER_MANUAL) /* a person would have to copy it */
        add_option(arguments, CONFIG_LOGIN, start->record);
    add_option(arguments, CONFIG_SETUP, host_spec_setup(spec));
    if (spec->python && *spec->python)
        add_option(arguments, CONFIG_PYTHON, spec->python);
    add_option(arguments, CONFIG_LOAD, spec->load);
    add_option(arguments, CONFIG_MEMFREE, spec->memfree);
    add_option(arguments, CONFIG_SOFTWARE, host_spec_software(spec));
    if (spec->nodes) {
        strbuf_addf(text, " --slurm %s -policy parts", spec->nodes);
        add_option(arguments, "-s:SALLOC_PARTITION=", spec->partition);
        add_option(arguments, "-s:SALLOC_ACCOUNT=", spec->account);
        add_option(arguments, "-s:SALLOC_TIMELIMIT=", spec->time);
        add_option(arguments, "-s:PVM_SALLOC=", spec->salloc);
    }
    strbuf_addf(text, " -a%g", (double)config->dead_after_ns / 1e9);
    join_args_write(&join, &told);
    for (char *word, *rest = join.text; (word = strsep(&rest, " "));)
        add_option(arguments, "", *word ? word : NULL);
    text->failed |= join.failed;
    strbuf_fini(&join);
}

/* ---- by a token ---- */

static void write_token_options(const struct daemon *daemon, const struct host_start *start,
                                struct strbuf *options)
{
    const struct config *config = daemon->config;
    const char *vmid = vmid_of(config, start);
    strbuf_addf(options, "-n%s\n-a%g\n", start->spec->name, (double)config->dead_after_ns / 1e9);
    if (vmid)
        strbuf_addf(options, "-v%s\n", vmid);
    if (start->spec->python && *start->spec->python)
        strbuf_addf(options, CONFIG_PYTHON "%s\n", start->spec->python);
    if (start->spec->load)
        strbuf_addf(options, CONFIG_LOAD "%s\n", start->spec->load);
    if (start->spec->memfree)
        strbuf_addf(options, CONFIG_MEMFREE "%s\n", start->spec->memfree);
    if (host_spec_software(start->spec))
        strbuf_addf(options, CONFIG_SOFTWARE "%s\n", host_spec_software(start->spec));
    if (config->seal_name)
        strbuf_addf(options, "-e%s\n", config->seal_name);
    if (config->ports_text)
        strbuf_addf(options, "-P%s\n", config->ports_text);
    if (config->debug_mask)
        strbuf_addf(options, "-d0x%x\n", config->debug_mask);
}

static void make_token(struct daemon *daemon, const struct effect *effect)
{
    struct event event = {.kind = EVENT_HOST_TOKEN, .ticket = effect->ticket};
    const struct host_start *start = &effect->start;
    char path[DIR_PATH_BYTES_MAX], error[TOKEN_ERROR_BYTES] = "no memory for a token";
    struct strbuf options = {0};
    write_token_options(daemon, start, &options);
    token_path(daemon->dir, effect->ticket, start->spec->name, path);
    event.text = path;
    const bool failed =
        options.failed ||
        token_write(path, start, strbuf_text(&options), event.answer.public_key, error) < 0;
    strbuf_fini(&options);
    if (failed) {
        report_failure(daemon, effect->ticket, error);
        return;
    }
    daemon_event(daemon, &event);
    if (start->starter == HOST_STARTER_SLURM)
        batch_submit(daemon, effect->ticket, start->spec->name, path);
}

/* Returns the daemon program, or NULL for the starter's default. Local hosts ignore PVM_DPATH. */
static const char *daemon_command(const struct host_start *start)
{
    const char *given = start->spec->daemon;
    return given || start->starter == HOST_STARTER_LOCAL ? given : settings_text(SETTING_PVM_DPATH);
}

/* Gives the command for the new daemon to whoever runs it: the user, or the hoster via the core. */
static int hand_out_command(struct daemon *daemon, const struct effect *effect,
                            const struct starter_target *target)
{
    struct strbuf command = {0};
    int result = 0;
    starter_remote_command(&command, target);
    if (command.failed)
        result = -1;
    else if (effect->start.starter == HOST_STARTER_MANUAL)
        result = manual_add(daemon->manual, effect->ticket, target->address, command.text);
    else
        daemon_event(daemon, &(struct event){.kind = EVENT_HOST_COMMAND,
                                             .ticket = effect->ticket,
                                             .text = command.text});
    strbuf_fini(&command);
    return result;
}

/* Many clusters allow no ssh between nodes, so srun starts the daemons on those of our own job. */
static const struct slurm_node *node_for_srun(const struct daemon *daemon,
                                              const struct starter_target *target)
{
    if (settings_text(SETTING_PVM_RSH) || target->login || target->port || target->via ||
        target->options)
        return NULL;
    return slurm_job_node(&daemon->config->pool.job, target->address);
}

static char **remote_argv(const struct daemon *daemon, const struct starter_target *target)
{
    const struct slurm_node *node = node_for_srun(daemon, target);
    if (!node)
        return starter_ssh_argv(target, settings_text(SETTING_PVM_RSH));
    struct strbuf command = {0};
    starter_remote_command(&command, target);
    char **argv = command.failed ? NULL : scheduler_host_argv(daemon, node, command.text);
    strbuf_fini(&command);
    return argv;
}

static bool may_copy(const struct daemon *daemon, const struct starter_target *target)
{
    const bool is_named = target->daemon && *target->daemon;
    return !is_named && settings_is_on(SETTING_PVM_COPY) && !node_for_srun(daemon, target);
}

/* Returns the path to try on another computer. A bundle outside the home lies in a place such as
 * /tmp, where another user may own the same path there, so PATH is searched instead. */
static const char *path_elsewhere(const struct daemon *daemon)
{
    const bool is_safe = !bundle_cache_is_entered() || strstr(daemon->own_path, "/.cache/pvm/");
    return is_safe ? daemon->own_path : "pvmd";
}

/* Starts the daemon by a remote shell, through which a carrier may run. */
static int start_by_login(struct daemon *daemon, uint64_t ticket, const char *name,
                          const struct starter_target *target)
{
    struct starter_target again = *target;
    again.arguments = LOGIN_ARGUMENTS;
    char **argv = remote_argv(daemon, target);
    if (!argv || starters_add(daemon->starters, ticket, name, argv) < 0)
        return -1;
    if (!node_for_srun(daemon, target) &&
        logins_expect(daemon, ticket, name, remote_argv(daemon, &again)))
        starters_keep_input(daemon->starters, ticket,
                            starter_ssh_probe_argv(target, settings_text(SETTING_PVM_RSH)));
    return 0;
}

static int start_daemon(struct daemon *daemon, const struct effect *effect, const char *arguments)
{
    const struct host_start *start = &effect->start;
    const struct host_spec *spec = start->spec;
    const bool is_local = start->starter == HOST_STARTER_LOCAL;
    struct starter_target target = {
        .address = spec->address ? spec->address : spec->name,
        .login = spec->login,
        .port = spec->port,
        .via = spec->via,
        .options = spec->ssh,
        .daemon = daemon_command(start),
        .own_path = is_local ? daemon->own_path : path_elsewhere(daemon),
        .arguments = arguments,
    };
    /* A search would take a script, which needs quotes. */
    if (start->starter == HOST_STARTER_HOSTER && !(target.daemon && *target.daemon))
        target.daemon = shell_is_plain(target.own_path) ? target.own_path : "pvmd";
    if (start->starter == HOST_STARTER_MANUAL || start->starter == HOST_STARTER_HOSTER)
        return hand_out_command(daemon, effect, &target);
    if (spec->via && lookup_gateway_keys(daemon, effect->ticket, spec) < 0)
        return -1;
    if (!is_local && may_copy(daemon, &target)) {
        /* ssh hides the messages of a proxy from a login that stays open, and the first login is
         * the one that may need them. */
        target.opens_control = !start->has_proxy;
        return deploy_begin(daemon, effect->ticket, spec->name, &target, start->may_share);
    }
    if (!is_local)
        return start_by_login(daemon, effect->ticket, spec->name, &target);
    char **argv = starter_local_argv(&target);
    return argv ? starters_add(daemon->starters, effect->ticket, spec->name, argv) : -1;
}

void perform_host_start(struct daemon *daemon, struct effect *effect)
{
    struct arguments arguments = {0};
    const char *refusal = crypto_openssl_refusal();
    if (refusal) {
        report_failure(daemon, effect->ticket, refusal);
        return;
    }
    if (effect->start.token) {
        make_token(daemon, effect);
        return;
    }
    write_arguments(daemon, &effect->start, &arguments);
    const int result = arguments.text.failed
                           ? -1
                           : start_daemon(daemon, effect, strbuf_text(&arguments.text));
    strbuf_fini(&arguments.text);
    if (result < 0)
        report_failure(daemon, effect->ticket, "no memory to start a daemon");
}

/* |failure| means that the present agent, in |text|, stays. */
static void compare_agents(struct path_errand *errand)
{
    errand->failure = !starter_agent_replaces(errand->path, strbuf_text(&errand->text));
}

static void agents_compared(struct path_errand *errand)
{
    if (!errand->failure)
        starter_use_agent(errand->path);
    if (errand->daemon->starters)
        starters_hold(errand->daemon->starters, false);
}

/* An agent's socket may lie in the home. The logins that follow wait for the choice. */
void perform_agent(struct daemon *daemon, struct effect *effect)
{
    struct path_errand errand = {.work = compare_agents, .finish = agents_compared};
    const char *present = getenv("SSH_AUTH_SOCK");
    strbuf_addf(&errand.text, "%s", present ? present : "");
    if (path_errand_submit(daemon, &errand, effect->text))
        starters_hold(daemon->starters, true);
}

void perform_host_cancel(struct daemon *daemon, struct effect *effect)
{
    starters_cancel(daemon->starters, effect->ticket);
    logins_cancel(daemon, effect->ticket);
    deploy_forget(daemon, effect->ticket);
    manual_cancel(daemon->manual, effect->ticket);
    batch_cancel(daemon, effect->ticket);
    dir_remove_token(daemon->dir, effect->ticket);
}
