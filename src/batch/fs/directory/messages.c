/* SPDX-License-Identifier: BSD-3-Clause */
/* All requests have one layout, and so have all replies. */
#include "fs/directory/messages.h"

#include "base/names.h"

#include <limits.h>
#include <string.h>
#include <sys/statvfs.h>

enum { FAILURE_MAX = 511 }; /* the kernel refuses a reply with a greater one */

static void put_time(struct wr *message, struct timespec time)
{
    wr_u64(message, (uint64_t)time.tv_sec);
    wr_u32(message, (uint32_t)time.tv_nsec);
}

static struct timespec take_time(struct rd *message)
{
    const time_t seconds = (time_t)rd_u64(message);
    return (struct timespec){.tv_sec = seconds, .tv_nsec = (long)(rd_u32(message) % 1000000000)};
}

static void put_tail(struct wr *message, const char *text, const char *other_text, struct rd data)
{
    peer_put_text(message, text ? text : "");
    peer_put_text(message, other_text ? other_text : "");
    wr_bytes(message, data.at, rd_left(&data));
}

static bool is_name(const char *name)
{
    return !is_one_of(name, NAMES("", ".", "..")) && !strchr(name, '/');
}

void request_put(struct wr *message, const struct request *request)
{
    wr_u64(message, request->number);
    wr_u8(message, (uint8_t)request->verb);
    wr_u32(message, request->flags);
    wr_u32(message, request->mode);
    wr_u64(message, request->node);
    wr_u64(message, request->other_node);
    wr_u64(message, request->handle);
    wr_u64(message, request->owner);
    wr_u64(message, request->offset);
    wr_u64(message, request->size);
    put_time(message, request->times[0]);
    put_time(message, request->times[1]);
    put_tail(message, request->name, request->other_name, request->data);
}

bool request_read(struct rd message, struct request *request)
{
    request->number = rd_u64(&message);
    const uint8_t verb = rd_u8(&message);
    request->verb = verb < VERBS ? verb : VERB_STATUS;
    request->flags = rd_u32(&message);
    request->mode = rd_u32(&message);
    request->node = rd_u64(&message);
    request->other_node = rd_u64(&message);
    request->handle = rd_u64(&message);
    request->owner = rd_u64(&message);
    request->offset = rd_u64(&message);
    request->size = rd_u64(&message);
    request->times[0] = take_time(&message);
    request->times[1] = take_time(&message);
    request->name = peer_take_text(&message);
    request->other_name = peer_take_text(&message);
    request->data = message;
    return rd_ok(&message) && verb < VERBS && (verb >= FIRST_NODE_VERB || is_name(request->name)) &&
           (verb != VERB_RENAME || is_name(request->other_name)) &&
           (verb != VERB_READ || request->size <= TRANSFER_BYTES_MAX);
}

static void put_status(struct wr *message, const struct stat *status)
{
    wr_u32(message, status->st_mode);
    if (!status->st_mode)
        return;
    wr_u64(message, status->st_ino);
    wr_u32(message, (uint32_t)status->st_nlink);
    wr_u64(message, (uint64_t)status->st_size);
    wr_u64(message, (uint64_t)status->st_blocks);
    put_time(message, status->st_atim);
    put_time(message, status->st_mtim);
    put_time(message, status->st_ctim);
}

static struct stat take_status(struct rd *message)
{
    struct stat status = {.st_mode = rd_u32(message)};
    if (!status.st_mode)
        return status;
    status.st_ino = rd_u64(message);
    status.st_nlink = rd_u32(message);
    status.st_size = (off_t)rd_u64(message);
    status.st_blocks = (blkcnt_t)rd_u64(message);
    status.st_atim = take_time(message);
    status.st_mtim = take_time(message);
    status.st_ctim = take_time(message);
    return status;
}

void reply_put(struct wr *message, const struct reply *reply)
{
    wr_u64(message, reply->number);
    wr_u8(message, (uint8_t)reply->outcome);
    wr_u16(message, (uint16_t)reply->failure);
    wr_u32(message, reply->flags);
    wr_u64(message, reply->node);
    wr_u64(message, reply->offset);
    wr_u64(message, reply->size);
    put_status(message, &reply->status);
    put_tail(message, reply->text, reply->other_text, reply->data);
}

bool reply_read(struct rd message, struct reply *reply)
{
    reply->number = rd_u64(&message);
    const uint8_t outcome = rd_u8(&message);
    reply->outcome = outcome < OUTCOMES ? outcome : OUTCOME_FAULT;
    reply->failure = rd_u16(&message);
    reply->flags = rd_u32(&message);
    reply->node = rd_u64(&message);
    reply->offset = rd_u64(&message);
    reply->size = rd_u64(&message);
    reply->status = take_status(&message);
    reply->text = peer_take_text(&message);
    reply->other_text = peer_take_text(&message);
    reply->data = message;
    const bool needs_failure = outcome >= OUTCOME_FAILED && outcome <= OUTCOME_HIDDEN;
    return rd_ok(&message) && outcome < OUTCOMES && reply->failure <= FAILURE_MAX &&
           needs_failure == (reply->failure != 0);
}

void listed_put(struct wr *listing, const struct listed *entry)
{
    peer_put_text(listing, entry->name);
    wr_u64(listing, entry->inode);
    wr_u32(listing, entry->kind);
}

bool listed_take(struct rd *listing, struct listed *entry)
{
    entry->name = peer_take_text(listing);
    entry->inode = rd_u64(listing);
    entry->kind = rd_u32(listing);
    return rd_ok(listing) && *entry->name && !strchr(entry->name, '/');
}

void space_put(struct wr *data, const struct statvfs *space)
{
    wr_u32(data, (uint32_t)space->f_frsize);
    wr_u64(data, space->f_blocks);
    wr_u64(data, space->f_bfree);
    wr_u64(data, space->f_bavail);
    wr_u64(data, space->f_files);
    wr_u64(data, space->f_ffree);
}

void space_read(struct rd data, struct statvfs *space)
{
    *space = (struct statvfs){.f_namemax = NAME_MAX};
    space->f_bsize = space->f_frsize = rd_u32(&data);
    space->f_blocks = rd_u64(&data);
    space->f_bfree = rd_u64(&data);
    space->f_bavail = rd_u64(&data);
    space->f_files = rd_u64(&data);
    space->f_ffree = rd_u64(&data);
}
