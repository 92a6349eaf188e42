/* A list of seed hosts from DNS or from a program's output. Beyond HOSTS_MAX, the list keeps a random sample (reservoir
 * sampling). */
#ifndef SELKIE_UV_HOSTS_H
#define SELKIE_UV_HOSTS_H

#include <stddef.h>
#include <stdint.h>

#include "base/random.h"

enum { HOSTS_MAX = 1024, HOST_SIZE = 256 };

struct host {
    char name[HOST_SIZE]; /* a host name or an IP address */
    uint16_t port;        /* 0 if not given */
};

/* It is too large for the stack of a resolver thread. */
struct hosts {
    struct host list[HOSTS_MAX];
    uint32_t count;
    uint32_t seen; /* includes hosts that were not kept */
    struct random random;
};

void hosts_init(struct hosts *hosts);

/* Adds a host. Ignores a name that is too long. */
void hosts_add(struct hosts *hosts, const char *name, size_t length, uint16_t port);

/* Puts the hosts into a random order. */
void hosts_shuffle(struct hosts *hosts);

/* Parses and adds hosts of the form `host`, `host:port` or `[IPv6]:port`, separated by white space or commas, or given
 * as a JSON array. # starts a comment that runs to the end of the line. */
void hosts_read(struct hosts *hosts, const char *text);

#endif
