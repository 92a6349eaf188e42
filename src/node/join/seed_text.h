/* Parses seeds: `host`, `host:port`, `[IPv6]:port`, `srv:NAME`, `find:NAME` or `lan`, separated by commas or spaces. */
#ifndef SELKIE_NODE_JOIN_SEED_TEXT_H
#define SELKIE_NODE_JOIN_SEED_TEXT_H

#include "selkie/inet.h"

enum { SEED_HOST_SIZE = 256 }; /* a host name has at most 253 bytes */

struct seed_text {
    bool is_address;
    bool is_lan;                /* `lan`: all members on the same network */
    bool is_source;             /* resolves to addresses with ports: srv:NAME or find:NAME */
    struct selkie_inet address; /* with is_address */
    char host[SEED_HOST_SIZE];  /* otherwise the name to resolve */
    bool has_default_port;      /* it is a host without a port */
    uint16_t port;
    char text[SEED_HOST_SIZE]; /* the whole seed, as it was written */
};

/* Parses the next seed, and advances *text. Returns 1 for a seed, 0 at the end, and -1 for invalid text. */
int seed_text_next(const char **text, uint16_t default_port, struct seed_text *seed);

#endif
