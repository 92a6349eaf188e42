/* The log of a program that has no host.log. */
#ifndef SELKIE_UV_DEFAULT_LOG_H
#define SELKIE_UV_DEFAULT_LOG_H

#include "selkie/node.h"

/* Writes a warning or an error to standard error. It drops the line if that is full or broken. */
void default_log_write(void *ctx, enum selkie_log_level level, const char *line);

#endif
