/* SPDX-License-Identifier: BSD-3-Clause */
/* Inserts into the queue and searches it, with an index when it is long. */
#include "client/queue.h"

#include "client/queue_index.h"
#include "wire/reserved.h"

void queue_init(struct queue *queue)
{
    *queue = (struct queue){.horizon = UINT64_MAX};
    list_init(&queue->messages);
}

void queue_index_drop(struct queue *queue)
{
    queue_index_destroy(queue->index);
    queue->index = NULL;
}

/* ---- order by time ---- */

static struct msg *msg_of(struct list *node)
{
    return LIST_ENTRY(node, struct msg, link);
}

/* Moves all messages of |later| into |sorted|. Both lists are sorted. */
static void merge_lists(struct list *sorted, struct list *later)
{
    struct list *place = sorted->next;
    for (struct list *node; (node = list_first(later));) {
        while (place != sorted && msg_of(place)->time <= msg_of(node)->time)
            place = place->next;
        list_remove(node);
        list_insert_between(node, place->prev, place);
    }
}

/* A merge sort, which needs no memory. runs[i] is empty or has 2^i messages. */
void queue_sort_list(struct list *messages)
{
    struct list runs[40], run;
    list_init(&run);
    for (size_t i = 0; i < ARRAY_LEN(runs); i++)
        list_init(&runs[i]);
    for (struct list *node; (node = list_first(messages));) {
        size_t i = 0;
        list_move_back(&run, node);
        for (; !list_is_empty(&runs[i]); i++) {
            merge_lists(&runs[i], &run);
            list_splice_back(&run, &runs[i]);
        }
        list_splice_back(&runs[i], &run);
    }
    for (size_t i = 0; i < ARRAY_LEN(runs); i++) {
        merge_lists(&runs[i], messages);
        list_splice_back(messages, &runs[i]);
    }
}

static void add_to_index(struct queue *queue, struct msg *msg)
{
    if (queue->index && queue_index_add(queue->index, &queue->messages, msg, &queue->steps) < 0)
        queue_index_drop(queue);
}

/* Unlinks the end of the queue that is out of order, sorts it, and appends it again. The unseen
 * messages in it exchange their numbers. */
void queue_sort(struct queue *queue)
{
    if (!queue->is_unsorted)
        return;
    struct list end;
    uint64_t number = queue->arrivals;
    list_init(&end);
    while (!list_is_empty(&queue->messages)) {
        struct msg *last = msg_of(queue->messages.prev);
        if (last->arrival <= queue->sorted_arrivals && last->time <= queue->unsorted_time)
            break;
        if (last->arrival > queue->seen)
            number--;
        if (queue->index)
            queue_index_remove(queue->index, last);
        list_remove(&last->link);
        list_push_front(&end, &last->link);
        queue->steps++;
    }
    queue_sort_list(&end);
    for (struct list *node; (node = list_first(&end));) {
        list_move_back(&queue->messages, node);
        if (msg_of(node)->arrival > queue->seen)
            msg_of(node)->arrival = ++number;
        add_to_index(queue, msg_of(node));
    }
    queue->is_unsorted = false;
}

/* Notes that the messages later than |time| may be out of order. */
static void mark_unsorted(struct queue *queue, uint64_t time)
{
    if (!queue->is_unsorted) {
        queue->is_unsorted = true;
        queue->sorted_arrivals = queue->arrivals;
        queue->unsorted_time = time;
    }
    queue->unsorted_time = MIN_OF(queue->unsorted_time, time);
}

uint64_t queue_backdate_list(struct list *messages, bool is_sorted, int source, uint64_t last,
                             uint64_t time)
{
    struct list *node = messages->prev;
    while (node != messages &&
           (msg_of(node)->time > time || (!is_sorted && msg_of(node)->source != source)))
        node = node->prev;
    for (node = node->next; node != messages; node = node->next) {
        struct msg *msg = msg_of(node);
        if (msg->source != source)
            continue;
        if (msg->sequence > last)
            time = MAX_OF(time, MIN_OF(msg->time, msg->own_time));
        msg->time = time;
    }
    return time;
}

uint64_t queue_backdate(struct queue *queue, int source, uint64_t last, uint64_t time)
{
    const uint64_t latest =
        queue_backdate_list(&queue->messages, !queue->is_unsorted, source, last, time);
    mark_unsorted(queue, time - 1);
    return latest;
}

/* Returns the node after which |msg| belongs, or NULL if that is far from the end. */
static struct list *find_near_place(struct queue *queue, const struct msg *msg)
{
    struct list *place = queue->messages.prev;
    for (int steps = 0; msg->time && place != &queue->messages; steps++) {
        if (msg_of(place)->time <= msg->time || msg_of(place)->source == msg->source)
            break;
        if (steps == QUEUE_BACK_MAX)
            return NULL;
        queue->steps++;
        place = place->prev;
    }
    return place;
}

/* ---- inserting ---- */

/* Gives |msg| its number. Unseen messages behind it move up by one. */
static void give_number(struct queue *queue, struct msg *msg)
{
    msg->arrival = ++queue->arrivals;
    for (struct list *node = queue->messages.prev; node != &msg->link; node = node->prev) {
        struct msg *other = msg_of(node);
        if (other->arrival > queue->seen)
            msg->arrival = other->arrival++;
    }
}

static void link_after(struct queue *queue, struct msg *msg, struct list *place)
{
    list_insert_between(&msg->link, place, place->next);
    give_number(queue, msg);
    msg->is_queued = true;
    queue->count++;
    add_to_index(queue, msg);
}

void queue_push_behind(struct queue *queue, struct msg *msg)
{
    struct list *place = queue->is_unsorted ? NULL : find_near_place(queue, msg);
    if (!place) {
        mark_unsorted(queue, msg->time);
        place = queue->messages.prev;
    }
    link_after(queue, msg, place);
}

struct msg *queue_take_back(struct queue *queue)
{
    if (list_is_empty(&queue->messages))
        return NULL;
    queue_sort(queue);
    struct msg *last = msg_of(queue->messages.prev);
    if (queue_is_seen(queue, last))
        return NULL;
    queue->arrivals = last->arrival - 1;
    queue_take(queue, last);
    return last;
}

/* Returns the first message that overtook |msg|: a later one of its sender or a notice; or NULL. */
static struct list *first_overtaker(const struct queue *queue, const struct msg *msg)
{
    struct list *found = NULL;
    for (struct list *node = queue->messages.prev; node != &queue->messages; node = node->prev) {
        const struct msg *other = msg_of(node);
        if (other->source == msg->source && other->sequence <= msg->sequence)
            break;
        if (other->source == msg->source || other->source == (int)TID_DAEMON)
            found = node;
    }
    return found;
}

void queue_push_late(struct queue *queue, struct msg *msg)
{
    queue_sort(queue);
    struct list *next = first_overtaker(queue, msg);
    if (!next)
        queue_push(queue, msg);
    else
        link_after(queue, msg, next->prev);
}

void queue_take_indexed(struct queue *queue, struct msg *msg)
{
    queue_index_remove(queue->index, msg);
    queue_unlink(queue, msg);
    if (queue->count < QUEUE_INDEX_MIN)
        queue_index_drop(queue);
}

/* Builds the index on first use. Returns 0, or -1 without memory. */
static int find_in_index(struct queue *queue, int source, int tag, int context, struct msg **msg)
{
    if (!queue->index)
        queue->index = queue_index_create(&queue->messages);
    if (!queue->index)
        return -1;
    const struct queue_key key = {source, tag, context};
    if (queue_index_find(queue->index, &queue->messages, &key, msg, &queue->steps) == 0)
        return 0;
    queue_index_drop(queue);
    return -1;
}

struct msg *queue_find_behind(struct queue *queue, int source, int tag, int context)
{
    const size_t walk_max = queue->index ? 1 : QUEUE_WALK_MAX;
    size_t walked = 1;
    for (struct list *node = queue->messages.next->next; node != &queue->messages;
         node = node->next) {
        struct msg *found;
        if (walked++ == walk_max && find_in_index(queue, source, tag, context, &found) == 0)
            return found;
        queue->steps++;
        found = msg_of(node);
        if (queue_matches(found, source, tag, context))
            return found;
    }
    return NULL;
}
