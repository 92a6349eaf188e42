/* Automatic selection of the advertised address, for a node that listens on all interfaces and was given no address. */
#ifndef SELKIE_UV_ADVERTISE_H
#define SELKIE_UV_ADVERTISE_H

#include "uv/interfaces.h"

struct selkie_uv_inner;

struct advertised {
    bool is_chosen;                      /* chosen automatically, so it tracks network changes */
    bool is_missing;                     /* no address yet: the node neither sends nor receives */
    char interface_name[INTERFACE_NAME]; /* the interface that has the address */
    struct local_address better;         /* a better address that has not persisted long enough yet */
    uint64_t better_since_ms;            /* loop time */
};

/* Chooses the IP address of a new node, and keeps the port. Returns false if there is no usable address. */
bool advertise_init(struct selkie_uv_inner *inner, struct selkie_inet *address);

/* Starts checking periodically for address changes. */
void advertise_start_tracking(struct selkie_uv_inner *inner);

/* Checks immediately whether the node should switch to another address. */
void advertise_check(struct selkie_uv_inner *inner);

#endif
