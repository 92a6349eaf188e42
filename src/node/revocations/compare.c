/* Repair of revocations: two members whose digests differ exchange the buckets that differ.
 *
 * The revocations of each authority are hashed by name into *buckets*. Each bucket has the *sum* of its hashes, and the
 * *digest* is the sum of all. A *summary* is a payload with the digest, or with all sums; the latter is a request or a
 * reply. node->peer is the session's peer whose payload is being handled, or NULL under a shared key. */
#include "node/core/state.h"
#include "node/revocations/revocations.h"

#define COMPARE_INTERVAL SELKIE_MS(500) /* per peer */
#define ANSWER_INTERVAL SELKIE_MS(400)  /* shorter, so that jitter does not make us ignore the next comparison */
#define BULK_INTERVAL SELKIE_MS(100)
#define DIGEST_INTERVAL SELKIE_S(1)

enum summary_form { SUMMARY_DIGEST, SUMMARY_REQUEST, SUMMARY_REPLY };

enum {
    BULK_BUCKETS_UNTIL = 16, /* datagrams of a reply after which no further bucket begins */
    BULK_DATAGRAMS_MAX = 64  /* they fit into a socket's receive buffer, and hold a bucket of a full set */
};

/* Sends our digest of this authority's revocations or, in the other two forms, the sums of all buckets. */
static void send_summary(selkie_node *node, const struct selkie_inet *to, const struct authority *authority,
                         enum summary_form form) {
    unsigned char payload[1 + 1 + 8 + 4 * REVOCATION_BUCKETS];
    struct selkie_writer writer = {payload, sizeof payload, false};
    selkie_put_u8(&writer, PAYLOAD_REVOCATION_SUMS);
    selkie_put_u8(&writer, (uint8_t)form);
    selkie_put_u64(&writer, authority->id);
    if (form == SUMMARY_DIGEST) {
        selkie_put_u32(&writer, authority->revocations.digest);
    }
    for (unsigned i = 0; form != SUMMARY_DIGEST && i < REVOCATION_BUCKETS; i++) {
        selkie_put_u32(&writer, authority->revocations.sums[i]);
    }
    envelope_send(node, to, payload, (size_t)(writer.next - payload));
}

/* Returns false if it is still before *after. Otherwise sets *after to `interval_us` from now, and returns true. */
static bool pass_rate_limit(const selkie_node *node, uint64_t *after, uint64_t interval_us) {
    if (node->now < *after) {
        return false;
    }
    *after = node->now + interval_us;
    return true;
}

/* ---- Digests ---- */

/* P42.3: if the peer's digest differs from ours, sends it our sums. The rate is limited for each authority, and
 * normally for each peer. But a set that has reached REVOCATIONS_MAX takes no more names, and so may differ from every
 * peer's set forever. Then all peers share one limit, as senders without a session always do. */
static void compare_digest(selkie_node *node, const struct selkie_inet *from, const struct authority *authority,
                           uint32_t digest) {
    const bool has_own_limit = node->peer != NULL && authority->revocations.count < REVOCATIONS_MAX;
    uint64_t *after = has_own_limit ? node->peer->compare_after : node->revocations.compare_after;
    if (digest != authority->revocations.digest &&
        pass_rate_limit(node, &after[authority - node->trust->authorities], COMPARE_INTERVAL)) {
        send_summary(node, from, authority, SUMMARY_REQUEST);
    }
}

/* Sends the peer our digests of the authorities that issued neither its certificate nor ours, at a limited rate. P42.4:
 * the datagrams of a session carry only the digests of those two authorities. */
static void send_other_digests(selkie_node *node, const struct selkie_inet *to) {
    struct selkie_member member;
    if (node->trust->authority_count == 1 || !node_find_active(node, to, &member) ||
        !pass_rate_limit(node, &node->peer->digests_after, DIGEST_INTERVAL)) {
        return;
    }
    for (uint32_t i = 0; i < node->trust->authority_count; i++) {
        const struct authority *authority = &node->trust->authorities[i];
        if (authority->id != trust_own(node)->authority && authority->id != node->peer->certificate.authority) {
            send_summary(node, to, authority, SUMMARY_DIGEST);
        }
    }
}

void revocations_note_digest(selkie_node *node, uint32_t digest, uint8_t payload_kind) {
    const struct authority *authority = trust_find_authority(node, node->peer->certificate.authority);
    const struct selkie_inet from = node->peer->address;
    if (authority != NULL) {
        compare_digest(node, &from, authority, digest);
    }
    if (payload_kind != PAYLOAD_REVOCATION_SUMS) { /* or digests would answer each other on a slow link */
        send_other_digests(node, &from);
    }
}

/* Sends the digest of each authority to a random member, once per DIGEST_INTERVAL, and sets the deadline for the next
 * time. P42.4: this is needed only while we accept a shared key, because datagrams under that key carry no digest. */
void revocations_send_digests(selkie_node *node) {
    const bool is_due = pass_rate_limit(node, &node->revocations.digests_after, DIGEST_INTERVAL);
    struct selkie_inet to;
    for (uint32_t i = 0; i < node->trust->authority_count && trust_accepts_unsigned(node); i++) {
        const struct authority *authority = &node->trust->authorities[i];
        if (is_due && !node_is_leaving(node) && node_pick_active(node, &to)) {
            send_summary(node, &to, authority, SUMMARY_DIGEST);
        }
        node_lower_deadline(node, DEADLINE_REVOCATIONS, node->revocations.digests_after);
    }
}

/* ---- Buckets ---- */

struct reply {
    const struct selkie_inet *to;
    struct revocation_batch batch;
    unsigned datagrams, datagrams_max;
};

static void flush_reply(selkie_node *node, struct reply *reply) {
    if (reply->batch.size > 0 && reply->datagrams < reply->datagrams_max) {
        envelope_send(node, reply->to, reply->batch.payload, reply->batch.size);
        reply->datagrams++;
    }
    reply->batch.size = 0;
}

/* Adds the revocations of one bucket to the reply, and sends each datagram that is full, up to the reply's limit. The
 * search begins at the index `start`, and wraps around. */
static void add_bucket(selkie_node *node, struct reply *reply, const struct authority *authority, uint32_t bucket,
                       uint32_t start) {
    const struct revocation_set *set = &authority->revocations;
    for (uint32_t i = 0; i < set->count && reply->datagrams < reply->datagrams_max; i++) {
        const struct held_revocation *held = set->items[(start % set->count + i) % set->count];
        if (held->bucket == bucket && !revocation_batch_add(node, &reply->batch, authority, held)) {
            flush_reply(node, reply);
            (void)revocation_batch_add(node, &reply->batch, authority, held);
        }
    }
}

/* Sends our revocations in the buckets whose sums differ from the peer's. P42.3: a reply may be too small for all of
 * them. So it starts at a random bucket and a random revocation, and repeated replies eventually cover all.
 *
 * Only once per BULK_INTERVAL, for all peers together, may a reply have several datagrams. Other replies have one
 * datagram, so a peer makes progress even if hostile peers take all the large replies. */
static void send_differing_buckets(selkie_node *node, const struct selkie_inet *to, const struct authority *authority,
                                   const uint32_t sums[REVOCATION_BUCKETS]) {
    const uint32_t *own_sums = authority->revocations.sums;
    const bool may_send_bulk = node->now >= node->revocations.bulk_after;
    struct reply reply = {.to = to, .datagrams_max = may_send_bulk ? BULK_DATAGRAMS_MAX : 1};
    uint32_t random[2];
    node_random(node, random, sizeof random);
    for (uint32_t i = 0; i < REVOCATION_BUCKETS && reply.datagrams < BULK_BUCKETS_UNTIL; i++) {
        const uint32_t bucket = (random[0] + i) % REVOCATION_BUCKETS;
        if (own_sums[bucket] != sums[bucket]) {
            add_bucket(node, &reply, authority, bucket, random[1]);
        }
    }
    flush_reply(node, &reply);
    if (reply.datagrams > 1) {
        node->revocations.bulk_after = node->now + BULK_INTERVAL;
    }
}

/* Reads the peer's sums, and sends it the buckets that differ, at a limited rate for each peer and authority. A request
 * also gets our sums, so that the peer can send what we lack. */
static void compare_sums(selkie_node *node, const struct selkie_inet *from, const struct authority *authority,
                         enum summary_form form, struct selkie_reader *reader) {
    uint64_t *after = node->peer != NULL ? node->peer->answer_after : node->revocations.answer_after;
    uint32_t sums[REVOCATION_BUCKETS];
    for (unsigned i = 0; i < REVOCATION_BUCKETS; i++) {
        selkie_get_u32(reader, &sums[i]);
    }
    if (reader->failed || memcmp(sums, authority->revocations.sums, sizeof sums) == 0 ||
        !pass_rate_limit(node, &after[authority - node->trust->authorities], ANSWER_INTERVAL)) {
        return;
    }
    send_differing_buckets(node, from, authority, sums);
    if (form == SUMMARY_REQUEST) {
        send_summary(node, from, authority, SUMMARY_REPLY);
    }
}

/* Handles a summary. Our replies are larger than it, and outside a pairwise session its source address may be forged.
 * So we ignore it there unless that address is a member's. */
void revocations_receive_summary(selkie_node *node, const struct selkie_inet *from, const unsigned char *payload,
                                 size_t size) {
    struct selkie_reader reader = {payload + 1, size - 1, false};
    struct selkie_member member;
    uint8_t form = 0;
    uint64_t id = 0;
    uint32_t digest;
    selkie_get_u8(&reader, &form);
    const struct authority *authority = selkie_get_u64(&reader, &id) ? trust_find_authority(node, id) : NULL;
    if (authority == NULL || (node->peer == NULL && !selkie_find(node->engine, from, &member))) {
        return;
    }
    if (form == SUMMARY_DIGEST && selkie_get_u32(&reader, &digest)) {
        compare_digest(node, from, authority, digest);
    } else if (form == SUMMARY_REQUEST || form == SUMMARY_REPLY) {
        compare_sums(node, from, authority, form, &reader);
    }
}
