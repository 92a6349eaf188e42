/* The counters for selkie_get_stats. */
#ifndef SELKIE_ENGINE_COUNTERS_H
#define SELKIE_ENGINE_COUNTERS_H

#include "selkie/selkie.h"

enum counter {
#define SELKIE_X(name, text) COUNTER_##name,
    SELKIE_COUNTERS(SELKIE_X)
#undef SELKIE_X
        COUNTERS
};

/* Count one packet of this message type, and its bytes. */
void count_sent(selkie *engine, uint8_t message, size_t size);
void count_received(selkie *engine, uint8_t message, size_t size);

/* Counts the result of a call, if it is an error. */
void count_error(selkie *engine, int result);

/* Counts the handler's verdict on a broadcast, and updates the high-water mark of the broadcast queue. */
void count_verdict(selkie *engine, enum selkie_verdict verdict);

/* Updates a counter that holds a high-water mark. */
void count_maximum(selkie *engine, enum counter counter, uint32_t now);

#endif
