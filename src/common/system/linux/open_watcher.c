/* SPDX-License-Identifier: BSD-3-Clause */
/* It declares the kernel's interface itself, since the headers of old systems lack it. */
#include "system/linux/open_watcher.h"

#include "base/check.h"
#include "base/each.h"
#include "system/descriptors.h"
#include "system/linux/open_tracer.h"
#include "system/open_hook.h"
#include "system/passing.h"
#include "system/self.h"

#include <elf.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/filter.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/ioctl.h>
#include <sys/prctl.h>
#include <sys/utsname.h>
#include <sys/wait.h>
#include <unistd.h>

#if defined(__x86_64__) && !defined(SYS_seccomp)
#define SYS_seccomp 317
#elif defined(__aarch64__) && !defined(SYS_seccomp)
#define SYS_seccomp 277
#endif

struct call_data {
    int32_t number;
    uint32_t processor;
    uint64_t instruction, arguments[CALL_ARGUMENTS];
};

struct notification {
    uint64_t id;
    uint32_t thread, flags;
    struct call_data data;
};

struct answer {
    uint64_t id;
    int64_t value;
    int32_t error;
    uint32_t flags;
};

#define RECEIVE _IOWR('!', 0, struct notification)
#define SEND _IOWR('!', 1, struct answer)
#define SET_FLAGS _IOW('!', 4, uint64_t)

enum {
    SET_FILTER = 1,
    KEEPS_SPECULATION = 1 << 2, /* else old kernels slow the program down */
    GIVES_LISTENER = 1 << 3,
    WAITS_KILLABLY = 1 << 5, /* Linux 5.19: a signal does not interrupt a call that we have taken */
    WAKES_ON_SAME_CPU = 1,   /* Linux 6.6 */
    GOES_ON = 1,
    RETURN_NOTIFY = 0x7fc00000,
    RETURN_ALLOW = 0x7fff0000,
    INSTRUCTIONS_MAX = 512,
    IS_LITTLE_ENDIAN = 0x40000000,
    PROCESSOR_I386 = EM_386 | IS_LITTLE_ENDIAN
};

extern const Elf64_Ehdr own_header __asm__("__ehdr_start") __attribute__((visibility("hidden")));

/* ---- the filter ---- */

struct filter {
    struct sock_filter instructions[INSTRUCTIONS_MAX];
    unsigned short count;
    bool counts_open_files, traces;
};

static void add(struct filter *filter, uint16_t code, uint32_t value, uint8_t skipped_if_false)
{
    CHECK(filter->count < INSTRUCTIONS_MAX);
    filter->instructions[filter->count++] = (struct sock_filter){code, 0, skipped_if_false, value};
}

static void add_load(struct filter *filter, size_t offset)
{
    add(filter, BPF_LD | BPF_W | BPF_ABS, (uint32_t)offset, 0);
}

static void add_notified(struct filter *filter, int value)
{
    if (value == CALL_NO_NUMBER)
        return;
    add(filter, BPF_JMP | BPF_JEQ | BPF_K, (uint32_t)value, 1);
    add(filter, BPF_RET | BPF_K, RETURN_NOTIFY, 0);
}

static void add_load_argument(struct filter *filter, size_t index)
{
    const size_t low_half = own_header.e_ident[EI_DATA] == ELFDATA2LSB ? 0 : sizeof(uint32_t);
    add_load(filter, offsetof(struct call_data, arguments) + index * sizeof(uint64_t) + low_half);
}

/* A seek from the start asks nothing, and some programs make very many. */
static void add_seeks(struct filter *filter, int number, size_t origin_index)
{
    add(filter, BPF_JMP | BPF_JEQ | BPF_K, (uint32_t)number, 6);
    add_load_argument(filter, origin_index);
    add_notified(filter, SEEK_CUR);
    add_notified(filter, SEEK_END);
    add(filter, BPF_RET | BPF_K, RETURN_ALLOW, 0);
}

/* Go calls fcntl() several times for each file, so only its locks are passed on. */
static void add_locks(struct filter *filter, int number, bool is_i386)
{
    const int commands[] = {F_SETLK,
                            F_SETLKW,
                            OWN_DESCRIPTION_SETLK,
                            OWN_DESCRIPTION_SETLKW,
                            is_i386 ? I386_SETLK64 : F_SETLK,
                            is_i386 ? I386_SETLKW64 : F_SETLKW};
    add(filter, BPF_JMP | BPF_JEQ | BPF_K, (uint32_t)number, 2 * ARRAY_LEN(commands) + 2);
    add_load_argument(filter, 1);
    ARRAY_EACH(command, commands, ARRAY_LEN(commands))
        add_notified(filter, *command);
    add(filter, BPF_RET | BPF_K, RETURN_ALLOW, 0);
}

static void add_processor(struct filter *filter, uint32_t processor)
{
    const bool is_i386 = processor == PROCESSOR_I386;
    add(filter, BPF_JMP | BPF_JEQ | BPF_K, processor, 0);
    const size_t begin = filter->count;
    add_load(filter, offsetof(struct call_data, number));
    ARRAY_EACH(known, system_calls, system_call_count)
        add_notified(filter, is_i386 ? known->i386_number : known->number);
    if (filter->traces)
        ARRAY_EACH(call, forking_calls, forking_call_count)
            add_notified(filter, is_i386 ? call->i386_number : call->number);
    if (filter->counts_open_files) {
        add_notified(filter, is_i386 ? I386_CLOSE : SYS_close);
        add_notified(filter, is_i386 ? I386_EXIT_GROUP : SYS_exit_group);
    }
    add_notified(filter, is_i386 ? I386_FSTAT64 : SYS_fstat);
    add_seeks(filter, is_i386 ? I386_LSEEK : SYS_lseek, 2);
    if (is_i386)
        add_seeks(filter, I386_LLSEEK, 4);
    add_locks(filter, is_i386 ? I386_FCNTL : SYS_fcntl, is_i386);
    if (is_i386)
        add_locks(filter, I386_FCNTL64, true);
    add(filter, BPF_RET | BPF_K, RETURN_ALLOW, 0);
    CHECK(filter->count - begin <= UINT8_MAX);
    filter->instructions[begin - 1].jf = (uint8_t)(filter->count - begin);
}

/* The kernel checks the flags before it finds that there is no filter. */
static bool accepts(unsigned flags)
{
    return syscall(SYS_seccomp, SET_FILTER, flags, nullptr) < 0 && errno == EFAULT;
}

static bool has_notifications(void)
{
    struct utsname system;
    char *rest;
    if (uname(&system) < 0)
        return false;
    const long major = strtol(system.release, &rest, 10);
    return (major > 5 || (major == 5 && *rest && strtol(rest + 1, nullptr, 10) >= 8)) &&
           accepts(GIVES_LISTENER);
}

/* Returns the listener, or -1. */
static int install_filter(bool counts_open_files, bool traces)
{
    constexpr uint32_t is_wide = 0x80000000;
    const uint32_t order = own_header.e_ident[EI_DATA] == ELFDATA2LSB ? IS_LITTLE_ENDIAN : 0;
    unsigned flags = GIVES_LISTENER | KEEPS_SPECULATION;
    struct filter filter = {.counts_open_files = counts_open_files, .traces = traces};
    add_load(&filter, offsetof(struct call_data, processor));
    add_processor(&filter, own_header.e_machine | is_wide | order);
    if (own_header.e_machine == EM_X86_64)
        add_processor(&filter, PROCESSOR_I386);
    add(&filter, BPF_RET | BPF_K, RETURN_ALLOW, 0);
    if (accepts(flags | WAITS_KILLABLY))
        flags |= WAITS_KILLABLY;
    if (prctl(PR_SET_NO_NEW_PRIVS, 1L, 0L, 0L, 0L) < 0)
        return -1;
    return (int)syscall(SYS_seccomp, SET_FILTER, flags,
                        &(struct sock_fprog){filter.count, filter.instructions});
}

/* ---- the watcher ---- */

/* |traced| is the program, if its children are to be traced; or else 0. */
static void answer_one(struct view *view, int listener, pid_t traced)
{
    struct notification notification = {};
    if (ioctl(listener, RECEIVE, &notification) < 0)
        return;
    struct watched_call made = {.thread = (pid_t)notification.thread,
                                .is_i386 = notification.data.processor == PROCESSOR_I386,
                                .number = notification.data.number};
    for (size_t i = 0; i < CALL_ARGUMENTS; i++)
        made.arguments[i] = notification.data.arguments[i] &
                            (made.is_i386 ? UINT32_MAX : UINT64_MAX);
    if (!traced || !tracer_follow(&made, traced))
        watched_note(view, &made);
    ioctl(listener, SEND, &(struct answer){.id = notification.id, .flags = GOES_ON});
}

static void answer_all(struct view *view, int listener, pid_t traced)
{
    struct pollfd polls[] = {{.fd = listener, .events = POLLIN},
                             {.fd = traced ? tracer_open() : -1, .events = POLLIN}};
    while (poll(polls, ARRAY_LEN(polls), -1) < 0 || !(polls[0].revents & (POLLHUP | POLLNVAL))) {
        if (polls[1].revents & POLLIN)
            tracer_resume(polls[1].fd);
        if (polls[0].revents & POLLIN)
            answer_one(view, listener, traced);
    }
}

/* It must keep none of the job's pipes, nor its directory. */
[[noreturn]] static void serve(struct view *view, int socket, pid_t traced)
{
    pid_t self = getpid();
    int listener = -1;
    size_t count = 0;
    char byte;
    sigset_t all;
    sigfillset(&all);
    sigprocmask(SIG_SETMASK, &all, nullptr);
    self_set_name(OPEN_WATCHER_NAME);
    setsid();
    descriptors_close_others(&socket, 1);
    if (chdir("/") < 0 ||
        passing_send(socket, &(struct iovec){&self, sizeof(self)}, 1, nullptr, 0) < 0 ||
        passing_receive(socket, &(struct iovec){&byte, 1}, 1, &listener, &count, 1) <= 0 ||
        count == 0)
        _exit(0);
    close(socket);
    ioctl(listener, SET_FLAGS, WAKES_ON_SAME_CPU);
    answer_all(view, listener, traced);
    watched_end(view);
    _exit(0);
}

/* The watcher's parent ends at once, so that the program has no child that it does not know. It
 * sends no SIGCHLD, which would stay pending in a program that blocks that. */
static void start_orphan(struct view *view, int socket, pid_t traced)
{
    const long parent = syscall(SYS_clone, 0L, 0L, 0L, 0L, 0L);
    if (parent == 0) {
        if (fork() == 0)
            serve(view, socket, traced);
        _exit(0);
    }
    while (parent > 0 && waitpid((pid_t)parent, nullptr, (int)__WALL) < 0 && errno == EINTR)
        continue;
}

bool watcher_start(struct view *view)
{
    int ends[2], listener = -1;
    pid_t watcher;
    if (!has_notifications() || socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) < 0)
        return false;
    const bool traces = tracer_is_needed();
    start_orphan(view, ends[1], traces ? getpid() : 0);
    close(ends[1]);
    if (read(ends[0], &watcher, sizeof(watcher)) == sizeof(watcher)) {
        prctl(PR_SET_PTRACER, (unsigned long)watcher, 0L, 0L, 0L);
        listener = install_filter(view->record->site_count > 0, traces);
    }
    /* A close() would wait for an answer that nobody can give. */
    if (listener >= 0 && passing_send(ends[0], &(struct iovec){"", 1}, 1, &listener, 1) < 0) {
        view_note_gap(view, OPEN_GAP_NO_SECCOMP);
        raise(SIGKILL);
    }
    fd_close(&ends[0]);
    return listener >= 0 && close(listener) == 0;
}
