/* SPDX-License-Identifier: BSD-3-Clause */
/* This task as a member of a team (wire/team.h): the daemon's last word, the contexts of its eras,
 * and the count of the program's messages between members.
 *
 * Messages of a broken era are freed, also those that come later. They must pass the queue for
 * that, so only those of the running era may bypass it (client/bypass.h). */
#ifndef CLIENT_MEMBERSHIP_H
#define CLIENT_MEMBERSHIP_H

#include "base/map.h"
#include "client/client.h"
#include "wire/team.h"

struct msg;

/* client->team; NULL in any other task. */
struct membership {
    struct arena memory;
    struct wire_tm_team_state news;
    uint32_t serial;    /* counts the news; 0 = there is none yet */
    struct map members; /* flags by tid, of the last era that had a group */
    struct map broken;  /* flags by the contexts of the program in broken eras */
    int context;        /* of the program, since the last membership_resume(); 0 = none yet */
    int first_context;  /* the one before the first */
    bool is_running;    /* the era of |context| is not broken */
    int64_t sent, delivered, last_sent;
    bool has_talked; /* since the last version */
};

/* Call before TEAM_JOIN. Returns 0 or PvmNoMem. */
int membership_begin(struct client *client);
/* Queues TEAM_LEAVE and ends the membership. Returns the number of that request, or an error. */
int membership_leave(struct client *client);
void membership_end(struct client *client);
struct membership *membership_of(const struct client *client);
/* The team by the last news, or NULL. */
const struct wire_team *membership_team(const struct client *client);

/* The place among |tids| of the first other task with which this task has exchanged a message, or
 * -1. */
int membership_first_partner(const struct client *client, const int *tids, int count);

/* Call after a recovery. Returns the program's new context. The first call also moves each thread
 * from the caller's former context to the new one. */
int membership_resume(struct client *client);
/* Returns |context|, or the team's present context if |context| is of a broken era. */
int membership_follow(const struct client *client, int context);
/* True if a break concerns the calls in |context|. */
bool membership_covers(const struct client *client, int context);
/* Returns 0, or PvmRevoked with its reason if a call in |context| must end. */
int membership_check(struct client *client, int context);
/* True if the log has yet to say what the end of |tid| means for the team. */
bool membership_awaits_word(const struct client *client, int tid);

/* True for a member whose calls in |context| belong to the running era. */
bool membership_runs_in(const struct client *client, int context);

/* These count a message in the thread's context that is about to go; a multicast goes once to each
 * other task. If the send fails, membership_unsend() must follow at once. */
void membership_send(struct client *client, int tid);
void membership_multicast(struct client *client, const int *tids, int count);
void membership_unsend(struct client *client);
/* The messages of this era that were sent to members, less those received from them. Also gets the
 * oldest that has come and was not received; |*tid| 0 = there is none. */
int64_t membership_balance(const struct client *client, int *tid, int *tag);

/* ---- inside the client ---- */

/* Takes the encoded TM_TEAM_STATE |body|. Returns 0 or PvmNoMem. */
int membership_input(struct client *client, const struct slice *body);
/* Counts a message that the program has received past the queue. */
void membership_bypass(struct client *client, int source, int context);
/* Counts the delivered |msg|. Returns false if the caller must free it. */
bool membership_admits(struct client *client, const struct msg *msg);

#endif
