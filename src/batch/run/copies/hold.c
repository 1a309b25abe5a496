/* SPDX-License-Identifier: BSD-3-Clause */
/* A client of the service. Its tasks pass no entry, so each lost copy counts. */
#include "run/copies/hold.h"

#include "run/protocol/folder_client.h"
#include "run/util/system.h"

#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

static bool ask_for_hosts(const struct folder_client *client, const char *verb, const char *hosts,
                          struct strbuf *answer)
{
    struct strbuf request = {0};
    text_addf(&request, "%s %s", verb, hosts);
    const bool is_good = folder_client_ask(client, request.text, answer);
    strbuf_fini(&request);
    return is_good;
}

int hold_main(char *hosts)
{
    struct folder_client client = {0};
    struct strbuf answer = {0}, table = {0};
    setsid();
    for (char *comma; (comma = strchr(hosts, ','));)
        *comma = ' ';
    bool is_good = folder_client_start(&client, &(struct strbuf){0}, folder_client_execute_self,
                                       &answer) &&
                   ask_for_hosts(&client, "prepare", hosts, &answer);
    if (is_good) {
        folder_answer_table(&answer, &table);
        write_all(STDOUT_FILENO, table.text, table.length);
        shutdown(STDOUT_FILENO, SHUT_WR);
        while (getchar() != EOF)
            continue;
        is_good = ask_for_hosts(&client, "end", hosts, &answer);
    }
    folder_client_close(&client);
    WORDS_EACH(word, &answer)
        if (*word == FOLDER_FAILURE)
            fprintf(stderr, "pvm: %s\n", word + 1);
    strbuf_fini(&answer);
    strbuf_fini(&table);
    return is_good ? 0 : EXIT_TROUBLE;
}
