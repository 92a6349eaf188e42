/* The functions that need an operating system or a C library: the default allocator, random seeds, and clocks. */
#define _GNU_SOURCE /* for the platform layer */

#include <time.h>

#include "base/allocator.h"
#include "platform/system.h"
#include "platform/tuning.h"
#include "selkie/schedule.h"
#include "selkie/selkie.h"

int selkie_new(selkie **engine, const struct selkie_options *options) {
    struct selkie_allocator allocator = allocator_or_default(NULL);
    return selkie_new_with(engine, &allocator, options);
}

bool selkie_seed(uint8_t seed[16]) {
    return system_random(seed, 16);
}

static uint64_t read_clock(clockid_t clock) {
    struct timespec now;
    clock_gettime(clock, &now);
    return SELKIE_S(now.tv_sec) + (uint64_t)now.tv_nsec / 1000;
}

uint64_t selkie_clock_us(void) {
    return read_clock(CLOCK_MONOTONIC);
}

uint64_t selkie_clock_with_sleep_us(void *ctx) {
    (void)ctx;
    return read_clock(PLATFORM_CLOCK_WITH_SLEEP);
}
