/* A cluster of engines under packet loss, crashes, partitions and leaves, with broadcasts and member data. It prints a
 * hash of all packets, timers and notifications, which check.py compares between machines. tests/determinism does the
 * same with the simulator, which needs more of an operating system than these machines have.
 *
 * To provoke differences, identities have an odd size, packets arrive at every alignment, and the clock passes 2^32. */
#include "selkie.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { MEMBERS = 12, ROUNDS = 2, PACKET_SIZE = 250, IN_FLIGHT_MAX = 512, ALIGNMENTS = 8, LOSS_PERCENT = 8 };

enum setup { SIMPLE_WITH_POSTCARD, SIMPLE_WITH_PACKED, LAN_WITH_DATA };

struct identity {
    uint8_t index;
    uint8_t port[2];
    uint8_t generation[4];
};

static struct member {
    uint8_t index;
    uint8_t broadcast_round; /* of the latest broadcast that it has received */
    selkie *engine;          /* NULL while it does not run */
    struct selkie_schedule *timers;
    _Alignas(SELKIE_MEMORY_ALIGN) unsigned char engine_memory[40000], timer_memory[16000];
} members[MEMBERS];

static struct packet {
    uint8_t to;
    size_t size;
    unsigned char bytes[PACKET_SIZE + ALIGNMENTS];
} network[IN_FLIGHT_MAX];

static struct run {
    enum setup setup;
    uint64_t now_us;
    uint32_t hash, random;
    unsigned sent, delivered, downs, data_changes;
    unsigned partition; /* members below this index cannot reach the others */
} run;

void selkie_panic(const char *what) {
    printf("panic: %s\n", what);
    exit(1);
}

static void require(bool condition, const char *what) {
    if (!condition) {
        printf("failed: %s\n", what);
        exit(1);
    }
}

/* FNV-1a. */
static void add_to_hash(const void *bytes, size_t size) {
    for (size_t i = 0; i < size; i++) {
        run.hash = (run.hash ^ ((const uint8_t *)bytes)[i]) * 16777619u;
    }
}

static bool draw_loss(void) {
    run.random = run.random * 1664525u + 1013904223u;
    return (run.random >> 16) % 100 < LOSS_PERCENT;
}

static void send_to(void *ctx, const void *identity, const void *bytes, size_t size) {
    const struct member *from = ctx;
    const struct identity *to = identity;
    add_to_hash(to, sizeof *to);
    add_to_hash(bytes, size);
    const bool is_cut = (from->index < run.partition) != (to->index < run.partition);
    if (draw_loss() || is_cut) {
        return;
    }
    require(run.sent - run.delivered < IN_FLIGHT_MAX, "the network has capacity");
    struct packet *packet = &network[run.sent % IN_FLIGHT_MAX];
    packet->to = to->index;
    packet->size = size;
    memcpy(packet->bytes + run.sent % ALIGNMENTS, bytes, size);
    run.sent++;
}

static bool submit_after(void *ctx, const struct selkie_timer *timer, uint64_t delay_us) {
    const uint64_t due_us = run.now_us + delay_us;
    for (unsigned shift = 0; shift < 64; shift += 8) {
        add_to_hash(&(uint8_t){(uint8_t)(due_us >> shift)}, 1);
    }
    return selkie_schedule_push(((struct member *)ctx)->timers, timer, due_us);
}

static void notify(void *ctx, const struct selkie_notification *notification) {
    const uint8_t event[] = {((struct member *)ctx)->index, (uint8_t)notification->kind};
    add_to_hash(event, sizeof event);
    add_to_hash(notification->member.identity, sizeof(struct identity));
    if (notification->kind == SELKIE_NOTIFY_MEMBER_DOWN) {
        run.downs++;
    } else if (notification->kind == SELKIE_NOTIFY_MEMBER_DATA) {
        run.data_changes++;
    }
}

/* A broadcast begins with its round, which is also its key. */
static enum selkie_verdict receive(void *ctx, const void *bytes, size_t size, const void *sender, void *key) {
    struct member *self = ctx;
    const uint8_t round = *(const uint8_t *)bytes;
    (void)size, (void)sender;
    if (round <= self->broadcast_round) {
        return SELKIE_KNOWN;
    }
    self->broadcast_round = round;
    *(uint8_t *)key = round;
    return SELKIE_NEW;
}

static void choose_codec(struct selkie_codec *codec) {
    static const struct selkie_field fields[] = {
        {SELKIE_FIELD_U8, 0}, {SELKIE_FIELD_U16, 0}, {SELKIE_FIELD_U32, 0}, {SELKIE_FIELD_END, 0}};
    if (run.setup == SIMPLE_WITH_POSTCARD) {
        require(selkie_codec_postcard(codec, fields) == 0, "the fields are valid");
    } else {
        selkie_codec_packed(codec, sizeof(struct identity));
    }
}

static void choose_config(struct selkie_config *config) {
    if (run.setup == LAN_WITH_DATA) {
        selkie_config_lan(config, MEMBERS);
    } else {
        selkie_config_simple(config);
        config->notify_down_members = true;
        config->periodic_announce = (struct selkie_periodic){SELKIE_S(30), 1};
        config->periodic_announce_to_down_members = (struct selkie_periodic){SELKIE_S(65), 2};
    }
    config->max_packet_size = PACKET_SIZE;
}

/* The port has a byte above 127, which is negative as a signed char. */
static struct identity identity_of(uint8_t index, uint8_t boots) {
    return (struct identity){.index = index, .port = {200, 1}, .generation = {0, boots, 0, 0}};
}

static void start_member(uint8_t index, uint8_t boots) {
    struct member *self = &members[index];
    self->index = index;
    self->broadcast_round = 0;
    const struct identity identity = identity_of(index, boots), seed = identity_of(0, 0);
    const struct selkie_identity_type type = {.struct_size = sizeof type,
                                              .size = sizeof identity,
                                              .addr_size = offsetof(struct identity, generation),
                                              .generation_size = sizeof identity.generation};
    const struct selkie_runtime runtime = {
        .struct_size = sizeof runtime, .ctx = self, .send_to = send_to, .submit_after = submit_after, .notify = notify};
    const struct selkie_broadcasts broadcasts = {
        .struct_size = sizeof broadcasts, .ctx = self, .key_size = 1, .receive = receive};
    struct selkie_codec codec;
    choose_codec(&codec);
    struct selkie_config config;
    choose_config(&config);
    struct selkie_options options = {.struct_size = sizeof options,
                                     .identity = &identity,
                                     .type = &type,
                                     .runtime = &runtime,
                                     .codec = &codec,
                                     .config = &config,
                                     .broadcasts = &broadcasts,
                                     .seed = {1, index, boots},
                                     .max_members = 16,
                                     .max_broadcasts = 4,
                                     .max_broadcast_bytes = 128};
    if (run.setup == LAN_WITH_DATA) {
        options.max_data_size = 33;
        options.cluster = "lamps";
    }
    const uint32_t timers = selkie_timers_max(&options);
    require(selkie_schedule_new_in(&self->timers, self->timer_memory, sizeof self->timer_memory, timers) == 0,
            "the timers fit");
    require(selkie_new_in(&self->engine, self->engine_memory, sizeof self->engine_memory, &options) == 0,
            "the engine starts");
    require(selkie_join(self->engine, &seed, 1) == 0, "the member joins");
}

static void deliver_packets(void) {
    for (; run.delivered < run.sent; run.delivered++) {
        const struct packet *packet = &network[run.delivered % IN_FLIGHT_MAX];
        if (members[packet->to].engine != NULL) {
            selkie_handle_data(members[packet->to].engine, packet->bytes + run.delivered % ALIGNMENTS, packet->size);
        }
    }
}

static void fire_timers(const struct member *member) {
    struct selkie_timer timer;
    while (member->engine != NULL && selkie_schedule_pop(member->timers, run.now_us, &timer)) {
        selkie_handle_timer(member->engine, &timer);
    }
}

static void run_for(uint64_t duration_us) {
    for (const uint64_t end_us = run.now_us + duration_us; run.now_us < end_us; run.now_us += SELKIE_MS(50)) {
        deliver_packets();
        for (size_t i = 0; i < MEMBERS; i++) {
            fire_timers(&members[i]);
        }
    }
}

static void publish(uint8_t round) {
    const uint8_t payload[21] = {round, 200};
    require(selkie_add_broadcast(members[round].engine, payload, sizeof payload, 0) == 1, "the broadcast is new");
    if (run.setup != LAN_WITH_DATA) {
        return;
    }
    for (size_t i = 0; i < MEMBERS; i++) {
        require(selkie_set_data(members[i].engine, payload, sizeof payload - i) == 0, "the data fits");
    }
}

/* The crash and the partition last long enough for members to be declared down. */
static void run_faults(uint8_t round) {
    const uint8_t crashing = (uint8_t)(3 + round), leaving = MEMBERS - 1;
    members[crashing].engine = NULL;
    run_for(SELKIE_S(30));
    start_member(crashing, round);

    run.partition = MEMBERS / 2;
    run_for(SELKIE_S(40));
    run.partition = 0;
    run_for(SELKIE_S(90));

    selkie_leave(members[leaving].engine);
    run_for(SELKIE_S(5));
    start_member(leaving, round);
    run_for(SELKIE_S(40));
}

static void run_setup(enum setup setup) {
    run = (struct run){.setup = setup, .now_us = UINT32_MAX - SELKIE_S(100), .hash = 2166136261u};
    for (uint8_t index = 0; index < MEMBERS; index++) {
        start_member(index, 0);
    }
    run_for(SELKIE_S(20));
    for (uint8_t round = 1; round <= ROUNDS; round++) {
        publish(round);
        run_faults(round);
    }
    /* Engines that did nothing would also agree. */
    require(run.downs > 0, "members were declared down");
    require(run.data_changes > 0 || setup != LAN_WITH_DATA, "member data has spread");
    printf("hash %u after %u packets\n", (unsigned)run.hash, run.sent);
}

int main(void) {
    run_setup(SIMPLE_WITH_POSTCARD);
    run_setup(SIMPLE_WITH_PACKED);
    run_setup(LAN_WITH_DATA);
    return 0;
}
