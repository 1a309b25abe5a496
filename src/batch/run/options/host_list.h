/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Lists the hosts that the options of a run name, by hostfile/hostfile.h. The daemon gets the lines
 * without the forms of GNU parallel.
 *
 * A struct of zeros is an empty list. No I/O.
 */
#ifndef RUN_OPTIONS_HOST_LIST_H
#define RUN_OPTIONS_HOST_LIST_H

#include "base/thresholds.h"
#include "run/util/text.h"

enum listed_kind {
    LISTED_HERE,
    LISTED_NAMELESS, /* local or slurm: the daemon gives it a name */
    LISTED_NAMED
};

struct listed_host {
    enum listed_kind kind;
    struct strbuf name;  /* in the virtual machine; before host_list_bind() that of its line */
    struct strbuf line;  /* with its options; empty if it is invalid, or was read from a journal */
    struct strbuf login; /* as the user wrote it, without the processors */
    struct strbuf spec;  /* for pvm_addhosts(); empty if that call cannot add this host */
    uint32_t processors; /* 0 = not given */
    uint32_t slots;      /* of slots=, or else |processors| */
    char load[THRESHOLD_TEXT_BYTES], memfree[THRESHOLD_TEXT_BYTES]; /* "" = not given */
    bool is_of_file;
    bool is_origin; /* a journal's entry for the host on which the run was started */
};

struct host_list {
    struct listed_host *hosts;
    size_t count, capacity;
    struct strbuf text;    /* the files as one hostfile for the daemon, line for line */
    struct strbuf origins; /* word list: the name of each file, and its first line in |text| */
    struct strbuf warning; /* of run/options/hostfiles.h, for the user; or empty */
    size_t line_count;
    bool is_rewritten; /* false: there is one file, and the daemon can read that file itself */
};

/* |option| is a name with its sign, such as "slurm=". */
bool host_list_has_option(const struct listed_host *host, const char *option);
/* True if it states no login, address, port or gateway. */
bool host_list_is_bare(const struct listed_host *host);
/* True for ":", and for a plain "localhost". */
bool host_list_is_here(const struct listed_host *host);
/* Says that the entry |index| means the host |name|, or with ":" the user's own. Its |spec| then
 * brings that host back under this name; a bare name takes the way there from |line|, unless that
 * is empty. Returns true if the entry has changed. */
bool host_list_bind(const struct host_list *list, size_t index, const char *name, const char *line);
/* The same for a RECORD_BOUND of run/protocol/protocol.h. */
void host_list_take_binding(const struct host_list *list, uint64_t index, struct rd body);
void host_list_fini(struct host_list *list);
/* One host of -S, or several on lines of their own. Both take text from host_lines_anchor(). */
void host_list_add_list(struct host_list *list, const char *text);
void host_list_add_file(struct host_list *list, const char *name, const char *text);
/* True if pvm_addhosts() can bring it back under its name. */
bool host_list_can_return(const struct listed_host *host);
/* The file from which *|line| of |text| comes; *|line| becomes the line there. */
const char *host_list_origin(const struct host_list *list, size_t *line);

#endif
