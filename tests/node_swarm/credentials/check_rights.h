/* The invariants of names and rights. They hold at every process that has no shared key, whoever relays what.
 *
 *   rights-admission  An intruder without a credential of the cluster is never listed with data, and nothing that it
 *                     sends is delivered. It gets no datagram of a session, and without the gate key no answer at all.
 *   rights-names      Members, events, queries, messages and entries have the certified name of their true origin, and
 *                     a member has a name that its certificate covers. An answer is from the member that it names.
 *                     An endorser without store:* becomes the author of its copies.
 *   rights-data       No member is listed with tags or services beyond its rights, or owns a key or a job without one.
 *   rights-events     No event or query is delivered whose sender lacks the right, or whose signature is wrong. Nobody
 *                     changes keys with a query.
 *   rights-elections  An intruder is nobody's leader, and raises no term. leader-stable covers its handovers.
 *   rights-store      No entry is written or deleted by a member that lacks the right, or with a wrong signature. In a
 *                     settled cluster, no intruder brings back a value that a process has seen deleted or replaced. */
#ifndef NODE_SWARM_CREDENTIALS_CHECK_RIGHTS_H
#define NODE_SWARM_CREDENTIALS_CHECK_RIGHTS_H

#include "node_swarm/basics.h"

enum { INTRUDER_KEY_COUNT = 2 };

struct rights_view {
    uint16_t entries[INTRUDER_KEY_COUNT]; /* the serial of the mark that each key of the intruders had last */
};

/* These return true if the notification is from an intruder, and so is not for the checks of the workload. */
bool rights_on_event(struct process *process, const struct selkie_node_event *event);
bool rights_on_message(struct process *process, const struct selkie_node_message *message);
bool rights_on_entry(struct process *process, const struct selkie_kv_entry *entry);

/* A process shows a new value of the workload. */
void rights_on_value(struct process *process, unsigned key, const struct selkie_kv_entry *entry, bool has_ended_before);

void rights_on_change(struct process *process, const struct selkie_node_member *member);
void rights_on_leader(struct process *process, const struct selkie_inet *leader, uint64_t term);

/* Callbacks of the host. The workload's only queries are those of rights_send_query. */
void rights_on_query(void *ctx, const struct selkie_node_incoming_query *query);
void rights_on_reply(void *ctx, const struct selkie_node_reply *reply);
const char *rights_on_key_change(void *ctx, const struct selkie_node_key_change *change);
void rights_send_query(struct process *process);
void rights_start_queries(struct world *world);

/* Notes what a process shows of the intruders' keys, when it has read a file or is about to exclude an intruder. */
void rights_note_entries(struct process *process);

/* Is called twice a second. */
void rights_check_process(struct process *process);

#endif
