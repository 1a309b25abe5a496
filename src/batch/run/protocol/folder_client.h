/* SPDX-License-Identifier: BSD-3-Clause */
/* A launcher's end of base/folder_service.h. An |answer| is a word list, to which the calls append;
 * the end of the service counts as a FOLDER_FAILURE. They block, and return false after one. */
#ifndef RUN_PROTOCOL_FOLDER_CLIENT_H
#define RUN_PROTOCOL_FOLDER_CLIENT_H

#include "base/folder_service.h"
#include "run/util/text.h"

#include <sys/types.h>

struct folder_client {
    pid_t pid; /* 0 = no service runs */
    int fd;
};

/* The service's process calls |execute| with "pvm-run", FOLDER_SERVICE_OPTION and the word list
 * |options|. */
bool folder_client_start(struct folder_client *client, const struct strbuf *options,
                         void (*execute)(char **words), struct strbuf *answer);
void folder_client_send(const struct folder_client *client, const char *request);
bool folder_client_read(const struct folder_client *client, struct strbuf *answer);
bool folder_client_ask(const struct folder_client *client, const char *request,
                       struct strbuf *answer);
/* Waits for the end of the service. */
void folder_client_close(struct folder_client *client);
/* An |execute| for pvm-run itself. */
void folder_client_execute_self(char **words);

/* The text of the first word with this |code|, or "". */
const char *folder_answer_find(const struct strbuf *answer, enum folder_answer code);
/* The message of a |word| of an answer that is a failure or a bad verdict; else nullptr. */
const char *folder_answer_problem(const char *word);
/* Appends the table of base/owner.h. */
void folder_answer_table(const struct strbuf *answer, struct strbuf *table);

#endif
