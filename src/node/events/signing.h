/* Signatures and rights of events, queries and markers. Section 42 of docs/protocol/credentials.md has the format and
 * the rules.
 *
 * A *strict* node has a certificate and no shared key; trust_accepts_unsigned is true for all other nodes. The *key
 * query* rotates shared keys, so a strict node refuses it. */
#ifndef SELKIE_NODE_EVENTS_SIGNING_H
#define SELKIE_NODE_EVENTS_SIGNING_H

#include "node/events/head.h"
#include "selkie/node.h"

enum { QUOTA_BUCKETS = 16 };

/* What signers without an `event` right have added to the log, by a hash of their certificate's name. */
struct event_quota {
    uint64_t period_start;
    uint32_t spent[QUOTA_BUCKETS];
};

/* ---- Our own events. They are signed if we have a certificate ---- */

/* Returns the size of our event with a body of this size. */
size_t event_size_for(const selkie_node *node, size_t text_size);

/* Writes an event with the kind, time, sender and body of *head, and replaces *head with what receivers will read. The
 * event must fit. Returns its size. */
size_t event_encode(const selkie_node *node, unsigned char bytes[EVENT_MAX], struct event_header *head);

/* Returns 0 if we may send this event, or NOT_ALLOWED, REVOKED or INVALID. */
int event_require_right(selkie_node *node, uint8_t kind, const char *name);

/* ---- The events of others ---- */

/* Checks the signature and the right of a well-formed event, and sets the authority of its certificate. Returns
 * SELKIE_NEW if the event may be delivered and relayed. */
enum selkie_verdict event_verify(selkie_node *node, struct event_header *head, const void *bytes, size_t size);

/* Returns the verified certificate of an event, or NULL. */
const struct certificate *event_signer(const struct event_header *head);

/* Returns true if the certificate allows any event. NULL stands for a shared key, which does. */
bool may_send_events(const struct certificate *certificate);

/* Charges an event to its signer, who may be NULL. Returns false if the signer has used up its quota. */
bool event_quota_spend(selkie_node *node, const struct certificate *signer, size_t size);

#endif
