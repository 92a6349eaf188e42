/* One instance that this agent offers; for the files that implement services.h. It connects the instance's health checks
 * to member data and to its record (record.h).
 *
 * Member data has one entry per endpoint, which instances with different IDs share. An instance has a record if its
 * description needs one, if it shares its entry, or if it does not fit into member data. It keeps the record until it
 * is withdrawn, because other members could see the record go before the entry has changed. */
#ifndef SELKIE_AGENT_SERVICES_OWN_INSTANCE_H
#define SELKIE_AGENT_SERVICES_OWN_INSTANCE_H

#include "agent/agent_state.h"

enum instance_origin { ORIGIN_SETTINGS, ORIGIN_REGISTRATION, ORIGIN_CLIENT /* registered on a client socket */ };

struct own_instance {
    struct list_link link;
    struct agent *agent;
    const struct instance_spec *spec; /* shared. A name alone: the service in the tags */
    enum instance_origin origin;
    enum selkie_health health;
    bool is_offered; /* false only during a change, which may be rolled back */
    bool is_in_node, has_record;
    bool is_record_pending; /* the store has had no room for it since the agent started */
    char *drain;            /* the reason; NULL: not drained. Read it with own_instance_drain_reason */
    struct checks checks;
    bool has_stale_checks;      /* `checks` does not follow the description yet */
    json_t *saved_checks;       /* from the previous run, until `checks` has them */
    uint64_t published_version; /* of `checks` */
    struct state_text {
        char *text; /* its field in the object of states.h, or "" */
        uint64_t checks_version;
        bool is_cached;
    } state;
};

#define OWN_INSTANCES_EACH(each, agent) LIST_EACH (each, &(agent)->services.instances, struct own_instance, link)

/* ---- own_instance.c: member data and the record ---- */

/* Adds an instance that is not offered yet, and runs no checks. With `has_checks`, it will be offered as starting. */
struct own_instance *own_instance_new(struct agent *agent, enum instance_origin origin, bool has_checks);
void own_instance_free(struct own_instance *instance);

struct own_instance *own_instance_find(const struct agent *agent, const struct instance_id *id);

/* The same by the exact text of the ID, with an index. Do not call it during a change. */
struct own_instance *own_instance_look_up(struct agent *agent, const char *id);

/* Returns the first instance that an entry stands for, or NULL for a service that `selkie tags` has added. */
struct own_instance *own_instance_of_entry(const struct agent *agent, const struct selkie_node_instance *entry);

/* Returns false if member data has no entry for the instance. */
bool own_instance_find_entry(const struct own_instance *instance, struct selkie_node_instance *entry);

bool own_instance_shares_entry(const struct own_instance *instance);

/* Returns NULL if the instance is not drained. */
const char *own_instance_drain_reason(const struct own_instance *instance);

/* For a new instance: returns true if the node would not drain it. It then remembers no drain of the previous run for
 * this endpoint any more, so the caller must set the drain otherwise. */
bool own_instances_lost_drain(const struct agent *agent, const struct instance_id *id);

/* Changes only the field. */
void own_instance_set_drain(struct own_instance *instance, const char *reason);

/* Offers the instance with a copy of this description. On error, the instance keeps its description. */
enum service_result own_instance_offer(struct own_instance *instance, const struct instance_spec *spec,
                                       struct error *error);

/* The instance keeps its health and its drain for another own_instance_offer. */
bool own_instance_withdraw(struct own_instance *instance, struct error *error);

/* Publishes a change of its health, its checks or its drain. */
bool own_instance_publish(struct own_instance *instance, struct error *error);

/* Moves instances that did not fit into member data, as far as there is room now. */
void own_instances_fill_node(struct agent *agent);

/* ---- own_check_set.c ---- */

/* Makes `checks` those of the description. New checks first run after `delay_ms`. */
void own_instance_fill_checks(struct own_instance *instance, struct checks *checks, uint64_t delay_ms);

/* ---- own_checks.c ---- */

/* Runs the checks of the description, and publishes the result. */
void own_instance_use_checks(struct own_instance *instance, uint64_t delay_ms);

/* Makes an instance with checks start again: it passes only after checks that begin from now on. */
bool own_instance_recheck(struct own_instance *instance, struct error *error);

void own_checks_init_host(struct agent *agent);

/* ---- own_record.c ---- */

/* Returns the host as a record has it. */
const char *own_instance_host(const struct own_instance *instance, char text[SELKIE_INET_TEXT_SIZE]);

/* Publishes the record with these checks. */
enum service_result own_instance_write_record(struct own_instance *instance, const struct checks *checks,
                                              struct error *error);

/* Calls `state_changed` soon, once for many changes. It also retries pending records. */
void own_instances_defer(struct agent *agent);
void own_instances_cancel_deferred(struct agent *agent);

/* ---- states.c ---- */

/* Gives a new instance its state from the previous run, or without `resumes` drops that state. */
void own_instance_take_state(struct own_instance *instance, const struct instance_id *id, bool resumes);

/* An instance that could not be offered gives its state back. The caller frees the copy, which may be NULL. */
json_t *own_instances_copy_state(struct agent *agent, enum instance_origin origin, const struct instance_id *id);
void own_instances_hold_state(struct agent *agent, enum instance_origin origin, const struct instance_id *id,
                              json_t *state);

#endif
