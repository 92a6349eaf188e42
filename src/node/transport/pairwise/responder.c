#include "node/transport/pairwise/responder.h"

#include <sodium.h>

#include "node/core/codec.h"
#include "node/core/state.h"
#include "node/transport/pairwise/queue.h"

#define COOKIE_PERIOD SELKIE_S(120)

enum { ANSWERED_MAX = 1024 }; /* unconfirmed handshakes. The oldest loses, and its sender starts a new one */
enum { QUEUED_WITHOUT_COOKIE = 16 };

struct answered_hello {
    struct hash_link by_hello; /* its source address and its Noise message */
    struct list_link by_age;
    struct pairwise_session *session;
    size_t reply_size;
    unsigned char reply[GATED_MAX];
};

/* ---- Unconfirmed sessions (P40.5) ---- */

static void forget_hello(selkie_node *node, struct answered_hello *answered) {
    hash_table_remove(&node->pairwise.answered.by_hello, &answered->by_hello, &node->allocator);
    list_remove(&node->pairwise.answered.by_age, &answered->by_age);
    node_release(node, answered, sizeof *answered);
}

static void abandon_handshake(selkie_node *node, struct answered_hello *answered) {
    pairwise_session_close(node, answered->session);
    forget_hello(node, answered);
}

void pairwise_responder_confirm(selkie_node *node, struct pairwise_session *session) {
    forget_hello(node, session->unconfirmed);
    session->unconfirmed = NULL;
    pairwise_session_confirm(node, session);
}

uint64_t pairwise_responder_expire(selkie_node *node) {
    LIST_EACH_SAFE (answered, &node->pairwise.answered.by_age, struct answered_hello, by_age) {
        if (node->now - answered->session->created_at < HANDSHAKE_TIMEOUT) {
            return answered->session->created_at + HANDSHAKE_TIMEOUT;
        }
        abandon_handshake(node, answered);
    }
    return NEVER;
}

void pairwise_responder_review(selkie_node *node) {
    LIST_EACH_SAFE (answered, &node->pairwise.answered.by_age, struct answered_hello, by_age) {
        if (trust_recheck(node, &answered->session->peer.certificate) != CERTIFICATE_VALID) {
            abandon_handshake(node, answered);
        }
    }
}

void pairwise_responder_free(selkie_node *node) {
    LIST_EACH_SAFE (answered, &node->pairwise.answered.by_age, struct answered_hello, by_age) {
        abandon_handshake(node, answered);
    }
    hash_table_free(&node->pairwise.answered.by_hello, &node->allocator);
}

/* ---- Cookies (P40.7) ---- */

static uint64_t cookie_of(const selkie_node *node, const struct selkie_inet *address, uint64_t period) {
    unsigned char input[SELKIE_INET_ADDR_SIZE + 8];
    struct selkie_writer writer = {input, sizeof input, false};
    selkie_put(&writer, address, SELKIE_INET_ADDR_SIZE);
    selkie_put_u64(&writer, period);
    return codec_secret_hash(node->pairwise.cookie_secret, input, sizeof input);
}

void pairwise_responder_send_retry(selkie_node *node, uint64_t authority, const struct selkie_inet *to, uint64_t id) {
    gate_send_retry(node, authority, to, id, cookie_of(node, to, node->now / COOKIE_PERIOD));
}

/* ---- Hello ---- */

struct hello {
    struct noise_bytes noise_message;
    struct introduction introduction;
    uint64_t hash;
};

/* Parses a Hello, and computes the hash by which we recognise a repetition of it. Returns false if it is malformed. The
 * Noise message is plaintext and has no length field: it ends with the introduction. */
static bool read_hello(const selkie_node *node, const struct gated *gated, struct hello *hello) {
    const size_t introduction_at = GATED_HEAD + NOISE_FIRST_OVERHEAD;
    if (gated->size < introduction_at) {
        return false;
    }
    struct selkie_reader reader = {gated->bytes + introduction_at, gated->size - introduction_at, false};
    if (!introduction_read(&reader, &hello->introduction)) {
        return false;
    }
    hello->noise_message = (struct noise_bytes){gated->bytes + GATED_HEAD, gated->size - GATED_HEAD - reader.left};
    hello->hash = pairwise_hash(node, &gated->from, hello->noise_message.bytes, hello->noise_message.size);
    return true;
}

/* Returns true if the Hello has our cookie for its source address, of this period or the previous one, which proves
 * that the sender receives at that address. A Hello has the cookies of up to HELLO_COOKIES Retries, because its sender
 * cannot tell ours from forged ones. Any one of them will do. */
static bool has_cookie(const selkie_node *node, const struct gated *gated, const struct hello *hello) {
    const uint64_t period = node->now / COOKIE_PERIOD;
    const uint64_t current = cookie_of(node, &gated->from, period);
    const uint64_t previous = cookie_of(node, &gated->from, period - 1);
    for (size_t i = 0; i < HELLO_COOKIES; i++) {
        const size_t offset = hello_cookie_offset(hello->noise_message.size, i);
        if (offset + COOKIE_SIZE <= gated->size &&
            (gated_read_u64(gated, offset) == current || gated_read_u64(gated, offset) == previous)) {
            return true;
        }
    }
    return false;
}

/* Returns true if our Reply would be larger than the Hello, and no cookie proves that the source address is real. */
static bool would_amplify(const selkie_node *node, const struct gated *gated, const struct hello *hello,
                          size_t reply_size) {
    return reply_size > gated->size && !has_cookie(node, gated, hello);
}

static size_t own_reply_size(const selkie_node *node) {
    unsigned char introduction[INTRODUCTION_MAX];
    return GATED_HEAD + NOISE_SECOND_OVERHEAD + introduction_write(node, 0, introduction);
}

static struct answered_hello *find_answered(const selkie_node *node, const struct hello *hello) {
    struct hash_link *link = hash_table_find(&node->pairwise.answered.by_hello, hello->hash);
    return CONTAINER_OF(link, struct answered_hello, by_hello);
}

/* Does only cheap work. P40.7: we require a cookie if our Reply would be larger than the Hello, or if many Hellos are
 * queued, so that a forged source address can neither amplify traffic nor fill the queue. */
void pairwise_responder_receive_hello(selkie_node *node, const struct gated *gated) {
    struct hello hello;
    if (!read_hello(node, gated, &hello)) {
        problem_report(node, PROBLEM_BAD_PACKET, &gated->from, "its handshake is malformed");
        return;
    }
    const struct answered_hello *answered = find_answered(node, &hello);
    const bool is_busy = answered == NULL && fair_queue_length(&node->pairwise.hellos) >= QUEUED_WITHOUT_COOKIE;
    const size_t reply_size = answered != NULL ? answered->reply_size : own_reply_size(node);
    if (would_amplify(node, gated, &hello, reply_size) || (is_busy && !has_cookie(node, gated, &hello))) {
        pairwise_responder_send_retry(node, gated->authority, &gated->from, hello.introduction.id);
    } else if (answered != NULL) { /* P40.6: a repeated Hello gets the stored Reply */
        gate_send(node, gated->authority, &gated->from, answered->reply, answered->reply_size);
    } else {
        fair_queue_push(node, &node->pairwise.hellos, gated, hello.hash);
    }
}

/* Writes the Reply into `answered`: its kind, the initiator's ID, and the second Noise message with our introduction.
 * That also derives the keys of the session. Returns false if a key of the initiator has a low order. */
static bool write_reply(selkie_node *node, const struct hello *hello, struct answered_hello *answered) {
    unsigned char introduction[INTRODUCTION_MAX], ephemeral_secret[NOISE_KEY_SIZE];
    struct selkie_writer writer = {answered->reply, GATED_HEAD, false};
    const struct noise_bytes payload = {introduction, introduction_write(node, answered->session->id, introduction)};
    selkie_put_u8(&writer, GATED_REPLY);
    selkie_put_u64(&writer, hello->introduction.id);
    answered->reply_size = GATED_HEAD + NOISE_SECOND_OVERHEAD + payload.size;
    node_random(node, ephemeral_secret, sizeof ephemeral_secret);
    const struct noise_party party = introduction_party(node, ephemeral_secret);
    const bool is_valid =
        noise_write_second(&party, hello->noise_message, payload, writer.next, &answered->session->slot->keys);
    sodium_memzero(ephemeral_secret, sizeof ephemeral_secret);
    return is_valid;
}

/* Creates the unconfirmed session for a Hello, and the entry that will hold our Reply. At the limit, the oldest
 * unconfirmed handshake is abandoned. Returns NULL if there is no memory. */
static struct answered_hello *add_answered(selkie_node *node, const struct hello *hello, const struct gated *gated) {
    struct pairwise *pairwise = &node->pairwise;
    if (pairwise->answered.by_hello.count == ANSWERED_MAX) {
        abandon_handshake(node, LIST_FRONT(&pairwise->answered.by_age, struct answered_hello, by_age));
    }
    const uint64_t id = pairwise_session_draw_id(node, hello->introduction.peer.certificate.authority);
    struct answered_hello *answered = node_allocate(node, sizeof *answered);
    struct pairwise_session *session =
        answered != NULL ? pairwise_session_new(node, id, &hello->introduction, &gated->from) : NULL;
    if (session == NULL) {
        node_release(node, answered, sizeof *answered);
        return NULL;
    }
    *answered = (struct answered_hello){.session = session};
    session->unconfirmed = answered;
    hash_table_add(&pairwise->answered.by_hello, &answered->by_hello, hello->hash, &node->allocator);
    list_append(&pairwise->answered.by_age, &answered->by_age);
    return answered;
}

/* Verifies the certificate in a queued Hello, creates an unconfirmed session, and sends the Reply. We may have got a
 * larger certificate while the Hello was queued, so we check again that the Reply does not amplify traffic. */
void pairwise_responder_handle_hello(selkie_node *node, const struct gated *gated) {
    struct hello hello;
    /* In the Noise message, the sender's static key follows its ephemeral key. */
    if (!read_hello(node, gated, &hello) || would_amplify(node, gated, &hello, own_reply_size(node)) ||
        !introduction_verify(node, &hello.introduction, hello.noise_message.bytes + NOISE_KEY_SIZE, gated)) {
        return;
    }
    struct answered_hello *answered = add_answered(node, &hello, gated);
    if (answered == NULL) {
        return;
    }
    if (!write_reply(node, &hello, answered)) {
        problem_report(node, PROBLEM_PEER, &gated->from, "one of its keys has a low order");
        abandon_handshake(node, answered);
        return;
    }
    gate_send(node, gated->authority, &gated->from, answered->reply, answered->reply_size);
}
