/* How fast channels are, on simulated lines with real limits. bench_line measures larger clusters. */
#include "common/line.h"

#include "base/minmax.h"
#include "node/core/state.h"
#include "node/messages/congestion.h"
#include "node/messages/flight.h"
#include "node/messages/wire.h"

#include "common/test.h"

static const struct line_load one_stream = {.senders = 1, .size = 1024};

static unsigned kb_per_s(const struct line_load *load, uint64_t duration_us) {
    return (unsigned)(1000 * line_stream(load, duration_us).mb_per_s);
}

/* Two members, and a queue that holds the bandwidth-delay product. */
static struct line_options line_of(unsigned mbit, uint64_t rtt_us) {
    return (struct line_options){.members = 2,
                                 .seed = 1,
                                 .rtt_us = rtt_us,
                                 .mbit = mbit,
                                 .queue_bytes = (unsigned)(mbit * rtt_us / 8),
                                 .is_plaintext = true};
}

/* ---- The start of a channel ---- */

/* Rules: P34.29 */
TEST(the_first_messages_after_a_join_do_not_stall) {
    for (unsigned seed = 1; seed <= 10; seed++) {
        assert_in_range(line_first_messages(1, seed, seed % 2 == 0), 1, SELKIE_MS(20));
    }
    assert_in_range(line_first_messages(20, 1, true), 1, SELKIE_MS(700)); /* gossip must tell the receivers first */
}

/* Rules: P34.23 */
TEST(a_delayed_ack_is_not_taken_for_a_loss) {
    struct line_options options = line_of(100, SELKIE_MS(20));
    options.read_us = SELKIE_MS(4);
    line_init(&options);
    assert_int_equal(line_stream(&one_stream, SELKIE_MS(500)).retransmits, 0);
    line_free();
}

/* ---- One channel ---- */

/* Rules: P34.23, P34.30 */
TEST(one_channel_fills_a_long_line) {
    for (uint64_t rtt_us = SELKIE_MS(20); rtt_us <= SELKIE_MS(100); rtt_us *= 5) {
        const struct line_options options = line_of(100, rtt_us);
        line_init(&options);
        (void)line_stream(&one_stream, 12 * rtt_us);
        assert_in_range(kb_per_s(&one_stream, SELKIE_MS(200)), 10500, 12000);
        line_free();
    }
}

/* The link is too fast to spread a burst, and the window holds several times as much as the socket. */
/* Rules: P34.30 */
TEST(no_burst_overflows_the_socket_of_the_receiver) {
    struct line_options options = line_of(10000, SELKIE_MS(40));
    options.read_us = SELKIE_MS(3);
    line_init(&options);
    assert_int_equal(line_stream(&one_stream, SELKIE_MS(500)).overflowed, 0);
    assert_in_range(kb_per_s(&one_stream, SELKIE_MS(100)), 15000, 20000);
    line_free();
}

/* Rules: P34.24, P34.30 */
TEST(a_lan_is_not_paced) {
    struct line_options options = line_of(10000, 50);
    options.queue_bytes = 1000000;
    line_init(&options);
    assert_true(kb_per_s(&one_stream, SELKIE_MS(10)) > 150000); /* twice as much as 64 segments per millisecond */
    line_free();
}

/* Rules: P34.30 */
TEST(a_channel_follows_a_path_that_becomes_longer) {
    struct line_options options = line_of(20, SELKIE_MS(100));
    options.rtt_us = SELKIE_MS(1);
    options.queue_bytes = 50000;
    line_init(&options);
    (void)line_stream(&one_stream, SELKIE_MS(200));
    options = line_of(20, SELKIE_MS(200));
    line_change(&options);
    (void)line_stream(&one_stream, SELKIE_S(10));
    assert_in_range(kb_per_s(&one_stream, SELKIE_S(1)), 400, 2500); /* one share per RTT is 180 */
    line_free();
}

/* Two retransmissions are acked sooner than the lowest RTT. Returns how many other segments then count as lost. */
static uint32_t count_lost_after_early_acks(uint32_t sent) {
    struct segment segments[32];
    struct flight flight = {.segments = segments, .capacity = 32};
    struct congestion cc;
    uint64_t now = SELKIE_S(1);
    congestion_init(&cc, 0);
    congestion_sample_rtt(&cc, SELKIE_MS(100), now);
    while (flight.sent < sent) {
        (void)flight_add(&flight, now);
    }
    for (uint64_t number = 1; number <= 2; number++) {
        assert_int_equal(flight_detect_losses(&flight, &cc, now).count, 0);
        now += congestion_probe_timeout(&cc);
        congestion_on_timeout(&cc, now);
        (void)flight_retransmit(&flight, number, now);
        now += SELKIE_MS(20);
        congestion_on_ack(&cc, flight_apply_ack(&flight, &(struct ack){.up_to = number}, &cc, now).count, true);
    }
    return flight_detect_losses(&flight, &cc, now).count;
}

/* Rules: P34.23 */
TEST(early_acks_reveal_losses_if_no_new_segment_can) {
    assert_int_equal(count_lost_after_early_acks(20), 18);
    assert_int_equal(count_lost_after_early_acks(10), 0); /* the RTT may have grown instead */
}

/* With one more segment per RTT, it would take 30 s. */
/* Rules: P34.23 */
TEST(a_large_window_recovers_from_a_loss_within_ten_seconds) {
    struct congestion cc;
    unsigned round_trips = 0;
    congestion_init(&cc, SELKIE_MS(100));
    congestion_on_ack(&cc, 990, true);
    congestion_on_loss(&cc, 1, 2, 3);
    assert_int_equal(cc.window, 700);
    for (; cc.window < 1000; round_trips++) {
        congestion_on_ack(&cc, cc.window, true);
    }
    assert_in_range(round_trips, 60, 100);
}

TEST(a_receiver_cannot_raise_the_rtt_without_limit) {
    struct congestion cc;
    congestion_init(&cc, 0);
    for (unsigned i = 0; i < 100; i++) {
        congestion_sample_rtt(&cc, congestion_probe_timeout(&cc), 0);
        assert_in_range(cc.smoothed_rtt, 1, SELKIE_S(60));
    }
}

/* Rules: P34.12, P34.31 */
TEST(messages_of_one_turn_share_segments_and_acks) {
    const struct selkie_node_message message = {.struct_size = sizeof message, .payload = "small", .payload_size = 5};
    struct line_options options = line_of(10000, SELKIE_MS(1));
    options.read_us = SELKIE_MS(1);
    line_init(&options);
    struct member *receiver = &line_network.members[0], *sender = &line_network.members[1];
    network_run(&line_network, SELKIE_MS(123)); /* between the packets of the engine */
    receiver->sent = sender->sent = 0;
    for (unsigned i = 0; i < 100; i++) {
        assert_int_equal(selkie_node_send(sender->node, &receiver->address, &message), 0);
    }
    network_run(&line_network, SELKIE_MS(5));
    assert_in_range(sender->sent, 5, 6);
    assert_int_equal(receiver->sent, 1);
    line_free();
}

/* ---- Random loss ---- */

/* TCP with CUBIC carries about 700 and 200 KB/s here. */
/* Rules: P34.33 */
TEST(a_long_line_with_random_loss_stays_fast) {
    for (uint64_t rtt_us = SELKIE_MS(20); rtt_us <= SELKIE_MS(100); rtt_us *= 5) {
        struct line_options options = line_of(100, rtt_us);
        options.loss = 0.01;
        line_init(&options);
        (void)line_stream(&one_stream, SELKIE_S(2));
        assert_in_range(kb_per_s(&one_stream, SELKIE_S(4)), rtt_us == SELKIE_MS(20) ? 8000 : 6000, 12000);
        line_free();
    }
}

/* Rules: P34.33 */
TEST(a_long_line_with_rare_loss_stays_fast) {
    struct line_options options = line_of(100, SELKIE_MS(100));
    options.loss = 0.001;
    line_init(&options);
    (void)line_stream(&one_stream, SELKIE_S(8));
    assert_in_range(kb_per_s(&one_stream, SELKIE_S(4)), 6000, 12000);
    line_free();
}

/* Rules: P34.33 */
TEST(the_end_of_slow_start_and_an_outage_are_not_taken_for_a_policer) {
    struct line_options options = line_of(10, SELKIE_MS(100));
    for (options.seed = 1; options.seed <= 3; options.seed++) {
        options.loss = 0.015;
        line_init(&options);
        (void)line_stream(&one_stream, SELKIE_S(4));
        assert_in_range(kb_per_s(&one_stream, SELKIE_S(4)), 800, 1250);
        options.loss = 1;
        line_change(&options);
        (void)line_stream(&one_stream, SELKIE_MS(100));
        options.loss = 0.015;
        line_change(&options);
        assert_in_range(kb_per_s(&one_stream, SELKIE_S(8)), 800, 1250);
        line_free();
    }
}

/* The retransmissions after an outage give no RTT samples, so the queue of its beginning must be forgotten. */
/* Rules: P34.33 */
TEST(a_long_lossy_line_is_fast_again_soon_after_an_outage) {
    struct line_options options = line_of(50, SELKIE_MS(100));
    for (options.seed = 1; options.seed <= 3; options.seed++) {
        options.loss = 0.01;
        line_init(&options);
        (void)line_stream(&one_stream, SELKIE_S(3));
        options.loss = 1;
        line_change(&options);
        (void)line_stream(&one_stream, SELKIE_MS(500));
        options.loss = 0.01;
        line_change(&options);
        (void)line_stream(&one_stream, SELKIE_S(3));
        assert_in_range(kb_per_s(&one_stream, SELKIE_S(2)), 3000, 6250);
        line_free();
    }
}

/* Returns the KB/s of a TCP flow beside a stream. Both start after this delay. */
static unsigned tcp_kb_per_s(struct line_options options, uint64_t delay_us) {
    line_init(&options);
    network_run(&line_network, delay_us);
    line_start_tcp();
    (void)line_stream(&one_stream, SELKIE_S(2));
    const double mb_per_s = line_stream(&one_stream, SELKIE_S(10)).tcp_mb_per_s;
    line_free();
    return (unsigned)(1000 * mb_per_s);
}

/* The line carries 6 MB/s. The queue never raises the RTT by more than a tenth. TCP's share depends on the phase of
 * the two flows: with one seed in eight, it gets only 36 %. */
/* Rules: P34.23, P34.33 */
TEST(tcp_keeps_its_share_of_a_shallow_queue) {
    enum { SEEDS = 8 };
    struct line_options options = line_of(50, SELKIE_MS(20));
    options.queue_bytes /= 10;
    unsigned sum = 0;
    for (options.seed = 1; options.seed <= SEEDS; options.seed++) {
        const unsigned tcp = tcp_kb_per_s(options, 0);
        assert_in_range(tcp, 2000, 4000);
        sum += tcp;
    }
    assert_in_range(sum / SEEDS, 2500, 4000);
}

/* The line carries 11 MB/s, and its queue lasts for 1 ms. */
/* Rules: P34.33 */
TEST(tcp_keeps_its_share_of_a_queue_that_does_not_show) {
    struct line_options options = line_of(100, SELKIE_MS(20));
    options.queue_bytes /= 20;
    assert_in_range(tcp_kb_per_s(options, 0), 5000, 8000);
}

/* The line carries 2.3 MB/s. TCP gets 19 to 55 % of that, depending on the phase of the two flows, which a single
 * packet of gossip can shift. So the flows start at many moments. The mean is 41 %, and would be 27 % if the drops
 * counted as random loss. */
/* Rules: P34.33 */
TEST(tcp_keeps_its_share_of_a_policer) {
    enum { STARTS = 24 };
    struct line_options options = line_of(20, SELKIE_MS(20));
    options.is_policed = true;
    unsigned sum = 0;
    for (unsigned start = 0; start < STARTS; start++) {
        sum += tcp_kb_per_s(options, start * SELKIE_MS(137));
    }
    assert_in_range(sum / STARTS, 805, 1600);
}

/* Alone, the TCP flow gets about 900 KB/s. A full queue would double its RTT. */
/* Rules: P34.33 */
TEST(a_stream_builds_no_queue_for_tcp_on_a_lossy_line) {
    struct line_options options = line_of(50, SELKIE_MS(20));
    options.loss = 0.01;
    assert_in_range(tcp_kb_per_s(options, 0), 750, 1200);
}

struct path {
    unsigned rtt_ms;
    unsigned loss_every;     /* segments */
    unsigned clean_segments; /* the first ones meet neither loss nor a queue */
    unsigned queue_ms;
    bool drains;     /* the queue, twice per RTT */
    bool has_jitter; /* of 0 to 4 ms */
};

/* Acks 100 segments per RTT: the clean ones, then 1,000 or until the third loss. Counts reductions of the window. */
static unsigned count_reductions(struct path path) {
    const uint64_t rtt_us = SELKIE_MS(path.rtt_ms);
    const uint64_t segments = path.clean_segments + max_u64(1000, UINT64_C(3) * path.loss_every);
    struct congestion cc;
    unsigned count = 0;
    congestion_init(&cc, 0);
    for (uint64_t i = 0, now = SELKIE_S(1); i < segments; i++, now += rtt_us / 100) {
        const bool is_clean = i < path.clean_segments, is_queued = !is_clean && !(path.drains && i % 50 == 25);
        const uint64_t delay_ms = (is_queued ? path.queue_ms : 0) + (path.has_jitter ? (2 + 2 * i) % 5 : 0);
        congestion_sample_rtt(&cc, rtt_us + SELKIE_MS(delay_ms), now);
        congestion_on_ack(&cc, 1, false);
        if (!is_clean && (i + 1) % path.loss_every == 0) {
            congestion_on_loss(&cc, 1, now - rtt_us, now);
            count += cc.recovery_start == now;
        }
    }
    return count;
}

/* Rules: P34.33 */
TEST(heavy_loss_and_loss_on_a_lan_count_as_congestion) {
    assert_int_equal(count_reductions((struct path){.rtt_ms = 5, .loss_every = 25}), 0);
    assert_int_not_equal(count_reductions((struct path){.rtt_ms = 5, .loss_every = 15}), 0);
    assert_int_not_equal(count_reductions((struct path){.rtt_ms = 4, .loss_every = 25}), 0);
}

/* Rules: P34.33 */
TEST(only_losses_without_a_queue_make_a_path_lossy) {
    struct path path = {.rtt_ms = 20, .loss_every = 200, .clean_segments = 2000, .drains = true};
    assert_int_equal(count_reductions(path), 1);
    path.queue_ms = 2;
    assert_int_equal(count_reductions(path), 5);
}

/* Rules: P34.33 */
TEST(losses_that_go_on_in_a_much_smaller_window_are_no_policer) {
    struct congestion cc;
    uint64_t now = SELKIE_S(1);
    congestion_init(&cc, 0);
    congestion_sample_rtt(&cc, SELKIE_MS(100), now);
    congestion_on_ack(&cc, 1000, true);
    congestion_on_loss(&cc, 12, now, now); /* by chance, random losses reach the rate of a policer */
    congestion_on_loss(&cc, 12, now, now);
    for (unsigned losses = 0; losses < 30; losses++) {
        now += SELKIE_MS(100);
        congestion_on_ack(&cc, 100, false);
        congestion_on_loss(&cc, 1, now, now);
    }
    congestion_on_ack(&cc, 500, true);
    assert_in_range(cc.window, 600, 1000);
}

/* Rules: P34.33 */
TEST(a_random_loss_does_not_end_the_slow_start_after_an_outage) {
    struct congestion cc;
    congestion_init(&cc, 0);
    congestion_sample_rtt(&cc, SELKIE_MS(100), SELKIE_S(1));
    congestion_on_ack(&cc, 2000, true);
    congestion_on_timeout(&cc, SELKIE_S(2));
    congestion_on_timeout(&cc, SELKIE_S(3));
    congestion_on_ack(&cc, 28, true);
    congestion_on_loss(&cc, 1, SELKIE_S(4), SELKIE_S(4));
    congestion_on_ack(&cc, 32, true);
    assert_int_equal(cc.window, 64);
}

/* Rules: P34.33 */
TEST(rare_losses_are_random_only_if_the_rtt_is_flat) {
    struct path path = {.rtt_ms = 20, .loss_every = 2000, .clean_segments = 2000};
    assert_int_equal(count_reductions(path), 1);
    path.queue_ms = 1;
    assert_int_equal(count_reductions(path), 3);
}

/* Rules: P34.33 */
TEST(on_a_lossy_path_only_a_standing_queue_is_congestion) {
    struct path path = {.rtt_ms = 20, .loss_every = 250, .clean_segments = 20, .queue_ms = 4};
    assert_int_equal(count_reductions(path), 4);
    path.drains = true;
    assert_int_equal(count_reductions(path), 0);
}

/* Rules: P34.33 */
TEST(jitter_is_not_taken_for_a_queue) {
    const struct path path = {.rtt_ms = 20, .loss_every = 100, .clean_segments = 500, .has_jitter = true};
    assert_int_equal(count_reductions(path), 0);
}

/* ---- Floods ---- */

static const struct line_load flood = {.senders = 1, .is_for_all = true, .size = 1024};

static const struct line_options narrow_uplink = {
    .members = 30, .seed = 1, .rtt_us = SELKIE_MS(1), .mbit = 5, .queue_bytes = 16000, .is_plaintext = true};

/* Rules: P34.32 */
TEST(a_flood_to_all_leaves_room_for_the_failure_detector) {
    line_init(&narrow_uplink);
    (void)line_stream(&flood, SELKIE_S(1));
    line_crash();
    const struct line_result result = line_stream(&flood, SELKIE_S(8));
    assert_in_range(result.dropped, 0, result.offered / 10);
    assert_in_range((unsigned)(1000 * result.mb_per_s), 480, 600);
    assert_int_equal(result.suspicions, 0);
    assert_int_not_equal(result.detection_us, 0);
    line_free();
}

/* Rules: P34.32 */
TEST(the_throttle_ends_with_its_cause) {
    struct line_options options = narrow_uplink;
    options.members = 15;
    line_init(&options);
    (void)line_stream(&flood, SELKIE_S(1));
    options.mbit = 50;
    options.queue_bytes = 1000000;
    line_change(&options);
    (void)line_stream(&flood, SELKIE_MS(3600));
    assert_in_range(kb_per_s(&flood, SELKIE_MS(200)), 5000, 6000);
    line_free();
}

/* Rules: P34.32 */
TEST(random_loss_does_not_throttle_a_flood) {
    struct line_options options = line_of(1000, SELKIE_MS(50));
    options.members = 15;
    options.loss = 0.15;
    line_init(&options);
    (void)line_stream(&flood, SELKIE_S(3));
    assert_in_range(kb_per_s(&flood, SELKIE_S(2)), 700, 2000);
    line_free();
}
