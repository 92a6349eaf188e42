/* The status line and headers of an HTTP response. */
#ifndef SELKIE_AGENT_HTTP_HEAD_H
#define SELKIE_AGENT_HTTP_HEAD_H

#include <stddef.h>

enum { HTTP_HEAD_SIZE = 800 };

/* Writes the status line and the headers that all responses have, and returns the length. The caller appends its own
 * headers and an empty line. */
size_t http_head_begin(char head[HTTP_HEAD_SIZE], unsigned status);

#endif
