/* SPDX-License-Identifier: BSD-3-Clause */
/* The command run, which the program pvm-run carries out (src/run). */
#include "console/cmds.h"

#include "base/mem.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

/* Tries an installation, a build folder, and then PATH. */
static void exec_helper(char **words)
{
    static const char *const places[] = {"", "../run/"};
    char self[4096] = "", path[4096];
    (void)!readlink("/proc/self/exe", self, sizeof(self) - 1);
    const char *slash = strrchr(self, '/');
    for (size_t i = 0; slash && i < ARRAY_LEN(places); i++) {
        str_format(path, sizeof(path), "%.*s/%s%s", (int)(slash - self), self, places[i], words[0]);
        execv(path, words);
    }
    execvp(words[0], words);
}

void run_exec(int daemon_argc, char **daemon_argv, int argc, char **argv)
{
    char **words = mem_calloc((size_t)(2 * daemon_argc + argc + 1), sizeof(*words));
    if (words) {
        char **next = words;
        *next++ = "pvm-run";
        for (int i = 0; i < daemon_argc; i++) {
            *next++ = "--daemon-option";
            *next++ = daemon_argv[i];
        }
        memcpy(next, argv + 1, (size_t)(argc - 1) * sizeof(*words));
        exec_helper(words);
    }
    out_explain("pvm-run cannot be started: %s; install it beside pvm", strerror(errno));
    mem_free(words);
}

int command_run(struct console *console, int argc, char **argv)
{
    struct sigaction before;
    int status = 1;
    const pid_t pid = fork();
    if (pid == 0) {
        if (!console->terminal)
            close(STDIN_FILENO); /* the rest of a script is no list of inputs */
        run_exec(0, NULL, argc, argv);
        _exit(1);
    }
    if (pid < 0)
        out_explain("pvm-run cannot be started: %s; see `ulimit -u`", strerror(errno));
    sigaction(SIGINT, &(struct sigaction){.sa_handler = SIG_IGN}, &before);
    while (pid > 0 && waitpid(pid, &status, 0) < 0 && errno == EINTR)
        if (signal_pending())
            kill(pid, signal_pending());
    sigaction(SIGINT, &before, NULL);
    return status != 0;
}
