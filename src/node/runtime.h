/* The engine's callbacks: notifications, which fan out to the modules, sending, and timers. */
#ifndef SELKIE_NODE_RUNTIME_H
#define SELKIE_NODE_RUNTIME_H

#include "selkie/node.h"

struct selkie_runtime runtime_of(selkie_node *node);

#endif
