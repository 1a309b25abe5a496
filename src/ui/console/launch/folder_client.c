/* SPDX-License-Identifier: BSD-3-Clause */
/* The service is a child of the console, with one socket for its input and output. */
#include "console/launch/folder_client.h"

#include "base/folder_service.h"
#include "console/commands/cmds.h"
#include "run/util/text.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

static pid_t service_pid;
static int service_fd = -1;

static void read_answer(struct strbuf *answer)
{
    ssize_t got;
    for (char byte = '\0'; (got = read(service_fd, &byte, 1)) != 0;) {
        if (got < 0 ? errno != EINTR : !byte)
            break;
        text_add(answer, &byte, got > 0);
    }
    if (got <= 0)
        text_fail(answer, "the process that brings back the files of the copies has ended");
}

/* An empty |request| only waits. Each checkpoint meets the same failure, which is told once. */
static bool ask_service(const char *request)
{
    static struct strbuf told;
    struct strbuf answer = {0};
    if (service_fd < 0)
        return true;
    if (*request)
        send(service_fd, request, strlen(request) + 1, MSG_NOSIGNAL);
    read_answer(&answer);
    if (answer.length > 0 && !str_equal(answer.text, strbuf_text(&told)))
        out_explain("%s", answer.text);
    strbuf_fini(&told);
    told = answer;
    return answer.length == 0;
}

bool folder_client_open(char **command, const char *left_out)
{
    struct strbuf words = {0}, value = {0};
    int ends[2];
    if (socketpair(AF_UNIX, SOCK_STREAM, 0, ends) < 0 || (service_pid = fork()) < 0) {
        out_explain("pvm-run cannot be started: %s; see `ulimit -a`", strerror(errno));
        return false;
    }
    close(ends[service_pid != 0]);
    if (service_pid == 0) {
        text_addf(&words, "run%c" FOLDER_SERVICE_OPTION "%c%s%c", 0, 0, left_out ? left_out : "",
                  0);
        for (; *command; command++)
            words_add(&words, *command);
        dup2(ends[1], STDIN_FILENO);
        dup2(ends[1], STDOUT_FILENO);
        helper_exec(0, NULL, (int)words_count(&words), words_array(&words));
        _exit(1);
    }
    service_fd = ends[0];
    fcntl(service_fd, F_SETFD, FD_CLOEXEC);
    const bool is_ready = ask_service("");
    if (is_ready)
        read_answer(&value);
    need_memory(setenv(FOLDER_VARIABLE, strbuf_text(&value), 1) == 0);
    strbuf_fini(&value);
    return is_ready;
}

bool folder_client_fetch(void)
{
    return ask_service("fetch *");
}

bool folder_client_sync(void)
{
    return ask_service("sync");
}

bool folder_client_close(void)
{
    const bool is_whole = ask_service("end *");
    if (service_fd >= 0) {
        close(service_fd);
        waitpid(service_pid, NULL, 0);
    }
    service_fd = -1;
    return is_whole;
}
