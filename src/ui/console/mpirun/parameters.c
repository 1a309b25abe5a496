/* SPDX-License-Identifier: BSD-3-Clause */
/* Reads lists of parameters, and expands their table. */
#include "console/mpirun/parameters.h"

#include "base/each.h"
#include "base/environment.h"
#include "base/names.h"

#include <ctype.h>
#include <string.h>

#define BLANKS " \t"
#define PLACE_REMEDY "place the ranks with --host and --map-by"
#define AGENT_REMEDY                                                                               \
    "write -S 'ssh OPTIONS HOST', or for another program set PVM_RSH, and PVM_VMID to a new name"
#define OPTIONS_REMEDY "put these options into ~/.ssh/config, or write -S 'ssh OPTIONS HOST'"
/* A line -x NAME=VALUE in a file is treated as a parameter, but all of them count. */
#define PARAMETER_VARIABLE "x"

enum { WORD_BYTES = 256 };

struct parameter {
    const char *source, *name, *value;
};

/* Begin with zeros. Returns false at the end. */
static bool next_parameter(const struct strbuf *list, struct parameter *parameter)
{
    parameter->source = words_next(list, parameter->value);
    if (!parameter->source)
        return false;
    parameter->name = words_next(list, parameter->source);
    parameter->value = words_next(list, parameter->name);
    return true;
}

static struct parameter find_last(const struct strbuf *list, const char *names)
{
    struct parameter found = {0};
    for (struct parameter each = {0}; next_parameter(list, &each);) {
        if (*each.name && !strchr(each.name, ' ') && text_is_listed(each.name, names))
            found = each;
    }
    return found;
}

const char *parameters_find(const struct strbuf *list, const char *names)
{
    return find_last(list, names).value;
}

/* ---- sources ---- */

void parameters_add_environment(struct strbuf *list, char *const *environment)
{
    for (char name[WORD_BYTES]; *environment; environment++) {
        const char *variable = *environment, *equals = strchr(variable, '=');
        const bool has_prefix = str_has_any_prefix(variable, NAMES("OMPI_MCA_", "PRTE_MCA_"));
        const bool is_plain = str_has_any_prefix(variable, NAMES("MPIEXEC_", "HYDRA_"));
        if (!equals || (!has_prefix && !is_plain))
            continue;
        const char *start = variable + (has_prefix ? strlen("OMPI_MCA_") : 0);
        str_format(name, sizeof(name), "%.*s", (int)(equals - start), start);
        mpirun_add_parameter(list, "the environment", name, equals + 1);
    }
}

/* A line is NAME = VALUE, --mca NAME VALUE or -x VARIABLE. As in Open MPI, quotes and # are part of
 * a value. */
static void add_line(struct strbuf *list, const char *path, char *line, const char *home)
{
    char *name = line + strspn(line, BLANKS "-");
    if (str_has_any_prefix(name, NAMES("mca ", "mca\t")))
        name += strlen("mca") + strspn(name + strlen("mca"), BLANKS);
    char *end = name + strcspn(name, BLANKS "="), *value = end + strspn(end, BLANKS "=");
    for (size_t length = strlen(value); length > 0 && isblank((unsigned char)value[length - 1]);)
        value[--length] = '\0';
    const bool is_in_home = home && str_has_prefix(value, "~/");
    text_addf(list, "%s%c%.*s%c%s%s%c", path, 0, (int)(end - name), name, 0, is_in_home ? home : "",
              is_in_home ? value + 1 : value, 0);
}

void parameters_add_file(struct strbuf *list, const char *path, const char *text, const char *home)
{
    struct strbuf line = {0};
    for (size_t length; *(text += strspn(text, BLANKS "\r\n")); text += length) {
        length = strcspn(text, "\r\n");
        text_cut(&line, 0);
        text_add(&line, text, length);
        if (*text != '#')
            add_line(list, path, line.text, home);
    }
    strbuf_fini(&line);
}

/* ---- the functions of the table ---- */

struct applier {
    struct mpirun_command *command;
    const char *const *environment;
    const char *delimiter; /* of mca_base_env_list */
    /* The parameter that is being applied: */
    const char *value, *detail;
    struct strbuf problem;
    bool is_about_logins; /* the problem */
};

/* The detail is the value of --map-by that the parameter stands for, with % for its own value. */
static void take_mapping(struct applier *applier)
{
    struct strbuf text = {0};
    map_policy_fill_form(&text, applier->detail, applier->value);
    map_policy_read_mapping(&applier->command->policy, text.text, &applier->problem);
    strbuf_fini(&text);
}

static void take_map_by(struct applier *applier)
{
    if (!applier->command->has_map_by)
        take_mapping(applier);
}

static void take_ranking(struct applier *applier)
{
    struct map_policy *policy = &applier->command->policy;
    if (policy->ranking == MAP_DEFAULT)
        map_policy_read_ranking(policy, applier->value, &applier->problem);
}

static void take_binding(struct applier *applier)
{
    if (!applier->command->binding)
        applier->command->binding = applier->value;
}

static void take_hostfile(struct applier *applier)
{
    if (!applier->command->default_hostfile)
        applier->command->default_hostfile = applier->value;
}

static void take_hostfile_of_mpich(struct applier *applier)
{
    struct mpirun_command *command = applier->command;
    ARRAY_EACH(program, command->programs, command->count) {
        if (program->hosts.length + program->hostfiles.length + program->lines.length > 0)
            return;
    }
    command->policy.deals_blocks |= !command->default_hostfile;
    take_hostfile(applier);
}

static void take_hosts(struct applier *applier)
{
    ARRAY_EACH(program, applier->command->programs, applier->command->count) {
        if (program->hosts.length + program->hostfiles.length + program->lines.length == 0)
            words_add(&program->hosts, applier->value);
    }
}

static void take_slots(struct applier *applier)
{
    struct map_policy *policy = &applier->command->policy;
    if (str_equal(applier->value, "hwthreads"))
        policy->counts_threads = true;
    else if (!count_parse(applier->value, &policy->default_slots))
        text_fail(&applier->problem, "that is not supported; use cores, hwthreads or a number");
}

static void take_universe(struct applier *applier)
{
    if (!count_parse(applier->value, &applier->command->universe))
        text_fail(&applier->problem, "that is not a number of ranks");
}

static void take_staying(struct applier *applier)
{
    applier->command->stays_local = true;
}

static void take_nothing(struct applier *applier)
{
}

static void take_variables(struct applier *applier)
{
    const char *list = applier->value;
    for (size_t length; *(list += strspn(list, applier->delimiter)); list += length) {
        length = strcspn(list, applier->delimiter);
        text_addf(&applier->command->variables, "%.*s%c", (int)length, list, 0);
    }
}

static void take_tags(struct applier *applier)
{
    applier->command->tags_output = true;
}

static void take_merging(struct applier *applier)
{
    applier->command->merges_errors = true;
}

/* For this function and the next three, the detail is the remedy. */
static void take_refusal(struct applier *applier)
{
    text_fail(&applier->problem, "PVM cannot obey that; %s", applier->detail);
}

static void take_need_of_job(struct applier *applier)
{
    if (!environment_value(applier->environment, "SLURM_JOB_ID="))
        text_fail(&applier->problem, "there is no allocation; %s", applier->detail);
}

static void take_login(struct applier *applier)
{
    applier->is_about_logins = true;
    text_fail(&applier->problem, "PVM cannot obey that when it logs in; %s", applier->detail);
}

static void take_agent(struct applier *applier)
{
    const char *own = environment_value(applier->environment, "PVM_RSH=");
    if (!own || !str_equal(own, applier->value))
        take_login(applier);
}

/* ---- the table ---- */

static const struct row {
    const char *names, *idle_values;
    void (*take)(struct applier *applier);
    const char *detail;
} rows[] = {
#define PARAMETER(names, idle_values, function, detail)                                            \
    {names, idle_values, take_##function, detail},
#include "console/mpirun/parameters.def"
#undef PARAMETER
};

/* |selection| is A,B for only these components, or ^A,B for all others. */
static bool allows_component(char *selection, const char *components)
{
    const bool excludes = *selection == '^';
    char *rest;
    for (const char *name = strtok_r(selection, "^,", &rest); name;
         name = strtok_r(nullptr, "^,", &rest)) {
        if (text_is_listed(name, components))
            return !excludes;
    }
    return excludes;
}

static bool asks_for_nothing(const struct row *row, const char *value)
{
    char word[WORD_BYTES] = "";
    for (size_t length = 0; *value && length < sizeof(word) - 1; value++) {
        if (!isblank((unsigned char)*value))
            word[length++] = (char)tolower((unsigned char)*value);
    }
    if (!*word)
        return true;
    return strchr(row->names, '_') ? text_is_listed(word, row->idle_values)
                                   : allows_component(word, row->idle_values);
}

static void apply_row(const struct row *row, struct parameter found, struct applier applier,
                      struct strbuf *error)
{
    applier.value = found.value;
    applier.detail = row->detail;
    row->take(&applier);
    if (applier.problem.length > 0)
        text_fail(applier.is_about_logins ? &applier.command->login_refusal : error,
                  "%s sets %s to \"%s\", but %s. While it stays there, also pass --mca %s '' to "
                  "set it aside",
                  found.source, found.name, found.value, applier.problem.text, found.name);
    strbuf_fini(&applier.problem);
}

int parameters_apply(const struct strbuf *list, char *const *environment,
                     struct mpirun_command *command, struct strbuf *error)
{
    const char *delimiter = parameters_find(list, "mca_base_env_list_delimiter");
    const struct applier applier = {.command = command,
                                    .environment = (const char *const *)environment,
                                    .delimiter = delimiter && *delimiter ? delimiter : ";"};
    for (struct parameter each = {0}; next_parameter(list, &each);) {
        if (str_equal(each.name, PARAMETER_VARIABLE) && *each.value)
            words_add(&command->variables, each.value);
    }
    ARRAY_EACH(row, rows, ARRAY_LEN(rows)) {
        const struct parameter found = find_last(list, row->names);
        if (found.value && !asks_for_nothing(row, found.value))
            apply_row(row, found, applier, error);
    }
    WORDS_EACH(mapping, &command->mappings)
        map_policy_read_mapping(&command->policy, mapping, error);
    if (command->binding && str_has_prefix(command->binding, "hwthread"))
        command->policy.counts_threads = true;
    return text_status(error);
}

void parameters_list_options(const struct strbuf *list, struct strbuf *options)
{
    for (struct parameter each = {0}; next_parameter(list, &each);) {
        bool matters = str_equal(each.name, PARAMETER_VARIABLE);
        ARRAY_EACH(row, rows, ARRAY_LEN(rows))
            matters |= *each.name && text_is_listed(each.name, row->names);
        if (matters)
            mpirun_add_parameter(options, "--mca", each.name, each.value);
    }
}
