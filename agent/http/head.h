/* The head of an HTTP response. */
#ifndef SELKIE_AGENT_HTTP_HEAD_H
#define SELKIE_AGENT_HTTP_HEAD_H

#include <stddef.h>

enum { HTTP_HEAD_SIZE = 800 };

/* Write the first line and the fields that all responses have. Returns the length. The caller appends its own fields and
 * an empty line. */
size_t http_head_begin(char head[HTTP_HEAD_SIZE], unsigned status);

#endif
