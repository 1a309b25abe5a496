/* SPDX-License-Identifier: BSD-3-Clause */
/* Follows the descriptors and maps of a process that has the recorder's library. These functions
 * keep errno, and cost one load for a descriptor about which all is known. */
#ifndef SYSTEM_LINUX_OPEN_TRACKS_H
#define SYSTEM_LINUX_OPEN_TRACKS_H

#include "system/linux/open_notes.h"

enum unit_use {
    UNIT_UNKNOWN,
    UNIT_APPENDS,
    UNIT_REWRITES /* a write ends the file, so one that comes before any read replaces it */
};

/* Takes over those that the program has inherited. */
void tracks_adopt(struct view *view);
/* |id| may be 0. */
void tracks_opened(struct view *view, int fd, uint32_t id, int flags);
/* Follows that for a unit of Fortran. */
void tracks_declare(struct view *view, int fd, enum unit_use use);
/* From now on stdio reads and writes it, which the library does not see. */
void tracks_streamed(struct view *view, int fd, bool reads, bool writes);
void tracks_copied(struct view *view, int fd, int copy);
/* Precedes the real call, after which another thread may get the number. */
void tracks_closing(struct view *view, int fd);
/* The same for a stream, whose closing may write. The second follows the real call. */
uint32_t tracks_take(int fd);
void tracks_end_stream(struct view *view, uint32_t track, int failure);

bool tracks_is_followed(int fd);
void tracks_read(struct view *view, int fd);
void tracks_wrote(struct view *view, int fd, size_t written_bytes);
/* A write has failed with this errno value. */
void tracks_failed(struct view *view, int fd, int failure);
/* The same for a stream that ends. Its writes fail unseen, so only its disk can tell. */
void tracks_check_room(struct view *view, int fd);
/* The entry of a descriptor whose writes are still followed, or 0. */
uint32_t tracks_awaited_id(int fd);
/* Counts a question for the length or position of |fd|, and returns how many there have been. It
 * returns 0 unless that is an empty file with O_APPEND, to which nothing was written. */
unsigned tracks_count_question(struct view *view, int fd);
/* Notes the writes that the file's size and time show. */
void tracks_compare(struct view *view, int fd);
/* For a lock or change, which is |kind| as a call and |event| for the record. */
void tracks_used(struct view *view, int fd, enum call_kind kind, enum open_event event);

void tracks_mapped(struct view *view, int fd, const void *address, size_t size, bool writes);
bool tracks_has_maps(void);
void tracks_unmapped(struct view *view, const void *address, size_t size);

/* Adds this process to the readers and writers of the files that it holds, or takes it away. */
void tracks_count_holds(struct view *view, bool holds);
/* Another program will inherit them. */
void tracks_bequeath(struct view *view);

#endif
