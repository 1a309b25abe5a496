/* SPDX-License-Identifier: BSD-3-Clause */
/* Keeps the last output of members, and writes it to the log. */
#include "core/messages/rescue.h"

#include "base/mem.h"

#include <string.h>

#define ENDED_NS (600 * NS_PER_S) /* a killed owner never sends OWNER_TAG_DONE */

enum { KEPT_BYTES = 64 * 1024, LINE_BYTES = 960, HOW_BYTES = 32 };

/* In node->rescues, by ticket. */
struct rescue {
    uint32_t tid, owner, seat;
    bool is_logged;      /* the owner is lost; |kept| is then an unfinished line */
    bool is_cut;         /* |kept| lacks the beginning */
    char how[HOW_BYTES]; /* "" until it has ended */
    uint64_t ended_ns;
    struct strbuf kept;
    char team[];
};

static void free_rescue(struct node *node, uint64_t ticket)
{
    struct rescue *rescue = map_remove(&node->rescues, ticket);
    strbuf_fini(&rescue->kept);
    mem_free(rescue);
}

/* Frees the records of ended members whose output is in the log, has been confirmed by |owner|, or
 * has been kept for ENDED_NS. */
static void forget_ended(struct node *node, uint32_t owner)
{
    for (size_t i = node->rescues.count; i-- > 0;) {
        const struct rescue *rescue = node->rescues.entries[i].value;
        if (*rescue->how && (rescue->is_logged || rescue->owner == owner ||
                             node->now_ns - rescue->ended_ns > ENDED_NS))
            free_rescue(node, node->rescues.entries[i].key);
    }
}

void rescues_fini(struct node *node)
{
    while (node->rescues.count > 0)
        free_rescue(node, node->rescues.entries[0].key);
    map_fini(&node->rescues);
}

static void drop_first(struct strbuf *kept, size_t length)
{
    if (length == 0)
        return;
    kept->length -= length;
    memmove(kept->text, kept->text + length, kept->length + 1);
}

/* ---- the log ---- */

static void log_lines(struct node *node, struct rescue *rescue)
{
    size_t done = 0;
    while (done < rescue->kept.length) {
        const size_t most = MIN_OF(rescue->kept.length - done, (size_t)LINE_BYTES);
        const char *line = rescue->kept.text + done, *end = memchr(line, '\n', most);
        if (!end && most < LINE_BYTES && !*rescue->how)
            break;
        const size_t length = end ? (size_t)(end - line) : most;
        node_log(node, LOG_LEVEL_INFO, "[t%x] %.*s", rescue->tid, (int)length, line);
        done += end ? length + 1 : length;
    }
    drop_first(&rescue->kept, done);
    if (*rescue->how)
        node_log(node, LOG_LEVEL_INFO, "task t%x, member %u of team \"%s\": ended, %s", rescue->tid,
                 rescue->seat, rescue->team, rescue->how);
}

static void begin_logging(struct node *node, struct rescue *rescue)
{
    rescue->is_logged = true;
    node_log(node, LOG_LEVEL_INFO,
             "task t%x, member %u of team \"%s\": its pvm is lost, so its output follows here%s",
             rescue->tid, rescue->seat, rescue->team,
             rescue->is_cut ? ", without the beginning" : "");
    log_lines(node, rescue);
}

bool rescue_host_gone(struct node *node, uint32_t number)
{
    bool is_any = false;
    MAP_EACH(struct rescue, rescue, &node->rescues) {
        if (!rescue->is_logged && tid_host_number(rescue->owner) == number) {
            begin_logging(node, rescue);
            is_any = true;
        }
    }
    forget_ended(node, 0);
    return is_any;
}

/* ---- a member's life ---- */

bool rescue_begin(struct node *node, const struct rescue_member *member)
{
    const size_t name_bytes = strlen(member->team) + 1;
    if (node_is_own_tid(node, member->owner) || map_get(&node->rescues, member->ticket))
        return false;
    forget_ended(node, 0);
    struct rescue *rescue = map_make(&node->rescues, member->ticket, sizeof(*rescue) + name_bytes);
    if (!rescue) {
        node_fatal(node, "no memory for output of a task");
        return false;
    }
    rescue->tid = member->tid;
    rescue->owner = member->owner;
    rescue->seat = member->seat;
    rescue->is_cut = member->tail->length >= ENDED_OUTPUT_BYTES;
    memcpy(rescue->team, member->team, name_bytes);
    rescue_output(node, member->ticket, (const uint8_t *)member->tail->text, member->tail->length);
    if (!host_by_tid(&node->hosts, member->owner))
        begin_logging(node, rescue);
    return rescue->is_logged;
}

void rescue_output(struct node *node, uint64_t ticket, const uint8_t *bytes, size_t length)
{
    struct rescue *rescue = map_get(&node->rescues, ticket);
    if (!rescue || length == 0)
        return;
    strbuf_add(&rescue->kept, (const char *)bytes, length);
    if (rescue->kept.failed) {
        node_fatal(node, "no memory for output of a task");
    } else if (rescue->is_logged) {
        log_lines(node, rescue);
    } else if (rescue->kept.length >= (size_t)2 * KEPT_BYTES) {
        drop_first(&rescue->kept, rescue->kept.length - KEPT_BYTES);
        rescue->is_cut = true;
    }
}

void rescue_exited(struct node *node, uint64_t ticket, const char *how)
{
    struct rescue *rescue = map_get(&node->rescues, ticket);
    if (!rescue)
        return;
    str_copy(rescue->how, sizeof(rescue->how), how);
    rescue->ended_ns = node->now_ns;
    if (rescue->is_logged) {
        log_lines(node, rescue);
        free_rescue(node, ticket);
    }
}

void rescue_done(struct node *node, struct service_msg *service_msg)
{
    forget_ended(node, service_msg->source);
}
