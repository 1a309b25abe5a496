/* SPDX-License-Identifier: BSD-3-Clause */
/* The mailbox tables: storing, reading and deleting entries. */
#include "core/tables/mbox.h"

#include "base/check.h"
#include "base/each.h"
#include "base/mem.h"
#include "wire/status.h"
#include "wire/tid.h"

#include <string.h>

void mboxes_init(struct mboxes *mboxes)
{
    *mboxes = (struct mboxes){0};
    list_init(&mboxes->classes);
    list_init(&mboxes->bodies);
    list_init(&mboxes->waiters);
    list_init(&mboxes->taken);
}

/* ---- bodies ---- */

struct mbox_body *mbox_body_create(struct mboxes *mboxes, uint64_t number, size_t length)
{
    struct mbox_body *body = mem_calloc(1, sizeof(*body));
    if (!body)
        return NULL;
    body->number = number;
    body->references = 1;
    body->length = length;
    list_init(&body->owned);
    list_push_back(&mboxes->bodies, &body->link);
    mboxes->body_bytes += length;
    return body;
}

void mbox_body_drop(struct mboxes *mboxes, struct mbox_body *body)
{
    if (!body || --body->references > 0)
        return;
    mboxes->body_bytes -= body->length;
    list_remove(&body->link);
    list_remove(&body->owned);
    slices_fini(&body->pieces);
    mem_free(body);
}

/* This list makes cleanup after a task independent of the other tasks' entries. */
static int body_own(struct mboxes *mboxes, struct mbox_body *body, uint32_t tid,
                    struct mbox_class *class, int32_t index)
{
    body->class = class;
    body->index = index;
    if (!tid)
        return 0;
    struct list *owned = map_make(&mboxes->owners, tid, sizeof(*owned));
    if (!owned)
        return -1;
    if (!owned->next)
        list_init(owned);
    list_push_back(owned, &body->owned);
    return 0;
}

int mbox_upload_begin(struct mboxes *mboxes, struct mbox_body *body, uint32_t tid, uint32_t upload)
{
    if (map_get2(&mboxes->uploads, tid, upload) || body_own(mboxes, body, tid, NULL, 0) < 0 ||
        map_put2(&mboxes->uploads, tid, upload, body) < 0)
        return -1;
    body->uploader = tid;
    body->upload = upload;
    body->references++;
    return 0;
}

/* The reference of the upload becomes the caller's. NULL is fine. */
static struct mbox_body *upload_end(struct mboxes *mboxes, struct mbox_body *body)
{
    if (!body)
        return NULL;
    map_remove2(&mboxes->uploads, body->uploader, body->upload);
    list_remove(&body->owned);
    body->uploader = body->upload = 0;
    return body;
}

/* ---- classes and entries ---- */

static uint64_t item_bytes(const char *name)
{
    return MBOX_ITEM_BYTES + strlen(name);
}

struct mbox_class *mboxes_class(const struct mboxes *mboxes, const char *name)
{
    struct name_link *link = name_map_get(&mboxes->by_name, name);
    return link ? CONTAINER_OF(link, struct mbox_class, by_name) : NULL;
}

struct mbox_class *mbox_class_create(struct mboxes *mboxes, const char *name)
{
    struct mbox_class *class = mem_calloc(1, sizeof(*class));
    if (!class)
        return NULL;
    class->name = mem_strdup(name);
    if (!class->name || name_map_add(&mboxes->by_name, &class->by_name, class->name) < 0) {
        mem_free(class->name);
        mem_free(class);
        return NULL;
    }
    list_push_back(&mboxes->classes, &class->link);
    mboxes->table_bytes += item_bytes(name);
    return class;
}

static void class_destroy_if_empty(struct mboxes *mboxes, struct mbox_class *class)
{
    if (class->count)
        return;
    mboxes->table_bytes -= item_bytes(class->name);
    name_map_remove(&mboxes->by_name, &class->by_name);
    list_remove(&class->link);
    mem_free(class->entries);
    mem_free(class->name);
    mem_free(class);
}

/* Where the first entry with |index| or more is. */
static size_t place_of(const struct mbox_class *class, int32_t index)
{
    size_t low = 0;
    size_t high = class->count;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (class->entries[middle].index < index)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

static struct mbox_entry *entry_find(const struct mbox_class *class, int32_t index, bool or_more)
{
    size_t at = class ? place_of(class, index) : 0;
    if (!class || at == class->count || (!or_more && class->entries[at].index != index))
        return NULL;
    return &class->entries[at];
}

int mbox_entry_insert(struct mboxes *mboxes, struct mbox_class *class,
                      const struct mbox_entry *entry)
{
    if (MEM_GROW(&class->entries, &class->capacity, class->count + 1) < 0 ||
        body_own(mboxes, entry->body, entry->owner, class, entry->index) < 0)
        return -1;
    size_t at = place_of(class, entry->index);
    memmove(class->entries + at + 1, class->entries + at,
            (class->count - at) * sizeof(*class->entries));
    class->entries[at] = *entry;
    class->count++;
    mboxes->changes++;
    mboxes->entry_count++;
    mboxes->table_bytes += MBOX_ITEM_BYTES;
    return 0;
}

/* The caller closes the gap in the class. */
static void entry_release(struct mboxes *mboxes, const struct mbox_entry *entry)
{
    list_remove(&entry->body->owned);
    mbox_body_drop(mboxes, entry->body);
    mboxes->changes++;
    mboxes->entry_count--;
    mboxes->table_bytes -= MBOX_ITEM_BYTES;
}

/* The class may still be without entries afterwards. */
static void entry_remove(struct mboxes *mboxes, struct mbox_class *class, struct mbox_entry *entry)
{
    size_t at = (size_t)(entry - class->entries);
    entry_release(mboxes, entry);
    class->count--;
    memmove(class->entries + at, class->entries + at + 1,
            (class->count - at) * sizeof(*class->entries));
}

/* True if |tid| may replace or delete |entry|. Losing its owner does not unlock it (QRK-10). */
static bool may_change(const struct mbox_entry *entry, uint32_t tid)
{
    return entry->owner == tid || (entry->flags & MBOX_OVERWRITABLE);
}

/* The index of |entry| if |tid| may read it with |flags|, else the error. */
static int32_t read_status(const struct mbox_entry *entry, uint32_t tid, uint32_t flags)
{
    if ((flags & MBOX_READ_AND_DELETE) && !may_change(entry, tid))
        return STATUS_DENIED;
    return entry->index;
}

/* ---- waiters and taken records ---- */

static void mbox_waiter_destroy(struct mboxes *mboxes, struct mbox_waiter *waiter)
{
    mboxes->table_bytes -= item_bytes(waiter->name);
    list_remove(&waiter->link);
    mem_free(waiter->name);
    mem_free(waiter);
}

struct mbox_waiter *mbox_waiter_create(struct mboxes *mboxes, const struct mbox_asker *asker,
                                       const char *name, int32_t index, uint32_t flags)
{
    struct mbox_waiter *waiter = mem_calloc(1, sizeof(*waiter));
    if (!waiter)
        return NULL;
    *waiter = (struct mbox_waiter){
        .asker = *asker, .name = mem_strdup(name), .index = index, .flags = flags};
    if (!waiter->name) {
        mem_free(waiter);
        return NULL;
    }
    list_push_back(&mboxes->waiters, &waiter->link);
    mboxes->table_bytes += item_bytes(name);
    return waiter;
}

struct mbox_taken *mbox_taken_create(struct mboxes *mboxes, uint64_t epoch, uint64_t number,
                                     int32_t status, struct mbox_body *body)
{
    struct mbox_taken *taken = mem_calloc(1, sizeof(*taken));
    if (!taken)
        return NULL;
    taken->epoch = epoch;
    taken->number = number;
    taken->status = status;
    taken->body = body;
    if (body)
        body->references++;
    list_push_back(&mboxes->taken, &taken->link);
    mboxes->table_bytes += MBOX_ITEM_BYTES;
    return taken;
}

static void taken_destroy(struct mboxes *mboxes, struct mbox_taken *taken)
{
    mbox_body_drop(mboxes, taken->body);
    mboxes->table_bytes -= MBOX_ITEM_BYTES;
    list_remove(&taken->link);
    mem_free(taken);
}

void mboxes_fini(struct mboxes *mboxes)
{
    LIST_EACH_ENTRY(struct mbox_waiter, waiter, &mboxes->waiters, link)
        mbox_waiter_destroy(mboxes, waiter);
    LIST_EACH_ENTRY(struct mbox_taken, taken, &mboxes->taken, link)
        taken_destroy(mboxes, taken);
    LIST_EACH_ENTRY(struct mbox_class, class, &mboxes->classes, link) {
        while (class->count)
            entry_remove(mboxes, class, &class->entries[class->count - 1]);
        class_destroy_if_empty(mboxes, class);
    }
    while (mboxes->uploads.count)
        mbox_body_drop(mboxes, upload_end(mboxes, mboxes->uploads.entries[0].value));
    map_fini(&mboxes->uploads);
    map_fini(&mboxes->by_name);
    map_free_values(&mboxes->owners);
    CHECK(list_is_empty(&mboxes->bodies) && mboxes->table_bytes == 0 && mboxes->entry_count == 0);
    const uint64_t changes = mboxes->changes;
    mboxes_init(mboxes);
    mboxes->changes = changes + 1;
}

const struct mbox_taken *mboxes_taken(const struct mboxes *mboxes, uint64_t epoch, uint64_t number)
{
    LIST_EACH_ENTRY(struct mbox_taken, taken, &mboxes->taken, link) {
        if (taken->epoch == epoch && taken->number == number)
            return taken;
    }
    return NULL;
}

bool mboxes_waits(const struct mboxes *mboxes, uint64_t epoch, uint64_t number)
{
    LIST_EACH_ENTRY(struct mbox_waiter, waiter, &mboxes->waiters, link) {
        const struct mbox_asker *asker = &waiter->asker;
        if (asker->epoch == epoch && asker->number == number)
            return true;
    }
    return false;
}

void mboxes_confirm(struct mboxes *mboxes, uint64_t epoch, uint64_t number)
{
    LIST_EACH_ENTRY(struct mbox_taken, taken, &mboxes->taken, link) {
        if (taken->epoch == epoch && taken->number == number)
            taken_destroy(mboxes, taken);
    }
}

/* ---- putting ---- */

/* The first free index from |index| on; -1: there is none. */
static int32_t free_index(const struct mbox_class *class, int32_t index)
{
    if (!class)
        return index;
    const size_t first = place_of(class, index);
    size_t low = 0; /* so many entries from |first| on follow each other without a gap */
    size_t high = class->count - first;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if ((size_t)(class->entries[first + middle].index - index) == middle)
            low = middle + 1;
        else
            high = middle;
    }
    return low > (size_t)(INT32_MAX - index) ? -1 : index + (int32_t)low;
}

/* Where a put goes: an index, or an error. */
static int32_t put_place(const struct mbox_class *class, uint32_t tid, int32_t index,
                         uint32_t flags)
{
    int32_t direct = (int32_t)(flags >> MBOX_DIRECT_SHIFT & 0x1fffff);
    if (index >= 0)
        return entry_find(class, index, false) ? STATUS_DENIED : index;
    if (flags & MBOX_MULTI_INSTANCE) {
        int32_t lowest = free_index(class, direct);
        return lowest < 0 ? STATUS_OUT_OF_RES : lowest;
    }
    const struct mbox_entry *entry = entry_find(class, direct, false);
    return entry && !may_change(entry, tid) ? STATUS_DENIED : direct;
}

static uint64_t whole_length(const struct wire_cmd_mbox_put *put)
{
    return (uint64_t)put->offset + put->message.length + put->left;
}

static bool within_limits(uint64_t table_bytes, uint64_t body_bytes)
{
    return table_bytes <= MBOX_TABLES_BYTES_MAX && body_bytes <= MBOX_BODIES_BYTES_MAX;
}

/* A replaced body does not count if this command frees it. */
static bool has_room(const struct mboxes *mboxes, const struct mbox_class *class,
                     const struct mbox_entry *replaced, const struct wire_cmd_mbox_put *put)
{
    const uint64_t table_bytes = mboxes->table_bytes + (class ? 0 : item_bytes(put->name)) +
                                 (replaced ? 0 : MBOX_ITEM_BYTES);
    uint64_t body_bytes = mboxes->body_bytes + (put->offset ? 0 : whole_length(put));
    if (replaced && replaced->body->references == 1 && !put->left)
        body_bytes -= replaced->body->length;
    return whole_length(put) <= WIRE_MBOX_BYTES_MAX &&
           within_limits(table_bytes, body_bytes);
}

/* The index that |put| would get now, or an error. |begun| has the pieces before it, or is NULL. */
static int32_t put_status(const struct mboxes *mboxes, const struct wire_cmd_mbox_put *put,
                          const struct mbox_body *begun)
{
    const bool is_next = begun ? put->offset == begun->pieces.bytes &&
                                     whole_length(put) == begun->length
                               : put->offset == 0;
    if (!*put->name || strlen(put->name) > WIRE_MBOX_NAME_BYTES_MAX || put->index < -1 ||
        !is_next || (put->left && (!put->message.length || !put->tid)))
        return STATUS_BAD_PARAM;
    const struct mbox_class *class = mboxes_class(mboxes, put->name);
    const int32_t place = put_place(class, put->tid, put->index, put->flags);
    if (place >= 0 && !has_room(mboxes, class, entry_find(class, place, false), put))
        return STATUS_NO_MEM;
    return place;
}

/* Gives |entry| to a waiter. The taken record costs no more than the waiter did, so it fits. */
static int serve(struct mboxes *mboxes, struct mbox_waiter *waiter, struct mbox_class *class,
                 struct mbox_entry *entry)
{
    const struct mbox_asker *asker = &waiter->asker;
    bool deletes = waiter->flags & MBOX_READ_AND_DELETE;
    int32_t status = read_status(entry, asker->tid, waiter->flags);
    if (!mbox_taken_create(mboxes, asker->epoch, asker->number, status,
                           status < 0 ? NULL : entry->body))
        return -1;
    mbox_waiter_destroy(mboxes, waiter);
    if (deletes && status >= 0)
        entry_remove(mboxes, class, entry);
    return 0;
}

static int serve_waiters(struct mboxes *mboxes, struct mbox_class *class, int32_t index)
{
    LIST_EACH_ENTRY(struct mbox_waiter, waiter, &mboxes->waiters, link) {
        struct mbox_entry *entry = entry_find(class, index, false);
        bool fits = waiter->flags & MBOX_FIRST_AVAIL ? waiter->index <= index
                                                     : waiter->index == index;
        if (!entry)
            break;
        if (fits && str_equal(waiter->name, class->name) && serve(mboxes, waiter, class, entry) < 0)
            return -1;
    }
    class_destroy_if_empty(mboxes, class);
    return 0;
}

/* Takes over the reference to the body; NULL without memory. */
static struct mbox_class *store(struct mboxes *mboxes, const char *name,
                                const struct mbox_entry *entry)
{
    struct mbox_class *class = mboxes_class(mboxes, name);
    if (!class)
        class = mbox_class_create(mboxes, name);
    struct mbox_entry *replaced = entry_find(class, entry->index, false);
    if (replaced) {
        list_remove(&replaced->body->owned);
        mbox_body_drop(mboxes, replaced->body);
        *replaced = *entry;
        mboxes->changes++;
        return body_own(mboxes, entry->body, entry->owner, class, entry->index) < 0 ? NULL : class;
    }
    if (class && mbox_entry_insert(mboxes, class, entry) == 0)
        return class;
    mbox_body_drop(mboxes, entry->body);
    return NULL;
}

int mboxes_put(struct mboxes *mboxes, const struct wire_cmd_mbox_put *put, int32_t *status)
{
    struct mbox_body *body = upload_end(mboxes, map_get2(&mboxes->uploads, put->tid, put->upload));
    *status = put_status(mboxes, put, body);
    if (*status < 0) {
        mbox_body_drop(mboxes, body);
        return 0;
    }
    if (!body)
        body = mbox_body_create(mboxes, ++mboxes->last_body, (size_t)whole_length(put));
    if (!body || slices_add_copy(&body->pieces, put->message.data, put->message.length) < 0) {
        mbox_body_drop(mboxes, body);
        return -1;
    }
    if (put->left) {
        const int failed = mbox_upload_begin(mboxes, body, put->tid, put->upload);
        mbox_body_drop(mboxes, body);
        *status = 0;
        return failed;
    }
    const struct mbox_entry entry = {*status, put->tid, put->flags, body};
    struct mbox_class *stored = store(mboxes, put->name, &entry);
    return stored ? serve_waiters(mboxes, stored, entry.index) : -1;
}

/* ---- reading and deleting ---- */

static enum mbox_read wait_for(struct mboxes *mboxes, const struct mbox_asker *asker,
                               const char *name, int32_t index, uint32_t flags, int32_t *status)
{
    if (!within_limits(mboxes->table_bytes + item_bytes(name), mboxes->body_bytes)) {
        *status = STATUS_NO_MEM;
        return MBOX_FAILED;
    }
    return mbox_waiter_create(mboxes, asker, name, index, flags) ? MBOX_WAITS : MBOX_NO_MEMORY;
}

/* The body stays counted until the read is confirmed. */
static enum mbox_read take(struct mboxes *mboxes, const struct mbox_asker *asker,
                           struct mbox_class *class, struct mbox_entry *entry)
{
    if (!mbox_taken_create(mboxes, asker->epoch, asker->number, entry->index, entry->body))
        return MBOX_NO_MEMORY;
    entry_remove(mboxes, class, entry);
    class_destroy_if_empty(mboxes, class);
    return MBOX_TOOK;
}

enum mbox_read mboxes_recv(struct mboxes *mboxes, const struct mbox_asker *asker, const char *name,
                           int32_t index, uint32_t flags, const struct mbox_body **body,
                           int32_t *status)
{
    struct mbox_class *class = mboxes_class(mboxes, name);
    *status = STATUS_BAD_PARAM;
    if (!*name || strlen(name) > WIRE_MBOX_NAME_BYTES_MAX || index < 0)
        return MBOX_FAILED;
    struct mbox_entry *entry = entry_find(class, index, flags & MBOX_FIRST_AVAIL);
    if (!entry && (flags & MBOX_WAIT_FOR_INFO))
        return wait_for(mboxes, asker, name, index, flags, status);
    *status = entry ? read_status(entry, asker->tid, flags) : STATUS_NOT_FOUND;
    if (*status < 0)
        return MBOX_FAILED;
    if (!(flags & MBOX_READ_AND_DELETE)) {
        *body = entry->body;
        return MBOX_READ;
    }
    return take(mboxes, asker, class, entry);
}

int32_t mboxes_delete(struct mboxes *mboxes, uint32_t tid, const char *name, int32_t index)
{
    struct mbox_class *class = mboxes_class(mboxes, name);
    if (!*name || index < 0)
        return STATUS_BAD_PARAM;
    struct mbox_entry *entry = entry_find(class, index, false);
    if (!entry)
        return STATUS_NOT_FOUND;
    if (!may_change(entry, tid))
        return STATUS_DENIED;
    entry_remove(mboxes, class, entry);
    class_destroy_if_empty(mboxes, class);
    return index;
}

/* ---- ends ---- */

/* Removes the entries of |class| for which |goes| returns true. */
static void entries_sweep(struct mboxes *mboxes, struct mbox_class *class,
                          bool (*goes)(struct mbox_entry *entry, const void *context),
                          const void *context)
{
    size_t kept = 0;
    ARRAY_EACH(old, class->entries, class->count) {
        if (goes(old, context))
            entry_release(mboxes, old);
        else
            class->entries[kept++] = *old;
    }
    class->count = kept;
    class_destroy_if_empty(mboxes, class);
}

struct reset {
    int32_t index;
    const struct wire_u32s *tids;
};

static bool is_reset(struct mbox_entry *entry, const void *context)
{
    const struct reset *reset = context;
    bool is_theirs = entry->owner == 0;
    for (size_t i = 0; i < reset->tids->count; i++)
        is_theirs |= entry->owner == reset->tids->items[i];
    return is_theirs && (entry->flags & MBOX_PERSISTENT) &&
           (reset->index < 0 || reset->index == entry->index);
}

void mboxes_reset(struct mboxes *mboxes, const char *name, int32_t index,
                  const struct wire_u32s *tids)
{
    struct reset reset = {index, tids};
    LIST_EACH_ENTRY(struct mbox_class, class, &mboxes->classes, link) {
        if (!*name || str_equal(class->name, name))
            entries_sweep(mboxes, class, is_reset, &reset);
    }
}

/* One task, or all tasks of a host. */
struct owners {
    uint32_t tid; /* 0 = all of host |number| */
    uint32_t number;
};

static bool is_of(uint32_t tid, const struct owners *owners)
{
    return owners->tid ? tid == owners->tid : tid_host_number(tid) == owners->number;
}

static bool ends_with_owner(struct mbox_entry *entry, const void *context)
{
    if (entry->owner == 0 || !is_of(entry->owner, context))
        return false;
    if (!(entry->flags & MBOX_PERSISTENT))
        return true;
    entry->owner = 0;
    list_remove(&entry->body->owned);
    return false;
}

static void disown_entry(struct mboxes *mboxes, const struct mbox_body *body,
                         const struct owners *owners)
{
    struct mbox_class *class = body->class;
    struct mbox_entry *entry = entry_find(class, body->index, false);
    if (ends_with_owner(entry, owners))
        entry_remove(mboxes, class, entry);
    class_destroy_if_empty(mboxes, class);
}

/* |tid| is one of |owners|. Each single removal moves the entries behind it, so a task with many
 * entries is served faster by one pass over the class. */
static void disown(struct mboxes *mboxes, uint32_t tid, const struct owners *owners)
{
    enum { SINGLE_REMOVALS = 16 };
    struct list *owned = map_remove(&mboxes->owners, tid);
    for (size_t done = 0; owned && !list_is_empty(owned); done++) {
        struct mbox_body *body = LIST_ENTRY(owned->next, struct mbox_body, owned);
        if (!body->class)
            mbox_body_drop(mboxes, upload_end(mboxes, body));
        else if (owners->tid && done < SINGLE_REMOVALS)
            disown_entry(mboxes, body, owners);
        else
            entries_sweep(mboxes, body->class, ends_with_owner, owners);
    }
    mem_free(owned);
}

static void waiters_ended(struct mboxes *mboxes, const struct owners *owners)
{
    LIST_EACH_ENTRY(struct mbox_waiter, waiter, &mboxes->waiters, link) {
        if (is_of(waiter->asker.tid, owners))
            mbox_waiter_destroy(mboxes, waiter);
    }
}

void mboxes_task_ended(struct mboxes *mboxes, uint32_t tid)
{
    struct owners owners = {.tid = tid};
    if (!tid)
        return;
    disown(mboxes, tid, &owners);
    waiters_ended(mboxes, &owners);
}

void mboxes_host_gone(struct mboxes *mboxes, uint32_t number, uint64_t epoch)
{
    struct owners owners = {.number = number};
    for (size_t i = mboxes->owners.count; i-- > 0;) {
        const uint32_t tid = (uint32_t)mboxes->owners.entries[i].key;
        if (is_of(tid, &owners))
            disown(mboxes, tid, &owners);
    }
    waiters_ended(mboxes, &owners);
    LIST_EACH_ENTRY(struct mbox_taken, taken, &mboxes->taken, link) {
        if (taken->epoch == epoch)
            taken_destroy(mboxes, taken);
    }
}
