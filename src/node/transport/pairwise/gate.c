#include "node/transport/pairwise/gate.h"

#include <sodium.h>
#include <stdio.h>
#include <string.h>

#include "node/core/codec.h"
#include "node/core/state.h"
#include "node/transport/output.h"

#define PROLOGUE "selkie pair 1"
#define ID_PURPOSE "selkie session id 1"

_Static_assert(GATED_HEAD + NOISE_SECOND_OVERHEAD + INTRODUCTION_MAX <= GATED_MAX, "the largest Reply fits");
_Static_assert(1 + HELLO_COOKIES * COOKIE_SIZE + NOISE_FIRST_OVERHEAD + INTRODUCTION_MAX <= GATED_MAX, "and Hello");
_Static_assert(1 + REVOCATION_MAX <= GATED_HEAD + NOISE_FIRST_OVERHEAD + 2 * PUBLIC_KEY_SIZE + SIGNATURE_SIZE,
               "Revoked is smaller than the Hello or Reply that draws it");

/* ---- The envelope (P40.3) ---- */

static unsigned char hint_of_authority(const struct authority *authority) {
    return (unsigned char)authority->id;
}

void gate_seal(selkie_node *node, uint64_t authority_id, unsigned char *datagram, const void *message, size_t size) {
    const struct authority *authority = trust_find_authority(node, authority_id);
    datagram[0] = SEALED_GATED;
    datagram[1] = hint_of_authority(authority);
    node_random(node, datagram + 2, SEALED_HEAD - 2);
    keys_encrypt(&node->keys, authority->keys->gate_key, datagram, NULL, message, size);
}

void gate_send(selkie_node *node, uint64_t authority, const struct selkie_inet *to, const void *message, size_t size) {
    unsigned char datagram[GATED_MAX + SEALED_OVERHEAD];
    SELKIE_ASSERT(size <= GATED_MAX);
    if (trust_find_authority(node, authority) != NULL) {
        gate_seal(node, authority, datagram, message, size);
        node->stats.greetings_sent++;
        output_send(node, to, datagram, size + SEALED_OVERHEAD);
    }
}

void gate_send_retry(selkie_node *node, uint64_t authority, const struct selkie_inet *to, uint64_t id,
                     uint64_t cookie) {
    unsigned char message[GATED_PAIR_SIZE];
    struct selkie_writer writer = {message, sizeof message, false};
    selkie_put_u8(&writer, GATED_RETRY);
    selkie_put_u64(&writer, id);
    selkie_put_u64(&writer, cookie);
    gate_send(node, authority, to, message, sizeof message);
}

void gate_send_reset(selkie_node *node, uint64_t authority, const struct selkie_inet *to, uint64_t id,
                     uint64_t counter) {
    unsigned char message[GATED_RESET_SIZE];
    struct selkie_writer writer = {message, sizeof message, false};
    selkie_put_u8(&writer, GATED_RESET);
    selkie_put_u64(&writer, id);
    selkie_put_u64(&writer, counter);
    selkie_put_u64(&writer, codec_hash(0, node_self(node), SELKIE_INET_ADDR_SIZE));
    gate_send(node, authority, to, message, sizeof message);
}

bool gate_is_reset_from(const struct gated *reset, const struct selkie_inet *address) {
    return reset->size >= GATED_RESET_SIZE &&
           gated_read_u64(reset, GATED_PAIR_SIZE) == codec_hash(0, address, SELKIE_INET_ADDR_SIZE);
}

/* Tries the gate key of each trusted authority. The second byte of the datagram is a hint, one byte of the authority's
 * ID, which saves trying most of the wrong keys. */
bool gate_open(selkie_node *node, const unsigned char *datagram, size_t size, unsigned char *buffer,
               struct gated *gated) {
    for (uint32_t i = 0; size >= SEALED_OVERHEAD + GATED_HEAD && i < node->trust->authority_count; i++) {
        const struct authority *authority = &node->trust->authorities[i];
        if (datagram[1] == hint_of_authority(authority) &&
            keys_decrypt(&node->keys, authority->keys->gate_key, datagram, size, NULL, buffer)) {
            gated->bytes = buffer;
            gated->size = size - SEALED_OVERHEAD;
            gated->authority = authority->id;
            return true;
        }
    }
    return false;
}

uint64_t gated_read_u64(const struct gated *gated, size_t offset) {
    uint64_t number;
    SELKIE_ASSERT(offset + sizeof number <= gated->size);
    selkie_get_u64(&(struct selkie_reader){gated->bytes + offset, sizeof number, false}, &number);
    return number;
}

/* ---- IDs of sessions (P40.12) ---- */

static uint64_t session_id_from_half(const struct authority *authority, uint32_t lower_half) {
    unsigned char input[sizeof ID_PURPOSE + 4] = ID_PURPOSE, hash[crypto_generichash_BYTES_MIN];
    uint32_t upper_half;
    selkie_put_u32(&(struct selkie_writer){input + sizeof ID_PURPOSE, 4, false}, lower_half);
    crypto_generichash(hash, sizeof hash, input, sizeof input, authority->keys->gate_key, GATE_KEY_SIZE);
    selkie_get_u32(&(struct selkie_reader){hash, sizeof hash, false}, &upper_half);
    return (uint64_t)upper_half << 32 | lower_half;
}

uint64_t gate_draw_id(selkie_node *node, uint64_t authority) {
    uint32_t random;
    node_random(node, &random, sizeof random);
    return session_id_from_half(trust_find_authority(node, authority), random);
}

const struct authority *gate_authority_of_id(const selkie_node *node, uint64_t id) {
    for (uint32_t i = 0; i < node->trust->authority_count; i++) {
        if (session_id_from_half(&node->trust->authorities[i], (uint32_t)id) == id) {
            return &node->trust->authorities[i];
        }
    }
    return NULL;
}

/* ---- Introductions (P40.2) ---- */

size_t introduction_write(const selkie_node *node, uint64_t id, unsigned char bytes[INTRODUCTION_MAX]) {
    struct selkie_writer writer = {bytes, INTRODUCTION_MAX, false};
    selkie_put_u64(&writer, id);
    codec_put_marked_identity(&writer, node_self(node));
    selkie_put(&writer, trust_own(node)->bytes, trust_own(node)->size);
    SELKIE_ASSERT(!writer.failed);
    return INTRODUCTION_MAX - writer.left;
}

bool introduction_read(struct selkie_reader *reader, struct introduction *introduction) {
    *introduction = (struct introduction){0};
    return selkie_get_u64(reader, &introduction->id) &&
           codec_get_marked_identity(reader, &introduction->peer.address) &&
           certificate_read(reader, &introduction->peer.certificate);
}

static void send_revocation(selkie_node *node, const struct certificate *certificate, const struct selkie_inet *to) {
    const struct authority *authority = trust_find_authority(node, certificate->authority);
    const struct revocation *revocation = &revocation_set_find(&authority->revocations, certificate->name)->revocation;
    unsigned char message[1 + REVOCATION_MAX] = {GATED_REVOKED};
    memcpy(message + 1, revocation->bytes, revocation->size);
    gate_send(node, authority->id, to, message, 1 + revocation->size);
}

/* P40.4: `static_key` is the key that the sender uses in the Noise handshake. The certificate must contain that key, or
 * anybody could present a copy of another member's certificate. */
bool introduction_verify(selkie_node *node, struct introduction *introduction, const unsigned char *static_key,
                         const struct gated *message) {
    struct certificate *certificate = &introduction->peer.certificate;
    char details[CERTIFIED_NAME_MAX + 80];
    const char *reason = "belongs to another key";
    if (memcmp(certificate->exchange_key, static_key, NOISE_KEY_SIZE) == 0) {
        const enum validity validity = trust_verify(node, certificate);
        if (validity == CERTIFICATE_VALID) {
            return true;
        }
        if (validity == CERTIFICATE_REVOKED) {
            send_revocation(node, certificate, &message->from);
        }
        reason = validity_text(validity);
    }
    snprintf(details, sizeof details, "the certificate of %s %s", certificate->name, reason);
    problem_report(node, PROBLEM_PEER, &message->from, details);
    return false;
}

struct noise_party introduction_party(const selkie_node *node, const unsigned char *ephemeral_secret) {
    const struct selkie_reader cluster = keys_cluster_name(&node->keys);
    return (struct noise_party){
        .prologue = {{(const unsigned char *)PROLOGUE, strlen(PROLOGUE)}, {cluster.next, cluster.left}},
        .static_secret = node->trust->credential->exchange_secret,
        .static_key = trust_own(node)->exchange_key,
        .ephemeral_secret = ephemeral_secret};
}
