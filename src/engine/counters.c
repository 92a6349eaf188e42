/* Counts messages and errors. Their counters are in the same order as their numbers. */
#include "engine/counters.h"

#include "base/memory.h"
#include "base/versioned.h"
#include "engine/state.h"

enum {
    COUNTERS_PER_MESSAGE = COUNTER_ack_sent - COUNTER_ping_sent,
    RECEIVED_OFFSET = COUNTER_ping_received - COUNTER_ping_sent
};

#define ONE_MORE(...) +1
enum {
    MESSAGE_COUNTERS = 0 SELKIE_COUNTERS_OF_MESSAGES(ONE_MORE),
    ERROR_COUNTERS = 0 SELKIE_COUNTERS_OF_ERRORS(ONE_MORE),
    EVENT_COUNTERS = COUNTERS - MESSAGE_COUNTERS - ERROR_COUNTERS
};
_Static_assert((int)MESSAGE_COUNTERS == (int)SELKIE_MESSAGE_COUNT * (int)COUNTERS_PER_MESSAGE,
               "each message is counted");
_Static_assert((int)ERROR_COUNTERS == 0 SELKIE_ERRORS(ONE_MORE), "each error is counted");
#undef ONE_MORE

static void count_packet(selkie *engine, int counter, size_t size) {
    engine->counters[counter]++;
    engine->counters[counter + 1] += size;
}

void count_sent(selkie *engine, uint8_t message, size_t size) {
    count_packet(engine, (int)COUNTER_ping_sent + message * (int)COUNTERS_PER_MESSAGE, size);
}

void count_received(selkie *engine, uint8_t message, size_t size) {
    count_packet(engine, (int)COUNTER_ping_sent + message * (int)COUNTERS_PER_MESSAGE + (int)RECEIVED_OFFSET, size);
}

void count_error(selkie *engine, int result) {
    if (result < 0) {
        engine->counters[(int)COUNTER_error_data_too_big + (int)SELKIE_E_DATA_TOO_BIG - result]++;
    }
}

void count_verdict(selkie *engine, enum selkie_verdict verdict) {
    if (verdict != SELKIE_REFUSED) {
        count(engine, verdict == SELKIE_NEW ? COUNTER_broadcasts_new : COUNTER_broadcasts_known);
    }
    count_maximum(engine, COUNTER_broadcasts_backlog_most, engine->broadcasts.backlog.count);
}

void count_maximum(selkie *engine, enum counter counter, uint32_t now) {
    if (engine->counters[counter] < now) {
        engine->counters[counter] = now;
    }
}

/* The public struct has room for more counters after each of its three lists. */
static void fill_stats(const selkie *engine, struct selkie_stats *stats) {
    const uint64_t *counters = engine->counters;
    unsigned char *to = (unsigned char *)stats;
    memset(stats, 0, sizeof *stats);
    stats->struct_size = sizeof *stats;
    memcpy(to + offsetof(struct selkie_stats, ping_sent), counters, MESSAGE_COUNTERS * sizeof *counters);
    memcpy(to + offsetof(struct selkie_stats, error_data_too_big), counters + MESSAGE_COUNTERS,
           ERROR_COUNTERS * sizeof *counters);
    memcpy(to + offsetof(struct selkie_stats, packets_not_for_us), counters + MESSAGE_COUNTERS + ERROR_COUNTERS,
           EVENT_COUNTERS * sizeof *counters);
    stats->awareness = engine->awareness;
    stats->broadcasts_sent = engine->broadcasts.sent;
    stats->broadcasts_replaced = engine->broadcasts.replaced;
    stats->broadcasts_dropped = engine->broadcasts.dropped;
}

void selkie_get_stats_(const selkie *engine, struct selkie_stats *stats, size_t struct_size) {
    if (struct_size == sizeof *stats) {
        fill_stats(engine, stats);
        return;
    }
    struct selkie_stats all;
    fill_stats(engine, &all);
    versioned_give(stats, struct_size, &all, sizeof all);
}
