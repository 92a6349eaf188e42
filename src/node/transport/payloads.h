/* The kinds of payloads: for each its number, its handler and its security properties. The number is the first byte of
 * the payload; lower numbers than these are packets of the engine. Section 31 of docs/protocol.md has the formats.
 *
 * handler  A payload_handler. Only receive.c expands this column. An encrypted handshake never gets there, and the
 *          engine counts a plaintext one as invalid.
 * bound    The receiver's address is authenticated, so that a replay to another member has no effect. Who and Me are
 *          not bound, because the receiver need not be a member yet.
 * padded   Short payloads are padded with zeros, so that the challenge that they may draw is no larger. The handler
 *          must tolerate that: a padded Want also asks for events with the hash 0.
 * resend   Whether the payload is kept, to be sent again if the receiver does not know our session (sent.h). */
#ifndef SELKIE_NODE_TRANSPORT_PAYLOADS_H
#define SELKIE_NODE_TRANSPORT_PAYLOADS_H

#include "selkie/node.h"

/* The numbers 43 and 44 are retired. */
/* clang-format off */
#define PAYLOADS(X) \
    /* name           number  handler                     bound  padded resend */ \
    X(WHO,             32, who_receive_request,           false, true,  RESEND_ALWAYS) \
    X(ME,              33, receive_me,                    false, true,  RESEND_ALWAYS) \
    X(HANDSHAKE,       34, receive_for_engine,            false, false, RESEND_NEVER) \
    X(KNOWN,           35, event_repair_receive_known,    true,  false, RESEND_ALWAYS) \
    X(WANT,            36, event_repair_receive_want,     true,  true,  RESEND_ALWAYS) \
    X(EVENTS,          37, event_repair_receive_events,   true,  true,  RESEND_ALWAYS) \
    X(ASK,             38, event_repair_receive_ask,      true,  true,  RESEND_ALWAYS) \
    X(ANSWER,          39, queries_receive_answer,        true,  false, RESEND_ALWAYS) \
    X(RECEIPT,         40, queries_receive_receipt,       true,  true,  RESEND_ALWAYS) \
    X(SEGMENT,         41, inbox_receive,                 true,  false, RESEND_AT_START) \
    X(SEGMENT_ACK,     42, outbox_receive_ack,            true,  false, RESEND_NEVER) \
    X(CONFIRMATION,    45, propagation_receive,           true,  true,  RESEND_ALWAYS) \
    X(VOTE_REQUEST,    46, leader_receive_request,        true,  false, RESEND_ALWAYS) \
    X(VOTE_REPLY,      47, leader_receive_reply,          true,  false, RESEND_ALWAYS) \
    X(KV_DIGEST,       48, kv_repair_receive_digest,      true,  true,  RESEND_ALWAYS) \
    X(KV_CONFIRMATION, 49, kv_confirmations_receive,      true,  false, RESEND_ALWAYS) \
    X(REVOCATIONS,     50, revocations_receive,           true,  false, RESEND_ALWAYS) \
    X(REVOCATION_SUMS, 51, revocations_receive_summary,   true,  true,  RESEND_ALWAYS)
/* clang-format on */

enum payload_kind {
#define SELKIE_X(name, number, handler, bound, padded, resend) PAYLOAD_##name = (number),
    PAYLOADS(SELKIE_X)
#undef SELKIE_X
};

enum resend {
    RESEND_NEVER,
    RESEND_ALWAYS,
    RESEND_AT_START /* with PAYLOAD_AT_START. A channel retransmits anyway, but this speeds up its first segments */
};

enum { PAYLOAD_AT_START = 2 }; /* a flag in the second byte of a segment: no segment is acknowledged yet */

/* Handles a payload that has passed decryption and replay protection. It starts with its kind, so size is at least 1.
 * Everything after the kind is untrusted. */
typedef void payload_handler(selkie_node *node, const struct selkie_inet *from, const unsigned char *payload,
                             size_t size);

#endif
