/* SPDX-License-Identifier: BSD-3-Clause */
/* Guards and routes HTTP requests. */
#include "web/server.h"

#include "base/mem.h"
#include "system/descriptors.h"
#include "web/access.h"
#include "web/actions.h"
#include "web/answers.h"
#include "web/model.h"
#include "web/page_files.h"

#include <microhttpd.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/socket.h>
#include <unistd.h>

enum { CONNECTIONS_MAX = 32, SILENCE_S = 10, REFUSED_MAX = 8 };

#define TYPE_TEXT "text/plain; charset=utf-8"

struct exchange {
    struct MHD_Connection *connection;
    const char *method;
    const char *path;
    struct strbuf body;
    struct strbuf answer;
    const char *type;
};

static struct MHD_Daemon *server;

static const char *get_header(const struct exchange *exchange, const char *name)
{
    return MHD_lookup_connection_value(exchange->connection, MHD_HEADER_KIND, name);
}

static const char *get_argument(const struct exchange *exchange, const char *name)
{
    const char *value = MHD_lookup_connection_value(exchange->connection, MHD_GET_ARGUMENT_KIND,
                                                    name);
    return value ? value : "";
}

static unsigned refuse_request(struct exchange *exchange, unsigned status, const char *why)
{
    strbuf_addf(&exchange->answer, "%s\n", why);
    return status;
}

/* ---- guards ---- */

/* Stops at the second use of a header that a guard reads. */
static enum MHD_Result find_repeated(void *context, enum MHD_ValueKind kind, const char *name,
                                     const char *value)
{
    static const char *const single[] = {"Content-Length", "Host", "Origin", "Sec-Fetch-Site",
                                         "Authorization"};
    int *seen = context; /* a bit for each, or -1 */
    for (size_t i = 0; i < ARRAY_LEN(single); i++)
        if (strcasecmp(name, single[i]) == 0)
            *seen = *seen & 1 << i ? -1 : *seen | 1 << i;
    return *seen < 0 ? MHD_NO : MHD_YES;
}

/* True for the request of a browser that comes from the private file of web/address.h. The browser
 * takes that file for another site, so the token replaces the check of the origin. */
static bool is_opening(const struct exchange *exchange)
{
    return str_equal(exchange->path, "/open") && access_knows(get_argument(exchange, "k"));
}

static unsigned check_form(struct exchange *exchange)
{
    const char *length = get_header(exchange, "Content-Length");
    const union MHD_ConnectionInfo *info =
        MHD_get_connection_info(exchange->connection, MHD_CONNECTION_INFO_REQUEST_HEADER_SIZE);
    int seen = 0;
    MHD_get_connection_values(exchange->connection, MHD_HEADER_KIND, find_repeated, &seen);
    if (!info || info->header_size > REQUEST_HEADER_BYTES_MAX)
        return refuse_request(exchange, 431,
                              "The headers exceed 32 KiB; delete the cookies of localhost.");
    if (seen < 0)
        return refuse_request(exchange, 400,
                              "A header such as Content-Length is repeated; send it once.");
    if (get_header(exchange, "Transfer-Encoding"))
        return refuse_request(exchange, 411,
                              "Transfer-Encoding is not accepted; send Content-Length.");
    if (length && strtoull(length, NULL, 10) > REQUEST_BODY_BYTES_MAX)
        return refuse_request(exchange, 413, "The body exceeds 64 KiB; split the command.");
    return 0;
}

/* Returns 0, or the status of a refusal. server_accept() has checked the user. */
static unsigned check_request(struct exchange *exchange)
{
    const char *host = get_header(exchange, "Host");
    if (!request_host_is_local(host))
        return refuse_request(exchange, 421,
                              "Open this page as localhost, 127.0.0.1 or [::1], with any "
                              "port. From another computer use `ssh -L`.");
    if (is_opening(exchange))
        return check_form(exchange);
    if (!request_is_same_origin(host, get_header(exchange, "Origin"),
                                get_header(exchange, "Sec-Fetch-Site")))
        return refuse_request(exchange, 403,
                              "Requests from other pages are refused; paste the address "
                              "into the address bar.");
    if (!page_files_find(exchange->path) && !str_equal(exchange->path, "/login") &&
        !access_has_key(get_header(exchange, "Authorization")))
        return refuse_request(exchange, 401,
                              "This tab has no valid key: press Enter in the terminal for a "
                              "new address.");
    return check_form(exchange);
}

/* ---- routes ---- */

static unsigned serve_login(struct exchange *exchange, const char *token)
{
    const char *key = access_redeem(token);
    if (!key)
        return refuse_request(exchange, 401,
                              "This address was used before or is older than 60 s: press "
                              "Enter in the terminal for a new address.");
    strbuf_addf(&exchange->answer, "{\"key\":\"%s\"}", key);
    return 200;
}

static unsigned serve_action(struct exchange *exchange, struct word_list *words)
{
    const bool wants_text = str_equal(get_argument(exchange, "as"), "text");
    const enum action_result result = action_run(words, wants_text, &exchange->answer);
    if (wants_text)
        exchange->type = TYPE_TEXT;
    if (result == ACTION_DONE)
        return 200;
    return result == ACTION_INVALID ? 400 : 409;
}

static unsigned serve_post(struct exchange *exchange)
{
    const bool is_login = str_equal(exchange->path, "/login");
    struct word_list words;
    unsigned status = 400;
    if (request_parse_body(&exchange->body, is_login ? "token" : "argv", &words,
                           &exchange->answer) == 0)
        status = is_login ? serve_login(exchange, words.words[0]) : serve_action(exchange, &words);
    word_list_fini(&words);
    return status;
}

static unsigned serve_get(struct exchange *exchange)
{
    const struct page_file *file = page_files_find(exchange->path);
    if (file) {
        exchange->type = file->type;
        strbuf_add(&exchange->answer, (const char *)file->bytes, file->length);
    } else if (is_opening(exchange)) {
        exchange->type = "text/html";
        strbuf_addf(&exchange->answer, "<meta http-equiv=refresh content='0;url=/#k=%s'>\n",
                    get_argument(exchange, "k"));
    } else if (str_equal(exchange->path, "/now")) {
        answer_now(strtoull(get_argument(exchange, "after"), NULL, 10),
                   get_argument(exchange, "view"), get_argument(exchange, "tasks"),
                   &exchange->answer);
    } else if (str_equal(exchange->path, "/run.json")) {
        answer_timeline(&exchange->answer);
    } else if (str_has_prefix(exchange->path, "/task/")) {
        const char *tid = exchange->path + strlen("/task/");
        if (!answer_task(facts_next_tid(&tid), &exchange->answer))
            return refuse_request(exchange, 404,
                                  "No such task is known; the view Tasks lists them.");
    } else {
        return refuse_request(exchange, 404, "There is no such path; see pvmweb(1).");
    }
    return 200;
}

static unsigned route_request(struct exchange *exchange)
{
    const bool is_post = str_equal(exchange->path, "/login") || str_equal(exchange->path, "/do");
    if (!str_equal(exchange->method, is_post ? "POST" : "GET"))
        return refuse_request(exchange, 405, is_post ? "Use POST here." : "Use GET here.");
    return is_post ? serve_post(exchange) : serve_get(exchange);
}

/* ---- libmicrohttpd ---- */

static enum MHD_Result respond(struct exchange *exchange, unsigned status)
{
    const char *const headers[][2] = {
        {"Content-Type", status == 200 ? exchange->type : TYPE_TEXT},
        {"Content-Security-Policy",
         "default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self'; "
         "frame-ancestors 'none'; base-uri 'none'; form-action 'none'; "
         "require-trusted-types-for 'script'"},
        {"X-Content-Type-Options", "nosniff"},
        {"Referrer-Policy", "no-referrer"},
        {"Cache-Control", "no-store"}};
    if (exchange->answer.failed)
        return MHD_NO;
    struct MHD_Response *response = need(MHD_create_response_from_buffer(
        exchange->answer.length, exchange->answer.text, MHD_RESPMEM_PERSISTENT));
    for (size_t i = 0; i < ARRAY_LEN(headers); i++)
        MHD_add_response_header(response, headers[i][0], headers[i][1]);
    const enum MHD_Result result = MHD_queue_response(exchange->connection, status, response);
    MHD_destroy_response(response);
    return result;
}

/* Called after the headers, for each piece of the body, and at the end of the request. */
static enum MHD_Result on_request(void *unused, struct MHD_Connection *connection, const char *path,
                                  const char *method, const char *version, const char *piece,
                                  size_t *piece_bytes, void **context)
{
    struct exchange *exchange = *context;
    if (!exchange) {
        *context = exchange = need(mem_alloc(sizeof(*exchange)));
        *exchange = (struct exchange){
            .connection = connection, .method = method, .path = path, .type = "application/json"};
        const unsigned refusal = check_request(exchange);
        return refusal ? respond(exchange, refusal) : MHD_YES;
    }
    if (*piece_bytes == 0) {
        /* An action may take minutes, which are no silence of the client. */
        MHD_set_connection_option(connection, MHD_CONNECTION_OPTION_TIMEOUT, 0u);
        const unsigned status = route_request(exchange);
        MHD_set_connection_option(connection, MHD_CONNECTION_OPTION_TIMEOUT, (unsigned)SILENCE_S);
        return respond(exchange, status);
    }
    strbuf_add(&exchange->body, piece, *piece_bytes);
    *piece_bytes = 0;
    return MHD_YES;
}

static void on_completed(void *unused, struct MHD_Connection *connection, void **context,
                         enum MHD_RequestTerminationCode how)
{
    struct exchange *exchange = *context;
    if (!exchange)
        return;
    strbuf_fini(&exchange->body);
    strbuf_fini(&exchange->answer);
    mem_free(exchange);
    *context = NULL;
}

int server_start(void)
{
    server = MHD_start_daemon(
        MHD_USE_THREAD_PER_CONNECTION | MHD_USE_POLL_INTERNAL_THREAD | MHD_USE_NO_LISTEN_SOCKET |
            MHD_USE_ITC,
        0, NULL, NULL, on_request, NULL, MHD_OPTION_STRICT_FOR_CLIENT, 1,
        MHD_OPTION_CONNECTION_LIMIT, (unsigned)CONNECTIONS_MAX,
        MHD_OPTION_CONNECTION_TIMEOUT, (unsigned)SILENCE_S,
        MHD_OPTION_CONNECTION_MEMORY_LIMIT, (size_t)4 * REQUEST_HEADER_BYTES_MAX,
        MHD_OPTION_NOTIFY_COMPLETED, on_completed, NULL, MHD_OPTION_END);
    return server ? 0 : -1;
}

/* Another user gets no thread, and no byte from there is parsed. The socket stays open until later
 * refusals replace it, because closing it with unread input could discard the answer. */
static void refuse_user(int fd)
{
    static const char answer[] =
        "HTTP/1.1 403 Forbidden\r\nConnection: close\r\nContent-Type: text/plain\r\n\r\n"
        "This page belongs to another user. Behind a relay such as docker-proxy, or for a "
        "browser outside WSL, start it with `pvm web --relay`.\n";
    static int refused[REFUSED_MAX];
    static size_t count;
    send(fd, answer, sizeof(answer) - 1, MSG_NOSIGNAL);
    shutdown(fd, SHUT_WR);
    if (count >= REFUSED_MAX)
        close(refused[count % REFUSED_MAX]);
    refused[count++ % REFUSED_MAX] = fd;
}

void server_accept(int listener)
{
    struct sockaddr_storage peer;
    socklen_t size = sizeof(peer);
    const int fd = descriptors_accept(listener, (struct sockaddr *)&peer, &size);
    if (fd < 0)
        return;
    if (access_admits(fd))
        MHD_add_connection(server, fd, (struct sockaddr *)&peer, size);
    else
        refuse_user(fd);
}
