/* SPDX-License-Identifier: BSD-3-Clause */
/* Parses the daemon's command line and environment, and reads its hostfile. */
#include "pvmd/state/config.h"

#include "base/mem.h"
#include "base/str.h"
#include "hostfile/hostfile.h"
#include "settings/daemon_option.h"
#include "settings/settings.h"
#include "system/file.h"
#include "system/rand.h"
#include "wire/holders.h"

#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define USAGE                                                                                      \
    "usage: pvmd [-dMASK] [-nNAME] [-t] [-sz NODES] [-pn PARTITION] [-pool KIND] [-policy NAME] "  \
    "[hostfile]"

static const char usage[] = USAGE;

const char config_help[] = USAGE
    "\n       pvmd -J FILE [-f]\n"
    "Runs one host of a virtual machine. The console `pvm` starts it when needed.\n"
    "  -dMASK    enable debug logging, and keep the log\n"
    "  -nNAME    set this host's name\n"
    "  -P PORTS  listen on this port, or within FIRST-LAST, on every host\n"
    "  -t        print the protocol and the arguments, and exit\n"
    "  -J FILE   join a virtual machine with the token in FILE; -f stays in the foreground\n"
    "  -sz, -pn, -pool, -policy   run tasks on compute nodes: man pvm-mpp\n"
    "All options: man pvmd. All variables: man pvm-settings\n";

struct words {
    int argc;
    char **argv;
    int at;
    const char *j, *m; /* the values of -j and -m, for join_args_parse() */
    const char *token; /* of -J */
};

/* Returns the value of option |argv[at]|, attached or in the next argument; NULL if missing. */
static const char *option_value(struct words *words)
{
    const char *word = words->argv[words->at];
    if (word[2])
        return word + 2;
    return words->at + 1 < words->argc ? words->argv[++words->at] : NULL;
}

static void take_seal(struct config *config, const struct setting_value *value)
{
    /* In the order of settings.def. The last is for a private network. */
    static const enum seal_mode modes[] = {SEAL_ENCRYPT, SEAL_INTEGRITY, SEAL_OFF, SEAL_OFF};
    config->seal = modes[(int)value->number];
    config->loopback_only = str_equal(value->word, "off");
    str_copy(config->seal_word, sizeof(config->seal_word), value->word);
    config->seal_name = value->is_set ? config->seal_word : NULL;
}

/* Takes |setting| from the |text| of an |option|, or from the environment if both are NULL. */
static int take_setting(struct config *config, enum setting setting, const char *option,
                        const char *text, char *error)
{
    struct setting_value value;
    if (settings_require(setting, option, text, &value, error) < 0)
        return -1;
    if (setting == SETTING_PVMNETSOCKPORT) {
        config->first_port = (uint16_t)value.number;
    } else if (setting == SETTING_PVMDLOGMAX) {
        config->log_bytes_max = (uint64_t)value.number;
    } else if (setting == SETTING_PVMDDEBUG) {
        config->debug_mask = (uint32_t)value.number;
    } else if (setting == SETTING_PVM_MAJORITY_WAIT) {
        config->majority_wait_ns = (uint64_t)(value.number * 1e9);
    } else if (setting == SETTING_PVM_MAX_TASKS) {
        config->tasks_max = (uint32_t)value.number;
    } else if (setting == SETTING_PVM_DEAD_AFTER) {
        config->dead_after_ns = (uint64_t)(value.number * 1e9);
    } else if (setting == SETTING_PVM_MOBILE) {
        config->is_mobile = value.number > 0;
    } else if (setting == SETTING_PVM_SEAL) {
        take_seal(config, &value);
    } else if (setting == SETTING_PVM_PORTS && value.is_set) {
        config->ports = value.ports;
        str_copy(config->ports_word, sizeof(config->ports_word), value.word);
        config->ports_text = config->ports_word;
    }
    return 0;
}

/* Takes a word -s:NAME=VALUE. Some of them become variables, so that local hosts inherit them. */
static void take_inherited(struct config *config, const char *word)
{
    char *end;
    if (str_equal(word, CONFIG_NO_COPY)) {
        setenv("PVM_COPY", "0", 1);
    } else if (str_equal(word, CONFIG_NO_CARRY)) {
        setenv("PVM_CARRY", "0", 1);
    } else if (str_has_prefix(word, "-s:SALLOC_") || str_has_prefix(word, "-s:PVM_SALLOC=") ||
               str_has_prefix(word, CONFIG_SOFTWARE)) {
        putenv((char *)word + strlen("-s:"));
    } else if (str_equal(word, CONFIG_ALLOW_ROOT)) {
        setenv("PVM_ALLOW_ROOT", "1", 1);
    } else if (str_has_prefix(word, CONFIG_TWINS)) {
        config->twins = word + strlen(CONFIG_TWINS);
    } else if (str_has_prefix(word, CONFIG_LOGIN)) {
        config->login_record = word + strlen(CONFIG_LOGIN);
    } else if (str_has_prefix(word, CONFIG_ADDER)) {
        config->adder = word + strlen(CONFIG_ADDER);
    } else if (str_has_prefix(word, CONFIG_STARTER)) {
        config->starter = strtoull(word + strlen(CONFIG_STARTER), &end, 16);
        config->starters_machine = strtoull(*end == '.' ? end + 1 : end, NULL, 16);
    }
}

static int parse_option(struct words *words, struct config *config, char *error)
{
    const char *word = words->argv[words->at], *value;
    const struct daemon_option *option = daemon_option_find(word);
    switch (word[1]) {
    case 'd':
        return take_setting(config, option->setting, option->word, word + 2, error);
    case 'n':
        config->name = value = option_value(words);
        break;
    case 't':
        config->show = true;
        return 0;
    case 'S': /* by hand (DMN-2): a person can wait for the join, a script needs the answer first */
        config->is_held |= isatty(STDOUT_FILENO) == 1;
        config->is_by_hand = config->is_new_host = true;
        return 0;
    case 's':
        config->is_new_host = true;
        take_inherited(config, word);
        return 0;
    case 'U': /* config_read_site() */
        return 0;
    case 'Y':
        config->python = word + strlen(CONFIG_PYTHON);
        return 0;
    case 'L':
        config->load = word + strlen(CONFIG_LOAD);
        return 0;
    case 'F':
        config->memfree = word + strlen(CONFIG_MEMFREE);
        return 0;
    case 'f':
        config->stay = true;
        return 0;
    case 'w':
        config->is_held = true;
        return 0;
    case 'a':
    case 'e':
    case 'P':
        value = option_value(words);
        if (value && take_setting(config, option->setting, option->word, value, error) < 0)
            return -1;
        break;
    case 'v':
        config->vmid = value = option_value(words);
        break;
    case 'j':
        words->j = value = option_value(words);
        break;
    case 'J':
        words->token = value = option_value(words);
        break;
    case 'm':
        words->m = value = option_value(words);
        break;
    default:
        return config_fail(error, "%s: unknown option; %s", word, usage);
    }
    if (value && *value)
        return 0;
    return config_fail(error, "%s: a value is missing; %s", word, usage);
}

struct token_reader {
    struct config *config;
    struct words *words;
    char *error;
};

static int take_token_option(void *context, char *line)
{
    struct token_reader *reader = context;
    char *argv[] = {NULL, line};
    struct words one = {.argc = 2, .argv = argv, .at = 1};
    if (!line[1] || !strchr("PnveadjmYLF", line[1]))
        return config_fail(reader->error, "join token: it is damaged");
    int result = parse_option(&one, reader->config, reader->error);
    if (one.j)
        reader->words->j = one.j;
    if (one.m)
        reader->words->m = one.m;
    return result;
}

static int read_token(struct words *words, struct config *config, char *error)
{
    struct token_reader reader = {config, words, error};
    if (config->is_new_host || config->is_held || words->j || words->m || config->name)
        return config_fail(error, "-J FILE cannot be combined with -s, -w, -n, -j or -m");
    config->is_new_host = true;
    config->token_text = mem_alloc(TOKEN_BYTES_MAX + 1);
    if (!config->token_text)
        return config_fail(error, "no memory");
    if (token_load(words->token, config->token_text, error) < 0)
        return -1;
    return token_parse(config->token_text, &config->token, take_token_option, &reader, error);
}

static int parse_arguments(struct config *config, int argc, char **argv, char *error)
{
    struct words words = {.argc = argc, .argv = argv};
    for (words.at = 1; words.at < argc; words.at++) {
        const char *word = argv[words.at];
        if (poolconf_is_option(word)) {
            const char *value = words.at + 1 < argc ? argv[++words.at] : NULL;
            if (poolconf_option(&config->pool, word, value, error) < 0)
                return -1;
        } else if (word[0] == '-' && word[1]) {
            if (parse_option(&words, config, error) < 0)
                return -1;
        } else if (config->hostfile_name) {
            return config_fail(error, "%s: only one hostfile can be read; %s", word, usage);
        } else {
            config->hostfile_name = word;
        }
    }
    if (words.token && read_token(&words, config, error) < 0)
        return -1;
    config->is_held |= words.token != NULL;
    if (!config->is_new_host)
        return 0;
    if (!words.j || !words.m || !config->name || config->hostfile_name)
        return config_fail(error,
                           "-s is for the start of a new host by a master and needs -n, -j and -m");
    char reason[512];
    if (join_args_parse(words.j, words.m, &config->join, reason, sizeof(reason)) == 0)
        return 0;
    return config_fail(error, "-j %s -m %s: %s", words.j, words.m, reason);
}

static int read_environment(struct config *config, char *error)
{
    static const enum setting settings[] = {
        SETTING_PVMNETSOCKPORT, SETTING_PVMDLOGMAX,        SETTING_PVMDDEBUG,
        SETTING_PVM_MAX_TASKS,  SETTING_PVM_MAJORITY_WAIT, SETTING_PVM_DEAD_AFTER,
        SETTING_PVM_PORTS,      SETTING_PVM_SEAL,          SETTING_PVM_MOBILE};
    for (size_t i = 0; i < ARRAY_LEN(settings); i++)
        if (take_setting(config, settings[i], NULL, NULL, error) < 0)
            return -1;
    config->is_temporary = getenv(HOLDERS_VARIABLE) != NULL;
    const char *starter = getenv(HOLDERS_STARTER);
    if (config->is_temporary && starter) {
        config->starter = strtoull(starter, NULL, 16);
        config->starters_machine = rand_u64();
    }
    config->vmid = settings_text(SETTING_PVM_VMID);
    return 0;
}

/* Each host has a tasker. The other services exist once, so only the first daemon starts them, even
 * though local hosts inherit its environment. */
static void read_services(struct config *config)
{
    static const enum setting names[CONFIG_SERVICES_MAX] = {SETTING_PVM_TASKER, SETTING_PVM_HOSTER,
                                                            SETTING_PVM_TRACER, SETTING_PVM_RM};
    const size_t count = config->is_new_host ? 1 : CONFIG_SERVICES_MAX;
    for (size_t i = 0; i < count; i++) {
        const char *command = settings_text(names[i]);
        if (command)
            config->services[config->service_count++] = command;
    }
}

static int read_hostfile(struct config *config, char *error)
{
    struct strbuf text = {0};
    const char *problem = file_read_text(config->hostfile_name, HOSTFILE_BYTES_MAX, &text);
    if (problem) {
        strbuf_fini(&text);
        return config_fail(error, "hostfile \"%s\": %s", config->hostfile_name, problem);
    }
    char directory[PATH_MAX];
    struct strbuf anchored = {0};
    strbuf_add(&anchored, "", 0);
    host_lines_anchor(text.text, getcwd(directory, sizeof(directory)), &anchored);
    strbuf_fini(&text);
    config->hostfile_text = anchored.text;
    return anchored.failed ? config_fail(error, "no memory") : 0;
}

/* A local host has inherited PVMSOCK, and srun has given a node the variables of its job. */
struct config_site config_read_site(int argc, char **argv)
{
    struct config_site site = {0};
    for (int i = 1; i < argc; i++) {
        if (str_equal(argv[i], "-s"))
            site.has_own_login = !settings_text(SETTING_PVMSOCK) && !getenv("SLURM_STEP_ID");
        else if (str_equal(argv[i], "--slurm"))
            site.has_slurm = true;
        else if (str_has_prefix(argv[i], CONFIG_SETUP))
            site.setup = argv[i] + strlen(CONFIG_SETUP);
    }
    return site;
}

int config_read(struct config *config, int argc, char **argv, char error[CONFIG_ERROR_BYTES])
{
    *config = (struct config){.site = config_read_site(argc, argv)};
    if (read_environment(config, error) < 0 || parse_arguments(config, argc, argv, error) < 0 ||
        poolconf_finish(&config->pool, config->is_new_host, error) < 0)
        return -1;
    read_services(config);
    if (setting_parse(SETTING_PVM_VMID, config->vmid).is_bad) {
        setting_complain(SETTING_PVM_VMID, NULL, config->vmid, error);
        return -1;
    }
    vm_name(config->machine, config->vmid, getenv);
    if (!config->show && take_setting(config, SETTING_PVM_TMP, NULL, NULL, error) < 0)
        return -1;
    if (config->is_new_host || config->show)
        return 0;
    if (!config->hostfile_name)
        config->hostfile_name = settings_text(SETTING_PVMHOSTFILE);
    return config->hostfile_name && *config->hostfile_name ? read_hostfile(config, error) : 0;
}

void config_fini(struct config *config)
{
    slurm_job_fini(&config->pool.job);
    mem_free(config->hostfile_text);
    mem_free(config->token_text);
    config->hostfile_text = config->token_text = NULL;
}

enum log_level config_log_level(const struct config *config)
{
    /* The two low bits of PVM 3's mask ask for packets and messages, the most verbose output. */
    if (config->debug_mask & 3)
        return LOG_LEVEL_TRACE;
    return config->debug_mask ? LOG_LEVEL_DEBUG : LOG_LEVEL_INFO;
}
