#include "agent/instances/own_ttls.h"

#include <string.h>

static bool is_ttl_check(const struct record_check *check) {
    return strcmp(check->type, "ttl") == 0;
}

static bool has_default_form(const char *check_id) {
    return strncmp(check_id, "service:", strlen("service:")) == 0;
}

/* The default ID of a check changes with the ID of its instance, and with the number of checks. Returns the saved
 * status for a TTL check with such an ID if there is no doubt, because it is the only one, now and before. Otherwise
 * "". */
static const char *find_renamed_status(const struct own_instance *instance, const json_t *saved) {
    size_t count = 0, saved_count = 0;
    const char *id, *status = "";
    json_t *value;
    for (size_t i = 0; i < instance->check_count; i++) {
        if (is_ttl_check(&instance->checks[i]) && has_default_form(instance->checks[i].id)) {
            count++;
        }
    }
    json_object_foreach((json_t *)saved, id, value) {
        if (has_default_form(id)) {
            status = json_text_of(saved, id);
            saved_count++;
        }
    }
    return count == 1 && saved_count == 1 ? status : "";
}

static void restore_status(struct own_instance *instance, struct record_check *check, const char *saved_name) {
    for (enum check_status status = STATUS_PASSING; status <= STATUS_CRITICAL; status++) {
        if (strcmp(saved_name, record_status_name(status)) == 0) {
            check->status = status;
            instance->has_saved_checks = true;
        }
    }
}

/* Gives the TTL checks their earlier status. `saved` maps the IDs of checks to the names of statuses. */
static void restore_checks(struct own_instance *instance, const json_t *saved) {
    const char *renamed = find_renamed_status(instance, saved);
    for (size_t i = 0; i < instance->check_count; i++) {
        struct record_check *check = &instance->checks[i];
        if (!is_ttl_check(check)) {
            continue; /* the agent runs the other checks again */
        }
        const bool is_renamed = has_default_form(check->id) && renamed[0] != '\0';
        restore_status(instance, check, is_renamed ? renamed : json_text_of(saved, check->id));
    }
}

void own_ttls_inherit(struct own_instance *instance, const struct own_instance *replaced) {
    if (replaced->check_count > 0) {
        json_t *statuses = own_ttls_describe(replaced);
        restore_checks(instance, statuses);
        json_decref(statuses);
        instance->has_rebooted = instance->has_saved_checks && replaced->has_rebooted;
    }
}

static bool is_of_earlier_boot(const struct own_table *table, const json_t *state) {
    const char *boot_id = json_text_of(state, "boot_id");
    return boot_id[0] != '\0' && table->boot_id[0] != '\0' && strcmp(boot_id, table->boot_id) != 0;
}

void own_ttls_take_held(const struct own_table *table, struct own_instance *instance, const json_t *state) {
    restore_checks(instance, json_object_get(state, "checks"));
    instance->has_rebooted = instance->has_saved_checks && is_of_earlier_boot(table, state);
}

/* Returns the latest held state that has this check, or NULL. */
static const json_t *find_state_with_check(const struct own_table *table, const char *check_id) {
    const char *key;
    const json_t *state, *found = NULL;
    json_object_foreach(table->held_states, key, state) {
        if (json_text_of(json_object_get(state, "checks"), check_id)[0] != '\0') {
            found = state;
        }
    }
    return found;
}

/* Reports name only their check, so its status outlasts a new ID of the instance. The next may be hours away. */
void own_ttls_take_moved(const struct own_table *table, struct own_instance *instance) {
    for (size_t i = 0; i < instance->check_count; i++) {
        struct record_check *check = &instance->checks[i];
        if (!is_ttl_check(check) || has_default_form(check->id)) {
            continue;
        }
        const json_t *state = find_state_with_check(table, check->id);
        restore_status(instance, check, json_text_of(json_object_get(state, "checks"), check->id));
        if (is_of_earlier_boot(table, state)) {
            instance->has_rebooted = true;
        }
    }
}

json_t *own_ttls_describe(const struct own_instance *instance) {
    json_t *statuses = json_object();
    for (size_t i = 0; i < instance->check_count; i++) {
        const struct record_check *check = &instance->checks[i];
        if (is_ttl_check(check) && check->status != STATUS_STARTING) {
            json_put(statuses, check->id, json_text(record_status_name(check->status)));
        }
    }
    return statuses;
}
