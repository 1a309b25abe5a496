/* SPDX-License-Identifier: BSD-3-Clause */
/* Formats log lines. */
#include "base/log.h"

#include "base/str.h"

#include <stdarg.h>

void log_line(const struct log_sink *sink, enum log_level level, const char *format, ...)
{
    if (!sink || !sink->write || level > sink->level)
        return;
    char line[LOG_LINE_BYTES_MAX];
    va_list args;
    va_start(args, format);
    str_format_args(line, sizeof(line), format, args);
    va_end(args);
    sink->write(sink->context, level, line);
}
