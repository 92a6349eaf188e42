#include "node/join/seed_pacing.h"

#include "node/core/state.h"

#define PAUSE_PER_TARGET_US SELKIE_MS(100)
#define PAUSE_MAX_US SELKIE_S(4) /* ARP has given up by then */

#define SWEEP_PAUSE_US SELKIE_MS(800) /* so the requests of four steps wait for ARP at a time */

#define LOOKUP_PAUSE_MAX_US SELKIE_S(15 * 60)
#define URGENT_LOOKUP_PAUSE_MAX_US SELKIE_S(30) /* a seed counts as no member until a lookup drops its lost targets */

/* The default send buffer of Linux holds 160 Hellos, but only 90 if the certificate is large. */
enum { UNPACED_MAX = 6, SMALL_CERTIFICATE_MAX = 350, LARGE_HELLOS_MAX = 64, SWEEP_STEP = 32 };

_Static_assert(LARGE_HELLOS_MAX >= SELKIE_NODE_SEEDS_MAX, "each seed has a share");

uint64_t seed_pacing_pause(const selkie_node *node, uint32_t silent) {
    const uint32_t load = silent * node->seeds.count;
    return load > UNPACED_MAX ? min_u64(load * PAUSE_PER_TARGET_US, PAUSE_MAX_US) : 0;
}

/* P31.67. A lookup can be costly, as when it asks a cloud provider. After the join, it serves to find a successor
 * at a new address. The more members the name still leads to, the more of them repeat the same lookup, and the more
 * likely the successor finds one of them first. */
uint64_t seed_pacing_lookup_pause(const selkie_node *node, const struct target_summary *targets) {
    const uint64_t pause_us = seed_pacing_pause(node, targets->silent);
    const bool is_urgent = targets->expected > 0 || targets->lost > 0;
    const uint64_t shared_us = SELKIE_S((uint64_t)targets->others * targets->others);
    const uint64_t maximum_us = is_urgent ? URGENT_LOOKUP_PAUSE_MAX_US : LOOKUP_PAUSE_MAX_US;
    return max_u64(pause_us, min_u64(shared_us, maximum_us));
}

/* There is a limit only if our certificate is large, because a request then starts with a large handshake packet
 * (Hello). The seed may send its share of LARGE_HELLOS_MAX, minus its requests that may still be in the send buffer.
 * The members of the snapshot, which count as a seed beyond the list, have no limit. */
uint32_t seed_pacing_budget(const selkie_node *node, uint32_t seed) {
    const struct seeds *seeds = &node->seeds;
    const struct certificate *own = node->trust != NULL ? trust_own(node) : NULL;
    if (own == NULL || own->size <= SMALL_CERTIFICATE_MAX || seed >= seeds->count) {
        return UINT32_MAX;
    }
    uint32_t budget = LARGE_HELLOS_MAX / seeds->count;
    for (const struct target *target = seeds->targets; target < seeds->targets + seeds->target_count; target++) {
        const bool is_buffered = target->is_silent && node->now - target->asked_at < PAUSE_MAX_US;
        if (target->seed == seed && is_buffered && budget > 0) {
            budget--;
        }
    }
    return budget;
}

/* A sweep fills the send buffer as much as a full table of targets would. So it slows down by the part that other seeds
 * have, and with a second port, which doubles its datagrams. */
struct sweep_pace seed_pacing_sweep(const selkie_node *node, uint32_t seed, uint32_t available) {
    const struct seeds *seeds = &node->seeds;
    if (seed_pacing_budget(node, seed) != UINT32_MAX) {
        return (struct sweep_pace){LARGE_HELLOS_MAX / seeds->count, PAUSE_MAX_US};
    }
    uint64_t pause_us = 0;
    for (uint32_t i = 0; i < seeds->count; i++) {
        if (seeds->list[i].sweep.list != NULL) {
            pause_us += seeds->list[i].second_port != 0 ? 2 * SWEEP_PAUSE_US : SWEEP_PAUSE_US;
        }
    }
    pause_us = pause_us * SEED_TARGETS_MAX / max_u32(available, 1);
    return (struct sweep_pace){SWEEP_STEP, min_u64(pause_us, PAUSE_MAX_US)};
}
