/* SPDX-License-Identifier: BSD-3-Clause */
/* The daemon's end of a node agent (node_agent.h): its control connection and its tasks.
 *
 * To the core, a task on a remote node is a child like any other: EVENT_CHILD_* tell of it. Its pid
 * there is a stand-in above all real ones, because the pids of different nodes collide. No call
 * blocks. */
#ifndef PVMD_REMOTE_NODE_H
#define PVMD_REMOTE_NODE_H

#include "pool/slurm.h"
#include "pool/taken.h"
#include "pvmd/common/node_channel.h"
#include "pvmd/nodes/node_launcher.h"
#include "system/netif.h"
#include "wire/version.h"

enum remote_state {
    REMOTE_STARTING,
    REMOTE_UP,
    REMOTE_ENDING, /* the scheduler takes it; tasks may still run */
    REMOTE_GONE
};

struct remote_node {
    struct slurm_node plan; /* its name; |tasks| is 0 unless a job plans them */
    enum remote_state state;
    uint32_t cpus;
    struct launch launch; /* its |why| has the launcher's error messages */
    struct slurm_end end;

    /* For the caller of remote_node_create(). */
    struct list link;
    uint64_t allocation;
    bool is_offered; /* the core counts on it */
    bool is_of_demand; /* its tasks are workers: wire/demand.h */

    /* Private. */
    struct remotes *remotes;
    struct node_token token;
    struct node_channel *channel;
    struct version version; /* of its agent */
    struct net_address address, dialed; /* its end of the control connection, and ours */
    int signal;             /* the last that its agent has got; SIGTERM stays */
    uint64_t first_task_ns; /* 0 = it has had none */
};

/* |changed| is set to fire whenever the state of a node changes. Returns NULL on failure. */
struct remotes *remotes_open(struct daemon *daemon, struct loop_timer *changed);
/* Closes all nodes without any event. Accepts NULL. */
void remotes_close(struct remotes *remotes);
struct node_listener *remotes_listener(const struct remotes *remotes);

/* Returns NULL if out of memory. remotes_launch() must follow before the loop goes on. */
struct remote_node *remote_node_create(struct remotes *remotes, const struct slurm_node *plan);
/* Has the scheduler start the agents of all new nodes in its job |id|. */
void remotes_launch(struct remotes *remotes, const char *id);
/* Tells why the node ends or has ended. Call it whenever such a node's |end| has no cause, as after
 * each signal, and before remote_node_close(). */
void remote_node_take_end(struct remote_node *node, const struct slurm_end *end);
/* Gives its tasks SIGTERM as Slurm would, unless they have had it. */
void remote_node_terminate(struct remote_node *node, const struct slurm_end *end);
/* Ends the agent, reports its tasks as killed, and takes the node out of its list and frees it.
 * Must not be called while an effect is performed. */
void remote_node_close(struct remote_node *node);
/* Starts the child of |effect| from the file at |path|. Returns 0 if EVENT_CHILD_STARTED will
 * follow, or -1 if out of memory. */
int remote_node_start(struct remote_node *node, const struct effect *effect, const char *path,
                      const char *debugger);

/* These accept NULL for |remotes|. The first returns false if |pid| is not a stand-in. */
bool remotes_signal(struct remotes *remotes, uint32_t pid, int number);
void remotes_steer_output(struct remotes *remotes, uint64_t ticket, enum node_output order);
void remotes_send_input(struct remotes *remotes, uint64_t ticket, struct slice bytes);
/* Renews the agents' leases, which never outlast this host's. A timer repeats it. */
void remotes_send_lease(struct remotes *remotes);
/* Returns the node of the stand-in *|pid| and replaces that by the real pid; or returns NULL. */
const char *remotes_locate(const struct remotes *remotes, uint32_t *pid);

#endif
