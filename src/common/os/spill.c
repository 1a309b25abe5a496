/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Starts helpers, and turns calls on spilled descriptors into requests to them.
 *
 * The owner has two sockets to each helper (os/spill_process.h). On the first it sends a request
 * and waits for the result, if the verb has one. Data pass through one shared buffer, which is safe
 * because only one request with a result is open at a time. On the second socket the helper says
 * which watched descriptors are ready, once for each SPILL_ARM. Without that limit the helper could
 * block in sending notices while the owner waits for a result, and both would hang.
 */
#include "os/spill.h"

#include "base/check.h"
#include "base/mem.h"
#include "os/fds.h"
#include "os/limits.h"
#include "os/spill_process.h"
#include "system/passing.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

enum { FILES_PER_HELPER = 32 }; /* of the owner's limit; a helper takes two of them */

struct watch {
    int events;
    void (*callback)(void *context, int events);
    void *context;
};

struct helper {
    pid_t pid; /* 0 once it has ended */
    int requests;
    int notices;
    bool is_armed;
    size_t count;   /* of its spilled descriptors */
    size_t watched; /* of these */
    struct watch watches[SPILL_NUMBERS];
};

static struct helper *helpers[SPILL_HELPERS_MAX];
static size_t helper_count;
static size_t spilled_count;
static uint8_t *buffer; /* shared with all helpers; one request at a time uses it */

static struct helper *helper_of(int fd)
{
    return helpers[(fd - SPILL_FIRST) / SPILL_NUMBERS];
}

static int number_of(int fd)
{
    return (fd - SPILL_FIRST) % SPILL_NUMBERS;
}

static size_t helpers_max(void)
{
    return (size_t)MIN_OF(limits_files() / FILES_PER_HELPER, (uint64_t)SPILL_HELPERS_MAX);
}

static size_t helper_capacity(void)
{
    return (size_t)MIN_OF(limits_files(), (uint64_t)SPILL_NUMBERS) - SPILL_OWN_FDS;
}

/* ---- requests ---- */

static bool read_exactly(int fd, void *bytes, size_t length)
{
    for (size_t done = 0; done < length;) {
        const ssize_t got = read(fd, (uint8_t *)bytes + done, length - done);
        if (got < 0 && errno == EAGAIN) /* an event loop has made it non-blocking */
            poll(&(struct pollfd){.fd = fd, .events = POLLIN}, 1, -1);
        else if (got == 0 || (got < 0 && errno != EINTR))
            return false;
        done += (size_t)MAX_OF(got, 0);
    }
    return true;
}

/* The shutdown ends a helper that still lives. Its sockets stay open, and so stay readable. */
static void helper_end(struct helper *helper)
{
    if (helper->pid) {
        shutdown(helper->requests, SHUT_RDWR);
        while (waitpid(helper->pid, NULL, 0) < 0 && errno == EINTR)
            continue;
    }
    helper->pid = 0;
    errno = EPIPE;
}

/* Returns 0, or -1 and errno. */
static int send_request(struct helper *helper, enum spill_verb verb, int fd, size_t argument)
{
    struct spill_request request = {verb, number_of(fd), (uint32_t)argument};
    struct iovec part = {&request, sizeof(request)};
    const bool gives = verb == SPILL_TAKE;
    ssize_t sent;
    do
        sent = passing_send(helper->requests, &part, 1, &fd, gives ? 1 : 0);
    while (sent < 0 && (errno == EINTR || (!gives && (errno == ENOBUFS || errno == ENOMEM))));
    if (sent == (ssize_t)sizeof(request))
        return 0;
    if (!gives || sent >= 0 || errno == EPIPE)
        helper_end(helper);
    return -1;
}

/* Returns the result, or -1 and errno. */
static int call_helper(struct helper *helper, enum spill_verb verb, int fd, size_t argument)
{
    int32_t result;
    if (send_request(helper, verb, fd, argument) < 0)
        return -1;
    if (!read_exactly(helper->requests, &result, sizeof(result))) {
        helper_end(helper);
        return -1;
    }
    if (result < 0)
        errno = -result;
    return MAX_OF(result, -1);
}

/* ---- spilling ---- */

/* Returns 0 or an errno value. */
static int helper_fork(struct helper *helper)
{
    int requests[2], notices[2];
    sigset_t all, before;
    if (socketpair(AF_UNIX, SOCK_STREAM, 0, requests) < 0)
        return errno;
    if (socketpair(AF_UNIX, SOCK_STREAM, 0, notices) < 0) {
        const int failure = errno;
        fds_close(requests, 2);
        return failure;
    }
    sigfillset(&all);
    pthread_sigmask(SIG_SETMASK, &all, &before);
    helper->pid = fork();
    if (helper->pid == 0)
        spill_process_run(requests[1], notices[1], buffer);
    const int failure = helper->pid < 0 ? errno : 0;
    pthread_sigmask(SIG_SETMASK, &before, NULL);
    fds_close((int[]){requests[1], notices[1]}, 2);
    if (failure) {
        fds_close((int[]){requests[0], notices[0]}, 2);
        return failure;
    }
    helper->requests = requests[0];
    helper->notices = notices[0];
    fcntl(helper->requests, F_SETFD, FD_CLOEXEC);
    fcntl(helper->notices, F_SETFD, FD_CLOEXEC);
    return 0;
}

/* Returns 0 or an errno value. */
static int helper_add(void)
{
    if (helper_count >= helpers_max())
        return EMFILE;
    if (!buffer) {
        void *memory = mmap(NULL, SPILL_BUFFER_BYTES, PROT_READ | PROT_WRITE,
                            MAP_SHARED | MAP_ANONYMOUS, -1, 0);
        if (memory == MAP_FAILED)
            return ENOMEM;
        buffer = memory;
    }
    struct helper *helper = mem_calloc(1, sizeof(*helper));
    const int failure = helper ? helper_fork(helper) : ENOMEM;
    if (failure)
        mem_free(helper);
    else
        helpers[helper_count++] = helper;
    return failure;
}

int spill(int *fd)
{
    const size_t capacity = helper_capacity();
    for (size_t i = 0;; i++) {
        const bool is_new = i == helper_count;
        const int failure = is_new ? helper_add() : 0;
        if (failure)
            return failure;
        if (!helpers[i]->pid || helpers[i]->count >= capacity)
            continue;
        const int number = call_helper(helpers[i], SPILL_TAKE, *fd, 0);
        if (number < 0 && (helpers[i]->pid || is_new))
            return errno;
        if (number < 0)
            continue;
        close(*fd);
        *fd = SPILL_FIRST + (int)i * SPILL_NUMBERS + number;
        helpers[i]->count++;
        spilled_count++;
        return 0;
    }
}

int spill_if_crowded(int *fd)
{
    if (limits_is_within(*fd, LIMITS_HALF))
        return 0;
    return spilled_count < helpers_max() * helper_capacity() / 2 ? spill(fd) : EMFILE;
}

/* ---- input and output ---- */

ssize_t spill_read(int fd, void *bytes, size_t length)
{
    if (!is_spilled(fd))
        return read(fd, bytes, length);
    length = MIN_OF(length, SPILL_BUFFER_BYTES);
    const int got = call_helper(helper_of(fd), SPILL_READ, fd, length);
    if (got > 0)
        memcpy(bytes, buffer, (size_t)got);
    return got;
}

ssize_t spill_write(int fd, const struct iovec *parts, size_t count)
{
    size_t total = 0;
    for (size_t i = 0; i < count; i++) {
        const size_t length = MIN_OF(parts[i].iov_len, SPILL_BUFFER_BYTES - total);
        memcpy(buffer + total, parts[i].iov_base, length);
        total += length;
    }
    return call_helper(helper_of(fd), SPILL_WRITE, fd, total);
}

bool spill_has_unread(int fd)
{
    int bytes = 0;
    if (is_spilled(fd))
        return call_helper(helper_of(fd), SPILL_UNREAD, fd, 0) > 0;
    return ioctl(fd, FIONREAD, &bytes) == 0 && bytes > 0;
}

static void watch_set(int fd, struct watch watch)
{
    struct helper *helper = helper_of(fd);
    if (helper->watches[number_of(fd)].events)
        helper->watched--;
    if (watch.events)
        helper->watched++;
    helper->watches[number_of(fd)] = watch;
}

void spill_close(int fd)
{
    if (!is_spilled(fd)) {
        close(fd);
        return;
    }
    watch_set(fd, (struct watch){0});
    send_request(helper_of(fd), SPILL_CLOSE, fd, 0);
    helper_of(fd)->count--;
    spilled_count--;
}

/* ---- waiting ---- */

void spill_watch(int fd, int events, void (*callback)(void *context, int events), void *context)
{
    watch_set(fd, (struct watch){events, callback, context});
    send_request(helper_of(fd), SPILL_WATCH, fd, (size_t)events);
}

size_t spill_helper_count(void)
{
    return helper_count;
}

int spill_arm(size_t helper)
{
    struct helper *own = helpers[helper];
    if (own->watched == 0)
        return -1;
    if (!own->is_armed)
        own->is_armed = send_request(own, SPILL_ARM, SPILL_FIRST, 0) == 0;
    return own->notices;
}

static void notify_watch(const struct watch *watch)
{
    if (watch->events)
        watch->callback(watch->context, watch->events);
}

void spill_dispatch(size_t helper)
{
    struct helper *own = helpers[helper];
    struct spill_notice notice;
    if (poll(&(struct pollfd){.fd = own->notices, .events = POLLIN}, 1, 0) <= 0)
        return;
    own->is_armed = false;
    if (read_exactly(own->notices, &notice, sizeof(notice))) {
        for (size_t i = 0; i < notice.count; i++)
            notify_watch(&own->watches[notice.fds[i]]);
        return;
    }
    helper_end(own);
    for (size_t i = 0; i < SPILL_NUMBERS; i++)
        notify_watch(&own->watches[i]);
}
