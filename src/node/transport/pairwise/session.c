#include "node/transport/pairwise/session.h"

#include <sodium.h>
#include <string.h>

#include "base/cursor.h"
#include "base/panic.h"
#include "node/core/codec.h"
#include "node/core/state.h"
#include "node/members/signed_data.h"
#include "node/transport/opened.h"
#include "node/transport/output.h"
#include "node/transport/pairwise/queue.h"
#include "node/transport/payloads.h"

enum { SPARE_SESSIONS = 1024 }; /* beyond two per member. The oldest that is not with an active member loses */

_Static_assert(PAIRWISE_OVERHEAD == PAIRWISE_HEAD + PAIRWISE_DIGEST_SIZE + NOISE_TAG_SIZE, "as the header says");
_Static_assert(PAIRWISE_HEAD == 1 + crypto_aead_xchacha20poly1305_ietf_NPUBBYTES, "all but the form is the nonce");
_Static_assert((int)PAIRWISE_OVERHEAD <= (int)ENVELOPE_MAX, "every payload of the shared key fits");

/* ---- Our own claim ---- */

/* The first bytes of the signature, which tell one of our certificates from another. */
static uint64_t own_certificate_mark(const selkie_node *node) {
    const struct certificate *own = trust_own(node);
    uint64_t mark;
    memcpy(&mark, own->bytes + own->size - SIGNATURE_SIZE, sizeof mark);
    return mark;
}

static uint64_t hash_text(const selkie_node *node, const char *text) {
    return codec_secret_hash(node->pairwise.hash_secret, text, strlen(text));
}

struct own_claim own_claim_of(const selkie_node *node) {
    const struct certificate *own = trust_own(node);
    return (struct own_claim){.address = *node_self(node),
                              .certificate = own_certificate_mark(node),
                              .authority = own->authority,
                              .name = hash_text(node, own->name),
                              .rights = hash_text(node, own->rights)};
}

bool own_claim_is_current(const selkie_node *node, const struct own_claim *claim) {
    return claim->certificate == own_certificate_mark(node) &&
           selkie_inet_same_address(&claim->address, node_self(node));
}

/* P40.15: after our certificate has changed, we may use an old session until the new one is ready. That requires that
 * our address and certified name are unchanged, and that we still trust the authority of the old certificate. A payload
 * for members also requires unchanged rights, because the peer judges it by the old certificate. */
bool own_claim_suffices_for(const selkie_node *node, const struct own_claim *claim, const unsigned char *payload) {
    if (own_claim_is_current(node, claim)) {
        return true;
    }
    const struct own_claim current = own_claim_of(node);
    if (!selkie_inet_same_address(&claim->address, &current.address) || claim->name != current.name) {
        return false;
    }
    if (claim->rights != current.rights && payload_is_for_members(payload)) {
        return false;
    }
    return trust_find_authority(node, claim->authority) != NULL;
}

/* ---- The tables. An ID is its own hash ---- */

struct pairwise_session *pairwise_session_find(const selkie_node *node, uint64_t id) {
    return CONTAINER_OF(hash_table_find(&node->pairwise.sessions.by_id, id), struct pairwise_session, by_id);
}

static bool is_at(const struct pairwise_session *session, const struct selkie_inet *address, bool is_direct) {
    return session->is_direct == is_direct && selkie_inet_same_address(&session->address, address);
}

struct pairwise_session *pairwise_session_at(const selkie_node *node, const struct selkie_inet *address,
                                             bool is_direct) {
    const uint64_t hash = pairwise_hash(node, address, NULL, 0);
    HASH_TABLE_EACH_MATCH (session, &node->pairwise.sessions.by_address, hash, struct pairwise_session, by_address) {
        if (session->is_current && is_at(session, address, is_direct)) {
            return session;
        }
    }
    return NULL;
}

bool pairwise_session_has_source(const struct pairwise_session *session, const struct selkie_inet *from) {
    return selkie_inet_same_address(from, &session->address) || selkie_inet_same_address(from, &session->source);
}

struct pairwise_session *pairwise_session_by_remote_id(const selkie_node *node, uint64_t remote_id,
                                                       const struct selkie_inet *from) {
    const struct hash_table *table = &node->pairwise.sessions.by_remote_id;
    HASH_TABLE_EACH_MATCH (session, table, remote_id, struct pairwise_session, by_remote_id) {
        if (pairwise_session_has_source(session, from)) {
            return session;
        }
    }
    return NULL;
}

uint64_t pairwise_session_draw_id(selkie_node *node, uint64_t authority) {
    uint64_t id = gate_draw_id(node, authority);
    while (pairwise_session_find(node, id) != NULL || hash_table_find(&node->pairwise.started.by_id, id) != NULL) {
        id = gate_draw_id(node, authority);
    }
    return id;
}

/* ---- Life ---- */

/* `id` is the ID under which we receive, and the peer's introduction has its ID, its advertised address and its
 * certificate. `address` is where the handshake took place. The session gets a copy of the certificate, and a slot for
 * its keys in the vault, which is locked memory. */
struct pairwise_session *pairwise_session_new(selkie_node *node, uint64_t id, const struct introduction *introduction,
                                              const struct selkie_inet *address) {
    const struct certificate *certificate = &introduction->peer.certificate;
    struct pairwise_session *session = node_allocate(node, sizeof *session + certificate->size);
    union vault_slot *slot = session != NULL ? vault_take(node) : NULL;
    if (slot == NULL) {
        node_release(node, session, sizeof *session + certificate->size);
        return NULL;
    }
    *session = (struct pairwise_session){.id = id,
                                         .slot = slot,
                                         .remote_id = introduction->id,
                                         .address = *address,
                                         .source = *address,
                                         .own = own_claim_of(node),
                                         .peer.address = introduction->peer.address,
                                         .is_direct = selkie_inet_same_address(address, &introduction->peer.address),
                                         .latest_generation = selkie_inet_generation(&introduction->peer.address),
                                         .created_at = node->now,
                                         .unanswered_since = NEVER};
    session->peer.certificate = certificate_copy(certificate, session->certificate);
    hash_table_add(&node->pairwise.sessions.by_id, &session->by_id, id, &node->allocator);
    return session;
}

/* Only a confirmed session is in `by_age`, `by_address` and `by_remote_id`. The session must not be the one whose
 * payload is being handled (node->peer). */
void pairwise_session_close(selkie_node *node, struct pairwise_session *session) {
    struct pairwise *pairwise = &node->pairwise;
    SELKIE_ASSERT(node->peer != &session->peer);
    hash_table_remove(&pairwise->sessions.by_id, &session->by_id, &node->allocator);
    if (list_contains(&pairwise->sessions.by_age, &session->by_age)) {
        list_remove(&pairwise->sessions.by_age, &session->by_age);
        hash_table_remove(&pairwise->sessions.by_address, &session->by_address, &node->allocator);
        hash_table_remove(&pairwise->sessions.by_remote_id, &session->by_remote_id, &node->allocator);
    }
    vault_return(node, session->slot);
    node_release(node, session, sizeof *session + session->peer.certificate.size);
}

bool pairwise_sessions_share_process(const struct pairwise_session *one, const struct pairwise_session *other) {
    return selkie_inet_same_address(&one->peer.address, &other->peer.address) &&
           strcmp(one->peer.certificate.name, other->peer.certificate.name) == 0 &&
           selkie_inet_generation(&one->peer.address) <= other->latest_generation &&
           selkie_inet_generation(&other->peer.address) <= one->latest_generation;
}

/* Raises `latest_generation` of this session, and of the current session at its address if both have the same process
 * as their peer. A later handshake with a generation up to that value counts as coming from the same process. We ignore
 * an implausibly high generation (signed_data_can_outbid), because a restarted peer would stay below it, and its
 * restart would go unnoticed. */
void pairwise_session_note_generation(selkie_node *node, struct pairwise_session *session,
                                      const struct selkie_inet *source) {
    const uint64_t generation = selkie_inet_generation(source);
    if (generation <= session->latest_generation || !signed_data_can_outbid(node, source)) {
        return;
    }
    struct pairwise_session *current = pairwise_session_at(node, &session->address, session->is_direct);
    if (current != NULL && pairwise_sessions_share_process(current, session)) {
        current->latest_generation = max_u64(current->latest_generation, generation);
    }
    session->latest_generation = generation;
}

/* Closes the sessions that a newly confirmed session replaces: those at the same address, and of the same kind. If the
 * new session's peer is a new process, all of them are closed. Otherwise we keep the session that was current until
 * now, because the peer may still send in it (P40.14). We also keep an older session if the peer's latest datagram came
 * in it: after simultaneous handshakes, the two sides can have different current sessions. */
static void replace_sessions(selkie_node *node, struct pairwise_session *session) {
    struct pairwise_session *former = pairwise_session_at(node, &session->address, session->is_direct);
    const bool is_same_process = former != NULL && pairwise_sessions_share_process(former, session);
    const uint64_t hash = pairwise_hash(node, &session->address, NULL, 0);
    const struct pairwise_session *last_used_by_peer = former;
    struct pairwise_session *older[2];
    size_t older_count = 0;
    HASH_TABLE_EACH_MATCH (other, &node->pairwise.sessions.by_address, hash, struct pairwise_session, by_address) {
        if (is_at(other, &session->address, session->is_direct) && !other->is_current) {
            SELKIE_ASSERT(older_count < 2);
            older[older_count++] = other;
            if (is_same_process && other->received_at > last_used_by_peer->received_at) {
                last_used_by_peer = other;
            }
        }
    }
    for (size_t i = 0; i < older_count; i++) {
        if (older[i] != last_used_by_peer) {
            pairwise_session_close(node, older[i]);
        }
    }
    if (former == NULL) {
        return;
    }
    session->renew_after = former->renew_after;
    former->is_current = false;
    if (!is_same_process) {
        pairwise_session_close(node, former);
    }
}

/* Returns the session to close when there are too many: the oldest whose address is not that of an active member, or
 * else the oldest of all. P40.14: one member can open sessions from many ports, and those must not displace the
 * sessions of other members. */
static struct pairwise_session *least_needed_session(const selkie_node *node) {
    struct selkie_member member;
    LIST_EACH (session, &node->pairwise.sessions.by_age, struct pairwise_session, by_age) {
        if (!node_find_active(node, &session->address, &member)) {
            return session;
        }
    }
    return LIST_FRONT(&node->pairwise.sessions.by_age, struct pairwise_session, by_age);
}

/* Enters the session into the tables of confirmed sessions, and schedules its expiry. If there are too many sessions,
 * another one is closed first. */
void pairwise_session_confirm(selkie_node *node, struct pairwise_session *session) {
    struct pairwise *pairwise = &node->pairwise;
    replace_sessions(node, session);
    if (pairwise->sessions.by_address.count >= 2 * (size_t)selkie_member_count(node->engine) + SPARE_SESSIONS) {
        pairwise_session_close(node, least_needed_session(node));
    }
    session->is_current = true;
    const uint64_t hash = pairwise_hash(node, &session->address, NULL, 0);
    hash_table_add(&pairwise->sessions.by_address, &session->by_address, hash, &node->allocator);
    hash_table_add(&pairwise->sessions.by_remote_id, &session->by_remote_id, session->remote_id, &node->allocator);
    /* Sessions may be confirmed in another order than they were created in, and `by_age` must stay sorted. */
    struct pairwise_session *older = LIST_BACK(&pairwise->sessions.by_age, struct pairwise_session, by_age);
    while (older != NULL && older->created_at > session->created_at) {
        older = LIST_BEFORE(older, struct pairwise_session, by_age);
    }
    list_insert_after(&pairwise->sessions.by_age, older != NULL ? &older->by_age : NULL, &session->by_age);
    node_lower_deadline(node, DEADLINE_PAIRWISE, session->created_at + PAIRWISE_LIFETIME);
    node->stats.sessions_opened++;
}

/* A session whose peer was revoked is closed only by the review at the end of the call, because a handler may be using
 * it. So while a review is pending (`needs_review`), we check the certificate here. */
bool pairwise_session_is_valid(const selkie_node *node, const struct pairwise_session *session) {
    if (node->now - session->created_at >= PAIRWISE_LIFETIME) {
        return false;
    }
    return !node->needs_review || trust_recheck(node, &session->peer.certificate) == CERTIFICATE_VALID;
}

/* ---- Datagrams ---- */

/* P40.18: on a node without a shared key, a payload for members may travel only if the peer is the member at the
 * address that it advertises. The signed member data for that address must have the peer's certified name. The session
 * caches a successful comparison until pairwise.epoch rises, which happens whenever member data may have changed. */
bool pairwise_session_may_carry(selkie_node *node, struct pairwise_session *session, const unsigned char *payload) {
    struct signed_data data;
    if (!payload_is_for_members(payload) || node->keys.count > 0) {
        return true;
    }
    /* `member_epoch` is 1 + the epoch of the last success, so that 0 can mean never. */
    if (session->member_epoch == 1 + node->pairwise.epoch) {
        return true;
    }
    if (!signed_data_find(node, &session->peer.address, &data) ||
        strcmp(data.certificate.name, session->peer.certificate.name) != 0) {
        return false;
    }
    session->member_epoch = 1 + node->pairwise.epoch;
    return true;
}

static void note_sent(selkie_node *node, struct pairwise_session *session, uint64_t nonce_counter,
                      const unsigned char *payload, size_t size) {
    if (payload_is_kept(payload)) {
        sent_keep_for_session(node, nonce_counter, session->remote_id + session->counter, &session->address, payload,
                              size);
    }
    if ((payload[0] == SELKIE_PING || payload[0] == PAYLOAD_WHO) && session->unanswered_since == NEVER) {
        session->unanswered_since = node->now;
    }
}

/* Encrypts the digest of our revocations and the payload, and sends the datagram. The ID, the counter and the random
 * bytes are the nonce. P40.11: the random bytes keep nonces unique if a virtual machine is cloned. */
void pairwise_session_send(selkie_node *node, struct pairwise_session *session, const unsigned char *payload,
                           size_t size) {
    unsigned char datagram[PAIRWISE_OVERHEAD + PAYLOAD_MAX];
    unsigned char *text = datagram + PAIRWISE_HEAD;
    struct selkie_writer writer = {datagram, sizeof datagram, false};
    const struct nonce nonce = sent_next_nonce(node);
    selkie_put_u8(&writer, SEALED_PAIRWISE);
    selkie_put_u64(&writer, session->remote_id);
    selkie_put_u64(&writer, ++session->counter);
    selkie_put_u64(&writer, nonce.random);
    selkie_put_u32(&writer, trust_find_authority(node, session->own.authority)->revocations.digest);
    if (size > 0) {
        note_sent(node, session, nonce.counter, payload, size);
        selkie_put(&writer, payload, size);
    }
    /* A peer that has lost the session sends no Reset that is larger than our datagram, so we pad short payloads. */
    if (size > 0 && size < HANDSHAKE_SIZE && payload_is_padded(payload)) {
        memset(writer_take(&writer, HANDSHAKE_SIZE - size), 0, HANDSHAKE_SIZE - size);
    }
    const size_t text_size = (size_t)(writer.next - text);
    crypto_aead_xchacha20poly1305_ietf_encrypt(text, NULL, text, text_size, NULL, 0, NULL, datagram + 1,
                                               session->slot->keys.send);
    output_send(node, &session->address, datagram, PAIRWISE_HEAD + text_size + NOISE_TAG_SIZE);
}

bool pairwise_session_decrypt(const struct pairwise_session *session, const unsigned char *datagram, size_t size,
                              unsigned char *plaintext) {
    return crypto_aead_xchacha20poly1305_ietf_decrypt(plaintext, NULL, NULL, datagram + PAIRWISE_HEAD,
                                                      size - PAIRWISE_HEAD, NULL, 0, datagram + 1,
                                                      session->slot->keys.receive) == 0;
}
