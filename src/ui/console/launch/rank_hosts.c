/* SPDX-License-Identifier: BSD-3-Clause */
/* The |computer| of an entry is first its index in the list of hosts to add, or NOT_LISTED, and in
 * the end its index among the computers. */
#include "console/launch/rank_hosts.h"

#include "base/each.h"
#include "base/mem.h"
#include "base/names.h"
#include "console/common/inquire.h"
#include "console/common/out.h"
#include "hostfile/hostline.h"
#include "publish/host_table.h"
#include "run/options/host_choice.h"
#include "system/file.h"

#include <errno.h>
#include <stdlib.h>
#include <strings.h>
#include <unistd.h>

#define NOT_LISTED SIZE_MAX

typedef void entry_visitor(struct rank_hosts *hosts, struct host_entry *entry, void *context);

static const struct host_entry *find_entry(const struct host_entries *entries, const char *name)
{
    ARRAY_EACH(entry, entries->items, entries->count) {
        if (strcasecmp(entry->name.text, name) == 0)
            return entry;
    }
    return NULL;
}

/* Visits the entries that may get ranks. */
static void visit_entries(struct rank_hosts *hosts, entry_visitor *visit, void *context)
{
    ARRAY_EACH(request, hosts->requests, hosts->request_count) {
        struct host_entries *entries = request->listed.count > 0 ? &request->listed
                                                                 : &request->of_files;
        ARRAY_EACH(entry, entries->items, entries->count)
            visit(hosts, entry, context);
    }
}

/* Prints |error| if it is set, and frees it. Returns true if it was not. */
static bool explain_error(struct strbuf *error)
{
    const bool is_set = error->length > 0;
    if (is_set)
        out_explain("%s", error->text);
    strbuf_fini(error);
    return !is_set;
}

/* ---- names ---- */

bool rank_hosts_is_same_name(const char *a, const char *b)
{
    const size_t length = MIN_OF(strlen(a), strlen(b));
    const char *rest = a[length] ? a + length : b + length;
    return strncasecmp(a, b, length) == 0 && (!*rest || *rest == '.');
}

static bool is_own_name(const char *name)
{
    char own[SLURM_NAME_BYTES * 2] = "";
    const char *node = getenv("SLURMD_NODENAME");
    gethostname(own, sizeof(own) - 1);
    return is_one_of(name, NAMES("localhost", "127.0.0.1", "::1")) ||
           rank_hosts_is_same_name(name, own) || (node && str_equal(name, node));
}

/* A login or a port would lead elsewhere. */
static bool is_own_computer(const struct host_entry *entry)
{
    return str_equal(entry->line.text, entry->name.text) && is_own_name(entry->name.text);
}

static const struct slurm_node *find_node(const struct slurm_job *job,
                                          const struct host_entry *entry)
{
    const bool is_own = is_own_computer(entry);
    ARRAY_EACH(node, job->nodes, job->count) {
        if (is_own ? is_own_name(node->name)
                   : rank_hosts_is_same_name(node->name, entry->name.text))
            return node;
    }
    return NULL;
}

/* ---- before the daemon starts ---- */

/* A line may name a key file, which ssh would seek in the daemon's directory. */
static void read_lines(struct host_entries *entries, const char *name, const char *text,
                       struct strbuf *error)
{
    char here[PATH_BYTES];
    struct strbuf anchored = {0};
    const bool has_changed = getcwd(here, sizeof(here)) && host_lines_anchor(text, here, &anchored);
    need_memory(!anchored.failed);
    host_entries_add_file(entries, name, has_changed ? anchored.text : text, error);
    strbuf_fini(&anchored);
}

static void read_hostfile(struct host_entries *entries, const char *path, struct strbuf *error)
{
    struct strbuf text = {0};
    const char *problem = file_read_text(path, SIZE_MAX, &text);
    if (problem)
        text_fail(error, "hostfile %s: %s%s", path, problem,
                  errno == ENOENT ? "; check the path" : "");
    else
        read_lines(entries, path, strbuf_text(&text), error);
    strbuf_fini(&text);
}

/* --host selects among the lines of a hostfile, which say how to reach each host. */
static void inherit_lines(struct map_request *request)
{
    ARRAY_EACH(entry, request->listed.items, request->listed.count) {
        const struct host_entry *line = find_entry(&request->of_files, entry->name.text);
        if (!line || !str_equal(entry->line.text, entry->name.text))
            continue;
        text_cut(&entry->line, 0);
        text_append(&entry->line, &line->line);
    }
}

static void read_request(struct map_request *request, const struct mpirun_program *program,
                         const char *default_hostfile, struct strbuf *error)
{
    WORDS_EACH(list, &program->hosts) {
        if (strpbrk(list, "./") && is_text_file(list))
            text_fail(error, "-H and --host take names of hosts; write `--hostfile %s`", list);
        host_entries_add_list(&request->listed, list, error);
    }
    WORDS_EACH(path, &program->hostfiles)
        read_hostfile(&request->of_files, path, error);
    WORDS_EACH(lines, &program->lines)
        read_lines(&request->of_files, "-S", lines, error);
    if (request->of_files.count == 0 && default_hostfile)
        read_hostfile(&request->of_files, default_hostfile, error);
    inherit_lines(request);
}

static bool must_be_added(const struct rank_hosts *hosts, const struct host_entry *entry)
{
    return !is_own_computer(entry) && !find_node(&hosts->job, entry);
}

static void add_line(struct rank_hosts *hosts, struct host_entry *entry, void *lines)
{
    hosts->names_own |= is_own_computer(entry);
    if (must_be_added(hosts, entry) && (entry->is_nameless || !words_have(lines, entry->line.text)))
        words_add(lines, entry->line.text);
}

bool rank_hosts_read(struct rank_hosts *hosts, const struct mpirun_command *command,
                     struct job_hosts *job_hosts)
{
    struct strbuf error = {0};
    hosts->request_count = command->count;
    hosts->stays_local = command->stays_local;
    hosts->universe = command->universe;
    hosts->requests = allocate(command->count, sizeof(*hosts->requests));
    if (slurm_job_read(&hosts->job, getenv) < 0)
        text_fail(&error, "the nodes of this Slurm job cannot be read; check SLURM_JOB_NODELIST");
    for (size_t i = 0; i < command->count; i++)
        read_request(&hosts->requests[i], &command->programs[i], command->default_hostfile, &error);
    visit_entries(hosts, add_line, &job_hosts->names);
    return explain_error(&error);
}

/* The list drops a line that repeats a host, so such a line is found by its name. */
static void link_entry(struct rank_hosts *hosts, struct host_entry *entry, void *context)
{
    const struct host_list *list = context;
    entry->computer = NOT_LISTED;
    if (entry->is_nameless || !must_be_added(hosts, entry))
        return;
    for (size_t i = 0; i < list->count; i++) {
        const struct listed_host *host = &list->hosts[i];
        if (str_equal(strbuf_text(&host->spec), entry->line.text) ||
            (entry->computer == NOT_LISTED && strcasecmp(host->name.text, entry->name.text) == 0))
            entry->computer = i;
    }
}

void rank_hosts_link(struct rank_hosts *hosts, const struct host_list *list)
{
    struct host_list view = *list;
    visit_entries(hosts, link_entry, &view);
}

/* ---- finding the computers ---- */

struct search {
    const struct host_list *list;
    struct computer *hosts; /* the own and the named ones */
    size_t count, capacity;
    struct computer own;
    struct map unable;  /* the tids of the hosts without PVM's MPI library */
    struct map claimed; /* the tids of the hosts that nameless entries have taken */
    bool uses_job;      /* the own host starts its tasks on the nodes of this Slurm job */
    bool has_entries;
    struct strbuf error;
};

static void note_host(struct rank_hosts *hosts, struct search *search, struct facts *facts)
{
    const int tid = pvm_tidtohost(facts_tid(facts, "tid"));
    const struct computer host = {
        .name = arena_strdup(&hosts->names, facts_text(facts, "host", "")),
        .host_tid = tid,
        .is_local = tid == pvm_tidtohost(pvm_mytid()),
        .is_cluster = *facts_text(facts, "policy", "") != '\0',
        .slots = (uint32_t)facts_number(facts, "slots_given", 0),
        .sockets = (uint32_t)facts_number(facts, "sockets", 0),
        .cores = (uint32_t)facts_number(facts, "cores", 0),
        .threads = (uint32_t)facts_number(facts, "slots", 0)};
    need_memory(MEM_GROW(&search->hosts, &search->capacity, search->count + 1) == 0);
    need_memory(host.name);
    search->hosts[search->count++] = host;
    if (facts_number(facts, "mpi", 0) <= 0)
        set_add(&search->unable, (uint32_t)tid);
    if (host.is_local) {
        search->own = host;
        search->uses_job = host.is_cluster && hosts->job.count > 0 &&
                           facts_number(facts, "job_tasks", 0) > 0;
    }
}

static size_t add_computer(struct rank_hosts *hosts, struct computer computer)
{
    for (size_t i = 0; i < hosts->count; i++) {
        if (hosts->computers[i].host_tid == computer.host_tid &&
            str_equal(hosts->computers[i].name, computer.name))
            return i;
    }
    need_memory(MEM_GROW(&hosts->computers, &hosts->capacity, hosts->count + 1) == 0);
    hosts->computers[hosts->count] = computer;
    return hosts->count++;
}

/* The daemon knows the hardware only of the node on which it runs, which stands for the others. */
static struct computer describe_node(const struct search *search, const struct slurm_node *node)
{
    struct computer computer = search->own;
    computer.slots = node->tasks;
    if (!search->uses_job)
        return computer;
    if (!getenv("SLURMD_NODENAME"))
        computer.sockets = computer.cores = computer.threads = 0;
    computer.name = node->name;
    computer.is_local = is_own_name(node->name);
    computer.is_node = true;
    computer.is_cluster = false;
    return computer;
}

static const struct computer *claim_nameless(struct search *search, const struct host_entry *entry)
{
    struct listed_host kind = {.kind = LISTED_NAMELESS, .name = entry->name};
    const struct host_list list = {.hosts = &kind, .count = 1};
    const struct host_choice choice = {.list = &list, .origin = search->own.name, .is_only = true};
    const bool is_cluster = strstr(entry->line.text, " slurm=") != NULL;
    ARRAY_EACH(host, search->hosts, search->count) {
        if (host_choice_uses(&choice, host->name) && (host->is_cluster || !is_cluster) &&
            set_add(&search->claimed, (uint32_t)host->host_tid))
            return host;
    }
    return NULL;
}

static const struct computer *find_host(struct search *search, const struct host_entry *entry)
{
    if (entry->is_nameless)
        return claim_nameless(search, entry);
    if (entry->computer == NOT_LISTED || search->list->hosts[entry->computer].kind == LISTED_HERE)
        return &search->own;
    ARRAY_EACH(host, search->hosts, search->count) {
        if (strcasecmp(host->name, search->list->hosts[entry->computer].name.text) == 0)
            return host;
    }
    return NULL;
}

static void find_computer(struct rank_hosts *hosts, struct host_entry *entry, void *context)
{
    struct search *search = context;
    const struct slurm_node *node = find_node(&hosts->job, entry);
    const struct computer *host = node ? NULL : find_host(search, entry);
    search->has_entries = true;
    if (node && (search->uses_job || is_own_name(node->name)))
        entry->computer = add_computer(hosts, describe_node(search, node));
    else if (node)
        text_fail(&search->error,
                  "the running daemon does not use the nodes of this Slurm job, such as %s; stop "
                  "it with `pvm halt`, and unset PVM_POOL",
                  node->name);
    else if (!host && hosts->may_lack_hosts)
        entry->computer = add_computer(
            hosts, (struct computer){.name = entry->name.text, .host_tid = -1, .is_lost = true});
    else if (!host)
        text_fail(&search->error,
                  "%s has not joined, so no rank is started; `pvm check %s` finds "
                  "the cause",
                  entry->name.text, entry->name.text);
    else if (host->is_local && search->uses_job)
        text_fail(&search->error, "%s is not a node of this Slurm job; name its nodes, or none",
                  entry->name.text);
    else
        entry->computer = add_computer(hosts, *host);
}

/* Without any named host the ranks run in the Slurm job, or else on this computer. */
static void add_default_computers(struct rank_hosts *hosts, struct search *search)
{
    ARRAY_EACH(node, hosts->job.nodes, hosts->job.count) {
        if ((search->uses_job && !hosts->stays_local) || is_own_name(node->name))
            add_computer(hosts, describe_node(search, node));
    }
    if (hosts->count == 0 && search->uses_job)
        text_fail(&search->error, "the MCA parameter ras keeps the ranks on this computer, which "
                                  "is not a node of this Slurm job; pass --mca ras ''");
    if (hosts->count == 0)
        add_computer(hosts, search->own);
}

static void find_computers(struct rank_hosts *hosts, struct search *search)
{
    const int own = pvm_tidtohost(pvm_mytid());
    const char *origin = arena_strdup(&hosts->names, host_table_name(own));
    const struct host_choice named = {.list = search->list, .origin = origin, .is_only = true};
    need_memory(origin != NULL);
    HOST_TABLE_EACH(host) {
        if (host->hi_tid != own && !host_choice_uses(&named, host->hi_name))
            continue;
        FACTS_EACH(facts, inquire_quietly("host", host->hi_tid))
            note_host(hosts, search, &facts);
    }
    if (!search->own.name) {
        text_fail(&search->error, "the daemons do not answer; `pvm why` finds the cause");
        return;
    }
    visit_entries(hosts, find_computer, search);
    if (!search->has_entries)
        add_default_computers(hosts, search);
    ARRAY_EACH(computer, hosts->computers, hosts->count) {
        if (map_get_flags(&search->unable, (uint32_t)computer->host_tid))
            text_fail(&search->error,
                      "the PVM on %s was built without its MPI library; install one that has it, "
                      "and stop its running daemon with `pvm halt`",
                      computer->name);
    }
}

static void map_ranks(struct rank_hosts *hosts, const struct map_policy *policy,
                      struct strbuf *error)
{
    mem_free(hosts->mapping.computers);
    mapping_make(&hosts->mapping, policy, hosts->requests, hosts->request_count, hosts->computers,
                 hosts->count, error);
    mem_free(hosts->slots);
    hosts->slots = allocate(hosts->count + 1, sizeof(*hosts->slots));
    mapping_count_slots(hosts->slots, policy, hosts->requests, hosts->request_count,
                        hosts->computers, hosts->count);
}

bool rank_hosts_place(struct rank_hosts *hosts, const struct map_policy *policy,
                      const struct host_list *list)
{
    struct search search = {.list = list};
    if (hosts->mapping.size > 0) /* --check-restart runs the program several times */
        return true;
    find_computers(hosts, &search);
    if (search.error.length == 0)
        map_ranks(hosts, policy, &search.error);
    mem_free(search.hosts);
    map_fini(&search.unable);
    map_fini(&search.claimed);
    return explain_error(&search.error);
}

bool rank_hosts_place_again(struct rank_hosts *hosts, const struct map_policy *policy)
{
    struct strbuf error = {0};
    ARRAY_EACH(computer, hosts->computers, hosts->count) {
        if (!computer->is_node)
            computer->host_tid = host_table_tid(computer->name);
        computer->is_lost = computer->host_tid < 0;
    }
    map_ranks(hosts, policy, &error);
    return explain_error(&error);
}

uint32_t rank_hosts_universe(const struct rank_hosts *hosts)
{
    uint64_t sum = 0;
    if (hosts->universe > 0)
        return MAX_OF(hosts->universe, hosts->mapping.size);
    ARRAY_EACH(slots, hosts->slots, hosts->count)
        sum += *slots < RANK_COUNT_MAX ? *slots : 0;
    return MAX_OF((uint32_t)MIN_OF(sum, RANK_COUNT_MAX), hosts->mapping.size);
}

void rank_hosts_fini(struct rank_hosts *hosts)
{
    ARRAY_EACH(request, hosts->requests, hosts->request_count) {
        host_entries_fini(&request->listed);
        host_entries_fini(&request->of_files);
    }
    mem_free(hosts->requests);
    slurm_job_fini(&hosts->job);
    mem_free(hosts->computers);
    mem_free(hosts->mapping.computers);
    mem_free(hosts->slots);
    arena_fini(&hosts->names);
}
