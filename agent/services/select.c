/* What services.h does to the instances that a selector chooses: draining, reports of TTL checks, and details. */
#include "agent/base/own_member.h"
#include "agent/instances/filter.h"
#include "agent/services/own_checks.h"

#include <string.h>

enum { DRAIN_REASON_MAX = 1024 };

/* ---- Selectors ---- */

/* Returns how many instances the selector names exactly, and the last of them. */
static unsigned find_exact(const struct services *services, const struct instance_id *selector,
                           const struct own_instance **last) {
    const bool is_name = instance_id_is_name(selector);
    unsigned count = 0;
    OWN_INSTANCES_EACH (each, &services->table) {
        if (is_name ? instance_id_selects(selector, own_id(each)) : instance_id_same_endpoint(selector, own_id(each))) {
            *last = each;
            count++;
        }
    }
    return count;
}

bool services_read_selector(const struct services *services, const char *text, struct instance_id *selector,
                            struct error *error) {
    const bool is_valid = instance_id_read_selector(selector, text, error);
    const struct own_instance *exact = NULL;
    struct instance_id by_id = {.service = ""};
    struct error ignored;
    char id[INSTANCE_ID_SIZE];
    const unsigned count = is_valid ? find_exact(services, selector, &exact) : 0;
    const bool is_name = is_valid && instance_id_is_name(selector);
    if (selector->given[0] != '\0' || (is_name && count > 0)) {
        return true;
    }
    const struct own_instance *found =
        instance_id_give(&by_id, text, &ignored) ? own_table_find(&services->table, &by_id) : NULL;
    found = found == NULL && count == 1 ? exact : found;
    if (found == NULL || !found->has_record) {
        return is_valid;
    }
    *selector = *own_id(found);
    return instance_id_give(selector, instance_id_format(own_id(found), id), error);
}

struct selection {
    const struct own_table *table;
    const struct instance_id *selector;
    bool is_exact; /* an instance has this endpoint, so others with the same port are not selected */
};

static struct selection select_instances(const struct services *services, const struct instance_id *selector) {
    struct selection selection = {&services->table, selector, false};
    OWN_INSTANCES_EACH (each, &services->table) {
        const struct instance_id id = own_table_public_id(&services->table, each);
        selection.is_exact |= !instance_id_is_name(selector) && instance_id_same_endpoint(selector, &id);
    }
    return selection;
}

/* The service in the tags has no ID. NAME:ADDRESS:PORT also works with the member's address. */
static bool is_selected(const struct selection *selection, const struct own_instance *instance) {
    if (selection->selector->given[0] != '\0') {
        return !instance_id_is_name(own_id(instance)) && instance_id_equal(selection->selector, own_id(instance));
    }
    struct instance_id id = own_table_public_id(selection->table, instance);
    if (selection->is_exact) {
        return instance_id_same_endpoint(selection->selector, &id);
    }
    if (selkie_inet_is_unspecified(&id.address) && id.host[0] == '\0') {
        const struct selkie_inet self = own_member(selection->table->node).address;
        memcpy(id.address.ip, self.ip, sizeof self.ip);
    }
    return instance_id_selects(selection->selector, &id);
}

static const struct own_instance *find_selected(const struct selection *selection) {
    OWN_INSTANCES_EACH (each, selection->table) {
        if (is_selected(selection, each)) {
            return each;
        }
    }
    return NULL;
}

static enum service_result refuse_unknown(const struct selection *selection, struct error *error) {
    char text[INSTANCE_ID_SIZE];
    if (selection->selector->given[0] != '\0') {
        error_set(error, "this member has no instance with the ID %s", selection->selector->given);
        return SERVICE_UNKNOWN;
    }
    json_t *known = json_array();
    OWN_INSTANCES_EACH (each, selection->table) {
        const struct instance_id id = own_table_public_id(selection->table, each);
        json_t *object = json_object();
        json_put(object, "name", json_text(id.service));
        json_put(object, "id", json_text(instance_id_format_endpoint(&id, text)));
        json_append(known, object);
    }
    (void)service_refuse_unknown(known, instance_id_format(selection->selector, text), error);
    json_decref(known);
    return SERVICE_UNKNOWN;
}

bool services_have_record(const struct services *services, const struct instance_id *selector) {
    const struct selection selection = select_instances(services, selector);
    OWN_INSTANCES_EACH (each, &services->table) {
        if (each->has_record && is_selected(&selection, each)) {
            return true;
        }
    }
    return false;
}

/* ---- Draining ---- */

enum service_result services_drain_selected(struct services *services, const struct instance_id *selector,
                                            const char *reason, struct error *error) {
    const struct selection selection = select_instances(services, selector);
    if (reason != NULL && (strlen(reason) > DRAIN_REASON_MAX || !instance_text_is_valid(reason))) {
        error_set(error, "a reason of up to %d bytes of UTF-8 without control characters is expected",
                  DRAIN_REASON_MAX);
        return SERVICE_INVALID;
    }
    if (find_selected(&selection) == NULL) {
        return refuse_unknown(&selection, error);
    }
    if (selkie_node_get_state(services->table.node) >= SELKIE_NODE_STATE_LEAVING) {
        error_set(error, "%s", own_member_strerror(SELKIE_NODE_E_LEAVING));
        return SERVICE_UNAVAILABLE;
    }
    OWN_INSTANCES_EACH (each, &services->table) {
        if (!is_selected(&selection, each)) {
            continue;
        }
        if (reason == NULL && each->drain != NULL) {
            own_checks_restart(each);
        }
        own_table_drain(&services->table, each, reason);
    }
    return services_commit(services, error) == SERVICE_OK ? SERVICE_OK : SERVICE_INVALID;
}

void services_recheck_all(struct services *services) {
    struct error ignored; /* it is logged and retried */
    OWN_INSTANCES_EACH (each, &services->table) {
        own_checks_restart(each);
    }
    (void)services_commit(services, &ignored);
}

/* ---- TTL checks ---- */

/* Returns how many checks it has renewed. */
static unsigned report_to(struct own_instance *instance, const struct check_report *report, bool *has_changed) {
    const uint64_t version = own_checks_of(instance)->version;
    unsigned count = 0;
    struct error ignored; /* for the other types of checks */
    for (const struct check *check = NULL; (check = checks_next(own_checks_of(instance), check)) != NULL;) {
        const char *id = check_describe(check).id;
        if (report->check_id == NULL || strcmp(report->check_id, id) == 0) {
            count += check_report(checks_find(own_checks_of(instance), id), report->state, report->output, &ignored);
        }
    }
    *has_changed |= own_checks_of(instance)->version != version;
    return count;
}

enum service_result services_report(struct services *services, const struct instance_id *selector,
                                    const struct check_report *report, bool *has_changed, struct error *error) {
    const struct selection selection = select_instances(services, selector);
    char text[INSTANCE_ID_SIZE];
    unsigned count = 0;
    if (find_selected(&selection) == NULL) {
        return refuse_unknown(&selection, error);
    }
    OWN_INSTANCES_EACH (each, &services->table) {
        count += is_selected(&selection, each) ? report_to(each, report, has_changed) : 0;
    }
    if (count == 0) {
        error_set(error, "%s has no TTL check%s%s", instance_id_format(selector, text),
                  report->check_id != NULL ? " with the ID " : "", report->check_id != NULL ? report->check_id : "");
        return SERVICE_INVALID;
    }
    return SERVICE_OK;
}

/* ---- Details that the node does not have ---- */

static const char *reason_of(const struct own_instance *own) {
    const bool is_healthy =
        own == NULL || (own->health == SELKIE_HEALTH_PASSING && checks_state(own_checks_of(own)) != HEALTH_WARNING);
    return is_healthy ? NULL : checks_reason(own_checks_of(own));
}

static const char *origin_of(const struct own_instance *own) {
    if (own == NULL || own->origin == ORIGIN_TAGS) {
        return "tags";
    }
    return own->origin == ORIGIN_SETTINGS ? "settings" : "registration";
}

static const struct own_instance *find_by_text(const struct services *services, const char *text) {
    struct instance_id id = {.service = ""};
    struct error ignored;
    return instance_id_give(&id, text, &ignored) ? own_table_find(&services->table, &id) : NULL;
}

const char *services_reason(const struct services *services, const struct selkie_node_instance *instance) {
    return instance->health != SELKIE_HEALTH_PASSING ? reason_of(own_table_find_by_entry(&services->table, instance))
                                                     : NULL;
}

const char *services_reason_by_id(const struct services *services, const char *id) {
    return reason_of(find_by_text(services, id));
}

const char *services_explain(const struct services *services, const char *instance) {
    struct instance_id id;
    struct error ignored;
    if (!instance_id_read(&id, instance, &ignored)) {
        return NULL;
    }
    const struct selection selection = select_instances(services, &id);
    const struct own_instance *own = find_selected(&selection);
    return own != NULL && own->health != SELKIE_HEALTH_PASSING ? reason_of(own) : NULL;
}

const char *services_origin(const struct services *services, const struct selkie_node_instance *instance) {
    return origin_of(own_table_find_by_entry(&services->table, instance));
}

const char *services_origin_by_id(const struct services *services, const char *id) {
    return origin_of(find_by_text(services, id));
}
