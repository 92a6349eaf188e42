#include "agent/registry/by_id.h"

#include "agent/base/rights.h"
#include "agent/registry/registry.h"
#include "agent/services/own_checks.h"

#include <string.h>

/* ---- Reading ---- */

static json_t *describe_checks(const struct checks *checks) {
    json_t *list = json_array();
    for (const struct check *check = NULL; (check = checks_next(checks, check)) != NULL;) {
        const struct check_view view = check_describe(check);
        json_t *object = json_object();
        json_put(object, "id", json_text(view.id));
        json_put(object, "name", json_text(view.name));
        json_put(object, "notes", json_text(view.notes));
        json_put(object, "output", json_text(view.output));
        json_put(object, "type", json_text(view.type));
        json_put(object, "status", json_text(check_status_name(view.state)));
        json_append(list, object);
    }
    return list;
}

static json_t *describe_own(const struct services *services, const struct own_instance *instance) {
    const struct instance_id id = own_table_public_id(&services->table, instance);
    char text[INSTANCE_ID_SIZE];
    json_t *object = definition_describe(&(struct definition){.spec = instance->definition.spec});
    json_put(object, "id", json_text(instance_id_format(&id, text)));
    json_put(object, "name", json_text(id.service));
    json_put(object, "host", json_text(instance_id_format_host(&id, text)));
    json_put(object, "port", json_count(selkie_inet_port(&id.address)));
    json_put(object, "drain", json_text_or_null(instance->drain));
    json_put(object, "checks", describe_checks(own_checks_of(instance)));
    return object;
}

json_t *by_id_list(const struct services *services) {
    json_t *list = json_array();
    OWN_INSTANCES_EACH (each, &services->table) {
        if (each->origin != ORIGIN_TAGS) {
            json_append(list, describe_own(services, each));
        }
    }
    return list;
}

static const struct own_instance *find_by_public_id(const struct services *services, const char *id) {
    char text[INSTANCE_ID_SIZE];
    OWN_INSTANCES_EACH (each, &services->table) {
        const struct instance_id shown = own_table_public_id(&services->table, each);
        if (each->origin != ORIGIN_TAGS && strcmp(instance_id_format(&shown, text), id) == 0) {
            return each;
        }
    }
    return NULL;
}

json_t *by_id_describe(const struct services *services, const char *id) {
    const struct own_instance *instance = find_by_public_id(services, id);
    return instance != NULL ? describe_own(services, instance) : NULL;
}

const struct checks *by_id_checks(struct services *services, const char *id) {
    const struct own_instance *instance = own_table_look_up(&services->table, id);
    return instance != NULL ? own_checks_of(instance) : NULL;
}

json_t *by_id_find_check(struct registry *registry, const char *check_id) {
    const struct own_instance *instance = own_table_find_check(&registry->services->table, check_id);
    char text[INSTANCE_ID_SIZE];
    return instance != NULL ? json_text(instance_id_format(own_id(instance), text)) : NULL;
}

json_t *by_id_get(struct registry *registry, const char *id) {
    struct instance_id selector = {.service = ""};
    struct error ignored;
    bool is_offered;
    const struct definition *found =
        instance_id_give(&selector, id, &ignored) ? registry_find(registry, &selector, &is_offered) : NULL;
    return found != NULL ? definition_describe(found) : NULL;
}

/* ---- Changing ---- */

/* `id` and `selector` may both be NULL. */
static enum service_result begin_change(const struct registry *registry, const char *id, struct instance_id *selector,
                                        struct error *error) {
    if (registry->context->is_leaving) {
        error_set(error, "the agent is leaving: try again when it has restarted");
        return SERVICE_UNAVAILABLE;
    }
    return id == NULL || instance_id_give(selector, id, error) ? SERVICE_OK : SERVICE_INVALID;
}

enum service_result by_id_put(struct registry *registry, json_t *definition, struct error *error) {
    struct definition read;
    bool is_renewal;
    enum service_result result = begin_change(registry, NULL, NULL, error);
    if (result != SERVICE_OK || !definition_read(&read, definition, error)) {
        return result != SERVICE_OK ? result : SERVICE_INVALID;
    }
    if (read.is_attached) {
        error_set(error, "a running command holds this registration");
        result = SERVICE_CONFLICT;
    } else if (!own_rights_require(registry->context->member->node, "service:", read.spec.id.service, error)) {
        result = SERVICE_NOT_ALLOWED;
    } else {
        result = registry_add(registry, &read, NULL, &is_renewal, error);
    }
    instance_spec_free(&read.spec);
    return result;
}

enum service_result by_id_remove(struct registry *registry, const char *id, struct error *error) {
    struct instance_id selector = {.service = ""};
    bool was_stored;
    const enum service_result result = begin_change(registry, id, &selector, error);
    if (result != SERVICE_OK) {
        return result;
    }
    json_t *removed = registry_remove(registry, &selector, &was_stored);
    const bool is_found = json_array_size(removed) > 0;
    json_decref(removed);
    if (is_found) {
        return SERVICE_OK;
    }
    const bool is_setting = own_table_find(&registry->services->table, &selector) != NULL;
    error_set(error, "the instance %s %s", id,
              is_setting ? "is in the settings of the agent: remove it there" : "is not registered");
    return is_setting ? SERVICE_INVALID : SERVICE_UNKNOWN;
}

enum service_result by_id_drain(struct registry *registry, const char *id, const char *reason, struct error *error) {
    struct instance_id selector = {.service = ""};
    enum service_result result = begin_change(registry, id, &selector, error);
    if (result != SERVICE_OK) {
        return result;
    }
    const struct own_instance *instance = find_by_public_id(registry->services, id);
    if (instance != NULL && instance_id_is_name(own_id(instance))) {
        selector = own_table_public_id(&registry->services->table, instance);
    }
    return services_drain_selected(registry->services, &selector, reason, error);
}

enum service_result by_id_report(struct registry *registry, const char *check_id, const char *status,
                                 const char *output, bool *has_changed, struct error *error) {
    enum health_state state;
    const enum service_result result = begin_change(registry, NULL, NULL, error);
    if (result != SERVICE_OK || !check_status_read(&state, status, error)) {
        return result != SERVICE_OK ? result : SERVICE_INVALID;
    }
    OWN_INSTANCES_EACH (each, &registry->services->table) {
        struct check *check = checks_find(own_checks_of(each), check_id);
        if (check != NULL) {
            *has_changed = check_describe(check).state != state;
            return check_report(check, state, output, error) ? SERVICE_OK : SERVICE_INVALID;
        }
    }
    error_set(error, "this agent has no check with the ID %s", check_id);
    return SERVICE_UNKNOWN;
}
