#include "node/transport/pairwise/pairwise.h"

#include <string.h>

#include "node/core/codec.h"
#include "node/core/state.h"
#include "node/transport/pairwise/initiator.h"
#include "node/transport/pairwise/queue.h"
#include "node/transport/pairwise/responder.h"
#include "node/transport/payloads.h"

#define INITIATOR_RENEWS_AFTER SELKIE_S(55 * 60)
#define RESPONDER_RENEWS_AFTER SELKIE_S(57 * 60) /* or a ping and its answer would start two handshakes */
#define RENEW_INTERVAL SELKIE_S(1)
#define SILENCE_MAX SELKIE_S(2)
#define CLOSING_TIME SELKIE_S(10)
#define BUDGET_PERIOD SELKIE_MS(100)

enum { BUDGET_PER_CALL = 16, BUDGET_PER_PERIOD = 80, REVOKED_PER_PERIOD = 4 };

/* Nodes with only a shared key never get here, and so draw no random numbers for sessions. */
static void draw_secrets(selkie_node *node) {
    struct pairwise *pairwise = &node->pairwise;
    if (!pairwise->has_secrets) {
        node_random(node, pairwise->hash_secret, sizeof pairwise->hash_secret);
        node_random(node, pairwise->cookie_secret, sizeof pairwise->cookie_secret);
        pairwise->has_secrets = true;
    }
}

/* ---- Sending ---- */

/* Returns the session in which to send this payload, or NULL if a handshake is needed. P40.14: that is normally the
 * direct session at `to`. A contact payload uses the indirect one if that is newer. P40.15: if our certificate or
 * address has changed since the handshake, what we claimed then must still be good enough for the payload. */
static struct pairwise_session *session_for_sending(const selkie_node *node, const struct selkie_inet *to,
                                                    const unsigned char *payload) {
    struct pairwise_session *session = pairwise_session_at(node, to, true); /* the direct one */
    struct pairwise_session *indirect = payload_is_contact(payload) ? pairwise_session_at(node, to, false) : NULL;
    if (indirect != NULL && (session == NULL || indirect->created_at > session->created_at)) {
        session = indirect;
    }
    if (session == NULL || !pairwise_session_is_valid(node, session)) {
        return NULL;
    }
    return own_claim_suffices_for(node, &session->own, payload) ? session : NULL;
}

/* Returns true if nothing has arrived for SILENCE_MAX since our Ping or Who. P40.16: the peer may have lost the session
 * without being able to send a Reset, as when it has restarted with another gate key. */
static bool is_session_unanswered(const selkie_node *node, const struct pairwise_session *session) {
    return session->unanswered_since != NEVER && node->now - session->unanswered_since >= SILENCE_MAX;
}

bool pairwise_is_unanswered(const selkie_node *node, const struct selkie_inet *to) {
    const struct pairwise_session *session = pairwise_session_at(node, to, true);
    return session != NULL && is_session_unanswered(node, session);
}

/* Starts a handshake that replaces the session, at most once per RENEW_INTERVAL, or joins the one that is running. The
 * payload waits for that handshake, unless `size` is 0. It is dropped if no handshake may start yet. */
static void renew_session(selkie_node *node, struct pairwise_session *session, const unsigned char *payload,
                          size_t size, bool is_contact) {
    if (!pairwise_initiator_is_connecting(node, &session->address)) {
        if (node->now < session->renew_after) {
            return;
        }
        session->renew_after = node->now + RENEW_INTERVAL;
    }
    pairwise_initiator_connect(node, &session->address, payload, size, is_contact);
}

static bool needs_renewal(const selkie_node *node, const struct pairwise_session *session) {
    const uint64_t age_max = session->is_initiator ? INITIATOR_RENEWS_AFTER : RESPONDER_RENEWS_AFTER;
    return node->now - session->created_at >= age_max || session->is_reset || is_session_unanswered(node, session) ||
           !own_claim_is_current(node, &session->own);
}

/* Sends the payload in a session, or lets it wait for a handshake. Most payloads may only go to a peer whose certified
 * name is the one in the member data for its address. If the session's peer has another name, the payload waits for a
 * new session. If the session is merely old or unanswered, or has our former certificate, we send in it, and start a
 * handshake to replace it. */
void pairwise_send(selkie_node *node, const struct selkie_inet *to, const unsigned char *payload, size_t size) {
    draw_secrets(node);
    struct pairwise_session *session = session_for_sending(node, to, payload);
    if (session == NULL) {
        pairwise_initiator_connect(node, to, payload, size, payload_is_contact(payload));
        return;
    }
    if (!pairwise_session_may_carry(node, session, payload)) { /* the member may have a new certificate */
        renew_session(node, session, payload, size, false);
        return;
    }
    pairwise_session_send(node, session, payload, size);
    if (needs_renewal(node, session)) {
        renew_session(node, session, NULL, 0, payload_is_contact(payload));
    }
}

/* ---- Receiving gated messages ---- */

/* Handles a Reset, which names a datagram of ours by session ID and counter: starts a new handshake, and resends that
 * datagram's payload if we have kept it. P40.13: anybody with the gate key can forge a Reset, so the session stays in
 * use until another one replaces it. */
static void receive_reset(selkie_node *node, const struct gated *reset) {
    const uint64_t id = gated_read_u64(reset, 1);
    const uint64_t counter = gated_read_u64(reset, GATED_HEAD);
    struct pairwise_session *session = pairwise_session_by_remote_id(node, id, &reset->from);
    unsigned char payload[PAYLOAD_MAX];
    if (session == NULL) { /* late Resets are normal after a restart, but not those from another address */
        if (hash_table_find(&node->pairwise.sessions.by_remote_id, id) != NULL) {
            problem_report(node, PROBLEM_REPLAY, &reset->from, NULL);
        }
        return;
    }
    /* We resend only if the Reset is from the session's peer. An outsider can send a copy of our datagram to another
     * member, which answers with a Reset although the peer has handled the payload. */
    const bool is_from_peer = gate_is_reset_from(reset, &session->peer.address);
    const size_t resend_size = is_from_peer ? sent_take_for_session(node, id + counter, &session->address, payload) : 0;
    if (session->is_reset && resend_size == 0) { /* a replayed Reset must not cause another Hello */
        return;
    }
    session->is_reset = true;
    if (session->is_current) {
        /* If another member has sent the Reset, or the session is not direct, the member at this address may advertise
         * another address. The new handshake must allow that, as it does for a contact payload. */
        const bool is_contact = !is_from_peer || !session->is_direct;
        renew_session(node, session, payload, resend_size, is_contact);
    } else if (resend_size > 0) {
        pairwise_send(node, &session->address, payload, resend_size);
    }
}

/* Parses a Revoked message into *revocation. Returns the authority whose gate key the message used, or NULL if the
 * message is malformed or we already have that revocation. */
static struct authority *read_revoked(const selkie_node *node, const struct gated *gated,
                                      struct revocation *revocation) {
    struct selkie_reader reader = {gated->bytes + 1, gated->size - 1, false};
    struct authority *authority = trust_find_authority(node, gated->authority);
    if (authority == NULL || !revocation_read(&reader, revocation)) {
        return NULL;
    }
    return revocation_set_lacks(&authority->revocations, revocation) ? authority : NULL;
}

static void queue_revoked(selkie_node *node, const struct gated *gated) {
    struct revocation revocation;
    if (read_revoked(node, gated, &revocation) != NULL) {
        const uint64_t hash = pairwise_hash(node, &gated->from, gated->bytes, gated->size);
        fair_queue_push(node, &node->pairwise.revoked, gated, hash);
    }
}

static void handle_revoked(selkie_node *node, const struct gated *gated) {
    struct revocation revocation;
    struct authority *authority = read_revoked(node, gated, &revocation);
    if (authority != NULL && trust_add_revocation(node, authority, &revocation) < 0) {
        problem_report(node, PROBLEM_UNAUTHENTIC, &gated->from, "a revocation in a handshake is not valid");
    }
}

/* LAN discovery is not the transport's job, so its messages go to the caller. */
static bool pass_to_lan(const selkie_node *node, const struct gated *gated, enum opened_kind kind,
                        struct opened *opened) {
    opened->kind = kind;
    opened->authority = trust_find_authority(node, gated->authority);
    opened->discovery_id = gated_read_u64(gated, 1);
    opened->payload = gated->bytes + GATED_HEAD;
    opened->size = gated->size - GATED_HEAD;
    return true;
}

/* Dispatches a gated message by its kind. Returns true only for a message of LAN discovery, which `opened` passes to
 * the caller: a Discover, or a Retry that belongs to none of our handshakes, and so may answer our Discover. */
static bool receive_gated(selkie_node *node, const struct gated *gated, struct opened *opened) {
    const unsigned kind = gated->bytes[0];
    if (kind == GATED_DISCOVER && gated->size >= GATED_MAX) { /* padded, so that our answers are smaller */
        return pass_to_lan(node, gated, OPENED_DISCOVERY, opened);
    }
    if (gated->size < GATED_PAIR_SIZE || gated->size > GATED_MAX) {
        problem_report(node, PROBLEM_BAD_PACKET, &gated->from, "its handshake has the wrong size");
    } else if (kind == GATED_HELLO) {
        pairwise_responder_receive_hello(node, gated);
    } else if (kind == GATED_REPLY) {
        pairwise_initiator_queue_reply(node, gated);
    } else if (kind == GATED_RETRY && !pairwise_initiator_receive_retry(node, gated)) {
        return pass_to_lan(node, gated, OPENED_DISCOVERY_ANSWER, opened);
    } else if (kind == GATED_RESET) {
        receive_reset(node, gated);
    } else if (kind == GATED_REVOKED) {
        queue_revoked(node, gated);
    }
    return false;
}

/* Decrypts a datagram with a gate key, and handles its message if we have a certificate. Returns true if `opened` has a
 * message of LAN discovery for the caller. */
static bool open_gated(selkie_node *node, const struct selkie_inet *from, const unsigned char *datagram, size_t size,
                       struct opened *opened) {
    struct gated gated = {.from = *from};
    if (node->trust == NULL || !gate_open(node, datagram, size, opened->buffer, &gated)) {
        if (size < CREDENTIALS_DATAGRAM_MIN) { /* P31.29: a larger one may be LAN discovery of another cluster */
            problem_report(node, PROBLEM_NO_KEY, from,
                           "it has a credential. Does this member trust its authority, and is it the same cluster?");
        }
        return false;
    }
    return trust_own(node) != NULL && receive_gated(node, &gated, opened);
}

/* ---- Receiving in a session ---- */

struct datagram_head {
    uint64_t id, counter, random;
};

/* Tells the sender of a datagram of `size` bytes to start a new session, and to resend the payload with this counter;
 * with the counter 0 it resends nothing. P40.12: we answer only an ID that was derived from one of our gate keys, and
 * never with more bytes than we received. */
static void send_reset(selkie_node *node, const struct selkie_inet *to, uint64_t id, uint64_t counter, size_t size) {
    const struct authority *authority = gate_authority_of_id(node, id);
    if (authority == NULL) {
        problem_report(node, PROBLEM_NO_KEY, to, "its session is not known");
    } else if (size >= SEALED_OVERHEAD + GATED_RESET_SIZE) {
        gate_send_reset(node, authority->id, to, id, counter);
    }
}

/* Reports a datagram whose counter we have already seen. P40.12: it may be a replay, or its sender may have been
 * restored from a VM snapshot, and then needs a Reset to start a new session. We can distinguish the two for the last
 * PAIRWISE_RECENT counters, whose random bytes we remember: a restored sender uses other random bytes. For an older
 * counter we send a Reset in any case, but with the counter 0, so that no payload is resent. */
static void reject_replay(selkie_node *node, const struct selkie_inet *from, const struct pairwise_session *session,
                          const struct datagram_head *head, size_t size) {
    problem_report(node, PROBLEM_REPLAY, from, NULL);
    if (!pairwise_session_has_source(session, from)) {
        return;
    }
    if (session->window.highest - head->counter >= PAIRWISE_RECENT) {
        send_reset(node, from, head->id, 0, size);
    } else if (session->randoms[head->counter % PAIRWISE_RECENT] != (uint16_t)head->random) {
        send_reset(node, from, head->id, head->counter, size);
    }
}

static void mark_answered_if_same_process(struct pairwise_session *asked, const struct pairwise_session *answered) {
    if (asked != NULL && pairwise_sessions_share_process(asked, answered)) {
        asked->unanswered_since = NEVER;
    }
}

/* Records an authentic datagram: remembers its random bytes for reject_replay, confirms the session if the peer started
 * it and this is its first datagram, and notes that the peer is not silent. */
static void note_received(selkie_node *node, struct pairwise_session *session, const struct datagram_head *head) {
    if (session->window.highest - head->counter < PAIRWISE_RECENT) {
        session->randoms[head->counter % PAIRWISE_RECENT] = (uint16_t)head->random;
    }
    if (session->unconfirmed != NULL) {
        pairwise_responder_confirm(node, session);
        pairwise_initiator_adopt(node, session);
    }
    session->received_at = node->now;
    session->unanswered_since = NEVER;
    if (!session->is_current || !session->is_direct) { /* this may answer a Ping or Who of another session */
        mark_answered_if_same_process(pairwise_session_at(node, &session->address, false), session);
        mark_answered_if_same_process(pairwise_session_at(node, &session->peer.address, true), session);
    }
}

/* Reads the sender's identity from the header of a packet of the engine. Returns false for any other payload. */
static bool read_engine_sender(const struct opened *opened, struct selkie_inet *source) {
    struct selkie_reader reader = {opened->payload, opened->size, false};
    struct selkie_header header = {.struct_size = sizeof header};
    struct selkie_inet destination, peer;
    struct selkie_codec codec;
    if (opened->payload[0] >= SELKIE_MESSAGES_MAX) {
        return false;
    }
    codec_fill(&codec);
    return codec.decode_header(&codec, &reader, &header, source, &destination, &peer) == 0;
}

/* Fills in the sender of a decrypted payload, and returns true if the payload may be handled. P40.17: a packet of the
 * engine must name the session's peer as its source, so that no member can speak for another. */
static bool admit_payload(selkie_node *node, struct pairwise_session *session, struct opened *opened) {
    struct selkie_inet source;
    if (read_engine_sender(opened, &source)) {
        if (!selkie_inet_same_address(&source, &session->peer.address)) {
            return false;
        }
        pairwise_session_note_generation(node, session, &source);
    }
    opened->kind = OPENED_IN_SESSION;
    opened->peer = &session->peer;
    opened->sender = payload_is_contact(opened->payload) ? session->address : session->peer.address;
    return pairwise_session_may_carry(node, session, opened->payload);
}

/* Decrypts a datagram of a confirmed session after we have given up our certificate. P40.20: the peer still probes us
 * in that session until our unsigned member data has reached it, so we accept packets of the engine, and nothing else.
 * The payload follows the digest of the peer's revocations, which we skip. */
static bool open_after_rollback(struct pairwise_session *session, const struct datagram_head *head,
                                const unsigned char *datagram, size_t size, struct opened *opened) {
    opened->kind = OPENED_AFTER_ROLLBACK;
    opened->payload = opened->buffer + PAIRWISE_DIGEST_SIZE;
    opened->size = size - PAIRWISE_OVERHEAD;
    if (opened->size == 0 || session->unconfirmed != NULL) {
        return false;
    }
    if (!pairwise_session_decrypt(session, datagram, size, opened->buffer) ||
        !replay_window_accept(&session->window, head->counter)) {
        return false;
    }
    return opened->payload[0] < SELKIE_MESSAGES_MAX; /* only packets of the engine */
}

/* Decrypts and checks a datagram of a session. Returns true if `opened` has a payload to handle; an empty datagram only
 * confirms the session. `opened` also gets the digest of the peer's revocations, which precedes the payload. */
static bool open_in_session(selkie_node *node, const struct selkie_inet *from, const unsigned char *datagram,
                            size_t size, struct opened *opened) {
    struct selkie_reader reader = {datagram + 1, size - 1, false};
    struct datagram_head head;
    selkie_get_u64(&reader, &head.id);
    selkie_get_u64(&reader, &head.counter);
    selkie_get_u64(&reader, &head.random);
    struct pairwise_session *session = size >= PAIRWISE_OVERHEAD ? pairwise_session_find(node, head.id) : NULL;
    if (size < PAIRWISE_OVERHEAD || (trust_own(node) == NULL && session == NULL)) {
        problem_report(node, PROBLEM_NO_KEY, from, "its session is not known");
        return false;
    }
    if (trust_own(node) == NULL) {
        return open_after_rollback(session, &head, datagram, size, opened);
    }
    if (session == NULL || !pairwise_session_is_valid(node, session) ||
        !selkie_inet_same_address(&session->own.address, node_self(node))) { /* P40.15: a new address ends a session */
        send_reset(node, from, head.id, head.counter, size);
        return false;
    }
    if (!pairwise_session_decrypt(session, datagram, size, opened->buffer)) {
        problem_report(node, PROBLEM_NO_KEY, from, "it was changed on its way, or forged");
        return false;
    }
    if (!replay_window_accept(&session->window, head.counter)) { /* P40.11: each counter is accepted once */
        reject_replay(node, from, session, &head, size);
        return false;
    }
    note_received(node, session, &head);
    selkie_get_u32(&(struct selkie_reader){opened->buffer, PAIRWISE_DIGEST_SIZE, false}, &opened->digest);
    opened->payload = opened->buffer + PAIRWISE_DIGEST_SIZE;
    opened->size = size - PAIRWISE_OVERHEAD;
    if (opened->size == 0) {
        return false;
    }
    /* Our Me goes to the session's address. Unless the peer advertises that, a NAT may have given it up. */
    const bool may_be_unreachable = !session->is_direct && !pairwise_session_has_source(session, from);
    if (opened->payload[0] == PAYLOAD_WHO && may_be_unreachable) {
        send_reset(node, from, head.id, head.counter, size);
        return false;
    }
    return admit_payload(node, session, opened);
}

bool pairwise_open(selkie_node *node, const struct selkie_inet *from, const unsigned char *datagram, size_t size,
                   struct opened *opened) {
    if (size > DATAGRAM_MAX) {
        problem_report(node, PROBLEM_BAD_PACKET, from, "it is too large");
        return false;
    }
    if (trust_own(node) != NULL) {
        draw_secrets(node);
    }
    if (datagram[0] == SEALED_GATED) {
        return open_gated(node, from, datagram, size, opened);
    }
    return open_in_session(node, from, datagram, size, opened);
}

/* ---- The deadline ---- */

static bool may_write_hello(const struct pairwise *pairwise) {
    return !list_is_empty(&pairwise->started.unsent) && pairwise->budget.starts < BUDGET_PER_PERIOD;
}

static bool may_handle_reply(const struct pairwise *pairwise) {
    return fair_queue_length(&pairwise->replies) > 0 &&
           pairwise->budget.hellos + pairwise->budget.replies < BUDGET_PER_PERIOD;
}

/* Half of the budget is reserved for the handshakes that we start. */
static bool may_handle_hello(const struct pairwise *pairwise) {
    return fair_queue_length(&pairwise->hellos) > 0 && pairwise->budget.hellos < BUDGET_PER_PERIOD / 2 &&
           pairwise->budget.hellos + pairwise->budget.replies < BUDGET_PER_PERIOD;
}

/* Revoked messages have their own budget. Anybody with the gate key can send them without a handshake, and must not be
 * able to use up the budget for Replies that way. */
static bool may_handle_revoked(const struct pairwise *pairwise) {
    return fair_queue_length(&pairwise->revoked) > 0 && pairwise->budget.revoked < REVOKED_PER_PERIOD;
}

/* Handles the queued Hellos, Replies and Revoked messages, and writes our own Hellos, as far as the budget allows
 * (P40.9). Received Hellos get at most half of a call's budget, so that a flood of them cannot keep us from handling
 * the Replies to our own handshakes. Writing a Hello is much cheaper than handling one, so it has a separate budget. */
static void run_key_operations(selkie_node *node) {
    struct pairwise *pairwise = &node->pairwise;
    unsigned char buffer[GATED_MAX];
    struct gated gated;
    unsigned handled = 0;
    while (handled < BUDGET_PER_CALL / 2 && may_handle_hello(pairwise) &&
           fair_queue_pop(node, &pairwise->hellos, buffer, &gated)) {
        pairwise_responder_handle_hello(node, &gated);
        pairwise->budget.hellos++;
        handled++;
    }
    while (handled < BUDGET_PER_CALL && may_handle_reply(pairwise) &&
           fair_queue_pop(node, &pairwise->replies, buffer, &gated)) {
        pairwise_initiator_handle_reply(node, &gated);
        pairwise->budget.replies++;
        handled++;
    }
    while (may_handle_revoked(pairwise) && fair_queue_pop(node, &pairwise->revoked, buffer, &gated)) {
        handle_revoked(node, &gated);
        pairwise->budget.revoked++;
    }
    for (unsigned i = 0; i < BUDGET_PER_CALL && may_write_hello(pairwise) && pairwise_initiator_send_next(node); i++) {
        pairwise->budget.starts++;
    }
}

static uint64_t next_key_operation(const selkie_node *node) {
    const struct pairwise *pairwise = &node->pairwise;
    if (may_write_hello(pairwise) || may_handle_reply(pairwise) || may_handle_hello(pairwise)) {
        return node->now;
    }
    const bool is_idle = list_is_empty(&pairwise->started.unsent) && fair_queue_length(&pairwise->replies) == 0 &&
                         fair_queue_length(&pairwise->hellos) == 0 && fair_queue_length(&pairwise->revoked) == 0;
    return is_idle ? NEVER : pairwise->budget.ends_at;
}

/* Closes the sessions that have reached their lifetime, and returns when the next one does, or NEVER. P40.14: closing
 * erases the keys, so that somebody who later reads our memory cannot decrypt recorded traffic. */
static uint64_t expire_sessions(selkie_node *node) {
    LIST_EACH_SAFE (session, &node->pairwise.sessions.by_age, struct pairwise_session, by_age) {
        if (node->now - session->created_at < PAIRWISE_LIFETIME) {
            return session->created_at + PAIRWISE_LIFETIME;
        }
        pairwise_session_close(node, session);
    }
    return NEVER;
}

/* Runs when we have no certificate. The first call starts a grace period of CLOSING_TIME, because peers go on probing
 * us in their sessions until they learn of the rollback. After that period, or if there is no session, this frees
 * everything. A node without `has_secrets` has never used a session, and needs no grace period. */
static void close_after_rollback(selkie_node *node) {
    struct pairwise *pairwise = &node->pairwise;
    if (pairwise->closes_at == 0 && pairwise->has_secrets) {
        pairwise->closes_at = node->now + CLOSING_TIME;
    }
    if (node->now < pairwise->closes_at && !list_is_empty(&pairwise->sessions.by_age)) {
        node->deadlines[DEADLINE_PAIRWISE] = pairwise->closes_at;
    } else {
        pairwise_free(node);
    }
}

/* Renews the budget when its period has ended, does the queued key operations, ends the handshakes and sessions that
 * have expired, and sets the deadline to the next of these tasks. */
void pairwise_run(selkie_node *node) {
    struct pairwise *pairwise = &node->pairwise;
    if (trust_own(node) == NULL) {
        close_after_rollback(node);
        return;
    }
    if (node->now >= pairwise->budget.ends_at) {
        memset(&pairwise->budget, 0, sizeof pairwise->budget);
        pairwise->budget.ends_at = node->now + BUDGET_PERIOD;
    }
    const uint64_t own_handshake_due = pairwise_initiator_expire(node);
    run_key_operations(node);
    const uint64_t expiry_due = min_u64(pairwise_responder_expire(node), expire_sessions(node));
    node->deadlines[DEADLINE_PAIRWISE] = min_u64(next_key_operation(node), min_u64(own_handshake_due, expiry_due));
}

/* ---- Changes of trust ---- */

/* P40.19: ends the sessions and handshakes whose peer is revoked, or whose peer's authority we no longer trust. */
void pairwise_review(selkie_node *node) {
    if (trust_own(node) == NULL) {
        close_after_rollback(node);
        return;
    }
    if (node->pairwise.closes_at != 0) { /* we have a certificate again after a rollback: restart the timers */
        node->pairwise.closes_at = 0;
        node_lower_deadline(node, DEADLINE_PAIRWISE, node->now);
    }
    node->pairwise.epoch++; /* makes each session compare its peer with the member data again */
    pairwise_responder_review(node);
    LIST_EACH_SAFE (session, &node->pairwise.sessions.by_age, struct pairwise_session, by_age) {
        if (trust_recheck(node, &session->peer.certificate) != CERTIFICATE_VALID) {
            pairwise_session_close(node, session);
        }
    }
}

void pairwise_free(selkie_node *node) {
    struct pairwise *pairwise = &node->pairwise;
    pairwise_initiator_free(node);
    pairwise_responder_free(node);
    fair_queue_free(node, &pairwise->hellos);
    fair_queue_free(node, &pairwise->replies);
    fair_queue_free(node, &pairwise->revoked);
    LIST_EACH_SAFE (session, &pairwise->sessions.by_age, struct pairwise_session, by_age) {
        pairwise_session_close(node, session);
    }
    hash_table_free(&pairwise->sessions.by_id, &node->allocator);
    hash_table_free(&pairwise->sessions.by_address, &node->allocator);
    hash_table_free(&pairwise->sessions.by_remote_id, &node->allocator);
    vault_free(node);
}
