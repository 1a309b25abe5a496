/* SPDX-License-Identifier: BSD-3-Clause */
/* Writes the daemon's log file and keeps it within its size limit. */
#include "os/logfile.h"

#include "base/logtext.h"
#include "base/mem.h"
#include "os/clock.h"
#include "os/fds.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

static void write_stderr(const char *text, size_t length)
{
    (void)!fd_write_all(STDERR_FILENO, text, length, NULL); /* a failure cannot be reported */
}

static void logfile_put(struct logfile *logfile, const char *line, size_t length)
{
    if (fd_write_all(logfile->fd, line, length, NULL) == 0) {
        logfile->bytes += length;
        logfile->failing = false;
        return;
    }
    logfile->lines_lost++;
    if (logfile->failing)
        return;
    logfile->failing = true;
    char text[256];
    size_t text_length = str_format(text, sizeof(text),
                                    "pvmd: cannot write the log: %s; continuing without the log\n",
                                    strerror(errno));
    write_stderr(text, text_length);
}

static size_t line_format(const struct logfile *logfile, char *line, size_t size_bytes,
                          const char *text)
{
    char stamp[32];
    clock_stamp(stamp, sizeof(stamp));
    size_t length = str_format(line, size_bytes - 1, "[%s] %s %s", logfile->who, stamp, text);
    for (size_t i = 0; i < length; i++)
        if (line[i] == '\n') /* one event is one line, whatever text it quotes */
            line[i] = ' ';
    line[length++] = '\n';
    return length;
}

/* As logfile_tail(). */
static int read_tail(int fd, uint64_t lines, size_t bytes_max, struct strbuf *text)
{
    struct stat status;
    char *bytes = fstat(fd, &status) < 0 ? NULL : mem_alloc(bytes_max + 1);
    if (!bytes)
        return -1;
    const off_t from = status.st_size > (off_t)bytes_max ? status.st_size - (off_t)bytes_max : 0;
    const ssize_t length = pread(fd, bytes, bytes_max, from);
    if (length >= 0) {
        const char *end = bytes + length;
        const char *first = bytes;
        if (from > 0) { /* the first line may be cut */
            const char *newline = memchr(bytes, '\n', (size_t)length);
            first = newline ? newline + 1 : end;
        }
        const char *start = logtext_tail(first, (size_t)(end - first), lines);
        strbuf_add(text, start, (size_t)(end - start));
    }
    mem_free(bytes);
    return length < 0 ? -1 : 0;
}

/* Replaces the log by |head| and the newest lines of |from_fd|, up to |kept_bytes| of them. */
static void rewrite_log(struct logfile *logfile, const char *head, size_t head_bytes, int from_fd,
                        uint64_t kept_bytes)
{
    struct strbuf text = {0};
    strbuf_add(&text, head, head_bytes);
    kept_bytes = MIN_OF(kept_bytes, (uint64_t)LOGFILE_KEPT_BYTES_MAX);
    (void)read_tail(from_fd, 0, (size_t)kept_bytes, &text); /* new lines matter more */
    if (ftruncate(logfile->fd, 0) == 0) {
        logfile->bytes = 0;
        logfile_put(logfile, strbuf_text(&text), text.length);
    }
    strbuf_fini(&text);
}

/* True if |length| bytes fit afterwards. */
static bool make_room(struct logfile *logfile, size_t length)
{
    char note[160];
    if (logfile->bytes + length <= logfile->bytes_max)
        return true;
    const size_t note_bytes = line_format(logfile, note, sizeof(note),
                                          "log: size limit (PVMDLOGMAX), older lines were dropped");
    if (note_bytes + length > logfile->bytes_max)
        return false;
    rewrite_log(logfile, note, note_bytes, logfile->fd,
                (logfile->bytes_max - note_bytes - length) / 2);
    return logfile->bytes + length <= logfile->bytes_max;
}

static void store_line(struct logfile *logfile, const char *line, size_t length)
{
    if (logfile->fd >= 0 && make_room(logfile, length))
        logfile_put(logfile, line, length);
    else
        logfile->lines_lost++;
}

/* ---- deferred lines ---- */

/* Empties |lines| without a call to the allocator, which a crash may have broken. */
static void store_lines(struct logfile *logfile, struct strbuf *lines)
{
    for (size_t at = 0, length; at < lines->length; at += length) {
        length = strcspn(lines->text + at, "\n") + 1;
        store_line(logfile, lines->text + at, length);
    }
    lines->length = 0;
}

static void store_batch(struct errand *errand)
{
    struct logfile *logfile = CONTAINER_OF(errand, struct logfile, errand);
    pthread_mutex_lock(&logfile->lock);
    store_lines(logfile, &logfile->batch);
    pthread_mutex_unlock(&logfile->lock);
}

static void submit_waiting(struct errand *errand)
{
    struct logfile *logfile = CONTAINER_OF(errand, struct logfile, errand);
    const uint64_t dropped = logfile->lines_dropped;
    strbuf_fini(&logfile->batch);
    logfile->batch = logfile->waiting;
    logfile->waiting = (struct strbuf){0};
    logfile->lines_dropped = 0;
    logfile->is_submitted = logfile->errands && (logfile->batch.length > 0 || dropped > 0);
    if (logfile->is_submitted)
        errand_submit(logfile->errands, errand);
    if (dropped > 0)
        log_line(&logfile->sink, LOG_LEVEL_WARN,
                 "log: %" PRIu64 " lines are lost, because its file server was too slow", dropped);
}

static void defer_line(struct logfile *logfile, const char *line, size_t length)
{
    const size_t before = logfile->waiting.length;
    if (before < LOGFILE_WAITING_BYTES_MAX)
        strbuf_add(&logfile->waiting, line, length);
    if (logfile->waiting.length == before)
        logfile->lines_dropped++;
    if (!logfile->is_submitted)
        submit_waiting(&logfile->errand);
}

void logfile_defer(struct logfile *logfile, struct errands *errands, const char *path)
{
    logfile->errands = errands;
    logfile->errand = (struct errand){
        .work = store_batch, .done = submit_waiting, .lane = LOGFILE_LANE, .path = path};
}

void logfile_stop_deferring(struct logfile *logfile)
{
    if (!logfile->errands)
        return;
    logfile->errands = NULL;
    store_batch(&logfile->errand);
    store_lines(logfile, &logfile->waiting);
}

/* ---- the file ---- */

static void logfile_write(void *context, enum log_level level, const char *text)
{
    struct logfile *logfile = context;
    char line[LOG_LINE_BYTES_MAX + 64];
    size_t length = line_format(logfile, line, sizeof(line), text);
    if (logfile->echo && level <= LOG_LEVEL_WARN)
        write_stderr(line, length);
    if (level == LOG_LEVEL_ERROR)
        str_copy(logfile->last_error, sizeof(logfile->last_error), text);
    if (logfile->errands)
        defer_line(logfile, line, length);
    else
        store_line(logfile, line, length);
}

void logfile_init(struct logfile *logfile, enum log_level level, uint64_t bytes_max, bool echo)
{
    *logfile = (struct logfile){.fd = -1, .bytes_max = bytes_max, .echo = echo};
    pthread_mutex_init(&logfile->lock, NULL);
    logfile->sink = (struct log_sink){.write = logfile_write, .context = logfile, .level = level};
    str_format(logfile->who, sizeof(logfile->who), "pvmd pid%ld", (long)getpid());
}

void logfile_attach(struct logfile *logfile, int fd)
{
    pthread_mutex_lock(&logfile->lock);
    const int old_fd = logfile->fd;
    logfile->fd = fd;
    if (old_fd >= 0) {
        rewrite_log(logfile, "", 0, old_fd, logfile->bytes);
        close(old_fd);
    }
    pthread_mutex_unlock(&logfile->lock);
}

void logfile_set_tid(struct logfile *logfile, uint32_t tid)
{
    str_format(logfile->who, sizeof(logfile->who), "t%x", tid);
}

void logfile_fini(struct logfile *logfile)
{
    fd_close(&logfile->fd);
    strbuf_fini(&logfile->waiting);
    if (!logfile->is_submitted) /* else a thread may still look at it */
        strbuf_fini(&logfile->batch);
}

int logfile_tail(const char *path, uint64_t lines, size_t bytes_max, struct strbuf *text)
{
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0)
        return -1;
    const int result = read_tail(fd, lines, bytes_max, text);
    fd_close(&fd);
    return result;
}
