#include "agent/registry/by_id.h"

#include "agent/base/rights.h"
#include "agent/registry/registry.h"
#include "agent/services/own_instance.h"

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

/* The service in the tags has its port, and so its ID, only in member data. */
static struct instance_id public_id(const struct own_instance *instance) {
    struct selkie_node_instance entry;
    return instance_id_is_name(&instance->spec->id) && own_instance_find_entry(instance, &entry)
               ? instance_id_of(&entry)
               : instance->spec->id;
}

json_t *by_id_list(struct agent *agent) {
    json_t *list = json_array();
    char text[INSTANCE_ID_SIZE];
    OWN_INSTANCES_EACH (each, agent) {
        const struct instance_id id = public_id(each);
        json_t *object = definition_describe(&(struct definition){.spec = *each->spec});
        json_put(object, "id", json_text(instance_id_format(&id, text)));
        json_put(object, "name", json_text(id.service));
        json_put(object, "host", json_text(own_instance_host(each, text)));
        json_put(object, "port", json_count(selkie_inet_port(&id.address)));
        json_put(object, "drain", json_text_or_null(own_instance_drain_reason(each)));
        json_put(object, "checks", describe_checks(&each->checks));
        json_append(list, object);
    }
    return list;
}

json_t *by_id_get(struct agent *agent, const char *id) {
    struct instance_id selector = {.service = ""};
    struct error ignored;
    struct definition buffer;
    bool is_offered;
    const struct definition *found =
        instance_id_give(&selector, id, &ignored) ? registry_find(agent, &selector, &buffer, &is_offered) : NULL;
    return found != NULL ? definition_describe(found) : NULL;
}

const struct checks *by_id_checks(struct agent *agent, const char *id) {
    const struct own_instance *instance = own_instance_look_up(agent, id);
    return instance != NULL ? &instance->checks : NULL;
}

json_t *by_id_find_check(struct agent *agent, const char *check_id) {
    char text[INSTANCE_ID_SIZE];
    OWN_INSTANCES_EACH (each, agent) {
        if (checks_find(&each->checks, check_id) != NULL) {
            return json_text(instance_id_format(&each->spec->id, text));
        }
    }
    return NULL;
}

/* ---- Changing ---- */

/* `id` and `selector` may both be NULL. */
static enum service_result begin_change(const struct agent *agent, const char *id, struct instance_id *selector,
                                        struct error *error) {
    if (agent->context.is_leaving) {
        error_set(error, "the agent is leaving: try again when it has restarted");
        return SERVICE_UNAVAILABLE;
    }
    return id == NULL || instance_id_give(selector, id, error) ? SERVICE_OK : SERVICE_INVALID;
}

enum service_result by_id_put(struct agent *agent, json_t *definition, struct error *error) {
    struct definition read;
    bool is_renewal;
    enum service_result result = begin_change(agent, NULL, NULL, error);
    if (result != SERVICE_OK || !definition_read(&read, definition, error)) {
        return result != SERVICE_OK ? result : SERVICE_INVALID;
    }
    if (read.is_attached) {
        error_set(error, "a running command holds this registration");
        result = SERVICE_CONFLICT;
    } else if (!own_rights_require(agent->member.node, "service:", read.spec.id.service, error)) {
        result = SERVICE_NOT_ALLOWED;
    } else {
        result = registry_add(agent, &read, NULL, &is_renewal, error);
    }
    instance_spec_free(&read.spec);
    return result;
}

enum service_result by_id_remove(struct agent *agent, const char *id, struct error *error) {
    struct instance_id selector = {.service = ""};
    bool was_stored;
    const enum service_result result = begin_change(agent, id, &selector, error);
    if (result != SERVICE_OK) {
        return result;
    }
    json_t *removed = registry_remove(agent, &selector, &was_stored);
    const bool is_found = json_array_size(removed) > 0;
    json_decref(removed);
    if (is_found) {
        return SERVICE_OK;
    }
    const bool is_setting = own_instance_find(agent, &selector) != NULL;
    error_set(error, "the instance %s %s", id,
              is_setting ? "is in the settings of the agent: remove it there" : "is not registered");
    return is_setting ? SERVICE_INVALID : SERVICE_UNKNOWN;
}

enum service_result by_id_drain(struct agent *agent, const char *id, const char *reason, struct error *error) {
    struct instance_id selector = {.service = ""};
    enum service_result result = begin_change(agent, id, &selector, error);
    if (result != SERVICE_OK) {
        return result;
    }
    OWN_INSTANCES_EACH (each, agent) {
        const struct instance_id shown = public_id(each);
        if (instance_id_is_name(&each->spec->id) && instance_id_equal(&shown, &selector)) {
            selector = shown;
        }
    }
    result = services_drain_selected(agent, &selector, reason, error);
    registry_save_drains(agent);
    return result;
}

enum service_result by_id_report(struct agent *agent, const char *check_id, const char *status, const char *output,
                                 bool *has_changed, struct error *error) {
    enum health_state state;
    const enum service_result result = begin_change(agent, NULL, NULL, error);
    if (result != SERVICE_OK || !check_status_read(&state, status, error)) {
        return result != SERVICE_OK ? result : SERVICE_INVALID;
    }
    OWN_INSTANCES_EACH (each, agent) {
        struct check *check = checks_find(&each->checks, check_id);
        if (check != NULL) {
            *has_changed = check_describe(check).state != state;
            return check_report(check, state, output, error) ? SERVICE_OK : SERVICE_INVALID;
        }
    }
    error_set(error, "this agent has no check with the ID %s", check_id);
    return SERVICE_UNKNOWN;
}
