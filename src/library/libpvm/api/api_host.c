/* SPDX-License-Identifier: BSD-3-Clause */
/* Adds and deletes hosts, and halts the virtual machine (API-10, API-11, API-16). */
#include "base/word_list.h"
#include "hostfile/hostline.h"
#include "libpvm/api/api.h"

#include "pvm3.h"
#include "system/file.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* The daemon's error text for each host of the last pvm_addhosts(). A code cannot say why ssh
 * failed. */
static struct word_list host_errors;

/* Exported, but not in pvm3.h. Returns why host |index| of the last pvm_addhosts() failed, or "".
 * The text is valid until the next pvm_addhosts(). */
const char *pvmhosterror(int index);

const char *pvmhosterror(int index)
{
    return index >= 0 && index < host_errors.count ? host_errors.words[index] : "";
}

/* Without memory some texts are missing. */
static void host_errors_keep(const struct wire_added_list *hosts)
{
    word_list_fini(&host_errors);
    for (size_t i = 0; i < hosts->count; i++)
        if (word_list_add(&host_errors, hosts->items[i].error) < 0)
            return;
}

static void explain_host(const char *name, enum reason_code code, const char *reason)
{
    if (str_has_prefix(reason, "host \""))
        explain_as(0, code, "%s", reason);
    else if (*reason)
        explain_as(0, code, "host \"%.*s\": %s", (int)strcspn(name, " \t"), name, reason);
}

/* Gives the daemon this task's SSH_AUTH_SOCK. The daemon may have been started before the ssh
 * agent, or in an earlier login. */
static void send_agent_socket(void)
{
    struct message message = {.type = TM_AGENT, .tm_agent = {getenv("SSH_AUTH_SOCK")}};
    if (message.tm_agent.socket && *message.tm_agent.socket)
        (void)api_request(&message); /* without memory the add fails too */
}

/* A relative key file is in this task's directory, and not in the daemon's. */
static bool anchor_lines(const char *lines, struct strbuf *anchored)
{
    char directory[PATH_MAX];
    return host_lines_anchor(lines, getcwd(directory, sizeof(directory)), anchored);
}

/* Invalid arguments go to client_addhosts() as they are. Returns as that does. */
static int request_hosts(char **names, int count)
{
    struct word_list lines = {0};
    bool failed = false;
    const bool is_array = names && count <= HOST_NUMBER_MAX;
    for (int i = 0; !failed && is_array && i < count && names[i]; i++) {
        struct strbuf line = {0};
        anchor_lines(names[i], &line);
        failed = line.failed || word_list_add(&lines, strbuf_text(&line)) < 0;
        strbuf_fini(&line);
    }
    char **sent = lines.count == count ? lines.words : names;
    const int wait = failed ? PvmNoMem : client_addhosts(task_client(), sent, count);
    word_list_fini(&lines);
    return wait;
}

static int add_hosts(char **names, int count, int *results)
{
    int status = task_enrol();
    if (status < 0)
        return status;
    word_list_fini(&host_errors);
    send_agent_socket();
    struct message answer;
    status = api_success(request_hosts(names, count), TM_ADDED, &answer);
    if (status < 0)
        return status;
    host_errors_keep(&answer.tm_added.hosts);
    int added = 0;
    for (size_t i = 0; i < answer.tm_added.hosts.count && i < (size_t)count; i++) {
        const struct wire_added *host = &answer.tm_added.hosts.items[i];
        const int one = host->result;
        if (results)
            results[i] = one;
        if (one > 0)
            added++;
        if (one < 0)
            explain_host(str_has_prefix(names[i], "ssh ") ? host->name : names[i], host->code,
                         host->error);
    }
    return added;
}

int pvm_addhosts(char **names, int count, int *results)
{
    lock_enter();
    return api_leave_parts("pvm_addhosts", add_hosts(names, count, results));
}

static int add_hostfile(const char *path)
{
    struct strbuf text = {0}, anchored = {0};
    int status = path ? task_enrol() : PvmBadParam;
    if (status < 0)
        return status;
    send_agent_socket();
    const int failure = file_read(path, FRAME_CONTROL_BYTES_MAX, &text);
    struct message request = {.type = TM_HOSTFILE, .tm_hostfile = {.name = path}};
    const bool is_anchored = !failure && strlen(strbuf_text(&text)) == text.length &&
                             anchor_lines(strbuf_text(&text), &anchored) && !anchored.failed;
    const struct strbuf *sent = is_anchored ? &anchored : &text;
    request.tm_hostfile.text = (struct wire_bytes){(const uint8_t *)sent->text, sent->length};
    status = failure ? explain(PvmNoFile, "hostfile \"%s\": %s", path, strerror(failure))
                     : task_done(api_request(&request));
    strbuf_fini(&text);
    strbuf_fini(&anchored);
    return status;
}

void pvmi_on_suspension(void (*function)(void))
{
    lock_enter();
    task_on_suspension = function;
    lock_leave();
}

int pvmi_hostfile(const char *path)
{
    lock_enter();
    return api_leave_parts("pvmi_hostfile", add_hostfile(path));
}

static int delete_hosts(char **names, int count, int *results)
{
    int status = task_enrol();
    if (status < 0)
        return status;
    struct message answer;
    status = api_success(client_delhosts(task_client(), names, count), TM_DELETED, &answer);
    if (status < 0)
        return status;
    int deleted = 0;
    for (size_t i = 0; i < answer.tm_deleted.results.count && i < (size_t)count; i++) {
        const int one = answer.tm_deleted.results.items[i];
        if (results)
            results[i] = one;
        if (one == 0)
            deleted++;
    }
    return deleted;
}

int pvm_delhosts(char **names, int count, int *results)
{
    lock_enter();
    return api_leave_parts("pvm_delhosts", delete_hosts(names, count, results));
}

/* TM_HALT has no answer: the daemon signals its tasks, this one included. A task that survives
 * returns when the connection closes. */
static int halt_machine(void)
{
    int status = task_enrol();
    if (status < 0)
        return status;
    struct message request = {.type = TM_HALT};
    const int wait = api_request(&request);
    if (wait < 0)
        return wait;
    status = task_flush();
    if (status < 0)
        return status;
    while (status >= 0)
        status = task_wait(TASK_FOREVER);
    return status == PvmSysErr ? 0 : status;
}

int pvm_halt(void)
{
    fflush(stdout); /* SIGTERM follows */
    lock_enter();
    return api_leave("pvm_halt", halt_machine());
}
