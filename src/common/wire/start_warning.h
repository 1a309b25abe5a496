/* SPDX-License-Identifier: BSD-3-Clause */
/* A new daemon may print lines with this prefix before its answer (core/tables/answer.h). They come
 * to the core as EVENT_HOST_PROGRESS, and to the task that adds the host as reasons. */
#ifndef WIRE_START_WARNING_H
#define WIRE_START_WARNING_H

#define START_WARNING "pvmd warns: "
/* The same for a line that is no warning. */
#define START_NOTE "pvmd notes: "
/* A number follows: the code (wire/reason.h) for the refusal in the next line. */
#define START_CODE "pvmd code: "
/* In place of the answer: why the daemon does not start. */
#define START_REFUSAL "pvmd refuses: "
/* In place of the answer: the name of the host whose daemon runs in this account already. */
#define START_TWIN "pvmd is here as: "

#endif
