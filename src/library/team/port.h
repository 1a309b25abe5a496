/* SPDX-License-Identifier: BSD-3-Clause */
/* All that the rules of a member (team/member.h) need of their shell. */
#ifndef TEAM_PORT_H
#define TEAM_PORT_H

#include "team/image.h"
#include "wire/team.h"

enum { MEMBER_WAITS = INT32_MIN };

/* An image has the number of its seat as its tag. */
enum { TAG_CREDIT_FIRST = TEAM_SIZE_MAX, TAG_VOTE = 2 * TEAM_SIZE_MAX };

/* Each call returns a negative error of PVM if it fails. look() and receive() may instead return
 * MEMBER_WAITS, and are repeated by the next member_advance(). */
struct member_port {
    /* Sends TM_TEAM. */
    int (*ask)(void *context, const struct wire_team_call *call);
    /* Gets the daemon's latest state of the team once it is newer than |*serial|, and updates
     * |*serial|. |*news| is valid until the next call of the port. */
    int (*look)(void *context, uint32_t *serial, const struct wire_tm_team_state **news);
    /* Messages in the library's context of this era. A receive returns the length of the whole
     * message. Both may fail with PvmRevoked once the era is over. */
    int (*send)(void *context, int tid, int tag, const void *bytes, size_t length);
    int (*receive)(void *context, int tid, int tag, void *bytes, size_t room);
    /* The program's messages of this era: those sent to members, less those received from them. */
    int64_t (*balance)(void *context);
    void (*warn)(void *context, const char *text);
    /* May be NULL, and may block. Begins a commit: brings what the program has written to places
     * that outlive this member. An error revokes the commit, with |why| as its reason. */
    int (*flush)(void *context, char why[TEAM_REASON_BYTES]);
    /* May be NULL, and may block. Called once in each member of a team that was never whole, when
     * all have arrived. With 1 it has filled |image| (image_reserve()) and |*version|, at which the
     * team then begins; all must name the same. With 0 the member begins with its regions and
     * version 0. An error ends the team, with |why| as its reason. */
    int (*load)(void *context, uint32_t seat, uint32_t size, struct image *image, uint32_t *version,
                char why[TEAM_REASON_BYTES]);
};

#endif
