/* Stand-ins for libsodium's X25519 and Ed25519, which would take half of the time of a run. They have the algebra that
 * the protocol relies on, and no security: the intruders attack the protocol, not the primitives. */
#include <string.h>

#include "node_swarm/basics.h"
#include "node_swarm/wrap.h"

enum { KEY_SIZE = 32, SIGNATURE_SIZE = 64 };

static void expand(uint64_t hash, unsigned char *bytes, size_t size) {
    fill_random(&(struct draw){hash}, bytes, size);
}

WRAP(int, crypto_scalarmult_base, unsigned char *key, const unsigned char *secret) {
    expand(hash_bytes(1, secret, KEY_SIZE), key, KEY_SIZE);
    return 0;
}

/* Zero stands for the keys of low order. */
WRAP(int, crypto_scalarmult, unsigned char *shared, const unsigned char *secret, const unsigned char *other_key) {
    static const unsigned char zeros[KEY_SIZE];
    unsigned char own_key[KEY_SIZE];
    (void)__wrap_crypto_scalarmult_base(own_key, secret);
    expand(hash_bytes(1, own_key, KEY_SIZE) + hash_bytes(1, other_key, KEY_SIZE), shared, KEY_SIZE);
    return memcmp(other_key, zeros, KEY_SIZE) == 0 ? -1 : 0;
}

/* The second half of a secret is its public key. */
WRAP(int, crypto_sign_detached, unsigned char *signature, unsigned long long *signature_size,
     const unsigned char *message, unsigned long long size, const unsigned char *secret) {
    expand(hash_bytes(hash_bytes(size, secret + KEY_SIZE, KEY_SIZE), message, size), signature, SIGNATURE_SIZE);
    if (signature_size != NULL) {
        *signature_size = SIGNATURE_SIZE;
    }
    return 0;
}

WRAP(int, crypto_sign_verify_detached, const unsigned char *signature, const unsigned char *message,
     unsigned long long size, const unsigned char *key) {
    unsigned char expected[SIGNATURE_SIZE];
    expand(hash_bytes(hash_bytes(size, key, KEY_SIZE), message, size), expected, SIGNATURE_SIZE);
    return memcmp(signature, expected, SIGNATURE_SIZE) == 0 ? 0 : -1;
}
