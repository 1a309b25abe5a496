/* SPDX-License-Identifier: BSD-3-Clause */
/* Running a program and collecting its output. */
#include "system/capture.h"

#include "tap.h"

#include <errno.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/wait.h>

static struct strbuf output, errors;

static int run(const char *script, size_t bytes_max)
{
    const char *const argv[] = {"sh", "-c", script, NULL};
    struct capture capture = {.argv = (char *const *)argv,
                              .is_detached = true,
                              .output = &output,
                              .errors = &errors,
                              .bytes_max = bytes_max};
    strbuf_fini(&output);
    strbuf_fini(&errors);
    return capture_run(&capture) == 0 ? capture.wait_status : -1;
}

static void test_streams_and_status(void)
{
    const int status = run("echo out; echo err >&2; cat; exit 3", 0);
    OK(WIFEXITED(status) && WEXITSTATUS(status) == 3, "the exit status comes back");
    SAME_TEXT(strbuf_text(&output), "out\n", "the output is kept, and the input is empty");
    SAME_TEXT(strbuf_text(&errors), "err\n", "the errors are kept apart");
}

static void test_more_than_a_pipe_holds(void)
{
    static const char script[] = "printf %300000s >&2; printf %200000s";
    EQUAL(run(script, 0), 0, "a full pipe of errors does not block the program");
    OK(errors.length == 300000 && output.length == 200000, "all bytes arrive");
    EQUAL(run(script, 10000), 0, "a program may write beyond the limit");
    OK(output.length >= 10000 && output.length < 20000, "the rest is dropped");
}

static void test_a_process_left_behind(void)
{
    EQUAL(run("sleep 3600 & echo $!", 0), 0, "a process that holds the pipes is not awaited");
    const pid_t pid = (pid_t)strtol(strbuf_text(&output), NULL, 10);
    OK(pid > 1 && kill(pid, SIGKILL) == 0, "the output is read while that process lives");
}

static void test_a_missing_program(void)
{
    char name[] = "/no/such/program";
    struct capture capture = {.argv = (char *[]){name, NULL}, .output = &output};
    const int error = capture_run(&capture);
    /* posix_spawn(3) may report it as exit status 127 instead. */
    OK(error == ENOENT || (!error && WEXITSTATUS(capture.wait_status) == 127), "it is an error");
}

int main(void)
{
    test_streams_and_status();
    test_more_than_a_pipe_holds();
    test_a_process_left_behind();
    test_a_missing_program();
    strbuf_fini(&output);
    strbuf_fini(&errors);
    return tap_done();
}
