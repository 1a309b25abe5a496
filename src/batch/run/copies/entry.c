/* SPDX-License-Identifier: BSD-3-Clause */
/* The process keeps its pid, descriptors and signals, since it becomes the task. */
#include "run/copies/entry.h"

#include "base/folder_service.h"
#include "base/program.h"
#include "os/inventory.h"
#include "os/revalidate.h"
#include "run/copies/variable.h"
#include "run/copies/agent.h"
#include "run/util/folder.h"
#include "run/util/tree.h"
#include "run/worker/way_out.h"
#include "settings/settings.h"
#include "system/file.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/wait.h>
#include <unistd.h>

extern char **environ;

/* The agent inherits the lock. It is no child of the task, and is not taken for one of the task's
 * processes, which are known by their first environment. */
static void start_agent(char *self, char *notice, int fd)
{
    const pid_t pid = fork();
    if (pid != 0) {
        waitpid(pid, NULL, 0);
        return;
    }
    const int null_fd = open("/dev/null", O_RDWR);
    dup2(null_fd, STDIN_FILENO);
    dup2(null_fd, STDERR_FILENO);
    dup2(fd, STDOUT_FILENO);
    unsetenv("PVMEPID");
    unsetenv("PVMCTX");
    if (chdir("/") == 0 && setsid() > 0 && fork() == 0)
        execv(self, (char *[]){self, AGENT_OPTION, notice, NULL});
    _exit(0);
}

/* Reads what the agent has written. */
static void find_copy(char *self, const char *run, struct strbuf *answer)
{
    char notice[PATH_BYTES];
    const char *socket = settings_text(SETTING_PVMSOCK);
    if (!socket)
        return;
    path_format(notice, "%.*scopy.%s", (int)(program_last_name(socket) - socket), socket, run);
    for (int turn = 0; turn < 2 && answer->length == 0; turn++) {
        const int fd = open(notice, O_RDWR | O_CREAT | O_CLOEXEC, S_IRUSR | S_IWUSR);
        if (flock(fd, LOCK_EX) == 0 && file_read(notice, PATH_BYTES, answer) == 0 &&
            answer->length == 0 && turn == 0)
            start_agent(self, notice, fd);
        close(fd);
    }
}

static uint64_t digest_of(const char *path)
{
    struct stat status;
    return stat(path, &status) == 0 ? inventory_digest(path, &status) : 0;
}

/* The daemon has chosen its cache or the host's own folder for the |script|. But a script looks for
 * modules and data beside itself. */
static void use_script_of_copy(char **argv, char *script)
{
    for (; *argv && *program_last_name(script); argv++)
        if (**argv == '/' && str_equal(program_last_name(*argv), program_last_name(script)) &&
            digest_of(*argv) == digest_of(script))
            *argv = script;
}

/* PVM's own variables keep the user's paths, and no venv is copied. A worker of Python gets each of
 * the user's variables as the value of another. */
static void choose_variable(struct workplace *place, const char *variable)
{
    const char *users = str_has_prefix(variable, FOLDER_BROUGHT_PREFIX) ? strchr(variable, '=') + 1
                                                                        : variable;
    if (str_has_prefix(users, "VIRTUAL_ENV=/") || str_has_prefix(users, "CONDA_PREFIX=/"))
        words_add(&place->kept_paths, strchr(users, '/'));
    if (!str_has_prefix(users, "PVM") && !str_has_prefix(users, "PWD="))
        words_add(&place->setup.variables, variable);
}

/* A spawn may name a folder of its own. */
static int enter_copy(struct workplace *place, const char *copy)
{
    static struct strbuf moved;
    char folder[PATH_BYTES];
    const char *asked = settings_text(SETTING_PVMSPAWNWD);
    if (asked && path_lies_in(asked, place->folders.text))
        asked += strlen(place->folders.text) + strspn(asked + strlen(place->folders.text), "/");
    if (chdir(copy) < 0)
        return -1;
    if (asked && *asked)
        (void)!chdir(asked);
    need_memory(setenv("PWD", getcwd(folder, sizeof(folder)) ? folder : copy, 1) == 0);
    place->environment = environ;
    place->copy.scratch = &place->scratch;
    for (char **variable = environ; *variable; variable++)
        choose_variable(place, *variable);
    environ = way_out_move_variables(place, copy, &moved);
    return 0;
}

int entry_main(char **argv)
{
    static struct workplace place;
    struct strbuf words = {0}, answer = {0};
    char mark[FOLDER_MARK_BYTES] = "", path[PATH_BYTES] = "";
    char *debugger = getenv(FOLDER_ENTRY_VARIABLE);
    unsetenv(FOLDER_ENTRY_VARIABLE);
    agent_read_variable(&words, &place.folders);
    if (folder_enter(&place.folders, revalidate_path) && getcwd(path, sizeof(path)))
        folder_mark(".", mark);
    if (*mark && !folder_marks_differ(mark, words_at(&words, VARIABLE_MARK)))
        text_addf(&answer, "%s", path);
    else
        find_copy(*argv, words_at(&words, VARIABLE_RUN), &answer);
    if (*strbuf_text(&answer) != '/' || enter_copy(&place, answer.text) < 0) {
        gethostname(path, sizeof(path) - 1);
        fprintf(stderr, "pvm: %s has no copy of your folder:%s\n", path,
                answer.length > 0 && *answer.text != '/'
                    ? answer.text
                    : " it was removed, or its agent has ended; see `pvm log`, and start again");
        return EXIT_TROUBLE;
    }
    path_format(path, "%s/%s", answer.text, words_at(&words, VARIABLE_SCRIPT));
    use_script_of_copy(argv + 1, path);
    *argv = debugger;
    argv += *debugger ? 0 : 1;
    execvp(*argv, argv);
    fprintf(stderr, "pvm: %s: cannot start: %s\n", *argv, strerror(errno));
    return EXIT_TROUBLE;
}
