/* Keeps drains and the status of TTL checks across a restart, in the agent's file of registrations. `held_states` is
 * the JSON object "states" of that file. The keys "operator ID", "client ID" and "tags NAME" have an object with
 * "drain" and "checks". A drained setting also has a key "setting ID", whose value is its endpoint. A definition
 * `is_resumed` if it asks for its state of the previous run.
 *
 * The node's snapshot has a copy of the drains, by endpoint, and the node would apply such a drain to any instance
 * there. If the file has the field "owns_drains", it wins over the snapshot, with the two exceptions in
 * snapshot_drain_applies. Earlier versions did not write that field, and kept some drains only in the snapshot. Version
 * 0.4 flags a drain in the file with "drain_in_snapshot". Such a drain counts only if the snapshot still has it,
 * because version 0.3 may have run since then, and ended it there. */
#include "agent/instances/own_states.h"

#include "agent/instances/own_rules.h"
#include "cli/memory.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#define OPERATOR "operator "
#define CLIENT "client "
#define SETTING "setting "

enum { KEY_SIZE = sizeof OPERATOR + INSTANCE_ID_SIZE };

static const char *format_key(char key[KEY_SIZE], const char *kind, const struct instance_id *id) {
    char text[INSTANCE_ID_SIZE];
    char *end = stpcpy(key, kind);
    (void)stpcpy(end, instance_id_format(id, text));
    return key;
}

/* Writes the key of the instance in "states". The service that `selkie tags` has added has a kind of its own, because
 * its name may also be the ID of a registration. */
static const char *key_of(char key[KEY_SIZE], const struct own_instance *instance) {
    static const char *const kinds[] = {[ORIGIN_SETTINGS] = OPERATOR,
                                        [ORIGIN_TAGS] = "tags ",
                                        [ORIGIN_REGISTRATION] = OPERATOR,
                                        [ORIGIN_CLIENT] = CLIENT};
    return format_key(key, kinds[instance->origin], own_id(instance));
}

/* Likewise, for the other spelling of the instance. A drain of the operator belongs to the server, in any spelling. */
static const char *other_key_of(char key[KEY_SIZE], const struct own_table *table,
                                const struct own_instance *instance) {
    if (instance->origin != ORIGIN_SETTINGS && instance->origin != ORIGIN_REGISTRATION) {
        return key_of(key, instance);
    }
    const struct instance_id other = own_rules_other_spelling(table, own_id(instance));
    return format_key(key, OPERATOR, &other);
}

/* Returns the ID in a key of this kind, or NULL. */
static const char *id_in_key(const char *key, const char *kind) {
    return strncmp(key, kind, strlen(kind)) == 0 ? key + strlen(kind) : NULL;
}

/* `text` may be NULL. */
static bool read_endpoint(struct instance_id *endpoint, const char *text) {
    struct error ignored;
    return text != NULL && instance_id_read(endpoint, text, &ignored);
}

/* Returns the reason of a drain of the previous run, whose instance has not returned yet, or NULL. */
static const char *held_drain(const struct own_table *table, const char *key) {
    return json_string_value(json_object_get(json_object_get(table->held_states, key), "drain"));
}

static void release_key(struct own_table *table, const char *key) {
    const bool was_held = json_object_del(table->held_states, key) == 0;
    if (was_held) {
        table->is_unsaved = true;
    }
}

/* ---- The snapshot ---- */

/* Returns a row at this endpoint that is in member data, or NULL. */
static const struct own_instance *find_published(const struct own_table *table, const struct instance_id *endpoint) {
    OWN_ROWS_LIKE (each, table, OWN_BY_ENDPOINT, endpoint) {
        if (each->is_in_member_data && instance_id_same_endpoint(own_id(each), endpoint)) {
            return each;
        }
    }
    return NULL;
}

/* Returns true if the first other instance at the same endpoint that is new or in member data is drained. The snapshot
 * has only one drain for each endpoint, and it was removed from the snapshot when that instance returned. */
static bool shares_endpoint_with_drained(const struct own_table *table, const struct own_instance *instance) {
    OWN_ROWS_LIKE (each, table, OWN_BY_ENDPOINT, own_id(instance)) {
        if (each != instance && (each->is_in_member_data || each->is_new)) {
            return each->drain != NULL;
        }
    }
    return false;
}

/* Makes the node forget a drain of the previous run at this endpoint, and returns true if it had one. The node has no
 * call for just that. But if it is asked to remove an instance that this run has not published, it forgets the drain,
 * and returns 0 if there was one. */
static bool remove_from_snapshot(const struct own_table *table, const struct instance_id *id) {
    if (!instance_id_suits_member_data(id)) {
        return false;
    }
    /* If a service had only one instance, the snapshot may have its drain under the name alone, with port 0. */
    struct instance_id name = instance_id_endpoint(id);
    selkie_inet_set_port(&name.address, 0);
    if (find_published(table, id) != NULL || find_published(table, &name) != NULL) {
        return false; /* the calls below would remove an entry of this run */
    }
    const bool had_endpoint = selkie_node_remove_instance(table->node, id->service, &id->address) == 0;
    const bool had_name = selkie_node_remove_instance(table->node, id->service, &name.address) == 0;
    return had_endpoint || had_name;
}

/* Adds a drain without a reason to the held states, unless this key has a drain already. */
static void hold_drain(struct own_table *table, const char *key) {
    if (!json_is_object(json_object_get(table->held_states, key))) {
        json_put(table->held_states, key, json_object());
    }
    if (held_drain(table, key) == NULL) {
        json_put(json_object_get(table->held_states, key), "drain", json_text(""));
        table->is_unsaved = true;
    }
}

/* Removes the flag "drain_in_snapshot" from the held state with this key. If the state had that flag, and the snapshot
 * did not have the drain, the drain has ended: then this also removes the held drain, and returns false. */
static bool resolve_snapshot_flag(const struct own_table *table, const char *key, bool was_in_snapshot) {
    json_t *state = json_object_get(table->held_states, key);
    const bool has_ended = json_flag_of(state, "drain_in_snapshot") && !was_in_snapshot;
    (void)json_object_del(state, "drain_in_snapshot");
    if (has_ended) {
        (void)json_object_del(state, "drain");
    }
    return !has_ended;
}

/* Returns true if a setting of this service was drained in the previous run, and the table now has no instance with the
 * ID of that setting. The caller concludes that the setting may have returned with another port or ID. */
static bool lacks_drained_setting(const struct own_table *table, const char *service) {
    struct instance_id setting;
    struct error ignored;
    const char *key;
    json_t *value;
    json_object_foreach(table->held_states, key, value) {
        const char *id = id_in_key(key, SETTING);
        if (id == NULL || !read_endpoint(&setting, json_string_value(value))) {
            continue;
        }
        if (strcasecmp(setting.service, service) != 0) {
            continue;
        }
        if (instance_id_set_given(&setting, id, &ignored) && own_table_find(table, &setting) == NULL) {
            return true;
        }
    }
    return false;
}

/* Returns true if a drain that only the snapshot has at the instance's endpoint applies to the instance. A file with
 * "owns_drains" normally overrules such a drain. There are two exceptions, in which the file can lack the drain, or
 * have it under another ID. */
static bool snapshot_drain_applies(const struct own_table *table, const struct own_instance *instance) {
    if (!table->file_owns_drains) {
        return true; /* an earlier version has run, which kept some drains only in the snapshot */
    }
    if (instance->definition.is_attached && instance->origin != ORIGIN_CLIENT) {
        /* The instance is registered for a running command. A drain of an earlier version moves from the snapshot to
         * the file only when that command reconnects. If the agent has restarted again before that, the file already
         * has "owns_drains", but still lacks the drain. */
        return true;
    }
    /* If the file has a drained setting of this service whose ID is no longer in the table, this instance is probably
     * that setting with a new ID or port, so it stays drained. After a change of the port, the snapshot's drain is
     * found only if the snapshot has it under the name of the service alone. */
    return instance->origin == ORIGIN_SETTINGS && lacks_drained_setting(table, own_id(instance)->service);
}

/* Decides what becomes of a drain that the node's snapshot may have at the endpoint of a returning instance. If the
 * instance gets a drain from the file anyway, nothing changes. Otherwise the drain is removed from the snapshot, and
 * becomes a held state if it still applies. This cannot be done at the start, because the node cannot list its
 * drains. */
static void resolve_snapshot_drain(struct own_table *table, const struct own_instance *instance) {
    char key[KEY_SIZE];
    key_of(key, instance);
    const bool depends_on_snapshot = json_flag_of(json_object_get(table->held_states, key), "drain_in_snapshot");
    if (instance->definition.is_resumed && held_drain(table, key) != NULL && !depends_on_snapshot) {
        return; /* the file has the drain, so the node can keep its copy */
    }
    struct instance_id endpoint = instance_id_endpoint(own_id(instance));
    const bool is_client = instance->origin == ORIGIN_CLIENT;
    const bool has_removed_drain = remove_from_snapshot(table, &endpoint);

    /* The snapshot may also have had a drain that was removed earlier in this run: those of clients are removed at the
     * start, and that of a shared endpoint when its first instance returns. */
    const bool was_in_snapshot = has_removed_drain || is_client || shares_endpoint_with_drained(table, instance);
    (void)resolve_snapshot_flag(table, key, was_in_snapshot);
    if (!has_removed_drain || !snapshot_drain_applies(table, instance)) {
        return;
    }
    if (is_client && !table->is_starting) {
        /* The stored instances of clients have all returned during the start. So a drain that the snapshot still has
         * later belongs to an instance of the operator. It is held under the operator's key for this endpoint, and does
         * not drain the client's instance. */
        service_name_lower(own_id(instance)->service, endpoint.service);
        format_key(key, OPERATOR, &endpoint);
    }
    hold_drain(table, key);
}

/* ---- Restoring ---- */

/* Loads the held states from the contents of the file, which may be NULL. Call it before any instance is added. */
void own_states_restore(struct own_table *table, const json_t *contents) {
    const json_t *states = json_object_get(contents, "states");
    const json_t *client_drains = json_object_get(contents, "client_drains");
    struct instance_id endpoint;
    char key[KEY_SIZE];
    table->held_states = json_is_object(states) ? json_deep_copy(states) : json_object();
    table->file_owns_drains = json_flag_of(contents, "owns_drains");
    /* "client_drains" lists the endpoints at which instances of clients were drained. The snapshot does not say whose a
     * drain is, so an instance of the operator at such an endpoint would inherit it. These drains are therefore removed
     * from the snapshot now, and live on only as held states of clients. */
    for (size_t i = 0; i < json_array_size(client_drains); i++) {
        if (!read_endpoint(&endpoint, json_string_value(json_array_get(client_drains, i)))) {
            continue;
        }
        format_key(key, CLIENT, &endpoint);
        const bool was_in_snapshot = remove_from_snapshot(table, &endpoint);
        const bool is_still_drained = resolve_snapshot_flag(table, key, was_in_snapshot);
        /* A file with "owns_drains" has the drain in "states" already. That of an earlier version may not. */
        if (is_still_drained && !table->file_owns_drains) {
            hold_drain(table, key);
        }
    }
}

/* Gives the TTL checks their status of the previous run. `saved` maps the IDs of checks to the names of statuses. */
static void restore_checks(struct own_instance *instance, const json_t *saved) {
    for (size_t i = 0; i < instance->check_count; i++) {
        struct record_check *check = &instance->checks[i];
        if (strcmp(check->type, "ttl") != 0) {
            continue; /* the agent runs the other checks again */
        }
        const char *saved_name = json_text_of(saved, check->id);
        for (enum check_status status = STATUS_PASSING; status <= STATUS_CRITICAL; status++) {
            if (strcmp(saved_name, record_status_name(status)) == 0) {
                check->status = status;
                instance->has_saved_checks = true;
            }
        }
    }
}

/* Gives a row that replaces no other its drain and its TTL statuses of the previous run, if it asks for them. In any
 * case, it resolves a drain that the snapshot has at the row's endpoint. */
void own_states_resume(struct own_table *table, struct own_instance *instance) {
    char key[KEY_SIZE];
    if (table->held_states == NULL) {
        return; /* the agent has no file */
    }
    resolve_snapshot_drain(table, instance);
    if (instance->definition.is_resumed) {
        const char *reason = held_drain(table, key_of(key, instance));
        restore_checks(instance, json_object_get(json_object_get(table->held_states, key), "checks"));
        if (reason == NULL) {
            reason = held_drain(table, other_key_of(key, table, instance));
        }
        instance->drain = reason != NULL ? memory_copy(reason) : NULL;
    }
}

void own_states_take_over(struct own_instance *instance, const struct own_instance *former) {
    json_t *statuses = own_states_describe_checks(former);
    restore_checks(instance, statuses);
    json_decref(statuses);
    if (instance->drain == NULL && former->drain != NULL) {
        instance->drain = memory_copy(former->drain);
    }
}

void own_states_release(struct own_table *table, const struct own_instance *instance) {
    char key[KEY_SIZE];
    release_key(table, key_of(key, instance));
    release_key(table, other_key_of(key, table, instance));
    if (instance->origin == ORIGIN_SETTINGS) {
        release_key(table, format_key(key, SETTING, own_id(instance)));
    } else if (instance->origin == ORIGIN_REGISTRATION) { /* the operator has taken the instance over */
        release_key(table, format_key(key, CLIENT, own_id(instance)));
    }
}

void own_states_hold(struct own_table *table, const struct own_instance *instance, const struct own_instance *former) {
    char key[KEY_SIZE];
    json_t *state = json_object();
    json_t *checks = own_states_describe_checks(former);
    if (former->drain != NULL) {
        json_put(state, "drain", json_text(former->drain));
    }
    if (json_object_size(checks) > 0) {
        json_put(state, "checks", json_incref(checks));
    }
    if (json_object_size(state) > 0) {
        if (table->held_states == NULL) {
            table->held_states = json_object();
        }
        json_put(table->held_states, key_of(key, instance), json_incref(state));
        table->is_unsaved = true;
    }
    json_decref(checks);
    json_decref(state);
}

/* Ends the held drains of settings that were removed while the agent was stopped. */
void own_states_drop_removed_settings(struct own_table *table) {
    /* When a setting returns, own_states_release deletes its key. So each remaining "setting" key is that of a removed
     * setting. */
    json_t *held_copy = json_copy(table->held_states); /* the loop deletes keys */
    json_t *value;
    struct instance_id endpoint;
    char key[KEY_SIZE];
    const char *setting_key;
    json_object_foreach(held_copy, setting_key, value) {
        if (id_in_key(setting_key, SETTING) == NULL) {
            continue;
        }
        snprintf(key, sizeof key, OPERATOR "%s", id_in_key(setting_key, SETTING));
        release_key(table, key);
        release_key(table, setting_key);
        if (!read_endpoint(&endpoint, json_string_value(value))) {
            continue;
        }
        /* The snapshot's copy of the drain is removed too. But it stays if the operator has another held drain whose ID
         * is this endpoint, because the copy may then be that of the other instance. */
        if (held_drain(table, format_key(key, OPERATOR, &endpoint)) == NULL) {
            (void)remove_from_snapshot(table, &endpoint);
        }
    }
    json_decref(held_copy);
}

/* Drops the held states whose instances have not returned in time, because a different server may later get the same
 * endpoint, and must not inherit a drain. The states of inactive rows stay, because a reload may still restore these
 * rows. */
void own_states_expire(struct own_table *table) {
    json_t *kept = json_object();
    char key[KEY_SIZE];
    OWN_ROWS_EACH (each, table) {
        if (!each->is_inactive) {
            continue;
        }
        json_t *state = json_object_get(table->held_states, key_of(key, each));
        if (state != NULL) {
            json_put(kept, key, json_incref(state));
        }
    }
    if (json_object_size(kept) != json_object_size(table->held_states)) {
        table->is_unsaved = true;
    }
    json_decref(table->held_states);
    table->held_states = kept;
}

/* ---- Describing ---- */

json_t *own_states_describe_checks(const struct own_instance *instance) {
    json_t *statuses = json_object();
    for (size_t i = 0; i < instance->check_count; i++) {
        const struct record_check *check = &instance->checks[i];
        if (strcmp(check->type, "ttl") == 0 && check->status != STATUS_STARTING) {
            json_put(statuses, check->id, json_text(record_status_name(check->status)));
        }
    }
    return statuses;
}

/* Frees the object, and returns its text without the braces. */
static char *format_fields(json_t *object) {
    char *line = json_line(object);
    char *fields = memory_copy_part(line + 1, strlen(line) - 2);
    free(line);
    return fields;
}

/* Appends a field to the text of an object without its braces. Frees `value`, which is JSON. */
static void append_field(char **fields, const char *name, char *value) {
    char *quoted = json_quote(name);
    memory_append(fields, ",", quoted);
    memory_append(fields, ":", value);
    free(quoted);
    free(value);
}

/* Returns the value for the instance in "states", which the caller frees, or NULL if the instance has no state. */
static char *format_state(const struct own_instance *instance) {
    char *fields = memory_copy("");
    char *state = NULL;
    if (instance->drain != NULL) {
        append_field(&fields, "drain", json_quote(instance->drain));
    }
    json_t *checks = instance->check_count > 0 ? own_states_describe_checks(instance) : NULL;
    if (json_object_size(checks) > 0) {
        append_field(&fields, "checks", json_line(json_incref(checks)));
    }
    if (fields[0] != '\0') {
        state = memory_resize(NULL, strlen(fields) + sizeof "{}", 1);
        char *end = stpcpy(state, "{");
        end = stpcpy(end, fields);
        (void)stpcpy(end, "}");
    }
    json_decref(checks);
    free(fields);
    return state;
}

/* Rebuilds `state_text`, the text of the instance's fields in "states", and marks the file as unsaved if that has
 * changed. It builds no JSON tree, because a drain can change thousands of instances. */
void own_states_update(struct own_table *table, struct own_instance *instance) {
    char key[KEY_SIZE], endpoint[INSTANCE_ID_SIZE];
    char *text = memory_copy("");
    char *state = format_state(instance);
    if (instance->drain != NULL && instance->origin == ORIGIN_SETTINGS) {
        append_field(&text, format_key(key, SETTING, own_id(instance)),
                     json_quote(instance_id_format_endpoint(own_id(instance), endpoint)));
    }
    key_of(key, instance);
    if (state != NULL) {
        append_field(&text, key, state);
    }
    release_key(table, key); /* the file also gets the held states, and must not have this key twice */
    if (strcmp(text, instance->state_text) != 0) {
        table->is_unsaved = true;
    }
    free(instance->state_text);
    instance->state_text = text;
}

/* Returns the value of "client_drains": the endpoints of the drained instances of clients, offered or still held. */
static char *format_client_drains(const struct own_table *table) {
    json_t *list = json_array(), *state;
    struct instance_id endpoint;
    char text[INSTANCE_ID_SIZE];
    const char *key;
    /* Version 0.4 keeps some drains only in the snapshot, so "owns_drains" must go after a downgrade. This null makes
     * 0.4 rewrite the file, without the field. */
    json_append(list, json_null());
    OWN_ROWS_OF_ORIGIN (each, table, ORIGIN_CLIENT) {
        if (own_instance_is_offered(each) && each->drain != NULL) {
            json_append(list, json_text(instance_id_format_endpoint(own_id(each), text)));
        }
    }
    json_object_foreach(table->held_states, key, state) {
        const char *id = id_in_key(key, CLIENT);
        const bool is_endpoint = read_endpoint(&endpoint, id) && !instance_id_is_name(&endpoint);
        if (!is_endpoint || held_drain(table, key) == NULL) {
            continue;
        }
        /* If another instance has this endpoint now, a drain in the snapshot is that instance's. */
        if (find_published(table, &endpoint) == NULL) {
            json_append(list, json_text(id));
        }
    }
    return json_line(list);
}

/* Returns the fields "owns_drains", "client_drains" and "states" of the file, as a text that the caller frees. "states"
 * has the held states, and then the prepared `state_text` of each offered instance. */
char *own_states_format(const struct own_table *table) {
    static const char format[] = " \"owns_drains\": true,\n \"client_drains\": %s,\n \"states\": {%s";
    char *client_drains = format_client_drains(table);
    char *held = format_fields(table->held_states != NULL ? json_incref(table->held_states) : json_object());
    size_t size = sizeof format + strlen(client_drains) + strlen(held);
    OWN_INSTANCES_EACH (each, table) {
        size += strlen(each->state_text) + 1;
    }
    char *text = memory_resize(NULL, size, 1);
    char *end = text + snprintf(text, size, format, client_drains, held);
    OWN_INSTANCES_EACH (each, table) {
        if (each->state_text[0] == '\0') {
            continue;
        }
        const bool is_first_field = end[-1] == '{';
        if (!is_first_field) {
            *end++ = ',';
        }
        end = stpcpy(end, each->state_text);
    }
    memcpy(end, "}", sizeof "}");
    free(client_drains);
    free(held);
    return text;
}
