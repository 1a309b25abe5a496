/* SPDX-License-Identifier: BSD-3-Clause */
/* The options -H and -S of `pvm PROGRAM`, which mean what they mean to `pvm run`
 * (run/protocol/named_hosts.h). Without them the calls add and delete nothing. Also the share of
 * each host in the tasks. */
#ifndef CONSOLE_LAUNCH_JOB_HOSTS_H
#define CONSOLE_LAUNCH_JOB_HOSTS_H

#include "console/common/spans.h"
#include "run/options/hostfiles.h"
#include "run/protocol/named_hosts.h"

/* It begins as zeros. */
struct job_hosts {
    struct strbuf paths, names; /* word lists of -H and -S */
    struct strbuf lost;         /* the word list of job_hosts_note_lost() */
    struct hostfiles files;
    struct host_list list;
    struct named_hosts named;
    const char *users_host; /* under --detach it gets no task, as it may be closed; or NULL */
    bool no_local;          /* --no-local */
    bool has_complained;    /* of a host or a line */
    bool is_refused;
};

bool job_hosts_are_named(const struct job_hosts *hosts);
/* Reads the files. Returns false after printing why it cannot. |hosts| must not move afterwards. */
bool job_hosts_open(struct job_hosts *hosts);
/* After that: true if a host is another computer. */
bool job_hosts_name_others(const struct job_hosts *hosts);
/* As pvmi_start_temporary(), with the hostfile. */
int job_hosts_start(const struct job_hosts *hosts, int argc, char **argv);
/* Adds the missing hosts. |is_new|: job_hosts_start() has started the virtual machine. */
void job_hosts_add(struct job_hosts *hosts, bool is_new);
/* Returns false after printing that hosts have failed, and that no other than this one is left. */
bool job_hosts_check(const struct job_hosts *hosts);
/* Notes the named hosts that are lost now, when the tasks have started without them. */
void job_hosts_note_lost(struct job_hosts *hosts);
/* Tries once to add the noted hosts. One that was lost later is hardly back yet, and the wait for
 * it would delay the restart. */
void job_hosts_readd(const struct job_hosts *hosts);
/* The host that must get no task, as a place of pvm_spawn(); or NULL. */
const char *job_hosts_left_out(const struct job_hosts *hosts);
/* Sets |slots| to the share of each host, by its tid. They are empty unless a host has slots=. */
void job_hosts_list_slots(const struct job_hosts *hosts, struct spans *slots);
/* Deletes the added hosts again, unless another task uses them. */
void job_hosts_release(const struct job_hosts *hosts);
void job_hosts_fini(struct job_hosts *hosts);

#endif
