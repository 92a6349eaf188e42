/* Runs the sessions of links: receives and sends frames, and ends the links that are finished or silent.
 *
 * A *session* lasts from one opening of a link to the next, and a *frame* is one message in it. Both ends send an
 * *opening* (Open or Accept) that describes their store, and then reconcile. Each end sends *Checked* once it has sent
 * all that the other lacked, and *Synced* if it is synced. A *temporary* link is not part of the tree, and closes after
 * that. To *break* a link is to give up its session, and open a new one after a delay. An *urgent* session sends
 * without the pause that batches updates. A *pending* frame is not acknowledged yet.
 *
 * Each frame begins with its *position* in the session, by which the receiver detects a lost frame. Frames travel on a
 * *channel* of messages/, which retransmits them. The field `peer` refers to the neighbour. The *horizon* of a member
 * is the time up to which it may have forgotten deletes. */
#ifndef SELKIE_NODE_KV_SESSION_H
#define SELKIE_NODE_KV_SESSION_H

#include "selkie/node.h"

/* A frame is its position in the session, and then records. All of it is untrusted. */
void kv_links_receive(selkie_node *node, const struct selkie_inet *sender, uint32_t session, const void *bytes,
                      size_t size);

/* Timer. Also call it when a neighbour has acknowledged frames. */
void kv_links_run(selkie_node *node);

#endif
