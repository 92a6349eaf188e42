/* The node's host: connects the node to libuv for datagrams, time, name resolution and snapshots. */
#ifndef SELKIE_UV_HOST_H
#define SELKIE_UV_HOST_H

#include "selkie/node.h"

struct selkie_uv_inner;

/* Adds the libuv callbacks to the application's callbacks, if any. */
void host_fill(struct selkie_uv_inner *inner, struct selkie_host *host);

/* Starts delivering datagrams to the node. */
void host_listen(struct selkie_uv_inner *inner);

/* Makes the loop run another iteration without blocking, which wakes the node if it is due. Call it also after
 * uv_poll_start in a callback: before libuv 1.44, uv_backend_timeout ignores a watcher that is not registered yet, so an
 * embedded loop would sleep without watching the socket. */
void host_run_soon(struct selkie_uv_inner *inner);

#endif
