/* SPDX-License-Identifier: BSD-3-Clause */
/* Parses Slurm's node lists, task counts, durations and queue listings. */
#include "pool/slurm.h"

#include "base/each.h"
#include "base/mem.h"
#include "base/names.h"
#include "base/str.h"
#include "pool/pool.h"

#include <string.h>

enum { DIGITS_MAX = 9, COMPONENTS_MAX = 128 };

/* Reads a decimal number and advances *|at|. Returns -1 if there is none or it is too long. */
static int64_t take_number(const char **at)
{
    const size_t length = strspn(*at, "0123456789");
    int64_t number = 0;
    if (length == 0 || length > DIGITS_MAX)
        return -1;
    for (size_t i = 0; i < length; i++)
        number = number * 10 + *(*at)++ - '0';
    return number;
}

static bool take_text(const char **at, const char *text)
{
    const bool is_there = str_has_prefix(*at, text);
    *at += is_there ? strlen(text) : 0;
    return is_there;
}

/* ---- node lists: "login,rack[1-2]n[08-11,15]" ---- */

static int add_node(struct slurm_job *job, const struct slurm_node *node)
{
    if (!node->name[0] || job->count == POOL_NODES_MAX ||
        MEM_GROW(&job->nodes, &job->capacity, job->count + 1) < 0)
        return -1;
    job->nodes[job->count++] = *node;
    return 0;
}

/* Adds the nodes of one pattern; |length| bytes of node->name precede it. Returns the end of the
 * pattern, or NULL. */
static const char *expand(struct slurm_job *job, struct slurm_node *node, size_t length,
                          const char *at)
{
    const size_t plain = strcspn(at, "[], ");
    if (length + plain + DIGITS_MAX >= sizeof(node->name))
        return NULL;
    length += str_format(node->name + length, plain + 1, "%.*s", (int)plain, at);
    at += plain;
    if (!take_text(&at, "["))
        return add_node(job, node) < 0 ? NULL : at;
    const char *bracket = strchr(at, ']'), *end = bracket;
    do {
        const int width = (int)strspn(at, "0123456789");
        const int64_t first = take_number(&at);
        const int64_t last = take_text(&at, "-") ? take_number(&at) : first;
        if (first < 0 || last < first)
            return NULL;
        for (int64_t i = first; end && i <= last; i++) {
            const size_t digits =
                str_format(node->name + length, DIGITS_MAX + 1, "%0*d", width, (int)i);
            end = expand(job, node, length + digits, bracket + 1);
        }
    } while (end && take_text(&at, ","));
    return at == bracket ? end : NULL;
}

/* Applies "2(x3),1" to the nodes from |first| on. */
static void read_tasks(struct slurm_job *job, size_t first, const char *at)
{
    for (int64_t tasks; (tasks = take_number(&at)) >= 0; at += strspn(at, "),")) {
        int64_t times = take_text(&at, "(x") ? take_number(&at) : 1;
        while (times-- > 0 && first < job->count)
            job->nodes[first++].tasks = (uint32_t)MAX_OF(MIN_OF(tasks, UINT16_MAX), 1);
    }
}

/* ---- the job ---- */

static const char *job_variable(char *(*variable)(const char *), const char *name, int component)
{
    char full[64];
    str_format(full, sizeof(full), "%s_HET_GROUP_%d", name, component);
    const char *value = variable(component == SLURM_NOT_HETEROGENEOUS ? name : full);
    return value ? value : "";
}

/* A count may have a type before it, as in "a100:2". */
static uint32_t job_count(char *(*variable)(const char *), const char *name, int component)
{
    const char *at = job_variable(variable, name, component), *colon = strrchr(at, ':');
    at = colon ? colon + 1 : at;
    const int64_t count = take_number(&at);
    return count < 0 ? 0 : (uint32_t)count;
}

static int read_component(struct slurm_job *job, char *(*variable)(const char *), int component)
{
    struct slurm_node node = {
        .component = component,
        .tasks = 1,
        .cpus_per_task = job_count(variable, "SLURM_CPUS_PER_TASK", component),
        .gpus_per_task = job_count(variable, "SLURM_GPUS_PER_TASK", component)};
    const size_t first = job->count;
    const char *at = job_variable(variable, "SLURM_JOB_NODELIST", component);
    while (*at) {
        at = expand(job, &node, 0, at);
        if (!at || (*at && !take_text(&at, ",")))
            return -1;
    }
    read_tasks(job, first, job_variable(variable, "SLURM_TASKS_PER_NODE", component));
    return 0;
}

int slurm_job_read(struct slurm_job *job, char *(*variable)(const char *name))
{
    const char *id = variable("SLURM_JOB_ID");
    const uint32_t components = job_count(variable, "SLURM_HET_SIZE", SLURM_NOT_HETEROGENEOUS);
    *job = (struct slurm_job){0};
    if (!id || !*id)
        return 0;
    str_copy(job->id, sizeof(job->id), id);
    int result = components ? 0 : read_component(job, variable, SLURM_NOT_HETEROGENEOUS);
    for (uint32_t i = 0; result == 0 && i < components && i < COMPONENTS_MAX; i++)
        result = read_component(job, variable, (int)i);
    if (result < 0)
        slurm_job_fini(job);
    ARRAY_EACH(node, job->nodes, job->count)
        job->tasks += node->tasks;
    return result;
}

void slurm_job_fini(struct slurm_job *job)
{
    mem_free(job->nodes);
    *job = (struct slurm_job){0};
}

const struct slurm_node *slurm_job_node(const struct slurm_job *job, const char *name)
{
    ARRAY_EACH(node, job->nodes, job->count) {
        if (str_equal(node->name, name))
            return node;
    }
    return NULL;
}

/* ---- the queue ---- */

int64_t slurm_duration_s(const char *text)
{
    const int64_t first = take_number(&text);
    const bool has_days = take_text(&text, "-");
    int64_t sum = has_days ? take_number(&text) : first;
    int colons = 0;
    for (; sum >= 0 && colons < 2 && take_text(&text, ":"); colons++) {
        const int64_t part = take_number(&text);
        sum = part < 0 ? -1 : sum * 60 + part;
    }
    if (first < 0 || sum < 0 || strcspn(text, " \t\n") > 0)
        return -1;
    for (; colons < 1 + has_days; colons++)
        sum *= 60;
    return has_days ? first * 86400 + sum : sum;
}

bool slurm_take_row(const char **at, char separator, slurm_column *row, size_t count)
{
    if (!**at)
        return false;
    const char ends[] = {separator, '\n', '\0'};
    ARRAY_EACH(column, row, count) {
        const size_t length = strcspn(*at, ends);
        str_format(*column, sizeof(*column), "%.*s", (int)length, *at);
        *at += length + ((*at)[length] == separator);
        *at += strspn(*at, " ");
    }
    *at += strcspn(*at, "\n");
    take_text(at, "\n");
    return true;
}

enum { ID, STATE, LEFT, START, PARTITION, REASON, USER, COLUMNS };

/* An unknown state counts as running, so that a newer Slurm cannot end a virtual machine. */
static enum slurm_state state_of(const char *code)
{
    if (is_one_of(code, NAMES("BF", "CA", "CD", "CG", "DL", "F", "NF", "OOM", "PR", "RH", "RQ",
                              "SE", "TO")))
        return SLURM_ENDED;
    return str_equal(code, "PD") ? SLURM_PENDING : SLURM_HAS_NODES;
}

void slurm_status_read(struct slurm_status *status, const char *queue, const char *id)
{
    slurm_column own[COLUMNS], row[COLUMNS];
    const char *end = queue;
    *status = (struct slurm_status){.state = SLURM_ENDED, .left_s = -1};
    do {
        if (!slurm_take_row(&end, '|', own, COLUMNS))
            return;
    } while (!str_equal(own[ID], id));
    status->state = state_of(own[STATE]);
    status->is_completing = str_equal(own[STATE], "CG");
    status->is_booting = str_equal(own[STATE], "CF");
    status->left_s = slurm_duration_s(own[LEFT]);
    str_copy(status->start, sizeof(status->start), strchr(own[START], ':') ? own[START] : "");
    str_copy(status->partition, sizeof(status->partition), own[PARTITION]);
    str_copy(status->reason, sizeof(status->reason), own[REASON]);
    status->has_partition_list = strchr(own[PARTITION], ',') != NULL;
    while (status->state == SLURM_PENDING && slurm_take_row(&queue, '|', row, COLUMNS)) {
        if (state_of(row[STATE]) == SLURM_PENDING) {
            status->place += queue <= end && str_equal(row[PARTITION], own[PARTITION]);
        } else if (str_equal(row[USER], own[USER])) {
            status->has_rivals = true;
            status->running_count += state_of(row[STATE]) == SLURM_HAS_NODES;
        }
    }
}

void slurm_test_read(const char *answer, char partition[SLURM_NAME_BYTES])
{
    static const char before_name[] = " in partition ";
    const char *start = strstr(answer, " to start at ");
    const char *name = start ? strstr(start, before_name) : NULL;
    name = name ? name + strlen(before_name) : "";
    str_format(partition, SLURM_NAME_BYTES, "%.*s", (int)strcspn(name, " \n"), name);
}

/* ---- reasons and errors ---- */

bool slurm_mentions(const char *text, const char *const *words)
{
    while (*words && !strstr(text, *words))
        words++;
    return *words != NULL;
}

/* The names are those of squeue(1), "JOB REASON CODES". */
bool slurm_reason_is_final(const char *reason)
{
    return SLURM_MENTIONS(reason, "PartitionTimeLimit", "PartitionNodeLimit", "PerJob", "PerNode",
                          "MaxMemPerLimit", "PartitionConfig", "BadConstraints", "QOSMin",
                          "NotAllowed", "InvalidQOS");
}

/* A message that is missing here only delays the failure (slurm_retry.h). */
bool slurm_error_is_final(const char *message)
{
    return slurm_reason_is_final(message) ||
           SLURM_MENTIONS(message, "Invalid ", "invalid", "No partition", "node configuration",
                          "Node count", "More processors", "unrecognized option");
}

bool slurm_lacks_processes(const char *message)
{
    return SLURM_MENTIONS(message, "annot fork", "fork: ", "pthread_create",
                          "cannot start /bin/sh: Resource");
}

const char *slurm_advice(const char *message)
{
    static const struct {
        const char *signs[6], *advice;
    } table[] = {
        {{"QOSMin"},
         "; `sacctmgr show qos` shows the minimum: ask for more by --cpus, --gpus or "
         "--needs-memory, or choose another partition= or salloc=--qos=NAME"},
        {{"SubmitJob"}, "; `sacctmgr show qos` and `show assoc` list the limits on submitted jobs"},
        {{"time-min"},
         "; time= must be within the limit that `sinfo` shows, and above --needs-time"},
        {{"TimeLimit", "WallDuration", "ime limit "},
         "; `sinfo` shows the time limits: keep time= within them, or without slurm= set "
         "SALLOC_TIMELIMIT after `pvm halt`"},
        {{"QOS", "qos", "Assoc"},
         "; `sacctmgr show qos` shows the limits: ask for less, or set salloc=--qos=NAME beside "
         "slurm=, or else SALLOC_QOS after `pvm halt`"},
        {{"ccount"},
         "; `sshare -U` lists your accounts: set account= beside slurm=, or else SALLOC_ACCOUNT "
         "after `pvm halt`"},
        {{"NodeLimit", "Node count"},
         "; `scontrol show partition` shows the limits: keep the nodes within them, and without "
         "slurm= run `pvm halt` first"},
        {{"gres", "node configuration", "BadConstraints", "More processors", "PartitionConfig"},
         "; `sinfo -o '%P %c %m %G'` shows processors, memory and GPUs: ask for less, or correct "
         "salloc= beside slurm=, or else SALLOC_* after `pvm halt`"},
        {{"artition"},
         "; `sinfo -s` lists the partitions: set partition= beside slurm=, or else -pn "
         "after `pvm halt`"},
        {{"not found"}, "; add Slurm's commands to PATH after `pvm halt`"},
        {{"execve()"},
         "; the nodes must share that directory with the login host. PVM puts itself elsewhere if "
         "~/.cache has no room: make room there, or set XDG_CACHE_HOME to a shared directory"},
    };
    if (slurm_lacks_processes(message))
        return "; your process limit on the login host is reached (`ulimit -u`, or the site's "
               "TasksMax): lower slurm=, or end other processes there";
    ARRAY_EACH(row, table, ARRAY_LEN(table)) {
        if (slurm_mentions(message, row->signs))
            return row->advice;
    }
    return "";
}
