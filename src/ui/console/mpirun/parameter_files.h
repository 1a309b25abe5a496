/* SPDX-License-Identifier: BSD-3-Clause */
/* Reads the files from which Open MPI 4 and 5 take MCA parameters (console/mpirun/parameters.h). */
#ifndef CONSOLE_MPIRUN_PARAMETER_FILES_H
#define CONSOLE_MPIRUN_PARAMETER_FILES_H

#include "base/str.h"

/* Appends the parameters of the files that those |given| by the user override to |defaults|, and
 * the administrator's that override all others to |forced|. A failure sets |error|. */
void parameter_files_read(const struct strbuf *given, struct strbuf *defaults,
                          struct strbuf *forced, struct strbuf *error);

#endif
