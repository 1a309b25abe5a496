/* SPDX-License-Identifier: BSD-3-Clause */
/* The sender answers with one string: the path of the copy, or else the reason for a failure. */
#include "run/software/shipping.h"

#include "base/copies.h"
#include "base/environment.h"
#include "base/folder_service.h"
#include "base/mem.h"
#include "base/program.h"
#include "publish/host_table.h"
#include "run/software/offer.h"
#include "run/util/system.h"
#include "system/capture.h"
#include "system/file.h"

#include <fcntl.h>
#include <pvm3.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/time.h>

#define SENDER "pvm._deploy._ship"

enum { TAG_SHIPPED = 0x5368, LOOK_US = 200 * US_PER_MS };

/* ---- her computer ---- */

/* Without arguments the sender prints the directory of its package, or why it cannot send. */
static void ask_sender(const char *environment, struct strbuf *answer)
{
    char python[PATH_BYTES];
    char *const argv[] = {path_format(python, "%s/bin/python", environment), "-P", "-m", SENDER,
                          nullptr};
    capture_run(&(struct capture){.argv = argv, .is_detached = true, .output = answer});
}

void shipping_offer(struct strbuf *text, struct strbuf *error)
{
    char real[PATH_BYTES];
    struct software_offer offer;
    struct strbuf answer = {};
    if (getenv(SOFTWARE_VARIABLE))
        return; /* the offer is another run's, whose origin may not be this computer */
    software_offer_parse(&offer, strbuf_text(text));
    const char *environment = software_word(&offer, SOFTWARE_ENVIRONMENT_ROOT);
    if (*environment)
        ask_sender(environment, &answer);
    if (!*environment) {
        text_fail(error, "--ship sends a venv or a conda environment, and none is active; activate "
                         "one, or leave out --ship");
    } else if (answer.length == 0) {
        text_fail(error,
                  "--ship needs this release of the Python package pvm in %s; install it there "
                  "with pip, as `pvm help python` shows",
                  environment);
    } else if (*answer.text != '/') {
        text_fail(error, "%s", answer.text);
    } else {
        software_offer_add(text, SOFTWARE_SENDER, answer.text);
        software_offer_add(text, SOFTWARE_SHIPPED, environment);
        if (realpath(environment, real))
            software_offer_add(text, SOFTWARE_SHIPPED, real);
    }
    need_memory(!text->failed);
    software_offer_fini(&offer);
    strbuf_fini(&answer);
}

/* ---- the holder ---- */

bool shipping_concerns_host(const struct software_offer *offer)
{
    return *software_word(offer, SOFTWARE_SHIPPED) && !offer_is_of_this_computer(offer);
}

/* Returns its tid, or an error. It is no task of her directory. */
static int spawn_sender(const struct software_offer *offer, int origin)
{
    char host[256], own[256], tag[16], variable[PATH_BYTES], python[PATH_BYTES];
    struct strbuf address = {};
    int tid = PvmSysErr;
    str_copy(host, sizeof(host), host_table_name(origin));
    str_copy(own, sizeof(own), host_table_name(pvm_mytid()));
    str_format(tag, sizeof(tag), "%d", TAG_SHIPPED);
    path_format(variable, "PYTHONPATH=%s", software_word(offer, SOFTWARE_SENDER));
    path_format(python, "%s/bin/python", software_word(offer, SOFTWARE_SHIPPED));
    if (getenv(FOLDER_VARIABLE))
        text_addf(&address, "%s", getenv(FOLDER_VARIABLE));
    unsetenv(FOLDER_VARIABLE);
    pvm_spawn("/usr/bin/env", (char *[]){variable, python, "-P", "-m", SENDER, own, tag, nullptr},
              PvmTaskHost | PvmMppFront, host, 1, &tid);
    need_memory(address.length == 0 || setenv(FOLDER_VARIABLE, address.text, 1) == 0);
    strbuf_fini(&address);
    return tid;
}

/* Appends nothing if the sender or the run has ended. */
static void hear_sender(int sender, int origin, struct strbuf *answer)
{
    int message = 0, bytes = 0;
    while (message == 0 && !signal_to_end() && pvm_pstat(origin) == PvmOk)
        message = pvm_trecv(sender, TAG_SHIPPED, &(struct timeval){.tv_usec = LOOK_US});
    if (message <= 0 || pvm_bufinfo(message, &bytes, nullptr, nullptr) < 0) {
        pvm_kill(sender);
        return;
    }
    char *text = allocate((size_t)bytes + 1, 1);
    if (pvm_upkstr(text) == 0)
        text_addf(answer, "%s", text);
    mem_free(text);
}

/* The lock lasts as long as the holder, and keeps the copy from expiring. */
static void hold_copy(const char *copy)
{
    char path[PATH_BYTES];
    const int fd = open(path_format(path, "%s/" COPY_PYTHON_USED, copy), O_RDWR | O_CLOEXEC);
    if (fd >= 0)
        flock(fd, LOCK_SH | LOCK_NB);
}

void shipping_obtain(const struct software_offer *offer, char copy[PATH_BYTES],
                     struct strbuf *error)
{
    struct strbuf answer = {};
    const int origin = (int)strtol(software_word(offer, SOFTWARE_ORIGIN), nullptr, 10);
    const int sender = spawn_sender(offer, origin);
    if (sender > 0)
        hear_sender(sender, origin, &answer);
    if (answer.length == 0)
        text_addf(&answer, "its sender has ended; see `pvm ps -e` and `pvm log`");
    if (*answer.text == '/' && str_copy(copy, PATH_BYTES, answer.text) == 0)
        hold_copy(copy);
    else
        text_fail(error, "it has not got your environment: %s", answer.text);
    strbuf_fini(&answer);
}

/* ---- paths ---- */

/* Returns the length of her path of the environment at the start of |text|, or 0. */
static size_t match_environment(const struct software_offer *offer, const char *text)
{
    SOFTWARE_EACH(path, offer, SOFTWARE_SHIPPED)
    {
        if (str_has_prefix(text, path) && strchr("/:", text[strlen(path)]))
            return strlen(path);
    }
    return 0;
}

bool shipping_move(const struct software_offer *offer, const char *copy, const char *text,
                   struct strbuf *moved)
{
    bool is_moved = false;
    for (const char *at = text; *at;) {
        const bool may_begin = *copy && (at == text || strchr("=:", at[-1]));
        const size_t length = may_begin ? match_environment(offer, at) : 0;
        if (length > 0)
            text_add(moved, copy, strlen(copy));
        else
            text_add(moved, at, 1);
        at += MAX_OF(length, (size_t)1);
        is_moved |= length > 0;
    }
    return is_moved;
}

/* If the interpreter was sent too, it has the libraries that this host lacks in one directory
 * (python/pvm/_deploy/_seed.py). */
static void add_lacking_libraries(const char *copy, const char *library_path,
                                  struct strbuf *variables)
{
    char path[PATH_BYTES], python[PATH_BYTES];
    if (!realpath(path_format(path, "%s/bin/python", copy), python))
        return;
    path_format(path, "%.*s../lib/pvm-lacking", (int)(program_last_name(python) - python), python);
    if (file_exists_in(path, "."))
        text_addf(variables, "LD_LIBRARY_PATH=%s%s%s%c", library_path, *library_path ? ":" : "",
                  path, 0);
}

/* PVM's own variables keep her paths. Unlike a venv, conda would import the host's ~/.local. */
void shipping_list_variables(const struct software_offer *offer, const char *copy,
                             char *const *environment, struct strbuf *variables)
{
    struct strbuf moved = {};
    const char *library_path = environment_value((const char *const *)environment,
                                                 "LD_LIBRARY_PATH=");
    if (!*copy || software_find_shipped(offer, copy) == copy)
        return; /* the host sees her very environment */
    for (; *environment; environment++) {
        text_cut(&moved, 0);
        if (!str_has_prefix(*environment, "PVM") &&
            shipping_move(offer, copy, *environment, &moved))
            words_add(variables, moved.text);
    }
    if (file_exists_in(copy, "conda-meta"))
        words_add(variables, "PYTHONNOUSERSITE=1");
    text_cut(&moved, 0);
    shipping_move(offer, copy, library_path ? library_path : "", &moved);
    add_lacking_libraries(copy, strbuf_text(&moved), variables);
    strbuf_fini(&moved);
}
