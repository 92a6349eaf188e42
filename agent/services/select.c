/* What services.h does to the instances that a selector chooses: draining, reports of TTL checks, and details. */
#include "agent/base/own_member.h"
#include "agent/base/rights.h"
#include "agent/events/describe.h"
#include "agent/services/own_instance.h"
#include "cli/memory.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>

enum { DRAIN_REASON_MAX = 1024 };

/* ---- Selectors ---- */

/* Returns how many instances the selector names exactly, and the last of them. */
static unsigned find_exact(const struct agent *agent, const struct instance_id *selector,
                           const struct own_instance **last) {
    const bool is_name = instance_id_is_name(selector);
    unsigned count = 0;
    OWN_INSTANCES_EACH (each, agent) {
        if (is_name ? instance_id_selects(selector, &each->spec->id)
                    : instance_id_same_endpoint(selector, &each->spec->id)) {
            *last = each;
            count++;
        }
    }
    return count;
}

/* A name alone finds the first instance, which is the service in the tags if there is one. */
static bool find_in_node(const struct agent *agent, const struct instance_id *selector,
                         struct selkie_node_instance *found) {
    const struct selkie_node_member self = own_member(agent->member.node);
    struct selkie_cursor cursor = {0};
    bool is_name = selkie_inet_port(&selector->address) == 0;
    while (selkie_node_next_instance(&self, &cursor, found)) {
        const struct instance_id id = instance_id_of(found);
        if (is_name ? instance_id_selects(selector, &id) : instance_id_equal(selector, &id)) {
            return true;
        }
    }
    return false;
}

bool services_read_selector(const struct agent *agent, const char *text, struct instance_id *selector,
                            struct error *error) {
    const bool is_valid = instance_id_read_selector(selector, text, error);
    const struct own_instance *exact = NULL;
    struct instance_id by_id = {.service = ""};
    struct selkie_node_instance entry;
    struct error ignored;
    char id[INSTANCE_ID_SIZE];
    const unsigned count = is_valid ? find_exact(agent, selector, &exact) : 0;
    const bool is_name = is_valid && instance_id_is_name(selector);
    if (selector->given[0] != '\0' || (is_name && (count > 0 || find_in_node(agent, selector, &entry)))) {
        return true;
    }
    const struct own_instance *found =
        instance_id_give(&by_id, text, &ignored) ? own_instance_find(agent, &by_id) : NULL;
    found = found == NULL && count == 1 ? exact : found;
    if (found == NULL || !found->has_record) {
        return is_valid;
    }
    *selector = found->spec->id;
    return instance_id_give(selector, instance_id_format(&found->spec->id, id), error);
}

struct selection {
    json_t *all_entries, *entries; /* of member data, in JSON. An ID selects no entry, which others may share */
    struct own_instance **instances;
    size_t count;
};

static bool has_entry(const json_t *entries, const struct own_instance *instance) {
    struct selkie_node_instance entry;
    char text[INSTANCE_ID_SIZE];
    if (!own_instance_find_entry(instance, &entry)) {
        return false;
    }
    const struct instance_id id = instance_id_of(&entry);
    instance_id_format(&id, text);
    for (size_t i = 0; i < json_array_size(entries); i++) {
        if (strcmp(json_text_of(json_array_get(entries, i), "id"), text) == 0) {
            return true;
        }
    }
    return false;
}

/* Call selection_free also after an error. */
static bool select_instances(struct selection *selection, const struct agent *agent, const struct instance_id *selector,
                             struct error *error) {
    const struct selkie_node_member self = own_member(agent->member.node);
    const struct own_instance *exact = NULL;
    char text[INSTANCE_ID_SIZE];
    const bool is_id = selector->given[0] != '\0';
    const bool is_exact = !is_id && !instance_id_is_name(selector) && find_exact(agent, selector, &exact) > 0;
    const bool selects_entries = !is_id && !selector->has_no_port && !(is_exact && !exact->is_in_node);
    *selection = (struct selection){
        .all_entries = describe_services(&self),
        .instances = memory_zeroed(list_length(&agent->services.instances) + 1, sizeof(struct own_instance *))};
    selection->entries = selects_entries ? service_select(selection->all_entries, selector) : json_array();
    OWN_INSTANCES_EACH (each, agent) {
        if (is_id && instance_id_is_name(&each->spec->id)) { /* the service in the tags has no ID */
            continue;
        }
        const bool is_named = is_exact ? instance_id_same_endpoint(selector, &each->spec->id)
                                       : instance_id_selects(selector, &each->spec->id);
        if (each->is_in_node && selects_entries ? has_entry(selection->entries, each) : is_named) {
            selection->instances[selection->count++] = each;
        }
    }
    if (selection->count + json_array_size(selection->entries) > 0) {
        return true;
    }
    return is_id ? error_set(error, "this member has no instance with the ID %s", selector->given)
                 : service_refuse_unknown(selection->all_entries, instance_id_format(selector, text), error);
}

static void selection_free(const struct selection *selection) {
    json_decref(selection->all_entries);
    json_decref(selection->entries);
    free((void *)selection->instances);
}

/* ---- Draining ---- */

/* Each change of the member data takes time that grows with the cluster, so a name drains its entries in one. */
static bool drain_entries(struct agent *agent, const json_t *entries, bool is_name, bool is_draining,
                          struct error *error) {
    struct instance_id id;
    bool good = true;
    for (size_t i = 0; good && i < json_array_size(entries) && (i == 0 || !is_name); i++) {
        good = instance_id_read(&id, json_text_of(json_array_get(entries, i), "id"), error);
        const int failed =
            good ? selkie_node_drain_instance(agent->member.node, id.service, is_name ? NULL : &id.address, is_draining)
                 : 0;
        good = good && (failed == 0 ||
                        error_set(error, "the service %s: %s", id.service, own_strerror(agent->member.node, failed)));
    }
    return good;
}

static bool drain_selection(struct agent *agent, const struct selection *selection, const struct instance_id *selector,
                            const char *reason, struct error *error) {
    struct own_instance **instances = selection->instances;
    bool good = true;
    for (size_t i = 0; good && reason == NULL && i < selection->count; i++) {
        good = own_instance_drain_reason(instances[i]) == NULL || own_instance_recheck(instances[i], error);
    }
    if (!good || !drain_entries(agent, selection->entries, instance_id_is_name(selector), reason != NULL, error)) {
        return false;
    }
    for (size_t i = 0; i < selection->count; i++) {
        own_instance_set_drain(instances[i], reason);
    }
    for (size_t i = 0; i < selection->count; i++) {
        if (instances[i]->has_record || selector->given[0] != '\0') {
            good = own_instance_publish(instances[i], error) && good;
        }
    }
    return good;
}

enum service_result services_drain_selected(struct agent *agent, const struct instance_id *selector, const char *reason,
                                            struct error *error) {
    struct selection selection;
    enum service_result result = SERVICE_UNKNOWN;
    if (reason != NULL && (strlen(reason) > DRAIN_REASON_MAX || !instance_text_is_valid(reason))) {
        error_set(error, "a reason of up to %d bytes of UTF-8 without control characters is expected",
                  DRAIN_REASON_MAX);
        return SERVICE_INVALID;
    }
    if (select_instances(&selection, agent, selector, error)) {
        result = drain_selection(agent, &selection, selector, reason, error) ? SERVICE_OK : SERVICE_INVALID;
    }
    selection_free(&selection);
    if (agent->services.is_running) {
        notify_own_data(agent);
    }
    return result;
}

bool services_have_record(const struct agent *agent, const struct instance_id *selector) {
    struct selection selection;
    struct error ignored;
    bool has_record = false;
    (void)select_instances(&selection, agent, selector, &ignored);
    for (size_t i = 0; i < selection.count; i++) {
        has_record = has_record || selection.instances[i]->has_record;
    }
    selection_free(&selection);
    return has_record;
}

void services_recheck_all(struct agent *agent) {
    struct error error;
    OWN_INSTANCES_EACH (instance, agent) {
        if (!own_instance_recheck(instance, &error)) {
            log_write(&agent->options.log, SELKIE_LOG_ERROR, "%s", error.text);
        }
    }
    if (agent->services.is_running) {
        notify_own_data(agent);
    }
}

/* ---- TTL checks ---- */

/* Returns how many checks it has renewed. */
static unsigned report_to(struct own_instance *instance, const struct check_report *report, bool *has_changed) {
    const uint64_t version = instance->checks.version;
    unsigned count = 0;
    struct error ignored; /* for the other types of checks */
    for (const struct check *check = NULL; (check = checks_next(&instance->checks, check)) != NULL;) {
        const char *id = check_describe(check).id;
        if (report->check_id == NULL || strcmp(report->check_id, id) == 0) {
            count += check_report(checks_find(&instance->checks, id), report->state, report->output, &ignored);
        }
    }
    *has_changed |= instance->checks.version != version;
    return count;
}

enum service_result services_report(struct agent *agent, const struct instance_id *selector,
                                    const struct check_report *report, bool *has_changed, struct error *error) {
    struct selection selection;
    char text[INSTANCE_ID_SIZE];
    unsigned count = 0;
    const bool is_known = select_instances(&selection, agent, selector, error);
    for (size_t i = 0; i < selection.count; i++) {
        count += report_to(selection.instances[i], report, has_changed);
    }
    selection_free(&selection);
    if (is_known && count == 0) {
        error_set(error, "%s has no TTL check%s%s", instance_id_format(selector, text),
                  report->check_id != NULL ? " with the ID " : "", report->check_id != NULL ? report->check_id : "");
        return SERVICE_INVALID;
    }
    return is_known ? SERVICE_OK : SERVICE_UNKNOWN;
}

/* ---- Details that the node does not have ---- */

static const char *reason_of(const struct own_instance *own) {
    const bool is_healthy =
        own == NULL || (own->health == SELKIE_HEALTH_PASSING && checks_state(&own->checks) != HEALTH_WARNING);
    return is_healthy ? NULL : checks_reason(&own->checks);
}

static const char *origin_of(const struct own_instance *own) {
    if (own == NULL) {
        return "tags";
    }
    return own->origin == ORIGIN_SETTINGS ? "settings" : "registration";
}

static const struct own_instance *find_by_text(const struct agent *agent, const char *text) {
    struct instance_id id = {.service = ""};
    struct error ignored;
    return instance_id_give(&id, text, &ignored) ? own_instance_find(agent, &id) : NULL;
}

const char *services_reason(const struct agent *agent, const struct selkie_node_instance *instance) {
    return instance->health != SELKIE_HEALTH_PASSING ? reason_of(own_instance_of_entry(agent, instance)) : NULL;
}

const char *services_reason_by_id(const struct agent *agent, const char *id) {
    return reason_of(find_by_text(agent, id));
}

const char *services_explain(const struct agent *agent, const char *instance) {
    struct instance_id id;
    struct selkie_node_instance in_node;
    struct error ignored;
    return instance_id_read(&id, instance, &ignored) && find_in_node(agent, &id, &in_node)
               ? services_reason(agent, &in_node)
               : NULL;
}

const char *services_origin(const struct agent *agent, const struct selkie_node_instance *instance) {
    return origin_of(own_instance_of_entry(agent, instance));
}

const char *services_origin_by_id(const struct agent *agent, const char *id) {
    return origin_of(find_by_text(agent, id));
}
