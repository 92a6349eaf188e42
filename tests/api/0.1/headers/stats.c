/* selkie/stats.h: the counters that are new have their names and texts, and the struct keeps its size. */
#include "selkie/stats.h"

#include "check.h"

#include <string.h>

static const char *const known[] = {
#define NAME(name) #name
    NAME(nack_sent),         NAME(sync_sent),       NAME(share_received),       NAME(member_data_received_bytes),
    NAME(error_unsupported), NAME(repairs),         NAME(broadcasts_dropped),   NAME(packets_of_other_clusters),
    NAME(data_applied),      NAME(data_repaired),   NAME(data_refused),         NAME(suspicions_untracked),
    NAME(members_evicted),   NAME(members_flapped), NAME(updates_backlog_most), NAME(rejoins),
};

static const struct {
    const char *name, *text;
    size_t place;
} listed[] = {
#define SELKIE_X(name, text) {#name, text, offsetof(struct selkie_stats, name)},
    SELKIE_COUNTERS(SELKIE_X)
#undef SELKIE_X
};

static size_t place_of(const char *name) {
    for (size_t i = 0; i < sizeof listed / sizeof *listed; i++)
        if (strcmp(listed[i].name, name) == 0)
            return listed[i].text[0] != '\0' ? listed[i].place : 0;
    return 0;
}

int main(void) {
    for (size_t i = 0; i < sizeof known / sizeof *known; i++)
        CHECK(place_of(known[i]) != 0);
    CHECK(place_of("ping_sent") == sizeof(size_t) && sizeof(struct selkie_stats) >= 1592);
    return 0;
}
