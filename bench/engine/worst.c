/* The longest single call. An engine is deterministic, so differences between runs of the same calls come from the
 * machine. Each call therefore counts with its shortest time of several runs. */
#include "world.h"

enum { RUNS = 5, CALLS_MAX = 1000000, CALLS_PER_PROBE = 3 };

static struct bench_world world;
static uint64_t random_state;
static uint32_t updates_per_packet, new_packets;

static float shortest_ns[CALLS_MAX];
static uint32_t calls;
static bool is_first_run;
static double started_ns;

/* The CPU clock needs a system call, which takes longer than most calls of the engine. */
static void start_timer(void) {
    started_ns = clock_ns(CLOCK_MONOTONIC);
}

static void record_call(void) {
    float ns = (float)(clock_ns(CLOCK_MONOTONIC) - started_ns);
    if (is_first_run || ns < shortest_ns[calls]) {
        shortest_ns[calls] = ns;
    }
    calls++;
}

static void receive_message(uint8_t message) {
    struct bench_packet packet;
    bench_write(&world, &packet, message, bench_random(&random_state, world.members), 1);
    bench_receive(&world, &packet);
}

static void receive_updates(uint32_t first, uint16_t incarnation) {
    struct bench_packet packet;
    uint32_t members[UPDATES_MAX];
    for (uint32_t i = 0; i < updates_per_packet; i++) {
        members[i] = (first + i) % world.members;
    }
    bench_write(&world, &packet, SELKIE_GOSSIP, bench_random(&random_state, world.members), 0);
    bench_write_updates(&world, &packet, members, updates_per_packet, incarnation);
    bench_receive(&world, &packet);
}

/* Each round raises the incarnation of every member. */
static void receive_new_updates(void) {
    uint32_t per_round = world.members / updates_per_packet;
    receive_updates(new_packets % per_round * updates_per_packet, (uint16_t)(new_packets / per_round + 1));
    new_packets++;
}

static void make_random_call(void) {
    uint32_t percentile = bench_random(&random_state, 100);
    if (percentile < 35) {
        receive_message(SELKIE_PING);
    } else if (percentile < 50) {
        bench_probe(&world);
    } else if (percentile < 65) {
        receive_updates(bench_random(&random_state, world.members), 0);
    } else if (percentile < 77) {
        receive_new_updates();
    } else if (percentile < 85) {
        receive_message(SELKIE_ANNOUNCE);
    } else {
        bench_gossip(&world);
    }
}

static void run_updates(const struct selkie_codec *codec, uint32_t members) {
    /* Enough calls to involve each member. */
    uint32_t call_count = 20 * members + 20000;
    new_packets = 0;
    updates_per_packet = bench_updates_per_packet(codec, UINT16_MAX);
    if (updates_per_packet > members) {
        updates_per_packet = members;
    }
    bench_init(&world, codec, NULL);
    world.before_call = start_timer;
    world.after_call = record_call;
    for (uint32_t known = 0; known < members; known = world.members) {
        bench_populate(&world, members - known < BATCH ? members : known + BATCH, known / BATCH % 2 != 0);
    }
    while (calls < call_count && calls + CALLS_PER_PROBE <= CALLS_MAX) {
        make_random_call();
    }
    bench_free(&world);
}

/* ---- A full queue of broadcasts ---- */

/* Sizes of up to twice the mean fill the queue to both of its limits. */
enum { SMALLEST = 20, LARGEST = 2 * QUEUED_BYTES_MAX / QUEUED_MAX - SMALLEST, PRIORITIES = 4, ROUNDS = 1500 };

static uint16_t random_key(void) {
    return (uint16_t)bench_random(&random_state, QUEUED_MAX);
}

static void add_broadcast(uint16_t key) {
    size_t size = SMALLEST + bench_random(&random_state, LARGEST - SMALLEST);
    bench_broadcast(&world, key, size, bench_random(&random_state, PRIORITIES));
}

/* Small broadcasts are the most work: a packet has many, and their place in the queue is behind all larger ones. Their
 * sizes are at least `smallest`, and less than twice that. */
static void receive_small_broadcasts(uint32_t smallest) {
    struct bench_packet packet;
    bench_write(&world, &packet, SELKIE_BROADCAST, 0, 0);
    while (PACKET_BYTES - packet.size > (size_t)2 * smallest) {
        size_t size = smallest + bench_random(&random_state, smallest);
        bench_write_broadcast(&packet, random_key(), size);
    }
    bench_receive(&world, &packet);
}

static void run_broadcasts(const struct selkie_codec *codec, uint32_t members) {
    struct selkie_config config;
    selkie_config_simple(&config);
    config.broadcast_share_percent = 25; /* with a share, each packet searches the queue twice */
    bench_init(&world, codec, &config);
    bench_populate(&world, members, false);
    world.before_call = start_timer;
    world.after_call = record_call;
    for (unsigned key = 0; key < QUEUED_MAX; key++) {
        add_broadcast((uint16_t)key);
    }
    for (unsigned round = 1; round <= ROUNDS; round++) {
        add_broadcast(random_key());
        bench_gossip(&world);
        if (round % 100 == 0) {
            receive_small_broadcasts(SMALLEST);
            receive_small_broadcasts(sizeof(uint16_t)); /* hardly more than their keys */
        }
    }
    bench_free(&world);
}

/* ---- The longest call ---- */

static double worst_ns(void (*run)(const struct selkie_codec *, uint32_t), const struct selkie_codec *codec,
                       uint32_t members) {
    float worst = 0;
    for (int i = 0; i < RUNS; i++) {
        is_first_run = i == 0;
        random_state = 11;
        calls = 0;
        run(codec, members);
    }
    for (uint32_t i = 0; i < calls; i++) {
        worst = shortest_ns[i] > worst ? shortest_ns[i] : worst;
    }
    return worst;
}

double bench_worst_call_ns(const struct selkie_codec *codec, uint32_t members) {
    return worst_ns(run_updates, codec, members);
}

double bench_worst_broadcast_call_ns(const struct selkie_codec *codec, uint32_t members) {
    return worst_ns(run_broadcasts, codec, members);
}
