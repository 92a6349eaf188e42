/* Handles received packets. */
#ifndef SELKIE_ENGINE_RECEIVE_H
#define SELKIE_ENGINE_RECEIVE_H

#include "engine/state.h"

/* Implements selkie_handle_data. */
int receive_packet(selkie *engine, const void *bytes, size_t size);

#endif
