/* SPDX-License-Identifier: BSD-3-Clause */
/* Prints the help and the version of pvm, and finds the option that was meant. */
#include "console/common/usage.h"

#include "base/check.h"
#include "base/str.h"
#include "base/version.h"
#include "console/common/out.h"
#include "run/util/spelling.h"
#include "run/util/text.h"

#include "pvm3.h"

#include <stdio.h>
#include <string.h>

static const char first_page[] =
    "usage: pvm COMMAND [ARGUMENT ...]\n"
    "\n"
    "  pvm run gzip ::: *.log   run a program for each input, on all processors\n"
    "  pvm -np 4 ./program      start 4 tasks of a PVM program, as mpirun would\n"
    "  pvm add north south      add these hosts to PVM; they need only ssh\n"
    "  pvm status               show hosts, tasks and problems; also `pvm web`\n"
    "  pvm halt                 stop everything, on all hosts\n"
    "\n"
    "More:\n"
    "  pvm help                 list the commands\n"
    "  pvm help COMMAND         explain one command, with an example\n"
    "  pvm help options         list the options of pvm itself, such as -np\n"
    "  pvm help python          explain how to use all hosts from Python\n"
    "  pvm [HOSTFILE]           open a console that reads commands\n"
    "  man pvm                  read the manual\n";

static const char options_page[] =
    "usage: pvm [-dMASK] [-nNAME] [--slurm NODES] [HOSTFILE]\n"
    "       pvm [-dMASK] [-nNAME] [--slurm NODES] COMMAND [ARGUMENT ...]\n"
    "       pvm [--slurm NODES] [-np TASKS] [OPTION ...] PROGRAM [ARGUMENT ...]\n"
    "\n"
    "The first form opens a console, and adds the hosts of HOSTFILE.\n"
    "The second form runs one command. Both forms start a daemon if they need one.\n"
    "The third form runs a PVM program, as mpirun runs an MPI program.\n"
    "\n"
    "For a program:\n"
    "  -np TASKS                  the number of tasks; optional in a Slurm job\n"
    "  -H, --hostfile FILE        also use the hosts that FILE lists\n"
    "  -S, --hosts A,B            also use these hosts\n"
    "      --no-local             start no task on this computer\n"
    "  -l, --label                begin each line with the number of its task\n"
    "      --copy                 run your build even if a host has another build\n"
    "      --copy-folder          send this folder to hosts that do not share it\n"
    "      --same-path            and show that copy at the path that it has here\n"
    "      --checkpoint DIR       store a team's state in DIR, and resume from it\n"
    "      --restart              after a loss, start all tasks again from DIR\n"
    "      --checkpoint-every T   store it at this interval, such as 90 or 10m\n"
    "      --checkpoint-force     resume even if program or arguments have changed\n"
    "  -K, --kill-on-bad-exit     end all tasks as soon as one fails\n"
    "  -K0, --kill-on-bad-exit=0  never end the tasks, even if they wait for ever\n"
    "\n"
    "For a daemon that pvm starts; pvmd(8) has more options:\n"
    "  -dMASK                     log in detail, and keep the log\n"
    "  -nNAME                     the name of this host\n"
    "      --slurm NODES          run the tasks on nodes from Slurm\n"
    "\n"
    "Alone:\n"
    "  -h, --help                 show the first steps\n"
    "  -v, -V, --version          show the version\n"
    "\n"
    "Example:  pvm -np 8 -H hosts.txt --label ./program\n";

static const char python_page[] =
    "The Python package pvm has a concurrent.futures.Executor that uses all hosts.\n"
    "The package also has tasks, messages and groups. To install the package, type\n"
    "`pip install ./python` in a venv, in the folder of PVM's source.\n"
    "\n"
    "Example:  import pvm\n"
    "          with pvm.Executor(hosts=[\"north\", \"south\"]) as ex:\n"
    "              print(list(ex.map(abs, range(10))))\n"
    "\n"
    "More:\n"
    "  python -m pvm check north south   tests the hosts\n"
    "  python -m pvm map --help          calls a script's function for each line\n"
    "  man pvm-python                    the manual\n";

static const char *const topics[][2] = {{"options", options_page}, {"python", python_page}};

static const char *const options[] = {"--help",
                                      "--version",
                                      "--slurm",
                                      "-np",
                                      "--hosts",
                                      "--hostfile",
                                      "--label",
                                      "--kill-on-bad-exit",
                                      "--copy",
                                      "--copy-folder",
                                      "--same-path",
                                      "--no-local",
                                      "--restart",
                                      "--checkpoint",
                                      "--checkpoint-every",
                                      "--checkpoint-force"};

bool usage_answer(const char *word)
{
    if (text_is_listed(word, "--help -help -h"))
        printf("%s", first_page);
    else if (text_is_listed(word, "--version -version -v -V")) /* scripts read the second word */
        printf("pvm %s (this is " PVM_VERSION_WORDS ")\n", pvm_version());
    else
        return false;
    return true;
}

bool usage_print_topic(const char *name)
{
    for (size_t i = 0; i < ARRAY_LEN(topics); i++) {
        if (str_equal(name, topics[i][0])) {
            out_say("%s", topics[i][1]);
            return true;
        }
    }
    return false;
}

const char *usage_topic_name(int index)
{
    return (size_t)index < ARRAY_LEN(topics) ? topics[index][0] : NULL;
}

const char *usage_option_name(int index)
{
    return (size_t)index < ARRAY_LEN(options) ? options[index] : NULL;
}

bool usage_option_has_value(const char *word)
{
    return text_is_listed(word, "-np -H --hostfile -S --hosts --checkpoint --checkpoint-every");
}

bool usage_suggest(const char *word)
{
    char name[64];
    if (!str_has_prefix(word, "--"))
        return false;
    str_format(name, sizeof(name), "%.*s", (int)strcspn(word + 2, "="), word + 2);
    struct spelling spelling = {.typed = name}; /* the dashes would count as right letters */
    for (size_t i = 0; i < ARRAY_LEN(options); i++)
        if (str_has_prefix(options[i], "--"))
            spelling_offer(&spelling, options[i] + 2);
    if (!spelling.nearest || str_equal(spelling.nearest, name))
        return false;
    out_explain("unknown option --%s; did you mean --%s?", name, spelling.nearest);
    return true;
}
