/* Cluster events of all types, as handlers and `selkie monitor` receive them. */
#ifndef SELKIE_AGENT_EVENTS_EVENT_H
#define SELKIE_AGENT_EVENTS_EVENT_H

#include "agent/events/accusers.h"
#include "agent/events/roster.h"
#include "cli/json.h"
#include "selkie/node.h"

/* Member event types: the node's change, our name, and Serf's name or NULL. */
#define MEMBER_OCCURRENCES(X)                                                                                          \
    X(JOINED, "member-join", "member-join")                                                                            \
    X(RESTARTED, "member-join", "member-join")                                                                         \
    X(UPDATED, "member-update", "member-update")                                                                       \
    X(SUSPECTED, "member-suspect", NULL)                                                                               \
    X(RECOVERED, "member-recover", NULL)                                                                               \
    X(LEFT, "member-left", "member-leave")                                                                             \
    X(FAILED, "member-failed", "member-failed")                                                                        \
    X(FORGOTTEN, "member-forgotten", "member-reap")                                                                    \
    X(MOVED, "member-join", "member-join")

/* Service event types. */
#define SERVICE_OCCURRENCES(X)                                                                                         \
    X("service-passing")                                                                                               \
    X("service-failing")                                                                                               \
    X("service-draining")                                                                                              \
    X("service-removed")

struct occurrence {
    const char *kind;                   /* "member-join", "service-failing", "leader", "event" or "query" */
    const char *serf_kind;              /* "member-join", "user" or "query"; NULL: Serf does not have it */
    struct selkie_node_member member;   /* that joined, leads, or sent the event; see occurrence_has_member */
    const struct accusers *accusers;    /* of a failed member; NULL: none */
    struct selkie_node_service service; /* of that member; its name is NULL unless this is a service event */
    const char *name;                   /* of a custom event or query; otherwise NULL */
    const void *payload;                /* any bytes, followed by a NUL */
    size_t payload_size;
    uint64_t time;  /* the Lamport time of a custom event or query */
    uint64_t query; /* the number of a query */
    uint64_t timeout_us;
    bool is_about_leader;
    uint64_t term; /* of the leader; 0: there is none */
};

/* Returns false if this change has no event type. */
bool occurrence_from_change(struct occurrence *occurrence, enum selkie_node_change change,
                            const struct selkie_node_member *member);
struct occurrence occurrence_from_service(const struct selkie_node_member *member, const struct service_news *news);

/* A `leader` with term 0 means that there is no leader. */
struct occurrence occurrence_from_leader(const selkie_node *node, const struct selkie_node_leader *leader);

/* Returns false for the event that there is no leader any more. */
bool occurrence_has_member(const struct occurrence *occurrence);

/* Returns "passing", "failing", "draining" or "removed". */
const char *occurrence_service_state(const struct occurrence *occurrence);

/* Returns true if both events are about services with the same name, or neither is about a service. */
bool occurrence_same_service(const struct occurrence *one, const struct occurrence *other);

struct occurrence occurrence_from_event(const selkie_node *node, const struct selkie_node_event *event);
struct occurrence occurrence_from_question(const selkie_node *node, const struct selkie_node_question *question);

/* Returns the size of the event's strings and payload. */
size_t occurrence_room(const struct occurrence *occurrence);

/* Returns a deep copy, whose strings and payload are stored in `buffer`. */
struct occurrence occurrence_copy(const struct occurrence *occurrence, char *room);

/* Returns the event as JSON, in the format of docs/api.md. */
json_t *occurrence_describe(const struct occurrence *occurrence);

#endif
