/* Resolves DNS SRV records (RFC 2782) to hosts and ports. */
#ifndef SELKIE_UV_SRV_H
#define SELKIE_UV_SRV_H

#include "uv/hosts.h"

/* Queries the system's name servers, which can block for a long time, and adds all targets regardless of priority.
 * Unless the name has records or ends with a dot, the domains of the resolver's search list are tried. Returns NULL, or
 * a static error message if no host was found. */
const char *srv_look_up(struct hosts *hosts, const char *name);

/* Adds the hosts in a DNS response, up to the first malformed record. Returns the same as srv_look_up. Only on
 * POSIX. */
const char *srv_read_answer(struct hosts *hosts, const unsigned char *answer, size_t size);

#endif
