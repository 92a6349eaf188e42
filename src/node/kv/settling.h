/* Tells whether the version vector can be taken at its word, as waits.h needs.
 *
 * A delta can cover a delete whose tombstone is gone. The receiver then still shows the deleted value until anti-entropy
 * has found it. So the deltas of a session count as unsettled from its start, and again after UNSETTLED, until the
 * sender has sent SETTLED and anti-entropy is over. A member that applies such a delta warns its other neighbours in the
 * same way, until it has passed on its lists. */
#ifndef SELKIE_NODE_KV_SETTLING_H
#define SELKIE_NODE_KV_SETTLING_H

#include "node/kv/link.h"

/* Returns true if the entries are gone that the writes in our vector have replaced or deleted. */
bool kv_is_settled(const selkie_node *node);

/* A delta from this link has advanced our vector. */
void kv_settling_note_delta(selkie_node *node, struct kv_link *link);

/* A frame from this link has been handled. */
void kv_settling_note_frame(selkie_node *node, struct kv_link *link);

/* Write UNSETTLED before the deltas of a frame, and SETTLED after its lists, if they are due. */
void kv_settling_write_start(struct kv_link *link, struct selkie_writer *out);
void kv_settling_write_end(const selkie_node *node, struct kv_link *link, struct selkie_writer *out);

/* Returns true if SETTLED is due. */
bool kv_settling_may_end(const selkie_node *node, const struct kv_link *link);

#endif
