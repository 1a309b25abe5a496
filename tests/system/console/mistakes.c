/* SPDX-License-Identifier: BSD-3-Clause */
/* Makes the mistake that its argument names, as a first program would: see test_mistakes.py. */
#include <pvm3.h>

#include <signal.h>
#include <string.h>
#include <sys/resource.h>

static char *self;
static int number = 7;
static double real;

static int send_to(int tid, int tag)
{
    pvm_initsend(PvmDataDefault);
    pvm_pkint(&number, 1, 1);
    return pvm_send(tid, tag);
}

static int receive_int(void)
{
    send_to(pvm_mytid(), 1);
    return pvm_recv(-1, 1);
}

static int spawn(char *file, char *argument, int flags, char *where)
{
    char *argv[] = {argument, NULL};
    int tid;
    const int started = pvm_spawn(file, argv, flags, where, 1, &tid);
    return started < 0 ? started : tid;
}

static int spawn_with_bytes(size_t count)
{
    static char text[2 << 20];
    memset(text, 'x', count);
    return spawn("/bin/true", text, PvmTaskDefault, "");
}

static int crash(void)
{
    setrlimit(RLIMIT_CORE, &(struct rlimit){0, 0});
    signal(SIGSEGV, SIG_DFL); /* a sanitizer has its own handler */
    return raise(SIGSEGV);
}

static int freed_buffer(void)
{
    const int buffer = pvm_mkbuf(PvmDataDefault);
    pvm_freebuf(buffer);
    return pvm_setsbuf(buffer);
}

/* Group calls print nothing by themselves: programs poll with them. */
static int told(int result)
{
    pvm_perror("group");
    return result;
}

#define MISTAKES(M)                                                                                \
    M("enrol", pvm_mytid())                                                                        \
    M("crash", crash())                                                                            \
    M("worker-crashes", spawn(self, "crash", PvmTaskDefault, ""))                                  \
    M("no-worker", spawn("worker", NULL, PvmTaskDefault, ""))                                      \
    M("relative-worker", spawn("./absent", NULL, PvmTaskDefault, ""))                              \
    M("no-host", spawn(self, NULL, PvmTaskHost, "node7"))                                          \
    M("long-argument", spawn_with_bytes((1 << 20) - 1))                                            \
    M("huge-argument", spawn_with_bytes((1 << 20) + 1))                                            \
    M("rank", send_to(2, 1))                                                                       \
    M("no-parent", send_to(pvm_parent(), 1))                                                       \
    M("unchecked-spawn", send_to(spawn("worker", NULL, PvmTaskDefault, ""), 1))                    \
    M("any-tag", send_to(pvm_mytid(), -1))                                                         \
    M("pack-first", pvm_pkint(&number, 1, 1))                                                      \
    M("unpack-first", pvm_upkint(&number, 1, 1))                                                   \
    M("wrong-type", (receive_int(), pvm_upkdouble(&real, 1, 1)))                                   \
    M("freed-buffer", freed_buffer())                                                              \
    M("tag-as-encoding", pvm_initsend(99))                                                         \
    M("not-joined", told(pvm_barrier("team", 2)))                                                  \
    M("joined-twice", (pvm_joingroup("twice"), told(pvm_joingroup("twice"))))                      \
    M("counts-from-one", (pvm_joingroup("alone"), told(pvm_gettid("alone", 1))))

int main(int argc, char **argv)
{
    self = argv[0];
#define TRY(name, call)                                                                            \
    if (argc == 2 && strcmp(argv[1], name) == 0)                                                   \
        return (call) < 0;
    MISTAKES(TRY)
    return 2;
}
