/* SPDX-License-Identifier: BSD-3-Clause */
/* Options (API-61). A sink is the (tid, context, code) that receives output or trace events. A task
 * has sinks of its own, which its daemon knows, and sinks for its children. */
#include "client/opts.h"

#include "client/opts.def"
#include "client/state.h"

enum option_rule {
    RULE_UNKNOWN,
    RULE_ANY,
    RULE_RANGE,
    RULE_CHILD,
    RULE_SELF,
    RULE_READ,
    RULE_NONE
};

enum { SINK_OUTPUT, SINK_TRACE };
enum { PART_TID, PART_CONTEXT, PART_CODE };

enum option {
#define OPTION_NUMBER(name, number, initial, rule, low, high) OPTION_##name = number,
    OPTION_TABLE(OPTION_NUMBER)
#undef OPTION_NUMBER
        OPTION_MAX
};

static const struct {
    enum option_rule rule;
    int initial;
    int low;
    int high;
} rules[OPTION_MAX] = {
#define OPTION_ROW(name, number, initial, rule, low, high)                                         \
    [number] = {RULE_##rule, initial, low, high},
    OPTION_TABLE(OPTION_ROW)
#undef OPTION_ROW
};
_Static_assert(OPTION_MAX <= ARRAY_LEN(((struct client *)0)->options), "room for every option");

/* Which sink, and which part of it, an option is about. */
struct sink_part {
    int sink;
    int part;
};

static struct sink_part sink_part_of(int option)
{
    return (struct sink_part){rules[option].low, rules[option].high};
}

static struct wire_sink *self_sink(struct client *client, int sink)
{
    return sink == SINK_OUTPUT ? &client->identity.output : &client->identity.trace;
}

static int sink_get(const struct wire_sink *sink, struct sink_part part)
{
    if (part.part == PART_TID)
        return sink->tid;
    return part.part == PART_CODE ? sink->tag : (int)sink->context;
}

static void sink_put(struct wire_sink *sink, struct sink_part part, int value)
{
    if (part.part == PART_TID)
        sink->tid = value;
    else if (part.part == PART_CODE)
        sink->tag = value;
    else
        sink->context = (uint32_t)value;
}

void opts_init(struct client *client)
{
    for (int i = 0; i < OPTION_MAX; i++)
        client->options[i] = rules[i].initial;
}

void opts_inherit(struct client *client)
{
    for (int sink = SINK_OUTPUT; sink <= SINK_TRACE; sink++)
        if (!client->child_sinks_set[sink])
            client->child_sinks[sink] = self_sink(client, sink)->tid < 0
                                            ? (struct wire_sink){0}
                                            : *self_sink(client, sink);
}

int opts_value(const struct client *client, int option)
{
    return client->options[option];
}

/* A child's sink may be none, this task, or this task's own sink with the same context and code. */
static int child_set(struct client *client, struct sink_part part, int value)
{
    struct wire_sink *child = &client->child_sinks[part.sink];
    const struct wire_sink *own = self_sink(client, part.sink);
    if (part.part == PART_TID) {
        const bool is_own_sink = own->tid != 0 && value == own->tid;
        if (value != 0 && value != client->identity.tid && !is_own_sink)
            return CLIENT_PvmBadParam;
        if (value != client->identity.tid && is_own_sink)
            *child = *own;
    } else if (child->tid != 0 && child->tid != client->identity.tid &&
               value != sink_get(own, part)) {
        return CLIENT_PvmBadParam;
    }
    sink_put(child, part, value);
    client->child_sinks_set[part.sink] = true;
    return 0;
}

/* Sets this task's sink and that of its children. A code without a sink has no effect. */
static bool self_set(struct client *client, struct sink_part part, int value)
{
    struct wire_sink *own = self_sink(client, part.sink);
    if (part.part != PART_TID && own->tid == 0)
        return false;
    sink_put(own, part, value);
    client->child_sinks[part.sink] = *own;
    return true;
}

int client_getopt(const struct client *client, int option, int *value)
{
    if (option <= 0 || option >= OPTION_MAX)
        return CLIENT_PvmBadParam;
    const struct sink_part part = sink_part_of(option);
    const struct wire_sink *own = part.sink == SINK_OUTPUT ? &client->identity.output
                                                           : &client->identity.trace;
    switch (rules[option].rule) {
    case RULE_UNKNOWN:
    case RULE_NONE:
        return CLIENT_PvmBadParam;
    case RULE_CHILD:
        *value = sink_get(&client->child_sinks[part.sink], part);
        return 0;
    case RULE_SELF:
    case RULE_READ:
        *value = sink_get(own, part);
        return 0;
    case RULE_ANY:
    case RULE_RANGE:
        break;
    }
    *value = client->options[option];
    return 0;
}

int client_setopt(struct client *client, int option, int value, bool *tell_daemon)
{
    if (tell_daemon)
        *tell_daemon = false;
    if (option <= 0 || option >= OPTION_MAX)
        return CLIENT_PvmBadParam;
    switch (rules[option].rule) {
    case RULE_UNKNOWN:
        return CLIENT_PvmBadParam;
    case RULE_NONE:
    case RULE_READ:
        return CLIENT_PvmNotImpl;
    case RULE_CHILD:
        return child_set(client, sink_part_of(option), value);
    case RULE_SELF:
        if (self_set(client, sink_part_of(option), value) && tell_daemon)
            *tell_daemon = true;
        return 0;
    case RULE_RANGE:
        if (value < rules[option].low || value > rules[option].high)
            return CLIENT_PvmBadParam;
        break;
    case RULE_ANY:
        break;
    }
    client->options[option] = value;
    return 0;
}

void client_child_sinks(const struct client *client, struct wire_sink sinks[2])
{
    sinks[SINK_OUTPUT] = client->child_sinks[SINK_OUTPUT];
    sinks[SINK_TRACE] = client->child_sinks[SINK_TRACE];
}

void client_redirect(struct client *client, const struct wire_sink sinks[2])
{
    struct wire_sink own[2];
    for (int sink = SINK_OUTPUT; sink <= SINK_TRACE; sink++) {
        if (sinks[sink].tid != -1) /* -1 leaves the sink as it is */
            *self_sink(client, sink) = client->child_sinks[sink] = sinks[sink];
        own[sink] = *self_sink(client, sink);
    }
    struct message request = {.type = TM_SETSINKS,
                              .tm_setsinks = {.sinks = {.count = 2, .items = own}}};
    client_forget(client, client_request(client, &request));
}
