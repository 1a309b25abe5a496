/* SPDX-License-Identifier: BSD-3-Clause
 *
 * covers: API-35 QRK-19
 * stderr: ignored
 * far: output comes by the scheduler's command, to the end of all that writes it
 * A wrapper shell's output is collected until the shell ends, without waiting for its background
 * processes. The original stops when the task leaves.
 */
#include "conf.h"

static void child(void)
{
    puts("from the task");
    fflush(stdout);
}

static void run(void)
{
    char script[PATH_MAX], path[PATH_MAX], line[256], own[PATH_MAX] = "";
    static char text[2 * PATH_MAX];
    if (readlink("/proc/self/exe", own, sizeof own - 1) <= 0)
        conf_fail("own path");
    const int file = conf_temporary(script);
    const int length = snprintf(text, sizeof text,
                                "#!/bin/sh\n%s child\nsleep 0.2\n"
                                "echo from the shell\n"
                                "(while [ -e $0 ]; do sleep 0.02; done\n"
                                "echo from what is left) &\nexit 0\n",
                                own);
    if (write(file, text, (size_t)length) != length)
        conf_fail("write");
    fchmod(file, 0755);
    close(file);
    FILE *sink = fdopen(conf_temporary(path), "w+");
    int tid = 0;
    CODE(pvm_catchout(sink));
    CODE(pvm_spawn(script, NULL, 0, NULL, 1, &tid));
    CODE(pvm_exit());
    fflush(sink);
    rewind(sink);
    while (fgets(line, sizeof line, sink))
        printf("%s", strchr(line, ']') ? strchr(line, ']') + 2 : line);
    fclose(sink);
    unlink(path);
    unlink(script);
}

CONF_MAIN(run, {"child", child})
