/* SPDX-License-Identifier: BSD-3-Clause */
/* Expands the table of options into a parser. */
#include "console/mpirun/command_line.h"

#include "base/each.h"
#include "base/mem.h"
#include "base/names.h"

#include <stddef.h>

#define ALL_PROGRAMS "all" /* the detail of an option that also exists for one program */

enum { VALUES_MAX = 2, NAME_BYTES = 128 };

struct parser {
    struct mpirun_command *command;
    struct mpirun_program *program;
    mpirun_other_option *other;
    void *context;
    struct strbuf *error;
    /* The option that is being read: */
    const struct option *option;
    const char *word;
    const char *values[VALUES_MAX];
};

struct option {
    const char *names; /* between blanks */
    int value_count;
    void (*take)(struct parser *parser);
    const char *detail;
    size_t flag; /* its offset in struct mpirun_command */
};

/* ---- options of one program ---- */

static void take_count(struct parser *parser)
{
    if (!count_parse(parser->values[0], &parser->program->count))
        text_fail(parser->error, "%s needs a number of ranks up to %d, not \"%s\"", parser->word,
                  RANK_COUNT_MAX, parser->values[0]);
}

static void take_hosts(struct parser *parser)
{
    words_add(&parser->program->hosts, parser->values[0]);
}

static void take_hostfile(struct parser *parser)
{
    words_add(&parser->program->hostfiles, parser->values[0]);
}

static void take_lines(struct parser *parser)
{
    words_add(&parser->program->lines, parser->values[0]);
}

static void add_variable(struct parser *parser, const char *variable)
{
    if (*variable == '=' || !*variable || strcspn(variable, ":") < strcspn(variable, "="))
        text_fail(parser->error, "%s needs NAME or NAME=VALUE, not \"%s\"", parser->word, variable);
    words_add(parser->option->detail ? &parser->command->variables : &parser->program->variables,
              variable);
}

static void take_variable(struct parser *parser)
{
    add_variable(parser, parser->values[0]);
    if (parser->command->count == 1)
        words_add(&parser->command->first_exports, parser->values[0]);
}

static void take_directory(struct parser *parser)
{
    parser->program->directory = parser->values[0];
}

static void take_search_path(struct parser *parser)
{
    parser->program->search_path = parser->values[0];
}

/* ---- options of the whole run ---- */

/* The detail is the value of --map-by that the option stands for, with % for its own value. */
static void take_mapping(struct parser *parser)
{
    struct mpirun_command *command = parser->command;
    map_policy_fill_form(&command->mappings, parser->option->detail, parser->values[0]);
    command->has_map_by |= str_equal(parser->option->detail, "%");
}

static void take_ranking(struct parser *parser)
{
    map_policy_read_ranking(&parser->command->policy, parser->values[0], parser->error);
}

static void take_default_hostfile(struct parser *parser)
{
    parser->command->default_hostfile = parser->values[0];
}

static void take_binding(struct parser *parser)
{
    parser->command->binding = parser->values[0];
}

/* The virtual machine is the server, whichever the option names. */
static void take_name_server(struct parser *parser)
{
    parser->command->shares_names = true;
}

static void take_input(struct parser *parser)
{
    parser->command->has_no_input = str_equal(parser->values[0], "none");
    if (!is_one_of(parser->values[0], NAMES("0", "none")))
        text_fail(parser->error,
                  "--stdin %s is not supported, because only rank 0 can read standard input. Let "
                  "the other ranks read a file",
                  parser->values[0]);
}

static void take_flag(struct parser *parser)
{
    *(bool *)((char *)parser->command + parser->option->flag) = true;
}

static void take_nothing(struct parser *parser)
{
}

/* The detail is the remedy. */
static void take_refusal(struct parser *parser)
{
    text_fail(parser->error, "%s is not supported; %s", parser->word, parser->option->detail);
}

void mpirun_add_parameter(struct strbuf *list, const char *source, const char *name,
                          const char *value)
{
    text_addf(list, "%s%c%s%c%s%c", source, 0, name, 0, value, 0);
}

/* Open MPI passes each parameter on to the ranks as a variable. The detail is its prefix. */
static void take_parameter(struct parser *parser)
{
    const char *name = parser->values[0], *value = parser->values[1];
    mpirun_add_parameter(&parser->command->parameters, "the command line", name, value);
    text_addf(&parser->command->variables, "%s%s=%s%c", parser->option->detail, name, value, 0);
}

static void take_parameter_files(struct parser *parser)
{
    mpirun_add_parameter(&parser->command->parameters, "", "mca_base_param_file_prefix",
                         parser->values[0]);
}

/* ---- the options of MPICH ---- */

static void take_hostfile_of_mpich(struct parser *parser)
{
    take_hostfile(parser);
    parser->command->policy.deals_blocks = true;
}

/* MPICH's list has one dash, and none of the blanks and options that the lines of -S may have. */
static void take_lines_or_list(struct parser *parser)
{
    if (parser->word[1] == '-' || strpbrk(parser->values[0], " =\n") ||
        str_has_any_prefix(parser->values[0], NAMES("local:", "slurm:"))) {
        take_lines(parser);
        return;
    }
    take_hosts(parser);
    parser->command->policy.deals_blocks = true;
}

static void take_block(struct parser *parser)
{
    struct map_policy *policy = &parser->command->policy;
    if (!count_parse(parser->values[0], &policy->block) || policy->block == 0)
        text_fail(parser->error, "%s needs a number of ranks from 1 on, not \"%s\"", parser->word,
                  parser->values[0]);
    policy->deals_blocks = true;
}

/* The values are NAME VALUE, or only NAME=VALUE. */
static void take_assignment(struct parser *parser)
{
    struct strbuf variable = {0};
    text_addf(&variable, "%s", parser->values[0]);
    if (!strchr(parser->values[0], '='))
        text_addf(&variable, "=%s", parser->values[1]);
    add_variable(parser, variable.text);
    strbuf_fini(&variable);
}

static void take_only_variables(struct parser *parser)
{
    const char *list = parser->values[0] ? parser->values[0] : "";
    struct strbuf name = {0};
    for (size_t length; *(list += strspn(list, ", ")); list += length) {
        length = strcspn(list, ", ");
        text_cut(&name, 0);
        text_add(&name, list, length);
        add_variable(parser, name.text);
    }
    strbuf_fini(&name);
    if (parser->option->detail)
        parser->command->limits_variables = true;
    else
        parser->program->limits_variables = true;
}

/* The detail is the variable that the option overrides. */
static void take_setting(struct parser *parser)
{
    mpirun_add_parameter(&parser->command->parameters, "the command line", parser->option->detail,
                         parser->values[0]);
}

/* ---- the table ---- */

static const struct option options[] = {
#define OPTION(names, value_count, function, detail)                                               \
    {names, value_count, take_##function, detail, 0},
#define FLAG(names, member) {names, 0, take_flag, NULL, offsetof(struct mpirun_command, member)},
#include "console/mpirun/mpirun_options.def"
#undef OPTION
#undef FLAG
};

static const struct option *find_option(const char *name)
{
    ARRAY_EACH(option, options, ARRAY_LEN(options)) {
        if (*name && !strchr(name, ' ') && text_is_listed(name, option->names))
            return option;
    }
    return NULL;
}

/* Finds the option in |word|, and the value in -n4, -np4, -Shost or --NAME=VALUE. */
static void split_word(struct parser *parser, const char *word)
{
    char name[NAME_BYTES];
    const char *start = word + (word[1] == '-' ? 2 : 1);
    size_t length = strcspn(start, "=");
    const char *value = start[length] ? start + length + 1 : NULL;
    const size_t letters = strcspn(start, "0123456789");
    const bool has_count = start[letters] && *start == 'n' && letters <= strlen("np");
    if (has_count && !value) {
        length = letters;
        value = start + length;
    } else if (word[1] == 'S' && word[2]) {
        length = 1;
        value = start + length;
    }
    str_format(name, sizeof(name), "%.*s", (int)length, start);
    parser->word = word;
    parser->option = find_option(name);
    parser->values[0] = value;
}

static int count_values(const struct parser *parser)
{
    const bool is_whole = parser->option->take == take_assignment && parser->values[0] &&
                          strchr(parser->values[0], '=');
    return is_whole ? 1 : parser->option->value_count;
}

/* Returns the words after the option. */
static char **take_option(struct parser *parser, char **words)
{
    split_word(parser, *words);
    const struct option *option = parser->option;
    if (!option) {
        const int taken = parser->other(parser->context, words);
        if (taken == 0)
            text_fail(parser->error, "unknown option %s; `man pvm-mpirun` lists the options",
                      *words);
        return words + taken;
    }
    int found = parser->values[0] ? 1 : 0;
    for (words++; found < count_values(parser) && *words; words++)
        parser->values[found++] = *words;
    if (found < count_values(parser))
        text_fail(parser->error, "%s needs %s", parser->word,
                  option->value_count == 1 ? "a value" : "a name and a value");
    else if (found > option->value_count && option->take != take_refusal)
        text_fail(parser->error, "%s takes no value", parser->word);
    else
        option->take(parser);
    return words;
}

/* Returns the words from the next colon on. */
static char **take_program(struct parser *parser, char **words)
{
    struct mpirun_command *command = parser->command;
    need_memory(MEM_GROW(&command->programs, &command->capacity, command->count + 1) == 0);
    parser->program = &command->programs[command->count++];
    *parser->program = (struct mpirun_program){0};
    while (*words && **words == '-' && !str_equal(*words, "--") && parser->error->length == 0)
        words = take_option(parser, words);
    if (*words && str_equal(*words, "--"))
        words++;
    if (command->count == 1)
        command->first_argv = words;
    for (; *words && !str_equal(*words, ":"); words++)
        need_memory(word_list_add(&parser->program->argv, *words) == 0);
    return words;
}

static void limit_variables(struct mpirun_command *command, struct strbuf *error)
{
    size_t limited = 0;
    ARRAY_EACH(program, command->programs, command->count)
        if (program->limits_variables)
            limited++;
    if (limited == command->count)
        command->limits_variables = true;
    if (limited > 0 && !command->limits_variables)
        text_fail(error, "-envlist and -envnone must be given to all programs or to none; use "
                         "`env -u NAME` before one program");
}

static void check_programs(const struct mpirun_command *command, struct strbuf *error)
{
    ARRAY_EACH(program, command->programs, command->count) {
        if (program->argv.count == 0)
            text_fail(error, "the program is missing; name it after the options");
        else if (command->count > 1 && program->count == 0)
            text_fail(error, "with several programs each needs a count; write -n N before %s",
                      *program->argv.words);
    }
}

int mpirun_parse(struct mpirun_command *command, char **words, mpirun_other_option *other,
                 void *context, struct strbuf *error)
{
    struct parser parser = {.command = command, .other = other, .context = context, .error = error};
    words = take_program(&parser, words);
    while (*words && words[1] && error->length == 0)
        words = take_program(&parser, words + 1);
    if (!command->wants_help && !command->wants_version)
        check_programs(command, error);
    limit_variables(command, error);
    return text_status(error);
}

void mpirun_command_fini(struct mpirun_command *command)
{
    ARRAY_EACH(program, command->programs, command->count) {
        word_list_fini(&program->argv);
        strbuf_fini(&program->hosts);
        strbuf_fini(&program->hostfiles);
        strbuf_fini(&program->lines);
        strbuf_fini(&program->variables);
    }
    mem_free(command->programs);
    strbuf_fini(&command->variables);
    strbuf_fini(&command->first_exports);
    strbuf_fini(&command->parameters);
    strbuf_fini(&command->mappings);
    strbuf_fini(&command->login_refusal);
}
