/* The replicated key-value store; selkie/kv.h is the public interface, and section 39 of docs/protocol.md has the
 * rules. From the bottom up:
 *
 *   the data       entries.h and writers.h (the version vector), indexed by tree.h; clock.h
 *   local changes  access.h, own_writers.h, expiry.h, ephemeral.h; reports.h tells the host
 *   replication    backlog.h is what a receiver lacks; deltas.h and anti_entropy.h exchange it as records.h
 *   neighbours     link.h, link_sender.h, link_receiver.h; topology.h and repair.h choose them; synced.h
 *   waiting        waits.h, settling.h
 *   the file       file_format.h, file_writer.h, file_loader.h
 *
 * A member that lacks an entry that its version vector covers deletes that entry everywhere. So no entry is ever dropped
 * to make room, and without memory the vector does not advance. */
#ifndef SELKIE_NODE_KV_KV_H
#define SELKIE_NODE_KV_KV_H

#include "selkie/node.h"

/* Creates the store if the options ask for it. Returns 0 or NO_MEMORY. The other functions do nothing without it. */
int kv_init(selkie_node *node, const struct selkie_node_options *options);
void kv_free(selkie_node *node);

/* Handles a notification of the engine. */
void kv_notify(selkie_node *node, const struct selkie_notification *notification);

/* This process has not run for this long. */
void kv_paused(selkie_node *node, uint64_t duration_us);

/* The handler of DEADLINE_KV. The timers themselves run in kv_deliver, when no report refers to an entry or writer. */
void kv_mark_due(selkie_node *node);

/* Takes one step: a callback of the host, a received frame, or the timers. Returns false if there is nothing to do. */
bool kv_deliver(selkie_node *node);

/* This node starts to leave. kv_is_in_flight returns true until its file is synced, a neighbour has its writes, and
 * its waits have ended. */
void kv_hand_over(selkie_node *node);
bool kv_is_in_flight(const selkie_node *node);

#endif
