/* Prints selkie_memory_size for random options, one line for each: max_members, max_broadcasts, and the upper and lower
 * half of the size. The definition SEED chooses the options. It also runs on bare metal, with firmware/start.c. */
#include <stdio.h>

#include "selkie/codec.h"

#ifndef SEED
#define SEED 1
#endif

enum { LINES = 20000 };

static uint32_t below(uint32_t bound) {
    static uint64_t state = SEED;
    state = state * UINT64_C(6364136223846793005) + UINT64_C(1442695040888963407);
    return (uint32_t)(state >> 32) % bound;
}

/* Returns 1 to 2^bits. Each order of magnitude is about equally likely. */
static uint32_t of_any_magnitude(uint32_t bits) {
    return 1 + below((uint32_t)1 << below(bits + 1));
}

static void send_to(void *ctx, const void *to, const void *bytes, size_t size) {
    (void)ctx, (void)to, (void)bytes, (void)size;
}

static bool submit_after(void *ctx, const struct selkie_timer *timer, uint64_t delay_us) {
    (void)ctx, (void)timer, (void)delay_us;
    return true;
}

static enum selkie_verdict receive(void *ctx, const void *bytes, size_t size, const void *sender, void *key) {
    (void)ctx, (void)bytes, (void)size, (void)sender, (void)key;
    return SELKIE_NEW;
}

static bool invalidates(void *ctx, const void *newer, const void *queued) {
    (void)ctx, (void)newer, (void)queued;
    return false;
}

static int choose_codec(struct selkie_codec *codec, uint16_t identity_size) {
    static struct selkie_field fields[2]; /* the second is SELKIE_FIELD_END */
    fields[0].kind = below(2) ? SELKIE_FIELD_BYTES : SELKIE_FIELD_STRING;
    fields[0].size = identity_size;
    switch (below(5)) {
    case 0:
        return selkie_codec_postcard(codec, fields);
    case 1:
        return selkie_codec_bincode1_fixed(codec, fields);
    case 2:
        return selkie_codec_bincode2(codec, fields);
    default:
        selkie_codec_packed(codec, identity_size);
        return SELKIE_OK;
    }
}

static void choose_config(struct selkie_config *config, uint16_t identity_size) {
    selkie_config_simple(config);
#ifndef SELKIE_PLAIN
    if (below(2)) {
        selkie_config_lan(config, 100);
        config->suspicion_confirmations = (uint8_t)(1 + below(6));
    }
#endif
    config->num_indirect_probes = (uint8_t)of_any_magnitude(6);
    config->max_packet_size = 4u * identity_size + 40 + of_any_magnitude(15);
}

static void choose_limits(struct selkie_options *options) {
    static struct selkie_broadcasts handler = {.struct_size = sizeof handler, .receive = receive};
    uint32_t bits = below(3) ? 17 : 31;
    options->max_members = of_any_magnitude(bits);
    if (below(2)) {
        handler.key_size = (uint8_t)below(SELKIE_BROADCAST_KEY_MAX + 1);
        handler.invalidates = below(2) ? invalidates : NULL;
        options->broadcasts = &handler;
        options->max_broadcasts = of_any_magnitude(bits);
        options->max_broadcast_bytes = of_any_magnitude(bits);
    }
    if (below(2)) {
        options->max_suspicions = of_any_magnitude(12);
    }
    if (options->config->repair && below(2)) {
        options->max_data_size = of_any_magnitude(9);
    }
}

int main(void) {
    static const uint64_t identity[SELKIE_IDENTITY_MAX / sizeof(uint64_t)];
    struct selkie_runtime runtime = {.struct_size = sizeof runtime, .send_to = send_to, .submit_after = submit_after};
    struct selkie_identity_type type = {.struct_size = sizeof type};
    struct selkie_codec codec;
    struct selkie_config config;
    for (int line = 0; line < LINES; line++) {
        type.size = (uint16_t)(1 + (of_any_magnitude(8) - 1) % SELKIE_IDENTITY_MAX);
        type.addr_size = (uint16_t)(1 + below(type.size));
        if (choose_codec(&codec, type.size) != SELKIE_OK) {
            return 1;
        }
        choose_config(&config, type.size);
        struct selkie_options options = {.struct_size = sizeof options,
                                         .identity = identity,
                                         .type = &type,
                                         .runtime = &runtime,
                                         .codec = &codec,
                                         .config = &config,
                                         .seed = {1}};
        choose_limits(&options);
        uint64_t bytes = selkie_memory_size(&options);
        printf("%u %u %u %u\n", (unsigned)options.max_members, (unsigned)options.max_broadcasts,
               (unsigned)(bytes >> 32), (unsigned)bytes);
    }
    return 0;
}
