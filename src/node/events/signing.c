#include "node/events/signing.h"

#include "base/panic.h"
#include "node/core/codec.h"
#include "node/core/state.h"

enum { QUOTA_BYTES = EVENTS_BYTES / 8 }; /* per period. The log retains events from two periods at most */

_Static_assert((int)EVENT_MAX <= (int)SIGNED_OBJECT_MAX, "every event can be signed");

/* ---- Rights (P42.9) ---- */

/* Returns the right that the sender of an event needs, or RIGHT_NONE if any member may send it. `name` is read only for
 * a query. Of the built-in queries, only the reach query and the key query need a right. */
static enum right right_for(uint8_t kind, const char *name) {
    if (kind != EVENT_KIND_QUERY) {
        return kind == EVENT_KIND_PLAIN ? RIGHT_EVENT : RIGHT_NONE;
    }
    if (strcmp(name, REACH_QUERY) == 0) {
        return RIGHT_OPERATE;
    }
    return query_is_reserved(name) && strcmp(name, KEY_QUERY) != 0 ? RIGHT_NONE : RIGHT_EVENT;
}

static bool is_key_query_without_key(const selkie_node *node, uint8_t kind, const char *name) {
    return kind == EVENT_KIND_QUERY && strcmp(name, KEY_QUERY) == 0 && !trust_accepts_unsigned(node);
}

/* A revoked member may not even send the events that need no right. */
int event_require_right(selkie_node *node, uint8_t kind, const char *name) {
    const enum right right = right_for(kind, name);
    if (right == RIGHT_NONE) {
        return trust_is_revoked(node) ? SELKIE_NODE_E_REVOKED : 0;
    }
    const int error = trust_require(node, right, name);
    if (error != 0) {
        return error;
    }
    return is_key_query_without_key(node, kind, name) ? SELKIE_NODE_E_INVALID : 0;
}

bool may_send_events(const struct certificate *certificate) {
    return certificate == NULL || rights_allow(certificate->rights, RIGHT_EVENT, NULL);
}

/* P42.12: a signer without an `event` right can still send built-in queries and empty events. The quota keeps it from
 * filling the event log with those. All quotas start afresh after each EVENT_RETENTION. Signers whose names have the
 * same hash share a quota. */
bool event_quota_spend(selkie_node *node, const struct certificate *signer, size_t size) {
    struct event_quota *quota = &node->events.quota;
    if (may_send_events(signer)) {
        return true;
    }
    if (node->now - quota->period_start >= EVENT_RETENTION) {
        *quota = (struct event_quota){.period_start = node->now};
    }
    uint32_t *spent = &quota->spent[codec_hash(0, signer->name, strlen(signer->name)) % QUOTA_BUCKETS];
    if (*spent >= QUOTA_BYTES) {
        return false;
    }
    *spent += (uint32_t)event_log_footprint(size);
    return true;
}

/* ---- Signing (P42.7) ---- */

size_t event_size_for(const selkie_node *node, size_t text_size) {
    const size_t size = event_head_size(node_self(node)) + text_size;
    return trust_own(node) != NULL ? size + sizeof(uint16_t) + trust_own(node)->size + SIGNATURE_SIZE : size;
}

/* With a certificate, the body is preceded by its size, and followed by the certificate and the signature (P42.7). */
size_t event_encode(const selkie_node *node, unsigned char bytes[EVENT_MAX], struct event_header *head) {
    const struct certificate *own = trust_own(node);
    struct selkie_writer writer = {bytes, EVENT_MAX, false};
    (void)event_head_put(&writer, head->kind | (own != NULL ? EVENT_KIND_SIGNED : 0), head->time, &head->sender);
    if (own != NULL) {
        selkie_put_u16(&writer, (uint16_t)head->text_size);
    }
    selkie_put(&writer, head->text, head->text_size);
    if (own != NULL) {
        unsigned char signature[SIGNATURE_SIZE];
        selkie_put(&writer, own->bytes, own->size);
        trust_sign(node, signature, CONTEXT_EVENT, bytes, EVENT_MAX - writer.left);
        selkie_put(&writer, signature, sizeof signature);
    }
    SELKIE_ASSERT(!writer.failed);
    (void)event_head_read(bytes, EVENT_MAX - writer.left, head);
    head->certificate.authority = own != NULL ? own->authority : 0;
    return EVENT_MAX - writer.left;
}

/* ---- Verifying ---- */

const struct certificate *event_signer(const struct event_header *head) {
    return head->certificate.authority != 0 ? &head->certificate : NULL;
}

/* Returns SELKIE_NEW to accept the event, SELKIE_KNOWN to drop only this event, and SELKIE_REFUSED to drop the rest of
 * its packet too. Only a forged signature gets SELKIE_REFUSED. The other faults can occur in packets of an honest
 * member, which may lack a revocation that we have, or may still accept the shared key. */
enum selkie_verdict event_verify(selkie_node *node, struct event_header *head, const void *bytes, size_t size) {
    struct certificate *certificate = &head->certificate;
    const char *name = (const char *)head->text;
    if (node->trust == NULL || (certificate->bytes == NULL && trust_accepts_unsigned(node))) {
        return SELKIE_NEW;
    }
    if (certificate->bytes == NULL || trust_verify(node, certificate) != CERTIFICATE_VALID) {
        problem_report(node, PROBLEM_UNAUTHENTIC, NULL, "an event has no valid certificate");
        return SELKIE_KNOWN;
    }
    const size_t signed_size = size - SIGNATURE_SIZE;
    if (!signature_is_valid((const unsigned char *)bytes + signed_size, CONTEXT_EVENT, bytes, signed_size,
                            certificate->signing_key)) {
        problem_report(node, PROBLEM_UNAUTHENTIC, NULL, "the signature of an event is not valid");
        return SELKIE_REFUSED;
    }
    const enum right right = right_for(head->kind, name);
    if (right != RIGHT_NONE && !trust_check_right(node, certificate, right, name)) {
        return SELKIE_KNOWN;
    }
    if (is_key_query_without_key(node, head->kind, name)) {
        return SELKIE_KNOWN; /* no problem to report: the sender has the right, and still has a shared key itself */
    }
    return SELKIE_NEW;
}
