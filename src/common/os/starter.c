/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Queues and runs the commands that start daemons.
 *
 * A job waits in |pending| until a slot is free, and then runs its command, mostly ssh. The lines
 * of the command's stdout go to the handler until one is the new daemon's answer. If the command
 * ends before that, its last line of stderr explains the failure, unless sshd has dropped the
 * login: then the job waits in |pending| again. All jobs begin in begin_pending(), from a timer, so
 * that no handler is called from inside starters_add().
 */
#include "os/starter.h"

#include "base/check.h"
#include "base/list.h"
#include "base/mem.h"
#include "base/str.h"
#include "os/clock.h"
#include "os/fds.h"
#include "os/spawn.h"
#include "os/starter_ssh.h"
#include "system/rand.h"

#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

extern char **environ;

#define FIRST_PAUSE_NS UINT64_C(250000000) /* it doubles with each try */
#define PROBE_TICKET (UINT64_MAX - 1)      /* of no caller */

enum { NOTICES_BYTES_MAX = 4096 };

struct job {
    struct list link; /* in pending or running */
    struct starters *starters;
    uint64_t ticket;
    char host[256];
    char **argv;
    struct command *command; /* NULL while pending */
    bool keeps_input;
    int input;               /* the pipe to its stdin, or -1 */
    uint64_t began_ns;
    char **probe_argv;       /* NULL = none, or it has been started */
    struct job *probe;       /* NULL unless its probe runs */
    struct job *probed;      /* of a probe: the job that it probes */
    unsigned tries;
    uint64_t due_ns;         /* of the next try */
    uint64_t logins;         /* starters->logins when it was last dropped */
    bool has_output;
    bool done;               /* answered, failed or cancelled: no further result */
    bool is_counted;         /* in |waited_count| */
    struct strbuf notices;   /* lines for |waits| */
    size_t notices_done;     /* bytes of them that are passed on, or outdated */
    uint64_t notices_due_ns; /* for the rest */
    bool has_waited;
    char last_error[512];    /* last line of stderr */
};

struct starters {
    struct loop *loop;
    struct pid_watcher *watcher;
    const struct log_sink *log;
    struct starter_handler handler;
    struct list pending;
    struct list running;
    size_t waited_count; /* running jobs that occupy a slot */
    size_t hold_count;
    uint64_t logins;         /* that have succeeded, probes included */
    struct loop_timer *kick; /* begins jobs from the loop, never from inside a caller */
};

/* ---- jobs ---- */

static void schedule_turn(struct starters *starters)
{
    loop_timer_set(starters->kick, 0);
}

/* Takes over |argv|. Returns a pending job, or NULL without memory. */
static struct job *job_create(struct starters *starters, uint64_t ticket, const char *host,
                              char **argv)
{
    struct job *job = mem_calloc(1, sizeof(*job));
    if (!job) {
        word_list_free(argv);
        return NULL;
    }
    job->starters = starters;
    job->ticket = ticket;
    job->input = -1;
    job->argv = argv;
    str_copy(job->host, sizeof(job->host), host);
    list_push_back(&starters->pending, &job->link);
    return job;
}

static void job_release_slot(struct job *job)
{
    if (job->is_counted) {
        job->is_counted = false;
        job->starters->waited_count--;
        schedule_turn(job->starters);
    }
}

static void job_close_input(struct job *job)
{
    if (job->probe) {
        command_kill(job->probe->command);
        job->probe->probed = NULL;
        job->probe = NULL;
    }
    fd_close(&job->input);
}

/* The command may keep running until its daemon has joined (pvmd -w). */
static void job_done(struct job *job)
{
    job->done = true;
    job_close_input(job);
    job_release_slot(job);
}

static void job_free(struct job *job)
{
    list_remove(&job->link);
    job_close_input(job);
    command_destroy(job->command);
    if (job->probed)
        job->probed->probe = NULL;
    strbuf_fini(&job->notices);
    word_list_free(job->probe_argv);
    word_list_free(job->argv);
    mem_free(job);
}

static bool job_has_notices(const struct job *job)
{
    return !job->done && job->notices_done < job->notices.length;
}

static void job_keep_notice(struct job *job, const char *line)
{
    const size_t start = job->notices.length;
    if (!job->starters->handler.waits || start >= NOTICES_BYTES_MAX || !line[strspn(line, " \t\r")])
        return;
    if (!job_has_notices(job))
        job->notices_due_ns = clock_now_ns() + job->starters->handler.notice_ns;
    strbuf_add(&job->notices, line, strlen(line) + 1);
    for (size_t i = start; i + 1 < job->notices.length; i++) {
        if ((unsigned char)job->notices.text[i] < ' ' || job->notices.text[i] == '\x7f')
            job->notices.text[i] = ' ';
    }
    schedule_turn(job->starters);
}

/* A line with a URL asks the user to approve the login. A probe would ask for a second approval, so
 * it is given up. */
static void job_pass_notices(struct job *job)
{
    const struct starter_handler *handler = &job->starters->handler;
    if (!job->has_waited)
        command_set_limit(job->command, STARTER_LIMIT_NS);
    job->has_waited = true;
    while (job_has_notices(job)) {
        const char *line = job->notices.text + job->notices_done;
        job->notices_done += strlen(line) + 1;
        if (strstr(line, "://")) {
            word_list_free(job->probe_argv);
            job->probe_argv = NULL;
        }
        handler->waits(handler->context, job->ticket, line);
    }
}

/* ssh says why it cannot use a key just before the server refuses the login. */
static bool is_about_key(const char *line)
{
    return str_has_prefix(line, "Load key ") || str_has_prefix(line, "Warning: Identity file ");
}

static void job_line(void *context, enum command_stream stream, const char *line)
{
    struct job *job = context;
    struct starters *starters = job->starters;
    if (stream == COMMAND_ERRORS) {
        const int length = (int)strcspn(line, "\r"); /* ssh ends its lines with one */
        const size_t end = strlen(job->last_error);
        if (is_about_key(job->last_error) && starter_is_refusal(line))
            str_format(job->last_error + end, sizeof(job->last_error) - end, "; %.*s", length,
                       line);
        else if (length > 0 && !starter_says_less(line, job->last_error))
            str_format(job->last_error, sizeof(job->last_error), "%.*s", length, line);
        log_line(starters->log, LOG_LEVEL_INFO, "stderr@%s: %s", job->host, line);
        job_keep_notice(job, line);
        return;
    }
    if (!job->has_output)
        starters->logins++;
    job->has_output = true;
    const struct starter_handler *handler = &starters->handler;
    if (!job->done && handler->progress && handler->progress(handler->context, job->ticket, line)) {
        job->notices_done = job->notices.length;
        job_close_input(job);
        command_set_limit(job->command, STARTER_LIMIT_NS);
    } else if (!job->done && handler->line(handler->context, job->ticket, line)) {
        job_done(job);
        if (job->command)
            command_set_limit(job->command, 0);
        else
            job_free(job); /* handed over */
    } else {
        log_line(starters->log, LOG_LEVEL_INFO, "stdout@%s: %s", job->host, line);
        job_keep_notice(job, line);
    }
}

static void job_fail(struct job *job, const char *how, bool has_logged_in)
{
    struct starters *starters = job->starters;
    char words[STARTER_WORDS_BYTES];
    const char *advice = starter_advice(job->last_error);
    if (job->done)
        return;
    job_done(job);
    str_format(words, sizeof(words), "%s %s%s%s%s", job->argv[0], how,
               job->last_error[0] ? ": " : "", job->last_error,
               *advice ? advice : starter_advice(how));
    starters->handler.failed(starters->handler.context, job->ticket, words, has_logged_in);
}

/* While other logins succeed, our own may be the ones that exceed sshd's MaxStartups. So the tries
 * go on beyond STARTER_TRIES. */
static bool job_may_repeat(const struct job *job)
{
    return starter_is_drop(job->last_error) && !job->has_output && !job->done &&
           (job->tries < STARTER_TRIES || job->logins != job->starters->logins);
}

/* The pause is random, or the logins that were dropped together would come together again. */
static void job_repeat(struct job *job)
{
    const uint64_t pause_ns = FIRST_PAUSE_NS << MIN_OF(job->tries - 1, STARTER_TRIES - 2u);
    job->logins = job->starters->logins;
    job->due_ns = clock_now_ns() + pause_ns + rand_u64() % (pause_ns / 2);
    job->last_error[0] = '\0';
    job->notices_done = job->notices.length;
    job_close_input(job);
    job_release_slot(job);
    list_move_back(&job->starters->pending, &job->link);
    schedule_turn(job->starters);
}

/* ssh keeps status 255 for its own failures. For other remote shells only 126 and 127 are certain:
 * the host's shell has refused the command. With 0 the login has swallowed it. */
static bool shows_login(const char *shell, int wait_status)
{
    const size_t length = strlen(shell), ending = strlen("ssh");
    const int status = WIFEXITED(wait_status) ? WEXITSTATUS(wait_status) : 0;
    if (length >= ending && str_equal(shell + length - ending, "ssh"))
        return status != 0 && status != 255;
    return status == 126 || status == 127;
}

static void job_ended(void *context, int wait_status, bool timed_out)
{
    struct job *job = context;
    struct starters *starters = job->starters;
    char how[128];
    bool has_logged_in = !timed_out && shows_login(job->argv[0], wait_status);
    command_status_text(wait_status, how, sizeof(how));
    if (timed_out)
        str_format(how, sizeof(how), "gave no answer for %d s",
                   (int)(STARTER_LIMIT_NS / UINT64_C(1000000000)));
    else if (wait_status == 0)
        str_copy(how, sizeof(how), STARTER_NO_ANSWER);
    if (str_has_prefix(job->last_error, SPAWN_NOT_STARTED)) {
        has_logged_in = false;
        str_copy(how, sizeof(how), job->last_error);
        job->last_error[0] = '\0';
    }
    starters->handler.process(starters->handler.context, command_pid(job->command), false);
    if (job->ticket == PROBE_TICKET && wait_status == 0)
        starters->logins++;
    if (job->probed && wait_status == 0)
        job_close_input(job->probed);
    job->command = NULL; /* it frees itself after this */
    if (!timed_out && job_may_repeat(job)) {
        job_repeat(job);
        return;
    }
    job_fail(job, how, has_logged_in);
    job_free(job);
}

static void job_begin(struct job *job)
{
    struct starters *starters = job->starters;
    struct command_handler handler = {.context = job, .line = job_line, .ended = job_ended};
    int failure;
    char **of_ssh = starter_ssh_environment(job->argv);
    char *const *environment = of_ssh ? of_ssh : environ;
    if (job->keeps_input)
        job->command = command_start_fed(starters->loop, starters->watcher, job->argv, environment,
                                         &job->input, STARTER_LIMIT_NS, &handler, &failure);
    else
        job->command = command_start(starters->loop, starters->watcher, job->argv, environment, -1,
                                     STARTER_LIMIT_NS, &handler, &failure);
    word_list_free(of_ssh);
    if (!job->command) {
        char how[256];
        str_format(how, sizeof(how), SPAWN_NOT_STARTED "%s", strerror(failure));
        job_fail(job, how, false);
        job_free(job);
        return;
    }
    list_move_back(&starters->running, &job->link);
    job->is_counted = !job->done;
    job->began_ns = clock_now_ns();
    job->tries++;
    if (job->is_counted)
        starters->waited_count++;
    starters->handler.process(starters->handler.context, command_pid(job->command), true);
}

/* A probe is a job that is done from the start, so it has no result and takes no slot. */
static void probe_begin(struct job *job)
{
    struct starters *starters = job->starters;
    struct job *probe = job_create(starters, PROBE_TICKET, job->host, job->probe_argv);
    job->probe_argv = NULL;
    if (!probe)
        return;
    probe->done = true;
    probe->probed = job;
    job->probe = probe;
    job_begin(probe);
}

static struct job *first_due(struct starters *starters, uint64_t now_ns)
{
    LIST_EACH_ENTRY(struct job, job, &starters->pending, link) {
        if (job->due_ns <= now_ns)
            return job;
    }
    return NULL;
}

/* When begin_pending() must run again, or UINT64_MAX. */
static uint64_t next_look_ns(struct starters *starters, uint64_t now_ns)
{
    const uint64_t usual_ns = now_ns + STARTER_SLOW_NS / 4;
    uint64_t next_ns = UINT64_MAX;
    LIST_EACH_ENTRY(const struct job, job, &starters->running, link) {
        if (job->input >= 0 || job_has_notices(job))
            next_ns = usual_ns;
    }
    LIST_EACH_ENTRY(const struct job, job, &starters->pending, link)
        next_ns = MIN_OF(next_ns, now_ns < job->due_ns ? MIN_OF(job->due_ns, usual_ns) : usual_ns);
    return next_ns;
}

static void begin_pending(void *context)
{
    struct starters *starters = context;
    const uint64_t now_ns = clock_now_ns();
    LIST_EACH_ENTRY(struct job, job, &starters->running, link) {
        if (job_has_notices(job) && now_ns >= job->notices_due_ns)
            job_pass_notices(job);
        if (now_ns >= job->began_ns + STARTER_SLOW_NS)
            job_release_slot(job);
        if (now_ns >= job->began_ns + STARTER_INPUT_NS)
            job_close_input(job);
        if (now_ns >= job->began_ns + STARTER_PROBE_NS && job->input >= 0 && job->probe_argv)
            probe_begin(job);
    }
    for (struct job *job; !starters->hold_count && starters->waited_count < STARTERS_AT_ONCE_MAX &&
                          (job = first_due(starters, now_ns));)
        job_begin(job);
    const uint64_t next_ns = next_look_ns(starters, now_ns);
    if (next_ns != UINT64_MAX)
        loop_timer_set(starters->kick, next_ns);
}

/* ---- the queue ---- */

struct starters *starters_create(struct loop *loop, struct pid_watcher *watcher,
                                 const struct log_sink *log, const struct starter_handler *handler)
{
    struct starters *starters = mem_calloc(1, sizeof(*starters));
    if (!starters)
        return NULL;
    *starters = (struct starters){
        .loop = loop, .watcher = watcher, .log = log, .handler = *handler};
    list_init(&starters->pending);
    list_init(&starters->running);
    starters->kick = loop_timer_open(loop, begin_pending, starters);
    if (!starters->kick) {
        mem_free(starters);
        return NULL;
    }
    return starters;
}

void starters_destroy(struct starters *starters)
{
    if (!starters)
        return;
    LIST_EACH_ENTRY(struct job, job, &starters->pending, link)
        job_free(job);
    LIST_EACH_ENTRY(struct job, job, &starters->running, link)
        job_free(job);
    loop_timer_close(starters->kick);
    mem_free(starters);
}

int starters_add(struct starters *starters, uint64_t ticket, const char *host, char **argv)
{
    if (!job_create(starters, ticket, host, argv))
        return -1;
    schedule_turn(starters);
    return 0;
}

static struct job *job_find(struct list *jobs, uint64_t ticket)
{
    LIST_EACH_ENTRY(struct job, job, jobs, link) {
        if (job->ticket == ticket)
            return job;
    }
    return NULL;
}

void starters_keep_input(struct starters *starters, uint64_t ticket, char **probe)
{
    struct job *job = job_find(&starters->pending, ticket);
    if (!job) {
        word_list_free(probe);
        return;
    }
    job->keeps_input = true;
    job->probe_argv = probe;
}

bool starters_has_input(struct starters *starters, uint64_t ticket)
{
    const struct job *job = job_find(&starters->running, ticket);
    return job && job->input >= 0;
}

struct command *starters_hand_over(struct starters *starters, uint64_t ticket,
                                   const struct command_handler *handler, int *input)
{
    struct job *job = job_find(&starters->running, ticket);
    struct command *command = job->command;
    *input = job->input;
    job->input = -1;
    job->command = NULL;
    starters->handler.process(starters->handler.context, command_pid(command), false);
    command_set_limit(command, 0);
    command_set_handler(command, handler);
    return command;
}

void starters_hold(struct starters *starters, bool is_on)
{
    if (is_on)
        starters->hold_count++;
    else if (starters->hold_count > 0)
        starters->hold_count--;
    schedule_turn(starters);
}

void starters_cancel(struct starters *starters, uint64_t ticket)
{
    struct job *job = job_find(&starters->pending, ticket);
    if (job) {
        job_free(job);
        return;
    }
    job = job_find(&starters->running, ticket);
    if (job) {
        job_done(job);
        if (job->command) /* else it has just ended by itself, which is why we are called */
            command_kill(job->command);
    }
}
