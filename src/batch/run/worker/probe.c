/* SPDX-License-Identifier: BSD-3-Clause */
/* Tells `pvm check` what a task sees on this host. */
#include "run/worker/probe.h"

#include "base/facts.h"
#include "base/mem.h"
#include "base/program.h"
#include "base/report.h"
#include "base/vmname.h"
#include "libpvm/private.h"
#include "os/dir.h"
#include "os/revalidate.h"
#include "os/spawn.h"
#include "pool/demand.h"
#include "run/protocol/ask.h"
#include "run/software/offer.h"
#include "run/software/remedy.h"
#include "run/util/folder.h"
#include "run/util/same_path.h"
#include "settings/settings.h"
#include "system/fuse_device.h"
#include "system/self.h"
#include "wire/caller.h"
#include "wire/demand.h"

#include <libgen.h>
#include <poll.h>
#include <pvm3.h>
#include <stdlib.h>
#include <unistd.h>

/* The wait for a node, and if Slurm has said that the request must wait. */
enum { SLURM_MS = 25000, QUEUE_MS = 8000, PAUSE_MS = 200 };

static bool is_taken(const char *private, const char *usual, const char *host)
{
    struct host_dir dir;
    char name[VM_NAME_BYTES], error[DIR_ERROR_BYTES];
    const char *own = settings_text(SETTING_PVM_VMID);
    if (!own || !str_has_prefix(own, private))
        return false; /* by id= our daemon has the very name that `add` would give it */
    vm_name(name, usual, getenv);
    return dir_locate(&dir, settings_text(SETTING_PVM_TMP), name, host, error) == 0 &&
           dir_is_served(&dir);
}

static void report_folder(char **names, struct strbuf *report)
{
    struct strbuf list = {0};
    char path[PATH_BYTES], identity[PROBE_IDENTITY_BYTES];
    for (; *names; names++)
        words_add(&list, *names);
    if (folder_enter(&list, revalidate_path)) {
        folder_name_here(&list, path);
        report_text(report, "folder", path);
        report_text(report, "identity", probe_identity(identity));
    }
    strbuf_fini(&list);
}

static const char *find_sharing_obstacle(bool has_namespaces)
{
    char path[PATH_BYTES];
    const char *search = getenv("PATH");
    if (!fs_child_find_program(path))
        return "its PVM lacks " FS_PROGRAM "; build PVM with libfuse 3";
    if (!fuse_device_is_usable())
        return "its system forbids FUSE; ask its administrator to let you use /dev/fuse";
    if (!has_namespaces && spawn_find("fusermount3", search ? search : "", path, sizeof(path)) < 0)
        return "it has neither user namespaces nor fusermount3; ask its administrator to install "
               "the package fuse3";
    return "";
}

static void report_mounts(struct strbuf *report)
{
    struct strbuf refusal = {0};
    const bool has_namespaces = same_path_try(&(struct strbuf){0}, "/", &refusal) == 0;
    report_number(report, "mounts", has_namespaces);
    report_and_free(report, "no_mount", &refusal);
    report_text(report, "no_share", find_sharing_obstacle(has_namespaces));
}

static void report_software(struct strbuf *report)
{
    char kind[PATH_BYTES];
    struct borrowed software = {0};
    software_offer_add(&software.text, SOFTWARE_KIND, offer_own_kind(kind));
    report_text(report, "kind", kind);
    report_text(report, "obstacle", remedy_find_obstacle(&software));
    borrowed_close(&software);
}

/* States a demand of so many plain jobs, and reads the answer into |facts|. */
static void state_demand(uint32_t jobs, struct facts *facts)
{
    const struct demand_size size = {.jobs = jobs, .most = 1, .cpus = 1, .is_shared = true};
    char words[DEMAND_WORDS_BYTES], topic[2 * DEMAND_WORDS_BYTES], *answer;
    str_format(topic, sizeof(topic), DEMAND_TOPIC "%d %s", pvm_mytid(),
               demand_size_write(&size, words));
    if (pvm_inquire(topic, pvm_tidtohost(pvm_mytid()), 0, &answer) >= 0)
        facts_next(facts, &(const char *){answer});
}

/* Asks for a node as a run does, and returns it at once. */
static void report_slurm(struct strbuf *report)
{
    struct facts facts = {0};
    char program[PATH_BYTES];
    const char *refusal = "", *queue = "";
    bool has_node = false;
    if (!machine_lists("host", "policy", "parts", false))
        return;
    for (int ms = 0; !has_node && !*refusal && ms < (*queue ? QUEUE_MS : SLURM_MS);
         ms += PAUSE_MS) {
        poll(NULL, 0, PAUSE_MS);
        state_demand(1, &facts);
        has_node = facts_number(&facts, "places", 0) > 0;
        queue = facts_text(&facts, "queue", "");
        refusal = facts_text(&facts, "refusal", "");
    }
    if (facts_number(&facts, "retry", 0) > 0)
        refusal = queue;
    report_number(report, "node_granted", has_node);
    report_text(report, "node_refusal", refusal);
    report_text(report, "node_queue", queue);
    if (self_program(program, sizeof(program)))
        report_text(report, "place", dirname(program));
    state_demand(0, &facts);
    facts_fini(&facts);
}

static void report_libraries(int parent, struct strbuf *report)
{
    const struct wire_caller caller = {.only_asks = true, .is_direct = true};
    struct strbuf lines = {0};
    for (int length; pvm_upkint(&length, 1, 1) == 0 && length > 0;) {
        char *description = allocate((size_t)length, 1);
        struct pvmi_program program = {.description = description, .length = (size_t)length};
        if (pvm_upkbyte(description, length, 1) == 0)
            pvmi_program(&program, "", parent, NULL, &caller);
        if (program.text && *program.text)
            text_addf(&lines, "%s\n", program.text);
        mem_free(description);
    }
    if (lines.length > 0)
        report_and_free(report, "libraries", &lines);
}

static int send_answer(int parent, const struct strbuf *facts)
{
    struct strbuf report = {0};
    text_addf(&report, "%snow %.6f\n", strbuf_text(facts), probe_time_of_day());
    report_number(&report, "direct", pvm_getfds(NULL) > 1);
    need_memory(!report.failed && pvm_initsend(PvmDataDefault) > 0 && pvm_pkstr(report.text) == 0);
    strbuf_fini(&report);
    return pvm_send(parent, PROBE_TAG);
}

int probe_main(char **arguments)
{
    struct strbuf facts = {0};
    int parent = pvm_parent(), tag;
    if (parent < 0 || pvm_notify(PvmTaskExit, PROBE_GONE_TAG, 1, &parent) < 0)
        return EXIT_TROUBLE;
    pvm_setopt(PvmRoute, PvmRouteDirect);
    report_number(&facts, "taken", is_taken(arguments[0], arguments[1], arguments[2]));
    report_slurm(&facts);
    report_mounts(&facts);
    report_software(&facts);
    report_folder(arguments + PROBE_ARGUMENTS_MIN, &facts);
    while (pvm_bufinfo(pvm_recv(-1, -1), NULL, &tag, NULL) == 0 && tag == PROBE_TAG) {
        report_libraries(parent, &facts);
        if (send_answer(parent, &facts) < 0)
            break;
    }
    strbuf_fini(&facts);
    pvm_exit();
    return 0;
}
