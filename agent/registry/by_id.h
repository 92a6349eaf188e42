/* This member's instances by their IDs, for APIs that translate to the native one. Changes have the rights of
 * the control socket. Unless the result is SERVICE_OK, `error` says why, and nothing has changed. After a change,
 * registry_file_wait (file.h) waits for the disk. The caller frees the JSON that it gets. */
#ifndef SELKIE_AGENT_REGISTRY_BY_ID_H
#define SELKIE_AGENT_REGISTRY_BY_ID_H

#include "agent/instances/record.h"
#include "agent/instances/result.h"
#include "cli/error.h"
#include "cli/json.h"

struct checks;
struct own_instance;
struct registry;
struct services;

/* An instance as it was defined, also in the settings. It is valid until the instances change. */
struct own_view {
    struct instance_record record; /* `checks` is NULL, and `drain_reason` may be "" */
    const struct checks *checks;   /* those that run */
    /* The remaining fields are private. */
    const struct own_instance *instance;
    struct instance_id id;
    char id_text[INSTANCE_ID_SIZE], ip[SELKIE_INET_TEXT_SIZE], labels[INSTANCE_TAGS_SIZE];
    const char *tags[RECORD_ITEMS_MAX];
    struct record_meta meta[RECORD_ITEMS_MAX];
    struct record_address addresses[RECORD_ITEMS_MAX];
};

/* Iterates over the instances of a service, whose case does not matter, or over all if that is NULL. Start with a
 * zeroed view. Returns false at the end. */
bool by_id_next(const struct services *services, const char *service, struct own_view *view);

/* Returns false if there is no such instance. */
bool by_id_view(const struct services *services, const char *id, struct own_view *view);

/* Returns a copy of the definition of a registered instance, as by_id_put takes it, or NULL. Fields that were not given
 * are missing or null. */
json_t *by_id_get(struct registry *registry, const char *id);

/* Returns the running checks of any instance, or NULL. It takes logarithmic time. */
const struct checks *by_id_checks(struct services *services, const char *id);

/* Return the checks of the whole machine, and the one that makes all instances fail or NULL. */
const struct checks *by_id_machine_checks(const struct services *services);
const struct check *by_id_machine_failure(const struct services *services);

/* Returns the ID of the instance that has this check, as a JSON string, or NULL. */
json_t *by_id_find_check(struct registry *registry, const char *check_id);

/* Adds or replaces a registration. `definition` is a body of POST /v1/register without `attached`, and stays the
 * caller's. Checks keep their status if they keep their IDs, and the instance keeps its drain. Checks without an ID are
 * named service:ID, or service:ID:1 and so on if there are several. No two checks of an agent have the same ID. */
enum service_result by_id_put(struct registry *registry, json_t *definition, struct error *error);

enum service_result by_id_remove(struct registry *registry, const char *id, struct error *error);

/* Drains an instance. The reason may be ""; NULL ends the drain. */
enum service_result by_id_drain(struct registry *registry, const char *id, const char *reason, struct error *error);

/* Renews a TTL check. `status` is "passing", "warning" or "critical". `output` may be NULL. */
enum service_result by_id_report(struct registry *registry, const char *check_id, const char *status,
                                 const char *output, bool *has_changed, struct error *error);

#endif
