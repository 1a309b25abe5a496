/* SPDX-License-Identifier: BSD-3-Clause */
/* The bytes that pass between judge and witness. Evidence is a sequence of facts. Detached runs
 * store both (dev/journal.md), so the numbers here never change. No I/O. */
#ifndef RUN_VERDICT_FACTS_H
#define RUN_VERDICT_FACTS_H

#include "os/digest.h"
#include "run/verdict/file_identity.h"
#include "run/verdict/work.h"

struct brief {
    enum work_kind work;
    bool keeps_own_packages;
    bool allows_unwatched; /* on a system without a recorder */
    bool has_all_entries;  /* |entries| is complete */
    uint64_t began_us;     /* since 1970, by her clock */
    struct strbuf directory, home;
    struct strbuf venv, python; /* her active one, and the python3 of her PATH; may be empty */
    /* Word lists. */
    struct strbuf per_host; /* a pattern that leads out of the directory is absolute */
    struct strbuf tops;     /* the paths of the entries of / and of her home */
    struct strbuf entries;  /* of her directory, each behind the digit of its enum ignore_reason */
};

void brief_write(const struct brief *brief, struct strbuf *bytes);
/* False if |bytes| are damaged. Free |brief| in both cases. */
bool brief_read(struct brief *brief, struct rd bytes);
/* True if |path| lies in her directory, unless that is her home or above it. */
bool brief_has_in_project(const struct brief *brief, const char *path);
void brief_fini(struct brief *brief);

enum fact_kind {
    FACT_READ, /* it has the size, and the digest if that is known */
    FACT_LOOK, /* only the status was read; it has the size */
    FACT_MISS,
    FACT_LISTING, /* |detail| has the visible names, each behind a slash */
    FACT_WRITE,   /* as a read; |detail| is the nearest directory above that was there before */
    FACT_REMOVAL,
    FACT_PACKAGE, /* |path| holds Python's packages; |detail| is "NAME VERSION" */
    FACT_GAP,     /* the record is incomplete; |detail| says why */
    FACT_SHARED,  /* tasks have shared a file between their copies; |detail| is the verdict */
    /* The program |path| could not load a library. |detail| has two lines: the name or her path of
     * that, and LD_LIBRARY_PATH. */
    FACT_UNLOADED,
    FACT_LACK,     /* work has failed, and has missed |path|; see the flags for other kinds */
    FACT_SOFTWARE, /* |detail| says why the host cannot use her software, or is empty if it can */
    FACT_KINDS
};

enum fact_flag {
    FACT_IS_INSIDE = 1,           /* it was used in the copy, and not by its absolute path */
    FACT_IS_BARE = 2,             /* there, or beside the copy, only a part of her files was sent */
    FACT_WAS_MADE = 4,            /* after the miss, the programs have created it */
    FACT_IN_OWN_PROJECT = 8,      /* the host's own version of her directory has it */
    FACT_IS_DATED = 16,           /* |time_us| is since 1970 */
    FACT_IS_OF_PROGRAM = 32,      /* every host would have this gap */
    FACT_IS_APART = 64,           /* the packages are those of an environment that is not in PATH */
    FACT_IS_BESIDE_PROGRAM = 128, /* that runs from the host's cache */
    FACT_IS_TEMPORARY = 256, /* below /tmp or its like; |detail| is the first directory there */
    FACT_IS_SENT = 512,      /* the program runs from the host's cache */
    FACT_IS_SERVED = 1024,   /* all hosts had one directory, so another may have removed the file */
    FACT_CANNOT_RETURN = 1 << 24, /* --return would not find the file, or not join its lines */
    FACT_IS_FOR_OUTPUT = 1 << 25, /* a new name was to lie in the missed directory */
    FACT_IS_WITHHELD = 1 << 26,   /* she has added a file at or below it, which was not sent */
    /* Of a FACT_LACK: */
    FACT_IS_LIBRARY = 2048, /* it is described as by a FACT_UNLOADED */
    FACT_IS_MODULE = 4096,  /* |detail| is the name of a Python package */
    FACT_IS_OFFERED = 8192, /* it is a part of her offer (base/software.h) */
    /* Of a FACT_SOFTWARE: */
    FACT_SEES_HER_SYSTEM = 16384,
    FACT_MAY_MISS_OWN = 32768, /* work has failed there, and she has not asked for that */
    FACT_HAS_SHIPMENT = 65536  /* --ship has sent her environment */
};

/* Its strings are borrowed. */
struct fact {
    enum fact_kind kind;
    unsigned flags;
    const char *path;   /* the corresponding absolute path on her computer */
    const char *detail; /* nullptr = "" */
    uint64_t time_us;   /* so long before it was reported */
    uint64_t size_bytes;
    struct digest digest;
    struct file_identity identity; /* with a size, and of a missed file that has come since */
};

void fact_write(const struct fact *fact, struct strbuf *evidence);
/* False at the end, and at damaged bytes, after which |evidence| is bad. */
bool fact_read(struct rd *evidence, struct fact *fact);
/* Reads the first |fact| of that |kind|, or returns false. */
bool fact_find(struct rd evidence, enum fact_kind kind, struct fact *fact);

#endif
