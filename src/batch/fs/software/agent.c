/* SPDX-License-Identifier: BSD-3-Clause */
/* A warm start takes two round trips: the spawn of the server, and the check of the listings. */
#include "fs/software/agent.h"

#include "base/hash.h"
#include "fs/common/holder.h"
#include "fs/software/choice.h"
#include "fs/software/anchor.h"
#include "fs/software/requests.h"
#include "fs/software/server.h"
#include "fs/software/settings.h"
#include "publish/host_table.h"
#include "run/util/system.h"
#include "settings/settings.h"
#include "system/descriptors.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

struct agent {
    struct software_offer offer;
    struct anchor anchor;
    struct software_mount mount;
    struct session session;
    struct strbuf error;
    bool is_mounted; /* the roots are */
    uint64_t review_us;
};

/* ---- the start ---- */

/* Returns the descriptor of the mount's requests, or -1 if the host keeps its own software. */
static int make_namespace(struct agent *agent, const char *offer)
{
    software_offer_parse(&agent->offer, offer);
    agent->anchor = (struct anchor){
        .offer = &agent->offer, .use = choice_make(&agent->offer, &agent->error), .fd = -1};
    return agent->anchor.use == SOFTWARE_USES_NONE ? -1
                                                   : anchor_start(&agent->anchor, &agent->error);
}

static void plant_tree(struct agent *agent)
{
    struct tree *tree = &agent->mount.tree;
    tree->top = agent->anchor.top;
    SOFTWARE_EACH(root, &agent->offer, SOFTWARE_ENVIRONMENT_ROOT)
    tree_add_root(tree, root);
    tree_add_root(tree, SETTINGS_ROOT);
    SOFTWARE_EACH(root, &agent->offer, SOFTWARE_SYSTEM_ROOT)
    tree_add_root(tree, root);
    /* Only a request brings her /usr to a host with a GPU, whose drivers must stay out. */
    agent->mount.own = (struct own_view){
        .aside = agent->anchor.use == SOFTWARE_USES_SYSTEM ? agent->anchor.aside : nullptr,
        .shows_code = software_choose(&agent->offer, settings_text(SETTING_PVM_HOST_SOFTWARE)) !=
                      SOFTWARE_MINE};
}

/* Each command has listings of its own, since her computer checks all that are stored. */
static void open_cache(struct agent *agent, int origin)
{
    char file[PATH_BYTES] = "";
    struct software_mount *mount = &agent->mount;
    uint64_t key = hash_word(HASH_BEGIN, software_word(&agent->offer, SOFTWARE_ENVIRONMENT_ROOT));
    SOFTWARE_EACH(command, &agent->offer, SOFTWARE_COMMAND)
    key = hash_word(key, command);
    blocks_open(&mount->blocks, host_table_name(origin));
    if (*mount->blocks.directory)
        path_format(file, "%s/listings-%016" PRIx64, mount->blocks.directory, key);
    mount->listings.server = &mount->server;
    listings_open(&mount->listings, file);
}

static bool open_mount(struct agent *agent, int device_fd, char *offer)
{
    struct software_mount *mount = &agent->mount;
    const int origin = (int)strtol(software_word(&agent->offer, SOFTWARE_ORIGIN), nullptr, 10);
    if (!peer_spawn_server(&mount->server, origin,
                           (char *[]){SOFTWARE_SERVER_OPTION, offer, nullptr}, &agent->error))
        return false;
    list_init(&mount->waiting);
    mount->user = geteuid();
    mount->group = getegid();
    plant_tree(agent);
    open_cache(agent, origin);
    session_open(&agent->session, device_fd, &requests_operations, mount);
    anchor_mount_roots(&agent->anchor);
    return true;
}

/* ---- the loop ---- */

/* Returns false if the mounts have failed, or the mount is gone. */
static bool serve_once(struct agent *agent)
{
    enum { KERNEL, ANCHOR, HOLDER, FDS };
    struct software_mount *mount = &agent->mount;
    struct pollfd fds[FDS] = {
        [KERNEL] = {.fd = session_fd(&agent->session), .events = POLLIN},
        [ANCHOR] = {.fd = agent->is_mounted ? -1 : agent->anchor.fd, .events = POLLIN},
        [HOLDER] = {.fd = agent->is_mounted ? holder_fd() : -1, .events = POLLIN}};
    for (struct rd message; peer_receive(&mount->server, &message);)
        requests_take_message(mount, message);
    if (now_us() >= agent->review_us || mount->server.is_lost) {
        requests_review(mount);
        agent->review_us = now_us() + (uint64_t)SESSION_LOOK_MS * US_PER_MS;
    }
    peer_wait(&mount->server, fds, FDS, list_is_empty(&mount->waiting) ? -1 : SESSION_LOOK_MS);
    if (fds[ANCHOR].revents) {
        if (!anchor_has_mounted(&agent->anchor, &agent->error))
            return false;
        agent->is_mounted = true;
        holder_tell(FS_SERVES, "%d %ld %s", (int)agent->anchor.use, (long)agent->anchor.pid,
                    agent->anchor.top);
    }
    if (fds[HOLDER].revents) {
        listings_store(&mount->listings);
        anchor_stop(&agent->anchor);
        if (!session_serve(&agent->session))
            return false;
        holder_leave();
    }
    return !signal_to_end() && (!fds[KERNEL].revents || session_serve(&agent->session));
}

int software_agent_main(char **words)
{
    static struct agent agent;
    int device_fd = make_namespace(&agent, *words);
    if (device_fd >= 0 && open_mount(&agent, device_fd, *words)) {
        while (serve_once(&agent))
            continue;
        blocks_trim(&agent.mount.blocks);
    }
    if (!agent.is_mounted)
        holder_tell(FS_DECLINES, "%s", strbuf_text(&agent.error));
    fd_close(&device_fd); /* ends the requests for which the anchor may wait */
    anchor_fini(&agent.anchor);
    if (agent.mount.server.tid)
        pvm_exit();
    return 0;
}

int software_trial_main(char **words)
{
    static struct agent agent;
    int device_fd = make_namespace(&agent, *words);
    printf("%d\n", device_fd >= 0 ? (int)agent.anchor.use : SOFTWARE_USES_NONE);
    fd_close(&device_fd);
    anchor_fini(&agent.anchor);
    return 0;
}

int software_check_main(char **words)
{
    static struct agent agent;
    int device_fd = make_namespace(&agent, *words);
    fd_close(&device_fd);
    anchor_fini(&agent.anchor);
    holder_tell(FS_DECLINES, "%s", strbuf_text(&agent.error));
    return 0;
}
