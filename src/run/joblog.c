/* SPDX-License-Identifier: BSD-3-Clause */
/* Writes the job log, and reads and repairs it for --resume. */
#include "run/joblog.h"

#include "base/hash.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

enum { PAGE_ENTRIES = 256 };
enum { SEQ, HOST, STARTTIME, RUNTIME, SEND, RECEIVE, EXITVAL, SIGNAL, COLUMNS_BEFORE_COMMAND };

static const char header[] =
    "Seq\tHost\tStarttime\tJobRuntime\tSend\tReceive\tExitval\tSignal\tCommand\n";

/* ---- reading ---- */

unsigned joblog_hash(const char *command)
{
    return hash_bytes(HASH_BEGIN, command, strlen(command)) & 0x3fffffff;
}

bool joblog_parse(const char *line, uint64_t *job, struct joblog_entry *entry)
{
    long long numbers[COLUMNS_BEFORE_COMMAND];
    for (int i = 0; i < COLUMNS_BEFORE_COMMAND; i++) {
        char *end;
        const char *tab = strchr(line, '\t');
        numbers[i] = strtoll(line, &end, 10);
        if (!tab || ((i == SEQ || i >= EXITVAL) && (end != tab || end == line)))
            return false;
        line = tab + 1;
    }
    *job = (uint64_t)numbers[SEQ];
    *entry = (struct joblog_entry){.output_bytes = (uint32_t)numbers[RECEIVE],
                                   .command_hash = joblog_hash(line),
                                   .is_done = true,
                                   .has_failed = numbers[EXITVAL] || numbers[SIGNAL]};
    return numbers[SEQ] > 0;
}

struct joblog_entry joblog_find(const struct joblog *log, uint64_t job)
{
    const struct joblog_entry *page = map_get(&log->pages, job / PAGE_ENTRIES);
    return page ? page[job % PAGE_ENTRIES] : (struct joblog_entry){0};
}

static bool is_header(const char *line)
{
    return strstr(line, "Seq\tHost\t") != NULL;
}

static bool take_line(struct joblog *log, char *line)
{
    struct joblog_entry entry;
    uint64_t job;
    line[strcspn(line, "\r\n")] = '\0';
    if (!joblog_parse(line, &job, &entry))
        return !line[strspn(line, " \t")] || is_header(line);
    struct joblog_entry *page =
        map_make(&log->pages, job / PAGE_ENTRIES, PAGE_ENTRIES * sizeof(*page));
    need_memory(page != NULL);
    page[job % PAGE_ENTRIES] = entry;
    return true;
}

/* Returns the length of the whole lines; without |resumes| it checks only the first. */
static off_t load(struct joblog *log, bool resumes)
{
    FILE *file = fopen(log->path, "r");
    char *line = NULL;
    size_t capacity = 0;
    ssize_t length;
    off_t whole_bytes = 0;
    for (uint64_t number = 1; file && (length = getline(&line, &capacity, file)) > 0; number++) {
        const bool is_whole = line[length - 1] == '\n';
        const bool may_be_torn = number > 1 || (resumes && str_has_prefix(header, line));
        if (!resumes ? !is_header(line) : is_whole ? !take_line(log, line) : !may_be_torn)
            text_fail(log->error, "%s, line %" PRIu64 ": this is not from a job log; %s", log->path,
                      number, number > 1 ? "remove the line" : "give --log another file");
        if (!resumes || !is_whole || log->error->length > 0)
            break;
        whole_bytes += length;
    }
    if (file && ferror(file))
        text_fail(log->error, "cannot read %s: %s; check its disk", log->path, strerror(errno));
    free(line);
    if (file)
        fclose(file);
    return whole_bytes;
}

/* ---- output that has no line yet ---- */

static void cut_pending_output(const struct joblog *log, off_t log_bytes)
{
    struct pending_output pending;
    struct stat output;
    const int fd = open(log->pending_path, O_RDONLY);
    if (fd < 0)
        return;
    if (read(fd, &pending, sizeof(pending)) == sizeof(pending) &&
        fstat(STDOUT_FILENO, &output) == 0 && pending.log_bytes == (uint64_t)log_bytes &&
        pending.inode == output.st_ino && pending.from < (uint64_t)output.st_size &&
        (uint64_t)output.st_size <= pending.to &&
        ftruncate(STDOUT_FILENO, (off_t)pending.from) == 0)
        lseek(STDOUT_FILENO, 0, SEEK_END);
    close(fd);
}

int joblog_announce_output(struct joblog *log, size_t length)
{
    struct pending_output *pending = &log->pending;
    struct stat output;
    if (!log->guards_output || fstat(STDOUT_FILENO, &output) < 0)
        return 0;
    if (!log->pending_fd)
        log->pending_fd = open(log->pending_path, O_WRONLY | O_CREAT | O_CLOEXEC, 0666);
    if (!pending->to)
        *pending = (struct pending_output){.log_bytes = (uint64_t)lseek(log->fd, 0, SEEK_END),
                                           .inode = output.st_ino,
                                           .from = (uint64_t)output.st_size};
    pending->to = (uint64_t)output.st_size + length;
    if (log->pending_fd > 0 && pwrite(log->pending_fd, pending, sizeof(*pending), 0) < 0)
        return fail_to_write(log->error, log->pending_path);
    return 0;
}

/* ---- writing ---- */

static int append(struct joblog *log, const char *line)
{
    return write_all(log->fd, line, strlen(line)) < 0 ? fail_to_write(log->error, log->path) : 0;
}

static bool is_file(int fd)
{
    struct stat status;
    return fstat(fd, &status) == 0 && S_ISREG(status.st_mode);
}

/* A file system without locks is no reason to refuse. */
static int lock(struct joblog *log)
{
    struct flock whole = {.l_type = F_WRLCK, .l_whence = SEEK_SET};
    if (fcntl(log->fd, F_SETLK, &whole) == 0 || (errno != EAGAIN && errno != EACCES))
        return 0;
    return text_fail(log->error, "another pvm run is writing %s; wait for it, or give --log "
                     "another file", log->path);
}

static int prepare_file(struct joblog *log, bool resumes, bool appends)
{
    if (lock(log) < 0)
        return -1;
    const off_t whole_bytes = load(log, resumes || appends);
    if (log->error->length > 0 || lock(log) < 0) /* closing any descriptor gave up the lock */
        return -1;
    if (ftruncate(log->fd, whole_bytes) < 0)
        return fail_to_write(log->error, log->path);
    str_format(log->pending_path, sizeof(log->pending_path), "%s.pending", log->path);
    if (resumes)
        cut_pending_output(log, whole_bytes);
    unlink(log->pending_path);
    log->guards_output = is_file(STDOUT_FILENO);
    return whole_bytes == 0 ? append(log, header) : 0;
}

int joblog_open(struct joblog *log, const char *path, bool resumes, bool is_dry,
                struct strbuf *error)
{
    const bool appends = path && *path == '+';
    *log = (struct joblog){.path = appends ? path + 1 : path, .error = error};
    if (path && is_dry && resumes)
        load(log, true);
    if (!path || is_dry)
        return error->length > 0 ? -1 : 0;
    if (str_equal(path, "-")) {
        log->fd = STDOUT_FILENO;
        return append(log, header);
    }
    log->fd = open(log->path, O_RDWR | O_CREAT | O_APPEND | O_CLOEXEC, 0666);
    if (log->fd < 0)
        return fail_to_write(error, log->path);
    return is_file(log->fd) ? prepare_file(log, resumes, appends) : append(log, header);
}

int joblog_write(struct joblog *log, const struct job *job, const char *command)
{
    const struct result *result = &job->result;
    struct strbuf line = {0};
    if (!log->path)
        return 0;
    text_addf(&line, "%" PRIu64 "\t%s\t%.3f\t%10.3f\t%" PRIu64 "\t%" PRIu64 "\t%d\t%u\t%s\n",
              job->binding.number, job->host, (double)result->start_us / US_PER_S,
              (double)result->run_us / US_PER_S, job->sent_bytes,
              job->streams[STREAM_OUT].total_bytes, result->exit_status, result->signal, command);
    const int status = append(log, line.text);
    if (status == 0)
        log->pending = (struct pending_output){0};
    strbuf_fini(&line);
    return status;
}

void joblog_close(struct joblog *log)
{
    if (log->pending_fd > 0) {
        cut_pending_output(log, log->pending.to ? (off_t)log->pending.log_bytes : -1);
        unlink(log->pending_path);
        close(log->pending_fd);
    }
    if (log->fd > STDERR_FILENO && close(log->fd) < 0)
        fail_to_write(log->error, log->path);
    map_free_values(&log->pages);
}
