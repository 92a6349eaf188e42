/* The node's callbacks, which turn everything that happens into notifications. */
#ifndef SELKIE_THREAD_HOST_H
#define SELKIE_THREAD_HOST_H

#include "selkie/node.h"

/* The `data` field of the libuv handle must point to the thread. */
extern const struct selkie_host host_of_thread;

#endif
