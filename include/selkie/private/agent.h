/* What an agent publishes in its member data beyond what programs can. This directory is only for selkie's own
 * programs: it is not installed, and can change in any release. */
#ifndef SELKIE_PRIVATE_AGENT_H
#define SELKIE_PRIVATE_AGENT_H

#include "selkie/node.h"

/* An entry in the list of instances in member data. */
struct selkie_node_entry {
    struct selkie_node_instance instance;
    bool has_record; /* the agent describes the instance further in the store */
};

/* Like selkie_node_set_instance and selkie_node_next_instance, but with `has_record`. */
SELKIE_API int selkie_node_set_entry(selkie_node *node, const struct selkie_node_entry *entry) SELKIE_CHECK;
SELKIE_API bool selkie_node_next_entry(const struct selkie_node_member *member, struct selkie_cursor *cursor,
                                       struct selkie_node_entry *entry);

/* The reason with which a program publishes the maintenance of its agent (P45.10). Members of all versions see it, so
 * it must not change. */
#define SELKIE_MACHINE_MAINTENANCE "set by the agent of its machine"

/* Instances and digests leave room for maintenance, or fail with TOO_LARGE. While this is allowed, they may use that
 * room, as tags always may. */
SELKIE_API void selkie_node_allow_reserve(selkie_node *node, bool is_allowed);

/* Sets what selkie_node_record_digest returns for this node, and announces `state`: the hash of the addresses, drains
 * and failures in our records, or 0. TOO_LARGE, LEAVING, NO_MEMORY. */
SELKIE_API int selkie_node_announce_records(selkie_node *node, uint32_t digest, uint32_t state) SELKIE_CHECK;

/* Returns the digest of the records in which an agent describes its instances in the store, or 0 if it has none. */
SELKIE_API uint32_t selkie_node_record_digest(const struct selkie_node_member *member);

/* Sets the code of this agent's first local problem, or 0 for none. The member data has the code whenever there is
 * space, so no call fails because of it. It causes no change on other members. LEAVING,
 * NO_MEMORY. */
SELKIE_API int selkie_node_set_problem(selkie_node *node, uint8_t code) SELKIE_CHECK;

/* Returns true if this node has refused packets or handshakes for their key or credential within this time, and each
 * of their senders has become alive since. The node remembers only the latest few senders. */
SELKIE_API bool selkie_node_have_refused_senders_joined(const selkie_node *node, uint64_t within_us);

/* Returns the code that the member at this address publishes, or 0 if it has none, has failed or has left. */
SELKIE_API uint8_t selkie_node_problem(const selkie_node *node, const struct selkie_inet *address);

/* Writes the answer to the query `selkie:services` (P32.44), and returns its size. It must not change the node. */
typedef size_t selkie_node_explainer(void *context, char *answer, size_t capacity);

/* Replaces selkie_host.explain_service, with which the node can ask only about the entries of its member data. */
SELKIE_API void selkie_node_set_explainer(selkie_node *node, selkie_node_explainer *explain, void *context);

/* Declares this member disposable: once it has been down for so long, other members forget it. They then list it as
 * left, and report no change. 0: never. At most a day. INVALID, TOO_LARGE, LEAVING,
 * NO_MEMORY. */
SELKIE_API int selkie_node_set_forget_after(selkie_node *node, uint64_t duration_us) SELKIE_CHECK;

#endif
