/* A cluster under long attacks on its handshakes, and over long times. */
#include "pairs.h"

#include "node/core/codec.h"

enum { YEAR_S = 365 * 24 * 3600 };

static uint32_t draw(uint32_t count) {
    static uint32_t state = 1;
    state = state * 1664525 + 1013904223;
    return (state >> 16) % count;
}

static void forge_reset(const struct datagram *datagram) {
    unsigned char reset[GATED_RESET_SIZE] = {GATED_RESET};
    memcpy(reset + 1, datagram->bytes + 1, GATED_PAIR_SIZE - 1);
    selkie_put_u64(&(struct selkie_writer){reset + GATED_PAIR_SIZE, 8, false},
                   codec_hash(0, &datagram->to, SELKIE_INET_ADDR_SIZE));
    forge(&datagram->to, member_number(&datagram->from), reset, sizeof reset);
}

static void attack_hello(const struct datagram *datagram, const struct seen *hello) {
    const unsigned sender = member_number(&datagram->from), receiver = member_number(&datagram->to);
    struct seen changed = *hello;
    changed.message[GATED_HEAD + draw(NOISE_FIRST_OVERHEAD)] ^= 1;
    forge(&datagram->from, receiver, changed.message, changed.size);
    inject(&datagram->from, A + B + C - sender - receiver, datagram->bytes, datagram->size);
    forge_pair(&datagram->to, sender, GATED_RETRY, hello_id(sender), draw(1000));
}

/* The attacker sees each datagram, and its own are often faster. */
static bool attack(struct network *where, struct datagram *datagram) {
    static struct datagram recorded[64];
    if (is_forging) {
        return true;
    }
    const struct seen *hello = &seen[member_number(&datagram->from)][GATED_HELLO];
    const unsigned hellos = hello->count;
    (void)observe(where, datagram);
    if (hello->count > hellos) {
        attack_hello(datagram, hello);
    } else if (datagram->bytes[0] == SEALED_PAIRWISE && draw(16) == 0) {
        forge_reset(datagram);
    }
    struct datagram *slot = &recorded[draw(64)];
    if (slot->size > 0 && draw(8) == 0) {
        replay(slot);
    }
    *slot = *datagram;
    return true;
}

static void run_attack(unsigned loss_percent) {
    join_all();
    network.on_datagram = attack;
    network.loss_percent = loss_percent;
    network_run(&network, SELKIE_S(2 * 3600));
    for (unsigned member = 0; member < MEMBERS; member++) {
        assert_true(seen[member][GATED_HELLO].count > 500);
        assert_int_equal(network.members[member].changes[SELKIE_NODE_FAILED], 0);
        assert_true(loss_percent > 0 || network.members[member].changes[SELKIE_NODE_SUSPECTED] == 0);
    }
}

WITH_MEMBERS(two_hours_of_forged_handshakes_make_nobody_suspect) {
    run_attack(0);
}

WITH_MEMBERS(two_hours_of_forged_handshakes_and_loss_fail_nobody) {
    run_attack(10);
}

WITH_MEMBERS(a_member_rejoins_after_ten_years) {
    join_all();
    for (unsigned member = 0; member < MEMBERS; member++) {
        network_crash(&network, member);
    }
    network_run(&network, 10 * SELKIE_S(YEAR_S));
    for (unsigned member = 0; member < MEMBERS; member++) {
        if (member != C) { /* whose clock has stood still */
            network_date(&network, member);
        }
        network_start(&network, member, "");
    }
    assert_true(network_until_agreed(&network, SELKIE_S(10)) <= SELKIE_S(10));
}
