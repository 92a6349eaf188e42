/* Events in the cluster, for handlers and `selkie monitor`. */
#ifndef SELKIE_AGENT_EVENTS_EVENT_H
#define SELKIE_AGENT_EVENTS_EVENT_H

#include "agent/events/accusers.h"
#include "agent/events/roster.h"
#include "cli/json.h"
#include "selkie/node.h"

/* Kinds of changes of members: that of the node, the name here, the name in Serf; NULL: Serf has none. */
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

/* Kinds of changes of services. */
#define SERVICE_OCCURRENCES(X)                                                                                         \
    X("service-passing")                                                                                               \
    X("service-failing")                                                                                               \
    X("service-draining")                                                                                              \
    X("service-removed")

struct occurrence {
    const char *kind;                   /* "member-join", "service-failing", "leader", "event" or "query" */
    const char *serf_kind;              /* "member-join", "user" or "query"; NULL: Serf does not have it */
    struct selkie_node_member member;   /* that joined, leads, or sent the event; see occurrence_has_member */
    const struct accusers *accusers;    /* of a member that failed; NULL: nobody */
    struct selkie_node_service service; /* of that member; its name is NULL if none is meant */
    const char *name;                   /* of an event or query; NULL: it is about something else */
    const void *payload;                /* any bytes, and a zero behind them */
    size_t payload_size;
    uint64_t time;  /* of an event or query: its Lamport time */
    uint64_t query; /* its number, if it is one */
    uint64_t timeout_us;
    bool is_about_leader;
    uint64_t term; /* of the leader; 0: there is none */
};

/* False: nobody is told of this change. */
bool occurrence_from_change(struct occurrence *occurrence, enum selkie_node_change change,
                            const struct selkie_node_member *member);
struct occurrence occurrence_from_service(const struct selkie_node_member *member, const struct service_news *news);

/* `leader` with the term 0: there is none. */
struct occurrence occurrence_from_leader(const selkie_node *node, const struct selkie_node_leader *leader);

/* Returns false if there is no leader any more. */
bool occurrence_has_member(const struct occurrence *occurrence);

/* Returns "passing", "failing", "draining" or "removed". */
const char *occurrence_service_state(const struct occurrence *occurrence);

/* Returns true if both are about services with the same name, or none is about a service. */
bool occurrence_same_service(const struct occurrence *one, const struct occurrence *other);

struct occurrence occurrence_from_event(const selkie_node *node, const struct selkie_node_event *event);
struct occurrence occurrence_from_question(const selkie_node *node, const struct selkie_node_question *question);

/* Returns how many bytes its texts and its payload take. */
size_t occurrence_room(const struct occurrence *occurrence);

/* Returns a copy that points to copies of its texts, which are put into `room`. */
struct occurrence occurrence_copy(const struct occurrence *occurrence, char *room);

/* As docs/api.md has it. */
json_t *occurrence_describe(const struct occurrence *occurrence);

#endif
