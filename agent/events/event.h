/* Cluster events of all types, as handlers and `selkie monitor` receive them. */
#ifndef SELKIE_AGENT_EVENTS_EVENT_H
#define SELKIE_AGENT_EVENTS_EVENT_H

#include "agent/events/accusers.h"
#include "agent/events/roster.h"
#include "cli/json.h"
#include "selkie/node.h"

/* The leader of an election. */
struct agent_leader {
    struct selkie_inet address;
    bool is_self;
    uint64_t term; /* 0: there is no leader */
};

/* Member event types: the node's change, our name, and Serf's name or NULL. */
#define MEMBER_EVENT_TYPES(X)                                                                                          \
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
#define SERVICE_EVENT_TYPES(X)                                                                                         \
    X("service-passing")                                                                                               \
    X("service-starting")                                                                                              \
    X("service-failing")                                                                                               \
    X("service-draining")                                                                                              \
    X("service-removed")

enum { ELECTION_NAME_SIZE = 64 };

struct agent_event {
    const char *kind;                     /* "member-join", "service-failing", "leader", "event" or "query" */
    const char *serf_kind;                /* "member-join", "user" or "query"; NULL: Serf does not have it */
    struct selkie_node_member member;     /* that joined, leads, or sent the event; see agent_event_has_member */
    const struct accusers *accusers;      /* of a failed member; NULL: none */
    struct selkie_node_instance instance; /* of that member; its service is NULL unless this is a service event */
    const char *name;                     /* of a custom event or query; otherwise NULL */
    const char *certified_name;           /* of its sender; NULL: it is not signed */
    const void *payload;                  /* any bytes, followed by a NUL */
    size_t payload_size;
    uint64_t time;  /* the Lamport time of a custom event or query */
    uint64_t query; /* the number of a query */
    uint64_t timeout_us;
    bool is_about_leader;
    uint64_t term;                     /* of the leader; 0: there is none */
    char election[ELECTION_NAME_SIZE]; /* in lower case; "": the unnamed election */
};

/* Returns false if this change has no event type. */
bool agent_event_from_change(struct agent_event *event, enum selkie_node_change change,
                             const struct selkie_node_member *member);
struct agent_event agent_event_from_service(const struct selkie_node_member *member,
                                            const struct service_change *service_change);

/* A `leader` with term 0 means that there is no leader. */
struct agent_event agent_event_from_leader(const selkie_node *node, const char *election,
                                           const struct agent_leader *leader);

/* Returns false for the event that there is no leader any more. */
bool agent_event_has_member(const struct agent_event *event);

/* Returns "passing", "starting", "failing", "draining" or "removed". */
const char *agent_event_service_state(const struct agent_event *event);

/* Returns true if both events are about the same instance of a member, or neither is about a service. */
bool agent_event_same_service(const struct agent_event *one, const struct agent_event *other);

struct agent_event agent_event_from_custom(const selkie_node *node, const struct selkie_node_event *event);
struct agent_event agent_event_from_query(const selkie_node *node, const struct selkie_node_incoming_query *question);

/* Returns the size of the event's strings and payload. */
size_t agent_event_copy_size(const struct agent_event *event);

/* Returns a deep copy, whose strings and payload are stored in `buffer`. */
struct agent_event agent_event_copy(const struct agent_event *event, char *buffer);

/* Returns the event as JSON, in the format of docs/api.md. */
json_t *agent_event_describe(const struct agent_event *event);

#endif
