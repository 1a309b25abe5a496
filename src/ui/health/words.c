/* SPDX-License-Identifier: BSD-3-Clause */
/* Words times, waits and paths. */
#include "health/words.h"

#include "wire/packet.h"
#include "wire/reserved.h"
#include "wire/team.h"

const char *duration_text(double seconds, char text[DURATION_BYTES])
{
    const long whole = (long)seconds;
    if (seconds < 60)
        str_format(text, DURATION_BYTES, "%.1f s", seconds);
    else if (seconds < 3600)
        str_format(text, DURATION_BYTES, "%ld min %ld s", whole / 60, whole % 60);
    else if (seconds < 86400)
        str_format(text, DURATION_BYTES, "%ld h %ld min", whole / 3600, whole % 3600 / 60);
    else
        str_format(text, DURATION_BYTES, "%ld d %ld h", whole / 86400, whole % 86400 / 3600);
    return text;
}

/* The daemon cannot tell the calls of one line apart. */
#define WITHOUT_ROOT "pvm_allreduce, pvm_broadcast or a similar call"
#define WITH_ROOT "pvm_reduce, pvm_gather or pvm_scatter"

static void describe_collective(struct facts *facts, char *text, size_t size_bytes)
{
    const char *from = facts_text(facts, "from", "others");
    const char *group = facts_text(facts, "collective", facts_text(facts, "group", NULL));
    const double tag = facts_number(facts, "tag", -1);
    if (group)
        str_format(text, size_bytes, "waits in " WITHOUT_ROOT " for %s of group \"%s\"", from,
                   group);
    else if (tag >= 0)
        str_format(text, size_bytes, "waits in " WITH_ROOT " for %s, tag %.0f", from, tag);
    else
        str_format(text, size_bytes, "waits in a collective call for %s", from);
}

/* Writes "waits in MPI_Recv for rank 0, tag 7". */
static void describe_mpi(struct facts *facts, uint32_t word, char *text, size_t size_bytes)
{
    const struct packet_wait wait = packet_wait_decode(word);
    const char *call = packet_call_name(wait.call), *from = facts_text(facts, "from", "any rank");
    const double tag = facts_number(facts, "tag", -1);
    size_t used = str_format(text, size_bytes, "waits in %s for ",
                             call ? call : packet_call_name(0));
    if (wait.peer != PACKET_RANK_UNKNOWN)
        used += str_format(text + used, size_bytes - used, "rank %u", wait.peer);
    else
        used += str_format(text + used, size_bytes - used, "%s", from);
    if (tag >= 0)
        str_format(text + used, size_bytes - used, ", tag %.0f", tag);
}

static bool is_team_context(double context)
{
    return context >= TID_GROUP;
}

bool want_is_in_team(struct facts *facts)
{
    const char *group = facts_text(facts, "group", NULL);
    return is_team_context(facts_number(facts, "context", 0)) ||
           (group && str_equal(group, facts_text(facts, "team", "")));
}

bool want_is_of_mpi(struct facts *facts)
{
    return facts_number(facts, "context", 0) >= PACKET_WAIT_FLAG;
}

bool want_is_at_port(struct facts *facts)
{
    const double context = facts_number(facts, "context", 0);
    if (!want_is_of_mpi(facts) || facts_text(facts, "from", NULL))
        return false;
    const char *call = packet_call_name(packet_wait_decode((uint32_t)context).call);
    return call && str_equal(call, "MPI_Comm_accept");
}

void want_describe(struct facts *facts, char *text, size_t size_bytes)
{
    const char *call = facts_text(facts, "call", NULL);
    const char *owes = facts_text(facts, "owes", NULL);
    const char *from = facts_text(facts, "from", NULL);
    const char *receiver = facts_text(facts, "receiver", NULL);
    const char *mailbox = facts_text(facts, "mailbox", NULL);
    const char *group = facts_text(facts, "group", NULL);
    const double tag = facts_number(facts, "tag", -1);
    /* only a wait for a message has one */
    const double context = facts_number(facts, "context", -1);
    /* In the library's context of a team, higher tags belong to Python's collective calls. */
    const bool is_of_library = is_team_context(context) && (uint32_t)context % 2 == 1;
    if (context >= PACKET_WAIT_FLAG) {
        describe_mpi(facts, (uint32_t)context, text, size_bytes);
    } else if (mailbox) {
        str_format(text, size_bytes, "waits for something in mailbox \"%s\"", mailbox);
    } else if (context == TID_CONTEXT_GROUPS || (call && str_equal(call, "allreduce"))) {
        describe_collective(facts, text, size_bytes);
    } else if (receiver) {
        str_format(text, size_bytes, "waits in pvm_barrier for its messages to reach %s", receiver);
    } else if (group) {
        str_format(text, size_bytes, "waits in pvm_%s for others of group \"%s\"", call, group);
    } else if (facts_number(facts, "flushes", 0) > 0) {
        str_copy(text, size_bytes, "waits in pvm_commit for the reader of its output");
    } else if (is_of_library && tag > 2 * TEAM_SIZE_MAX) {
        str_format(text, size_bytes, "waits in a collective call for %s", from ? from : "others");
    } else if (is_of_library || (call && str_equal(call, "team"))) {
        str_format(text, size_bytes, "waits in pvm_commit or pvm_recover for %s",
                   from ? from : "the other members");
    } else if (call) {
        str_format(text, size_bytes, "waits for the answer to %s%s%s", call,
                   owes ? ", owed by " : "", owes ? owes : "");
    } else if (context < 0) {
        str_copy(text, size_bytes, "waits inside a call of PVM");
    } else {
        size_t used = str_format(text, size_bytes, "waits for a message from %s, ",
                                 from ? from : "anybody");
        used += tag < 0 ? str_format(text + used, size_bytes - used, "any tag")
                        : str_format(text + used, size_bytes - used, "tag %.0f", tag);
        if (context > 0 && !is_team_context(context))
            str_format(text + used, size_bytes - used, ", context %.0f", context);
    }
}

const char *state_words(const char *state)
{
    static const char *const states[][2] = {
        {"runs", "runs code of its own"},
        {"sends", "sends more than is received: its messages wait for their receivers"},
        {"starts", "is being started"},
        {"starting", "is being started"},
        {"in PVM", "exchanges messages"},
        {"stopped", "is stopped by a signal"},
        {"not enrolled", "has not called PVM yet"},
        {"left", "has left the virtual machine by pvm_exit"},
        {"ends", "has ended, and its last messages are being read"},
    };
    for (size_t i = 0; i < ARRAY_LEN(states); i++)
        if (str_equal(states[i][0], state))
            return states[i][1];
    return state;
}

void state_describe(struct facts *facts, char *text, size_t size_bytes)
{
    const char *state = facts_text(facts, "state", "?");
    const double context = facts_number(facts, "context", 0);
    const uint32_t rank = packet_wait_decode((uint32_t)context).rank;
    size_t used = 0;
    if (context >= PACKET_WAIT_FLAG && rank != PACKET_RANK_UNKNOWN)
        used = str_format(text, size_bytes, "is rank %u and ", rank);
    if (str_equal(state, "waits"))
        want_describe(facts, text + used, size_bytes - used);
    else
        str_copy(text, size_bytes, state_words(state));
}

void team_describe(struct facts *team, struct strbuf *text)
{
    const char *state = facts_text(team, "state", ""), *reason = facts_text(team, "reason", "");
    const char *waits_for = facts_text(team, "waits_for", "");
    const double recoveries = facts_number(team, "recoveries", 0);
    const bool is_whole = str_equal(state, "whole"), is_closed = str_equal(state, "closed");
    strbuf_addf(text, "\"%s\" of %.0f %s%s at commit %.0f", facts_text(team, "team", ""),
                facts_number(team, "size", 0), str_equal(state, "failed") ? "has " : "is ", state,
                facts_number(team, "version", 0));
    if (recoveries > 0 && (is_whole || is_closed))
        strbuf_addf(text, ", after %.0f recover%s", recoveries, recoveries > 1 ? "ies" : "y");
    if (*waits_for)
        strbuf_addf(text, ", and waits for %s", waits_for);
    if (*reason && !is_whole && !is_closed)
        strbuf_addf(text, ". Cause: %s", reason);
}

const char *failure_words(struct facts *ended)
{
    const char *how = facts_text(ended, "how", "");
    return str_equal(how, "exit 0") || facts_number(ended, "killed", 0) > 0 ? NULL : how;
}

void path_describe(struct facts *path, char text[PATH_TEXT_BYTES])
{
    char ago[DURATION_BYTES];
    const char *relay = facts_text(path, "relay", NULL), *why = facts_text(path, "why", "");
    const double lost_s = facts_number(path, "lost", -1);
    const size_t used = str_format(text, PATH_TEXT_BYTES, "%s%s", relay ? "through " : "",
                                   relay ? relay : facts_text(path, "path", "?"));
    if (lost_s >= 0)
        str_format(text + used, PATH_TEXT_BYTES - used, ", lost %s ago%s%s",
                   duration_text(lost_s, ago), *why ? ": " : "", why);
}
