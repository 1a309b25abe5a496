/* SPDX-License-Identifier: BSD-3-Clause */
/* The examiner of `pvm check` spawns a probe (run/worker/probe.h) on each other host, the subject.
 * In each round it sends every probe a message, times the answer, and asks its own daemon for the
 * paths. A link may begin through ssh, and a direct route opens only after some messages, so one
 * round would report too little. A subject is done once it has both UDP and a direct route, or
 * when the patience has run out. */
#include "console/check/check_facts.h"

#include "base/command_words.h"
#include "base/each.h"
#include "base/facts.h"
#include "base/mem.h"
#include "base/program.h"
#include "console/common/console.h"
#include "console/common/inquire.h"
#include "libpvm/private.h"
#include "run/util/folder.h"
#include "run/util/folder_programs.h"
#include "run/worker/probe.h"
#include "run/protocol/protocol.h"
#include "system/clock.h"
#include "wire/records.h"

#include <stdlib.h>
#include <string.h>
#include <sys/time.h>
#include <unistd.h>

/* The original's library has no such functions. */
#pragma weak pvm_inquire
#pragma weak pvmi_program

/* The patience counts rounds, so that a slow host loses none of it. */
enum { ROUND_MS = 100, ROUNDS_MIN = 3, ROUNDS_MAX = CHECK_FACTS_PATIENCE_S * 1000 / ROUND_MS };
enum { PROGRAMS_MAX = 8, PROGRAMS_BYTES_MAX = 32 << 20 }; /* the hosts fetch them */

struct subject {
    struct strbuf name;
    struct strbuf unprobed;
    struct strbuf answer; /* the last one */
    int probe;            /* its tid; 0 = none */
    int rounds;
    double asked_at; /* time of day; 0 = no answer is due */
    double trip, ahead;
    bool is_direct, is_shared, is_done;
};

struct examination {
    struct subject *subjects;
    int count;
    struct facts facts;
    FILE *output;
};

static int copy_topic(FILE *output, const char *topic)
{
    char *report;
    const int status = pvm_inquire((char *)topic, 0, 0, &report);
    if (status >= 0)
        fputs(report, output);
    fflush(output);
    return status;
}

/* ---- probes ---- */

static void spawn_probe(struct subject *subject, const char *private_name, const char *usual_name)
{
    struct strbuf words = {0};
    int tid = 0;
    words_add(&words, PROBE_OPTION);
    words_add(&words, private_name);
    words_add(&words, usual_name);
    words_add(&words, subject->name.text);
    (void)folder_list(&words); /* a removed folder is on no host */
    char **arguments = words_array(&words);
    const int started = pvm_spawn(WORKER_PROGRAM, arguments, PvmTaskHost | PvmMppFront,
                                  subject->name.text, 1, &tid);
    const char *reason = reason_lines();
    if (started == 1 && pvm_notify(PvmTaskExit, PROBE_GONE_TAG, 1, &tid) == 0)
        subject->probe = tid;
    else if (tid == PvmNoFile || !*reason)
        text_addf(&subject->unprobed, "%s", pvm_text(started < 0 ? started : tid));
    else
        text_addf(&subject->unprobed, "%.*s", (int)strcspn(reason, "\n"), reason);
    mem_free(arguments);
    strbuf_fini(&words);
}

/* Packs the descriptions of this folder's programs. */
static void pack_programs(void)
{
    char folder[PATH_BYTES];
    const char *library_path = getenv("LD_LIBRARY_PATH");
    struct folder_programs found = {0};
    struct strbuf variable = {0};
    struct program program;
    uint64_t count = 0, total_bytes = 0;
    text_addf(&variable, LOADER_PATH "%s", library_path ? library_path : "");
    if (getcwd(folder, sizeof(folder)))
        folder_programs_search(&found, folder);
    WORDS_EACH(path, &found.paths) {
        struct pvmi_program answer = {0};
        if (count++ >= PROGRAMS_MAX ||
            pvmi_program(&answer, path, 0, (char *[]){variable.text, NULL},
                         &(struct wire_caller){.only_asks = true}) < 0 ||
            !program_read(&program, answer.description, answer.length) ||
            total_bytes + program_bytes(&program) > PROGRAMS_BYTES_MAX)
            continue;
        total_bytes += program_bytes(&program);
        pvm_pkint(&(int){(int)answer.length}, 1, 1);
        pvm_pkbyte((char *)answer.description, (int)answer.length, 1);
    }
    strbuf_fini(&variable);
    folder_programs_fini(&found);
}

/* Sends the present buffer, and leaves an empty one. */
static int ask_probes(struct examination *examination)
{
    int status = 0;
    ARRAY_EACH(subject, examination->subjects, examination->count) {
        if (status < 0 || subject->is_done || subject->asked_at > 0)
            continue;
        subject->rounds++;
        if (!subject->probe)
            continue;
        subject->asked_at = probe_time_of_day();
        status = pvm_send(subject->probe, PROBE_TAG);
    }
    pvm_initsend(PvmDataDefault);
    return status;
}

static void take_answer(struct subject *subject, struct facts *facts, int bytes)
{
    char identity[PROBE_IDENTITY_BYTES];
    const double trip = probe_time_of_day() - subject->asked_at;
    char *text = allocate((size_t)bytes + 1, 1);
    const char *at = text;
    if (pvm_upkstr(text) == 0 && facts_next(facts, &at)) {
        if (subject->answer.length == 0 || trip < subject->trip) {
            subject->trip = trip;
            subject->ahead = facts_number(facts, "now", 0) - (subject->asked_at + trip / 2);
        }
        subject->is_direct = facts_number(facts, "direct", 0) > 0;
        if (subject->answer.length == 0)
            subject->is_shared = str_equal(facts_text(facts, "identity", ""),
                                           probe_identity(identity));
        text_cut(&subject->answer, 0);
        text_addf(&subject->answer, "%s", text);
    }
    mem_free(text);
}

static void take_message(struct examination *examination, int message)
{
    int bytes, tag, source;
    if (pvm_bufinfo(message, &bytes, &tag, &source) < 0 ||
        (tag == PROBE_GONE_TAG && pvm_upkint(&source, 1, 1) < 0))
        return;
    ARRAY_EACH(subject, examination->subjects, examination->count) {
        if (subject->probe != source)
            continue;
        if (tag == PROBE_TAG) {
            take_answer(subject, &examination->facts, bytes);
        } else {
            text_addf(&subject->unprobed, "it ended too early");
            subject->probe = 0;
        }
        subject->asked_at = 0;
    }
}

static int await_answers(struct examination *examination)
{
    const int64_t end_ms = clock_monotonic_ms() + ROUND_MS;
    for (int64_t left_ms; (left_ms = end_ms - clock_monotonic_ms()) > 0;) {
        struct timeval limit = {.tv_usec = (suseconds_t)left_ms * 1000};
        const int message = pvm_trecv(-1, -1, &limit);
        if (message <= 0)
            return message;
        take_message(examination, message);
    }
    return 0;
}

/* ---- results ---- */

/* True if the topic |paths| lists |subject|. Its record is then in |facts|. */
static bool find_path(const struct subject *subject, const char *paths, struct facts *facts)
{
    while (facts_next(facts, &paths)) {
        if (str_equal(facts_text(facts, "host", ""), subject->name.text))
            return true;
    }
    return false;
}

/* |path| is NULL for plain UDP. */
static void write_subject(const struct subject *subject, struct facts *path, const char *addresses,
                          FILE *output)
{
    struct strbuf report = {0};
    report_text(&report, "host", subject->name.text);
    report_text(&report, "path", path ? facts_text(path, "path", "") : "udp");
    if (path)
        report_text(&report, "relay", facts_text(path, "relay", ""));
    FACTS_EACH(facts, addresses)
        if (str_equal(facts_text(&facts, "host", ""), subject->name.text))
            report_text(&report, "in_use", facts_text(&facts, "address", ""));
    if (subject->probe)
        strbuf_addf(&report, "%strip %.6f\nahead %.6f\nshared %d\n", strbuf_text(&subject->answer),
                    subject->trip, subject->ahead, subject->is_shared);
    else
        report_text(&report, "unprobed", strbuf_text(&subject->unprobed));
    report_end(&report);
    need_memory(!report.failed);
    fputs(report.text, output);
    fflush(output);
    strbuf_fini(&report);
}

/* Writes the hosts that are done. Returns how many are left, or an error. */
static int settle_subjects(struct examination *examination)
{
    char *paths;
    int left = 0;
    const int own = pvm_tidtohost(pvm_mytid());
    char *addresses = mem_strdup(inquire_quietly("addresses", own));
    const int status = pvm_inquire("paths", own, 0, &paths);
    ARRAY_EACH(subject, examination->subjects, examination->count) {
        if (status < 0 || subject->is_done)
            continue;
        const bool is_listed = find_path(subject, paths, &examination->facts);
        const bool is_best = !is_listed && (subject->is_direct || !subject->probe);
        subject->is_done = subject->asked_at <= 0 &&
                           subject->rounds >= (is_best ? ROUNDS_MIN : ROUNDS_MAX);
        if (subject->is_done)
            write_subject(subject, is_listed ? &examination->facts : NULL, addresses,
                          examination->output);
        else
            left++;
    }
    mem_free(addresses);
    return status < 0 ? status : left;
}

static int list_subjects(struct examination *examination)
{
    struct pvmhostinfo *hosts = NULL;
    int count = 0;
    const int own = pvm_tidtohost(pvm_mytid()), status = pvm_config(&count, NULL, &hosts);
    examination->subjects = allocate((size_t)count + 1, sizeof(*examination->subjects));
    ARRAY_EACH(host, hosts, count) {
        if (host->hi_tid != own)
            text_addf(&examination->subjects[examination->count++].name, "%s", host->hi_name);
    }
    return status;
}

static int examine_subjects(struct examination *examination, const char *private_name,
                            const char *usual_name)
{
    int status = list_subjects(examination);
    ARRAY_EACH(subject, examination->subjects, examination->count)
        spawn_probe(subject, private_name, usual_name);
    pvm_initsend(PvmDataDefault);
    pack_programs();
    for (int left = examination->count; left > 0 && status >= 0;) {
        status = ask_probes(examination);
        if (status >= 0)
            status = await_answers(examination);
        if (status >= 0)
            status = left = settle_subjects(examination);
    }
    return status;
}

int check_facts_gather(const char *private_name, const char *usual_name, FILE *output)
{
    struct examination examination = {.output = output};
    pvm_setopt(PvmRoute, PvmAllowDirect);
    int status = copy_topic(output, "added");
    if (status >= 0)
        status = copy_topic(output, "versions");
    if (status >= 0)
        status = examine_subjects(&examination, private_name, usual_name);
    ARRAY_EACH(subject, examination.subjects, examination.count) {
        strbuf_fini(&subject->name);
        strbuf_fini(&subject->unprobed);
        strbuf_fini(&subject->answer);
    }
    mem_free(examination.subjects);
    facts_fini(&examination.facts);
    return MIN_OF(status, 0);
}
