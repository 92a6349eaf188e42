/* Revocations in a large cluster, and a full set of them. */
#include "node/signers.h"

#include "node/core/state.h"

#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/test.h"

/* All simulated members verify the same signatures, so this process verifies each once. */
int __real_crypto_sign_verify_detached(const unsigned char *, const unsigned char *, unsigned long long, // NOLINT
                                       const unsigned char *);
int __wrap_crypto_sign_verify_detached(const unsigned char *, const unsigned char *, unsigned long long, // NOLINT
                                       const unsigned char *);
int __wrap_crypto_sign_verify_detached(const unsigned char *signature, const unsigned char *message, // NOLINT
                                       unsigned long long size, const unsigned char *signer) {
    static unsigned char verified[1 << 16][crypto_sign_BYTES];
    unsigned char *slot = verified[signature[0] << 8 | signature[1]];
    if (memcmp(slot, signature, crypto_sign_BYTES) != 0) {
        assert_int_equal(__real_crypto_sign_verify_detached(signature, message, size, signer), 0);
        memcpy(slot, signature, crypto_sign_BYTES);
    }
    return 0;
}

/* Handshakes would take minutes of CPU time. Their cost in simulated time is the same with this insecure substitute
 * for X25519, in which the public key is the secret key. */
int __wrap_crypto_scalarmult_base(unsigned char *, const unsigned char *);                   // NOLINT
int __wrap_crypto_scalarmult(unsigned char *, const unsigned char *, const unsigned char *); // NOLINT
int __wrap_crypto_scalarmult_base(unsigned char *public_key, const unsigned char *secret) {  // NOLINT
    memcpy(public_key, secret, crypto_scalarmult_BYTES);
    return 0;
}
int __wrap_crypto_scalarmult(unsigned char *shared, const unsigned char *secret, const unsigned char *other) { // NOLINT
    for (unsigned i = 0; i < crypto_scalarmult_BYTES; i++) {
        shared[i] = secret[i] ^ other[i];
    }
    return 0;
}

static uint32_t held_by(unsigned member) {
    return node_of(member)->trust->authorities[0].revocations.count;
}

static bool all_hold(unsigned members, uint32_t count) {
    unsigned informed = 0;
    while (informed < members && held_by(informed) == count) {
        informed++;
    }
    return informed == members;
}

static unsigned member_count = 200; /* --members */

NETWORK_TEST(a_revocation_reaches_all_members_within_three_seconds) {
    signers_init(member_count, 1, false);
    signers_start();
    for (unsigned round = 1; round <= 2; round++, network.loss_percent = 10) {
        const uint64_t started_at = network.now;
        signers_revoke(7, member_count - round);
        RUN_UNTIL(all_hold(member_count - round, round), SELKIE_S(3));
        print_message("%u %% loss: %u ms\n", network.loss_percent, (unsigned)((network.now - started_at) / 1000));
    }
}

/* Rules: P42.3 */
NETWORK_TEST(a_full_set_reaches_a_newcomer_in_limited_steps) {
    char name[16];
    signers_init(2, 1, false);
    signers_start();
    network.partition = 1;
    for (unsigned i = 0; i <= REVOCATIONS_MAX; i++) {
        snprintf(name, sizeof name, "old-%u", i);
        assert_int_equal(selkie_node_revoke(node_of(0), authority_revocation(0, name, 5)),
                         i < REVOCATIONS_MAX ? 0 : SELKIE_NODE_E_TOO_MANY);
    }
    network.partition = 0;
    const uint64_t started_at = network.now;
    for (uint64_t sent = network.members[0].sent; held_by(1) < REVOCATIONS_MAX; sent = network.members[0].sent) {
        network_run(&network, SELKIE_MS(100));
        assert_true(network.members[0].sent - sent < 80 && network.now - started_at < SELKIE_S(90));
    }
    print_message("%u s\n", (unsigned)((network.now - started_at) / SELKIE_S(1)));
    assert_int_equal(selkie_node_revoke(node_of(0), authority_revocation(0, "old-7", 6)), 0);
    RUN_UNTIL(revocation_set_find(&node_of(1)->trust->authorities[0].revocations, "old-7")->revocation.before == 6,
              SELKIE_S(1));
}

int main(int argc, char **argv) {
    if (argc == 3 && strcmp(argv[1], "--members") == 0) {
        member_count = (unsigned)strtoul(argv[2], NULL, 10);
        return tests_run_case("a_revocation_reaches_all_members_within_three_seconds", NULL, NULL);
    }
    return tests_run(NULL, NULL);
}
