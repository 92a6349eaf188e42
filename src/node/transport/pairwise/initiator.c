#include "node/transport/pairwise/initiator.h"

#include <sodium.h>
#include <string.h>

#include "node/core/state.h"
#include "node/transport/pairwise/queue.h"
#include "node/transport/payloads.h"

#define REPEAT_AFTER SELKIE_MS(100)
#define PAYLOAD_TIMEOUT SELKIE_S(2)

/* For each handshake, and for all. A handshake loses its own oldest payloads, and always keeps its latest. */
enum { WAITING_MAX = 16, WAITING_BYTES_MAX = 1 << 20 };
enum { PADDING = 56 }; /* with its first cookie, a Hello has 64 bytes beyond its Noise message */

struct waiting_payload {
    struct list_link link;
    uint64_t queued_at;
    size_t size;
    unsigned char bytes[];
};

struct started_handshake {
    struct hash_link by_id, by_address;
    struct list_link by_age, unsent;
    struct selkie_inet address;
    struct list waiting;
    union vault_slot *ephemeral;
    bool is_contact;
    uint64_t created_at;
    size_t noise_size; /* of the Noise message; 0: the Hello is not written, and the fields below are not set */
    uint64_t id, authority;
    struct own_claim own;
    uint64_t next_hello_at, next_retry_hello_at;
    size_t retries, retries_at_hello; /* how many have arrived, and had when the last Hello was sent */
    unsigned char hello[GATED_MAX];
};

/* ---- The table ---- */

static struct started_handshake *find_by_address(const selkie_node *node, const struct selkie_inet *address) {
    const struct hash_table *table = &node->pairwise.started.by_address;
    HASH_TABLE_EACH_MATCH (handshake, table, pairwise_hash(node, address, NULL, 0), struct started_handshake,
                           by_address) {
        if (selkie_inet_same_address(&handshake->address, address)) {
            return handshake;
        }
    }
    return NULL;
}

static struct started_handshake *find_by_id(const selkie_node *node, const struct gated *message) {
    struct hash_link *link = hash_table_find(&node->pairwise.started.by_id, gated_read_u64(message, 1));
    return CONTAINER_OF(link, struct started_handshake, by_id);
}

bool pairwise_initiator_is_connecting(const selkie_node *node, const struct selkie_inet *to) {
    return find_by_address(node, to) != NULL;
}

static void queue_for_hello(selkie_node *node, struct started_handshake *handshake) {
    list_append(&node->pairwise.started.unsent, &handshake->unsent);
    node_lower_deadline(node, DEADLINE_PAIRWISE, node->now);
}

/* Creates a handshake with this address, and queues it for its Hello. Its ephemeral secret gets a slot in the vault,
 * which is locked memory. Returns NULL if there is no memory. */
static struct started_handshake *add_handshake(selkie_node *node, const struct selkie_inet *to) {
    struct started_handshake *handshake = node_allocate(node, sizeof *handshake);
    union vault_slot *ephemeral = handshake != NULL ? vault_take(node) : NULL;
    if (ephemeral == NULL) {
        node_release(node, handshake, sizeof *handshake);
        return NULL;
    }
    *handshake = (struct started_handshake){.address = *to, .ephemeral = ephemeral, .created_at = node->now};
    hash_table_add(&node->pairwise.started.by_address, &handshake->by_address, pairwise_hash(node, to, NULL, 0),
                   &node->allocator);
    list_append(&node->pairwise.started.by_age, &handshake->by_age);
    queue_for_hello(node, handshake);
    return handshake;
}

static void drop_first_payload(selkie_node *node, struct started_handshake *handshake) {
    struct waiting_payload *payload = LIST_POP(&handshake->waiting, struct waiting_payload, link);
    node->pairwise.started.waiting_bytes -= sizeof *payload + payload->size;
    node_release(node, payload, sizeof *payload + payload->size);
}

static void erase_hello(selkie_node *node, struct started_handshake *handshake) {
    hash_table_remove(&node->pairwise.started.by_id, &handshake->by_id, &node->allocator);
    sodium_memzero(handshake->ephemeral->secret, sizeof handshake->ephemeral->secret);
    handshake->noise_size = 0;
}

/* Frees a handshake, and the payloads that still wait for it. */
static void end_handshake(selkie_node *node, struct started_handshake *handshake) {
    while (!list_is_empty(&handshake->waiting)) {
        drop_first_payload(node, handshake);
    }
    /* A handshake either has a Hello, or waits in `unsent` for one. */
    if (handshake->noise_size > 0) {
        erase_hello(node, handshake);
    } else {
        list_remove(&node->pairwise.started.unsent, &handshake->unsent);
    }
    hash_table_remove(&node->pairwise.started.by_address, &handshake->by_address, &node->allocator);
    list_remove(&node->pairwise.started.by_age, &handshake->by_age);
    vault_return(node, handshake->ephemeral);
    node_release(node, handshake, sizeof *handshake);
}

/* P40.6: an unfinished handshake ends after HANDSHAKE_TIMEOUT. The list has the oldest first. */
uint64_t pairwise_initiator_expire(selkie_node *node) {
    LIST_EACH_SAFE (handshake, &node->pairwise.started.by_age, struct started_handshake, by_age) {
        if (node->now - handshake->created_at < HANDSHAKE_TIMEOUT) {
            return handshake->created_at + HANDSHAKE_TIMEOUT;
        }
        end_handshake(node, handshake);
    }
    return NEVER;
}

void pairwise_initiator_free(selkie_node *node) {
    LIST_EACH_SAFE (handshake, &node->pairwise.started.by_age, struct started_handshake, by_age) {
        end_handshake(node, handshake);
    }
    hash_table_free(&node->pairwise.started.by_id, &node->allocator);
    hash_table_free(&node->pairwise.started.by_address, &node->allocator);
}

/* ---- Hello ---- */

/* Sends the stored Hello, with padding. P40.7: a responder asks for a cookie before it sends a Reply that is larger
 * than the Hello, so a little padding usually saves that round trip. After a Retry we pad the Hello to the size of the
 * largest Reply. Otherwise an attacker could replay the Hello, with its valid cookie, to make the responder amplify
 * traffic. */
static void send_hello(selkie_node *node, struct started_handshake *handshake) {
    const size_t padded_size = min_size(GATED_HEAD + handshake->noise_size + PADDING, GATED_MAX);
    const size_t size = handshake->retries > 0 ? GATED_MAX : padded_size;
    handshake->next_hello_at = node->now + REPEAT_AFTER;
    handshake->retries_at_hello = handshake->retries;
    gate_send(node, handshake->authority, &handshake->address, handshake->hello, size);
}

/* Draws the session's ID and our ephemeral secret, and writes the Hello into the handshake, where it stays for
 * retransmissions. The Noise message carries our introduction: the ID, our identity and our certificate. The cookies
 * are zero until a Retry supplies one. */
static void write_hello(selkie_node *node, struct started_handshake *handshake) {
    unsigned char introduction[INTRODUCTION_MAX];
    handshake->own = own_claim_of(node);
    handshake->authority = trust_own(node)->authority;
    handshake->id = pairwise_session_draw_id(node, handshake->authority);
    hash_table_add(&node->pairwise.started.by_id, &handshake->by_id, handshake->id, &node->allocator);
    node_random(node, handshake->ephemeral->secret, sizeof handshake->ephemeral->secret);
    const struct noise_party party = introduction_party(node, handshake->ephemeral->secret);
    const size_t size = introduction_write(node, handshake->id, introduction);
    memset(handshake->hello, 0, sizeof handshake->hello);
    handshake->hello[0] = GATED_HELLO;
    noise_write_first(&party, (struct noise_bytes){introduction, size}, handshake->hello + GATED_HEAD);
    handshake->noise_size = NOISE_FIRST_OVERHEAD + size;
}

bool pairwise_initiator_send_next(selkie_node *node) {
    struct started_handshake *handshake = LIST_POP(&node->pairwise.started.unsent, struct started_handshake, unsent);
    if (handshake == NULL) {
        return false;
    }
    write_hello(node, handshake);
    send_hello(node, handshake);
    return true;
}

/* Returns true if the handshake has a Hello that we can use. P40.15: if the Hello has our former certificate or
 * address, erases it, queues the handshake for a new Hello, and returns false. */
static bool keep_hello_if_current(selkie_node *node, struct started_handshake *handshake) {
    if (handshake->noise_size > 0 && !own_claim_is_current(node, &handshake->own)) {
        erase_hello(node, handshake);
        queue_for_hello(node, handshake);
    }
    return handshake->noise_size > 0;
}

/* Returns true if this handshake must drop a waiting payload before it keeps another. It may keep one payload even when
 * the limit for all handshakes is reached, so that addresses that never reply cannot stop the traffic to others. */
static bool lacks_space(const selkie_node *node, const struct started_handshake *handshake) {
    const size_t count = list_length(&handshake->waiting);
    return count == WAITING_MAX || (count > 0 && node->pairwise.started.waiting_bytes > WAITING_BYTES_MAX);
}

/* Keeps a copy of a payload until the handshake is finished. At the limits, the oldest payloads of this handshake are
 * dropped. Without memory the payload is lost, as it could be on the network. */
static void keep_payload(selkie_node *node, struct started_handshake *handshake, const unsigned char *bytes,
                         size_t size) {
    struct waiting_payload *payload = node_allocate(node, sizeof *payload + size);
    if (payload == NULL) {
        return;
    }
    *payload = (struct waiting_payload){.queued_at = node->now, .size = size};
    memcpy(payload->bytes, bytes, size);
    node->pairwise.started.waiting_bytes += sizeof *payload + size;
    while (lacks_space(node, handshake)) {
        drop_first_payload(node, handshake);
    }
    list_append(&handshake->waiting, &payload->link);
}

/* P40.6: a Hello has no timer. Each further payload for the address repeats it, at most every REPEAT_AFTER. */
void pairwise_initiator_connect(selkie_node *node, const struct selkie_inet *to, const unsigned char *payload,
                                size_t size, bool is_contact) {
    struct started_handshake *handshake = find_by_address(node, to);
    if (handshake == NULL) {
        handshake = add_handshake(node, to);
    }
    if (handshake == NULL) {
        return;
    }
    if (is_contact) {
        handshake->is_contact = true;
    }
    if (keep_hello_if_current(node, handshake) && node->now >= handshake->next_hello_at) {
        send_hello(node, handshake);
    }
    if (size > 0) {
        keep_payload(node, handshake, payload, size);
    }
}

static bool holds_cookie(const struct started_handshake *handshake, const unsigned char *cookie) {
    for (size_t i = 0; i < HELLO_COOKIES; i++) {
        if (memcmp(handshake->hello + hello_cookie_offset(handshake->noise_size, i), cookie, COOKIE_SIZE) == 0) {
            return true;
        }
    }
    return false;
}

/* Stores the Retry's cookie in the Hello, and sends the Hello again, at most every REPEAT_AFTER. Anybody with the gate
 * key can forge a Retry, and we cannot tell which cookie is real. So a Hello carries the last HELLO_COOKIES cookies.
 * P40.8: once all of those are unsent, we send the Hello without waiting, because the next Retry would overwrite a
 * cookie that may be the real one. */
bool pairwise_initiator_receive_retry(selkie_node *node, const struct gated *retry) {
    struct started_handshake *handshake = find_by_id(node, retry);
    if (handshake == NULL) {
        return false;
    }
    if (!keep_hello_if_current(node, handshake) || holds_cookie(handshake, retry->bytes + GATED_HEAD)) {
        return true;
    }
    const size_t offset = hello_cookie_offset(handshake->noise_size, handshake->retries % HELLO_COOKIES);
    memcpy(handshake->hello + offset, retry->bytes + GATED_HEAD, COOKIE_SIZE);
    handshake->retries++;
    const bool are_all_cookies_unsent = handshake->retries - handshake->retries_at_hello == HELLO_COOKIES;
    if (node->now >= handshake->next_retry_hello_at || are_all_cookies_unsent) {
        handshake->next_retry_hello_at = node->now + REPEAT_AFTER;
        send_hello(node, handshake);
    }
    return true;
}

/* ---- Reply ---- */

/* Sends the waiting payloads in the new session, and ends the handshake. Drops those that have waited too long, and
 * those that this session may not carry. */
static void finish_handshake(selkie_node *node, struct started_handshake *handshake, struct pairwise_session *session) {
    LIST_EACH (payload, &handshake->waiting, struct waiting_payload, link) {
        const bool is_recent = node->now - payload->queued_at < PAYLOAD_TIMEOUT;
        const bool is_allowed_at_address = session->is_direct || payload_is_contact(payload->bytes);
        if (is_recent && is_allowed_at_address && pairwise_session_may_carry(node, session, payload->bytes)) {
            pairwise_session_send(node, session, payload->bytes, payload->size);
        }
    }
    end_handshake(node, handshake);
}

void pairwise_initiator_adopt(selkie_node *node, struct pairwise_session *session) {
    struct started_handshake *handshake = find_by_address(node, &session->address);
    if (handshake != NULL && session->is_direct && own_claim_is_current(node, &session->own)) {
        finish_handshake(node, handshake, session);
    }
}

void pairwise_initiator_queue_reply(selkie_node *node, const struct gated *reply) {
    if (find_by_id(node, reply) != NULL) {
        const uint64_t hash = pairwise_hash(node, &reply->from, reply->bytes, reply->size);
        fair_queue_push(node, &node->pairwise.replies, reply, hash);
    }
}

/* Returns true if a Reply is from the member that we wanted to reach. P40.4: an attacker can forward our Hello to
 * another member, whose Reply is then authentic, so we compare the address that the peer advertises. */
static bool is_expected_peer(const selkie_node *node, const struct started_handshake *handshake,
                             const struct certified_peer *peer) {
    struct selkie_member member;
    if (selkie_inet_same_address(&peer->address, &handshake->address)) {
        return true;
    }
    /* A Who or Me may go to an address, such as that of a seed, whose member advertises another address. We accept that
     * unless the address belongs to an active member. */
    return handshake->is_contact && !node_find_active(node, &handshake->address, &member);
}

/* Creates the session from a verified Reply, makes it the current one of its address, and sends the waiting payloads.
 * If we have sent no datagram in it by then, we send an empty one, because only our first datagram authenticates us to
 * the responder. */
static void open_session(selkie_node *node, struct started_handshake *handshake, const struct gated *reply,
                         const struct introduction *introduction, const struct noise_keys *keys) {
    struct pairwise_session *session = pairwise_session_new(node, handshake->id, introduction, &handshake->address);
    if (session == NULL) {
        return;
    }
    session->slot->keys = *keys;
    session->source = reply->from;
    session->is_initiator = true;
    pairwise_session_confirm(node, session);
    finish_handshake(node, handshake, session);
    if (session->counter == 0) { /* the responder forgets a session that nothing confirms */
        pairwise_session_send(node, session, NULL, 0);
    }
}

/* Completes the Noise handshake, and opens the session if the Reply is from the peer that we wanted, with a valid
 * certificate. P40.6: an invalid Reply does not end the handshake, because every holder of the gate key can send
 * one. */
void pairwise_initiator_handle_reply(selkie_node *node, const struct gated *reply) {
    struct started_handshake *handshake = find_by_id(node, reply);
    unsigned char remote_static[NOISE_KEY_SIZE], payload[GATED_MAX];
    struct introduction introduction;
    struct noise_keys keys;
    if (handshake == NULL || !keep_hello_if_current(node, handshake)) {
        return;
    }
    const struct noise_party party = introduction_party(node, handshake->ephemeral->secret);
    const struct noise_bytes noise_of_hello = {handshake->hello + GATED_HEAD, handshake->noise_size};
    const struct noise_bytes noise_of_reply = {reply->bytes + GATED_HEAD, reply->size - GATED_HEAD};
    if (!noise_read_second(&party, noise_of_hello, noise_of_reply, remote_static, payload, &keys)) {
        return;
    }
    struct selkie_reader reader = {payload, noise_of_reply.size - NOISE_SECOND_OVERHEAD, false};
    if (introduction_read(&reader, &introduction) && is_expected_peer(node, handshake, &introduction.peer) &&
        introduction_verify(node, &introduction, remote_static, reply)) {
        open_session(node, handshake, reply, &introduction, &keys);
    }
    sodium_memzero(&keys, sizeof keys);
}
