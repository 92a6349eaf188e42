/* selkie/stats.h: each counter has its name, and an engine counts what it is given. */
#include "selkie/stats.h"

#include "check.h"
#include "selkie/codec.h"
#include "selkie/selkie.h"

#include <string.h>

static const struct counter {
    const char *name, *text;
    size_t offset;
} all[] = {
#define COUNTER(name, text) {#name, text, offsetof(struct selkie_stats, name)},
    SELKIE_COUNTERS(COUNTER)
#undef COUNTER
};

#define COUNTER(name)                                                                                                  \
    { #name, NULL, offsetof(struct selkie_stats, name) }
static const struct counter of_92efed9[] = {
    COUNTER(ping_sent),
    COUNTER(ping_sent_bytes),
    COUNTER(ping_received),
    COUNTER(ping_received_bytes),
    COUNTER(ack_sent),
    COUNTER(ack_sent_bytes),
    COUNTER(ack_received),
    COUNTER(ack_received_bytes),
    COUNTER(ping_req_sent),
    COUNTER(ping_req_sent_bytes),
    COUNTER(ping_req_received),
    COUNTER(ping_req_received_bytes),
    COUNTER(indirect_ping_sent),
    COUNTER(indirect_ping_sent_bytes),
    COUNTER(indirect_ping_received),
    COUNTER(indirect_ping_received_bytes),
    COUNTER(indirect_ack_sent),
    COUNTER(indirect_ack_sent_bytes),
    COUNTER(indirect_ack_received),
    COUNTER(indirect_ack_received_bytes),
    COUNTER(forwarded_ack_sent),
    COUNTER(forwarded_ack_sent_bytes),
    COUNTER(forwarded_ack_received),
    COUNTER(forwarded_ack_received_bytes),
    COUNTER(announce_sent),
    COUNTER(announce_sent_bytes),
    COUNTER(announce_received),
    COUNTER(announce_received_bytes),
    COUNTER(feed_sent),
    COUNTER(feed_sent_bytes),
    COUNTER(feed_received),
    COUNTER(feed_received_bytes),
    COUNTER(gossip_sent),
    COUNTER(gossip_sent_bytes),
    COUNTER(gossip_received),
    COUNTER(gossip_received_bytes),
    COUNTER(broadcast_sent),
    COUNTER(broadcast_sent_bytes),
    COUNTER(broadcast_received),
    COUNTER(broadcast_received_bytes),
    COUNTER(turn_undead_sent),
    COUNTER(turn_undead_sent_bytes),
    COUNTER(turn_undead_received),
    COUNTER(turn_undead_received_bytes),
    COUNTER(nack_sent),
    COUNTER(nack_sent_bytes),
    COUNTER(nack_received),
    COUNTER(nack_received_bytes),
    COUNTER(packets_not_for_us),
    COUNTER(packets_from_inactive),
    COUNTER(packets_from_strangers),
    COUNTER(error_data_too_big),
    COUNTER(error_decode),
    COUNTER(error_malformed_packet),
    COUNTER(error_data_from_ourselves),
    COUNTER(error_indirect_for_ourselves),
    COUNTER(error_custom_broadcast),
    COUNTER(error_version),
    COUNTER(error_not_connected),
    COUNTER(error_incomplete_probe_cycle),
    COUNTER(error_reentrant),
    COUNTER(error_not_undead),
    COUNTER(error_same_identity),
    COUNTER(error_invalid_config),
    COUNTER(error_encode),
    COUNTER(error_no_memory),
    COUNTER(error_full),
    COUNTER(error_timer_lost),
    COUNTER(error_unknown_member),
    COUNTER(updates_applied),
    COUNTER(updates_ignored),
    COUNTER(updates_untold),
    COUNTER(updates_backlog_most),
    COUNTER(broadcasts_backlog_most),
    COUNTER(broadcasts_new),
    COUNTER(broadcasts_known),
    COUNTER(broadcasts_sent),
    COUNTER(broadcasts_replaced),
    COUNTER(broadcasts_not_relayed),
    COUNTER(probes_acked),
    COUNTER(probes_forwarded),
    COUNTER(probes_failed),
    COUNTER(probes_void),
    COUNTER(nacks_missed),
    COUNTER(awareness),
    COUNTER(suspicions_raised),
    COUNTER(suspicions_heard),
    COUNTER(suspicions_confirmed),
    COUNTER(suspicions_refuted),
    COUNTER(suspicions_expired),
    COUNTER(suspicions_untracked),
    COUNTER(refutations),
    COUNTER(members_flapped),
    COUNTER(members_evicted),
    COUNTER(members_refused),
    COUNTER(members_displaced),
    COUNTER(rejoins),
    COUNTER(pauses),
};

enum { ALL = sizeof all / sizeof *all, OF_92EFED9 = sizeof of_92efed9 / sizeof *of_92efed9 };

static void each_counter_is_listed_with_a_text(void) {
    for (unsigned i = 0; i < OF_92EFED9; i++) {
        unsigned found = 0;
        for (unsigned k = 0; k < ALL; k++)
            if (strcmp(all[k].name, of_92efed9[i].name) == 0)
                found += all[k].offset == of_92efed9[i].offset && all[k].text[0] != '\0';
        CHECK(found == 1);
    }
}

static void send_nothing(void *ctx, const void *identity, const void *bytes, size_t size) {
    (void)ctx, (void)identity, (void)bytes, (void)size;
}

static bool submit_nothing(void *ctx, const struct selkie_timer *timer, uint64_t delay_us) {
    (void)ctx, (void)timer, (void)delay_us;
    return true;
}

int main(void) {
    static const unsigned char us[4] = {0, 1, 0, 1}, other[4] = {0, 2, 0, 1};
    struct selkie_codec codec;
    struct selkie_identity_type type = {.struct_size = sizeof type, .size = 4, .addr_size = 2};
    struct selkie_runtime runtime = {.struct_size = sizeof runtime, .send_to = send_nothing};
    struct selkie_options options = {.struct_size = sizeof options, .identity = us, .type = &type, .codec = &codec};
    struct selkie_stats stats = {.struct_size = sizeof stats};
    selkie *engine;
    runtime.submit_after = submit_nothing;
    options.runtime = &runtime;
    options.seed[0] = 1;
    selkie_codec_packed(&codec, 4);
    each_counter_is_listed_with_a_text();
#define COUNT(name, text) +1
    CHECK(0 SELKIE_MESSAGE_COUNTERS(COUNT, ping, "ping") == 4);
#undef COUNT
    CHECK(selkie_new(&engine, &options) == SELKIE_OK);
    CHECK(selkie_announce(engine, other) == SELKIE_OK);
    CHECK(selkie_handle_data(engine, "junk", 4) != SELKIE_OK);
    selkie_get_stats(engine, &stats);
    CHECK(stats.announce_sent == 1 && stats.announce_sent_bytes > 0 && stats.error_decode + stats.error_version == 1);
    CHECK(selkie_free(engine) == SELKIE_OK);
    return 0;
}
