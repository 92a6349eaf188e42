/* Prints the bytes of fixed memory that an engine and its schedule need, for each column of docs/firmware.md. */
#include "selkie.h"

#include <stdio.h>
#include <stdlib.h>

enum { IDENTITY_SIZE = 12, PACKET_SIZE = 512 };

void selkie_panic(const char *what) {
    printf("panic: %s\n", what);
    exit(1);
}

static void send_to(void *ctx, const void *identity, const void *bytes, size_t size) {
    (void)ctx, (void)identity, (void)bytes, (void)size;
}

static bool submit_after(void *ctx, const struct selkie_timer *timer, uint64_t delay_us) {
    (void)ctx, (void)timer, (void)delay_us;
    return true;
}

static size_t memory_for(uint32_t members) {
    static const unsigned char identity[IDENTITY_SIZE] = {1};
    struct selkie_identity_type type = {
        .struct_size = sizeof type, .size = sizeof identity, .addr_size = 6, .generation_size = sizeof identity - 6};
    struct selkie_runtime runtime = {.struct_size = sizeof runtime, .send_to = send_to, .submit_after = submit_after};
    struct selkie_codec codec;
    selkie_codec_packed(&codec, sizeof identity);
    struct selkie_config config;
    selkie_config_lan(&config, members);
    config.max_packet_size = PACKET_SIZE;
    struct selkie_options options = {.struct_size = sizeof options,
                                     .identity = identity,
                                     .type = &type,
                                     .runtime = &runtime,
                                     .codec = &codec,
                                     .config = &config,
                                     .seed = {1},
                                     .max_members = members};
    return selkie_memory_size(&options) + selkie_schedule_memory_size(selkie_timers_max(&options));
}

int main(void) {
    printf("%u %u %u\n", (unsigned)memory_for(8), (unsigned)memory_for(32), (unsigned)memory_for(1000));
    struct selkie_schedule *schedule; /* firmware has no default allocator */
    return selkie_schedule_new(&schedule, NULL, 1) == SELKIE_E_NO_MEMORY ? 0 : 1;
}
