#include "node/transport/handshake.h"

#include <sodium.h>
#include <string.h>

#include "base/panic.h"
#include "node/core/codec.h"
#include "node/core/state.h"
#include "node/transport/envelope.h"

/* How many more sessions are remembered than members: nodes that restarted have several. */
#define SESSIONS_SPARE 64u
#define FAR_BEHIND 16u /* packets */

enum {
    GREET_CHALLENGE = 1, /* return this, with the payload that was missed */
    GREET_ANSWER = 2,    /* what you asked for */
    GREET_NAMES = 4,     /* in every answer: version 0.2 insists on bound payloads only after it */
    GREET_USED = 8       /* counters up to `missed` are used in the session that stands in the place of the challenge */
};

_Static_assert(crypto_shorthash_KEYBYTES == sizeof((selkie_node *)0)->handshake_secret, "a key of SipHash");

void handshake_init(selkie_node *node) {
    node_random(node, node->handshake_secret, sizeof node->handshake_secret);
}

static uint64_t challenge_for(const selkie_node *node, uint64_t session, const struct selkie_inet *address) {
    unsigned char asked[sizeof session + SELKIE_INET_ADDR_SIZE];
    uint64_t challenge;
    memcpy(asked, &session, sizeof session);
    memcpy(asked + sizeof session, address, SELKIE_INET_ADDR_SIZE);
    crypto_shorthash((unsigned char *)&challenge, asked, sizeof asked, node->handshake_secret);
    return challenge;
}

/* A greeting, with which a payload may come that was dropped before. */
struct greeting {
    uint8_t flags;
    uint64_t challenge;
    uint64_t answer;
    uint64_t missed; /* the counter of the packet that was dropped; 0: none */
};

static void put_greeting(struct selkie_writer *writer, const struct greeting *greeting) {
    selkie_put_u8(writer, PAYLOAD_HANDSHAKE);
    selkie_put_u8(writer, greeting->flags);
    selkie_put_u64(writer, greeting->challenge);
    selkie_put_u64(writer, greeting->answer);
    selkie_put_u64(writer, greeting->missed);
}

static void send_greeting(selkie_node *node, const struct selkie_inet *to, const struct greeting *greeting,
                          const void *payload, size_t size) {
    unsigned char bytes[PAYLOAD_MAX];
    struct selkie_writer writer = {bytes, sizeof bytes, false};
    put_greeting(&writer, greeting);
    selkie_put(&writer, payload, size);
    node->stats.greetings_sent++;
    envelope_send(node, to, bytes, sizeof bytes - writer.left);
}

/* The end may be cut off: see challenge. */
static bool read_greeting(struct greeting *greeting, struct selkie_reader *reader) {
    uint8_t kind;
    bool good = selkie_get_u8(reader, &kind) && selkie_get_u8(reader, &greeting->flags) &&
                selkie_get_u64(reader, &greeting->challenge) && selkie_get_u64(reader, &greeting->answer);
    if (good && !selkie_get_u64(reader, &greeting->missed)) {
        greeting->missed = 0;
        reader->left = 0;
    }
    return good;
}

/* The place of the answer, which this is not, has the session of the packet. No challenge is larger than the packet.
 * Only one for a bound datagram is truncated: other payloads may count only inside the answer, and so need `missed`. */
void handshake_challenge(selkie_node *node, const struct selkie_inet *to, const struct opened *opened) {
    const struct nonce *nonce = &opened->nonce;
    const struct greeting greeting = {.flags = GREET_CHALLENGE,
                                      .challenge = challenge_for(node, nonce->session, to),
                                      .answer = nonce->session,
                                      .missed = nonce->counter};
    unsigned char bytes[HANDSHAKE_SIZE];
    struct selkie_writer writer = {bytes, sizeof bytes, false};
    put_greeting(&writer, &greeting);
    node->stats.greetings_sent++;
    envelope_send(node, to, bytes, opened->names_receiver && opened->size < sizeof bytes ? opened->size : sizeof bytes);
}

uint64_t handshake_missed(const selkie_node *node, const struct opened *opened) {
    struct selkie_reader reader = {opened->payload, opened->size, false};
    struct greeting greeting;
    bool is_challenge = opened->payload[0] == PAYLOAD_HANDSHAKE && read_greeting(&greeting, &reader) &&
                        (greeting.flags & (GREET_CHALLENGE | GREET_ANSWER)) == GREET_CHALLENGE;
    return is_challenge && greeting.answer == node->sent.session ? greeting.missed : 0;
}

static bool misses_packet(const selkie_node *node, const struct greeting *greeting) {
    return (greeting->flags & GREET_ANSWER) == 0 && greeting->answer == node->sent.session;
}

static void answer(selkie_node *node, const struct selkie_inet *to, const struct greeting *theirs, uint64_t session,
                   bool known) {
    struct greeting greeting = {.flags = GREET_ANSWER | GREET_NAMES, .answer = theirs->challenge};
    size_t size = 0;
    const void *payload = misses_packet(node, theirs) ? sent_take(&node->sent, theirs->missed, to, &size) : NULL;
    if (payload != NULL) {
        greeting.missed = theirs->missed;
    }
    if (!known) {
        greeting.flags |= GREET_CHALLENGE;
        greeting.challenge = challenge_for(node, session, to);
    }
    send_greeting(node, to, &greeting, payload, size);
}

/* Returns the session of one that gave the right answer, or NULL if there is no memory. */
static struct session *remember(selkie_node *node, const struct nonce *nonce) {
    uint32_t most = SESSIONS_SPARE + 2 * selkie_member_count(node->engine);
    while (sessions_trim(node, most)) {
        node_random(node, node->handshake_secret, sizeof node->handshake_secret);
    }
    struct session *session = sessions_add(node, nonce->session, nonce->counter);
    if (session == NULL) {
        problem_report(node, PROBLEM_MEMORY, NULL, "a sender is ignored");
    }
    return session;
}

static void take(const selkie_node *node, struct session *session, uint64_t counter) {
    bool is_new = session_take(session, counter);
    SELKIE_ASSERT(is_new); /* handshake_admit has refused replays */
    session->used_at = node->now;
}

/* Somebody saw higher counters of our session than we know of: this machine was set back to an earlier state. All its
 * packets would be taken for replays. */
static void hear_used(selkie_node *node, const struct greeting *greeting) {
    if (greeting->challenge == node->sent.session && greeting->missed > node->sent.counter) {
        sent_new_session(node, 0);
    }
}

static bool is_at(const struct session *session, const struct selkie_inet *address) {
    return session != NULL && selkie_inet_same_address(&session->address, address);
}

/* A greeting is looked at whether or not we know its sender, and after three of them both know each other. The right
 * answer shows that it was written since we last forgot a session, so it counts for once even if it is late. */
static bool hear_greeting(selkie_node *node, const struct selkie_inet *from, const struct nonce *nonce,
                          struct session *session, struct opened *opened) {
    struct selkie_reader reader = {opened->payload, opened->size, false};
    struct greeting greeting;
    if (!read_greeting(&greeting, &reader)) {
        return false;
    }
    bool right = (greeting.flags & GREET_ANSWER) != 0 && greeting.answer == challenge_for(node, nonce->session, from);
    if (right) {
        session = session != NULL ? session : remember(node, nonce);
        if (session == NULL) {
            return false;
        }
        sessions_place(&node->sessions, session, from);
    }
    bool known = is_at(session, from);
    if (known) {
        take(node, session, nonce->counter);
    }
    if ((greeting.flags & GREET_USED) != 0) {
        hear_used(node, &greeting);
    }
    if ((greeting.flags & GREET_CHALLENGE) != 0) {
        answer(node, from, &greeting, nonce->session, known);
    }
    opened->payload = reader.next;
    opened->size = reader.left;
    return right && reader.left > 0 && *reader.next != PAYLOAD_HANDSHAKE && session_take(session, greeting.missed);
}

/* ---- All packets ---- */

static bool is_of_engine(const struct opened *opened) {
    return opened->payload[0] < SELKIE_MESSAGES_MAX;
}

/* Packets of the engine name their receiver. */
static bool is_for_another(const selkie_node *node, const struct opened *opened) {
    struct selkie_reader reader = {opened->payload, opened->size, false};
    struct selkie_header header = {.struct_size = sizeof header};
    struct selkie_inet source, destination, peer;
    struct selkie_codec codec;
    codec_fill(&codec);
    return is_of_engine(opened) && codec.decode_header(&codec, &reader, &header, &source, &destination, &peer) == 0 &&
           !selkie_inet_same_address(&destination, node_self(node));
}

/* Answers to packets of the engine go to members, wherever these packets came from. Other answers go back there. */
static bool may_count(const struct session *session, const struct selkie_inet *from, const struct nonce *nonce,
                      const struct opened *opened) {
    if (session == NULL || nonce->counter <= session->base) {
        return false;
    }
    if (is_of_engine(opened)) {
        return selkie_inet_port(&session->address) != 0;
    }
    bool is_named = opened->names_receiver || !payload_is_bound(opened->payload);
    return is_named && is_at(session, from);
}

/* If the counter is far behind, the sender may be a machine that was set back. Networks that double packets do so at
 * once, and cost nothing. A greeting gets no answer, or two such machines would never end. Nor does a payload
 * that is smaller than the answer. */
static void refuse_repeated(selkie_node *node, const struct selkie_inet *from, const struct session *session,
                            const struct nonce *nonce, const struct opened *opened) {
    const struct greeting greeting = {.flags = GREET_USED, .challenge = session->id, .missed = session->highest};
    problem_report(node, PROBLEM_REPLAY, from, NULL);
    if (opened->payload[0] != PAYLOAD_HANDSHAKE && opened->size >= HANDSHAKE_SIZE && is_at(session, from) &&
        session->highest - nonce->counter >= FAR_BEHIND) {
        send_greeting(node, from, &greeting, NULL, 0);
    }
}

bool handshake_admit(selkie_node *node, const struct selkie_inet *from, struct opened *opened) {
    const struct nonce *nonce = &opened->nonce;
    struct session *session = sessions_find(&node->sessions, nonce->session);
    if (is_for_another(node, opened)) {
        node_check(node, selkie_handle_data(node->engine, opened->payload, opened->size)); /* which counts it */
        return false;
    }
    if (session != NULL && session_has(session, nonce->counter)) {
        refuse_repeated(node, from, session, nonce, opened);
        return false;
    }
    if (opened->payload[0] == PAYLOAD_HANDSHAKE) {
        return hear_greeting(node, from, nonce, session, opened);
    }
    if (!may_count(session, from, nonce, opened)) {
        handshake_challenge(node, from, opened);
        return false;
    }
    take(node, session, nonce->counter);
    return true;
}
