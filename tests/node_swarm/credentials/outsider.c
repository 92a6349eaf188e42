/* Answers overheard datagrams with replays and forgeries. */
#include "outsider.h"

#include <string.h>

#include "node/core/codec.h"
#include "node/credentials/trust.h"
#include "node/transport/pairwise/session.h"
#include "node_swarm/world.h"

enum { HELLO_ID_OFFSET = GATED_HEAD + NOISE_FIRST_OVERHEAD, ID_SIZE = 8 };

void outsider_init(struct world *world) {
    struct outsider *outsider = &world->outsider;
    outsider->draw = draw_stream(world->plan->seed, STREAM_OUTSIDER);
    outsider->address = world_add_hostile_machine(world, 'z')->address;
    outsider->has_gate_key = draw_chance(&outsider->draw, 70);
}

bool inject_outsider(const struct fault *fault) {
    struct outsider *outsider = &fault->world->outsider;
    outsider->until_us = larger(outsider->until_us, fault->until_us);
    trace(fault->world, TOPIC_FAULTS, NULL, "an outsider %s the gate key replays and forges until %.3f",
          outsider->has_gate_key ? "with" : "without", seconds(outsider->until_us));
    return true;
}

static unsigned draw_member_address(struct world *world) {
    return world->machines[draw_below(&world->outsider.draw, world->plan->machine_count)].address;
}

static unsigned draw_source(struct world *world, unsigned true_source) {
    uint32_t percentile = draw_below(&world->outsider.draw, 100);
    return percentile < 50 ? true_source : percentile < 80 ? world->outsider.address : draw_member_address(world);
}

static void send_now(struct world *world, unsigned from, unsigned to, const void *bytes, size_t size,
                     const char *what) {
    trace(world, TOPIC_REPLAY, NULL, "the outsider sends %s from %s to %s", what, network_name(world, from),
          network_name(world, to));
    network_inject(world, from, to, bytes, size, world->now_us + 1);
}

/* ---- Without a key ---- */

static void replay(struct world *world, const struct datagram *datagram) {
    struct draw *draw = &world->outsider.draw;
    unsigned from = draw_source(world, datagram->from);
    unsigned to = draw_chance(draw, 70) ? datagram->to : draw_member_address(world);
    if (draw_chance(draw, 60)) {
        send_now(world, from, to, datagram->bytes, datagram->size, "a copy");
    } else {
        uint64_t delay_us = draw_between(draw, 0, draw_chance(draw, 70) ? 4 * world->plan->latency_us : SELKIE_S(2));
        network_inject(world, from, to, datagram->bytes, datagram->size, world->now_us + delay_us);
    }
}

static void damage(struct world *world, const struct datagram *datagram) {
    struct draw *draw = &world->outsider.draw;
    unsigned char bytes[DATAGRAM_SIZE_MAX];
    size_t offset = draw_below(draw, (uint32_t)datagram->size);
    memcpy(bytes, datagram->bytes, datagram->size);
    bytes[offset] ^= (unsigned char)bit(draw_below(draw, 8));
    size_t size = draw_chance(draw, 80) ? datagram->size : offset + 1;
    send_now(world, draw_source(world, datagram->from), datagram->to, bytes, size, "a damaged copy");
}

static void replay_old_handshake(struct world *world, const struct datagram *datagram) {
    struct recording *old = &world->outsider.handshake;
    if (old->size > 0) {
        send_now(world, old->from, draw_member_address(world), old->bytes, old->size, "an old handshake");
    }
    if (!secrecy_is_in_session(datagram->bytes)) {
        old->from = datagram->from;
        old->size = datagram->size;
        memcpy(old->bytes, datagram->bytes, datagram->size);
    }
}

/* ---- With the gate key, for which it borrows the sender's node ---- */

static void send_gated(struct world *world, const struct datagram *cause, bool is_answer, const unsigned char *message,
                       size_t size, const char *what) {
    unsigned char datagram[GATED_MAX + SEALED_OVERHEAD];
    selkie_node *node = cause->sender->node;
    gate_seal(node, trust_own(node)->authority, datagram, message, size);
    send_now(world, draw_source(world, is_answer ? cause->to : cause->from), is_answer ? cause->from : cause->to,
             datagram, size + SEALED_OVERHEAD, what);
}

static void forge_reset(struct world *world, const struct datagram *datagram) {
    unsigned char reset[GATED_RESET_SIZE] = {GATED_RESET};
    const struct selkie_inet receiver = network_inet(world, datagram->to);
    memcpy(reset + 1, datagram->bytes + 1, GATED_PAIR_SIZE - 1);
    selkie_put_u64(&(struct selkie_writer){reset + GATED_PAIR_SIZE, ID_SIZE, false},
                   codec_hash(0, &receiver, SELKIE_INET_ADDR_SIZE));
    send_gated(world, datagram, true, reset, sizeof reset, "a forged Reset");
}

static void forge_answer_to_hello(struct world *world, const struct datagram *datagram, const struct gated *hello) {
    unsigned char answer[GATED_MAX];
    bool is_retry = draw_chance(&world->outsider.draw, 50);
    fill_random(&world->outsider.draw, answer, hello->size);
    answer[0] = is_retry ? GATED_RETRY : GATED_REPLY;
    memcpy(answer + 1, hello->bytes + HELLO_ID_OFFSET, ID_SIZE);
    send_gated(world, datagram, true, answer, is_retry ? GATED_PAIR_SIZE : hello->size,
               is_retry ? "a forged Retry" : "a forged Reply");
}

static void forge_handshake(struct world *world, const struct datagram *datagram) {
    struct draw *draw = &world->outsider.draw;
    unsigned char message[DATAGRAM_SIZE_MAX];
    struct gated gated;
    if (!gate_open(datagram->sender->node, datagram->bytes, datagram->size, message, &gated)) {
        return;
    }
    if (message[0] == GATED_HELLO && draw_chance(draw, 50)) {
        forge_answer_to_hello(world, datagram, &gated);
        return;
    }
    if (gated.size > HELLO_ID_OFFSET && draw_chance(draw, 20)) {
        memset(message + GATED_HEAD, 0, NOISE_KEY_SIZE); /* an ephemeral key of low order */
    } else {
        size_t offset = draw_below(draw, (uint32_t)gated.size);
        message[offset] ^= (unsigned char)bit(draw_below(draw, 8));
    }
    send_gated(world, datagram, false, message, gated.size, "a changed handshake");
}

void outsider_overhear(struct world *world, const struct datagram *datagram) {
    struct outsider *outsider = &world->outsider;
    bool is_in_session = secrecy_is_in_session(datagram->bytes);
    if (world->now_us >= outsider->until_us || datagram->sender->trust.has_key || datagram->sender->node == NULL ||
        !draw_chance(&outsider->draw, is_in_session ? 10 : 60)) {
        return;
    }
    uint32_t percentile = draw_below(&outsider->draw, outsider->has_gate_key ? 100 : 60);
    if (percentile < 40) {
        replay(world, datagram);
    } else if (percentile < 50) {
        damage(world, datagram);
    } else if (percentile < 60) {
        replay_old_handshake(world, datagram);
    } else {
        (is_in_session ? forge_reset : forge_handshake)(world, datagram);
    }
}
