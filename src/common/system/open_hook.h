/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The recorder, which fills the record of base/open_record.h. It watches a program in one of two
 * ways, which it chooses anew at each exec.
 *
 * Most programs preload the library OPEN_HOOK, which is installed beside PVM's MPI libraries. It
 * stands in for the C library's calls that take a path, and so sees C, C++, Fortran, Rust, Python
 * and their libraries. It takes itself out of LD_PRELOAD, so that the program neither sees it nor
 * sends it to other computers, and puts itself back at each exec, whatever the environment.
 *
 * Static, Go and 32-bit programs would bypass or refuse it. These start as
 *     HELPER --watch-program RECORD TURN FILE ARGV0 ARGUMENT...
 * The helper installs a seccomp filter, and becomes the program. A process of its own, the
 * *watcher*, notes each call and lets it go on. It ends with the last of the program's descendants.
 *
 * These are left out:
 *   - /proc, /sys, /dev, and Python's __pycache__, where a read counts for the module's source;
 *   - misses in the system's directories, such as /usr and /etc; the library keeps those of
 *     software apart, with the failures of dlopen() (enum open_lack);
 *   - hits on root's files outside the home, except on programs that are executed, and on the
 *     top-level modules of site-packages and dist-packages. For root itself, only the files in the
 *     system's directories count as such.
 *
 * Neither way sees io_uring, and the library does not see a system call in assembly language.
 * Only 64-bit Linux has a recorder.
 */
#ifndef SYSTEM_OPEN_HOOK_H
#define SYSTEM_OPEN_HOOK_H

#include "base/open_record.h"

#define OPEN_HOOK "libpvm-opens.so"
#define OPEN_HOOK_OPTION "--watch-program"
#define OPEN_WATCHER_NAME "pvm-watcher" /* as `ps` shows it */
/* The record's |turn|. A "-" before it has the library hide this variable and the record's. */
#define OPEN_HOOK_TURN "PVMFOLDERTURN"
#define OPEN_HOOK_ASAN_OPTION "verify_asan_link_order=0"
/* The library's `bool (bool is_paused)`, for the calling thread. It returns the old state. */
#define OPEN_HOOK_PAUSE "pvm_opens_pause"
#define OPEN_HOOK_PAUSED "PVMFOLDERPAUSED" /* with it, the first thread begins paused */

extern const bool open_hook_exists;

/* The arguments of execve(). */
struct open_start {
    const char *path;
    char *const *argv, *const *environment;
};

/* Changes |start| so that the program is watched, or notes the gap. It will start in |directory|,
 * or in ours for nullptr. All of |record| is mapped. Returns the memory that |start| then needs,
 * for free(); or nullptr. */
void *open_hook_attach(struct open_record *record, const char *record_path, const char *directory,
                       struct open_start *start);

/* Notes an |event| of a process that is not watched. All of |record| is mapped. */
void open_hook_note(struct open_record *record, const char *record_path, const char *name,
                    enum open_event event);

/* While it |is_paused|, this thread's calls are left out of the record, except for the programs
 * that it starts. Returns the old state. */
bool open_hook_pause(bool is_paused);

/* The helper. It takes the words behind its option, and returns only after a failure. */
int open_hook_main(char **words);

#endif
