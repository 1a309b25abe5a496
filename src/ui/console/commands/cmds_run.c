/* SPDX-License-Identifier: BSD-3-Clause */
/* The commands that programs of their own carry out: run (src/batch/runs), web (src/ui/web), and
 * the compilers for MPI (src/mpi/interface/wrapper.sh). */
#include "console/commands/cmds.h"

#include "base/mem.h"
#include "base/ranks.h"
#include "runs/verbs/verbs.h"
#include "system/descriptors.h"
#include "system/self.h"

#include <errno.h>
#include <signal.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

/* Looks beside this program, and then in PATH. Some systems know the path of a program only from
 * its first word. */
static void exec_helper(char **words, bool needs_own_path)
{
    char self[4096] = "", path[4096];
    self_program(self, sizeof(self));
    const char *slash = strrchr(self, '/');
    char *name = words[0];
    if (slash) {
        str_format(path, sizeof(path), "%.*s/%s", (int)(slash - self), self, name);
        words[0] = needs_own_path ? path : name;
        execv(path, words);
    }
    words[0] = name;
    execvp(name, words);
}

/* Runs the script argv[0], if PVM's libraries are at |place| from the directory of |file|. */
static void exec_wrapper_from(const char *file, const char *place, int argc, char **argv)
{
    const char *slash = file ? strrchr(file, '/') : NULL;
    char path[4096], **words = mem_calloc((size_t)argc + 1, sizeof(*words));
    if (slash && words) {
        str_format(path, sizeof(path), "%.*s/%s/" RANKS_LIBRARIES "/bin/%s", (int)(slash - file),
                   file, place, argv[0]);
        memcpy(words, argv, (size_t)argc * sizeof(*words));
        execv(path, words);
    }
    mem_free(words);
}

static void exec_wrapper(int argc, char **argv)
{
    char self[4096] = "";
    self_program(self, sizeof(self));
    exec_wrapper_from(self, "../lib", argc, argv);
    exec_wrapper_from(self_library(pvm_version()), ".", argc, argv);
    out_explain("%s cannot be started: %s; it needs a full installation of PVM on 64-bit Linux",
                argv[0], strerror(errno));
}

bool command_is_mpirun(const char *name)
{
    const struct command *command = command_find(name);
    return command && command->function == command_mpirun;
}

/* Only the prompt gets here. The launcher needs the process, its input and its signals. */
int command_mpirun(struct console *console, int argc, char **argv)
{
    out_refuse("%s does not run at this prompt; type `pvm %s` in a shell", argv[0], argv[0]);
    return 1;
}

bool command_is_helper(const struct command *command)
{
    return command->function == command_helper;
}

void helper_exec(int daemon_argc, char **daemon_argv, int argc, char **argv)
{
    if (str_has_prefix(argv[0], "mpi")) {
        exec_wrapper(argc, argv);
        return;
    }
    const bool is_web = str_equal(argv[0], "web");
    char **words = mem_calloc((size_t)(2 * daemon_argc + argc + 2), sizeof(*words));
    if (words) {
        char **next = words;
        *next++ = is_web ? "pvmweb" : "pvm-run";
        if (!is_web && !str_equal(argv[0], HELPER_ROLE))
            *next++ = USER_WORDS_OPTION;
        for (int i = 0; i < daemon_argc && !is_web; i++) {
            *next++ = "--daemon-option";
            *next++ = daemon_argv[i];
        }
        memcpy(next, argv + 1, (size_t)(argc - 1) * sizeof(*words));
        exec_helper(words, is_web);
    }
    if (is_web)
        out_explain("pvmweb cannot be started: %s; it is built only with libmicrohttpd, so install "
                    "that (Debian: libmicrohttpd-dev) and build PVM again",
                    strerror(errno));
    else
        out_explain("pvm-run cannot be started: %s; install it beside pvm", strerror(errno));
    mem_free(words);
}

/* Reads until the pipe ends, and closes it. A signal that is to end the console goes to |pid|. */
static void collect_output(pid_t pid, const int ends[2], struct strbuf *output)
{
    char bytes[4096];
    close(ends[1]);
    for (ssize_t length; (length = read(ends[0], bytes, sizeof(bytes))) != 0;) {
        if (length > 0)
            strbuf_add(output, bytes, (size_t)length);
        else if (errno != EINTR)
            break;
        else if (pid > 0 && signal_pending())
            kill(pid, signal_pending());
    }
    close(ends[0]);
}

int helper_call(const struct console *console, int argc, char **argv, struct strbuf *output)
{
    struct sigaction before;
    int status = 0, ends[2] = {-1, -1};
    const pid_t pid = output && descriptors_pipe(ends) < 0 ? -1 : fork();
    if (pid == 0) {
        if (console->is_interactive && !console->terminal)
            close(STDIN_FILENO); /* the rest of a script is no list of inputs */
        if (output)
            dup2(ends[1], STDOUT_FILENO);
        helper_exec(0, NULL, argc, argv);
        _exit(1);
    }
    if (pid < 0)
        out_explain("%s cannot be started: %s; see `ulimit -u`", argv[0], strerror(errno));
    sigaction(SIGINT, &(struct sigaction){.sa_handler = SIG_IGN}, &before);
    if (ends[0] >= 0)
        collect_output(pid, ends, output);
    while (pid > 0 && waitpid(pid, &status, 0) < 0 && errno == EINTR)
        if (signal_pending())
            kill(pid, signal_pending());
    sigaction(SIGINT, &before, NULL);
    if (pid < 0)
        return 1;
    return WIFSIGNALED(status) ? -WTERMSIG(status) : WEXITSTATUS(status);
}

int helper_run(const struct console *console, int argc, char **argv, struct strbuf *output)
{
    const int status = helper_call(console, argc, argv, output);
    return status < 0 ? 128 - status : status;
}

int command_helper(struct console *console, int argc, char **argv)
{
    return helper_run(console, argc, argv, NULL) != 0;
}
