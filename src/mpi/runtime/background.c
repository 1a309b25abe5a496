/* SPDX-License-Identifier: BSD-3-Clause */
/* Starts and ends the background thread, which handles packets in each of its turns. */
#include "runtime/background.h"

#include "runtime/turns.h"
#include "runtime/library.h"
#include "runtime/progress.h"
#include "runtime/thread.h"

#include <stdlib.h>

static enum { NOT_STARTED, RUNNING, ENDED } phase;
static pthread_t thread;

static void *run(void *unused)
{
    pvmi_packet_become_helper(PVMI_PACKET_BACKGROUND);
    for (bool has_paid = true; turns_await(has_paid);) {
        const uint64_t before = messages_granted_bytes();
        progress_in_background(turns_may_go_on);
        has_paid = messages_granted_bytes() != before;
        turns_end();
    }
    return nullptr;
}

static void forget_in_child(void)
{
    phase = ENDED;
    turns_forked();
}

/* A program that gives up without MPI_Finalize() frees the buffers of its requests as it exits. */
static void deny_further_turns(void)
{
    if (phase == RUNNING)
        turns_enter();
}

static bool start(void)
{
    turns_init();
    return pthread_atfork(nullptr, nullptr, forget_in_child) == 0 &&
           atexit(deny_further_turns) == 0 && thread_start(&thread, run) == 0;
}

void background_begin(void)
{
    turns_add_work(1);
    if (phase == ENDED || !library_join_turns())
        return;
    if (phase == NOT_STARTED)
        phase = start() ? RUNNING : ENDED;
    if (phase == RUNNING)
        turns_open();
}

void background_end(void)
{
    turns_add_work(-1);
}

void background_stop(void)
{
    if (phase == RUNNING) {
        turns_dismiss();
        pthread_join(thread, nullptr);
    }
    phase = ENDED;
}
