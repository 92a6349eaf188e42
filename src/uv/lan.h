/* LAN discovery, for the seed `lan`. Requests go by IPv4 broadcast and IPv6 all-nodes multicast to LAN_PORT, on which
 * every node with that seed listens. Responses arrive on the node's own socket. */
#ifndef SELKIE_UV_LAN_H
#define SELKIE_UV_LAN_H

#include <stdbool.h>
#include <stddef.h>
#include <uv.h>

struct selkie_uv_inner;

enum { LAN_PORT = 17946 };

struct lan_listener {
    uv_poll_t poll;
    int socket;       /* valid if `is_open` */
    bool is_open;     /* opened with the first request: a node that searches also responds */
    bool is_reported; /* the failure to open the port has been logged */
};

/* Implements host.discover. Returns 0, or an errno value if the request could not be sent on any interface. */
int lan_search(struct selkie_uv_inner *inner, const void *bytes, size_t size);

/* Closes the listener, if it is open, with `closed` as the close callback. */
void lan_close(struct selkie_uv_inner *inner, uv_close_cb closed);

#endif
