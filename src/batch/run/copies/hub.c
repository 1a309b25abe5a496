/* SPDX-License-Identifier: BSD-3-Clause */
/* An answer has each word once. */
#include "run/copies/hub.h"

#include "run/util/tree.h"

void hub_answer(struct hub *hub, enum folder_answer code, const char *host, const char *text)
{
    struct strbuf word = {0};
    if (host)
        text_addf(&word, "%c%s" FOLDER_SEPARATOR "%s", (int)code, host, text);
    else
        text_addf(&word, "%c%s", (int)code, text);
    if (set_add(&hub->answered, path_key(word.text)))
        words_add(&hub->answer, word.text);
    strbuf_fini(&word);
}
