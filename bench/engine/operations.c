/* The operations. Members are drawn at random, so that the caches hold no more of them than in a real cluster. Packets
 * are written beforehand. */
#include "world.h"

enum { PACKETS = 1024, BACKLOG = 1000, HIGH_INCARNATION = 1000, CYCLES = 20000, GOSSIPS = 2000, FULL_GOSSIPS = 50 };

uint32_t bench_divisor = 1;
static struct bench_world world;
static struct bench_packet packets[PACKETS];
static uint32_t updates; /* in each packet */
static uint32_t items;   /* updates or broadcasts that were queued so far */
static uint16_t incarnation;
static uint64_t random_state;
static uint32_t size; /* of the cluster */

static uint64_t run_packets(void) {
    uint32_t count = PACKETS / bench_divisor;
    for (uint32_t i = 0; i < count; i++) {
        bench_receive(&world, &packets[i]);
    }
    return count;
}

static uint64_t run_updates(void) {
    return run_packets() * updates;
}

static void init(const struct selkie_codec *codec, uint32_t members, const struct selkie_config *config) {
    bench_init(&world, codec, config);
    size = members;
    incarnation = 0;
    items = 0;
    random_state = 7;
}

void bench_operation_free(void) {
    bench_free(&world);
}

static void init_populated(const struct selkie_codec *codec, uint32_t members) {
    init(codec, members, NULL);
    bench_populate(&world, members, false);
}

/* ---- Incoming packets ---- */

/* Each run has other senders, because the previous ones are still in the caches. */
static void write_messages(uint8_t message) {
    for (uint32_t i = 0; i < PACKETS / bench_divisor; i++) {
        bench_write(&world, &packets[i], message, bench_random(&random_state, size), 1);
    }
}

static void prepare_pings(void) {
    write_messages(SELKIE_PING);
}

static void prepare_announces(void) {
    write_messages(SELKIE_ANNOUNCE);
}

static void prepare_known(void) {
    uint32_t members[UPDATES_MAX];
    for (uint32_t i = 0; i < PACKETS / bench_divisor; i++) {
        bench_write(&world, &packets[i], SELKIE_GOSSIP, bench_random(&random_state, size), 0);
        for (uint32_t j = 0; j < updates; j++) {
            members[j] = bench_random(&random_state, size);
        }
        bench_write_updates(&world, &packets[i], members, updates, incarnation);
    }
}

static void init_known(const struct selkie_codec *codec, uint32_t members) {
    init_populated(codec, members);
    updates = bench_updates_per_packet(codec, 0);
}

static void init_news(const struct selkie_codec *codec, uint32_t members) {
    init(codec, members, NULL);
    bench_populate(&world, members, true);
    incarnation = HIGH_INCARNATION; /* its encoding keeps its size as it grows */
    updates = bench_updates_per_packet(codec, incarnation);
    updates = updates < members ? updates : members;
}

/* In each packet every update is new: the members of a packet differ, and the next packet has a higher incarnation. */
static void prepare_news(void) {
    uint32_t members[UPDATES_MAX];
    for (uint32_t i = 0; i < PACKETS / bench_divisor; i++) {
        uint32_t stride = size / updates, first = bench_random(&random_state, size);
        for (uint32_t j = 0; j < updates; j++) {
            members[j] = (first + j * stride) % size;
        }
        bench_write(&world, &packets[i], SELKIE_GOSSIP, bench_random(&random_state, size), 0);
        bench_write_updates(&world, &packets[i], members, updates, ++incarnation);
    }
}

/* ---- Everyday packets ---- */

/* Each item is sent ten times, so with a new one before every third Ping, an Ack carries about three. */
enum { PINGS_PER_ITEM = 3, BROADCAST_BYTES = 100 };

static uint64_t run_pings_with(void (*queue_item)(void)) {
    uint32_t count = PACKETS / bench_divisor;
    for (uint32_t i = 0; i < count; i++) {
        if (i % PINGS_PER_ITEM == 0) {
            queue_item();
            items++;
        }
        bench_receive(&world, &packets[i]);
    }
    return count;
}

static void queue_update(void) {
    struct bench_identity identity = bench_identity(items % size);
    struct selkie_member member = {
        .struct_size = sizeof member, .identity = &identity, .incarnation = (uint16_t)(items / size + 1)};
    bench_apply(&world, &member, 1, true);
}

static void queue_broadcast(void) {
    bench_broadcast(&world, (uint16_t)items, BROADCAST_BYTES, 0);
}

static uint64_t run_ack_updates(void) {
    return run_pings_with(queue_update);
}

static uint64_t run_ack_broadcasts(void) {
    return run_pings_with(queue_broadcast);
}

enum { BROADCASTS_PER_PACKET = 4, TINY_BYTES = 4, TINY_PER_PACKET = 220 };

/* All packets have the same keys, so a new broadcast replaces that of the previous packet. */
static void write_broadcasts(unsigned count, size_t bytes, enum selkie_verdict verdict) {
    world.knows_broadcasts = verdict == SELKIE_KNOWN;
    write_messages(SELKIE_GOSSIP);
    for (uint32_t i = 0; i < PACKETS / bench_divisor; i++) {
        bench_write_updates(&world, &packets[i], NULL, 0, 0);
        for (unsigned key = 0; key < count; key++) {
            bench_write_broadcast(&packets[i], (uint16_t)key, bytes);
        }
    }
}

static void prepare_known_broadcasts(void) {
    write_broadcasts(BROADCASTS_PER_PACKET, BROADCAST_BYTES, SELKIE_KNOWN);
}

static void prepare_replacing_broadcasts(void) {
    write_broadcasts(BROADCASTS_PER_PACKET, BROADCAST_BYTES, SELKIE_NEW);
}

static void prepare_tiny_known(void) {
    write_broadcasts(TINY_PER_PACKET, TINY_BYTES, SELKIE_KNOWN);
}

static void prepare_tiny_replacing(void) {
    write_broadcasts(TINY_PER_PACKET, TINY_BYTES, SELKIE_NEW);
}

/* ---- Probes and gossip ---- */

static uint64_t run_cycles(void) {
    uint32_t count = CYCLES / bench_divisor;
    for (uint32_t i = 0; i < count; i++) {
        bench_probe(&world);
    }
    return count;
}

static uint64_t run_gossips(void) {
    uint32_t count = GOSSIPS / bench_divisor;
    for (uint32_t i = 0; i < count; i++) {
        bench_gossip(&world);
    }
    return count;
}

/* The largest packet that updates of one size fill, except for `bytes_over`. */
static uint32_t packet_with(const struct selkie_codec *codec, uint32_t bytes_over) {
    struct bench_world probe = {.codec = *codec};
    struct bench_packet packet;
    uint32_t one = 0;
    bench_write(&probe, &packet, SELKIE_GOSSIP, 0, 0);
    size_t header = packet.size + 2;
    bench_write_updates(&probe, &packet, &one, 1, 1);
    size_t update = packet.size - header;
    return (uint32_t)(PACKET_BYTES - (PACKET_BYTES - header - bytes_over) % update);
}

static void init_full(const struct selkie_codec *codec, uint32_t members, uint32_t packet_size) {
    struct selkie_config config = {.struct_size = sizeof config};
    selkie_config_simple(&config);
    config.max_transmissions = 255;
    config.max_packet_size = packet_size;
    init(codec, members, &config);
    bench_populate(&world, members, false);
}

static void init_full_even(const struct selkie_codec *codec, uint32_t members) {
    init_full(codec, members, packet_with(codec, 0));
}

static void init_full_uneven(const struct selkie_codec *codec, uint32_t members) {
    init_full(codec, members, packet_with(codec, 1));
}

static uint32_t backlog_size(void) {
    return BACKLOG < size ? BACKLOG : size;
}

/* Queue BACKLOG members afresh. */
static void prepare_full(void) {
    uint32_t count = backlog_size();
    incarnation++;
    for (uint32_t i = 0; i < count; i++) {
        struct bench_identity identity = bench_identity(i * (size / count));
        struct selkie_member member = {.struct_size = sizeof member, .identity = &identity, .incarnation = incarnation};
        bench_apply(&world, &member, 1, true);
    }
}

/* Few enough calls that all updates stay queued. */
static uint64_t run_full(void) {
    uint32_t count = FULL_GOSSIPS / bench_divisor;
    for (uint32_t i = 0; i < count; i++) {
        bench_gossip(&world);
    }
    return count;
}

enum { MIXED_BYTES_MIN = 20, MIXED_BYTES_MAX = 400 };

/* Each broadcast replaces what the previous run has left of its key. */
static void prepare_mixed_broadcasts(void) {
    for (uint32_t key = 0; key < backlog_size(); key++) {
        size_t bytes = MIXED_BYTES_MIN + bench_random(&random_state, MIXED_BYTES_MAX - MIXED_BYTES_MIN);
        bench_broadcast(&world, (uint16_t)key, bytes, 0);
    }
}

/* So many calls nearly empty the queue. */
static uint64_t run_mixed_broadcasts(void) {
    uint32_t count = backlog_size() / 2;
    for (uint32_t i = 0; i < count; i++) {
        bench_gossip(&world);
    }
    return count;
}

/* ---- A new engine ---- */

enum { ENGINES = 200 };

static void init_empty(const struct selkie_codec *codec, uint32_t members) {
    init(codec, members, NULL);
}

static void prepare_populate(void) {
    struct selkie_codec codec = world.codec;
    bench_free(&world);
    bench_init(&world, &codec, NULL);
}

static uint64_t run_populate(void) {
    bench_populate(&world, size, false);
    return size;
}

static uint64_t run_create_free(void) {
    uint32_t count = ENGINES / bench_divisor;
    for (uint32_t i = 0; i < count; i++) {
        bench_free(&world);
        bench_create_engine(&world);
    }
    return count;
}

const struct bench_operation bench_operations[] = {
    {"ping_ack", init_populated, prepare_pings, run_packets},
    {"ack_updates", init_populated, prepare_pings, run_ack_updates},
    {"ack_broadcasts", init_populated, prepare_pings, run_ack_broadcasts},
    {"broadcasts_known", init_populated, prepare_known_broadcasts, run_packets},
    {"broadcasts_replacing", init_populated, prepare_replacing_broadcasts, run_packets},
    {"tiny_known", init_populated, prepare_tiny_known, run_packets},
    {"tiny_replacing", init_populated, prepare_tiny_replacing, run_packets},
    {"gossip_known", init_known, prepare_known, run_updates},
    {"gossip_news", init_news, prepare_news, run_updates},
    {"probe_cycle", init_populated, NULL, run_cycles},
    {"gossip_idle", init_populated, NULL, run_gossips},
    {"gossip_full", init_full_even, prepare_full, run_full},
    {"gossip_full_uneven", init_full_uneven, prepare_full, run_full},
    {"gossip_broadcasts", init_populated, prepare_mixed_broadcasts, run_mixed_broadcasts},
    {"announce_feed", init_populated, prepare_announces, run_packets},
    {"populate", init_empty, prepare_populate, run_populate},
    {"create_free", init_empty, NULL, run_create_free},
    {NULL, NULL, NULL, NULL}};
