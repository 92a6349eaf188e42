/* The calls on an engine, and the observers of these calls. */
#include "world.h"

#include <string.h>

static void before_call(const struct bench_world *world) {
    if (world->watch != NULL) {
        world->watch->before(world->watch->ctx);
    }
}

static void after_call(const struct bench_world *world, int result) {
    if (world->watch != NULL) {
        world->watch->after(world->watch->ctx);
    }
    bench_must(result == SELKIE_OK);
}

void bench_packet_in(struct bench_world *world, const struct bench_packet *packet) {
    before_call(world);
    after_call(world, selkie_handle_data(world->engine, packet->bytes, packet->size));
}

void bench_timer_due(struct bench_world *world, const struct selkie_timer *timer) {
    struct selkie_timer copy = *timer; /* it may be the world's own, which the call changes */
    before_call(world);
    after_call(world, selkie_handle_timer(world->engine, &copy));
}

void bench_gossip(struct bench_world *world) {
    before_call(world);
    after_call(world, selkie_gossip(world->engine));
}

void bench_apply(struct bench_world *world, const struct selkie_member *members, size_t count, bool disseminate) {
    before_call(world);
    after_call(world, selkie_apply_many(world->engine, members, count, disseminate));
}

/* The probe's timer, then the answer, then the timer of the indirect probe, which finds it answered. */
void bench_probe(struct bench_world *world) {
    bench_timer_due(world, &world->last_timer[1]);
    struct selkie_timer indirect = world->last_timer[0], next = world->last_timer[1];
    memcpy(world->ack.bytes + world->ack_member, world->last_to.bytes + BENCH_MEMBER_AT, BENCH_MEMBER_BYTES);
    world->ack.bytes[world->ack_number] = ++world->probe_number;
    bench_packet_in(world, &world->ack);
    bench_timer_due(world, &indirect);
    world->last_timer[1] = next;
}
