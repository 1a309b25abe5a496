/* SPDX-License-Identifier: BSD-3-Clause */
/* The promises of the headers of src/common/system. It is linked once with linux/ and, with
 * IS_POSIX, once with posix/. */
#include "system/alarm.h"
#include "system/children.h"
#include "system/datagrams.h"
#include "system/descriptors.h"
#include "system/doorbell.h"
#include "system/library.h"
#include "system/machine.h"
#include "system/memfile.h"
#include "system/passing.h"
#include "system/proctable.h"
#include "system/self.h"
#include "system/start.h"
#include "system/waitset.h"
#include "system/wakeup.h"

#include "base/check.h"
#include "tap.h"

#include <errno.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <poll.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/wait.h>

static bool is_readable(int fd, int timeout_ms)
{
    return poll(&(struct pollfd){.fd = fd, .events = POLLIN}, 1, timeout_ms) == 1;
}

static void test_closing(void)
{
    enum { FIRST = 100 };
    for (int fd = FIRST; fd < FIRST + 4; fd++)
        dup2(STDOUT_FILENO, fd);
    descriptors_close(FIRST + 3, FIRST + 2);
    descriptors_close(FIRST + 1, FIRST + 2);
    for (int i = 0; i < 4; i++)
        EQUAL(close(FIRST + i) == 0, i == 0 || i == 3, "only the range is closed");
}

static int shortages; /* so many sends fail */

ssize_t send(int fd, const void *buf, size_t n, int flags)
{
    if (shortages == 0)
        return sendto(fd, buf, n, flags, NULL, 0);
    errno = --shortages ? ENOBUFS : ENOMEM;
    return -1;
}

static void test_doorbell(void)
{
    int ends[2];
    doorbell_open(ends);
    EQUAL(fcntl(ends[0], F_GETFD) & fcntl(ends[1], F_GETFD), FD_CLOEXEC, "it closes on exec");
    OK(!doorbell_clear(ends[0]), "a silent doorbell does not block");
    OK(doorbell_ring(ends[1]) && is_readable(ends[0], 0), "a ring makes it readable");
    OK(doorbell_clear(ends[0]) && !is_readable(ends[0], 0), "until it is cleared");
    shortages = 2;
    OK(doorbell_ring(ends[1]) && doorbell_clear(ends[0]), "a lack of buffers loses no ring");
    shortages = 0;
    OK(doorbell_is_valid(ends[1]) && !doorbell_is_valid(STDIN_FILENO), "others are no doorbells");
    const int copy = dup(ends[1]);
    doorbell_close(ends);
    doorbell_ring(copy);
    OK(close(copy) == 0, "a ring that nobody hears raises no signal");
}

/* The id of the set's only event, or -1. */
static int event_of(int set, int timeout_ms)
{
    uint32_t ids[WAITSET_EVENTS_MAX];
    return waitset_take(set, ids, NULL, 0, timeout_ms) == 1 ? (int)ids[0] : -1;
}

static void test_waitset(void)
{
    enum { STREAM = 1, DOORBELL, TIMER };
    int pair[2], ends[2];
    uint32_t ids[WAITSET_EVENTS_MAX];
    const int set = waitset_create(), timer = waitset_timer_open();
    CHECK(socketpair(AF_UNIX, SOCK_STREAM, 0, pair) == 0 && doorbell_open(ends) == 0);
    CHECK(waitset_add(set, pair[0], WAITSET_STREAM, STREAM) == 0 &&
          waitset_add(set, ends[0], WAITSET_DOORBELL, DOORBELL) == 0 &&
          waitset_add(set, timer, WAITSET_STREAM, TIMER) == 0);
    const int shown = waitset_descriptor(set);
    OK(event_of(set, 0) < 0 && !is_readable(shown, 0), "a new set has no event");
    doorbell_ring(ends[1]);
    OK(is_readable(shown, -1), "a ring makes its descriptor readable");
    OK(event_of(set, -1) == DOORBELL && event_of(set, 0) < 0, "and is one event");
    waitset_update(set);
    OK(!is_readable(shown, 0), "after which the descriptor is silent");
    waitset_timer_set(timer, 1);
    OK(is_readable(shown, -1) && event_of(set, -1) == TIMER, "a timer in the past is an event");
    waitset_timer_set(timer, UINT64_MAX);
    waitset_change(set, pair[0], WAITSET_OUTPUT, STREAM);
    OK(event_of(set, -1) == STREAM && event_of(set, 0) == STREAM, "room for output lasts");
    waitset_remove(set, pair[0]);
    struct pollfd other = {.fd = pair[0], .events = POLLOUT};
    OK(waitset_take(set, ids, &other, 1, -1) == 0 && other.revents, "others end a sleep too");
    waitset_close(set);
}

static void test_memfile(void)
{
    enum { SIZE = 1 << 20 };
    uint64_t size_bytes = 0;
    const int fd = memfile_create("a name that is longer than macOS allows", SIZE);
    const int copy = memfile_read_only(fd);
    OK(memfile_check(copy, &size_bytes) == 0 && size_bytes == SIZE, "a peer learns the size");
    OK(memfile_check(open("/bin/sh", O_RDONLY), &size_bytes) < 0, "and refuses another file");
    uint8_t *ours = memfile_map(fd, SIZE, PROT_READ | PROT_WRITE);
    const uint8_t *theirs = memfile_map(copy, SIZE, PROT_READ);
    CHECK(ours && theirs && memfile_allocate(fd, 0, SIZE) == 0);
    ours[SIZE - 1] = 7;
    EQUAL(theirs[SIZE - 1], 7, "both see the same bytes");
}

static void test_self(void)
{
    char path[4096];
    struct process process;
    OK(self_program(path, sizeof(path)) && *path == '/' && strstr(path, "/system_"),
       "the own program is found");
    OK(proctable_read(getpid(), &process) && process.parent == getppid() &&
           strncmp(process.name, "system_", 7) == 0 && process.resident_bytes > 0,
       "and is in the process table");
}

static void test_wakeup(void)
{
    struct wakeup wakeup;
    wakeup_init(&wakeup);
    wakeup_post(&wakeup);
    OK(wakeup_wait(&wakeup, INT64_MAX), "a post before the wait counts");
    OK(!wakeup_wait(&wakeup, 1), "once");
    wakeup_fini(&wakeup);
}

static void test_passing(void)
{
    int pair[2], ends[2], got[2] = {-1, -1};
    size_t count = 0;
    char byte = 'x';
    struct iovec part = {&byte, 1};
    CHECK(socketpair(AF_UNIX, SOCK_STREAM, 0, pair) == 0 && descriptors_pipe(ends) == 0);
    EQUAL(passing_send(pair[0], &part, 1, ends, 2), 1, "both ends of a pipe go with a byte");
    close(ends[0]);
    close(ends[1]);
    EQUAL(passing_receive(pair[1], &part, 1, got, &count, 1), 1, "the byte comes");
    OK(count == 1 && fcntl(got[0], F_GETFD) == FD_CLOEXEC, "with one end, which closes on exec");
    OK(is_readable(got[0], 0), "the end without room was closed");
}

static int fail_with_context(const struct start *start)
{
    return *(const int *)start->context;
}

static void test_start(void)
{
    int failure = ENOEXEC, status = 0;
    const struct start plan = {
        .exec = fail_with_context, .context = &failure, .files = {-1, -1, -1}, .keep_fd = -1};
    struct start start = plan;
    pid_t pid = 0;
    start_prepare();
    const int result = start_quickly(&start, &pid);
    OK(result == ENOEXEC || result < 0, "a failed exec is reported, or this way is refused");
    failure = 0;
    start = plan;
    EQUAL(start_by_fork(&start, &pid), 0, "a child that reports nothing has started");
    OK(waitpid(pid, &status, 0) == pid && WEXITSTATUS(status) == 127, "and ends with 127");
}

static void test_datagrams(void)
{
    struct sockaddr_in self = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t length = sizeof(self);
    static uint8_t room[DATAGRAMS_RECEIVE_MAX][16];
    struct datagram_run out[2], in[DATAGRAMS_RECEIVE_MAX];
    const int fd = socket(AF_INET, SOCK_DGRAM, 0);
    CHECK(fcntl(fd, F_SETFL, O_NONBLOCK) == 0 && bind(fd, (struct sockaddr *)&self, length) == 0 &&
          getsockname(fd, (struct sockaddr *)&self, &length) == 0);
    datagrams_prepare(fd, AF_INET);
    for (size_t i = 0; i < 2; i++) {
        out[i] = (struct datagram_run){
            .bytes = room[0], .length = 3 + i, .segment_bytes = 3 + i, .address_length = length};
        memcpy(&out[i].address, &self, length);
    }
    EQUAL(datagrams_send(fd, out, 2), 2, "two datagrams go in one call");
    for (size_t came = 0; came < 2 && is_readable(fd, -1);) {
        for (size_t i = 0; i < DATAGRAMS_RECEIVE_MAX; i++)
            in[i] = (struct datagram_run){.bytes = room[i], .length = sizeof(room[i])};
        const int count = datagrams_receive(fd, in);
        CHECK(count > 0);
        for (int i = 0; i < count; i++, came++)
            OK(in[i].length == 3 + came && in[i].segment_bytes == 3 + came &&
                   memcmp(&in[i].address, &self, length) == 0,
               "each comes with its length and sender");
    }
    OK(datagrams_receive(fd, in) < 0 && errno == EAGAIN, "then the socket is empty");
    OK(!datagrams_take_error(fd, &in[0].address), "and has no error");
}

#ifdef IS_POSIX

static void test_own_folder(void)
{
    OK(alarm_open(alarm_clock()) < 0 && errno == ENOSYS, "there is no alarm");
    OK(memfile_open("test") < 0 && errno == ENOSYS, "no file in memory");
    OK(children_end_descriptor(getpid()) < 0 && errno == ENOTSUP, "no descriptor of a child");
    OK(!proctable_is_direct(), "the process table is that of ps");
    EQUAL(machine_cpus_affine(), machine_cpus_online(), "a process may use all processors");
}

#else

static void note_child(void *context, pid_t pid)
{
    *(pid_t *)context = pid == *(pid_t *)context ? 0 : *(pid_t *)context;
}

static void test_own_folder(void)
{
    char path[4096], link[PROCTABLE_PATH_BYTES], name[7];
    struct stat named = {0}, linked = {0};
    const int fd = alarm_open(alarm_clock());
    alarm_set(fd, 0);
    OK(is_readable(fd, -1), "an alarm in the past rings");
    alarm_set(fd, UINT64_MAX);
    OK(!is_readable(fd, 0), "until it is set anew");
    OK(self_program(path, sizeof(path)) && stat(path, &named) == 0, "the own program is found");
    OK(proctable_file(getpid(), open(path, O_RDONLY), link) && stat(link, &linked) == 0 &&
           linked.st_ino == named.st_ino,
       "a link leads to an open file");
    self_set_name("first name");
    OK(proctable_name(getpid(), name, sizeof(name)) && !strcmp(name, "first "), "a name is cut");
    self_set_name("short");
    OK(proctable_name(getpid(), name, sizeof(name)) && !strcmp(name, "short"), "or is whole");
    OK(proctable_own_peak_kib() > 0, "the peak of memory is known");
    const pid_t child = fork();
    if (child == 0)
        _exit(0);
    pid_t unseen = child;
    proctable_each_child(note_child, &unseen);
    EQUAL(unseen, 0, "a child is listed");
    waitpid(child, NULL, 0);
}

#endif

static void test_library(void)
{
    OK(!library_path("libabsent.so.1"), "an absent library has no path");
#if defined(__GLIBC__)
    const char *path = library_path("libc.so.6");
    OK(path && access(path, R_OK) == 0, "a loaded one has");
#endif
}

int main(void)
{
    TEST(test_closing);
    TEST(test_doorbell);
    TEST(test_waitset);
    TEST(test_memfile);
    TEST(test_self);
    TEST(test_wakeup);
    TEST(test_passing);
    TEST(test_start);
    TEST(test_datagrams);
    TEST(test_library);
    TEST(test_own_folder);
    return tap_done();
}
