/* SPDX-License-Identifier: BSD-3-Clause */
/* An answer has each word once. */
#include "run/copies/hub.h"

#include "run/software/offer.h"
#include "run/software/shipping.h"
#include "run/util/tree.h"

#include <pvm3.h>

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

void hub_fail(struct hub *hub, const char *format, ...)
{
    char text[3 * PATH_BYTES];
    va_list args;
    va_start(args, format);
    str_format_args(text, sizeof(text), format, args);
    va_end(args);
    hub_answer(hub, FOLDER_FAILURE, NULL, text);
}

/* Her Python is not started for a launch that has no other host. */
void hub_offer_software(struct hub *hub)
{
    int host_count = 0;
    struct strbuf error = {0};
    if (!hub->software_choice)
        return;
    pvm_config(&host_count, nullptr, nullptr);
    const struct software_plan plan = {.choice = hub->software_choice,
                                       .runs = &hub->runs,
                                       .per_host = &hub->per_host,
                                       .has_ranks = hub->judge_plan.work == WORK_RANKS,
                                       .ships = hub->ships,
                                       .compares_packages = host_count > 1 &&
                                                            !hub->judge_plan.keeps_own_packages};
    offer_make(&plan, &hub->software);
    if (hub->ships)
        shipping_offer(&hub->software, &error);
    if (error.length > 0)
        hub_answer(hub, FOLDER_FAILURE, nullptr, error.text);
    strbuf_fini(&error);
    offer_set_origin(&hub->software, hub->tid);
    hub->address.software = strbuf_text(&hub->software);
}
