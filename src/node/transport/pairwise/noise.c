#include "node/transport/pairwise/noise.h"

#include <sodium.h>
#include <string.h>

/* The name is exactly as long as a hash, so it is the initial hash. */
static const char protocol_name[NOISE_KEY_SIZE + 1] = "Noise_IX_25519_ChaChaPoly_SHA256";

/* In IX, each key encrypts once, so the nonce is always 0. */
static const unsigned char zero_nonce[crypto_aead_chacha20poly1305_ietf_NPUBBYTES];

enum { STATIC_AT = NOISE_KEY_SIZE, SECOND_PAYLOAD_AT = STATIC_AT + NOISE_KEY_SIZE + NOISE_TAG_SIZE };

/* ---- The SymmetricState of section 5.2 ---- */

struct symmetric_state {
    unsigned char chaining_key[NOISE_KEY_SIZE], hash[NOISE_KEY_SIZE], key[NOISE_KEY_SIZE];
};

static void mix_hash_of_parts(struct symmetric_state *state, const struct noise_bytes *parts, size_t count) {
    crypto_hash_sha256_state hashing;
    crypto_hash_sha256_init(&hashing);
    crypto_hash_sha256_update(&hashing, state->hash, sizeof state->hash);
    for (size_t i = 0; i < count; i++) {
        crypto_hash_sha256_update(&hashing, parts[i].bytes, parts[i].size);
    }
    crypto_hash_sha256_final(&hashing, state->hash);
}

static void mix_hash(struct symmetric_state *state, const unsigned char *bytes, size_t size) {
    mix_hash_of_parts(state, &(struct noise_bytes){bytes, size}, 1);
}

/* HKDF of section 4.3 of the Noise specification, with two outputs: first = HMAC(key, 0x01) and second = HMAC(key,
 * first, 0x02), where key = HMAC(chaining_key, input). `first` may point to the chaining key. */
static void hkdf(const unsigned char *chaining_key, const unsigned char *input, size_t size, unsigned char *first,
                 unsigned char *second) {
    unsigned char temporary_key[NOISE_KEY_SIZE], block[NOISE_KEY_SIZE + 1] = {1};
    crypto_auth_hmacsha256(temporary_key, input, size, chaining_key);
    crypto_auth_hmacsha256(first, block, 1, temporary_key);
    memcpy(block, first, NOISE_KEY_SIZE);
    block[NOISE_KEY_SIZE] = 2;
    crypto_auth_hmacsha256(second, block, sizeof block, temporary_key);
    sodium_memzero(temporary_key, sizeof temporary_key);
    sodium_memzero(block, sizeof block);
}

/* MixKey(DH(secret, key)). Returns false for a key of low order, whose result would be known to everybody. */
static bool mix_dh(struct symmetric_state *state, const unsigned char *secret, const unsigned char *key) {
    unsigned char shared[NOISE_KEY_SIZE];
    const bool is_valid = crypto_scalarmult(shared, secret, key) == 0;
    if (is_valid) {
        hkdf(state->chaining_key, shared, sizeof shared, state->chaining_key, state->key);
    }
    sodium_memzero(shared, sizeof shared);
    return is_valid;
}

static void encrypt_and_hash(struct symmetric_state *state, unsigned char *ciphertext, const unsigned char *plaintext,
                             size_t size) {
    crypto_aead_chacha20poly1305_ietf_encrypt(ciphertext, NULL, plaintext, size, state->hash, sizeof state->hash, NULL,
                                              zero_nonce, state->key);
    mix_hash(state, ciphertext, size + NOISE_TAG_SIZE);
}

static bool decrypt_and_hash(struct symmetric_state *state, unsigned char *plaintext, const unsigned char *ciphertext,
                             size_t size) {
    const int error = crypto_aead_chacha20poly1305_ietf_decrypt(plaintext, NULL, NULL, ciphertext, size, state->hash,
                                                                sizeof state->hash, zero_nonce, state->key);
    mix_hash(state, ciphertext, size);
    return error == 0;
}

static void split(const struct symmetric_state *state, unsigned char *of_initiator, unsigned char *of_responder) {
    hkdf(state->chaining_key, zero_nonce, 0, of_initiator, of_responder);
}

/* ---- The two messages ---- */

/* The state after the first message. That has no key yet, so both sides only hash it. */
static struct symmetric_state state_after_first(const struct noise_party *party, struct noise_bytes first) {
    struct symmetric_state state = {0};
    memcpy(state.hash, protocol_name, NOISE_KEY_SIZE);
    memcpy(state.chaining_key, protocol_name, NOISE_KEY_SIZE);
    mix_hash_of_parts(&state, party->prologue, 2);
    mix_hash(&state, first.bytes, NOISE_KEY_SIZE);
    mix_hash(&state, first.bytes + STATIC_AT, NOISE_KEY_SIZE);
    mix_hash(&state, first.bytes + NOISE_FIRST_OVERHEAD, first.size - NOISE_FIRST_OVERHEAD);
    return state;
}

void noise_write_first(const struct noise_party *initiator, struct noise_bytes payload, unsigned char *first) {
    crypto_scalarmult_base(first, initiator->ephemeral_secret);
    memcpy(first + STATIC_AT, initiator->static_key, NOISE_KEY_SIZE);
    memcpy(first + NOISE_FIRST_OVERHEAD, payload.bytes, payload.size);
}

/* Writes the responder's message, token by token: e, ee, se, s, es, and then the payload. `first` is the initiator's
 * message. Returns false if one of the initiator's keys has a low order. */
static bool write_second(struct symmetric_state *state, const struct noise_party *responder, const unsigned char *first,
                         struct noise_bytes payload, unsigned char *second) {
    const unsigned char *remote_ephemeral = first, *remote_static = first + STATIC_AT;
    crypto_scalarmult_base(second, responder->ephemeral_secret);
    mix_hash(state, second, NOISE_KEY_SIZE);                             /* e */
    if (!mix_dh(state, responder->ephemeral_secret, remote_ephemeral) || /* ee */
        !mix_dh(state, responder->ephemeral_secret, remote_static)) {    /* se */
        return false;
    }
    encrypt_and_hash(state, second + STATIC_AT, responder->static_key, NOISE_KEY_SIZE); /* s */
    if (!mix_dh(state, responder->static_secret, remote_ephemeral)) {                   /* es */
        return false;
    }
    encrypt_and_hash(state, second + SECOND_PAYLOAD_AT, payload.bytes, payload.size);
    return true;
}

bool noise_write_second(const struct noise_party *responder, struct noise_bytes first, struct noise_bytes payload,
                        unsigned char *second, struct noise_keys *keys) {
    struct symmetric_state state = state_after_first(responder, first);
    const bool is_valid = write_second(&state, responder, first.bytes, payload, second);
    if (is_valid) {
        split(&state, keys->receive, keys->send);
    }
    sodium_memzero(&state, sizeof state);
    return is_valid;
}

static bool read_second(struct symmetric_state *state, const struct noise_party *initiator, struct noise_bytes second,
                        unsigned char *remote_static, unsigned char *payload) {
    const unsigned char *remote_ephemeral = second.bytes;
    mix_hash(state, remote_ephemeral, NOISE_KEY_SIZE);                                                        /* e */
    return mix_dh(state, initiator->ephemeral_secret, remote_ephemeral) &&                                    /* ee */
           mix_dh(state, initiator->static_secret, remote_ephemeral) &&                                       /* se */
           decrypt_and_hash(state, remote_static, second.bytes + STATIC_AT, SECOND_PAYLOAD_AT - STATIC_AT) && /* s */
           mix_dh(state, initiator->ephemeral_secret, remote_static) &&                                       /* es */
           decrypt_and_hash(state, payload, second.bytes + SECOND_PAYLOAD_AT, second.size - SECOND_PAYLOAD_AT);
}

/* Keeps no state between the messages, so it first recomputes the state from our own first message. Derives the two
 * keys of the session only if the second message is authentic. */
bool noise_read_second(const struct noise_party *initiator, struct noise_bytes first, struct noise_bytes second,
                       unsigned char remote_static[NOISE_KEY_SIZE], unsigned char *payload, struct noise_keys *keys) {
    if (second.size < NOISE_SECOND_OVERHEAD) {
        return false;
    }
    struct symmetric_state state = state_after_first(initiator, first);
    const bool is_valid = read_second(&state, initiator, second, remote_static, payload);
    if (is_valid) {
        split(&state, keys->send, keys->receive);
    }
    sodium_memzero(&state, sizeof state);
    return is_valid;
}
