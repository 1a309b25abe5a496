/* SPDX-License-Identifier: BSD-3-Clause */
/* The frame of the recorder's library (system/open_hook.h): its beginning in a process, and the way
 * from a hook to the function that it hides. The library is linked without a C library, so that it
 * asks for no version of one. */
#ifndef SYSTEM_LINUX_OPEN_LIBRARY_H
#define SYSTEM_LINUX_OPEN_LIBRARY_H

#include "system/linux/open_notes.h"

struct next {
    void *_Atomic function;
};

#define PER_THREAD static thread_local __attribute__((tls_model("initial-exec")))
#define WEAK __attribute__((weak, visibility("default")))
#define AS(name) __asm__(name) __attribute__((visibility("default")))

/* Declares hook_|name|, which the program calls as |name|, and begins its definition. */
#define HOOK(type, name, ...)                                                                      \
    type hook_##name(__VA_ARGS__) AS(#name);                                                       \
    type hook_##name(__VA_ARGS__)

/* The hidden function. If the C library lacks it, this fails with ENOSYS. */
#define NEXT(name) NEXT_VERSION(name, false)
#define NEXT_VERSION(name, is_old)                                                                 \
    (__extension__({                                                                               \
        static struct next next;                                                                   \
        void *function = next.function;                                                            \
        (__typeof__(&hook_##name))(function ? function : library_find(&next, #name, is_old));      \
    }))

/* Some functions of glibc have an old version that behaves otherwise, and a program must get the
 * one that it was linked with. This defines both, with |is_old| for the |body|. */
#if defined(__x86_64__)
#define FIRST_VERSION "GLIBC_2.2.5"
#elif defined(__aarch64__)
#define FIRST_VERSION "GLIBC_2.17"
#endif
#define ONE_VERSION_HOOK(type, name, version, body, ...)                                           \
    HOOK(type, name, __VA_ARGS__)                                                                  \
    {                                                                                              \
        constexpr bool is_old = false;                                                             \
        return body;                                                                               \
    }
#define TWO_VERSIONS_HOOK(type, name, version, body, ...)                                          \
    type hook_##name(__VA_ARGS__) AS("hook_" #name);                                               \
    type hook_old_##name(__VA_ARGS__) AS("hook_old_" #name);                                       \
    __asm__(".symver hook_" #name "," #name "@@" version "\n"                                      \
            ".symver hook_old_" #name "," #name "@" FIRST_VERSION);                                \
    type hook_##name(__VA_ARGS__)                                                                  \
    {                                                                                              \
        constexpr bool is_old = false;                                                             \
        return body;                                                                               \
    }                                                                                              \
    type hook_old_##name(__VA_ARGS__)                                                              \
    {                                                                                              \
        constexpr bool is_old = true;                                                              \
        return body;                                                                               \
    }
#ifdef FIRST_VERSION
#define VERSIONED_HOOK TWO_VERSIONS_HOOK
#else
#define VERSIONED_HOOK ONE_VERSION_HOOK
#endif
/* For a change that is older than the other processors. */
#ifdef __x86_64__
#define EARLY_VERSIONED_HOOK TWO_VERSIONS_HOOK
#else
#define EARLY_VERSIONED_HOOK ONE_VERSION_HOOK
#endif

void *library_find(struct next *next, const char *name, bool is_old);
bool library_has(const char *name);
/* True if both addresses are in the program, or in the same shared library. */
bool library_is_in_one_object(const void *one, const void *other);
bool library_is_in_program(const void *address);
/* True if a loaded file has the last name |name|, or that as its DT_SONAME. */
bool library_is_loaded(const char *name);
/* The path of the file that has |address|, or "". */
const char *library_path_of(const void *address);

/* The view of this process, or one without a record while this thread is paused. */
struct view *library_view(void);
/* The same in spite of a pause. */
struct view *library_own_view(void);
/* False in the child of vfork(), which must not change what we know of its parent. */
bool library_owns_memory(void);
/* The working directory will change without our knowledge. */
void library_distrust_directory(void);
/* Call it before the process ends. */
void library_end(void);

#endif
