/* The shortest programs that one can write, each as five members that go through ordinary troubles. A program is right
 * in the end, or the engine refuses it and says what to write. tests/plain also runs this file with the plain build,
 * which has no simulator, so it brings its own network. */
#include <string.h>

#include "common/seed.h"
#include "common/test.h"
#include "selkie/codec.h"
#include "selkie/schedule.h"

enum { MEMBERS = 5, SEED = 0, SUBJECT = 3, RUNS = 3, PACKET_MAX = 1400, IN_FLIGHT_MAX = 1024, TICK_US = 10000 };
enum { HOUR_MS = 3600000, OUTAGE_S = 30, RECOVERY_MAX_S = 400, STABLE_S = 30 };
enum { PACKETS_PER_S_MAX = 100 }; /* of the cluster, on average. It needs 10 at rest, and a storm has over 200 */

struct identity {
    uint8_t address, generation[8], role;
};

enum type {
    NAMED,            /* from SELKIE_IDENTITY_TYPE */
    NAMED_WITH_RENEW, /* with a `renew` that knows nothing of the role */
    UNNAMED,          /* only size and addr_size */
    UNNAMED_WITH_RENEW,
    ONLY_ADDRESS
};
enum generation { FROM_CLOCK, ALWAYS_ZERO, RANDOM };
enum preset { NO_CONFIG, LAN, WAN, SIMPLE };

enum trouble {
    CRASH,
    QUICK_RESTART,
    RESTART_OF_SEED,
    SLOW_RESTART,
    LEAVE_AND_START,
    QUICK_RESTART_WITH_OLD_CLOCK,
    SLOW_RESTART_WITH_OLD_CLOCK,
    ONE_CUT_OFF,
    ALL_CUT_OFF,
    PARTITION,
    PAUSE,
    PACKET_LOSS,
    LEAVE,
    TROUBLES
};

#define BIT(trouble) (1u << (trouble))
#define OLD_CLOCK (BIT(QUICK_RESTART_WITH_OLD_CLOCK) | BIT(SLOW_RESTART_WITH_OLD_CLOCK))
#define OUTAGES (BIT(ONE_CUT_OFF) | BIT(ALL_CUT_OFF) | BIT(PARTITION) | BIT(PAUSE) | BIT(PACKET_LOSS))

static const struct program {
    const char *name;
    enum type type;
    enum generation generation;
    enum preset preset;
    bool has_foca_codec, has_keyless_handler;
    const char *advice; /* a part of the message that refuses the program; NULL: it is accepted */
    unsigned like_foca; /* the troubles that it survives no better than foca, because it asks for foca's behaviour */
} programs[] = {
    {.name = "no config"},
    {.name = "lan", .preset = LAN},
    {.name = "wan", .preset = WAN},
    {.name = "generation 0", .generation = ALWAYS_ZERO},
    {.name = "random generation", .generation = RANDOM},
    {.name = "own renew", .type = NAMED_WITH_RENEW},
    {.name = "foca's codec", .has_foca_codec = true},
    {.name = "simple", .preset = SIMPLE, .like_foca = OUTAGES | OLD_CLOCK},
    {.name = "foca's type", .type = UNNAMED_WITH_RENEW, .has_foca_codec = true, .like_foca = OLD_CLOCK | BIT(LEAVE)},
    {.name = "no generation", .type = UNNAMED, .advice = "SELKIE_IDENTITY_TYPE"},
    {.name = "only renew", .type = UNNAMED_WITH_RENEW, .advice = "SELKIE_IDENTITY_TYPE"},
    {.name = "only an address", .type = ONLY_ADDRESS, .advice = "SELKIE_IDENTITY_TYPE"},
    {.name = "handler without a key", .has_keyless_handler = true, .advice = "set it to 1 or more"},
};

struct packet {
    unsigned to;
    size_t size;
    unsigned char bytes[PACKET_MAX];
};

static struct world {
    const struct program *program;
    struct member {
        selkie *engine; /* NULL: it does not run */
        struct selkie_schedule *timers;
        uint8_t role; /* another in each run */
        unsigned side;
        bool is_paused, has_data;
    } members[MEMBERS];
    struct packet network[IN_FLIGHT_MAX];
    uint64_t sent, delivered, now_us, random;
    unsigned loss_percent;
} world;

static uint32_t draw(void) {
    world.random = world.random * UINT64_C(6364136223846793005) + UINT64_C(1442695040888963407);
    return (uint32_t)(world.random >> 33);
}

/* ---- The program ---- */

static void send_to(void *ctx, const void *identity, const void *bytes, size_t size) {
    const struct member *from = ctx;
    const unsigned to = ((const struct identity *)identity)->address;
    if (from->side != world.members[to].side || draw() % 100 < world.loss_percent) {
        return;
    }
    assert_true(world.sent - world.delivered < IN_FLIGHT_MAX);
    struct packet *packet = &world.network[world.sent++ % IN_FLIGHT_MAX];
    packet->to = to;
    packet->size = size;
    memcpy(packet->bytes, bytes, size);
}

static bool submit_after(void *ctx, const struct selkie_timer *timer, uint64_t delay_us) {
    return selkie_schedule_push(((struct member *)ctx)->timers, timer, world.now_us + delay_us);
}

static enum selkie_verdict receive(void *ctx, const void *bytes, size_t size, const void *sender, void *key) {
    (void)ctx, (void)bytes, (void)size, (void)sender, (void)key;
    return SELKIE_NEW;
}

static bool renew(void *ctx, void *identity) {
    uint8_t *generation = ((struct identity *)identity)->generation;
    (void)ctx;
    for (int i = 7; i >= 0; i--) {
        if (++generation[i] != 0) {
            return true;
        }
    }
    return false;
}

static const struct selkie_identity_type named_type = SELKIE_IDENTITY_TYPE(struct identity, address, generation);

static struct selkie_identity_type type_of(enum type kind) {
    struct selkie_identity_type type = named_type;
    if (kind == NAMED_WITH_RENEW || kind == UNNAMED_WITH_RENEW) {
        type.renew = renew;
    }
    if (kind != NAMED && kind != NAMED_WITH_RENEW) {
        type.generation_size = 0;
    }
    if (kind == ONLY_ADDRESS) {
        type.size = type.addr_size;
    }
    return type;
}

static const struct selkie_config *config_of(enum preset preset, struct selkie_config *config) {
    switch (preset) {
    case NO_CONFIG:
        return NULL;
    case LAN:
        selkie_config_lan(config, MEMBERS);
        break;
    case WAN:
        selkie_config_wan(config, MEMBERS);
        break;
    case SIMPLE:
        selkie_config_simple(config);
        break;
    }
    return config;
}

static uint64_t first_generation(uint64_t clock_behind_ms) {
    switch (world.program->generation) {
    case ALWAYS_ZERO:
        return 0;
    case RANDOM:
        return draw();
    case FROM_CLOCK:
        break;
    }
    return UINT64_C(1800000000000) + world.now_us / 1000 - clock_behind_ms;
}

static void stop(unsigned number) {
    struct member *member = &world.members[number];
    selkie_free(member->engine);
    selkie_schedule_free(member->timers);
    member->engine = NULL;
    member->timers = NULL;
}

/* Starts or restarts a member. Returns the message if the engine refuses the program. */
static const char *start(unsigned number, uint64_t clock_behind_ms) {
    static const struct selkie_field fields[] = {
        {SELKIE_FIELD_U8, 0}, {SELKIE_FIELD_U64, 0}, {SELKIE_FIELD_U8, 0}, {SELKIE_FIELD_END, 0}};
    static const struct selkie_broadcasts keyless = {.struct_size = sizeof keyless, .receive = receive};
    struct member *member = &world.members[number];
    stop(number);
    member->role = (uint8_t)(member->role + 1 + draw() % 255); /* higher or lower than before */
    struct identity identity = {.address = (uint8_t)number, .role = member->role};
    selkie_set_generation(&named_type, &identity, first_generation(clock_behind_ms));
    const struct selkie_identity_type type = type_of(world.program->type);
    const struct selkie_runtime runtime = {
        .struct_size = sizeof runtime, .ctx = member, .send_to = send_to, .submit_after = submit_after};
    struct selkie_codec codec;
    selkie_codec_packed(&codec, type.size);
    if (world.program->has_foca_codec) {
        assert_int_equal(selkie_codec_postcard(&codec, fields), SELKIE_OK);
    }
    struct selkie_config config;
    const struct selkie_options options = {.struct_size = sizeof options,
                                           .identity = &identity,
                                           .type = &type,
                                           .runtime = &runtime,
                                           .codec = &codec,
                                           .config = config_of(world.program->preset, &config),
                                           .broadcasts = world.program->has_keyless_handler ? &keyless : NULL,
                                           .seed = {1, (uint8_t)draw(), (uint8_t)draw(), (uint8_t)draw()}};
    if (selkie_new(&member->engine, &options) != SELKIE_OK) {
        return selkie_options_validate(&options);
    }
    assert_int_equal(selkie_schedule_new(&member->timers, NULL, 16), SELKIE_OK);
    assert_int_equal(selkie_join(member->engine, &(struct identity){.address = SEED}, 1), SELKIE_OK);
    member->has_data = selkie_set_data(member->engine, &member->role, 1) == SELKIE_OK;
    return NULL;
}

/* A packet takes one tick. A paused member loses its packets, and does not report the pause. */
static void run_for(uint64_t duration_us) {
    for (const uint64_t end_us = world.now_us + duration_us; world.now_us < end_us; world.now_us += TICK_US) {
        for (const uint64_t last = world.sent; world.delivered < last; world.delivered++) {
            const struct packet *packet = &world.network[world.delivered % IN_FLIGHT_MAX];
            const struct member *to = &world.members[packet->to];
            if (to->engine != NULL && !to->is_paused) {
                selkie_handle_data(to->engine, packet->bytes, packet->size);
            }
        }
        for (const struct member *member = world.members; member < world.members + MEMBERS; member++) {
            struct selkie_timer timer;
            while (member->engine != NULL && !member->is_paused &&
                   selkie_schedule_pop(member->timers, world.now_us, &timer)) {
                selkie_handle_timer(member->engine, &timer);
            }
        }
    }
}

/* ---- The troubles ---- */

/* The member's loop keeps running for a while, so that it hears the echo of its own update. */
static void leave(void) {
    selkie *engine = world.members[SUBJECT].engine;
    assert_int_equal(selkie_leave(engine), SELKIE_OK);
    for (int round = 0; round < 40; round++) {
        selkie_gossip(engine);
        run_for(SELKIE_MS(50));
    }
}

static void cut(const unsigned sides[MEMBERS]) {
    for (unsigned i = 0; i < MEMBERS; i++) {
        world.members[i].side = sides[i];
    }
    run_for(SELKIE_S(OUTAGE_S));
    for (unsigned i = 0; i < MEMBERS; i++) {
        world.members[i].side = 0;
    }
}

static void restart_after(uint64_t gap_us, uint64_t clock_behind_ms) {
    stop(SUBJECT);
    run_for(gap_us);
    assert_null(start(SUBJECT, clock_behind_ms));
}

static void cause(enum trouble trouble) {
    switch (trouble) {
    case CRASH:
        stop(SUBJECT);
        break;
    case QUICK_RESTART:
        restart_after(0, 0);
        break;
    case RESTART_OF_SEED:
        assert_null(start(SEED, 0));
        break;
    case SLOW_RESTART:
        restart_after(SELKIE_S(60), 0);
        break;
    case LEAVE_AND_START:
        leave();
        restart_after(SELKIE_S(5), 0);
        break;
    case QUICK_RESTART_WITH_OLD_CLOCK:
        restart_after(0, HOUR_MS);
        break;
    case SLOW_RESTART_WITH_OLD_CLOCK:
        restart_after(SELKIE_S(60), HOUR_MS);
        break;
    case ONE_CUT_OFF:
        cut((const unsigned[MEMBERS]){[SUBJECT] = 1});
        break;
    case ALL_CUT_OFF:
        cut((const unsigned[MEMBERS]){0, 1, 2, 3, 4});
        break;
    case PARTITION:
        cut((const unsigned[MEMBERS]){0, 0, 0, 1, 1});
        break;
    case PAUSE:
        world.members[SUBJECT].is_paused = true;
        run_for(SELKIE_S(OUTAGE_S));
        world.members[SUBJECT].is_paused = false;
        break;
    case PACKET_LOSS:
        world.loss_percent = 30;
        run_for(SELKIE_S(300));
        world.loss_percent = 0;
        break;
    case LEAVE:
        leave();
        assert_int_equal(selkie_connection(world.members[SUBJECT].engine), SELKIE_UNDEAD);
        stop(SUBJECT);
        break;
    case TROUBLES:
        break;
    }
}

/* ---- The verdict ---- */

/* Returns what is wrong with the observer's view of this member, or NULL. */
static const char *check_view(const selkie *observer, unsigned number) {
    const struct member *member = &world.members[number];
    const struct identity address = {.address = (uint8_t)number};
    struct selkie_member seen;
    const bool is_active = selkie_find(observer, &address, &seen) && seen.state != SELKIE_DOWN;
    if (member->engine == NULL) {
        return is_active ? "a stopped member is active" : NULL;
    }
    if (!is_active) {
        return "a running member is missing";
    }
    if (memcmp(seen.identity, selkie_identity(member->engine), sizeof address) != 0) {
        return "a member is known by a former identity";
    }
    if (((const struct identity *)seen.identity)->role != member->role) {
        return "a member has the role of an earlier run";
    }
    size_t size = 0;
    const uint8_t *data = selkie_member_data(observer, &address, &size);
    if (member->has_data && (data == NULL || *data != member->role)) {
        return "a member's data is missing or outdated";
    }
    return NULL;
}

static const char *check_views(void) {
    for (unsigned observer = 0; observer < MEMBERS; observer++) {
        const selkie *engine = world.members[observer].engine;
        for (unsigned number = 0; number < MEMBERS && engine != NULL; number++) {
            const char *fault = number == observer ? NULL : check_view(engine, number);
            if (fault != NULL) {
                return fault;
            }
        }
    }
    return NULL;
}

/* Returns NULL once all views have been right for a while, and otherwise what is wrong. */
static const char *await_recovery(void) {
    const uint64_t sent_before = world.sent;
    const char *fault = NULL;
    unsigned seconds = 0;
    for (unsigned right_for_s = 0; right_for_s < STABLE_S; seconds++) {
        if (seconds == RECOVERY_MAX_S) {
            return fault;
        }
        run_for(SELKIE_S(1));
        const char *now = check_views();
        fault = now != NULL ? now : fault;
        right_for_s = now != NULL ? 0 : right_for_s + 1;
    }
    return world.sent - sent_before > (uint64_t)seconds * PACKETS_PER_S_MAX ? "a storm of packets" : NULL;
}

static void begin(const struct program *program, uint64_t seed) {
    memset(world.members, 0, sizeof world.members);
    world.program = program;
    world.random = seed;
    world.delivered = world.sent;
}

static void expect_recovery(const struct program *program, enum trouble trouble, uint64_t seed) {
    begin(program, seed);
    for (unsigned i = 0; i < MEMBERS; i++) {
        assert_null(start(i, 0));
        run_for((uint64_t)TICK_US * (1 + draw() % 50));
    }
    const char *fault = await_recovery();
    if (fault == NULL) {
        cause(trouble);
        fault = await_recovery();
    }
    for (unsigned i = 0; i < MEMBERS; i++) {
        stop(i);
    }
    if (fault != NULL) {
        fail_msg("program \"%s\", trouble %d, run %llu: %s", program->name, trouble, (unsigned long long)seed, fault);
    }
}

/* Rules: P1.8, P8.6, P8.9, P8.10, P9.13, P14.4, P22.1 */
TEST(each_short_program_is_right_or_is_refused_with_advice) {
    for (const struct program *program = programs; program < programs + sizeof programs / sizeof *programs; program++) {
        if (program->advice != NULL) {
            begin(program, 1);
            const char *message = start(SEED, 0);
            assert_non_null(message);
            assert_non_null(strstr(message, program->advice));
            continue;
        }
        for (unsigned run = 0; run < RUNS * TROUBLES; run++) {
            if ((program->like_foca & BIT(run % TROUBLES)) == 0) {
                expect_recovery(program, (enum trouble)(run % TROUBLES), shifted_seed(run));
            }
        }
    }
}
