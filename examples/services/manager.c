/* SPDX-License-Identifier: BSD-3-Clause */
/* A resource manager that places each task on the host with the lowest load per core.
 *
 * The load is the system's load average plus the tasks placed there. A requested host or
 * architecture is respected. The task gets a core number in PVM_CORE, to which tasker.c binds it.
 * All other requests are passed to the daemon.
 *
 * PVM_RM=manager in the first daemon's environment starts it with the virtual machine. */
#include <pvm3.h>
#include <pvmproto.h>

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#define DAEMON 0x80000000u /* turns a host's tid into its daemon's */

enum { HOSTS_MAX = 4096, TASKS_MAX = 262144, CORES_MAX = 1024, WORDS_MAX = 1024 };

struct host {
    int tid; /* 0 = it is gone */
    char name[256], arch[32];
    int cores;
    double load;                    /* as its system counts it */
    int tasks;                      /* that we put there */
    unsigned short used[CORES_MAX]; /* tasks on each core */
};

static struct host hosts[HOSTS_MAX];
static int host_count;

/* Where each task is that we placed. */
static struct {
    int tid, host, core;
} tasks[TASKS_MAX];
static int task_count;

/* ---- messages ---- */

static char *next_text(void)
{
    int bytes;
    pvm_bufinfo(pvm_getrbuf(), &bytes, NULL, NULL);
    char *text = malloc((size_t)bytes + 1); /* a string fits in its message */
    if (!text)
        exit(1);
    text[0] = '\0';
    pvm_upkstr(text);
    return text;
}

static int next_int(void)
{
    int value = 0;
    pvm_upkint(&value, 1, 1);
    return value;
}

static void put_int(int value)
{
    pvm_pkint(&value, 1, 1);
}

/* Sends the active buffer with the wait id |wid|, which matches answers to requests. */
static void send_with(int wid, int tid, int tag)
{
    struct pvmminfo info;
    pvm_getminfo(pvm_getsbuf(), &info);
    info.wid = wid;
    pvm_setminfo(pvm_getsbuf(), &info);
    pvm_send(tid, tag);
}

/* ---- hosts ---- */

static struct host *find_host(int tid)
{
    for (int i = 0; i < host_count; i++)
        if (hosts[i].tid == tid)
            return &hosts[i];
    return NULL;
}

/* Lines of a report are a name and a value, as pvm_inquire(3) says; a host's begin with its tid. */
static void learn_loads(void)
{
    static time_t learnt;
    struct host *host = NULL;
    char *text, *rest;
    if (learnt == time(NULL) || pvm_inquire("host", 0, 0, &text) < 0)
        return;
    learnt = time(NULL);
    for (char *line = strtok_r(text, "\n", &rest); line; line = strtok_r(NULL, "\n", &rest)) {
        unsigned tid;
        int cores;
        if (sscanf(line, "tid \"t%x\"", &tid) == 1)
            host = find_host((int)tid);
        else if (host && sscanf(line, "cpus %d", &cores) == 1 && cores > 0)
            host->cores = cores < CORES_MAX ? cores : CORES_MAX;
        else if (host)
            sscanf(line, "load %lf", &host->load);
    }
}

static void learn_hosts(void)
{
    struct pvmhostinfo *known;
    int count;
    if (pvm_config(&count, NULL, &known) < 0)
        exit(1);
    for (int i = 0; i < count; i++) {
        if (find_host(known[i].hi_tid) || host_count == HOSTS_MAX)
            continue;
        struct host *host = &hosts[host_count++];
        host->tid = known[i].hi_tid;
        host->cores = 1;
        snprintf(host->name, sizeof(host->name), "%s", known[i].hi_name);
        snprintf(host->arch, sizeof(host->arch), "%s", known[i].hi_arch);
    }
    learn_loads();
}

/* |name| is |where| up to its ':'. */
static int is_meant(const char *where, const char *name)
{
    size_t length = strcspn(where, ":");
    return strlen(name) == length && strncmp(name, where, length) == 0;
}

/* Does |host| match the |flags| and |where| of pvm_spawn()? */
static int may_take(const struct host *host, int flags, const char *where, int spawner)
{
    int fits = 1;
    if (flags & PvmTaskHost)
        fits = is_meant(where, host->name) ||
               (is_meant(where, ".") && host->tid == pvm_tidtohost(spawner));
    else if (flags & PvmTaskArch)
        fits = is_meant(where, host->arch);
    return flags & PvmHostCompl ? !fits : fits;
}

/* The load per core. */
static double busy(const struct host *host)
{
    return (host->load + host->tasks) / host->cores;
}

/* The least busy host among those that may take a task; -1 = none. */
static int best_host(int flags, const char *where, int spawner)
{
    int best = -1;
    for (int i = 0; i < host_count; i++) {
        if (!hosts[i].tid || !may_take(&hosts[i], flags, where, spawner))
            continue;
        if (best < 0 || busy(&hosts[i]) < busy(&hosts[best]))
            best = i;
    }
    return best;
}

static int best_core(const struct host *host)
{
    int best = 0;
    for (int i = 1; i < host->cores; i++)
        if (host->used[i] < host->used[best])
            best = i;
    return best;
}

/* ---- spawning: one question to a daemon for each task ---- */

static struct spawn {
    int wid, spawner, count, answered;
    int *results;
    struct spawn *next;
} *spawns;

static struct question {
    int wid, host, core, place;
    struct spawn *spawn;
    struct question *next;
} *questions;
static int last_wid;

static void finish(struct spawn *spawn)
{
    struct spawn **link = &spawns;
    pvm_initsend(PvmDataDefault);
    put_int(spawn->count);
    pvm_pkint(spawn->results, spawn->count, 1);
    send_with(spawn->wid, spawn->spawner, SM_SPAWN);
    while (*link != spawn)
        link = &(*link)->next;
    *link = spawn->next;
    free(spawn->results);
    free(spawn);
}

static void take_result(struct spawn *spawn, int place, int result)
{
    spawn->results[place] = result;
    if (++spawn->answered == spawn->count)
        finish(spawn);
}

struct program {
    char *file, *where;
    int flags, arguments, variables, sinks[6];
    char *argv[WORDS_MAX], *environment[WORDS_MAX];
};

static void read_program(struct program *program, int *count)
{
    program->file = next_text();
    program->flags = next_int();
    program->where = next_text();
    *count = next_int();
    program->arguments = next_int();
    for (int i = 0; i < program->arguments && i < WORDS_MAX; i++)
        program->argv[i] = next_text();
    for (int i = 0; i < 6; i++)
        program->sinks[i] = next_int();
    program->variables = next_int();
    for (int i = 0; i < program->variables && i < WORDS_MAX; i++)
        program->environment[i] = next_text();
}

static void free_program(struct program *program)
{
    free(program->file);
    free(program->where);
    for (int i = 0; i < program->arguments && i < WORDS_MAX; i++)
        free(program->argv[i]);
    for (int i = 0; i < program->variables && i < WORDS_MAX; i++)
        free(program->environment[i]);
}

static void start_on(const struct program *program, struct spawn *spawn, int place, int host)
{
    struct question *question = calloc(1, sizeof(*question));
    char core[32];
    if (!question)
        exit(1);
    question->wid = ++last_wid;
    question->host = host;
    question->core = best_core(&hosts[host]);
    question->place = place;
    question->spawn = spawn;
    question->next = questions;
    questions = question;
    hosts[host].tasks++;
    hosts[host].used[question->core]++;

    snprintf(core, sizeof(core), "PVM_CORE=%d", question->core);
    pvm_initsend(PvmDataDefault);
    put_int(spawn->spawner);
    pvm_pkstr(program->file);
    put_int(program->flags);
    put_int(1);
    put_int(program->arguments);
    for (int i = 0; i < program->arguments; i++)
        pvm_pkstr(program->argv[i]);
    pvm_pkint((int *)program->sinks, 6, 1);
    put_int(program->variables + 1);
    for (int i = 0; i < program->variables; i++)
        pvm_pkstr(program->environment[i]);
    pvm_pkstr(core);
    put_int(place);
    put_int(spawn->count);
    send_with(question->wid, (int)(DAEMON | (unsigned)hosts[host].tid), SM_EXEC);
}

static void serve_spawn(const struct pvmminfo *asked)
{
    static struct program program;
    struct spawn *spawn = calloc(1, sizeof(*spawn));
    if (!spawn)
        exit(1);
    read_program(&program, &spawn->count);
    spawn->wid = asked->wid;
    spawn->spawner = asked->src;
    spawn->results = calloc((size_t)spawn->count, sizeof(int));
    spawn->next = spawns;
    spawns = spawn;
    if (!spawn->results)
        exit(1);
    learn_hosts();
    for (int i = 0, count = spawn->count; i < count; i++) {
        int can = program.arguments <= WORDS_MAX && program.variables <= WORDS_MAX;
        int host = best_host(program.flags, program.where, asked->src);
        if (can && host >= 0)
            start_on(&program, spawn, i, host);
        else
            take_result(spawn, i, can ? PvmNoHost : PvmOutOfRes);
    }
    free_program(&program);
}

static void release(int host, int core)
{
    hosts[host].tasks--;
    hosts[host].used[core]--;
}

/* A daemon has started a task, or not. */
static void serve_started(const struct pvmminfo *answer)
{
    struct question **link = &questions, *question;
    int count = next_int(), result = count > 0 ? next_int() : PvmDSysErr;
    while (*link && (*link)->wid != answer->wid)
        link = &(*link)->next;
    question = *link;
    if (!question)
        return; /* a task that a user started */
    *link = question->next;
    if (result > 0 && task_count < TASKS_MAX) {
        tasks[task_count].tid = result;
        tasks[task_count].host = question->host;
        tasks[task_count++].core = question->core;
    } else {
        release(question->host, question->core);
    }
    take_result(question->spawn, question->place, result);
    free(question);
}

static void serve_task_ended(void)
{
    int tid = next_int();
    for (int i = 0; i < task_count; i++) {
        if (tasks[i].tid != tid)
            continue;
        release(tasks[i].host, tasks[i].core);
        tasks[i] = tasks[--task_count];
        return;
    }
}

/* Fails the open requests to a lost host and forgets its tasks. */
static void serve_host_gone(void)
{
    struct host *gone = find_host(pvm_tidtohost(next_int()));
    if (!gone)
        return;
    int host = (int)(gone - hosts);
    for (int i = task_count; i-- > 0;)
        if (tasks[i].host == host)
            tasks[i] = tasks[--task_count];
    for (struct question *question = questions, *next; question; question = next) {
        next = question->next;
        if (question->host != host)
            continue;
        struct question **link = &questions;
        while (*link != question)
            link = &(*link)->next;
        *link = next;
        take_result(question->spawn, question->place, PvmHostFail);
        free(question);
    }
    gone->tid = 0; /* keep the slot, so that indexes stay valid */
}

/* ---- requests passed to the daemon ---- */

static void put_host(int result, const struct pvmhostinfo *host)
{
    put_int(result);
    pvm_pkstr(host ? host->hi_name : "");
    pvm_pkstr(host ? host->hi_arch : "");
    put_int(host ? host->hi_speed : 0);
    put_int(host ? host->hi_dsig : 0);
}

static void serve_config(void)
{
    struct pvmhostinfo *known;
    int count, formats;
    int status = pvm_config(&count, &formats, &known);
    pvm_initsend(PvmDataDefault);
    put_int(status < 0 ? status : count);
    put_int(status < 0 ? 0 : formats);
    for (int i = 0; status >= 0 && i < count; i++)
        put_host(known[i].hi_tid, &known[i]);
}

static void serve_tasks(void)
{
    struct pvmtaskinfo *list;
    int count, status = pvm_tasks(next_int(), &count, &list);
    pvm_initsend(PvmDataDefault);
    put_int(status);
    for (int i = 0; status >= 0 && i < count; i++) {
        put_int(list[i].ti_tid);
        put_int(list[i].ti_ptid);
        put_int(list[i].ti_host);
        put_int(list[i].ti_flag);
        pvm_pkstr(list[i].ti_a_out);
        put_int(list[i].ti_pid);
    }
}

/* The names, then a result for each. */
static void serve_hosts(int tag)
{
    int count = next_int(), *results = calloc((size_t)count + 1, sizeof(int));
    char **names = calloc((size_t)count + 1, sizeof(*names));
    struct pvmhostinfo *known;
    int known_count, status;
    if (!results || !names)
        exit(1);
    for (int i = 0; i < count; i++)
        names[i] = next_text();
    status = tag == SM_ADDHOST ? pvm_addhosts(names, count, results)
                               : pvm_delhosts(names, count, results);
    if (pvm_config(&known_count, NULL, &known) < 0)
        exit(1);
    pvm_initsend(PvmDataDefault);
    put_int(status < 0 ? status : count);
    if (tag == SM_ADDHOST)
        put_int(0);
    for (int i = 0; status >= 0 && i < count; i++) {
        int at = 0;
        while (at < known_count && known[at].hi_tid != results[i])
            at++;
        if (tag == SM_ADDHOST)
            put_host(results[i], at < known_count ? &known[at] : NULL);
        else
            put_int(results[i]);
    }
    for (int i = 0; i < count; i++)
        free(names[i]);
    free(names);
    free(results);
}

/* ---- the main loop ---- */

static void serve(int message)
{
    struct pvmminfo asked;
    pvm_getminfo(message, &asked);
    switch (asked.tag) {
    case SM_SPAWN:
        serve_spawn(&asked);
        return;
    case SM_EXECACK:
        serve_started(&asked);
        return;
    case SM_TASKX:
        serve_task_ended();
        return;
    case SM_HOSTX:
        serve_host_gone();
        return;
    case SM_CONFIG:
        serve_config();
        break;
    case SM_TASK:
        serve_tasks();
        break;
    case SM_ADDHOST:
    case SM_DELHOST:
        serve_hosts(asked.tag);
        break;
    default:
        return;
    }
    send_with(asked.wid, asked.src, asked.tag);
}

int main(void)
{
    struct pvmhostinfo *master;
    pvm_setopt(PvmResvTids, 1); /* needed to talk to daemons */
    if (pvm_reg_rm(&master) < 0)
        return 1;
    pvm_setopt(PvmNoReset, 1); /* survive the console's `reset` */
    for (int message; (message = pvm_recv(-1, -1)) > 0;)
        serve(message);
    return 1; /* the daemon is gone */
}
