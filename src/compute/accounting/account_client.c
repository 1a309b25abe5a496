/* SPDX-License-Identifier: BSD-3-Clause */
/* The workers of one computer share the account through a file, and wake each other by FIFOs. No
 * process serves the account. Each worker in turn does all of this under the file's lock:
 *
 *   1. It reads the account, and enters the changes of its own bidder.
 *   2. From time to time it removes the bidders of dead workers (the audit).
 *   3. It makes the grants of all bidders, and writes the account.
 *   4. It writes a byte to the FIFO of each worker that got a grant. That worker then takes the
 *      same steps, and so finds its grant.
 *
 * A dead worker's grants stay while processes of its jobs still run. Otherwise a new job would get
 * a GPU or memory that is still in use. */
#include "accounting/account_client.h"

#include "base/hash.h"
#include "base/mem.h"
#include "system/clock.h"
#include "system/proctable.h"
#include "system/rand.h"
#include "system/self.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

enum {
    /* The pause between two audits grows by AUDIT_MS for each AUDIT_BIDDERS bidders, because every
     * waiting worker checks every bidder. */
    AUDIT_MS = 100,
    AUDIT_BIDDERS = 4,
    LOCK_TRIES = 20,
    LOCK_PAUSE_NS = 250000,
    HEAD_BYTES = 8, /* where the account is in its file, and its length */
    ACCOUNT_BYTES_MAX = 64 << 20,
    FILE_PATH_BYTES = ACCOUNT_CLIENT_PATH_BYTES + 32
};

enum question { ASK_NOTHING, ASK_AS_BUSY, ASK_AS_IDLE };

static int fail_because(struct account_client *client, const char *why, const char *remedy)
{
    str_format(client->error, sizeof(client->error), "cannot keep the account in %s: %s; %s",
               client->folder, why, remedy);
    return -1;
}

static int fail_by_errno(struct account_client *client)
{
    return fail_because(client, strerror(errno),
                        "check that directory and its disk, or set PVM_TMP");
}

/* ---- other workers ---- */

static const char *fifo_path(const struct account_client *client, uint64_t id,
                             char path[FILE_PATH_BYTES])
{
    str_format(path, FILE_PATH_BYTES, "%s/%s%016" PRIx64, client->folder,
               client->is_of_host ? "account-" : "", id);
    return path;
}

/* Wakes the worker |id|. The FIFO is opened for reading too, or the write would raise SIGPIPE if
 * the worker died just now. */
static void ring_doorbell(const struct account_client *client, uint64_t id)
{
    char path[FILE_PATH_BYTES];
    const int fd = open(fifo_path(client, id, path), O_RDWR | O_NONBLOCK | O_CLOEXEC);
    if (fd >= 0) {
        (void)!write(fd, "", 1);
        close(fd);
    }
}

static bool is_alive(const struct account_client *client, uint64_t id)
{
    char path[FILE_PATH_BYTES];
    const int fd = open(fifo_path(client, id, path), O_WRONLY | O_NONBLOCK | O_CLOEXEC);
    if (fd < 0)
        return errno != ENXIO && errno != ENOENT;
    close(fd);
    return true;
}

struct search {
    const struct bidder *bidder;
    bool has_table, has_found;
};

/* False if another process has got the number of the leader, which proves that the job is over. */
static bool may_run(const struct grant *grant)
{
    struct process process;
    return grant->leader > 1 && (!proctable_read((pid_t)grant->leader, &process) ||
                                 process.started_ticks == grant->leader_start_ticks);
}

static void look_at_process(void *context, pid_t pid)
{
    struct search *search = context;
    const uint32_t session = (uint32_t)getsid(pid), group = (uint32_t)getpgid(pid);
    search->has_table = true;
    for (size_t i = 0; i < search->bidder->grant_count && !search->has_found; i++) {
        const struct grant *grant = &search->bidder->grants[i];
        search->has_found = (grant->leader == session || grant->leader == group) &&
                            may_run(grant) && proctable_runs(pid);
    }
}

static void note_process(void *context, pid_t pid)
{
    ((struct search *)context)->has_found = true;
}

/* True if a process of the bidder's jobs still runs. The mark in the environment finds processes
 * that have left their session. But the environment is unreadable while a process frees its memory
 * and devices, so the session is searched too. */
static bool has_processes(const struct bidder *bidder)
{
    struct search search = {.bidder = bidder};
    proctable_each(look_at_process, &search);
    if (!search.has_found && *bidder->mark)
        proctable_find((const char *const[]){bidder->mark, bidder->mark}, note_process, &search);
    /* Without a table of processes, ask for the process group of each job. */
    for (size_t i = 0; i < bidder->grant_count && !search.has_table; i++)
        search.has_found |= may_run(&bidder->grants[i]) &&
                            kill(-(pid_t)bidder->grants[i].leader, 0) == 0;
    return search.has_found;
}

static void remove_dead_bidders(struct account_client *client, struct account *account)
{
    char path[FILE_PATH_BYTES];
    for (size_t i = account->count; i-- > 0;) {
        struct bidder *bidder = account->bidders[i];
        if (is_alive(client, bidder->id))
            continue;
        unlink(fifo_path(client, bidder->id, path));
        bidder->limit = 0;
        if (bidder->grant_count == 0 || !has_processes(bidder))
            account_remove(account, bidder);
    }
    client->audit_ms = (uint64_t)clock_monotonic_ms() +
                       AUDIT_MS * (1 + account->count / AUDIT_BIDDERS);
}

/* ---- the file ---- */

struct file {
    int fd;
    uint32_t offset, length; /* of the account; 0 = it is empty */
    uint8_t *bytes;
};

/* False with errno. */
static bool lock_file(const struct file *file)
{
    for (int tries = 1; flock(file->fd, LOCK_EX | LOCK_NB) < 0; tries++) {
        if (errno != EWOULDBLOCK || tries == LOCK_TRIES)
            return false;
        nanosleep(&(struct timespec){.tv_nsec = LOCK_PAUSE_NS}, NULL);
    }
    return true;
}

static bool read_account(struct file *file, struct account *account)
{
    uint8_t head[HEAD_BYTES] = {0};
    struct rd rd = rd_init(head, sizeof(head));
    if (pread(file->fd, head, sizeof(head), 0) < 0)
        return false;
    file->offset = rd_u32(&rd);
    file->length = rd_u32(&rd);
    if (file->length == 0)
        return true;
    file->bytes = file->length <= ACCOUNT_BYTES_MAX ? mem_alloc(file->length) : NULL;
    return file->bytes &&
           pread(file->fd, file->bytes, file->length, file->offset) == (ssize_t)file->length &&
           account_read(account, rd_init(file->bytes, file->length));
}

static bool write_at(int fd, const struct wr *wr, uint32_t offset)
{
    errno = wr->bad ? ENOMEM : ENOSPC;
    return !wr->bad && pwrite(fd, wr->bytes, wr->length, offset) == (ssize_t)wr->length;
}

/* Writes the new account beside the old one, and only then the head that points to it. So a worker
 * that is killed in between leaves the old account valid. False with errno. */
static bool write_account(const struct file *file, const struct account *account)
{
    uint8_t head_bytes[HEAD_BYTES];
    struct wr body = {0}, head;
    account_write(account, &body);
    const bool fits_before = HEAD_BYTES + body.length <= file->offset || file->length == 0;
    const uint32_t offset = fits_before ? HEAD_BYTES : file->offset + file->length;
    wr_init_fixed(&head, head_bytes, sizeof(head_bytes));
    wr_u32(&head, offset);
    wr_u32(&head, account->count ? (uint32_t)body.length : 0);
    const bool is_same = !body.bad && file->bytes && body.length == file->length &&
                         memcmp(body.bytes, file->bytes, body.length) == 0;
    const bool is_done = is_same ||
                         (write_at(file->fd, &body, offset) && write_at(file->fd, &head, 0));
    wr_fini(&body);
    return is_done;
}

/* ---- our bidder ---- */

static void put_changes(const struct account_client *client, struct bidder *bidder)
{
    memcpy(bidder->mark, client->mark, sizeof(bidder->mark));
    bidder->is_for_life = client->is_for_life;
    bidder->priority = client->own.priority;
    bidder->limit = client->own.limit;
    for (size_t i = bidder->grant_count; i-- > 0;) {
        const struct grant *own = bidder_grant(&client->own, bidder->grants[i].number);
        if (own)
            bidder->grants[i] = *own;
        else if (bidder->grants[i].number <= client->last_number || client->doorbell_fd < 0)
            bidder_release(bidder, bidder->grants[i].number); /* we gave it back, or we close */
    }
}

/* Copies |bidder| to client->own. The two swap their arrays of grants, so that the old array is
 * freed with the account. */
static void take_bidder(struct account_client *client, struct bidder *bidder)
{
    struct grant *old = client->own.grants;
    client->own = *bidder;
    bidder->grants = old;
    if (client->own.grant_count > 0)
        client->last_number = MAX_OF(client->last_number,
                                     client->own.grants[client->own.grant_count - 1].number);
    client->is_entered = true;
    client->is_changed = false;
}

static void ring_others(const struct account_client *client, const struct account *account,
                        const struct bidder *own)
{
    /* |own| is our entry as just written, and client->own as it was. Each wait has a new ticket. */
    const bool begins_to_wait = client->is_of_host && own && own->ticket &&
                                own->ticket != client->own.ticket;
    for (size_t i = 0; i < account->count; i++) {
        const struct bidder *other = account->bidders[i];
        if (other != own && (other->is_served || (begins_to_wait && other->grant_count > 0)))
            ring_doorbell(client, other->id);
    }
}

static int change_account(struct account_client *client, struct file *file, struct account *account,
                          enum question question)
{
    const uint64_t id = client->own.id;
    if (!read_account(file, account))
        return fail_because(client, "it is damaged, or from another release",
                            "let the other runs end, and remove that directory");
    struct bidder *bidder = account_find(account, id);
    if (!bidder && client->is_entered)
        return fail_because(client, "it was removed", "start the run again");
    if (!bidder)
        bidder = account_enter(account, id, client->run, &client->needs, &client->capacity);
    if (bidder)
        put_changes(client, bidder);
    if (bidder && bidder->gpu_count > 0) {
        account_avoid_gpus(account, bidder, client->own.avoided_gpus);
        client->gpus_of_others = account_gpus_of_others(account, bidder);
    }
    if ((uint64_t)clock_monotonic_ms() >= client->audit_ms)
        remove_dead_bidders(client, account);
    if (!bidder || account_serve(account) < 0)
        return fail_because(client, "no memory", "see `ulimit -a`");
    bidder = account_find(account, id); /* the audit removes our bidder while we close */
    if (bidder)
        account_place(account, bidder, client->last_number, &client->capacity);
    if (bidder && bidder->gpu_count > 0)
        client->kept_gpus = account_gpus_kept(account, bidder);
    if (bidder && question != ASK_NOTHING && !bidder->is_leaving)
        bidder->is_leaving = account_wants_back(account, bidder, question == ASK_AS_IDLE);
    if (!write_account(file, account))
        return fail_by_errno(client);
    ring_others(client, account, bidder);
    client->is_contended = client->is_of_host && bidder &&
                           account_wants_back(account, bidder, true);
    if (bidder)
        take_bidder(client, bidder);
    return 0;
}

/* Unlocks explicitly. close() would keep the lock if another thread had forked meanwhile. */
static int settle_account(struct account_client *client, enum question question)
{
    char path[FILE_PATH_BYTES];
    struct account account = {0};
    char rings[FILE_PATH_BYTES];
    (void)!read(client->doorbell_fd, rings, sizeof(rings)); /* empties the FIFO */
    str_format(path, sizeof(path), "%s/account", client->folder);
    struct file file = {.fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600)};
    if (file.fd < 0)
        return fail_by_errno(client);
    client->is_locked_out = !lock_file(&file);
    int result = 0;
    if (!client->is_locked_out)
        result = change_account(client, &file, &account, question);
    else if (errno != EWOULDBLOCK)
        result = fail_by_errno(client);
    flock(file.fd, LOCK_UN);
    close(file.fd);
    mem_free(file.bytes);
    account_fini(&account);
    return result;
}

int account_client_settle(struct account_client *client)
{
    return settle_account(client, ASK_NOTHING);
}

int account_client_offer_back(struct account_client *client, bool is_idle)
{
    return settle_account(client, is_idle ? ASK_AS_IDLE : ASK_AS_BUSY);
}

int account_client_wait_ms(const struct account_client *client)
{
    if (client->is_changed || client->is_locked_out)
        return 0;
    if (client->own.grant_count >= client->own.limit)
        return -1;
    const uint64_t now = (uint64_t)clock_monotonic_ms();
    return now < client->audit_ms ? (int)(client->audit_ms - now) : 0;
}

void account_client_set_priority(struct account_client *client, int32_t priority)
{
    client->is_changed |= priority != client->own.priority;
    client->own.priority = priority;
}

void account_client_set_limit(struct account_client *client, uint32_t limit)
{
    client->is_changed |= limit != client->own.limit;
    client->own.limit = MIN_OF(limit, (uint32_t)GRANTS_MAX);
}

void account_client_avoid_gpus(struct account_client *client, uint64_t gpus)
{
    client->is_changed |= gpus != client->own.avoided_gpus;
    client->own.avoided_gpus = gpus;
}

void account_client_set_leader(struct account_client *client, uint64_t number, pid_t leader)
{
    struct grant *grant = bidder_grant(&client->own, number);
    struct process process = {0};
    if (!grant)
        return;
    proctable_read(leader, &process);
    grant->leader = (uint32_t)leader;
    grant->leader_start_ticks = process.started_ticks;
    client->is_changed = true;
}

void account_client_release(struct account_client *client, uint64_t number)
{
    bidder_release(&client->own, number);
    client->is_changed = true;
}

/* ---- begin and end ---- */

static int make_private(struct account_client *client)
{
    struct stat status;
    if ((mkdir(client->folder, 0700) < 0 && errno != EEXIST) || lstat(client->folder, &status) < 0)
        return fail_by_errno(client);
    if (!S_ISDIR(status.st_mode) || status.st_uid != geteuid() || status.st_mode & 077)
        return fail_because(client, "it is not a private directory of this user",
                            "remove it, or set PVM_TMP");
    return 0;
}

/* PVM_TMP may be a folder that many computers see. Two Slurm jobs on one node have resources of
 * their own, and may have the same numbers for them. */
static uint64_t computer_key(void)
{
    char name[256] = "", boot[64] = "";
    const char *job = getenv("SLURM_JOB_ID");
    self_boot_id(boot, sizeof(boot));
    gethostname(name, sizeof(name) - 1);
    const uint64_t hash = hash_word(HASH_BEGIN, name);
    return hash_bytes(hash_word(hash, boot), job, job ? strlen(job) : 0);
}

static int make_doorbell(struct account_client *client)
{
    char path[FILE_PATH_BYTES];
    if (rand_fill(&client->own.id, sizeof(client->own.id)) < 0 ||
        mkfifo(fifo_path(client, client->own.id, path), 0600) < 0)
        return fail_by_errno(client);
    client->doorbell_fd = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
    client->writer_fd = open(path, O_WRONLY | O_NONBLOCK | O_CLOEXEC);
    client->is_changed = true;
    return client->doorbell_fd < 0 || client->writer_fd < 0 ? fail_by_errno(client) : 0;
}

int account_client_open(struct account_client *client, const char *tmp)
{
    client->doorbell_fd = client->writer_fd = -1;
    const size_t length = str_format(client->folder, sizeof(client->folder), "%s/pvm-%lu", tmp,
                                     (unsigned long)geteuid());
    if (make_private(client) < 0)
        return -1;
    str_format(client->folder + length, sizeof(client->folder) - length, "/.account-%016" PRIx64,
               computer_key());
    if (make_private(client) < 0)
        return -1;
    return make_doorbell(client);
}

int account_client_open_host(struct account_client *client, const char *socket)
{
    const char *slash = strrchr(socket, '/');
    client->doorbell_fd = client->writer_fd = -1;
    client->is_of_host = true;
    str_format(client->folder, sizeof(client->folder), "%.*s", slash ? (int)(slash - socket) : 0,
               socket);
    return make_private(client) < 0 ? -1 : make_doorbell(client);
}

/* Removes our FIFO first. The audit of the last settlement then takes our bidder for dead, and
 * removes it unless its jobs have left processes. */
void account_client_close(struct account_client *client)
{
    char path[FILE_PATH_BYTES];
    if (client->doorbell_fd >= 0) {
        unlink(fifo_path(client, client->own.id, path));
        close(client->doorbell_fd);
        close(client->writer_fd);
    }
    client->doorbell_fd = client->writer_fd = -1;
    client->audit_ms = 0;
    if (client->is_entered)
        account_client_settle(client);
    mem_free(client->own.grants);
    client->own = (struct bidder){0};
    client->is_entered = false;
}
