/* Noise_IX_25519_ChaChaPoly_SHA256, as in revision 34 of the Noise Protocol Framework:
 *
 *     -> e, s
 *     <- e, ee, se, s, es
 *
 * The caller supplies all keys, so nothing here is random. */
#ifndef SELKIE_NODE_TRANSPORT_PAIRWISE_NOISE_H
#define SELKIE_NODE_TRANSPORT_PAIRWISE_NOISE_H

#include <stdbool.h>
#include <stddef.h>

enum {
    NOISE_KEY_SIZE = 32,
    NOISE_TAG_SIZE = 16,
    NOISE_FIRST_OVERHEAD = 2 * NOISE_KEY_SIZE,
    NOISE_SECOND_OVERHEAD = 2 * NOISE_KEY_SIZE + 2 * NOISE_TAG_SIZE
};

struct noise_bytes {
    const unsigned char *bytes;
    size_t size;
};

/* One side of a handshake. */
struct noise_party {
    struct noise_bytes prologue[2]; /* they are concatenated */
    const unsigned char *static_secret, *static_key, *ephemeral_secret;
};

/* The result of Split. */
struct noise_keys {
    unsigned char send[NOISE_KEY_SIZE], receive[NOISE_KEY_SIZE];
};

/* The initiator writes NOISE_FIRST_OVERHEAD + payload.size bytes. They are plaintext: e, s and the payload. */
void noise_write_first(const struct noise_party *initiator, struct noise_bytes payload, unsigned char *first);

/* The responder reads the first message, which has at least its overhead, and writes NOISE_SECOND_OVERHEAD +
 * payload.size bytes. Returns false if a key of the initiator has a low order. */
bool noise_write_second(const struct noise_party *responder, struct noise_bytes first, struct noise_bytes payload,
                        unsigned char *second, struct noise_keys *keys);

/* The initiator reads the second message. It writes second.size - NOISE_SECOND_OVERHEAD bytes to `payload`. Returns
 * false if the message is not authentic; it may then try another. */
bool noise_read_second(const struct noise_party *initiator, struct noise_bytes first, struct noise_bytes second,
                       unsigned char remote_static[NOISE_KEY_SIZE], unsigned char *payload, struct noise_keys *keys);

#endif
