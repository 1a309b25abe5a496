/* SPDX-License-Identifier: BSD-3-Clause */
/* The forms of --term-seq. */
#include "run/util/termseq.h"

#include "base/check.h"
#include "tap.h"

#include <signal.h>

int main(void)
{
    static const char *const invalid[] = {"TERM,",  "TERM,KILL", "200,TERM", "TERM,-1", "TERM,1s",
                                          "NOSUCH", "TERM,nan",  ",",        "10,5"};
    struct termseq sequence;
    OK(termseq_parse(NULL, &sequence) && sequence.count == 2 && sequence.total_us == 1000000,
       "by default a second passes");
    OK(termseq_parse("sigusr1,200,15,0.5,KILL,25,TERM,9", &sequence), "names and numbers");
    OK(sequence.count == 3 && sequence.total_us == 200500, "nothing follows SIGKILL");
    OK(sequence.steps[0].signal == SIGUSR1 && sequence.steps[1].signal == SIGTERM, "in order");
    OK(termseq_parse("INT,5", &sequence) && sequence.steps[1].signal == SIGKILL, "it comes last");
    for (size_t i = 0; i < ARRAY_LEN(invalid); i++)
        OK(!termseq_parse(invalid[i], &sequence), invalid[i]);
    return tap_done();
}
