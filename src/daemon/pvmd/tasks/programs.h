/* SPDX-License-Identifier: BSD-3-Clause */
/* Performs the effects about programs (core/tasks/programs.h), each as an errand (os/errand.h). */
#ifndef PVMD_PROGRAMS_H
#define PVMD_PROGRAMS_H

#include "pvmd/state/daemon.h"

performer perform_child_find;
/* All of EFFECT_PROGRAM_*. */
performer perform_program;

#endif
