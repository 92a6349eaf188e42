/* One function for each transition between the states of peer_state.h. They only carry it out: data_wait.h decides when
 * a wait begins and ends, and peer_diff.h which change is due. If there is no memory for its change, a transition does
 * not happen, and leaves a gap (change_queue.h). */
#ifndef SELKIE_NODE_MEMBERS_PEER_TRANSITIONS_H
#define SELKIE_NODE_MEMBERS_PEER_TRANSITIONS_H

#include "node/members/peer_state.h"

/* Returns true if the engine has the data of this run. Data that the history has kept does not count: it may be that of
 * another member at this address. */
bool peer_has_data(const selkie_node *node, const struct selkie_member *member);

/* Describes a member for LEFT, FAILED and FORGOTTEN. A peer ends as the run that the host knows, unless the host wants
 * moves (P31.69). It is no peer afterwards, so a later FORGOTTEN describes the latest run. */
struct selkie_node_member peer_describe_end(const selkie_node *node, const struct selkie_member *member);

/* ---- Transitions that report nothing ---- */

/* NONE -> JOINING, LISTED -> RESTARTING. A wait that is under way keeps its start. */
void peer_begin_wait(selkie_node *node, uint32_t slot, uint64_t since_us);

/* Counts the wait that is under way from a later time. */
void peer_extend_wait(selkie_node *node, uint32_t slot, uint64_t since_us);

/* NONE -> CRASH_LOOP, right after peer_end. */
void peer_begin_crash_loop(selkie_node *node, uint32_t slot, uint64_t since_us);

/* JOINING or CRASH_LOOP -> NONE, RESTARTING -> LISTED. The caller then reports what has changed. */
void peer_end_wait(selkie_node *node, uint32_t slot);

/* UNLISTED -> LISTED, for late data that equals what we have reported. */
void peer_confirm_labels(selkie_node *node, uint32_t slot);

/* Notes what the host knows from the previous run of this node. The member must have a row. */
void peer_restore(selkie_node *node, uint32_t slot, enum reported_status status);

/* Any state -> NONE, for a slot that the engine has released. */
void peer_clear(selkie_node *node, uint32_t slot);

/* ---- Transitions that report a change. During a gap, only peer_forget reports one ---- */

/* NONE -> LISTED or UNLISTED. Reports JOINED. */
void peer_join(selkie_node *node, const struct selkie_member *member);

/* Reports any other change of a live member. A peer that is not waiting becomes LISTED if we have its data, and
 * otherwise UNLISTED. */
void peer_update(selkie_node *node, enum selkie_node_change change, const struct selkie_member *member);

/* Reports SUSPECTED for the run that the host knows, unless the host knows that already. The peer stays RESTARTING. */
void peer_suspect_previous_run(selkie_node *node, const struct selkie_member *member);

/* Reports a peer as UPDATED, although it has not changed (P31.70). If that is not possible now, sets is_repeat_due. */
void peer_repeat(selkie_node *node, const struct selkie_member *peer);

/* Any state -> NONE. Reports LEFT or FAILED. Returns false if it has not. */
bool peer_end(selkie_node *node, enum selkie_node_change change, const struct selkie_member *member);

/* Any state -> NONE. Reports FORGOTTEN, and before it the member's end, if the host still knows the member as live
 * (P31.49). Does nothing, and returns false, if the host does not know the member, or if its end cannot be queued. */
bool peer_forget(selkie_node *node, const struct selkie_member *member);

/* Any state -> NONE, for `failed`. Reports MOVED: `live` is that member at a new address. */
void peer_move(selkie_node *node, const struct selkie_member *failed, const struct selkie_member *live);

#endif
