/* Messages outside a session. They are encrypted under an authority's gate key, which all its members have, and revoked
 * members keep. So they prove nothing: the gate only hides them from outsiders, and keeps the packets of outsiders cheap.
 *
 *     Hello      1, cookie 8, first Noise message, six more cookies, padding
 *     Reply      2, the Hello's ID 8, second Noise message
 *     Retry      3, the ID of the Hello or the Discover 8, cookie 8
 *     Reset      4, ID 8, counter 8, hash of the sender's advertised address 8
 *     Revoked    5, revocation
 *     Discover   6, ID 8, flags 1, padding
 *
 * The payload of both Noise messages is an introduction: ID 8, identity, certificate.
 *
 * A *gated* message is one of these after decryption. Hello and Reply are the handshake. Retry supplies a cookie, Reset
 * says that its sender does not have a session, Revoked tells a member of its own revocation, and Discover looks for
 * members on the LAN. */
#ifndef SELKIE_NODE_TRANSPORT_PAIRWISE_GATE_H
#define SELKIE_NODE_TRANSPORT_PAIRWISE_GATE_H

#include "node/credentials/trust.h"
#include "node/keys/keys.h"
#include "node/transport/pairwise/noise.h"

enum gated_kind { GATED_HELLO = 1, GATED_REPLY, GATED_RETRY, GATED_RESET, GATED_REVOKED, GATED_DISCOVER };

enum {
    GATED_MAX = CREDENTIALS_DATAGRAM_MIN - SEALED_OVERHEAD, /* of all kinds but Discover */
    GATED_HEAD = 1 + 8,                                     /* the kind, and a cookie or an ID */
    GATED_PAIR_SIZE = GATED_HEAD + 8,                       /* of Retry */
    GATED_RESET_SIZE = GATED_PAIR_SIZE + 8,
    HELLO_COOKIES = 7,
    COOKIE_SIZE = 8,
    INTRODUCTION_MAX = 8 + 25 + CERTIFICATE_MAX
};

#define HANDSHAKE_TIMEOUT SELKIE_S(5)

/* A message that has passed the gate. */
struct gated {
    const unsigned char *bytes; /* from its kind on */
    size_t size;                /* at least GATED_HEAD */
    struct selkie_inet from;
    uint64_t authority; /* whose gate key decrypted it */
};

/* Writes a datagram of size + SEALED_OVERHEAD bytes. The authority is trusted. */
void gate_seal(selkie_node *node, uint64_t authority, unsigned char *datagram, const void *message, size_t size);

/* These send nothing if the authority is no longer trusted. */
void gate_send(selkie_node *node, uint64_t authority, const struct selkie_inet *to, const void *message, size_t size);
void gate_send_retry(selkie_node *node, uint64_t authority, const struct selkie_inet *to, uint64_t id, uint64_t cookie);
void gate_send_reset(selkie_node *node, uint64_t authority, const struct selkie_inet *to, uint64_t id,
                     uint64_t counter);

/* Returns true if this Reset is from the member that advertises this address. */
bool gate_is_reset_from(const struct gated *reset, const struct selkie_inet *address);

/* Returns where one of the cookies is in a Hello whose Noise message has this size. */
static inline size_t hello_cookie_offset(size_t noise_size, size_t index) {
    return index == 0 ? 1 : GATED_HEAD + noise_size + (index - 1) * COOKIE_SIZE;
}

/* Decrypts a datagram into `buffer`, which holds size - SEALED_OVERHEAD bytes, and sets all but gated->from. */
bool gate_open(selkie_node *node, const unsigned char *datagram, size_t size, unsigned char *buffer,
               struct gated *gated);

/* Returns the number at this offset, which the caller has checked. */
uint64_t gated_read_u64(const struct gated *gated, size_t offset);

/* ---- IDs of sessions ---- */

/* Returns a random session ID whose upper half is a hash of the lower half, keyed with the gate key. So even after a
 * restart we can recognise an ID that we may have chosen, and answer it with a Reset. */
uint64_t gate_draw_id(selkie_node *node, uint64_t authority);

/* Returns the authority whose gate key gives this ID, or NULL. */
const struct authority *gate_authority_of_id(const selkie_node *node, uint64_t id);

/* ---- Introductions ---- */

struct introduction {
    uint64_t id; /* under which its sender receives */
    struct certified_peer peer;
};

/* Writes our introduction, and returns its size. */
size_t introduction_write(const selkie_node *node, uint64_t id, unsigned char bytes[INTRODUCTION_MAX]);

bool introduction_read(struct selkie_reader *reader, struct introduction *introduction);

/* Returns true if the certificate has this static key, a trusted signature, and no revocation. Otherwise it logs why,
 * and tells a revoked sender of its revocation. */
bool introduction_verify(selkie_node *node, struct introduction *introduction, const unsigned char *static_key,
                         const struct gated *message);

/* Our side of a Noise handshake. */
struct noise_party introduction_party(const selkie_node *node, const unsigned char *ephemeral_secret);

#endif
