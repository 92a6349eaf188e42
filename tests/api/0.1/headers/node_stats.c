/* selkie/node_stats.h: every counter has its name, a text, and a place that it keeps. */
#include "selkie/node_stats.h"

#include "check.h"

#include <string.h>

struct counter {
    const char *name, *text;
    size_t place;
};

#define COUNTER(name)                                                                                                  \
    { #name, "", offsetof(struct selkie_node_stats, name) }

static const struct counter known[] = {
    COUNTER(datagrams_sent),  COUNTER(bytes_sent),        COUNTER(datagrams_received),
    COUNTER(bytes_received),  COUNTER(ignored_invalid),   COUNTER(ignored_other_cluster),
    COUNTER(ignored_clear),   COUNTER(ignored_no_key),    COUNTER(ignored_replayed),
    COUNTER(greetings_sent),  COUNTER(sends_failed),      COUNTER(lookups_failed),
    COUNTER(seeds_ignored),   COUNTER(names_taken),       COUNTER(memory_failures),
    COUNTER(keys_unlocked),   COUNTER(snapshots_damaged), COUNTER(failures),
    COUNTER(pauses),          COUNTER(probes_timed),      COUNTER(probes_time_us),
    COUNTER(seeds_silent),    COUNTER(events_sent),       COUNTER(events_told),
    COUNTER(events_repaired), COUNTER(events_dropped),    COUNTER(clock_behind),
    COUNTER(queries_ignored), COUNTER(seeds_in_vain),
};

static const struct counter listed[] = {
#define SELKIE_X(name, text) {#name, text, offsetof(struct selkie_node_stats, name)},
    SELKIE_NODE_COUNTERS(SELKIE_X)
#undef SELKIE_X
};

int main(void) {
    size_t count = sizeof known / sizeof *known;
    CHECK(sizeof listed / sizeof *listed >= count);
    for (size_t i = 0; i < count; i++) {
        CHECK(strcmp(known[i].name, listed[i].name) == 0 && listed[i].text[0] != '\0');
        CHECK(known[i].place == sizeof(size_t) + i * sizeof(uint64_t));
    }
    return 0;
}
