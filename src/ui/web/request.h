/* SPDX-License-Identifier: BSD-3-Clause */
/* Parses and judges the parts of an HTTP request that libmicrohttpd leaves to us. No I/O. */
#ifndef WEB_REQUEST_H
#define WEB_REQUEST_H

#include "base/str.h"
#include "base/word_list.h"

#include <stdbool.h>

enum { REQUEST_HEADER_BYTES_MAX = 32768, REQUEST_BODY_BYTES_MAX = 65536, REQUEST_WORDS_MAX = 1024 };

/* True if the header Host is localhost, 127.x.x.x or [::1], with any port. */
bool request_host_is_local(const char *host);
/* Judges the headers Origin and Sec-Fetch-Site, which are NULL if absent. */
bool request_is_same_origin(const char *host, const char *origin, const char *site);
/* Parses a JSON object whose only member |name| is a string or a list of strings. Returns 0, or -1
 * with a message in |error|. In both cases the caller calls word_list_fini(). */
int request_parse_body(const struct strbuf *body, const char *name, struct word_list *words,
                       struct strbuf *error);

#endif
