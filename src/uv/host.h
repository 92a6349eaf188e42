/* The node's host: connects the node to libuv for datagrams, time, name resolution and snapshots. */
#ifndef SELKIE_UV_HOST_H
#define SELKIE_UV_HOST_H

#include "selkie/node.h"

struct selkie_uv_inner;

/* Adds the libuv callbacks to the application's callbacks, if any. */
void host_fill(struct selkie_uv_inner *inner, struct selkie_host *host);

/* Starts delivering datagrams to the node. */
void host_listen(struct selkie_uv_inner *inner);

#endif
