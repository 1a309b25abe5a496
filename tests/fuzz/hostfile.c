/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Fuzzes the reader of hostfiles: every line is a host, an error with its place, or nothing.
 */
#include "base/check.h"
#include "base/mem.h"
#include "base/str.h"
#include "hostfile/hostfile.h"

#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static size_t lines_logged;

static void count_line(void *context, enum log_level level, const char *line)
{
    (void)context;
    (void)level;
    CHECK(str_has_prefix(line, "file:"));
    lines_logged++;
}

/* A label with a slash or a colon may read as another form. */
static void check_round_trip(const struct host_spec *spec)
{
    struct strbuf text = {0};
    struct host_spec again = {0};
    char error[HOSTFILE_ERROR_BYTES];
    host_spec_format(spec, &text);
    if (text.length <= HOST_LINE_BYTES_MAX && !strpbrk(spec->name, "/:&$") &&
        !(spec->address && *spec->address == '['))
        CHECK(host_spec_parse(text.text, &again, error, sizeof(error)) == 0 &&
              host_spec_equal(spec, &again));
    host_spec_fini(&again);
    strbuf_fini(&text);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const struct log_sink sink = {count_line, NULL, LOG_LEVEL_WARN};
    struct hostfile hostfile;
    struct host_spec spec;
    char error[256];
    char *text = mem_strndup((const char *)data, size);
    CHECK(hostfile_fault(data, size) || strlen(text) == size);
    lines_logged = 0;
    hostfile_init(&hostfile);
    CHECK(hostfile_read(&hostfile, "file", text, &sink) == 0);
    CHECK(lines_logged == hostfile.errors);
    for (size_t i = 0; i < hostfile.count; i++)
        CHECK(hostfile.specs[i].name && *hostfile.specs[i].name);
    hostfile_fini(&hostfile);
    if (host_spec_parse(text, &spec, error, sizeof(error)) == 0) {
        CHECK(!spec.deferred && !spec.duplicate_allowed);
        check_round_trip(&spec);
        host_spec_fini(&spec);
    }
    struct strbuf anchored = {0};
    CHECK(host_lines_anchor(text, "/a b", &anchored) || str_equal(text, strbuf_text(&anchored)));
    strbuf_fini(&anchored);
    mem_free(text);
    return 0;
}
