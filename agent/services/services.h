/* The service instances of this member: those of the settings, including the service in the tags, and those registered
 * at run time. The functions notify handlers and monitors of their changes. */
#ifndef SELKIE_AGENT_SERVICES_SERVICES_H
#define SELKIE_AGENT_SERVICES_SERVICES_H

#include "agent/checks/checks.h"
#include "agent/instances/result.h"
#include "agent/settings/options.h"

struct agent;
struct own_instance;

struct services {
    struct list instances;
    struct own_instance **index; /* sorted by ID; NULL: not built since the last change */
    size_t index_size;
    struct check_host check_host;
    bool is_running;                     /* the agent has started, so checks run and changes are delivered */
    const struct agent_options *options; /* the agent's, or during a reload those that it applies */
    bool has_freed_room;                 /* in member data, for instances that did not fit */
    uv_timer_t *timer;                   /* for work that own_instances_defer has put off; NULL: not used yet */
    json_t *held_states;                 /* see states.h */
    /* Callbacks of the registry, which depends on this module: */
    void (*state_changed)(struct agent *agent); /* states_describe may have a new result */
    void (*failed_too_long)(struct agent *agent, const struct instance_id *id);
};

/* ---- The settings. They evict conflicting instances of client sockets, and leave other registrations alone ---- */

/* Makes the node offer the instances of these settings. Set the tags afterwards, which notifies handlers. An error can
 * leave a partial change: undo it by calling again with the previous settings. */
bool services_change(struct agent *agent, const struct agent_options *options, struct error *error);

/* The first step of services_change: withdraws the instances that are not in these settings. */
bool services_withdraw_removed(struct agent *agent, const struct agent_options *options, struct error *error);

/* Completes services_change or its rollback, and runs the checks of the agent's current settings. */
void services_use_settings(struct agent *agent);

/* If instances no longer fit into member data, leaves out one more, so that a tag or an election can have its room.
 * Returns false if it has not. */
bool services_make_room(struct agent *agent);

/* Stops all checks, and frees the instances. The node keeps them. */
void services_stop(struct agent *agent);

/* ---- Registrations ---- */

struct registration_origin {
    bool is_client;
    bool is_resumed; /* a new instance has its state of the previous run (states.h) */
    bool is_drained; /* a new instance is draining from the start */
};

/* Adds or replaces a registered instance. An unchanged check keeps its state. On error, nothing changes.
 * In a conflict (conflict.h), the instance of a client socket is refused or evicted. */
enum service_result services_register(struct agent *agent, const struct instance_spec *spec,
                                      struct registration_origin origin, struct error *error);

/* Returns true if a new instance of a client socket with this id would be refused for a conflict. */
bool services_has_conflict(const struct agent *agent, const struct instance_id *id);

/* Returns the shared description of an instance, or NULL. */
const struct instance_spec *services_spec(const struct agent *agent, const struct instance_id *id);

/* Returns false if a client socket's instance has been evicted. One that has moved to another endpoint with its ID has not. */
bool services_has_client(const struct agent *agent, const struct instance_id *id);

/* Returns true if member data has an entry for this instance alone. */
bool services_is_alone_in_node(const struct agent *agent, const struct instance_id *id);

/* Removes the registered instance that has exactly this identity. */
bool services_deregister(struct agent *agent, const struct instance_id *id, struct error *error);

/* ---- Any instance ---- */

/* Parses NAME[:[HOST:]PORT] (services/filter.h) or id=ID. An ID alone also selects its instance, unless it is the name
 * of a service of this member. */
bool services_read_selector(const struct agent *agent, const char *text, struct instance_id *selector,
                            struct error *error);

/* Returns true if a selected instance has a record. */
bool services_have_record(const struct agent *agent, const struct instance_id *selector);

/* Drains the selected instances with a reason, which may be "". NULL ends the drain. An instance with checks then returns
 * as starting, because its server has probably been restarted since the last check. */
enum service_result services_drain_selected(struct agent *agent, const struct instance_id *selector, const char *reason,
                                            struct error *error);

struct check_report {
    const char *check_id; /* NULL: all TTL checks */
    enum health_state state;
    const char *output; /* may be NULL */
};

/* Renews TTL checks of the selected instances. Sets *has_changed if a status has. */
enum service_result services_report(struct agent *agent, const struct instance_id *selector,
                                    const struct check_report *report, bool *has_changed, struct error *error);

/* Makes all instances with checks start again. Call it before maintenance ends. */
void services_recheck_all(struct agent *agent);

/* Returns why an instance of this member does not pass, or NULL. */
const char *services_reason(const struct agent *agent, const struct selkie_node_instance *instance);

/* The same for selkie_host.explain_service. */
const char *services_explain(const struct agent *agent, const char *instance);

/* Returns "settings", "registration", or "tags" for a service that `selkie tags` has added. */
const char *services_origin(const struct agent *agent, const struct selkie_node_instance *instance);

/* services_reason, which here also explains a warning, and services_origin for an instance that has a record. */
const char *services_reason_by_id(const struct agent *agent, const char *id);
const char *services_origin_by_id(const struct agent *agent, const char *id);

/* Refuses a change of the tags `service` and `port` that would have no effect, because an instance hides it. */
bool services_check_tags(const struct agent *agent, const struct tag_list *before, const struct tag_list *after,
                         struct error *error);

/* After a change of the tags: evicts the instances of client sockets that hide the service in the tags. */
void services_use_tags(struct agent *agent);

#endif
