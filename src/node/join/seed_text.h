/* Seeds as text: `host`, `host:port`, `[IPv6]:port`, `srv:NAME`, `find:NAME` or `lan`, separated by commas or spaces. */
#ifndef SELKIE_NODE_JOIN_SEED_TEXT_H
#define SELKIE_NODE_JOIN_SEED_TEXT_H

#include "selkie/inet.h"

enum { SEED_HOST_SIZE = 256 }; /* the longest name of a host has 253 bytes */

struct seed_text {
    bool is_address;
    bool is_lan;                /* `lan`: all members on the same network */
    bool is_source;             /* what is looked up has ports: srv:NAME or find:NAME */
    struct selkie_inet address; /* with is_address */
    char host[SEED_HOST_SIZE];  /* otherwise what to look up */
    uint16_t port;
    char text[SEED_HOST_SIZE]; /* the whole seed, as it was written */
};

/* Reads the next seed, and moves *text behind it. Returns 1 if there is one, 0 at the end, and -1 if what comes next is
 * no seed. */
int seed_text_next(const char **text, uint16_t default_port, struct seed_text *seed);

#endif
