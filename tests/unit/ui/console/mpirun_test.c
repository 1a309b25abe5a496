/* SPDX-License-Identifier: BSD-3-Clause */
/* The command line of `pvm mpirun`, its hosts, and the mapping of ranks to them. */
#include "base/each.h"
#include "base/mem.h"
#include "base/rng.h"
#include "console/mpirun/command_line.h"
#include "console/mpirun/mapping.h"
#include "console/mpirun/parameters.h"
#include "console/mpirun/spawn_request.h"

#include "tap.h"

enum { WORDS_MAX = 32 };

/* A host is found by its first letter. */
static const struct computer computers[] = {
    {.name = "a", .sockets = 2, .cores = 4, .threads = 8},
    {.name = "b", .sockets = 1, .cores = 2, .threads = 2},
    {.name = "c", .is_cluster = true},
    {.name = "d", .is_local = true, .sockets = 1, .cores = 2, .threads = 4}};

static int take_no_option(void *context, char **words)
{
    return 0;
}

static void find_computers(struct host_entries *entries)
{
    ARRAY_EACH(entry, entries->items, entries->count)
        entry->computer = (unsigned char)(*entry->name.text - 'a') % ARRAY_LEN(computers);
}

static void map_command(const struct mpirun_command *command, const char *hostfile,
                        struct strbuf *result)
{
    struct map_request requests[WORDS_MAX] = {0};
    struct mapping mapping = {0};
    for (size_t i = 0; i < command->count; i++) {
        requests[i].count = command->programs[i].count;
        WORDS_EACH(list, &command->programs[i].hosts)
            host_entries_add_list(&requests[i].listed, list, result);
        if (hostfile)
            host_entries_add_file(&requests[i].of_files, "hosts", hostfile, result);
        find_computers(&requests[i].listed);
        find_computers(&requests[i].of_files);
    }
    if (result->length == 0 && mapping_make(&mapping, &command->policy, requests, command->count,
                                            computers, ARRAY_LEN(computers), result) == 0) {
        ARRAY_EACH(computer, mapping.computers, mapping.size)
            text_addf(result, "%s", computers[*computer].name);
    }
    ARRAY_EACH(request, requests, command->count) {
        host_entries_fini(&request->listed);
        host_entries_fini(&request->of_files);
    }
    mem_free(mapping.computers);
}

/* Returns the computer of each rank, or the error; then a refusal of logins, and the variables of
 * all ranks. |conf| is a file of parameters. |variable| may be NULL. */
static const char *place_with(const char *line, const char *hostfile, const char *conf,
                              const char *variable)
{
    static struct strbuf result;
    struct strbuf parameters = {0};
    char text[512], *words[WORDS_MAX] = {0}, *environment[] = {(char *)variable, NULL};
    struct mpirun_command command = {0};
    size_t count = 0;
    str_copy(text, sizeof(text), line);
    for (char *at = text; *(at += strspn(at, " "));) {
        words[count++] = at;
        at += strcspn(at, " ");
        if (*at)
            *at++ = '\0';
    }
    text_cut(&result, 0);
    mpirun_parse(&command, words, take_no_option, NULL, &result);
    parameters_add_file(&parameters, "conf", conf, "/home");
    parameters_add_environment(&parameters, environment);
    text_append(&parameters, &command.parameters);
    if (parameters_apply(&parameters, environment, &command, &result) == 0)
        map_command(&command, hostfile, &result);
    text_append(&result, &command.login_refusal);
    WORDS_EACH(each, &command.variables)
        if (!str_has_prefix(each + strcspn(each, "_"), "_MCA_"))
            text_addf(&result, " %s", each);
    mpirun_command_fini(&command);
    strbuf_fini(&parameters);
    return strbuf_text(&result);
}

static const char *place(const char *line, const char *hostfile)
{
    return place_with(line, hostfile, "", NULL);
}

static void command_lines(void)
{
    static const char *const cases[][2] = {
        {"-H b,a:2,d p", "dbaa"},
        {"-host a:* -H b p -n 1", "aaaab"},
        {"--host=a:4,b:4 -np5 --map-by NODE p", "ababa"},
        {"-H a:2,b:1 -n 6 p", "aaaabb"},
        {"-H a:*,b:* --map-by slot:PE=2 p", "aab"},
        {"-H a:*,b:* --use-hwthread-cpus p", "aaaaaaaabb"},
        {"-H a,b --map-by ppr:2:socket:PE=2 p", "aaaabb"},
        {"-H a,b -N 2 --rank-by node p", "abab"},
        {"-H a:9,b:9 -n 3 --map-by socket:span p", "aab"},
        {"-H a,d -nolocal -n 2 -- p", "aa"},
        {"-H a:2,b:2 -n 1 p : -n 2 q", "aab"},
        {"-H a:2,b:2 --mca rmaps_base_mapping_policy node --bind-to core p", "abab"},
        {"-H d,c:* -n 3 p", "dcc"}};
    for (size_t i = 0; i < ARRAY_LEN(cases); i++)
        SAME_TEXT(place(cases[i][0], NULL), cases[i][1], cases[i][0]);
}

/* The expected places are those of MPICH 4.0.2. */
static void options_of_mpich(void)
{
    static const char *const cases[][2] = {
        {"-hosts a,d -n 5 p", "adada"},
        {"-hosts a:2,b p", "aab"},
        {"-hosts a:3,b -ppn 2 -n 5 p", "aabba"},
        {"-hosts a,b -ppn 2 p", "aabb"},
        {"-hosts a:2,b -n 1 p : -n 3 q", "aaba"},
        {"-hosts d,b -skip-launch-node -n 2 p", "bb"},
        {"-hosts a -genv A 1 -genv B=2 -env C 3 -genvlist D,E -launcher ssh p", "a A=1 B=2 D E"}};
    for (size_t i = 0; i < ARRAY_LEN(cases); i++)
        SAME_TEXT(place(cases[i][0], NULL), cases[i][1], cases[i][0]);
    SAME_TEXT(place("-f hosts -n 7 p", "a\nb:2\na\n"), "abbaabb", "each line of -f is a block");
    SAME_TEXT(place_with("p", "a\nb\n", "", "HYDRA_HOST_FILE=hosts"), "ab", "also by a variable");
    SAME_TEXT(place_with("-H a p", NULL, "", "HYDRA_LAUNCHER_EXTRA_ARGS=--external-launcher"), "a",
              "Slurm's own setting");
}

static void refusals(void)
{
    static const char *const cases[][2] = {{"-n 2", "program is missing"},
                                           {"-n two p", "needs a number"},
                                           {"--mca name", "a name and a value"},
                                           {"--tag-output=1 p", "takes no value"},
                                           {"--app file", "--app is not supported"},
                                           {"--stdin all p", "only rank 0"},
                                           {"--map-by seq p", "--map-by seq is not"},
                                           {"--map-by ppr:1:numa p", "does not count NUMA"},
                                           {"-n 1 p : q", "write -n N before q"},
                                           {"-H a:0 p", "number of slots"},
                                           {"-H a,b -N 1 -n 3 p", "only 2 of the 3"},
                                           {"-H a -n 2 -nooversubscribe p", "only 1 slots"},
                                           {"-H d -nolocal p", "leaves no host"},
                                           {"-H c:* p", "use -n"},
                                           {"-ppn 0 p", "from 1 on"},
                                           {"-genv A", "a name and a value"},
                                           {"-envnone -n 1 p : -n 1 q", "all programs or to none"},
                                           {"-launcher rsh -H a p", "sets HYDRA_LAUNCHER"},
                                           {"-H c -N 2 p", "Slurm chooses"}};
    for (size_t i = 0; i < ARRAY_LEN(cases); i++)
        OK(strstr(place(cases[i][0], NULL), cases[i][1]), cases[i][0]);
}

static void hostfiles(void)
{
    SAME_TEXT(place("p", "a\nb\n"), "aaaabb", "a host has a slot for each core");
    SAME_TEXT(place("p", "a\nb\na\n"), "aabb", "or for each line");
    SAME_TEXT(place("p", "# x\r\n\r\na:1\r\nb slots = 3 # y"), "abbb", "other forms");
    SAME_TEXT(place("p", "a max_slots=2\nb max-slots=4 slots=1\n"), "aab", "max_slots=");
    SAME_TEXT(place("p", "a slots=0\nb:2222\n"), "bb", "no slots, and a port");
    SAME_TEXT(place("-H b p", "a\nb\n"), "b", "--host selects");
    OK(strstr(place("p", "a\nb colour=red\n"), "hosts:2: "), "a wrong line is named");
    OK(strstr(place("p", "# a\n"), "names no host"), "so is an empty file");
}

static void obeyed_parameters(void)
{
    static const char *const cases[][2] = {
        {"rmaps_base_mapping_policy = node", "abab"},
        {"# x\r\n\r\n\t--mca rmaps_default_mapping_policy NODE \r\n", "abab"},
        {"mapby=node\nrmaps_base_schedule_policy=slot", "aabb"},
        {"rmaps_base_bynode = True", "abab"},
        {"rmaps_base_bynode = No", "aabb"},
        {"rankby = node", "abab"},
        {"rmaps_ppr_n_pernode = 1", "ab"},
        {"-x A=1\n-x B=~/b\nmca_base_env_list = C=3;D", "aabb A=1 B=~/b C=3 D"},
        {"mca_base_env_list=A=1;2+B\nmca_base_env_list_delimiter=+", "aabb A=1;2 B"},
        {"btl = ^uct,ofi\nplm_slurm_args = -x\nplm_rsh_no_tree_spawn = 1\nplm = ^slurm", "aabb"},
        {"plm_rsh_agent = ssh : rsh\nplm = slurm,rsh\nrmaps = ^seq\norte_max_vm_size=-1", "aabb"},
        {"plm_rsh_args = -l bob\nplm_ssh_args =", "aabb"}};
    for (size_t i = 0; i < ARRAY_LEN(cases); i++)
        SAME_TEXT(place_with("-H a:2,b:2 p", NULL, cases[i][0], NULL), cases[i][1], cases[i][0]);
    SAME_TEXT(place_with("p", NULL, "prte_default_dash_host = b:3", NULL), "bbb", "default hosts");
    SAME_TEXT(place_with("p", "a\n", "", "PRTE_MCA_prte_set_default_slots=1"), "a", "and slots");
    SAME_TEXT(place_with("-H a p", NULL, "plm_ssh_agent = x", "PVM_RSH=x"), "a", "PVM's own agent");
}

static void order_of_parameters(void)
{
    const char *conf = "mapby = ppr:1:node", *variable = "PRTE_MCA_mapby=node";
    SAME_TEXT(place_with("-H a:2,b:2 p", NULL, conf, variable), "abab", "a variable beats a file");
    SAME_TEXT(place_with("-H a:2,b:2 --prtemca mapby slot p", NULL, conf, variable), "aabb",
              "the command line beats both");
    SAME_TEXT(place_with("-H a:2,b:2 --map-by slot p", NULL, conf, NULL), "aabb",
              "so does an option");
}

static void refused_parameters(void)
{
    static const char *const always[] = {"OMPI_MCA_orte_rankfile=r",
                                         "OMPI_MCA_rmaps=seq",
                                         "PRTE_MCA_odls_base_exec_agent=gdb",
                                         "OMPI_MCA_orte_abort_on_non_zero_status=0",
                                         "OMPI_MCA_orte_set_default_slots=sockets",
                                         "OMPI_MCA_orte_allocation_required=1",
                                         "PRTE_MCA_rmaps_default_mapping_policy=dist",
                                         "MPIEXEC_TIMEOUT=5"};
    static const char *const at_login[] = {"OMPI_MCA_plm_rsh_args=-l bob",
                                           "PRTE_MCA_plm_ssh_args=-p 22",
                                           "OMPI_MCA_plm=isolated",
                                           "HYDRA_LAUNCHER_EXTRA_ARGS=-l bob",
                                           "PRTE_MCA_plm=^ssh",
                                           "OMPI_MCA_orte_rsh_agent=false",
                                           "OMPI_MCA_plm_ssh_agent=ssh -l bob"};
    ARRAY_EACH(variable, always, ARRAY_LEN(always))
        OK(str_has_prefix(place_with("-H a p", NULL, "", *variable), "the environment sets"),
           *variable);
    ARRAY_EACH(variable, at_login, ARRAY_LEN(at_login))
        OK(str_has_prefix(place_with("-H a p", NULL, "", *variable), "athe environment sets"),
           *variable);
}

/* Places the programs of |text|, in which bars end the words, on a, b and d. These have 4, 2 and 2
 * slots, and a rank runs on d. Returns the computer of each rank, or the error. */
static const char *spawn(const char *text, bool forbids_oversubscription)
{
    static struct strbuf result;
    uint32_t slots[] = {4, 2, 0, 2}, busy[] = {0, 0, 0, 1};
    const struct spawn_room room = {computers, ARRAY_LEN(computers), slots, busy,
                                    forbids_oversubscription};
    struct spawn_request request = {0};
    struct strbuf words = {0}, error = {0};
    text_cut(&result, 0);
    text_addf(&words, "D/|Cp|%s|", text);
    ARRAY_EACH(byte, words.text, words.length)
        *byte = *byte == '|' ? (char)0 : *byte;
    spawn_request_read(&request, &words, &error);
    for (size_t i = 0; i < request.count && error.length == 0; i++) {
        struct mapping mapping = {0};
        find_computers(&request.programs[i].hosts);
        spawn_place(&mapping, &request.programs[i], &room, &error);
        ARRAY_EACH(computer, mapping.computers, mapping.size)
            text_addf(&result, "%s", computers[*computer].name);
        mem_free(mapping.computers);
    }
    if (error.length > 0)
        text_cut(&result, 0);
    text_append(&result, &error);
    spawn_request_fini(&request);
    strbuf_fini(&words);
    strbuf_fini(&error);
    return strbuf_text(&result);
}

static void spawns(void)
{
    static const char *const cases[][2] = {{"N3", "daa"},
                                           {"N2|Cq|N5", "daaaabb"},
                                           {"N11", "ddaaaaaabbb"},
                                           {"N7|Cq|N1|Cq|N1|Cq|N1", "daaaabbaab"},
                                           {"N3|Kmap_by|Vnode", "dab"},
                                           {"N3|Kpernode|Vtrue", "dab"},
                                           {"N3|Kpernode|Vfalse|Kcolour|Vred", "daa"},
                                           {"N3|Khost|Vb", "bbb"},
                                           {"N3|Khost|Va,b,b", "abb"},
                                           {"N3|Khostfile|Vb slots=2\r\n\r\na\r\n", "bba"},
                                           {"N6|Ksoft|V2:10:3, 1", "daaaa"},
                                           {"N6|Ksoft|V10:-4:-3", "daaa"}};
    static const char *const refused[][2] = {{"N0", "maxprocs"},
                                             {"N2|Ksoft|V3:9", "the key soft"},
                                             {"N2|Ksoft|V1:2:0", "the key soft"},
                                             {"N2|Kenv|VA=1\nB", "the key env"},
                                             {"N2|Kappnum|Vfirst", "the key appnum"},
                                             {"N2|Kfile|Vjob", "the key file is not supported"}};
    for (size_t i = 0; i < ARRAY_LEN(cases); i++)
        OK(str_equal(spawn(cases[i][0], false), cases[i][1]), cases[i][1]);
    for (size_t i = 0; i < ARRAY_LEN(refused); i++)
        OK(str_has_prefix(spawn(refused[i][0], false), refused[i][1]), refused[i][1]);
    OK(str_equal(spawn("N20|Ksoft|V1:20", true), "daaaabb"), "soft takes the free slots");
    OK(strstr(spawn("N8", true), "no free slot") != NULL, "one more is refused");
}

static void add_pieces(struct rng *rng, const char *const *pieces, size_t count,
                       struct strbuf *text)
{
    text_cut(text, 0);
    for (int i = 0; i < 12; i++)
        text_addf(text, "%s", pieces[rng_below(rng, count)]);
}

static void any_text_gets_ranks_or_an_error(void)
{
    static const char *const words[] = {" -H ", " -n ", " --map-by ", " : ", " p ",  "a",
                                        "b",    ",",    ":",          "2",   "ppr:", "node",
                                        "PE=",  " -",   "=",          "["};
    static const char *const lines[] = {"a", "b", "\n", "\r", " ", "slots", "=", "2",
                                        ":", "'", "#",  "*",  ",", "max_",  "/"};
    static const char *const confs[] = {"mapby", "plm", "-x", "--mca", " ",    "=", "\n", "\r",
                                        "#",     "^",   ",",  "~/",    "ppr:", "2", ":",  "node"};
    static const char *const keys[] = {"|Ksoft|V", "|Khost|V", "|Kenv|V", "|Kppr|V", "|Cq|N", "|N2",
                                       "|",        "a",        "2",       "-",       ":",     ",",
                                       "=",        "\n",       " ",       "node"};
    struct strbuf line = {0}, file = {0};
    struct rng rng;
    bool is_answered = true;
    rng_seed(&rng, 1);
    for (int i = 0; i < tap_size(3000, 100000); i++) {
        add_pieces(&rng, words, ARRAY_LEN(words), &line);
        add_pieces(&rng, lines, ARRAY_LEN(lines), &file);
        is_answered &= *place(line.text, "a\n") && *place("p", file.text);
        add_pieces(&rng, confs, ARRAY_LEN(confs), &file);
        is_answered &= *place_with("p", "a\n", file.text, NULL) != '\0';
        add_pieces(&rng, keys, ARRAY_LEN(keys), &line);
        is_answered &= *spawn(line.text, i % 2 == 0) != '\0';
    }
    OK(is_answered, "each has an answer");
    strbuf_fini(&line);
    strbuf_fini(&file);
}

int main(void)
{
    TEST(command_lines);
    TEST(options_of_mpich);
    TEST(refusals);
    TEST(hostfiles);
    TEST(obeyed_parameters);
    TEST(order_of_parameters);
    TEST(refused_parameters);
    TEST(spawns);
    TEST(any_text_gets_ranks_or_an_error);
    return tap_done();
}
