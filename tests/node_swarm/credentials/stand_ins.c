/* Stand-ins for libsodium's primitives, which would take most of the time of a run. They have the algebra that the
 * protocol relies on, and no security: the intruders attack the protocol, not the primitives. */
#include "stand_ins.h"

#include <string.h>

#include "node_swarm/basics.h"
#include "node_swarm/wrap.h"

enum { KEY_SIZE = 32, SIGNATURE_SIZE = 64, NONCE_SIZE = 24, TAG_SIZE = 16 };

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

WRAP(int, crypto_auth_hmacsha256, unsigned char *code, const unsigned char *message, unsigned long long size,
     const unsigned char *key) {
    expand(hash_bytes(hash_bytes(size, key, KEY_SIZE), message, size), code, KEY_SIZE);
    return 0;
}

/* The second half of a secret is its public key. */
WRAP(int, crypto_sign_seed_keypair, unsigned char *key, unsigned char *secret, const unsigned char *seed) {
    memmove(secret, seed, KEY_SIZE);
    expand(hash_bytes(2, secret, KEY_SIZE), secret + KEY_SIZE, KEY_SIZE);
    memcpy(key, secret + KEY_SIZE, KEY_SIZE);
    return 0;
}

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

/* ---- XChaCha20-Poly1305 ---- */

static uint64_t stream_of(const unsigned char *key, const unsigned char *nonce) {
    return hash_bytes(hash_bytes(1, key, KEY_SIZE), nonce, NONCE_SIZE);
}

static void apply_stream(uint64_t stream, unsigned char *to, const unsigned char *from, size_t size) {
    size_t i = 0;
    for (uint64_t word; i + sizeof word <= size; i += sizeof word) {
        memcpy(&word, from + i, sizeof word);
        word ^= hash_number(stream, i);
        memcpy(to + i, &word, sizeof word);
    }
    for (; i < size; i++) {
        to[i] = from[i] ^ (unsigned char)hash_number(stream, i);
    }
}

static void write_tag(unsigned char tag[TAG_SIZE], uint64_t stream, const unsigned char *ciphertext, size_t size,
                      const unsigned char *associated, size_t associated_size) {
    const uint64_t hash = hash_bytes(hash_number(stream, associated_size), associated, associated_size);
    const uint64_t words[] = {hash, hash_bytes(hash_number(hash, size), ciphertext, size)};
    memcpy(tag, words, TAG_SIZE);
}

void stand_in_encrypt(unsigned char *ciphertext, const unsigned char *text, size_t size,
                      const unsigned char *associated, size_t associated_size, const unsigned char *nonce,
                      const unsigned char *key) {
    const uint64_t stream = stream_of(key, nonce);
    apply_stream(stream, ciphertext, text, size);
    write_tag(ciphertext + size, stream, ciphertext, size, associated, associated_size);
}

WRAP(int, crypto_aead_xchacha20poly1305_ietf_decrypt, unsigned char *text, unsigned long long *text_size,
     unsigned char *unused, const unsigned char *ciphertext, unsigned long long size, const unsigned char *associated,
     unsigned long long associated_size, const unsigned char *nonce, const unsigned char *key) {
    const uint64_t stream = stream_of(key, nonce);
    unsigned char tag[TAG_SIZE];
    (void)text_size, (void)unused; /* the node passes NULL */
    if (size < TAG_SIZE) {
        return -1;
    }
    size -= TAG_SIZE;
    write_tag(tag, stream, ciphertext, size, associated, associated_size);
    if (memcmp(tag, ciphertext + size, TAG_SIZE) != 0) {
        memset(text, 0, size); /* as libsodium does */
        return -1;
    }
    apply_stream(stream, text, ciphertext, size);
    return 0;
}
