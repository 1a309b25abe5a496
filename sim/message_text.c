/* SPDX-License-Identifier: BSD-3-Clause */
/* Expands wire/msgs.def into printers. */
#include "sim/message_text.h"

#include <inttypes.h>

#define DESCRIBE_U8(v) strbuf_addf(text, "%u", (unsigned)(v))
#define DESCRIBE_U16(v) strbuf_addf(text, "%u", (unsigned)(v))
#define DESCRIBE_U32(v) strbuf_addf(text, "%" PRIx32, (v))
#define DESCRIBE_I32(v) strbuf_addf(text, "%" PRId32, (v))
#define DESCRIBE_U64(v) strbuf_addf(text, "%" PRIu64, (v))
#define DESCRIBE_KEY(v) strbuf_addf(text, "(key)")
#define DESCRIBE_TEXT(v) strbuf_addf(text, "\"%s\"", (v) ? (v) : "")
#define DESCRIBE_BYTES(v) strbuf_addf(text, "%zu bytes", (v).length)
#define DESCRIBE_COUNT(v) strbuf_addf(text, "[%zu]", (v).count)
#define DESCRIBE_U32S DESCRIBE_COUNT
#define DESCRIBE_I32S DESCRIBE_COUNT
#define DESCRIBE_TEXTS DESCRIBE_COUNT
#define DESCRIBE_LIST_address DESCRIBE_COUNT
#define DESCRIBE_LIST_host DESCRIBE_COUNT
#define DESCRIBE_LIST_task DESCRIBE_COUNT
#define DESCRIBE_LIST_added DESCRIBE_COUNT
#define DESCRIBE_LIST_entry DESCRIBE_COUNT
#define DESCRIBE_LIST_voter DESCRIBE_COUNT
#define DESCRIBE_LIST_lost DESCRIBE_COUNT
#define DESCRIBE_LIST_sink DESCRIBE_COUNT
#define DESCRIBE_LIST_attachment DESCRIBE_COUNT
#define DESCRIBE_LIST_piggyback DESCRIBE_COUNT
#define DESCRIBE_LIST_mbox_place DESCRIBE_COUNT
#define DESCRIBE_LIST_mbox_entry DESCRIBE_COUNT
#define DESCRIBE_LIST_answer DESCRIBE_COUNT
#define DESCRIBE_LIST_applied DESCRIBE_COUNT
#define DESCRIBE_LIST_mbox_body DESCRIBE_COUNT
#define DESCRIBE_LIST_mbox_box DESCRIBE_COUNT
#define DESCRIBE_LIST_mbox_waiter DESCRIBE_COUNT
#define DESCRIBE_LIST_mbox_class DESCRIBE_COUNT
#define DESCRIBE_LIST_mbox_taken DESCRIBE_COUNT
#define DESCRIBE_LIST_group_info DESCRIBE_COUNT
#define DESCRIBE_LIST_group_call DESCRIBE_COUNT
#define DESCRIBE_LIST_group_seat DESCRIBE_COUNT
#define DESCRIBE_LIST_group DESCRIBE_COUNT
#define DESCRIBE_LIST_view DESCRIBE_COUNT
#define DESCRIBE_LIST_team_seat DESCRIBE_COUNT
#define DESCRIBE_LIST_team DESCRIBE_COUNT
#define DESCRIBE_LIST_team_call DESCRIBE_COUNT
#define DESCRIBE_LIST_vacancy DESCRIBE_COUNT
#define DESCRIBE_LIST_caller DESCRIBE_COUNT
#define DESCRIBE_LIST_gift DESCRIBE_COUNT
#define DESCRIBE_LIST_roll_seat DESCRIBE_COUNT
#define DESCRIBE_LIST_tracer DESCRIBE_COUNT
#define DESCRIBE_LIST_want DESCRIBE_COUNT
#define DESCRIBE_LIST_tally DESCRIBE_COUNT
#define DESCRIBE_LIST_unread DESCRIBE_COUNT

#define DESCRIBE_FIELD(kind, name)                                                                 \
    strbuf_addf(text, " %s=", #name);                                                              \
    DESCRIBE_##kind(value->name);
#define DESCRIBE_MESSAGE(TYPE, message, number)                                                    \
    static void describe_##message(const struct wire_##message *value, struct strbuf *text)        \
    {                                                                                              \
        MSG_##message(DESCRIBE_FIELD)                                                              \
    }
MSG_TABLE(DESCRIBE_MESSAGE)

void message_describe(const struct message *message, struct strbuf *text)
{
    strbuf_addf(text, "%s", message_name(message->type));
    switch (message->type) {
#define DESCRIBE_CASE(TYPE, member, number)                                                        \
    case TYPE:                                                                                     \
        describe_##member(&message->member, text);                                                 \
        break;
        MSG_TABLE(DESCRIBE_CASE)
    case MESSAGE_NONE:
        break;
    }
}
