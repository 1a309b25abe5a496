/* SPDX-License-Identifier: BSD-3-Clause */
/* Reports of daemons as the console reads them: any text gives lines, and JSON that reads back. */
#include "base/json.h"
#include "base/mem.h"
#include "base/report.h"

#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    char *text = mem_strndup((const char *)data, size);
    const char *at = text;
    struct report_line line;
    struct strbuf json, back;
    strbuf_init(&json);
    strbuf_init(&back);
    while (report_next(&at, &line)) {
        CHECK(line.value >= text && line.value + line.length <= text + strlen(text));
        strbuf_fini(&back);
        (void)json_read_text(line.value, &back);
    }
    json_add_text(&json, text);
    strbuf_fini(&back);
    const char *end = json_read_text(strbuf_text(&json), &back);
    CHECK(end && !*end);
    /* The text is valid UTF-8 now, so a second round changes nothing. */
    struct strbuf again;
    strbuf_init(&again);
    json_add_text(&again, strbuf_text(&back));
    strbuf_fini(&json);
    CHECK(json_read_text(strbuf_text(&again), &json) &&
          str_equal(json.text ? json.text : "", strbuf_text(&back)));
    strbuf_fini(&json);
    strbuf_fini(&back);
    strbuf_fini(&again);
    mem_free(text);
    return 0;
}
