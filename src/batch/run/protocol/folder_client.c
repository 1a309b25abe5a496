/* SPDX-License-Identifier: BSD-3-Clause */
/* The service is a child, with one socket for its input and output. */
#include "run/protocol/folder_client.h"

#include "run/util/file.h"
#include "system/descriptors.h"
#include "system/folder_mark.h"
#include "system/self.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

bool folder_client_start(struct folder_client *client, const struct strbuf *options,
                         void (*execute)(char **words), struct strbuf *answer)
{
    struct strbuf words = {0};
    int ends[2] = {-1, -1};
    const pid_t pid = socketpair(AF_UNIX, SOCK_STREAM, 0, ends) < 0 ? -1 : fork();
    if (pid < 0) {
        text_addf(answer, "%cpvm-run cannot be started: %s; see `ulimit -a`%c", FOLDER_FAILURE,
                  strerror(errno), 0);
        fd_close(&ends[0]);
        fd_close(&ends[1]);
        return false;
    }
    if (pid == 0) {
        close(ends[0]);
        dup2(ends[1], STDIN_FILENO);
        dup2(ends[1], STDOUT_FILENO);
        close(ends[1]);
        words_add(&words, "pvm-run");
        words_add(&words, FOLDER_SERVICE_OPTION);
        text_append(&words, options);
        execute(words_array(&words));
        _exit(EXIT_TROUBLE);
    }
    close(ends[1]);
    fcntl(ends[0], F_SETFD, FD_CLOEXEC);
    *client = (struct folder_client){pid, ends[0]};
    return folder_client_read(client, answer);
}

void folder_client_execute_self(char **words)
{
    char self[PATH_BYTES];
    if (self_program(self, sizeof(self)))
        execv(self, words);
}

void folder_client_send(const struct folder_client *client, const char *request)
{
    for (size_t left = strlen(request) + 1; left > 0;) {
        const ssize_t sent = send(client->fd, request, left, MSG_NOSIGNAL);
        if (sent < 0 && errno != EINTR)
            return;
        request += MAX_OF(sent, 0);
        left -= (size_t)MAX_OF(sent, 0);
    }
}

static bool is_whole(const struct strbuf *bytes)
{
    const size_t length = bytes->length;
    return length > 0 && !bytes->text[length - 1] && (length == 1 || !bytes->text[length - 2]);
}

bool folder_client_read(const struct folder_client *client, struct strbuf *answer)
{
    struct strbuf bytes = {0};
    char piece[PATH_BYTES];
    while (!is_whole(&bytes)) {
        const ssize_t got = read(client->fd, piece, sizeof(piece));
        if (got > 0) {
            text_add(&bytes, piece, (size_t)got);
        } else if (got == 0 || errno != EINTR) {
            text_cut(&bytes, 0);
            text_addf(&bytes,
                      "%cthe process that brings back the files of the copies has ended; `pvm "
                      "clean -n` on each host shows its copy%c%c",
                      FOLDER_FAILURE, 0, 0);
        }
    }
    text_add(answer, bytes.text, bytes.length - 1);
    strbuf_fini(&bytes);
    return !*folder_answer_find(answer, FOLDER_FAILURE);
}

bool folder_client_ask(const struct folder_client *client, const char *request,
                       struct strbuf *answer)
{
    folder_client_send(client, request);
    return folder_client_read(client, answer);
}

void folder_client_close(struct folder_client *client)
{
    if (!client->pid)
        return;
    close(client->fd);
    waitpid(client->pid, NULL, 0);
    client->pid = 0;
}

const char *folder_answer_find(const struct strbuf *answer, enum folder_answer code)
{
    WORDS_EACH(word, answer)
        if (*word == (char)code)
            return word + 1;
    return "";
}

const char *folder_answer_problem(const char *word)
{
    if (*word == FOLDER_FAILURE || *word == FOLDER_VERDICT)
        return word + 1;
    const char *end = *word == FOLDER_UNFIT ? strchr(word, *FOLDER_SEPARATOR) : nullptr;
    return end ? end + 1 : nullptr;
}

void folder_answer_table(const struct strbuf *answer, struct strbuf *table)
{
    WORDS_EACH(word, answer)
        if (*word == FOLDER_PLACE)
            text_addf(table, FOLDER_SEPARATOR "%s", word + 1);
}
