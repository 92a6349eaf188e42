/* The part of selkie/deprecated.h for nodes, libuv and threads. selkie/node.h includes this header, unless
 * SELKIE_NO_DEPRECATED is defined. */
#ifndef SELKIE_DEPRECATED_NODE_H
#define SELKIE_DEPRECATED_NODE_H

#include "selkie/node.h"

#ifdef __cplusplus
extern "C" {
#endif

struct selkie_thread_notification;
struct selkie_thread;
struct selkie_thread_options;
struct selkie_uv;

/* ---- Renamed ----------------------------------------------------------------------------------------------------- */

#define SELKIE_KV_COMPLAINT_SIZE 160u
#define SELKIE_THREAD_COMPLAINT_SIZE 512u

#define SELKIE_CLEAR_REFUSE SELKIE_PLAINTEXT_REFUSE
#define SELKIE_CLEAR_ACCEPT SELKIE_PLAINTEXT_ACCEPT
#define SELKIE_CLEAR_SEND SELKIE_PLAINTEXT_SEND

#define SELKIE_NEWS_LOG SELKIE_THREAD_NOTIFY_LOG
#define SELKIE_NEWS_MEMBER SELKIE_THREAD_NOTIFY_MEMBER
#define SELKIE_NEWS_EVENT SELKIE_THREAD_NOTIFY_EVENT
#define SELKIE_NEWS_QUESTION SELKIE_THREAD_NOTIFY_QUERY
#define SELKIE_NEWS_REPLY SELKIE_THREAD_NOTIFY_REPLY
#define SELKIE_NEWS_MISSED SELKIE_THREAD_NOTIFY_MISSED
#define SELKIE_NEWS_MESSAGE SELKIE_THREAD_NOTIFY_MESSAGE
#define SELKIE_NEWS_LOST SELKIE_THREAD_NOTIFY_LOST
#define SELKIE_NEWS_LEADER SELKIE_THREAD_NOTIFY_DEPRECATED_LEADER
#define SELKIE_NEWS_STATE SELKIE_THREAD_NOTIFY_STATE
#define SELKIE_NEWS_OWNERS SELKIE_THREAD_NOTIFY_OWNERS
#define SELKIE_NEWS_REQUEST SELKIE_THREAD_NOTIFY_REQUEST
#define SELKIE_NEWS_RESPONSE SELKIE_THREAD_NOTIFY_RESPONSE
#define SELKIE_NEWS_CANCELLED SELKIE_THREAD_NOTIFY_CANCELLED
#define SELKIE_NEWS_ELECTION SELKIE_THREAD_NOTIFY_ELECTION
#define SELKIE_NEWS_HEARTBEAT SELKIE_THREAD_NOTIFY_HEARTBEAT
#define SELKIE_NEWS_KV_CHANGED SELKIE_THREAD_NOTIFY_KV_CHANGED
#define SELKIE_NEWS_KV_SYNCED SELKIE_THREAD_NOTIFY_KV_SYNCED
#define SELKIE_NEWS_KV_WAITED SELKIE_THREAD_NOTIFY_KV_WAITED

SELKIE_API const char *selkie_node_options_complaint(const struct selkie_node_options *options);
SELKIE_API const char *selkie_node_kv_complaint(const selkie_node *node, const struct selkie_kv_entry *entry,
                                                char *text);
SELKIE_API int selkie_node_answer_cut(selkie_node *node, uint64_t query, const void *answer, size_t size);
SELKIE_API int selkie_node_set_clear(selkie_node *node, enum selkie_plaintext plaintext) SELKIE_CHECK;
SELKIE_API void selkie_node_found(selkie_node *node, uint32_t lookup, const struct selkie_inet *addresses,
                                  size_t count);
SELKIE_API void selkie_node_not_found(selkie_node *node, uint32_t lookup, const char *why);

SELKIE_API const char *selkie_uv_complaint(const struct selkie_uv *handle);
SELKIE_API void selkie_uv_found(struct selkie_uv *handle, uint32_t lookup, const char *hosts);

SELKIE_API void selkie_news_free(struct selkie_thread_notification *notification);
SELKIE_API void selkie_news_acknowledge(struct selkie_thread_notification *notification);
SELKIE_API void selkie_news_reject(struct selkie_thread_notification *notification, const char *reason);
SELKIE_API int selkie_news_respond(struct selkie_thread_notification *notification, const void *payload, size_t size);

/* Like selkie_thread_new, but returns the node, or NULL on failure. */
SELKIE_API struct selkie_thread *selkie_thread_start(const struct selkie_thread_options *options,
                                                     char message[SELKIE_ERRMSG_SIZE]) SELKIE_CHECK;

/* ---- Services with one instance: superseded by the instances of selkie/services.h -------------------------------- */

struct selkie_node_service {
    size_t struct_size;
    const char *name; /* a DNS label: up to 63 letters, digits and hyphens. Case-insensitive */
    enum selkie_service_state state;
    uint16_t port;   /* 0: the service is defined by the tag `service`, and there is no tag `port` */
    bool is_passing; /* whether it is healthy, also while it is draining */

    /* Reserved for future fields. Must be zero. */
    const void *reserved_pointers[2];
    uint64_t reserved_numbers[4];
};

/* Iterates over the services of a member, like selkie_node_next: one instance of each service, and only instances at
 * the member's own address. selkie_node_next_instance gives all of them. The pointers in *service are valid as long as
 * the pointers in *member. */
#define selkie_node_next_service(member, cursor, service)                                                              \
    selkie_node_next_service_((member), (cursor), (service), sizeof *(service))
SELKIE_API bool selkie_node_next_service_(const struct selkie_node_member *member, struct selkie_cursor *cursor,
                                          struct selkie_node_service *service, size_t struct_size);

/* Short forms for a service with one instance at the member's address. Setting a service replaces all of its instances;
 * removing and draining apply to all of them. */
SELKIE_API int selkie_node_set_service(selkie_node *node, const char *name, uint16_t port,
                                       bool is_passing) SELKIE_CHECK;
SELKIE_API int selkie_node_remove_service(selkie_node *node, const char *name) SELKIE_CHECK;
SELKIE_API int selkie_node_drain_service(selkie_node *node, const char *name, bool is_draining) SELKIE_CHECK;
SELKIE_API int selkie_thread_set_service(struct selkie_thread *thread, const char *name, uint16_t port,
                                         bool is_passing) SELKIE_CHECK;

/* ---- The unnamed election: superseded by selkie/election.h, whose guarantees it has ------------------------------ */

/* host.leader and SELKIE_NEWS_LEADER report each change of the leader, before `election` does. NULL: there is none. */
struct selkie_node_leader {
    size_t struct_size;
    struct selkie_inet address; /* and the generation */
    bool is_self;               /* this node leads */
    uint64_t term;              /* with a quorum, higher than that of every earlier leader */

    /* Reserved for future fields. Must be zero. */
    const void *reserved_pointers[2];
    uint64_t reserved_numbers[4];
};

/* Lets this node lead and vote, or no longer. With a quorum, it leads only while that many voters vote for it, itself
 * included. Pass more than half of the voters, and the same number everywhere. 0: it leads without votes.
 *
 * A new voter casts its first vote after 3.2 s. A leader steps down if its quorum changes from or to 0. TOO_LARGE:
 * name, tags and services leave no room for the term, 10 bytes. LEAVING, NO_MEMORY. */
SELKIE_API int selkie_node_set_can_lead(selkie_node *node, bool can_lead, uint32_t quorum) SELKIE_CHECK;

/* Returns the leader, also on nodes that cannot lead. Returns false and leaves *leader unchanged if there is none, or
 * if this node does not know it yet. is_self is checked against the lease at the time of this call; another member may
 * have stopped leading some seconds ago. */
#define selkie_node_leader(node, leader) selkie_node_leader_((node), (leader), sizeof *(leader))
SELKIE_API bool selkie_node_leader_(const selkie_node *node, struct selkie_node_leader *leader, size_t struct_size);

/* Returns how many members that are alive can lead, including this one. */
SELKIE_API uint32_t selkie_node_leader_candidates(const selkie_node *node);

/* Returns how many voters this node knows, including itself and those that are suspect or have failed. The quorum has
 * to be more than half of this number, and the node logs a warning while it is not. */
SELKIE_API uint32_t selkie_node_leader_voters(const selkie_node *node);

/* Like selkie_node_raise_election_term. */
SELKIE_API int selkie_node_raise_term(selkie_node *node, uint64_t term) SELKIE_CHECK;

SELKIE_API int selkie_thread_set_can_lead(struct selkie_thread *thread, bool can_lead, uint32_t quorum) SELKIE_CHECK;
SELKIE_API int selkie_thread_raise_term(struct selkie_thread *thread, uint64_t term) SELKIE_CHECK;
#define selkie_thread_leader(thread, leader) selkie_thread_leader_((thread), (leader), sizeof *(leader))
SELKIE_API bool selkie_thread_leader_(struct selkie_thread *thread, struct selkie_node_leader *leader,
                                      size_t struct_size);

#ifdef __cplusplus
}
#endif
#endif
