/* Handles the timers that the runtime delivers. */
#ifndef SELKIE_ENGINE_DISPATCH_H
#define SELKIE_ENGINE_DISPATCH_H

#include "engine/state.h"

/* Implements selkie_handle_timer. */
int dispatch_timer(selkie *engine, const struct selkie_timer *packed);

#endif
