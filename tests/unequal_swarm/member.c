/* Runs an engine with the settings that the member's traits select. */
#include "member.h"

#include <stdlib.h>
#include <string.h>

enum { IDENTITY_SIZE = 4, SMALL_DATA_SIZE = 8, LARGE_DATA_SIZE = 900, EXPECTED_MEMBERS = 10 };

/* An identity is the member's number, and a generation of three bytes. */
static const struct selkie_identity_type identity_type = {
    .struct_size = sizeof identity_type, .size = IDENTITY_SIZE, .addr_size = 1, .generation_size = IDENTITY_SIZE - 1};

static void make_identity(void *ctx, uint32_t number, void *identity) {
    (void)ctx;
    const uint8_t bytes[IDENTITY_SIZE] = {(uint8_t)number, 0, 0, 1};
    memcpy(identity, bytes, sizeof bytes);
}

static bool is_unfiltered(void *ctx, const void *identity) {
    (void)ctx;
    return *(const uint8_t *)identity != FILTERED_MEMBER;
}

static void require(bool holds, const char *what) {
    if (!holds) {
        selkie_panic(what);
    }
}

/* ---- the runtime ---- */

static void send_to(void *ctx, const void *identity, const void *bytes, size_t size) {
    struct member *member = ctx;
    struct cluster *cluster = member->cluster;
    member->packets_sent++;
    if (cluster->traits[member->number][ADDRESS_FILTER] && !is_unfiltered(NULL, identity)) {
        cluster->has_sent_to_invalid = true;
    }
    selkie_sim_send(cluster->sim, member->number, identity, bytes, size);
}

static bool submit_after(void *ctx, const struct selkie_timer *timer, uint64_t delay_us) {
    struct member *member = ctx;
    return selkie_schedule_push(member->timers, timer, selkie_sim_now(member->cluster->sim) + delay_us);
}

static void sleep_until_next_timer(const struct member *member) {
    selkie_sim_wake_at(member->cluster->sim, member->number, selkie_schedule_next_due(member->timers));
}

/* ---- settings ---- */

static struct selkie_config draw_config(const bool *traits, struct draw *draw) {
    struct selkie_config config;
    if (traits[PRESET_SIMPLE]) {
        selkie_config_simple(&config);
        config.notify_down_members = true; /* NO_NOTICES turns it off */
    } else if (traits[PRESET_WAN]) {
        selkie_config_wan(&config, EXPECTED_MEMBERS);
    } else {
        selkie_config_lan(&config, EXPECTED_MEMBERS);
    }
    if (traits[NO_GOSSIP]) {
        config.periodic_gossip = (struct selkie_periodic){0, 0};
    }
    if (traits[NO_REPAIR]) {
        config.repair = false;
    }
    if (traits[NO_REFUTATION]) {
        config.refutable_down = false;
    }
    if (traits[SMALL_PACKETS]) {
        config.max_packet_size = (uint32_t)draw_between(draw, 22, 71); /* from one update to a little member data */
    }
    if (traits[NO_ANNOUNCE]) {
        config.periodic_announce = (struct selkie_periodic){0, 0};
    }
    if (traits[NO_NOTICES]) {
        /* A member that we wrongly consider Down never learns of it, so it can return only after we have removed it. */
        config.notify_down_members = false;
        config.remove_down_after_us = SELKIE_S(120);
    }
    if (traits[NO_LIFEGUARD]) {
        config.suspicion_confirmations = 0;
        config.awareness_max = 0;
    }
    if (traits[EARLY_REMOVAL]) {
        config.remove_down_after_us = SELKIE_S(30);
    }
    return config;
}

static void set_limits(struct selkie_options *options, const bool *traits) {
    if (traits[FEW_SLOTS]) {
        options->max_members = FEW_SLOTS_COUNT;
    } else if (traits[SMALL_DATA]) {
        options->max_members = 2 * MEMBERS_MAX;
    }
    options->max_data_size = traits[SMALL_DATA] ? SMALL_DATA_SIZE : SELKIE_DATA_MAX;
    options->max_suspicions = traits[ONE_SUSPICION] ? 1 : 0;
}

static void create_engine(struct member *member) {
    struct cluster *cluster = member->cluster;
    const bool *traits = cluster->traits[member->number];
    struct selkie_identity_type type = identity_type;
    type.is_valid_address = traits[ADDRESS_FILTER] ? is_unfiltered : NULL;
    struct selkie_codec codec;
    selkie_codec_packed(&codec, IDENTITY_SIZE);
    const struct selkie_config config = draw_config(traits, &cluster->draw);
    const struct selkie_runtime runtime = {
        .struct_size = sizeof runtime, .ctx = member, .send_to = send_to, .submit_after = submit_after};
    struct selkie_options options = {.struct_size = sizeof options,
                                     .identity = selkie_sim_identity(cluster->sim, member->number),
                                     .type = &type,
                                     .runtime = &runtime,
                                     .codec = &codec,
                                     .config = &config};
    for (size_t i = 0; i < sizeof options.seed; i++) {
        options.seed[i] = (uint8_t)draw_between(&cluster->draw, 1, UINT8_MAX);
    }
    set_limits(&options, traits);
    if (options.max_members == 0) {
        require(selkie_new(&member->engine, &options) == SELKIE_OK, "selkie_new failed");
        return;
    }
    const size_t size = selkie_memory_size(&options);
    member->memory = malloc(size);
    require(selkie_new_in(&member->engine, member->memory, size, &options) == SELKIE_OK, "selkie_new_in failed");
}

/* ---- the program ---- */

static void *start(void *ctx, selkie_sim *sim, uint32_t number) {
    (void)sim;
    struct member *member = calloc(1, sizeof *member);
    if (!member) {
        return NULL;
    }
    member->cluster = ctx;
    member->number = number;
    require(selkie_schedule_new(&member->timers, NULL, 0) == SELKIE_OK, "selkie_schedule_new failed");
    create_engine(member);
    return member;
}

static void stop(void *program) {
    struct member *member = program;
    selkie_free(member->engine);
    selkie_schedule_free(member->timers);
    free(member->memory);
    free(member);
}

static void receive(void *program, uint32_t from, const void *bytes, size_t size) {
    (void)from;
    struct member *member = program;
    (void)selkie_handle_data(member->engine, bytes, size); /* an address filter makes it fail */
    sleep_until_next_timer(member);
}

static void wake(void *program) {
    struct member *member = program;
    struct selkie_timer timer;
    while (selkie_schedule_pop(member->timers, selkie_sim_now(member->cluster->sim), &timer)) {
        (void)selkie_handle_timer(member->engine, &timer);
    }
    sleep_until_next_timer(member);
}

static void join(void *program, uint32_t via) {
    struct member *member = program;
    uint8_t seed[IDENTITY_SIZE];
    make_identity(NULL, via, seed);
    require(selkie_join(member->engine, seed, 1) == SELKIE_OK, "selkie_join failed");
    sleep_until_next_timer(member);
}

static void leave(void *program) {
    struct member *member = program;
    require(selkie_leave(member->engine) == SELKIE_OK, "selkie_leave failed");
    member->has_left = true;
}

static const selkie *engine_of(void *program) {
    return ((struct member *)program)->engine;
}

void cluster_create_sim(struct cluster *cluster, uint64_t seed) {
    static const struct selkie_sim_program program = {.struct_size = sizeof program,
                                                      .start = start,
                                                      .stop = stop,
                                                      .receive = receive,
                                                      .wake = wake,
                                                      .join = join,
                                                      .leave = leave,
                                                      .engine = engine_of};
    cluster->sim =
        selkie_sim_new(SELKIE_SIM_OPTIONS(.members = cluster->size, .seed = seed, .type = &identity_type,
                                          .make_identity = make_identity, .ctx = cluster, .program = &program));
}

struct member *member_at(const struct cluster *cluster, uint32_t number) {
    return selkie_sim_program_of(cluster->sim, number);
}

void member_pause(struct member *member, uint64_t duration_us) {
    selkie_sim *sim = member->cluster->sim;
    selkie_sim_pause(sim, member->number);
    selkie_sim_run(sim, duration_us);
    require(selkie_paused(member->engine, duration_us) == SELKIE_OK, "selkie_paused failed");
    selkie_sim_resume(sim, member->number);
    sleep_until_next_timer(member);
}

void member_publish(struct member *member) {
    struct draw *draw = &member->cluster->draw;
    unsigned char data[LARGE_DATA_SIZE] = {0};
    for (size_t i = 0; i < SMALL_DATA_SIZE; i++) {
        data[i] = (unsigned char)draw_number(draw);
    }
    const size_t size = draw_chance(draw, 50) ? LARGE_DATA_SIZE : SMALL_DATA_SIZE;
    if (size <= selkie_data_limit(member->engine)) {
        require(selkie_set_data(member->engine, data, size) == SELKIE_OK, "selkie_set_data failed");
    }
}
