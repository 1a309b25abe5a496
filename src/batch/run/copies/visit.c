/* SPDX-License-Identifier: BSD-3-Clause */
/* A task's processes are known by their first environment, so the visitor is executed anew. */
#include "run/copies/visit.h"

#include "base/checkpoint.h"
#include "base/program.h"
#include "libpvm/private.h"
#include "os/revalidate.h"
#include "run/copies/agent.h"
#include "run/copies/part.h"
#include "run/copies/site.h"
#include "run/protocol/copy_records.h"
#include "run/protocol/machine.h"
#include "run/software/shipping.h"
#include "run/util/tree.h"
#include "settings/settings.h"
#include "system/descriptors.h"

#include <errno.h>
#include <fcntl.h>
#include <pvm3.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

/* ---- in the entry ---- */

static _Noreturn void start_visitor(const char *self, int fd)
{
    char pid[24];
    const int null_fd = open("/dev/null", O_RDWR | O_CLOEXEC);
    str_format(pid, sizeof(pid), "%ld", (long)getppid());
    dup2(null_fd, STDIN_FILENO);
    dup2(null_fd, STDERR_FILENO);
    dup2(fd, STDOUT_FILENO);
    close(fd);
    unsetenv("PVMEPID");
    unsetenv("PVMCTX");
    unsetenv("PWD");
    unsetenv(CHECKPOINT_VARIABLE);
    if (setsid() > 0 && fork() == 0)
        execl(self, self, VISIT_OPTION, pid, (char *)NULL);
    _exit(0);
}

static void hear_visitor(const char *self, struct strbuf *text)
{
    char piece[PATH_BYTES];
    int ends[2] = {-1, -1};
    const pid_t pid = pipe(ends) < 0 ? -1 : fork();
    if (pid == 0)
        start_visitor(self, ends[1]);
    fd_close(&ends[1]);
    text_cut(text, 0);
    for (ssize_t got; (got = read(ends[0], piece, sizeof(piece))) > 0;)
        text_add(text, piece, (size_t)got);
    fd_close(&ends[0]);
    if (pid > 0)
        waitpid(pid, NULL, 0);
    text_fail(text, "%c0 pvm-run cannot be started, or was killed; see `ulimit -a`", VISIT_REFUSED);
}

enum visit_outcome visit_service(const char *self, struct strbuf *text, pid_t *anchor)
{
    char *end;
    do
        hear_visitor(self, text);
    while (*text->text == VISIT_AGAIN);
    const enum visit_outcome outcome = (enum visit_outcome)text->text[0];
    *anchor = (pid_t)strtol(text->text + 1, &end, 10);
    text_drop(text, (size_t)(end - text->text) + strspn(end, " "));
    return outcome;
}

/* ---- in the visitor ---- */

/* The address may stem from another virtual machine, or its tid may have a new owner. */
static bool is_pvm_run(int tid)
{
    struct pvmtaskinfo *task;
    int count = 0;
    return pvm_tasks(tid, &count, &task) == 0 && count == 1 &&
           str_equal(program_last_name(task->ti_a_out), WORKER_PROGRAM);
}

/* The receive fails if |tid| ends. */
static bool ask(int tid, const struct copy_wish *wish, struct record *answer)
{
    static struct strbuf inbox;
    if (!is_pvm_run(tid) || copy_wish_send(tid, wish) < 0 || pvm_recv(tid, TAG_BATCH) < 0)
        return false;
    batch_unpack(&inbox);
    struct rd batch = text_reader(&inbox);
    return record_next(&batch, answer);
}

static bool is_visible(const char *path)
{
    revalidate_path(path);
    return access(path, X_OK) == 0;
}

static bool needs_shipment(const struct folder_address *address)
{
    struct software_offer offer;
    software_offer_parse(&offer, address->software);
    const bool is_needed = shipping_concerns_host(&offer);
    software_offer_fini(&offer);
    return is_needed;
}

/* A node needs an agent if it does not see the |place| of its host, must keep a record, or must
 * learn where her environment is. */
static bool needs_own_agent(const struct folder_address *address, struct copy_wish *wish,
                            const char *place)
{
    const bool is_source = wish->sees_source && !strstr(place, FOLDER_COPY_TOP "/");
    if (wish->computer)
        return false;
    if (!is_visible(place))
        return true;
    wish->sees_copy = !is_source;
    if (wish->is_on_node && needs_shipment(address))
        return true;
    return wish->is_on_node && !site_exists(address, place) &&
           address->watching >= (is_source ? FOLDER_WATCHES_ALL : FOLDER_WATCHES_COPIES);
}

static enum visit_outcome find_place(struct folder_address *address, struct copy_wish *wish,
                                     char text[PATH_BYTES], long *anchor)
{
    for (struct record answer; ask(address->tid, wish, &answer);) {
        string_of_rest(text, PATH_BYTES, answer.body);
        switch ((int)answer.type) {
        case COPY_ELSEWHERE:
            address->tid = (int)answer.number;
            if (part_find_source(address, text))
                return VISIT_PLACE;
            break;
        case COPY_PLACE:
            *anchor = (long)(answer.number / 2);
            if (!needs_own_agent(address, wish, text))
                return answer.number % 2 ? VISIT_MOUNT : VISIT_PLACE;
            wish->computer = computer_identity();
            break;
        case COPY_WAIVED:
            return VISIT_WAIVED;
        case COPY_BECOME:
            return VISIT_AGAIN;
        default:
            return VISIT_REFUSED;
        }
    }
    return VISIT_ENDED;
}

/* It leaves before it answers, so that the task never sees it among the others. */
int visit_main(const char *pid)
{
    static struct folder_address address;
    char text[PATH_BYTES] = "";
    const char *value = getenv(FOLDER_VARIABLE);
    if (!folder_address_parse(&address, value))
        return EXIT_TROUBLE;
    struct copy_wish wish = {.address_key = folder_address_key(&address),
                             .sees_source = !address.job && part_find_source(&address, text),
                             .pid = (uint32_t)strtoul(pid, NULL, 10),
                             .is_watched = getenv(FOLDER_WATCHED) != NULL,
                             .is_on_node = settings_text(SETTING_PVMAGENT) != NULL};
    enum visit_outcome outcome = VISIT_REFUSED;
    long anchor = 0;
    if (address.is_shared && wish.is_on_node) /* each node has its own mount */
        wish.computer = computer_identity();
    pvmsettaskname(WORKER_PROGRAM);
    if (pvm_mytid() < 0)
        path_format(text, "its daemon cannot be asked: %s", pvm_reason());
    else
        outcome = find_place(&address, &wish, text, &anchor);
    if (outcome == VISIT_AGAIN)
        part_enrol();
    else
        pvm_exit();
    dprintf(STDOUT_FILENO, "%c%ld %s", (int)outcome, anchor, text);
    dup2(STDERR_FILENO, STDOUT_FILENO);
    return outcome == VISIT_AGAIN ? agent_serve(address.tid) : 0;
}
